//! A session: clusters in lockstep, with commands, checkpoints and futures.
//!
//! A run is a pure function of scenario, seed and command log. Rewinding restores the nearest checkpoint and
//! replays from there. A command given in the past forks a new future, which is a branch of the run. The old
//! future stays, and the user can switch back to it.

pub mod lane_support;
mod scripted;

pub use scripted::{ScriptPlayer, latest_end};

use crate::checkpoints::Checkpoints;
use crate::command::{COMMANDS_MAX, Command, LoggedCommand, validate_sql};
use crate::schedule::FaultSchedule;
use crate::state::State;
use faultline_cluster::message::Control;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::world::traffic;
use faultline_engine::fault::ACTIVE_FAULTS_MAX;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_scenario::error::ScenarioError;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::prices::PriceSheet;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::{ClusterSection, Scenario};
use faultline_scenario::validate::{validate, validate_command};
use faultline_texts::text;
use faultline_words::frame::Line;
use faultline_workload::generator::Traffic;
use faultline_workload::recorded::Recording;
use std::rc::Rc;
use thiserror::Error;

/// Maximum number of branches of one run's timeline.
pub const FUTURES_MAX: usize = 16;
/// Maximum number of points in a run's time series.
pub const BUCKETS_MAX: u64 = 400;
/// Number of checkpoints over the length of a run at the densest spacing, before any are evicted.
const CHECKPOINTS_PER_RUN: u64 = 120;
/// Maximum factor by which checkpoints are spaced further apart while the run is far from the time that it is
/// advancing to.
const SPARSER_MAX: u64 = 16;

/// The reason why a command was refused. The session is unchanged.
#[derive(Debug, Error)]
pub enum CommandError {
    #[error(transparent)]
    Invalid(#[from] ScenarioError),
    #[error("{}", text!("said.refused.not_lasting", fault = .0))]
    NotLasting(u32),
    #[error("{}", text!("said.refused.too_many_faults", most = ACTIVE_FAULTS_MAX))]
    TooManyFaults,
    #[error("{}", text!("said.refused.too_many_commands", most = COMMANDS_MAX))]
    TooManyCommands,
    #[error("{}", text!("said.refused.too_many_futures", most = FUTURES_MAX))]
    TooManyFutures,
    #[error("{}", text!("said.refused.traffic_is_recorded"))]
    LoadIsRecorded,
    #[error("{}", text!("said.refused.keys_are_recorded"))]
    KeysAreRecorded,
    #[error("{0}")]
    Sql(String),
    #[error("{}", text!("said.refused.over"))]
    Over,
    #[error("{}", text!("said.refused.no_such_future", future = .0))]
    NoSuchFuture(u32),
}

type BuildCluster = fn(&Scenario, &ClusterSection, &Rc<Traffic>, &PriceSheet, u64, SimDuration) -> ClusterRun;

/// One branch of a run, with its own command log and checkpoints.
#[derive(Clone)]
pub struct Future {
    pub id: u32,
    pub parent: Option<u32>,
    pub forked_at: SimTime,
    pub commands: Vec<LoggedCommand>,
    /// The latest time to which this timeline branch has been simulated.
    pub frontier: SimTime,
    script: FaultSchedule,
    checkpoints: Checkpoints,
}

/// An interactive run of a scenario, which accepts commands and can be rewound and forked.
pub struct Session {
    scenario: Rc<Scenario>,
    seed: u64,
    end: SimTime,
    bucket: SimDuration,
    checkpoint_every: SimDuration,
    /// The target time of the current advance, which may take many calls. Used to space checkpoints.
    heads_for: SimTime,
    state: State,
    futures: Vec<Future>,
    current: usize,
    prices: PriceSheet,
    recorded: bool,
    /// Number of times that the session has jumped in time, as in a rewind, instead of running on.
    leaps: u64,
}

impl Session {
    /// Opens a run at time zero. `seed` overrides the scenario's seed, and `commands` are those of a shared
    /// run. A `recording` replaces generated traffic, and the run then lasts until a second after its last
    /// operation. A scenario's script is played once here, to find its end.
    ///
    /// # Errors
    ///
    /// If the scenario or a command is not valid.
    pub fn open(
        scenario: Scenario,
        seed: Option<u64>,
        commands: Vec<LoggedCommand>,
        recording: Option<Rc<Recording>>,
    ) -> Result<Session, ScenarioError> {
        let mut session = Session::prepare(scenario, seed, commands, recording, ClusterRun::new)?;
        if session.scenario.script.is_some() {
            let mut state = session.state.clone();
            scripted::run_until_settled(&mut state, &session.scenario, session.script());
            session.set_end(state.now.max(session.end));
        }
        Ok(session)
    }

