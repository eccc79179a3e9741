//! The report sections on consistency and durability: violated session guarantees, and the outcomes of
//! acknowledged writes.

use faultline_check::ledger::Ledger;
use faultline_check::sessions::Broken;
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_ledger::Balance;
use faultline_ledger::loss::{Loss, LossCause};
use faultline_session::loss_words;
use serde::Serialize;

/// Counts of operations that violated each session guarantee.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SessionsReport {
    /// Number of reads that missed their own client's write.
    pub read_your_writes: u64,
    /// Number of reads that returned an older version than an earlier read by the same client.
    pub monotonic_reads: u64,
    /// Number of writes that were ordered before an earlier write by the same client.
    pub monotonic_writes: u64,
    /// Number of writes that were ordered before a version which their client had already read.
    pub writes_follow_reads: u64,
    /// Number of reads that missed a causal dependency of a write which their client had already read.
    pub causal: u64,
}

/// Counts of acknowledged writes by final outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LedgerReport {
    pub acknowledged: u64,
    /// Number of writes that are the current value of their row.
    pub kept: u64,
    /// Number of writes replaced by a later write.
    pub overwritten: u64,
    /// Number of writes that conflict with a concurrent write.
    pub conflicted: u64,
    /// Number of writes still in transit to their store, or held only in a backup.
    pub waiting: u64,
    /// Number of writes whose rows expired under the store's own setting.
    pub expired: u64,
    pub lost: LostReport,
}

/// Counts of lost writes by cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LostReport {
    /// Number of writes lost because a promoted primary lacked them.
    pub failover: u64,
    /// Number of writes lost because an earlier write had a higher timestamp.
    pub last_write_wins: u64,
    /// Number of writes lost because an earlier delete had a higher timestamp.
    pub tombstone: u64,
    /// Number of writes lost because every replica that held them lost them.
    pub replicas: u64,
}

/// Acknowledged writes that were lost at one node for one cause, at once or in close succession.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LossReport {
    /// The times of the first and the last loss in the group, in ms.
    pub at_ms: f64,
    pub until_ms: f64,
    pub node: String,
    pub cause: LossCause,
    pub writes: u64,
    /// A human-readable description of why the writes were lost.
    pub why: String,
}

impl LossReport {
    pub fn all_of(run: &ClusterRun) -> Vec<LossReport> {
        let report = |loss: &Loss| LossReport {
            at_ms: loss.at.since(SimTime::ZERO).as_ms_f64(),
            until_ms: loss.until.since(SimTime::ZERO).as_ms_f64(),
            node: run.world().body(loss.node).name().to_string(),
            cause: loss.cause,
            writes: loss.writes,
            why: loss_words::describe(run, loss, loss.writes).replace("**", ""),
        };
        let mut losses: Vec<LossReport> = run.losses().iter().map(report).collect();
        losses.sort_by(|one, other| one.at_ms.total_cmp(&other.at_ms));
        losses
    }
}

impl SessionsReport {
    pub fn of(run: &ClusterRun) -> SessionsReport {
        let Broken { read_your_writes, monotonic_reads, monotonic_writes, writes_follow_reads, causal } =
            run.recorder().sessions.broken;
        SessionsReport { read_your_writes, monotonic_reads, monotonic_writes, writes_follow_reads, causal }
    }
}

impl LedgerReport {
    pub fn of(run: &ClusterRun) -> Option<LedgerReport> {
        let Ledger { acknowledged, kept, overwritten, conflicted, lost } = run.ledger()?;
        let Balance { waiting, expired, .. } = run.balance()?;
        let lost = LostReport {
            failover: lost.failover,
            last_write_wins: lost.last_write_wins,
            tombstone: lost.tombstone,
            replicas: lost.replicas,
        };
        Some(LedgerReport { acknowledged, kept, overwritten, conflicted, waiting, expired, lost })
    }
}
