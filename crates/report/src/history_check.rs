//! Runs a linearizability check on a history, and reports the result as JSON or text.

use super::history_notes;
use faultline_check::assumptions::Assumptions;
use faultline_check::calls::{Call, Function, Value};
use faultline_check::import::{self, Format};
use faultline_check::linearizability::misfit::Misfit;
use faultline_check::linearizability::search::Limits;
use faultline_check::linearizability::{self, Checked, HistoryVerdict, Object};
use faultline_measure::written::whole;
use serde::Serialize;
use std::fmt::Write;
use thiserror::Error;

/// Number of linearized operations that the text output shows before the operation that cannot be linearized.
const SHOWN_BEFORE: usize = 8;
/// Maximum number of keys that the text output lists individually.
const KEYS_SHOWN: usize = 10;

/// The reason why a history could not be checked. No state was changed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CheckError {
    #[error(transparent)]
    Import(#[from] import::ImportError),
    #[error(transparent)]
    Misfit(#[from] Misfit),
    #[error("the start value: {0}")]
    Initial(String),
}

/// The result of checking a history for linearizability.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct HistoryCheck {
    pub model: &'static str,
    pub format: Format,
    pub verdict: HistoryVerdict,
    pub operations: u64,
    pub keys: u64,
    /// Number of search steps that the check took.
    pub steps: u64,
    /// Peak search memory of any one key, in MB.
    pub memory_mb: f64,
    /// The keys that are not linearizable or remain undecided.
    pub findings: Vec<Finding>,
    /// The reason for an unknown verdict, unless the reason is a search limit.
    pub nothing_observed: Option<&'static str>,
    /// Sentences that state the assumptions on which the verdict depends.
    pub notes: Vec<String>,
}

/// Details for one key that is not linearizable or remains undecided.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Finding {
    pub key: Option<String>,
    pub verdict: HistoryVerdict,
    pub operations: u64,
    /// The longest valid linearization found, as line numbers of the operations.
    pub order: Vec<u64>,
    /// The operation that could not be linearized, if any.
    pub stuck: Option<OperationSummary>,
    /// The failed write whose value the non-linearizable operation observed, if any.
    pub failed_write: Option<OperationSummary>,
    /// Descriptions of the last few operations that could be linearized.
    #[serde(skip)]
    pub before: Vec<String>,
}

/// An operation's line number in the history file, and its description.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OperationSummary {
    pub line: u64,
    pub operation: String,
}

/// Parses the value of the `--model` option.
pub fn model_of(name: &str) -> Option<Object> {
    Object::ALL.into_iter().find(|object| <&str>::from(object) == name)
}

/// Guesses a history's data type from its operations: for example, appends imply a string.
pub fn guess(calls: &[Call]) -> Object {
    let has = |functions: &[Function]| calls.iter().any(|call| functions.contains(&call.function));
    let reads = |is_it: fn(&Value) -> bool| {
        calls.iter().any(|call| call.function == Function::Read && is_it(&call.value))
    };
    if has(&[Function::CompareAndSet]) {
        Object::CasRegister
    } else if has(&[Function::Append]) || reads(|value| matches!(value, Value::Text(_))) {
        Object::Text
    } else if has(&[Function::Add, Function::Remove]) && reads(|value| matches!(value, Value::Many(_))) {
        Object::Set
    } else if has(&[Function::Add, Function::Decrement]) {
        Object::Counter
    } else {
        Object::Register
    }
}

impl HistoryCheck {
    /// Parses a history and checks it under the default assumptions.
    pub fn of(
        text: &str,
        format: Option<Format>,
        object: Object,
        limits: Limits,
    ) -> Result<HistoryCheck, CheckError> {
        let (calls, format) = import::read(text, format)?;
        Ok(HistoryCheck::new(&calls, format, (object, limits), &Assumptions::default())?.0)
    }

