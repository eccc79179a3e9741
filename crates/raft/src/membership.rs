//! Membership changes. A change is a log entry, and takes effect on a server as soon as it is appended there
//! (thesis 4.1).
//!
//! One voter is added or removed at a time, so the majorities before and after a change always overlap. A
//! non-voting server still receives all entries, so it can catch up before it is added (thesis 4.2.1).

use crate::{Raft, StateMachine};

/// A set of servers of a Raft group, as a bit mask.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Members(pub u32);

impl Members {
    pub fn all(servers: usize) -> Members {
        Members((1 << servers) - 1)
    }

    pub fn contains(self, server: usize) -> bool {
        self.0 >> server & 1 == 1
    }

    pub fn with(self, server: usize) -> Members {
        Members(self.0 | 1 << server)
    }

    pub fn without(self, server: usize) -> Members {
        Members(self.0 & !(1 << server))
    }

    pub fn count(self) -> usize {
        self.0.count_ones() as usize
    }

    pub fn iter(self) -> impl Iterator<Item = usize> + Clone {
        (0..(u32::BITS - self.0.leading_zeros()) as usize).filter(move |server| self.contains(*server))
    }

    /// Returns whether `agrees` holds for more than half of the servers in this set.
    pub fn has_majority(self, agrees: impl Fn(usize) -> bool) -> bool {
        2 * self.iter().filter(|server| agrees(*server)).count() > self.count()
    }
}

impl<S: StateMachine> Raft<S> {
    pub fn voters(&self) -> Members {
        self.log.last_change().map_or(Members::all(self.settings.servers), |(_, voters)| voters)
    }

    /// Returns whether the latest membership change is known to be committed.
    pub(crate) fn is_change_committed(&self) -> bool {
        self.log.last_change().is_none_or(|(index, _)| index <= self.commit_index)
    }

    /// Returns the next single-server membership change towards `wanted`, if the leader may propose one now.
    /// It must first have committed an entry of its own term; otherwise two leaders could make changes whose
    /// majorities do not overlap.
    pub fn next_voters(&self, wanted: Members) -> Option<Members> {
        if !self.is_settled() || !self.is_change_committed() {
            return None;
        }
        let voters = self.voters();
        let has_caught_up = |server: &usize| {
            self.match_index(*server) + self.settings.entries_max >= self.commit_index
                && self.progress[*server].acknowledged.is_some()
        };
        let added = wanted.iter().filter(|server| !voters.contains(*server)).find(has_caught_up);
        let removed = voters.iter().find(|server| !wanted.contains(*server) && voters.count() > 1);
        added.map(|server| voters.with(server)).or(removed.map(|server| voters.without(server)))
    }
}
