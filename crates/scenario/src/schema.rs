//! The scenario file format, field by field. Times are in milliseconds unless the field's name says
//! otherwise.
//!
//! Unknown fields are errors. An omitted field takes the default that is declared at the field.

pub use super::cost_schema::*;
pub use super::deploy_schema::*;
pub use super::design_schema::*;
use super::draft_schema::Draft;
use super::fault::ScheduledFault;
pub use super::gateway_schema::*;
use super::limits::*;
pub use super::membership_schema::*;
pub use super::parts_schema::*;
use super::promise::Promise;
pub use super::ring_schema::*;
use super::script::{Label, Script};
pub use super::service_schema::*;
pub use super::sql_schema::*;
pub use super::traffic_schema::*;
use faultline_engine::{Distribution, Encryption, SimDuration};
use faultline_setting::{
    Check, Numbers, Ranged, Settings, above_zero, between, characters, entries, zero_or,
};
#[cfg(not(target_arch = "wasm32"))]
use faultline_setting::{Shape, Type};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;

/// The version of the format that this program writes.
pub const SCENARIO_VERSION: u32 = 1;

/// Everything that a run starts from: designs, workload, faults, checks and seed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    /// The version of the scenario format.
    #[setting(required, range = Numbers::ANY, keywords(serde_json::json!({"const": SCENARIO_VERSION})))]
    pub version: u32,
    /// The scenario's name on the command line: lower-case words joined by hyphens.
    #[setting(
        required, range = characters(1, NAME_CHARS_MAX),
        keywords(serde_json::json!({"pattern": "^[a-z0-9]+(-[a-z0-9]+)*$"}))
    )]
    pub name: String,
    /// The scenario's title in the gallery.
    #[setting(required, range = characters(1, SENTENCE_CHARS_MAX))]
    pub title: String,
    /// The question that the run answers, in one sentence.
    #[setting(range = characters(0, SENTENCE_CHARS_MAX))]
    #[serde(default)]
    pub question: String,
    /// Suggestions of what to try in this scenario, one plain sentence each.
    #[setting(range = entries(0, 12, "sentences"))]
    #[serde(default, rename = "try")]
    pub things_to_try: Vec<String>,
    /// The seed of all random streams; the same seed gives the same run.
    #[setting(default = 1, range = Numbers::ANY)]
    #[serde(default = "Scenario::default_seed")]
    pub seed: u64,
    /// Simulated length of the run.
    #[setting(required, range = between(1.0, DURATION_MS_MAX))]
    pub duration_ms: f64,
    /// The names of the availability zones.
    #[setting(
        default = ["a", "b", "c"].map(String::from).to_vec(), range = entries(1, ZONES_MAX, "names"),
        keywords(serde_json::json!({"uniqueItems": true}))
    )]
    #[serde(default = "Scenario::default_zones")]
    pub zones: Vec<String>,
    /// Groups the zones into regions; without any, all zones form one region.
    #[setting(range = entries(0, ZONES_MAX, "regions"))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub regions: Vec<RegionSection>,
    /// The network's delays, loss and bandwidth while no fault is active.
    #[serde(default)]
    pub network: NetworkSection,
    /// The generated traffic: clients, request rate, mix of operations, and keys.
    #[setting(required)]
    pub workload: WorkloadSection,
    /// The clusters to run side by side. Each gets the same workload and faults.
    #[setting(required, range = entries(1, 4, "clusters"))]
    pub clusters: Vec<ClusterSection>,
    /// The schedule of faults. Every cluster gets all of them.
    #[setting(range = entries(0, 200, "faults"))]
    #[serde(default)]
    pub faults: Vec<ScheduledFault>,
    /// The limits and promises by which the command line judges a run.
    #[serde(default)]
    pub checks: ChecksSection,
    /// The prices of machines, storage and traffic; you can change single prices in the bill of a cluster. Name of a price
    /// sheet, such as `own-hardware`.
    #[setting(
        default = "aws-us-east-1-on-demand",
        label = "Price sheet",
        choices(super::choices::price_sheets())
    )]
    #[serde(default = "Scenario::default_prices")]
    pub prices: String,
    /// Replaces the prices of single items of the price sheet.
    #[setting(range = entries(0, 100, "prices"))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub price_overrides: Vec<PriceOverride>,
    /// Costs that the bill adds to those of the run: copies of the design, and stored data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<ScaleSection>,
    /// Estimates of the engineering work to build and operate a cluster.
    #[serde(default)]
    pub effort: EffortSection,
    /// Single requests, faults and decisions about messages, in a fixed order. With a script, `duration_ms` and `workload`
    /// may be left out, and the run lasts at least until the last step has settled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script: Option<Script>,
    /// A drawing on the board that cannot run yet; it changes nothing in a run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub draft: Option<Draft>,
}

