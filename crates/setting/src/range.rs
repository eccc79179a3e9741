//! The valid ranges of numbers, strings and lists.

use super::Violation;
#[cfg(not(target_arch = "wasm32"))]
use serde_json::{Value, json};

/// The valid range of a numeric setting.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Numbers {
    pub least: f64,
    pub most: f64,
    pub ends: Ends,
}

/// How a numeric range treats its bounds and zero.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Ends {
    /// Both bounds are valid values.
    Included,
    /// The lower bound is excluded from the range.
    LeastExcluded,
    /// Zero is valid in addition to the inclusive range.
    OrZero,
    /// Only zero and the two bounds are valid. The string gives the reason, for the error message.
    Only(&'static str),
}

/// Returns the range from `least` to `most`, inclusive.
pub const fn between(least: f64, most: f64) -> Numbers {
    Numbers { least, most, ends: Ends::Included }
}

/// Returns the range above 0, up to and including `most`.
pub const fn above_zero(most: f64) -> Numbers {
    Numbers { least: 0.0, most, ends: Ends::LeastExcluded }
}

/// Returns an inclusive range that also allows 0, which switches a feature off.
pub const fn zero_or(least: f64, most: f64) -> Numbers {
    Numbers { least, most, ends: Ends::OrZero }
}

/// Returns a range that allows only 0, `one` and `other`. `because` gives the reason in the error message.
pub const fn zero_or_one_of(one: f64, other: f64, because: &'static str) -> Numbers {
    Numbers { least: one, most: other, ends: Ends::Only(because) }
}

impl Numbers {
    /// The range that allows every finite number.
    pub const ANY: Numbers = between(f64::MIN, f64::MAX);

    pub fn contains(&self, value: f64) -> bool {
        match self.ends {
            Ends::Included => value >= self.least && value <= self.most,
            Ends::LeastExcluded => value > self.least && value <= self.most,
            Ends::OrZero => value == 0.0 || value >= self.least && value <= self.most,
            Ends::Only(_) => value == 0.0 || value == self.least || value == self.most,
        }
    }
}

/// The valid length of a single-line string, in characters.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Characters {
    pub least: usize,
    pub most: usize,
}

pub const fn characters(least: usize, most: usize) -> Characters {
    Characters { least, most }
}

impl Characters {
    /// Returns how a string is invalid, if it is.
    pub fn violation(&self, text: &str) -> Option<Violation> {
        entries(self.least, self.most, "characters").violation(text.chars().count()).or_else(|| {
            if self.least > 0 && text.trim().is_empty() {
                return Some(Violation::Blank);
            }
            let shown = || shortened(&text.escape_debug().to_string());
            text.chars().any(char::is_control).then(|| Violation::ControlCharacters { shown: shown() })
        })
    }
}

/// Maximum length of an input excerpt in an error message, in characters.
const SHOWN_MAX: usize = 80;

/// Truncates `text` with an ellipsis, so that an error message that quotes it stays readable. Line breaks are
/// escaped.
pub fn shortened(text: &str) -> String {
    let shown = match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_string(),
    };
    // A line break in a quoted name would read as a line of the message.
    shown.replace('\n', "\\n")
}

/// The valid number of entries in a list, and the noun for those entries in error messages.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Entries {
    pub least: usize,
    pub most: usize,
    pub called: &'static str,
}

pub const fn entries(least: usize, most: usize, called: &'static str) -> Entries {
    Entries { least, most, called }
}

impl Entries {
    /// Returns a violation if a list of `count` entries is too short or too long.
    pub fn violation(&self, count: usize) -> Option<Violation> {
        (!(self.least..=self.most).contains(&count)).then_some(Violation::Length { count, range: *self })
    }
}

/// The allowed values of any setting: numeric bounds, string length or list length.
#[cfg(not(target_arch = "wasm32"))]
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Limits {
    Numbers(Numbers),
    Characters(Characters),
    Entries(Entries),
}

#[cfg(not(target_arch = "wasm32"))]
impl Limits {
    /// Returns a setting's allowed values as JSON Schema keywords.
    pub fn keywords(&self) -> Value {
        match *self {
            Limits::Numbers(Numbers::ANY) => json!({}),
            Limits::Numbers(Numbers { least, most, ends }) => match ends {
                Ends::Included => json!({"minimum": number(least), "maximum": number(most)}),
                Ends::LeastExcluded => json!({"exclusiveMinimum": number(least), "maximum": number(most)}),
                Ends::OrZero => json!({"minimum": 0, "maximum": number(most)}),
                Ends::Only(_) => {
                    let (least, most) = (number(least), number(most));
                    json!({"enum": [0, least, most], "minimum": 0, "maximum": most})
                }
            },
            Limits::Characters(Characters { least, most }) => json!({"minLength": least, "maxLength": most}),
            Limits::Entries(Entries { least, most, .. }) => json!({"minItems": least, "maxItems": most}),
        }
    }
}

/// Converts a number to JSON, as an integer if it is integral.
#[cfg(not(target_arch = "wasm32"))]
fn number(value: f64) -> Value {
    if value == libm::trunc(value) && value.abs() < 9e15 { json!(value as i64) } else { json!(value) }
}

#[cfg(not(target_arch = "wasm32"))]
macro_rules! limits {
    ($($range:ident)*) => {
        $(impl From<$range> for Limits {
            fn from(range: $range) -> Limits {
                Limits::$range(range)
            }
        })*
    };
}

#[cfg(not(target_arch = "wasm32"))]
limits! { Numbers Characters Entries }

/// Keeps the limits on a list's length, and drops the limits on its elements.
#[cfg(not(target_arch = "wasm32"))]
impl<T> From<(Entries, T)> for Limits {
    fn from((entries, _): (Entries, T)) -> Limits {
        Limits::Entries(entries)
    }
}
