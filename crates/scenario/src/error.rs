//! Scenario errors. Each message says what is wrong, where, and what would be right.
//!
//! No error leaves any state changed, because a rejected scenario is never used.

use super::limits::TEXT_BYTES_MAX;
use super::schema::SCENARIO_VERSION;
use faultline_setting::OutOfRange;
pub use faultline_setting::shortened;
use faultline_texts::text;
use std::fmt;
use thiserror::Error;

/// Maximum number of valid names that an error message lists.
const POSSIBLE_SHOWN_MAX: usize = 24;
/// Maximum length in bytes of an unknown name for which a suggestion is computed. No valid name is that long.
const COMPARED_BYTES_MAX: usize = 320;

/// Why a scenario cannot be used.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum ScenarioError {
    /// The text exceeds the size limit, and was not parsed.
    #[error("the scenario has {bytes} bytes; at most {TEXT_BYTES_MAX} are allowed")]
    TooLarge { bytes: usize },
    /// The text is not JSON.
    #[error("the scenario is not readable as JSON: {problem} (line {line}, column {column})")]
    Unreadable { problem: String, line: usize, column: usize },
    /// The format version is missing or unsupported.
    #[error("{0}; this program reads version {SCENARIO_VERSION}")]
    Version(String),
    /// A field is out of range, of the wrong type, missing or duplicated.
    #[error("{}: {problem}{}", At(field), Line(*line))]
    WrongField {
        /// The field's path, such as `clusters[0].sharded_sql.shards[1].from`; empty for the whole scenario.
        field: String,
        /// The message that follows the field's path: the value found, and what it must be.
        problem: String,
        line: Option<usize>,
    },
    /// The file names a field, kind, zone, node or other item that does not exist.
    #[error("{}: {}{}", At(field), unknown, Line(*line))]
    UnknownName { field: String, unknown: Box<UnknownName>, line: Option<usize> },
}

/// An unknown name, together with the valid names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownName {
    /// The kind of item that the name should refer to, such as `field`, `zone` or `machine type`.
    pub what: &'static str,
    pub name: String,
    /// The most similar valid name; `None` if no name is similar enough.
    pub nearest: Option<String>,
    pub possible: Vec<String>,
}

impl UnknownName {
    pub fn new(what: &'static str, name: &str, possible: Vec<String>) -> UnknownName {
        let nearest = nearest(name, possible.iter().map(String::as_str)).map(str::to_string);
        UnknownName { what, name: shortened(name), nearest, possible }
    }
}

impl fmt::Display for UnknownName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "there is no {} `{}`", self.what, self.name)?;
        if let Some(nearest) = &self.nearest {
            write!(f, "; did you mean `{nearest}`?")?;
        } else {
            write!(f, ".")?;
        }
        match self.possible.len() {
            0 => write!(f, " There are none here"),
            count => {
                let shown = &self.possible[..count.min(POSSIBLE_SHOWN_MAX)];
                write!(f, " Possible: {}", shown.join(", "))?;
                match count - shown.len() {
                    0 => Ok(()),
                    more => write!(f, " and {more} more"),
                }
            }
        }
    }
}

impl ScenarioError {
    pub fn wrong(field: impl Into<String>, problem: impl Into<String>) -> ScenarioError {
        ScenarioError::WrongField { field: field.into(), problem: problem.into(), line: None }
    }

    pub fn unknown(
        field: impl Into<String>,
        what: &'static str,
        name: &str,
        possible: Vec<String>,
    ) -> ScenarioError {
        ScenarioError::UnknownName {
            field: field.into(),
            unknown: Box::new(UnknownName::new(what, name, possible)),
            line: None,
        }
    }

    /// Returns the error with its field path rewritten by `to`.
    pub fn moved(mut self, to: impl FnOnce(&str) -> String) -> ScenarioError {
        if let ScenarioError::WrongField { field, .. } | ScenarioError::UnknownName { field, .. } = &mut self
        {
            *field = to(field);
        }
        self
    }

    /// Returns the path of the offending field, if the error has one.
    pub fn field(&self) -> Option<&str> {
        match self {
            ScenarioError::WrongField { field, .. } | ScenarioError::UnknownName { field, .. } => Some(field),
            _ => None,
        }
    }
}

impl From<OutOfRange> for ScenarioError {
    fn from(OutOfRange { field, problem }: OutOfRange) -> ScenarioError {
        ScenarioError::WrongField {
            field,
            problem: translated_range(&problem).unwrap_or(problem),
            line: None,
        }
    }
}

/// Translates the message of a number's range check, or returns `None` for any other message.
/// `faultline-setting` words it in English, because protocols use that crate and must not depend on texts.
fn translated_range(problem: &str) -> Option<String> {
    let (value, rule) = problem.strip_prefix("is ")?.split_once("; it must be ")?;
    let whole = rule.contains("a whole number ");
    let Some((before, range)) = rule.split_once(if whole { "a whole number " } else { "a number " }) else {
        let (least, rest) = rule.strip_prefix("0, ")?.split_once(" or ")?;
        let (most, because) = rest.split_once(": ")?;
        return Some(text!("refusal.range-only", value, least, most, because));
    };
    if let Some(range) = range.strip_prefix("greater than ").filter(|_| before.is_empty()) {
        let (least, most) = range.split_once(" and at most ")?;
        return Some(text!("refusal.range-above", value, whole, least, most));
    }
    let (least, most) = range.strip_prefix("from ")?.split_once(" to ")?;
    let or_zero = before == "0, or ";
    (or_zero || before.is_empty()).then(|| text!("refusal.range", value, or_zero, whole, least, most))
}

/// Returns the candidate most similar to `name`, by Jaro-Winkler similarity.
fn nearest<'a>(name: &str, possible: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    const LIKENESS_MIN: f64 = 0.7;
    // Comparing takes time by the product of the lengths.
    if name.len() > COMPARED_BYTES_MAX {
        return None;
    }
    let lower = name.to_ascii_lowercase();
    let mut best: Option<(f64, &str)> = None;
    for candidate in possible {
        let likeness = strsim::jaro_winkler(&lower, &candidate.to_ascii_lowercase());
        if likeness >= LIKENESS_MIN && best.is_none_or(|(most, _)| likeness > most) {
            best = Some((likeness, candidate));
        }
    }
    best.map(|(_, candidate)| candidate)
}

struct At<'a>(&'a str);

impl fmt::Display for At<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() { write!(f, "scenario") } else { write!(f, "{}", self.0) }
    }
}

struct Line(Option<usize>);

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.map_or(Ok(()), |line| write!(f, " (line {line})"))
    }
}
