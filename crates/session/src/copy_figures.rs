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
    pub conflicts: u64,
    /// Of the slowest copy.
    pub age_ms_p99: Option<f64>,
}

impl CopyFigures {
    /// While a run goes on, what is missing is as old as the last audit.
    pub(super) fn of(run: &ClusterRun, is_over: bool) -> Option<CopyFigures> {
        let copies = &run.recorder().copies.as_ref()?.copies;
        let (missing, waiting) = match is_over {
            true => {
                run.copies().iter().fold((0, 0), |sum, copy| (sum.0 + copy.missing, sum.1 + copy.waiting))
            }
            false => copies
                .iter()
                .fold((0, 0), |sum, copy| (sum.0 + copy.missing, sum.1 + copy.owed().len() as u64)),
        };
        let providers =
            copies.iter().filter(|copy| run.blueprint().design.kind_of(copy.part) == Kind::ThirdParty);
        Some(CopyFigures {
            missing,
            waiting,
            effects_twice: providers.map(|copy| copy.twice).sum(),
            conflicts: run.conflicts(),
            age_ms_p99: copies.iter().filter_map(|copy| copy.ages.quantile_ms(0.99)).reduce(f64::max),
        })
    }

    /// The gravest that is wrong: in a few words, as a sentence, and what helps.
    pub fn wrong(&self) -> Option<(String, String, &'static str)> {
        Some(match *self {
            CopyFigures { effects_twice: count @ 1.., .. } => {
                let count = whole(count);
                (
                    text!("copies.twice", count),
                    text!("copies.twice.ending", count),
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
