//! Checks the history of a run for linearizability, each row as the object that it is.
//!
//! If the workload counts, a row is a counter, and its reads must return the right count. Any other row is a
//! register, and each read must return the right write.

use faultline_check::calls::{Call, Function, Outcome, Value};
use faultline_check::history::{HISTORY_MAX, Operation};
use faultline_check::linearizability::search::Limits;
use faultline_check::linearizability::{HistoryVerdict, Object, check};
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_scenario::schema::VersionsMode;
use faultline_texts::text;
use faultline_workload::operation::{DERIVED, KeyId, OperationKind};
use std::collections::BTreeMap;

/// Limits for the check of one run. They are low because a fault search runs hundreds of checks.
const LIMITS: Limits = Limits { steps: 2_000_000, bytes: 64 << 20 };
/// The value of a register that existed at the start. No write has it.
const INITIAL: Value = Value::Number(-1);

#[derive(Default)]
pub(crate) struct Linearized {
    /// The number of rows whose operations fit no order, and the time of the first violation.
    pub violated: u64,
    pub at: Option<SimTime>,
    /// Why some rows were not checked.
    pub unchecked: Option<&'static str>,
}

pub(crate) fn linearize(run: &ClusterRun) -> Linearized {
    if run.recorder().history().count() >= HISTORY_MAX {
        return Linearized { unchecked: Some(text!("promise.unjudged.too-long")), ..Linearized::default() };
    }
    let mut rows: BTreeMap<KeyId, Vec<Operation>> = BTreeMap::new();
    for operation in
        run.history().filter(|operation| operation.kind == OperationKind::Read || operation.kind.is_write())
    {
        rows.entry(operation.key).or_default().push(operation);
    }
    let (mut result, mut limits) = (Linearized::default(), LIMITS);
    for (key, operations) in rows {
        let checked = calls(run, key, &operations)
            .and_then(|(calls, object)| Some((check(&calls, object, limits).ok()?, calls)));
        let Some((checked, calls)) = checked else {
            result.unchecked = Some(text!("promise.unjudged.no-registers"));
            continue;
        };
        for row in checked {
            limits.steps = limits.steps.saturating_sub(row.steps);
            match row.verdict {
                HistoryVerdict::Ok => {}
                HistoryVerdict::Unknown => result.unchecked = Some(text!("promise.unjudged.too-long")),
                HistoryVerdict::Violated => {
                    let at = row.stuck.and_then(|call| calls[call as usize].returned).map(SimTime);
                    (result.violated, result.at) =
                        (result.violated + 1, result.at.into_iter().chain(at).min());
                }
            }
        }
    }
    result
}

/// Returns the calls on one row, and the object that they are checked against. `None` if no model fits.
fn calls(run: &ClusterRun, key: KeyId, operations: &[Operation]) -> Option<(Vec<Call>, Object)> {
    let blueprint = run.blueprint();
    let ring = blueprint.ring_of(key).and_then(|ring| blueprint.design.ring_at(ring));
    if ring.is_some_and(|ring| ring.versions == VersionsMode::Siblings) {
        return None;
    }
    // The history has no amounts, so only generated traffic, which counts by one, fits the counter's model.
    let counts_by_one = blueprint.traffic.counts
        && !blueprint.traffic.has_requests()
        && !blueprint.has_initial_rows
        && run.runner().is_none();
    if counts_by_one {
        return Some((operations.iter().enumerate().filter_map(counter_call).collect(), Object::Counter));
    }
    // Without the count, a register cannot show that a read-modify-write lost an update.
    let is_counted = blueprint.has_counters(key) || blueprint.traffic.counts;
    (!is_counted).then(|| (register_calls(operations), Object::Register))
}

fn counter_call((index, operation): (usize, &Operation)) -> Option<Call> {
    let call = operation.call(index)?;
    let count = operation.result.number.filter(|_| call.function == Function::Read);
    Some(Call { value: count.map_or(Value::Nil, |count| Value::Number(count.into())), ..call })
}

fn register_calls(operations: &[Operation]) -> Vec<Call> {
    let call = |(index, operation): (usize, &Operation)| {
        let read = &operation.result;
        match operation.kind {
            // Values derived by workers have no matching client write.
            OperationKind::Read if read.value & DERIVED != 0 => None,
            OperationKind::Read if read.value == 0 && read.number.is_some() => {
                Some(Call { value: INITIAL, ..operation.call(index)? })
            }
            OperationKind::Read | OperationKind::Delete => operation.call(index),
            _ => Operation { kind: OperationKind::Write, ..*operation }.call(index),
        }
    };
    let mut calls: Vec<Call> = operations.iter().enumerate().filter_map(call).collect();
    if let Some(read) = calls.iter().find(|call| call.value == INITIAL).cloned() {
        let function = Function::Write;
        calls.insert(
            0,
            Call {
                function,
                outcome: Outcome::Ok,
                invoked: 0,
                returned: Some(0),
                client: -1,
                line: 0,
                ..read
            },
        );
    }
    calls
}
