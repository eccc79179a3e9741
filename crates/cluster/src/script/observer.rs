//! Goes through a run event by event, and keeps a moment whenever something happens to a watched row.
//!
//! A moment is one at which a node sends such a message, begins or ends to hold such a value, or a client gets its answer.
//! Heartbeats and gossip pass unseen. Without held messages the observer changes no run.

use super::Focus;
use super::cargo::Purpose;
use super::consensus::{self, Election, Says, Turn};
use super::gate::{Gate, Read};
use super::holdings::{self, Holding, Keeping};
use super::moment::{Answer, Happening, Moment, NodeState, Passage, Standing, UnderWay};
use super::payload::PayloadReader;
use crate::building::view::ClusterView;
use crate::measuring::simulation::Simulation;
use crate::message::{Control, Message, Output};
use crate::role::Role;
use faultline_engine::{NodeId, SimDuration, World};
use faultline_front::message::FrontEvent;
use faultline_sql::event::SqlEvent;
use faultline_workload::client_event::ClientEvent;
use faultline_workload::operation::{KeyId, Number, OperationId};
use faultline_workload::transaction::TransactionId;
use std::rc::Rc;

/// Replies of replicas that are remembered until an answer rests on them.
const HEARD_MAX: usize = 64;

#[derive(Clone)]
pub(super) struct Observer {
    pub reader: PayloadReader,
    pub gate: Gate,
    /// Since the last moment.
    pub happenings: Vec<Happening>,
    nodes: Vec<Rc<NodeState>>,
    /// Messages that were stopped or held at the last moment. One that is sent again behind itself is no news.
    stuck: Vec<UnderWay>,
    heard: Vec<UnderWay>,
    /// Messages between the servers of a Raft group that were told. Those repeat what is not answered.
    told: Vec<UnderWay>,
    /// Refusals of votes that were told. A server asks for pre-votes of the same term again and again.
    refusals: Vec<(NodeId, Turn)>,
    /// The longest election time-out of a watched group.
    election_time: SimDuration,
    /// Values that a client has reported, and whose operation ends next.
    returned: Vec<(KeyId, Option<Number>)>,
    /// Acknowledged writes that were known to be lost when it last looked.
    lost: u64,
    /// The end of a transaction was just reported. Its writes follow, and no client is told of them one by one.
    is_concluding: bool,
}

impl Observer {
    pub fn new(focus: Focus) -> Observer {
        Observer {
            reader: PayloadReader::new(focus),
            gate: Gate::default(),
            happenings: Vec::new(),
            nodes: Vec::new(),
            stuck: Vec::new(),
            heard: Vec::new(),
            told: Vec::new(),
            refusals: Vec::new(),
            election_time: SimDuration::ZERO,
            returned: Vec::new(),
            lost: 0,
            is_concluding: false,
        }
    }

    /// Begins to look.
    pub fn begin(&mut self, simulation: &mut Simulation) {
        simulation.record_sends(true);
        self.lost = simulation.recorder().counts.lost_writes;
        self.nodes =
            simulation.world().node_ids().map(|node| Rc::new(self.state_of(simulation, node))).collect();
    }

    /// Notes the losses that checkers have found since it last looked.
    pub fn see_losses(&mut self, simulation: &Simulation) {
        let lost = simulation.recorder().counts.lost_writes;
        if lost > self.lost {
            self.happenings.push(Happening::WritesLost { writes: lost - self.lost });
            self.lost = lost;
        }
    }

    pub fn nodes(&self) -> &[Rc<NodeState>] {
        &self.nodes
    }

    /// How much longer it can be quiet before a server stands for election.
    pub fn election_time(&self) -> SimDuration {
        self.election_time
    }

    /// Whether a server of a Raft group has sent the same before, with as little effect as it has now.
    fn is_repeated(&mut self, world: &World<Role>, message: &UnderWay) -> bool {
        let is_in_vain = world.body(message.to).is_down()
            || world.body(message.to).is_paused()
            || is_cut(world, message.from, message.to)
            || is_cut(world, message.to, message.from)
            || matches!(
                message.cargo.purpose,
                Purpose::Raft(Says::RequestVote { election: Election::PreVote, .. } | Says::Appended { .. })
            );
        if !is_in_vain || [message.from, message.to].iter().any(|end| self.nodes[end.index()].raft.is_none())
        {
            return false;
        }
        let is_repeated = self.told.iter().any(|told| is_same(told, message));
        if !is_repeated {
            self.told.drain(..self.told.len().saturating_sub(HEARD_MAX));
            self.told.push(message.clone());
        }
        is_repeated
    }

