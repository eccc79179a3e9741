//! Parses the timestamps of logs and spreadsheets into milliseconds since the Unix epoch.
//!
//! An ambiguous date such as `03/12/2024` (March or December) is rejected. A timestamp without a zone is
//! taken as UTC.

use jiff::fmt::strtime::{self, BrokenDownTime};
use jiff::tz::Offset;

/// The formats of a date and time: of web servers, of ISO 8601, and of spreadsheets.
const FORMATS: [&str; 8] = [
    "%d/%b/%Y:%H:%M:%S%.f",
    "%Y-%m-%dT%H:%M:%S%.f",
    "%Y-%m-%d %H:%M:%S%.f",
    "%Y/%m/%d %H:%M:%S%.f",
    "%Y.%m.%d %H:%M:%S%.f",
    "%d.%m.%Y %H:%M:%S%.f",
    "%d/%b/%Y %H:%M:%S%.f",
    "%d-%b-%Y %H:%M:%S%.f",
];

pub(super) fn timestamp(text: &str) -> Option<f64> {
    let text = text.contains(':').then(|| text.trim().replace(',', "."))?;
    FORMATS.iter().find_map(|format| {
        let (time, end) = BrokenDownTime::parse_prefix(format, &text).ok()?;
        let local = time.to_datetime().ok().filter(|local| local.year() >= 1970)?;
        let time = offset(text[end..].trim())?.to_timestamp(local).ok()?;
        Some(time.as_second() as f64 * 1_000.0 + f64::from(time.subsec_nanosecond()) / 1e6)
    })
}

/// Parses a time zone such as `-0700`, `+05:30`, `Z` or the empty string.
fn offset(zone: &str) -> Option<Offset> {
    match zone {
        "" | "Z" | "UTC" | "GMT" => Some(Offset::UTC),
        _ => strtime::parse("%z", zone.replace(':', "")).ok()?.offset(),
    }
}
