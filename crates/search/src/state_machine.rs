//! The state machine of a fault search. Its phases are the fault-free run, all single faults, guesses until
//! one breaks the promise, shrinking, and the result.
//!
//! Jobs are issued in rounds. A round depends only on earlier rounds, its results are processed in job order,
//! and results after the first break are discarded. So neither the number of workers nor their speed changes
//! the answer.

use super::descent::{Descent, smaller_schedules};
use super::finding::{Break, Closest, Finding, doubt};
use super::plan::Plan;
use super::rig::{Done, Job, Rig, Tried};
use super::setup::SearchSetup;
use super::single_faults::{self, Pass, SingleFaults};
use super::{SCHEDULES_MAX, Schedule, SearchError, SearchRequest};
use faultline_jobs::{JobSource, NewWorker};
use faultline_quantity::Unit;
use faultline_report::coverage::Unjudged;
use faultline_report::verdict::Verdict;
use faultline_texts::text;
use std::collections::VecDeque;

/// Maximum number of fault schedules handed out per round, and so the most workers that can be busy. The
/// initial round of single faults is not limited by this.
const ROUND: usize = 32;
/// Maximum number of runs spent on shrinking a fault schedule.
const SHRINK_RUNS_MAX: u32 = 200;
/// Maximum number of untried schedules with fewer faults to run before shrinking a counterexample.
const RIVALS_MAX: usize = 8;

enum Phase {
    Calm,
    Looking,
    Shrinking(Descent<Schedule>),
    Showing { is_smallest: bool },
    Broken(Box<Break>),
}

/// A job in the search's current round, with its progress and result.
struct Slot {
    ticket: u32,
    job: Job,
    is_taken: bool,
    done: Option<Done>,
}

/// The state of a fault search, which hands out jobs and consumes their results.
pub struct Search {
    request: SearchRequest,
    setup: SearchSetup,
    /// The single-fault schedules, held until their round begins.
    singles: Vec<Schedule>,
    /// The progress through the single faults. `None` until the fault-free run has kept the guarantee, or if
    /// that phase is skipped.
    pass: Option<SingleFaults>,
    /// The single-fault schedule that came closest to breaking the guarantee. It is kept separately, so that
    /// later schedules do not depend on the single-fault phase.
    closest_single: Option<(Schedule, Tried)>,
    plan: Plan,
    phase: Phase,
    /// The jobs whose results have not been processed yet.
    round: VecDeque<Slot>,
    tickets: u32,
    schedules: u32,
    undecided: u32,
    /// Which operations went unchecked in the first inconclusive run, and why.
    unjudged: Option<Unjudged>,
    /// The stores whose failover may take longer than any fault, and has not happened yet, each with its time in ms.
    untested_failovers: Vec<(usize, f64)>,
    shrink_runs: u32,
    simulated_ms: f64,
    first_harm: Option<String>,
}

impl Search {
    pub fn new(request: SearchRequest) -> Result<Search, SearchError> {
        let setup = SearchSetup::new(&request)?;
        if Plan::new(&request).next(&setup).is_none() {
            return Err(SearchError::Model(text!("search.no-target").to_string()));
        }
        let mut plan = Plan::new(&request);
        let calm = plan.calm(&setup);
        let mut search = Search {
            untested_failovers: if request.has_pass() { setup.slow_failovers() } else { Vec::new() },
            request,
            setup,
            singles: Vec::new(),
            pass: None,
            closest_single: None,
            plan,
            phase: Phase::Calm,
            round: VecDeque::new(),
            tickets: 0,
            schedules: 0,
            undecided: 0,
            unjudged: None,
            shrink_runs: 0,
            simulated_ms: 0.0,
            first_harm: None,
        };
        search.begin_round(vec![calm]);
        Ok(search)
    }

    pub fn quest(&self) -> &SearchRequest {
        &self.request
    }

    pub fn stage(&self) -> &SearchSetup {
        &self.setup
    }

    /// Raises the limit on schedules. The search continues as if it had had the higher limit from the start.
    pub fn allow_more(&mut self, schedules: u32) {
        self.request.schedules = self.request.schedules.saturating_add(schedules).min(SCHEDULES_MAX);
    }

    /// Returns the number of fault schedules tried so far.
    pub fn schedules(&self) -> u32 {
        self.schedules
    }

    /// Returns the maximum number of schedules to try. It can grow once, when the fault-free run reveals the
    /// size of the single-fault pass.
    pub fn schedules_max(&self) -> u32 {
        self.request.schedules.saturating_add(if self.request.pass == Pass::Whole {
            self.pass_size()
        } else {
            0
        })
    }

    fn pass_size(&self) -> u32 {
        self.pass.as_ref().map_or(0, |pass| pass.planned)
    }