    /// Processes the next event.
    pub fn step(&mut self, simulation: &mut Simulation) {
        let node = simulation.world().next_node();
        self.see_arrival(simulation);
        simulation.step(Some(&mut |node, output, is_stale| self.hear(node, output, is_stale)));
        self.see_consequences(simulation, node);
    }

    /// Tells a node something from outside.
    pub fn tell(&mut self, simulation: &mut Simulation, node: NodeId, control: Control) {
        simulation.control(
            node,
            control,
            Some(&mut |node, output, is_stale| self.hear(node, output, is_stale)),
        );
        self.see_consequences(simulation, Some(node));
    }

    /// Looks at what one node holds, and at all messages that were sent.
    pub fn see_consequences(&mut self, simulation: &mut Simulation, node: Option<NodeId>) {
        node.into_iter().for_each(|node| self.look_at(simulation, node));
        for (from, to, message) in simulation.take_sends() {
            self.see_send(simulation, (from, to), &message);
        }
    }

    fn see_arrival(&mut self, simulation: &Simulation) {
        let world = simulation.world();
        let Some((way, message)) = world.next_arrival() else { return };
        let Some(cargo) = self.reader.read(simulation.view(), (way.from, way.to), message) else {
            return;
        };
        let message = UnderWay { from: way.from, to: way.to, cargo, passage: Passage::Travels };
        if is_cut(world, way.from, way.to) {
            return;
        }
        if world.body(way.to).is_down() {
            // The picture shows that a server of a group is down, and its peers go on sending.
            let is_between_peers =
                [way.from, way.to].iter().all(|end| self.nodes[end.index()].raft.is_some());
            self.happenings.extend((!is_between_peers).then_some(Happening::Undelivered(message)));
        } else if let Purpose::Raft(says) = message.cargo.purpose {
            self.see_refusal(simulation.view(), (way.from, way.to), says);
        } else if matches!(message.cargo.purpose, Purpose::Request(_)) {
            // Replies that came too late for the read of an operation say nothing of its write.
            self.heard.retain(|heard| (heard.to, heard.cargo.operation) != (way.to, message.cargo.operation));
        } else if matches!(message.cargo.purpose, Purpose::Acknowledge | Purpose::ReplicaReply { .. }) {
            self.heard.retain(|heard| {
                (heard.from, heard.to, heard.cargo.operation) != (way.from, way.to, message.cargo.operation)
            });
            self.heard.push(message);
            self.heard.drain(..self.heard.len().saturating_sub(HEARD_MAX));
        }
    }

    fn see_refusal(&mut self, view: ClusterView, (from, node): (NodeId, NodeId), says: Says) {
        let Some(turn) = consensus::refusal(view, (from, node), says, &self.reader.focus) else { return };
        if !view.world.body(node).is_paused() && !self.refusals.contains(&(node, turn)) {
            self.refusals.drain(..self.refusals.len().saturating_sub(HEARD_MAX));
            self.refusals.push((node, turn));
            self.happenings.push(Happening::Raft { node, turn });
        }
    }

    fn see_send(&mut self, simulation: &mut Simulation, (from, to): (NodeId, NodeId), message: &Message) {
        let cargo = self.reader.read_sent(simulation.view(), (from, to), message);
        if from == to {
            return;
        }
        let is_queued =
            self.at_gate(simulation, |gate, world, read| gate.queue(world, (from, to), message, read));
        let Some(cargo) = cargo else { return };
        let mut message = UnderWay { from, to, cargo, passage: Passage::Travels };
        message.passage = match () {
            () if is_cut(simulation.world(), from, to) => Passage::Cut,
            () if is_queued => Passage::Queued,
            () => self.at_gate(simulation, |gate, world, read| gate.screen(world, &message, read)),
        };
        if matches!(message.passage, Passage::Cut | Passage::Queued)
            && self.stuck.iter().any(|stuck| is_same(stuck, &message))
        {
            return;
        }
        if matches!(message.passage, Passage::Travels | Passage::Cut)
            && self.is_repeated(simulation.world(), &message)
        {
            return;
        }
        let is_answer = matches!(message.cargo.purpose, Purpose::Response(..));
        let is_for_it = |heard: &mut UnderWay| {
            is_answer && (heard.to, heard.cargo.operation) == (from, message.cargo.operation)
        };
        let mut heard: Vec<UnderWay> = self.heard.extract_if(.., is_for_it).collect();
        if matches!(message.cargo.purpose, Purpose::Response(kind, _) if kind.is_write()) {
            heard.retain(|reply| reply.cargo.purpose == Purpose::Acknowledge);
        }
        self.happenings.push(Happening::Sent { message, heard });
    }

