//! Scenario file sections for a gossip-based ring (a Dynamo-style store).

use super::limits::*;
use super::membership_schema::{FailureDetectionSection, GossipSection};
use super::schema::{
    DiskSection, EncryptionSection, MachineSection, PlacementSection, SyncPolicy, lognormal,
};
use super::service_schema::ServiceSection;
use faultline_engine::Distribution;
pub use faultline_ring::settings::ReadRepair;
use faultline_setting::{Settings, characters, entries};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A Dynamo-style store: equal nodes on a token ring, with quorums and gossip.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RingSection {
    /// The ring's name, unique in the scenario.
    #[setting(default = "Gossip ring", range = characters(1, NAME_CHARS_MAX))]
    pub name: String,
    /// How many nodes the ring has; all are equal, and any of them can take a request and ask the replicas (as its
    /// coordinator).
    #[setting(default = 6, range = 1..=RING_NODES_MAX, label = "Nodes")]
    pub nodes: u32,
    /// Extra nodes that are not in the ring yet; under "Break something" you can let them join, or replace a dead node.
    #[setting(default = 0, range = 0..=64, label = "Spares")]
    pub spares: u32,
    /// How fast a node sends rows that move to another node; a lower speed takes longer, but disturbs requests less.
    #[setting(
        default = 200.0, range = BANDWIDTH_MBIT_PER_S, label = "Streaming", unit = "Mbit/s a node",
        system("Cassandra", 200)
    )]
    pub stream_mbit_per_s: f64,
    /// Adds a service that counts views of videos, with collectors, an event log, workers and readers; each key is then a
    /// video, and each write is a view.
    #[setting(label = "Counting service in front", apart)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<Box<ServiceSection>>,
    /// Puts nodes into given zones. All other nodes are spread over the zones in turn.
    #[setting(range = entries(0, 64, "entries"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub placement: Vec<PlacementSection>,
    /// How the keys are divided among the nodes; the choices are strategies 1, 2 and 3 of Amazon's Dynamo paper.
    #[setting(default = PartitioningMode::ByToken, label = "Partitioning")]
    pub partitioning: PartitioningMode,
    /// How many places (tokens) each node has on the ring; more places spread the keys more evenly, but two dead nodes then
    /// more often hold the same keys. Has no effect with equal shares.
    #[setting(
        default = 16, range = 1..=256, label = "Virtual nodes", unit = "tokens each", system("Cassandra", 16)
    )]
    pub virtual_nodes: u32,
    /// How many equal parts the ring is divided into; this is not used if the ranges lie between random tokens.
    #[setting(default = 1_024, range = 1..=65_536, label = "Partitions")]
    pub partitions: u32,
    /// Neighbouring keys are stored together as one partition, so one read can get a range of them (a scan); without this,
    /// a ring has no scans.
    #[setting(
        range = 2..=10_000, label = "Wide rows", unit = "rows", on = 50,
        amount("Partition", "How many rows one partition has; a scan needs one read for each partition that it touches.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rows_per_partition: Option<u32>,
    /// How many replicas each key has; they are on different machines and in different zones, if there are
    /// enough.
    #[setting(default = 3, range = 1..=KEY_REPLICAS_MAX, label = "N, replicas per key")]
    pub n: u32,
    /// Every region holds N replicas of each key, as Cassandra's data centres do; without this, a region may have no
    /// replica of a key. Spares that join in a region without nodes add a data centre.
    #[setting(label = "N in each region")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub n_per_region: bool,
    /// How many replicas a read waits for; if R + W is more than the number of replicas and the quorum is not sloppy, every
    /// read sees the latest acknowledged write.
    #[setting(default = 1, range = 1..=KEY_REPLICAS_MAX, label = "R, read quorum", unit = "replies")]
    pub r: u32,
    /// How many replicas must acknowledge a write before the client is told that it is done.
    #[setting(default = 1, range = 1..=KEY_REPLICAS_MAX, label = "W, write quorum", unit = "replies")]
    pub w: u32,
    /// A consistency level of Cassandra, used instead of R; LOCAL counts only replicas in the coordinator's region, and
    /// EACH counts in every region.
    #[setting(label = "Read level", none = "R replicas")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_level: Option<LevelName>,
    /// A consistency level of Cassandra, used instead of W.
    #[setting(label = "Write level", none = "W replicas")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_level: Option<LevelName>,
    /// How the ring handles two writes to one row when neither writer saw the other write; with compare and set, the
    /// replicas agree on each operation (Paxos).
    #[setting(default = VersionsMode::LastWriteWins, label = "Two writes at once")]
    pub versions: VersionsMode,
    /// If the last write wins, the timestamp comes from the client's clock, as with Cassandra's drivers; without this, it
    /// comes from the coordinator's clock. Has no effect behind a counting service.
    #[setting(label = "Clients stamp writes")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub client_timestamps: bool,
    /// Healthy nodes take the place of replicas that are believed dead, as in Dynamo and Riak; a read can then miss a write
    /// even if R + W is more than N. They keep those writes if hints are on.
    #[setting(label = "Sloppy quorum")]
    pub sloppy_quorum: bool,
    /// Clients send each request straight to a replica of its key, which saves one step over the network.
    #[setting(label = "Clients know where keys are")]
    pub token_aware: bool,
    /// Clients send requests to nodes of their own region only, if there are any.
    #[setting(label = "Clients ask in their region")]
    pub region_aware: bool,
    /// Dynamo sends a read to all replicas and takes the first answers; Cassandra asks only the nearest replicas.
    #[setting(default = ReadReplicas::All, label = "A read asks")]
    pub read_from: ReadReplicas,
    /// A write goes to all replicas or only to some; the other replicas get it only through a repair.
    #[setting(default = WriteReplicas::All, label = "A write goes to")]
    pub write_to: WriteReplicas,
    /// One replica sends the whole row, and the others send only a short hash of it (a digest).
    #[setting(label = "Digest reads")]
    pub digest_reads: bool,
    /// If a read takes longer than most reads, one more replica is asked, if there is one left.
    #[setting(
        range = 1.0..=100.0, label = "Speculative retry", on = 99,
        amount(
            "Longer than a percentile of",
            "One more replica is asked when a read takes longer than this percentage of the coordinator's latest reads."
        ),
        system("Cassandra", 99)
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub speculative_retry_percentile: Option<f64>,
    /// If a replica is down, another node keeps its writes as hints, and delivers them when the replica is back.
    #[setting(label = "Hinted handoff")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hinted_handoff: Option<HintedHandoffSection>,
    /// Replicas compare their rows by trees of hashes (Merkle trees), and exchange the rows that differ.
    #[setting(label = "Anti-entropy")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anti_entropy: Option<AntiEntropySection>,
    /// A tombstone marks a row as deleted, and is kept this long; a replica that misses the delete for longer brings the
    /// row back.
    #[setting(
        default = 864_000_000.0, range = 1.0..=8_640_000_000.0, label = "Tombstones are kept for",
        system("Cassandra", 864_000_000)
    )]
    pub gc_grace_ms: f64,
    /// The gossip by which the nodes learn of each other.
    pub gossip: GossipSection,
    /// The failure detector is the rule by which a node decides that another node is dead.
    #[setting(label = "Detector")]
    pub failure_detection: FailureDetectionSection,
    /// If a read finds different versions, the replicas that it asked get the newest one: after the answer in Dynamo and
    /// Riak, before the answer in Cassandra 4 and 5. In a file, `true` means background repair and `false` means no
    /// repair.
    #[setting(default = ReadRepair::Background, label = "Read repair")]
    #[serde(deserialize_with = "read_repair")]
    #[cfg_attr(not(target_arch = "wasm32"), schemars(with = "ModeOrSwitch"))]
    pub read_repair: ReadRepair,
    /// When the log of writes is saved to disk; if that is at an interval (every 10 s in Cassandra), a crash can lose
    /// acknowledged writes.
    #[setting(default = SyncPolicy::EveryMs(1_000.0), label = "Commit log is flushed")]
    pub commit_log_sync: SyncPolicy,
    /// Writes go to a table in memory (memtable), which is later saved as a sorted table on disk, where reads have to
    /// search (LSM tree); without this, all rows are in memory.
    #[setting(label = "Log-structured storage")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage: Option<StorageSection>,
    /// A coordinator stops waiting for replicas after this time. The Cassandra default quoted here is for writes; its
    /// default for reads is 5 s.
    #[setting(default = 800.0, range = TIMEOUT_MS, label = "Request time-out", system("Cassandra", 2_000))]
    pub request_timeout_ms: f64,
    /// How many requests one coordinator can handle at the same time; further requests are refused at once.
    #[setting(default = 1_024, range = IN_FLIGHT, label = "Requests under way", unit = "at most")]
    pub in_flight_max: u32,
    /// The clock skew of each node at the start, and of each client if clients set the timestamps; skew matters because
    /// the latest timestamp wins.
    #[setting(default = Distribution::constant_ms(0.0), label = "Clocks", choices(super::choices::clock_offsets()))]
    pub clock_offset: Distribution,
    /// The machine that each node of the ring runs on; a larger machine costs more.
    #[setting(
        default = MachineSection::with_volume("EC2 m6i.large"),
        label = "Machine", choices(super::choices::ec2_machines()),
        only_with = &[("provisioned_mb_per_s", "storage")]
    )]
    pub machine: MachineSection,
    /// After a crash, a kill or a restart, a node needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The disk of each ring node.
    pub disk: DiskSection,
    /// Encryption in transit and at rest, and the core time that it takes.
    pub encryption: EncryptionSection,
    /// CPU time on the coordinator for each request that arrives.
    #[setting(default = lognormal(0.04, 0.3), label = "Core time to coordinate")]
    pub coordinator_service: Distribution,
    /// How long one core of a replica works on a read.
    #[setting(default = lognormal(0.2, 0.4), label = "Core time per read")]
    pub read_service: Distribution,
    /// Extra CPU time on a replica for each row of a scan.
    #[setting(default = Distribution::constant_ms(0.002), label = "Core time per row of a scan")]
    pub row_service: Distribution,
    /// How long one core of a replica works on a write.
    #[setting(default = lognormal(0.12, 0.4), label = "Core time per write")]
    pub write_service: Distribution,
    /// How long one core works on one gossip message.
    #[setting(default = lognormal(0.03, 0.3), label = "Core time per gossip message")]
    pub gossip_service: Distribution,
    /// Delays for each message leg of a quorum operation, which replace the network's delays. They apply to a
    /// coordinator's own replica too.
    #[serde(skip_serializing_if = "LegDelays::is_empty")]
    pub legs: LegDelays,
    /// A node that joins copies its rows from the other nodes before it answers reads. Otherwise it answers at once,
    /// and has none of the earlier writes.
    #[setting(default = true, label = "New nodes copy their rows first")]
    #[serde(skip_serializing_if = "bool::clone")]
    pub auto_bootstrap: bool,
    /// The store's tables, as `CREATE TABLE` and `CREATE INDEX` statements. Comments give their sizes.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub tables: String,
    /// For each named request, the statements that this store answers it with, in place of the request's steps.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub statements: BTreeMap<String, Vec<String>>,
}

