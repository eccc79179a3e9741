//! The suspicion time-out: how long a suspected node has to refute the suspicion.
//!
//! The formulas are memberlist's (`suspicion.go`, `util.go`), from Lifeguard (section IV.B). The time-out
//! starts long, in case the accuser is itself the slow node, and shrinks with each independent confirmation.

use faultline_engine::{SimDuration, SimTime};

/// One node's suspicion of another.
#[derive(Clone, Debug)]
pub struct Suspicion {
    /// Serial number of the suspicion, used to ignore timers of earlier suspicions.
    pub serial: u32,
    began: SimTime,
    shortest: SimDuration,
    longest: SimDuration,
    /// Number of confirmations at which the time-out reaches its minimum.
    wanted: u32,
    /// The nodes that suspect the peer, including the first accuser.
    accusers: Vec<u16>,
}

impl Suspicion {
    pub fn new(
        serial: u32,
        began: SimTime,
        (shortest, longest): (SimDuration, SimDuration),
        wanted: u32,
        by: u16,
    ) -> Suspicion {
        Suspicion { serial, began, shortest, longest, wanted, accusers: vec![by] }
    }

    /// Records that node `by` also suspects the peer. Returns whether this confirmation is new and shortens
    /// the time-out.
    pub fn confirm(&mut self, by: u16) -> bool {
        if self.confirmations() >= self.wanted || self.accusers.contains(&by) {
            return false;
        }
        self.accusers.push(by);
        true
    }

    pub fn confirmations(&self) -> u32 {
        self.accusers.len() as u32 - 1
    }

    /// Returns when the suspicion expires and the peer is declared dead.
    pub fn ends(&self) -> SimTime {
        let left =
            remaining_ms(self.confirmations(), self.wanted, SimDuration::ZERO, self.shortest, self.longest);
        self.began + SimDuration::from_ms(left.max(0.0) as u64)
    }

    /// Returns the elapsed fraction of the suspicion time-out, from 0 to 1.
    pub fn share(&self, now: SimTime) -> f64 {
        let whole = self.ends().since(self.began).0.max(1);
        (now.since(self.began).0 as f64 / whole as f64).min(1.0)
    }
}

/// Returns the minimum time-out of a SWIM suspicion, for `nodes` nodes that probe every `interval`:
/// multiplier × log10(nodes) × interval. The logarithm is at least 1, and truncated to three decimals
/// (memberlist, `suspicionTimeout`).
pub fn shortest(multiplier: u32, nodes: usize, interval: SimDuration) -> SimDuration {
    let scale = libm::log10((nodes as f64).max(1.0)).max(1.0);
    let thousandths = (scale * 1_000.0) as u64;
    SimDuration(u64::from(multiplier) * thousandths * interval.0 / 1_000)
}

/// Returns the number of confirmations that minimise a suspicion's time-out: multiplier - 2, or 0 if the
/// cluster is too small to provide them (memberlist, `suspectNode` in `state.go`).
pub fn confirmations_wanted(multiplier: u32, nodes: usize) -> u32 {
    let wanted = multiplier.saturating_sub(2);
    if nodes < wanted as usize + 2 { 0 } else { wanted }
}

/// Returns the milliseconds left of a suspicion after `elapsed`, given `confirmations` out of `wanted`.
/// Negative if the suspicion is overdue (memberlist, `remainingSuspicionTime`).
pub fn remaining_ms(
    confirmations: u32,
    wanted: u32,
    elapsed: SimDuration,
    shortest: SimDuration,
    longest: SimDuration,
) -> f64 {
    let fraction = match wanted {
        0 => 1.0,
        _ => libm::log(f64::from(confirmations) + 1.0) / libm::log(f64::from(wanted) + 1.0),
    };
    let (shortest, longest) = (shortest.as_ms_f64(), longest.as_ms_f64());
    let whole = libm::floor(longest - fraction * (longest - shortest));
    whole.max(shortest) - elapsed.as_ms_f64()
}
