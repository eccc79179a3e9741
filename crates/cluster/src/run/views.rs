//! Audits the view events of a counting service. The page, the story, the report and the verdicts all show
//! this one result.
//!
//! Stored and acknowledged views are compared once a second. Distinguishing lost views from waiting views
//! requires simulating a copy of the run (`measuring/view_losses.rs`). That is done only when more views have
//! become overdue, when the stored sums have fallen, at the end of the run, and on request.

use super::ClusterRun;
use crate::measuring::view_counts::{self, ViewFinding, ViewOutcome};
use crate::measuring::view_losses::lost_views;
use crate::measuring::watcher::Notable;
use faultline_check::views::Compared;
use faultline_engine::{SimDuration, SimTime};

/// Interval between two comparisons of the stored counts with the acknowledged video views.
const COMPARE_EVERY: SimDuration = SimDuration::from_ms(1_000);

/// State of the periodic audit that compares the stored counts with the acknowledged video views.
#[derive(Clone, Default)]
pub(super) struct ViewAudit {
    /// Whether the periodic audit skips the expensive count of lost and waiting video views.
    pub is_only_on_request: bool,
    compared_at: SimTime,
    /// The comparison of stored and acknowledged video views from which the latest counts of lost and waiting
    /// views were derived.
    explained: Compared,
    /// Earliest time at which the audit may next simulate a clone of the run. This limits the clones to about
    /// twice the simulated time of the run itself.
    next_copy_at: SimTime,
    /// The trace hash of the state for which the audit's latest result is exact. It is set at the end of the
    /// run.
    exact_for: Option<u64>,
    /// The time and the new value of each change of the audit's outcome.
    history: Vec<(SimTime, ViewOutcome)>,
}

impl ViewAudit {
    /// Returns the result of the latest audit of video views. It is all zero without a counting service.
    pub fn latest(&self) -> ViewOutcome {
        self.history.last().map(|(_, outcome)| *outcome).unwrap_or_default()
    }
}

impl ClusterRun {
    /// Returns how many acknowledged video views are lost, waiting or counted twice now. `None` without a
    /// counting service.
    ///
    /// Before the end of the run this simulates a clone of the run. [`audited_views`](Self::audited_views) is
    /// free.
    pub fn view_outcome(&self) -> Option<ViewOutcome> {
        if self.view_audit.exact_for == Some(self.trace_hash()) {
            return Some(self.view_audit.latest());
        }
        self.compared_views().map(|compared| self.explain_views(compared).0)
    }

    /// Returns the number of lost acknowledged writes, including lost video views. As expensive as
    /// [`view_outcome`](Self::view_outcome).
    pub fn lost_writes_and_views(&self) -> u64 {
        let views = self.view_outcome().filter(|_| self.blueprint().counts_writes());
        self.lost_acknowledged_writes() + views.map_or(0, |views| views.lost)
    }

    /// Returns the result of the periodic audit of video views as of time `at`. The audit notices a loss once
    /// the view is overdue or the stored counts fall, or at the end of the run. `None` without a counting
    /// service.
    pub fn audited_views(&self, at: SimTime) -> Option<ViewOutcome> {
        self.blueprint().counting()?;
        let history = &self.view_audit.history;
        let known = &history[..history.partition_point(|(time, _)| *time <= at)];
        Some(known.last().map(|(_, outcome)| *outcome).unwrap_or_default())
    }

    /// Whether the first time window ended so long ago that its video views should all have been counted.
    pub fn has_due_views(&self) -> bool {
        self.blueprint()
            .counting()
            .is_some_and(|counting| counting.tables.sizes.window_ends(0) <= view_counts::due(self.view()))
    }

    /// Whether the stored count for a time window that should be complete is lower than the workers' count.
    pub fn has_short_sums(&self) -> bool {
        view_counts::has_short_sums(&self.simulation)
    }

