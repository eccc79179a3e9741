//! The part of the scenario file about a sharded SQL cluster.

use super::limits::*;
use super::schema::{DiskSection, EncryptionSection, MachineSection, PlacementSection, lognormal};
use super::service_schema::ServiceSection;
pub use super::sql_upkeep_schema::*;
use faultline_engine::Distribution;
use faultline_setting::{Settings, above_zero, characters, entries, zero_or_one_of};
use serde::{Deserialize, Serialize};

/// Where reads go.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReadFrom {
    /// The newest data, at the price of the primary's load.
    #[setting(choice = "the primary")]
    Primary,
    /// Any replica: data that may be old.
    #[setting(choice = "replicas")]
    Replica,
    /// A replica that was further behind when last asked gets no reads; if all were, the primary does.
    #[setting(default = 500.0, range = SPAN_MS, choice = "replicas within a lag", label = "Lag at most")]
    WithinLagMs(f64),
    /// A replica waits this long for what the session wrote before the primary is asked; 0: not at all.
    #[setting(
        default = 50.0, range = SPAN_MS, choice = "replicas that have the session's writes",
        label = "Wait for own writes"
    )]
    ReadYourWritesWaitMs(f64),
}

/// When a commit has to be on disk.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum LogSyncPolicy {
    /// The acknowledgement waits for the fsync (shared with others: group commit).
    #[setting(choice = "at every commit")]
    EveryWrite,
    /// An fsync begins with every so many commits; nobody waits for it.
    #[setting(default = 100, range = 1..=1_000_000, choice = "every so many commits", label = "Commits per flush")]
    EveryWrites(u32),
    /// An fsync runs at this interval; writes acknowledged since the last one can be lost in a crash.
    #[setting(default = 1_000.0, range = INTERVAL_MS, choice = "at an interval", label = "Flush interval")]
    EveryMs(f64),
}

/// What a commit waits for besides its own disk.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum ReplicationMode {
    /// Nothing: replicas follow when they can.
    #[setting(choice = "no replica")]
    Asynchronous,
    /// Some replicas, for some time: MySQL's semi-synchronous replication, `AFTER_SYNC`.
    #[setting(choice = "some replicas, for a while")]
    SemiSynchronous {
        /// How many replicas must have the transaction on disk.
        #[setting(default = 1, range = 1..=5, label = "Replicas to wait for", system("MySQL", 1))]
        #[serde(default = "ReplicationMode::default_replicas")]
        replicas: u32,
        /// After this the primary goes on without them until they have caught up, unless fencing forbids that.
        #[setting(default = 10_000.0, range = TIMEOUT_MS, label = "Wait at most", system("MySQL", 10_000))]
        #[serde(default = "ReplicationMode::default_timeout_ms")]
        timeout_ms: f64,
    },
    /// All replicas, however long it takes.
    #[setting(choice = "all replicas")]
    Synchronous,
}

/// How an old primary is kept from taking writes when another is promoted.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum FencingMode {
    /// Not at all: whoever still reaches it can write to it.
    #[setting(choice = "none")]
    None,
    /// A primary without a lease takes no queries, and nobody is promoted before its lease ran out.
    #[setting(default = 3_000.0, range = LEASE_MS, choice = "by lease", label = "Lease")]
    LeaseMs(f64),
    /// The old primary is switched off over the management network, for so long.
    #[setting(default = 10_000.0, range = TIMEOUT_MS, choice = "switch it off", label = "Off for")]
    ShutdownMs(f64),
    /// Every commit waits for at least one replica, without a time-out, whatever `replication` says. Replicas stop
    /// confirming before another server is promoted. The price: a primary without replicas commits nothing.
    #[setting(choice = "commits always wait for a replica (Vitess)")]
    SemiSync,
}

