//! Produces a client's next operation and its arrival time, from generated or recorded traffic.
//!
//! The load is open loop: operations arrive whether or not earlier ones were answered. Each client is a
//! Poisson process at its share of the rate, so together they form a Poisson process at the full rate. All
//! draws come from the client's own random streams, so every cluster of a run gets the same requests at the
//! same times.

use super::data::Kinds;
use super::keys::KeySpace;
use super::operation::{KeyId, OperationId, OperationKind, Request};
use super::program::Draw;
use super::recorded::Recording;
use super::shape::Shape;
use super::steps::{RequestKinds, Steps};
use super::zipf::Zipf;
use faultline_engine::random::mix;
use faultline_engine::{Purpose, SimDuration, SimTime, Stream};
use std::ops::Range;
use std::rc::Rc;

/// The workload description shared by all clients of a run.
#[derive(Clone)]
pub struct Traffic {
    pub keys: KeySpace,
    /// The mapping from keys to kinds of data.
    pub data: Kinds,
    pub source: Source,
    /// Number of client processes that share the traffic.
    pub clients: u32,
    /// Whether writes increment their rows instead of overwriting them.
    pub counts: bool,
    /// Row payload size in bytes, indexed by kind of data; `None` uses the workload's size.
    pub sizes: Vec<Option<u32>>,
    /// The keys of rows that workers derive from other rows. Clients never request them.
    pub derived: Range<KeyId>,
    /// Whether all requests are statements that somebody types. Databases then have transactions, and rings have room
    /// for CQL tables.
    pub has_console: bool,
}

impl Traffic {
    /// Returns whether the scenario defines named kinds of requests rather than plain reads and writes.
    pub fn has_requests(&self) -> bool {
        matches!(&self.source, Source::Generated(Generated { requests: Some(_), .. }))
    }

    /// Returns a row's payload size in bytes, or `None` if its kind of data specifies no size.
    pub fn size_of(&self, key: KeyId) -> Option<u32> {
        *self.sizes.get(self.data.of(key))?
    }

    /// Applies the payload size of the row's kind of data to a write.
    fn sized(&self, request: Request) -> Request {
        match self.size_of(request.key) {
            Some(bytes) if request.is_write() && !request.is_delete() => Request { bytes, ..request },
            _ => request,
        }
    }

    /// Returns the operation kind of an ordinary write: an increment or an overwrite.
    fn write(&self) -> OperationKind {
        if self.counts { OperationKind::Increment } else { OperationKind::Write }
    }
}

/// The source of a workload's operations: a generator or a recording.
#[derive(Clone)]
#[allow(clippy::large_enum_variant, reason = "there is one for a group of users, and every request reads it")]
pub enum Source {
    Generated(Generated),
    Recorded(Rc<Recording>),
}

/// Parameters of generated traffic.
#[derive(Clone)]
pub struct Generated {
    /// Total request rate of all clients, per second.
    pub rate_per_s: f64,
    /// Share of reads, 0 to 1.
    pub reads: f64,
    /// Fraction of writes that are deletes, 0 to 1.
    pub deletes: f64,
    /// Fraction of the writes in a counting workload that are decrements, 0 to 1.
    pub decrements: f64,
    /// Fractions of reads that are scans, top-N queries and joins; the rest are point reads.
    pub queries: QueryShares,
    pub popularity: Zipf,
    /// Payload of a write in bytes, both ends included.
    pub payload_bytes: [u32; 2],
    /// The mix of multi-step requests; `None` if every request is a single read or write.
    pub requests: Option<RequestKinds>,
    /// Fraction of multi-step requests that contend for the same rows, 0 to 1.
    pub contention: f64,
    pub shape: Shape,
}

/// Fractions of reads that are multi-row queries. Each is at least 0, and their sum is at most 1.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct QueryShares {
    pub scans: f64,
    pub tops: f64,
    pub joins: f64,
    /// Number of rows that a scan covers or a top-N query requests.
    pub rows: u16,
}

