//! Rate limiters: how many requests one client may send in a window of time.

use faultline_engine::{SimDuration, SimTime};
use std::collections::VecDeque;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Algorithm {
    /// A token bucket that holds one window's worth of tokens and refills at a constant rate.
    TokenBucket,
    /// A counter that resets at the start of each clock-aligned window.
    FixedWindow,
    /// A sliding log of the times of the requests admitted in the last window.
    SlidingWindow,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limit {
    pub algorithm: Algorithm,
    pub requests: u32,
    pub window: SimDuration,
}

/// The rate limiter state for one client.
#[derive(Clone, Default)]
pub struct Limiter {
    /// The time at which the token bucket is full again, or at which the fixed window ends.
    until: SimTime,
    counted: u32,
    passed: VecDeque<SimTime>,
}

impl Limiter {
    /// Counts a request against the rate limit, and returns whether it is admitted.
    pub fn allows(&mut self, Limit { algorithm, requests, window }: Limit, now: SimTime) -> bool {
        match algorithm {
            Algorithm::TokenBucket => {
                let full_at = self.until.max(now) + SimDuration(window.0 / u64::from(requests));
                let has_token = full_at.since(now) <= window;
                if has_token {
                    self.until = full_at;
                }
                has_token
            }
            Algorithm::FixedWindow => {
                if now >= self.until {
                    (self.until, self.counted) = (SimTime((now.0 / window.0 + 1) * window.0), 0);
                }
                self.counted = self.counted.saturating_add(1);
                self.counted <= requests
            }
            Algorithm::SlidingWindow => {
                while self.passed.pop_front_if(|at| now.since(*at) >= window).is_some() {}
                let has_room = self.passed.len() < requests as usize;
                self.passed.extend(has_room.then_some(now));
                has_room
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends requests at the given times against a limit of three per second. Returns `+` for each admitted
    /// request and `-` for each rejected one.
    fn passing(algorithm: Algorithm, times_ms: &[u64]) -> String {
        let limit = Limit { algorithm, requests: 3, window: SimDuration(1_000_000_000) };
        let mut limiter = Limiter::default();
        times_ms
            .iter()
            .map(|ms| if limiter.allows(limit, SimTime(ms * 1_000_000)) { '+' } else { '-' })
            .collect()
    }

    #[test]
    fn a_token_bucket_lets_a_burst_through_and_then_one_request_for_each_new_token() {
        assert_eq!(passing(Algorithm::TokenBucket, &[0, 0, 0, 0, 333, 334, 335, 666, 667]), "+++--+--+");
        // A long pause saves up no more than the bucket holds.
        assert_eq!(passing(Algorithm::TokenBucket, &[0, 9_000, 9_000, 9_000, 9_000]), "++++-");
    }

    #[test]
    fn a_fixed_window_lets_twice_the_limit_through_at_its_edge() {
        assert_eq!(
            passing(Algorithm::FixedWindow, &[997, 998, 999, 999, 1_000, 1_001, 1_002, 1_999, 2_000]),
            "+++-+++-+"
        );
    }

    #[test]
    fn a_sliding_window_never_lets_more_than_the_limit_through() {
        assert_eq!(
            passing(Algorithm::SlidingWindow, &[997, 998, 999, 1_000, 1_996, 1_997, 1_997, 1_998]),
            "+++--+-+"
        );
    }
}
