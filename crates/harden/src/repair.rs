//! Fixes a design until it survives every single fault, measures the fixes' cost, and confirms the result
//! with full searches.

use crate::job::{Judged, Outcome, Spot, Task};
use crate::pass::{Durations, Obstacle, Scope, Target, Tester};
use crate::report::{Repair, Step};
use crate::request::Request;
use faultline_fixes::Change;
use faultline_fixes::fix_list::{Bench, FixList};
use faultline_jobs::JobSource;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::promise::Promise;
use faultline_search::{Pass, Schedule, Search, SearchRequest};
use faultline_texts::text;
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

/// The least and the greatest number of other seeds for the confirming searches. Availability and latency promises
/// already have a statistical margin, and use only one. Data loss can depend on microseconds of timing.
const CONFIRMING_SEEDS: (f64, f64) = (3.0, 24.0);
/// A race needs a write at the right moment. So light traffic gets more seeds, until their runs together have this many
/// writes a second.
const CONFIRMING_WRITES_PER_S: f64 = 50.0;

/// Searches for fixes that satisfy all promises together. If that fails, searches for each promise
/// separately.
pub(crate) async fn all(tester: Tester, mut obstacles: Vec<Obstacle>, breaks: Vec<(Promise, Schedule)>) {
    let (promises, mut repairer) = (tester.request.promises.clone(), Repairer::new(tester.clone()));
    repairer.step(Step::TryingAll);
    for (promise, faults) in breaks {
        obstacles.extend(repairer.record_counterexample(&tester.request.scenario, promise, &faults).await);
    }
    if repairer.repair(obstacles).await == Verdict::Broken && promises.len() > 1 {
        for promise in promises {
            let request = Rc::new(Request { promises: vec![promise], ..Request::clone(&tester.request) });
            Repairer::new(Tester { request, ..tester.clone() }).repair(Vec::new()).await;
        }
    }
    tester.progress.borrow_mut().step = Step::Done;
}

struct Repairer {
    tester: Tester,
    /// The targets and promise groups that have a violation for which no fix is left.
    given_up: BTreeSet<Target>,
    /// The targets and promise groups that pass only narrowly, and for which no fix is left that widens the
    /// margin.
    without_margin: BTreeSet<Target>,
    /// Counterexamples that the longest single faults did not find. Every later pass reruns them.
    known: Vec<Obstacle>,
    /// This repair's index in `Progress::repairs`.
    index: usize,
}

impl Bench for Repairer {
    type Obstacle = Obstacle;

    fn cures(&self, obstacle: &Obstacle) -> Vec<Vec<Change>> {
        let judged = obstacle.trial.promises.iter().filter(|_| !self.given_up.contains(&obstacle.target));
        judged.flat_map(|judged| judged.cures.clone()).collect()
    }

    fn is_valid(&self, changes: &[Change]) -> bool {
        self.tester.request.valid_with(changes).is_some()
    }

    fn give_up(&mut self, obstacle: &Obstacle) {
        match obstacle.trial.verdict() {
            Verdict::Broken => self.given_up.insert(obstacle.target.clone()),
            _ => self.without_margin.insert(obstacle.target.clone()),
        };
    }

    /// Reruns the `treated` counterexamples, and the longest faults at their targets and at the changed parts. Returns
    /// the counterexamples that remain.
    async fn retest(&mut self, before: &[Change], changes: &[Change], treated: &[Obstacle]) -> Vec<Obstacle> {
        let request = &self.tester.request;
        let (before, after) = (request.design_with(before), request.design_with(changes));
        let changed =
            after.drawn().parts.iter().filter(|(key, part)| before.drawn().parts.get(*key) != Some(part));
        let treated_spots = treated.iter().map(|obstacle| obstacle.target.0.clone());
        let spots = Some(changed.map(|(key, _)| Spot::Part(key.clone())).chain(treated_spots).collect());
        self.step(Step::Fixing { fixes: changes.len() });
        self.tester.pass(&request.scenario_with(changes), Scope { spots, ..self.scope(treated) }).await
    }

    /// Returns a counterexample that shows a fix to be needed, if there is one under the changes `fewer`. Of the single
    /// faults, runs only the longest that target the fix's part or its counterexample's target.
    async fn obstacle_without(
        &mut self,
        fewer: &[Change],
        (change, witness): &(Change, Obstacle),
    ) -> Option<Obstacle> {
        let spots = Some([witness.target.0.clone(), Spot::Part(change.part.clone())].into());
        // A fix that widens a margin stays, even if the margin is still too narrow.
        let scope = self.scope(std::slice::from_ref(witness));
        let scope = Scope { spots, ends_at_first: true, without_margin: BTreeSet::new(), ..scope };
        self.tester.pass(&self.tester.request.scenario_with(fewer), scope).await.pop()
    }