    /// Returns whether a fault schedule has broken the guarantee, even if it is still being shrunk.
    pub fn has_found(&self) -> bool {
        !matches!(self.phase, Phase::Calm | Phase::Looking)
    }

    /// Returns the fault schedule whose result is processed next.
    pub fn trying(&self) -> Option<&Schedule> {
        let (Job::Try { faults, .. }
        | Job::Show { faults }
        | Job::Remedy { faults, .. }
        | Job::Combination { faults }) = &self.round.front()?.job;
        Some(faults)
    }

    /// Returns the search's result, which is final once the search is over.
    pub fn finding(&self) -> Finding {
        let closest = self.closest_single.iter().chain(self.plan.closest()).filter(|_| !self.has_found());
        let closest = closest.max_by(|one, other| one.1.closeness.total_cmp(&other.1.closeness));
        let is_at_limit = !self.has_found() && self.schedules >= self.schedules_max();
        let unjudged = self.unjudged.clone().or_else(|| self.untested_failover());
        Finding {
            design: self.setup.design.name.clone(),
            promise: self.setup.promise,
            fault_model: self.setup.model.clone(),
            seed: self.request.seed,
            first_harm: self.first_harm.clone(),
            doubt: doubt(&self.setup).filter(|_| !self.has_found()),
            run_ms: self.setup.longest_run_ms(),
            schedules: self.schedules,
            undecided: self.undecided,
            verdict: Verdict::of(self.has_found(), self.schedules > 0 && unjudged.is_none()),
            unjudged: unjudged.filter(|_| !self.has_found()),
            single_faults: self
                .pass
                .as_ref()
                .map(|pass| pass.after(&self.setup, self.schedules, is_at_limit)),
            shrink_runs: self.shrink_runs,
            simulated_ms: libm::round(self.simulated_ms),
            closest: closest.map(|(faults, tried)| Closest::of(&self.setup, faults, &tried.strain)),
            broken: if let Phase::Broken(found) = &self.phase { Some(Break::clone(found)) } else { None },
        }
    }

    /// Returns why the search proves nothing about a store that never failed over.
    fn untested_failover(&self) -> Option<Unjudged> {
        let (part, ms) = self.untested_failovers.first()?;
        let (part, time) = (&self.setup.design.parts[*part], Unit::Ms.written(*ms));
        let longest = Unit::Ms.written(self.setup.model.usual_longest_ms());
        Some(Unjudged::new(
            vec![part.key.clone()],
            text!("search.no-failover", part = part.name(), time, longest),
        ))
    }

    /// Returns how many of the current round's jobs are within the limit on schedules.
    fn wanted(&self) -> usize {
        match self.phase {
            Phase::Looking => {
                self.round.len().min(self.schedules_max().saturating_sub(self.schedules) as usize)
            }
            _ => self.round.len(),
        }
    }

    fn count(&mut self, faults: Schedule, tried: Tried) {
        self.simulated_ms += tried.simulated_ms;
        let is_broken = tried.standing.is_broken;
        if let Phase::Shrinking(descent) = &mut self.phase {
            self.shrink_runs += 1;
            if is_broken {
                descent.accept(|faults| smaller(&self.setup, faults));
                self.round.clear();
            } else {
                descent.reject();
            }
            return;
        }
        if !faults.is_empty() {
            self.schedules += 1;
            self.untested_failovers.retain(|(part, _)| !tried.failed_over.contains(part));
            self.undecided += u32::from(!tried.standing.is_decided);
        }
        if !tried.standing.is_decided && self.unjudged.is_none() {
            let status = tried.standing.clone();
            self.unjudged = Some(Unjudged::new(status.unjudged_parts, status.said));
        }
        if !is_broken {
            self.phase = Phase::Looking;
            return self.survived(faults, tried);
        }
        self.first_harm = Some(tried.standing.said);
        let planned = self.round.drain(..).filter_map(|slot| match slot.job {
            Job::Try { faults, .. } => Some(faults),
            _ => None,
        });
        let rivals = planned
            .chain(self.plan.guesses_left().cloned())
            .filter(|rival| rival.len() < faults.len() && self.setup.can_run(rival));
        let steps = rivals.take(RIVALS_MAX).chain(smaller(&self.setup, &faults)).collect();
        self.phase = Phase::Shrinking(Descent::new(faults, steps));
    }