    /// Lets the gate do something with the messages of a run.
    pub fn at_gate<T>(
        &mut self,
        simulation: &mut Simulation,
        act: impl FnOnce(&mut Gate, &mut World<Role>, Read) -> T,
    ) -> T {
        let Observer { gate, reader, .. } = self;
        let result = simulation.edit_network(|world, blueprint| {
            act(gate, world, &|world, ends, message| {
                reader.read(ClusterView { world, blueprint }, ends, message)
            })
        });
        // One call either holds messages or lets some go.
        if gate.messages().len() != simulation.held_back.len() {
            simulation.held_back = gate.messages().map(|(to, message)| (to, message.clone())).collect();
        }
        result
    }

    fn hear(&mut self, node: NodeId, output: Output, is_stale: bool) {
        let focus = &self.reader.focus;
        let happening = match output {
            Output::Client(ClientEvent::Returned { key, number, .. }) => {
                return self.returned.push((key, number));
            }
            Output::Client(ClientEvent::Transaction(_)) => return self.is_concluding = true,
            Output::Client(ClientEvent::Concluded { .. }) => return self.is_concluding = false,
            Output::Client(ClientEvent::Step(_)) if self.is_concluding => return,
            Output::Sql(SqlEvent::InDoubt { node })
                if self.nodes[node.index()].holdings.iter().any(|held| held.keeping == Keeping::Prepared) =>
            {
                Happening::InDoubt { node }
            }
            Output::Client(
                ClientEvent::Completed(done) | ClientEvent::Step(done) | ClientEvent::Statement(done),
            ) => {
                let answer = Answer { done, returned: std::mem::take(&mut self.returned), is_stale };
                if !focus.has_key(done.key) || !focus.has_operation(done.id) {
                    return;
                }
                Happening::Answered { client: node, answer }
            }
            Output::Sql(SqlEvent::Decided { node, transaction }) if self.has_prepared(transaction) => {
                Happening::Decided { node }
            }
            Output::Sql(SqlEvent::Promoted { node, .. }) => Happening::Promoted { node },
            Output::Sql(SqlEvent::Degraded { node, .. }) => Happening::Degraded { node },
            Output::Front(FrontEvent::Out { balancer, backend, .. }) => {
                Happening::Balanced { balancer, backend, is_in: false }
            }
            Output::Front(FrontEvent::Back { balancer, backend }) => {
                Happening::Balanced { balancer, backend, is_in: true }
            }
            _ => return,
        };
        self.happenings.push(happening);
    }

    /// Whether a transaction is one of the script's, and has prepared a watched row.
    fn has_prepared(&self, transaction: TransactionId) -> bool {
        let mut held = self.nodes.iter().flat_map(|node| &node.holdings);
        held.any(|held| {
            held.keeping == Keeping::Prepared
                && held.value.write.client() == OperationId(transaction.0).client()
        })
    }

    fn state_of(&self, simulation: &Simulation, node: NodeId) -> NodeState {
        let body = simulation.world().body(node);
        let standing = match () {
            () if body.is_machine_dead() => Standing::Crashed,
            () if body.is_starting() => Standing::Starting,
            () if body.is_down() => Standing::Killed,
            () if body.is_paused() => Standing::Paused,
            () => Standing::Up,
        };
        let (view, focus) = (simulation.view(), &self.reader.focus);
        let running = Some(view.node(node)).filter(|_| !body.is_down());
        NodeState {
            standing,
            is_primary: running.and_then(|node| node.server()).map(|server| server.is_primary),
            holdings: focus.keys.iter().flat_map(|key| holdings::of_node(view, node, *key)).collect(),
            locks: running.map(|node| node.locks(&focus.keys)).unwrap_or_default(),
            raft: consensus::server(view, node, focus),
            ballots: focus
                .keys
                .iter()
                .filter_map(|key| Some((*key, view.node(node).ballots(*key)?)))
                .collect(),
        }
    }

