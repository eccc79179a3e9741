//! A circuit breaker (Nygard, "Release It!", 2007). After a number of consecutive failures it trips, and
//! calls fail fast for a while. It then lets one probe call through, whose outcome closes the breaker or
//! trips it again.
//!
//! In the names here, a tripped (open) breaker is *shut*: it blocks calls.

use faultline_engine::{SimDuration, SimTime};

/// Circuit breaker settings: when the breaker opens, and for how long.
#[derive(Clone, Copy, Debug)]
pub struct Breaker {
    /// Number of consecutive failures that open the breaker.
    pub failures: u32,
    pub open_for: SimDuration,
}

/// A circuit breaker's decision on one call: `Open` lets the call through, and `Shut` blocks it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Passage {
    Open,
    Shut,
}

/// The state of one caller's circuit breaker for one callee.
#[derive(Clone, Copy, Debug, Default)]
pub struct CircuitBreaker {
    failures: u32,
    /// While the breaker is tripped, the time until which all calls are blocked. After that, one probe at a
    /// time is let through.
    shut_until: Option<SimTime>,
    probe_sent: Option<SimTime>,
}

impl CircuitBreaker {
    pub fn is_shut(&self) -> bool {
        self.shut_until.is_some()
    }

    /// Decides whether a call may proceed. If a probe gets no response within `open_for`, another probe is
    /// allowed.
    pub fn ask(&mut self, now: SimTime, open_for: SimDuration) -> Passage {
        match self.shut_until {
            None => Passage::Open,
            Some(until) if now < until => Passage::Shut,
            Some(_) if self.probe_sent.is_some_and(|sent| now.since(sent) < open_for) => Passage::Shut,
            Some(_) => {
                self.probe_sent = Some(now);
                Passage::Open
            }
        }
    }

    /// Records a successful call. Returns true if that closes a tripped breaker.
    pub fn succeeded(&mut self) -> bool {
        self.failures = 0;
        self.probe_sent = None;
        self.shut_until.take().is_some()
    }

    /// Records a failed call. Returns true if that trips the breaker.
    pub fn failed(&mut self, now: SimTime, failures_max: u32, open_for: SimDuration) -> bool {
        self.failures = self.failures.saturating_add(1);
        let was_shut = self.is_shut();
        if self.probe_sent.take().is_some() || (!was_shut && self.failures >= failures_max) {
            self.shut_until = Some(now + open_for);
            return !was_shut;
        }
        false
    }
}
