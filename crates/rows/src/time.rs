//! Dates, times and intervals as numbers, and their text. Every server is in UTC.

use jiff::SignedDuration;
use jiff::civil::{DateTime, date};
use std::fmt;

pub const SECOND_US: i64 = 1_000_000;
pub const MINUTE_US: i64 = 60 * SECOND_US;
pub const HOUR_US: i64 = 60 * MINUTE_US;
pub const DAY_US: i64 = 24 * HOUR_US;
/// The time at which every run begins, in microseconds since 1970: 2026-01-01 00:00:00 UTC.
pub const START_US: i64 = 1_767_225_600_000_000;

const EPOCH: DateTime = date(1970, 1, 1).at(0, 0, 0, 0);

/// How a time prints its fraction of a second and its zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeFormat {
    /// As many digits as the value needs, as in PostgreSQL.
    Shortest,
    /// The same, followed by `+00`.
    Zoned,
    /// Exactly this many digits, up to 6, as in MySQL.
    Digits(u8),
}

/// A span of time. Months and days stay apart from the rest, because a month has no fixed length.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Interval {
    pub months: i32,
    pub days: i32,
    pub micros: i64,
}

impl Interval {
    /// Returns the length by which intervals are compared, in which a month has 30 days.
    pub fn length_us(self) -> i128 {
        (i128::from(self.months) * 30 + i128::from(self.days)) * i128::from(DAY_US) + i128::from(self.micros)
    }
}

/// Returns the calendar's date and time of a timestamp. One outside the years -9999 to 9999 gives that limit.
pub fn civil(micros: i64) -> DateTime {
    EPOCH.saturating_add(SignedDuration::from_micros(micros))
}

pub fn civil_of_days(days: i32) -> DateTime {
    civil(i64::from(days).saturating_mul(DAY_US))
}

/// Returns the timestamp of a date and time, rounded to microseconds.
pub fn micros_of(time: DateTime) -> i64 {
    (time.duration_since(EPOCH).as_nanos() + 500).div_euclid(1_000) as i64
}

/// Writes a time of day, or a duration in hours.
pub(crate) fn write_time(micros: i64, format: TimeFormat, out: &mut fmt::Formatter) -> fmt::Result {
    let (sign, seconds) = (if micros < 0 { "-" } else { "" }, micros.unsigned_abs() / SECOND_US as u64);
    write!(out, "{sign}{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)?;
    let fraction = format!("{:06}", micros.unsigned_abs() % SECOND_US as u64);
    let digits = match format {
        TimeFormat::Digits(digits) => &fraction[..usize::from(digits.min(6))],
        TimeFormat::Shortest | TimeFormat::Zoned => fraction.trim_end_matches('0'),
    };
    let zone = if format == TimeFormat::Zoned { "+00" } else { "" };
    write!(out, "{}{digits}{zone}", if digits.is_empty() { "" } else { "." })
}

/// Prints an interval as PostgreSQL does: `1 year 2 mons 3 days 04:05:06`.
impl fmt::Display for Interval {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let (mut separator, mut follows_negative) = ("", false);
        for (count, unit) in [(self.months / 12, "year"), (self.months % 12, "mon"), (self.days, "day")] {
            if count != 0 {
                let sign = if follows_negative && count > 0 { "+" } else { "" };
                write!(out, "{separator}{sign}{count} {unit}{}", if count == 1 { "" } else { "s" })?;
                (separator, follows_negative) = (" ", count < 0);
            }
        }
        if self.micros != 0 || separator.is_empty() {
            write!(out, "{separator}{}", if follows_negative && self.micros > 0 { "+" } else { "" })?;
            write_time(self.micros, TimeFormat::Shortest, out)?;
        }
        Ok(())
    }
}
