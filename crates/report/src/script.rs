//! What came of a scenario's script in one cluster, and whether its steps got what they expect.
//!
//! `answers`, `order` and `final` have the form of the recorded transactions that the simulator is held against.

use faultline_cluster::run::ClusterRun;
use faultline_cluster::script::{Answer, Runner, StepResult};
use faultline_scenario::script::{Action, Label, Request, Verb};
use faultline_session::Session;
use faultline_workload::operation::{Cause, Number, Outcome};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ScriptReport {
    /// One for each step.
    pub answers: Vec<Value>,
    /// The indexes of the steps, as they were sent.
    pub order: Vec<usize>,
    /// The rows of the primaries in the end. Of a ring: all copies merged.
    #[serde(rename = "final")]
    pub final_rows: Vec<(Label, Number)>,
    /// The same by key, for expressions; null where there is no row.
    pub rows: BTreeMap<String, Option<Number>>,
    /// Requests, faults, and decisions about messages.
    pub moves: usize,
    /// Nodes that are down in the end.
    pub nodes_down: usize,
    pub clients: BTreeMap<String, ClientReport>,
}

/// What one client of a script was told.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ClientReport {
    /// Reads that were answered, and how many of them were stale.
    pub reads: u32,
    pub stale_reads: u32,
    /// Reads of a write that was not committed then, whatever became of it.
    pub dirty_reads: u32,
    /// The value of the last one, and of the one before it.
    pub last_read: Option<Number>,
    pub previous_read: Option<Number>,
    /// The number of values that the last one returned.
    pub siblings: usize,
    /// Writes that were answered without an error, also within a transaction.
    pub confirmed_writes: u32,
    /// The sum of the amounts of those that add.
    pub added: i64,
    pub commits: u32,
    /// Requests that waited for a lock or a held message.
    pub waits: u32,
    pub errors: u32,
}

impl ScriptReport {
    /// None of a run without a script.
    pub fn of(run: &ClusterRun) -> Option<ScriptReport> {
        let runner = run.runner()?;
        let script = runner.script();
        let rows = script.all_keys().into_iter();
        let rows: Vec<_> =
            rows.map(|key| (key, runner.cast().key(key).and_then(|key| run.final_value(key)))).collect();
        let clients = script.all_clients().into_iter();
        Some(ScriptReport {
            answers: (0..script.steps.len()).map(|step| answer(runner, step)).collect(),
            order: runner.order().to_vec(),
            final_rows: rows.iter().filter_map(|(key, value)| Some(((*key).clone(), (*value)?))).collect(),
            rows: rows.iter().map(|(key, value)| (key.to_string(), *value)).collect(),
            moves: script.steps.iter().filter(|step| step.action.is_move()).count(),
            nodes_down: run.world().node_ids().filter(|node| run.world().body(*node).is_down()).count(),
            clients: clients
                .map(|client| (client.to_string(), ClientReport::of(run, runner, client)))
                .collect(),
        })
    }
}

impl ClientReport {
    fn of(run: &ClusterRun, runner: &Runner, client: &Label) -> ClientReport {
        let mut report = ClientReport::default();
        for (step, result) in runner.script().steps.iter().zip(runner.results()) {
            let Action::Send(request) = &step.action else { continue };
            report.waits += u32::from(request.client == *client && result.blocked_until.is_some());
            match (&result.answer, &request.verb) {
                _ if request.client != *client || result.skipped_after.is_some() => {}
                (Some(answer), verb) if !verb.has_key() && answer.done.outcome.is_ok() => {
                    report.commits += u32::from(*verb == Verb::Commit)
                }
                (Some(answer), verb) if verb.is_read() && answer.done.outcome.is_ok() => {
                    report.reads += 1;
                    report.dirty_reads += u32::from(run.is_dirty_read(answer));
                    report.stale_reads += u32::from(answer.is_stale);
                    report.previous_read =
                        std::mem::replace(&mut report.last_read, answer.done.result.number);
                    report.siblings = answer.returned.len().max(1);
                }
                (Some(answer), verb) if answer.done.outcome.is_ok() => {
                    report.confirmed_writes += 1;
                    report.added += if let Verb::Add(amount) = verb { i64::from(*amount) } else { 0 };
                }
                _ => report.errors += 1,
            }
        }
        report
    }
}

