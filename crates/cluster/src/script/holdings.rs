//! What a node holds of a row: each value, and how it is kept. Of a node that is down, that is what its disk has.

use super::moment::Lock;
use crate::building::blueprint::Blueprint;
use crate::message::Image;
use crate::role::Role;
use faultline_engine::process::LOCAL_EPOCH_NS;
use faultline_engine::{NodeId, World};
use faultline_event_log::broker::Broker;
use faultline_event_log::entries::Offsets;
use faultline_ring::ring_node::RingNode;
use faultline_ring::row::Row;
use faultline_ring::settings::Versions;
use faultline_sql::binlog::Entry;
use faultline_sql::mysql::MySql;
use faultline_transaction::inspect::Mode;
use faultline_workload::operation::{
    DERIVED, KeyId, Number, Operand, OperationId, OperationKind, Request, Versioned,
};
use faultline_workload::tally::Tally;

/// Entries of one partition of a log that are looked through, from the first that workers are not done with.
const LOG_ENTRIES_MAX: usize = 2_048;

/// A value as people see it, and the write that made it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Value {
    /// None: the row is deleted.
    pub number: Option<Number>,
    /// The number is to be added to the row.
    pub is_addend: bool,
    /// The number is one node's share of a counter.
    pub is_share: bool,
    /// Zero if the row was there at the start, or many writes have made it.
    pub write: OperationId,
}

impl Value {
    /// None if nothing was ever written. `is_tally` says that it is a row of a counting service.
    pub(super) fn of(content: &Versioned, is_tally: bool) -> Option<Value> {
        match content.number {
            None if content.version == 0 && content.value == 0 => None,
            _ if is_tally => Some(Value::count(content.value)),
            number => {
                Some(Value { number, write: OperationId(content.value & !DERIVED), ..Value::default() })
            }
        }
    }

    pub(super) fn of_selected(value: u64, number: Option<Number>, is_tally: bool) -> Option<Value> {
        Value::of(&Versioned { value, version: 1, number }, is_tally)
    }

    fn count(tally: u64) -> Value {
        Value { number: Tally(tally).count().try_into().ok(), ..Value::default() }
    }

    /// None of a read.
    pub(super) fn of_request(request: &Request, counts_views: bool) -> Option<Value> {
        let of = |number, is_addend| Value { number, is_addend, is_share: false, write: request.id.trunk() };
        match (request.kind, request.operand) {
            (OperationKind::Add, _) => Some(Value { is_addend: true, ..Value::count(request.value) }),
            (OperationKind::Raise, _) => Some(Value::count(request.value)),
            (kind, _) if !kind.is_write() => None,
            _ if counts_views => Some(of(Some(1), true)),
            (_, Operand::Set(number)) => Some(of(Some(number), false)),
            (_, Operand::Add(amount)) => Some(of(Some(amount), true)),
            (_, Operand::None) => Some(of(None, false)),
        }
    }

    /// The value of a register or a counter, or all siblings.
    pub(super) fn all_of(row: &Row, is_tally: bool) -> Vec<Value> {
        match row {
            Row::Register(cell) => Value::of(&cell.content, is_tally).into_iter().collect(),
            Row::Siblings(siblings) => siblings
                .versions()
                .iter()
                .filter_map(|version| Value::of(&version.cell.content, is_tally))
                .collect(),
            Row::Counter(counter) => vec![Value { number: Some(counter.number()), ..Value::default() }],
        }
    }

    pub(super) fn without_writer(self) -> Value {
        Value { write: OperationId::default(), ..self }
    }
}

/// How a node keeps a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keeping {
    /// Reads see it, and it is on the disk.
    Durable,
    /// Reads see it, and a crash would lose it.
    InMemory,
    /// A primary has begun to write it, or an open transaction has written it.
    Uncommitted,
    /// The shard has promised to commit it, and does not know the decision.
    Prepared,
    /// It has been replaced, and the snapshot of the transaction with this operation still sees it.
    SnapshotOf(OperationId),
    /// It is in the batchlog of a ring's node.
    Batched,
    /// It is in a replica's relay log.
    Unapplied,
    Cached,
    /// A cache that writes behind has it, and its store has not.
    Unwritten,
    HintFor(NodeId),
    /// A round of Paxos has proposed it, and this node has accepted.
    Proposed,
    /// An event of a log that workers are not done with.
    Logged {
        is_committed: bool,
    },
    /// The node would have the row if there was one.
    Absent,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holding {
    pub key: KeyId,
    pub value: Value,
    pub keeping: Keeping,
    pub version: Version,
}

