//! What a cluster's answers were worth: guarantees that it broke, and what became of its acknowledged writes.

use faultline_check::ledger::Ledger;
use faultline_check::sessions::Broken;
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_ledger::Balance;
use faultline_ledger::loss::{Loss, LossCause};
use faultline_session::loss_words;
use serde::Serialize;

/// Operations that broke what a client can rely on from one of its own to the next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SessionsReport {
    /// Reads that did not see what their own client had written.
    pub read_your_writes: u64,
    /// Reads that saw less than an earlier one of the same client.
    pub monotonic_reads: u64,
    /// Writes that stand before an earlier one of the same client.
    pub monotonic_writes: u64,
    /// Writes that stand before what their client had read.
    pub writes_follow_reads: u64,
    /// Reads that saw less than the writer of what their client had read.
    pub causal: u64,
}

/// Acknowledged writes by what became of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LedgerReport {
    pub acknowledged: u64,
    /// What the store has of its row.
    pub kept: u64,
    /// Replaced by a later write.
    pub overwritten: u64,
    /// Beside others that did not know of it.
    pub conflicted: u64,
    /// On their way to their store, or only in a backup.
    pub waiting: u64,
    /// Of rows that have expired by their store's own setting.
    pub expired: u64,
    pub lost: LostReport,
}

/// Lost writes by the rule that lost them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LostReport {
    /// A primary was promoted that did not have them.
    pub failover: u64,
    /// A write that was there before has a later time stamp.
    pub last_write_wins: u64,
    /// A delete that was there before has a later time stamp.
    pub tombstone: u64,
    /// No node that had them has them still.
    pub replicas: u64,
}

/// Acknowledged writes that were lost at one node for one cause, at once or in close succession.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct LossReport {
    /// When the first and the last of them were lost.
    pub at_ms: f64,
    pub until_ms: f64,
    pub node: String,
    pub cause: LossCause,
    pub writes: u64,
    /// The cause in words.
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
