//! Simulates one run: executes a schedule, which an adversary may extend as the run proceeds, then checks the client
//! history.
//!
//! Replaying the finished schedule without the adversary reproduces the same run.

use crate::adversary::Adversary;
use crate::checks::{self, Undecided, Violation};
use crate::coverage::Coverage;
use crate::history::{CLIENT_TIMEOUT_NS, Call, Moment, Reply};
use crate::journal::Journal;
use crate::node::{self, Node, NodeEvent, Packet};
use crate::{Figure, Lab, MS};
use faultline_engine::fault::GROUP_NONE;
use faultline_engine::world::InFlight;
use faultline_engine::{FaultId, FaultKind, NodeId, NodeSet, SimTime, World};
use faultline_lab_model::Request;
use faultline_lab_model::{Action, MessageFault, Move, Schedule};
use faultline_lab_runtime::{Envelope, ProgramError, Role};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The length of the quiet period, without faults or requests, that precedes the final requests.
const QUIET_NS: u64 = 10_000 * MS;
/// How long a run without a quiet period waits for replies after its last move.
const TAIL_NS: u64 = 150 * MS;
/// Maximum number of crash points recorded in one run.
const CRASH_POINTS_MAX: usize = 200;

/// A resource limit that applies to a run as a whole, across all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunLimit {
    /// The total number of messages, timers, writes, syncs and log lines.
    Effects,
    /// The number of messages in flight at once.
    InFlight,
    /// The total size of messages, writes and log lines, in bytes.
    Bytes,
    Steps,
}

