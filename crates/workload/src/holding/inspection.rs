//! What a script shows of a row at one node: each value, and how the node keeps it.

use crate::operation::{DERIVED, KeyId, Number, Operand, OperationId, OperationKind, Request, Versioned};
use crate::tally::Tally;
use faultline_engine::{NodeId, SimTime};
use std::any::Any;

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
    /// None if nothing was ever written. `is_tally` says that it is a row of sums.
    #[doc(hidden)]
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

    /// The value that a request writes. `None` for a read.
    #[doc(hidden)]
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
    /// An event in a log or a queue that workers have not processed.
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
    /// The version vector of a row that has one value.
    Vector(Vec<(NodeId, i64)>),
    /// One of several siblings: the entry that its write added to the vector (its dot), and the vector of all of them.
    Sibling { own: (NodeId, i64), seen: Vec<(NodeId, i64)> },
    /// What each node has added to a counter. Without a node: what it had at the start.
    Shares(Vec<(Option<NodeId>, i64)>),
}

/// The question that [`Holder::show`](super::Holder::show) answers, and the answers so far.
pub struct Inspection<'a> {
    pub node: NodeId,
    pub now: SimTime,
    /// A node that is down shows what its disk has.
    pub is_up: bool,
    /// The content of the node's disk: a [`Holder::Disk`](super::Holder::Disk), unless nothing was written yet.
    pub disk: &'a dyn Any,
    /// The row as clients know it.
    pub key: KeyId,
    /// The rows under which the node's part stores it: none if the part is no store of it, and several if it has sums.
    pub stored_as: &'a [KeyId],
    /// Whether stored rows are sums of events.
    pub is_tally: bool,
    pub holdings: Vec<Holding>,
}

impl Inspection<'_> {
    pub fn push(&mut self, value: Value, keeping: Keeping) {
        self.holdings.push(Holding { key: self.key, value, keeping, version: Version::Unstated });
    }

    /// Adds the value of a row, unless it was never written.
    pub fn content(&mut self, content: &Versioned, keeping: Keeping) {
        if let Some(value) = Value::of(content, self.is_tally) {
            self.push(value, keeping);
        }
    }

    /// Adds an entry of a cache, which can also say that there is no such row.
    pub fn cached(&mut self, content: &Versioned) {
        self.push(Value::of(content, false).unwrap_or_default(), Keeping::Cached);
    }
}
