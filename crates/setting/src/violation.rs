//! How a value is out of range. Protocols use this crate and must not depend on texts, so `faultline-scenario` words it.

use super::range::{Entries, Numbers};
use faultline_engine::DistributionError;

/// The way in which a value is invalid.
#[derive(Clone, Debug, PartialEq)]
pub enum Violation {
    Number {
        value: f64,
        is_whole: bool,
        range: Numbers,
    },
    /// A string or a list is too short or too long.
    Length {
        count: usize,
        range: Entries,
    },
    Blank,
    /// A string is not a single line. `shown` is its escaped beginning.
    ControlCharacters {
        shown: String,
    },
    Distribution(DistributionError),
}

impl Violation {
    /// Formats a number for an error message, in scientific notation if it is very large or very small.
    pub fn shown(value: f64) -> String {
        let size = value.abs();
        if size == 0.0 || (1e-6..1e15).contains(&size) { format!("{value}") } else { format!("{value:e}") }
    }
}
