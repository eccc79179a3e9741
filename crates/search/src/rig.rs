//! Does the runs of a search. Each thread or worker has a rig of its own.
//!
//! All schedules are alike until their first fault. So a rig runs the design once without faults, and every trial begins
//! with a copy of that world from just before its first fault, or with a later one of a trial that began in the same way.

use super::finding::Break;
use super::forks::Forks;
use super::lineage::Lineage;
use super::stage::{Stage, end_ms};
use super::survey::{Role, SLICE_MS, SURVEY_MS, Survey};
use super::weighing::{Weighed, weigh, weigh_pair};
use super::{Quest, QuestError, Schedule};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::tap::Wanted;
use faultline_engine::{SimDuration, SimTime};
use faultline_quantity::Unit;
use faultline_report::promises::{Standing, is_broken_for_good};
use faultline_scenario::promise::Promise;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::Session;
use faultline_session::script::Script;
use faultline_session::state::State;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Writes that a look at a run should see, and the shortest and longest look.
const LOOK_WRITES: f64 = 20.0;
const LOOK_MS: (f64, f64) = (300.0, 4_000.0);
/// How often a trial is asked whether its outcome is certain, and the least time that is worth a fork.
const STRIDE: SimDuration = SimDuration::from_ms(250);

/// A piece of work whose result depends on the quest alone.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Job {
    Try {
        faults: Schedule,
        /// The moment from which the lineage is taken.
        look_ms: Option<f64>,
        /// Whether the run goes to its end even if the promise has held through the aftermath. Of such a run with faults only
        /// the verdict is wanted, so it ends as soon as the promise is broken for good.
        is_whole: bool,
    },
    /// Runs a breaking schedule from the start, as anybody would who opens it.
    Show { faults: Schedule },
    /// Tries the remedy with this number against a schedule.
    Remedy { faults: Schedule, number: usize },
    /// Tries it together with a second one.
    Pair { faults: Schedule, number: usize },
}

/// The result of a job.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Done {
    Tried(Tried),
    Shown(Box<Break>),
    Weighed(Box<Weighed>),
    /// No second remedy fits.
    NoPair,
}

/// What came of one schedule.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Tried {
    pub standing: Standing,
    /// A rank among schedules of one search: the higher, the closer to breaking the promise.
    pub closeness: f64,
    /// What the rank rests on, as a clause.
    pub strain: String,
    /// The simulated time from the first fault to the end of the trial.
    pub simulated_ms: f64,
    pub lineage: Option<Lineage>,
}

pub struct Rig {
    quest: Quest,
    stage: Stage,
    calm: Session,
    forks: Forks,
    shared: SimDuration,
}

impl Rig {
    pub fn new(quest: &Quest) -> Result<Rig, QuestError> {
        let stage = Stage::new(quest)?;
        let calm = Session::open(stage.scenario.clone(), None, Vec::new(), None)?;
        Ok(Rig { quest: quest.clone(), stage, calm, forks: Forks::default(), shared: SimDuration::ZERO })
    }

    /// The simulated time behind first faults that trials have taken over from earlier ones. No result depends on it.
    pub fn shared(&self) -> SimDuration {
        self.shared
    }

    /// Does a job that a search for the same quest has handed out.
    pub fn work(&mut self, job: &Job) -> Done {
        match job {
            Job::Try { faults, look_ms, is_whole } => Done::Tried(self.trial(faults, *look_ms, *is_whole)),
            Job::Show { faults } => Done::Shown(Box::new(Break::of(&self.stage, faults))),
            Job::Remedy { faults, number } => {
                Done::Weighed(Box::new(weigh(&self.quest, &self.stage, faults, *number)))
            }
            Job::Pair { faults, number } => weigh_pair(&self.quest, &self.stage, faults, *number)
                .map_or(Done::NoPair, |weighed| Done::Weighed(Box::new(weighed))),
        }
    }

    fn trial(&mut self, faults: &Schedule, look_ms: Option<f64>, is_whole: bool) -> Tried {
        let script = Script::new(faults, &[]);
        let (promise, end) = (self.stage.promise, self.calm.end());
        let begin = moment(faults.first().map_or(0.0, |first| first.at_ms));
        let lifted_ms = faults.iter().map(end_ms).fold(0.0, f64::max);
        let aftermath_ms = self.stage.aftermath_ms.filter(|_| !is_whole);
        let enough = aftermath_ms.map_or(end, |ms| moment(lifted_ms + ms).min(end));
        let is_certain = |state: &State| {
            is_whole && !faults.is_empty() && is_broken_for_good(promise, &state.clusters[0], &script)
        };
        // A trial ends at the same moment whichever fork it began with: none is past that, and strides count from zero.
        let fork = self.forks.latest(&script, look_ms.map_or(enough, moment));
        let mut state = match fork.filter(|fork| fork.now > begin && !is_certain(fork)) {
            Some(fork) => {
                self.shared = self.shared + fork.now.since(begin);
                fork
            }
            None => self.calm_until(begin, &script),
        };
        let is_surveyed = faults.is_empty() && self.quest.has_pass();
        let lineage = look_ms.map(|look_ms| self.look(&mut state, &script, look_ms, is_surveyed));
        while state.now < enough && !is_certain(&state) {
            let until = SimTime((state.now.0 + 1).next_multiple_of(STRIDE.0));
            self.run_and_fork(&mut state, &script, until.min(enough));
        }
        let mut standing = Standing::of(promise, &state.clusters[0], &script);
        // Only the whole run counts: what seems lost can still turn up.
        if standing.is_broken && state.now < end && !is_whole {
            state.run_until(end, &script);
            standing = Standing::of(promise, &state.clusters[0], &script);
        }
        let (closeness, strain) = closeness(promise, &standing, &state.clusters[0]);
        Tried { standing, closeness, strain, simulated_ms: state.now.since(begin).as_ms_f64(), lineage }
    }

