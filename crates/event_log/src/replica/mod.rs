//! One replica of one partition: a server of a [Raft](faultline_raft) group, with pre-vote and check-quorum.
//!
//! Retention is Raft's log compaction. A follower that needs entries which the leader has deleted restarts
//! its log at the leader's log start, so deleted entries are gone on every replica.
//!
//! With [`Sync::EveryBatch`], a replica acknowledges entries that are on disk. With a sync interval, it
//! acknowledges entries in memory, as Kafka and Redpanda's `write_caching` do. A crash then forgets
//! acknowledged entries, and they are lost if a majority forgets them. Terms and votes are always synced.
//!
//! A replica that returns without its disk neither votes nor campaigns until it has caught up. If there is no
//! leader for a long time, it takes part anyway (Redpanda's unsafe recovery), and its former entries are
//! lost.
//!
//! With in-sync replicas, the `in_sync` module replaces elections and majorities. Entries are replicated in
//! the same way.
//!
//! Simplified: each partition sends its own heartbeat to each follower (Redpanda batches them), unless it is
//! sending entries anyway. Replies cost no CPU time. The replica set is fixed by configuration.

mod host;
mod in_sync;
pub(crate) mod serving;

use self::host::ReplicaState;
use self::serving::Serving;
use super::entries::{Dropped, Entries, Entry, Offsets};
use super::record::PartitionDisk;
use super::replicas_of;
use crate::batch::Batch;
use crate::holding::{committed_by, events_at};
use crate::message::LogHost;
use crate::settings::{Log, Sync};
use faultline_engine::custody::{Release, Report};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
pub use faultline_raft::{Election, Role};
use faultline_raft::{Message, Raft, Settings, Synced};
use std::rc::Rc;

/// A batch in the log, with its base offset.
#[derive(Clone, Debug)]
pub struct Stored {
    /// The offset of the batch's first event.
    pub base: u64,
    pub batch: Rc<Batch>,
}

/// A Raft message between the replicas of a partition.
pub type ReplicaMessage = Message<Dropped>;
/// How often a replica applies the retention limits.
const RETAIN_EVERY: SimDuration = SimDuration::from_ms(1_000);
/// Number of election time-outs for which the preferred replica must keep up before it gets the leadership
/// back.
const HANDED_BACK_AFTER: u64 = 10;
/// The preferred leader's index in a partition's replica list.
const PREFERRED: usize = 0;

/// A broker's replica of one log partition.
#[derive(Clone)]
pub struct Replica {
    settings: Rc<Log>,
    raft: Raft<Dropped>,
    duties: ReplicaState,
    retains_at: SimTime,
}

impl Replica {
    /// Creates node `own`'s replica of a partition, or returns `None` if the node does not host one.
    pub fn new(settings: Rc<Log>, partition: u16, own: NodeId) -> Option<Replica> {
        let nodes: Rc<[NodeId]> = replicas_of(&settings, partition).collect();
        let place = nodes.iter().position(|node| *node == own)?;
        // The controller's metadata is always synced, and agreed on by a majority.
        let is_metadata = partition > settings.partitions;
        let set = settings.in_sync.filter(|_| !is_metadata).map(in_sync::InSyncSet::new);
        let rules = Settings {
            syncs_entries: is_metadata || settings.sync == Sync::EveryBatch,
            is_appointed: set.is_some(),
            ..Settings::new(nodes.len(), settings.election_timeout, settings.heartbeat)
        };
        Some(Replica {
            settings,
            raft: Raft::new(rules, place),
            duties: ReplicaState { partition, nodes, set, serving: Serving::default(), kept_up_since: None },
            retains_at: SimTime::ZERO,
        })
    }

    // Queries.

    pub fn raft(&self) -> &Raft<Dropped> {
        &self.raft
    }

    /// Returns the brokers that host this partition, indexed by Raft id.
    pub fn nodes(&self) -> &[NodeId] {
        &self.duties.nodes
    }

    pub fn role(&self) -> Role {
        self.raft.role()
    }

    pub fn leads(&self) -> bool {
        self.raft.is_leader()
    }

    /// Returns whether this replica leads and has committed an entry of its own term, so that its high
    /// watermark is current.
    pub fn is_settled(&self) -> bool {
        self.raft.is_settled()
    }

    /// Returns whether this replica is the partition's first leader ever.
    pub fn leads_first(&self) -> bool {
        self.leads() && self.raft.term_start() == 1
    }

    pub fn term(&self) -> u32 {
        self.raft.term()
    }

    pub fn entries(&self) -> &Entries {
        self.raft.entries()
    }

    /// Returns Raft's commit index: entries with lower numbers are known to be committed.
    pub fn committed(&self) -> u64 {
        self.raft.commit_index()
    }

    pub fn committed_offset(&self) -> u64 {
        self.entries().offset_at(self.committed())
    }

