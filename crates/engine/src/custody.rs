//! Reports that a node has started or stopped holding a write, for an observer that tracks writes.
//!
//! The engine only forwards reports. Unlike [outputs](crate::Output), they do not enter the trace hash, so a
//! role can report more without changing any run. A world collects reports only after
//! [`World::collect_reports`](crate::World::collect_reports), and keeps only those of the latest event.

/// A write to one row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Write {
    pub key: u32,
    /// The write's unique id, preserved across every node that handles the write.
    pub id: u64,
    pub effect: Effect,
}

/// What a write does to its row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    Set,
    /// Increments the current value, so the write is superseded only by a value that includes the increment.
    Add,
    Delete,
}

/// The reason why a node stopped holding a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Release {
    /// A consumer has moved past the write: it committed a later offset, deleted the message, or dropped the
    /// event.
    Consumed,
    /// The write exceeded a retention limit on age or size.
    Retention,
    DeadLetter,
    /// The prepared transaction was rolled back.
    RolledBack,
    /// The row has moved to another shard.
    Moved,
    /// A hint was delivered, or has expired.
    Hint,
}

/// A change in the set of writes that a node holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Report {
    /// The process has stopped and lost its memory. The engine emits this report itself.
    Stopped {
        is_disk_lost: bool,
    },
    /// The node became the primary of a shard or the leader of a partition. If two such nodes are up, the
    /// higher epoch wins.
    Leads {
        shard: u16,
        epoch: u64,
        is_restore: bool,
    },
    Resigns {
        shard: u16,
    },
    /// The node has learned this version of the row-to-node placement.
    Placement {
        version: u32,
    },
    /// A store has applied a write to its row. In a store with primaries, only a primary reports this.
    Stored {
        shard: u16,
        write: Write,
        version: u64,
    },
    /// A replicated counter has applied a write as update number `count` of `actor`.
    Counted {
        write: Write,
        actor: u64,
        count: u64,
    },
    /// The node has buffered a write that it must forward. If `merges` is set, the write replaces the node's
    /// earlier buffered write to the same row.
    Buffered {
        shard: u16,
        write: Write,
        merges: bool,
    },
    /// The node has just released a write that it had buffered.
    Released {
        key: u32,
        id: u64,
        /// For a log: the consumer group that can no longer read the write, and the partition.
        reading: Option<(u8, u16)>,
        why: Release,
    },
    /// The node has discarded data of the row `key`, or of unspecified rows if `key` is `None`.
    Discarded {
        key: Option<u32>,
        why: Release,
    },
    /// The node has purged the tombstone of the row `key`, or of unspecified rows if `key` is `None`.
    Purged {
        key: Option<u32>,
    },
    /// A service has read row `key` and added to its value, and is about to store the sum as write `id`. `basis`
    /// identifies the write whose value it read, and is zero if the row had no value.
    Adds {
        key: u32,
        id: u64,
        basis: u64,
    },
    /// A batch has dropped a later write to a row, because this earlier write has the same timestamp and wins
    /// the tie-break.
    WinsTie {
        id: u64,
        is_delete: bool,
    },
    /// A service is handling a write as part of a request.
    Handles {
        request: u64,
        write: Write,
    },
    /// A service has finished a request. `is_refused` means that the request definitely had no effect.
    Answered {
        request: u64,
        is_refused: bool,
    },
    /// A client has finished a request of the named kind with this index. The counts are zero unless it consists
    /// of statements.
    Finished {
        request: u8,
        is_ok: bool,
        is_failure: bool,
        latency_ns: u64,
        shard_queries: u32,
        rows_written: u32,
        rows_examined: u64,
    },
    /// A store adds to an aggregated count that is not a replicated counter. `is_applied` is false if the
    /// addition becomes visible only at commit.
    Added {
        key: u32,
        count: u32,
        is_applied: bool,
    },
    Summing(Summing),
    /// The node has left a [note](crate::Context::note).
    Noted,
}

/// A progress report of a worker that aggregates events into sums.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Summing {
    /// The worker has added the event at `offset` to an in-memory sum.
    Counted { id: u64, key: u32, window: u32, partition: u16, offset: u32 },
    /// The worker's checkpoint was accepted.
    Checkpointed { partition: u16, offset: u32 },
    /// The worker resumes from the checkpoint at `offset`.
    Resumed { partition: u16, generation: u64, offset: u32 },
    /// The worker sends a row to its store.
    Sending { key: u32 },
    /// The store has acknowledged the worker's write: an increment if `is_addition`, otherwise the row's
    /// total count.
    Written { key: u32, count: u32, is_addition: bool },
}
