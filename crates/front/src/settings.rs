//! The configuration of load balancers, services, caches and workers.

use crate::counted::CountedChannel;
use crate::gate::Limiting;
use crate::queue::Connection;
use faultline_call::breaker::Breaker;
use faultline_call::pool::Pool;
use faultline_call::retry::Retries;
use faultline_call::row_cache::CacheLimits;
use faultline_engine::{Distribution, NodeId, SimDuration};
use faultline_event_log::settings::{Log, Producing};
use faultline_setting::Settings;
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use faultline_workload::route::{Owners, Topology, Way};
use faultline_workload::sampling::{Sample, Split};
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::rc::Rc;

/// Who gets the next request of a load balancer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Balancing {
    /// Each in turn (round robin).
    #[setting(choice = "each in turn")]
    InTurn,
    /// Whoever has the fewest requests under way (least connections).
    #[setting(choice = "the least busy")]
    LeastBusy,
}

/// What a service does with a cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Caching {
    /// Reads look there first, and put there what they found in the store. A write removes its row from the cache.
    #[setting(choice = "look aside, remove what is written")]
    Aside,
    /// The same, but a write puts its row into the cache.
    #[setting(choice = "write through")]
    WriteThrough,
    /// Reads look there first. A write goes to the cache alone, which answers at once and writes it to its store later.
    #[setting(choice = "write behind")]
    WriteBehind,
    /// Reads look there first. Writes leave the cache alone: old rows stay until their time to live ends.
    #[setting(choice = "look aside, wait until rows expire")]
    Expire,
}

impl Caching {
    /// Returns whether the cache is updated or invalidated after a write to the store.
    pub fn tells(self) -> bool {
        matches!(self, Caching::Aside | Caching::WriteThrough)
    }
}

/// When a service takes an event for written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum PublishAcks {
    /// When the leader of the partition has it (`acks=1`).
    #[setting(choice = "leader has it (acks=1)")]
    Leader,
    /// When it is committed (`acks=all`): a majority of its replicas has it, or all that are in sync.
    #[setting(choice = "its replicas have it (acks=all)")]
    All,
}

/// The settings shared by all nodes of one load balancer.
pub struct BalancerSettings {
    /// The nodes that the load balancer forwards requests to.
    pub backends: Vec<NodeId>,
    /// The kinds of data that each backend serves, as `[reads, writes]`.
    pub carried: Vec<[Carried; 2]>,
    /// The traffic weights of the load balancer's groups of backends.
    pub split: Split,
    /// The backends that an autoscaler has not started yet.
    pub standing_by: Vec<NodeId>,
    pub limiting: Option<Rc<Limiting>>,
    pub data: Kinds,
    pub balancing: Balancing,
    pub check: Option<HealthCheck>,
    pub timeout: SimDuration,
    /// The client's time-out, after which it closes its connection to the load balancer.
    pub patience: SimDuration,
    /// Number of failures within `fail_timeout` after which a backend is avoided for `fail_timeout`. Zero
    /// disables this.
    pub max_fails: u32,
    pub fail_timeout: SimDuration,
    /// Whether failed reads and refused writes are retried at another backend.
    pub next_if_failed: bool,
    /// Number of retries of a refused connection if `next_if_failed` is off. With `redispatch`, they go to
    /// another backend.
    pub connect_retries: u8,
    pub redispatch: bool,
    pub in_flight_max: usize,
    pub service: Distribution,
}

/// The settings of a load balancer's active health checks.
#[derive(Clone, Copy, Debug)]
pub struct HealthCheck {
    pub interval: SimDuration,
    /// Number of consecutive failed health checks that take a backend out of rotation.
    pub fall: u32,
    /// Number of consecutive successful health checks that put a backend back into rotation.
    pub rise: u32,
    /// Whether the backend process must answer the check. Otherwise its machine only has to accept a
    /// connection.
    pub is_http: bool,
}