impl Scenario {
    /// Returns whether any request compiles to a program, or the scenario's script has a transaction.
    pub fn has_transactions(&self) -> bool {
        super::requests::programs(&self.workload).next().is_some()
            || self.script.as_ref().is_some_and(Script::has_transactions)
    }

    /// Returns the index of a zone's region. A zone that no region names belongs to the first region.
    pub fn region_of_zone(&self, zone: u8) -> u8 {
        let name = &self.zones[usize::from(zone)];
        self.regions.iter().position(|region| region.zones.contains(name)).unwrap_or(0) as u8
    }
}

/// A region: a group of zones that are close together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct RegionSection {
    /// The region's name, unique among the regions.
    #[setting(required, range = characters(1, NAME_CHARS_MAX))]
    pub name: String,
    /// The names of the region's zones; every zone belongs to one region.
    #[setting(required, range = entries(1, ZONES_MAX, "names"))]
    pub zones: Vec<String>,
}

/// Puts nodes into a given zone, instead of spreading them over the zones in turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct PlacementSection {
    /// The name of the zone that the nodes are put into.
    #[setting(required)]
    pub zone: String,
    /// The names of the nodes to put into the zone.
    #[setting(range = entries(0, SELECTED_MAX, "names"))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<String>,
    /// Roles whose nodes are all put into the zone. An entry that names a node takes precedence.
    #[setting(range = entries(0, SELECTED_MAX, "names"))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<String>,
}

/// The network's delays, loss and bandwidth while no fault is active.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct NetworkSection {
    /// How long a message takes, one way, between two nodes in the same zone.
    #[setting(default = lognormal(0.15, 0.3), label = "Delay within a zone")]
    pub same_zone: Distribution,
    /// How long a message takes, one way, from one zone to another.
    #[setting(default = lognormal(0.6, 0.25), label = "Delay between zones")]
    pub cross_zone: Distribution,
    /// How long a message takes, one way, between regions; the default is the time between the two coasts of the United
    /// States.
    #[setting(default = lognormal(40.4, 0.04), label = "Between regions")]
    pub cross_region: Distribution,
    /// The probability that a packet is lost; a connection sends a lost packet again.
    #[setting(default = 0.0, range = 0.0..=0.5, label = "Packet loss", step = 0.01)]
    pub loss: f64,
    /// Each link carries only a limited amount of data in a second; further data has to wait.
    #[setting(
        range = BANDWIDTH_MBIT_PER_S, label = "Limited bandwidth", unit = "Mbit/s", on = 100,
        amount("Bandwidth", "How much data each link carries in a second, in each direction.")
    )]
    pub bandwidth_mbit_per_s: Option<f64>,
    /// A connection is closed if its data cannot get through for this long.
    #[setting(default = 10_000.0, range = TIMEOUT_MS, label = "Connection time-out")]
    pub stream_timeout_ms: f64,
}

