//! The part of the scenario file about the counting service in front of a database.

use super::limits::*;
use super::schema::{DiskSection, MachineSection, SyncPolicy, lognormal};
use super::sql_schema::SqlSection;
use faultline_engine::Distribution;
pub use faultline_event_log::settings::Acks;
pub use faultline_service::settings::{Delivery, Stored};
use faultline_setting::{Settings, above_zero};
use serde::{Deserialize, Serialize};

/// Collectors, event log, processing service and read service, in front of a database: the workload's keys are
/// videos, its writes are views of them, its reads go to the read service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ServiceSection {
    /// Each view is a row, or counts by video and window, or counts with each view in the object store.
    #[setting(default = Stored::Aggregates, label = "What is stored")]
    pub store: Stored,
    /// Names stand once and pages are joined, or every row has what a page needs.
    #[setting(default = ModelMode::Denormalized, label = "Data model")]
    pub model: ModelMode,
    /// A sharded SQL cluster of its own for titles and names, beside a ring for the counts.
    #[setting(label = "Titles in a SQL cluster of their own", apart, without = &["service"])]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Box<SqlSection>>,
    /// What viewers report their views to.
    pub collectors: CollectorsSection,
    /// Where views are kept until they are counted.
    pub log: LogSection,
    /// The processing service.
    pub workers: WorkersSection,
    /// The read service.
    pub readers: ReadersSection,
    /// Checkpoints, and raw views where both are stored.
    pub object_store: ObjectStoreSection,
    /// Every so many views of a viewer is followed to where it can be read; 0 is none.
    #[setting(default = 100, range = 0..=1_000_000, label = "Views followed", unit = "views apart")]
    pub follow_every: u32,
}

/// How titles and names are stored.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ModelMode {
    /// Once: a page is joined, and the most watched videos are added up, when they are read. SQL only.
    #[setting(choice = "normalized")]
    Normalized,
    /// By query: each video's row has its channel's name, and the most watched videos have rows of their own.
    #[setting(choice = "denormalized by query")]
    Denormalized,
}

/// What viewers report their views to: producers of the log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CollectorsSection {
    /// What it is called in texts.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Collectors, which viewers report their views to: producers of the log.
    #[setting(default = 2, range = SERVICE_NODES, label = "Collectors")]
    pub nodes: u32,
    /// When a view counts as taken (Kafka's `acks`).
    #[setting(default = Acks::All, label = "Acknowledgement")]
    pub acks: Acks,
    /// Brokers recognise a batch that is sent again.
    #[setting(default = true, label = "Idempotent producer")]
    pub idempotent: bool,
    /// Views in a batch at most.
    #[setting(default = 500, range = 1..=100_000, label = "Batch", unit = "views")]
    pub batch_views: u32,
    /// A batch that is not full waits so long.
    #[setting(default = 5.0, range = PAUSE_MS, label = "Linger")]
    pub linger_ms: f64,
    /// An answer of a broker is waited for so long, then the batch is sent again.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Request time-out")]
    pub request_timeout_ms: f64,
    /// After this a batch is given up.
    #[setting(default = 30_000.0, range = TIMEOUT_MS, label = "Delivery time-out")]
    pub delivery_timeout_ms: f64,
    /// Views that one collector holds at most; the next is turned away.
    #[setting(default = 100_000, range = HELD, label = "Buffer", unit = "views")]
    pub buffer_views: u32,
    /// Partitions that a hot video is spread over; 1 spreads none.
    #[setting(default = 1, range = 1..=64, label = "Sub-counts of hot videos")]
    pub sub_counts: u32,
    /// A video is hot if it has more than this share of a collector's views.
    #[setting(default = 0.05, range = above_zero(1.0), label = "Hot from", unit = "of the views")]
    pub hot_share: f64,
    /// After a crash, a kill or a restart, a collector needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// What each collector runs on; a larger machine costs more.
    #[setting(
        label = "Machine of collectors", choices(super::offered::ec2_machines()), named = "{} of collectors",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// How long one core of a collector works on one view.
    #[setting(default = lognormal(0.02, 0.3), label = "Core time per view")]
    pub service: Distribution,
}