/// What a ring knows of the order of a row's writes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Version {
    #[default]
    Unstated,
    /// By the clock of whoever stamped it, from the start of the run.
    Timestamp { ns: i64 },
    /// The version vector of siblings.
    Vector(Vec<(NodeId, i64)>),
    /// What each node has added to a counter. Without a node: what it had at the start.
    Shares(Vec<(Option<NodeId>, i64)>),
}

/// Everything that a node holds of these rows, row by row.
pub(super) fn of_node(
    world: &World<Role>,
    blueprint: &Blueprint,
    node: NodeId,
    keys: &[KeyId],
) -> Vec<Holding> {
    let mut found = Found { holdings: Vec::new(), key: 0, is_tally: blueprint.service.is_some() };
    let (body, now) = (world.body(node), world.now());
    let (disk, is_up) = (body.disk().image(), !body.is_down());
    for key in keys {
        found.key = *key;
        let is_store = blueprint.records.stores(blueprint.part_of(node), *key);
        let before = found.holdings.len();
        let is_its_place = match world.process(node) {
            Role::MySql(server) if is_store => {
                let rows = stored_keys(blueprint, *key);
                rows.iter().for_each(|row| found.of_server(server, disk, is_up, *row));
                let range = server.range().or(server.settings().first_map.shards[server.shard()].range);
                rows.first().is_some_and(|row| {
                    range.is_some_and(|range| range.contains(server.settings().point(*row)))
                })
            }
            Role::Ring(ring) if is_store => {
                let rows = stored_keys(blueprint, *key);
                rows.iter().for_each(|row| found.of_ring(ring, disk, is_up, *row));
                rows.first().is_some_and(|row| ring.is_replica(*row))
            }
            Role::ObjectStore(store) if is_store => {
                found.content(&store.row(*key).content, Keeping::Durable);
                true
            }
            Role::Cache(cache) => {
                match (cache.behind().and_then(|behind| behind.get(*key)), cache.rows().peek(*key, now)) {
                    (Some(cell), _) => found.content(&cell.content, Keeping::Unwritten),
                    (None, Some(cell)) => {
                        found.push(Value::of(&cell.content, false).unwrap_or_default(), Keeping::Cached)
                    }
                    (None, None) => {}
                }
                true
            }
            Role::ShardProxy(proxy) if is_store && !found.is_tally => {
                proxy
                    .cache()
                    .peek(*key, now)
                    .iter()
                    .for_each(|cell| found.content(&cell.content, Keeping::Cached));
                false
            }
            Role::Edge(edge) => {
                edge.rows().peek(*key, now).into_iter().for_each(|cell| {
                    found.push(Value::of(&cell.content, false).unwrap_or_default(), Keeping::Cached)
                });
                true
            }
            Role::MemoryStore(store) if store.is_for(node, *key) => {
                let durable = disk.journal().rows.get(key).map(|cell| cell.content).unwrap_or_default();
                let shown = if is_up { store.row(*key, now).content } else { durable };
                found.content(&shown, if durable == shown { Keeping::Durable } else { Keeping::InMemory });
                true
            }
            Role::Queue(queue) => {
                let messages: Vec<&Request> = if is_up {
                    queue.messages().map(|(_, event)| event).collect()
                } else {
                    disk.journal().messages.values().collect()
                };
                let values = messages
                    .into_iter()
                    .filter(|event| event.key == *key)
                    .filter_map(|event| Value::of_request(event, false));
                values.for_each(|value| found.push(value, Keeping::Logged { is_committed: true }));
                false
            }
            Role::Index(index) if index.shard_of(*key) == node => {
                let rows = if is_up { index.rows() } else { &disk.journal().rows };
                rows.get(key).into_iter().for_each(|cell| found.content(&cell.content, Keeping::Durable));
                let waiting = index.unrefreshed().filter(|write| is_up && write.key == *key);
                waiting.for_each(|write| found.content(&write.written_blindly(1), Keeping::Unapplied));
                true
            }
            Role::Broker(broker) => {
                found.of_broker(broker);
                false
            }
            _ => false,
        };
        if is_its_place && found.holdings.len() == before {
            found.push(Value::default(), Keeping::Absent);
        }
    }
    found.holdings
}

