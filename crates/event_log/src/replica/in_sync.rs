//! A replica whose leader is named by a [controller](crate::controller), as Kafka has it.
//!
//! An entry is committed when every replica of the in-sync set has it, so any of them can lead next. The leader asks the controller
//! to take out a follower that lags, and to take in one that has caught up. Until the answer comes it waits for the replicas of both
//! sets. While the set is smaller than `min.insync.replicas`, nothing is committed, and `acks=all` is refused.
//!
//! Simplified: the leader sends entries, where Kafka's followers fetch them.

use super::Replica;
use crate::message::LogHost;
use crate::metadata::{Leadership, OfReplica};
use crate::settings::InSync;
use faultline_engine::{Context, SimTime};
use faultline_raft::{Members, Quorum};

/// What a replica knows of its set.
#[derive(Clone)]
pub(super) struct Set {
    rules: InSync,
    told: Leadership,
    wish: Option<u8>,
    /// By follower, where the leader's log ended and when: it lags for as long as it has not got there.
    marks: Vec<(u64, SimTime)>,
}

impl Set {
    pub fn new(rules: InSync) -> Set {
        Set { rules, told: Leadership::default(), wish: None, marks: Vec::new() }
    }

    pub fn is_too_small(&self) -> bool {
        self.told.in_sync.count_ones() < self.rules.least
    }

    /// Whom a commit waits for.
    pub fn quorum(&self) -> Quorum {
        let counted = Members((self.told.in_sync | self.wish.unwrap_or(0)).into());
        if self.is_too_small() { Quorum::Unreachable } else { Quorum::All(counted) }
    }
}

impl Replica {
    /// The number of replicas in sync, as it was last told; none where a majority decides.
    pub fn in_sync(&self) -> Option<u32> {
        self.duties.set.as_ref().map(|set| set.told.in_sync.count_ones())
    }

    pub fn for_heartbeat(&self) -> Option<OfReplica> {
        let set = self.duties.set.as_ref()?;
        Some(OfReplica {
            partition: self.duties.partition,
            epoch: self.term(),
            version: set.told.version,
            wish: set.wish,
        })
    }

    /// Does what the controller has decided.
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

    /// As leader: finds out who lags and who has caught up.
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
