//! Scenario file sections for a drawn design: parts, and the wires between them.
//!
//! A part has the same fields as the matching section of a built-in cluster. Omitted fields default to the
//! simplest setup ([`drawn_defaults`](super::drawn_defaults)).

use super::limits::*;
use super::schema::{MachineSection, PlacementSection, SyncPolicy, lognormal};
use super::service_schema::{ModelMode, Stored};
use super::sql_schema::{CircuitBreakerSection, RetriesSection};
use super::traffic_schema::{AutoscalingSection, RateLimitSection};
pub use crate::kind::table::PartSection;
use crate::meaning::{Meaning, Operations};
use faultline_engine::Distribution;
pub use faultline_front::settings::{Balancing, Caching, PublishAcks};
use faultline_setting::{Settings, above_zero, between, characters, entries};
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};
use std::collections::BTreeMap;

/// A design: parts, and wires that say who calls whom.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct DesignSection {
    /// The design's name, unique in the scenario.
    #[setting(default = "Mine", range = characters(1, NAME_CHARS_MAX))]
    pub name: String,
    /// The design's parts by key: lower-case letters, digits and hyphens. The nodes of a part are named after
    /// its key.
    pub parts: BTreeMap<String, PartSection>,
    /// The wires that say which part calls which: `["app", "db"]`, or an object with further fields.
    #[setting(range = entries(0, WIRES_MAX, "wires"))]
    pub wires: Vec<WireSection>,
    /// How a counting service stores views, if the design has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counting: Option<CountingSection>,
    /// Assigns parts to regions. The nodes of a part that several regions name are spread over them in turn.
    #[setting(range = entries(0, ZONES_MAX, "regions"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub regions: Vec<FrameSection>,
    /// Puts nodes into given zones. All other nodes are spread over the zones in turn.
    #[setting(range = entries(0, 64, "entries"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub placement: Vec<PlacementSection>,
    /// Nodes get short names, as in a ready-made cluster: `mysql-1-1` instead of `db-mysql-1-1`. Allowed only if no two
    /// nodes then have the same name.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub plain_names: bool,
    /// How the design is drawn on the board; this changes nothing in a run.
    #[serde(skip_serializing_if = "BoardSection::is_empty")]
    pub board: BoardSection,
}

/// The parts of a design that are placed in one region.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct FrameSection {
    /// The region's name. A region that the scenario lacks is added to the scenario.
    #[setting(required, range = characters(1, PART_CHARS_MAX))]
    pub name: String,
    /// The keys of the parts in this region.
    #[setting(required, range = entries(0, PARTS_MAX, "parts"))]
    pub parts: Vec<String>,
}

/// Users who send requests. The workload's clients are divided among all users parts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct UsersSection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// How many of the clients belong to these users, compared with the other groups of users.
    #[setting(default = 1.0, range = above_zero(1_000.0), label = "Their share of the requests")]
    pub share: f64,
    /// The entry of `workload.groups` that these users belong to. If empty, they stand for all groups that no
    /// part names.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// Users switch to another region when their own region has not answered for this long.
    #[setting(default = 5_000.0, range = PAUSE_MS, label = "Switch region after")]
    pub failover_ms: f64,
    /// Users also leave a region that answers health checks with errors (HTTP check); otherwise they leave only a
    /// region that does not answer (TCP check).
    #[setting(default = true, label = "Leave a region that answers with errors")]
    pub failover_on_errors: bool,
}