    /// Like [`Session::open`], but does not link the code that plays scripts, and refuses a scenario that has one.
    pub fn open_unscripted(
        scenario: Scenario,
        seed: Option<u64>,
        commands: Vec<LoggedCommand>,
        recording: Option<Rc<Recording>>,
    ) -> Result<Session, ScenarioError> {
        if scenario.script.is_some() {
            return Err(ScenarioError::wrong("script", text!("worker.part-not-loaded")));
        }
        Session::prepare(scenario, seed, commands, recording, ClusterRun::without_script)
    }

    /// Opens a run whose stores take the statements of a console. It cannot be rewound, because those are no commands.
    pub fn open_for_console(scenario: Scenario, seed: Option<u64>) -> Result<Session, ScenarioError> {
        let mut session = Session::prepare(
            scenario,
            seed,
            Vec::new(),
            None,
            |scenario, section, traffic, prices, seed, bucket| {
                let traffic = Rc::new(Traffic { has_console: true, ..Traffic::clone(traffic) });
                ClusterRun::without_script(scenario, section, &traffic, prices, seed, bucket)
            },
        )?;
        session.without_checkpoints();
        Ok(session)
    }

    /// Gives a node of a [console's run](Session::open_for_console) a command.
    pub fn control(&mut self, cluster: usize, node: NodeId, control: Control) {
        self.state.clusters[cluster].control(node, control);
    }

    /// Opens a run at time zero, without extending its end to the end of the scenario's script.
    fn prepare(
        scenario: Scenario,
        seed: Option<u64>,
        commands: Vec<LoggedCommand>,
        recording: Option<Rc<Recording>>,
        build: BuildCluster,
    ) -> Result<Session, ScenarioError> {
        validate(&scenario)?;
        for logged in &commands {
            if let Command::Begin { fault, for_ms } = &logged.command {
                validate_command(&scenario, fault, *for_ms)?;
            }
        }
        let seed = seed.unwrap_or(scenario.seed);
        let mut end = SimTime(SimDuration::from_ms_f64(scenario.duration_ms).0);
        if let Some(last) = recording.as_ref().and_then(|recording| recording.operations.last()) {
            end = SimTime(last.at_ns) + SimDuration::from_ms(1_000);
        }
        let prices = PriceSheet::of(&scenario);
        let bucket = bucket_for(if scenario.script.is_some() {
            end.max(scripted::expected_end(&scenario))
        } else {
            end
        });
        let recorded = recording.is_some();
        let traffic = traffic(&scenario, recording);
        let cluster = |section| build(&scenario, section, &traffic, &prices, seed, bucket);
        let mut state = State::new(scenario.clusters.iter().map(cluster).collect());
        state.clusters.iter_mut().for_each(|run| run.end_at(end));
        if scenario.checks.promised().any(|promise| promise == Promise::Linearizable) {
            state.clusters.iter_mut().for_each(ClusterRun::keep_history);
        }
        let script = FaultSchedule::new(&scenario.faults, &commands);
        let checkpoints = Checkpoints::new(state.clone());
        let first = Future {
            id: 0,
            parent: None,
            forked_at: SimTime::ZERO,
            commands,
            frontier: SimTime::ZERO,
            script,
            checkpoints,
        };
        Ok(Session {
            scenario: Rc::new(scenario),
            seed,
            end,
            bucket,
            checkpoint_every: SimDuration((end.0 / CHECKPOINTS_PER_RUN).max(1)),
            state,
            futures: vec![first],
            current: 0,
            prices,
            recorded,
            leaps: 0,
            heads_for: SimTime::ZERO,
        })
    }

