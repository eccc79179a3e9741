//! The messages, timers, completion tokens and events of load balancers, services, caches and workers.

use crate::application::SagaRecord;
use crate::feed::FeedMessage;
use crate::journal::JournalRecord;
use faultline_call::limiter::Limit;
use faultline_engine::{DiskImage, NodeId, Process, SimDuration, SimTime, Ticket, Transport};
use faultline_event_log::message::LogHost;
use faultline_workload::heartbeat::Heartbeat;
use faultline_workload::operation::{
    Cell, HEADER_BYTES, KeyId, OperationId, Outcome, Request, Response, Selected, Versioned,
};
use faultline_workload::steps::{Stepped, Steps};
use faultline_workload::transaction::TransactionEvent;

/// A message between services, caches, load balancers and similar nodes, other than an ordinary request or
/// response.
#[derive(Clone, Copy, Debug)]
pub enum FrontMessage {
    /// Service to cache: looks up a row for operation `id`.
    Get {
        id: OperationId,
        key: KeyId,
    },
    /// Cache to service: the result of a lookup, or `None` on a miss.
    Found {
        id: OperationId,
        cell: Option<Cell>,
    },
    /// Service to cache: stores a row.
    Put {
        id: OperationId,
        key: KeyId,
        cell: Cell,
    },
    /// Service to cache: invalidates a row.
    Remove {
        id: OperationId,
        key: KeyId,
    },
    /// Cache to caller: confirms a `Put`, `Remove` or `Remember`.
    Done {
        id: OperationId,
    },
    /// Load balancer to backend: a health check that the process itself must answer.
    Check {
        round: u32,
    },
    /// A health check that only opens a connection to the backend's machine.
    Connect {
        round: u32,
    },
    /// The reply to a successful `Check` or `Connect` health check.
    Healthy {
        round: u32,
    },
    /// Rate limiter to shared cache: counts one request of `client` against `limit`.
    Count {
        ticket: Ticket,
        client: u32,
        limit: Limit,
    },
    /// Shared cache to rate limiter: whether the counted request is within the limit.
    Counted {
        ticket: Ticket,
        is_allowed: bool,
    },
    /// Search coordinator to another index shard: requests its hits for a search.
    Query {
        id: OperationId,
        key: KeyId,
    },
    /// Index shard to search coordinator: the matching row, if this shard has it.
    Hits {
        id: OperationId,
        cell: Option<Cell>,
    },
    /// Autoscaler to process: requests the number of requests since the last poll.
    Poll,
    Polled {
        requests: u64,
    },
    /// Autoscaler to process: requests the CPU time used since the last poll.
    PollCpu,
    PolledCpu {
        busy: SimDuration,
    },
    /// Autoscaler to load balancer: of the processes from `first` to `last`, only the first `serving` are in
    /// service.
    Scaled {
        first: NodeId,
        last: NodeId,
        serving: u16,
    },
    /// Memory store to its callers: the sender is now the primary of `pair`.
    Primary {
        pair: (NodeId, NodeId),
    },
    /// Load balancer to its peers and callers: the sender serves the address of `owner`.
    AddressClaimed {
        owner: NodeId,
    },
    /// Worker to cache: asks whether the event with this ID was already processed.
    HasSeen {
        id: OperationId,
        event: u64,
    },
    /// Cache to worker: whether an event was already processed.
    Seen {
        id: OperationId,
        is_seen: bool,
    },
    /// Worker to cache: records an event as processed. The reply is `Done`.
    Remember {
        id: OperationId,
        event: u64,
    },
}

/// The message class of cache lookups and similar requests. The other classes of this crate follow it.
pub const CLASS_LOOK_UP: u8 = 50;
pub const CLASS_LOOKED_UP: u8 = 51;
pub const CLASS_CHECK: u8 = 52;
pub const CLASS_FEED_ASKED: u8 = 53;
pub const CLASS_FEED: u8 = 54;

impl FrontMessage {
    pub fn transport(&self) -> Transport {
        if matches!(self, FrontMessage::AddressClaimed { .. }) {
            Transport::Datagram
        } else {
            Transport::Pooled
        }
    }

    pub fn class(&self) -> u8 {
        use FrontMessage::*;
        match self {
            Get { .. }
            | Put { .. }
            | Remove { .. }
            | Count { .. }
            | Query { .. }
            | HasSeen { .. }
            | Remember { .. } => CLASS_LOOK_UP,
            Found { .. } | Done { .. } | Counted { .. } | Hits { .. } | Seen { .. } => CLASS_LOOKED_UP,
            Check { .. }
            | Connect { .. }
            | Healthy { .. }
            | Poll
            | Polled { .. }
            | PollCpu
            | PolledCpu { .. }
            | Scaled { .. }
            | AddressClaimed { .. }
            | Primary { .. } => CLASS_CHECK,
        }
    }

