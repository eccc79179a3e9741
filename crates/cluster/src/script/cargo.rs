//! What a message says about a watched row.

use super::Focus;
use super::consensus::{self, Says, Shown};
use super::holdings::{Value, waiting_events};
use crate::building::blueprint::Blueprint;
use crate::message::Message;
use crate::role::Role;
use faultline_engine::{NodeId, Ticket, World};
use faultline_event_log::batch::Batch;
use faultline_event_log::entries::Dropped;
use faultline_event_log::message::LogMessage;
use faultline_event_log::replica::ReplicaMessage;
use faultline_front::feed::FeedMessage;
use faultline_front::message::FrontMessage;
use faultline_ring::message::RingMessage;
use faultline_ring::row::Row;
use faultline_sql::binlog::Entry;
use faultline_sql::message::SqlMessage;
use faultline_sql::tables::Tables;
use faultline_workload::operation::{Cell, KeyId, OperationId, OperationKind, Outcome, Request, Response};
use faultline_workload::steps::Steps;
use faultline_workload::transaction::TransactionId;
use std::collections::BTreeMap;

/// Requests whose answers can be recognised. Beyond that, some are forgotten.
const REMEMBERED_MAX: usize = 4_096;

#[derive(Clone, Debug, PartialEq)]
pub struct Cargo {
    pub purpose: Purpose,
    pub key: KeyId,
    pub operation: Option<OperationId>,
    pub values: Vec<Value>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Purpose {
    Request(OperationKind),
    Response(OperationKind, Outcome),
    /// A primary sends its binlog, a coordinator a write, the leader of a log its entries.
    Replicate,
    /// A write that the receiver keeps for this replica.
    ReplicateFor(NodeId),
    Acknowledge,
    ReadReplica,
    ReplicaReply {
        is_digest: bool,
    },
    ReadRepair,
    Hint,
    /// Rows that anti-entropy found to differ, or that move to another node.
    Sync,
    Prepare,
    Promise {
        is_granted: bool,
    },
    Propose,
    Accept {
        is_granted: bool,
    },
    /// A prepared shard asks what was decided, and is told.
    Inquire,
    Verdict {
        commits: bool,
    },
    StoreBatch,
    BatchStored,
    CacheGet,
    CacheReply,
    CachePut,
    CacheRemove,
    CacheDone,
    Publish,
    Published {
        is_taken: bool,
    },
    Fetched,
    /// A worker tells the log that it is done with an event.
    CommitOffset,
    ConnectionRefused,
    Raft(Says),
}

/// The numbering that a ticket belongs to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Series {
    Quorum,
    Paxos,
    Log,
}

/// Reads messages. An answer names no row, so it remembers the questions.
#[derive(Clone)]
pub(super) struct CargoReader {
    pub focus: Focus,
    /// By operation: its key, and what was asked last.
    requests: BTreeMap<OperationId, (KeyId, OperationKind)>,
    /// The same of requests about a whole transaction, by their receiver: one operation asks each shard for something else.
    endings: BTreeMap<(NodeId, OperationId), (KeyId, OperationKind)>,
    /// By the node that asks, and its ticket.
    tickets: BTreeMap<(NodeId, Series, Ticket), (KeyId, Option<OperationId>)>,
}

/// One message between two nodes.
#[derive(Clone, Copy)]
struct Route<'a> {
    world: &'a World<Role>,
    blueprint: &'a Blueprint,
    from: NodeId,
    to: NodeId,
}

impl Route<'_> {
    /// The key as clients know it. The stores of a counting service have several rows for each video.
    fn key(&self, key: KeyId) -> Option<KeyId> {
        let is_of_store = |node: NodeId| self.blueprint.design.is_store(self.blueprint.part_of(node));
        match &self.blueprint.service {
            Some(service) if is_of_store(self.from) || is_of_store(self.to) => {
                let is_counted_there = [self.from, self.to]
                    .iter()
                    .any(|node| self.blueprint.records.stores(self.blueprint.part_of(*node), 0));
                (is_counted_there && service.tables.sizes.has_counts && service.tables.is_count(key))
                    .then(|| service.tables.of_count(key).0)
            }
            _ => Some(key),
        }
    }

    fn counts_views(&self) -> bool {
        self.blueprint.service.is_some()
    }
}