/// The locks on these rows, and then the statements that wait for one.
pub(super) fn locks_of(server: &MySql, keys: &[KeyId]) -> Vec<Lock> {
    let Some(manager) = server.manager() else { return Vec::new() };
    let mut locks = Vec::new();
    for key in keys
        .iter()
        .copied()
        .filter(|key| server.range().is_some_and(|range| range.contains(server.settings().point(*key))))
    {
        let lock =
            |owner, is_exclusive, is_gap, is_waiting| Lock { key, owner, is_exclusive, is_gap, is_waiting };
        let held = manager.locks_on(key).into_iter();
        locks.extend(held.filter_map(|held| {
            Some(lock(server.operation_of(held.owner)?, held.mode == Mode::Exclusive, held.is_gap, false))
        }));
        locks.extend(
            server
                .waiting_requests()
                .filter(|request| request.key == key)
                .map(|request| lock(request.id, false, false, true)),
        );
    }
    locks
}

/// The rows that a store has for a key: a counting service has one for each window of time and sub-count of a video.
fn stored_keys(blueprint: &Blueprint, key: KeyId) -> Vec<KeyId> {
    match blueprint.service.as_ref().map(|service| &service.tables) {
        None => vec![key],
        Some(tables) if tables.sizes.has_counts => {
            (tables.count(key, 0, 0)..tables.count(key + 1, 0, 0)).collect()
        }
        Some(_) => Vec::new(),
    }
}

/// The events of a partition that workers are not done with, as far as a broker knows, each with its offset.
pub(super) fn waiting_events(broker: &Broker, partition: u16) -> impl Iterator<Item = (u64, Request)> + '_ {
    let done = broker.done_offset(partition);
    let entries = broker.replica(partition).map(|replica| replica.entries());
    let entries =
        entries.into_iter().flat_map(move |entries| entries.range(entries.number_of(done), entries.end()));
    let events = entries
        .take(LOG_ENTRIES_MAX)
        .flat_map(|entry| (entry.stored.base..).zip(entry.stored.batch.events.iter()));
    events.filter(move |(offset, _)| *offset >= done)
}

/// Collects holdings, one key after the other.
struct Found {
    holdings: Vec<Holding>,
    key: KeyId,
    is_tally: bool,
}

impl Found {
    fn push(&mut self, value: Value, keeping: Keeping) {
        self.holdings.push(Holding { key: self.key, value, keeping, version: Version::Unstated });
    }

    fn content(&mut self, content: &Versioned, keeping: Keeping) {
        if let Some(value) = Value::of(content, self.is_tally) {
            self.push(value, keeping);
        }
    }

