//! What a log, its producers and its consumers say to each other, set timers for and report.

use super::batch::Batch;
use super::group::Assignment;
use super::metadata::{Heartbeat, Metadata};
use super::record::LogRecord;
use super::replica::{ReplicaMessage, Stored};
use super::settings::Acks;
use faultline_engine::{DiskImage, NodeId, Process, Ticket, Transport};
use faultline_raft::Synced;
use faultline_workload::operation::HEADER_BYTES;
use std::rc::Rc;

/// Anything that travels between them.
#[derive(Clone, Debug)]
pub enum LogMessage {
    /// Producer to broker. Offsets count events, from zero.
    Produce {
        ticket: Ticket,
        partition: u16,
        batch: Rc<Batch>,
        acks: Acks,
    },
    /// And back: the offset of its first event.
    Produced {
        ticket: Ticket,
        outcome: Result<u64, LogRefusal>,
    },
    /// Worker to broker: what comes from an offset on, as many events at most. It is answered when there
    /// is something, or after a while.
    Fetch {
        ticket: Ticket,
        partition: u16,
        offset: u64,
        events_max: u32,
    },
    Fetched {
        ticket: Ticket,
        outcome: Result<Fetched, LogRefusal>,
    },
    /// Broker to broker, about one partition.
    Replica {
        partition: u16,
        message: ReplicaMessage,
    },
    /// Broker to whoever may be the controller, again and again; and back, when there is something new.
    Heartbeat(Rc<Heartbeat>),
    Metadata(Rc<Metadata>),
    /// Worker to the coordinator of its group, again and again: it is there, and has these partitions, by these
    /// generations. One that is to leave gets no more, and is to give up what it has.
    MemberAlive {
        epoch: u64,
        owned: Rc<[Assignment]>,
        leaves: bool,
    },
    /// It has left: whatever it was given is free.
    MemberLeaves,
    /// And back: what it is to have. It gives up what is not in it, says so, and gets more when others have given up.
    Assigned {
        epoch: u64,
        target: Rc<[Assignment]>,
    },
    /// Another broker coordinates, if it is known which.
    NotCoordinator {
        hint: Option<NodeId>,
    },
}

/// In place of an offset: from where the group has got to.
pub const WHERE_THE_GROUP_IS: u64 = u64::MAX;

/// What a fetch found.
#[derive(Clone, Debug)]
pub struct Fetched {
    /// In the order of their offsets; the first may begin before the offset that was asked for.
    pub batches: Rc<[Stored]>,
    /// The offset up to which the log is written for good.
    pub committed: u64,
    /// The first offset that is kept.
    pub first: u64,
    /// The one that was asked for.
    pub from: u64,
}

/// Why a broker does not take a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogRefusal {
    /// It does not lead the partition; who may, if it knows.
    NotLeader { hint: Option<NodeId> },
    /// What was asked for is not kept any more; what is begins here.
    Gone { first: u64 },
    /// What was asked for comes after the end: a crash has lost what was there, as a majority had it in
    /// memory only.
    NeverWritten { end: u64 },
    /// An idempotent producer's batch is not the one that comes next, nor one of those that came last.
    OutOfSequence,
    /// Fewer replicas are in sync than a commit needs.
    TooFewInSync,
    /// Too much waits.
    Overloaded,
}

/// Classes of messages: to show, and for the trace.
pub const CLASS_PRODUCE: u8 = 40;
pub const CLASS_PRODUCED: u8 = 41;
pub const CLASS_FETCH: u8 = 42;
pub const CLASS_FETCHED: u8 = 43;
pub const CLASS_LOG_REPLICATION: u8 = 44;
pub const CLASS_GROUP: u8 = 45;

impl LogMessage {
    pub fn transport(&self) -> Transport {
        match self {
            // In order, as on the one connection that a producer has to a broker.
            LogMessage::Produce { .. } | LogMessage::Replica { .. } => Transport::Stream,
            _ => Transport::Pooled,
        }
    }

    pub fn class(&self) -> u8 {
        match self {
            LogMessage::Produce { .. } => CLASS_PRODUCE,
            LogMessage::Produced { .. } => CLASS_PRODUCED,
            LogMessage::Fetch { .. } => CLASS_FETCH,
            LogMessage::Fetched { .. } => CLASS_FETCHED,
            LogMessage::Heartbeat(_) | LogMessage::Metadata(_) | LogMessage::Replica { .. } => {
                CLASS_LOG_REPLICATION
            }
            LogMessage::MemberAlive { .. }
            | LogMessage::MemberLeaves
            | LogMessage::Assigned { .. }
            | LogMessage::NotCoordinator { .. } => CLASS_GROUP,
        }
    }

