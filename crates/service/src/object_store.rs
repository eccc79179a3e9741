//! Object store: it keeps checkpoints, views in large pieces (segments), and the counts of old windows (cold storage).
//!
//! Models: a managed store such as S3. It is durable and strongly consistent. The first byte of an answer takes tens of
//! milliseconds, and each request has its own bandwidth. Any number of requests can run at once. An object is always
//! written as a whole.
//!
//! A checkpoint is written only on a condition (like S3's If-Match). When a worker with a later generation number asks for
//! the checkpoint, workers with an earlier number can no longer write it. Each segment of a partition covers a range of
//! offsets. Views that are written twice are kept once.
//!
//! The store can also be used on its own. Then it keeps each row as an object, such as a photo or an invoice. A service,
//! workers or people get, put and delete these objects. The last write wins.
//!
//! Simplified: the store cannot crash and loses nothing, but it can be cut off, paused or slowed. It keeps one checkpoint
//! for each partition. Lists of objects are not divided into pages.

use super::message::{ServiceHost, ServiceMessage, ServiceTimer};
use super::settings::ObjectStoreSpeed;
use super::view::{DEVICES, VIEW_BYTES, View};
use super::worker::checkpoint::Checkpoint;
use faultline_engine::custody::Report;
use faultline_engine::{Context, NodeId, PagedVec, PendingTable, SimDuration};
use faultline_workload::generator::Traffic;
use faultline_workload::holding::{Custody, Held, Holder, Inspection, Medium, StorageState, Visit};
use faultline_workload::operation::{
    Cell, KeyId, Number, OperationKind, Request, Response, Selected, ServedBy, Versioned,
};
use faultline_workload::tally::Tally;
use std::rc::Rc;

/// An object that workers keep in the object store: a checkpoint, raw video views or archived counts.
#[derive(Clone, Debug)]
pub enum Object {
    Checkpoint {
        partition: u16,
        generation: u64,
        state: Rc<Checkpoint>,
    },
    /// Consecutive raw video views from one log partition.
    Segment(Segment),
    /// The view counts of closed time windows, archived in cold storage, by row key.
    Cold(Rc<[(KeyId, Tally)]>),
}

/// Consecutive video view events of one log partition, starting at offset `base`.
#[derive(Clone, Debug)]
pub struct Segment {
    pub partition: u16,
    pub base: u64,
    pub views: Rc<[View]>,
}

/// Identifies the object that a `Get` request asks for.
#[derive(Clone, Copy, Debug)]
pub enum ObjectName {
    /// A partition's newest checkpoint. Getting it fences off writers with an earlier generation.
    Checkpoint { partition: u16, generation: u64 },
    /// The stored batch of video views that contains log offset `offset`, or else the first one after it.
    Segment { partition: u16, offset: u64 },
    /// The archived view counts that exist for `rows` consecutive keys, starting at `first`.
    Cold { first: KeyId, rows: u16 },
}

impl Object {
    pub fn bytes(&self) -> u32 {
        match self {
            Object::Checkpoint { state, .. } => state.bytes(),
            Object::Cold(rows) => 12 * rows.len() as u32,
            Object::Segment(segment) => VIEW_BYTES * segment.views.len() as u32,
        }
    }
}

impl Segment {
    pub fn end(&self) -> u64 {
        self.base + self.views.len() as u64
    }
}

/// Maximum number of in-flight requests at the object store.
const REQUESTS_MAX: usize = 65_536;
/// Upper bound on the duration of an object store request.
const REQUEST_MAX: SimDuration = SimDuration::from_ms(600_000);

/// A reply that is held back until its simulated latency has elapsed.
#[derive(Clone)]
struct Waiting {
    to: NodeId,
    reply: Reply,
}

#[derive(Clone)]
enum Reply {
    /// A reply to a worker or reader of the counting service.
    Service(ServiceMessage),
    Row(Response),
    Rows(Selected),
}

/// The objects stored for one log partition: its checkpoint, fencing generation and raw video views.
#[derive(Clone, Default)]
struct PartitionObjects {
    generation: u64,
    checkpoint: Option<Rc<Checkpoint>>,
    /// Batches of raw video views, sorted by log offset and not overlapping.
    segments: Vec<Segment>,
}

/// A managed, S3-like object store.
#[derive(Clone)]
pub struct ObjectStore {
    speed: Rc<ObjectStoreSpeed>,
    kept: Vec<PartitionObjects>,
    /// The highest packed count ([`Tally`], ordered by code version first) archived in cold storage for each
    /// row, or zero if there is none.
    cold: PagedVec<u64>,
    /// The latest value of each key, when the store is used as a plain key-value store.
    rows: PagedVec<Cell>,
    last_version: u64,
    puts: u64,
    gets: u64,
    traffic: Option<Rc<Traffic>>,
    waiting: PendingTable<Waiting>,
}

