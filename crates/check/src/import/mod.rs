//! Imports history files, from real stores or from simulated runs.
//!
//! ```text
//! JSON lines   {"cluster":"Ring","client":3,"op":17,"kind":"read","key":"K42","value":7,"invoked_ns":81,…}
//! EDN          {:process 3, :type :invoke, :f :read, :key "K42", :value nil}
//! Jepsen log   INFO  jepsen.util - 3   :invoke   :read   nil
//! ```
//!
//! [`json_lines`] parses the output of `run --history`. [`edn`] parses Jepsen's and Knossos's history files,
//! and [`jepsen_log`] Jepsen's log output. In both of these an operation is two [`events`], and event order
//! serves as time. [`transactions`] parses the histories that Elle checks.
//!
//! An import is all or nothing: [`ImportError`] names the bad line and what was expected. Files are
//! untrusted, so the constants below bound every dimension of the input.
//!
//! **To add a format of histories.** Add a parser in `crates/check/src/import` that returns calls and bounds
//! its input, and teach `detect` to recognise the format. Test it in `crates/check/tests/suite/import.rs`,
//! and add a target with a small corpus in `fuzz/`.

pub mod edn;
pub mod events;
pub mod jepsen_log;
mod json_events;
pub mod json_lines;
mod normalize;
pub mod transactions;

use super::calls::{Call, Value};
use serde::Serialize;
use std::fmt;
use thiserror::Error;

/// Maximum size of a history file, in bytes.
pub const TEXT_BYTES_MAX: usize = 64 << 20;
/// Maximum length of a line in bytes; enough for a set of 100,000 elements.
pub const LINE_BYTES_MAX: usize = 1 << 20;
/// Maximum nesting depth of brackets.
pub const NESTING_MAX: usize = 16;
/// Maximum number of operations in an imported history.
pub const CALLS_MAX: usize = 1_000_000;

/// The file format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Format {
    Jsonl,
    Edn,
    JepsenLog,
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Format::Jsonl => "JSON lines",
            Format::Edn => "EDN",
            Format::JepsenLog => "Jepsen log",
        })
    }
}

/// The reason why a history could not be imported. Nothing was checked.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ImportError {
    #[error("the file has {bytes} bytes; at most {TEXT_BYTES_MAX} are read")]
    TooLarge { bytes: usize },
    #[error(
        "there is no operation in it; expected JSON lines as `faultline run --history` writes them, a Jepsen history in EDN, or a Jepsen log"
    )]
    Empty,
    #[error(
        "this is a log of Jepsen's without any operation; the test may have ended before its clients began"
    )]
    EmptyLog,
    #[error(
        "line {line}: this is a history of transactions, as Elle checks them; check it by `faultline check` with --model list-append or --model rw-register"
    )]
    Transactions { line: usize },
    #[error("there is no transaction in it; expected events such as {}", transactions::EVENT)]
    NoTransaction,
    #[error("line {line}: it has {bytes} bytes; at most {LINE_BYTES_MAX} are read")]
    LongLine { line: usize, bytes: usize },
    #[error("line {line}: brackets stand {NESTING_MAX} deep in brackets; an operation needs fewer")]
    Nested { line: usize },
    #[error("line {line}: these are more than {CALLS_MAX} operations; check a part of them")]
    TooMany { line: usize },
    #[error("line {line}: {found}; expected {expected}")]
    Unexpected { line: usize, found: String, expected: String },
}

impl ImportError {
    pub(crate) fn unexpected(
        line: usize,
        found: impl Into<String>,
        expected: impl Into<String>,
    ) -> ImportError {
        ImportError::Unexpected { line, found: found.into(), expected: expected.into() }
    }
}

/// Parses a history. Detects the format from the start of the text if none is given.
pub fn read(text: &str, format: Option<Format>) -> Result<(Vec<Call>, Format), ImportError> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(ImportError::TooLarge { bytes: text.len() });
    }
    // A list of all events may be printed on one line.
    for (number, line) in text.lines().enumerate().skip(usize::from(text.starts_with(['[', '(']))) {
        if line.len() > LINE_BYTES_MAX {
            return Err(ImportError::LongLine { line: number + 1, bytes: line.len() });
        }
    }
    let format = format.unwrap_or_else(|| detect(text));
    let calls = match format {
        Format::Jsonl if text.contains("\"process\"") && !text.contains("\"invoked_ns\"") => {
            json_events::read(text)?
        }
        Format::Jsonl => json_lines::read(text)?,
        Format::Edn => edn::read(text)?,
        Format::JepsenLog => jepsen_log::read(text)?,
    };
    if !calls.is_empty() {
        Ok((calls, format))
    } else if format == Format::JepsenLog && jepsen_log::is_one(text) {
        Err(ImportError::EmptyLog)
    } else {
        Err(ImportError::Empty)
    }
}

/// Parses a single EDN value, such as `0`, `"text"` or `#{1 2}`.
pub fn value(text: &str) -> Result<Value, String> {
    let plain = normalize::plain(text);
    match edn::check_nesting(text, 1).map(|()| clojure_reader::edn::read(&plain)) {
        Ok(Ok((form, after))) if after.trim().is_empty() => Ok(edn::value(&form)),
        _ => Err(format!("{} is no value; write one such as 0, \"text\" or [1 2]", excerpt(text))),
    }
}

fn detect(text: &str) -> Format {
    let begin = text.trim_start();
    let is_object = begin
        .trim_start_matches('[')
        .trim_start()
        .strip_prefix('{')
        .is_some_and(|rest| rest.trim_start().starts_with('"'));
    if is_object {
        Format::Jsonl
    } else if !begin.starts_with(['{', '[', '(', '#', ';']) && jepsen_log::is_one(text) {
        Format::JepsenLog
    } else {
        Format::Edn
    }
}

/// Shortens and quotes a piece of input for an error message.
pub(crate) fn excerpt(text: &str) -> String {
    let shown: String = text.trim().chars().filter(|character| !character.is_control()).take(60).collect();
    let dots = if shown.len() < text.trim().len() { "…" } else { "" };
    format!("`{shown}{dots}`")
}
