//! Runs the jobs of a fault search. Each thread or worker has its own rig.
//!
//! All schedules are identical up to their first fault. So a rig runs the design once without faults, and
//! each trial starts from a copy of that state just before its first fault, or from a later state of a trial
//! with the same prefix.

use super::evaluation::{Weighed, combine, weigh};
use super::finding::Break;
use super::forks::Forks;
use super::lineage::Lineage;
use super::plan::Plan;
use super::setup::{SearchSetup, end_ms};
use super::survey::{Role, SLICE_MS, SURVEY_MS, Survey};
use super::{Schedule, SearchError, SearchRequest};
use faultline_cluster::causes::Reaction;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::tap::Wanted;
use faultline_engine::{SimDuration, SimTime};
use faultline_quantity::Unit;
use faultline_report::promises::{PromiseStatus, is_broken_for_good};
use faultline_scenario::promise::Promise;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::Session;
use faultline_session::schedule::FaultSchedule;
use faultline_session::state::State;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Number of writes that a message trace should cover, and the trace's minimum and maximum length in ms.
const LOOK_WRITES: f64 = 20.0;
const LOOK_MS: (f64, f64) = (300.0, 4_000.0);
/// Interval at which a search run checks whether its outcome is certain. Also the minimum progress worth
/// caching as a snapshot.
const STRIDE: SimDuration = SimDuration::from_ms(250);

/// A unit of search work. Its result depends only on the job and the search request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Job {
    Try {
        faults: Schedule,
        /// The time at which to start tracing the messages of writes, in ms, or `None` for no trace.
        look_ms: Option<f64>,
        /// Whether to run to the end even if the guarantee still holds some time after the last fault. With
        /// faults, such a run only needs a verdict, so it stops once the guarantee is irreversibly broken.
        is_whole: bool,
    },
    /// Replays a counterexample's faults from the start, as opening its link would, and collects the
    /// evidence.
    Show { faults: Schedule },
    /// Tests the proposed fix with index `number` against a fault schedule.
    Remedy { faults: Schedule, number: usize },
    /// Tests a combination of fixes.
    Combination { faults: Schedule },
}

/// The result of a job.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Done {
    Tried(Box<Tried>),
    Shown(Box<Break>),
    Weighed(Box<Weighed>),
    /// No second fix could be combined with the first.
    NoCombination,
}

/// The result of running one fault schedule.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Tried {
    pub standing: PromiseStatus,
    /// A score for ranking the fault schedules of one search. Higher is closer to breaking the guarantee.
    pub closeness: f64,
    /// A clause describing the symptom, such as stale reads, by which the run came close to breaking the
    /// guarantee.
    pub strain: String,
    /// The simulated time from the first fault to the end of the trial.
    pub simulated_ms: f64,
    pub lineage: Option<Lineage>,
    /// The parts in which a replica was promoted.
    pub failed_over: Vec<usize>,
}

pub struct Rig {
    request: SearchRequest,
    setup: SearchSetup,
    calm: Session,
    forks: Forks,
    shared: SimDuration,
}

impl Rig {
    pub fn new(request: &SearchRequest) -> Result<Rig, SearchError> {
        Rig::checking(request, &[request.promise])
    }

    /// Creates a rig whose runs have the checkers for all of `promises`.
    pub fn checking(request: &SearchRequest, promises: &[Promise]) -> Result<Rig, SearchError> {
        let mut setup = SearchSetup::new(request)?;
        setup.scenario.checks.promises = promises.iter().map(Promise::to_string).collect();
        let calm = Session::open(setup.scenario.clone(), None, Vec::new(), None)?;
        Ok(Rig { request: request.clone(), setup, calm, forks: Forks::default(), shared: SimDuration::ZERO })
    }

    pub fn setup(&self) -> &SearchSetup {
        &self.setup
    }

    /// Returns how much simulated time was skipped by resuming from cached snapshots, counted from each run's
    /// first fault. It affects no result.
    pub fn shared(&self) -> SimDuration {
        self.shared
    }

    /// Runs a job handed out by a search with the same request.
    pub fn work(&mut self, job: &Job) -> Done {
        match job {
            Job::Try { faults, look_ms, is_whole } => {
                Done::Tried(Box::new(self.trial(faults, *look_ms, *is_whole)))
            }
            Job::Show { faults } => Done::Shown(Box::new(Break::of(&self.setup, faults))),
            Job::Remedy { faults, number } => {
                Done::Weighed(Box::new(weigh(&self.request, &self.setup, faults, *number)))
            }
            Job::Combination { faults } => combine(&self.request, &self.setup, faults)
                .map_or(Done::NoCombination, |weighed| Done::Weighed(Box::new(weighed))),
        }
    }

