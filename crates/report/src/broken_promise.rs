//! Finds the promise that a finished run broke, and the reason why its requests failed.

use super::promises::{PromiseStatus, applies};
use super::space_time::of_run::Explanation;
use super::space_time::of_turn;
use faultline_cluster::blame::Blamed;
use faultline_cluster::run::ClusterRun;
use faultline_scenario::promise::Promise;
use faultline_session::Session;
use faultline_texts::text;
use faultline_words::frame::{Evidence, Line};
use faultline_words::root_cause_words::describe;

pub struct BrokenPromise {
    pub cluster: usize,
    pub promise: Promise,
    /// A description of the violated guarantee and the measured value, with the root cause if requests waited
    /// or failed.
    pub said: String,
}

/// Returns the selected cluster's index, or all cluster indexes if `only` is `None`.
pub fn clusters(session: &Session, only: Option<usize>) -> impl Iterator<Item = usize> + use<> {
    (0..session.clusters().len()).filter(move |cluster| only.is_none_or(|only| only == *cluster))
}

/// Returns the first guarantee among the scenario's checks that a cluster violated.
pub fn first_broken(session: &Session, only: Option<usize>) -> Option<BrokenPromise> {
    let scenario = session.scenario();
    let checks = &scenario.checks;
    let of_limits = [
        checks
            .lost_acknowledged_writes_max
            .filter(|most| *most == 0)
            .map(|_| Promise::NoAcknowledgedWriteLost),
        checks.latency_ms_p99_max.map(|ms| Promise::P99Below { ms }),
    ];
    let promises: Vec<Promise> = checks.promised().chain(of_limits.into_iter().flatten()).collect();
    clusters(session, only).find_map(|cluster| {
        let run = &session.clusters()[cluster];
        let fitting = promises.iter().filter(|promise| applies(**promise, &run.blueprint().design, scenario));
        let mut statuses =
            fitting.map(|promise| (*promise, PromiseStatus::of(*promise, run, session.script())));
        let (promise, status) = statuses.find(|(_, status)| status.is_broken)?;
        let mut sentence =
            text!("explain.broken", design = run.name(), promise = promise.describe(), found = status.said);
        let blamed: Option<&Blamed> = match promise {
            Promise::P99Below { .. } => run.most_blamed().or(run.blamed().first()),
            _ => run.most_blamed().filter(|_| promise.is_about_answers()),
        };
        if let Some(blamed) = blamed {
            sentence += &cause_sentence(run, blamed).replace("**", "");
        }
        Some(BrokenPromise { cluster, promise, said: sentence })
    })
}

/// Returns a diagram of the first requests that failed for the main root cause, which its sentence names, or `None` if the
/// narration reports no failures.
pub fn look_at_failures(session: &Session, cluster: usize) -> Option<Explanation> {
    let mut told = first_failures(session, cluster)?;
    told.sentence.extend(main_cause(&session.clusters()[cluster]));
    Some(told)
}

/// Like [`look_at_failures`], for a reader who has already been told the cause.
pub fn first_failures(session: &Session, cluster: usize) -> Option<Explanation> {
    let of_failures =
        |line: &&Line| line.cluster == Some(cluster as u8) && line.evidence == Some(Evidence::Failures);
    let since_ns = session.clusters()[cluster].most_blamed().map_or(0, |blamed| blamed.since.0);
    let line = session.narration().filter(of_failures).find(|line| line.at_ns >= since_ns);
    of_turn::look(session, line.or_else(|| session.narration().find(of_failures))?)
}

/// Returns the sentence about the root cause of most failed requests, with a space before it.
pub fn main_cause(run: &ClusterRun) -> Option<String> {
    run.most_blamed().map(|blamed| cause_sentence(run, blamed))
}

fn cause_sentence(run: &ClusterRun, blamed: &Blamed) -> String {
    text!("ending.cause", cause = describe(run, &blamed.cause))
}
