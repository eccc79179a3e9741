//! Decides when each step of a script is sent.
//!
//! The rule is the one used to record the reference transactions on real databases: send the earliest unsent
//! step whose client is not blocked, then wait until every open request has ended or is blocked. A `next`
//! step interrupts that wait.
//!
//! A client is blocked if its statement waits for a lock without being deadlocked, or if it waits for a held
//! message. No node knows the latter, so two copies of the world find out: one delivers all held messages,
//! and the other keeps holding them. The client is blocked if it gets its answer only in the first copy.

use super::Focus;
use super::cast::Cast;
use super::gate::Gate;
use super::holdings::StorageState;
use super::moment::{Answer, Moment, Passage, ScriptEvent};
use super::observer::Observer;
use crate::building::blueprint::Blueprint;
use crate::measuring::simulation::Simulation;
use crate::role::Role;
use faultline_engine::{FaultId, NodeId, SimDuration, SimTime, World};
use faultline_node::describe;
use faultline_scenario::Scenario;
use faultline_scenario::script::{Action, Script};
use faultline_workload::operation::{KeyId, Number, OperationId};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum number of snapshots that are stored. Later snapshots are still counted, so that the script
/// proceeds unchanged.
const MOMENTS_MAX: usize = 3_000;
/// Delay from a script's `start_ms` to its first step, in which replicas connect and stopped traffic drains.
const LEAD: SimDuration = SimDuration::from_ms(20);
/// Delay from a response to the next scripted request. Without this gap, checkers would treat the two
/// operations as concurrent.
const THINK: SimDuration = SimDuration(1_000);
/// Delay after a snapshot before the script checks whether a held-back message blocks any client.
const PAUSE: SimDuration = SimDuration::from_ms(5);
/// How far the check for blocked clients simulates ahead, and how much a held message must delay a response
/// for its client to count as blocked.
const LOOK_AHEAD: SimDuration = SimDuration::from_ms(5_000);
const MARGIN: SimDuration = SimDuration::from_ms(20);
/// A script has settled once nothing has happened for `QUIET`, or at the latest `SETTLING_MAX` after its last
/// step completed.
const QUIET: SimDuration = SimDuration::from_ms(1_000);
const SETTLING_MAX: SimDuration = SimDuration::from_ms(30_000);

/// The result of one script step.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StepResult {
    pub is_sent: bool,
    /// The response to the step's request. `None` while the request is open, or if its client was down or
    /// died.
    pub answer: Option<Answer>,
    /// If the request waited for a lock or a held message, the index of the last step that was sent before
    /// the request ended.
    pub blocked_until: Option<usize>,
    /// Whether the step reads or writes inside a transaction.
    pub is_statement: bool,
    /// If the step was skipped, the index of the earlier step of its transaction that failed.
    pub skipped_after: Option<usize>,
}

/// A scripted request that is still in flight.
#[derive(Clone)]
pub(super) struct Open {
    pub step: usize,
    pub client: NodeId,
    pub id: OperationId,
    /// Whether the request waits for a held message (`is_blocked`) or for a lock (`is_locked`).
    pub is_blocked: bool,
    pub is_locked: bool,
    pub was_blocked: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    /// The script's initial rows are loaded into the stores.
    Loading,
    /// Only the generated workload runs, until the script's start time.
    Waiting,
    Lead,
    Playing,
    /// All steps are complete, and generated traffic has used up the snapshots. The run goes on unobserved until
    /// this time.
    Unobserved(SimTime),
    Settled(SimTime),
}

/// The entry points of a [`Runner`]. They are called indirectly, so that only a program that creates a runner links
/// the code that plays scripts.
struct EntryPoints {
    run_until: fn(&mut Runner, &mut Simulation, SimTime),
    notice_fault: fn(&mut Runner, &mut Simulation),
}