    /// Returns the schedules of the single-fault pass, as a search with the same request tries them.
    pub fn single_faults(&mut self) -> Vec<Schedule> {
        let script = FaultSchedule::new(&self.setup.with_operations(&Vec::new()), &[]);
        let mut state = self.calm_until(SimTime::ZERO, &script);
        if let Job::Try { look_ms: Some(look_ms), .. } = Plan::new(&self.request).calm(&self.setup) {
            state.run_until(moment(look_ms), &script);
        }
        super::single_faults::schedules(&self.setup, &self.survey(state, &script))
    }

    /// Runs a fault schedule, and returns whether `is_fine` accepts the run at `early`, or else at its end.
    pub fn passes(
        &mut self,
        faults: &Schedule,
        early: SimTime,
        is_fine: impl Fn(&ClusterRun, &FaultSchedule) -> bool,
    ) -> bool {
        let script = FaultSchedule::new(&self.setup.with_operations(faults), &[]);
        let end = moment(self.setup.duration_ms(faults));
        let mut state = self.resume(faults, &script, early.min(end), |_| true);
        self.run_and_fork(&mut state, &script, early.min(end));
        if is_fine(&state.clusters[0], &script) {
            return true;
        }
        early < end && {
            state.run_until(end, &script);
            is_fine(&state.clusters[0], &script)
        }
    }

    /// Returns the latest known state of a schedule's run, up to `until`, that `is_usable` accepts.
    fn resume(
        &mut self,
        faults: &Schedule,
        script: &FaultSchedule,
        until: SimTime,
        is_usable: impl Fn(&State) -> bool,
    ) -> State {
        let begin = begin_of(faults);
        let mut state =
            match self.forks.latest(script, until).filter(|fork| fork.now > begin && is_usable(fork)) {
                Some(fork) => {
                    self.shared = self.shared + fork.now.since(begin);
                    fork
                }
                None => self.calm_until(begin, script),
            };
        state.clusters[0].end_at(moment(self.setup.duration_ms(faults)));
        state
    }

    fn trial(&mut self, faults: &Schedule, look_ms: Option<f64>, is_whole: bool) -> Tried {
        let script = FaultSchedule::new(&self.setup.with_operations(faults), &[]);
        let (promise, end) = (self.setup.promise, moment(self.setup.duration_ms(faults)));
        let begin = begin_of(faults);
        let operations = self.setup.scenario.faults.iter().map(|operation| operation.at_ms);
        let lifted_ms = faults.iter().map(end_ms).chain(operations).fold(0.0, f64::max);
        let aftermath_ms = self.setup.aftermath_ms.filter(|_| !is_whole);
        let enough = aftermath_ms.map_or(end, |ms| moment(lifted_ms + ms).min(end));
        let is_certain = |state: &State| {
            is_whole && !faults.is_empty() && is_broken_for_good(promise, &state.clusters[0], &script)
        };
        // A trial ends at the same time whichever fork it resumed: no fork is past that time, and strides
        // count from zero.
        let mut state =
            self.resume(faults, &script, look_ms.map_or(enough, moment), |fork| !is_certain(fork));
        let is_surveyed = faults.is_empty() && self.request.has_pass();
        let lineage = look_ms.map(|look_ms| self.look(&mut state, &script, look_ms, is_surveyed));
        while state.now < enough && !is_certain(&state) {
            let until = SimTime((state.now.0 + 1).next_multiple_of(STRIDE.0));
            self.run_and_fork(&mut state, &script, until.min(enough));
        }
        let mut status = PromiseStatus::of(promise, &state.clusters[0], &script);
        // Only the whole run counts: what seems lost can still turn up.
        if status.is_broken && state.now < end && !is_whole {
            state.run_until(end, &script);
            status = PromiseStatus::of(promise, &state.clusters[0], &script);
        }
        let (closeness, strain) = closeness(promise, &status, &state.clusters[0]);
        let run = &state.clusters[0];
        let promotions =
            run.recoveries().iter().filter(|one| one.reaction == Reaction::Promotion && one.at > begin);
        Tried {
            failed_over: promotions.filter(|_| !faults.is_empty()).map(|one| run.part_of(one.node)).collect(),
            standing: status,
            closeness,
            strain,
            simulated_ms: state.now.since(begin).as_ms_f64(),
            lineage,
        }
    }