impl CargoReader {
    pub fn new(focus: Focus) -> CargoReader {
        CargoReader { focus, requests: BTreeMap::new(), endings: BTreeMap::new(), tickets: BTreeMap::new() }
    }

    /// Reads a message that has just been sent, and remembers it if an answer will refer to it.
    pub fn read_sent(
        &mut self,
        world: &World<Role>,
        blueprint: &Blueprint,
        (from, to): (NodeId, NodeId),
        message: &Message,
    ) -> Option<Cargo> {
        let cargo = self.read_call(world, blueprint, (from, to), message)?;
        if let (Purpose::Request(kind), Some(id)) = (cargo.purpose, cargo.operation) {
            match kind.is_of_rows() {
                true => remember(&mut self.requests, id, (cargo.key, kind)),
                false => remember(&mut self.endings, (to, id), (cargo.key, kind)),
            }
        }
        let ticket = match message {
            Message::Ring(message) => question(message),
            Message::Log(LogMessage::Produce { ticket, .. }) if cargo.purpose == Purpose::Publish => {
                Some((Series::Log, *ticket))
            }
            _ => None,
        };
        if let Some((series, ticket)) = ticket {
            remember(&mut self.tickets, (from, series, ticket), (cargo.key, cargo.operation));
        }
        Some(Cargo { operation: cargo.operation.map(OperationId::trunk), ..cargo })
    }

    /// None if the message is about nothing that is watched.
    pub fn read(
        &self,
        world: &World<Role>,
        blueprint: &Blueprint,
        ends: (NodeId, NodeId),
        message: &Message,
    ) -> Option<Cargo> {
        let cargo = self.read_call(world, blueprint, ends, message)?;
        Some(Cargo { operation: cargo.operation.map(OperationId::trunk), ..cargo })
    }

    /// The same with the name of the call, in place of the operation that it is made for.
    fn read_call(
        &self,
        world: &World<Role>,
        blueprint: &Blueprint,
        (from, to): (NodeId, NodeId),
        message: &Message,
    ) -> Option<Cargo> {
        let route = Route { world, blueprint, from, to };
        let cargo = match message {
            Message::Request(request) => self.request(route, request),
            Message::Put(put) => self.request(route, &put.request),
            Message::Steps(batch) if batch.is_batch() => {
                self.batch(route, batch, Purpose::Request(OperationKind::Commit))
            }
            Message::Steps(steps) => steps
                .0
                .iter()
                .filter_map(|step| self.request(route, step))
                .find(|cargo| self.is_watched(cargo)),
            Message::Response(response) => self.response(route, response),
            Message::Stepped(stepped) if self.endings.contains_key(&(from, stepped.id())) => {
                self.response(route, stepped.last())
            }
            Message::Stepped(stepped) => stepped.0.iter().find_map(|response| self.response(route, response)),
            Message::Got(got) => {
                let values = got.siblings.iter().filter_map(|sibling| Value::of(sibling, false)).collect();
                Some(Cargo { values, ..self.response(route, &got.response)? })
            }
            Message::Selected(selected) => {
                let values = selected
                    .rows
                    .iter()
                    .filter_map(|row| Value::of_selected(row.value, row.number, route.counts_views()))
                    .collect();
                Some(Cargo { values, ..self.response(route, &selected.response)? })
            }
            Message::Sql(message) => self.sql(route, message),
            Message::Ring(message) => self.ring(route, message),
            Message::Front(message) => self.cache(message),
            Message::Feed(message) => self.feed(route, message),
            Message::Log(message) => self.event_log(route, message),
            Message::Refused(refused) => {
                let refused = self.read(world, blueprint, (to, from), refused)?;
                Some(Cargo { purpose: Purpose::ConnectionRefused, values: Vec::new(), ..refused })
            }
            Message::Topology(_) | Message::Heartbeat(_) | Message::Service(_) | Message::Reset => None,
        };
        cargo.filter(|cargo| self.is_watched(cargo))
    }