/// A sharded SQL cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SqlSection {
    /// Unique in the scenario.
    #[setting(default = "Sharded SQL", range = characters(1, NAME_CHARS_MAX))]
    pub name: String,
    /// Proxies that clients are spread over; each knows which shard holds which letters. Without them, callers know it
    /// themselves.
    #[setting(default = 2, range = 0..=16, label = "Query proxies")]
    pub query_proxies: u32,
    /// Ranges of first letters that the keys are cut into, each with a primary of its own. Together they
    /// cover A to Z once.
    #[setting(
        default = vec![ShardRange::new("A", "M"), ShardRange::new("N", "Z")], label = "Shards",
        choices(super::offered::shards()), keywords(serde_json::json!({"minItems": 1, "maxItems": SHARDS_MAX}))
    )]
    pub shards: Vec<ShardRange>,
    /// Keys are spread over shards by a hash of their names, instead of by ranges.
    #[setting(
        range = SHARD, label = "Shards by hash", on = 4,
        amount("Number of shards by hash", "So many shards with equal parts of all hashes.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hash_shards: Option<u32>,
    /// Shards without keys, to which a split can move some.
    #[setting(default = 0, range = 0..=8, label = "Shards that stand by")]
    pub spare_shards: u32,
    /// How a range of keys moves to another shard.
    pub resharding: ReshardingSection,
    /// How the schema of a table is changed.
    pub schema_change: SchemaChangeSection,
    /// A store of snapshots and binlogs, from which a shard can be restored.
    #[setting(label = "Backups")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backups: Option<BackupsSection>,
    /// Collectors, event log, workers and readers: the workload's writes are views of videos, its keys the
    /// videos.
    #[setting(label = "Counting service in front", apart, without = &["metadata"])]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<Box<ServiceSection>>,
    /// Nodes that stand elsewhere than in turn.
    #[setting(range = entries(0, 64, "entries"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub placement: Vec<PlacementSection>,
    /// Proxies of each shard: with more than one, none is a single point of failure, and each has a cache of
    /// its own. Without them, everybody opens connections to the servers.
    #[setting(default = 1, range = 0..=3, label = "Proxies per shard")]
    pub shard_proxies: u32,
    /// Each server has a shard proxy of its own, and query proxies choose the server, as in Vitess. This replaces the number
    /// in `shard_proxies`, unless that is 0.
    #[setting(label = "One proxy per server (Vitess)", when = "shard_proxies")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub tablets: bool,
    /// Copies of the primary's data; if the primary dies, one of them can take over.
    #[setting(default = 1, range = 0..=5, label = "Replicas per shard")]
    pub replicas: u32,
    /// It watches the primary and lets a copy take over; with three nodes it survives the loss of one. Without them,
    /// a person has to promote.
    #[setting(
        default = 1,
        range = zero_or_one_of(1.0, 3.0, "an even number of nodes survives no more failures than one less"),
        label = "Configuration service", choices(super::offered::config_nodes())
    )]
    pub config_nodes: u32,
    /// The primary has the newest data; replicas take load off it, and may answer with old data.
    #[setting(default = ReadFrom::Primary, label = "Reads go to")]
    pub reads: ReadFrom,
    /// The result cache of every shard proxy.
    pub cache: CacheSection,
    /// How the configuration service finds out that a node is dead.
    pub health_check: HealthCheckSection,
    /// What it does about a dead primary.
    pub failover: FailoverSection,
    /// What a commit waits for besides its own disk, so that it outlives its primary.
    #[setting(default = ReplicationMode::Asynchronous, label = "A commit waits for")]
    pub replication: ReplicationMode,
    /// If a commit waits for no replica, it is sent to them this much later. A machine that dies in between takes it along.
    #[setting(default = 0.5, range = PAUSE_MS, label = "Sent to replicas after")]
    pub binlog_send_ms: f64,
    /// How many writes a replica applies at the same time.
    #[setting(default = 1, range = 1..=64, label = "Appliers", system("MySQL 8.4", 4))]
    pub appliers: u32,
    /// Whether an acknowledged row is on disk already, or may be missing after a crash.
    #[setting(default = LogSyncPolicy::EveryWrite, label = "Redo log is flushed", named = "Redo log: {}")]
    pub redo_log_sync: LogSyncPolicy,
    /// Whether an acknowledged write is on disk already, or may be lost in a crash.
    #[setting(default = LogSyncPolicy::EveryWrite, label = "Binlog is flushed", named = "Binlog: {}")]
    pub binlog_sync: LogSyncPolicy,
    /// Only some pages fit into memory, and after a crash none is there. Without it, all rows are in memory.
    #[setting(label = "Buffer pool")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub buffer_pool: Option<BufferPoolSection>,
    /// After a crash, a kill or a restart, a server needs this long until it takes connections, and then it recovers.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The same for a proxy, and for a node of the configuration service.
    #[setting(default = 500.0, range = PAUSE_MS, label = "Time to start a proxy")]
    pub proxy_start_ms: f64,
    /// Recovery after a crash.
    pub recovery: RecoverySection,
    /// Transactions that want the same row.
    pub row_locks: RowLocksSection,
    /// A query proxy or shard proxy no longer waits for an answer after this.
    #[setting(
        default = 800.0, range = TIMEOUT_MS, label = "Proxy time-out", system("Vitess 20", 30_000),
        system("ProxySQL", 86_400_000)
    )]
    pub proxy_timeout_ms: f64,
    /// Work whose deadline has passed is dropped instead of done for nobody.
    #[setting(default = true, label = "Deadlines travel with queries")]
    pub deadlines: bool,
    /// A query that failed is sent again, each time after a longer wait. Without it, none is.
    #[setting(label = "Retries")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retries: Option<RetriesSection>,
    /// After some failures in a row, queries to a shard fail at once for a while.
    #[setting(label = "Circuit breaker")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub circuit_breaker: Option<CircuitBreakerSection>,
    /// Writes wait for the new primary of their shard instead of failing.
    #[setting(label = "Buffering during a failover")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub buffering: Option<BufferingSection>,
    /// Connections of a shard proxy to each MySQL node: queries that it has under way there at most.
    #[setting(default = 256, range = 1..=100_000, label = "Connection pool", unit = "queries")]
    pub pool_size: u32,
    /// Queries that wait for a connection at most, to each MySQL node.
    #[setting(default = 0, range = 0..=100_000, label = "Queue for a connection", unit = "queries")]
    pub pool_queue: u32,
    /// A query that waits longer for a connection gives up.
    #[setting(default = 100.0, range = TIMEOUT_MS, label = "Wait for a connection", system("ProxySQL", 10_000))]
    pub pool_timeout_ms: f64,
    /// New queries are turned away while the first in the queue has waited too long.
    #[setting(
        range = SPAN_MS, label = "Load shedding", on = 20,
        amount("Shed after", "How long the first in the queue may have waited.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shed_after_ms: Option<f64>,
    /// Connections of callers that have no proxy before the servers.
    pub connections: ConnectionsSection,
    /// Encryption, and what it costs.
    pub encryption: EncryptionSection,
    /// What each query proxy, each shard proxy and the configuration service run on; a larger machine costs more.
    #[setting(
        label = "Machine of proxies", choices(super::offered::ec2_machines()), named = "{} of proxies",
        without = &["provisioned_mb_per_s"]
    )]
    pub proxy_machine: MachineSection,
    /// What each primary and each replica runs on; a larger machine costs more.
    #[setting(
        default = MachineSection::with_volume("RDS MySQL Single-AZ db.m6i.large"), label = "Machine of MySQL",
        choices(super::offered::rds_machines()), without = &["provisioned_mb_per_s"]
    )]
    pub mysql_machine: MachineSection,
    /// MySQL's disk.
    pub disk: DiskSection,
    /// How long one core of a query proxy works on one query.
    #[setting(default = lognormal(0.04, 0.3), label = "Core time per query")]
    pub query_proxy_service: Distribution,
    /// How long one core of a shard proxy works on one query.
    #[setting(default = lognormal(0.03, 0.3), label = "Core time per query")]
    pub shard_proxy_service: Distribution,
    /// How long one core of MySQL works on a point read.
    #[setting(default = lognormal(0.25, 0.4), label = "Core time per read")]
    pub read_service: Distribution,
    /// Core time of MySQL for each row of a query over many.
    #[setting(default = Distribution::constant_ms(0.002), label = "Core time per row")]
    pub row_service: Distribution,
    /// How long one core of MySQL works on a write, before its fsync.
    #[setting(default = lognormal(0.35, 0.4), label = "Core time per write")]
    pub write_service: Distribution,
    /// A replica applies one write at a time: this bounds how fast it follows.
    #[setting(default = lognormal(0.3, 0.4), label = "Core time to apply a write")]
    pub apply_service: Distribution,
}

