//! The figures on a cluster's transactions that the page shows.

use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Statistics on a cluster's transactions since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TransactionFigures {
    pub committed: u64,
    pub aborted: u64,
    pub deadlocks: u64,
    pub retries: u64,
    pub lock_waits: u64,
    pub lock_wait_ms_mean: Option<f64>,
    pub anomalies: u64,
    pub repeated_effects: u64,
    /// The change in the sum of the rows that must keep their total, such as account balances. `None` if
    /// there are no such rows.
    pub total_change: Option<i64>,
    /// The lowest value of any row, if it is negative and the rows had initial values.
    pub negative: Option<i32>,
    /// Whether the design has no database, so that nothing isolates its transactions.
    pub lacks_database: bool,
}

impl TransactionFigures {
    /// Collects a cluster's transaction statistics. During the run, the checkers' results come from the
    /// latest periodic audit. `None` without transactions.
    pub fn of(run: &ClusterRun, is_over: bool) -> Option<TransactionFigures> {
        let ledger = run.recorder().transactions.as_ref()?;
        let (counts, audit) = (ledger.counts, if is_over { run.audit() } else { run.last_audit().clone() });
        Some(TransactionFigures {
            committed: counts.committed,
            aborted: counts.aborted,
            deadlocks: counts.deadlocks,
            retries: counts.retries,
            lock_waits: counts.lock_waits,
            lock_wait_ms_mean: (counts.lock_waits > 0)
                .then(|| counts.lock_wait.as_ms_f64() / counts.lock_waits as f64),
            anomalies: audit.anomalies(),
            repeated_effects: audit.repeated_effects,
            total_change: audit.has_total().then_some(audit.total_change),
            negative: ledger
                .lowest
                .map(|(number, _)| number)
                .filter(|number| *number < 0 && run.blueprint().has_initial_rows),
            lacks_database: run.blueprint().design.databases().next().is_none(),
        })
    }

    /// Returns the most severe problem of the transactions, as a short label, a sentence and a remedy. `None`
    /// if there is no problem.
    pub fn wrong(&self) -> Option<(String, String, &'static str)> {
        let isolate = if self.lacks_database {
            text!("ending.next.ring-batch")
        } else {
            text!("ending.next.isolation")
        };
        Some(match (self.total_change.unwrap_or(0), self.repeated_effects, self.negative, self.anomalies) {
            (0, 0, None, 0) => return None,
            (0, 0, None, anomalies) => {
                let count = whole(anomalies);
                (text!("question.anomalies", count), text!("ending.anomalies", count), isolate)
            }
            (0, 0, Some(number), _) => {
                (text!("question.negative", number), text!("ending.negative", number), isolate)
            }
            (0, effects, ..) => {
                let count = whole(effects);
                (
                    text!("question.repeated", count),
                    text!("ending.repeated", count),
                    text!("ending.next.idempotency"),
                )
            }
            (change, .., anomalies) => {
                let (amount, is_missing) = (whole(change.unsigned_abs()), change < 0);
                let next = if anomalies > 0 && self.lacks_database {
                    isolate
                } else if anomalies > 0 && self.committed > 0 {
                    text!("ending.next.total-isolation")
                } else {
                    text!("ending.next.total")
                };
                (text!("question.total", amount, is_missing), text!("ending.total", amount, is_missing), next)
            }
        })
    }
}
