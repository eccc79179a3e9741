//! Figures for the page, summed over all derived copies of a design.

use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_scenario::design::{Content, Part};
use faultline_scenario::kind::Kind;
use faultline_scenario::schema::Redelivery;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CopyFigures {
    pub missing: u64,
    pub waiting: u64,
    /// Number of duplicate side effects at third-party providers.
    pub effects_twice: u64,
    /// Number of writes that had duplicate side effects at providers.
    pub repeated: u64,
    /// Writes that took effect in a copy, and that the source of truth has lost.
    pub orphaned: u64,
    pub conflicts: u64,
    /// Number of rows whose value in a copy differs from the source of truth. Zero until the run is over.
    #[serde(default)]
    pub diverged_rows: u64,
    /// Whether the median delay until a write takes effect at a third-party provider exceeds a queue's
    /// visibility timeout.
    #[serde(default)]
    pub outlasts_visibility: bool,
    /// Whether only gateways lack writes, which are then messages that nobody has pushed.
    #[serde(default)]
    pub lacks_only_messages: bool,
    /// The p99 replication delay of the slowest derived copy, in milliseconds.
    pub age_ms_p99: Option<f64>,
}

impl CopyFigures {
    pub fn of(run: &ClusterRun, is_over: bool) -> Option<CopyFigures> {
        let copies = run.copies();
        let providers =
            || copies.iter().filter(|copy| run.blueprint().design.kind_of(copy.part) == Kind::ThirdParty);
        let outlasts = |part: &Part| {
            let Content::Queue(queue) = &part.content else { return false };
            queue.redelivery == Redelivery::VisibilityTimeout
                && providers().any(|copy| copy.age_ms_p50 > Some(queue.visibility_ms))
        };
        (!copies.is_empty()).then(|| CopyFigures {
            missing: copies.iter().map(|copy| copy.missing).sum(),
            waiting: copies.iter().map(|copy| copy.waiting).sum(),
            effects_twice: providers().map(|copy| copy.twice).sum(),
            repeated: providers().map(|copy| copy.repeated).sum(),
            orphaned: copies.iter().map(|copy| copy.orphaned).sum(),
            conflicts: run.conflicts(),
            diverged_rows: is_over.then(|| run.diverged_rows()).flatten().unwrap_or(0),
            lacks_only_messages: copies
                .iter()
                .all(|copy| copy.missing == 0 || run.blueprint().design.kind_of(copy.part) == Kind::Gateway),
            outlasts_visibility: run.blueprint().design.parts.iter().any(outlasts),
            age_ms_p99: copies.iter().filter_map(|copy| copy.age_ms_p99).reduce(f64::max),
        })
    }

    /// Returns the most severe problem of the derived copies, as a short label, a sentence and a remedy.
    /// `None` if there is no problem.
    pub fn wrong(&self) -> Option<(String, String, &'static str)> {
        self.all_wrong().next()
    }

    /// Returns every problem of the derived copies, most severe first, each as a short label, a sentence and
    /// a remedy.
    pub(super) fn all_wrong(&self) -> impl Iterator<Item = (String, String, &'static str)> {
        let shown = |count: u64| (count > 0).then(|| whole(count));
        let repeated = shown(self.repeated).map(|count| {
            let sentence = text!("copies.twice.ending", count, extra = whole(self.effects_twice));
            let remedy = if self.outlasts_visibility {
                text!("copies.twice.visibility")
            } else {
                text!("copies.twice.remedy")
            };
            (text!("copies.twice", count), sentence, remedy)
        });
        let conflicts = shown(self.conflicts).map(|count| {
            (
                text!("copies.conflicts", count),
                text!("copies.conflicts.ending", count),
                text!("copies.conflicts.remedy"),
            )
        });
        let orphaned = shown(self.orphaned).map(|count| {
            (
                text!("copies.orphaned", count),
                text!("copies.orphaned.ending", count),
                text!("copies.orphaned.remedy"),
            )
        });
        let missing = shown(self.missing).map(|count| {
            let remedy = text!("copies.missing.remedy");
            if self.lacks_only_messages {
                (text!("copies.unpushed", count), text!("copies.unpushed.ending", count), remedy)
            } else {
                (text!("copies.missing", count), text!("copies.missing.ending", count), remedy)
            }
        });
        // Rows also differ as a consequence of each of these.
        let is_explained = self.conflicts + self.orphaned + self.missing > 0;
        let diverged = shown(self.diverged_rows).filter(|_| !is_explained).map(|count| {
            (
                text!("copies.diverged", count),
                text!("copies.diverged.ending", count),
                text!("copies.diverged.remedy"),
            )
        });
        [repeated, conflicts, orphaned, missing, diverged].into_iter().flatten()
    }
}
