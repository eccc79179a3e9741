//! One replica of one partition: a server of a [Raft](faultline_raft) group, with pre-vote and check-quorum.
//!
//! Retention is Raft's compaction. A follower that misses what the leader has dropped begins anew where the leader's log
//! begins, so what is dropped is gone for everybody.
//!
//! With [`Sync::EveryBatch`] a replica has what is on its disk. With an interval it has what is in its memory, as with Kafka
//! and with Redpanda's `write_caching`: a crash forgets what it had confirmed, and if a majority has forgotten it, it is lost
//! although it was acknowledged. Terms and votes are synced always.
//!
//! A replica that comes back without its disk neither votes nor stands until it has caught up. If nobody leads for long it
//! does all the same (Redpanda's unsafe recovery): what it had is lost.
//!
//! Where a log has in-sync replicas, `in_sync` takes the place of elections and majorities; entries travel in the same way.
//!
//! Simplified: heartbeats are one message for each partition and follower (Redpanda has one for all partitions),
//! and none where entries travel anyway; answers cost no core time. Replicas are configuration.

mod host;
mod in_sync;
pub(crate) mod serving;

use self::host::Duties;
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
use faultline_raft::{AppendEntries, Message, Raft, Settings, Synced};
pub use faultline_raft::{Election, Role};
use std::rc::Rc;

/// A batch in the log, at its offset.
#[derive(Clone, Debug)]
pub struct Stored {
    /// Offset of its first event.
    pub base: u64,
    pub batch: Rc<Batch>,
}

/// What replicas of a partition say to each other.
pub type ReplicaMessage = Message<Dropped>;
pub type Append = AppendEntries<Dropped>;

/// How often what is too old is dropped.
const RETAIN_EVERY: SimDuration = SimDuration::from_ms(1_000);
/// A preferred replica that has kept up for so many election time-outs leads again.
const HANDED_BACK_AFTER: u64 = 10;
/// The place of the preferred replica.
const PREFERRED: usize = 0;

/// One replica.
#[derive(Clone)]
pub struct Replica {
    settings: Rc<Log>,
    raft: Raft<Dropped>,
    duties: Duties,
    retains_at: SimTime,
}

impl Replica {
    /// None if this node has no replica of the partition.
    pub fn new(settings: Rc<Log>, partition: u16, own: NodeId) -> Option<Replica> {
        let nodes: Rc<[NodeId]> = replicas_of(&settings, partition).collect();
        let place = nodes.iter().position(|node| *node == own)?;
        // The controller's metadata is always synced, and agreed on by a majority.
        let is_metadata = partition > settings.partitions;
        let set = settings.in_sync.filter(|_| !is_metadata).map(in_sync::Set::new);
        let rules = Settings {
            syncs_entries: is_metadata || settings.sync == Sync::EveryBatch,
            is_appointed: set.is_some(),
            ..Settings::new(nodes.len(), settings.election_timeout, settings.heartbeat)
        };
        Some(Replica {
            settings,
            raft: Raft::new(rules, place),
            duties: Duties { partition, nodes, set, serving: Serving::default(), kept_up_since: None },
            retains_at: SimTime::ZERO,
        })
    }

    // What can be seen of it.

    pub fn raft(&self) -> &Raft<Dropped> {
        &self.raft
    }

    /// All replicas of its partition, as Raft numbers them.
    pub fn nodes(&self) -> &[NodeId] {
        &self.duties.nodes
    }

    pub fn role(&self) -> Role {
        self.raft.role()
    }

    pub fn leads(&self) -> bool {
        self.raft.is_leader()
    }

    /// Whether it leads and knows what is committed: something of its own term is.
    pub fn is_settled(&self) -> bool {
        self.raft.is_settled()
    }

    /// Whether nobody led before it.
    pub fn leads_first(&self) -> bool {
        self.leads() && self.raft.term_start() == 1
    }

    pub fn term(&self) -> u32 {
        self.raft.term()
    }

    pub fn entries(&self) -> &Entries {
        self.raft.entries()
    }

    /// Number up to which it knows entries to be committed.
    pub fn committed(&self) -> u64 {
        self.raft.commit_index()
    }

    pub fn committed_offset(&self) -> u64 {
        self.entries().offset_at(self.committed())
    }

    /// Offset up to which a consumer group has said that it is done: in its entries, or before them.
    pub fn done_offset(&self, group: u8) -> u64 {
        let kept = self.entries().range(0, self.committed()).map(|entry| &entry.stored.batch);
        let said = kept.filter(|batch| batch.group == group).filter_map(|batch| batch.done).max();
        said.unwrap_or(0).max(self.entries().dropped().done(group))
    }

    /// The same as a leader keeps it for its reports, without a search. None if it does not lead.
    pub(crate) fn consumed_by(&self, group: u8) -> Option<u64> {
        self.leads().then(|| self.duties.serving.consumed_by(group))
    }

    /// As leader of the metadata's log: the last that was appended.
    pub fn last_metadata(&self) -> Option<Rc<super::metadata::Metadata>> {
        self.duties.serving.producers.metadata.clone()
    }

    /// Who leads, as far as it knows at this time of its clock.
    pub fn leader(&self, now: SimTime) -> Option<NodeId> {
        self.duties.leader(&self.raft, now)
    }

    // What happens to it.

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

    /// Appends a batch and sends it to everybody; the number after it.
    pub(crate) fn lead_on<P: LogHost>(&mut self, batch: Rc<Batch>, ctx: &mut Context<P>) -> u64 {
        let entry = self.duties.serving.next_entry(&self.raft, batch, ctx.monotonic());
        self.raft.propose(entry, &mut self.duties.host(ctx))
    }

    /// Gives the lead back to the preferred replica when that one has kept up for a while.
    fn hand_back<P: LogHost>(&mut self, was_handing_over: bool, ctx: &mut Context<P>) {
        // A controller stays where it is.
        if self.raft.id() == PREFERRED || self.settings.in_sync.is_some() {
            return;
        }
        let (now, rules) = (ctx.clock(), self.raft.settings());
        let keeps_up =
            self.raft.heard(PREFERRED).is_some_and(|heard| now.since(heard) < rules.election_timeout)
                && self.raft.match_index(PREFERRED) + rules.entries_max >= self.committed();
        // After an attempt that did not work, this one leads on, and tries again after as long.
        if !keeps_up || was_handing_over {
            self.duties.kept_up_since = None;
            return;
        }
        let since = *self.duties.kept_up_since.get_or_insert(now);
        if now.since(since).0 >= HANDED_BACK_AFTER * rules.election_timeout.0 {
            self.raft.transfer_leadership(PREFERRED, &mut self.duties.host(ctx));
        }
    }

    /// Drops what is too old or too much, as far as it is committed.
    fn retain<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let (age, events) = (self.settings.retention, self.settings.retention_events);
        let (now, end_offset) = (ctx.monotonic(), self.entries().end_offset());
        let is_dropped =
            |entry: &&Entry| now.since(entry.at) > age || end_offset - entry.stored.base > events;
        let dropped = self.entries().range(0, self.committed()).take_while(is_dropped).count() as u64;
        // A follower reports too: while nobody leads, it can be the last to have these events.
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
