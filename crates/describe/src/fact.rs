//! The lines that the inspector shows of a node. Sizes are in bytes.

use crate::activity::{BrokenShards, Membership};
use crate::status::RaftStatus;
use faultline_engine::{NodeId, SimDuration};

#[derive(Clone, Debug)]
pub enum Fact {
    Count(Count, u64),

    // Clients, load balancers, services and caches
    LoadFactor(f64),
    LeftOut(Vec<NodeId>),
    /// The reads of a service that its cache answered.
    FromCache {
        hits: u64,
        lookups: u64,
    },
    /// The reads that a cache answered itself.
    Answered {
        hits: u64,
        lookups: u64,
    },
    WrittenBehind {
        rows: u64,
        writes: u64,
    },

    // Proxies, configuration services and backups
    MapVersion(u32),
    RetryBudget(f64),
    Breaker(Option<BrokenShards>),
    BufferedWrites(usize),
    Connections {
        used: u32,
        waiting: usize,
    },
    RowCache {
        rows: usize,
        bytes: u64,
        hit_share: f64,
    },
    NoRowCache,
    CoalescedReads(u64),
    BelievedPrimary {
        node: NodeId,
        epoch: u32,
    },
    /// The label of its range of keys, if it has one.
    Keys(Option<String>),
    ConfigRole {
        leads: bool,
        follows: bool,
        term: u32,
    },
    Health {
        node: NodeId,
        missed: u32,
        threshold: u32,
    },
    Backups {
        shard: usize,
        snapshots: usize,
        transaction: u64,
    },

    // Servers of a shard
    Recovering {
        transactions: u64,
    },
    Raft(RaftStatus),
    RaftLog {
        entries: u64,
        committed: u64,
    },
    Primary {
        epoch: u32,
    },
    Replica {
        source: Option<NodeId>,
        epoch: u32,
    },
    /// The time that is left of its lease.
    Lease(SimDuration),
    Executed {
        transaction: u64,
        epoch: u32,
    },
    Committing(usize),
    Degraded,
    RelayLog(usize),
    /// Stands for its replication lag, which only an observer knows.
    Lag,
    SchemaChange {
        rows: u32,
        is_locked: bool,
    },
    Restoring,
    BufferPool {
        pages: u64,
        room: u64,
        hit_share: f64,
    },
    Recovered(u64),
    Errant(u64),

    // Rings
    Ownership {
        state: Option<Membership>,
        share: f64,
        tokens: usize,
    },
    Streaming {
        done: f64,
        rows: u32,
    },
    KnowsEverybody,
    /// Its neighbours in the overlay, each with the node that stands in for it.
    Neighbours(Vec<(NodeId, Option<NodeId>)>),
    /// Stands for the number of components of the overlay, which only an observer knows.
    Overlay,
    BelievedDead(Vec<NodeId>),
    Coordinating(usize),
    RowsWithSiblings(usize),
    /// Lifeguard's local health multiplier.
    LocalHealth(u32),
    HeardOf {
        heard: usize,
        nodes: usize,
        bytes: usize,
    },
    Peer(PeerBelief),

    // LSM trees
    Replaying {
        records: u64,
    },
    Memtable {
        bytes: u64,
        room: u64,
        is_flushing: bool,
    },
    SortedTables {
        tables: usize,
        bytes: u64,
        due: u32,
    },
    TablesPerRead(f64),
    Written {
        flushed: u64,
        compacted: u64,
    },
    BlockCache {
        blocks: usize,
        room: u32,
        hit_share: f64,
    },

    // Logs and the counting service
    /// A broker's replica. The partition is `None` for dead letters.
    Partition {
        partition: Option<u16>,
        leads: bool,
        term: u32,
        first: u64,
        end: u64,
        committed: u64,
        in_sync: Option<u32>,
    },
    Consuming {
        partition: u16,
        next: u64,
        end: u64,
    },
    ViewsCounted(u64),
    RowsToWrite {
        memory: usize,
        disk: usize,
    },
    ViewsSinceCheckpoint(u64),
    HitShare(f64),
    ViewsStored {
        bytes: u64,
    },
}

/// Facts that are a single number.
#[derive(Clone, Copy, Debug)]
pub enum Count {
    InFlight,
    Retries,
    WaitingForThread,
    WaitingForConnection,
    Rows,
    UnwrittenRows,
    WaitingWrites,
    EventsDone,
    EventsWaiting,
    JoinedReads,
    Redelivered,
    DeadLetters,
    Unrefreshed,
    Effects,
    SpeculativeReads,
    Hints,
    Incarnation,
    Heartbeat,
    ContendedRows,
    OpenRows,
    HeldViews,
}

impl Count {
    pub fn is(self, number: impl TryInto<u64>) -> Fact {
        Fact::Count(self, number.try_into().unwrap_or(u64::MAX))
    }
}

/// The share of lookups that were hits. Zero before the first lookup.
pub fn hit_share(hits: u64, misses: u64) -> f64 {
    hits as f64 / (hits + misses).max(1) as f64
}

/// What a ring node believes about a peer.
#[derive(Clone, Copy, Debug)]
pub struct PeerBelief {
    pub node: NodeId,
    pub is_alive: bool,
    pub is_suspected: bool,
    /// The value of its accrual failure detector. `None` under SWIM.
    pub phi: Option<f64>,
    /// `None` if it has not heard of the peer.
    pub rumour: Option<Rumour>,
}

#[derive(Clone, Copy, Debug)]
pub struct Rumour {
    /// The peer's heartbeat, or under SWIM its incarnation.
    pub version: u64,
    pub from: NodeId,
    pub hops: u64,
}
