//! Takes the requests into account that still wait when a verdict is asked for.
//!
//! A report's figures are those of the run itself. Verdicts also read a copy of the run that has gone on without new
//! arrivals until those requests have ended. Where that changes the picture, the report has the copy's figures too,
//! as `drained`.

use crate::coverage::Unjudged;
use crate::promises::{PromiseStatus, undecided};
use crate::requests::{RequestReport, requests};
use crate::run_report::{Latencies, Operations};
use crate::verdict::Verdict;
use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::WorkloadSection;
use faultline_texts::text;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The figures of a run once its waiting requests have ended.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DrainedReport {
    operations: Operations,
    latency_ms: Latencies,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    requests: BTreeMap<String, RequestReport>,
}

impl DrainedReport {
    /// `None` unless some waiting requests fail, or raise a p99 latency.
    pub fn of(run: &ClusterRun, workload: &WorkloadSection) -> Option<DrainedReport> {
        let drained = run.worse_when_drained()?;
        Some(DrainedReport {
            operations: Operations::of(drained),
            latency_ms: Latencies::of(drained, workload),
            requests: requests(drained, workload),
        })
    }
}

/// Replaces the operations, latencies and named requests in a cluster's JSON report by those that include the waiting requests.
pub fn count_waiting_requests(cluster: &mut Value) {
    let drained = cluster.as_object_mut().and_then(|cluster| cluster.remove("drained"));
    if let Some(Value::Object(figures)) = drained {
        figures.into_iter().for_each(|(name, figure)| cluster[name] = figure);
    }
}

/// Returns the status of a promise, given a function that judges the requests of a run that have ended.
pub(crate) fn status(
    promise: Promise,
    run: &ClusterRun,
    judge: impl Fn(&ClusterRun) -> PromiseStatus,
) -> PromiseStatus {
    let is_rate = matches!(promise, Promise::Answered { .. } | Promise::Available { .. });
    let can_recover = is_rate || matches!(promise, Promise::P99Below { .. });
    let is_of_requests = can_recover || matches!(promise, Promise::BackWithin { .. });
    // The checkers of sums, totals and deliveries let a copy of the run finish its work themselves.
    let looks_ahead = matches!(
        promise,
        Promise::StoresAgree
            | Promise::TotalUnchanged
            | Promise::EveryViewCountedOnce
            | Promise::NoRows { .. }
    ) || promise.is_about_delivery()
        || !is_of_requests && run.blueprint().counting().is_some();
    let own = judge(run);
    if run.open_operations() == 0 || looks_ahead || own.is_broken && !can_recover {
        return own;
    }
    let (waiting, later) = (run.waiting(), judge(run.drained()));
    if is_of_requests && !later.is_broken && !survives_failures(promise, run.drained(), waiting.unfinished) {
        return undecided(Unjudged::because(text!(
            "promise.unjudged.waiting",
            count = whole(waiting.unfinished)
        )));
    }
    let is_worse = if is_rate { later.amount < own.amount } else { later.amount > own.amount };
    let counts = match later.verdict() {
        Verdict::Broken if !own.is_broken => true,
        // What a checker of data cannot decide about the copy's later events is not about this run.
        _ if !is_of_requests => false,
        verdict => verdict != own.verdict() || is_worse && run.worse_when_drained().is_some(),
    };
    if !counts {
        return own;
    }
    let said = text!("promise.found.with-waiting", found = later.said, count = whole(waiting.requests));
    PromiseStatus { said, at: later.at.map(|at| at.min(run.world().now())), ..later }
}

/// Whether a promise that a run keeps is sure to hold however `open` further requests end.
fn survives_failures(promise: Promise, run: &ClusterRun, open: u64) -> bool {
    let (percent, counts_rejected) = match promise {
        Promise::Answered { percent } => (percent, false),
        Promise::Available { percent } => (percent, true),
        _ => return open == 0,
    };
    let mut kinds = run.recorder().outcomes_by_kind.iter();
    open == 0
        || kinds.all(|counts| {
            let answers = counts.ok + if counts_rejected { counts.rejected } else { 0 };
            answers as f64 * 100.0 >= percent * (counts.ok + counts.errors() + open) as f64
        })
}