/// Plays a script in one cluster, and holds the results and snapshots so far.
#[derive(Clone)]
pub struct Runner {
    entry_points: &'static EntryPoints,
    pub(super) script: Rc<Script>,
    pub(super) cast: Rc<Cast>,
    pub(super) observer: Observer,
    pub(super) results: Vec<StepResult>,
    pub(super) order: Vec<usize>,
    pub(super) open: Vec<Open>,
    /// For each client, the node that the script has directed its requests to.
    pub(super) asks: BTreeMap<NodeId, NodeId>,
    /// The script's active faults: the index of the step that began each, its id, and the time at which it
    /// expires.
    pub(super) faults: Vec<(usize, FaultId, Option<SimTime>)>,
    /// The end time and the length in milliseconds of the current wait step.
    pub(super) wait: Option<(SimTime, f64)>,
    /// Number of snapshots after which the script interrupts the current step and sends the next.
    pub(super) interruption: Option<u32>,
    /// The fault that suppresses generated traffic while the script plays.
    silence: Option<FaultId>,
    moments: Vec<Rc<Moment>>,
    phase: Phase,
    since_step: u32,
    last_moment: SimTime,
    /// The time at which the latest step completed. `None` while it is in progress.
    turn: Option<SimTime>,
    /// The time of the next check for blocked clients.
    check: Option<SimTime>,
    /// The earliest time at which the next request may be sent.
    earliest_request: Option<SimTime>,
}

impl Runner {
    pub(crate) fn of_script(scenario: &Scenario, script: &Script, blueprint: &Blueprint) -> Runner {
        let cast = Cast::new(scenario, script, blueprint);
        let focus = Focus {
            keys: cast.keys.iter().map(|(_, key)| *key).collect(),
            shows_raft: script.shows_raft,
            ..Focus::default()
        };
        let results = vec![StepResult::default(); script.steps.len()];
        Runner { script: Rc::new(script.clone()), cast: Rc::new(cast), results, ..Runner::new(focus) }
    }

    /// Creates a script runner without steps, which only records snapshots of the rows in `focus` from now
    /// on.
    pub(crate) fn watching(focus: Focus, simulation: &mut Simulation) -> Runner {
        // A wait that never ends keeps the runner from settling.
        let mut runner = Runner { wait: Some((SimTime(u64::MAX), 0.0)), ..Runner::new(focus) };
        runner.begin(simulation);
        runner
    }

    fn new(focus: Focus) -> Runner {
        Runner {
            entry_points: &EntryPoints { run_until: Runner::play_until, notice_fault: Runner::observe_fault },
            script: Rc::default(),
            cast: Rc::default(),
            observer: Observer::new(focus),
            results: Vec::new(),
            order: Vec::new(),
            open: Vec::new(),
            asks: BTreeMap::new(),
            faults: Vec::new(),
            wait: None,
            interruption: None,
            silence: None,
            moments: Vec::new(),
            phase: Phase::Loading,
            since_step: 0,
            last_moment: SimTime::ZERO,
            turn: None,
            check: None,
            earliest_request: None,
        }
    }

    /// Replaces the script before its first step is sent. The new script must have the same rows, keys and
    /// start time.
    pub(crate) fn replace_script(&mut self, scenario: &Scenario, script: &Script, blueprint: &Blueprint) {
        assert!(
            self.order.is_empty() && self.phase != Phase::Playing,
            "a script is replaced before it begins"
        );
        *self = Runner {
            phase: self.phase,
            silence: self.silence,
            ..Runner::of_script(scenario, script, blueprint)
        };
    }

    pub fn script(&self) -> &Script {
        &self.script
    }

    pub fn cast(&self) -> &Cast {
        &self.cast
    }

    pub fn focus(&self) -> &Focus {
        &self.observer.reader.focus
    }

    /// Returns the snapshots recorded so far. The first shows the state before any step.
    pub fn moments(&self) -> &[Rc<Moment>] {
        &self.moments
    }

    /// Whether the limit on stored snapshots was reached, so that later snapshots are missing.
    pub fn is_cut_short(&self) -> bool {
        self.moments.len() == MOMENTS_MAX
    }

    /// Returns the result of each script step, indexed by step.
    pub fn results(&self) -> &[StepResult] {
        &self.results
    }

    /// Returns the indexes of the sent steps, in the order of sending.
    pub fn order(&self) -> &[usize] {
        &self.order
    }

    /// Returns the time at which the script settled after its last step. `None` if it has not settled yet.
    pub fn settled_at(&self) -> Option<SimTime> {
        if let Phase::Settled(at) = self.phase { Some(at) } else { None }
    }