/// The answer to a step. That of a step which is no request is empty.
pub fn answer(runner: &Runner, step: usize) -> Value {
    let StepResult { answer, blocked_until, .. } = &runner.results()[step];
    let mut fields = match (&runner.script().steps[step].action, answer) {
        (Action::Send(request), Some(answer)) => answer_to(runner, request, answer),
        (Action::Send(_), None) => json!({"skipped": true}),
        _ => json!({}),
    };
    if let Some(step) = blocked_until {
        fields["blocked_until"] = json!(step);
    }
    fields
}

fn answer_to(runner: &Runner, request: &Request, answer: &Answer) -> Value {
    match (answer.done.outcome, &request.verb) {
        (Outcome::Ok, Verb::Read) if answer.returned.len() > 1 => {
            let mut siblings: Vec<_> = answer.returned.iter().map(|(_, number)| number).collect();
            siblings.sort();
            json!({"value": answer.done.result.number, "siblings": siblings})
        }
        (Outcome::Ok, Verb::Read | Verb::ReadForUpdate) => json!({"value": answer.done.result.number}),
        (Outcome::Ok, Verb::Range(_)) => json!({"rows": rows_of(runner, answer)}),
        (Outcome::Ok, Verb::Insert(_) | Verb::Begin | Verb::Commit | Verb::Abort) => json!({}),
        (Outcome::Ok, _) => json!({"matched": 1}),
        (Outcome::Failed(Cause::NoSuchRow), _) => json!({"matched": 0}),
        (Outcome::Failed(cause) | Outcome::Unknown(cause), _) => json!({"error": cause}),
    }
}

/// The rows that a range has returned, in the order of their keys. Rows that only traffic writes are left out.
pub fn rows_of<'a>(runner: &'a Runner, answer: &Answer) -> Vec<(&'a Label, Number)> {
    let row = |(key, number): &(_, Option<Number>)| Some((runner.cast().label(*key)?, (*number)?));
    let mut rows: Vec<_> = answer.returned.iter().filter_map(row).collect();
    rows.sort();
    rows
}

/// A step whose answer is not the one that it expects.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Unmet {
    pub cluster: String,
    /// Its index.
    pub step: usize,
    pub expected: Value,
    pub found: Value,
}

impl fmt::Display for Unmet {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let Unmet { cluster, step, expected, found } = self;
        write!(out, "{cluster}: step {step} expects {expected}, and its answer is {found}")
    }
}

/// Every expectation that is not met, cluster by cluster.
pub fn unmet(session: &Session) -> Vec<Unmet> {
    let mut unmet = Vec::new();
    for (number, run) in session.clusters().iter().enumerate() {
        let Some(runner) = run.runner() else { continue };
        for (index, step) in runner.script().steps.iter().enumerate() {
            let expected = step.expect.as_ref().map(|expect| expect.get(number).unwrap_or(expect));
            let Some(expected) = expected.and_then(Value::as_object) else { continue };
            let mut found = answer(runner, index);
            if expected.contains_key("stale") {
                found["stale"] =
                    runner.results()[index].answer.as_ref().is_some_and(|answer| answer.is_stale).into();
            }
            if !is_met(expected, &found) {
                unmet.push(Unmet {
                    cluster: run.name().to_string(),
                    step: index,
                    expected: expected.clone().into(),
                    found,
                });
            }
        }
    }
    unmet
}

/// An answer may have more fields than are expected, unless they say that the request went wrong.
fn is_met(expected: &Map<String, Value>, found: &Value) -> bool {
    let is_unexpected = |field: &str| found.get(field).is_some() && !expected.contains_key(field);
    expected.iter().all(|(field, value)| is_same(value, &found[field]))
        && !["error", "skipped"].into_iter().any(is_unexpected)
}

/// `12.0` is 12, as everywhere in a scenario.
fn is_same(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Number(one), Value::Number(other)) => one.as_f64() == other.as_f64(),
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| is_same(one, other))
        }
        _ => one == other,
    }
}
