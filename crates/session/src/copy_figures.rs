//! All derived copies of a design together, as the page shows them.

use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_scenario::kind::Kind;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CopyFigures {
    pub missing: u64,
    pub waiting: u64,
    /// Second effects at providers.
    pub effects_twice: u64,
    /// The writes that had these.
    pub repeated: u64,
    /// Writes that took effect in a copy, and that the source of truth has lost.
    pub orphaned: u64,
    pub conflicts: u64,
    /// Of the slowest copy.
    pub age_ms_p99: Option<f64>,
}

impl CopyFigures {
    /// While a run goes on, what is missing is as old as the last audit.
    pub(super) fn of(run: &ClusterRun) -> Option<CopyFigures> {
        let copies = run.copies();
        let providers =
            || copies.iter().filter(|copy| run.blueprint().design.kind_of(copy.part) == Kind::ThirdParty);
        (!copies.is_empty()).then(|| CopyFigures {
            missing: copies.iter().map(|copy| copy.missing).sum(),
            waiting: copies.iter().map(|copy| copy.waiting).sum(),
            effects_twice: providers().map(|copy| copy.twice).sum(),
            repeated: providers().map(|copy| copy.repeated).sum(),
            orphaned: copies.iter().map(|copy| copy.orphaned).sum(),
            conflicts: run.conflicts(),
            age_ms_p99: copies.iter().filter_map(|copy| copy.age_ms_p99).reduce(f64::max),
        })
    }

    /// The gravest that is wrong: in a few words, as a sentence, and what helps.
    pub fn wrong(&self) -> Option<(String, String, &'static str)> {
        Some(match *self {
            CopyFigures { repeated: count @ 1.., effects_twice, .. } => {
                let count = whole(count);
                (
                    text!("copies.twice", count),
                    text!("copies.twice.ending", count, extra = whole(effects_twice)),
                    text!("copies.twice.remedy"),
                )
            }
            CopyFigures { conflicts: count @ 1.., .. } => {
                let count = whole(count);
                (
                    text!("copies.conflicts", count),
                    text!("copies.conflicts.ending", count),
                    text!("copies.conflicts.remedy"),
                )
            }
            CopyFigures { orphaned: count @ 1.., .. } => {
                let count = whole(count);
                (
                    text!("copies.orphaned", count),
                    text!("copies.orphaned.ending", count),
                    text!("copies.orphaned.remedy"),
                )
            }
            CopyFigures { missing: count @ 1.., .. } => {
                let count = whole(count);
                (
                    text!("copies.missing", count),
                    text!("copies.missing.ending", count),
                    text!("copies.missing.remedy"),
                )
            }
            _ => return None,
        })
    }
}
