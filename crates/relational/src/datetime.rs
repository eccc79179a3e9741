//! Reads dates, times and intervals, and computes with them.

use crate::Dialect;
use crate::error::{Result, fail, shortened};
use faultline_rows::time::{DAY_US, HOUR_US, Interval, MINUTE_US, SECOND_US, civil, micros_of};
use jiff::Span;
use jiff::civil::Date;

/// The timestamps of the years 1 to 9999.
const MOMENTS: std::ops::Range<i64> = -62_135_596_800 * SECOND_US..253_402_300_800 * SECOND_US;

pub fn checked(micros: Option<i64>) -> Result<i64> {
    match micros.filter(|micros| MOMENTS.contains(micros)) {
        Some(micros) => Ok(micros),
        None => fail!(TIME_OUT_OF_RANGE, "the date is out of range: years run from 1 to 9999"),
    }
}

/// Rounds microseconds to a number of digits after the second.
pub fn rounded(micros: i64, digits: u8) -> i64 {
    let unit = 10_i64.pow(6 - u32::from(digits.min(6)));
    (micros + unit / 2).div_euclid(unit) * unit
}

pub fn day_of(year: i64, month: i64, day: i64) -> Result<i64> {
    let date = || Date::new(year.try_into().ok()?, month.try_into().ok()?, day.try_into().ok()?).ok();
    match date().filter(|_| year > 0) {
        Some(date) => Ok(micros_of(date.into())),
        None => fail!(TIME_OUT_OF_RANGE, "{year:04}-{month:02}-{day:02} is not a day of the calendar"),
    }
}

