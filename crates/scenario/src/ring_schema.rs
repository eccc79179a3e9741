//! The part of the scenario file about a gossip-based ring.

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

/// A gossip-based ring.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RingSection {
    /// Unique in the scenario.
    #[setting(default = "Gossip ring", range = characters(1, NAME_CHARS_MAX))]
    pub name: String,
    /// Equal nodes on the token ring; any of them coordinates.
    #[setting(default = 6, range = 1..=RING_NODES_MAX, label = "Nodes")]
    pub nodes: u32,
    /// Nodes that stand by: under Break something they can join, or replace a dead one.
    #[setting(default = 0, range = 0..=64, label = "Spares")]
    pub spares: u32,
    /// What a node sends of ranges that move; slower takes longer and disturbs less.
    #[setting(
        default = 200.0, range = BANDWIDTH_MBIT_PER_S, label = "Streaming", unit = "Mbit/s a node",
        system("Cassandra", 200)
    )]
    pub stream_mbit_per_s: f64,
    /// Collectors, event log, workers and readers: the workload's writes are views of videos, its keys the
    /// videos.
    #[setting(label = "Counting service in front", apart)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<Box<ServiceSection>>,
    /// Nodes that stand elsewhere than in turn.
    #[setting(range = entries(0, 64, "entries"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub placement: Vec<PlacementSection>,
    /// How the ring is divided: Dynamo's three strategies, in their order.
    #[setting(default = PartitioningMode::ByToken, label = "Partitioning")]
    pub partitioning: PartitioningMode,
    /// Tokens of each node: more of them spread the keys more evenly, but two dead nodes then more often hold the same keys.
    /// Without meaning with equal shares.
    #[setting(
        default = 16, range = 1..=256, label = "Virtual nodes", unit = "tokens each", system("Cassandra", 16)
    )]
    pub virtual_nodes: u32,
    /// Equal partitions of the ring, unless ranges lie between tokens.
    #[setting(default = 1_024, range = 1..=65_536, label = "Partitions")]
    pub partitions: u32,
    /// Neighbouring keys form one partition, so that a scan within it is one read; without, a ring has no
    /// scans.
    #[setting(
        range = 2..=10_000, label = "Wide rows", unit = "rows", on = 50,
        amount("Partition", "A scan that touches several partitions is a read of each.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rows_per_partition: Option<u32>,
    /// Nodes that hold each key; on machines and zones apart where there are enough.
    #[setting(default = 3, range = 1..=KEY_REPLICAS_MAX, label = "N, replicas per key")]
    pub n: u32,
    /// Every region holds N replicas of each key, as Cassandra's data centres do; without this, a region may hold none.
    /// Spares that join in a region without nodes add a data centre.
    #[setting(label = "N in each region")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub n_per_region: bool,
    /// Replies that a read waits for; reads meet writes if R + W is above the number of replicas and the quorum is not
    /// sloppy.
    #[setting(default = 1, range = 1..=KEY_REPLICAS_MAX, label = "R, read quorum", unit = "replies")]
    pub r: u32,
    /// Acknowledgements that a write waits for.
    #[setting(default = 1, range = 1..=KEY_REPLICAS_MAX, label = "W, write quorum", unit = "replies")]
    pub w: u32,
    /// A level by its name in Cassandra goes before R; a data centre is a region.
    #[setting(label = "Read level", none = "R replicas")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_level: Option<LevelName>,
    /// A level by its name in Cassandra goes before W.
    #[setting(label = "Write level", none = "W replicas")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_level: Option<LevelName>,
    /// What becomes of writes that did not know of each other; compare and set is a round of Paxos each.
    #[setting(default = VersionsMode::LastWriteWins, label = "Two writes at once")]
    pub versions: VersionsMode,
    /// Where the last write wins, the caller's clock gives the time stamp, as with Cassandra's drivers; without this, the
    /// coordinator's clock does. Without meaning behind a counting service.
    #[setting(label = "Clients stamp writes")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub client_timestamps: bool,
    /// Healthy nodes stand in for replicas that are believed dead, as in Dynamo and Riak; a read can then miss a write even
    /// if R + W is above N. They keep those writes if hints are on.
    #[setting(label = "Sloppy quorum")]
    pub sloppy_quorum: bool,
    /// Clients ask a replica of the key, which saves a hop.
    #[setting(label = "Clients know where keys are")]
    pub token_aware: bool,
    /// Clients send requests to nodes of their own region only, if there are any.
    #[setting(label = "Clients ask in their region")]
    pub region_aware: bool,
    /// Which replicas a read asks: Dynamo asks all and takes the first answers, Cassandra the nearest ones.
    #[setting(default = ReadReplicas::All, label = "A read asks")]
    pub read_from: ReadReplicas,
    /// Which replicas a write is sent to: one that is not asked never gets it, but by repair.
    #[setting(default = WriteReplicas::All, label = "A write goes to")]
    pub write_to: WriteReplicas,
    /// One replica sends the content, the others a digest of it.
    #[setting(label = "Digest reads")]
    pub digest_reads: bool,
    /// A read that takes longer than most asks one more replica, unless it has asked all of them already.
    #[setting(
        range = 1.0..=100.0, label = "Speculative retry", on = 99,
        amount("Longer than a percentile of", "Of the latest reads of the coordinator."),
        system("Cassandra", 99)
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub speculative_retry_percentile: Option<f64>,
    /// Writes are kept for replicas that are not there, and delivered when they are back.
    #[setting(label = "Hinted handoff")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hinted_handoff: Option<HintedHandoffSection>,
    /// Replicas compare what they have by Merkle trees and exchange what differs.
    #[setting(label = "Anti-entropy")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anti_entropy: Option<AntiEntropySection>,
    /// How long tombstones are kept: a replica that misses a delete for longer brings the row back.
    #[setting(
        default = 864_000_000.0, range = 1.0..=8_640_000_000.0, label = "Tombstones are kept for",
        system("Cassandra", 864_000_000)
    )]
    pub gc_grace_ms: f64,
    /// How nodes learn of each other.
    pub gossip: GossipSection,
    /// How a node comes to believe another one dead.
    #[setting(label = "Detector")]
    pub failure_detection: FailureDetectionSection,
    /// A read that saw different versions writes the newest back to the replicas that it asked: Dynamo and Riak do so
    /// after the answer, Cassandra 4 and 5 before it. True is background, false none.
    #[setting(default = ReadRepair::Background, label = "Read repair")]
    #[serde(deserialize_with = "read_repair")]
    #[cfg_attr(not(target_arch = "wasm32"), schemars(with = "ModeOrSwitch"))]
    pub read_repair: ReadRepair,
    /// Whether an acknowledged write is on disk already, or may be lost in a crash; Cassandra flushes every 10 s.
    #[setting(default = SyncPolicy::EveryMs(1_000.0), label = "Commit log is flushed")]
    pub commit_log_sync: SyncPolicy,
    /// Writes go to a memtable that is flushed to sorted tables on disk, which reads look into; without, all
    /// rows are in memory.
    #[setting(label = "Log-structured storage")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage: Option<StorageSection>,
    /// A coordinator no longer waits for replicas after this. Cassandra's default is that for writes; its reads have 5 s.
    #[setting(default = 800.0, range = TIMEOUT_MS, label = "Request time-out", system("Cassandra", 2_000))]
    pub request_timeout_ms: f64,
    /// Requests that one coordinator has under way at most; above it, it refuses at once.
    #[setting(default = 1_024, range = IN_FLIGHT, label = "Requests under way", unit = "at most")]
    pub in_flight_max: u32,
    /// How wrong each node's clock is from the start, and each caller's if clients stamp writes; the latest time stamp wins.
    #[setting(default = Distribution::constant_ms(0.0), label = "Clocks", choices(super::offered::clock_offsets()))]
    pub clock_offset: Distribution,
    /// What each node of the ring runs on; a larger machine costs more.
    #[setting(
        default = MachineSection::with_volume("EC2 m6i.large"),
        label = "Machine", choices(super::offered::ec2_machines()),
        only_with = &[("provisioned_mb_per_s", "storage")]
    )]
    pub machine: MachineSection,
    /// After a crash, a kill or a restart, a node needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// Every ring node's disk.
    pub disk: DiskSection,
    /// Encryption, and what it costs.
    pub encryption: EncryptionSection,
    /// Core time of a coordinator per request, and per reply that it handles.
    #[setting(default = lognormal(0.04, 0.3), label = "Core time to coordinate")]
    pub coordinator_service: Distribution,
    /// How long one core of a replica works on a read.
    #[setting(default = lognormal(0.2, 0.4), label = "Core time per read")]
    pub read_service: Distribution,
    /// Core time of a replica for each row of a scan, on top of that for the read.
    #[setting(default = Distribution::constant_ms(0.002), label = "Core time per row of a scan")]
    pub row_service: Distribution,
    /// How long one core of a replica works on a write.
    #[setting(default = lognormal(0.12, 0.4), label = "Core time per write")]
    pub write_service: Distribution,
    /// How long one core works on one gossip message.
    #[setting(default = lognormal(0.03, 0.3), label = "Core time per gossip message")]
    pub gossip_service: Distribution,
    /// Delays per message leg, in place of the network's; a coordinator's own replica included.
    #[serde(skip_serializing_if = "LegDelays::is_empty")]
    pub legs: LegDelays,
}