/// A load balancer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BalancerSection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// How many load balancers there are; users go to any of them.
    #[setting(default = 1, range = 1..=16, label = "Load balancers")]
    pub nodes: u32,
    /// The next request goes to each node in turn (round robin), or to the node with the fewest open requests.
    #[setting(default = Balancing::InTurn, label = "Requests go to")]
    pub balancing: Balancing,
    /// The load balancer regularly asks each node behind it whether that node is alive.
    #[setting(label = "Health checks")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health_check: Option<BalancerCheckSection>,
    /// The load balancer stops waiting for an answer after this time.
    #[setting(default = 30_000.0, range = TIMEOUT_MS, label = "Time-out", system("nginx", 60_000))]
    pub timeout_ms: f64,
    /// After this many failed connections and time-outs, a node gets no requests for a while; with 0, failures are not
    /// counted.
    #[setting(default = 1, range = 0..=100, label = "Failures until avoided", system("nginx", 1))]
    pub max_fails: u32,
    /// How long a node that failed gets no requests, and how long its failures are remembered.
    #[setting(default = 10_000.0, range = TIMEOUT_MS, label = "Avoided for", when = "max_fails", system("nginx", 10_000))]
    pub fail_timeout_ms: f64,
    /// A request goes on to the next node if its connection was refused, or if it is a read that timed out, as in nginx.
    #[setting(default = true, label = "Failed requests go on to the next")]
    pub next_if_failed: bool,
    /// If failed requests do not go on to the next node, a refused connection is tried again this many times, one second
    /// apart, as in HAProxy.
    #[setting(default = 3, range = 0..=100, label = "Connection retries", system("HAProxy", 3))]
    pub connect_retries: u32,
    /// A refused connection is tried again at once, at another node (HAProxy calls this redispatch).
    #[setting(label = "Retries go to another", when = "connect_retries")]
    pub redispatch: bool,
    /// Limits the request rate of each client; requests above the limit are rejected.
    #[setting(label = "Rate limit")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_limit: Option<RateLimitSection>,
    /// After a crash, a kill or a restart, a load balancer needs this long until it takes connections.
    #[setting(default = 100.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each load balancer runs on; a larger machine costs more.
    #[setting(
        label = "Machine of load balancers", choices(super::choices::ec2_machines()), named = "{} of load balancers",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// CPU time for one request.
    #[setting(default = lognormal(0.02, 0.3), label = "Core time per request")]
    pub service: Distribution,
    /// If there are several load balancers and one falls silent, another one takes over its address, as with
    /// keepalived (VRRP). The value is how long the silence must last.
    #[setting(
        range = TAKEOVER_MS, label = "Address takeover", on = 3_000,
        amount("Take over after", "How long a load balancer must be silent until another one takes over its address.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failover_ms: Option<f64>,
}

/// The health checks by which a load balancer finds out which nodes are alive.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BalancerCheckSection {
    /// Time from one check of a node to its next check.
    #[setting(default = 2_000.0, range = INTERVAL_MS, label = "Health check interval", system("HAProxy", 2_000))]
    pub interval_ms: f64,
    /// A node gets no more requests after it has missed this many checks in a row.
    #[setting(default = 3, range = 1..=100, label = "Misses until out", unit = "in a row", system("HAProxy", 3))]
    pub fall: u32,
    /// A node gets requests again after it has answered this many checks in a row.
    #[setting(default = 2, range = 1..=100, label = "Answers until back", unit = "in a row", system("HAProxy", 2))]
    pub rise: u32,
    /// A check sends a real request that the process must answer (HAProxy calls this httpchk). A check that only connects
    /// misses a frozen process.
    #[setting(label = "Checks ask the process")]
    pub http: bool,
}