    /// Returns a consumer group's committed offset, found by scanning the committed entries and the snapshot.
    pub fn done_offset(&self, group: u8) -> u64 {
        let kept = self.entries().range(0, self.committed()).map(|entry| &entry.stored.batch);
        let latest = kept.filter(|batch| batch.group == group).filter_map(|batch| batch.done).max();
        latest.unwrap_or(0).max(self.entries().dropped().done(group))
    }

    /// Returns a consumer group's committed offset as cached by the leader, or `None` on a follower. Used
    /// only to report which writes the log still holds or has dropped unread.
    pub(crate) fn consumed_by(&self, group: u8) -> Option<u64> {
        self.leads().then(|| self.duties.serving.consumed_by(group))
    }

    /// Returns the latest appended metadata, on the leader of the metadata log.
    pub fn last_metadata(&self) -> Option<Rc<super::metadata::Metadata>> {
        self.duties.serving.producers.metadata.clone()
    }

    /// Returns the partition's leader as known to this replica at local time `now`.
    pub fn leader(&self, now: SimTime) -> Option<NodeId> {
        self.duties.leader(&self.raft, now)
    }

    // Handlers.

    pub fn on_start<P: LogHost>(&mut self, disk: Option<&PartitionDisk>, ctx: &mut Context<P>) {
        if let Some(disk) = disk {
            self.raft.recover(disk, 0);
        }
        self.raft.start(ctx.is_first_start(), &mut self.duties.host(ctx));
    }

    pub fn on_message<P: LogHost>(&mut self, from: NodeId, message: ReplicaMessage, ctx: &mut Context<P>) {
        if let Some(place) = self.nodes().iter().position(|node| *node == from) {
            self.raft.on_message(place, message, &mut self.duties.host(ctx));
        }
    }

    pub fn on_synced<P: LogHost>(&mut self, synced: Synced, ctx: &mut Context<P>) {
        self.raft.on_synced(synced, &mut self.duties.host(ctx));
    }

    pub fn expire_election_timer<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        self.raft.expire_election_timer(&mut self.duties.host(ctx));
    }

    pub fn on_tick<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let (now, was_handing_over) = (ctx.monotonic(), self.raft.transferee().is_some());
        self.raft.on_tick(&mut self.duties.host(ctx));
        if self.leads() {
            self.watch_followers(now);
            self.hand_back(was_handing_over, ctx);
        }
        self.duties.serving.expire_fetches(&self.raft, ctx);
        if now >= self.retains_at {
            self.retains_at = now + RETAIN_EVERY;
            self.retain(ctx);
        }
    }

    /// Appends a batch as leader and starts replicating it. Returns the new entry's number plus one.
    pub(crate) fn append_as_leader<P: LogHost>(&mut self, batch: Rc<Batch>, ctx: &mut Context<P>) -> u64 {
        let entry = self.duties.serving.next_entry(&self.raft, batch, ctx.monotonic());
        self.raft.propose(entry, &mut self.duties.host(ctx))
    }

    /// Transfers leadership back to the preferred replica once it has kept up for a while.
    fn hand_back<P: LogHost>(&mut self, was_handing_over: bool, ctx: &mut Context<P>) {
        // With in-sync replicas, the controller moves partition leaders, and itself stays where it is.
        if self.raft.id() == PREFERRED || self.settings.in_sync.is_some() {
            return;
        }
        let (now, rules) = (ctx.clock(), self.raft.settings());
        let keeps_up =
            self.raft.heard(PREFERRED).is_some_and(|heard| now.since(heard) < rules.election_timeout)
                && self.raft.match_index(PREFERRED) + rules.entries_max >= self.committed();
        // After a failed transfer, keep leading, and wait the full time again.
        if !keeps_up || was_handing_over {
            self.duties.kept_up_since = None;
            return;
        }
        let since = *self.duties.kept_up_since.get_or_insert(now);
        if now.since(since).0 >= HANDED_BACK_AFTER * rules.election_timeout.0 {
            self.raft.transfer_leadership(PREFERRED, &mut self.duties.host(ctx));
        }
    }

    /// Deletes committed entries that exceed the retention limit by age or by number of events.
    fn retain<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let (age, events) = (self.settings.retention, self.settings.retention_events);
        let (now, end_offset) = (ctx.monotonic(), self.entries().end_offset());
        let is_dropped =
            |entry: &&Entry| now.since(entry.at) > age || end_offset - entry.stored.base > events;
        let dropped = self.entries().range(0, self.committed()).take_while(is_dropped).count() as u64;
        // Followers report too: without a leader, a follower can be the last holder of these events.
        if ctx.is_reporting() && dropped > 0 {
            let end = self.entries().offset_at(self.entries().first() + dropped);
            for group in self.settings.groups() {
                let from = self.consumed_by(group).unwrap_or_else(|| committed_by(self.entries(), group));
                let reading = Some((group, self.duties.partition));
                for (key, id) in events_at(self.entries(), from..end).map(|event| (event.key, event.value)) {
                    ctx.report(Report::Released { key, id, reading, why: Release::Retention });
                }
            }
        }
        self.raft.compact(self.entries().first() + dropped, &mut self.duties.host(ctx));
    }
}
