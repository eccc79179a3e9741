//! Histories of our own runs, as `faultline run --history` writes them: one operation a line.
//!
//! Each cluster's keys are objects of their own. Queries over many rows say nothing that a checker of single
//! objects could use, and are left out.

use super::{CALLS_MAX, ImportError, excerpt};
use crate::calls::{Call, Function, Outcome, Value};
use faultline_workload::operation::OperationKind;
use serde::Deserialize;
use std::borrow::Cow;

/// What is needed of a line; the rest is for others.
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

pub fn read(text: &str) -> Result<Vec<Call>, ImportError> {
    let mut calls = Vec::new();
    for (number, text) in text.lines().enumerate() {
        if text.trim().is_empty() {
            continue;
        }
        let number = number + 1;
        let line: Line = serde_json::from_str(text).map_err(|error| unreadable(&error, text, number))?;
        if calls.len() == CALLS_MAX {
            return Err(ImportError::TooMany { line: number });
        }
        calls.extend(call(&line, number)?);
    }
    Ok(calls)
}

fn unreadable(error: &serde_json::Error, text: &str, line: usize) -> ImportError {
    // Its own count of lines is of this one.
    let what = error.to_string();
    let what = what.split(" at line ").next().unwrap_or_default();
    let found = format!("{what} in column {} of {}", error.column(), excerpt(text));
    ImportError::unexpected(line, found, "an operation as `faultline run --history` writes it")
}

/// A call; none if it is of many rows.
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