impl SqlSection {
    /// Whether each server has a shard proxy of its own.
    pub fn has_tablets(&self) -> bool {
        self.tablets && self.shard_proxies > 0
    }

    pub fn proxies_per_shard(&self) -> u32 {
        if self.has_tablets() { self.replicas + 1 } else { self.shard_proxies }
    }

    /// What commits wait for: fencing by semi-sync needs at least one replica to confirm them.
    pub fn replication_in_effect(&self) -> ReplicationMode {
        match (self.replication, self.failover.fencing) {
            (ReplicationMode::Asynchronous, FencingMode::SemiSync) if self.replicas > 0 => {
                ReplicationMode::SemiSynchronous { replicas: 1, timeout_ms: SPAN_MS_MAX }
            }
            (replication, _) => replication,
        }
    }

    /// How many shards have keys at the start.
    pub fn shard_count(&self) -> u32 {
        self.hash_shards.unwrap_or(self.shards.len() as u32)
    }

    /// With those that stand by.
    pub fn shard_count_in_all(&self) -> u32 {
        self.shard_count() + self.spare_shards
    }
}

/// Keys whose names begin in a range, both ends included.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct ShardRange {
    /// The beginning of the first names: a letter A to Z, and up to three more characters, such as K5.
    #[setting(required, keywords(serde_json::json!({"pattern": RANGE_END})))]
    pub from: String,
    /// The beginning of the last names, included.
    #[setting(required, keywords(serde_json::json!({"pattern": RANGE_END})))]
    pub to: String,
}