    pub fn bytes(&self) -> u32 {
        let payload = match self {
            FrontMessage::Put { cell, .. } | FrontMessage::Found { cell: Some(cell), .. } => cell.bytes,
            _ => 0,
        };
        (HEADER_BYTES + 20).saturating_add(payload)
    }

    /// Returns whether this message is a reply that a request waits for.
    pub fn is_answer(&self) -> bool {
        self.class() == CLASS_LOOKED_UP
    }

    /// Returns the operation that a cache read or write message belongs to, or `None` for other messages.
    pub fn operation(&self) -> Option<OperationId> {
        match self {
            FrontMessage::Get { id, .. }
            | FrontMessage::Found { id, .. }
            | FrontMessage::Put { id, .. }
            | FrontMessage::Remove { id, .. }
            | FrontMessage::Done { id } => Some(*id),
            _ => None,
        }
    }
}

/// A timer set by a load balancer, service, cache, worker or similar part.
#[derive(Clone, Copy, Debug)]
pub enum FrontTimer {
    /// The oldest call in flight may have timed out.
    Calls,
    /// The oldest cache lookup may have timed out.
    LookUps,
    /// The oldest wait for a pooled connection may have timed out.
    Pool,
    /// The backoff before retry number `attempt` of an operation has ended.
    Again {
        id: OperationId,
        attempt: u8,
    },
    /// A request resumes its instructions after a `wait` or a retry backoff.
    Resume {
        id: OperationId,
    },
    /// A load balancer begins a round of health checks.
    Check,
    /// A write-behind cache has a row that is due to be flushed, or a load balancer's master-down interval may be over.
    Due,
    /// A worker sends its consumer group heartbeat.
    Alive,
    /// A worker's oldest request to its event source may have timed out.
    Asked,
    Retry,
    /// A worker commits its offsets.
    Tell,
    /// The oldest request to a shared rate limit counter may have timed out.
    Counts,
    /// The periodic tick of a queue, index, memory store, autoscaler or queue worker, or of a load balancer's
    /// advertisements.
    Tick,
    /// A third-party provider has finished processing a call.
    Served {
        ticket: Ticket,
    },
}

/// A token that identifies a completed piece of CPU work or disk sync.
#[derive(Clone, Copy, Debug)]
pub enum FrontToken {
    /// A worker has finished the CPU work for a partition's next event, which can now be written to the
    /// stores.
    Processed { partition: u16, generation: u64 },
    /// All replies from a worker's event source that arrived by this time have been handled, so older
    /// requests can time out.
    QuestionsExpire(SimTime),
    /// All store replies that arrived by this time have been handled, so older calls can time out.
    CallsExpire(SimTime),
    /// A saga's log record for its next write is on disk.
    SagaLogged { id: OperationId },
    /// The oldest write that waits for a journal sync is on disk.
    Journalled,
}

/// An event that a service, cache, load balancer, worker or similar node reports to observers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum FrontEvent {
    /// A load balancer took a backend out of rotation, after missed health checks or failed requests.
    Out {
        balancer: NodeId,
        backend: NodeId,
        by_check: bool,
    },
    /// A load balancer put a backend back into rotation.
    Back {
        balancer: NodeId,
        backend: NodeId,
    },
    /// A service's circuit breaker for one of its callees opened.
    BreakerOpened {
        service: NodeId,
    },
    BreakerClosed {
        service: NodeId,
    },
    /// A write-behind cache accepted a write, with the version that the cache assigned.
    Taken {
        key: KeyId,
        content: Versioned,
    },
    /// A service is about to write a row, based on the version `seen` that the same request read or wrote
    /// earlier.
    BuildsUpon {
        id: OperationId,
        key: KeyId,
        seen: Versioned,
    },
    /// An event log, queue or memory store accepted a write, with the version that it assigned.
    Logged {
        key: KeyId,
        content: Versioned,
    },
    /// A worker's writes to a store have failed several times in a row.
    StoreGone {
        worker: NodeId,
    },
    StoreBack {
        worker: NodeId,
    },
    /// A worker skipped an event, because it ran out of attempts or the event was malformed.
    Skipped {
        worker: NodeId,
    },
    /// A service reports a transaction event of a request program to the checkers.
    Transaction(TransactionEvent),
    /// A store accepted a write, and the service has yet to notify other components of it.
    Stored {
        key: KeyId,
        write: u64,
    },
    /// A change-data-capture connector has read a write from a binlog.
    Captured {
        key: KeyId,
        write: u64,
    },
    /// A write has taken effect in the derived data store, such as a search index, that `node` belongs to.
    Applied {
        node: NodeId,
        key: KeyId,
        write: u64,
    },
    /// An event with timestamp `at` is about to be sent to the [counted](crate::counted) log or queue
    /// `channel`.
    Offered {
        channel: NodeId,
        id: u64,
        key: KeyId,
        at: SimTime,
    },
    /// The outcome of sending an event to a log or queue whose events are aggregated.
    Published {
        channel: NodeId,
        id: u64,
        key: KeyId,
        at: SimTime,
        outcome: Outcome,
    },
    /// A rate limit has let a request of a client through.
    Admitted {
        client: u32,
    },
    /// A request writes `late_ms` after the lease of its lock expired.
    LeaseOver {
        service: NodeId,
        late_ms: u32,
    },
    /// A store refused a write because it has seen a fencing token higher than `token`.
    TokenRefused {
        service: NodeId,
        token: u64,
    },
    /// A queue moved a message to the dead letters.
    DeadLetter {
        queue: NodeId,
    },
    /// The replica of a memory store has made itself the primary, or a load balancer has taken over an address.
    Promoted {
        node: NodeId,
    },
    /// An autoscaler found a process dead, and will replace it.
    Replaces {
        autoscaler: NodeId,
        process: NodeId,
    },
    /// An autoscaler changed its desired number of processes.
    Scales {
        autoscaler: NodeId,
        from: u16,
        to: u16,
    },
}

