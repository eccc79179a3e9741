//! The messages, timers and reported events of the counting service.

use super::object_store::{Object, ObjectName};
use faultline_engine::{NodeId, Process, SimDuration, SimTime, Ticket, Transport};
use faultline_event_log::message::{LogEvent, LogHost};
use faultline_workload::heartbeat::Heartbeat;
use faultline_workload::operation::{HEADER_BYTES, KeyId, Request, Response, Selected};
use std::rc::Rc;

/// A request to the object store, or its reply.
#[derive(Clone, Debug)]
pub enum ServiceMessage {
    /// Writes an object to the object store. A checkpoint is refused if a later generation has claimed its
    /// partition.
    Put {
        ticket: Ticket,
        object: Object,
    },
    PutDone {
        ticket: Ticket,
        is_taken: bool,
    },
    Get {
        ticket: Ticket,
        name: ObjectName,
    },
    Got {
        ticket: Ticket,
        objects: Rc<[Object]>,
    },
}

/// The message class of object store requests. Classes are used for display and in the trace.
pub const CLASS_OBJECT_REQUEST: u8 = 46;
pub const CLASS_OBJECT_REPLY: u8 = 47;

impl ServiceMessage {
    pub fn transport(&self) -> Transport {
        Transport::Pooled
    }

    pub fn class(&self) -> u8 {
        match self {
            ServiceMessage::Put { .. } | ServiceMessage::Get { .. } => CLASS_OBJECT_REQUEST,
            ServiceMessage::PutDone { .. } | ServiceMessage::Got { .. } => CLASS_OBJECT_REPLY,
        }
    }

    pub fn bytes(&self) -> u32 {
        HEADER_BYTES
            + match self {
                ServiceMessage::Put { object, .. } => object.bytes(),
                ServiceMessage::Got { objects, .. } => objects.iter().map(Object::bytes).sum::<u32>(),
                _ => 24,
            }
    }
}

/// The timers of workers, readers and the object store.
#[derive(Clone, Copy, Debug)]
pub enum ServiceTimer {
    /// A worker's oldest fetch, or a reader's oldest request, may have timed out.
    TimeOut,
    /// A worker's oldest request to the object store may have timed out.
    ObjectTimeOut,
    DeadLetterTimeOut,
    DatabaseTimeOut,
    /// A worker's next heartbeat to its consumer group is due.
    MemberHeartbeat,
    Flush,
    Checkpoint,
    Job,
    /// A reader is upgraded to the version that knows a newly added field.
    Deploy,
    /// A worker's backoff has ended, or a reader's pause between the row writes of a channel rename.
    Retry,
    /// The object store's simulated latency for a request has elapsed.
    Served {
        ticket: Ticket,
    },
}

/// Identifies a worker's completed CPU work or disk transfer.
#[derive(Clone, Copy, Debug)]
pub enum ServiceToken {
    /// A worker has finished one CPU time slice on a batch of video views from one partition.
    Processed {
        partition: u16,
        generation: u64,
    },
    /// A worker has spilled waiting rows to its disk. `Unspilled` marks reading them back.
    Spilled,
    Unspilled,
}