impl RunLimit {
    pub fn most(self, nodes: u16) -> u64 {
        match self {
            RunLimit::Effects => 200_000 + 20_000 * u64::from(nodes),
            RunLimit::InFlight => 20_000,
            RunLimit::Bytes => 256 << 20,
            RunLimit::Steps => 200_000_000,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Problem {
    /// A node's program failed. `handling` is the type of the message that the node was handling, if any.
    Program {
        node: u16,
        error: ProgramError,
        handling: Option<Rc<str>>,
        is_starting: bool,
    },
    Limit(RunLimit),
    Violation(Violation),
    /// A metric missed its performance goal. `is_complete` is whether every broadcast reached all nodes during the
    /// measurement.
    Goal {
        figure: Figure,
        most: f64,
        is_complete: bool,
    },
}

impl Problem {
    /// Whether `other` is the same kind of failure, for shrinking. A weak violation does not match a clear one in
    /// `self`.
    pub fn is_same_failure(&self, other: &Problem) -> bool {
        use std::mem::discriminant;
        match (self, other) {
            (Problem::Program { error, .. }, Problem::Program { error: other, .. }) => {
                discriminant(error) == discriminant(other)
            }
            (Problem::Limit(_), Problem::Limit(_)) | (Problem::Goal { .. }, Problem::Goal { .. }) => true,
            (Problem::Violation(one), Problem::Violation(two)) => {
                discriminant(one) == discriminant(two) && (self.is_weak() || !other.is_weak())
            }
            _ => false,
        }
    }

    /// Whether only a failed compare-and-set shows the violation. Other checkers ignore those operations and accept the
    /// history.
    pub fn is_weak(&self) -> bool {
        matches!(self, Problem::Violation(Violation::NotLinearizable { needs_refusals: true, .. }))
    }
}

/// A schedule, with a time-ordered queue of the moves that have yet to begin or end.
pub(crate) struct MoveQueue {
    pub schedule: Schedule,
    /// Entries are (time, whether the move begins, move index), so at equal times faults end before others begin.
    due: BTreeSet<(u64, bool, usize)>,
    /// The index of each message fault, keyed by arrival time, sender, receiver and `nth`.
    on_messages: BTreeMap<(u64, u16, u16, u32), usize>,
}

impl MoveQueue {
    /// Schedules a move, which must not be in the past, and returns its index.
    pub fn add(&mut self, one: Move) -> usize {
        let index = self.schedule.moves.len();
        match one.action {
            Action::Message { from, to, nth, .. } => {
                self.on_messages.extend([((one.at_ns, from, to, nth), index)]);
            }
            Action::Request { .. } | Action::Clock { .. } | Action::Outage { .. } => {
                self.due.extend([(one.at_ns, true, index)])
            }
            _ => self.due.extend([(one.at_ns, true, index), (one.at_ns + one.for_ns.max(1), false, index)]),
        }
        self.schedule.moves.push(one);
        index
    }

    /// Ends a crash, pause or partition early, at `at_ns`. Does nothing unless `at_ns` is strictly between its start and end.
    pub fn end(&mut self, index: usize, at_ns: u64) {
        let one = &mut self.schedule.moves[index];
        if one.disables(at_ns) && one.at_ns < at_ns {
            self.due.remove(&(one.at_ns + one.for_ns, false, index));
            self.due.insert((at_ns, false, index));
            one.for_ns = at_ns - one.at_ns;
        }
    }
}

pub(crate) struct Simulation<'l> {
    pub lab: &'l Lab,
    /// The run stops after the events at this time, and its history is not checked. `u64::MAX` for a normal run.
    pub stop_ns: u64,
    pub world: World<Node>,
    pub queue: MoveQueue,
    adversary: Option<Adversary<'l>>,
    faults: BTreeMap<usize, FaultId>,
    /// For each link: the time of its latest arrival, and that arrival's index among those at the same time.
    arrivals: BTreeMap<(u16, u16), (u64, u32)>,
    pub calls: Vec<Call>,
    moments: u64,
    /// For each message type: how many were sent between nodes, and whether the type is a reply.
    pub kinds: BTreeMap<Rc<str>, (u64, bool)>,
    /// The number of node-to-node messages sent so far.
    pub sent: u64,
    pub figures: Vec<(Figure, f64)>,
    pub coverage: Coverage,
    /// The time and the type of each message that left a node while it had unsynced writes.
    pub crash_points: BTreeSet<(u64, Rc<str>)>,
    pub journal: Option<Journal>,
    /// For each crash, by move index: the numbers of unsynced writes lost and kept.
    pub crashes: BTreeMap<usize, (usize, usize)>,
    effects: u64,
    bytes: u64,
    steps: u64,
    handling: Option<Rc<str>>,
    is_starting: bool,
    pub problem: Option<Problem>,
    pub is_undecided: bool,
}

impl<'l> Simulation<'l> {
    /// Runs a schedule to its end, or to the first problem.
    pub fn run(
        lab: &'l Lab,
        schedule: &Schedule,
        adversary: Option<Adversary<'l>>,
        has_journal: bool,
    ) -> Simulation<'l> {
        let mut run = Simulation { adversary, ..Simulation::new(lab, schedule, has_journal) };
        run.finish();
        run
    }

    pub fn new(lab: &'l Lab, schedule: &Schedule, has_journal: bool) -> Simulation<'l> {
        let mut queue = MoveQueue {
            schedule: Schedule { moves: Vec::new(), ..*schedule },
            due: BTreeSet::new(),
            on_messages: BTreeMap::new(),
        };
        for one in &schedule.moves {
            queue.add(one.clone());
        }
        Simulation {
            lab,
            stop_ns: u64::MAX,
            world: node::world(lab, schedule.seed, has_journal),
            queue,
            adversary: None,
            faults: BTreeMap::new(),
            arrivals: BTreeMap::new(),
            calls: Vec::new(),
            moments: 0,
            kinds: BTreeMap::new(),
            sent: 0,
            figures: Vec::new(),
            coverage: Coverage::default(),
            crash_points: BTreeSet::new(),
            journal: has_journal.then(Journal::default),
            crashes: BTreeMap::new(),
            effects: 0,
            bytes: 0,
            steps: 0,
            handling: None,
            is_starting: false,
            problem: None,
            is_undecided: false,
        }
    }

    /// Returns a deterministic estimate of the run's CPU time, in units of engine events.
    pub fn cost(&self) -> u64 {
        self.world.events() + self.steps / 100 + self.bytes / 1_000
    }

    pub fn finish(&mut self) {
        let mut load = self.queue.schedule.load.map(|kind| self.run_load(kind));
        while let Some(action_ns) =
            self.adversary.as_ref().and_then(Adversary::next_action_ns).filter(|_| self.problem.is_none())
        {
            self.run_until(action_ns, |_| false);
            if let Some(adversary) = self.adversary.as_mut().filter(|_| self.problem.is_none()) {
                adversary.inject_due(action_ns, &mut self.queue);
            }
        }
        self.adversary = None;
        let calm_ns = self.queue.schedule.calm_ns().max(load.as_ref().map_or(0, |_| self.world.now().0));
        if self.queue.schedule.is_whole || load.is_some() {
            self.run_until(calm_ns + QUIET_NS, |_| false);
            load.iter_mut().for_each(|load| load.sent = self.sent);
            self.send_final_requests();
        } else {
            self.run_until(calm_ns + TAIL_NS, |_| false);
        }
        if self.problem.is_none() && self.stop_ns == u64::MAX {
            match checks::check(self.lab, &self.queue.schedule, &self.calls) {
                Ok(violation) => self.problem = violation.map(Problem::Violation),
                Err(Undecided) => self.is_undecided = true,
            }
            if let Some(load) = load.filter(|_| self.problem.is_none()) {
                self.check_goals(&load);
            }
        }
    }

    /// Sends every live node its final reads and then its final updates, one at a time. Stops at the first unanswered
    /// request.
    fn send_final_requests(&mut self) {
        let (workload, absent) = (self.lab.workload, self.queue.schedule.absent());
        let nodes = (0..self.lab.nodes).filter(move |node| Some(*node) != absent);
        let reads = workload.reads(&self.queue.schedule.requests());
        let reads = nodes.clone().flat_map(|node| reads.iter().map(move |read| (node, *read)));
        let changes =
            nodes.flat_map(|node| workload.last_changes(node).into_iter().map(move |change| (node, change)));
        for (node, request) in reads.chain(changes) {
            if self.problem.is_some()
                || self.calls.last().is_some_and(|call| call.is_final && !call.is_answered())
            {
                return;
            }
            self.request(node, request, true);
            self.run_until(self.world.now().0 + CLIENT_TIMEOUT_NS, |run| {
                run.calls.last().is_some_and(|call| call.reply.is_some())
            });
        }
    }

    pub fn run_until(&mut self, until_ns: u64, is_over: fn(&Simulation) -> bool) {
        let (until_ns, mut node_events) = (until_ns.min(self.stop_ns).max(self.world.now().0), Vec::new());
        while self.problem.is_none() && !is_over(self) {
            let due = self.queue.due.first().copied().filter(|(at_ns, ..)| *at_ns <= until_ns);
            let stop = SimTime(due.map_or(until_ns, |(at_ns, ..)| at_ns));
            if self.world.next_event_time().is_none_or(|next| next > stop) {
                self.world.run_until(stop, &mut |_, _, _| {});
                let Some((_, begins, index)) = due else { return };
                self.queue.due.pop_first();
                if begins { self.begin(index) } else { self.lift(index) }
            } else if !self.intercept_next_message() {
                self.world.step(&mut |_, node, node_event| node_events.push((node.0, node_event)));
                node_events.drain(..).for_each(|(node, node_event)| self.on_node_event(node, node_event));
            }
        }
    }

    /// Applies a scheduled or adversary-chosen fault to the next arriving message. Returns `true` if the message was
    /// lost or delayed.
    fn intercept_next_message(&mut self) -> bool {
        let Some((way, packet)) = self.world.next_arrival() else { return false };
        let (from, to, at_ns) = (way.from.0, way.to.0, way.arrives.0);
        if packet.is_late || from == to || [from, to].contains(&self.lab.clients()) {
            return false;
        }
        let latest = self.arrivals.entry((from, to)).or_insert((u64::MAX, 0));
        *latest = (at_ns, if latest.0 == at_ns { latest.1 + 1 } else { 0 });
        let (nth, kind) = (latest.1, &*packet.envelope.kind);
        self.journal.iter_mut().for_each(|journal| journal.note_due(packet.id, at_ns, nth));
        let index = self.queue.on_messages.get(&(at_ns, from, to, nth)).copied().or_else(|| {
            let (fate, for_ns) = self.adversary.as_mut()?.choose_message_fault(way, kind, &mut self.queue)?;
            Some(self.queue.add(Move::new(
                at_ns,
                for_ns,
                Action::Message { from, to, kind: kind.to_string(), nth, fate },
            )))
        });
        let Some(Move { for_ns, action: Action::Message { kind: wanted, fate, .. }, .. }) =
            index.map(|index| &self.queue.schedule.moves[index])
        else {
            return false;
        };
        if wanted != kind {
            return false;
        }
        let (id, late) = (packet.id, Packet { is_late: true, ..packet.clone() });
        if *fate != MessageFault::Duplicated {
            self.world.intercept(|_, other| other.id == id);
        }
        match fate {
            MessageFault::Lost => self.world.discard(way.to, &late),
            MessageFault::Held | MessageFault::Duplicated => {
                self.world.deliver(InFlight { arrives: SimTime(at_ns + for_ns.max(&1)), ..way }, late)
            }
        }
        *fate != MessageFault::Duplicated
    }

    fn begin(&mut self, index: usize) {
        let count = self.world.node_count();
        let set = |nodes: &[u16]| NodeSet::new(count, nodes.iter().map(|node| NodeId(*node)));
        let fault = match self.queue.schedule.moves[index].action {
            Action::Request { node, body } => return self.request(node, body, false),
            Action::Message { .. } => return,
            Action::Crash { node, keeps_percent } => {
                let unsynced = self.world.body(NodeId(node)).disk().backlog();
                let kept = ((unsynced * usize::from(keeps_percent) + 50) / 100).min(unsynced);
                self.world.write_back(NodeId(node), kept);
                self.crashes.insert(index, (unsynced - kept, kept));
                FaultKind::Crash { nodes: set(&[node]), disk_lost: false }
            }
            Action::Outage { node } => FaultKind::Crash { nodes: set(&[node]), disk_lost: false },
            Action::Pause { node } => FaultKind::Pause { nodes: set(&[node]) },
            Action::Clock { node, by_ms } => {
                FaultKind::ClockSkew { nodes: set(&[node]), offset_ns: i64::from(by_ms) * MS as i64 }
            }
            Action::Cut { ref from, ref to, both_ways: false } => {
                FaultKind::OneWayCut { from: set(from), to: set(to) }
            }
            Action::Cut { ref from, ref to, both_ways: true } => {
                let group = |node: u16| {
                    [from, to]
                        .iter()
                        .position(|side| side.contains(&node))
                        .map_or(GROUP_NONE, |side| side as u8)
                };
                FaultKind::Partition { group_of: (0..count as u16).map(group).collect() }
            }
        };
        if self.world.active_faults().len() < faultline_engine::fault::ACTIVE_FAULTS_MAX {
            self.faults.insert(index, self.world.begin_fault(fault, &mut |_, _, _| {}));
        }
    }

    fn lift(&mut self, index: usize) {
        // A resumed node immediately handles the messages queued during its pause.
        let mut node_events = Vec::new();
        if let Some(fault) = self.faults.remove(&index) {
            self.world.lift_fault(fault, &mut |_, node, node_event| node_events.push((node.0, node_event)));
        }
        node_events.into_iter().for_each(|(node, node_event)| self.on_node_event(node, node_event));
    }

    fn moment(&mut self) -> Moment {
        self.moments += 1;
        Moment { order: self.moments, ns: self.world.now().0 }
    }

    pub fn request(&mut self, node: u16, request: Request, is_final: bool) {
        let (sent, clients, mut node_events) = (self.moment(), self.lab.nodes, Vec::new());
        self.calls.push(Call { node, request, sent, has_arrived: false, reply: None, is_final });
        let number = self.calls.len() as u64;
        let envelope =
            Envelope { kind: request.kind().into(), body: request.json().into(), role: Role::Call(number) };
        let packet = Packet { id: (clients, 0, number), envelope, is_late: false };
        self.world
            .control(NodeId(clients), (node, packet), &mut |_, _, node_event| node_events.push(node_event));
        node_events.into_iter().for_each(|node_event| self.on_node_event(clients, node_event));
    }

    fn on_node_event(&mut self, node: u16, node_event: NodeEvent) {
        let (now_ns, clients) = (self.world.now().0, self.lab.nodes);
        if self.problem.is_some() {
            return;
        }
        self.coverage.record(now_ns, node, &node_event, clients);
        if let Some(journal) = &mut self.journal {
            journal.record(now_ns, node, &node_event, node == clients);
        }
        let unsynced = self.world.body(NodeId(node)).disk().backlog();
        if let Some(adversary) = &mut self.adversary {
            adversary.observe(now_ns, (node, unsynced), &node_event, &mut self.queue);
        }
        match node_event {
            NodeEvent::Started => (self.handling, self.is_starting) = (None, true),
            NodeEvent::Woke(_) => (self.handling, self.is_starting) = (None, false),
            NodeEvent::Received(packet) if node == clients => self.take_reply(packet.envelope),
            NodeEvent::Received(packet) => {
                if packet.id.0 == clients {
                    self.calls[packet.id.2 as usize - 1].has_arrived = true;
                }
                (self.handling, self.is_starting) = (Some(packet.envelope.kind), false);
            }
            NodeEvent::Sent { to, packet: Packet { envelope, .. }, .. } => {
                self.count(envelope.body.len());
                let leaves = to.as_ref().is_ok_and(|to| *to != node);
                if leaves && unsynced > 0 && self.crash_points.len() < CRASH_POINTS_MAX {
                    self.crash_points.insert((now_ns, envelope.kind.clone()));
                }
                self.sent += u64::from(to.as_ref().is_ok_and(|to| *to != node && node.max(*to) < clients));
                if to.is_ok_and(|to| to != clients) && node != clients {
                    self.kinds
                        .entry(envelope.kind)
                        .or_insert((0, matches!(envelope.role, Role::Reply(_))))
                        .0 += 1;
                }
            }
            NodeEvent::Waits { .. } => self.count(0),
            NodeEvent::Wrote { bytes } => self.count(bytes),
            NodeEvent::Logged(text) => self.count(text.len()),
            NodeEvent::Executed(steps) => {
                self.steps += steps;
                self.count(0);
            }
            NodeEvent::Failed(error) => {
                self.problem = Some(Problem::Program {
                    node,
                    error,
                    handling: self.handling.take(),
                    is_starting: self.is_starting,
                });
            }
        }
    }

    fn take_reply(&mut self, Envelope { body: json, role, .. }: Envelope) {
        let (Role::Reply(number), at) = (role, self.moment()) else { return };
        let call = self.calls.get_mut((number as usize).wrapping_sub(1));
        if let Some(call) =
            call.filter(|call| call.reply.is_none() && at.ns <= call.sent.ns + CLIENT_TIMEOUT_NS)
        {
            call.reply = Some(Reply { at, body: serde_json::from_str(&json).unwrap_or_default(), json });
        }
    }

    fn count(&mut self, bytes: usize) {
        (self.effects, self.bytes) = (self.effects + 1, self.bytes + bytes as u64);
        let used = [
            (RunLimit::InFlight, self.world.pending_messages() as u64),
            (RunLimit::Effects, self.effects),
            (RunLimit::Bytes, self.bytes),
            (RunLimit::Steps, self.steps),
        ];
        self.problem = used
            .into_iter()
            .find(|(limit, used)| *used > limit.most(self.lab.nodes))
            .map(|(limit, _)| Problem::Limit(limit));
    }
}
