//! Captures messages and operations for a while, for space-time diagrams and the fault search.
//!
//! A run does not keep its messages. To see them, a copy of the run is replayed with a tap, which does not change the trace. Each
//! captured message lists the operations that it requests or answers, and those whose writes it carries.

use super::message_labels;
use crate::message::{Message, Output};
use crate::role::Role;
use faultline_check::history::Operation;
use faultline_describe::DescribeMessage;
use faultline_describe::trace::Tracer;
use faultline_engine::world::InFlight;
use faultline_engine::{NodeId, SimTime, World};
use faultline_measure::recorder::operation;
use faultline_node::describe;
use faultline_sql::event::SqlEvent;
use faultline_workload::client_event::ClientEvent;
use faultline_workload::operation::{OperationId, Outcome};

/// Maximum numbers of messages and of operations that a message capture stores. Further ones are only
/// counted.
pub const JOURNEYS_MAX: usize = 20_000;
pub const OPERATIONS_MAX: usize = 5_000;
/// Maximum number of writes that a capture keeps with the filter [`Wanted::Writes`].
pub const WRITES_MAX: usize = 100_000;

/// A captured message, from its sending until it arrived or was stopped.
#[derive(Clone, Debug, PartialEq)]
pub struct Journey {
    pub from: NodeId,
    pub to: NodeId,
    pub class: u8,
    pub sent: SimTime,
    /// When the message arrived or was stopped.
    pub ended: SimTime,
    /// Whether a network cut, a packet loss or a crash stopped the message.
    pub is_stopped: bool,
    pub about: Vec<OperationId>,
    /// The label of a control message. `None` for other messages.
    pub errand: Option<&'static str>,
}

/// Selects the messages and operations that a capture keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Wanted {
    #[default]
    Everything,
    /// Captures the given operations, and the messages that concern them.
    About(Vec<OperationId>),
    /// Captures the control messages from and to these nodes.
    Around(Vec<NodeId>),
    /// Captures acknowledged writes, and no messages.
    Writes,
}

/// The messages and operations that were captured.
#[derive(Clone, Debug, Default)]
pub struct Tap {
    wanted: Wanted,
    tracer: Tracer,
    /// The captured messages, in the order in which they arrived or were stopped.
    pub journeys: Vec<Journey>,
    /// The operations that completed during the capture, then those that were still open at its end.
    pub operations: Vec<Operation>,
    /// The time and the new primary of each promotion.
    pub promoted: Vec<(SimTime, NodeId)>,
    pub left_out: u64,
}

impl Tap {
    pub fn new(wanted: Wanted) -> Tap {
        Tap { wanted, ..Tap::default() }
    }

    /// Processes and captures one event.
    pub fn step(&mut self, world: &mut World<Role>, observe: &mut dyn FnMut(SimTime, NodeId, Output)) {
        let arrival = self.next_arrival(world);
        let is_stopped = arrival.as_ref().is_some_and(|journey| journey.is_stopped);
        arrival.into_iter().for_each(|journey| self.keep(journey));
        let stopped = world.network().traffic().stopped;
        world.step(&mut |now, node, output| {
            self.on_output(now, &output);
            observe(now, node, output);
        });
        if !is_stopped {
            self.keep_stopped(world, world.network().traffic().stopped - stopped);
        }
    }

    /// Adds the operations and messages that are still in flight to the capture.
    pub fn close(&mut self, world: &World<Role>) {
        let open = world.node_ids().flat_map(|node| describe::node(world.process(node)).open_operations());
        let open = open.map(|done| operation(&done, None));
        open.for_each(|open| self.keep_operation(open));
        for (way, message) in world.messages_in_flight() {
            let journey = self.journey(world, way, message);
            journey.into_iter().for_each(|journey| self.keep(journey));
        }
    }

    fn next_arrival(&mut self, world: &World<Role>) -> Option<Journey> {
        let (way, message) = world.next_arrival()?;
        let journey = self.journey(world, way, message)?;
        let is_cut = world.active_faults().iter().any(|fault| fault.kind.cuts(way.from, way.to));
        Some(Journey { is_stopped: is_cut || world.body(way.to).is_down(), ..journey })
    }

    /// Builds the capture record of a message. `None` for a message that a node sends to itself.
    fn journey(&mut self, world: &World<Role>, way: InFlight, message: &Message) -> Option<Journey> {
        let (from, to, class) = (way.from, way.to, way.class);
        let about = self.about(world, from, to, message);
        let (sent, ended) = (way.sent, way.arrives);
        let errand = message_labels::words(message);
        (from != to).then_some(Journey { from, to, class, sent, ended, is_stopped: false, about, errand })
    }

    /// Captures the last `stopped` messages that the network blocked or dropped as they were sent.
    fn keep_stopped(&mut self, world: &World<Role>, stopped: u64) {
        let stops: Vec<_> = world.network().stops().copied().collect();
        for stop in &stops[stops.len().saturating_sub(stopped as usize)..] {
            let (from, to, class) = (stop.from, stop.to, stop.class);
            // A stopped datagram is not kept, so its content is unknown.
            let held = world.held_back(from, to).last();
            let errand = held.and_then(message_labels::words);
            let about = held.map_or_else(Vec::new, |message| self.about(world, from, to, message));
            let (sent, ended) = (stop.at, stop.at);
            self.keep(Journey { from, to, class, sent, ended, is_stopped: true, about, errand });
        }
    }

    fn keep(&mut self, journey: Journey) {
        let is_wanted = match &self.wanted {
            Wanted::Everything => true,
            Wanted::About(operations) => journey.about.iter().any(|about| operations.contains(about)),
            Wanted::Around(nodes) => {
                // The content of a stopped datagram is unknown, so it may be a control message.
                let is_errand = journey.errand.is_some() || journey.is_stopped && journey.about.is_empty();
                is_errand && (nodes.contains(&journey.from) || nodes.contains(&journey.to))
            }
            Wanted::Writes => false,
        };
        if is_wanted {
            self.push(journey);
        }
    }

    fn push(&mut self, journey: Journey) {
        if self.journeys.len() < JOURNEYS_MAX {
            self.journeys.push(journey);
        } else {
            self.left_out += 1;
        }
    }

    fn on_output(&mut self, now: SimTime, output: &Output) {
        match output {
            Output::Client(ClientEvent::Completed(done) | ClientEvent::Step(done)) => {
                self.keep_operation(operation(done, Some(now)));
            }
            Output::Sql(SqlEvent::Promoted { node, .. }) => self.promoted.push((now, *node)),
            _ => {}
        }
    }

    fn keep_operation(&mut self, operation: Operation) {
        let (is_wanted, most) = match &self.wanted {
            Wanted::Everything => (true, OPERATIONS_MAX),
            Wanted::About(operations) => (operations.contains(&operation.id), OPERATIONS_MAX),
            Wanted::Around(_) => (false, 0),
            Wanted::Writes => (operation.outcome == Outcome::Ok && operation.kind.is_write(), WRITES_MAX),
        };
        if !is_wanted {
            return;
        }
        if self.operations.len() < most {
            self.operations.push(operation);
        } else {
            self.left_out += 1;
        }
    }

    /// Returns the client operations that a message concerns.
    fn about(
        &mut self,
        world: &World<Role>,
        from: NodeId,
        to: NodeId,
        message: &Message,
    ) -> Vec<OperationId> {
        message.operations(describe::ends(world, from, to), &mut self.tracer)
    }
}