/// The event log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct LogSection {
    /// What it is called in texts.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Nodes that keep the log.
    #[setting(default = 3, range = 1..=32, label = "Brokers")]
    pub brokers: u32,
    /// All events about one thing, such as a video, are in one partition, and one worker has it.
    #[setting(default = 8, range = 1..=256, label = "Partitions")]
    pub partitions: u32,
    /// Brokers that have each partition.
    #[setting(default = 3, range = 1..=7, label = "Copies")]
    pub replication: u32,
    /// A write waits for all copies that keep up, as in Kafka, and not for a majority, as in Redpanda.
    #[setting(label = "In-sync replicas (Kafka)")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_sync: Option<InSyncSection>,
    /// When a batch is on disk: before it counts as written, or later.
    #[setting(default = SyncPolicy::EveryWrite, label = "Fsync", choices(super::offered::log_syncs()))]
    pub sync: SyncPolicy,
    /// What is older is dropped, read or not.
    #[setting(default = 3_600_000.0, range = TIMEOUT_MS, label = "Retention")]
    pub retention_ms: f64,
    /// What is more than so many events of a partition is dropped.
    #[setting(default = 2_000_000, range = 1..=100_000_000, label = "Retention by size", unit = "views")]
    pub retention_views: u64,
    /// A follower that hears nothing from its leader stands for election after this to twice this.
    #[setting(default = 600.0, range = INTERVAL_MS, label = "Election time-out", system("Redpanda", 1_500))]
    pub election_timeout_ms: f64,
    /// How often a leader says that it is there.
    #[setting(default = 200.0, range = INTERVAL_MS, label = "Leader's heartbeat")]
    pub heartbeat_ms: f64,
    /// A fetch that finds nothing waits so long.
    #[setting(default = 200.0, range = INTERVAL_MS, label = "Fetch wait")]
    pub fetch_wait_ms: f64,
    /// How often a worker says that it is there.
    #[setting(default = 500.0, range = INTERVAL_MS, label = "Worker's heartbeat")]
    pub member_heartbeat_ms: f64,
    /// A worker that has not been heard of for so long loses its partitions.
    #[setting(
        default = 3_000.0, range = INTERVAL_MS, label = "Session time-out",
        system("Kafka", 45_000)
    )]
    pub session_timeout_ms: f64,
    /// All workers stop whenever one comes or goes, as Kafka's consumers do by default.
    #[setting(label = "Rebalances stop the world")]
    pub stop_the_world: bool,
    /// A worker that takes too long for one fetch loses its partitions, and another one does the same events again.
    #[setting(
        range = INTERVAL_MS, label = "Slow workers are evicted", on = 3_000, system("Kafka", 300_000),
        amount("Evicted after", "The longest time for the events of one fetch, max.poll.interval.ms.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub poll_interval_ms: Option<f64>,
    /// After a crash, a kill or a restart, a broker needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// What each broker runs on; a larger machine costs more.
    #[setting(
        label = "Machine of brokers", choices(super::offered::ec2_machines()), named = "{} of brokers",
        without = &["provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// Every broker's disk.
    #[setting(default = DiskSection { channels: 4, ..DiskSection::default() })]
    pub disk: DiskSection,
    /// How long one core of a broker works on one batch.
    #[setting(default = lognormal(0.03, 0.3), label = "Core time per batch")]
    pub batch_service: Distribution,
    /// Core time for each event of a batch.
    #[setting(default = 0.000_5, range = CORE_MS, label = "Core time per view")]
    pub view_service_ms: f64,
}

/// Kafka's replication.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct InSyncSection {
    /// With fewer copies in sync than this, min.insync.replicas, a partition refuses writes that ask for all copies.
    #[setting(default = 1, range = 1..=7, label = "In sync at least", unit = "copies", system("Kafka", 1))]
    pub min_replicas: u32,
    /// If no copy that is in sync is alive, another one leads, and the writes that it lacks are lost.
    #[setting(label = "Unclean elections")]
    pub unclean_election: bool,
    /// A copy that is behind for longer is no longer in sync, and writes stop waiting for it.
    #[setting(default = 3_000.0, range = LEASE_MS, label = "Lag at most", system("Kafka", 30_000))]
    pub lag_ms_max: f64,
    /// A broker that is silent for longer is taken for dead.
    #[setting(default = 900.0, range = LEASE_MS, label = "Broker's session", system("Kafka", 9_000))]
    pub broker_session_ms: f64,
}