    fn survived(&mut self, faults: Schedule, tried: Tried) {
        if faults.is_empty() && self.request.has_pass() {
            let roles = tried.lineage.as_ref().map_or(&[][..], |lineage| &lineage.roles);
            let singles = single_faults::schedules(&self.setup, roles);
            self.pass = Some(SingleFaults::planned(&self.setup, &singles));
            self.singles = singles;
        }
        if faults.is_empty() || self.schedules > self.pass_size() {
            self.plan.survived(&self.setup, faults, tried);
        } else if self.closest_single.as_ref().is_none_or(|(_, other)| tried.closeness > other.closeness) {
            self.closest_single = Some((faults, tried));
        }
    }

    fn next_round(&mut self) {
        let jobs = match &self.phase {
            // Single-fault schedules are independent of each other, so the whole pass is one round.
            Phase::Looking if !self.singles.is_empty() => self
                .singles
                .drain(..)
                .map(|faults| Job::Try { faults, look_ms: None, is_whole: false })
                .collect(),
            Phase::Looking => (0..ROUND).map_while(|_| self.plan.next(&self.setup)).collect(),
            Phase::Shrinking(descent) => {
                let left = if self.request.shrinks { SHRINK_RUNS_MAX - self.shrink_runs } else { 0 };
                let job =
                    |faults: &Schedule| Job::Try { faults: faults.clone(), look_ms: None, is_whole: true };
                let mut jobs: Vec<Job> = descent.steps().take(ROUND.min(left as usize)).map(job).collect();
                if jobs.is_empty() {
                    jobs.push(Job::Show { faults: descent.best().clone() });
                    let is_smallest = descent.steps().next().is_none();
                    self.phase = Phase::Showing { is_smallest };
                }
                jobs
            }
            Phase::Calm | Phase::Showing { .. } | Phase::Broken(_) => Vec::new(),
        };
        self.begin_round(jobs);
    }

    fn begin_round(&mut self, jobs: Vec<Job>) {
        for job in jobs {
            self.tickets += 1;
            self.round.push_back(Slot { ticket: self.tickets, job, is_taken: false, done: None });
        }
    }
}

/// Returns the runnable fault schedules that are one step smaller. The empty schedule is excluded, because
/// the fault-free run already kept the guarantee.
fn smaller(setup: &SearchSetup, faults: &Schedule) -> Vec<Schedule> {
    let mut steps = smaller_schedules(faults, setup.model.shortest_ms);
    steps.retain(|step| !step.is_empty() && setup.can_run(step));
    steps
}

impl JobSource for Search {
    type Job = Job;
    type Done = Done;

    fn take(&mut self) -> Option<(u32, Job)> {
        let wanted = self.wanted();
        let slot = self.round.iter_mut().take(wanted).find(|slot| !slot.is_taken)?;
        slot.is_taken = true;
        Some((slot.ticket, slot.job.clone()))
    }

    fn hear(&mut self, ticket: u32, done: Done) {
        if let Some(slot) = self.round.iter_mut().find(|slot| slot.ticket == ticket) {
            slot.done = Some(done);
        }
        while let Some(Slot { job, done: Some(done), .. }) =
            self.round.pop_front_if(|slot| slot.done.is_some())
        {
            match (job, done) {
                (Job::Try { faults, .. }, Done::Tried(tried)) => self.count(faults, *tried),
                (_, Done::Shown(mut shown)) => {
                    shown.is_smallest = matches!(self.phase, Phase::Showing { is_smallest: true });
                    self.phase = Phase::Broken(shown);
                }
                _ => {}
            }
            if self.round.is_empty() {
                self.next_round();
            }
        }
    }

    fn cancel(&mut self) {
        self.round.iter_mut().for_each(|slot| slot.is_taken = slot.done.is_some());
    }

    fn is_over(&self) -> bool {
        self.wanted() == 0
    }

    fn new_worker(&self) -> NewWorker<Job, Done> {
        let request = self.request.clone();
        Box::new(move || {
            let (request, mut rig) = (request.clone(), None);
            Box::new(move |job| {
                rig.get_or_insert_with(|| Rig::new(&request).expect("the search has checked it")).work(job)
            })
        })
    }
}

/// A fault search that runs its own jobs, one at a time.
pub struct SerialSearch {
    pub search: Search,
    rig: Rig,
}

impl SerialSearch {
    pub fn new(request: SearchRequest) -> Result<SerialSearch, SearchError> {
        Ok(SerialSearch { rig: Rig::new(&request)?, search: Search::new(request)? })
    }

    /// Runs the next job. Returns `false` if none is left.
    pub fn step(&mut self) -> bool {
        let Some((ticket, job)) = self.search.take() else { return false };
        self.search.hear(ticket, self.rig.work(&job));
        true
    }
}

/// Runs a fault search to completion on the current thread.
pub fn find(request: SearchRequest) -> Result<Finding, SearchError> {
    let mut alone = SerialSearch::new(request)?;
    while alone.step() {}
    Ok(alone.search.finding())
}
