//! Scenario errors. Each message says what is wrong, where, and what would be right.
//!
//! No error leaves any state changed, because a rejected scenario is never used.

use super::limits::TEXT_BYTES_MAX;
use super::schema::SCENARIO_VERSION;
pub use faultline_setting::shortened;
use faultline_texts_core::{in_english, separator, text};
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

    fn message(&self, what: &str) -> String {
        let problem = match &self.nearest {
            Some(nearest) => text!("refusal.unknown-near", what, name = self.name, nearest),
            None => text!("refusal.unknown", what, name = self.name),
        };
        let shown = &self.possible[..self.possible.len().min(POSSIBLE_SHOWN_MAX)];
        let names = shown.join(separator());
        match self.possible.len() - shown.len() {
            _ if shown.is_empty() => text!("refusal.none-possible", problem),
            0 => text!("refusal.possible", problem, names),
            more => {
                let names = text!("said.and_more", names, more);
                text!("refusal.possible", problem, names)
            }
        }
    }
}

impl fmt::Display for UnknownName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match translated_item(self.what) {
            Some(what) => self.message(what),
            None => in_english(|| self.message(self.what)),
        })
    }
}

/// Translates a kind of item that the page lets users name. Returns `None` for those that only files name.
fn translated_item(what: &str) -> Option<&'static str> {
    Some(match what {
        "key" => text!("refusal.unknown.key"),
        "kind of data" => text!("refusal.unknown.kind-of-data"),
        "kind of request" => text!("refusal.unknown.kind-of-request"),
        "MySQL server" => text!("refusal.unknown.mysql-server"),
        "node" => text!("refusal.unknown.node"),
        "node or client" => text!("refusal.unknown.node-or-client"),
        "node that users call" => text!("refusal.unknown.node-that-users-call"),
        "part" => text!("refusal.unknown.part"),
        "region" => text!("refusal.unknown.region"),
        "ring node" => text!("refusal.unknown.ring-node"),
        "role" => text!("refusal.unknown.role"),
        "zone" => text!("refusal.unknown.zone"),
        _ => return None,
    })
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

    /// Returns the error for a file that is no scenario, but a `kind` of file such as `"fault model"`. An error
    /// about the whole file then has `kind` in place of a field's path.
    #[must_use]
    pub fn in_file(self, kind: &str) -> ScenarioError {
        match self {
            ScenarioError::TooLarge { bytes } => {
                ScenarioError::wrong(kind, format!("has {bytes} bytes; at most {TEXT_BYTES_MAX} are allowed"))
            }
            ScenarioError::Unreadable { problem, line, column } => ScenarioError::wrong(
                kind,
                format!("is not readable as JSON: {problem} (line {line}, column {column})"),
            ),
            other => other.moved(|field| String::from(if field.is_empty() { kind } else { field })),
        }
    }

    /// Returns the path of the offending field, if the error has one.
    pub fn field(&self) -> Option<&str> {
        match self {
            ScenarioError::WrongField { field, .. } | ScenarioError::UnknownName { field, .. } => Some(field),
            _ => None,
        }
    }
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