/// A stateless application service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct AppSection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// How many equal processes the service has, each on its own machine.
    #[setting(default = 1, range = SERVICE_NODES, label = "Processes")]
    pub nodes: u32,
    /// How many requests one process can work on at the same time (its number of threads).
    #[setting(default = 200, range = IN_FLIGHT, label = "Requests at once", system("Tomcat 11", 200))]
    pub in_flight_max: u32,
    /// How many requests may wait for a free thread; further requests are refused. With 0 the service sheds load at once.
    #[setting(default = 0, range = 0..=1_000_000, label = "Requests that wait", system("Tomcat 11", 8_092))]
    pub queue_max: u32,
    /// How many connections one process has to each server of a database.
    #[setting(default = 10, range = 1..=10_000, label = "Connection pool", system("HikariCP 6", 10))]
    pub pool_size: u32,
    /// A request fails if it waits longer than this for a connection.
    #[setting(default = 30_000.0, range = TIMEOUT_MS, label = "Wait for a connection", system("HikariCP 6", 30_000))]
    pub pool_timeout_ms: f64,
    /// When the service calls another part, it stops waiting for the answer after this time.
    #[setting(default = 5_000.0, range = TIMEOUT_MS, label = "Time-out of a call")]
    pub timeout_ms: f64,
    /// After this time the service stops waiting for the cache, and asks the store.
    #[setting(default = 50.0, range = TIMEOUT_MS, label = "Time-out of a cache")]
    pub cache_timeout_ms: f64,
    /// After a deadlock or a serialization failure, the service begins a transaction again, at most this many times.
    #[setting(default = 3, range = 0..=20, label = "Retries of a transaction")]
    pub transaction_retries: u32,
    /// The service retries a failed call, and waits longer before each retry. Without this setting, there are no
    /// retries.
    #[setting(label = "Retries")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retries: Option<RetriesSection>,
    /// After several failures in a row, the circuit breaker opens: for a while, calls to that store or service fail at
    /// once; a cache has its own time-out.
    #[setting(label = "Circuit breaker")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub circuit_breaker: Option<CircuitBreakerSection>,
    /// When a write to an event log counts as done (in Kafka, this setting is called acks).
    #[setting(default = PublishAcks::All, label = "A log's acknowledgement")]
    pub acks: PublishAcks,
    /// The service calls the services that it consults, and the parts that it notifies of a write, in parallel instead
    /// of one after the other.
    #[setting(label = "Call others at once")]
    pub calls_at_once: bool,
    /// Limits the request rate of each client; requests above the limit are rejected.
    #[setting(label = "Rate limit")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_limit: Option<RateLimitSection>,
    /// A busy service refuses the requests that matter least: those of users with low priority, or else reads.
    #[setting(
        range = above_zero(1.0), label = "Shed by priority", on = 0.7, step = 0.05,
        amount("Shed from", "The service starts to shed load when this share of its capacity for requests is in use.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shed_above: Option<f64>,
    /// More processes are started when the load rises, and stopped when it falls; this needs a load balancer in front.
    #[setting(label = "Autoscaling")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub autoscaling: Option<AutoscalingSection>,
    /// If workers aggregate events, a read returns the sum over this many of the latest time windows.
    #[setting(default = 12, range = 1..=1_000, label = "A count covers", unit = "windows")]
    pub range_windows: u32,
    /// If workers aggregate the events of a log, the events of a very popular (hot) row are spread over this many
    /// partitions; 1 means no spreading.
    #[setting(default = 1, range = 1..=64, label = "Sub-counts of hot rows")]
    pub sub_counts: u32,
    /// A row is hot if it has more than this share of the events that one process publishes.
    #[setting(default = 0.05, range = above_zero(1.0), label = "Hot from", unit = "of the events")]
    pub hot_share: f64,
    /// After a crash, a kill or a restart, a process needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each process runs on; a larger machine costs more.
    #[setting(
        label = "Machine of the service", choices(super::choices::ec2_machines()), named = "{} of the service",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// CPU time for one request, without the time for calls to other parts.
    #[setting(default = lognormal(0.5, 0.4), label = "Core time per request")]
    pub service: Distribution,
}

