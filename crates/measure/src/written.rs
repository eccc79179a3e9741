//! Number formatting for reports.

use faultline_texts_core::{grouped, localised};

/// Formats a number with thousands separators and `places` decimal places.
pub fn decimals(value: f64, places: usize) -> String {
    let text = format!("{value:.places$}");
    localised(match text.split_once('.') {
        Some((left, right)) => format!("{}.{right}", grouped(left)),
        None => grouped(&text),
    })
}

/// Formats an integer with thousands separators.
pub fn whole(value: u64) -> String {
    localised(grouped(&value.to_string()))
}