/// The settings shared by all processes of one service.
pub struct AppSettings {
    /// The stores and services that the service calls. A write goes to every callee for its kind of data, in
    /// order, and a read goes to the first.
    pub callees: Vec<Callee>,
    /// The purpose of each callee that only approves requests or is notified of them. These are the last
    /// `sides.len()` entries of `callees`.
    pub sides: Vec<Side>,
    /// Whether approval and notification calls run concurrently instead of one after another.
    pub calls_at_once: bool,
    /// The first search index, as its position in `callees` and the fraction of reads that search it.
    pub searches: Option<(usize, f64)>,
    /// The remaining search indexes, each as its position in `callees` and the fraction of reads that search
    /// it.
    pub further_searches: Vec<(usize, f64)>,
    /// The traffic weights of the callees, excluding those that only approve requests or are notified of
    /// them.
    pub split: Split,
    pub limiting: Option<Rc<Limiting>>,
    pub shedding: Option<Shedding>,
    /// The first event log, which takes writes in place of the stores or is notified of them afterwards.
    pub publishing: Option<Publishing>,
    pub further_publishing: Vec<Publishing>,
    /// The service's logs and queues whose events are aggregated by workers.
    pub counted: Vec<CountedChannel>,
    /// The mapping from each row to its kind of data.
    pub data: Kinds,
    pub cache: Option<CacheWay>,
    /// The caches that a read tries after the first cache.
    pub further_caches: Vec<CacheWay>,
    pub in_flight_max: usize,
    /// Maximum number of requests that may wait for a thread.
    pub queue_max: usize,
    pub pool: Pool,
    pub timeout: SimDuration,
    pub cache_timeout: SimDuration,
    /// Maximum number of times that a transaction is retried after a conflict.
    pub transaction_retries: u32,
    pub retries: Option<Retries>,
    pub breaker: Option<Breaker>,
    pub service: Distribution,
}

impl AppSettings {
    pub(crate) fn logs(&self) -> impl Iterator<Item = &Publishing> {
        self.publishing.iter().chain(&self.further_publishing)
    }

    pub(crate) fn caches(&self) -> impl Iterator<Item = &CacheWay> {
        self.cache.iter().chain(&self.further_caches)
    }
}

/// How a service writes to an event log.
pub struct Publishing {
    pub log: Rc<Log>,
    pub producing: Producing,
    /// The kinds of data written to this log in place of the stores. The kinds in `notified` are published
    /// after the store write.
    pub carried: Carried,
    pub notified: Carried,
    /// The kinds of data whose source of truth receives its writes in the order of this log.
    pub ordered: Carried,
    /// The kinds of data whose reads are published to this log as events.
    pub notified_of_reads: Carried,
    /// The subset of write and read notifications that this log receives.
    pub sample: Sample,
}

/// The reason why a service calls a component that is not the row's source of truth.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Side {
    /// The callee must approve a request before it begins.
    Consulted,
    /// The callee is notified of each write that the stores have accepted.
    Notified,
}

/// The load shedding policy: which requests a busy service refuses first.
pub struct Shedding {
    /// The number of running and queued requests at which load shedding starts.
    pub above: usize,
    /// The ID ranges of low-priority clients. If empty, the reads of all clients are shed instead.
    pub clients: Vec<Range<u32>>,
}

/// A store or service that a service, a cache or a worker calls.
#[derive(Clone)]
pub struct Callee {
    pub way: Rc<Way>,
    /// The kinds of data that are read from this callee. `written` has the kinds that are written to it.
    pub carried: Carried,
    pub written: Carried,
    /// Whether calls use a bounded connection pool, as they do for database servers without a proxy.
    pub is_pooled: bool,
    /// The nodes that announce changes to this callee's topology.
    pub told_by: Vec<NodeId>,
    /// Whether `told_by` is a configuration service, which a restarted process asks for the current
    /// primaries.
    pub is_asked_at_start: bool,
    pub semantics: Semantics,
    /// Whether it takes a whole request of statements, as a service does, and not the statements one by one.
    pub runs_requests: bool,
    /// The kinds of data whose reads are sent to this callee as events, if it is a notified callee.
    pub notified_of_reads: Carried,
    /// The subset of requests or events that this callee receives for approval, as notifications, or from
    /// workers.
    pub sample: Sample,
}

