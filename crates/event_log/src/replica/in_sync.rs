//! Kafka's replication, in which a [controller](crate::controller) appoints each partition's leader.
//!
//! An entry is committed when every in-sync replica has it, so any of them can lead next. The leader asks the
//! controller to remove a follower that lags, and to add one that has caught up. Until the controller
//! answers, commits wait for the replicas of both the old and the requested set. While the set is smaller
//! than `min.insync.replicas`, nothing is committed, and `acks=all` is refused.
//!
//! Simplified: the leader pushes entries, whereas Kafka's followers fetch them.

use super::Replica;
use crate::message::LogHost;
use crate::metadata::{Leadership, ReplicaStatus};
use crate::settings::InSync;
use faultline_engine::{Context, SimTime};
use faultline_raft::{Members, Quorum};

/// A replica's view of its partition's in-sync set, with any pending request to change it.
#[derive(Clone)]
pub(super) struct InSyncSet {
    rules: InSync,
    told: Leadership,
    wish: Option<u8>,
    /// For each follower, a sample of the leader's log end and the time of that sample. The follower counts
    /// as lagging until it has replicated that far.
    marks: Vec<(u64, SimTime)>,
}

impl InSyncSet {
    pub fn new(rules: InSync) -> InSyncSet {
        InSyncSet { rules, told: Leadership::default(), wish: None, marks: Vec::new() }
    }

    pub fn is_too_small(&self) -> bool {
        self.told.in_sync.count_ones() < self.rules.least
    }

    /// Returns the replicas that must acknowledge an entry before it is committed.
    pub fn quorum(&self) -> Quorum {
        let counted = Members((self.told.in_sync | self.wish.unwrap_or(0)).into());
        if self.is_too_small() { Quorum::Unreachable } else { Quorum::All(counted) }
    }
}

impl Replica {
    /// Returns the size of the in-sync set in the latest metadata, or `None` if the partition commits by
    /// majority.
    pub fn in_sync(&self) -> Option<u32> {
        self.duties.set.as_ref().map(|set| set.told.in_sync.count_ones())
    }

    pub fn for_heartbeat(&self) -> Option<ReplicaStatus> {
        let set = self.duties.set.as_ref()?;
        Some(ReplicaStatus {
            partition: self.duties.partition,
            epoch: self.term(),
            version: set.told.version,
            wish: set.wish,
        })
    }

    /// Applies the controller's choice of leader and in-sync set to this replica.
    pub fn obey<P: LogHost>(&mut self, told: Leadership, ctx: &mut Context<P>) {
        let Replica { raft, duties, .. } = self;
        let Some(set) = duties.set.as_mut().filter(|set| set.told != told && told.epoch >= raft.term())
        else {
            return;
        };
        (set.told, set.wish) = (told, None);
        if told.epoch > raft.term() {
            set.marks.clear();
        }
        let (outside, host) =
            (Members::all(duties.nodes.len()).0 & !u32::from(told.in_sync), &mut duties.host(ctx));
        raft.see_term(told.epoch, host);
        if told.leader != Some(raft.id() as u8) {
            raft.become_follower(told.leader.map(usize::from), host);
        } else if raft.is_leader() {
            // A follower outside the set may have lost what it had confirmed.
            Members(outside).iter().for_each(|place| raft.distrust(place));
            raft.advance_commit_index(host);
        } else {
            raft.become_leader(host);
        }
    }

    /// On the leader, requests a new in-sync set if a follower lags or has caught up.
    pub(super) fn watch_followers(&mut self, now: SimTime) {
        let (raft, count) = (&self.raft, self.duties.nodes.len());
        let Some(set) = &mut self.duties.set else { return };
        let end = raft.entries().last_index();
        set.marks.resize(count, (end, now));
        let mut wish = set.told.in_sync;
        for place in (0..count).filter(|place| *place != raft.id()) {
            let (matched, mark) = (raft.match_index(place), &mut set.marks[place]);
            if matched >= mark.0.min(end) {
                *mark = (end, now);
            }
            if now.since(mark.1) > set.rules.lag_max {
                wish &= !(1 << place);
            } else if matched >= raft.commit_index().max(raft.term_start()) {
                wish |= 1 << place;
            }
        }
        if set.wish.is_none() && wish != set.told.in_sync {
            set.wish = Some(wish);
        }
    }
}
