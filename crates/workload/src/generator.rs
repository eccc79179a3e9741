//! What one client does next, and when: generated or recorded.
//!
//! Open loop: operations arrive whether or not earlier ones were answered. Each
//! client is a Poisson process of its share of the rate; together they are a
//! Poisson process of the whole. Everything is drawn from streams of the client
//! alone, so that every cluster of a run is asked for the same things at the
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

/// What all clients of a run share.
#[derive(Clone)]
pub struct Traffic {
    pub keys: KeySpace,
    /// Which kind of data each row is of.
    pub data: Kinds,
    pub source: Source,
    /// Client processes that share it.
    pub clients: u32,
    /// Whether writes add to their rows, in place of overwriting them.
    pub counts: bool,
    /// By kind of data: the payload of a row, where it has one of its own.
    pub sizes: Vec<Option<u32>>,
    /// The rows that workers make of others, if a design has any. No client asks for them.
    pub derived: Range<KeyId>,
}

impl Traffic {
    /// Whether requests are of kinds that the scenario names.
    pub fn has_requests(&self) -> bool {
        matches!(&self.source, Source::Generated(Generated { requests: Some(_), .. }))
    }

    /// The payload of a row, if its kind of data has one of its own.
    pub fn size_of(&self, key: KeyId) -> Option<u32> {
        *self.sizes.get(self.data.of(key))?
    }

    /// A write with the payload of its kind of data.
    fn sized(&self, request: Request) -> Request {
        match self.size_of(request.key) {
            Some(bytes) if request.is_write() && !request.is_delete() => Request { bytes, ..request },
            _ => request,
        }
    }

    /// What an ordinary write is.
    fn write(&self) -> OperationKind {
        if self.counts { OperationKind::Increment } else { OperationKind::Write }
    }
}

/// Where operations come from.
#[derive(Clone)]
#[allow(clippy::large_enum_variant, reason = "there is one for a group of users, and every request reads it")]
pub enum Source {
    Generated(Generated),
    Recorded(Rc<Recording>),
}

/// Parameters of generated traffic.
#[derive(Clone)]
pub struct Generated {
    /// Of all clients together.
    pub rate_per_s: f64,
    /// Share of reads, 0 to 1.
    pub reads: f64,
    /// Of the writes: the share that are deletes.
    pub deletes: f64,
    /// Of the writes of a traffic that counts: the share that take one away.
    pub decrements: f64,
    /// Of the reads: the shares that are scans, tops and joins; the others read one row.
    pub queries: QueryShares,
    pub popularity: Zipf,
    /// Payload of a write in bytes, both ends included.
    pub payload_bytes: [u32; 2],
    /// What requests are made of, if they are more than one read or write.
    pub requests: Option<RequestKinds>,
    /// Share of the requests of several steps that want the same rows, 0 to 1.
    pub contention: f64,
    pub shape: Shape,
}

/// Shares of the reads that are about more than one row, each from 0, together at most 1.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct QueryShares {
    pub scans: f64,
    pub tops: f64,
    pub joins: f64,
    /// Rows that a scan spans and a top asks for.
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

/// As many rows as one row of the other kind: a video and its channel.
const ROWS_PER_REFERRED: u64 = 20;

/// One client's own traffic.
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
    /// Place of the next recorded operation.
    cursor: usize,
    /// Requests of several steps so far.
    requests: u64,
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
        }
    }

    /// How much work, in units of the mean gap at load factor 1, lies before the
    /// next arrival of generated traffic; none if the traffic is recorded.
    pub fn next_gap(&mut self) -> Option<f64> {
        match self.traffic.source {
            Source::Generated(_) => Some(self.gaps.exponential()),
            Source::Recorded(_) => None,
        }
    }

    /// Whether the shape of the load has room for an arrival now.
    pub fn is_due(&mut self, now: SimTime) -> bool {
        match &self.traffic.source {
            Source::Generated(generated) if !generated.shape.is_flat() => {
                self.thinning.chance(generated.shape.level(now))
            }
            _ => true,
        }
    }

    /// The mean gap of this client at load factor 1.
    pub fn mean_gap(&self) -> SimDuration {
        match &self.traffic.source {
            Source::Generated(generated) => SimDuration(
                (NANOS_PER_S * f64::from(self.traffic.clients) / generated.rate_per_s + 0.5) as u64,
            ),
            Source::Recorded(_) => SimDuration::ZERO,
        }
    }

    /// When the next recorded operation of this client is due; none at the end, or if traffic is generated.
    pub fn next_recorded(&self) -> Option<SimTime> {
        match &self.traffic.source {
            Source::Generated(_) => None,
            Source::Recorded(recording) => {
                recording.operations.get(self.cursor).map(|next| SimTime(next.at_ns))
            }
        }
    }

    /// The request that is due now, where requests are of several kinds; its first step has this number, each further one the next.
    pub fn next_steps(&mut self, id: OperationId, hot_share: f64) -> Option<Steps> {
        let traffic = Rc::clone(&self.traffic);
        let Source::Generated(generated) = &traffic.source else { return None };
        let requests = generated.requests.as_ref()?;
        let (key, bytes) = self.next_row(generated, hot_share);
        let is_contended = generated.contention > 0.0 && self.heat.chance(generated.contention);
        let (drawn, own) = (self.kinds.unit(), (if is_contended { 0 } else { key }, bytes));
        let serial = self.requests * u64::from(traffic.clients) + u64::from(self.client);
        self.requests += 1;
        let key = &mut |stream: &mut Stream| generated.popularity.sample(stream) - 1;
        let program =
            requests.program(drawn, id, Draw { key, stream: &mut self.keys, own, is_contended, serial });
        let mut steps = program
            .unwrap_or_else(|| requests.request(drawn, id, own, (traffic.keys.drawn(), &traffic.data)));
        if !traffic.sizes.is_empty() {
            steps.0 = steps.0.iter().map(|step| traffic.sized(*step)).collect();
        }
        Some(steps)
    }

    /// A key, and the size of what is written to it.
    fn next_row(&mut self, generated: &Generated, hot_share: f64) -> (KeyId, u32) {
        let rank = generated.popularity.sample(&mut self.keys);
        let [low, high] = generated.payload_bytes;
        let size = low + self.sizes.below(high - low + 1);
        // The heat stream moves only while a key is heated, and no other stream moves with it.
        let hot = hot_share > 0.0 && self.heat.chance(hot_share);
        (if hot { 0 } else { rank - 1 }, size)
    }

    /// The operation that is due now. `hot_share` of generated ones go to the most popular key.
    pub fn next_arrival(&mut self, id: OperationId, hot_share: f64) -> Option<Request> {
        let traffic = Rc::clone(&self.traffic);
        match &traffic.source {
            Source::Generated(generated) => {
                let read = self.kinds.chance(generated.reads);
                let (key, size) = self.next_row(generated, hot_share);
                if !read {
                    let deletes = generated.deletes > 0.0 && self.kinds.chance(generated.deletes);
                    let takes = generated.decrements > 0.0 && self.kinds.chance(generated.decrements);
                    let (kind, size) = match () {
                        () if deletes => (OperationKind::Delete, 0),
                        () if takes => (OperationKind::Decrement, size),
                        () => (self.traffic.write(), size),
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

/// A read of some kind that begins at a key.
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