    /// Classifies the uncounted video views as lost or waiting. Also returns how long a clone of the run had
    /// to be simulated.
    fn explain_views(&self, compared: Compared) -> (ViewOutcome, SimDuration) {
        let (lost, took) = lost_views(&self.simulation, view_counts::due(self.view()));
        let overdue = view_counts::overdue_or_dead(&self.simulation);
        let (maybe_lost, may_repeat) = lost.map_or((0, false), |lost| (lost.maybe, lost.may_repeat));
        let lost = lost.filter(|lost| lost.all > 0 || lost.maybe == 0);
        let waiting = lost.map_or(0, |lost| overdue.saturating_sub(lost.overdue));
        let outcome = ViewOutcome {
            lost: lost.map_or(0, |lost| lost.all),
            maybe_lost,
            waiting,
            obstacle: (waiting > 0).then(|| crate::diagnosing::waiting_views::obstacle_to_views(self.view())),
            counted_twice: compared.excess,
            may_repeat,
            is_undecided: lost.is_none(),
        };
        (outcome, took)
    }

    /// Checks the counts of video views if the run has just reached its end.
    pub(super) fn audit_views_at_end(&mut self) {
        if self.world().now() == self.end {
            self.audit_views();
        }
    }

    /// Checks the counts of video views if the periodic check is due, and reports what has changed.
    pub(super) fn audit_views(&mut self) {
        let (now, audit) = (self.world().now(), &self.view_audit);
        let is_end = now == self.end && audit.exact_for != Some(self.trace_hash());
        if !is_end && now.since(audit.compared_at) < COMPARE_EVERY {
            return;
        }
        let Some(compared) = self.compared_views() else { return };
        let (before, explained) = (audit.latest(), audit.explained);
        // Overdue views that are counted after all were waiting. Any other change needs a new look at the holders.
        let arrived = explained.overdue.checked_sub(compared.overdue);
        let arrived = arrived.filter(|arrived| {
            *arrived <= before.waiting
                && compared.dead == explained.dead
                && compared.counted >= explained.counted
        });
        let mut outcome = ViewOutcome { counted_twice: compared.excess, ..before };
        let needs_copy = (arrived.is_none() || before.is_undecided) && now >= audit.next_copy_at;
        if !audit.is_only_on_request && (is_end || needs_copy) {
            let took;
            (outcome, took) = self.explain_views(compared);
            self.view_audit.explained = compared;
            self.view_audit.next_copy_at = now + SimDuration(took.0 / 2);
            self.view_audit.exact_for = is_end.then(|| self.trace_hash());
        } else if let Some(arrived) = arrived {
            outcome.waiting -= arrived;
            outcome.obstacle = outcome.obstacle.filter(|_| outcome.waiting > 0);
            self.view_audit.explained = compared;
        }
        self.view_audit.compared_at = now;
        if outcome != before {
            self.view_audit.history.push((now, outcome));
        }

        let watcher = &mut self.simulation.watcher;
        if let Some(service) = &mut watcher.recorder.service {
            service.compared = compared;
        }
        for finding in findings(before, outcome) {
            watcher.report(now, Notable::Views(finding));
        }
    }
}

/// Returns the counts of lost, waiting and twice counted video views that changed between two audits.
fn findings(before: ViewOutcome, now: ViewOutcome) -> impl Iterator<Item = ViewFinding> {
    let all = |outcome: ViewOutcome| {
        [
            ViewFinding::CountedTwice(outcome.counted_twice),
            ViewFinding::Lost(outcome.lost),
            ViewFinding::Waiting(outcome.waiting, outcome.obstacle),
        ]
    };
    // An undecided outcome has no numbers of lost and waiting views.
    let known = if now.is_undecided { 1 } else { 3 };
    all(before)
        .into_iter()
        .zip(all(now))
        .take(known)
        .filter(|(before, now)| before != now)
        .map(|(_, now)| now)
}
