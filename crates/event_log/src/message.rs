//! The messages, timers and reported events of brokers, producers and consumers.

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

/// A message between brokers, producers and consumers of an event log.
#[derive(Clone, Debug)]
pub enum LogMessage {
    /// A producer asks a broker to append a batch. Offsets count events, from zero.
    Produce {
        ticket: Ticket,
        partition: u16,
        batch: Rc<Batch>,
        acks: Acks,
    },
    /// The reply to `Produce`: the offset of the batch's first event, or a refusal.
    Produced {
        ticket: Ticket,
        outcome: Result<u64, LogRefusal>,
    },
    /// A consumer asks for up to `events_max` events from `offset` on. The broker replies when events are
    /// available, or after the fetch wait.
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
    /// A replication message between two brokers, for one partition.
    Replica {
        partition: u16,
        message: ReplicaMessage,
    },
    /// A broker's periodic heartbeat to every possible controller. The controller replies with `Metadata` if
    /// the broker's is stale.
    Heartbeat(Rc<Heartbeat>),
    Metadata(Rc<Metadata>),
    /// A consumer's periodic heartbeat to its group coordinator, with the partitions that it owns. If
    /// `leaves` is set, the member gets no new partitions and revokes its own.
    MemberAlive {
        epoch: u64,
        owned: Rc<[Assignment]>,
        leaves: bool,
    },
    /// A consumer leaves its group, which frees all its partitions.
    MemberLeaves,
    /// The coordinator's reply to a heartbeat: the member's target assignment. The member revokes all other
    /// partitions, and may gain more once other members revoke theirs.
    Assigned {
        epoch: u64,
        target: Rc<[Assignment]>,
    },
    /// The broker is not the group coordinator. `hint` names the coordinator, if known.
    NotCoordinator {
        hint: Option<NodeId>,
    },
}

/// A sentinel fetch offset that means: start at the consumer group's committed offset.
pub const WHERE_THE_GROUP_IS: u64 = u64::MAX;

/// The result of a successful fetch from a partition.
#[derive(Clone, Debug)]
pub struct Fetched {
    /// The fetched batches in offset order. The first may begin before the requested offset.
    pub batches: Rc<[Stored]>,
    /// The partition's high watermark: all events below this offset are committed.
    pub committed: u64,
    /// The log start offset: the oldest event that the partition retains.
    pub first: u64,
    /// The offset at which the fetch asked to start.
    pub from: u64,
}

/// The reason why a broker refuses a produce or fetch request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogRefusal {
    /// The broker does not lead the partition. `hint` names the likely leader, if known.
    NotLeader { hint: Option<NodeId> },
    /// Retention has deleted the requested offset. The log now starts at `first`.
    Gone { first: u64 },
    /// The requested offset is past the end of the log, because a crash lost events that a majority had only
    /// in memory.
    NeverWritten { end: u64 },
    /// An idempotent producer's batch has neither the next sequence number nor that of a recent batch.
    OutOfSequence,
    /// Fewer replicas are in sync than a commit needs.
    TooFewInSync,
    /// The broker has too many requests or entries waiting.
    Overloaded,
}

/// The message class of produce requests. Classes are used for display and in the trace.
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

    /// Returns whether the message is a broker's reply to a produce or fetch request.
    pub fn is_answer(&self) -> bool {
        matches!(self, LogMessage::Produced { .. } | LogMessage::Fetched { .. })
    }
}

/// The timers of producers and brokers.
#[derive(Clone, Copy, Debug)]
pub enum LogTimer {
    /// A producer's linger time for a partition has ended. `number` identifies stale timers.
    Linger { partition: u16, number: u32 },
    /// A producer's oldest in-flight request may have timed out.
    TimeOut,
    /// A producer's retry backoff has ended.
    Retry,
    /// A broker's periodic tick, which drives elections, heartbeats and waiting fetches.
    Tick,
    /// A timer of an additional producer, in a process that has several.
    OfProducer { slot: u8, timer: ProducerTimer },
}

/// The timers of an additional producer in a process. The first producer uses the equivalent variants of
/// [`LogTimer`].
#[derive(Clone, Copy, Debug)]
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

/// Identifies a broker's completed fsync of one partition.
#[derive(Clone, Copy, Debug)]
pub struct LogToken {
    pub partition: u16,
    pub synced: Synced,
}

/// A notable event in an event log, reported to observers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LogEvent {
    /// A broker leads a partition from now on.
    Leads {
        node: NodeId,
        partition: u16,
        term: u32,
    },
    /// A consumer group member's session expired, so it is presumed dead.
    MemberLost {
        node: NodeId,
    },
    MemberJoined {
        node: NodeId,
    },
    /// A consumer exceeded the maximum poll interval, and left its group.
    Evicted {
        node: NodeId,
    },
    /// An eager rebalance began: all group members must revoke all their partitions.
    WorldStops,
    /// A broker has left the in-sync set of some partition, or is back in all of them.
    InSync {
        node: NodeId,
        is_in: bool,
    },
    /// An unclean election made a broker the leader of a partition for which it was not in sync.
    UncleanLeader {
        node: NodeId,
    },
    /// More partitions have become unable to commit, for lack of a leader or of in-sync replicas.
    /// `partitions` is the new total.
    TooFewInSync {
        partitions: u16,
    },
    /// A consumer's position is no longer in the log: retention deleted unread events, or events that it had
    /// read were lost.
    Overtaken {
        node: NodeId,
        partition: u16,
        events: u64,
    },
    /// A producer gave up on delivering `events` events.
    BatchLost {
        node: NodeId,
        events: u32,
    },
}

impl LogEvent {
    /// Encodes the event as one 64-bit word for the trace hash, with type tags that do not collide with those
    /// of the view-counting service's events.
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

faultline_engine::trait_alias! {
    /// A process that can contain a broker, a producer or a consumer.
    pub trait LogHost = Process<
        Message: From<LogMessage>,
        Timer: From<LogTimer>,
        Token: From<LogToken>,
        Output: From<LogEvent>,
        Disk: DiskImage<Record: From<LogRecord>>,
    >
}
