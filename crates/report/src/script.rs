//! The results of a scenario's script in one cluster, and whether its steps met their expectations.
//!
//! `answers`, `order` and `final` have the format of the recordings from real databases with which the
//! simulator is compared.

use faultline_cluster::run::ClusterRun;
use faultline_cluster::script::{Answer, Runner, StatementResult, StepResult};
use faultline_rows::value::Value as SqlValue;
use faultline_scenario::script::{Action, Label, Request, Verb};
use faultline_session::Session;
use faultline_workload::operation::{Cause, Number, Outcome};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ScriptReport {
    /// The answer to each step of the script.
    pub answers: Vec<Value>,
    /// The indexes of the script's steps, in the order in which they were sent.
    pub order: Vec<usize>,
    /// The final rows on the primaries; for a leaderless store, the merge of all replicas.
    #[serde(rename = "final")]
    pub final_rows: Vec<(Label, Number)>,
    /// The final value of each key, for use in expressions; null if the row does not exist.
    pub rows: BTreeMap<String, Option<Number>>,
    /// Number of script steps that send a request, inject a fault or decide what happens to a message.
    pub moves: usize,
    /// Number of nodes that are down at the end.
    pub nodes_down: usize,
    pub clients: BTreeMap<String, ClientReport>,
}

/// A summary of the responses that one client of a script received.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ClientReport {
    /// Number of successful reads, and number of stale reads among them.
    pub reads: u32,
    pub stale_reads: u32,
    /// Number of reads that returned a write which was uncommitted at the time.
    pub dirty_reads: u32,
    /// The values returned by the client's last read and by the read before it.
    pub last_read: Option<Number>,
    pub previous_read: Option<Number>,
    /// Number of sibling values that the client's last read returned.
    pub siblings: usize,
    /// Number of writes that succeeded, including those inside a transaction.
    pub confirmed_writes: u32,
    /// The total amount of the client's successful additions.
    pub added: i64,
    pub commits: u32,
    /// Number of requests that waited for a lock, or for a message that the script held back.
    pub waits: u32,
    pub errors: u32,
}

