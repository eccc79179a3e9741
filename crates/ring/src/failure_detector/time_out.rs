//! A fixed time-out: a peer with no new heartbeat for that long is believed dead.
//!
//! Most systems start with this detector. It suits only one propagation delay and does not adapt: a larger
//! ring, a slower machine or a lossy network needs a different time-out.

use super::phi_accrual::ArrivalWindow;
use faultline_engine::{SimDuration, SimTime};

/// Returns whether a peer has been silent for longer than `after`.
#[inline]
pub fn is_over(news: &ArrivalWindow, after: SimDuration, now: SimTime) -> bool {
    news.silent_for(now) > after
}
