//! Parses histories in EDN, the format of Jepsen and Knossos.
//!
//! Every event is a map with `:process`, `:type`, `:f` and `:value`, and optionally `:key` and `:error`;
//! other fields are ignored. The maps follow each other or are wrapped in one vector or list, and may be
//! records (`#jepsen.history.Op{…}`). Events with a non-numeric process, such as `:nemesis`, belong to the
//! test harness and are skipped.

use super::events::{Event, EventType, KINDS, Operations, is_transaction, name};
use super::{ImportError, NESTING_MAX, excerpt};
use crate::calls::{Call, Value};
use clojure_reader::edn::{self, Edn};
use clojure_reader::error::{Code, Error};

const EVENT: &str = "an event such as {:process 0, :type :invoke, :f :read, :value nil}";

pub fn read(text: &str) -> Result<Vec<Call>, ImportError> {
    let mut operations = Operations::default();
    each_form(text, &mut |form, line, text| {
        event(form, line, text)?.map_or(Ok(()), |event| operations.take(event))
    })?;
    Ok(operations.finish())
}

/// Callback that receives an EDN form, its line number, and the source text from the start of the form.
type Take<'a> = dyn FnMut(&Edn<'_>, usize, &str) -> Result<(), ImportError> + 'a;

/// Calls `take` for each top-level EDN form in a file.
pub(super) fn each_form(text: &str, take: &mut Take) -> Result<(), ImportError> {
    check_nesting(text, 1)?;
    let text = &super::normalize::plain(text);
    let mut rest = next_form(text);
    // A vector around all events is read as if it were not there.
    let closing = match rest.chars().next() {
        Some('[') => Some(']'),
        Some('(') => Some(')'),
        _ => None,
    };
    rest = &rest[usize::from(closing.is_some())..];
    let mut line = 1 + newlines(&text[..text.len() - rest.len()]);
    loop {
        let begin = next_form(rest);
        line += newlines(&rest[..rest.len() - begin.len()]);
        if let Some(after) = closing.and_then(|closing| begin.strip_prefix(closing)) {
            return match next_form(after) {
                "" => Ok(()),
                more => Err(ImportError::unexpected(
                    line,
                    format!("found {}", excerpt(more)),
                    "the end of the file",
                )),
            };
        }
        let (form, after) = match edn::read(begin) {
            Ok(read) => read,
            Err(Error { code: Code::UnexpectedEOF, line: None, .. }) if closing.is_none() => {
                return Ok(());
            }
            Err(error) => return Err(unreadable(&error, begin, line)),
        };
        take(&form, line, begin)?;
        line += newlines(&begin[..begin.len() - after.len()]);
        rest = after;
    }
}

/// Skips leading whitespace, commas and forms discarded with `#_`.
fn next_form(mut text: &str) -> &str {
    loop {
        text = text.trim_start_matches(|character: char| character.is_whitespace() || character == ',');
        match text.strip_prefix("#_").map(edn::read) {
            Some(Ok((_, after))) => text = after,
            _ => return text,
        }
    }
}

fn newlines(text: &str) -> usize {
    text.bytes().filter(|byte| *byte == b'\n').count()
}

/// Converts an EDN syntax error to an [`ImportError`].
pub fn unreadable(error: &Error, text: &str, line: usize) -> ImportError {
    let line = line + error.line.unwrap_or(1) - 1;
    let place = error.ptr.unwrap_or(0).min(text.len());
    let near = text.get(place..).unwrap_or_default().lines().next().unwrap_or_default();
    let (found, expected) = match error.code {
        Code::UnexpectedEOF => ("the file ends here".to_string(), "the rest of the event"),
        Code::UnmatchedDelimiter(bracket) => (format!("found `{bracket}`"), "brackets in pairs"),
        Code::HashMapDuplicateKey | Code::SetDuplicateKey => {
            (format!("a key or element stands there twice, near {}", excerpt(near)), "each once")
        }
        _ => (format!("can't read {}", excerpt(near)), "EDN"),
    };
    ImportError::unexpected(line, found, expected)
}

/// Parses an EDN form as an event. Returns `None` if the event does not belong to a client.
fn event(form: &Edn<'_>, line: usize, text: &str) -> Result<Option<Event>, ImportError> {
    let form = match form {
        Edn::Tagged(_, record) => record,
        other => other,
    };
    let wrong = |expected: &str| {
        Err(ImportError::unexpected(
            line,
            format!("found {}", excerpt(text.lines().next().unwrap_or(""))),
            expected,
        ))
    };
    let Edn::Map(fields) = form else {
        return wrong(EVENT);
    };
    let field = |name: &'static str| fields.get(&Edn::key(name));
    let process = match field("process") {
        Some(Edn::Int(process)) => *process,
        Some(_) => return Ok(None),
        None => return wrong("an event with a :process"),
    };
    let Some(kind) = field("type").and_then(word).and_then(EventType::from_name) else {
        return wrong(KINDS);
    };
    // Elle's own examples name no function.
    let steps = field("value").filter(|steps| field("f").is_none() && is_transaction(&value(steps)));
    let Some(function) = field("f").and_then(word).or(steps.map(|_| "txn")) else {
        return wrong(super::events::FUNCTIONS);
    };
    Ok(Some(Event {
        process,
        kind,
        function: function.to_string(),
        key: field("key").map(|key| name(&value(key))),
        value: field("value").map_or(Value::Nil, value),
        has_error: field("error").is_some_and(|error| *error != Edn::Nil),
        line,
    }))
}

fn word<'a>(form: &'a Edn<'_>) -> Option<&'a str> {
    match form {
        Edn::Key(word) | Edn::Symbol(word) | Edn::Str(word) => Some(word),
        _ => None,
    }
}

/// Converts an EDN form to a [`Value`]. [`check_nesting`] bounds the recursion depth.
pub fn value(form: &Edn<'_>) -> Value {
    match form {
        Edn::Nil => Value::Nil,
        Edn::Int(number) => Value::Number(*number),
        Edn::Str(text) => Value::Text(text.as_ref().into()),
        Edn::Vector(values) | Edn::List(values) => Value::Many(values.iter().map(value).collect()),
        Edn::Set(values) => Value::Many(values.iter().map(value).collect()),
        Edn::Tagged(_, form) => value(form),
        // A tuple of `jepsen.independent`, printed as a record.
        Edn::Map(fields) if fields.len() == 2 => {
            match ["key", "value"].map(|name| fields.get(&Edn::key(name))) {
                [Some(key), Some(inner)] => Value::Many([value(key), value(inner)].into()),
                _ => Value::Word(form.to_string().into()),
            }
        }
        other => Value::Word(other.to_string().into()),
    }
}

/// Rejects brackets that are nested too deeply, before the parser allocates memory for them.
pub fn check_nesting(text: &str, first_line: usize) -> Result<(), ImportError> {
    let (mut depth, mut line) = (0_usize, first_line);
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\n' => line += 1,
            // A character, which may be a bracket or a quotation mark.
            b'\\' => line += usize::from(bytes.next() == Some(b'\n')),
            b';' => line += usize::from(bytes.any(|byte| byte == b'\n')),
            b'"' => {
                while let Some(byte) = bytes.next().filter(|byte| *byte != b'"') {
                    let escaped = if byte == b'\\' { bytes.next() } else { None };
                    line += usize::from(byte == b'\n') + usize::from(escaped == Some(b'\n'));
                }
            }
            b'[' | b'(' | b'{' => depth += 1,
            b']' | b')' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > NESTING_MAX {
            return Err(ImportError::Nested { line });
        }
    }
    Ok(())
}