impl ScriptReport {
    /// Builds the script's report, or returns `None` for a run without a script.
    pub fn of(run: &ClusterRun) -> Option<ScriptReport> {
        let runner = run.runner()?;
        let script = runner.script();
        let rows = script.all_keys().into_iter();
        let rows: Vec<_> =
            rows.map(|key| (key, runner.cast().key(key).and_then(|key| run.final_value(key)))).collect();
        let clients = script.all_clients().into_iter();
        Some(ScriptReport {
            answers: (0..script.steps.len()).map(|step| answer(run, runner, step)).collect(),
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
        for (index, (step, result)) in runner.script().steps.iter().zip(runner.results()).enumerate() {
            let Action::Send(request) = &step.action else { continue };
            report.waits += u32::from(request.client == *client && result.blocked_until.is_some());
            match (&result.answer, &request.verb) {
                _ if request.client != *client || result.skipped_after.is_some() => {}
                (Some(answer), _) if request.statement().is_some() && answer.done.outcome.is_ok() => {
                    let is_write =
                        matches!(run.statement_result(runner, index), Some(StatementResult::Written { .. }));
                    *if is_write { &mut report.confirmed_writes } else { &mut report.reads } += 1;
                    report.stale_reads += u32::from(answer.is_stale);
                }
                (Some(answer), verb) if verb.controls_transaction() && answer.done.outcome.is_ok() => {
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

/// Returns a value of SQL as JSON. Exact numbers with a fraction are text, so that they keep their digits.
pub fn json_of(value: &SqlValue) -> Value {
    match value {
        SqlValue::Null => Value::Null,
        SqlValue::Bool(truth) => json!(truth),
        SqlValue::Int(number) => json!(number),
        SqlValue::Double(number) if number.is_finite() => json!(number),
        // Widening would print 0.1 as 0.10000000149011612.
        SqlValue::Real(number) if number.is_finite() => json!(number.to_string().parse::<f64>().ok()),
        _ => json!(value.to_string()),
    }
}

/// Returns the answer to a script step as JSON. A step that is not a request has an empty answer.
pub fn answer(run: &ClusterRun, runner: &Runner, step: usize) -> Value {
    let StepResult { answer, blocked_until, .. } = &runner.results()[step];
    let mut fields = match (&runner.script().steps[step].action, answer) {
        _ if let Some(StatementResult::Rows { columns, rows }) = run.statement_result(runner, step) => {
            // MySQL's sum of integers is a decimal.
            let cell = |value: &SqlValue| match (value, value.to_string().parse::<i64>()) {
                (SqlValue::Decimal(_), Ok(whole)) => json!(whole),
                _ => json_of(value),
            };
            let rows = Vec::from_iter(rows.iter().map(|row| Vec::from_iter(row.iter().map(cell))));
            json!({"columns": columns, "rows": rows})
        }
        _ if run.statement_result(runner, step) == Some(StatementResult::Queued) => json!({"queued": true}),
        _ if let Some(StatementResult::Failed(message)) = run.statement_result(runner, step) => {
            json!({"error": message})
        }
        _ if let Some(StatementResult::Written { rows, copies }) = run.statement_result(runner, step) => {
            json!({"matched": rows, "copies": copies})
        }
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
        (Outcome::Ok, Verb::Read | Verb::ReadForUpdate | Verb::Sql(_)) => {
            json!({"value": answer.done.result.number})
        }
        (Outcome::Ok, Verb::Range(_)) => json!({"rows": rows_of(runner, answer)}),
        (Outcome::Ok, Verb::Insert(_) | Verb::Begin | Verb::Commit | Verb::Abort) => json!({}),
        (Outcome::Ok, _) => json!({"matched": 1}),
        (Outcome::Failed(Cause::NoSuchRow), _) => json!({"matched": 0}),
        (Outcome::Failed(cause) | Outcome::Unknown(cause), _) => json!({"error": cause}),
    }
}

/// Returns the rows that a range query returned, in key order. Rows written only by generated traffic are
/// omitted.
pub fn rows_of<'a>(runner: &'a Runner, answer: &Answer) -> Vec<(&'a Label, Number)> {
    let row = |(key, number): &(_, Option<Number>)| Some((runner.cast().label(*key)?, (*number)?));
    let mut rows: Vec<_> = answer.returned.iter().filter_map(row).collect();
    rows.sort();
    rows
}

/// A script step whose answer differs from its expectation.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Unmet {
    pub cluster: String,
    /// The step's index in the script.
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

/// Returns all unmet expectations of the script, by cluster.
pub fn unmet(session: &Session) -> Vec<Unmet> {
    let mut unmet = Vec::new();
    for (number, run) in session.clusters().iter().enumerate() {
        let Some(runner) = run.runner() else { continue };
        for (index, step) in runner.script().steps.iter().enumerate() {
            let expected = step.expect.as_ref().map(|expect| expect.get(number).unwrap_or(expect));
            let Some(expected) = expected.and_then(Value::as_object) else { continue };
            let mut found = answer(run, runner, index);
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

/// Returns whether an answer meets an expectation. Extra fields are allowed, except `error` and `skipped`.
fn is_met(expected: &Map<String, Value>, found: &Value) -> bool {
    let is_unexpected = |field: &str| found.get(field).is_some() && !expected.contains_key(field);
    expected.iter().all(|(field, value)| is_same(value, &found[field]))
        && !["error", "skipped"].into_iter().any(is_unexpected)
}

/// Compares two JSON values, treating numbers such as `12.0` and `12` as equal.
fn is_same(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Number(one), Value::Number(other)) => one.as_f64() == other.as_f64(),
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| is_same(one, other))
        }
        _ => one == other,
    }
}