    fn is_watched(&self, cargo: &Cargo) -> bool {
        // The answer to somebody else's read carries a watched write too, and is no part of its way.
        let is_copy = !matches!(
            cargo.purpose,
            Purpose::Response(..)
                | Purpose::ReplicaReply { .. }
                | Purpose::CacheReply
                | Purpose::Promise { .. }
        );
        let writes = cargo.values.iter().filter(|_| is_copy).map(|value| value.write);
        let mut operations = cargo.operation.into_iter().chain(writes);
        self.focus.has_key(cargo.key)
            && (self.focus.operations.is_none() || operations.any(|id| self.focus.has_operation(id.trunk())))
    }

    fn request(&self, route: Route, request: &Request) -> Option<Cargo> {
        let key = route.key(request.key).filter(|key| self.focus.has_key(*key))?;
        let values = Value::of_request(request, route.counts_views()).into_iter().collect();
        Some(Cargo { purpose: Purpose::Request(request.kind), key, operation: Some(request.id), values })
    }

    /// A logged batch, by the first of its rows that is watched.
    fn batch(&self, route: Route, batch: &Steps, purpose: Purpose) -> Option<Cargo> {
        let first = batch.writes().find_map(|write| self.request(route, write))?;
        Some(Cargo { purpose, operation: Some(batch.id()), values: Vec::new(), ..first })
    }

    /// A question about a prepared transaction, or its answer, by the first watched row that the shard has of it.
    fn in_doubt(&self, route: Route, shard: NodeId, id: TransactionId, purpose: Purpose) -> Option<Cargo> {
        let part = route.world.process(shard).as_mysql()?.prepared().iter().find(|part| part.id == id)?;
        let (key, _) = part.rows.iter().find(|(key, _)| self.focus.has_key(*key))?;
        Some(Cargo { purpose, key: *key, operation: Some(OperationId(id.0)), values: Vec::new() })
    }

    fn response(&self, route: Route, response: &Response) -> Option<Cargo> {
        let (key, kind) =
            *self.endings.get(&(route.from, response.id)).or(self.requests.get(&response.id))?;
        let is_read = matches!(kind, OperationKind::Read | OperationKind::ReadForUpdate);
        let read = Some(&response.result).filter(|_| is_read && response.outcome.is_ok());
        let is_count = route.counts_views() || route.blueprint.has_counters(key);
        let value = read
            .and_then(|content| Value::of(content, false))
            .map(|value| if is_count { value.without_writer() } else { value });
        Some(Cargo {
            purpose: Purpose::Response(kind, response.outcome),
            key,
            operation: Some(response.id),
            values: value.into_iter().collect(),
        })
    }

    fn sql(&self, route: Route, message: &SqlMessage) -> Option<Cargo> {
        match message {
            SqlMessage::Query { request, .. } | SqlMessage::Execute { request, .. } => {
                self.request(route, request)
            }
            SqlMessage::QueryReply { response, .. } | SqlMessage::ExecuteReply { response, .. } => {
                self.response(route, response)
            }
            SqlMessage::Rows { response, rows, .. } => {
                let values = rows
                    .iter()
                    .filter_map(|row| Value::of_selected(row.value, row.number, route.counts_views()))
                    .collect();
                Some(Cargo { values, ..self.response(route, response)? })
            }
            SqlMessage::Inquire { transaction, .. } => {
                self.in_doubt(route, route.from, *transaction, Purpose::Inquire)
            }
            SqlMessage::Verdict { transaction, commits } => {
                self.in_doubt(route, route.to, *transaction, Purpose::Verdict { commits: *commits })
            }
            SqlMessage::Replicate { entry, .. } => self.entries(route, Purpose::Replicate, [entry]),
            SqlMessage::Raft(message) => self.raft_of_shard(route, message),
            SqlMessage::Batch { entries, .. } => self.entries(route, Purpose::Replicate, entries.iter()),
            SqlMessage::Replay { entries: Some(entries), .. } => {
                self.entries(route, Purpose::Sync, entries.iter())
            }
            SqlMessage::Acknowledge { sequence, .. } => {
                let waiting = route
                    .world
                    .process(route.to)
                    .as_mysql()?
                    .pending()
                    .filter(|entry| entry.sequence() <= *sequence);
                let cargo = self.entries(route, Purpose::Acknowledge, waiting)?;
                Some(Cargo { values: Vec::new(), ..cargo })
            }
            _ => None,
        }
    }

