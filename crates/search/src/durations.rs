//! Derives the durations of faults from a design's [timers](faultline_scenario::timers).

use faultline_scenario::fault_model::LONGEST_MS_MAX;
use faultline_scenario::timers::{Expiry, Timer};

/// A fault that ends just before a timer fires lasts this share of its time.
const JUST_UNDER: f64 = 0.9;
/// A fault that ends just after a time-out lasts this multiple of its time.
const JUST_OVER: f64 = 1.1;
/// How long a fault goes on after the design has reacted to it, so that the new primary, leader or worker has done some
/// work when the old one returns: a multiple of the timer, and a constant time in ms.
const REACTED: (f64, f64) = (1.2, 1_000.0);
/// Longer time-outs, such as the hours for which a ring keeps hints, are not tried.
const TIME_OUT_MS_MAX: f64 = 120_000.0;

/// Returns the shortest duration of a fault in which a timer surely fires and takes effect.
pub(super) fn outlasting_ms(timer: &Timer) -> f64 {
    let ms = match timer.expiry {
        Expiry::TimeOut => JUST_OVER * timer.latest_ms,
        Expiry::Reaction | Expiry::Failover => REACTED.0 * timer.latest_ms + REACTED.1,
    };
    libm::round(ms).min(LONGEST_MS_MAX)
}

/// Returns the duration of a fault after which the design has shown every reaction to it.
pub(super) fn reacted_ms(timers: &[Timer]) -> f64 {
    timers.iter().filter(|timer| timer.expiry != Expiry::TimeOut).map(outlasting_ms).fold(0.0, f64::max)
}

/// Returns the durations just under and just over each timer, in ascending order.
pub(super) fn around(timers: &[Timer]) -> Vec<f64> {
    let tried =
        timers.iter().filter(|timer| timer.expiry != Expiry::TimeOut || timer.latest_ms <= TIME_OUT_MS_MAX);
    let around = |timer: &Timer| {
        let under = |ms: f64| libm::round(JUST_UNDER * ms).min(LONGEST_MS_MAX);
        [under(timer.earliest_ms), under(timer.latest_ms), outlasting_ms(timer)]
    };
    let mut all = Vec::from_iter(tried.flat_map(around));
    all.sort_by(f64::total_cmp);
    all.dedup();
    all
}
