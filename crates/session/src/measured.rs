//! One cluster of one run, to its end, in a few figures: what a search for a better design judges by.

use super::run::Session;
use faultline_measure::load::Spare;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_workload::recorded::Recording;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// What came of a cluster. What there was none of is none, never 0.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measured {
    /// Of this cluster alone, as in its report.
    pub trace_hash: u64,
    pub events: u64,
    pub usd_per_month: f64,
    /// Whether its traffic has any reads, and any writes: without a latency, all of them failed.
    pub has_reads: bool,
    pub has_writes: bool,
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    /// Of the operations that ended: those that succeeded.
    pub success_share: Option<f64>,
    /// Stale reads for each read that succeeded.
    pub stale_share: Option<f64>,
    pub lost_writes: u64,
    /// Whether a replica or a worker works without a pause: clients notice nothing yet, and its lag grows for ever.
    pub falls_behind: bool,
    pub spare: Spare,
    /// Of a counting service; none without one.
    pub views: Option<MeasuredViews>,
}

/// What came of the views of a counting service.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct MeasuredViews {
    /// From when a view happened to when a reader shows it, of those that are followed; none if none was shown.
    pub shown_ms_p99: Option<f64>,
    /// Not counted, long after they should have been.
    pub overdue: u64,
    pub counted_twice: u64,
}

/// Runs a scenario for the sake of one of its clusters; the others, which change nothing of it, are left out.
pub fn measure(scenario: Scenario, seed: u64, cluster: usize) -> Result<Measured, ScenarioError> {
    measure_replay(scenario, seed, cluster, None)
}

/// The same, under recorded traffic if there is some.
pub fn measure_replay(
    scenario: Scenario,
    seed: u64,
    cluster: usize,
    recording: Option<Rc<Recording>>,
) -> Result<Measured, ScenarioError> {
    let mut session = Session::open(scenario, Some(seed), Vec::new(), recording)?;
    session.without_checkpoints();
    session.keep_only(cluster);
    session.run_until(session.end());
    let run = &session.clusters()[0];
    let summary = run.summary(session.now());
    let ended = summary.invoked - run.open_operations();
    let share = |part: u64, whole: u64| (whole > 0).then(|| part as f64 / whole as f64);
    let (reads, writes) = (summary.read, summary.write);
    Ok(Measured {
        spare: run.spare(session.now()),
        falls_behind: run.falls_behind(session.now()),
        trace_hash: run.trace_hash(),
        events: run.events(),
        usd_per_month: summary.cost.usd_per_month,
        has_reads: run.recorder().has_reads,
        has_writes: run.recorder().has_writes,
        read_ms_p99: (reads.count > 0).then_some(reads.p99_ms),
        write_ms_p99: (writes.count > 0).then_some(writes.p99_ms),
        success_share: share(summary.ok, ended),
        stale_share: share(summary.stale_reads, reads.count),
        lost_writes: summary.lost_acknowledged_writes,
        views: run.compared_views().zip(run.recorder().service.as_ref()).map(|(compared, service)| {
            let shown = service.summary().shown;
            MeasuredViews {
                shown_ms_p99: (shown.count > 0).then_some(shown.p99_ms),
                overdue: compared.overdue,
                counted_twice: compared.excess,
            }
        }),
    })
}
