//! The two promises about the views of a counting service.
//!
//! | a view that is | `no-acknowledged-write-lost` | `every-view-counted-once` |
//! |---|---|---|
//! | lost | broken | broken |
//! | overdue and waiting, or counted twice | kept | broken |
//! | on its way, and not overdue | kept | kept |
//! | possibly lost, in a sum that also has duplicates | undecided | undecided, unless another view breaks it |
//! | about to be counted again when the run ends | kept | undecided |
//! | malformed, and so no view | kept, with their number | kept, with their number |

use crate::coverage::Unjudged;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::view_counts::ViewOutcome;
use faultline_measure::written::whole;
use faultline_texts::text;

/// The number of video views that violate a guarantee, with a clause that states it; or an error that says
/// why the check was inconclusive.
pub(crate) type Exceptions = Result<(u64, String), &'static str>;

/// Returns why the number of lost video views is unknown, or `None` if it is known.
pub(crate) fn unjudged_views(run: &ClusterRun) -> Option<Unjudged> {
    let outcome = run.blueprint().counts_writes().then(|| run.view_outcome())??;
    outcome.is_undecided.then(|| Unjudged::because(why_undecided(outcome)))
}

fn why_undecided(outcome: ViewOutcome) -> &'static str {
    if outcome.maybe_lost > 0 {
        text!("promise.unjudged.short-sums")
    } else {
        text!("promise.unjudged.views")
    }
}

pub(crate) fn lost_views(run: &ClusterRun) -> Exceptions {
    let outcome = run.view_outcome().unwrap_or_default();
    if outcome.is_undecided {
        return Err(why_undecided(outcome));
    }
    let lost = match text!("promise.found.lost", count = whole(outcome.lost)) {
        lost if outcome.maybe_lost == 0 => lost,
        lost => text!("promise.found.lost-and-maybe", lost, count = whole(outcome.maybe_lost)),
    };
    let measurement = match outcome.waiting {
        0 => lost,
        waiting => text!("promise.found.lost-and-waiting", lost, count = whole(waiting)),
    };
    Ok((outcome.lost, with_malformed(run, measurement)))
}

fn with_malformed(run: &ClusterRun, measurement: String) -> String {
    match run.malformed_views() {
        0 => measurement,
        count => text!("promise.found.and-malformed", said = measurement, count = whole(count)),
    }
}

pub(crate) fn miscounted_views(run: &ClusterRun) -> Exceptions {
    let outcome = run.view_outcome().unwrap_or_default();
    let compared = run.compared_views().unwrap_or_default();
    // Overdue views break the promise even if their holders are unknown. A dead letter does so only if it is a lost view.
    let uncounted = (outcome.lost + outcome.waiting).max(compared.overdue);
    let all = uncounted + outcome.counted_twice;
    let count = whole(all);
    let measurement = match (uncounted, outcome.counted_twice) {
        (0, 0) if outcome.is_undecided => return Err(why_undecided(outcome)),
        (0, 0) if outcome.may_repeat => return Err(text!("promise.unjudged.repeats")),
        (0, 0) if run.has_short_sums() => return Err(text!("promise.unjudged.short-sums")),
        (0, 0) if compared.missing > 0 && !run.has_due_views() && !run.world().active_faults().is_empty() => {
            return Err(text!("promise.unjudged.none-due"));
        }
        (0, 0) if compared.missing > 0 => {
            text!("promise.found.on-their-way", count = whole(compared.missing))
        }
        (1.., 0) if uncounted == outcome.waiting => text!("promise.found.waiting", count),
        (_, 0) => text!("promise.found.missing", count),
        (0, _) => text!("promise.found.twice", count),
        _ => text!("promise.found.miscounted", count),
    };
    Ok((all, with_malformed(run, measurement)))
}