/// The generated traffic: clients, request rate, mix of operations, and keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct WorkloadSection {
    /// How many clients send requests; they share the load evenly, and are spread over the zones.
    #[setting(default = CLIENTS_USUAL, range = 1..=256, label = "Clients")]
    #[serde(default = "WorkloadSection::default_clients")]
    pub clients: u32,
    /// How many operations all clients together send in a second; they come at random moments (a Poisson process).
    #[setting(required, range = above_zero(200_000.0), label = "Load", unit = "operations/s")]
    pub rate_per_s: f64,
    /// Share of the operations that are reads; the rest are writes.
    #[setting(default = 0.9, range = SHARE, label = "Share of reads", step = 0.05)]
    #[serde(default = "WorkloadSection::default_reads")]
    pub reads: f64,
    /// Share of the writes that delete their row.
    #[setting(range = SHARE, label = "Share of deletes", step = 0.05)]
    #[serde(default)]
    pub deletes: f64,
    /// Each write adds one to a counter in its row, instead of overwriting the row.
    #[setting(label = "Writes count")]
    #[serde(default)]
    pub counts: bool,
    /// If writes update counters, this share of them subtracts one instead of adding one.
    #[setting(range = SHARE, label = "Share that takes away", step = 0.05)]
    #[serde(default)]
    pub decrements: f64,
    /// Share of the reads that ask for a range of keys. A ring supports scans only with wide rows.
    #[setting(range = SHARE, label = "Scans", unit = "of the reads")]
    #[serde(default)]
    pub scans: f64,
    /// Share of the reads that ask for the rows written most often. Sharded SQL only.
    #[setting(range = SHARE, label = "Tops", unit = "of the reads")]
    #[serde(default)]
    pub tops: f64,
    /// Share of the reads that ask for a row, and for a second row that the first one refers to. Sharded SQL only.
    #[setting(range = SHARE, label = "Joins", unit = "of the reads")]
    #[serde(default)]
    pub joins: f64,
    /// How many rows a read asks for in a range scan, or in a query for the most written rows.
    #[setting(default = 10, range = 1..=1_000, label = "Rows of a scan or top", unit = "rows")]
    #[serde(default = "WorkloadSection::default_query_rows")]
    pub query_rows: u16,
    /// How many different keys there are; with fewer keys, more operations use the same key.
    #[setting(default = 10_000, range = 1..=KEYS_MAX, label = "Keys")]
    #[serde(default = "WorkloadSection::default_keys")]
    pub keys: u32,
    /// At 0 all keys are equally popular; at 0.99, as in the YCSB benchmark, a few keys get most operations.
    #[setting(default = 0.99, range = 0.0..=2.0, label = "Skew of keys", unit = "Zipf", step = 0.01)]
    #[serde(default = "WorkloadSection::default_zipf_theta")]
    pub zipf_theta: f64,
    /// How much data a write carries: always the same amount, or a random amount between two numbers.
    #[setting(label = "Payload of a write", unit = "bytes")]
    #[serde(default)]
    pub payload_bytes: PayloadBytes,
    /// A client stops waiting after this time, and then does not know whether its operation was done.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Client time-out")]
    #[serde(default = "WorkloadSection::default_timeout_ms")]
    pub timeout_ms: f64,
    /// How many operations one client can wait for at the same time; further operations fail at once.
    #[setting(default = 1_024, range = IN_FLIGHT, label = "Operations under way", unit = "at most")]
    #[serde(default = "WorkloadSection::default_in_flight_max")]
    pub in_flight_max: u32,
    /// Kinds of data, such as photos and accounts; every row belongs to one kind. Wires can name the kinds
    /// that they carry, so that each kind can have its own store.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub data: BTreeMap<String, DataSection>,
    /// Kinds of requests with several steps, such as looking at a seat and booking it. A service runs the
    /// steps. If this is set, `reads` is ignored.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub requests: BTreeMap<String, RequestSection>,
    /// The most rows that a run generates for a table, in place of 20,000. With fewer, the run starts sooner.
    #[setting(range = 1_000..=20_000)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sample_rows: Option<u32>,
    /// This share of the multi-step requests uses the same rows, so these requests conflict (contention).
    #[setting(range = SHARE, label = "Requests for the same rows", step = 0.05)]
    #[serde(default)]
    pub contention: f64,
    /// Groups of users, each with its share of the load, its mix of operations and its region. A `users` part
    /// names its group.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub groups: BTreeMap<String, GroupSection>,
    /// Rows with the same value in one column (the shard key), such as a shop or a day, are stored in the same shard,
    /// or on the same nodes of a ring.
    #[setting(label = "Rows share a shard key")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shard_key: Option<ShardKeySection>,
    /// The load starts low, and rises evenly until it is full.
    #[setting(label = "Load ramps up")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ramp: Option<RampSection>,
    /// The load starts low at night, is full at noon, and falls again.
    #[setting(label = "Load follows a day")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub day: Option<DaySection>,
    /// Each acknowledged write is read again a little later, to measure how soon reads see it.
    #[setting(label = "Reads after writes")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probes: Option<ProbesSection>,
}