impl RingSection {
    /// Replicas of a key once every region of the scenario has its nodes.
    pub fn copies_max(&self, regions: usize) -> u32 {
        if self.n_per_region { self.n * regions.max(1) as u32 } else { self.n }
    }

    /// Whether every read meets every acknowledged write, by the numbers of nodes that it waits for.
    pub fn quorums_overlap(&self, regions: usize) -> bool {
        self.read_level.is_none() && self.write_level.is_none() && self.r + self.w > self.copies_max(regions)
    }
}

/// How the ring is divided and dealt out: the strategies of the Dynamo paper (2007, section 6.2), in its order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum PartitioningMode {
    /// Every node draws tokens; ranges end at tokens. Cassandra's way, but it chooses tokens that even the load.
    #[setting(choice = "random tokens, ranges between them")]
    ByToken,
    /// Equal partitions, each held by the nodes whose random tokens follow its end.
    #[setting(choice = "random tokens, equal partitions")]
    EqualRanges,
    /// Equal partitions, as many for each node.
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
    /// More than half of all replicas.
    #[setting(choice = "QUORUM")]
    Quorum,
    /// One in the coordinator's data centre.
    #[setting(choice = "LOCAL_ONE")]
    LocalOne,
    /// More than half of those in the coordinator's data centre.
    #[setting(choice = "LOCAL_QUORUM")]
    LocalQuorum,
    /// More than half of those in each data centre.
    #[setting(choice = "EACH_QUORUM")]
    EachQuorum,
    #[setting(choice = "ALL")]
    All,
}