    fn of_server(&mut self, server: &MySql, disk: &Image, is_up: bool, row: KeyId) {
        let durable =
            if let Image::MySql(disk) = disk { disk.tables.row(row).content } else { Versioned::default() };
        let shown = if is_up { server.row(row).content } else { durable };
        // A Raft server applies only what its log has, and a majority has that on disk.
        self.content(
            &shown,
            if durable.version >= shown.version || server.raft().is_some() {
                Keeping::Durable
            } else {
                Keeping::InMemory
            },
        );
        let manager = server.manager().filter(|_| is_up);
        for (id, cell) in manager.map(|manager| manager.snapshot_versions(row)).unwrap_or_default() {
            self.content(&cell.content, Keeping::SnapshotOf(server.operation_of(id).unwrap_or_default()));
        }
        let prepared = match disk {
            Image::MySql(disk) if !is_up => disk.tables.prepared(),
            _ => server.prepared(),
        };
        let prepared =
            prepared.iter().flat_map(|part| part.rows.iter().copied()).map(|row| (row, Keeping::Prepared));
        let is_committed = |entry: &Entry| match server.raft() {
            Some(raft) => entry.sequence() <= raft.commit_index(),
            None => is_up && !server.is_primary(),
        };
        let unapplied_on_disk = match disk {
            Image::MySql(disk) if !is_up => {
                disk.raft.as_ref().map(|raft| raft.log.between(disk.position().sequence, u64::MAX))
            }
            _ => None,
        };
        let pending = server.pending().chain(unapplied_on_disk.into_iter().flatten()).flat_map(|entry| {
            let keeping = if is_committed(entry) { Keeping::Unapplied } else { Keeping::Uncommitted };
            entry.rows().map(move |row| (row, keeping))
        });
        let open = manager
            .and_then(|manager| manager.uncommitted(row))
            .map(|(_, cell)| ((row, cell), Keeping::Uncommitted));
        let mut told = Vec::new();
        for ((_, cell), keeping) in prepared.chain(pending).chain(open).filter(|((key, _), _)| *key == row) {
            if !told.contains(&cell.content.value) {
                told.push(cell.content.value);
                self.content(&cell.content, keeping);
            }
        }
    }

    fn of_ring(&mut self, node: &RingNode, disk: &Image, is_up: bool, row: KeyId) {
        let disk = if let Image::Ring(disk) = disk { Some(disk) } else { None };
        let durable = disk.map(|disk| disk.row(row, &node.settings().keys)).unwrap_or_default();
        let shown = if is_up { node.row(row) } else { durable.clone() };
        self.row(node, &shown, if durable.lacks(&shown) { Keeping::InMemory } else { Keeping::Durable });
        if let Some(accepted) = node.accepted(row).filter(|accepted| {
            accepted.shown().content.value != shown.shown().content.value && shown.lacks(accepted)
        }) {
            self.row(node, accepted, Keeping::Proposed);
        }
        for write in node.batched_writes().filter(|write| write.key == row) {
            self.content(&write.written_blindly(1), Keeping::Batched);
        }
        let hints = if is_up { Some(node.hints()) } else { disk.and_then(|disk| disk.hints.as_ref()) };
        for (owner, hint) in hints.into_iter().flat_map(|hints| hints.of(row)) {
            self.row(node, hint, Keeping::HintFor(node.settings().nodes[usize::from(owner)]));
        }
    }

    fn row(&mut self, node: &RingNode, row: &Row, keeping: Keeping) {
        let version = match row {
            Row::Register(cell)
                if node.settings().versions == Versions::LastWriteWins
                    && cell.content.value != 0
                    && !self.is_tally =>
            {
                Version::Timestamp { ns: cell.content.version as i64 * 1_000 - LOCAL_EPOCH_NS }
            }
            Row::Register(_) => Version::Unstated,
            Row::Siblings(siblings) => Version::Vector(
                siblings
                    .seen()
                    .entries()
                    .filter_map(|(actor, seen)| Some((node.node_of(actor)?, seen.into())))
                    .collect(),
            ),
            Row::Counter(counter) => {
                Version::Shares(counter.sums().map(|(actor, sum)| (node.node_of(actor), sum)).collect())
            }
        };
        for value in Value::all_of(row, self.is_tally) {
            self.holdings.push(Holding { key: self.key, value, keeping, version: version.clone() });
        }
    }

    fn of_broker(&mut self, broker: &Broker) {
        let key = self.key;
        for partition in 0..broker.settings().partitions {
            for (offset, event) in waiting_events(broker, partition).filter(|(_, event)| event.key == key) {
                let keeping = Keeping::Logged { is_committed: offset < broker.committed_offset(partition) };
                Value::of_request(&event, self.is_tally)
                    .into_iter()
                    .for_each(|value| self.push(value, keeping));
            }
        }
    }
}
