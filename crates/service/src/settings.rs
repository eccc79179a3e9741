//! What the parts of the counting service are set up with.

use super::tables::Tables;
use super::view::View;
use faultline_engine::{Distribution, NodeId, SimDuration};
use faultline_event_log::settings::{Log, Producing};
use faultline_setting::Settings;
use faultline_workload::operation::Request;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// What all parts share.
pub struct ServiceSettings {
    /// Of the database of counts, and of the one of titles and names: the same, unless they are two.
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
    /// Reads an event of a partition of the log.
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

/// Who is who.
pub struct Nodes {
    pub collectors: Vec<NodeId>,
    pub workers: Vec<NodeId>,
    pub readers: Vec<NodeId>,
    pub object_store: NodeId,
    /// Where the database takes requests. Without any, the host of a worker [takes its writes](crate::worker::Worker::take_writes).
    pub database: Vec<NodeId>,
    /// Where titles and names are asked for: the same, or another database.
    pub metadata: Vec<NodeId>,
}

impl Nodes {
    /// Where titles and names are asked for, or counts.
    pub fn store(&self, is_metadata: bool) -> &[NodeId] {
        if is_metadata { &self.metadata } else { &self.database }
    }
}

/// Collectors: what viewers talk to, with a producer of the log in each.
pub struct Ingest {
    pub producing: Producing,
    /// Views that one collector holds at most; the next is turned away.
    pub buffer_views: usize,
    /// Core time for each view.
    pub service: Distribution,
    /// A video with more than this share of a collector's views is spread over its sub-counts.
    pub hot_share: f64,
}

/// What a crash of a worker may cost.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Delivery {
    /// Views: offsets are committed before the work is done, and what was under way is lost.
    #[setting(choice = "at most once")]
    AtMostOnce,
    /// Double counts: offsets are committed after the work is done, and what was stored since is added again.
    #[setting(choice = "at least once")]
    AtLeastOnce,
    /// Nothing: a count is stored together with its offset, so that writing it twice is as good as once.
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

/// When workers work.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Trigger {
    Stream,
    /// Jobs, so long apart; between them workers are switched off.
    Every(SimDuration),
}

/// Where workers get their events.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Intake {
    /// From a log that collectors write to. Each event names its sub-count.
    Collectors,
    /// From a log that anybody writes to. The sub-counts of a key are in consecutive partitions.
    Log,
    /// From a queue. Each worker is a partition and a sub-count of its own.
    Queue,
}

/// The processing service.
pub struct Processing {
    pub intake: Intake,
    /// The object store numbers its partitions from here on, so that several parts of workers can share one store.
    pub first_slot: u16,
    /// That run in the beginning; those after them stand by.
    pub workers: usize,
    pub delivery: Delivery,
    pub stored: Stored,
    pub trigger: Trigger,
    /// Whether counts are gathered in memory; otherwise every view is a write.
    pub aggregates: bool,
    pub flush_every: SimDuration,
    pub checkpoint_every: SimDuration,
    /// Windows stay open so long after they have ended.
    pub lateness: SimDuration,
    pub fetch_views: u32,
    /// Core time for each view.
    pub service: Distribution,
    /// Views by which duplicates are known; none: duplicates are counted.
    pub dedup_views: usize,
    /// Channels of videos that are remembered; without it each view is looked up. None: nothing is looked up.
    pub lookups: Option<usize>,
    /// Rows that wait in memory to be written, and on disk.
    pub buffer_rows: usize,
    pub spill_rows: usize,
    pub writes_in_flight: usize,
    pub write_timeout: SimDuration,
    pub backoff_first: SimDuration,
    pub backoff_max: SimDuration,
    /// Whether malformed views go to a queue of their own; otherwise they block their partition.
    pub dead_letters: bool,
    /// Whether the most watched videos of each window are written as rows of their own.
    pub writes_tops: bool,
    /// Every so many views of a viewer is followed to where it can be read.
    pub tag_every: u64,
    /// Windows older than so many go from the database to the object store; none: all stay.
    pub hot_windows: Option<u32>,
}

/// The read service.
pub struct Reading {
    pub cache_entries: usize,
    pub cache_ttl: SimDuration,
    /// Windows that a range and a top go over.
    pub range_windows: u32,
    pub top_videos: u16,
    /// Whether pages are joined when they are read, or were put together when they were written.
    pub joins: bool,
    /// Whether a reader takes rows with a field that it does not know.
    pub is_tolerant: bool,
    pub service: Distribution,
    pub timeout: SimDuration,
}

/// How fast the object store is; it is managed, and does any number of requests at once.
pub struct ObjectStoreSpeed {
    pub first_byte: Distribution,
    /// Megabytes a second, of one request.
    pub mb_per_s: f64,
}