impl ObjectStore {
    /// Creates an object store with room for the checkpoints of `partitions` partitions and for `rows` plain
    /// objects.
    pub fn new(speed: Rc<ObjectStoreSpeed>, partitions: u16, rows: usize) -> ObjectStore {
        let partitions = usize::from(partitions);
        ObjectStore {
            rows: PagedVec::filled(Cell::default(), rows),
            last_version: 0,
            puts: 0,
            gets: 0,
            traffic: None,
            speed,
            kept: vec![PartitionObjects::default(); partitions],
            cold: PagedVec::default(),
            waiting: PendingTable::new(REQUEST_MAX, REQUESTS_MAX),
        }
    }

    /// Returns the offset in a partition's checkpoint, or 0 if it has none.
    pub fn checkpointed(&self, partition: u16) -> u64 {
        let checkpoint = self.kept.get(usize::from(partition)).and_then(|kept| kept.checkpoint.as_ref());
        checkpoint.map_or(0, |checkpoint| checkpoint.offset)
    }

    /// Returns the total size in bytes of the stored video views and key-value objects.
    pub fn stored_bytes(&self) -> u64 {
        let segments = self.kept.iter().flat_map(|kept| &kept.segments);
        let views: u64 = segments.map(|segment| u64::from(VIEW_BYTES) * segment.views.len() as u64).sum();
        views + self.rows.iter().map(|row| u64::from(row.bytes)).sum::<u64>()
    }

    /// Returns the numbers of billable puts and gets of plain objects. Deletes are free, and count as
    /// neither.
    pub fn puts_and_gets(&self) -> (u64, u64) {
        (self.puts, self.gets)
    }

    /// Returns the current value of a key-value object.
    pub fn row(&self, key: KeyId) -> Cell {
        self.rows.get(key as usize).copied().unwrap_or_default()
    }

    /// Gives each unwritten object the size configured for its data category, as if it had existed before the
    /// run.
    pub fn with_sizes(self, traffic: Rc<Traffic>) -> ObjectStore {
        ObjectStore { traffic: Some(traffic), ..self }
    }

    /// Preloads an object at the start of a run.
    pub fn load(&mut self, key: KeyId, number: Number) {
        if let Some(row) = self.rows.get_mut(key as usize) {
            row.content = Versioned::initial(number);
            self.last_version = row.content.version;
        }
    }

