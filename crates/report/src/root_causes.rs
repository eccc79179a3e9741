//! The report section on the root causes of failed requests.

use faultline_cluster::blame::Blamed;
use faultline_cluster::run::ClusterRun;
use faultline_session::root_cause_words::{advice, describe};
use serde::Serialize;

/// A root cause of failed requests: the node at the end of their wait chain.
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
    let report = |blamed: &Blamed| RootCauseReport {
        node: run.world().body(blamed.cause.node).name().to_string(),
        trouble: blamed.cause.trouble.name(),
        since_ms: blamed.since.as_ms_f64(),
        until_ms: blamed.until.as_ms_f64(),
        failures: blamed.failures,
        sentence: describe(run, &blamed.cause).replace("**", ""),
        advice: advice(run, &blamed.cause).replace("**", ""),
    };
    run.blamed().iter().filter(|blamed| blamed.failures > 0).map(report).collect()
}
