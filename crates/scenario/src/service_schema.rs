//! Scenario file sections for the counting service in front of a database.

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
    /// The database keeps a row for each view, or only counts for each video and time window; with counts, the object store
    /// can keep the single views too.
    #[setting(default = Stored::Aggregates, label = "What is stored")]
    pub store: Stored,
    /// Normalized data stores each name once, so a page needs a join; denormalized data repeats in each row everything that
    /// a page needs.
    #[setting(default = ModelMode::Denormalized, label = "Data model")]
    pub model: ModelMode,
    /// Titles and names are kept in a separate sharded SQL cluster, and the counts are kept in the ring.
    #[setting(label = "Titles in a SQL cluster of their own", apart, without = &["service"])]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Box<SqlSection>>,
    /// The collectors, which receive the views that viewers report.
    pub collectors: CollectorsSection,
    /// The event log, which keeps views until they are counted.
    pub log: LogSection,
    /// The workers, which count the views (the processing service).
    pub workers: WorkersSection,
    /// The readers, which answer queries about counts (the read service).
    pub readers: ReadersSection,
    /// The object store, which keeps checkpoints, and also the raw views if both views and counts are stored.
    pub object_store: ObjectStoreSection,
    /// One in this many views is tracked, to measure how soon reads show it; 0 turns tracking off.
    #[setting(default = 100, range = 0..=1_000_000, label = "Views followed", unit = "views apart")]
    pub follow_every: u32,
}

/// How video titles and channel names are stored.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ModelMode {
    /// Each name is stored once. Reads join a page together, and add up the most watched videos. SQL only.
    #[setting(choice = "normalized")]
    Normalized,
    /// Data is stored by query: each video's row has its channel's name, and the most watched videos have
    /// rows of their own.
    #[setting(choice = "denormalized by query")]
    Denormalized,
}

/// Collectors, which receive the views that viewers report and write them to the event log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CollectorsSection {
    /// The part's display name.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Collectors take the views from viewers, and write them to the event log (they are its producers).
    #[setting(default = 2, range = SERVICE_NODES, label = "Collectors")]
    pub nodes: u32,
    /// When a view counts as stored in the log (in Kafka, this setting is called acks).
    #[setting(default = Acks::All, label = "Acknowledgement")]
    pub acks: Acks,
    /// Brokers recognise a batch that is sent again, and store it only once.
    #[setting(default = true, label = "Idempotent producer")]
    pub idempotent: bool,
    /// The most views that are sent to the log together, as one batch.
    #[setting(default = 500, range = 1..=100_000, label = "Batch", unit = "views")]
    pub batch_views: u32,
    /// How long a batch that is not full waits for more views.
    #[setting(default = 5.0, range = PAUSE_MS, label = "Linger")]
    pub linger_ms: f64,
    /// A batch is sent again if the broker has not answered after this time.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Request time-out")]
    pub request_timeout_ms: f64,
    /// A collector stops trying to deliver a batch after this time.
    #[setting(default = 30_000.0, range = TIMEOUT_MS, label = "Delivery time-out")]
    pub delivery_timeout_ms: f64,
    /// How many views one collector can hold; further views are refused.
    #[setting(default = 100_000, range = HELD, label = "Buffer", unit = "views")]
    pub buffer_views: u32,
    /// The views of a very popular (hot) video are spread over this many partitions; 1 means no spreading.
    #[setting(default = 1, range = 1..=64, label = "Sub-counts of hot videos")]
    pub sub_counts: u32,
    /// A video is hot if it has more than this share of a collector's views.
    #[setting(default = 0.05, range = above_zero(1.0), label = "Hot from", unit = "of the views")]
    pub hot_share: f64,
    /// After a crash, a kill or a restart, a collector needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each collector runs on; a larger machine costs more.
    #[setting(
        label = "Machine of collectors", choices(super::choices::ec2_machines()), named = "{} of collectors",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// How long one core of a collector works on one view.
    #[setting(default = lognormal(0.02, 0.3), label = "Core time per view")]
    pub service: Distribution,
}