/// The kinds of writes that a store supports, which decide how a service executes a request's instructions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Semantics {
    /// The store supports conditional writes, increments and transactions.
    Database,
    /// The store only overwrites rows, and the last write wins.
    Overwrites,
    CompareAndSet,
    Counters,
    /// The store supports conditional writes and increments on single rows, but no transactions.
    Atomic,
}

/// A service's settings for one cache that it uses.
#[derive(Clone)]
pub struct CacheWay {
    pub caching: Caching,
    /// The kinds of data that this cache holds.
    pub carried: Carried,
    pub nodes: Rc<CacheNodes>,
}

/// The nodes of a cache, and the consistent hash ring that assigns keys to them.
pub struct CacheNodes {
    nodes: Vec<NodeId>,
    /// The points of the hash ring in ascending order, each with the index of the node that owns the keys up
    /// to it.
    points: Vec<(u32, u16)>,
    keys: KeySpace,
}

/// Number of hash ring points per cache node, as many as libketama gives one server.
const POINTS_PER_NODE: u32 = 160;

impl CacheNodes {
    /// Builds a consistent hash ring over `nodes`, so that adding or removing a node moves few keys.
    pub fn new(nodes: Vec<NodeId>, keys: KeySpace) -> CacheNodes {
        use faultline_engine::random::mix;
        let place = |node: usize, point: u32| (mix((node as u64) << 32 | u64::from(point)) >> 32) as u32;
        let of_node = |node: usize| (0..POINTS_PER_NODE).map(move |point| (place(node, point), node as u16));
        let mut points: Vec<(u32, u16)> = (0..nodes.len()).flat_map(of_node).collect();
        points.sort_unstable();
        CacheNodes { nodes, points, keys }
    }

    /// Returns the cache node that owns a key.
    pub fn of(&self, key: KeyId) -> NodeId {
        match self.nodes[..] {
            [only] => only,
            _ => self.nodes[usize::from(self.place_of(key))],
        }
    }

    pub fn all(&self) -> &[NodeId] {
        &self.nodes
    }

    fn place_of(&self, key: KeyId) -> u16 {
        let at = self.points.partition_point(|(place, _)| *place < self.keys.row_point(key));
        self.points[at % self.points.len()].1
    }

    /// Builds a routing table over `endpoints` that sends each key to its cache node.
    pub fn way_among(&self, endpoints: Vec<NodeId>) -> Way {
        let places: Vec<u16> = self
            .nodes
            .iter()
            .map(|node| endpoints.iter().position(|other| other == node).unwrap_or(0) as u16)
            .collect();
        let owners = match self.nodes.len() {
            1 => Owners::of_all(places),
            _ => Owners::new(
                (0..self.keys.len() as KeyId).map(|key| places[usize::from(self.place_of(key))]).collect(),
                1,
            ),
        };
        Way {
            endpoints,
            topology: Rc::new(Topology { owners: Some(owners), ..Topology::default() }),
            ..Way::default()
        }
    }

    /// Builds a routing table over the cache's own nodes that sends each key to its owner.
    pub fn way(&self) -> Way {
        self.way_among(self.nodes.clone())
    }
}

/// The settings shared by all nodes of one cache.
pub struct CacheSettings {
    pub room: CacheLimits,
    /// The number of keys in the key space.
    pub keys: usize,
    /// The write-behind settings, if this is a write-behind cache.
    pub behind: Option<Rc<Behind>>,
    /// The settings of the store client, if this is a read-through cache.
    pub through: Option<Rc<AppSettings>>,
    pub service: Distribution,
}

/// The settings of a write-behind cache.
pub struct Behind {
    pub store: Callee,
    /// The delay from a row's first unflushed write until the row is flushed to the store.
    pub delay: SimDuration,
    /// Maximum number of rows in flight to the store.
    pub batch: usize,
    /// Maximum number of dirty rows that the cache buffers.
    pub rows_max: usize,
    /// The delay before a failed flush is retried.
    pub retry: SimDuration,
    pub timeout: SimDuration,
    pub pool: Pool,
}

/// A worker's offset commit policy. Events after the committed offset are processed again after a crash.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommitPolicy {
    /// Commits offsets before processing the fetched events, so a crash loses unprocessed ones (at most
    /// once).
    First,
    /// Commits offsets at this interval (at least once).
    Every(SimDuration),
    /// Commits the offset after each event, before processing the next.
    Each,
}