    /// Returns whether every step that can be sent has been sent, and has ended or is blocked.
    pub fn has_done_all_steps(&self) -> bool {
        self.turn.is_some() && self.next_step().is_none() || self.settled_at().is_some()
    }

    /// Processes a run's events up to and including `until`, and sends the script steps that become due.
    pub(crate) fn run_until(&mut self, simulation: &mut Simulation, until: SimTime) {
        (self.entry_points.run_until)(self, simulation, until);
    }

    fn play_until(&mut self, simulation: &mut Simulation, until: SimTime) {
        loop {
            if self.phase == Phase::Playing {
                self.react(simulation);
                self.stop_observing_traffic(simulation);
            }
            let due =
                self.next_due().map(|due| due.max(simulation.world().now())).filter(|due| *due <= until);
            let limit = due.unwrap_or(until);
            if self.is_watching() && simulation.world().next_event_time().is_some_and(|time| time <= limit) {
                self.observer.step(simulation);
                continue;
            }
            simulation.run_until(limit);
            match due {
                Some(now) => self.on_due(simulation, now),
                None => return,
            }
        }
    }

    /// Stops observing once only generated traffic touches the watched rows, and no snapshot can be stored.
    fn stop_observing_traffic(&mut self, simulation: &mut Simulation) {
        if let Some(over) = self.turn.filter(|_| self.script.traffic && self.is_cut_short())
            && self.open.is_empty()
            && self.next_step().is_none()
        {
            self.phase = Phase::Unobserved(over + SETTLING_MAX);
            simulation.record_sends(!self.observer.gate.is_idle());
        }
    }

    /// Records the effects of a fault that began or ended outside a script step.
    pub(crate) fn notice_fault(&mut self, simulation: &mut Simulation) {
        (self.entry_points.notice_fault)(self, simulation);
    }

    fn observe_fault(&mut self, simulation: &mut Simulation) {
        if self.phase == Phase::Playing {
            self.observer.inspect_all_nodes(simulation);
            self.observer.see_consequences(simulation, None);
            self.react(simulation);
        }
    }

    /// Returns the rows whose sum the script must keep constant, with their initial values.
    pub(crate) fn conserved_rows(&self) -> Vec<(KeyId, Number)> {
        let initial =
            |label| self.script.rows.iter().find(|(row, _)| row == label).map_or(0, |(_, number)| *number);
        let keys = self.cast.keys.iter().filter(|_| self.script.keeps_total);
        keys.map(|(label, key)| (*key, initial(label))).collect()
    }

    /// Ends the script, and delivers the messages that it holds.
    pub(crate) fn abandon(mut self, simulation: &mut Simulation) {
        simulation.edit_network(|world, _| self.observer.gate.deliver_all(world));
        simulation.held_back.clear();
    }

    /// Whether the script runner must process simulation events one by one. Held-back messages, and those
    /// queued behind them, stay held after the last step.
    fn is_watching(&self) -> bool {
        self.phase == Phase::Playing || !self.observer.gate.is_idle()
    }

    fn start(&self) -> SimTime {
        SimTime::ZERO + SimDuration::from_ms_f64(self.script.start_ms)
    }

    /// Returns the time of the runner's next scheduled action, if any.
    fn next_due(&self) -> Option<SimTime> {
        let lifts = self.faults.iter().filter_map(|(.., ends)| *ends);
        let own = match self.phase {
            Phase::Loading => Some(SimTime::ZERO),
            Phase::Waiting => Some(self.start()),
            Phase::Lead => Some(self.start() + LEAD),
            Phase::Playing => {
                [self.wait.map(|(ends, _)| ends), self.check, self.earliest_request, self.settles_at()]
                    .into_iter()
                    .flatten()
                    .min()
            }
            Phase::Unobserved(until) => Some(until),
            Phase::Settled(_) => None,
        };
        lifts.chain(own).min()
    }

    /// Returns the time at which the script settles if nothing more happens. A write that is still in a
    /// cache, a log or a batchlog, or only prepared, delays settling.
    fn settles_at(&self) -> Option<SimTime> {
        let over = self.turn.filter(|_| self.open.is_empty() && self.wait.is_none())?;
        let mut holdings = self.observer.nodes().iter().flat_map(|node| &node.holdings);
        let is_unfinished = holdings.any(|holding| {
            matches!(
                holding.keeping,
                StorageState::Unwritten
                    | StorageState::Logged { .. }
                    | StorageState::Batched
                    | StorageState::Prepared
            )
        });
        Some(if is_unfinished {
            over + SETTLING_MAX
        } else {
            (self.last_moment.max(over) + QUIET + self.observer.election_time()).min(over + SETTLING_MAX)
        })
    }