impl QueryShares {
    fn kind(&self, drawn: f64) -> OperationKind {
        let QueryShares { scans, tops, joins, .. } = *self;
        match drawn {
            _ if drawn < scans => OperationKind::Scan,
            _ if drawn < scans + tops => OperationKind::Top,
            _ if drawn < scans + tops + joins => OperationKind::Join,
            _ => OperationKind::Read,
        }
    }
}

/// Number of rows that refer to the same row in a join, such as videos per channel.
const ROWS_PER_REFERRED: u64 = 20;

/// Generates the requests and arrival times of one client.
#[derive(Clone)]
pub struct Generator {
    traffic: Rc<Traffic>,
    client: u32,
    gaps: Stream,
    keys: Stream,
    kinds: Stream,
    sizes: Stream,
    heat: Stream,
    thinning: Stream,
    /// Index of this client's next operation in the recording.
    cursor: usize,
    /// Number of multi-step requests generated so far.
    requests: u64,
    /// The run's seed. The parameters of statements follow from it, and take nothing from the streams.
    seed: u64,
}

const NANOS_PER_S: f64 = 1e9;

impl Generator {
    pub fn new(traffic: Rc<Traffic>, seed: u64, client: u32, name: &str) -> Generator {
        let stream = |purpose| Stream::named(seed, purpose, name);
        Generator {
            traffic,
            client,
            gaps: stream(Purpose::Arrival),
            keys: stream(Purpose::Key),
            kinds: stream(Purpose::Kind),
            sizes: stream(Purpose::Size),
            heat: stream(Purpose::Heat),
            thinning: Stream::named(seed, Purpose::Arrival, &format!("{name} shape")),
            cursor: client as usize,
            requests: 0,
            seed,
        }
    }

    /// Samples the gap until the next arrival, in units of the mean gap at load factor 1. Returns `None` for
    /// recorded traffic.
    pub fn next_gap(&mut self) -> Option<f64> {
        match self.traffic.source {
            Source::Generated(_) => Some(self.gaps.exponential()),
            Source::Recorded(_) => None,
        }
    }

    /// Decides whether an arrival at `now` is kept, thinning arrivals to follow the load shape.
    pub fn is_due(&mut self, now: SimTime) -> bool {
        match &self.traffic.source {
            Source::Generated(generated) if !generated.shape.is_flat() => {
                self.thinning.chance(generated.shape.level(now))
            }
            _ => true,
        }
    }

    /// Returns this client's mean inter-arrival time at load factor 1; zero for recorded traffic, and for a console.
    pub fn mean_gap(&self) -> SimDuration {
        match &self.traffic.source {
            Source::Generated(generated) if !self.traffic.has_console => SimDuration(
                (NANOS_PER_S * f64::from(self.traffic.clients) / generated.rate_per_s + 0.5) as u64,
            ),
            _ => SimDuration::ZERO,
        }
    }

    /// Returns the time of this client's next recorded operation; `None` at the end of the recording or for
    /// generated traffic.
    pub fn next_recorded(&self) -> Option<SimTime> {
        match &self.traffic.source {
            Source::Generated(_) => None,
            Source::Recorded(recording) => {
                recording.operations.get(self.cursor).map(|next| SimTime(next.at_ns))
            }
        }
    }

