//! The verdict on a history of transactions, as data and as JSON.

use super::{Workload, analyse};
use crate::calls::Value;
use crate::dependencies::{Anomaly, AnomalyKind, Dependency, Level, Order, TransactionOutcome};
use crate::import::transactions::{self, MicroOperation, Recorded};
use crate::import::{Format, ImportError};
use crate::linearizability::HistoryVerdict;
use serde::Serialize;

/// Maximum number of transaction steps, or of list elements, shown in an example.
const SHOWN_MAX: usize = 12;

/// The result of checking a transaction history against an isolation level. `Display` gives the terminal
/// output.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct IsolationCheck {
    pub model: &'static str,
    pub format: Format,
    pub isolation: Level,
    pub verdict: HistoryVerdict,
    /// Number of transactions, whether or not they committed.
    pub operations: u64,
    pub keys: u64,
    /// Elle's names of the anomalies that the level forbids, sorted.
    pub anomaly_types: Vec<&'static str>,
    /// The weakest isolation levels that the anomalies rule out.
    pub not: Vec<Level>,
    /// The stronger isolation levels that the anomalies also rule out.
    pub also_not: Vec<Level>,
    /// The anomalies that the level forbids, most severe first.
    pub findings: Vec<Finding>,
    /// The anomalies found that the isolation level allows.
    pub allowed: Vec<Finding>,
    /// Why the verdict is unknown, if it is.
    pub nothing_observed: Option<&'static str>,
    /// Sentences that state the assumptions on which the verdict depends.
    pub notes: Vec<&'static str>,
}

/// An anomaly with its example.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Finding {
    /// Elle's name for the anomaly.
    #[serde(rename = "type")]
    pub name: &'static str,
    /// The textbook name of the anomaly.
    pub pattern: &'static str,
    /// Number of affected transactions; see [`Anomaly::count`].
    pub count: u64,
    /// The key on which the anomaly occurred, or `None` for a cycle.
    pub key: Option<String>,
    pub transactions: Vec<Participant>,
    /// The dependency edges of the example; see [`Anomaly::cycle`].
    pub cycle: Vec<Step>,
    #[serde(skip)]
    pub kind: AnomalyKind,
}

/// A transaction involved in an anomaly's example.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Participant {
    /// The transaction's position in the history file, starting at 1.
    pub id: u64,
    pub line: u64,
    /// The transaction's outcome: `ok`, `fail` or `info`.
    pub outcome: &'static str,
    pub operation: String,
}

/// A dependency edge in an anomaly's example.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Step {
    pub from: u64,
    pub to: u64,
    #[serde(rename = "type")]
    pub name: &'static str,
    pub key: Option<String>,
    #[serde(skip)]
    pub dependency: Dependency,
}

impl IsolationCheck {
    /// Parses a history and checks it against an isolation level. Detects the format if none is given.
    pub fn new(
        text: &str,
        format: Option<Format>,
        workload: Workload,
        level: Level,
    ) -> Result<IsolationCheck, ImportError> {
        let (history, format) = transactions::read(text, format, workload)?;
        let (found, keys) = analyse(&history, workload, level)?;
        let (findings, allowed): (Vec<_>, Vec<_>) = (found.anomalies.iter())
            .map(|anomaly| finding(anomaly, &history, &keys, workload))
            .partition(|finding| level.forbids(finding.kind));
        let mut anomaly_types: Vec<_> = findings.iter().map(|finding| finding.name).collect();
        anomaly_types.sort_unstable();
        anomaly_types.dedup();
        let violated: Vec<Level> =
            Level::all().filter(|level| found.violating(*level).next().is_some()).collect();
        let (also_not, not) = violated
            .iter()
            .partition(|level| violated.iter().any(|other| other != *level && level.implies(*other)));
        let committed = || history.iter().filter(|recorded| recorded.fate == TransactionOutcome::Committed);
        let verdict = if !findings.is_empty() {
            HistoryVerdict::Violated
        } else if committed().flat_map(|recorded| &recorded.operations).all(|step| step.is_write) {
            HistoryVerdict::Unknown
        } else {
            HistoryVerdict::Ok
        };
        let has_skew = anomaly_types.contains(&"G2-item");
        let is_untimed = level.order() == Order::RealTime && committed().any(|one| one.invoked.is_none());
        let notes = [
            (level == Level::RepeatableRead && has_skew, REPEATABLE_READ),
            (workload == Workload::RwRegister, REGISTERS),
            (is_untimed, UNTIMED),
        ];
        Ok(IsolationCheck {
            model: workload.name(),
            format,
            isolation: level,
            verdict,
            operations: history.len() as u64,
            keys: keys.len() as u64,
            anomaly_types,
            not,
            also_not,
            findings,
            allowed,
            nothing_observed: (verdict == HistoryVerdict::Unknown)
                .then_some("no committed transaction read anything"),
            notes: notes.into_iter().filter(|note| note.0).map(|note| note.1).collect(),
        })
    }

