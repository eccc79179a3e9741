//! What the parts of a SQL cluster are set up with.

use super::shard_map::{ShardEntry, ShardMap, Sharding};
pub use faultline_call::breaker::Breaker;
pub use faultline_call::pool::Pool;
pub use faultline_call::retry::Retries;
use faultline_call::row_cache::Room;
use faultline_engine::{Distribution, Encryption, NodeId, SimDuration};
pub use faultline_transaction::{Engine, Isolation};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use std::rc::Rc;

/// Where a shard proxy sends reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReadRouting {
    Primary,
    /// Replicas in turn; the primary if there is none.
    Replica,
    /// Replicas that were at most this far behind when they were last asked.
    WithinLag(SimDuration),
    /// Replicas; one that has not yet executed what the session wrote waits for
    /// it this long, then the primary is asked.
    ReadYourWrites {
        wait: SimDuration,
    },
}

/// When a commit has to be on disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogSync {
    /// Before it is acknowledged (MySQL: `sync_binlog = 1`, `innodb_flush_log_at_trx_commit = 1`).
    EveryCommit,
    /// An fsync begins with every so many commits; nobody waits for it.
    EveryCommits(u32),
    /// An fsync runs at this interval; nobody waits for it.
    Interval(SimDuration),
}

/// What a commit waits for besides its own disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Replication {
    Asynchronous,
    /// So many replicas that have it on disk, before it becomes visible
    /// (`AFTER_SYNC`); after the time-out it is asynchronous until they have caught up.
    SemiSynchronous {
        replicas: u32,
        timeout: SimDuration,
    },
    /// All replicas, however long it takes.
    Synchronous,
    /// A majority of the shard's servers, which also elect their primary.
    Raft(Consensus),
}

/// How the servers of a shard run Raft.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Consensus {
    /// The shortest and the longest time that a follower waits for its leader.
    pub election_timeout: (SimDuration, SimDuration),
    pub heartbeat: SimDuration,
    pub pre_vote: bool,
    pub check_quorum: bool,
    /// Whether a leader with a lease answers reads without asking a majority.
    pub lease_reads: bool,
    /// Applied entries that a server keeps at least. A follower that lacks older ones gets a snapshot.
    pub entries_kept: u64,
}

/// How an old primary is kept from taking writes when another is promoted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fencing {
    /// It is not: whoever still reaches it can write to it.
    None,
    /// A primary takes writes only while it has a lease, and nobody is promoted before that ran out.
    Lease(SimDuration),
    /// It is switched off over the management network, and comes back after this long.
    Shutdown { off_for: SimDuration },
    /// Commits wait for replicas without a time-out, and replicas stop confirming before anybody is promoted.
    SemiSync,
}

/// The configuration service.
#[derive(Clone, Debug)]
pub struct Failover {
    pub health_interval: SimDuration,
    pub health_timeout: SimDuration,
    /// Consecutive misses until a node counts as dead.
    pub health_threshold: u32,
    pub fencing: Fencing,
    /// After a promotion, none of the same shard for so long.
    pub block: SimDuration,
    /// Whether a replica in another region than the primary may be promoted.
    pub cross_region: bool,
    /// How long a leader of the service leads without being confirmed by a majority of it.
    pub leader_lease: SimDuration,
    /// How long a planned switchover waits for a replica to catch up.
    pub switchover_max: SimDuration,
    /// Whether a server with errant transactions waits for a person.
    pub rebuild_by_hand: bool,
}

/// A query proxy's buffer for writes during a failover, one per shard.
#[derive(Clone, Copy, Debug)]
pub struct Buffering {
    /// Only in a planned switchover, and for reads of the primary too (Vitess 20: `--enable_buffer`).
    pub planned_only: bool,
    /// Over all shards.
    pub size: u32,
    /// How long one query waits at most.
    pub window: SimDuration,
    /// How long a failover is waited for at most.
    pub failover_max: SimDuration,
    /// A failover that begins sooner after the last one is not waited for.
    pub failovers_apart: SimDuration,
    /// How many queries go on at once when it ends.
    pub drain: u32,
}

/// A shard proxy's result cache.
#[derive(Clone, Copy, Debug)]
pub struct Cache {
    pub room: Room,
    /// Whether a read of a row that is being read waits for that one's answer.
    pub coalescing: bool,
    /// Whether writes leave entries, and reads that are under way, as they are.
    pub ignores_writes: bool,
}

/// Connections of callers that have no proxy before a server.
#[derive(Clone, Copy, Debug)]
pub struct Connections {
    /// Connections that one server has open at most.
    pub max: u32,
    /// A connection that was idle for longer is closed when another is wanted.
    pub idle: SimDuration,
    /// Core time to let a caller in.
    pub login: SimDuration,
    /// Pages of the buffer pool that the memory of one connection takes.
    pub pages: u32,
}

/// MySQL's memory for pages.
#[derive(Clone, Copy, Debug)]
pub struct BufferPool {
    pub pages: u32,
    pub rows_per_page: u32,
}

/// MySQL's storage.
#[derive(Clone, Debug)]
pub struct Storage {
    pub redo_log_sync: LogSync,
    pub binlog_sync: LogSync,
    /// None: all rows are in memory, at once after a start.
    pub buffer_pool: Option<BufferPool>,
    pub checkpoint_every: SimDuration,
    /// Core time to recover one transaction after a crash.
    pub recovery_service: Distribution,
    pub lock_wait_timeout: SimDuration,
    /// Transactions that wait for one row at most; the next is turned away.
    pub row_queue_max: u32,
}

