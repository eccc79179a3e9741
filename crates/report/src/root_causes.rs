//! Why requests failed, as a report has it.

use faultline_cluster::blame::Blamed;
use faultline_cluster::run::ClusterRun;
use faultline_session::root_cause_words::{advice, describe};
use serde::Serialize;

/// A node at which the waiting of failed requests ended.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RootCauseReport {
    pub node: String,
    /// `dead`, `killed`, `cut_off`, `full` …
    pub trouble: &'static str,
    /// When it was first and last seen.
    pub since_ms: f64,
    pub until_ms: f64,
    /// Requests that failed or got no answer because of it.
    pub failures: u64,
    pub sentence: String,
    /// One change that fits the cause and the design.
    pub advice: String,
}

/// Those that have cost a request.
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