    pub fn bytes(&self) -> u32 {
        HEADER_BYTES
            + match self {
                LogMessage::Produce { batch, .. } => batch.bytes(),
                LogMessage::Fetched { outcome: Ok(fetched), .. } => {
                    fetched.batches.iter().map(|stored| stored.batch.bytes()).sum::<u32>()
                }
                LogMessage::Replica { message, .. } => message.bytes(),
                LogMessage::MemberAlive { owned: list, .. } | LogMessage::Assigned { target: list, .. } => {
                    16 + 12 * list.len() as u32
                }
                LogMessage::Metadata(metadata) => metadata.bytes(),
                _ => 24,
            }
    }

    /// Whether somebody who has asked a broker gets it.
    pub fn is_answer(&self) -> bool {
        matches!(self, LogMessage::Produced { .. } | LogMessage::Fetched { .. })
    }
}

/// What they set timers for.
#[derive(Clone, Copy, Debug)]
pub enum LogTimer {
    /// Producer: a batch of a partition has waited long enough; `number` says which.
    Linger { partition: u16, number: u32 },
    /// Producer: requests have run out of time.
    TimeOut,
    /// Producer: what was put off is tried again.
    Retry,
    /// Broker: time to look at elections, heartbeats and waiting fetches of all partitions.
    Tick,
    /// A timer of a process's second or later producer.
    OfProducer { slot: u8, timer: ProducerTimer },
}

/// The timers of a producer, as [`LogTimer`] has them for the first one of a process.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum ProducerTimer {
    Linger { partition: u16, number: u32 },
    TimeOut,
    Retry,
}

impl ProducerTimer {
    pub(crate) fn in_slot(self, slot: u8) -> LogTimer {
        match (slot, self) {
            (0, ProducerTimer::Linger { partition, number }) => LogTimer::Linger { partition, number },
            (0, ProducerTimer::TimeOut) => LogTimer::TimeOut,
            (0, ProducerTimer::Retry) => LogTimer::Retry,
            (slot, timer) => LogTimer::OfProducer { slot, timer },
        }
    }
}

/// What comes back when a broker's fsync is done.
#[derive(Clone, Copy, Debug)]
pub struct LogToken {
    pub partition: u16,
    pub synced: Synced,
}

/// Something to tell whoever watches.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LogEvent {
    /// A broker leads a partition from now on.
    Leads {
        node: NodeId,
        partition: u16,
        term: u32,
    },
    /// A member of the group is taken for dead, or has come.
    MemberLost {
        node: NodeId,
    },
    MemberJoined {
        node: NodeId,
    },
    /// A member took too long for one fetch, and has left.
    Evicted {
        node: NodeId,
    },
    /// All members have to give up their partitions.
    WorldStops,
    /// A broker has left the in-sync set of some partition, or is back in all of them.
    InSync {
        node: NodeId,
        is_in: bool,
    },
    /// A broker leads a partition for which it was not in sync.
    UncleanLeader {
        node: NodeId,
    },
    /// So many partitions commit nothing now.
    TooFewInSync {
        partitions: u16,
    },
    /// What a consumer would have read next had been dropped, or was lost after it had read it.
    Overtaken {
        node: NodeId,
        partition: u16,
        events: u64,
    },
    /// A batch of a producer was given up, with so many events.
    BatchLost {
        node: NodeId,
        events: u32,
    },
}

impl LogEvent {
    /// A word for the trace hash. The numbers of its kinds are apart from those of other events of a counting service.
    pub fn word(&self) -> u64 {
        use LogEvent as E;
        let (kind, node, value) = match *self {
            E::Leads { node, partition, term } => (1, node.0, u64::from(term) << 16 | u64::from(partition)),
            E::MemberLost { node } => (2, node.0, 0),
            E::MemberJoined { node } => (3, node.0, 0),
            E::Evicted { node } => (2, node.0, 1),
            E::WorldStops => (3, 0, 1),
            E::InSync { node, is_in } => (64, node.0, is_in.into()),
            E::UncleanLeader { node } => (65, node.0, 0),
            E::TooFewInSync { partitions } => (66, 0, partitions.into()),
            E::Overtaken { node, partition, events } => (7, node.0, events << 8 ^ u64::from(partition)),
            E::BatchLost { node, events } => (18, node.0, u64::from(events)),
        };
        value ^ u64::from(node) << 40 ^ kind << 56
    }
}

/// A process that can contain a broker, a producer or a consumer.
pub trait LogHost:
    Process<
        Message: From<LogMessage>,
        Timer: From<LogTimer>,
        Token: From<LogToken>,
        Output: From<LogEvent>,
        Disk: DiskImage<Record: From<LogRecord>>,
    >
{
}
impl<P> LogHost for P where
    P: Process<
            Message: From<LogMessage>,
            Timer: From<LogTimer>,
            Token: From<LogToken>,
            Output: From<LogEvent>,
            Disk: DiskImage<Record: From<LogRecord>>,
        >
{
}