impl WorkloadSection {
    /// Returns the names of all kinds of data, or a single empty name if the workload defines none.
    pub fn kinds_of_data(&self) -> impl Iterator<Item = &str> + Clone {
        let only = self.data.is_empty().then_some("");
        self.data.keys().map(String::as_str).chain(only)
    }

    /// Returns each user group's name and settings, with its range of client indices (from 0).
    pub fn clients_of_groups(&self) -> impl Iterator<Item = (&str, &GroupSection, Range<u32>)> {
        let end = |group: u32| self.clients * group / self.groups.len() as u32;
        self.groups
            .iter()
            .zip(0..)
            .map(move |((name, group), place)| (name.as_str(), group, end(place)..end(place + 1)))
    }

    /// Returns the index of the kind of data that a script's key belongs to. The keys `photos` and `photos/7`
    /// belong to `photos`; unmatched keys belong to the first kind.
    pub fn kind_of(&self, key: &Label) -> usize {
        let name = key.to_string();
        self.kinds_of_data().position(|kind| name.split('/').next() == Some(kind)).unwrap_or(0)
    }
}

/// A kind of data in the workload, such as photos or accounts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct DataSection {
    /// This kind's share of all rows, relative to the other kinds of data.
    #[setting(default = 1.0, range = above_zero(1_000.0))]
    pub share: f64,
    /// The size of each row of this kind, instead of `payload_bytes`. An object store has rows of this size
    /// from the start.
    #[setting(range = 0..=16_777_216)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u32>,
    /// The initial value of each row of this kind. Without it, a row exists only once it has been written.
    #[setting(range = between(-1e9, 1e9))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub initial: Option<i32>,
    /// Whether requests only move amounts between rows, as transfers do. The promise total-unchanged adds up all such kinds.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keeps_total: bool,
}

/// A kind of request in the workload, with its steps.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct RequestSection {
    /// This kind's share of all requests, relative to the other kinds of request.
    #[setting(default = 1.0, range = above_zero(1_000.0))]
    #[serde(default = "RequestSection::default_share")]
    pub share: f64,
    /// The steps, in order: `read`, `write`, `write_if_unchanged` or `append`, followed by the kind of data if there
    /// are several, such as `read seats`. A transaction is written like this: `begin`, `read accounts[a] for update`,
    /// `require accounts[a] >= 10`, `subtract 10 from accounts[a]`, `add 10 to accounts[b]`, `commit`. Further steps
    /// are `write stock = stock - 1`, `insert payments[new]`, `delete`, `saga` and `compensate`.
    /// If the stores have tables, the steps can be SQL statements instead, such as `SELECT * FROM seats WHERE id = ?`.
    #[setting(required, range = entries(1, 24, "steps"))]
    pub steps: Vec<String>,
}

/// Probe reads that follow each acknowledged write: the writing client reads the key again, through any
/// endpoint.
///
/// Probes add to the workload's rate, and `staleness` in a report is measured from them. They do not apply to
/// a counting service, which tracks views itself.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ProbesSection {
    /// The delays between a write's acknowledgement and its probe read, in rising order. Writes use the
    /// delays in turn.
    #[setting(
        default = vec![0.0, 1.0, 5.0, 10.0, 50.0], range = (entries(0, 16, "delays"), between(0.0, 60_000.0))
    )]
    pub at_ms: Vec<f64>,
    /// Extra reads after each write, to find out how long you must wait until 99.9 % of reads see the write.
    #[setting(default = 2, range = 0..=16, label = "Searching reads", unit = "per write")]
    pub searching: u32,
}

