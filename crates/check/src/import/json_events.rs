//! Jepsen's events as JSON, as tests in other languages write them: objects one after the other, or in one list.
//!
//! ```text
//! {"process": 0, "type": "invoke", "f": "write", "value": 3}
//! ```

use super::ImportError;
use super::events::{Event, EventType, FUNCTIONS, KINDS, Operations, name};
use crate::calls::{Call, Value};
use serde_json::{Deserializer, Value as Json};

pub fn read(text: &str) -> Result<Vec<Call>, ImportError> {
    let mut operations = Operations::default();
    each_object(text, &mut |object, line| match object["process"].as_i64() {
        Some(process) => operations.take(event(object, process, line)?),
        None => Ok(()),
    })?;
    Ok(operations.finish())
}

/// Calls `take` for each top-level JSON object in a file, with its line number.
pub fn each_object(
    text: &str,
    take: &mut dyn FnMut(&Json, usize) -> Result<(), ImportError>,
) -> Result<(), ImportError> {
    let (mut rest, mut line) = (text, 1);
    loop {
        let begin = rest.trim_start_matches(|letter: char| letter.is_whitespace() || "[],".contains(letter));
        line += rest[..rest.len() - begin.len()].matches('\n').count();
        let mut objects = Deserializer::from_str(begin).into_iter::<Json>();
        let Some(object) = objects.next() else { return Ok(()) };
        let object = object.map_err(|error| {
            ImportError::unexpected(line + error.line().saturating_sub(1), "this is no JSON", "an event")
        })?;
        take(&object, line)?;
        let (read, after) = begin.split_at(objects.byte_offset());
        (rest, line) = (after, line + read.matches('\n').count());
    }
}

fn event(object: &Json, process: i64, line: usize) -> Result<Event, ImportError> {
    let word = |field: &str| object[field].as_str().map(|word| word.trim_start_matches(':'));
    let wrong = |field: &str, expected| {
        ImportError::unexpected(
            line,
            format!("\"{field}\" is {}", super::excerpt(&object[field].to_string())),
            expected,
        )
    };
    Ok(Event {
        process,
        kind: word("type").and_then(EventType::from_name).ok_or_else(|| wrong("type", KINDS))?,
        function: word("f").ok_or_else(|| wrong("f", FUNCTIONS))?.to_string(),
        key: object.get("key").map(|key| name(&value(key))),
        value: value(&object["value"]),
        has_error: !object["error"].is_null(),
        line,
    })
}

pub fn value(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::String(text) => Value::Text(text.as_str().into()),
        Json::Array(values) => Value::Many(values.iter().map(value).collect()),
        other => other.as_i64().map_or_else(|| Value::Word(other.to_string().into()), Value::Number),
    }
}
