//! How a value is out of range. Protocols use this crate and must not depend on texts, so `Display` writes English, and
//! `faultline-scenario` translates.

use super::range::{Ends, Entries, Numbers};
use faultline_engine::DistributionError;
use std::fmt;

/// The way in which a value is invalid. `Display` words it to follow the field's path.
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

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Violation::Number { value, is_whole, range: Numbers { least, most, ends } } => {
                let number = if *is_whole { "a whole number" } else { "a number" };
                write!(f, "is {}; it must be ", Violation::shown(*value))?;
                match ends {
                    Ends::Included => write!(f, "{number} from {least} to {most}"),
                    Ends::LeastExcluded => write!(f, "{number} greater than {least} and at most {most}"),
                    Ends::OrZero => write!(f, "0, or {number} from {least} to {most}"),
                    Ends::Only(because) => write!(f, "0, {least} or {most}: {because}"),
                }
            }
            Violation::Length { count, range: Entries { least, most, called } } => {
                write!(f, "has {count} {called}; it must have {least} to {most}")
            }
            Violation::Blank => f.write_str("is blank; it must say something"),
            Violation::ControlCharacters { shown } => {
                write!(f, "is \"{shown}\"; it must be one line without control characters")
            }
            Violation::Distribution(error) => error.fmt(f),
        }
    }
}
