//! What a check of a history found: as JSON, and as text.

use super::history_notes;
use faultline_check::assumptions::Assumptions;
use faultline_check::calls::{Call, Function, Value};
use faultline_check::import::{self, Format};
use faultline_check::linearizability::misfit::Misfit;
use faultline_check::linearizability::search::Limits;
use faultline_check::linearizability::{self, Checked, Object, Verdict};
use faultline_measure::written::whole;
use serde::Serialize;
use std::fmt::Write;
use thiserror::Error;

/// Operations of the order that text shows before the one that can't come next.
const SHOWN_BEFORE: usize = 8;
/// Keys that text tells of one by one.
const KEYS_SHOWN: usize = 10;

/// Why a history was not checked. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CheckError {
    #[error(transparent)]
    Import(#[from] import::ImportError),
    #[error(transparent)]
    Misfit(#[from] Misfit),
    #[error("the start value: {0}")]
    Initial(String),
}

/// What came of a history.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct HistoryCheck {
    pub model: &'static str,
    pub format: Format,
    pub verdict: Verdict,
    pub operations: u64,
    pub keys: u64,
    /// Operations that were tried.
    pub steps: u64,
    /// Memory for what was tried, of the key that took most.
    pub memory_mb: f64,
    /// Keys that are not linearizable, or of which nobody knows.
    pub findings: Vec<Finding>,
    /// The reason for an unknown verdict, where that is no limit of the search.
    pub nothing_observed: Option<&'static str>,
    /// Assumptions that the verdict hangs on, in sentences.
    pub notes: Vec<String>,
}

/// Why one key is not linearizable, or how far it was found to be.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Finding {
    pub key: Option<String>,
    pub verdict: Verdict,
    pub operations: u64,
    /// The longest order that was found, by the lines of the operations.
    pub order: Vec<u64>,
    /// The operation that can't come next, nor anywhere before.
    pub stuck: Option<Told>,
    /// The write whose value that operation saw, though the write had failed.
    pub failed_write: Option<Told>,
    /// The end of the order, in words.
    #[serde(skip)]
    pub before: Vec<String>,
}

/// One operation.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Told {
    pub line: u64,
    pub operation: String,
}

/// The name of a model on the command line.
pub fn model_name(object: Object) -> &'static str {
    match object {
        Object::Register => "register",
        Object::CasRegister => "cas-register",
        Object::Counter => "counter",
        Object::Set => "set",
        Object::Text => "kv",
    }
}

/// The model of a name on the command line.
pub fn model_of(name: &str) -> Option<Object> {
    const ALL: [Object; 5] =
        [Object::Register, Object::CasRegister, Object::Counter, Object::Set, Object::Text];
    ALL.into_iter().find(|object| model_name(*object) == name)
}

/// What a history is of, as far as its operations tell: texts are appended to, sets are read whole.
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
    /// Reads a history and checks it under the usual assumptions.
    pub fn of(
        text: &str,
        format: Option<Format>,
        object: Object,
        limits: Limits,
    ) -> Result<HistoryCheck, CheckError> {
        let (calls, format) = import::read(text, format)?;
        Ok(HistoryCheck::new(&calls, format, (object, limits), &Assumptions::default())?.0)
    }

    /// Checks a history. With the check come the calls as they were assumed, and what was found of each key among them.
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
                model_name(object),
                assumed.initial
            )),
            _ => misfit.into(),
        })?;
        let found = linearizability::verdict(&checked);
        let nothing_observed = history_notes::nothing_observed(history).filter(|_| found == Verdict::Ok);
        let verdict = if nothing_observed.is_some() { Verdict::Unknown } else { found };
        let violated = checked.iter().find(|key| key.verdict == Verdict::Violated);
        let stuck = violated.and_then(|key| key.stuck).map(|place| &calls[place as usize]);
        let bytes = checked.iter().map(|key| key.bytes).max().unwrap_or(0);
        let check = HistoryCheck {
            model: model_name(object),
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
                .filter(|key| key.verdict != Verdict::Ok)
                .map(|key| finding(&calls, key, object))
                .collect(),
        };
        Ok((check, calls, checked))
    }

    /// As `--json` prints it.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a check has text keys and plain values only")
    }
}

fn finding(calls: &[Call], key: &Checked, object: Object) -> Finding {
    let call = |place: &u32| &calls[*place as usize];
    let last = key.order.len().saturating_sub(SHOWN_BEFORE);
    let told = |place: &u32| Told { line: call(place).line as u64, operation: call(place).to_string() };
    Finding {
        key: key.key.as_ref().map(ToString::to_string),
        verdict: key.verdict,
        operations: key.calls.len() as u64,
        order: key.order.iter().map(|place| call(place).line as u64).collect(),
        stuck: key.stuck.as_ref().map(told),
        failed_write: history_notes::failed_write_seen(calls, key, object).as_ref().map(told),
        before: key.order[last..].iter().map(|place| call(place).to_string()).collect(),
    }
}

/// In words.
pub fn text(check: &HistoryCheck) -> String {
    let mut out = String::new();
    let verdict = match check.verdict {
        Verdict::Ok => "linearizable",
        Verdict::Violated => "not linearizable",
        Verdict::Unknown if check.nothing_observed.is_some() => "unknown: nothing was observed; ",
        Verdict::Unknown => "unknown: the search was given up; allow more steps with --steps",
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
        tell(&mut out, finding);
    }
    if let Some(more) = check.findings.len().checked_sub(KEYS_SHOWN).filter(|more| *more > 0) {
        let _ = writeln!(out, "\nand {} more keys", whole(more as u64));
    }
    for note in &check.notes {
        let _ = writeln!(out, "\n{note}");
    }
    out
}

fn tell(out: &mut String, finding: &Finding) {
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
        Verdict::Unknown => "was not placed yet",
        _ => "fits neither here nor anywhere before",
    };
    let _ = writeln!(out, "then {} {cannot}", stuck.operation);
    if let Some(write) = &finding.failed_write {
        let _ = writeln!(out, "it saw the value of a write that had failed: {}", write.operation);
    }
}