    /// Serializes the result as a JSON object.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("texts and numbers can be written as JSON")
    }
}

const REPEATABLE_READ: &str =
    "Elle's repeatable read forbids write skew. The repeatable read of MySQL and PostgreSQL allows it.";
const REGISTERS: &str = "Registers do not show the order of their writes, so an anomaly can stay hidden. \
                         A write is taken to follow the value that its transaction read.";
const UNTIMED: &str =
    "Some transactions have no :invoke event. They are ordered only after those of their own process.";

fn finding(anomaly: &Anomaly, history: &[Recorded], keys: &[&Value], workload: Workload) -> Finding {
    let key = |number: u32| shown(keys[number as usize]);
    let participant = |index: &u64| {
        let recorded = &history[*index as usize];
        // Of a long transaction, only the steps on the example's keys are shown.
        let on_cycle = anomaly.cycle.iter().filter(|edge| edge.from == *index || edge.to == *index);
        let is_long = recorded.operations.len() > SHOWN_MAX;
        let wanted: Vec<u32> =
            if is_long { on_cycle.map(|edge| edge.key).chain([anomaly.key]).collect() } else { Vec::new() };
        let matters =
            |step: &&MicroOperation| !is_long || wanted.iter().any(|key| *keys[*key as usize] == step.key);
        let mut steps: Vec<String> = recorded
            .operations
            .iter()
            .filter(matters)
            .take(SHOWN_MAX)
            .map(|step| describe_step(step, recorded.fate, workload))
            .collect();
        if is_long {
            steps.push("…".to_string());
        }
        let outcome = match recorded.fate {
            TransactionOutcome::Committed => "ok",
            TransactionOutcome::Aborted => "fail",
            TransactionOutcome::Unknown => "info",
        };
        Participant { id: index + 1, line: recorded.line as u64, outcome, operation: steps.join(", ") }
    };
    let steps = anomaly.cycle.iter().map(|edge| Step {
        from: edge.from + 1,
        to: edge.to + 1,
        name: edge.dependency.name(),
        key: (edge.dependency.order() == Order::Data).then(|| key(edge.key)),
        dependency: edge.dependency,
    });
    Finding {
        name: anomaly.kind.name(),
        pattern: anomaly.pattern.name(),
        count: anomaly.count,
        key: (!matches!(anomaly.kind, AnomalyKind::Cycle(..))).then(|| key(anomaly.key)),
        transactions: anomaly.involved.iter().map(participant).collect(),
        cycle: steps.collect(),
        kind: anomaly.kind,
    }
}

fn describe_step(step: &MicroOperation, outcome: TransactionOutcome, workload: Workload) -> String {
    let (key, value) = (shown(&step.key), shown(&step.value));
    match (step.is_write, workload) {
        (true, Workload::ListAppend) => format!("append {value} to {key}"),
        (true, Workload::RwRegister) => format!("write {key} = {value}"),
        (false, _) if outcome == TransactionOutcome::Committed => format!("read {key} = {value}"),
        (false, _) => format!("read {key}"),
    }
}

/// Formats a value for display, keeping only the tail of a long list.
fn shown(value: &Value) -> String {
    match value {
        Value::Nil => "nil".to_string(),
        Value::Many(all) if all.len() > SHOWN_MAX => {
            Value::Many(all[all.len() - SHOWN_MAX..].into()).to_string().replacen('[', "[… ", 1)
        }
        other => other.to_string(),
    }
}
