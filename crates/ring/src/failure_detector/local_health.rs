//! A node's estimate of its own health.
//!
//! This is Lifeguard's local health multiplier (Dadgar, Phillips, Currey, "Lifeguard: local health awareness
//! for more accurate failure detection", DSN-W 2018, section IV.A; memberlist, `awareness.go`). Failed
//! probes, missing negative acknowledgements and being suspected raise the score, and successful probes lower
//! it. The node's probe intervals and time-outs grow with the score.

use faultline_engine::SimDuration;

/// Maximum factor by which poor local health stretches time-outs (memberlist, `AwarenessMaxMultiplier`).
pub const MULTIPLIER_MAX: u32 = 8;

/// A node's local health score, from 0 (healthy) to [`MULTIPLIER_MAX`] - 1.
#[derive(Clone, Copy, Default, Debug)]
pub struct LocalHealth {
    score: u32,
}

impl LocalHealth {
    /// Adds `by` to the health score. Positive values mean worse health.
    pub fn change(&mut self, by: i32) {
        self.score = self.score.saturating_add_signed(by).min(MULTIPLIER_MAX - 1);
    }

    pub fn score(self) -> u32 {
        self.score
    }

    /// Returns `timeout` multiplied by the health score plus one.
    pub fn scale(self, timeout: SimDuration) -> SimDuration {
        timeout.scaled(f64::from(self.score + 1))
    }
}