/// A partitioned, replicated event log, such as Kafka.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct LogSection {
    /// The part's display name.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Brokers are the nodes that store the event log.
    #[setting(default = 3, range = 1..=32, label = "Brokers")]
    pub brokers: u32,
    /// How many parts the log has; all events about one thing, such as a video, go to the same partition, and one worker
    /// reads that partition.
    #[setting(default = 8, range = 1..=256, label = "Partitions")]
    pub partitions: u32,
    /// How many brokers have a replica of each partition.
    #[setting(default = 3, range = 1..=7, label = "Replicas")]
    pub replication: u32,
    /// A write waits for all replicas that are up to date (in sync), as in Kafka; without this, it waits for a majority, as
    /// in Redpanda.
    #[setting(label = "In-sync replicas (Kafka)")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_sync: Option<InSyncSection>,
    /// When a batch is saved to disk: before it counts as written, or later.
    #[setting(default = SyncPolicy::EveryWrite, label = "Fsync", choices(super::choices::log_syncs()))]
    pub sync: SyncPolicy,
    /// Events older than this are deleted, even if nobody has read them.
    #[setting(default = 3_600_000.0, range = TIMEOUT_MS, label = "Retention")]
    pub retention_ms: f64,
    /// A partition keeps this many events, and older events are deleted.
    #[setting(default = 2_000_000, range = 1..=100_000_000, label = "Retention by size", unit = "views")]
    pub retention_views: u64,
    /// A follower starts a leader election if it hears nothing from its leader for a random time between this value and
    /// twice this value.
    #[setting(default = 600.0, range = INTERVAL_MS, label = "Election time-out", system("Redpanda", 1_500))]
    pub election_timeout_ms: f64,
    /// How often a leader tells its followers that it is alive.
    #[setting(default = 200.0, range = INTERVAL_MS, label = "Leader's heartbeat")]
    pub heartbeat_ms: f64,
    /// If a worker asks for new events and there are none, the broker waits this long for some to arrive.
    #[setting(default = 200.0, range = INTERVAL_MS, label = "Fetch wait")]
    pub fetch_wait_ms: f64,
    /// How often a worker tells the log that it is alive.
    #[setting(default = 500.0, range = INTERVAL_MS, label = "Worker's heartbeat")]
    pub member_heartbeat_ms: f64,
    /// A worker loses its partitions if it is silent for this long.
    #[setting(
        default = 3_000.0, range = INTERVAL_MS, label = "Session time-out",
        system("Kafka", 45_000)
    )]
    pub session_timeout_ms: f64,
    /// All workers pause whenever a worker joins or leaves, as Kafka's consumers do by default.
    #[setting(label = "Rebalances stop the world")]
    pub stop_the_world: bool,
    /// A worker that takes too long for the events of one fetch loses its partitions, and another worker processes the same
    /// events again.
    #[setting(
        range = INTERVAL_MS, label = "Slow workers are evicted", on = 3_000, system("Kafka", 300_000),
        amount(
            "Evicted after",
            "The longest time that a worker may take for the events of one fetch; Kafka calls this max.poll.interval.ms."
        )
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub poll_interval_ms: Option<f64>,
    /// After a crash, a kill or a restart, a broker needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each broker runs on; a larger machine costs more.
    #[setting(
        label = "Machine of brokers", choices(super::choices::ec2_machines()), named = "{} of brokers",
        without = &["provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// The disk of each broker.
    #[setting(default = DiskSection { channels: 4, ..DiskSection::default() })]
    pub disk: DiskSection,
    /// How long one core of a broker works on one batch.
    #[setting(default = lognormal(0.03, 0.3), label = "Core time per batch")]
    pub batch_service: Distribution,
    /// How long one core of a broker works on each event of a batch.
    #[setting(default = 0.000_5, range = CORE_MS, label = "Core time per view")]
    pub view_service_ms: f64,
}

/// Replication by in-sync replicas, as in Kafka.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct InSyncSection {
    /// If fewer replicas than this are in sync, a partition refuses writes that ask for all replicas; Kafka calls this
    /// min.insync.replicas.
    #[setting(default = 1, range = 1..=7, label = "In sync at least", unit = "replicas", system("Kafka", 1))]
    pub min_replicas: u32,
    /// If all replicas that are in sync are dead, another replica becomes the leader, and the writes that it lacks are
    /// lost.
    #[setting(label = "Unclean elections")]
    pub unclean_election: bool,
    /// A replica that is behind for longer than this is no longer in sync, and writes stop waiting for it.
    #[setting(default = 3_000.0, range = LEASE_MS, label = "Lag at most", system("Kafka", 30_000))]
    pub lag_ms_max: f64,
    /// A broker is believed dead if it is silent for longer than this.
    #[setting(default = 900.0, range = LEASE_MS, label = "Broker's session", system("Kafka", 9_000))]
    pub broker_session_ms: f64,
}

