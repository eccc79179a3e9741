//! JSON documents, in the normal form that both servers print.

use crate::error::{Result, fail, shortened};
use faultline_rows::value::Value;
pub use serde_json::Value as Json;

pub fn parse(text: &str) -> Result<Json> {
    serde_json::from_str(text)
        .or_else(|error| fail!(INVALID_JSON, "'{}' is not valid JSON: {error}", shortened(text)))
}

/// Returns the document that stands for a SQL value.
pub fn of(value: &Value) -> Result<Json> {
    Ok(match value {
        Value::Null => Json::Null,
        Value::Bool(truth) => Json::Bool(*truth),
        Value::Json(text) => parse(text)?,
        Value::Array(values) => Json::Array(values.iter().map(of).collect::<Result<_>>()?),
        _ if value.as_double().is_some_and(f64::is_finite) => parse(&value.to_string())?,
        _ => Json::String(value.to_string()),
    })
}

pub fn value(document: &Json) -> Value {
    Value::Json(text(document).into())
}

/// Returns a document as SQL text: a string without its quotes.
pub fn unquoted(document: &Json) -> Value {
    Value::text(document.as_str().map_or_else(|| text(document), str::to_string))
}

/// Prints a document with a space after each separator, and shorter keys first.
fn text(document: &Json) -> String {
    match document {
        Json::Array(elements) => format!("[{}]", Vec::from_iter(elements.iter().map(text)).join(", ")),
        Json::Object(members) => {
            let mut members = Vec::from_iter(members);
            members.sort_by_key(|(key, _)| (key.len(), *key));
            let member =
                |(key, value): (&String, &Json)| format!("{}: {}", Json::from(key.as_str()), text(value));
            format!("{{{}}}", Vec::from_iter(members.into_iter().map(member)).join(", "))
        }
        _ => document.to_string(),
    }
}

/// Returns an object's member, or an array's element. A negative index counts from the end.
pub fn child<'j>(document: &'j Json, key: &str) -> Option<&'j Json> {
    let Json::Array(elements) = document else { return document.get(key) };
    let index: isize = key.parse().ok()?;
    elements.get(if index < 0 { elements.len().checked_add_signed(index)? } else { index as usize })
}

/// Splits one of MySQL's paths, such as `$.tags[0]`, into its keys.
pub fn path(text: &str) -> Result<Vec<&str>> {
    match text.trim().strip_prefix('$').filter(|rest| !rest.contains('*')) {
        Some(rest) => Ok(rest.split(['.', '[']).skip(1).map(|key| key.trim_matches(['"', ']'])).collect()),
        None => fail!(SYNTAX, "'{}' is not a supported JSON path; write it as '$.tags[0]'", shortened(text)),
    }
}

/// Returns whether a document has everything that another one has: `@>`.
pub fn contains(whole: &Json, part: &Json) -> bool {
    match (whole, part) {
        (Json::Object(members), Json::Object(wanted)) => {
            wanted.iter().all(|(key, part)| members.get(key).is_some_and(|whole| contains(whole, part)))
        }
        (Json::Array(elements), Json::Array(wanted)) => {
            wanted.iter().all(|part| elements.iter().any(|whole| contains(whole, part)))
        }
        (Json::Array(elements), _) => elements.contains(part),
        _ => whole == part,
    }
}

/// Sets the value at a path whose parent exists, or removes it.
pub fn set(document: &mut Json, path: &[&str], value: Option<Json>) {
    let Some((key, rest)) = path.split_first() else { return };
    match (document, key.parse::<usize>(), value) {
        (Json::Object(members), _, Some(value)) if rest.is_empty() => {
            drop(members.insert(key.to_string(), value))
        }
        (Json::Object(members), _, None) if rest.is_empty() => drop(members.remove(*key)),
        (Json::Object(members), _, value) => {
            members.get_mut(*key).map_or((), |inner| set(inner, rest, value))
        }
        (Json::Array(elements), Ok(index), value) => match (elements.get_mut(index), value) {
            (Some(inner), value) if !rest.is_empty() => set(inner, rest, value),
            (Some(inner), Some(value)) => *inner = value,
            (Some(_), None) => drop(elements.remove(index)),
            (None, value) => elements.extend(value.filter(|_| rest.is_empty())),
        },
        _ => {}
    }
}
