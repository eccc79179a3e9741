//! The queries of [`ClusterRun`] from which explanations are made.

use super::ClusterRun;
use crate::causes::{Cause, Effect, End, InjectedFault, WrongData};
use crate::diagnosing::end::end_of;
use crate::measuring::trouble::RootCause;
use faultline_engine::SimDuration;
use faultline_scenario::kind::Kind;
use std::rc::Rc;

#[doc(hidden)]
impl ClusterRun {
    /// The faults that have begun, in that order.
    pub fn injected_faults(&self) -> &[Rc<InjectedFault>] {
        &self.simulation.watcher.harm.faults
    }

    /// The causes of failed requests, stale reads, slowness and backlogs, as of the end of the last bucket.
    pub fn causes(&self) -> &[Cause] {
        self.diagnostics.blame.causes()
    }

    pub fn causes_of_losses(&self) -> Vec<Cause> {
        self.diagnostics.causes_of_losses(&self.simulation)
    }

    /// Returns the causes of a kind of wrong data that a checker has found: one for each fault after which there was
    /// more of it, or a single one if it needs no fault.
    pub fn causes_of_wrong_data(&self, kind: WrongData) -> Vec<Cause> {
        let diagnosis = self.diagnostics.diagnosis(&self.simulation);
        // A store ignores a write that it gets again.
        let is_harmful = |part: usize| {
            kind != WrongData::CopyRepeats || self.blueprint().design.kind_of(part) == Kind::ThirdParty
        };
        let found = self
            .simulation
            .watcher
            .harm
            .wrong_data
            .iter()
            .filter(|(own, _, part)| *own == kind && part.is_none_or(is_harmful));
        let mut causes = Vec::from_iter(found.map(|(_, at, part)| diagnosis.wrong_data(kind, *at, *part)));
        causes.extend(causes.is_empty().then(|| diagnosis.wrong_data(kind, self.world().now(), None)));
        let is_load = |fault: usize| self.injected_faults()[fault].is_load();
        causes.dedup_by(|later, earlier| {
            earlier.fault.is_none() || later.fault.is_none_or(is_load) || earlier.fault == later.fault
        });
        causes
    }

    /// Returns the cause of failures or slowness that a root cause stands for.
    pub fn cause_with_root(&self, root: &RootCause) -> Option<&Cause> {
        let own = self.causes().iter().filter(|cause| cause.root == *root);
        own.filter(|cause| matches!(cause.effect, Effect::Failures | Effect::Slowness))
            .min_by_key(|cause| (cause.effect, std::cmp::Reverse(cause.count)))
    }

    /// Returns the main cause of the requests that failed, or else were slow, within the last `span`.
    pub fn recent_cause(&self, span: SimDuration) -> Option<&Cause> {
        Some(self.diagnostics.blame.cause_within(self.world().now(), span)?.1)
    }

    /// Returns what stopped the harm of some causes of one effect. `None` without causes.
    pub fn end_of(&self, causes: &[&Cause]) -> Option<End> {
        end_of(self.view(), &self.simulation.watcher.harm, causes, self.diagnostics.timeout)
    }
}