impl LevelName {
    /// As Cassandra writes it.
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

/// What becomes of two writes that did not know of each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum VersionsMode {
    /// The one with the later time stamp stays.
    #[setting(choice = "last wins")]
    LastWriteWins,
    /// Both stay as siblings, told apart by version vectors, until a client that has read both writes.
    #[setting(choice = "siblings")]
    Siblings,
    /// Each row is a counter that grows: a write adds one.
    #[setting(choice = "counter, up")]
    GCounter,
    /// Each row is a counter that can go down too: a write adds one, or takes one away.
    #[setting(choice = "counter, up and down")]
    PnCounter,
    /// There are none: every operation is a round of Paxos, and who counts sets on condition that nothing changed.
    #[setting(choice = "compare and set")]
    CompareAndSet,
}

/// Which replicas a read asks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReadReplicas {
    /// All of them, and the first answers count (Dynamo).
    #[setting(choice = "all replicas")]
    All,
    /// The nearest, as many as it needs (Cassandra).
    #[setting(choice = "the nearest, as many as it needs")]
    Needed,
    /// As many as it needs, drawn for each read.
    #[setting(choice = "as many as it needs, drawn")]
    Drawn,
}

/// Which replicas a write is sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum WriteReplicas {
    /// All of them, and the first acknowledgements count.
    #[setting(choice = "all replicas")]
    All,
    /// As many as must acknowledge it, drawn for each write: another one never gets it, but by repair.
    #[setting(choice = "as many as must answer, drawn")]
    Drawn,
}

