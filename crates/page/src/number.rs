//! Numbers as people read them: thousands separated, units named, no more digits than matter.

use faultline_measure::written::{self, decimals};
use faultline_texts::localised;

/// `12,304`.
pub fn count(value: u64) -> String {
    written::whole(value)
}

/// What happens so often a second: `3,912/s`, `0.4/s`.
pub fn per_second(value: f64) -> String {
    format!("{}/s", if value > 0.0 && value < 10.0 { decimals(value, 1) } else { count(whole(value)) })
}

/// A time in milliseconds: `0.31 ms`, `9.1 ms`, `212 ms`, `1.24 s`. A dash where there is none.
pub fn milliseconds(value: f64) -> String {
    localised(match value {
        _ if !value.is_finite() => "–".to_string(),
        _ if value >= 10_000.0 => format!("{:.1} s", value / 1_000.0),
        _ if value >= 1_000.0 => format!("{:.2} s", value / 1_000.0),
        _ if value >= 100.0 => format!("{value:.0} ms"),
        _ if value >= 1.0 => format!("{value:.1} ms"),
        _ if value <= 0.0 => "0 ms".to_string(),
        _ => format!("{value:.2} ms"),
    })
}

/// Dollars: `$1,904`, `$0.41`.
pub fn dollars(value: f64) -> String {
    format!("${}", if value < 10.0 { decimals(value.max(0.0), 2) } else { count(whole(value)) })
}

/// A point in simulated time, in seconds to the millisecond: `12.304`.
pub fn clock(time_ns: u64) -> String {
    decimals((time_ns / 1_000_000) as f64 / 1_000.0, 3)
}

/// The same to a tenth, while the last digits change too fast to be read: `12.3`.
pub fn tenths(time_ns: u64, is_fast: bool) -> String {
    let mut text = clock(time_ns);
    text.truncate(text.len() - if is_fast { 2 } else { 0 });
    text
}

/// The length of a run in seconds, as its clock shows it at the end, without needless zeros: `30`, `3.995`.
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

/// A simulated span in seconds, to a tenth and without needless zeros: `30`, `7.5`.
pub fn seconds(span_ns: u64) -> String {
    let tenths = span_ns / 100_000_000;
    decimals(tenths as f64 / 10.0, usize::from(!tenths.is_multiple_of(10)))
}

/// Simulated seconds per real second: `1/200×`, `1×`, `2.5×`, `40×`.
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

/// `9f3c…a1e0`.
pub fn short_hash(hash: u64) -> String {
    format!("{:04x}…{:04x}", hash >> 48, hash & 0xffff)
}

fn whole(value: f64) -> u64 {
    // `as` saturates, and makes nothing of NaN.
    (value + 0.5) as u64
}
