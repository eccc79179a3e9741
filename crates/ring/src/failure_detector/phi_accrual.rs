//! Phi accrual failure detection (Hayashibara et al., SRDS 2004).
//!
//! For each peer, the detector keeps the mean interval between new heartbeats. The suspicion level phi is
//! -log10 of the probability that the next heartbeat is merely late. With exponential intervals, phi = time
//! since the last heartbeat / mean / ln 10, as Cassandra computes it (`gms/FailureDetector.java`; the paper
//! fits a normal distribution). A peer is convicted when phi exceeds the threshold (8: after 18.42 mean
//! intervals), and trusted again at its next heartbeat.
//!
//! Simplified: once the window is full, the mean becomes an exponential moving average, whereas Cassandra
//! drops the oldest of its 1,000 samples. A peer therefore takes a few bytes, not thousands.

use faultline_engine::{SimDuration, SimTime};

/// Heartbeat arrival statistics for one peer.
#[derive(Clone, Copy, Debug)]
pub struct ArrivalWindow {
    last_news: SimTime,
    mean_interval_ns: f64,
    intervals: u32,
}

impl ArrivalWindow {
    /// Creates a window as if a heartbeat had just arrived, with `expected` as the first interval sample.
    pub fn new(now: SimTime, expected: SimDuration) -> ArrivalWindow {
        ArrivalWindow { last_news: now, mean_interval_ns: expected.0 as f64, intervals: 1 }
    }

    /// Records a heartbeat from the peer, and updates the mean over `window` intervals.
    pub fn heard(&mut self, now: SimTime, window: u32) {
        let interval = now.since(self.last_news).0 as f64;
        self.intervals = self.intervals.saturating_add(1).min(window);
        self.mean_interval_ns += (interval - self.mean_interval_ns) / f64::from(self.intervals);
        self.last_news = now;
    }

    /// Records a heartbeat after an absence, without counting the gap as an interval sample.
    pub fn returned(&mut self, now: SimTime) {
        self.last_news = now;
    }

    /// Returns the time since the peer's last heartbeat.
    #[inline]
    pub fn silent_for(&self, now: SimTime) -> SimDuration {
        now.since(self.last_news)
    }

    #[inline]
    pub fn phi(&self, now: SimTime) -> f64 {
        self.silent_for(now).0 as f64 / self.mean_interval_ns.max(1.0) / std::f64::consts::LN_10
    }

    pub fn mean_interval(&self) -> SimDuration {
        SimDuration(self.mean_interval_ns as u64)
    }
}