    /// Returns the simulation state just after a script's first fault has begun.
    fn calm_until(&mut self, begin: SimTime, script: &FaultSchedule) -> State {
        self.calm.run_until(begin);
        let mut state = self.calm.state_before(begin);
        state.clusters[0].check_only_promises();
        state.run_until(begin, script);
        state
    }

    /// Advances to `until`, caching the state before each fault action, where the next schedule may diverge.
    fn run_and_fork(&mut self, state: &mut State, script: &FaultSchedule, until: SimTime) {
        while let Some((at, _)) = script.act_after(state.acts_done).filter(|(at, _)| *at <= until) {
            let last = state.acts_done.checked_sub(1).and_then(|last| script.act_after(last));
            let is_new = state.now.0 + 1 < at.0 && last.is_some_and(|(last, _)| at.since(last) >= STRIDE);
            if is_new {
                state.run_until(SimTime(at.0 - 1), script);
                self.forks.keep(script, state);
            }
            state.run_until(at, script);
        }
        state.run_until(until, script);
    }

    /// Records the run's messages from `look_ms` on, and returns the messages and nodes that its operations
    /// depended on.
    fn look(
        &mut self,
        state: &mut State,
        script: &FaultSchedule,
        look_ms: f64,
        is_surveyed: bool,
    ) -> Lineage {
        let workload = &self.setup.scenario.workload;
        let writes_per_ms = workload.rate_per_s * (1.0 - workload.reads).max(0.001) / 1e3;
        let until = moment(look_ms + (LOOK_WRITES / writes_per_ms).clamp(LOOK_MS.0, LOOK_MS.1));
        self.run_and_fork(state, script, moment(look_ms));
        let roles = if is_surveyed { self.survey(state.clone(), script) } else { Vec::new() };
        state.clusters[0].begin_tap(Wanted::Everything);
        state.run_until(until.min(self.calm.end()), script);
        let tap = state.clusters[0].end_tap().expect("it was begun");
        Lineage { roles, ..Lineage::of(&self.setup, &state.clusters[0], &tap, moment(look_ms)) }
    }

    /// Observes the run from the given state on to classify its nodes by what they do, within the period in
    /// which faults may begin.
    fn survey(&self, mut state: State, script: &FaultSchedule) -> Vec<Role> {
        let from_ms = state.now.as_ms_f64();
        let until = moment((from_ms + SURVEY_MS).min(self.setup.until_ms));
        let mut survey = Survey::new(&self.setup, from_ms);
        while state.now < until {
            state.clusters[0].begin_tap(Wanted::Everything);
            state.run_until((state.now + SimDuration::from_ms_f64(SLICE_MS)).min(until), script);
            survey.observe(&state.clusters[0].end_tap().expect("it was begun"));
        }
        let mut roles = survey.roles();
        if !self.setup.scenario.faults.is_empty() {
            state.run_until(moment(self.setup.until_ms), script);
            roles.extend(super::operations::participants(&self.setup, &state));
        }
        roles
    }
}

/// Runs one design of a scenario with the scenario's own faults, and checks a guarantee.
pub fn judge(scenario: &Scenario, cluster: usize, promise: &Promise) -> Result<PromiseStatus, ScenarioError> {
    let mut scenario = scenario.clone();
    scenario.checks.promises = vec![promise.to_string()];
    let session = finished(scenario, cluster)?;
    Ok(PromiseStatus::of(*promise, &session.clusters()[0], session.script()))
}

/// Runs one design of a scenario to its end, and returns the session.
pub(super) fn finished(scenario: Scenario, cluster: usize) -> Result<Session, ScenarioError> {
    let mut session = Session::open(scenario, None, Vec::new(), None)?;
    session.without_checkpoints();
    session.keep_only(cluster);
    session.run_until(session.end());
    Ok(session)
}

fn begin_of(faults: &Schedule) -> SimTime {
    moment(faults.first().map_or(0.0, |first| first.at_ms))
}

pub(super) fn moment(ms: f64) -> SimTime {
    SimTime::ZERO + SimDuration::from_ms_f64(ms)
}

/// Scores how close a run came to breaking a guarantee: by the measured value if the guarantee has a limit,
/// and otherwise by symptoms such as stale reads.
fn closeness(promise: Promise, status: &PromiseStatus, run: &ClusterRun) -> (f64, String) {
    match promise {
        Promise::Answered { .. } | Promise::Available { .. } => {
            return (100.0 - status.amount, status.said.clone());
        }
        // Any measured amount outranks all symptoms.
        _ if status.amount > 0.0 => return (1_000.0 + status.amount, status.said.clone()),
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
