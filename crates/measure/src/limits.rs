//! Measures how many requests a rate limiter really admitted per client, across all of its nodes.

use faultline_engine::{SimDuration, SimTime};
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone)]
pub struct RateLimitChecker {
    pub part: usize,
    pub limit: u32,
    pub window: SimDuration,
    /// For each client, the admission times of its requests within the last window.
    passed: BTreeMap<u32, VecDeque<SimTime>>,
    /// The most requests admitted for one client within any sliding window.
    pub most: u32,
}

impl RateLimitChecker {
    pub fn new(part: usize, limit: u32, window: SimDuration) -> RateLimitChecker {
        RateLimitChecker { part, limit, window, passed: BTreeMap::new(), most: 0 }
    }

    pub fn admitted(&mut self, client: u32, now: SimTime) {
        let passed = self.passed.entry(client).or_default();
        while passed.pop_front_if(|at| now.since(*at) >= self.window).is_some() {}
        passed.push_back(now);
        self.most = self.most.max(passed.len() as u32);
    }

    /// Returns how far the peak admission count exceeded the limit, as a fraction of the limit.
    pub fn excess(&self) -> f64 {
        f64::from(self.most.saturating_sub(self.limit)) / f64::from(self.limit)
    }
}