    async fn repeat(&mut self, runs: Vec<(Vec<Change>, Obstacle)>) -> Vec<Option<Obstacle>> {
        let submit = |(changes, Obstacle { target, trial }): &(Vec<Change>, Obstacle)| {
            let scenario =
                self.tester.request.valid_with(changes).filter(|_| !self.given_up.contains(target))?;
            Some(self.tester.queue.submit(self.tester.task(&scenario, target, &trial.faults, trial.seed)))
        };
        let mut witnesses = Vec::new();
        for (pending, (_, old)) in Vec::from_iter(runs.iter().map(submit)).into_iter().zip(runs) {
            let outcome = if let Some(pending) = pending { pending.await } else { Outcome::Impossible };
            let Outcome::Tried(mut trial) = outcome else {
                witnesses.push(None);
                continue;
            };
            trial.promises.retain(|judged| {
                judged.verdict == Verdict::Broken
                    && old.trial.promises.iter().any(|own| own.promise == judged.promise)
            });
            witnesses.push((!trial.promises.is_empty()).then_some(Obstacle { trial, ..old }));
        }
        witnesses
    }
}

impl Repairer {
    fn new(tester: Tester) -> Repairer {
        let index = tester.progress.borrow().repairs.len();
        Repairer {
            tester,
            given_up: BTreeSet::new(),
            without_margin: BTreeSet::new(),
            known: Vec::new(),
            index,
        }
    }

    fn step(&self, step: Step) {
        let mut progress = self.tester.progress.borrow_mut();
        progress.step = step;
        // Hide this repair while its list of fixes can still change.
        progress.repairs.truncate(self.index + usize::from(step == Step::Confirming));
    }

    async fn repair(mut self, mut obstacles: Vec<Obstacle>) -> Verdict {
        let request = self.tester.request.clone();
        let mut list = FixList::new(request.design(), request.deadline_ms(), request.promises.clone());
        self.step(Step::TryingAll);

        // The durations of the single faults that the minimised list has faced.
        let mut tested = None;
        loop {
            if list.extend(&mut self, obstacles.clone()).await || tested.is_none() {
                self.step(Step::TakingOut);
                list.take_out(&mut self).await;
                self.step(Step::TryingAll);
                let scope = Scope { known: self.known.clone(), ..Scope::default() };
                obstacles = self.tester.pass(&request.scenario_with(&list.changes()), scope).await;
                tested = Some(Durations::Longest);
                continue;
            }
            if tested.replace(Durations::All) == Some(Durations::Longest) {
                self.try_shorter_faults(&request.scenario_with(&list.changes()), &mut obstacles).await;
                continue;
            }
            list.group_by_part();
            obstacles = self.tester.decide(&request.scenario_with(&list.changes()), obstacles).await;
            self.publish(&list, &obstacles).await;
            if let Some(verdict) = obstacles.iter().map(|obstacle| obstacle.trial.verdict()).max() {
                return verdict;
            }
            match self.confirm(request.scenario_with(&list.changes())).await {
                Ok(verdict) => return verdict,
                Err(obstacle) => obstacles = vec![*obstacle],
            }
        }
    }

    /// Completes a pass over the longest faults, which has found `obstacles`.
    async fn try_shorter_faults(&mut self, scenario: &Scenario, obstacles: &mut Vec<Obstacle>) {
        let is_broken = |obstacle: &Obstacle| obstacle.trial.verdict() == Verdict::Broken;
        let broken = obstacles.iter().filter(|known| is_broken(known)).map(|known| known.target.clone());
        let scope = Scope { durations: Durations::Shorter, skipped: broken.collect(), ..Scope::default() };
        for found in self.tester.pass(scenario, scope).await {
            obstacles.retain(|marginal| marginal.target != found.target || !is_broken(&found));
            if obstacles.iter().all(|other| other.target != found.target) {
                self.known.push(found.clone());
                obstacles.push(found);
            }
        }
    }

    /// Returns the scope of a pass that begins with the `recent` counterexamples.
    fn scope(&self, recent: &[Obstacle]) -> Scope {
        // Every pass has the fault-free run, and one for the spot `Own` has the scenario's faults.
        let recent =
            recent.iter().filter(|one| matches!(one.target.0, Spot::Part(_) | Spot::Zone(_) | Spot::Load));
        Scope {
            skipped: self.given_up.clone(),
            without_margin: self.without_margin.clone(),
            known: recent.chain(&self.known).cloned().collect(),
            ..Scope::default()
        }
    }