impl RingSection {
    /// Returns the number of replicas of a key once every region of the scenario has its nodes.
    pub fn copies_max(&self, regions: usize) -> u32 {
        if self.n_per_region { self.n * regions.max(1) as u32 } else { self.n }
    }

    /// Returns how many replicas a read and a write wait for: R and W, or what their consistency levels amount to.
    /// `None` if a level counts the replicas of several regions apart.
    pub fn quorums(&self, regions: usize) -> Option<(u32, u32)> {
        let copies = self.copies_max(regions);
        let count = |level: Option<LevelName>, number: u32| match level {
            None => Some(number),
            Some(LevelName::LocalOne | LevelName::LocalQuorum | LevelName::EachQuorum) if regions > 1 => None,
            Some(LevelName::One | LevelName::LocalOne) => Some(1),
            Some(LevelName::Two) => Some(2),
            Some(LevelName::Quorum | LevelName::LocalQuorum | LevelName::EachQuorum) => Some(copies / 2 + 1),
            Some(LevelName::All) => Some(copies),
        };
        count(self.read_level, self.r).zip(count(self.write_level, self.w))
    }

    /// Returns whether read and write quorums always intersect.
    pub fn quorums_overlap(&self, regions: usize) -> bool {
        self.quorums(regions).is_some_and(|(r, w)| r + w > self.copies_max(regions))
    }
}

