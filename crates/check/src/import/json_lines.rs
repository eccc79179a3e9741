//! Parses the histories that `faultline run --history` writes, with one operation per line.
//!
//! The keys of each cluster are separate objects. Multi-row queries are skipped, because single-object
//! checkers cannot use them.

use super::{ImportError, LINE_BYTES_MAX, excerpt};
use crate::calls::{Call, Function, Outcome, Value};
use crate::history::HISTORY_MAX;
use faultline_workload::operation::OperationKind;
use serde::Deserialize;
use serde_json::Value as Json;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// The fields of a history line that the checkers need. Other fields are ignored.
#[derive(Deserialize)]
struct Line<'a> {
    #[serde(borrow)]
    cluster: Cow<'a, str>,
    client: u32,
    kind: OperationKind,
    #[serde(borrow)]
    key: Cow<'a, str>,
    value: Option<u64>,
    invoked_ns: u64,
    completed_ns: Option<u64>,
    outcome: Ended,
}

#[derive(Deserialize, Clone, Copy)]
#[serde(rename_all = "snake_case")]
enum Ended {
    Ok,
    Failed,
    Unknown,
}

/// Maximum number of operations in a history exported by the simulator, which runs up to four designs at
/// once.
pub const RUN_CALLS_MAX: usize = 4 * HISTORY_MAX;

type Fits = fn(&Json) -> bool;

/// The fields of a history line, each with a description of its type and a validator.
const FIELDS: [(&str, &str, Fits); 8] = [
    ("cluster", "a text", Json::is_string),
    ("client", "a whole number below 2^32", |value| u32::deserialize(value).is_ok()),
    ("kind", "an operation such as \"read\" or \"write\"", |value| OperationKind::deserialize(value).is_ok()),
    ("key", "a text", Json::is_string),
    ("value", "a whole number or null", |value| value.is_u64() || value.is_null()),
    ("invoked_ns", "a whole number", Json::is_u64),
    ("completed_ns", "a whole number or null", |value| value.is_u64() || value.is_null()),
    ("outcome", "\"ok\", \"failed\" or \"unknown\"", |value| Ended::deserialize(value).is_ok()),
];

pub fn read(text: &str) -> Result<Vec<Call>, ImportError> {
    let mut reader = Reader::default();
    text.lines().try_for_each(|line| reader.take(line))?;
    Ok(reader.finish())
}

/// Incremental history parser. Reading line by line allows histories beyond the size limit for whole files.
#[derive(Default)]
pub struct Reader {
    pub calls: Vec<Call>,
    lines: usize,
    /// The values that identify the deletes.
    deletes: BTreeSet<i64>,
}

impl Reader {
    /// Returns the calls of the whole history. In files of earlier releases, a read of a deleted row has the
    /// delete's value; such a read returns nothing.
    pub fn finish(mut self) -> Vec<Call> {
        for call in &mut self.calls {
            if call.function == Function::Read
                && matches!(call.value, Value::Number(value) if self.deletes.contains(&value))
            {
                call.value = Value::Nil;
            }
        }
        self.calls
    }

    pub fn take(&mut self, text: &str) -> Result<(), ImportError> {
        self.lines += 1;
        let number = self.lines;
        if text.len() > LINE_BYTES_MAX {
            return Err(ImportError::LongLine { line: number, bytes: text.len() });
        }
        if text.trim().is_empty() {
            return Ok(());
        }
        let line: Line = serde_json::from_str(text).map_err(|_| unreadable(text, number))?;
        self.deletes.extend(line.value.filter(|_| line.kind == OperationKind::Delete).map(u64::cast_signed));
        if self.calls.len() == RUN_CALLS_MAX {
            let found = format!("these are more than {RUN_CALLS_MAX} operations");
            return Err(ImportError::unexpected(number, found, "no more than a run writes"));
        }
        self.calls.extend(call(&line, number)?);
        Ok(())
    }
}

fn unreadable(text: &str, line: usize) -> ImportError {
    const OURS: &str = "an operation as `faultline run --history` writes it";
    let object = match serde_json::from_str::<Json>(text) {
        Ok(Json::Object(object)) => object,
        Err(error) if error.is_eof() => {
            let found = format!("{} ends too early", excerpt(text));
            return ImportError::unexpected(line, found, format!("{OURS}, on one line"));
        }
        _ => return ImportError::unexpected(line, format!("{} is no object in JSON", excerpt(text)), OURS),
    };
    if FIELDS.iter().filter(|(name, ..)| object.contains_key(*name)).count() < FIELDS.len() / 2 {
        let found = format!("its fields are {}", excerpt(&Vec::from_iter(object.keys().cloned()).join(", ")));
        let ours = FIELDS.map(|(name, ..)| name).join(", ");
        let expected = format!(
            "{OURS} ({ours}), or an event of Jepsen's (process, type, f, value, and key if there are several) in JSON, in EDN or in its log"
        );
        return ImportError::unexpected(line, found, expected);
    }
    match FIELDS.iter().find(|(name, _, fits)| !fits(object.get(*name).unwrap_or(&Json::Null))) {
        Some((name, right, _)) => {
            let is = object.get(*name).map_or("missing".to_string(), |value| excerpt(&value.to_string()));
            ImportError::unexpected(line, format!("`{name}` is {is}"), format!("{right}, as in {OURS}"))
        }
        None => ImportError::unexpected(line, format!("a field stands twice in {}", excerpt(text)), OURS),
    }
}

/// Converts a history line to a call. Returns `None` for multi-row operations.
fn call(line: &Line, number: usize) -> Result<Option<Call>, ImportError> {
    let Some(function) = Function::of_run(line.kind) else {
        return Ok(None);
    };
    let returned = match (line.outcome, line.completed_ns) {
        (Ended::Unknown, _) => None,
        (_, Some(completed)) if completed >= line.invoked_ns => Some(completed),
        _ => {
            let expected = "a `completed_ns` that is not before `invoked_ns`, for its outcome is known";
            return Err(ImportError::unexpected(number, "the operation has no end", expected));
        }
    };
    let value = line.value.filter(|_| line.kind != OperationKind::Delete);
    Ok(Some(Call {
        client: i64::from(line.client),
        key: Some(format!("{}: {}", line.cluster, line.key).into()),
        function,
        value: value.map_or(Value::Nil, |value| Value::Number(value.cast_signed())),
        outcome: match line.outcome {
            Ended::Ok => Outcome::Ok,
            Ended::Failed => Outcome::Failed,
            Ended::Unknown => Outcome::Unknown,
        },
        invoked: line.invoked_ns,
        returned,
        line: number,
    }))
}
