//! A node that stood still has heard nothing, and that says nothing about the others.
//!
//! The node notices its own pause because a round of gossip comes late. If the round is later than a limit, the node
//! convicts nobody for as long as the limit (Cassandra, `FailureDetector.interpret`: 5 s). Shorter pauses go unnoticed.

use faultline_engine::{SimDuration, SimTime};

/// What one node remembers of its own rounds.
#[derive(Clone, Copy, Debug, Default)]
pub struct LocalPause {
    /// The time of the next round, if nothing delays it; none before the first round.
    round_due: Option<SimTime>,
    /// The end of the time in which it convicts nobody.
    patient_until: SimTime,
}

impl LocalPause {
    /// Notes a round; true if it is late by more than `limit`.
    pub fn notices(&mut self, now: SimTime, interval: SimDuration, limit: SimDuration) -> bool {
        let is_late = self.round_due.replace(now + interval).is_some_and(|due| now > due + limit);
        if is_late {
            self.patient_until = now + limit;
        }
        is_late
    }

    /// Whether the others have had the time to be heard again.
    pub fn is_over(&self, now: SimTime) -> bool {
        now >= self.patient_until
    }
}