/// How the ring is divided among the nodes: the strategies of the Dynamo paper (2007, section 6.2), in the
/// paper's order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum PartitioningMode {
    /// Every node picks random tokens, and ranges end at tokens. Cassandra does this too, but chooses tokens
    /// that even out the load.
    #[setting(choice = "random tokens, ranges between them")]
    ByToken,
    /// Equal partitions, each held by the nodes whose random tokens follow its end.
    #[setting(choice = "random tokens, equal partitions")]
    EqualRanges,
    /// The ring has equal partitions, and every node holds the same number of them.
    #[setting(choice = "equal partitions, equally many each")]
    EqualShares,
}

/// Consistency levels by their names in Cassandra. A data centre is a region.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum LevelName {
    #[setting(choice = "ONE")]
    One,
    #[setting(choice = "TWO")]
    Two,
    /// Waits for more than half of all replicas.
    #[setting(choice = "QUORUM")]
    Quorum,
    /// Waits for one replica in the coordinator's data centre.
    #[setting(choice = "LOCAL_ONE")]
    LocalOne,
    /// Waits for more than half of the replicas in the coordinator's data centre.
    #[setting(choice = "LOCAL_QUORUM")]
    LocalQuorum,
    /// Waits for more than half of the replicas in each data centre.
    #[setting(choice = "EACH_QUORUM")]
    EachQuorum,
    #[setting(choice = "ALL")]
    All,
}