    /// Changes the run's end time. Panics if the run has already begun.
    pub fn set_end(&mut self, end: SimTime) {
        assert_eq!(self.state.now, SimTime::ZERO, "the end is set before the run begins");
        self.end = end;
        self.state.clusters.iter_mut().for_each(|run| run.end_at(end));
        self.futures[self.current].checkpoints = Checkpoints::new(self.state.clone());
        self.checkpoint_every = SimDuration((end.0 / CHECKPOINTS_PER_RUN).max(1));
    }

    /// Removes all clusters but one. Each cluster has its own world, so the remaining cluster runs unchanged.
    /// Panics if the run has already begun.
    pub fn keep_only(&mut self, cluster: usize) {
        assert_eq!(self.state.now, SimTime::ZERO, "clusters are left out before the run begins");
        self.state = State::new(vec![self.state.clusters.swap_remove(cluster)]);
        self.futures[self.current].checkpoints = Checkpoints::new(self.state.clone());
    }

    /// Keeps every operation, for a history file. Must be called before the run begins.
    pub fn keep_history(&mut self) {
        for cluster in &mut self.state.clusters {
            cluster.keep_history();
        }
        self.futures[self.current].checkpoints = Checkpoints::new(self.state.clone());
    }

    /// Replaces the scenario with one that [runs alike](faultline_scenario::equivalence::run_alike) and differs
    /// only in its drawing. The run continues.
    pub fn redraw(&mut self, scenario: Scenario) {
        for (run, section) in self.state.clusters.iter_mut().zip(&scenario.clusters) {
            run.rename(section.name());
        }
        self.scenario = Rc::new(scenario);
    }

    /// Returns the number of checkpoints of the current timeline branch.
    pub fn checkpoint_count(&self) -> usize {
        self.futures[self.current].checkpoints.count()
    }

    /// Disables all checkpoints but the first, for runs that are never rewound.
    pub fn without_checkpoints(&mut self) {
        self.checkpoint_every = SimDuration::MAX;
    }

    /// Makes a finished run's report cheaper for callers that read none of its explanations, which become less exact.
    pub fn forgo_second_runs(&mut self) {
        self.state.clusters.iter_mut().for_each(ClusterRun::forgo_second_runs);
    }

    pub fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    pub fn seed(&self) -> u64 {
        self.seed
    }

    pub fn now(&self) -> SimTime {
        self.state.now
    }

    pub fn end(&self) -> SimTime {
        self.end
    }

    pub fn is_over(&self) -> bool {
        self.state.now >= self.end
    }

    /// Whether the run replays recorded traffic, which a share link cannot hold.
    pub fn is_recorded(&self) -> bool {
        self.recorded
    }

    pub fn bucket(&self) -> SimDuration {
        self.bucket
    }

    pub fn prices(&self) -> &PriceSheet {
        &self.prices
    }

    pub fn clusters(&self) -> &[ClusterRun] {
        &self.state.clusters
    }

    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the number of events processed in all clusters.
    pub fn events(&self) -> u64 {
        self.state.clusters.iter().map(ClusterRun::events).sum()
    }

    /// One hash over the traces of all clusters.
    pub fn trace_hash(&self) -> u64 {
        let hashes = self.state.clusters.iter().map(ClusterRun::trace_hash);
        hashes.fold(0, |hash, next| faultline_engine::random::mix(hash ^ next))
    }

    pub fn narration(&self) -> impl ExactSizeIterator<Item = &Line> {
        self.state.lines()
    }

