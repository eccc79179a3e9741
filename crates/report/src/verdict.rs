//! Evaluates a scenario's limits and promises against a run.

use super::bound::Bound;
use super::coverage::Unjudged;
use super::promises::{PromiseStatus, checked, without_answers};
use super::run_report::{ClusterReport, Operations};
use faultline_cluster::run::ClusterRun;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::ChecksSection;
use faultline_session::Session;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The outcome of a check or a search. Greater is worse, so the verdict of several is their maximum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// Every relevant operation was checked, and none violated the guarantee.
    Kept,
    /// No checked operation violated the guarantee, but some relevant operations were not checked.
    Undecided,
    Broken,
}

impl Verdict {
    pub fn of(is_broken: bool, is_decided: bool) -> Verdict {
        match (is_broken, is_decided) {
            (true, _) => Verdict::Broken,
            (false, false) => Verdict::Undecided,
            (false, true) => Verdict::Kept,
        }
    }
}

/// The result of checking one of the scenario's limits or guarantees in one cluster.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Check {
    pub cluster: String,
    /// The check's name in the scenario file.
    pub check: &'static str,
    pub limit: f64,
    /// The measured value, or `None` if the run has none. For an undecided limit on lost writes or stale
    /// reads, a lower bound.
    pub found: Option<f64>,
    /// Whether the verdict is [`Verdict::Kept`].
    pub kept: bool,
    pub verdict: Verdict,
    /// For an inconclusive check, the ids of the components whose operations were not examined.
    pub parts: Vec<String>,
    /// Why the check is undecided, or why it passes without a measurement.
    pub reason: Option<String>,
    /// For a broken rule, what the requests that broke it did, each line with its time in ms.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub story: Vec<(f64, String)>,
    /// The guarantee being checked, and a description of the measurement.
    #[serde(skip)]
    measurement: Option<(Promise, String)>,
}

impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Check { cluster, check, limit, found, kept, verdict, reason, measurement, .. } = self;
        let name = measurement.as_ref().map_or(check.to_string(), |(promise, _)| promise.to_string());
        f.write_str(&match (reason, measurement) {
            (Some(reason), _) if *verdict == Verdict::Undecided => {
                text!("report.check.undecided", cluster, check = name, reason)
            }
            (Some(found), _) | (None, Some((_, found))) => {
                text!("report.check.promise", cluster, promise = name, found, is_kept = kept)
            }
            (None, None) => {
                text!(
                    "report.check",
                    cluster,
                    check,
                    limit,
                    found = found.unwrap_or_default(),
                    is_kept = kept
                )
            }
        })?;
        self.story.iter().try_for_each(|(ms, line)| write!(f, "\n{:>10.4} s  {line}", ms / 1e3))
    }
}

impl Check {
    /// Returns what a promise's check has found, or why a check is undecided. Empty for a decided limit.
    pub fn said(&self) -> &str {
        self.reason
            .as_deref()
            .or(self.measurement.as_ref().map(|(_, said)| said.as_str()))
            .unwrap_or_default()
    }

    fn new(cluster: &ClusterReport, check: &'static str, limit: f64, verdict: Verdict) -> Check {
        Check {
            cluster: cluster.name.clone(),
            check,
            limit,
            found: None,
            kept: verdict == Verdict::Kept,
            verdict,
            parts: Vec::new(),
            reason: None,
            story: Vec::new(),
            measurement: None,
        }
    }

    /// Creates the result of a check that measured nothing, because it was inconclusive or applied to no
    /// operation.
    fn unmeasured(cluster: &ClusterReport, check: &'static str, limit: f64, status: PromiseStatus) -> Check {
        let check = Check::new(cluster, check, limit, status.verdict());
        Check { parts: status.unjudged_parts, reason: Some(status.said), ..check }
    }
}

