//! The report section for a cluster's transactions.

use faultline_check::dependencies::{Findings, Pattern};
use faultline_cluster::run::ClusterRun;
use faultline_words::transaction_words::{anomaly_name, describe_cycle, is_phantom};
use faultline_workload::operation::{Cause, Number};
use serde::Serialize;

/// The transaction metrics of one cluster. Each attempt counts separately.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct TransactionsReport {
    pub committed: u64,
    pub aborted: u64,
    pub unknown: u64,
    /// Number of transactions aborted by a deadlock.
    pub deadlocks: u64,
    pub serialization_failures: u64,
    /// Number of transaction retries.
    pub retries: u64,
    /// Number of statements that waited for a lock, with the total and the longest wait.
    pub lock_waits: u64,
    pub lock_wait_ms: f64,
    pub lock_wait_ms_max: f64,
    /// Number of prepared participants that asked for the commit decision or waited over a second for it, and
    /// the longest such wait.
    pub in_doubt: u64,
    pub in_doubt_ms_max: f64,
    /// Number of requests that reported a commit on only some of their shards.
    pub partial_commits: u64,
    pub compensations: u64,
    pub compensations_failed: u64,
    /// Number of sagas left half done at the end, because their service is down.
    pub sagas_stranded: u64,
    /// Number of times that a write took effect again after the first time.
    pub repeated_effects: u64,
    /// The lowest value that any row was given.
    pub lowest_value: Option<Number>,
    /// The initial sum of the rows whose total must stay constant, and its change. `None` if there are no
    /// such rows.
    pub total_at_start: Option<i64>,
    pub total_change: Option<i64>,
    pub anomalies: AnomalyCounts,
    /// The smallest example of each kind of anomaly, most severe first.
    pub cycles: Vec<CycleReport>,
}

/// A lower bound on the number of transactions involved in each type of anomaly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct AnomalyCounts {
    pub all: u64,
    pub dirty_read: u64,
    pub non_repeatable_read: u64,
    pub phantom: u64,
    pub lost_update: u64,
    pub read_skew: u64,
    pub write_skew: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct CycleReport {
    /// The anomaly's textbook name, and its name in Elle.
    pub anomaly: &'static str,
    pub class: &'static str,
    pub count: u64,
    /// The dependency cycle as text, such as `T1 ─rw(stock/3)→ T2 ─ww(stock/3)→ T1`.
    pub cycle: String,
}

impl TransactionsReport {
    /// Builds the transaction report, or returns `None` for a run without transactions.
    pub fn of(run: &ClusterRun) -> Option<TransactionsReport> {
        let (ledger, audit) = (run.recorder().transactions.as_ref()?, run.audit());
        let counts = ledger.counts;
        let cycles = audit.findings.anomalies.iter().map(|anomaly| CycleReport {
            anomaly: anomaly_name(run, anomaly),
            class: anomaly.kind.name(),
            count: anomaly.count,
            cycle: describe_cycle(run, anomaly),
        });
        Some(TransactionsReport {
            committed: counts.committed,
            aborted: counts.aborted,
            unknown: counts.unknown,
            deadlocks: counts.deadlocks,
            serialization_failures: counts.serialization_failures,
            retries: counts.retries,
            lock_waits: counts.lock_waits,
            lock_wait_ms: counts.lock_wait.as_ms_f64(),
            lock_wait_ms_max: counts.lock_wait_max.as_ms_f64(),
            in_doubt: counts.in_doubt,
            in_doubt_ms_max: counts.in_doubt_max.max(run.longest_in_doubt()).as_ms_f64(),
            partial_commits: run.recorder().causes_so_far()[Cause::PartialCommit as usize],
            compensations: counts.compensations,
            compensations_failed: counts.compensations_failed,
            sagas_stranded: run.stranded_sagas(),
            repeated_effects: audit.repeated_effects,
            lowest_value: ledger.lowest.map(|(number, _)| number),
            total_at_start: audit.has_total().then_some(audit.total_at_start),
            total_change: audit.has_total().then_some(audit.total_change),
            anomalies: AnomalyCounts::of(run, &audit.findings),
            cycles: cycles.collect(),
        })
    }
}

impl AnomalyCounts {
    fn of(run: &ClusterRun, findings: &Findings) -> AnomalyCounts {
        let mut counts = AnomalyCounts::default();
        for anomaly in &findings.anomalies {
            counts.all += anomaly.count;
            *match anomaly.pattern {
                Pattern::DirtyRead | Pattern::IntermediateRead => &mut counts.dirty_read,
                _ if is_phantom(run, anomaly) => &mut counts.phantom,
                Pattern::NonRepeatableRead => &mut counts.non_repeatable_read,
                Pattern::LostUpdate => &mut counts.lost_update,
                Pattern::ReadSkew => &mut counts.read_skew,
                Pattern::WriteSkew => &mut counts.write_skew,
                _ => continue,
            } += anomaly.count;
        }
        counts
    }
}
