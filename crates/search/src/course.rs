//! The course of a search: the run without faults, every single fault, guesses until one breaks the promise, smaller ones, the answer.
//!
//! Jobs come in rounds. A round depends only on the rounds before it, and its results count in the order of its jobs.
//! Results behind the first break are thrown away. So neither the number of workers nor their speed changes the answer.

use super::descent::{Descent, smaller_schedules};
use super::finding::{Break, Closest, Finding, doubt};
use super::plan::Plan;
use super::rig::{Done, Job, Rig, Tried};
use super::single_faults::{self, Pass, SingleFaults};
use super::stage::Stage;
use super::{Quest, QuestError, SCHEDULES_MAX, Schedule};
use faultline_report::coverage::Unjudged;
use faultline_report::verdict::Verdict;
use std::collections::VecDeque;

/// Jobs of a round of guesses: more workers than this have nothing to do.
const ROUND: usize = 32;
/// Runs that may go into making a schedule smaller.
const SHRINK_RUNS_MAX: u32 = 200;
/// Other guesses with fewer faults that are tried before a schedule is made smaller.
const RIVALS_MAX: usize = 8;

enum Phase {
    Calm,
    Looking,
    Shrinking(Descent<Schedule>),
    Showing { is_smallest: bool },
    Broken(Box<Break>),
}

/// A job of the current round.
struct Slot {
    ticket: u32,
    job: Job,
    is_taken: bool,
    done: Option<Done>,
}

/// A search between two results.
pub struct Search {
    quest: Quest,
    stage: Stage,
    /// The schedules of the pass, until their round begins.
    singles: Vec<Schedule>,
    /// None until the run without faults has held, and in a search without the pass.
    pass: Option<SingleFaults>,
    /// The schedule of the pass that came closest. The plan does not hear of the pass, so its guesses do not depend on it.
    closest_single: Option<(Schedule, Tried)>,
    plan: Plan,
    phase: Phase,
    /// The jobs whose results have not counted yet.
    round: VecDeque<Slot>,
    tickets: u32,
    schedules: u32,
    undecided: u32,
    /// Of the first run that was undecided.
    unjudged: Option<Unjudged>,
    shrink_runs: u32,
    simulated_ms: f64,
    first_harm: Option<String>,
}