impl ShardRange {
    pub fn new(from: &str, to: &str) -> ShardRange {
        ShardRange { from: from.to_string(), to: to.to_string() }
    }
}

/// Connections of callers that have no proxy before a server. Proxies hold theirs open.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ConnectionsSection {
    /// Connections that one server has open at most; further callers are refused.
    #[setting(default = 151, range = 1..=100_000, label = "Connections at most", system("MySQL 8.4", 151))]
    pub max: u32,
    /// Core time of the server to let a caller in, once for each connection.
    #[setting(default = 0.3, range = CORE_MS, label = "Core time to log in")]
    pub login_ms: f64,
    /// A connection that was idle for longer is closed when another caller wants one.
    #[setting(default = 600_000.0, range = SPAN_MS, label = "Idle connections close after", system("MySQL 8.4", 28_800_000))]
    pub idle_ms: f64,
    /// Memory of one connection, in pages that the buffer pool then lacks.
    #[setting(default = 16, range = 0..=10_000, label = "Memory of a connection", unit = "pages")]
    pub pages: u32,
}

/// The shard proxy's result cache.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CacheSection {
    /// Results of reads are kept in memory, and may be old when they are served again. 0 switches the cache
    /// off.
    #[setting(
        default = 1_000, range = CACHE_ENTRIES, label = "Result cache", unit = "results", off = 0,
        amount("Cache size", "Results that one shard proxy keeps at most.")
    )]
    pub entries: u32,
    /// The cache holds no more bytes than this, besides its bound on rows.
    #[setting(
        range = 1.0..=1_099_511_627_776.0, label = "Cache bounded in bytes", unit = "bytes", on = 100_000,
        amount("Cache size", "The least recently used rows make room for new ones.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u64>,
    /// A read of a row that is just being read waits for that answer.
    #[setting(label = "Coalescing")]
    pub coalescing: bool,
    /// A write removes nothing from the cache (as in ProxySQL), and a later read may still share the answer to an earlier
    /// one (as in Vitess).
    #[setting(label = "Cache ignores writes (ProxySQL)")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ignores_writes: bool,
    /// How long a result is served after it was read.
    #[setting(default = 1_000.0, range = SPAN_MS, label = "Time to live", when = "entries")]
    pub ttl_ms: f64,
}

/// How the configuration service finds out that a node is dead.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct HealthCheckSection {
    /// Time from one check of a node to the next.
    #[setting(
        default = 500.0, range = INTERVAL_MS, label = "Health check interval",
        system("Orchestrator", 5_000), system("Vitess 20", 5_000)
    )]
    pub interval_ms: f64,
    /// A check without an answer after this counts as a miss.
    #[setting(default = 400.0, range = INTERVAL_MS, label = "Health check time-out", system("Orchestrator", 2_000))]
    pub timeout_ms: f64,
    /// Misses in a row after which a node counts as dead, and a replica is promoted if it was a primary.
    #[setting(default = 3, range = 1..=100, label = "Misses until dead", unit = "in a row")]
    pub threshold: u32,
}

/// What the configuration service does about a dead primary.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct FailoverSection {
    /// How an old primary is kept from taking writes when another is promoted.
    #[setting(default = FencingMode::None, label = "Fencing")]
    pub fencing: FencingMode,
    /// After a failover none of the same shard follows for so long.
    #[setting(
        default = 30_000.0, range = SPAN_MS, label = "Failovers apart",
        system("Orchestrator", 3_600_000), system("Vitess 20", 0)
    )]
    pub block_ms: f64,
    /// Whether a replica in another region may become primary.
    #[setting(default = true, label = "Promote across regions")]
    pub cross_region: bool,
    /// How long a leader of the configuration service leads without being confirmed by a majority.
    #[setting(default = 2_000.0, range = LEASE_MS, label = "Leader's lease")]
    pub leader_lease_ms: f64,
    /// A planned switchover is given up if no replica has caught up after this time.
    #[setting(default = 3_000.0, range = TIMEOUT_MS, label = "Longest switchover", system("Vitess 20", 15_000))]
    pub switchover_ms_max: f64,
    /// A server with writes that the new primary lacks stays out until a person rebuilds it, as with real MySQL. Otherwise
    /// it drops these writes and takes a copy by itself.
    #[setting(label = "A person rebuilds a diverged server")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub rebuild_by_hand: bool,
}

