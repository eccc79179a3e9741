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

    /// Whether a commit waits for a replica.
    pub fn counts(&self, place: usize) -> bool {
        (self.told.in_sync | self.wish.unwrap_or(0)) & 1 << place != 0
    }
}

impl Replica {
    /// The number of replicas in sync, as it was last told; none where a majority decides.
    pub fn in_sync(&self) -> Option<u32> {
        self.set.as_ref().map(|set| set.told.in_sync.count_ones())
    }

    pub fn for_heartbeat(&self) -> Option<OfReplica> {
        let set = self.set.as_ref()?;
        Some(OfReplica {
            partition: self.partition,
            epoch: self.term,
            version: set.told.version,
            wish: set.wish,
        })
    }

    /// Does what the controller has decided.
    pub fn obey<P: LogHost>(&mut self, told: Leadership, ctx: &mut Context<P>) {
        let Some(set) = self.set.as_mut().filter(|set| set.told != told && told.epoch >= self.term) else {
            return;
        };
        (set.told, set.wish) = (told, None);
        if told.epoch > self.term {
            set.marks.clear();
            self.enter(told.epoch, None, ctx);
        }
        if told.leader != Some(self.place as u8) {
            self.follow(told.leader.map(u16::from), ctx);
        } else if self.leads() {
            // A follower outside the set may have lost what it had confirmed.
            self.others()
                .filter(|place| told.in_sync & 1 << place == 0)
                .for_each(|place| self.peers[place].matched = 0);
            self.commit(ctx);
        } else {
            self.begin_to_lead(ctx);
        }
    }

    /// As leader: finds out who lags and who has caught up.
    pub(super) fn watch_followers(&mut self, now: SimTime) {
        let (others, end) = (self.others(), self.entries.end());
        let Some(set) = &mut self.set else { return };
        set.marks.resize(self.nodes.len(), (end, now));
        let mut wish = set.told.in_sync;
        for place in others {
            let (matched, mark) = (self.peers[place].matched, &mut set.marks[place]);
            if matched >= mark.0.min(end) {
                *mark = (end, now);
            }
            if now.since(mark.1) > set.rules.lag_max {
                wish &= !(1 << place);
            } else if matched >= self.committed && matched > self.began {
                wish |= 1 << place;
            }
        }
        if set.wish.is_none() && wish != set.told.in_sync {
            set.wish = Some(wish);
        }
    }
}