impl Search {
    pub fn new(quest: Quest) -> Result<Search, QuestError> {
        let stage = Stage::new(&quest)?;
        if Plan::new(&quest).next(&stage).is_none() {
            return Err(QuestError::Model(faultline_texts::text!("search.no-target").to_string()));
        }
        let mut plan = Plan::new(&quest);
        let calm = plan.calm(&stage);
        let mut search = Search {
            quest,
            stage,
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

    pub fn quest(&self) -> &Quest {
        &self.quest
    }

    pub fn stage(&self) -> &Stage {
        &self.stage
    }

    /// The next job with its ticket; none while results are awaited, and when the search is over.
    pub fn take(&mut self) -> Option<(u32, Job)> {
        let wanted = self.wanted();
        let slot = self.round.iter_mut().take(wanted).find(|slot| !slot.is_taken)?;
        slot.is_taken = true;
        Some((slot.ticket, slot.job.clone()))
    }

    /// Takes in a result. One that is no longer wanted is ignored.
    pub fn hear(&mut self, ticket: u32, done: Done) {
        if let Some(slot) = self.round.iter_mut().find(|slot| slot.ticket == ticket) {
            slot.done = Some(done);
        }
        while let Some(Slot { job, done: Some(done), .. }) =
            self.round.pop_front_if(|slot| slot.done.is_some())
        {
            match (job, done) {
                (Job::Try { faults, .. }, Done::Tried(tried)) => self.count(faults, tried),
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

    /// The workers were stopped: their jobs are handed out again.
    pub fn cancel(&mut self) {
        self.round.iter_mut().for_each(|slot| slot.is_taken = slot.done.is_some());
    }

    /// Allows more schedules. The search goes on as if it had been allowed them from the start.
    pub fn allow_more(&mut self, schedules: u32) {
        self.quest.schedules = self.quest.schedules.saturating_add(schedules).min(SCHEDULES_MAX);
    }

    pub fn is_over(&self) -> bool {
        self.wanted() == 0
    }

    /// Schedules that were tried so far.
    pub fn schedules(&self) -> u32 {
        self.schedules
    }

    /// Schedules that will be tried at most. It can grow once, when the run without faults shows the size of the pass.
    pub fn schedules_max(&self) -> u32 {
        self.quest.schedules.saturating_add(if self.quest.pass == Pass::Whole { self.pass_size() } else { 0 })
    }

    fn pass_size(&self) -> u32 {
        self.pass.as_ref().map_or(0, |pass| pass.planned)
    }

    /// Whether a schedule has broken the promise, even if it is still being made smaller.
    pub fn has_found(&self) -> bool {
        !matches!(self.phase, Phase::Calm | Phase::Looking)
    }

    /// The schedule whose result counts next.
    pub fn trying(&self) -> Option<&Schedule> {
        let (Job::Try { faults, .. }
        | Job::Show { faults }
        | Job::Remedy { faults, .. }
        | Job::Pair { faults, .. }) = &self.round.front()?.job;
        Some(faults)
    }

    /// The answer, once the search is over.
    pub fn finding(&self) -> Finding {
        let closest = self.closest_single.iter().chain(self.plan.closest()).filter(|_| !self.has_found());
        let closest = closest.max_by(|one, other| one.1.closeness.total_cmp(&other.1.closeness));
        let is_at_limit = !self.has_found() && self.schedules >= self.schedules_max();
        Finding {
            design: self.stage.design.name.clone(),
            promise: self.stage.promise,
            fault_model: self.stage.model.clone(),
            seed: self.quest.seed,
            first_harm: self.first_harm.clone(),
            doubt: doubt(&self.stage).filter(|_| !self.has_found()),
            run_ms: self.stage.scenario.duration_ms,
            schedules: self.schedules,
            undecided: self.undecided,
            verdict: Verdict::of(self.has_found(), self.schedules > 0 && self.unjudged.is_none()),
            unjudged: self.unjudged.clone().filter(|_| !self.has_found()),
            single_faults: self
                .pass
                .as_ref()
                .map(|pass| pass.after(&self.stage, self.schedules, is_at_limit)),
            shrink_runs: self.shrink_runs,
            simulated_ms: libm::round(self.simulated_ms),
            closest: closest.map(|(faults, tried)| Closest::of(&self.stage, faults, &tried.strain)),
            broken: if let Phase::Broken(found) = &self.phase { Some(Break::clone(found)) } else { None },
        }
    }

    /// How many jobs of the round lie within the bound on schedules.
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
                descent.accept(|faults| smaller(&self.stage, faults));
                self.round.clear();
            } else {
                descent.reject();
            }
            return;
        }
        if !faults.is_empty() {
            self.schedules += 1;
            self.undecided += u32::from(!tried.standing.is_decided);
        }
        if !tried.standing.is_decided && self.unjudged.is_none() {
            let standing = tried.standing.clone();
            self.unjudged = Some(Unjudged::new(standing.unjudged_parts, standing.said));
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
            .filter(|rival| rival.len() < faults.len() && self.stage.can_run(rival));
        let steps = rivals.take(RIVALS_MAX).chain(smaller(&self.stage, &faults)).collect();
        self.phase = Phase::Shrinking(Descent::new(faults, steps));
    }

    fn survived(&mut self, faults: Schedule, tried: Tried) {
        if faults.is_empty() && self.quest.has_pass() {
            let roles = tried.lineage.as_ref().map_or(&[][..], |lineage| &lineage.roles);
            let singles = single_faults::schedules(&self.stage, roles);
            self.pass = Some(SingleFaults::planned(&self.stage, &singles));
            self.singles = singles;
        }
        if faults.is_empty() || self.schedules > self.pass_size() {
            self.plan.survived(&self.stage, faults, tried);
        } else if self.closest_single.as_ref().is_none_or(|(_, other)| tried.closeness > other.closeness) {
            self.closest_single = Some((faults, tried));
        }
    }

    fn next_round(&mut self) {
        let jobs = match &self.phase {
            // No schedule of the pass depends on the result of another, so the pass is one round.
            Phase::Looking if !self.singles.is_empty() => self
                .singles
                .drain(..)
                .map(|faults| Job::Try { faults, look_ms: None, is_whole: false })
                .collect(),
            Phase::Looking => (0..ROUND).map_while(|_| self.plan.next(&self.stage)).collect(),
            Phase::Shrinking(descent) => {
                let left = if self.quest.shrinks { SHRINK_RUNS_MAX - self.shrink_runs } else { 0 };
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

/// The run without faults has held already.
fn smaller(stage: &Stage, faults: &Schedule) -> Vec<Schedule> {
    let mut steps = smaller_schedules(faults, stage.model.shortest_ms);
    steps.retain(|step| !step.is_empty() && stage.can_run(step));
    steps
}

/// A search that does its own jobs, one at a time.
pub struct Alone {
    pub search: Search,
    rig: Rig,
}

impl Alone {
    pub fn new(quest: Quest) -> Result<Alone, QuestError> {
        Ok(Alone { rig: Rig::new(&quest)?, search: Search::new(quest)? })
    }

    /// Does one job; false if none is left.
    pub fn step(&mut self) -> bool {
        let Some((ticket, job)) = self.search.take() else { return false };
        self.search.hear(ticket, self.rig.work(&job));
        true
    }
}

/// Searches to the end in this thread.
pub fn find(quest: Quest) -> Result<Finding, QuestError> {
    let mut alone = Alone::new(quest)?;
    while alone.step() {}
    Ok(alone.search.finding())
}
