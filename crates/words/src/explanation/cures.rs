//! The major causes of a run's harm and their candidate fixes, in a serializable form that a worker can send.

use super::{Names, causes, effect_name, mechanisms};
use crate::frame::Figures;
use faultline_cluster::causes::{Cause, Effect};
use faultline_cluster::run::ClusterRun;
use faultline_fixes::{Change, against};
use serde::{Deserialize, Serialize};

/// No fixes are proposed for a cause that accounts for less than this fraction of its effect.
const MINOR: f64 = 0.1;

/// One cause of harm, and the design changes that can fix it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cure {
    /// The effect's name in reports, such as `lost_writes`.
    pub effect: String,
    /// The mechanism's name in reports, such as `split_brain`.
    pub mechanism: String,
    /// The key of the part that contains the cause's root node.
    pub part: String,
    /// That part's kind, such as `third_party`.
    pub kind: String,
    /// A human-readable description of the mechanism. `**` marks emphasis.
    pub sentence: String,
    /// The candidate fixes, the most direct first.
    pub changes: Vec<Change>,
}

impl Cure {
    /// Returns the major causes of all harm in a run so far, with their fixes, ordered by severity of effect
    /// and then by size.
    pub fn all(run: &ClusterRun, figures: &Figures) -> Vec<Cure> {
        let names = Names::of(run);
        let cure = |cause: &Cause| {
            let (mechanism, sentence) = mechanisms::describe(&names, cause);
            Cure {
                effect: effect_name(cause.effect).to_string(),
                mechanism: mechanism.to_string(),
                part: run.blueprint().design.parts[run.part_of(cause.root.node)].key.clone(),
                kind: run.blueprint().design.kind_of(run.part_of(cause.root.node)).name().to_string(),
                sentence,
                changes: against(run, cause),
            }
        };
        major_causes(run, figures).iter().map(cure).collect()
    }

    /// Whether the cause's effect satisfies the predicate `is_wanted`.
    pub fn has_effect(&self, is_wanted: impl Fn(Effect) -> bool) -> bool {
        use Effect::{Backlog, Failures, LostWrites, Slowness, StaleReads, WrongData};
        let all = [LostWrites, WrongData, StaleReads, Failures, Slowness, Backlog];
        all.into_iter().any(|effect| effect_name(effect) == self.effect && is_wanted(effect))
    }
}

/// Returns the causes that are large enough to be worth fixing, ordered by severity of effect and then by
/// size.
pub fn major_causes(run: &ClusterRun, figures: &Figures) -> Vec<Cause> {
    let mut all = causes(run, figures);
    all.sort_by_key(|cause| (cause.effect, std::cmp::Reverse(cause.count)));
    let is_major = |cause: &&Cause| {
        let total: u64 =
            all.iter().filter(|other| other.effect == cause.effect).map(|other| other.count).sum();
        cause.count as f64 >= MINOR * total as f64
    };
    all.iter().filter(is_major).cloned().collect()
}
