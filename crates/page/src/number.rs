//! Numbers as people read them: thousands separated, units named, no more digits than matter.

use faultline_texts::localised;

/// `12,304`.
pub fn count(value: u64) -> String {
    localised(grouped(value))
}

fn grouped(value: u64) -> String {
    let digits = value.to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3);
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// What happens so often a second: `3,912/s`, `0.4/s`.
pub fn per_second(value: f64) -> String {
    localised(if value > 0.0 && value < 10.0 {
        format!("{value:.1}/s")
    } else {
        format!("{}/s", grouped(whole(value)))
    })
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
    localised(if value < 10.0 {
        format!("${:.2}", value.max(0.0))
    } else {
        format!("${}", grouped(whole(value)))
    })
}

/// A point in simulated time, in seconds to the millisecond: `12.304`.
pub fn clock(time_ns: u64) -> String {
    localised(format!("{}.{:03}", grouped(time_ns / 1_000_000_000), time_ns / 1_000_000 % 1_000))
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
    localised(if tenths.is_multiple_of(10) {
        grouped(tenths / 10)
    } else {
        format!("{}.{}", grouped(tenths / 10), tenths % 10)
    })
}

/// Simulated seconds per real second: `1/200×`, `1×`, `2.5×`, `40×`.
pub fn speed(value: f64) -> String {
    localised(if value >= 10.0 {
        format!("{value:.0}×")
    } else if value >= 0.95 {
        let tenths = (value * 10.0).round() / 10.0;
        if tenths.fract() == 0.0 { format!("{tenths:.0}×") } else { format!("{tenths:.1}×") }
    } else if value > 0.0 {
        format!("1/{}×", grouped(whole(1.0 / value)))
    } else {
        "0×".to_string()
    })
}

/// `9f3c…a1e0`.
pub fn short_hash(hash: u64) -> String {
    format!("{:04x}…{:04x}", hash >> 48, hash & 0xffff)
}

fn whole(value: f64) -> u64 {
    // `as` saturates, and makes nothing of NaN.
    (value + 0.5) as u64
}