/// A cache that services look rows up in.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CachePartSection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// How many nodes the cache has; each holds a part of the keys, chosen by consistent hashing.
    #[setting(default = 1, range = 1..=64, label = "Cache nodes")]
    pub nodes: u32,
    /// How many rows one node can keep; when it is full, the rows that were unused for the longest time are removed (LRU).
    #[setting(default = 100_000, range = 1..=1_000_000, label = "Size", unit = "rows a node")]
    pub entries: u32,
    /// How long the cache keeps a row; with 0, the row stays until its space is needed.
    #[setting(default = 60_000.0, range = SPAN_MS, label = "Time to live")]
    pub ttl_ms: f64,
    /// If the cache takes writes and stores them later (write-behind), a row waits this long until it is written to the
    /// store.
    #[setting(default = 5_000.0, range = SPAN_MS, label = "Write to the store after", system("Apache Ignite", 5_000))]
    pub write_delay_ms: f64,
    /// With write-behind, one cache node writes at most this many rows to the store at once.
    #[setting(default = 512, range = 1..=10_000, label = "Write at once", unit = "rows", system("Apache Ignite", 512))]
    pub write_batch: u32,
    /// With write-behind, this many rows may wait for the store; further writes wait until there is room again.
    #[setting(
        default = 15_360, range = 1..=1_000_000, label = "Rows that may wait", unit = "rows a node",
        system("Apache Ignite", 15_360)
    )]
    pub write_rows_max: u32,
    /// With write-behind, the cache waits this long after a failed write to the store before it tries again.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Write again after", system("Hazelcast", 1_000))]
    pub write_retry_ms: f64,
    /// If the cache is used as the database, it can write every change to a file, and read that file after a restart.
    #[setting(label = "Append-only file", choices(super::choices::cache_syncs()))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub persistence: Option<SyncPolicy>,
    /// If the cache is used as the database, each node has a replica that takes over when the node fails.
    #[setting(label = "Replica")]
    pub replica: bool,
    /// A primary counts as down when it has not answered for this long; if it returns sooner, it stays the primary.
    #[setting(default = 3_000.0, range = between(500.0, 600_000.0), label = "Counts as down after", when = "replica", system("Redis Sentinel", 30_000))]
    pub failover_ms: f64,
    /// Once a primary counts as down, it takes this long to agree on the failover and to promote the replica.
    #[setting(default = 1_200.0, range = PAUSE_MS, label = "Time to promote", when = "replica", system("Redis Sentinel", 1_200))]
    pub promotion_ms: f64,
    /// If the cache is used as the database, a row expires some time after its last write.
    #[setting(
        range = TIMEOUT_MS, label = "Rows expire", on = 10_000,
        amount("Expire after", "The time from the last write of a row until it is removed.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expire_ms: Option<f64>,
    /// After a crash, a kill or a restart, a node needs this long until it takes connections.
    #[setting(default = 100.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each node runs on; a larger machine costs more.
    #[setting(
        label = "Machine of the cache", choices(super::choices::ec2_machines()), named = "{} of the cache",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// CPU time for one request.
    #[setting(default = lognormal(0.01, 0.3), label = "Core time per request")]
    pub service: Distribution,
}

/// How the workers of a counting service store the views that they count.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CountingSection {
    /// The database keeps a row for each view, or only counts for each video and time window; with counts, the object store
    /// can keep the single views too.
    #[setting(default = Stored::Aggregates, label = "What is stored")]
    pub store: Stored,
    /// Normalized data stores each name once, so a page needs a join; denormalized data repeats in each row everything that
    /// a page needs.
    #[setting(default = ModelMode::Denormalized, label = "Data model")]
    pub model: ModelMode,
    /// One in this many views is tracked, to measure how soon reads show it; 0 turns tracking off.
    #[setting(default = 100, range = 0..=1_000_000, label = "Views followed", unit = "views apart")]
    pub follow_every: u32,
}

/// A wire: who calls whom. A file may write it as a pair: `["app", "db"]`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Settings)]
#[serde(deny_unknown_fields)]
pub struct WireSection {
    /// The key of the calling part.
    #[setting(required)]
    pub from: String,
    /// The key of the called part.
    #[setting(required)]
    pub to: String,
    /// The caching strategy, for a wire to a cache.
    #[serde(default)]
    pub cache: Option<Caching>,
    /// The kinds of data (`workload.data`) that the wire carries. If empty, it carries all kinds that no
    /// other wire of its caller names.
    #[serde(default)]
    pub data: Vec<String>,
    /// The wire's meaning, if that is not the usual one between its two parts.
    #[serde(default, rename = "as")]
    pub meaning: Option<Meaning>,
    /// For a wire from workers to a store: how many derived rows are written for each event.
    #[setting(range = 1..=FAN_OUT_MAX)]
    #[serde(default)]
    pub fan_out: Option<u32>,
    /// The kind of data that the workers' derived rows belong to. Without it, no user reads those rows. If no
    /// wire names kinds of data, the key of the called store stands for the rows that users read there.
    #[serde(default)]
    pub into: Option<String>,
    /// Whether the wire applies to reads, writes or both. The default depends on the wire's meaning.
    #[serde(default)]
    pub on: Option<Operations>,
    /// The share of the requests or events that takes this wire.
    #[setting(range = above_zero(1.0))]
    #[serde(default)]
    pub share: Option<f64>,
}

