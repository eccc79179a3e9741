//! Parses the timestamps of logs and spreadsheets into milliseconds since the Unix epoch.
//!
//! ```text
//! 10/Oct/2000:13:55:36 -0700       web servers
//! 2000-10-10T20:55:36.250Z         ISO 8601, also with a space in place of the T
//! 10.10.2000 20:55:36              spreadsheets where the day comes first
//! ```
//!
//! An ambiguous date such as `03/12/2024` (March or December) is rejected. A timestamp without a zone is
//! taken as UTC.

const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

pub(super) fn timestamp(text: &str) -> Option<f64> {
    let text = text.trim();
    // A date ends at the first colon in a web server's time, at a blank or a T after a digit in others.
    let is_end = |at: usize| match text.as_bytes()[at] {
        b':' | b' ' => true,
        b'T' => at > 0 && text.as_bytes()[at - 1].is_ascii_digit(),
        _ => false,
    };
    let (date, clock) = text.split_at((0..text.len()).find(|at| is_end(*at))?);
    let days = days_since_1970(date)?;
    let clock = clock[1..].trim_start();
    let (clock, zone) = clock.split_at(clock.find([' ', '+', '-', 'Z']).unwrap_or(clock.len()));
    let (clock, fraction) = clock.split_once(['.', ',']).unwrap_or((clock, ""));
    let mut parts = clock.split(':');
    let (hour, minute, second) =
        (digits(parts.next()?, 2)?, digits(parts.next()?, 2)?, digits(parts.next()?, 2)?);
    // A leap second is written as 60.
    if parts.next().is_some() || hour > 23 || minute > 59 || second > 60 {
        return None;
    }
    let seconds = days * 86_400 + hour * 3_600 + minute * 60 + second - zone_seconds(zone.trim())?;
    Some(seconds as f64 * 1_000.0 + fraction_ms(fraction)?)
}

fn fraction_ms(digits_only: &str) -> Option<f64> {
    if digits_only.is_empty() {
        return Some(0.0);
    }
    let nanos: String = digits_only.chars().chain("000000000".chars()).take(9).collect();
    digits(&nanos, 9).map(|nanos| nanos as f64 / 1e6)
}

/// Parses a time zone such as `-0700`, `+05:30`, `Z` or the empty string into seconds east of UTC.
fn zone_seconds(zone: &str) -> Option<i64> {
    if matches!(zone, "" | "Z" | "UTC" | "GMT") {
        return Some(0);
    }
    let (sign, rest) = match zone.split_at_checked(1)? {
        ("+", rest) => (1, rest),
        ("-", rest) => (-1, rest),
        _ => return None,
    };
    let digits_only = rest.replace(':', "");
    if digits_only.len() != 4 {
        return None;
    }
    let number = digits(&digits_only, 4)?;
    let (hours, minutes) = (number / 100, number % 100);
    (hours <= 14 && minutes <= 59).then_some(sign * (hours * 3_600 + minutes * 60))
}

/// Parses a date such as `10/Oct/2000`, `2000-10-10`, `2000/10/10` or `10.10.2000` into days since 1970.
fn days_since_1970(date: &str) -> Option<i64> {
    let mut parts = date.split(['/', '-', '.']);
    let (first, second, third) = (parts.next()?, parts.next()?, parts.next()?);
    if parts.next().is_some() {
        return None;
    }
    let name = MONTHS.iter().position(|name| second.eq_ignore_ascii_case(name));
    let (year, month, day) = match name {
        Some(month) => (digits(third, 4)?, month as i64 + 1, digits(first, 2)?),
        None if first.len() == 4 => (digits(first, 4)?, digits(second, 2)?, digits(third, 2)?),
        None if date.contains('.') => (digits(third, 4)?, digits(second, 2)?, digits(first, 2)?),
        None => return None,
    };
    let is_date = year >= 1970 && (1..=12).contains(&month) && day >= 1 && day <= days_in_month(year, month);
    is_date.then(|| days_to(year, month, day))
}

/// Parses a string that consists of one to `most` decimal digits.
fn digits(text: &str, most: usize) -> Option<i64> {
    let fits = !text.is_empty() && text.len() <= most && text.bytes().all(|byte| byte.is_ascii_digit());
    if fits { text.parse().ok() } else { None }
}

fn days_in_month(year: i64, month: i64) -> i64 {
    let leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    match month {
        2 if leap => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

/// Days from 1 January 1970 in the Gregorian calendar, for years from 1970 on
/// (Hinnant, "chrono-compatible low-level date algorithms", `days_from_civil`).
fn days_to(year: i64, month: i64, day: i64) -> i64 {
    let year = if month <= 2 { year - 1 } else { year };
    let era = year / 400;
    let year_of_era = year - era * 400;
    let month_from_march = (month + 9) % 12;
    let day_of_year = (153 * month_from_march + 2) / 5 + day - 1;
    let day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    era * 146_097 + day_of_era - 719_468
}
