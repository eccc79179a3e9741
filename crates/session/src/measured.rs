//! Runs one cluster to its end and reduces it to a few figures, by which a search for a better design
//! compares candidates.

use crate::run::Session;
use faultline_measure::load::Spare;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_workload::recorded::Recording;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// The key figures of one cluster's finished run. A figure that could not be measured is `None`, never 0.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measured {
    /// The trace hash of this cluster alone, as in its report.
    pub trace_hash: u64,
    pub events: u64,
    pub usd_per_month: f64,
    /// Whether the traffic had any reads, and any writes. If so, a missing latency means that all of them
    /// failed.
    pub has_reads: bool,
    pub has_writes: bool,
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    /// The share of completed operations that succeeded.
    pub success_share: Option<f64>,
    /// The share of successful reads that were stale.
    pub stale_share: Option<f64>,
    pub lost_writes: u64,
    /// Whether a replica or a worker is saturated, so that its lag grows without bound although clients
    /// notice nothing yet.
    pub falls_behind: bool,
    pub spare: Spare,
    /// Statistics on the counting of video views. `None` without a counting service.
    pub views: Option<MeasuredViews>,
}

/// The key metrics of a service that counts video views.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct MeasuredViews {
    /// The p99 delay from a sampled video view until queries include it, in milliseconds. `None` if no
    /// sampled view appeared.
    pub shown_ms_p99: Option<f64>,
    /// Number of video views that are still uncounted long after they were due.
    pub overdue: u64,
    pub counted_twice: u64,
}

/// Runs one cluster of a scenario to its end, and returns its key figures. The other clusters cannot affect
/// it, and are not simulated.
pub fn measure(scenario: Scenario, seed: u64, cluster: usize) -> Result<Measured, ScenarioError> {
    measure_replay(scenario, seed, cluster, None)
}

/// Runs one cluster of a scenario to its end, under recorded traffic if given, and returns its key figures.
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
    // Requests that fail or are slow only after the end of the run count too.
    let answering = run.worse_when_drained().unwrap_or(run);
    let (counts, recorder) = (answering.recorder().counts, answering.recorder());
    let share = |part: u64, whole: u64| (whole > 0).then(|| part as f64 / whole as f64);
    let (reads, writes) = (recorder.reads.summary(), recorder.writes.summary());
    Ok(Measured {
        spare: run.spare(session.now()),
        falls_behind: run.falls_behind(session.now()),
        trace_hash: run.trace_hash(),
        events: run.events(),
        usd_per_month: summary.cost.usd_per_month,
        has_reads: recorder.has_reads,
        has_writes: recorder.has_writes,
        read_ms_p99: (reads.count > 0).then_some(reads.p99_ms),
        write_ms_p99: (writes.count > 0).then_some(writes.p99_ms),
        success_share: share(counts.ok, counts.invoked - answering.open_operations()),
        stale_share: share(summary.stale_reads, summary.read.count),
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