/// As it stood in older files, true or false; or a name.
fn read_repair<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<ReadRepair, D::Error> {
    Ok(match ModeOrSwitch::deserialize(deserializer)? {
        ModeOrSwitch::Switch(true) => ReadRepair::Background,
        ModeOrSwitch::Switch(false) => ReadRepair::None,
        ModeOrSwitch::Mode(mode) => mode,
    })
}

/// A mode by its name; true is background, false none.
#[derive(Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(untagged)]
enum ModeOrSwitch {
    Mode(ReadRepair),
    Switch(bool),
}

/// Writes that are kept for replicas that are not there.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct HintedHandoffSection {
    /// How long writes are kept for a replica that is away; it misses what was written later.
    #[setting(
        default = 10_800_000.0, range = SPAN_MS, label = "Hints are kept for",
        system("Cassandra", 10_800_000)
    )]
    pub window_ms: f64,
    /// Hints delivered to one replica, so that it is not swamped when it comes back.
    #[setting(default = 1_000.0, range = 1.0..=1_000_000.0, label = "Hints delivered", unit = "per second")]
    pub rate_per_s: f64,
    /// A hint is dropped once it is older than tombstones are kept, as in Cassandra; without this, it can bring a deleted row
    /// back. Hints of counters and of a counting service are never dropped.
    #[setting(label = "Old hints are dropped")]
    pub expire: bool,
}

/// Replicas compare what they have by Merkle trees.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct AntiEntropySection {
    /// Time from one comparison that a node begins to the next, or from one repair job to the next.
    #[setting(default = 10_000.0, range = INTERVAL_MS, label = "Compared every")]
    pub interval_ms: f64,
    /// Each node compares all its keys with all their replicas, piece by piece, as a scheduled repair of Cassandra does.
    #[setting(
        range = 1.0..=10_000_000.0, label = "Repair as a job", unit = "keys per second", on = 1_000,
        amount("Speed of repair", "If a job takes longer than tombstones are kept, deleted rows can come back.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job_keys_per_s: Option<f64>,
    /// Depth of the tree: a deeper one is longer and finds more exactly what differs.
    #[setting(default = 10, range = 1..=15, label = "Depth of the tree")]
    pub depth: u32,
    /// Core time to read and hash one key; both sides do so with every key that they share.
    #[setting(default = Distribution::constant_ms(0.002), label = "Core time to hash a key")]
    pub key_service: Distribution,
}