/// Where a consumer takes its events from.
pub enum Source {
    Log(Rc<Log>),
    /// A message queue, read by `threads` threads that each process one message at a time.
    Queue {
        node: NodeId,
        threads: u16,
    },
    /// A database's binlog, given as the servers of each shard.
    Binlog(Vec<Vec<NodeId>>),
    /// The consumer writes out the counts computed by an [aggregator](crate::aggregator) in the same process.
    Sums,
}

/// The action that a consumer performs for an event at one of its stores.
#[derive(Clone, Debug, PartialEq)]
pub enum Delivery {
    /// Writes the row. If `is_reported`, the consumer reports the write to the checker of derived copies,
    /// because the store does not.
    Write {
        is_reported: bool,
    },
    /// Writes the row to a second primary, marked so that it is not replicated back.
    Replicate,
    /// Writes `rows` other rows chosen from `among` (fan-out).
    Derive {
        rows: u16,
        among: Rc<[KeyId]>,
    },
    /// Removes the row from a cache.
    Invalidate,
    Publish,
    /// Reads the row, and continues once the read is answered.
    Consult,
    /// Asks a cache whether the event was already processed, and drops it if so. `salt` separates different
    /// groups of workers.
    DropIfSeen {
        salt: u64,
    },
    /// Records the event as processed in the deduplication cache.
    Remember {
        salt: u64,
    },
    /// Sends a follow-up event about a row from `among`, unless the chain of follow-up events is already too
    /// long.
    Requeue {
        among: Rc<[KeyId]>,
    },
}

/// The settings shared by one group of workers, or by a database's change-data-capture connector.
pub struct ConsumerSettings {
    pub source: Source,
    /// The queues that the consumer reads besides `source`, each with the same number of threads.
    pub further_queues: Vec<NodeId>,
    /// The queues that tie deliveries to connections, with their connection settings.
    pub connections: Vec<(NodeId, Connection)>,
    /// The destinations of events. Each event goes to every store for its kind of data, in order.
    pub stores: Vec<Callee>,
    /// The action to perform at each store, indexed like `stores`.
    pub deliveries: Vec<Delivery>,
    /// The first event log among `stores`. The others follow in `further_publishing`, in the same order.
    pub publishing: Option<Publishing>,
    pub further_publishing: Vec<Publishing>,
    /// The logs and queues among `stores` whose events are aggregated by workers.
    pub counted: Vec<CountedChannel>,
    /// The kinds of data whose write order is set by the source log, which accepted them in place of the
    /// stores.
    pub ordered: Carried,
    /// Whether store calls reuse the operation IDs of the original requests. Must be false if several
    /// consumer groups read the same events.
    pub keeps_ids: bool,
    pub data: Kinds,
    pub telling: CommitPolicy,
    pub fetch_events: u32,
    pub timeout: SimDuration,
    pub backoff_first: SimDuration,
    pub backoff_max: SimDuration,
    /// Maximum number of attempts to write an event before it is skipped. `None` retries until it succeeds.
    pub attempts: Option<u8>,
    /// Whether a malformed event is skipped immediately.
    pub sets_aside: bool,
    /// Whether a single thread processes the events of all partitions.
    pub has_one_thread: bool,
    pub service: Distribution,
}

impl ConsumerSettings {
    pub(crate) fn logs(&self) -> impl Iterator<Item = &Publishing> {
        self.publishing.iter().chain(&self.further_publishing)
    }

    /// Returns a store's index among the [logs](Self::logs), or `None` if it is not an event log.
    pub(crate) fn log_at(&self, store: usize) -> Option<usize> {
        let node = self.stores.get(store)?.way.endpoints.first()?;
        self.logs().position(|to| to.log.brokers.contains(node))
    }

    /// Returns the queue that a thread reads, or `None` if the source is not a queue.
    pub(crate) fn queue_of(&self, thread: u16) -> Option<NodeId> {
        let Source::Queue { node, threads } = self.source else { return None };
        usize::from(thread / threads)
            .checked_sub(1)
            .map_or(Some(node), |further| self.further_queues.get(further).copied())
    }
}