/// When workers work.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum TriggerMode {
    /// All the time.
    Stream,
    /// In jobs, so many milliseconds apart; between them workers are switched off and cost nothing.
    #[setting(default = 30_000.0, range = WINDOW_MS)]
    EveryMs(f64),
}

/// The processing service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct WorkersSection {
    /// What it is called in texts.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Workers that share the partitions of the log.
    #[setting(default = 4, range = SERVICE_NODES, label = "Workers")]
    pub nodes: u32,
    /// Workers that stand by, switched off until they are added while it runs: the fault Scale workers.
    #[setting(default = 0, range = 0..=64, label = "Workers that stand by")]
    pub spares: u32,
    /// What a crash may cost: what was under way, that something is done twice, or nothing.
    #[setting(default = Delivery::EffectivelyOnce, label = "Delivery")]
    pub delivery: Delivery,
    /// When workers work: all the time, or in jobs, between which they are switched off.
    #[setting(default = TriggerMode::Stream, label = "When they work", choices(super::offered::triggers()))]
    pub trigger: TriggerMode,
    /// Length of a window: views are counted by video and window.
    #[setting(default = 5_000.0, range = WINDOW_MS, label = "Window")]
    pub window_ms: f64,
    /// Windows stay open so long after they have ended. What comes later is a dead letter, if counting is
    /// effectively once.
    #[setting(default = 60_000.0, range = SPAN_MS, label = "Lateness")]
    pub lateness_ms: f64,
    /// Counts are gathered in memory; otherwise every view is a write.
    #[setting(default = true, label = "Count in memory")]
    pub aggregate: bool,
    /// How often what was counted is written.
    #[setting(default = 1_000.0, range = INTERVAL_MS, label = "Flush")]
    pub flush_ms: f64,
    /// How often offsets and state are put aside.
    #[setting(default = 2_000.0, range = INTERVAL_MS, label = "Checkpoint")]
    pub checkpoint_ms: f64,
    /// Windows go from the database to the object store once they are closed, but for the latest ones. So
    /// many stay.
    #[setting(range = 1..=1_000, label = "Cold storage", on = 4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hot_windows: Option<u32>,
    /// Events that one fetch takes at most.
    #[setting(default = 2_000, range = 1..=100_000, label = "Fetch", unit = "views")]
    pub fetch_views: u32,
    /// Views by which duplicates are recognised, for each partition; 0: they are counted.
    #[setting(default = 0, range = 0..=10_000_000, label = "De-duplication", unit = "views")]
    pub deduplicate_views: u32,
    /// Each view's video is looked up in the database.
    #[setting(label = "Look videos up")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enrichment: Option<EnrichmentSection>,
    /// Rows that wait in memory to be written.
    #[setting(default = 10_000, range = HELD, label = "Buffer", unit = "rows")]
    pub buffer_rows: u32,
    /// Rows that wait on disk when memory is full; then nothing more is fetched.
    #[setting(default = 100_000, range = 0..=10_000_000, label = "Spill", unit = "rows")]
    pub spill_rows: u32,
    /// Writes that one worker has under way at most.
    #[setting(default = 32, range = IN_FLIGHT, label = "Writes at once")]
    pub writes_in_flight: u32,
    /// A write without an answer is given up after this.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Write time-out")]
    pub write_timeout_ms: f64,
    /// First wait when the database does not answer; doubled each time, with jitter.
    #[setting(default = 50.0, range = TIMEOUT_MS, label = "First wait")]
    pub backoff_ms: f64,
    /// Longest wait when the database does not answer.
    #[setting(default = 5_000.0, range = TIMEOUT_MS, label = "Longest wait")]
    pub backoff_ms_max: f64,
    /// After so many attempts to write an event, it is skipped and lost; 0: a worker never gives up.
    #[setting(default = 0, range = 0..=100, label = "Attempts until skipped", system("Spring Kafka", 10))]
    pub attempts: u32,
    /// One thread does the events of all partitions of a worker, as Spring Kafka's default.
    #[setting(label = "One thread for all partitions")]
    pub one_thread: bool,
    /// Malformed views go to a queue of their own; otherwise they block their partition.
    #[setting(default = true, label = "Dead-letter queue")]
    pub dead_letters: bool,
    /// After a crash, a kill or a restart, a worker needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// What each worker runs on; a larger machine costs more.
    #[setting(
        label = "Machine of workers", choices(super::offered::ec2_machines()), named = "{} of workers",
        without = &["provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// Every worker's disk.
    pub disk: DiskSection,
    /// How long one core of a worker works on one event.
    #[setting(default = lognormal(0.04, 0.3), label = "Core time per view")]
    pub service: Distribution,
}

