//! The interface by which a node says which writes it holds, and a message which writes it carries.
//!
//! Observers ask it, and protocols never do. Roles also [report](faultline_engine::custody) when their answer changes, so that
//! an observer knows when to ask.

mod inspection;

pub use inspection::{Holding, Inspection, Keeping, Value, Version};

use crate::operation::{KeyId, Operand, OperationKind, Request, Versioned};
use crate::tally::Tally;
use faultline_engine::custody::{Effect, Report, Write};
use faultline_engine::{Context, NodeId, Process};

/// Where a node's state is read from.
pub enum Medium<'d, D> {
    /// The process runs.
    Memory,
    /// The process is down, or the question is what a crash would leave.
    Disk(&'d D),
}

impl<D> Clone for Medium<'_, D> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<D> Copy for Medium<'_, D> {}

impl<D> Medium<'_, D> {
    pub fn is_memory(self) -> bool {
        matches!(self, Medium::Memory)
    }
}

/// How a node holds a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Custody {
    /// It is the row in a store's table.
    Table,
    /// It is a copy of the row in a cache.
    Cached,
    /// It is a later state of the row that the node has yet to apply or hand over: a relay log's entry, a hint, a Paxos proposal.
    Unapplied,
    /// It is a state of the row in a backup.
    Backup,
    /// It waits in a log, a queue, a prepared transaction or a consumer's buffer.
    Buffered,
    /// It waits in a buffer, where it has taken the place of earlier writes to the row.
    Merged,
    /// It is in a call that is under way.
    InTransit,
    /// It is on its way from one replica to another.
    Replicating,
    /// A client waits for the answer to an operation on the row. The version is the time at which it asked.
    Requested,
}

/// One write, or one state of a row, at a node or in a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Held {
    pub key: KeyId,
    /// The value is the identity of the write, and the version is zero until a store has given one. A replicated counter is held
    /// as one of these for each actor, with the actor as the value and the number of its changes as the version.
    pub content: Versioned,
    pub custody: Custody,
    /// The partition, in a node that has several. Otherwise [`Holder::shard`] applies.
    pub partition: Option<u16>,
}

impl Held {
    pub fn new(key: KeyId, content: Versioned, custody: Custody) -> Held {
        Held { key, content, custody, partition: None }
    }

    pub fn of_request(request: &Request, custody: Custody) -> Held {
        Held::new(request.key, request.written_blindly(0), custody)
    }
}

/// Receives what a node holds, one at a time.
pub type Visit<'v> = &'v mut dyn FnMut(Held);

/// Visits the writes among some requests.
pub fn visit_writes<'r>(requests: impl IntoIterator<Item = &'r Request>, custody: Custody, visit: Visit) {
    let writes = requests.into_iter().filter(|request| request.is_write());
    writes.for_each(|write| visit(Held::of_request(write, custody)));
}

/// A consumer of a log or a binlog.
pub struct Reader<'r> {
    /// One of its nodes, by which a log knows the consumer group.
    pub member: NodeId,
    /// The partitions or shards whose position it knows itself, each with that position.
    pub positions: &'r [(u16, u64)],
    /// Whether a partition is asked for.
    pub wants: &'r dyn Fn(u16) -> bool,
}

impl Reader<'_> {
    /// The earliest position that one of its nodes has in a partition.
    pub fn position(&self, partition: u16) -> Option<u64> {
        self.positions.iter().filter(|(own, _)| *own == partition).map(|(_, position)| *position).min()
    }
}

/// The versions of a shard's history that a node can still pass through.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    pub shard: u16,
    /// The oldest version that it can replay to another node.
    pub oldest: u64,
    /// The version from which it would go on.
    pub position: u64,
}

/// What a node holds. A role implements the questions that concern it.
pub trait Holder {
    type Disk;

    /// Visits the current state of a row in its table or cache: one value, all siblings, or a counter's shares.
    fn row(&self, _medium: Medium<Self::Disk>, _key: KeyId, _visit: Visit) {}

    /// Visits every write that it holds outside its table and its log.
    fn pending(&self, _medium: Medium<Self::Disk>, _visit: Visit) {}

    /// Visits the writes in its log that a consumer has yet to read.
    fn unread(&self, _medium: Medium<Self::Disk>, _reader: &Reader, _visit: Visit) {}

    /// As a consumer: the partitions or shards that it reads, each with its position there.
    fn positions(&self, _medium: Medium<Self::Disk>) -> Vec<(u16, u64)> {
        Vec::new()
    }

    /// The histories that it can replay or be rewound in.
    fn spans(&self, _medium: Medium<Self::Disk>) -> Vec<Span> {
        Vec::new()
    }

    /// What a read of this replica alone would return, in a store without primaries.
    fn visible(&self, _key: KeyId) -> Option<Versioned> {
        None
    }

    /// Lists every value that it has of one row, for people to see. Returns whether the row belongs at this node, so that its
    /// absence is worth showing.
    fn show(&self, _at: &mut Inspection) -> bool {
        false
    }

    /// The shard that it is a server of, in a store with primaries.
    fn shard(&self) -> Option<u16> {
        None
    }

    /// The version of the assignment of rows to nodes that it knows, in a store without primaries.
    fn placement(&self) -> Option<u32> {
        None
    }

    /// Visits the replicas of a row by that assignment.
    fn replicas(&self, _key: KeyId, _visit: &mut dyn FnMut(NodeId)) {}

    /// Whether a node belongs to the store by that assignment.
    fn has_member(&self, _node: NodeId) -> bool {
        true
    }
}

/// What a message carries.
pub trait Carrier {
    /// Visits the writes that can take effect through it. An answer to a read carries none.
    fn carried(&self, visit: Visit);
}

impl Request {
    /// The write that it is, as reports name it.
    #[inline]
    pub fn as_write(&self) -> Write {
        let effect = match (self.kind, self.operand) {
            (OperationKind::Delete, _) => Effect::Delete,
            (OperationKind::Add, _) | (_, Operand::Add(_)) => Effect::Add,
            _ => Effect::Set,
        };
        Write { key: self.key, id: self.value, effect }
    }

    /// Reports that a store takes it, if it is a worker's addition to a sum.
    #[inline]
    pub fn report_addition<P: Process>(&self, is_applied: bool, ctx: &mut Context<P>) {
        if self.kind == OperationKind::Add {
            ctx.report(Report::Added { key: self.key, count: Tally(self.value).count() as u32, is_applied });
        }
    }
}