/// Second attempts of query proxies.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RetriesSection {
    /// Attempts after the first.
    #[setting(default = 2, range = 1..=20, label = "Retries at most")]
    pub max: u32,
    /// An attempt without an answer after this counts as failed.
    #[setting(default = 300.0, range = TIMEOUT_MS, label = "Attempt time-out")]
    pub attempt_timeout_ms: f64,
    /// The wait before the first retry, doubled each time.
    #[setting(default = 10.0, range = SPAN_MS, label = "First wait")]
    pub backoff_ms: f64,
    /// No wait before a retry gets longer than this.
    #[setting(default = 1_000.0, range = SPAN_MS, label = "Longest wait")]
    pub backoff_ms_max: f64,
    /// Each wait is drawn between nothing and its length, so that retries do not come together.
    #[setting(default = true, label = "Jitter")]
    pub jitter: bool,
    /// Retries per query on average, beyond which a query is not sent again. Null is unlimited.
    #[setting(
        default = Some(0.2), range = above_zero(20.0), label = "Retry budget", unit = "retries per query"
    )]
    pub budget: Option<f64>,
    /// A write that timed out is sent again, and may be done twice.
    #[setting(label = "Retry writes that may be done")]
    pub unknown_writes: bool,
}

/// A circuit breaker per shard at every query proxy.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CircuitBreakerSection {
    /// Failures in a row until the breaker opens.
    #[setting(default = 20, range = 1..=100_000, label = "Failures that open it")]
    pub failures: u32,
    /// How long queries fail at once before one is let through.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Open for")]
    pub open_ms: f64,
}

/// Query proxies keep writes back while a shard has no primary.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BufferingSection {
    /// Queries wait only during a planned switchover, and reads of the primary wait too, as in Vitess. Otherwise writes
    /// wait during any failover.
    #[setting(label = "Planned switchovers only (Vitess)")]
    pub planned_only: bool,
    /// Queries that wait at most, over all shards; the oldest is given up for a new one.
    #[setting(
        default = 1_000, range = 1..=100_000, label = "Buffer size", unit = "queries",
        system("Vitess 20", 1_000)
    )]
    pub size: u32,
    /// How long one query waits at most.
    #[setting(
        default = 10_000.0, range = TIMEOUT_MS, label = "Buffer window",
        system("Vitess 20", 10_000)
    )]
    pub window_ms: f64,
    /// A failover that takes longer is not waited for.
    #[setting(
        default = 20_000.0, range = TIMEOUT_MS, label = "Longest failover",
        system("Vitess 20", 20_000)
    )]
    pub failover_ms_max: f64,
    /// A failover that comes sooner after the last one is not waited for.
    #[setting(
        default = 60_000.0, range = SPAN_MS, label = "Failovers apart",
        system("Vitess 20", 60_000)
    )]
    pub failovers_apart_ms: f64,
    /// How many queries go on at the same time when the failover is over.
    #[setting(
        default = 1, range = 1..=100_000, label = "Drained at once", unit = "queries", system("Vitess 20", 1)
    )]
    pub drain_concurrency: u32,
}

/// MySQL's memory for pages.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BufferPoolSection {
    /// Pages in memory at most: the least recently used makes room for a new one.
    #[setting(default = 1_000, range = 1..=10_000_000, label = "Pages in memory", unit = "pages")]
    pub pages: u32,
    /// Rows on one page, in the order of their keys.
    #[setting(default = 10, range = 1..=10_000, label = "Rows per page", unit = "rows")]
    pub rows_per_page: u32,
}

/// Recovery after a crash.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RecoverySection {
    /// Time from one checkpoint to the next: recovery after a crash begins at the last one.
    #[setting(default = 30_000.0, range = INTERVAL_MS, label = "Checkpoint every")]
    pub checkpoint_every_ms: f64,
    /// Core time for each transaction since the last checkpoint.
    #[setting(default = Distribution::constant_ms(0.05), label = "Recovery of a transaction")]
    pub service: Distribution,
}

/// Transactions that want the same row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RowLocksSection {
    /// A transaction that waits longer for a row gives up.
    #[setting(
        default = 50_000.0, range = TIMEOUT_MS, label = "Wait for a row",
        system("MySQL", 50_000)
    )]
    pub wait_timeout_ms: f64,
    /// Transactions that wait for one row at most; the next is turned away.
    #[setting(default = 10_000, range = 0..=65_536, label = "Queue for a row", unit = "transactions")]
    pub queue: u32,
}
