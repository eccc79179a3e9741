//! Formats numbers for display, with thousands separators, units and few digits.

use faultline_measure::written::{self, decimals};
pub use faultline_words::answers::{dollars, milliseconds};

/// Formats a count with thousands separators: `12,304`.
pub fn count(value: u64) -> String {
    written::whole(value)
}

/// Formats a rate per second: `3,912/s`, `0.4/s`.
pub fn per_second(value: f64) -> String {
    format!("{}/s", if value > 0.0 && value < 10.0 { decimals(value, 1) } else { count(whole(value)) })
}

/// Formats a simulated time in seconds, to the millisecond: `12.304`.
pub fn clock(time_ns: u64) -> String {
    decimals((time_ns / 1_000_000) as f64 / 1_000.0, 3)
}

/// Formats a simulated time in seconds, cut to tenths (`12.3`) if playback is too fast for milliseconds to be
/// read.
pub fn tenths(time_ns: u64, is_fast: bool) -> String {
    let mut text = clock(time_ns);
    text.truncate(text.len() - if is_fast { 2 } else { 0 });
    text
}

/// Formats a run's duration in seconds as its clock shows it at the end, without trailing zeros: `30`,
/// `3.995`.
pub fn length(end_ns: u64) -> String {
    let mut text = clock(end_ns);
    while text.ends_with('0') {
        text.pop();
    }
    if text.ends_with(['.', ',']) {
        text.pop();
    }
    text
}

/// Formats a simulated duration in seconds, to a tenth and without trailing zeros: `30`, `7.5`.
pub fn seconds(span_ns: u64) -> String {
    let tenths = span_ns / 100_000_000;
    decimals(tenths as f64 / 10.0, usize::from(!tenths.is_multiple_of(10)))
}

/// Formats a playback speed in simulated seconds per real second: `1/200×`, `1×`, `2.5×`, `40×`.
pub fn speed(value: f64) -> String {
    if value >= 10.0 {
        format!("{value:.0}×")
    } else if value >= 0.95 {
        let tenths = (value * 10.0).round() / 10.0;
        format!("{}×", decimals(tenths, usize::from(tenths.fract() != 0.0)))
    } else if value > 0.0 {
        format!("1/{}×", count(whole(1.0 / value)))
    } else {
        "0×".to_string()
    }
}

/// Abbreviates a hash to its first and last four hex digits: `9f3c…a1e0`.
pub fn short_hash(hash: u64) -> String {
    format!("{:04x}…{:04x}", hash >> 48, hash & 0xffff)
}

fn whole(value: f64) -> u64 {
    // `as` saturates, and converts NaN to 0.
    (value + 0.5) as u64
}