fn whole(text: &str) -> Option<i64> {
    text.parse().ok().filter(|_| text.len() <= 9 && text.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Reads `H:MM[:SS[.ffffff]]` as hours, minutes and microseconds.
fn clock(text: &str) -> Option<(i64, i64, i64)> {
    let mut parts = text.splitn(3, ':');
    let (hours, minutes) = (whole(parts.next()?)?, whole(parts.next()?)?);
    let seconds = parts.next().unwrap_or("0");
    let (seconds, fraction) = seconds.split_once('.').unwrap_or((seconds, "0"));
    let nanos = whole(&format!("{fraction:0<9.9}"))?;
    Some((hours, minutes, whole(seconds)? * SECOND_US + (nanos + 500) / 1_000))
}

fn clock_us(text: &str, hours_max: i64) -> Result<i64> {
    match clock(text) {
        Some((hours, minutes, micros)) if hours <= hours_max && minutes < 60 && micros <= MINUTE_US => {
            Ok(hours * HOUR_US + minutes * MINUTE_US + micros)
        }
        Some(_) => fail!(TIME_OUT_OF_RANGE, "'{}' is out of range for a time", shortened(text)),
        None => fail!(INVALID_TIME, "'{}' is not a time; write it as '13:45:00'", shortened(text)),
    }
}

/// Reads a time of day. MySQL's can also be a duration.
pub fn parse_time(text: &str, dialect: Dialect) -> Result<i64> {
    match text.trim() {
        text if text.len() > 8
            && let Ok((micros, _)) = parse_moment(text) =>
        {
            Ok(micros.rem_euclid(DAY_US))
        }
        text if !dialect.is_mysql() => clock_us(text, 23),
        text => text.strip_prefix('-').map_or_else(|| clock_us(text, 838), |text| Ok(-clock_us(text, 838)?)),
    }
}

/// Reads a date with an optional time and zone. Returns it without regard to the zone, and the zone's offset.
pub fn parse_moment(text: &str) -> Result<(i64, i64)> {
    let text = text.trim();
    let (date, time) = text.split_once([' ', 'T']).unwrap_or((text, ""));
    let fields: Option<Vec<i64>> = match date.len() {
        8 if whole(date).is_some() => [&date[..4], &date[4..6], &date[6..]].into_iter().map(whole).collect(),
        _ => date.split(['-', '/']).map(whole).collect(),
    };
    let time = time.trim().trim_end_matches("UTC").trim_end_matches('Z').trim_end();
    let (time, zone) = time.split_at(time.find(['+', '-']).unwrap_or(time.len()));
    let (Some(&[year, month, day]), Some(offset_us)) = (fields.as_deref(), offset(zone)) else {
        fail!(
            INVALID_TIME,
            "'{}' is not a date; write it as '2024-01-31' or '2024-01-31 13:45:00'",
            shortened(text)
        )
    };
    let time = if time.is_empty() { 0 } else { clock_us(time.trim_end(), 23)? };
    Ok((checked(Some(day_of(year, month, day)? + time))?, offset_us))
}

/// Reads `+02`, `-05:30` or `+0530`.
pub fn offset(zone: &str) -> Option<i64> {
    let Some(digits) = zone.strip_prefix(['+', '-']) else { return zone.is_empty().then_some(0) };
    let number = whole(&digits.replace(':', ""))?;
    let (hours, minutes) = if digits.len() > 2 { (number / 100, number % 100) } else { (number, 0) };
    let sign = if zone.starts_with('-') { -1 } else { 1 };
    (hours < 16 && minutes < 60).then(|| sign * (hours * HOUR_US + minutes * MINUTE_US))
}

/// Returns the length of a unit such as `day` or `mins`.
pub fn unit(name: &str) -> Option<Interval> {
    let (months, days, micros) = match name.to_ascii_lowercase().as_str() {
        "microsecond" | "microseconds" | "us" => (0, 0, 1),
        "millisecond" | "milliseconds" | "ms" => (0, 0, 1_000),
        "second" | "seconds" | "sec" | "secs" | "s" => (0, 0, SECOND_US),
        "minute" | "minutes" | "min" | "mins" | "m" => (0, 0, MINUTE_US),
        "hour" | "hours" | "hr" | "hrs" | "h" => (0, 0, HOUR_US),
        "day" | "days" | "d" => (0, 1, 0),
        "week" | "weeks" | "w" => (0, 7, 0),
        "month" | "months" | "mon" | "mons" => (1, 0, 0),
        "quarter" => (3, 0, 0),
        "year" | "years" | "yr" | "yrs" | "y" => (12, 0, 0),
        _ => return None,
    };
    Some(Interval { months, days, micros })
}

/// Reads an interval such as `1 day 2 hours`, `90min` or `3 days 04:00:00 ago`.
pub fn parse_interval(text: &str) -> Result<Interval> {
    let invalid =
        || fail!(INVALID_TIME, "'{}' is not an interval; write it as '1 day 2 hours'", shortened(text));
    let (mut sum, mut words) = (Interval::default(), text.split_whitespace().peekable());
    if words.peek().is_none() {
        return invalid();
    }
    while let Some(word) = words.next() {
        let (number, name) =
            word.split_at(word.find(|own: char| own.is_ascii_alphabetic()).unwrap_or(word.len()));
        if word == "ago" {
            sum = scaled(sum, -1.0)?;
        } else if word.contains(':') {
            let micros = clock_us(word.trim_start_matches(['+', '-']), 1_000_000)?;
            sum = added(
                sum,
                Interval {
                    micros: if word.starts_with('-') { -micros } else { micros },
                    ..Interval::default()
                },
            )?;
        } else {
            let name = if name.is_empty() { words.next().unwrap_or("second") } else { name };
            let (Ok(count), Some(unit)) = (number.parse(), unit(name)) else { return invalid() };
            sum = added(sum, scaled(unit, count)?)?;
        }
    }
    Ok(sum)
}

fn interval(months: f64, days: f64, micros: i128) -> Result<Interval> {
    match i64::try_from(micros) {
        Ok(micros) if months.abs() < 2e9 && days.abs() < 2e9 => {
            Ok(Interval { months: months as i32, days: days as i32, micros })
        }
        _ => fail!(TIME_OUT_OF_RANGE, "the interval is out of range"),
    }
}

pub fn added(one: Interval, other: Interval) -> Result<Interval> {
    let sum = |one: i32, other: i32| f64::from(one) + f64::from(other);
    interval(
        sum(one.months, other.months),
        sum(one.days, other.days),
        i128::from(one.micros) + i128::from(other.micros),
    )
}

/// Multiplies an interval. A fraction of a month becomes days, and a fraction of a day becomes time.
pub fn scaled(own: Interval, factor: f64) -> Result<Interval> {
    let months = f64::from(own.months) * factor;
    let days = f64::from(own.days) * factor + libm::rint(months.fract() * 30e6) / 1e6;
    interval(
        months.trunc(),
        days.trunc(),
        libm::rint(own.micros as f64 * factor + days.fract() * DAY_US as f64) as i128,
    )
}

/// Adds an interval to a timestamp. Adding months keeps the day of the month, or else takes the last one.
pub fn shifted(micros: i64, by: Interval) -> Result<i64> {
    let months = Span::new().try_months(by.months).and_then(|months| civil(micros).checked_add(months));
    let days = i64::from(by.days).checked_mul(DAY_US);
    checked(
        months
            .ok()
            .zip(days)
            .and_then(|(moment, days)| micros_of(moment).checked_add(days)?.checked_add(by.micros)),
    )
}

/// Returns the time between two timestamps, with whole days as days.
pub fn difference(later: i64, earlier: i64) -> Interval {
    Interval { months: 0, days: ((later - earlier) / DAY_US) as i32, micros: (later - earlier) % DAY_US }
}

/// Returns the number of whole months from one timestamp to another.
pub fn months_between(from: i64, to: i64) -> i64 {
    let [start, end] = [from.min(to), from.max(to)].map(civil);
    let months = i64::from(end.year() - start.year()) * 12 + i64::from(end.month() - start.month());
    (months - i64::from((end.day(), end.time()) < (start.day(), start.time()))) * (to - from).signum()
}
