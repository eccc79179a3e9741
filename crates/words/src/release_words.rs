//! Turns the steps of a deploy into sentences.

use crate::frame::Severity;
use crate::front_words::part_name;
use faultline_cluster::rollout::{CanaryCounts, RolloutEvent};
use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_texts::text;

/// Returns the severity and the sentence for a step in the rollout of a part's version.
pub(crate) fn narrate(
    run: &ClusterRun,
    part: usize,
    version: u16,
    event: RolloutEvent,
) -> (Severity, String) {
    let part = part_name(run, part);
    let written = |counts: CanaryCounts| (whole(counts.errors.into()), whole(counts.requests.into()));
    match event {
        RolloutEvent::Progress { done, nodes } if done == nodes => {
            (Severity::Plain, text!("said.release.complete", part, version))
        }
        RolloutEvent::Progress { done, nodes } => {
            (Severity::Plain, text!("said.release.progress", part, version, done, nodes))
        }
        RolloutEvent::CanaryPassed(CanaryCounts { requests: 0, .. }) => {
            (Severity::Warning, text!("said.release.canary_idle", part, version))
        }
        RolloutEvent::CanaryPassed(counts) => {
            let (errors, requests) = written(counts);
            (Severity::Good, text!("said.release.canary_passed", part, version, errors, requests))
        }
        RolloutEvent::CanaryFailed(counts) => {
            let (errors, requests) = written(counts);
            (Severity::Warning, text!("said.release.canary_failed", part, version, errors, requests))
        }
        RolloutEvent::RolledBack => (Severity::Good, text!("said.release.rolled_back", part, version)),
    }
}
