//! The settings of the counting service.

use super::tables::Tables;
use super::view::View;
use faultline_engine::{Distribution, NodeId, SimDuration};
use faultline_event_log::settings::{Log, Producing};
use faultline_setting::Settings;
use faultline_workload::operation::Request;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// Settings shared by all nodes of the view-counting service.
pub struct ServiceSettings {
    /// The table layout of the view counts database. `metadata_tables` is the same, unless video titles and
    /// channel names have their own database.
    pub tables: Tables,
    pub metadata_tables: Tables,
    pub nodes: Nodes,
    pub ingest: Ingest,
    pub log: Rc<Log>,
    pub processing: Processing,
    pub reading: Reading,
    pub object_store: Rc<ObjectStoreSpeed>,
}

impl ServiceSettings {
    /// Decodes an event from a log partition into a video view.
    #[inline]
    pub fn view_of(&self, event: &Request, partition: u16) -> View {
        match self.processing.intake {
            Intake::Collectors => View::logged(event),
            _ if self.tables.sizes.sub_counts == 1 => View::published(event, 0),
            _ => {
                let (all, first) = (self.log.partitions, self.log.partition_of(event.key.into()));
                View::published(event, ((partition + all - first) % all) as u8)
            }
        }
    }
}

/// The node ids of the counting service's roles and databases.
pub struct Nodes {
    pub collectors: Vec<NodeId>,
    pub workers: Vec<NodeId>,
    pub readers: Vec<NodeId>,
    pub object_store: NodeId,
    /// The endpoints of the view counts database. If there are none, the process that hosts a worker
    /// [collects and delivers its writes](crate::worker::Worker::take_writes).
    pub database: Vec<NodeId>,
    /// The endpoints of the database of video titles and channel names, which may be the view counts
    /// database.
    pub metadata: Vec<NodeId>,
}

impl Nodes {
    /// Returns the endpoints of the metadata database if `is_metadata`, otherwise those of the counts
    /// database.
    pub fn store(&self, is_metadata: bool) -> &[NodeId] {
        if is_metadata { &self.metadata } else { &self.database }
    }
}

/// Settings of the collectors, which accept video views and produce them to the event log.
pub struct Ingest {
    pub producing: Producing,
    /// Maximum number of video views that one collector buffers. Further views are refused.
    pub buffer_views: usize,
    /// CPU time to ingest one video view.
    pub service: Distribution,
    /// A video with more than this share of a collector's views is hot, and is spread over several counter
    /// shards.
    pub hot_share: f64,
}

/// What a crash of a worker may cost.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Delivery {
    /// A crash can lose views: offsets are committed before the work is done, and what was under way is lost.
    #[setting(choice = "at most once")]
    AtMostOnce,
    /// A crash can count views twice: offsets are committed after the work is done, and what was stored since
    /// is added again.
    #[setting(choice = "at least once")]
    AtLeastOnce,
    /// A crash changes no count: a count is stored together with its offset, so that writing it twice is as
    /// good as once.
    #[setting(choice = "effectively once")]
    EffectivelyOnce,
}

/// What is stored of each view.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Stored {
    /// Each view, a row in the database.
    #[setting(choice = "each view")]
    Events,
    /// Counts by video and window.
    #[setting(choice = "counts")]
    Aggregates,
    /// Counts in the database, and each view in the object store.
    #[setting(choice = "counts, and each view in the object store")]
    Both,
}

/// Whether workers run continuously or as periodic batch jobs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Trigger {
    Stream,
    /// Batch jobs at this interval. Workers are switched off between jobs.
    Every(SimDuration),
}

/// The source from which workers read their events.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Intake {
    /// A log that the view-counting service's collectors write to. Each event names its counter shard.
    Collectors,
    /// A log that any producer writes to. A key's counter shards are in consecutive partitions.
    Log,
    /// A message queue. Each worker acts as its own partition, with its own counter shard.
    Queue,
}

/// Settings of the workers that aggregate video views into counts.
pub struct Processing {
    pub intake: Intake,
    /// Added to partition numbers in the object store, so that several groups of workers can share one store.
    pub first_slot: u16,
    /// Number of workers that run at the start. The others stand by.
    pub workers: usize,
    pub delivery: Delivery,
    pub stored: Stored,
    pub trigger: Trigger,
    /// Whether counts are aggregated in memory. Otherwise every video view causes a database write.
    pub aggregates: bool,
    pub flush_every: SimDuration,
    pub checkpoint_every: SimDuration,
    /// The allowed lateness: how long a window stays open after its end.
    pub lateness: SimDuration,
    pub fetch_views: u32,
    /// CPU time to process one video view.
    pub service: Distribution,
    /// Number of recent event ids that a worker remembers for deduplication. With zero, duplicate video views
    /// are counted.
    pub dedup_views: usize,
    /// Capacity of a worker's cache of video metadata. With zero, every video view causes a database lookup.
    /// `None` disables lookups.
    pub lookups: Option<usize>,
    /// Maximum number of rows that wait in memory to be written. Up to `spill_rows` more wait on disk.
    pub buffer_rows: usize,
    pub spill_rows: usize,
    pub writes_in_flight: usize,
    pub write_timeout: SimDuration,
    pub backoff_first: SimDuration,
    pub backoff_max: SimDuration,
    /// Whether malformed events go to a dead-letter queue. Otherwise they block their partition.
    pub dead_letters: bool,
    /// Whether the most watched videos of each window are written as rows of their own.
    pub writes_tops: bool,
    /// One in `tag_every` of a viewer's video views is sampled to measure when it becomes readable. Zero
    /// disables sampling.
    pub tag_every: u64,
    /// Number of windows after which counts move from the database to cold storage. `None` keeps all counts
    /// in the database.
    pub hot_windows: Option<u32>,
}

/// Settings of the readers, which answer viewers' queries.
pub struct Reading {
    pub cache_entries: usize,
    pub cache_ttl: SimDuration,
    /// Number of recent windows that a query for a video's views covers.
    pub range_windows: u32,
    pub top_videos: u16,
    /// Whether the data for a video's page is joined at read time (normalized), instead of assembled at write
    /// time (denormalized).
    pub joins: bool,
    /// Whether a reader ignores unknown fields in rows, instead of failing.
    pub is_tolerant: bool,
    pub service: Distribution,
    pub timeout: SimDuration,
}

/// The latency and bandwidth of the object store, which serves any number of requests in parallel.
pub struct ObjectStoreSpeed {
    pub first_byte: Distribution,
    /// Bandwidth of one request, in megabytes per second.
    pub mb_per_s: f64,
}
