//! The view of one row at one node that scripted runs display: each value, and how it is stored.

use crate::operation::{DERIVED, KeyId, Number, Operand, OperationId, OperationKind, Request, Versioned};
use crate::tally::Tally;
use faultline_engine::{NodeId, SimTime};
use std::any::Any;
use std::ops::Range;

/// A row value for display, with the write that produced it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Value {
    /// The row's value; `None` if the row is deleted.
    pub number: Option<Number>,
    /// Whether the number is an increment to add to the row rather than its full value.
    pub is_addend: bool,
    /// Whether the number is one node's share of a replicated counter.
    pub is_share: bool,
    /// The operation that wrote the value; zero for an initial row or a value combined from many writes.
    pub write: OperationId,
}

impl Value {
    /// Converts stored content to a display value; `None` if the row was never written. `is_tally` marks a
    /// row of aggregated counts.
    pub fn of(content: &Versioned, is_tally: bool) -> Option<Value> {
        match content.number {
            None if content.version == 0 && content.value == 0 => None,
            _ if is_tally => Some(Value::count(content.value)),
            number => {
                Some(Value { number, write: OperationId(content.value & !DERIVED), ..Value::default() })
            }
        }
    }

    fn count(tally: u64) -> Value {
        Value { number: Tally(tally).count().try_into().ok(), ..Value::default() }
    }

    /// Returns the value that a request writes, or `None` for a read.
    pub fn of_request(request: &Request, counts_views: bool) -> Option<Value> {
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
}

/// The storage state of a value at a node, such as durable, uncommitted or cached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StorageState {
    /// The value is visible to reads and is on disk.
    Durable,
    /// The value is visible to reads, but a crash would lose it.
    InMemory,
    /// The value belongs to a write in progress at a primary, or to an open transaction.
    Uncommitted,
    /// The value is prepared in a two-phase commit, and the shard does not know the decision yet.
    Prepared,
    /// The value has been overwritten, but is still visible in the snapshot of the transaction with this id.
    SnapshotOf(OperationId),
    /// The value is in the batchlog of a ring node.
    Batched,
    /// The value is in a replica's relay log and not yet applied.
    Unapplied,
    Cached,
    /// The value is in a write-behind cache and not yet in the backing store.
    Unwritten,
    HintFor(NodeId),
    /// The value is a Paxos proposal that this node has accepted.
    Proposed,
    /// An event in a log or a queue that workers have not processed.
    Logged {
        is_committed: bool,
    },
    /// The node is responsible for the row, but the row does not exist there.
    Absent,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holding {
    pub key: KeyId,
    pub value: Value,
    pub keeping: StorageState,
    pub version: Version,
}

/// The ordering metadata that a Dynamo-style ring keeps for a row's value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Version {
    #[default]
    Unstated,
    /// A last-write-wins timestamp from the writer's clock, in nanoseconds since the start of the run.
    Timestamp { ns: i64 },
    /// The version vector of a row that has one value.
    Vector(Vec<(NodeId, i64)>),
    /// One of several sibling values: its own dot, and the version vector of all siblings together.
    Sibling { own: (NodeId, i64), seen: Vec<(NodeId, i64)> },
    /// Each node's contribution to a counter; the entry without a node is the initial value.
    Shares(Vec<(Option<NodeId>, i64)>),
}

/// How far a queue, or one partition of a log, has been searched for the watched rows. See
/// [`Holder::is_unchanged`](super::Holder::is_unchanged).
#[derive(Clone, Debug, Default)]
pub struct Bookmark {
    /// The number of the first entry or message that has not been searched.
    pub end: u64,
    /// The offsets or message numbers at which the rows were found.
    pub found: Vec<u64>,
    /// For a log, the term of the last entry that was searched.
    pub term: u32,
    /// For a log, the numbers of the retained entries that were committed.
    pub committed: Range<u64>,
    /// For a log, the range of offsets that were committed and not yet consumed.
    pub readable: Range<u64>,
}

/// A query about one row for [`Holder::show`](super::Holder::show), and the values collected so far.
pub struct Inspection<'a> {
    pub node: NodeId,
    pub now: SimTime,
    /// Whether the node is up. A node that is down shows its disk contents.
    pub is_up: bool,
    /// The content of the node's disk: a [`Holder::Disk`](super::Holder::Disk), unless nothing was written yet.
    pub disk: &'a dyn Any,
    /// The key of the inspected row, as clients know it.
    pub key: KeyId,
    /// The keys under which this node's store keeps the row: none if it does not keep it, several if it keeps
    /// aggregated counts.
    pub stored_as: &'a [KeyId],
    /// Whether the stored rows hold aggregated event counts instead of ordinary values.
    pub is_tally: bool,
    pub holdings: Vec<Holding>,
}

impl Inspection<'_> {
    pub fn push(&mut self, value: Value, keeping: StorageState) {
        self.holdings.push(Holding { key: self.key, value, keeping, version: Version::Unstated });
    }

    /// Adds the value of a row, unless it was never written.
    pub fn content(&mut self, content: &Versioned, keeping: StorageState) {
        if let Some(value) = Value::of(content, self.is_tally) {
            self.push(value, keeping);
        }
    }

    /// Adds a cache entry, which may be a negative entry for a missing row.
    pub fn cached(&mut self, content: &Versioned) {
        self.push(Value::of(content, false).unwrap_or_default(), StorageState::Cached);
    }
}
