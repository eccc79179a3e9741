//! How a leader knows that it still leads. Another one may have been elected without its knowledge, so its state can be old.
//!
//! Each message of a leader carries the time at which it was sent, and the answers repeat that time.

use crate::{Host, Raft, StateMachine};
use faultline_engine::SimTime;

impl<S: StateMachine> Raft<S> {
    /// The latest time at which a majority is known to have followed this leader. A read of that time or an earlier one has seen
    /// all that was committed (thesis 6.4). That needs no assumption about clocks.
    pub fn confirmed_at(&self, now: SimTime) -> Option<SimTime> {
        let acknowledged =
            |server: usize| if server == self.id { Some(now) } else { self.progress[server].acknowledged };
        self.is_settled().then(|| self.reached_by_majority(acknowledged))??
    }

    /// Sends a round of heartbeats, whose answers move [`Raft::confirmed_at`] to now.
    pub fn confirm_leadership(&mut self, host: &mut impl Host<S>) {
        if self.is_leader() {
            self.voters().without(self.id).iter().for_each(|peer| self.send_heartbeat(peer, host));
        }
    }

    /// Whether no other leader can have been elected yet, if all clocks run equally fast (thesis 6.4.1).
    pub fn holds_lease(&self, now: SimTime) -> bool {
        let is_recent = |confirmed: SimTime| now.since(confirmed) < self.settings.election_timeout;
        self.settings.leases && !self.has_given_up_lease && self.confirmed_at(now).is_some_and(is_recent)
    }

    /// Whether a majority has answered within an election time-out (check-quorum, thesis 6.2). Where leases count, an answer that
    /// is too late to give one does not.
    pub(crate) fn hears_majority(&self, now: SimTime) -> bool {
        self.voters().has_majority(|server| {
            let progress = &self.progress[server];
            let heard = progress.acknowledged.filter(|_| self.settings.leases).unwrap_or(progress.heard);
            server == self.id || now.since(heard) < self.settings.election_timeout
        })
    }
}
