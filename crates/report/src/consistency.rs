//! The report's list of lost writes.

use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_ledger::loss::{Loss, LossCause};
use faultline_words::loss_words;
use serde::Serialize;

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