    fn raft_of_shard(&self, route: Route, message: &faultline_raft::Message<Tables>) -> Option<Cargo> {
        let server = |node: NodeId| route.world.process(node).as_mysql();
        let (sender, receiver) = (server(route.from)?, server(route.to)?);
        let values = self.entries(route, Purpose::Replicate, message.entries());
        values.or_else(|| {
            let key = consensus::key_at(sender, route.blueprint, route.from, &self.focus)?;
            let mut reads = sender.unconfirmed().chain(receiver.unconfirmed());
            let read = reads
                .find(|(_, read)| self.focus.has_key(read.key) && self.focus.has_operation(read.id.trunk()));
            let place = sender.servers().iter().position(|node| *node == route.from)?;
            let content = |entry: &Entry| Tables::content(entry, &self.focus, false);
            let says =
                consensus::says(message, (receiver.raft(), place), read.map(|(since, _)| since), content)?;
            let read = read.filter(|_| matches!(says, Says::Confirm | Says::Confirmed)).map(|(_, read)| read);
            let (key, operation) = (read.map_or(key, |read| read.key), read.map(|read| read.id));
            Some(Cargo { purpose: Purpose::Raft(says), key, operation, values: Vec::new() })
        })
    }

    fn raft_of_log(&self, route: Route, partition: u16, message: &ReplicaMessage) -> Option<Cargo> {
        let (_, receiver) =
            consensus::replica_at(route.world, route.to, &self.focus).filter(|(own, _)| *own == partition)?;
        let place = receiver.nodes().iter().position(|node| *node == route.from)?;
        let content = |entry: &_| Dropped::content(entry, &self.focus, route.counts_views());
        let says = consensus::says(message, (Some(receiver.raft()), place), None, content)?;
        Some(Cargo {
            purpose: Purpose::Raft(says),
            key: *self.focus.keys.first()?,
            operation: None,
            values: Vec::new(),
        })
    }