/// A notable event in the view-counting service, reported to observers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ServiceEvent {
    /// An event of the service's event log.
    Log(LogEvent),
    /// A worker took over a partition, and resumes from a checkpoint at `offset`.
    Resumed {
        node: NodeId,
        partition: u16,
        offset: u64,
    },
    GivenUp {
        node: NodeId,
        partition: u16,
    },
    /// A checkpoint of a worker that had lost its partition was refused.
    Fenced {
        node: NodeId,
        partition: u16,
    },
    /// A video view event was sent to the dead-letter queue.
    DeadLetter {
        node: NodeId,
        video: KeyId,
        at: SimTime,
        is_late: bool,
    },
    /// A malformed video view event blocks a log partition.
    Stuck {
        node: NodeId,
        partition: u16,
    },
    /// A worker began to spill rows to its disk. `SpillEmpty` follows when all are read back.
    Spills {
        node: NodeId,
    },
    SpillEmpty {
        node: NodeId,
    },
    /// A worker stopped fetching because of backpressure. `GoesOn` follows when it resumes.
    HoldsBack {
        node: NodeId,
    },
    GoesOn {
        node: NodeId,
    },
    /// A worker's database requests keep failing. `StoreBack` follows when they succeed again.
    StoreTrouble {
        node: NodeId,
    },
    StoreBack {
        node: NodeId,
    },
    /// A video view that was sampled to measure freshness reached the database, with the end-to-end delay
    /// `after`.
    Followed {
        after: SimDuration,
    },
    /// A worker's row write ended. `is_retry` is set if the write did not succeed.
    Written {
        is_retry: bool,
    },
    /// A worker finished recounting a partition from the raw video views in the object store.
    Recounted {
        node: NodeId,
        partition: u16,
    },
    NothingToRecount {
        node: NodeId,
    },
    /// A reader served a video's page, which showed `name` as the channel's name.
    Page {
        channel: u32,
        name: u64,
        /// Number of database queries for the page, or zero on a cache hit. `joined` counts those that read
        /// titles or names.
        queries: u16,
        joined: u16,
    },
    /// A channel's rename is complete, after writing `rows` rows.
    Renamed {
        node: NodeId,
        channel: u32,
        rows: u32,
    },
    /// A batch or micro-batch job began or ended, which switches the worker's machine on or off.
    Job {
        node: NodeId,
        begins: bool,
    },
    /// An operator added a worker. Its machine is on, unless the worker waits for its next job.
    Added {
        node: NodeId,
        is_on: bool,
    },
    TakenAway {
        node: NodeId,
    },
    /// A worker has started again after a crash.
    Restarted {
        node: NodeId,
        is_on: bool,
    },
}

impl ServiceEvent {
    /// Returns whether the event deserves a line in the run's narration, unlike routine events that are only
    /// counted.
    pub fn is_worth_telling(&self) -> bool {
        use ServiceEvent::{Followed, Page, Restarted, Written};
        !matches!(self, Followed { .. } | Page { .. } | Restarted { .. } | Written { .. })
    }

    /// Encodes the event as one 64-bit word for the trace hash.
    pub fn word(&self) -> u64 {
        use ServiceEvent as E;
        let (kind, node, value) = match *self {
            E::Log(event) => return event.word(),
            E::Resumed { node, partition, offset, .. } => (4, node.0, offset << 8 ^ u64::from(partition)),
            E::GivenUp { node, partition } => (5, node.0, u64::from(partition)),
            E::Fenced { node, partition } => (6, node.0, u64::from(partition)),
            E::DeadLetter { node, video, at, .. } => (8, node.0, at.0 ^ u64::from(video)),
            E::Stuck { node, partition } => (9, node.0, u64::from(partition)),
            E::Spills { node } => (10, node.0, 0),
            E::SpillEmpty { node } => (11, node.0, 0),
            E::HoldsBack { node } => (12, node.0, 0),
            E::GoesOn { node } => (13, node.0, 0),
            E::StoreTrouble { node } => (14, node.0, 0),
            E::StoreBack { node } => (15, node.0, 0),
            E::Followed { after } => (16, 0, after.0),
            E::Written { is_retry } => (17, 0, u64::from(is_retry)),
            E::Recounted { node, partition } => (20, node.0, u64::from(partition)),
            E::NothingToRecount { node } => (21, node.0, 0),
            E::Page { channel, name, .. } => (22, 0, name << 32 ^ u64::from(channel)),
            E::Renamed { node, rows, .. } => (23, node.0, u64::from(rows)),
            E::Job { node, begins } => (19, node.0, u64::from(begins)),
            E::Added { node, is_on } => (24, node.0, u64::from(is_on)),
            E::TakenAway { node } => (25, node.0, 0),
            E::Restarted { node, is_on } => (26, node.0, u64::from(is_on)),
        };
        value ^ u64::from(node) << 40 ^ kind << 56
    }
}

faultline_engine::trait_alias! {
    /// A process that can host the nodes of the view-counting service.
    pub trait ServiceHost = LogHost + Process<
        Message: From<ServiceMessage> + From<Request> + From<Heartbeat> + From<Response> + From<Selected>,
        Timer: From<ServiceTimer>,
        Token: From<ServiceToken>,
        Output: From<ServiceEvent>,
    >
}