/// The size of a write's payload, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(untagged)]
pub enum PayloadBytes {
    /// Every payload has this size.
    Constant(u32),
    /// Payload sizes are spread evenly between the two numbers.
    Uniform([u32; 2]),
}

impl Default for PayloadBytes {
    fn default() -> Self {
        PayloadBytes::Constant(200)
    }
}

/// Implemented by hand, because the derive macro cannot describe untagged variants.
impl Settings for PayloadBytes {
    fn check(&self, check: &mut Check) {
        const BYTES: Numbers = between(0.0, 1_048_576.0);
        match self {
            PayloadBytes::Constant(bytes) => bytes.check("", &BYTES, check),
            PayloadBytes::Uniform(range) => {
                for (index, bytes) in range.iter().enumerate() {
                    let before = check.enter_entry(index);
                    bytes.check("", &BYTES, check);
                    check.leave(before);
                }
            }
        }
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Whole)
    }
}

/// One architecture under test.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum ClusterSection {
    /// Query proxies, shard proxies, MySQL primaries and replicas, a configuration service.
    ShardedSql(Box<SqlSection>),
    /// Equal nodes on a token ring, with quorums and gossip.
    GossipRing(Box<RingSection>),
    /// A drawn design of parts and wires.
    Design(Box<DesignSection>),
}

impl ClusterSection {
    pub fn name(&self) -> &str {
        match self {
            ClusterSection::ShardedSql(sql) => &sql.name,
            ClusterSection::GossipRing(ring) => &ring.name,
            ClusterSection::Design(design) => &design.name,
        }
    }

    /// Returns the cluster's kind as scenario files and reports name it.
    pub fn kind(&self) -> &'static str {
        match self {
            ClusterSection::ShardedSql(_) => "sharded_sql",
            ClusterSection::GossipRing(_) => "gossip_ring",
            ClusterSection::Design(_) => "design",
        }
    }
}

/// When an acknowledged write is on disk.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum SyncPolicy {
    /// The acknowledgement waits for the fsync (shared with others: group commit).
    #[setting(choice = "at every write")]
    EveryWrite,
    /// The log is saved to disk at this interval; a crash can lose the writes that were acknowledged since the last time.
    #[setting(default = 1_000.0, range = INTERVAL_MS, choice = "at an interval", label = "Flush interval")]
    EveryMs(f64),
}

/// A machine type of the price sheet, with its capacity.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct MachineSection {
    /// The machine type: an item of the price sheet that is priced by the hour.
    #[setting(default = "EC2 m6i.large")]
    pub machine_type: String,
    /// The number of cores, which is how many jobs the machine works on at once.
    #[setting(default = 2, range = 1..=256)]
    pub cores: u16,
    /// How many jobs may wait for a core; further jobs are refused.
    #[setting(default = 512, range = 1..=1_000_000, label = "Queue", unit = "jobs")]
    pub queue_limit: u32,
    /// How much data the disk can hold; a full disk of a database or a ring refuses writes, and 0 lets the disk grow with
    /// its data. You pay for each gigabyte and month.
    #[setting(default = 0.0, range = 0.0..=1_000_000.0, label = "Storage", unit = "GB")]
    pub storage_gb: f64,
    /// How many times a second the disk can read or save data; more than the disk includes costs extra, and 0 means no
    /// limit. On RDS, more than 3,000 need a volume of 400 GB, which is billed and includes 12,000.
    #[setting(default = 0.0, range = zero_or(100.0, 256_000.0), label = "IOPS", unit = "IOPS")]
    pub provisioned_iops: f64,
    /// How fast the disk reads and writes large files; more than the disk includes costs extra, and 0 means the included
    /// speed.
    #[setting(default = 0.0, range = zero_or(1.0, 10_000.0), label = "Throughput", unit = "MB/s")]
    pub provisioned_mb_per_s: f64,
}