/// A log-structured store. Sizes are scaled down to runs of some minutes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct StorageSection {
    /// Size at which a memtable is flushed to a sorted table; a megabyte is 1,000,000 bytes.
    #[setting(default = 1.0, range = STORAGE_MB, label = "Memtable", unit = "MB", step = 0.1)]
    pub memtable_mb: f64,
    /// Size of the commit log, half of it for each memtable; when both are full, writes wait.
    #[setting(default = 8.0, range = STORAGE_MB, label = "Commit log", unit = "MB at most", step = 0.5)]
    pub commit_log_mb: f64,
    /// Share of the tables without a row that a read looks into all the same; 1 is no filter.
    #[setting(
        default = 0.01, range = 0.000_01..=1.0, label = "Bloom filter errs", unit = "of tables", step = 0.01,
        system("Cassandra", 0.01)
    )]
    pub bloom_filter_false_positives: f64,
    /// Blocks of tables that are kept in memory, least recently used first out.
    #[setting(default = 4.0, range = 0.0..=1_000.0, label = "Block cache", unit = "MB", step = 0.5)]
    pub block_cache_mb: f64,
    /// How fast flushes and compactions read and write.
    #[setting(default = 200.0, range = DISK_MB_PER_S, label = "Disk in sequence", unit = "MB per second")]
    pub disk_mb_per_s: f64,
    /// Compaction merges sorted tables, which shortens reads and costs disk and core time.
    #[setting(
        default = Some(CompactionSection::SizeTiered(SizeTieredSection::default())), label = "Compaction",
        none = "none"
    )]
    pub compaction: Option<CompactionSection>,
    /// Compactions read no faster than this, so as to leave the disk to requests.
    #[setting(
        default = Some(64.0), range = DISK_MB_PER_S, label = "Compaction is throttled",
        unit = "MB per second",
        amount("Throttle", "What compactions of a node read at most; too little, and tables pile up."),
        when = "compaction", system("Cassandra", 64)
    )]
    pub compaction_mb_per_s: Option<f64>,
    /// Core time of a read for each table that it looks into, on top of the disk.
    #[setting(default = Distribution::constant_ms(0.02), label = "Core time per table read")]
    pub table_service: Distribution,
    /// Core time for each row that a flush or a compaction merges.
    #[setting(default = Distribution::constant_ms(0.002), label = "Core time per row merged")]
    pub merge_service: Distribution,
    /// Core time to replay one record: after a crash a node serves nobody until it has replayed its commit
    /// log.
    #[setting(default = Distribution::constant_ms(0.01), label = "Core time per record replayed")]
    pub replay_service: Distribution,
}

/// Which sorted tables are merged.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum CompactionSection {
    /// Those of like size; Cassandra's default.
    #[setting(choice = "size-tiered")]
    SizeTiered(SizeTieredSection),
    /// Those that overlap between levels.
    #[setting(choice = "levelled")]
    Levelled(LevelledSection),
}

/// Compaction of tables of like size.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SizeTieredSection {
    /// Tables of like size that are merged at least.
    #[setting(default = 4, range = 2..=256, label = "Merged from", unit = "tables", system("Cassandra", 4))]
    pub min_threshold: u32,
    /// Tables of like size that are merged at most.
    #[setting(
        default = 32, range = 2..=256, label = "Merged up to", unit = "tables", system("Cassandra", 32)
    )]
    pub max_threshold: u32,
    /// Tables are of like size from so many times the mean of their bucket.
    #[setting(
        default = 0.5, range = SHARE, label = "Alike from", unit = "times", step = 0.1,
        system("Cassandra", 0.5)
    )]
    pub bucket_low: f64,
    /// Tables are of like size up to so many times the mean of their bucket.
    #[setting(
        default = 1.5, range = 1.0..=100.0, label = "Alike up to", unit = "times", step = 0.1,
        system("Cassandra", 1.5)
    )]
    pub bucket_high: f64,
}

/// Compaction by levels.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct LevelledSection {
    /// Size of a table above level 0.
    #[setting(
        default = 1.0, range = STORAGE_MB, label = "Table", unit = "MB", step = 0.1, system("Cassandra", 160)
    )]
    pub table_mb: f64,
    /// A level holds so many times as much as the one before.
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
    /// Coordinator to replica, with the new value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_request: Option<Distribution>,
    /// Replica to coordinator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_acknowledgement: Option<Distribution>,
    /// Coordinator to replica.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_request: Option<Distribution>,
    /// Replica to coordinator, with the value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_response: Option<Distribution>,
    /// On top of each of the four, where coordinator and replica stand in different zones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cross_zone_extra: Option<Distribution>,
}

impl LegDelays {
    pub fn is_empty(&self) -> bool {
        *self == LegDelays::default()
    }
}
