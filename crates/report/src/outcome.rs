//! A run's full outcome as JSON, for texts that quote it: the report, the problems that occurred, and some
//! time series.
//!
//! ```text
//! {"report": as `--json` prints it,
//!  "story": [{"at_ms", "cluster", "text"}]                       the first warnings and violations, in order
//!  "remedies": [{"lost", "inconsistent", "stale"}]               one per cluster; advice against wrong data, or null
//!  "cures": [[{"effect", "mechanism", "part", "sentence", "changes"}]]   one list per cluster; see `Cure`
//!  "step_ms": 200, "series": [{"errors": [0, 0, 41.5, …], …}]}   one per cluster; null where there is no data
//! ```

use super::run_report::RunReport;
use super::verdict::Check;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::Session;
use faultline_session::frames::{figures, series};
use faultline_words::ending::Remedies;
use faultline_words::explanation::{Cure, Names};
use faultline_words::frame::{Line, SeriesPoint, Severity};
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;

/// Maximum number of narration sentences in a run's outcome.
const STORY_MAX: usize = 40;
/// Maximum number of points in a time series of a run's outcome.
const POINTS_MAX: usize = 100;
/// The time series included in a run's outcome. Downsampling takes the mean of a rate, and the maximum of any
/// other metric.
pub const SERIES: [Series; 9] = [
    Series { name: "throughput", is_rate: true, of: |point| point.throughput },
    Series { name: "goodput", is_rate: true, of: |point| point.goodput },
    Series { name: "errors", is_rate: true, of: |point| point.errors },
    Series { name: "stale_reads", is_rate: true, of: |point| point.stale_reads },
    Series { name: "read_ms_p99", is_rate: false, of: |point| point.read_ms_p99 },
    Series { name: "write_ms_p99", is_rate: false, of: |point| point.write_ms_p99 },
    Series { name: "lag_ms", is_rate: false, of: |point| point.lag_ms },
    Series { name: "log_lag", is_rate: false, of: |point| point.log_lag },
    Series { name: "views_missing", is_rate: false, of: |point| point.views_missing },
];

/// The definition of a time series: its name, and how to read and downsample its values.
pub struct Series {
    pub name: &'static str,
    is_rate: bool,
    of: fn(&SeriesPoint) -> f32,
}

#[derive(Serialize)]
struct Outcome {
    report: RunReport,
    story: Vec<StoryLine>,
    remedies: Vec<Remedies>,
    cures: Vec<Vec<Cure>>,
    step_ms: f64,
    series: Vec<BTreeMap<&'static str, Vec<Option<f32>>>>,
}

/// A narration sentence about a warning or a violation.
#[derive(Serialize)]
struct StoryLine {
    at_ms: f64,
    /// The name of the affected cluster, or `None` if the sentence concerns all clusters.
    cluster: Option<String>,
    text: String,
}

/// Runs a scenario to its end, and returns the outcome as JSON. `seed` overrides the scenario's seed.
pub fn outcome(scenario: Scenario, seed: Option<u64>) -> Result<String, ScenarioError> {
    let mut session = Session::open(scenario, seed, Vec::new(), None)?;
    session.without_checkpoints();
    session.run_until(session.end());
    let is_wrong = |line: &&Line| matches!(line.severity, Severity::Warning | Severity::Violation);
    let story =
        session.narration().filter(is_wrong).take(STORY_MAX).map(|line| story_line(&session, line)).collect();
    let buckets = session.clusters().iter().map(|run| run.buckets().len()).max().unwrap_or(0);
    let group = buckets.div_ceil(POINTS_MAX).max(1);
    let advice = |run| {
        let figures = figures(&session, run);
        (Remedies::of(&figures), Cure::all(run, &figures))
    };
    let (remedies, cures) = session.clusters().iter().map(advice).unzip();
    let outcome = Outcome {
        report: RunReport::of(&session, None, None),
        story,
        remedies,
        cures,
        step_ms: session.bucket().as_ms_f64() * group as f64,
        series: session
            .clusters()
            .iter()
            .map(|run| {
                let points = series(run, session.bucket(), 0);
                SERIES.iter().map(|series| (series.name, series.thinned(&points, group))).collect()
            })
            .collect(),
    };
    Ok(serde_json::to_string(&outcome).expect("it has text keys and plain values only"))
}

/// Runs a scenario to its end, and returns as JSON only what goals need: the `report` without its causes, and what each of
/// its checks has `found`, in words. That spares the second runs, which can take longer than the run itself.
pub fn measurements(scenario: Scenario) -> Result<String, ScenarioError> {
    let mut session = Session::open(scenario, None, Vec::new(), None)?;
    session.without_checkpoints();
    session.run_until(session.end());
    session.forgo_second_runs();
    let mut report = RunReport::of(&session, None, None);
    let found = |check: &Check| {
        let run = session.clusters().iter().find(|run| run.name() == check.cluster);
        run.map(|run| Names::of(run).put_into(check.said())).unwrap_or_default()
    };
    let found = Vec::from_iter(report.checks.iter().map(found));
    for cluster in &mut report.clusters {
        (cluster.explanations, cluster.root_causes) = Default::default();
    }
    Ok(json!({"report": report, "found": found}).to_string())
}

fn story_line(session: &Session, line: &Line) -> StoryLine {
    StoryLine {
        at_ms: line.at_ns as f64 / 1e6,
        cluster: line.cluster.map(|at| session.clusters()[usize::from(at)].name().to_string()),
        text: line.text.clone(),
    }
}

impl Series {
    /// Downsamples the series to one value per `group` points.
    fn thinned(&self, points: &[SeriesPoint], group: usize) -> Vec<Option<f32>> {
        let point = |points: &[SeriesPoint]| {
            let there = points.iter().map(self.of).filter(|value| value.is_finite());
            let value = if self.is_rate {
                Some(there.sum::<f32>() / points.len() as f32)
            } else {
                there.reduce(f32::max)
            };
            value.map(|value| (value * 100.0).round() / 100.0)
        };
        points.chunks(group).map(point).collect()
    }
}