    /// The writes to the first watched row among some transactions. Rows that were there at the start travel unseen.
    fn entries<'e>(
        &self,
        route: Route,
        purpose: Purpose,
        entries: impl IntoIterator<Item = &'e Entry>,
    ) -> Option<Cargo> {
        let rows = entries.into_iter().flat_map(|entry| {
            let prepared = entry.transaction.iter().filter(|logged| !logged.stage.commits());
            entry.rows().chain(prepared.flat_map(|logged| logged.rows.iter().copied()))
        });
        let written = rows.filter(|(_, cell)| cell.content.value != 0);
        self.carried(
            purpose,
            written.filter_map(|(key, cell)| {
                Some((route.key(key)?, Value::of(&cell.content, route.counts_views())?))
            }),
        )
    }

    /// The values of the first watched row among some.
    fn carried(&self, purpose: Purpose, values: impl Iterator<Item = (KeyId, Value)>) -> Option<Cargo> {
        let mut watched =
            values.filter(|(key, value)| self.focus.has_key(*key) && self.focus.has_operation(value.write));
        let (key, first) = watched.next()?;
        let values = [first]
            .into_iter()
            .chain(watched.filter(|(other, _)| *other == key).map(|(_, value)| value))
            .collect();
        Some(Cargo { purpose, key, operation: Some(first.write), values })
    }

    fn ring(&self, route: Route, message: &RingMessage) -> Option<Cargo> {
        let sender = route.world.process(route.from).as_ring();
        let values =
            |row: Option<&Row>| row.map_or_else(Vec::new, |row| Value::all_of(row, route.counts_views()));
        let ask = |purpose, key: KeyId, row: Option<&Row>| {
            let ticket = question(message);
            let known =
                ticket.and_then(|(series, ticket)| self.tickets.get(&(route.from, series, ticket))?.1);
            let operation = known.or_else(|| sender?.operation_of(ticket?.1));
            Some(Cargo { purpose, key: route.key(key)?, operation, values: values(row) })
        };
        let answer = |purpose, series, ticket: &Ticket, row: Option<&Row>| {
            let (key, operation) = *self.tickets.get(&(route.to, series, *ticket))?;
            Some(Cargo { purpose, key, operation, values: values(row) })
        };
        let several = |purpose, rows: &[(KeyId, Row)]| {
            let watched = rows.iter().filter_map(|(key, row)| {
                Some((route.key(*key).filter(|key| self.focus.has_key(*key))?, row))
            });
            self.carried(
                purpose,
                watched.flat_map(|(key, row)| values(Some(row)).into_iter().map(move |value| (key, value))),
            )
        };
        let settings = route.world.process(route.to).as_ring()?.settings();
        match message {
            RingMessage::Write { key, row, owner, .. } => {
                let purpose = owner.map_or(Purpose::Replicate, |owner| {
                    Purpose::ReplicateFor(settings.nodes[usize::from(owner)])
                });
                let mut cargo = ask(purpose, *key, Some(row))?;
                cargo.values.iter_mut().for_each(|value| value.is_share = matches!(row, Row::Counter(_)));
                Some(cargo)
            }
            RingMessage::Read { key, .. } => ask(Purpose::ReadReplica, *key, None),
            RingMessage::ReadSlice { slice, .. } => {
                ask(Purpose::ReadReplica, *slice.keys(&settings.keys).first()?, None)
            }
            RingMessage::Repair { key, row, .. } => ask(Purpose::ReadRepair, *key, Some(row)),
            RingMessage::Hint { key, row } => ask(Purpose::Hint, *key, Some(row)),
            RingMessage::Prepare { key, .. } => ask(Purpose::Prepare, *key, None),
            RingMessage::Propose { key, row, .. } => ask(Purpose::Propose, *key, Some(row)),
            RingMessage::Forward { request, .. } => self.request(route, request),
            RingMessage::StoreBatch { batch } => self.batch(route, batch, Purpose::StoreBatch),
            RingMessage::BatchStored { batch } => {
                let (key, _) = *self.endings.get(&(route.to, *batch))?;
                Some(Cargo {
                    purpose: Purpose::BatchStored,
                    key,
                    operation: Some(*batch),
                    values: Vec::new(),
                })
            }
            RingMessage::WriteAcknowledged { ticket } | RingMessage::RepairAcknowledged { ticket } => {
                answer(Purpose::Acknowledge, Series::Quorum, ticket, None)
            }
            RingMessage::ReadReply { ticket, row, is_digest } => {
                answer(Purpose::ReplicaReply { is_digest: *is_digest }, Series::Quorum, ticket, Some(row))
            }
            RingMessage::Slice { ticket, rows, .. } => {
                let first = rows.as_ref().and_then(|rows| rows.first());
                answer(Purpose::ReplicaReply { is_digest: rows.is_none() }, Series::Quorum, ticket, first)
            }
            RingMessage::Promise { ticket, ballot, promised, row, .. } => {
                answer(Purpose::Promise { is_granted: ballot == promised }, Series::Paxos, ticket, Some(row))
            }
            RingMessage::Accepted { ticket, ballot, promised } => {
                answer(Purpose::Accept { is_granted: ballot == promised }, Series::Paxos, ticket, None)
            }
            RingMessage::RepairSlice { rows, .. } => several(Purpose::ReadRepair, rows),
            RingMessage::Sync { rows, .. } | RingMessage::StreamChunk { rows, .. } => {
                several(Purpose::Sync, rows)
            }
            _ => None,
        }
    }

    fn cache(&self, message: &FrontMessage) -> Option<Cargo> {
        let id = message.operation()?;
        let asked = || self.requests.get(&id).map(|(key, _)| *key);
        let (purpose, key, cell) = match *message {
            FrontMessage::Get { key, .. } => (Purpose::CacheGet, key, None),
            FrontMessage::Found { cell, .. } => (Purpose::CacheReply, asked()?, cell),
            FrontMessage::Put { key, cell, .. } => (Purpose::CachePut, key, Some(cell)),
            FrontMessage::Remove { key, .. } => (Purpose::CacheRemove, key, None),
            // Nobody waits until the cache has what a read found.
            FrontMessage::Done { .. } if self.requests.get(&id)?.1.is_write() => {
                (Purpose::CacheDone, asked()?, None)
            }
            _ => return None,
        };
        let values = cell.map(|cell| Value::of(&cell.content, false).unwrap_or_default());
        Some(Cargo { purpose, key, operation: Some(id), values: values.into_iter().collect() })
    }

    fn feed(&self, route: Route, message: &FeedMessage) -> Option<Cargo> {
        let row = |(key, cell): &(KeyId, Cell)| Some((*key, Value::of(&cell.content, false)?));
        let event = |event: &Request| Some((event.key, Value::of_request(event, false)?));
        match message {
            FeedMessage::Received { message: Some((_, message)), .. } => {
                self.carried(Purpose::Fetched, event(message).into_iter())
            }
            FeedMessage::Delete { number } => {
                let (_, message) =
                    route.world.process(route.to).as_queue()?.messages().find(|(own, _)| own == number)?;
                Some(Cargo {
                    values: Vec::new(),
                    ..self.carried(Purpose::CommitOffset, event(message).into_iter())?
                })
            }
            FeedMessage::Changes { rows, .. } => self.carried(
                Purpose::Fetched,
                rows.iter().filter(|(_, cell)| cell.content.value != 0).filter_map(row),
            ),
            FeedMessage::Row { key, cell, .. } => {
                self.carried(Purpose::Replicate, row(&(*key, *cell)).into_iter())
            }
            _ => None,
        }
    }

    fn event_log(&self, route: Route, message: &LogMessage) -> Option<Cargo> {
        let events = |purpose, batches: &mut dyn Iterator<Item = (&Batch, u64)>| {
            let events = batches.flat_map(|(batch, skipped)| batch.events.iter().skip(skipped as usize));
            self.carried(
                purpose,
                events
                    .filter_map(|event| Some((event.key, Value::of_request(&event, route.counts_views())?))),
            )
        };
        match message {
            LogMessage::Produce { partition, batch, .. } => match batch.done {
                None => events(Purpose::Publish, &mut [(&**batch, 0)].into_iter()),
                Some(done) => {
                    let waiting = waiting_events(route.world.process(route.to).as_broker()?, *partition);
                    let done = waiting.filter(|(offset, _)| *offset < done);
                    let values = done.filter_map(|(_, event)| {
                        Some((event.key, Value::of_request(&event, route.counts_views())?))
                    });
                    Some(Cargo { values: Vec::new(), ..self.carried(Purpose::CommitOffset, values)? })
                }
            },
            LogMessage::Produced { ticket, outcome } => {
                let (key, operation) = *self.tickets.get(&(route.to, Series::Log, *ticket))?;
                Some(Cargo {
                    purpose: Purpose::Published { is_taken: outcome.is_ok() },
                    key,
                    operation,
                    values: Vec::new(),
                })
            }
            LogMessage::Fetched { outcome: Ok(fetched), .. } => {
                let mut batches = fetched
                    .batches
                    .iter()
                    .map(|stored| (&*stored.batch, fetched.from.saturating_sub(stored.base)));
                events(Purpose::Fetched, &mut batches)
            }
            LogMessage::Replica { partition, message } => {
                let mut batches = message.entries().iter().map(|entry| (&*entry.stored.batch, 0));
                events(Purpose::Replicate, &mut batches)
                    .or_else(|| self.raft_of_log(route, *partition, message))
            }
            _ => None,
        }
    }
}

/// The ticket of a ring's message that waits for an answer.
fn question(message: &RingMessage) -> Option<(Series, Ticket)> {
    match message {
        RingMessage::Write { ticket, .. }
        | RingMessage::Read { ticket, .. }
        | RingMessage::ReadSlice { ticket, .. }
        | RingMessage::Repair { ticket: Some(ticket), .. } => Some((Series::Quorum, *ticket)),
        RingMessage::Prepare { ticket, .. } | RingMessage::Propose { ticket, .. } => {
            Some((Series::Paxos, *ticket))
        }
        _ => None,
    }
}

fn remember<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: V) {
    if map.len() == REMEMBERED_MAX {
        map.pop_first();
    }
    map.insert(key, value);
}
