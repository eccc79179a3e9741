//! What travels in a cluster for a while, kept so that it can be drawn.
//!
//! A run does not remember its messages. To see those of some moment, a copy of the run goes through it once more with a
//! tap: the same events in the same order, and nobody in the cluster can tell. Of each message it is known which operations
//! it is about: those that it asks for or answers, and those whose writes it carries.

use super::message_labels;
use crate::message::{Message, Output};
use crate::role::Role;
use faultline_check::history::Operation;
use faultline_engine::world::InFlight;
use faultline_engine::{NodeId, SimTime, Ticket, World};
use faultline_event_log::batch::Batch;
use faultline_event_log::message::LogMessage;
use faultline_event_log::replica::ReplicaMessage;
use faultline_front::feed::FeedMessage;
use faultline_measure::recorder::operation;
use faultline_ring::message::RingMessage;
use faultline_ring::row::Row;
use faultline_sql::binlog::Entry;
use faultline_sql::event::SqlEvent;
use faultline_sql::message::SqlMessage;
use faultline_workload::client_event::ClientEvent;
use faultline_workload::operation::{OperationId, Outcome, Request};
use faultline_workload::transaction::TransactionId;
use std::collections::BTreeMap;

/// Messages and operations that a tap keeps; beyond, it counts what it leaves out.
pub const JOURNEYS_MAX: usize = 20_000;
pub const OPERATIONS_MAX: usize = 5_000;
/// And writes, where it keeps nothing else.
pub const WRITES_MAX: usize = 100_000;
/// Operations that one message can be said to be about.
const ABOUT_MAX: usize = 64;

/// One message, from its sender to wherever it got.
#[derive(Clone, Debug, PartialEq)]
pub struct Journey {
    pub from: NodeId,
    pub to: NodeId,
    pub class: u8,
    pub sent: SimTime,
    /// When it arrived, or was stopped.
    pub ended: SimTime,
    /// A cut, a loss or a crash stopped it.
    pub is_stopped: bool,
    pub about: Vec<OperationId>,
    /// What it says, if it is one of those by which a cluster holds together.
    pub errand: Option<&'static str>,
}

/// What a tap keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Wanted {
    #[default]
    Everything,
    /// Operations, and the messages that are about them.
    About(Vec<OperationId>),
    /// Messages by which a cluster holds together, from and to these nodes.
    Around(Vec<NodeId>),
    /// Acknowledged writes, without messages.
    Writes,
}

/// What was kept.
#[derive(Clone, Debug, Default)]
pub struct Tap {
    wanted: Wanted,
    /// What ring nodes coordinate, by their tickets: late answers come when they have forgotten it.
    tickets: BTreeMap<(NodeId, Ticket), OperationId>,
    /// The writes of each transaction, and the transaction of each commit or abort.
    writes: BTreeMap<TransactionId, Vec<OperationId>>,
    endings: BTreeMap<OperationId, TransactionId>,
    /// In the order in which they ended.
    pub journeys: Vec<Journey>,
    /// Those that ended meanwhile, then those that had not at the end.
    pub operations: Vec<Operation>,
    /// Who became primary, and when.
    pub promoted: Vec<(SimTime, NodeId)>,
    pub left_out: u64,
}

/// A tap that is on.
#[derive(Clone)]
pub struct OpenTap {
    tap: Box<Tap>,
}

impl OpenTap {
    pub fn new(wanted: Wanted) -> OpenTap {
        OpenTap { tap: Box::new(Tap { wanted, ..Tap::default() }) }
    }

    /// Processes everything up to and including `until`.
    pub fn run_until(
        &mut self,
        world: &mut World<Role>,
        until: SimTime,
        mut observe: impl FnMut(SimTime, NodeId, Output),
    ) {
        self.tap.run_until(world, until, &mut observe);
    }

    /// Processes one event.
    pub fn step(&mut self, world: &mut World<Role>, observe: &mut dyn FnMut(SimTime, NodeId, Output)) {
        self.tap.step(world, observe);
    }

    /// What was kept.
    pub fn close(mut self, world: &World<Role>) -> Tap {
        self.tap.close(world);
        *self.tap
    }
}

