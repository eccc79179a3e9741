//! The interface through which observers query the writes that a node holds or a message carries.
//!
//! Protocols never use it. Roles also [report](faultline_engine::custody) when their holdings change, so that
//! an observer knows when to query.

mod inspection;

pub use inspection::{Bookmark, Holding, Inspection, StorageState, Value, Version};

use crate::operation::{KeyId, Operand, OperationKind, Request, Versioned};
use crate::tally::Tally;
use faultline_engine::custody::{Effect, Report, Write};
use faultline_engine::{Context, NodeId, Process};

/// Selects whether a query reads a node's memory or its durable disk state.
pub enum Medium<'d, D> {
    /// The in-memory state of the running process.
    Memory,
    /// The durable disk state, used when the process is down or to find what would survive a crash.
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

/// The form in which a node or message holds a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Custody {
    /// The write is the current row in a store's table.
    Table,
    /// The write is a cached copy of the row.
    Cached,
    /// The write is a newer row state that the node has yet to apply or hand off: a relay log entry, a hint
    /// or a Paxos proposal.
    Unapplied,
    /// The write is stored in a backup.
    Backup,
    /// The write is waiting in a log, a queue, a prepared transaction or a consumer's buffer.
    Buffered,
    /// The write is waiting in a buffer, where it has replaced earlier writes to the same row.
    Merged,
    /// The write is part of an in-flight call.
    InTransit,
    /// The write is in transit from one replica to another.
    Replicating,
    /// A client is waiting for the response to an operation on the row. The version field holds the
    /// invocation time.
    Requested,
}

/// One write, or one state of a row, at a node or in a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Held {
    pub key: KeyId,
    /// The write's id (`value`) and its version, which is zero until a store assigns one. A replicated
    /// counter has one entry per actor, with the actor as value and its update count as version.
    pub content: Versioned,
    pub custody: Custody,
    /// The write's partition, for a node with several. `None` means that [`Holder::shard`] applies.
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

/// A callback that receives each write that a node holds.
pub type Visit<'v> = &'v mut dyn FnMut(Held);

/// Calls `visit` for each write among `requests`.
pub fn visit_writes<'r>(requests: impl IntoIterator<Item = &'r Request>, custody: Custody, visit: Visit) {
    let writes = requests.into_iter().filter(|request| request.is_write());
    writes.for_each(|write| visit(Held::of_request(write, custody)));
}

/// A consumer of a log or a binlog.
pub struct Reader<'r> {
    /// A node of the consumer, which identifies the consumer group to the log.
    pub member: NodeId,
    /// The read positions that the consumer tracks itself, as (partition or shard, position) pairs.
    pub positions: &'r [(u16, u64)],
    /// Selects the partitions that the query covers.
    pub wants: &'r dyn Fn(u16) -> bool,
}

impl Reader<'_> {
    /// Returns the lowest read position that any of the consumer's nodes has in a partition.
    pub fn position(&self, partition: u16) -> Option<u64> {
        self.positions.iter().filter(|(own, _)| *own == partition).map(|(_, position)| *position).min()
    }
}

/// The interval of a shard's versions that a node can still replay or resume from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    pub shard: u16,
    /// The oldest version that the node can replay to another node.
    pub oldest: u64,
    /// The version from which the node would resume.
    pub position: u64,
}

/// Queries about the writes that a node holds. Each role implements the methods that apply to it.
pub trait Holder {
    type Disk;

    /// Visits the current state of a row in the node's table or cache: one value, all siblings, or a
    /// counter's shares.
    fn row(&self, _medium: Medium<Self::Disk>, _key: KeyId, _visit: Visit) {}

    /// Visits every write that the node holds outside its table and its log.
    fn pending(&self, _medium: Medium<Self::Disk>, _visit: Visit) {}

    /// Visits the writes in the node's log that `reader` has not consumed yet.
    fn unread(&self, _medium: Medium<Self::Disk>, _reader: &Reader, _visit: Visit) {}

    /// Returns a consumer's read position in each partition or shard that it reads.
    fn positions(&self, _medium: Medium<Self::Disk>) -> Vec<(u16, u64)> {
        Vec::new()
    }

    /// Returns the ranges of shard history that the node can replay or be rewound to.
    fn spans(&self, _medium: Medium<Self::Disk>) -> Vec<Span> {
        Vec::new()
    }

    /// Returns the value that a read of this replica alone would return, in a leaderless store.
    fn visible(&self, _key: KeyId) -> Option<Versioned> {
        None
    }

    /// Lists the node's values of one row for display. Returns whether the row belongs on this node, so that
    /// its absence is worth showing.
    fn show(&self, _at: &mut Inspection) -> bool {
        false
    }

    /// Whether [`show`](Self::show) certainly lists the same values of `keys` as at the last call with these
    /// `bookmarks`. A script asks after every event, so a log or queue searches only what it has appended since.
    fn is_unchanged(&self, _keys: &[KeyId], _bookmarks: &mut Vec<Bookmark>) -> bool {
        false
    }

    /// Returns the shard that the node serves, in a store with primaries.
    fn shard(&self) -> Option<u16> {
        None
    }

    /// Returns the version of the row-to-node placement that the node knows, in a leaderless store.
    fn placement(&self) -> Option<u32> {
        None
    }

    /// Visits the replicas of a row according to this node's view of the placement.
    fn replicas(&self, _key: KeyId, _visit: &mut dyn FnMut(NodeId)) {}

    /// Returns whether a replica of a row answers its reads, according to this node's view of the placement.
    /// A pending replica only receives writes.
    fn is_read(&self, _key: KeyId, _replica: NodeId) -> bool {
        true
    }

    /// Returns whether the given node is a member of the store according to this node's view of the
    /// placement.
    fn has_member(&self, _node: NodeId) -> bool {
        true
    }
}

/// A message that can carry writes.
pub trait Carrier {
    /// Visits the writes that can take effect through this message. A read response carries none.
    fn carried(&self, visit: Visit);
}

impl Request {
    /// Describes the request as a write, for reports that a node began or ceased to hold it.
    #[inline]
    pub fn as_write(&self) -> Write {
        let effect = match (self.kind, self.operand) {
            (OperationKind::Delete, _) => Effect::Delete,
            (OperationKind::Add, _) | (_, Operand::Add(_)) => Effect::Add,
            _ => Effect::Set,
        };
        Write { key: self.key, id: self.value, effect }
    }

    /// Reports to observers that a store has accepted this request, if it is a worker's addition to an
    /// aggregated count.
    #[inline]
    pub fn report_addition<P: Process>(&self, is_applied: bool, ctx: &mut Context<P>) {
        if self.kind == OperationKind::Add {
            ctx.report(Report::Added { key: self.key, count: Tally(self.value).count() as u32, is_applied });
        }
    }
}
