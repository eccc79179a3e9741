//! The report section on the root causes of failed requests.

use faultline_cluster::causes::{Cause, Effect};
use faultline_cluster::run::ClusterRun;
use faultline_words::advice::against_failures;
use faultline_words::explanation::{Names, sentence};
use serde::Serialize;

/// A root cause of failed requests: the node at which their critical path ends. It is a view of a cause of the
/// run's explanations.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RootCauseReport {
    pub node: String,
    /// The node's problem, such as `dead`, `killed`, `cut_off` or `full`.
    pub trouble: &'static str,
    /// The times at which the root cause was first and last observed, in ms.
    pub since_ms: f64,
    pub until_ms: f64,
    /// Number of requests that failed or got no answer because of this root cause.
    pub failures: u64,
    pub sentence: String,
    /// A suggested design change that addresses the root cause.
    pub advice: String,
}

/// Returns a run's root causes that made at least one request fail.
pub fn root_causes(run: &ClusterRun) -> Vec<RootCauseReport> {
    let names = Names::of(run);
    let report = |cause: &Cause| RootCauseReport {
        node: run.world().body(cause.root.node).name().to_string(),
        trouble: cause.root.trouble.name(),
        since_ms: cause.first.as_ms_f64(),
        until_ms: cause.last.as_ms_f64(),
        failures: cause.count,
        sentence: sentence(&names, cause).replace("**", ""),
        advice: names.put_into(&against_failures(run, &cause.root)).replace("**", ""),
    };
    run.causes().iter().filter(|cause| cause.effect == Effect::Failures).map(report).collect()
}