    /// Checks a history. Also returns the calls with the assumptions applied, and the result for each key.
    pub fn new(
        history: &[Call],
        format: Format,
        (object, limits): (Object, Limits),
        assumed: &Assumptions,
    ) -> Result<(HistoryCheck, Vec<Call>, Vec<Checked>), CheckError> {
        let calls = assumed.applied(history, object);
        let checked = linearizability::check(&calls, object, limits).map_err(|misfit| match misfit.line {
            0 => CheckError::Initial(format!(
                "the model {} cannot hold {}",
                <&str>::from(object),
                assumed.initial
            )),
            _ => misfit.into(),
        })?;
        let found = linearizability::verdict(&checked);
        let nothing_observed =
            history_notes::nothing_observed(history).filter(|_| found == HistoryVerdict::Ok);
        let verdict = if nothing_observed.is_some() { HistoryVerdict::Unknown } else { found };
        let violated = checked.iter().find(|key| key.verdict == HistoryVerdict::Violated);
        let stuck = violated.and_then(|key| key.stuck).map(|index| &calls[index as usize]);
        let bytes = checked.iter().map(|key| key.bytes).max().unwrap_or(0);
        let check = HistoryCheck {
            model: object.into(),
            format,
            verdict,
            nothing_observed,
            notes: history_notes::of_assumptions(history, (object, limits), assumed, (verdict, stuck)),
            operations: history.len() as u64,
            keys: checked.len() as u64,
            steps: checked.iter().map(|key| key.steps).sum(),
            memory_mb: bytes as f64 / f64::from(1 << 20),
            findings: checked
                .iter()
                .filter(|key| key.verdict != HistoryVerdict::Ok)
                .map(|key| finding(&calls, key, object))
                .collect(),
        };
        Ok((check, calls, checked))
    }

    /// Serializes the result as `--json` prints it.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a check has text keys and plain values only")
    }
}

fn finding(calls: &[Call], key: &Checked, object: Object) -> Finding {
    let call = |index: &u32| &calls[*index as usize];
    let last = key.order.len().saturating_sub(SHOWN_BEFORE);
    let told =
        |index: &u32| OperationSummary { line: call(index).line as u64, operation: call(index).to_string() };
    Finding {
        key: key.key.as_ref().map(ToString::to_string),
        verdict: key.verdict,
        operations: key.calls.len() as u64,
        order: key.order.iter().map(|index| call(index).line as u64).collect(),
        stuck: key.stuck.as_ref().map(told),
        failed_write: history_notes::failed_write_seen(calls, key, object).as_ref().map(told),
        before: key.order[last..].iter().map(|index| call(index).to_string()).collect(),
    }
}

/// Formats the result of a linearizability check as text.
pub fn text(check: &HistoryCheck) -> String {
    let mut out = String::new();
    let verdict = match check.verdict {
        HistoryVerdict::Ok => "linearizable",
        HistoryVerdict::Violated => "not linearizable",
        HistoryVerdict::Unknown if check.nothing_observed.is_some() => "unknown: nothing was observed; ",
        HistoryVerdict::Unknown => "unknown: the search was given up; allow more steps with --steps",
    };
    let _ = writeln!(out, "{verdict}{}", check.nothing_observed.unwrap_or_default());
    let keys = if check.keys == 1 { "1 object".to_string() } else { format!("{} keys", whole(check.keys)) };
    let _ = writeln!(
        out,
        "{}, {}: {} operations on {keys}; {} steps, {:.1} MB",
        check.model,
        check.format,
        whole(check.operations),
        whole(check.steps),
        check.memory_mb
    );
    for finding in check.findings.iter().take(KEYS_SHOWN) {
        write_finding(&mut out, finding);
    }
    if let Some(more) = check.findings.len().checked_sub(KEYS_SHOWN).filter(|more| *more > 0) {
        let _ = writeln!(out, "\nand {} more keys", whole(more as u64));
    }
    for note in &check.notes {
        let _ = writeln!(out, "\n{note}");
    }
    out
}

fn write_finding(out: &mut String, finding: &Finding) {
    let key = finding.key.as_ref().map_or(String::new(), |key| format!("key {key}: "));
    let placed = finding.order.len() as u64;
    let _ = writeln!(
        out,
        "\n{key}{} of {} operations can be put in order, at last:",
        whole(placed),
        whole(finding.operations)
    );
    finding.before.iter().for_each(|call| {
        let _ = writeln!(out, "  {call}");
    });
    let Some(stuck) = &finding.stuck else { return };
    let cannot = match finding.verdict {
        HistoryVerdict::Unknown => "was not placed yet",
        _ => "fits neither here nor anywhere before",
    };
    let _ = writeln!(out, "then {} {cannot}", stuck.operation);
    if let Some(write) = &finding.failed_write {
        let _ = writeln!(out, "it saw the value of a write that had failed: {}", write.operation);
    }
}