    /// Publishes the list of fixes to the progress report, and then measures and publishes the cost of each.
    async fn publish(&self, list: &FixList<Obstacle>, obstacles: &[Obstacle]) {
        let (request, progress, changes) = (&self.tester.request, &self.tester.progress, list.changes());
        self.step(Step::Confirming);
        progress.borrow_mut().repairs.truncate(self.index);
        progress.borrow_mut().repairs.push(Repair::new(request, &list.fixes, obstacles));
        let price = |made: usize| {
            Task::Price(request.search(&request.scenario_with(&changes[..made]), request.promises[0]))
        };
        for pending in Vec::from_iter((0..=changes.len()).map(|made| self.tester.queue.submit(price(made)))) {
            let Outcome::Priced(price) = pending.await else { return };
            progress.borrow_mut().repairs[self.index].prices.push(price);
        }
    }

    /// Reruns a fault schedule that a search found to violate a promise, and records it for all later passes.
    /// Returns `None` if the rerun violates nothing; the search's own verdict then stands.
    async fn record_counterexample(
        &mut self,
        scenario: &Scenario,
        promise: Promise,
        faults: &Schedule,
    ) -> Option<Obstacle> {
        let group = self.tester.request.groups().iter().position(|group| group.contains(&promise))?;
        let task = self.tester.task(scenario, &(Spot::Several, group), faults, scenario.seed);
        let Outcome::Tried(mut trial) = self.tester.queue.submit(task).await else { return None };
        trial.promises.retain(Judged::fails);
        if trial.promises.is_empty() {
            return None;
        }
        self.known.push(Obstacle { target: (Spot::Several, group), trial });
        self.known.last().cloned()
    }

    /// Runs a full search for each promise: single faults with other seeds, since the scenario's seed has
    /// just been tested, and randomised schedules with the scenario's seed. Returns the worst verdict, or the
    /// first counterexample as the error.
    async fn confirm(&mut self, own: Scenario) -> Result<Verdict, Box<Obstacle>> {
        let request = self.tester.request.clone();
        let writes_per_s = own.workload.rate_per_s * (1.0 - own.workload.reads);
        let seeds =
            (CONFIRMING_WRITES_PER_S / writes_per_s.max(1.0)).clamp(CONFIRMING_SEEDS.0, CONFIRMING_SEEDS.1);
        let with_seed = |step: u64| Scenario { seed: own.seed.wrapping_add(1_000 * step), ..own.clone() };
        let others = Vec::from_iter((1..=seeds as u64).map(with_seed));
        let (mut verdict, mut sentences) = (Verdict::Kept, Vec::new());
        for promise in request.promises.iter().copied() {
            let (mut schedules, mut doubt) = (0, None);
            let has_margin = matches!(
                promise,
                Promise::Answered { .. } | Promise::Available { .. } | Promise::P99Below { .. }
            );
            let passes = others
                .iter()
                .take(if has_margin { 1 } else { others.len() })
                .map(|other| (other, Pass::Whole, 1));
            for (scenario, pass, guesses) in passes.chain([(&own, Pass::Skipped, request.guesses)]) {
                let asked = SearchRequest {
                    shrinks: false,
                    pass,
                    schedules: guesses,
                    ..request.search(scenario, promise)
                };
                let search = self.search(asked).await;
                if let Some(faults) = search.trying().filter(|_| search.has_found())
                    && let Some(obstacle) = self.record_counterexample(scenario, promise, faults).await
                {
                    return Err(Box::new(obstacle));
                }
                let finding = search.finding();
                (verdict, schedules) = (verdict.max(finding.verdict), schedules + finding.schedules);
                doubt = doubt.or((!finding.has_held()).then(|| finding.sentence()));
            }
            sentences.push((promise, doubt.unwrap_or_else(|| text!("harden.search.held", schedules))));
        }
        let repair = &mut self.tester.progress.borrow_mut().repairs[self.index];
        (repair.verdict, repair.searches) = (Some(verdict), sentences);
        Ok(verdict)
    }

    /// Drives a fault search through the job queue, until it is exhausted or finds a violation.
    async fn search(&self, request: SearchRequest) -> Search {
        let mut search = Search::new(request.clone()).expect("each fix was checked when it was added");
        let mut open = VecDeque::new();
        while !search.has_found() {
            while let Some((ticket, job)) = search.take() {
                open.push_back((ticket, self.tester.queue.submit(Task::Search(request.clone(), job))));
            }
            let Some((ticket, pending)) = open.pop_front() else { break };
            let Outcome::Searched(done) = pending.await else { break };
            search.hear(ticket, done);
        }
        search
    }
}
