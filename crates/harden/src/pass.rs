//! Runs a design under each single fault, and finds for each part the first fault that violates a promise.

use crate::job::{Judged, Outcome, Spot, Task, Trial};
use crate::report::Progress;
use crate::request::Request;
use faultline_engine::random::mix;
use faultline_jobs::fingerprint;
use faultline_jobs::queue::{Pending, Queue};
use faultline_judge::margin::DEVIATIONS;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::promise::Promise;
use faultline_search::Schedule;
use faultline_texts::text;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

/// Number of additional seeds with which a near miss is rerun: at first, and if so few runs leave its margin in doubt.
const OTHER_SEEDS: [u64; 2] = [4, 24];
/// Number of seeds with which a run that still lacks a margin after all fixes is rerun, to decide it.
const DECIDING_SEEDS: u64 = 200;

/// A fault target, and the index of the group of promises that is tested against it.
pub(crate) type Target = (Spot, usize);

/// A counterexample: a run that violates a promise, or keeps it by too small a margin.
#[derive(Clone)]
pub(crate) struct Obstacle {
    pub target: Target,
    /// The run, with only the failing promises listed.
    pub trial: Trial,
}

/// A choice among the durations with which each single fault is planned.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Durations {
    All,
    /// Only the longest. It finds nearly all counterexamples, in a quarter of the runs.
    #[default]
    Longest,
    /// All but the longest, to complete an earlier pass over the same design.
    Shorter,
}

/// Options for one test pass over a design's single faults: which targets to test or skip, which counterexamples to
/// rerun, whether to stop at the first, and whether to fill the table of weak spots.
#[derive(Clone, Default)]
pub(crate) struct Scope {
    /// The fault targets to test, or `None` for all. The fault-free baseline is always run.
    pub spots: Option<BTreeSet<Spot>>,
    pub durations: Durations,
    pub skipped: BTreeSet<Target>,
    /// The targets and promise groups for which a narrow margin is accepted, so that only a violation counts.
    pub without_margin: BTreeSet<Target>,
    /// Known counterexamples, which are rerun first regardless of `spots`.
    pub known: Vec<Obstacle>,
    pub ends_at_first: bool,
    /// Whether the results go into the table of weak spots. Such a pass uses only the scenario's own seed.
    pub is_table: bool,
}

impl Scope {
    pub fn table() -> Scope {
        Scope { is_table: true, durations: Durations::All, ..Scope::default() }
    }

    fn has(&self, spot: &Spot) -> bool {
        self.spots.as_ref().is_none_or(|spots| spots.contains(spot))
    }

    /// Returns the schedules of a plan that are in scope. A plan lists each fault with its longest duration first.
    fn selected(&self, mut planned: Vec<(Spot, Schedule)>) -> Vec<(Spot, Schedule)> {
        let mut seen = BTreeSet::new();
        planned.retain(|(spot, faults)| {
            let is_longest = seen.insert(fingerprint(&(&faults[0].fault, faults[0].at_ms)));
            let own = if is_longest { Durations::Longest } else { Durations::Shorter };
            self.has(spot) && [Durations::All, own].contains(&self.durations)
        });
        planned
    }
}

#[derive(Clone)]
pub(crate) struct Tester {
    pub request: Rc<Request>,
    pub queue: Queue<Task, Outcome>,
    pub progress: Rc<RefCell<Progress>>,
}

impl Tester {
    /// Returns the task that runs some faults to the end, and explains the run.
    pub fn task(&self, scenario: &Scenario, (spot, group): &Target, faults: &Schedule, seed: u64) -> Task {
        let promises = self.request.groups().swap_remove(*group);
        let mut search = self.request.search(scenario, promises[0]);
        search.scenario.seed = seed;
        if *spot == Spot::Own {
            return Task::Own { search, promises: self.request.promises.clone() };
        }
        Task::Try { search, promises, faults: faults.clone(), is_whole: true }
    }