impl LevelName {
    /// Returns the consistency level's name in Cassandra, such as `LOCAL_QUORUM`.
    pub fn in_words(self) -> &'static str {
        match self {
            LevelName::One => "ONE",
            LevelName::Two => "TWO",
            LevelName::Quorum => "QUORUM",
            LevelName::LocalOne => "LOCAL_ONE",
            LevelName::LocalQuorum => "LOCAL_QUORUM",
            LevelName::EachQuorum => "EACH_QUORUM",
            LevelName::All => "ALL",
        }
    }
}

/// How a ring resolves concurrent writes to one row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum VersionsMode {
    /// The write with the later timestamp wins.
    #[setting(choice = "last wins")]
    LastWriteWins,
    /// Concurrent writes are kept as siblings, told apart by version vectors, until a client that has read
    /// both writes the row.
    #[setting(choice = "siblings")]
    Siblings,
    /// Each row is a counter that grows: a write adds one.
    #[setting(choice = "counter, up")]
    GCounter,
    /// Each row is a counter that can go down too: a write adds one, or takes one away.
    #[setting(choice = "counter, up and down")]
    PnCounter,
    /// Writes are never concurrent: every operation is a round of Paxos, and an increment is written only if
    /// the row has not changed.
    #[setting(choice = "compare and set")]
    CompareAndSet,
}

/// Which replicas a read asks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReadReplicas {
    /// A read asks all replicas, and uses the first answers (Dynamo).
    #[setting(choice = "all replicas")]
    All,
    /// A read asks only the nearest replicas, as many as its quorum needs (Cassandra).
    #[setting(choice = "the nearest, as many as it needs")]
    Needed,
    /// A read asks randomly chosen replicas, as many as its quorum needs.
    #[setting(choice = "as many as it needs, drawn")]
    Drawn,
}

/// Which replicas a write is sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum WriteReplicas {
    /// A write goes to all replicas, and the first acknowledgements count.
    #[setting(choice = "all replicas")]
    All,
    /// A write goes to randomly chosen replicas, as many as its quorum needs; the others get it only by
    /// repair.
    #[setting(choice = "as many as must answer, drawn")]
    Drawn,
}

