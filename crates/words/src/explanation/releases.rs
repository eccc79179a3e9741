//! Describes the harm that a deploy did.

use super::Names;
use faultline_cluster::causes::{Cause, ReleaseHarm};
use faultline_texts::text;

/// Returns the report identifier of a deploy's harm, and a sentence that names the release.
pub(super) fn describe(names: &Names, cause: &Cause, harm: ReleaseHarm) -> (&'static str, String) {
    let (run, who) = (names.run, names.widest(&cause.nodes));
    let mut rollouts = cause.fault.into_iter().flat_map(|fault| run.rollouts_of(fault));
    let own = rollouts.find(|rollout| rollout.part == run.part_of(cause.root.node));
    let version = own.map_or(2, |rollout| rollout.number);
    match harm {
        ReleaseHarm::NoNodeLeft => {
            ("release_downtime", text!("explanation.why.release-downtime", who, version))
        }
        ReleaseHarm::NoDrain => ("no_draining", text!("explanation.why.no-draining", who, version)),
        ReleaseHarm::ShortDrain => ("short_draining", text!("explanation.why.short-draining", who, version)),
        ReleaseHarm::Errors => ("faulty_release", text!("explanation.why.faulty-release", who, version)),
        ReleaseHarm::Slower => ("slow_release", text!("explanation.why.slow-release", who, version)),
        ReleaseHarm::ColdStart => ("cold_start", text!("explanation.why.cold-start", who, version)),
    }
}