    fn on_due(&mut self, simulation: &mut Simulation, now: SimTime) {
        match self.phase {
            Phase::Loading => self.load(simulation),
            Phase::Waiting => self.stop_traffic(simulation),
            Phase::Lead => self.begin(simulation),
            Phase::Playing | Phase::Unobserved(_) | Phase::Settled(_) => {
                if let Some(fault) =
                    self.faults.iter().position(|(.., ends)| ends.is_some_and(|ends| ends <= now))
                {
                    simulation.lift_fault(self.faults.remove(fault).1);
                    self.notice_fault(simulation);
                } else if let Some((_, ms)) = self.wait.take_if(|(ends, _)| *ends <= now) {
                    self.observer.happenings.push(ScriptEvent::Waited { ms });
                } else if self.earliest_request.take_if(|earliest| *earliest <= now).is_some() {
                    self.react(simulation);
                } else if self.check.take_if(|check| *check <= now).is_some() {
                    self.find_blocked(simulation);
                } else {
                    self.settle(simulation);
                }
            }
        }
    }

    fn load(&mut self, simulation: &mut Simulation) {
        for (label, number) in &self.script.rows {
            let Some(key) = self.cast.key(label) else { continue };
            simulation.load(key, *number);
        }
        self.phase = Phase::Waiting;
    }

    fn stop_traffic(&mut self, simulation: &mut Simulation) {
        self.silence = (!self.script.traffic).then(|| simulation.stop_traffic());
        self.phase = Phase::Lead;
    }

    fn begin(&mut self, simulation: &mut Simulation) {
        self.phase = Phase::Playing;
        self.observer.begin(simulation);
        self.keep_moment(simulation, 0);
    }

    /// Handles a script in which nothing happens any more: releases a step that waited for more snapshots, or
    /// else ends the script.
    fn settle(&mut self, simulation: &mut Simulation) {
        if self.interruption.take().is_some() && self.next_step().is_some() {
            return;
        }
        self.phase = Phase::Settled(simulation.world().now());
        simulation.record_sends(!self.observer.gate.is_idle());
    }

    /// Records a snapshot if anything has happened, and sends the steps that are then due.
    fn react(&mut self, simulation: &mut Simulation) {
        self.observer.see_losses(simulation);
        self.find_locked(simulation);
        if !self.observer.happenings.is_empty() {
            self.keep_moment(simulation, self.since_step + 1);
        }
        loop {
            let is_over =
                self.wait.is_none() && self.open.iter().all(|open| open.is_blocked || open.is_locked);
            self.open.iter_mut().for_each(|open| open.was_blocked |= is_over);
            if is_over && self.turn.is_none() {
                self.turn = Some(simulation.world().now());
                self.moments.last_mut().into_iter().for_each(|moment| Rc::make_mut(moment).is_turn = true);
            }
            let is_due = self.interruption.map_or(is_over, |moments| self.since_step >= moments);
            let Some(step) = self.next_step().filter(|_| is_due) else { return };
            if self.earliest_request.is_some() && matches!(self.script.steps[step].action, Action::Send(_)) {
                return;
            }
            (self.wait, self.turn) = (None, None);
            self.send(simulation, step);
            self.find_locked(simulation);
            self.keep_moment(simulation, 0);
        }
    }

    /// Returns the index of the earliest unsent step whose client has no open request.
    fn next_step(&self) -> Option<usize> {
        let is_free = |client| self.open.iter().all(|open| Some(open.client) != self.cast.client(client));
        (self.order.len() < self.results.len()).then_some(())?;
        self.script.steps.iter().zip(&self.results).position(|(step, result)| {
            !result.is_sent
                && result.skipped_after.is_none()
                && !matches!(step.action, Action::Next(_))
                && step.client().is_none_or(is_free)
        })
    }

