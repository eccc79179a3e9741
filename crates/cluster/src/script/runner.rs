//! Decides when each step of a script is sent.
//!
//! The rule is that of the recorded transactions which the simulator is held against: send the earliest unsent step whose client
//! is not blocked, and then wait until every open request has ended or is blocked. A step `next` interrupts that wait.
//!
//! A client is blocked if its statement waits for a lock and is in no deadlock, or if it waits for a held message. No node knows
//! the latter, so two copies of the world find it out: one delivers
//! all held messages, the other goes on holding them, and the client is blocked if only the first one answers it.

use super::Focus;
use super::cast::Cast;
use super::gate::Gate;
use super::holdings::Keeping;
use super::moment::{Answer, Happening, Moment, Passage};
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

/// Moments that are kept. Later ones are counted, so that a script goes on as it would.
const MOMENTS_MAX: usize = 3_000;
/// From `start_ms` to the first step: replicas connect, and traffic that was stopped drains.
const LEAD: SimDuration = SimDuration::from_ms(20);
/// From an answer to the next request. Checkers take two operations that touch in time for concurrent.
const THINK: SimDuration = SimDuration(1_000);
/// After a moment, before it is asked who is blocked.
const PAUSE: SimDuration = SimDuration::from_ms(5);
/// How far ahead that question looks, and by how much later an answer has to come for its client to count as blocked.
const LOOK_AHEAD: SimDuration = SimDuration::from_ms(5_000);
const MARGIN: SimDuration = SimDuration::from_ms(20);
/// A script has settled when nothing has happened for so long, or so long after its last step was over.
const QUIET: SimDuration = SimDuration::from_ms(1_000);
const SETTLING_MAX: SimDuration = SimDuration::from_ms(30_000);

/// What has become of a step.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StepResult {
    pub is_sent: bool,
    /// Of a request that has ended. One whose client was down, or died, has none.
    pub answer: Option<Answer>,
    /// If it waited for a lock or a held message: the step that was sent last before it ended.
    pub blocked_until: Option<usize>,
    /// Whether it reads or writes in a transaction.
    pub is_statement: bool,
    /// It is never sent, because this step of its transaction has failed.
    pub skipped_after: Option<usize>,
}

/// A request that has not ended.
#[derive(Clone)]
pub(super) struct Open {
    pub step: usize,
    pub client: NodeId,
    pub id: OperationId,
    /// By a held message, and by a lock.
    pub is_blocked: bool,
    pub is_locked: bool,
    pub was_blocked: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    /// The rows are put into the stores.
    Loading,
    /// The workload runs alone.
    Waiting,
    Lead,
    Playing,
    Settled(SimTime),
}

/// A script in one cluster, as far as it has been played.
#[derive(Clone)]
pub struct Runner {
    pub(super) script: Rc<Script>,
    pub(super) cast: Rc<Cast>,
    pub(super) observer: Observer,
    pub(super) results: Vec<StepResult>,
    pub(super) order: Vec<usize>,
    pub(super) open: Vec<Open>,
    /// By client: the node that it was told to ask.
    pub(super) asks: BTreeMap<NodeId, NodeId>,
    /// Faults that last: the step that began each, and when it ends by itself.
    pub(super) faults: Vec<(usize, FaultId, Option<SimTime>)>,
    /// The end and the length of a wait.
    pub(super) wait: Option<(SimTime, f64)>,
    /// After so many moments the next step comes, whether or not the last one is over.
    pub(super) interruption: Option<u32>,
    /// The fault that keeps generated traffic away.
    silence: Option<FaultId>,
    moments: Vec<Rc<Moment>>,
    phase: Phase,
    since_step: u32,
    last_moment: SimTime,
    /// Since when the last step is over.
    turn: Option<SimTime>,
    /// When it is asked who is blocked.
    check: Option<SimTime>,
    /// No request is sent before this.
    earliest_request: Option<SimTime>,
}

impl Runner {
    pub(crate) fn of_script(scenario: &Scenario, script: &Script, blueprint: &Blueprint) -> Runner {
        let cast = Cast::new(scenario, script, blueprint);
        let focus = Focus {
            keys: cast.keys.iter().map(|(_, key)| *key).collect(),
            operations: None,
            shows_raft: script.shows_raft,
        };
        let results = vec![StepResult::default(); script.steps.len()];
        Runner { script: Rc::new(script.clone()), cast: Rc::new(cast), results, ..Runner::new(focus) }
    }

