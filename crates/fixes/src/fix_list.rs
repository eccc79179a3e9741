//! Greedy selection of fixes: adds one for each cause until the design passes its tests, then removes the
//! unnecessary ones.
//!
//! A [`Bench`] defines the tests. Hardening runs every single fault, an interview checks one requirement, and the
//! remedies of a fault search face that search.

use crate::{Change, Fix};
use faultline_scenario::design::Design;
use faultline_scenario::kind::Kind;
use faultline_scenario::promise::Promise;
use std::collections::BTreeMap;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

/// Maximum number of times that a fix can be added to a part, even after a removal. This guarantees
/// termination.
const ATTEMPTS_MAX: u8 = 4;

/// A test harness that evaluates a design with candidate changes applied.
pub trait Bench {
    /// A counterexample: a run in which the design fails the test.
    type Obstacle: Clone;

    /// Returns the candidate fixes for each cause of a counterexample, the most direct first.
    fn cures(&self, obstacle: &Self::Obstacle) -> Vec<Vec<Change>>;

    /// Whether the design can be tested with these changes.
    fn is_valid(&self, changes: &[Change]) -> bool;

    /// Called when no untried fix is left for a counterexample.
    fn give_up(&mut self, _obstacle: &Self::Obstacle) {}

    /// Tests the design with `changes`, and returns its counterexamples. `changes` extends `before` with
    /// fixes for the `treated` counterexamples.
    fn retest(
        &mut self,
        before: &[Change],
        changes: &[Change],
        treated: &[Self::Obstacle],
    ) -> impl Future<Output = Vec<Self::Obstacle>>;

    /// Tests whether `fix` is needed: looks for a counterexample under `fewer`, the changes with that fix
    /// removed or weakened.
    fn obstacle_without(
        &mut self,
        fewer: &[Change],
        fix: &(Change, Self::Obstacle),
    ) -> impl Future<Output = Option<Self::Obstacle>>;

    /// Reruns each counterexample with the changes paired with it, and returns the new run if it still fails.
    /// An optional optimisation: running these in parallel saves most calls to [`Bench::obstacle_without`].
    fn repeat(
        &mut self,
        runs: Vec<(Vec<Change>, Self::Obstacle)>,
    ) -> impl Future<Output = Vec<Option<Self::Obstacle>>> {
        std::future::ready(vec![None; runs.len()])
    }
}

/// The fixes for a design, in the order in which they are applied.
pub struct FixList<O> {
    design: Design,
    /// The users' request timeout.
    timeout_ms: f64,
    /// The promises to preserve. A fix that trades one of them away is never added.
    promises: Vec<Promise>,
    /// The chosen fixes, each with a counterexample that occurs without it.
    pub fixes: Vec<(Change, O)>,
    attempts: BTreeMap<(Fix, String), u8>,
}

/// Applies `changes` to a copy of the design, in order. Skips any change that no longer applies after the
/// earlier ones.
pub fn apply(design: &Design, changes: &[Change], timeout_ms: f64) -> Design {
    changes
        .iter()
        .fold(design.clone(), |design, change| change.applied_to(&design, timeout_ms).unwrap_or(design))
}

/// Runs a search for fixes as far as it gets without waiting. Returns `None` if its bench has to wait.
pub fn without_waiting<T>(search: impl Future<Output = T>) -> Option<T> {
    match pin!(search).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(found) => Some(found),
        Poll::Pending => None,
    }
}

impl<O: Clone> FixList<O> {
    pub fn new(design: Design, timeout_ms: f64, promises: Vec<Promise>) -> FixList<O> {
        FixList { design, timeout_ms, promises, fixes: Vec::new(), attempts: BTreeMap::new() }
    }

    pub fn changes(&self) -> Vec<Change> {
        self.fixes.iter().map(|(change, _)| change.clone()).collect()
    }

    fn design_with(&self, changes: &[Change]) -> Design {
        apply(&self.design, changes, self.timeout_ms)
    }

    /// Adds fixes and retests until no counterexample or no candidate fix is left. Returns whether any fix
    /// was added.
    pub async fn extend(&mut self, bench: &mut impl Bench<Obstacle = O>, mut obstacles: Vec<O>) -> bool {
        let mut has_added = false;
        loop {
            let before = self.changes();
            let treated = self.add_for_each_cause(bench, obstacles);
            if treated.is_empty() {
                return has_added;
            }
            (obstacles, has_added) = (bench.retest(&before, &self.changes(), &treated).await, true);
        }
    }

    /// Adds the first applicable fix for each cause of each counterexample. Returns the counterexamples that
    /// got a fix.
    fn add_for_each_cause(&mut self, bench: &mut impl Bench<Obstacle = O>, mut obstacles: Vec<O>) -> Vec<O> {
        let (before, mut added) = (self.changes(), Vec::new());
        obstacles.retain(|obstacle| {
            let mut has_fix = false;
            for cures in bench.cures(obstacle) {
                let cures =
                    Vec::from_iter(cures.iter().map(|change| change.at_original(&self.design, &before)));
                let made = cures
                    .into_iter()
                    .find(|change| added.contains(change) || self.add(bench, change, obstacle));
                has_fix |= made.is_some();
                added.extend(made);
            }
            if !has_fix {
                bench.give_up(obstacle);
            }
            has_fix
        });
        obstacles
    }

