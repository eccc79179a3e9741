//! The page's figures and sentences on views that a counting service has lost, has not counted in time, or
//! has counted twice.

use crate::frame::Severity;
use crate::naming::name;
use crate::story::Topic;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::view_counts::{Obstacle, ViewFinding};
use faultline_measure::written::whole;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// The counts of lost, waiting and twice counted video views ([`ViewOutcome`]), with an explanation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ViewFigures {
    pub lost: u64,
    /// Number of further video views that may or may not be lost.
    #[serde(default)]
    pub maybe_lost: u64,
    /// Number of lost writes to the design's ordinary rows, which are not aggregated.
    #[serde(default)]
    pub lost_rows: u64,
    /// Number of video views that should have been counted by now, and are still in the log or a worker.
    pub waiting: u64,
    pub counted_twice: u64,
    /// Whether it is unknown how many video views are lost.
    pub is_undecided: bool,
    /// A sentence on what delays the overdue video views. Empty if none is waiting.
    pub waits_for: String,
}

impl ViewFigures {
    /// Collects the statistics on video views: from the latest audit, or exact if the run is over. `None`
    /// without a counting service.
    pub fn of(run: &ClusterRun, is_over: bool) -> Option<ViewFigures> {
        let outcome = if is_over { run.view_outcome() } else { run.audited_views(run.world().now()) }?;
        Some(ViewFigures {
            lost: outcome.lost,
            maybe_lost: outcome.maybe_lost,
            lost_rows: run.lost_acknowledged_writes(),
            waiting: outcome.waiting,
            counted_twice: outcome.counted_twice,
            is_undecided: outcome.is_undecided,
            waits_for: outcome.obstacle.map(|obstacle| waits_for(run, obstacle)).unwrap_or_default(),
        })
    }

    /// Returns a short label for the worst problem in the counting of video views other than a loss, and
    /// sentences for all problems. `None` without such a problem.
    pub fn wrong(&self) -> Option<(String, String, &'static str)> {
        let words = match (self.counted_twice, self.waiting) {
            (0, 0) if self.is_undecided => text!("question.undecided-views").to_string(),
            (0, 0) => return None,
            (0, waiting) => text!("question.overdue", count = whole(waiting)),
            (twice, _) => text!("question.twice", count = whole(twice)),
        };
        Some((words, self.sentences(), ""))
    }

    /// Describes each problem in the counting of video views in a sentence, the worst first.
    pub fn sentences(&self) -> String {
        let sentences = [
            (self.lost > 0).then(|| text!("ending.lost-views", views = whole(self.lost))),
            (self.maybe_lost > 0).then(|| {
                text!("ending.views-maybe-lost", views = whole(self.maybe_lost), are_more = self.lost > 0)
            }),
            (self.counted_twice > 0).then(|| text!("ending.views-twice", views = whole(self.counted_twice))),
            (self.waiting > 0)
                .then(|| text!("ending.views-waiting", views = whole(self.waiting), why = self.waits_for)),
            (self.is_undecided && self.maybe_lost == 0).then(|| text!("ending.views-undecided").to_string()),
        ];
        sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }
}

/// Returns the narration line for a changed count of lost, waiting or twice counted video views. A count that
/// has returned to zero gets a separate line.
pub fn narrate(run: &ClusterRun, finding: ViewFinding) -> Option<(Option<Topic>, Severity, String)> {
    let good = |text: &str| (None, Severity::Good, text.to_string());
    Some(match finding {
        ViewFinding::CountedTwice(0) => good(text!("said.views.none_twice")),
        ViewFinding::Lost(0) => good(text!("said.views.none_lost")),
        ViewFinding::Waiting(_, None) => good(text!("said.views.none_waiting")),
        ViewFinding::CountedTwice(views) => {
            (Some(Topic::ViewsTwice), Severity::Violation, text!("said.views.twice", views = whole(views)))
        }
        ViewFinding::Lost(views) => {
            (Some(Topic::ViewsLost), Severity::Violation, text!("said.views.lost", views = whole(views)))
        }
        ViewFinding::Waiting(views, Some(obstacle)) => {
            let text = text!("said.views.waiting", views = whole(views), why = waits_for(run, obstacle));
            (Some(Topic::ViewsWaiting), Severity::Warning, text)
        }
    })
}

fn waits_for(run: &ClusterRun, obstacle: Obstacle) -> String {
    match obstacle {
        Obstacle::Node(node) => text!("said.views.wait_for_node", node = name(run, node)),
        Obstacle::MalformedView(node) => text!("said.views.wait_for_malformed", node = name(run, node)),
        Obstacle::Database => text!("said.views.wait_for_database").to_string(),
        _ => text!("said.views.wait_for_workers").to_string(),
    }
}