    /// Runs the faults in `scope`, and returns the first counterexample for each target and group of
    /// promises.
    pub async fn pass(&self, scenario: &Scenario, scope: Scope) -> Vec<Obstacle> {
        let (groups, seed) = (self.request.groups(), scenario.seed);
        let plan = |group: usize| {
            let promises = groups[group].clone();
            self.queue.submit(Task::Plan { search: self.request.search(scenario, promises[0]), promises })
        };
        let mut open: VecDeque<(Target, Pending<Task, Outcome>)> = VecDeque::new();
        let mut submit = |target: Target, faults: &Schedule, seed: u64| {
            if !scope.skipped.contains(&target) || target.0 == Spot::Nothing {
                let mut task = self.task(scenario, &target, faults, seed);
                // The table also explains the runs that keep their promises.
                if let Task::Try { is_whole, .. } = &mut task {
                    *is_whole = scope.is_table;
                }
                open.push_back((target, self.queue.submit(task)));
            }
        };
        // Show the table's first row early: it waits only for the jobs of the first group of promises.
        let at_once = if scope.is_table { 1 } else { groups.len() };
        let mut plans = VecDeque::from_iter((0..at_once).map(plan));
        (0..at_once).for_each(|group| submit((Spot::Nothing, group), &Vec::new(), seed));
        scope
            .known
            .iter()
            .for_each(|known| submit(known.target.clone(), &known.trial.faults, known.trial.seed));
        let (mut planned, mut ranks) = (Vec::new(), BTreeMap::new());
        for group in 0..groups.len() {
            let plan = plans.pop_front().unwrap_or_else(|| plan(group));
            if group >= at_once {
                submit((Spot::Nothing, group), &Vec::new(), seed);
            }
            let Outcome::Planned(schedules) = plan.await else { continue };
            for (spot, faults) in scope.selected(schedules) {
                let rank = *ranks.entry((spot.clone(), group)).and_modify(|rank| *rank += 1).or_insert(0);
                if scope.is_table && group == 0 && rank == 0 && ranks.len() == 1 {
                    submit((spot, group), &faults, seed);
                } else {
                    planned.push((rank, (spot, group), faults));
                }
            }
        }
        if scope.has(&Spot::Own) && scope.durations != Durations::Shorter {
            submit((Spot::Own, 0), &Vec::new(), seed);
        }
        // Schedule round-robin: every part's first run comes before any part's second. Shorter faults stay in the order
        // of the plan, in which a run can go on from the previous one.
        if scope.durations != Durations::Shorter {
            planned.sort_by_key(|(rank, ..)| *rank);
        }
        planned.into_iter().for_each(|(_, target, faults)| submit(target, &faults, seed));

        let (mut obstacles, mut broken_at_baseline) = (Vec::new(), Vec::<Promise>::new());
        while let Some((target, pending)) = open.pop_front() {
            let Outcome::Tried(mut trial) = pending.await else { continue };
            if !scope.is_table {
                trial = self.with_other_seeds(scenario, &target, trial, &OTHER_SEEDS).await;
            }
            if scope.without_margin.contains(&target) {
                trial.promises.retain(|judged| !judged.is_marginal);
            }
            // A promise that is violated in the fault-free run is not blamed on any fault.
            trial.promises.retain(|judged| !broken_at_baseline.contains(&judged.promise));
            let is_broken = trial.promises.iter().any(Judged::fails);
            let is_fault_free =
                target.0 == Spot::Nothing || target.0 == Spot::Own && scenario.faults.is_empty();
            if trial.promises.is_empty() || target.0 == Spot::Own && is_fault_free && !is_broken {
                continue;
            }
            if is_fault_free {
                let broken = trial.promises.iter().filter(|judged| judged.verdict == Verdict::Broken);
                broken_at_baseline.extend(broken.map(|judged| judged.promise));
                let is_open =
                    |group: usize| groups[group].iter().any(|promise| !broken_at_baseline.contains(promise));
                open.retain(|((spot, group), _)| *spot == Spot::Own || is_open(*group));
            }
            if trial.verdict() == Verdict::Broken {
                open.retain(|(other, _)| *other != target);
                obstacles.retain(|marginal: &Obstacle| marginal.target != target);
            }
            if scope.is_table {
                let is_complete = open.iter().all(|((spot, _), _)| *spot != target.0);
                self.progress.borrow_mut().add_to_table(
                    &self.request.design(),
                    &target.0,
                    &trial,
                    is_complete,
                );
            }
            trial.promises.retain(Judged::fails);
            if is_broken
                && !scope.skipped.contains(&target)
                && obstacles.iter().all(|other| other.target != target)
            {
                obstacles.push(Obstacle { target, trial });
                if scope.ends_at_first {
                    break;
                }
            }
        }
        obstacles
    }

