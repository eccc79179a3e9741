//! Parses histories from Jepsen's log output.
//!
//! ```text
//! INFO  jepsen.util - 3   :invoke   :cas   [1 4]
//! 2024-05-01 10:00:00,123{GMT}  INFO  [jepsen worker 3] jepsen.util: 3   :ok   :cas   [1 4]
//! ```
//!
//! An operation's line has the logger, process, type, function and value; anything after the value is an
//! error. All other lines are ignored. Jepsen's `history.txt` has the same lines without the logger.

use super::edn::{check_nesting, unreadable, value};
use super::events::{Event, EventType, FUNCTIONS, KINDS, Operations};
use super::{ImportError, excerpt};
use crate::calls::{Call, Value};
use clojure_reader::edn;

/// Names of the loggers that print operations, in older and newer Jepsen versions.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

/// Returns whether a text is a Jepsen log or a Jepsen `history.txt`.
pub fn is_one(text: &str) -> bool {
    let asks = |line: &str| next_word(next_word(line).1).0 == ":invoke";
    [" jepsen.", "\tjepsen."].iter().chain(&LOGGERS).any(|sign| text.contains(sign)) || text.lines().any(asks)
}

pub fn read(text: &str) -> Result<Vec<Call>, ImportError> {
    let mut operations = Operations::default();
    let has_logger = LOGGERS.iter().any(|logger| text.contains(logger));
    for (number, line) in text.lines().enumerate() {
        let logged = LOGGERS.iter().find_map(|logger| Some(line.split_once(logger)?.1));
        if let Some(message) = if has_logger { logged } else { Some(line) }
            && let Some(event) = event(message, number + 1)?
        {
            operations.take(event)?;
        }
    }
    Ok(operations.finish())
}

/// Parses a log message as an event. Returns `None` for unrelated messages.
fn event(message: &str, line: usize) -> Result<Option<Event>, ImportError> {
    let message = message.trim_start_matches([' ', '\t', '-', ':']);
    let (process, rest) = next_word(message);
    let (kind, rest) = next_word(rest);
    let (Ok(process), Some(kind)) = (process.parse(), kind.strip_prefix(':')) else {
        return Ok(None);
    };
    let found = || format!("found {}", excerpt(message));
    let kind = EventType::from_name(kind).ok_or_else(|| ImportError::unexpected(line, found(), KINDS))?;
    let (function, rest) = next_word(rest);
    let function =
        function.strip_prefix(':').ok_or_else(|| ImportError::unexpected(line, found(), FUNCTIONS))?;
    check_nesting(rest, line)?;
    let rest = &super::normalize::plain(rest);
    let (value, after) = if rest.trim().is_empty() {
        (Value::Nil, "")
    } else {
        let (form, after) = edn::read(rest).map_err(|error| unreadable(&error, rest, line))?;
        (value(&form), after)
    };
    let has_error = !after.trim().is_empty();
    Ok(Some(Event { process, kind, function: function.to_string(), key: None, value, has_error, line }))
}

fn next_word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    text.split_once(char::is_whitespace).unwrap_or((text, ""))
}