    /// Notes what has changed at a node.
    fn look_at(&mut self, simulation: &Simulation, node: NodeId) {
        let now = self.state_of(simulation, node);
        if now == *self.nodes[node.index()] {
            return;
        }
        let before = std::mem::replace(&mut self.nodes[node.index()], Rc::new(now.clone()));
        if now.standing != before.standing {
            self.happenings.push(Happening::Became { node, standing: now.standing });
        }
        let turn = now
            .raft
            .as_ref()
            .zip(before.raft.as_ref())
            .and_then(|(now, before)| consensus::turn_since(now, before));
        self.happenings.extend(turn.map(|turn| Happening::Raft { node, turn }));
        let focus = &self.reader.focus;
        let is_watched = |holding: &&Holding| {
            holding.keeping != Keeping::Absent && focus.has_operation(holding.value.write)
        };
        let is_in = |holding: &Holding, state: &NodeState| {
            state.holdings.iter().any(|other| is_kept_alike(holding, other))
        };
        let is_running = |state: &NodeState| matches!(state.standing, Standing::Up | Standing::Paused);
        let new: Vec<&Holding> = now
            .holdings
            .iter()
            .filter(|holding| !is_in(holding, &before) && is_running(&now) && is_running(&before))
            .collect();
        for holding in before.holdings.iter().filter(is_watched) {
            let is_still_there = now.holdings.iter().any(|other| {
                (other.key, other.value) == (holding.key, holding.value) && other.keeping != Keeping::Absent
            });
            // That Raft drops an entry is news even if another takes its place.
            let is_entry = now.raft.is_some() && holding.keeping == Keeping::Uncommitted;
            let is_replaced = !is_entry
                && new.iter().any(|other| other.key == holding.key && other.keeping != Keeping::Absent);
            let is_handed_over =
                matches!(holding.keeping, Keeping::HintFor(_)) && !is_in(holding, &now) && is_running(&now);
            if (!is_still_there || is_handed_over)
                && !is_replaced
                && !matches!(
                    holding.keeping,
                    Keeping::Logged { .. } | Keeping::Batched | Keeping::SnapshotOf(_)
                )
            {
                self.happenings.push(Happening::Forgot { node, holding: holding.clone() });
            }
        }
        self.happenings.extend(
            new.into_iter()
                .filter(is_watched)
                .map(|holding| Happening::Holds { node, holding: holding.clone() }),
        );
    }

    pub fn look_at_all(&mut self, simulation: &Simulation) {
        simulation.world().node_ids().for_each(|node| self.look_at(simulation, node));
    }

    /// Everything about the watched rows that is held, stopped or on its way.
    pub fn under_way(&self, simulation: &Simulation) -> Vec<UnderWay> {
        let read = |(from, to, message): (NodeId, NodeId, &Message), passage| {
            let cargo = self.reader.read(simulation.view(), (from, to), message)?;
            (from != to).then_some(UnderWay { from, to, cargo, passage })
        };
        let mut all: Vec<UnderWay> = Vec::new();
        for stuck in self
            .gate
            .held()
            .chain(simulation.world().stalled().filter_map(|stalled| read(stalled, Passage::Cut)))
        {
            if stuck.passage == Passage::Held || !all.iter().any(|other| is_same(other, &stuck)) {
                all.push(stuck);
            }
        }
        let flying = simulation.world().messages_in_flight();
        let mut flying: Vec<_> = flying
            .filter_map(|(way, message)| {
                Some((way.arrives, read((way.from, way.to, message), Passage::Travels)?))
            })
            .collect();
        flying.sort_by_key(|(arrives, message)| (message.to, message.from, *arrives));
        all.extend(flying.into_iter().map(|(_, message)| message));
        all
    }

    /// Makes a moment of what has happened. It knows nothing of the steps yet.
    pub fn take_moment(&mut self, simulation: &Simulation) -> Moment {
        self.look_at_all(simulation);
        let under_way = self.under_way(simulation);
        self.stuck =
            under_way.iter().filter(|message| message.passage != Passage::Travels).cloned().collect();
        let faults = simulation.world().active_faults().iter().map(|fault| &fault.kind);
        let servers = simulation.world().node_ids().filter(|node| self.nodes[node.index()].raft.is_some());
        let timers: Vec<_> = servers
            .filter_map(|node| consensus::timer(simulation.view(), node, &self.reader.focus))
            .collect();
        self.election_time = timers.iter().map(|timer| timer.longest).max().unwrap_or_default();
        Moment {
            timers,
            at: simulation.world().now(),
            happenings: std::mem::take(&mut self.happenings),
            nodes: self.nodes.clone(),
            under_way,
            link_faults: faults.filter(|kind| kind.is_on_links()).cloned().collect(),
            ..Moment::default()
        }
    }
}

fn is_cut(world: &World<Role>, from: NodeId, to: NodeId) -> bool {
    from != to && world.active_faults().iter().any(|fault| fault.kind.cuts(from, to))
}

fn is_same(one: &UnderWay, other: &UnderWay) -> bool {
    (one.from, one.to, &one.cargo) == (other.from, other.to, &other.cargo)
}

/// That a value has reached the disk, or an event is committed, is shown and is no moment of its own.
fn is_kept_alike(one: &Holding, other: &Holding) -> bool {
    let is_alike = match (one.keeping, other.keeping) {
        (Keeping::Durable | Keeping::InMemory, Keeping::Durable | Keeping::InMemory) => true,
        (Keeping::Logged { .. }, Keeping::Logged { .. }) => true,
        (one, other) => one == other,
    };
    is_alike && (one.key, one.value) == (other.key, other.value)
}