impl MachineSection {
    /// Returns a machine of this type with 100 GB of storage.
    pub(super) fn with_volume(machine_type: &str) -> MachineSection {
        let machine_type = machine_type.to_string();
        MachineSection { machine_type, storage_gb: 100.0, ..MachineSection::default() }
    }
}

/// The latency and parallelism of a disk.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct DiskSection {
    /// How long the disk needs to read data that is not in memory.
    #[setting(default = lognormal(0.5, 0.3), label = "Disk read")]
    pub read: Distribution,
    /// How long the disk needs to save data safely (one fsync); writes that wait at the same time share one fsync.
    #[setting(default = lognormal(0.9, 0.4), label = "Disk fsync")]
    pub fsync: Distribution,
    /// How many reads and saves (fsyncs) the disk does at the same time; further ones wait.
    #[setting(default = 1, range = 1..=64, label = "Disk channels")]
    pub channels: u32,
}

/// Encryption in transit and at rest, and the core time that it takes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct EncryptionSection {
    /// All messages between nodes, and to and from clients, are encrypted, which takes time on a core.
    #[setting(label = "TLS")]
    pub in_transit: bool,
    /// How long one core works to decrypt a message and to encrypt its answer.
    #[setting(default = 0.01, range = CORE_MS, label = "TLS per message", when = "in_transit")]
    pub message_ms: f64,
    /// Extra CPU time for each kilobyte of an encrypted message.
    #[setting(default = 0.002, range = CORE_MS, label = "TLS per kilobyte", when = "in_transit")]
    pub kilobyte_ms: f64,
    /// Data on disk is encrypted, which takes time on a core.
    #[setting(label = "Encryption at rest")]
    pub at_rest: bool,
    /// CPU time to decrypt one page that is read from disk, or to encrypt one write to disk.
    #[setting(default = 0.02, range = CORE_MS, label = "Encryption per page or write", when = "at_rest")]
    pub io_ms: f64,
}

impl EncryptionSection {
    /// Returns the CPU time that encryption costs; zero for each feature that is off.
    pub fn cost(&self) -> Encryption {
        let only_if =
            |on: bool, cost_ms: f64| if on { SimDuration::from_ms_f64(cost_ms) } else { SimDuration::ZERO };
        Encryption {
            per_message: only_if(self.in_transit, self.message_ms),
            per_kilobyte: only_if(self.in_transit, self.kilobyte_ms),
            per_io: only_if(self.at_rest, self.io_ms),
        }
    }
}

/// Limits that a run must keep; exit code 1 of the command line if one is violated.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ChecksSection {
    /// The most acknowledged writes that the run may lose.
    #[setting(range = Numbers::ANY)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_acknowledged_writes_max: Option<u64>,
    /// The most stale reads allowed. A read is stale if it misses a write that was acknowledged before the
    /// read began.
    #[setting(range = Numbers::ANY)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stale_reads_max: Option<u64>,
    /// The highest allowed 99th percentile of latency, for reads and writes alike.
    #[setting(range = above_zero(86_400_000.0))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub latency_ms_p99_max: Option<f64>,
    /// The lowest allowed share of operations that succeed.
    #[setting(range = SHARE)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub success_share_min: Option<f64>,
    /// Promises by name, such as `linearizable` or `back-within:10s`; `faultline break --help` lists them.
    #[setting(range = entries(0, 16, "promises"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub promises: Vec<String>,
}

impl ChecksSection {
    /// Returns the promises that the checks name. Unknown names are skipped; a valid scenario has none.
    pub fn promised(&self) -> impl Iterator<Item = Promise> + '_ {
        self.promises.iter().filter_map(|name| name.parse().ok())
    }
}

pub(super) fn lognormal(median_ms: f64, sigma: f64) -> Distribution {
    Distribution::Lognormal(faultline_engine::distribution::Lognormal { median_ms, sigma })
}