/// Checks every limit and guarantee of the scenario in every cluster.
pub fn judge(session: &Session, clusters: &[ClusterReport]) -> Vec<Check> {
    let checks = &session.scenario().checks;
    let mut judged = Vec::new();
    for (cluster, run) in clusters.iter().zip(session.clusters()) {
        judged.extend(judge_limits(checks, cluster, run));
        for promise in checks.promised() {
            let (status, is_measured) = checked(promise, run, session.scenario(), session.script());
            let (name, limit) = (promise.name(), promise.limit().map_or(0.0, |(limit, _)| limit));
            let measurement = Some((promise, status.said.clone()));
            let check = if is_measured && status.is_decided {
                Check { found: Some(status.amount), ..Check::new(cluster, name, limit, status.verdict()) }
            } else {
                Check::unmeasured(cluster, name, limit, status)
            };
            let story = match promise {
                Promise::NoRows { query } if check.verdict == Verdict::Broken => {
                    crate::rules::story(run, query).1
                }
                _ => Vec::new(),
            };
            judged.push(Check { story, measurement, ..check });
        }
    }
    judged
}

fn judge_limits(checks: &ChecksSection, cluster: &ClusterReport, run: &ClusterRun) -> Vec<Check> {
    let count = |most: Option<u64>| most.map(|most| Bound::AtMost(most as f64));
    let lost = cluster.lost_acknowledged_writes as f64;
    let stale = cluster.stale_reads as f64;
    let measure = |run: &ClusterRun| {
        let recorder = run.recorder();
        let p99s = [&recorder.reads, &recorder.writes].map(|kind| kind.quantile_ms(0.99));
        [p99s.into_iter().flatten().reduce(f64::max), success_share(&Operations::of(run))]
    };
    let bounds = [checks.latency_ms_p99_max.map(Bound::AtMost), checks.success_share_min.map(Bound::AtLeast)];
    // The requests that still wait count if they change a verdict or the picture.
    let verdicts = |run| {
        [0, 1]
            .map(|place| bounds[place].zip(measure(run)[place]).map(|(bound, found)| bound.is_met_by(found)))
    };
    let counts_waiting = bounds.iter().any(Option::is_some)
        && (run.worse_when_drained().is_some() || verdicts(run.drained()) != verdicts(run));
    let [latency, success] = measure(if counts_waiting { run.drained() } else { run });
    [
        ("lost_acknowledged_writes_max", count(checks.lost_acknowledged_writes_max), Some(lost)),
        ("stale_reads_max", count(checks.stale_reads_max), Some(stale)),
        ("latency_ms_p99_max", bounds[0], latency),
        ("success_share_min", bounds[1], success),
    ]
    .into_iter()
    .filter_map(|(name, bound, found)| {
        let bound = bound?;
        let Some(found) = found else {
            return Some(Check::unmeasured(cluster, name, bound.limit(), without_answers(run)));
        };
        let is_broken = !bound.is_met_by(found);
        let unfinished = if matches!(name, "latency_ms_p99_max" | "success_share_min") {
            run.waiting().unfinished
        } else {
            0
        };
        let open = (unfinished > 0)
            .then(|| Unjudged::because(text!("promise.unjudged.waiting", count = unfinished)));
        let unjudged =
            cluster.unjudged.get(name.trim_end_matches("_max")).or(open.as_ref()).filter(|_| !is_broken);
        Some(Check {
            found: Some(found),
            parts: unjudged.map_or(Vec::new(), |unjudged| unjudged.parts.clone()),
            reason: unjudged.map(|unjudged| unjudged.reason.clone()),
            ..Check::new(cluster, name, bound.limit(), Verdict::of(is_broken, unjudged.is_none()))
        })
    })
    .collect()
}

/// Returns the fraction of finished operations that succeeded. Operations still in flight at the end are
/// excluded.
fn success_share(operations: &Operations) -> Option<f64> {
    let ended = operations.invoked - operations.under_way;
    (ended > 0).then(|| operations.ok as f64 / ended as f64)
}