    /// Handles a get, put or delete of a plain object.
    pub fn on_request<P: ServiceHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        if request.kind == OperationKind::Select {
            // The sums of a key are one object.
            self.gets += 1;
            let selected = request.selected(ServedBy::Primary, |key| self.row(key));
            return self.answer(from, selected.response.bytes, Reply::Rows(selected), ctx);
        }
        if request.is_write()
            && let Some(row) = self.rows.get_mut(request.key as usize)
        {
            self.last_version += 1;
            self.puts += u64::from(!request.is_delete());
            let value = request.value_after(row.content.value);
            let content = Versioned { value, ..request.written(row.content.number, self.last_version) };
            let bytes = if request.is_delete() { 0 } else { request.bytes };
            *row = Cell { content, bytes, count: 0 };
            ctx.report(Report::Stored { shard: 0, write: request.as_write(), version: content.version });
            request.report_addition(true, ctx);
        }
        self.gets += u64::from(!request.is_write());
        let Cell { content, bytes, .. } = self.row(request.key);
        let before = self
            .traffic
            .as_ref()
            .filter(|_| content.value == 0)
            .and_then(|traffic| traffic.size_of(request.key));
        let bytes = before.unwrap_or(bytes);
        let sent = if request.is_write() { 0 } else { bytes };
        let response = Response { served_by: ServedBy::Primary, ..Response::ok(request.id, content, sent) };
        self.answer(from, bytes.max(request.bytes), Reply::Row(response), ctx);
    }

    /// Returns the view count archived for a row in cold storage.
    pub fn cold(&self, key: KeyId) -> Tally {
        Tally(self.cold.get(key as usize).copied().unwrap_or(0))
    }

    /// Returns the number of stored video views for each kind of device, or `None` if none are stored.
    pub fn views_by_device(&self) -> Option<Vec<u64>> {
        let views = self.kept.iter().flat_map(|kept| &kept.segments).flat_map(|segment| segment.views.iter());
        let mut by_device = None;
        for view in views {
            let sums = by_device.get_or_insert_with(|| vec![0; DEVICES]);
            sums[usize::from(view.device)] += 1;
        }
        by_device
    }

    pub fn on_message<P: ServiceHost>(
        &mut self,
        from: NodeId,
        message: ServiceMessage,
        ctx: &mut Context<P>,
    ) {
        match message {
            ServiceMessage::Put { ticket, object } => {
                let bytes = object.bytes();
                let is_taken = self.put(object);
                let reply = ServiceMessage::PutDone { ticket, is_taken };
                self.answer(from, bytes, Reply::Service(reply), ctx);
            }
            ServiceMessage::Get { ticket, name } => {
                let objects: Rc<[Object]> = self.get(name).into();
                let bytes = objects.iter().map(Object::bytes).sum();
                self.answer(from, bytes, Reply::Service(ServiceMessage::Got { ticket, objects }), ctx);
            }
            _ => {}
        }
    }

    fn put(&mut self, object: Object) -> bool {
        match object {
            Object::Checkpoint { partition, generation, state } => {
                let Some(kept) = self.kept.get_mut(usize::from(partition)) else { return false };
                let is_taken = generation >= kept.generation;
                if is_taken {
                    (kept.generation, kept.checkpoint) = (generation, Some(state));
                }
                is_taken
            }
            Object::Segment(segment) => {
                let Some(kept) = self.kept.get_mut(usize::from(segment.partition)) else { return false };
                let end = kept.segments.last().map_or(0, Segment::end);
                // The overlap is identical, because a view's offset never changes.
                let known = end.saturating_sub(segment.base) as usize;
                if known < segment.views.len() {
                    let views = segment.views[known..].into();
                    kept.segments.push(Segment { base: segment.base + known as u64, views, ..segment });
                }
                true
            }
            Object::Cold(rows) => {
                for (key, tally) in rows.iter() {
                    self.cold.extend_to(*key as usize + 1, 0);
                    if let Some(kept) = self.cold.get_mut(*key as usize) {
                        *kept = (*kept).max(tally.0);
                    }
                }
                true
            }
        }
    }

    fn get(&mut self, name: ObjectName) -> Vec<Object> {
        if let ObjectName::Cold { first, rows } = name {
            let rows = (first..first + u32::from(rows)).map(|key| (key, self.cold(key)));
            return vec![Object::Cold(rows.filter(|(_, tally)| tally.count() > 0).collect())];
        }
        let (ObjectName::Checkpoint { partition, .. } | ObjectName::Segment { partition, .. }) = name else {
            return Vec::new();
        };
        let Some(kept) = self.kept.get_mut(usize::from(partition)) else { return Vec::new() };
        let segment = |segment: &Segment| Object::Segment(segment.clone());
        match name {
            ObjectName::Checkpoint { generation, .. } => {
                kept.generation = kept.generation.max(generation);
                let generation = kept.generation;
                let found = kept.checkpoint.iter();
                found
                    .map(|state| Object::Checkpoint { partition, generation, state: Rc::clone(state) })
                    .collect()
            }
            ObjectName::Segment { offset, .. } => {
                kept.segments.iter().find(|segment| segment.end() > offset).map(segment).into_iter().collect()
            }
            ObjectName::Cold { .. } => Vec::new(),
        }
    }

    /// Schedules a reply after the first-byte latency plus the transfer time.
    fn answer<P: ServiceHost>(&mut self, to: NodeId, bytes: u32, reply: Reply, ctx: &mut Context<P>) {
        let transfer = SimDuration::from_ms_f64(f64::from(bytes) / (self.speed.mb_per_s * 1_000.0));
        let takes = self.speed.first_byte.sample(ctx.random()) + transfer;
        // With the table full, the request gets no reply and the caller has to retry.
        if let Ok(ticket) = self.waiting.insert(ctx.monotonic(), Waiting { to, reply }) {
            ctx.set_timer(takes, ServiceTimer::Served { ticket });
        }
    }

    pub fn on_timer<P: ServiceHost>(&mut self, timer: ServiceTimer, ctx: &mut Context<P>) {
        if let ServiceTimer::Served { ticket } = timer
            && let Some(Waiting { to, reply }) = self.waiting.remove(ticket)
        {
            match reply {
                Reply::Service(message) => ctx.send(to, message),
                Reply::Row(response) => ctx.send(to, response),
                Reply::Rows(selected) => ctx.send(to, selected),
            }
        }
    }
}

impl Holder for ObjectStore {
    type Disk = ();

    fn row(&self, _medium: Medium<()>, key: KeyId, visit: Visit) {
        let content = ObjectStore::row(self, key).content;
        if content.version > 0 {
            visit(Held::new(key, content, Custody::Table));
        }
    }

    fn show(&self, at: &mut Inspection) -> bool {
        for key in at.stored_as {
            at.content(&ObjectStore::row(self, *key).content, StorageState::Durable);
        }
        !at.stored_as.is_empty()
    }
}