/// Whether workers run all the time or in periodic jobs.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum TriggerMode {
    /// Workers run all the time (stream processing).
    Stream,
    /// Workers run in jobs, this many milliseconds apart; between jobs they are switched off and cost
    /// nothing.
    #[setting(default = 30_000.0, range = WINDOW_MS)]
    EveryMs(f64),
}

/// What workers do with their events.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum WorkersTask {
    /// Workers pass each event on to every part that they are wired to.
    #[setting(choice = "pass events on")]
    PassOn,
    /// Workers count the events of each row in each time window, and pass on only the sums.
    #[setting(choice = "add events up")]
    AddUp,
}

/// Workers, which consume the events of a log or a queue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct WorkersSection {
    /// The part's display name.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Workers pass each event on to the parts that they are wired to, or count events in time windows and write only the sums
    /// (aggregation). If this is not set, workers with a `window_ms` aggregate. The workers of a counting service
    /// always aggregate.
    #[setting(default = WorkersTask::PassOn, label = "What they do")]
    pub task: WorkersTask,
    /// Workers read and process the events of the log, and share its partitions among them.
    #[setting(default = 4, range = SERVICE_NODES, label = "Workers")]
    pub nodes: u32,
    /// Extra workers that are switched off until you add them during the run, with the fault "Scale workers".
    #[setting(default = 0, range = 0..=64, label = "Workers that stand by")]
    pub spares: u32,
    /// After a crash, some events can be lost (at most once), some can be processed twice (at least once), or each counts
    /// exactly once (effectively once).
    #[setting(default = Delivery::EffectivelyOnce, label = "Delivery")]
    pub delivery: Delivery,
    /// Workers run all the time (stream processing), or run in jobs and are switched off in between (batch processing).
    #[setting(default = TriggerMode::Stream, label = "When they work", choices(super::choices::triggers()))]
    pub trigger: TriggerMode,
    /// Events are counted for each key in periods of this length, called windows.
    #[setting(default = 5_000.0, range = WINDOW_MS, label = "Window")]
    pub window_ms: f64,
    /// A window still takes late views for this long after it has ended. With effectively-once delivery, later views
    /// become dead letters.
    #[setting(default = 60_000.0, range = SPAN_MS, label = "Lateness")]
    pub lateness_ms: f64,
    /// Workers add up views in memory, and write only the counts; otherwise every view is a write to the database.
    #[setting(default = true, label = "Count in memory")]
    pub aggregate: bool,
    /// How often a worker writes its counts to the database.
    #[setting(default = 1_000.0, range = INTERVAL_MS, label = "Flush")]
    pub flush_ms: f64,
    /// How often a worker saves its state, and how far it has read in the log (its offset).
    #[setting(default = 2_000.0, range = INTERVAL_MS, label = "Checkpoint")]
    pub checkpoint_ms: f64,
    /// Closed windows move from the database to the object store, and only the latest windows stay. The number says how
    /// many.
    #[setting(range = 1..=1_000, label = "Cold storage", on = 4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hot_windows: Option<u32>,
    /// The most events that a worker takes from the log at once.
    #[setting(default = 2_000, range = 1..=100_000, label = "Fetch", unit = "views")]
    pub fetch_views: u32,
    /// How many views a worker remembers for each partition to recognise duplicates; with 0, duplicates are counted too.
    #[setting(default = 0, range = 0..=10_000_000, label = "De-duplication", unit = "views")]
    pub deduplicate_views: u32,
    /// For each view, the worker looks up the video in the database.
    #[setting(label = "Look videos up")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enrichment: Option<EnrichmentSection>,
    /// How many rows can wait in a worker's memory until they are written.
    #[setting(default = 10_000, range = HELD, label = "Buffer", unit = "rows")]
    pub buffer_rows: u32,
    /// How many rows can wait on disk when the memory is full; when this space is full too, the worker fetches no more
    /// events.
    #[setting(default = 100_000, range = 0..=10_000_000, label = "Spill", unit = "rows")]
    pub spill_rows: u32,
    /// How many writes one worker can wait for at the same time.
    #[setting(default = 32, range = IN_FLIGHT, label = "Writes at once")]
    pub writes_in_flight: u32,
    /// A worker stops waiting for the answer to a write after this time. An upload of events or of a checkpoint to an
    /// object store gets five times as long.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Write time-out")]
    pub write_timeout_ms: f64,
    /// The first wait when the database does not answer; it doubles each time, and varies at random (exponential backoff
    /// with jitter).
    #[setting(default = 50.0, range = TIMEOUT_MS, label = "First wait")]
    pub backoff_ms: f64,
    /// Longest wait when the database does not answer.
    #[setting(default = 5_000.0, range = TIMEOUT_MS, label = "Longest wait")]
    pub backoff_ms_max: f64,
    /// After this many failed attempts to write an event, the event is skipped and lost; with 0, a worker never stops
    /// trying. A message from a queue is returned to the queue instead; with 0, after the first failure.
    #[setting(default = 0, range = 0..=100, label = "Attempts until skipped", system("Spring Kafka", 10))]
    pub attempts: u32,
    /// One thread processes the events of all partitions of a worker, as Spring Kafka does by default.
    #[setting(label = "One thread for all partitions")]
    pub one_thread: bool,
    /// How many messages of a queue one worker works on at the same time.
    #[setting(default = 16, range = 1..=1_000, label = "Messages at once")]
    pub threads: u32,
    /// Events of a log that cannot be read are set aside; otherwise they block all events behind them in their partition.
    #[setting(default = true, label = "Dead-letter queue")]
    pub dead_letters: bool,
    /// After a crash, a kill or a restart, a worker needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each worker runs on; a larger machine costs more.
    #[setting(
        label = "Machine of workers", choices(super::choices::ec2_machines()), named = "{} of workers",
        without = &["provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// The disk of each worker.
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
    /// How many videos a worker remembers; with 0, it asks the database for every view.
    #[setting(default = 10_000, range = CACHE_ENTRIES, label = "Look-ups remembered", unit = "videos")]
    pub cache_entries: u32,
}

