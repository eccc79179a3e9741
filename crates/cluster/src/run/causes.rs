//! The queries of [`ClusterRun`] from which explanations are made.

use super::ClusterRun;
use crate::causes::{Cause, End, InjectedFault, Recovery, WrongData};
use crate::diagnosing::blame::{self, Causes};
use crate::diagnosing::end::end_of;
use crate::diagnosing::necessity::{SecondRun, Trial};
use crate::measuring::harm_series::HarmSeries;
use crate::measuring::rollout::Rollout;
use crate::measuring::trouble::RootCause;
use faultline_engine::{SimDuration, SimTime};
use faultline_workload::generator::Source;
use std::cmp::Reverse;
use std::rc::Rc;

impl ClusterRun {
    /// The faults that have begun, in that order.
    pub fn injected_faults(&self) -> &[Rc<InjectedFault>] {
        &self.simulation.watcher.harm.faults
    }

    /// The causes of failed requests, stale reads, slowness and backlogs, as of the end of the last bucket. Once the
    /// run is over, they include the requests that were still waiting. The first call can take as long as the run.
    pub fn causes(&self) -> &[Cause] {
        &self.judged().all
    }

    /// What the design has done so far to get round its nodes, such as failovers.
    pub fn recoveries(&self) -> &[Recovery] {
        &self.simulation.watcher.harm.recoveries
    }

    /// The deploys that have begun, one for each part that they reach.
    pub fn rollouts(&self) -> &[Rollout] {
        self.simulation.rollouts()
    }

    /// Returns the rollouts of the injected fault with this index.
    pub fn rollouts_of(&self, fault: usize) -> impl Iterator<Item = &Rollout> {
        let id = self.injected_faults()[fault].id;
        self.rollouts().iter().filter(move |rollout| rollout.fault == id)
    }

    /// The faults whose part in the latest harm is not decided yet.
    pub fn pending_faults(&self) -> &[usize] {
        &self.judged().pending
    }

    pub fn causes_of_losses(&self) -> Vec<Cause> {
        let (harm, lost) = self.diagnostics.losses(&self.simulation);
        let observations = Vec::from_iter(lost.closed().chain(lost.open()));
        let judge = |trial: &Trial| blame::causes(self.view(), trial, &observations).all;
        self.with_trial(&harm, self.world().now(), judge).unwrap_or_default()
    }

    /// Returns the causes of a kind of wrong data that a checker has found: one for each fault after which there was
    /// more of it, or a single one if it needs no fault.
    pub fn causes_of_wrong_data(&self, kind: WrongData) -> Vec<Cause> {
        let harm = &self.simulation.watcher.harm.series;
        let judge = |trial: &Trial| self.diagnostics.judge_wrong_data(&self.simulation, trial, kind);
        self.with_trial(harm, self.world().now(), judge).unwrap_or_default()
    }

    /// Returns the cause of failures or slowness that a root cause stands for.
    pub fn cause_with_root(&self, root: &RootCause) -> Option<&Cause> {
        let own = self.causes().iter().filter(|cause| cause.root == *root);
        own.filter(|cause| cause.is_of_requests()).min_by_key(|cause| (cause.effect, Reverse(cause.count)))
    }

    /// Returns the main cause of the requests that failed, or else were slow, within the last `span`.
    pub fn recent_cause(&self, span: SimDuration) -> Option<&Cause> {
        let is_recent =
            |cause: &&Cause| cause.is_of_requests() && self.world().now().since(cause.last) <= span;
        self.causes().iter().filter(is_recent).min_by_key(|cause| (cause.effect, Reverse(cause.count)))
    }

    /// Returns where requests failed within the last `span`, if it is still open which fault is to blame for that.
    pub fn pending_failure(&self, span: SimDuration) -> Option<&Cause> {
        self.judged().pending_failure.as_ref().filter(|cause| self.world().now().since(cause.last) <= span)
    }

    /// Returns what stopped the harm of some causes of one effect. `None` without causes.
    pub fn end_of(&self, causes: &[&Cause]) -> Option<End> {
        end_of(self.view(), &self.simulation.watcher.harm, causes, self.diagnostics.timeout)
    }
}

impl ClusterRun {
    pub(super) fn judged(&self) -> &Causes {
        if let Some(drained) = self.worse_when_drained().filter(|drained| !std::ptr::eq(*drained, self)) {
            return drained.judged();
        }
        if let Some(causes) = self.causes.get() {
            return causes;
        }
        let now = self.world().now();
        let until = if now == self.end { now } else { SimTime(self.bucket.0 * self.buckets.len() as u64) };
        let harm = &self.simulation.watcher.harm.series;
        match self.with_trial(harm, until, |trial| self.diagnostics.judge_requests(self.view(), trial)) {
            Some(causes) => self.causes.get_or_init(|| Rc::new(causes)),
            None => &self.earlier_causes,
        }
    }

    /// Marks the causes as outdated, because more harm has been diagnosed.
    pub(super) fn forget_causes(&mut self) {
        if let Some(causes) = self.causes.take() {
            self.earlier_causes = causes;
        }
    }

    /// Calls `judge` with the facts of this run, whose `harm` is complete up to `until`. Returns `None` if the second runs
    /// exceed their budget.
    fn with_trial<T>(&self, harm: &HarmSeries, until: SimTime, judge: impl FnOnce(&Trial) -> T) -> Option<T> {
        if self.exceeds_budget() {
            return None;
        }
        // Any series will do in place of a missing one, because the result is then discarded.
        let second_run: SecondRun =
            &|is_kept, until| self.second_runs.harm(is_kept, until).unwrap_or_else(|| harm.clone());
        let source = &self.blueprint().traffic.source;
        let result = judge(&Trial {
            faults: self.injected_faults(),
            harm,
            until,
            is_over: until == self.end,
            is_load_steady: matches!(source, Source::Generated(traffic) if traffic.shape.is_flat()),
            timeout: self.request_timeout(),
            promised_p99_ms: self.diagnostics.promised_p99_ms,
            second_run: self.second_runs.are_possible().then_some(second_run),
        });
        (!self.exceeds_budget()).then_some(result)
    }
}