    pub fn futures(&self) -> &[Future] {
        &self.futures
    }

    pub fn current_future(&self) -> &Future {
        &self.futures[self.current]
    }

    /// Returns the fault schedule of the current timeline branch.
    pub fn script(&self) -> &FaultSchedule {
        &self.futures[self.current].script
    }

    pub fn commands(&self) -> &[LoggedCommand] {
        &self.futures[self.current].commands
    }

    /// Returns the latest time to which the current timeline branch has been simulated.
    pub fn frontier(&self) -> SimTime {
        self.futures[self.current].frontier
    }

    /// Returns a counter that changes whenever the state jumps, as in a rewind, instead of continuing.
    pub fn leaps(&self) -> u64 {
        self.leaps
    }

    /// Announces the target time of the next calls to `run_until`. Checkpoints far before the target would
    /// soon be evicted, so fewer are made.
    pub fn head_for(&mut self, time: SimTime) {
        self.heads_for = time;
    }

    /// Advances the run to `until`, or to its end if that is earlier.
    pub fn run_until(&mut self, until: SimTime) {
        let until = until.min(self.end);
        while self.state.now < until {
            let future = &mut self.futures[self.current];
            let (last, every) = (future.checkpoints.before(self.state.now).now, self.checkpoint_every.0);
            let halfway = self.heads_for.max(until).since(last).0 / 2;
            let next_checkpoint = last + SimDuration(halfway.clamp(every, every.saturating_mul(SPARSER_MAX)));
            if self.state.now >= next_checkpoint {
                self.keep_checkpoint();
                continue;
            }
            self.state.run_until(until.min(next_checkpoint), &future.script);
            future.frontier = future.frontier.max(self.state.now);
        }
    }

    fn keep_checkpoint(&mut self) {
        if self.futures[self.current].checkpoints.lacks_room() {
            for (at, future) in self.futures.iter_mut().enumerate() {
                if at == self.current {
                    future.checkpoints.make_room();
                } else {
                    future.checkpoints.keep_only_first();
                }
            }
        }
        let checkpoints = &mut self.futures[self.current].checkpoints;
        checkpoints.evict_for(&self.state);
        checkpoints.keep(self.state.clone());
    }

    /// Makes the timeline branch with this index current, and frees most checkpoints of the previous branch.
    fn enter(&mut self, future: usize) {
        if future != self.current {
            self.futures[self.current].checkpoints.put_aside();
            self.current = future;
        }
    }

    /// Processes one event; false if the run is over.
    pub fn step(&mut self) -> bool {
        let future = &mut self.futures[self.current];
        let stepped = self.state.step(self.end, &future.script);
        if !stepped && self.state.now == self.end {
            // The last event was at the very end, and the run has still to be concluded.
            self.state.run_until(self.end, &future.script);
        } else if !stepped {
            self.run_until(self.end);
        }
        let future = &mut self.futures[self.current];
        future.frontier = future.frontier.max(self.state.now);
        stepped
    }

    /// Seeks to a simulated time: forwards by running, backwards by checkpoint and replay.
    pub fn seek(&mut self, time: SimTime) {
        let time = time.min(self.end);
        if time < self.state.now {
            self.rewind(time);
        }
        self.run_until(time);
    }

    /// Restores the latest checkpoint at or before `time`. The caller replays from there.
    pub fn rewind(&mut self, time: SimTime) {
        let mut state = self.futures[self.current].checkpoints.before(time).clone();
        self.head_for(time);
        // Clusters may have been renamed since the checkpoint.
        for (run, now) in state.clusters.iter_mut().zip(&self.state.clusters) {
            run.rename(now.name());
        }
        self.state = state;
        self.leaps += 1;
    }