/// Serializes a wire as a pair `[from, to]` if it has no other field, and otherwise as an object.
impl Serialize for WireSection {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let stated = [
            self.cache.is_some(),
            !self.data.is_empty(),
            self.meaning.is_some(),
            self.fan_out.is_some(),
            self.into.is_some(),
            self.on.is_some(),
            self.share.is_some(),
        ];
        let further = stated.into_iter().filter(|is_stated| *is_stated).count();
        if further == 0 {
            return [&self.from, &self.to].serialize(serializer);
        }
        let mut wire = serializer.serialize_struct("WireSection", 2 + further)?;
        wire.serialize_field("from", &self.from)?;
        wire.serialize_field("to", &self.to)?;
        if let Some(cache) = self.cache {
            wire.serialize_field("cache", &cache)?;
        }
        if !self.data.is_empty() {
            wire.serialize_field("data", &self.data)?;
        }
        if let Some(meaning) = self.meaning {
            wire.serialize_field("as", &meaning)?;
        }
        if let Some(rows) = self.fan_out {
            wire.serialize_field("fan_out", &rows)?;
        }
        if let Some(data) = &self.into {
            wire.serialize_field("into", data)?;
        }
        if let Some(operations) = self.on {
            wire.serialize_field("on", &operations)?;
        }
        if let Some(share) = self.share {
            wire.serialize_field("share", &share)?;
        }
        wire.end()
    }
}

#[cfg(not(target_arch = "wasm32"))]
impl schemars::JsonSchema for WireSection {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "WireSection".into()
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let caching = generator.subschema_for::<Option<Caching>>();
        let meaning = generator.subschema_for::<Option<Meaning>>();
        let operations = generator.subschema_for::<Option<Operations>>();
        schemars::json_schema!({
            "description": "Who calls whom: a pair of parts, or an object where more is to be said.",
            "anyOf": [
                {"type": "array", "items": {"type": "string"}, "minItems": 2, "maxItems": 2},
                {
                    "type": "object",
                    "properties": {
                        "from": {"type": "string"}, "to": {"type": "string"}, "cache": caching,
                        "data": {"type": "array", "items": {"type": "string"}, "maxItems": DATA_MAX},
                        "as": meaning, "fan_out": {"type": "integer"}, "into": {"type": "string"},
                        "on": operations, "share": {"type": "number", "exclusiveMinimum": 0, "maximum": 1}
                    },
                    "required": ["from", "to"],
                    "additionalProperties": false
                }
            ]
        })
    }
}

/// How a design is drawn on the board: positions, expanded parts, notes and node titles.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BoardSection {
    /// The centre of each part, measured from the top left of a board 884 wide and 520 high. Parts without an
    /// entry are laid out automatically.
    pub places: BTreeMap<String, BoardPosition>,
    /// The keys of the parts that are expanded to show their nodes.
    #[setting(range = entries(0, PARTS_MAX, "parts"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub open: Vec<String>,
    /// Text notes on the board.
    #[setting(range = entries(0, NOTES_MAX, "notes"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<NoteSection>,
    /// Display names of single nodes. All other nodes are named after their part: `Posts, server 2`.
    #[setting(range = entries(0, NOTES_MAX, "names"))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<NodeNameSection>,
}

/// The display name of one node on the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct NodeNameSection {
    /// The node, as faults name it: `db-mysql-1-2`. An entry for a node that the design lacks does nothing.
    #[setting(required, range = characters(1, SENTENCE_CHARS_MAX))]
    pub node: String,
    /// The name that the page shows for the node.
    #[setting(required, range = characters(1, NODE_TITLE_CHARS_MAX))]
    pub name: String,
}

/// The longest display name that fits below a node, in characters.
const NODE_TITLE_CHARS_MAX: usize = 24;

impl BoardSection {
    pub fn is_empty(&self) -> bool {
        self.places.is_empty() && self.open.is_empty() && self.notes.is_empty() && self.names.is_empty()
    }
}

/// A position on the board: x and y from the top left corner.
pub type BoardPosition = [f64; 2];

/// A short text note on the board.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct NoteSection {
    /// The position at which the note's text begins.
    #[setting(required)]
    pub at: BoardPosition,
    /// The note's text.
    #[setting(required, range = characters(1, SENTENCE_CHARS_MAX))]
    pub text: String,
}
