//! Leadership confirmation for linearizable reads. A leader may have been replaced without knowing it, and
//! would then serve stale data.
//!
//! Each `AppendEntries` carries its send time, and the responses echo that time.

use crate::{Host, Raft, StateMachine};
use faultline_engine::SimTime;

impl<S: StateMachine> Raft<S> {
    /// Returns the latest time at which a majority is known to have followed this leader. A read received at
    /// or before that time sees everything committed (thesis 6.4), with no assumption about clocks.
    pub fn confirmed_at(&self, now: SimTime) -> Option<SimTime> {
        let acknowledged =
            |server: usize| if server == self.id { Some(now) } else { self.progress[server].acknowledged };
        self.is_settled().then(|| self.reached_by_majority(acknowledged))??
    }

    /// Sends a round of heartbeats, whose responses advance [`Raft::confirmed_at`] to the current time.
    pub fn confirm_leadership(&mut self, host: &mut impl Host<S>) {
        if self.is_leader() {
            self.voters().without(self.id).iter().for_each(|peer| self.send_heartbeat(peer, host));
        }
    }

    /// Returns whether the leader's lease is valid, so that no other leader can exist yet, assuming that all
    /// clocks run at the same rate (thesis 6.4.1).
    pub fn holds_lease(&self, now: SimTime) -> bool {
        let is_recent = |confirmed: SimTime| now.since(confirmed) < self.settings.election_timeout;
        self.settings.leases && !self.has_given_up_lease && self.confirmed_at(now).is_some_and(is_recent)
    }

    /// Returns whether a majority has responded within an election timeout (check-quorum, thesis 6.2). With
    /// leases, a response counts only if it is timely enough to renew the lease.
    pub(crate) fn hears_majority(&self, now: SimTime) -> bool {
        self.voters().has_majority(|server| {
            let progress = &self.progress[server];
            let heard = progress.acknowledged.filter(|_| self.settings.leases).unwrap_or(progress.heard);
            server == self.id || now.since(heard) < self.settings.election_timeout
        })
    }
}