    /// Adds a change to the list, increments its repeat count, or weakens a listed change that it would undo. Returns
    /// false if that is not allowed, or changes nothing.
    fn add(&mut self, bench: &impl Bench, change: &Change, obstacle: &O) -> bool {
        let before = self.changes();
        // The list must never hold both a fix and its inverse, so downgrade `RetryWrites` instead.
        let repeating = Change::new(Fix::RetryWrites, &change.part);
        if let Some(index) =
            before.iter().position(|made| change.fix == Fix::NoWriteRetries && *made == repeating)
        {
            self.fixes[index].0.fix = Fix::Retries;
            self.attempts.insert((repeating.fix, repeating.part), ATTEMPTS_MAX);
            return true;
        }
        let key = (change.fix, change.part.clone());
        // An in-memory store replicates only asynchronously, so its failover can lose acknowledged writes.
        let is_in_memory =
            self.design.parts_of(Kind::Cache).any(|part| self.design.parts[part].key == change.part);
        let effect = if change.fix == Fix::Failover && is_in_memory { Fix::Asynchronous } else { change.fix };
        if self.attempts.get(&key) == Some(&ATTEMPTS_MAX)
            || self.promises.iter().any(|promise| effect.works_against(*promise))
        {
            return false;
        }
        let mut fixes = self.fixes.clone();
        match fixes.iter_mut().find(|(known, _)| (known.fix, &known.part) == (change.fix, &change.part)) {
            Some((known, _)) if known.times == known.fix.times_max() => return false,
            Some((known, _)) => known.times += 1,
            None => {
                let twin = before.iter().position(|other| other.makes_twin() && other.part == change.part);
                fixes.insert(twin.unwrap_or(before.len()), (change.clone(), obstacle.clone()));
            }
        }
        let changes = Vec::from_iter(fixes.iter().map(|(change, _)| change.clone()));
        let result = self.design_with(&changes);
        if result == self.design_with(&before) || !bench.is_valid(&changes) {
            return false;
        }
        *self.attempts.entry(key).or_default() += 1;
        // A fix that replaces a part undoes the part's earlier fixes. Drop them: they can be added again for
        // the new part.
        let is_undone = |index: &usize| {
            changes[*index].part == change.part
                && self.design_with(&[&changes[..*index], &changes[*index + 1..]].concat()) == result
        };
        let kept = (0..fixes.len()).filter(|index| !is_undone(index));
        self.fixes = kept.map(|index| fixes[index].clone()).collect();
        true
    }

    /// Returns the changes, with the repeat count of the one at the given index set to `times`. Zero removes
    /// it.
    fn with_times(&self, index: usize, times: u8) -> Vec<Change> {
        let mut changes = self.changes();
        changes[index].times = times;
        changes.retain(|change| change.times > 0);
        changes
    }

    /// Minimises the list: removes or weakens fixes until each remaining one has a counterexample that occurs
    /// without it.
    pub async fn take_out(&mut self, bench: &mut impl Bench<Obstacle = O>) {
        loop {
            let before = self.changes();
            // Most fixes are still needed for the counterexample that they were added for.
            let runs =
                (0..before.len()).map(|index| (self.with_times(index, 0), self.fixes[index].1.clone()));
            let witnesses = bench.repeat(runs.collect()).await;
            // Try the later fixes first: they are the more expensive ones.
            for (index, witness) in witnesses.into_iter().enumerate().rev() {
                if let Some(witness) = witness {
                    self.fixes[index].1 = witness;
                } else if self.holds_with_times(bench, index, 0).await {
                    self.fixes.remove(index);
                    continue;
                }
                while let times @ 1.. = self.fixes[index].0.times - 1
                    && self.holds_with_times(bench, index, times).await
                {
                    self.fixes[index].0.times = times;
                }
            }
            if self.changes() == before {
                return;
            }
        }
    }

    /// Returns whether the design still passes with one fix applied only `times` times. If `times` is 0 and
    /// the design fails, stores the counterexample with that fix.
    async fn holds_with_times(
        &mut self,
        bench: &mut impl Bench<Obstacle = O>,
        index: usize,
        times: u8,
    ) -> bool {
        let fewer = self.with_times(index, times);
        if self.design_with(&fewer) == self.design_with(&self.changes()) {
            return true;
        }
        if !bench.is_valid(&fewer) {
            return false;
        }
        let found = bench.obstacle_without(&fewer, &self.fixes[index]).await;
        let holds = found.is_none();
        if let Some(obstacle) = found.filter(|_| times == 0) {
            self.fixes[index].1 = obstacle;
        }
        holds
    }

    /// Sorts the fixes by part, unless reordering them would change the resulting design.
    pub fn group_by_part(&mut self) {
        let (before, unsorted) = (self.changes(), self.fixes.clone());
        self.fixes.sort_by_key(|(change, _)| before.iter().position(|other| other.part == change.part));
        if self.design_with(&self.changes()) != self.design_with(&before) {
            self.fixes = unsorted;
        }
    }
}