    /// Decides the counterexamples that only lack a margin, by running much more traffic. Each then violates a promise,
    /// or has shown a margin and is dropped, or stays undecided.
    pub async fn decide(&self, scenario: &Scenario, obstacles: Vec<Obstacle>) -> Vec<Obstacle> {
        let mut left = Vec::new();
        for Obstacle { target, mut trial } in obstacles {
            if trial.verdict() != Verdict::Broken {
                let task = self.task(scenario, &target, &trial.faults, trial.seed);
                let Outcome::Tried(again) = self.queue.submit(task).await else { continue };
                trial = self.with_other_seeds(scenario, &target, again, &[DECIDING_SEEDS]).await;
                trial.promises.retain(Judged::fails);
            }
            left.extend((!trial.promises.is_empty()).then_some(Obstacle { target, trial }));
        }
        left
    }

    /// Reruns a near miss with other seeds, and returns the first run that violates a promise. If none does,
    /// returns the original run, with any promise that lacks a statistical margin marked as undecided. `stages` has the
    /// total number of reruns after each stage.
    async fn with_other_seeds(
        &self,
        scenario: &Scenario,
        target: &Target,
        mut trial: Trial,
        stages: &[u64],
    ) -> Trial {
        if trial.verdict() == Verdict::Broken || !trial.promises.iter().any(|judged| judged.is_near_miss) {
            return trial;
        }
        let mut others = Vec::new();
        let mut seeds = 0;
        for total in stages.iter().copied() {
            let tasks = (seeds + 1..=total).rev().map(|step| {
                // The harm depends on where a fault falls between two periodic checks, so each rerun has another phase.
                let (mut faults, later_ms) =
                    (trial.faults.clone(), mix(step ^ fingerprint(&trial.faults)) % 1_000);
                faults.iter_mut().for_each(|fault| fault.at_ms += later_ms as f64);
                self.task(scenario, target, &faults, trial.seed.wrapping_add(step))
            });
            for pending in Vec::from_iter(tasks.map(|task| self.queue.submit_first(task))).into_iter().rev() {
                match pending.await {
                    Outcome::Tried(other) if other.verdict() == Verdict::Broken => return other,
                    Outcome::Tried(other) => others.push(other),
                    _ => {}
                }
            }
            seeds = total;
            let narrow = narrow_margins(&trial, &others);
            let is_settled = if narrow.is_empty() {
                // One long stall delays many requests at once, so a few runs with low counts do not show a margin.
                !others.iter().chain([&trial]).any(has_slow_requests)
            } else {
                // More runs cannot show a margin if the mean is already half of what is allowed.
                narrow.iter().all(|(_, used)| *used > 0.5)
            };
            if is_settled {
                break;
            }
        }
        for (index, _) in narrow_margins(&trial, &others) {
            let judged = &mut trial.promises[index];
            (judged.verdict, judged.is_marginal) = (Verdict::Undecided, true);
            judged.said = text!("harden.no-margin", found = judged.said);
        }
        trial
    }
}

/// Whether a request of a run took longer than a latency promise allows.
fn has_slow_requests(trial: &Trial) -> bool {
    trial
        .promises
        .iter()
        .any(|judged| matches!(judged.promise, Promise::P99Below { .. }) && judged.budget.is_some())
}

/// Returns the index of each promise of a near miss for which its reruns show no margin, with the share of the error budget
/// that they use on average. The near miss itself is left out: it was selected for its high count, and would bias the estimate.
fn narrow_margins(near_miss: &Trial, reruns: &[Trial]) -> Vec<(usize, f64)> {
    let narrow = |(index, judged): (usize, &Judged)| {
        let budgets = Vec::from_iter(reruns.iter().map(|rerun| rerun.promises[index].budget));
        let (_, allowed) = judged.budget.or(budgets.iter().find_map(|budget| *budget))?;
        let counts = Vec::from_iter(budgets.iter().map(|budget| budget.map_or(0.0, |(missed, _)| missed)));
        let is_narrow = judged.is_near_miss && !counts.is_empty() && !has_margin(&counts, allowed);
        is_narrow.then(|| (index, counts.iter().sum::<f64>() / counts.len() as f64 / allowed))
    };
    near_miss.promises.iter().enumerate().filter_map(narrow).collect()
}

/// Whether another seed is very unlikely to exceed the `allowed` count, given the `counts` of several runs.
/// The variance is taken to be at least that of a Poisson distribution.
fn has_margin(counts: &[f64], allowed: f64) -> bool {
    let mean = counts.iter().sum::<f64>() / counts.len() as f64;
    let squares: f64 = counts.iter().map(|count| (count - mean) * (count - mean)).sum();
    let variance = mean.max(squares / (counts.len() - 1).max(1) as f64);
    mean + DEVIATIONS * variance.sqrt() <= allowed
}