/// Each view's video is looked up in the database.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct EnrichmentSection {
    /// Videos that a worker remembers; 0 looks every view up.
    #[setting(default = 10_000, range = CACHE_ENTRIES, label = "Look-ups remembered", unit = "videos")]
    pub cache_entries: u32,
}

/// The read service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ReadersSection {
    /// What it is called in texts.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Readers that answer what viewers ask.
    #[setting(default = 2, range = SERVICE_NODES, label = "Readers")]
    pub nodes: u32,
    /// Answers that one remembers at most; 0 is no cache.
    #[setting(default = 1_000, range = CACHE_ENTRIES, label = "Cache", unit = "answers")]
    pub cache_entries: u32,
    /// How long an answer is remembered.
    #[setting(default = 1_000.0, range = SPAN_MS, label = "Cache for")]
    pub cache_ttl_ms: f64,
    /// Latest windows that a count and a top go over.
    #[setting(default = 12, range = 1..=1_000, label = "Range", unit = "windows")]
    pub range_windows: u32,
    /// Videos that a top asks for.
    #[setting(default = 10, range = 1..=100, label = "Top", unit = "videos")]
    pub top_videos: u32,
    /// A reader passes over fields of rows that it does not know; otherwise it fails.
    #[setting(default = true, label = "Tolerant readers")]
    pub tolerant: bool,
    /// A reader no longer waits for the database after this.
    #[setting(default = 800.0, range = TIMEOUT_MS, label = "Time-out")]
    pub timeout_ms: f64,
    /// After a crash, a kill or a restart, a reader needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// What each reader runs on; a larger machine costs more.
    #[setting(
        label = "Machine of readers", choices(super::offered::ec2_machines()), named = "{} of readers",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// How long one core of a reader works on one question.
    #[setting(default = lognormal(0.04, 0.3), label = "Core time per question")]
    pub service: Distribution,
}

/// The object store.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ObjectStoreSection {
    /// What it is called in texts.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Time to the first byte of a request.
    #[setting(default = lognormal(30.0, 0.4), label = "First byte")]
    pub first_byte: Distribution,
    /// Bandwidth of one request.
    #[setting(default = 80.0, range = DISK_MB_PER_S, label = "Bandwidth", unit = "MB/s")]
    pub mb_per_s: f64,
}
