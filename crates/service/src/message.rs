//! What the parts of the counting service say to each other, set timers for and report.

use super::object_store::{Object, ObjectName};
use faultline_engine::{NodeId, Process, SimDuration, SimTime, Ticket, Transport};
use faultline_event_log::message::{LogEvent, LogHost};
use faultline_workload::heartbeat::Heartbeat;
use faultline_workload::operation::{HEADER_BYTES, KeyId, Request, Response, Selected};
use std::rc::Rc;

/// Anything that travels between them.
#[derive(Clone, Debug)]
pub enum ServiceMessage {
    /// To the object store. A checkpoint is refused if a later generation has asked for that partition.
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

/// Classes of messages: to show, and for the trace.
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

/// What they set timers for.
#[derive(Clone, Copy, Debug)]
pub enum ServiceTimer {
    /// Requests have run out of time.
    TimeOut,
    /// Worker: those to the object store, those to the queue of dead letters, and those to the database.
    ObjectTimeOut,
    DeadLetterTimeOut,
    DatabaseTimeOut,
    /// Worker.
    MemberHeartbeat,
    Flush,
    Checkpoint,
    Job,
    /// Reader: a new version of it is out.
    Deploy,
    /// Worker: what was put off is tried again.
    Retry,
    /// Object store: a request is done.
    Served {
        ticket: Ticket,
    },
}

/// What comes back when something is done.
#[derive(Clone, Copy, Debug)]
pub enum ServiceToken {
    /// Worker: a chunk of a partition has been processed.
    Processed {
        partition: u16,
        generation: u64,
    },
    /// Worker: rows are on its disk, or back from there.
    Spilled,
    Unspilled,
}

/// Something to tell whoever watches.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ServiceEvent {
    /// Of its event log.
    Log(LogEvent),
    /// A worker has a partition, and goes on from a checkpoint at this offset.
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
    /// A view went to the queue of dead letters.
    DeadLetter {
        node: NodeId,
        video: KeyId,
        at: SimTime,
        is_late: bool,
    },
    /// A partition stands still at a malformed view.
    Stuck {
        node: NodeId,
        partition: u16,
    },
    /// Rows go to a worker's disk, and are all back.
    Spills {
        node: NodeId,
    },
    SpillEmpty {
        node: NodeId,
    },
    /// A worker fetches nothing more, and does so again.
    HoldsBack {
        node: NodeId,
    },
    GoesOn {
        node: NodeId,
    },
    /// The database does not answer a worker, and does so again.
    StoreTrouble {
        node: NodeId,
    },
    StoreBack {
        node: NodeId,
    },
    /// A view that is followed is in the database, so long after it happened.
    Followed {
        after: SimDuration,
    },
    /// A row was written, and again because its first time was not answered.
    Written {
        is_retry: bool,
    },
    /// A partition was counted again, from the views in the object store; or there are none.
    Recounted {
        node: NodeId,
        partition: u16,
    },
    NothingToRecount {
        node: NodeId,
    },
    /// A page showed a channel by this name.
    Page {
        channel: u32,
        name: u64,
        /// That the database was asked for it, and how many of them for what stands in another table than its views;
        /// none where the page was remembered.
        queries: u16,
        joined: u16,
    },
    /// A channel has another name, in so many rows.
    Renamed {
        node: NodeId,
        channel: u32,
        rows: u32,
    },
    /// A job of a batch or micro-batch has begun or ended: its machine is switched on or off.
    Job {
        node: NodeId,
        begins: bool,
    },
    /// An operator has added a worker, whose machine is on unless it waits for its next job; or has taken one away.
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
    /// Whether it is more than one of many.
    pub fn is_worth_telling(&self) -> bool {
        use ServiceEvent::{Followed, Page, Restarted, Written};
        !matches!(self, Followed { .. } | Page { .. } | Restarted { .. } | Written { .. })
    }

    /// A word for the trace hash.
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

/// A process that can contain the parts of the service.
pub trait ServiceHost:
    LogHost
    + Process<
        Message: From<ServiceMessage> + From<Request> + From<Heartbeat> + From<Response> + From<Selected>,
        Timer: From<ServiceTimer>,
        Token: From<ServiceToken>,
        Output: From<ServiceEvent>,
    >
{
}
impl<P> ServiceHost for P where
    P: LogHost
        + Process<
            Message: From<ServiceMessage> + From<Request> + From<Heartbeat> + From<Response> + From<Selected>,
            Timer: From<ServiceTimer>,
            Token: From<ServiceToken>,
            Output: From<ServiceEvent>,
        >
{
}