/// Deserializes the read repair mode from its name, or from the boolean of older files.
fn read_repair<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<ReadRepair, D::Error> {
    Ok(match ModeOrSwitch::deserialize(deserializer)? {
        ModeOrSwitch::Switch(true) => ReadRepair::Background,
        ModeOrSwitch::Switch(false) => ReadRepair::None,
        ModeOrSwitch::Mode(mode) => mode,
    })
}

/// A read repair mode by name, or a boolean: true means background, and false means none.
#[derive(Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(untagged)]
enum ModeOrSwitch {
    Mode(ReadRepair),
    Switch(bool),
}

/// Hinted handoff: other nodes keep the writes for replicas that are down.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct HintedHandoffSection {
    /// How long hints are collected for a replica that is down; the replica misses the writes that come later.
    #[setting(
        default = 10_800_000.0, range = SPAN_MS, label = "Hints are kept for",
        system("Cassandra", 10_800_000)
    )]
    pub window_ms: f64,
    /// How fast hints are sent to one replica; the limit protects it from overload when it comes back.
    #[setting(default = 1_000.0, range = 1.0..=1_000_000.0, label = "Hints delivered", unit = "per second")]
    pub rate_per_s: f64,
    /// A hint is dropped when it is older than the time for which tombstones (marks of deleted rows) are kept, as in
    /// Cassandra; without this, a hint can bring a deleted row back. Hints of counters and of a counting service are never
    /// dropped.
    #[setting(label = "Old hints are dropped")]
    pub expire: bool,
}

/// Anti-entropy: replicas compare their rows by Merkle trees.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct AntiEntropySection {
    /// How often a node begins a comparison, or a repair job.
    #[setting(default = 10_000.0, range = INTERVAL_MS, label = "Compared every")]
    pub interval_ms: f64,
    /// Each node compares all its keys with the other replicas of these keys, piece by piece, as a scheduled repair of
    /// Cassandra does.
    #[setting(
        range = 1.0..=10_000_000.0, label = "Repair as a job", unit = "keys per second", on = 1_000,
        amount(
            "Speed of repair",
            "If a repair job takes longer than tombstones (marks of deleted rows) are kept, deleted rows can come back."
        )
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job_keys_per_s: Option<f64>,
    /// A deeper Merkle tree is larger, but shows more exactly which rows differ.
    #[setting(default = 10, range = 1..=15, label = "Depth of the tree")]
    pub depth: u32,
    /// How long one core works to read and hash one key; both nodes do this for every key that they share.
    #[setting(default = Distribution::constant_ms(0.002), label = "Core time to hash a key")]
    pub key_service: Distribution,
}

/// A log-structured store. Sizes are scaled down to runs of some minutes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct StorageSection {
    /// The table in memory is saved to disk as a sorted table when it reaches this size; a megabyte is 1,000,000 bytes.
    #[setting(default = 1.0, range = STORAGE_MB, label = "Memtable", unit = "MB", step = 0.1)]
    pub memtable_mb: f64,
    /// The size of the log of writes; each of the two memtables may use half of it, and writes wait when both are full.
    #[setting(default = 8.0, range = STORAGE_MB, label = "Commit log", unit = "MB at most", step = 0.5)]
    pub commit_log_mb: f64,
    /// The false positive rate of the Bloom filter: the share of tables without the row that a read still has to
    /// search; 1 means no filter.
    #[setting(
        default = 0.01, range = 0.000_01..=1.0, label = "Bloom filter errs", unit = "of tables", step = 0.01,
        system("Cassandra", 0.01)
    )]
    pub bloom_filter_false_positives: f64,
    /// Memory for blocks of the tables on disk; when it is full, the block that was unused for the longest time is removed
    /// (LRU).
    #[setting(default = 4.0, range = 0.0..=1_000.0, label = "Block cache", unit = "MB", step = 0.5)]
    pub block_cache_mb: f64,
    /// How fast the disk reads and writes when memtables are saved (flushes) and tables are merged (compactions).
    #[setting(default = 200.0, range = DISK_MB_PER_S, label = "Disk in sequence", unit = "MB per second")]
    pub disk_mb_per_s: f64,
    /// Compaction merges sorted tables; this makes reads faster, but uses disk time and CPU time.
    #[setting(
        default = Some(CompactionSection::SizeTiered(SizeTieredSection::default())), label = "Compaction",
        none = "none"
    )]
    pub compaction: Option<CompactionSection>,
    /// Compactions have a speed limit, so that the disk has time for requests.
    #[setting(
        default = Some(64.0), range = DISK_MB_PER_S, label = "Compaction is throttled",
        unit = "MB per second",
        amount(
            "Throttle",
            "How fast the compactions of a node may read; if this is too slow, the number of tables keeps growing."
        ),
        when = "compaction", system("Cassandra", 64)
    )]
    pub compaction_mb_per_s: Option<f64>,
    /// How long one core works on each table that a read searches, in addition to the time of the disk.
    #[setting(default = Distribution::constant_ms(0.02), label = "Core time per table read")]
    pub table_service: Distribution,
    /// How long one core works on each row when a memtable is saved or tables are merged.
    #[setting(default = Distribution::constant_ms(0.002), label = "Core time per row merged")]
    pub merge_service: Distribution,
    /// CPU time to replay one write of the commit log after a crash; the node answers no requests until the replay
    /// ends.
    #[setting(default = Distribution::constant_ms(0.01), label = "Core time per record replayed")]
    pub replay_service: Distribution,
}