    fn keep_moment(&mut self, simulation: &Simulation, since_step: u32) {
        for happening in &self.observer.happenings {
            if let ScriptEvent::Answered { client, answer } = happening
                && let Some(open) =
                    self.open.iter().find(|open| (open.client, open.id) == (*client, answer.done.id))
            {
                self.results[open.step].answer = Some(answer.clone());
                self.earliest_request = Some(simulation.world().now() + THINK);
            }
        }
        let ended: Vec<Open> = self.open.extract_if(.., |open| !awaits(simulation.world(), open)).collect();
        for ended in ended {
            if self.results[ended.step].is_statement
                && !simulation
                    .view()
                    .node(ended.client)
                    .client()
                    .is_some_and(|client| client.is_in_transaction)
            {
                self.skip_rest(ended.step);
            }
            let last =
                self.order.iter().rfind(|step| !matches!(self.script.steps[**step].action, Action::Next(_)));
            self.results[ended.step].blocked_until = last.copied().filter(|_| ended.was_blocked);
        }
        (self.since_step, self.last_moment) = (since_step, simulation.world().now());
        let moment = Moment {
            faults: self.faults.iter().map(|(step, ..)| *step).collect(),
            has_other_faults: self.all_faults(simulation).len() > self.faults.len(),
            steps_sent: self.order.len(),
            since_step,
            ..self.observer.take_moment(simulation)
        };
        if self.moments.len() < MOMENTS_MAX {
            self.moments.push(Rc::new(moment));
        }
        let may_be_blocked = self.observer.gate.holds_any()
            && self.open.iter().any(|open| !open.is_blocked && !open.is_locked);
        self.check = may_be_blocked.then(|| simulation.world().now() + PAUSE);
    }

    /// Returns all active faults, including those that the script did not begin, but not the suppression of
    /// generated traffic.
    pub(super) fn all_faults(&self, simulation: &Simulation) -> Vec<FaultId> {
        simulation
            .world()
            .active_faults()
            .iter()
            .map(|fault| fault.id)
            .filter(|id| Some(*id) != self.silence)
            .collect()
    }

    fn find_locked(&mut self, simulation: &Simulation) {
        if self.open.is_empty() {
            return;
        }
        let waits: Vec<_> =
            simulation.view().running_nodes().flat_map(|(_, node)| node.blocked_statements()).collect();
        for open in &mut self.open {
            let wait = waits.iter().find(|(id, _)| *id == open.id);
            if let Some((_, holder)) = wait.filter(|_| !open.is_locked && !open.was_blocked) {
                self.observer.happenings.push(ScriptEvent::WaitsForLock {
                    client: open.client,
                    holder: holder.unwrap_or_default(),
                });
            }
            open.is_locked = wait.is_some();
        }
    }

    fn find_blocked(&mut self, simulation: &Simulation) {
        if self.observer.under_way(simulation).iter().any(|message| message.passage == Passage::Travels) {
            self.check = Some(simulation.world().now() + PAUSE);
            return;
        }
        for open in self.open.iter_mut().filter(|open| !open.is_blocked && !open.is_locked) {
            let (mut world, mut gate) = (simulation.world().clone(), self.observer.gate.clone());
            gate.deliver_all(&mut world);
            let Some(answered) = ends_by(world, gate, open, simulation.world().now() + LOOK_AHEAD) else {
                continue;
            };
            open.is_blocked =
                ends_by(simulation.world().clone(), self.observer.gate.clone(), open, answered + MARGIN)
                    .is_none();
            if open.is_blocked && !std::mem::replace(&mut open.was_blocked, true) {
                self.observer.happenings.push(ScriptEvent::Blocked { client: open.client });
            }
        }
    }
}

fn awaits(world: &World<Role>, open: &Open) -> bool {
    describe::node(world.process(open.client)).awaits(open.id)
}

/// Simulates a copy of the world, and returns the time at which a request ends. `None` if it does not end by
/// `limit`.
fn ends_by(mut world: World<Role>, mut gate: Gate, open: &Open, limit: SimTime) -> Option<SimTime> {
    while awaits(&world, open) {
        world.next_event_time().filter(|time| *time <= limit)?;
        world.step(&mut |_, _, _| {});
        for (from, to, message) in world.take_sends() {
            gate.queue(&mut world, (from, to), &message, &|_, _, _| None);
        }
    }
    Some(world.now())
}