    /// Returns a copy of the current timeline branch's latest available state at or before `time`: a
    /// checkpoint, or the current state.
    pub fn state_before(&self, time: SimTime) -> State {
        let nearest = self.futures[self.current].checkpoints.before(time);

        if self.state.now <= time && self.state.now > nearest.now {
            self.state.clone()
        } else {
            State::clone(nearest)
        }
    }

    /// Applies a user's command at the current time. If the run was already simulated beyond this time, the
    /// command forks a new timeline branch.
    pub fn act(&mut self, command: Command) -> Result<(), CommandError> {
        if self.is_over() {
            return Err(CommandError::Over);
        }
        match &command {
            // The fault would change nothing, and the design would seem to withstand it.
            Command::Begin { fault: FaultSpec::LoadSpike { .. }, .. } if self.recorded => {
                return Err(CommandError::LoadIsRecorded);
            }
            Command::Begin { fault: FaultSpec::HotKey { .. }, .. } if self.recorded => {
                return Err(CommandError::KeysAreRecorded);
            }
            Command::Begin { fault, for_ms } => {
                validate_command(&self.scenario, fault, *for_ms)?;
                if self.state.lasting() >= ACTIVE_FAULTS_MAX {
                    return Err(CommandError::TooManyFaults);
                }
            }
            Command::Lift { fault } if !self.state.lasts(*fault) => {
                return Err(CommandError::NotLasting(*fault));
            }
            Command::Lift { .. } => {}
            Command::Sql { client, text } => {
                validate_sql(&self.scenario, *client, text).map_err(CommandError::Sql)?
            }
        }
        if self.commands().len() >= COMMANDS_MAX {
            return Err(CommandError::TooManyCommands);
        }
        // A command acts after everything that happens at its time.
        let now = self.state.now;
        self.state.run_until(now, &self.futures[self.current].script);
        let future = &self.futures[self.current];
        let has_gone_on = future.frontier > now || future.commands.iter().any(|logged| logged.at > now);
        if has_gone_on {
            self.fork(now)?;
        }
        let logged = LoggedCommand { at: now, command };
        let future = &mut self.futures[self.current];
        future.script.command(&logged);
        future.commands.push(logged);
        self.state.run_until(now, &future.script);
        Ok(())
    }

    /// Forks a new timeline branch at `now`, and makes it current. The old branch keeps all its commands.
    fn fork(&mut self, now: SimTime) -> Result<(), CommandError> {
        if self.futures.len() >= FUTURES_MAX {
            return Err(CommandError::TooManyFutures);
        }
        let parent = &self.futures[self.current];
        let commands: Vec<LoggedCommand> =
            parent.commands.iter().filter(|logged| logged.at <= now).cloned().collect();
        let child = Future {
            id: self.futures.len() as u32,
            parent: Some(parent.id),
            forked_at: now,
            frontier: now,
            script: FaultSchedule::new(&self.scenario.faults, &commands),
            checkpoints: parent.checkpoints.until(now),
            commands,
        };
        self.futures.push(child);
        self.enter(self.futures.len() - 1);
        Ok(())
    }

    /// Switches to another timeline branch, at the current time or as far as that branch has been simulated.
    pub fn switch(&mut self, id: u32) -> Result<(), CommandError> {
        let at =
            self.futures.iter().position(|future| future.id == id).ok_or(CommandError::NoSuchFuture(id))?;
        let time = self.state.now.min(self.futures[at].frontier);
        self.enter(at);
        self.rewind(time);
        self.run_until(time);
        Ok(())
    }
}

/// Returns the shortest round bucket length that keeps a run's time series within [`BUCKETS_MAX`] points.
fn bucket_for(end: SimTime) -> SimDuration {
    const ROUND_MS: [u64; 14] = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000];
    let fits = |ms: &&u64| end.0.div_ceil(SimDuration::from_ms(**ms).0) <= BUCKETS_MAX;
    let ms = ROUND_MS.iter().find(fits).copied();
    ms.map_or_else(|| SimDuration(end.0.div_ceil(BUCKETS_MAX)), SimDuration::from_ms)
}
