//! A machine's clock, which can run too fast or too slowly.

use crate::time::{SimDuration, SimTime};

#[derive(Clone, Copy)]
pub(crate) struct Clock {
    /// Clock seconds per true second; 1.0 means no drift.
    rate: f64,
    /// The true time of the last rate change, and the clock's reading at that time.
    since: SimTime,
    showed: SimTime,
}

impl Clock {
    pub const TRUE: Clock = Clock { rate: 1.0, since: SimTime::ZERO, showed: SimTime::ZERO };

    /// Returns the nanoseconds the clock has gained since its last rate change; negative if it runs slow.
    #[inline]
    pub fn gained_ns(&self, now: SimTime) -> i64 {
        if self.rate == 1.0 {
            return 0;
        }
        let passed = now.since(self.since);
        passed.scaled(self.rate).0 as i64 - passed.0 as i64
    }

    #[inline]
    pub fn read(&self, now: SimTime) -> SimTime {
        SimTime((self.showed + now.since(self.since)).0.saturating_add_signed(self.gained_ns(now)))
    }

    /// Returns the true time needed for the clock to advance by at least `shown`.
    pub fn takes(&self, shown: SimDuration) -> SimDuration {
        if self.rate == 1.0 {
            shown
        } else {
            (shown + SimDuration(2)).scaled(1.0 / self.rate) + SimDuration(1)
        }
    }

    pub fn set_rate(&mut self, rate: f64, now: SimTime) {
        if rate != self.rate {
            *self = Clock { rate, since: now, showed: self.read(now) };
        }
    }
}