/// Readers, which answer queries about counted views (the read service).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ReadersSection {
    /// The part's display name.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Readers answer the questions of viewers, such as how often a video was watched.
    #[setting(default = 2, range = SERVICE_NODES, label = "Readers")]
    pub nodes: u32,
    /// How many answers one reader can remember; 0 means no cache.
    #[setting(default = 1_000, range = CACHE_ENTRIES, label = "Cache", unit = "answers")]
    pub cache_entries: u32,
    /// How long an answer is remembered.
    #[setting(default = 1_000.0, range = SPAN_MS, label = "Cache for")]
    pub cache_ttl_ms: f64,
    /// How many of the latest windows are added up for a count of views, or for a list of the most watched videos.
    #[setting(default = 12, range = 1..=1_000, label = "Range", unit = "windows")]
    pub range_windows: u32,
    /// How many videos a list of the most watched videos has.
    #[setting(default = 10, range = 1..=100, label = "Top", unit = "videos")]
    pub top_videos: u32,
    /// A reader ignores fields that it does not know; otherwise a row with such a field makes the read fail.
    #[setting(default = true, label = "Tolerant readers")]
    pub tolerant: bool,
    /// A reader stops waiting for the database after this time.
    #[setting(default = 800.0, range = TIMEOUT_MS, label = "Time-out")]
    pub timeout_ms: f64,
    /// After a crash, a kill or a restart, a reader needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each reader runs on; a larger machine costs more.
    #[setting(
        label = "Machine of readers", choices(super::choices::ec2_machines()), named = "{} of readers",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// How long one core of a reader works on one question.
    #[setting(default = lognormal(0.04, 0.3), label = "Core time per question")]
    pub service: Distribution,
}

/// An object store, such as Amazon S3.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ObjectStoreSection {
    /// The part's display name.
    #[serde(alias = "title", skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// How long a request waits until the object store sends the first byte.
    #[setting(default = lognormal(30.0, 0.4), label = "First byte")]
    pub first_byte: Distribution,
    /// How fast the data of one request is transferred.
    #[setting(default = 80.0, range = DISK_MB_PER_S, label = "Bandwidth", unit = "MB/s")]
    pub mb_per_s: f64,
}