/// The compaction strategy, which decides which sorted tables are merged.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum CompactionSection {
    /// Merges tables of similar size; Cassandra's default.
    #[setting(choice = "size-tiered")]
    SizeTiered(SizeTieredSection),
    /// Merges tables that overlap in neighbouring levels.
    #[setting(choice = "levelled")]
    Levelled(LevelledSection),
}

/// Size-tiered compaction, which merges tables of similar size.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SizeTieredSection {
    /// Tables of similar size are merged when there are at least this many.
    #[setting(default = 4, range = 2..=256, label = "Merged from", unit = "tables", system("Cassandra", 4))]
    pub min_threshold: u32,
    /// At most this many tables of similar size are merged at once.
    #[setting(
        default = 32, range = 2..=256, label = "Merged up to", unit = "tables", system("Cassandra", 32)
    )]
    pub max_threshold: u32,
    /// A table belongs to a group of similar tables only if its size is at least this many times their average size.
    #[setting(
        default = 0.5, range = SHARE, label = "Alike from", unit = "times", step = 0.1,
        system("Cassandra", 0.5)
    )]
    pub bucket_low: f64,
    /// A table belongs to a group of similar tables only if its size is at most this many times their average size.
    #[setting(
        default = 1.5, range = 1.0..=100.0, label = "Alike up to", unit = "times", step = 0.1,
        system("Cassandra", 1.5)
    )]
    pub bucket_high: f64,
}

/// Levelled compaction, which merges overlapping tables of neighbouring levels.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct LevelledSection {
    /// The size of one table in all levels above level 0.
    #[setting(
        default = 1.0, range = STORAGE_MB, label = "Table", unit = "MB", step = 0.1, system("Cassandra", 160)
    )]
    pub table_mb: f64,
    /// Each level holds this many times as much data as the level before it.
    #[setting(
        default = 10, range = 2..=100, label = "Fan-out of levels", unit = "times", system("Cassandra", 10)
    )]
    pub fan_out: u32,
}

/// Message legs of a quorum operation, each with a delay of its own.
///
/// Published models of partial quorums draw each leg from a distribution of its own, alike for all replicas.
/// A ring over data centres is a zone for each of them, and a shift of all legs that are not local: clients
/// pick a coordinator at random for each operation, and its zone is where the operation is local.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct LegDelays {
    /// The delay of a write from the coordinator to a replica.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_request: Option<Distribution>,
    /// The delay of a write's acknowledgement from a replica to the coordinator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_acknowledgement: Option<Distribution>,
    /// The delay of a read request from the coordinator to a replica.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_request: Option<Distribution>,
    /// The delay of a read's response from a replica to the coordinator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_response: Option<Distribution>,
    /// An extra delay on each of the four message legs if the coordinator and the replica are in different
    /// zones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cross_zone_extra: Option<Distribution>,
}

impl LegDelays {
    pub fn is_empty(&self) -> bool {
        *self == LegDelays::default()
    }
}