    /// The state in which the first fault of a script has just begun.
    fn calm_until(&mut self, begin: SimTime, script: &Script) -> State {
        self.calm.run_until(begin);
        let mut state = self.calm.state_before(begin);
        state.clusters[0].check_only_promises();
        state.run_until(begin, script);
        state
    }

    /// Goes on to `until`, and keeps the state before each act on the way: the next schedule may differ from there on.
    fn run_and_fork(&mut self, state: &mut State, script: &Script, until: SimTime) {
        while let Some((at, _)) = script.act_after(state.acts_done).filter(|(at, _)| *at <= until) {
            let last = state.acts_done.checked_sub(1).and_then(|last| script.act_after(last));
            let is_new = state.now.0 + 1 < at.0 && last.is_some_and(|(last, _)| at.since(last) >= STRIDE);
            // Schedules of one fault hardly ever begin alike.
            if is_new && self.stage.model.in_all > 1 {
                state.run_until(SimTime(at.0 - 1), script);
                self.forks.keep(script, state);
            }
            state.run_until(at, script);
        }
        state.run_until(until, script);
    }

    /// Takes the lineage of a stretch.
    fn look(&mut self, state: &mut State, script: &Script, look_ms: f64, is_surveyed: bool) -> Lineage {
        let workload = &self.stage.scenario.workload;
        let writes_per_ms = workload.rate_per_s * (1.0 - workload.reads).max(0.001) / 1e3;
        let until = moment(look_ms + (LOOK_WRITES / writes_per_ms).clamp(LOOK_MS.0, LOOK_MS.1));
        self.run_and_fork(state, script, moment(look_ms));
        let roles = if is_surveyed { self.survey(state.clone(), script) } else { Vec::new() };
        state.clusters[0].begin_tap(Wanted::Everything);
        state.run_until(until.min(self.calm.end()), script);
        let tap = state.clusters[0].end_tap().expect("it was begun");
        Lineage { roles, ..Lineage::of(&self.stage, &state.clusters[0], &tap, moment(look_ms)) }
    }

    /// Surveys the run from this state on, for as long as faults may begin.
    fn survey(&self, mut state: State, script: &Script) -> Vec<Role> {
        let from_ms = state.now.as_ms_f64();
        let until = moment((from_ms + SURVEY_MS).min(self.stage.until_ms));
        let mut survey = Survey::new(&self.stage, from_ms);
        while state.now < until {
            state.clusters[0].begin_tap(Wanted::Everything);
            state.run_until((state.now + SimDuration::from_ms_f64(SLICE_MS)).min(until), script);
            survey.hear(&state.clusters[0].end_tap().expect("it was begun"));
        }
        survey.roles()
    }
}

/// Runs one design of a scenario with the scenario's own faults, and holds it against a promise.
pub fn judge(scenario: &Scenario, cluster: usize, promise: &Promise) -> Result<Standing, ScenarioError> {
    let mut scenario = scenario.clone();
    scenario.checks.promises = vec![promise.to_string()];
    let session = finished(scenario, cluster)?;
    Ok(Standing::of(*promise, &session.clusters()[0], session.script()))
}

/// The whole run of one design.
pub(super) fn finished(scenario: Scenario, cluster: usize) -> Result<Session, ScenarioError> {
    let mut session = Session::open(scenario, None, Vec::new(), None)?;
    session.without_checkpoints();
    session.keep_only(cluster);
    session.run_until(session.end());
    Ok(session)
}

pub(super) fn moment(ms: f64) -> SimTime {
    SimTime::ZERO + SimDuration::from_ms_f64(ms)
}

/// A promise with a limit is as close as its figure. The others are all or nothing, so signs of copies that disagree rank them.
fn closeness(promise: Promise, standing: &Standing, run: &ClusterRun) -> (f64, String) {
    match promise {
        Promise::Answered { .. } | Promise::Available { .. } => {
            return (100.0 - standing.amount, standing.said.clone());
        }
        // Above all signs.
        _ if standing.amount > 0.0 => return (1_000.0 + standing.amount, standing.said.clone()),
        _ => {}
    }
    let recorder = run.recorder();
    type Say = fn(String) -> String;
    let signs: [(u64, f64, Say); 4] = [
        (recorder.errant_transactions, 4.0, |count| text!("search.strain.errant", count)),
        (recorder.counts.stale_reads, 2.0, |count| text!("promise.found.stale", count)),
        (recorder.counts.unknown, 0.5, |count| text!("search.strain.unknown", count)),
        (recorder.counts.failed, 0.2, |count| text!("search.strain.failed", count)),
    ];
    let rank = signs.iter().map(|(count, weight, _)| weight * libm::log1p(*count as f64)).sum();
    let gravest = signs
        .iter()
        .find(|(count, ..)| *count > 0)
        .map(|(count, _, say)| say(Unit::Count.written(*count as f64)));
    (rank, gravest.unwrap_or_else(|| text!("search.strain.none").to_string()))
}