impl FrontEvent {
    /// Encodes the event as one word for the trace hash.
    pub fn word(&self) -> u64 {
        let word = |kind: u64, node: NodeId, other: NodeId, more: u64| {
            kind << 40 ^ u64::from(node.0) << 24 ^ u64::from(other.0) << 8 ^ more
        };
        match *self {
            FrontEvent::Out { balancer, backend, by_check } => word(1, balancer, backend, by_check.into()),
            FrontEvent::Back { balancer, backend } => word(2, balancer, backend, 0),
            FrontEvent::BreakerOpened { service } => word(3, service, service, 0),
            FrontEvent::BreakerClosed { service } => word(4, service, service, 0),
            FrontEvent::Taken { key, content } => {
                5 << 40 ^ content.value ^ content.version.rotate_left(17) ^ u64::from(key)
            }
            FrontEvent::BuildsUpon { id, seen, .. } => {
                6 << 40 ^ id.0.rotate_left(7) ^ seen.value ^ seen.version.rotate_left(17)
            }
            FrontEvent::Logged { key, content } => {
                7 << 40 ^ content.value ^ content.version.rotate_left(17) ^ u64::from(key)
            }
            FrontEvent::StoreGone { worker } => word(8, worker, worker, 0),
            FrontEvent::StoreBack { worker } => word(9, worker, worker, 0),
            FrontEvent::Skipped { worker } => word(10, worker, worker, 0),
            FrontEvent::Transaction(event) => 11 << 40 ^ event.word(),
            FrontEvent::Stored { write, .. } => 12 << 40 ^ write,
            FrontEvent::Captured { write, .. } => 13 << 40 ^ write,
            FrontEvent::Applied { node, write, .. } => word(14, node, node, write),
            FrontEvent::Offered { key, .. } => 21 << 40 ^ u64::from(key),
            FrontEvent::Published { key, outcome, .. } => 22 << 40 ^ u64::from(key) ^ outcome.word() << 56,
            FrontEvent::Admitted { client } => 15 << 40 ^ u64::from(client),
            FrontEvent::LeaseOver { service, late_ms } => word(19, service, service, late_ms.into()),
            FrontEvent::TokenRefused { service, token } => word(20, service, service, token),
            FrontEvent::DeadLetter { queue } => word(16, queue, queue, 0),
            FrontEvent::Promoted { node } => word(17, node, node, 0),
            FrontEvent::Replaces { autoscaler, process } => word(23, autoscaler, process, 0),
            FrontEvent::Scales { autoscaler, to, .. } => word(18, autoscaler, autoscaler, to.into()),
        }
    }
}

faultline_engine::trait_alias! {
    /// A process type that can host the roles of this crate.
    pub trait FrontHost = LogHost + Process<
        Message: From<FrontMessage> + From<FeedMessage> + From<Request> + From<Heartbeat>
            + From<Response> + From<Selected> + From<Steps> + From<Stepped> + From<faultline_workload::statement::Statement>,
        Timer: From<FrontTimer>,
        Token: From<FrontToken>,
        Output: From<FrontEvent>,
        Disk: DiskImage<Record: From<SagaRecord> + From<JournalRecord>>,
    >
}