impl Tap {
    /// Processes everything up to and including `until`.
    fn run_until(
        &mut self,
        world: &mut World<Role>,
        until: SimTime,
        observe: &mut dyn FnMut(SimTime, NodeId, Output),
    ) {
        while world.next_event_time().is_some_and(|time| time <= until) {
            self.step(world, observe);
        }
        world.run_until(until, &mut |now, node, output| observe(now, node, output));
    }

    fn step(&mut self, world: &mut World<Role>, observe: &mut dyn FnMut(SimTime, NodeId, Output)) {
        let arrival = self.next_arrival(world);
        let is_stopped = arrival.as_ref().is_some_and(|journey| journey.is_stopped);
        arrival.into_iter().for_each(|journey| self.keep(journey));
        let stopped = world.network().traffic().stopped;
        world.step(&mut |now, node, output| {
            self.hear(now, &output);
            observe(now, node, output);
        });
        if !is_stopped {
            self.keep_stopped(world, world.network().traffic().stopped - stopped);
        }
    }

    /// Takes in what had not ended.
    fn close(&mut self, world: &World<Role>) {
        let clients = world.node_ids().filter_map(|node| world.process(node).as_client());
        let open = clients.flat_map(|client| client.open_operations()).map(|done| operation(&done, None));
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

    /// None of a message to its own sender.
    fn journey(&mut self, world: &World<Role>, way: InFlight, message: &Message) -> Option<Journey> {
        let (from, to, class) = (way.from, way.to, way.class);
        let about = self.about(world, from, to, message);
        let (sent, ended) = (way.sent, way.arrives);
        let errand = message_labels::words(message);
        (from != to).then_some(Journey { from, to, class, sent, ended, is_stopped: false, about, errand })
    }

    /// Messages that were stopped where they were sent, among the latest.
    fn keep_stopped(&mut self, world: &World<Role>, stopped: u64) {
        let stops: Vec<_> = world.network().stops().copied().collect();
        for stop in &stops[stops.len().saturating_sub(stopped as usize)..] {
            let (from, to, class) = (stop.from, stop.to, stop.class);
            // Of a datagram nothing is left to ask.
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
                // Of a datagram that was stopped nothing is left but its class.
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

    fn hear(&mut self, now: SimTime, output: &Output) {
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

    /// The operations that a message is about.
    fn about(
        &mut self,
        world: &World<Role>,
        from: NodeId,
        to: NodeId,
        message: &Message,
    ) -> Vec<OperationId> {
        match message {
            Message::Request(request) => self.asked_for(request),
            Message::Put(put) => vec![put.request.id],
            Message::Response(response) => self.answered(response.id),
            Message::Got(got) => vec![got.response.id],
            Message::Selected(selected) => vec![selected.response.id],
            Message::Steps(steps) => steps.0.iter().map(|step| step.id).collect(),
            Message::Stepped(stepped) if self.endings.contains_key(&stepped.id()) => {
                self.answered(stepped.id())
            }
            Message::Stepped(stepped) => stepped.0.iter().map(|answer| answer.id).collect(),
            Message::Sql(SqlMessage::Query { request, .. } | SqlMessage::Execute { request, .. }) => {
                self.asked_for(request)
            }
            Message::Sql(
                SqlMessage::QueryReply { response, .. }
                | SqlMessage::ExecuteReply { response, .. }
                | SqlMessage::Rows { response, .. },
            ) => self.answered(response.id),
            Message::Sql(message) => replicated(message),
            Message::Ring(message) => {
                let mut about = carried(message);
                if let Some((ticket, is_answer)) = ticket(message) {
                    let coordinator = if is_answer { to } else { from };
                    about.extend(self.coordinated(world, coordinator, ticket));
                }
                about
            }
            Message::Front(message) => message.operation().into_iter().collect(),
            Message::Log(message) => logged(message),
            Message::Feed(FeedMessage::Received { message: Some((_, event)), .. }) => vec![event.id.trunk()],
            Message::Feed(_) => Vec::new(),
            Message::Refused(refused) => self.about(world, to, from, refused),
            Message::Topology(_) | Message::Heartbeat(_) | Message::Service(_) | Message::Reset => Vec::new(),
        }
    }

    /// The end of a transaction is about all of its writes.
    fn asked_for(&mut self, request: &Request) -> Vec<OperationId> {
        let Some(transaction) = request.transaction_id() else { return vec![request.id] };
        let writes = self.writes.entry(transaction).or_default();
        if request.is_write() && !writes.contains(&request.id) {
            writes.push(request.id);
        } else if !request.kind.is_of_rows() {
            self.endings.insert(request.id, transaction);
        }
        self.answered(request.id)
    }

    fn answered(&self, id: OperationId) -> Vec<OperationId> {
        let writes = self.endings.get(&id).and_then(|transaction| self.writes.get(transaction));
        [id].into_iter().chain(writes.into_iter().flatten().copied().filter(|write| *write != id)).collect()
    }

    fn coordinated(&mut self, world: &World<Role>, node: NodeId, ticket: Ticket) -> Option<OperationId> {
        let known = world.process(node).as_ring().and_then(|ring| ring.operation_of(ticket));
        match known {
            Some(operation) => {
                self.tickets.insert((node, ticket), operation);
                known
            }
            None => self.tickets.get(&(node, ticket)).copied(),
        }
    }
}

/// The writes that a message of replication carries.
fn replicated(message: &SqlMessage) -> Vec<OperationId> {
    let written = |entries: &[Entry]| {
        entries
            .iter()
            .flat_map(Entry::rows)
            .map(|(_, cell)| OperationId(cell.content.value))
            .take(ABOUT_MAX)
            .collect()
    };
    match message {
        SqlMessage::Replicate { entry, .. } => written(std::slice::from_ref(entry)),
        SqlMessage::Batch { entries, .. } => written(entries),
        SqlMessage::Raft(message) => written(message.entries()),
        _ => Vec::new(),
    }
}

/// The events that a message of a log carries.
fn logged(message: &LogMessage) -> Vec<OperationId> {
    let batches: Vec<&Batch> = match message {
        LogMessage::Produce { batch, .. } => vec![batch],
        LogMessage::Fetched { outcome: Ok(fetched), .. } => {
            fetched.batches.iter().map(|stored| &*stored.batch).collect()
        }
        LogMessage::Replica { message: ReplicaMessage::AppendEntries(append), .. } => {
            append.entries.iter().map(|entry| &*entry.stored.batch).collect()
        }
        _ => Vec::new(),
    };
    batches.iter().flat_map(|batch| batch.events.iter()).map(|event| event.id).take(ABOUT_MAX).collect()
}

/// The writes that a message of a ring carries.
fn carried(message: &RingMessage) -> Vec<OperationId> {
    let of_row = |row: &Row| -> Vec<OperationId> {
        match row {
            Row::Register(cell) if cell.content.version > 0 => vec![OperationId(cell.content.value)],
            Row::Siblings(siblings) => {
                siblings.versions().iter().map(|version| OperationId(version.cell.content.value)).collect()
            }
            _ => Vec::new(),
        }
    };
    match message {
        RingMessage::Write { row, .. }
        | RingMessage::Repair { row, .. }
        | RingMessage::Hint { row, .. }
        | RingMessage::Propose { row, .. } => of_row(row),
        RingMessage::Forward { request, .. } => vec![request.id],
        RingMessage::Sync { rows, .. } | RingMessage::StreamChunk { rows, .. } => {
            rows.iter().flat_map(|(_, row)| of_row(row)).take(ABOUT_MAX).collect()
        }
        _ => Vec::new(),
    }
}

/// The coordinator's ticket that a message goes with, and whether it comes back to the coordinator.
fn ticket(message: &RingMessage) -> Option<(Ticket, bool)> {
    Some(match message {
        RingMessage::Write { ticket, .. }
        | RingMessage::Read { ticket, .. }
        | RingMessage::ReadSlice { ticket, .. }
        | RingMessage::Prepare { ticket, .. }
        | RingMessage::Propose { ticket, .. } => (*ticket, false),
        RingMessage::Repair { ticket, .. } | RingMessage::RepairSlice { ticket, .. } => ((*ticket)?, false),
        RingMessage::WriteAcknowledged { ticket }
        | RingMessage::ReadReply { ticket, .. }
        | RingMessage::Slice { ticket, .. }
        | RingMessage::RepairAcknowledged { ticket }
        | RingMessage::Refused { ticket, .. }
        | RingMessage::Promise { ticket, .. }
        | RingMessage::Accepted { ticket, .. } => (*ticket, true),
        _ => return None,
    })
}