/// What a query proxy does with a transaction that needs several shards (Vitess's `transaction_mode`).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AcrossShards {
    Refused,
    BestEffort,
    /// One shard records the decision together with its own commit.
    TwoPhase,
    /// All shards prepare, and the query proxy records the decision in its own log. Vitess has no such mode.
    TextbookTwoPhase,
}

/// Transactions of several statements.
#[derive(Clone, Copy, Debug)]
pub struct Transactions {
    pub engine: Engine,
    pub isolation: Isolation,
    pub across_shards: AcrossShards,
    /// How long a statement of PostgreSQL waits before it looks for a deadlock.
    pub deadlock_timeout: SimDuration,
    /// Whether PostgreSQL reads a small table by a sequential scan, and so locks all of it.
    pub scans_small_table: bool,
    /// A transaction without a statement for so long is rolled back.
    pub idle_timeout: SimDuration,
    /// How long a prepared shard waits before it asks for the decision, and between two such questions.
    pub resolve_after: SimDuration,
}

/// Moving a range of keys from one shard to another.
#[derive(Clone, Copy, Debug)]
pub struct Resharding {
    /// Rows that are copied at a time, and the pause after them.
    pub chunk_rows: u32,
    pub chunk_every: SimDuration,
    /// How long the source takes no writes at most.
    pub write_pause_max: SimDuration,
}

/// Changing the schema of a table.
#[derive(Clone, Debug)]
pub struct SchemaChange {
    /// By a copy beside the table, in place of a lock on it.
    pub online: bool,
    /// Without writing any row anew; never together with `online`.
    pub instant: bool,
    /// How long a change that is not online waits for its metadata lock; none: without an end.
    pub lock_wait: Option<SimDuration>,
    /// Core time to write one row anew.
    pub row_service: Distribution,
    /// Rows that an online change copies at a time, and the pause after them.
    pub chunk_rows: u32,
    pub chunk_every: SimDuration,
    /// It pauses while a replica is further behind.
    pub lag_max: SimDuration,
    /// How long it locks the table at most.
    pub cut_over_max: SimDuration,
}

/// What a backup store does.
#[derive(Clone, Copy, Debug)]
pub struct Backups {
    pub snapshot_every: SimDuration,
    /// Snapshots of a shard that are kept.
    pub snapshots: usize,
    pub binlog_every: SimDuration,
}

/// Core times.
#[derive(Clone, Debug)]
pub struct Services {
    pub query_proxy: Distribution,
    pub shard_proxy: Distribution,
    pub read: Distribution,
    /// For each row of a query over many.
    pub row: Distribution,
    pub write: Distribution,
    pub apply: Distribution,
}

/// Shared by every part of one cluster.
#[derive(Clone)]
pub struct SqlSettings {
    pub keys: KeySpace,
    pub sharding: Sharding,
    /// The map as an operator set it up.
    pub first_map: Rc<ShardMap>,
    /// The nodes of the configuration service: one or three.
    pub config: Vec<NodeId>,
    pub backup_store: Option<NodeId>,
    pub backups: Option<Backups>,
    /// Proxies that are told of a new map.
    pub proxies: Vec<NodeId>,
    /// Callers that have no proxy before the servers, and are told whom to ask.
    pub callers: Vec<NodeId>,
    /// Whether each shard proxy belongs to one server: the one at the same place in the shard's list.
    pub tablets: bool,
    /// Region of every node, by its number: operators wrote it down.
    pub regions: Vec<u8>,
    pub failover: Failover,
    /// How long a proxy waits for an answer.
    pub proxy_timeout: SimDuration,
    /// Queries that a query proxy has under way at most.
    pub proxy_in_flight_max: usize,
    /// Whether deadlines travel with queries, and work past them is dropped.
    pub deadlines: bool,
    pub retries: Option<Retries>,
    pub breaker: Option<Breaker>,
    pub buffering: Option<Buffering>,
    pub reads: ReadRouting,
    pub cache: Cache,
    pub pool: Pool,
    pub connections: Connections,
    pub replication: Replication,
    /// From a commit that waits for no replica until the dump thread sends it.
    pub binlog_send: SimDuration,
    /// Workers that apply the relay log at a replica.
    pub appliers: u32,
    pub storage: Storage,
    pub encryption: Encryption,
    pub resharding: Resharding,
    pub schema_change: SchemaChange,
    pub services: Services,
    /// None where every request is one read or one write, at the default level. Those take a shorter way.
    pub transactions: Option<Transactions>,
}

impl SqlSettings {
    /// How many replicas have to confirm a commit.
    pub fn confirmations(&self) -> usize {
        match self.replication {
            Replication::Asynchronous => 0,
            Replication::SemiSynchronous { replicas, .. } => replicas as usize,
            Replication::Synchronous => self.first_map.shards[0].nodes.len() - 1,
            Replication::Raft(_) => self.first_map.shards[0].nodes.len() / 2,
        }
    }

    pub fn consensus(&self) -> Option<Consensus> {
        if let Replication::Raft(consensus) = self.replication { Some(consensus) } else { None }
    }

    /// Whether every read is answered by a Raft leader, and so by no follower and no cache.
    pub fn reads_through_leader(&self) -> bool {
        self.consensus().is_some() && self.reads == ReadRouting::Primary
    }

    /// What queries for a primary say of its epoch: zero where no configuration service gives epochs out.
    pub fn epoch_of(&self, entry: &ShardEntry) -> u32 {
        if self.config.is_empty() { 0 } else { entry.epoch }
    }

    /// A key's place in the shard map.
    #[inline]
    pub fn point(&self, key: KeyId) -> u32 {
        self.sharding.point(&self.keys, key)
    }
}