    /// Like [`next_steps`](Self::next_steps), with the request's index among the named ones.
    pub(crate) fn next_named(&mut self, id: OperationId, hot_share: f64) -> Option<(u8, Steps)> {
        let traffic = Rc::clone(&self.traffic);
        let Source::Generated(generated) = &traffic.source else { return None };
        let requests = generated.requests.as_ref()?;
        let (key, bytes, is_hot) = self.next_row(generated, hot_share);
        let is_contended = generated.contention > 0.0 && self.heat.chance(generated.contention);
        let (drawn, own) = (self.kinds.unit(), (if is_contended { 0 } else { key }, bytes));
        let serial = self.requests * u64::from(traffic.clients) + u64::from(self.client);
        self.requests += 1;
        let number = requests.number(drawn);
        let seed = || mix(mix(self.seed) ^ serial);
        if let Some(invocation) = traffic
            .keys
            .database()
            .and_then(|own| own.invoke(number.into(), seed(), serial, is_hot || is_contended))
        {
            return Some((number, crate::sql_request::steps_of(invocation, id, traffic.keys.row_ids()?)));
        }
        let key = &mut |stream: &mut Stream| generated.popularity.sample(stream) - 1;
        let program =
            requests.program(drawn, id, Draw { key, stream: &mut self.keys, own, is_contended, serial });
        let mut steps = program
            .unwrap_or_else(|| requests.request(drawn, id, own, (traffic.keys.drawn(), &traffic.data)));
        if !traffic.sizes.is_empty() {
            steps.0 = steps.0.iter().map(|step| traffic.sized(*step)).collect();
        }
        Some((number, steps))
    }

    /// Samples a key and a write payload size in bytes. Also returns whether a hot-key fault chose the key.
    fn next_row(&mut self, generated: &Generated, hot_share: f64) -> (KeyId, u32, bool) {
        let rank = generated.popularity.sample(&mut self.keys);
        let [low, high] = generated.payload_bytes;
        let size = low + self.sizes.below(high - low + 1);
        // Only the hot-key stream is consumed here, and only during a hot-key fault, so other draws do not
        // shift.
        let hot = hot_share > 0.0 && self.heat.chance(hot_share);
        (if hot { 0 } else { rank - 1 }, size, hot)
    }

    /// Returns the operation that is due now. A fraction `hot_share` of generated operations goes to the most
    /// popular key.
    pub fn next_arrival(&mut self, id: OperationId, hot_share: f64) -> Option<Request> {
        let traffic = Rc::clone(&self.traffic);
        match &traffic.source {
            Source::Generated(generated) => {
                let read = self.kinds.chance(generated.reads);
                let (key, size, _) = self.next_row(generated, hot_share);
                if !read {
                    let deletes = generated.deletes > 0.0 && self.kinds.chance(generated.deletes);
                    let takes = generated.decrements > 0.0 && self.kinds.chance(generated.decrements);
                    let (kind, size) = if deletes {
                        (OperationKind::Delete, 0)
                    } else if takes {
                        (OperationKind::Decrement, size)
                    } else {
                        (self.traffic.write(), size)
                    };
                    return Some(traffic.sized(Request::point(id, kind, key, size)));
                }
                let queries = generated.queries;
                let kind =
                    if queries.rows > 0 { queries.kind(self.kinds.unit()) } else { OperationKind::Read };
                Some(query(id, kind, key, queries.rows, &self.traffic.keys))
            }
            Source::Recorded(recording) => {
                let next = recording.operations.get(self.cursor)?;
                self.cursor += self.traffic.clients as usize;
                let kind = if next.is_write { self.traffic.write() } else { OperationKind::Read };
                Some(Request::point(id, kind, next.key, next.bytes))
            }
        }
    }

    pub fn keys(&self) -> &KeySpace {
        &self.traffic.keys
    }

    pub fn client(&self) -> u32 {
        self.client
    }
}

/// Builds a point read, scan, top-N query or join that starts at `key`.
fn query(id: OperationId, kind: OperationKind, key: KeyId, rows: u16, keys: &KeySpace) -> Request {
    let mut request = Request::point(id, kind, key, 0);
    match kind {
        OperationKind::Scan => {
            let last = (keys.rank(key) as usize + usize::from(rows) - 1).min(keys.len() - 1);
            request.end = keys.order()[last];
            request.rows = rows;
        }
        OperationKind::Top => request.rows = rows,
        OperationKind::Join => {
            let referred = (keys.drawn() as u64 / ROWS_PER_REFERRED).max(1);
            request.end = (mix(u64::from(key)) % referred) as KeyId;
        }
        _ => {}
    }
    request
}