    /// One without steps, which watches from now on.
    pub(crate) fn watching(focus: Focus, simulation: &mut Simulation) -> Runner {
        // A step that never comes keeps it from settling.
        let mut runner = Runner { wait: Some((SimTime(u64::MAX), 0.0)), ..Runner::new(focus) };
        runner.begin(simulation);
        runner
    }

    fn new(focus: Focus) -> Runner {
        Runner {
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

    /// Takes another script with the same rows, keys and start, before the first step is sent.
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

    /// The first one shows how things stand before anything is done.
    pub fn moments(&self) -> &[Rc<Moment>] {
        &self.moments
    }

    /// Whether there were more moments than are kept.
    pub fn is_cut_short(&self) -> bool {
        self.moments.len() == MOMENTS_MAX
    }

    /// By step.
    pub fn results(&self) -> &[StepResult] {
        &self.results
    }

    /// The indexes of the steps, as they were sent.
    pub fn order(&self) -> &[usize] {
        &self.order
    }

    /// When its last step had settled.
    pub fn settled_at(&self) -> Option<SimTime> {
        if let Phase::Settled(at) = self.phase { Some(at) } else { None }
    }

    /// Processes the events of a run up to and including `until`, and the steps among them.
    pub(crate) fn run_until(&mut self, simulation: &mut Simulation, until: SimTime) {
        loop {
            if self.phase == Phase::Playing {
                self.react(simulation);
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

    /// A fault has begun or ended that is no step of the script.
    pub(crate) fn notice_fault(&mut self, simulation: &mut Simulation) {
        if self.phase == Phase::Playing {
            self.observer.look_at_all(simulation);
            self.observer.see_consequences(simulation, None);
            self.react(simulation);
        }
    }

    /// The rows whose total the script has to conserve, with their initial values.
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

    /// Held messages stay held after the last step, and so do those behind them.
    fn is_watching(&self) -> bool {
        self.phase == Phase::Playing || !self.observer.gate.is_idle()
    }

    fn start(&self) -> SimTime {
        SimTime::ZERO + SimDuration::from_ms_f64(self.script.start_ms)
    }

    /// When the runner has something to do next, whatever happens in the cluster.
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
            Phase::Settled(_) => None,
        };
        lifts.chain(own).min()
    }

    /// When it has settled if nothing more happens. A write that is in a cache, a log or a batchlog, or prepared, is waited for.
    fn settles_at(&self) -> Option<SimTime> {
        let over = self.turn.filter(|_| self.open.is_empty() && self.wait.is_none())?;
        let mut holdings = self.observer.nodes().iter().flat_map(|node| &node.holdings);
        let is_unfinished = holdings.any(|holding| {
            matches!(
                holding.keeping,
                Keeping::Unwritten | Keeping::Logged { .. } | Keeping::Batched | Keeping::Prepared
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
            Phase::Playing | Phase::Settled(_) => {
                if let Some(fault) =
                    self.faults.iter().position(|(.., ends)| ends.is_some_and(|ends| ends <= now))
                {
                    simulation.lift_fault(self.faults.remove(fault).1);
                    self.notice_fault(simulation);
                } else if let Some((_, ms)) = self.wait.take_if(|(ends, _)| *ends <= now) {
                    self.observer.happenings.push(Happening::Waited { ms });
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

    /// Nothing more happens: a step that waited for more moments comes now, or the script is over.
    fn settle(&mut self, simulation: &mut Simulation) {
        if self.interruption.take().is_some() && self.next_step().is_some() {
            return;
        }
        self.phase = Phase::Settled(simulation.world().now());
        simulation.record_sends(!self.observer.gate.is_idle());
    }

    /// Makes a moment of what has happened, and sends the steps that are due then.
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

    /// The earliest unsent step whose client waits for nothing.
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
            if let Happening::Answered { client, answer } = happening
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

    /// Every fault that lasts, whoever began it.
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
                self.observer.happenings.push(Happening::WaitsForLock {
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
                self.observer.happenings.push(Happening::Blocked { client: open.client });
            }
        }
    }
}

fn awaits(world: &World<Role>, open: &Open) -> bool {
    describe::node(world.process(open.client)).awaits(open.id)
}

/// When a request ends in a copy of the world, if it does by `limit`.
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
