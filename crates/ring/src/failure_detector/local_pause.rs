//! Local pause detection: a paused node hears no heartbeats, which is no evidence that its peers are dead.
//!
//! A node detects its own pause when a gossip round fires late. If the delay exceeds a limit, the node
//! convicts no peer for the length of that limit (Cassandra, `FailureDetector.interpret`: 5 s). Shorter
//! pauses go unnoticed.

use faultline_engine::{SimDuration, SimTime};

/// Detects pauses of the local node from the timing of its gossip rounds.
#[derive(Clone, Copy, Debug, Default)]
pub struct LocalPause {
    /// When the next gossip round is due, or `None` before the first round.
    round_due: Option<SimTime>,
    /// The time until which the node declares no peer dead, after it was paused itself.
    patient_until: SimTime,
}

impl LocalPause {
    /// Records a gossip round, and returns whether the round was late by more than `limit`.
    pub fn notices(&mut self, now: SimTime, interval: SimDuration, limit: SimDuration) -> bool {
        let is_late = self.round_due.replace(now + interval).is_some_and(|due| now > due + limit);
        if is_late {
            self.patient_until = now + limit;
        }
        is_late
    }

    /// Returns whether the grace time after a local pause has ended, so that peers may be convicted again.
    pub fn is_over(&self, now: SimTime) -> bool {
        now >= self.patient_until
    }
}
