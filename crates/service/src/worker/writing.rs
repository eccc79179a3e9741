//! Writing rows to a database that may be slow or unavailable: buffering, spilling to disk, backpressure and
//! backoff.

use super::Worker;
use super::counting::RowKind;
use crate::endpoints::Endpoints;
use crate::message::{ServiceEvent, ServiceHost, ServiceTimer, ServiceToken};
use crate::settings::{Delivery, ServiceSettings};
use crate::view::VIEW_BYTES;
use faultline_engine::custody::{Report, Summing};
use faultline_engine::lru::LruList;
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, Request, Response};
use faultline_workload::tally::Tally;
use std::collections::VecDeque;
use std::rc::Rc;

/// Size of a count row or most-watched row, in bytes.
const ROW_BYTES: u32 = 32;
/// Number of rows that are spilled to disk, or read back, in one transfer.
const SPILLED_TOGETHER: usize = 256;
/// Disk time for one transfer of spilled rows: 8 KB at 200 MB/s, plus a seek.
const SPILL_TIME: SimDuration = SimDuration(200_000);
/// Number of consecutive backoff rounds after which a worker reports the database as failing.
const TROUBLE_AFTER: u32 = 3;

/// A row that waits to be written: partition, generation, key.
type Waiting = (u16, u64, KeyId);

/// A worker's request to the database.
#[derive(Clone, Copy)]
enum DatabaseRequest {
    /// Writes `value` to a row. `covered` is how much of the row's unstored count the write includes.
    Write { row: Waiting, kind: OperationKind, value: u64, covered: u64 },
    /// Looks up a video that a partition's current batch of events refers to.
    LookUp { partition: u16, generation: u64, video: KeyId },
}

/// An in-flight database request, with its deadline and endpoint.
#[derive(Clone, Copy)]
struct Open {
    asked: DatabaseRequest,
    until: SimTime,
    endpoint: NodeId,
    is_metadata: bool,
}

/// A worker's database client: in-flight requests, the write queue with its disk spill, backoff and the
/// lookup cache.
#[derive(Clone)]
pub(super) struct DatabaseClient {
    client: u32,
    next_number: u64,
    open: Table<Open>,
    writes_open: usize,
    timer_set: bool,
    memory: VecDeque<Waiting>,
    disk: VecDeque<Waiting>,
    /// Number of rows spilled since the last disk transfer. `is_unspilling` is set while spilled rows are being
    /// read back.
    to_disk: usize,
    is_unspilling: bool,
    has_spilled: bool,
    pub holds_back: bool,
    /// Number of consecutive backoff rounds. No write is sent before `blocked_until`.
    failures: u32,
    blocked_until: SimTime,
    pub endpoints: Endpoints,
    /// The LRU cache of looked-up videos and its capacity, or `None` if lookups are off.
    remembered: Option<(LruList, usize)>,
    /// Writes that the worker's host process has yet to collect.
    outbox: Vec<Request>,
}

impl DatabaseClient {
    pub fn new(settings: &Rc<ServiceSettings>, client: u32) -> DatabaseClient {
        DatabaseClient {
            client,
            next_number: 1,
            open: Table::default(),
            writes_open: 0,
            timer_set: false,
            memory: VecDeque::new(),
            disk: VecDeque::new(),
            to_disk: 0,
            is_unspilling: false,
            has_spilled: false,
            holds_back: false,
            failures: 0,
            blocked_until: SimTime::ZERO,
            endpoints: Endpoints::default(),
            outbox: Vec::new(),
            remembered: settings.processing.lookups.map(|entries| (LruList::default(), entries)),
        }
    }

    /// Moves request numbers to a new range after a restart, so that late replies to the previous run are
    /// ignored.
    pub fn restarted(&mut self, incarnation: u32) {
        self.next_number = (u64::from(incarnation) << 28) + 1;
    }

    pub fn waiting(&self) -> (usize, usize) {
        (self.memory.len(), self.disk.len())
    }

    pub fn is_in_trouble(&self) -> bool {
        self.failures >= TROUBLE_AFTER
    }

    /// Returns the remaining backoff before the next database write, if any.
    pub fn blocked_for(&self, now: SimTime) -> Option<SimDuration> {
        (now < self.blocked_until).then(|| self.blocked_until.since(now))
    }

    pub fn looks_up(&self) -> bool {
        self.remembered.is_some()
    }

    /// Returns the oldest in-flight request's deadline, unless a timer is already set.
    fn arm(&mut self) -> Option<SimTime> {
        let first = self.open.first_key().filter(|_| !self.timer_set)?;
        self.timer_set = true;
        self.open.get(first).map(|open| open.until)
    }

    fn send<P: ServiceHost>(
        &mut self,
        settings: &ServiceSettings,
        (asked, kind, key): (DatabaseRequest, OperationKind, KeyId),
        (value, bytes): (u64, u32),
        ctx: &mut Context<P>,
    ) {
        let is_metadata = matches!(asked, DatabaseRequest::LookUp { .. });
        let all = settings.nodes.store(is_metadata);
        let endpoint = if all.is_empty() { ctx.id() } else { self.endpoints.pick(all, ctx) };
        let id = OperationId::new(self.client, self.next_number);
        let until = ctx.monotonic() + settings.processing.write_timeout;
        self.open.entry(self.next_number, || Open { asked, until, endpoint, is_metadata });
        self.next_number += 1;
        let request = Request { value, ..Request::point(id, kind, key, bytes) };
        if all.is_empty() {
            return self.outbox.push(request);
        }
        ctx.send(endpoint, request);
        if let Some(at) = self.arm() {
            ctx.set_timer_at(at, ServiceTimer::DatabaseTimeOut);
        }
    }
}

impl Worker {
    /// Returns the writes begun since the last call, for a worker without database endpoints. The host
    /// delivers each write to the stores, and replies through [`Worker::on_response`].
    pub fn take_writes(&mut self) -> Vec<Request> {
        std::mem::take(&mut self.store.outbox)
    }

    /// Queues every row with unstored counts, and starts writing.
    pub(super) fn flush<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let writes_tops = self.settings.processing.writes_tops;
        let mut due = Vec::new();
        for part in self.parts.values_mut() {
            if writes_tops {
                part.counts.rank();
            }
            due.push((part.partition, part.counts.unwritten()));
        }
        for (partition, keys) in due {
            self.enqueue(partition, keys, ctx);
        }
        self.write(ctx);
    }

    /// Queues rows for writing, spilling to disk when the memory buffer is full.
    pub(super) fn enqueue<P: ServiceHost>(&mut self, partition: u16, keys: Vec<KeyId>, ctx: &mut Context<P>) {
        let settings = Rc::clone(&self.settings);
        let processing = &settings.processing;
        let Some(part) = self.parts.get_mut(u64::from(partition)) else { return };
        let generation = part.generation;
        for key in keys {
            let Some(row) = part.counts.rows.get_mut(u64::from(key)) else { continue };
            if row.is_queued {
                continue;
            }
            row.is_queued = true;
            let waiting = (partition, generation, key);
            let store = &mut self.store;
            if store.memory.len() < processing.buffer_rows && store.disk.is_empty() {
                store.memory.push_back(waiting);
                continue;
            }
            if processing.spill_rows > 0 {
                store.to_disk += 1;
                if !std::mem::replace(&mut store.has_spilled, true) {
                    ctx.output(ServiceEvent::Spills { node: ctx.id() });
                }
                if store.to_disk == SPILLED_TOGETHER {
                    store.to_disk = 0;
                    ctx.disk_transfer(SPILL_TIME, ServiceToken::Spilled);
                }
            }
            store.disk.push_back(waiting);
        }
        if self.store.disk.len() > processing.spill_rows && !self.store.holds_back {
            self.store.holds_back = true;
            ctx.output(ServiceEvent::HoldsBack { node: ctx.id() });
        }
    }

    /// Sends queued rows to the database, up to the limit of in-flight writes.
    pub(super) fn write<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let settings = Rc::clone(&self.settings);
        let processing = &settings.processing;
        while self.store.writes_open < processing.writes_in_flight
            && ctx.monotonic() >= self.store.blocked_until
        {
            let Some(waiting) = self.store.memory.pop_front() else { break };
            let (partition, generation, key) = waiting;
            let Some(part) = self.part(partition, generation) else { continue };
            let leaves = part.is_leaving && processing.delivery != Delivery::AtMostOnce;
            let to_write = part.counts.to_write(key);
            let Some(row) = part.counts.rows.get_mut(u64::from(key)) else { continue };
            row.is_queued = false;
            // The next owner of a revoked partition writes its rows.
            let Some((value, covered)) = to_write.filter(|_| !leaves && !row.is_writing) else { continue };
            row.is_writing = true;
            let is_added = processing.delivery != Delivery::EffectivelyOnce;
            let (kind, bytes) = match row.kind {
                RowKind::Count if row.is_cold => (OperationKind::Raise, 0),
                RowKind::Count if is_added => (OperationKind::Add, ROW_BYTES),
                RowKind::Count => (OperationKind::Raise, ROW_BYTES),
                RowKind::Raw => (OperationKind::Raise, VIEW_BYTES * covered as u32),
                RowKind::Top => (OperationKind::Write, ROW_BYTES),
            };
            self.store.writes_open += 1;
            if kind != OperationKind::Write {
                ctx.report(Report::Summing(Summing::Sending { key }));
            }
            let asked = DatabaseRequest::Write { row: waiting, kind, value, covered };
            self.store.send(&settings, (asked, kind, key), (value, bytes), ctx);
        }
        self.begin_unspill(ctx);
    }

    /// Reads spilled rows back from disk once the memory buffer is half empty.
    fn begin_unspill<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let processing = &self.settings.processing;
        let store = &mut self.store;
        let has_room = store.memory.len() <= processing.buffer_rows / 2;
        if has_room && !store.disk.is_empty() && !store.is_unspilling {
            store.is_unspilling = true;
            if processing.spill_rows > 0 {
                ctx.disk_transfer(SPILL_TIME, ServiceToken::Unspilled);
            } else {
                self.on_unspilled(ctx);
            }
        }
    }

    pub(super) fn on_unspilled<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let spill_rows = self.settings.processing.spill_rows;
        let store = &mut self.store;
        store.is_unspilling = false;
        for _ in 0..SPILLED_TOGETHER {
            if let Some(waiting) = store.disk.pop_front() {
                store.memory.push_back(waiting);
            }
        }
        let node = ctx.id();
        if store.disk.is_empty() && std::mem::take(&mut store.has_spilled) {
            store.to_disk = 0;
            ctx.output(ServiceEvent::SpillEmpty { node });
        }
        if store.holds_back && store.disk.len() <= spill_rows / 2 {
            store.holds_back = false;
            ctx.output(ServiceEvent::GoesOn { node });
            self.fetch_all(ctx);
        }
        self.write(ctx);
    }

    /// Looks up a video's channel in the database. Returns false if no request was needed.
    pub(super) fn look_up_video<P: ServiceHost>(
        &mut self,
        video: KeyId,
        (partition, generation): (u16, u64),
        ctx: &mut Context<P>,
    ) -> bool {
        let settings = Rc::clone(&self.settings);
        let Some((remembered, _)) = &mut self.store.remembered else { return false };
        if remembered.contains(video) {
            remembered.use_now(video);
            return false;
        }
        let asked = DatabaseRequest::LookUp { partition, generation, video };
        let key = settings.metadata_tables.video(video);
        self.store.send(&settings, (asked, OperationKind::Read, key), (0, 0), ctx);
        true
    }

    /// Handles the database's reply to a write or lookup.
    pub(super) fn on_answer<P: ServiceHost>(&mut self, response: &Response, ctx: &mut Context<P>) {
        if let Some(open) = self.store.open.remove(response.id.number()) {
            self.ended(open, response.outcome, ctx);
        }
    }

    pub(super) fn writes_timed_out<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        self.store.timer_set = false;
        while let Some(first) = self.store.open.first_key() {
            if self.store.open.get(first).is_some_and(|open| open.until > now) {
                break;
            }
            self.give_up(first, Outcome::TIMED_OUT, ctx);
        }
        if let Some(at) = self.store.arm() {
            ctx.set_timer_at(at, ServiceTimer::DatabaseTimeOut);
        }
    }

    /// Handles a refused connection by resending the request to another endpoint, or failing it if there is
    /// none.
    pub fn on_refused<P: ServiceHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let Some(open) = self.store.open.get_mut(request.id.number()) else { return };
        match self.store.endpoints.instead_of(from, self.settings.nodes.store(open.is_metadata), ctx) {
            Some(other) => {
                open.endpoint = other;
                ctx.send(other, request);
            }
            None => self.give_up(request.id.number(), Outcome::REFUSED, ctx),
        }
    }

    /// Handles a reset connection by failing all in-flight requests to that endpoint.
    pub(super) fn reset_requests<P: ServiceHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        let there = self.store.open.iter().filter(|(_, open)| open.endpoint == from);
        for number in there.map(|(number, _)| *number).collect::<Vec<_>>() {
            self.give_up(number, Outcome::RESET, ctx);
        }
    }

    fn give_up<P: ServiceHost>(&mut self, number: u64, outcome: Outcome, ctx: &mut Context<P>) {
        if let Some(open) = self.store.open.remove(number) {
            self.store.endpoints.mark_down(open.endpoint, ctx.monotonic());
            self.ended(open, outcome, ctx);
        }
    }

    fn ended<P: ServiceHost>(&mut self, open: Open, outcome: Outcome, ctx: &mut Context<P>) {
        match outcome {
            Outcome::Ok if !open.is_metadata => self.database_answered(ctx),
            Outcome::Ok => {}
            _ => self.database_failed(ctx),
        }
        match open.asked {
            DatabaseRequest::LookUp { partition, generation, video } => {
                // After a failed lookup the view is counted anyway, and the video is looked up again next
                // time.
                if let (Outcome::Ok, Some((remembered, entries))) = (outcome, &mut self.store.remembered)
                    && *entries > 0
                {
                    remembered.use_now(video);
                    if remembered.len() > *entries
                        && let Some(oldest) = remembered.oldest()
                    {
                        remembered.remove(oldest);
                    }
                }
                self.looked_up(partition, generation, ctx);
            }
            DatabaseRequest::Write { row: row @ (.., key), kind, value, covered } => {
                if outcome.is_ok() && kind != OperationKind::Write {
                    let (count, is_addition) = (Tally(value).count() as u32, kind == OperationKind::Add);
                    ctx.report(Report::Summing(Summing::Written { key, count, is_addition }));
                }
                self.store.writes_open -= 1;
                self.write_ended(row, (value, covered), outcome, ctx);
                self.write(ctx);
                self.checkpoint_revoked(ctx);
                self.end_job_if_done(ctx);
            }
        }
    }

    fn write_ended<P: ServiceHost>(
        &mut self,
        (partition, generation, key): Waiting,
        (value, covered): (u64, u64),
        outcome: Outcome,
        ctx: &mut Context<P>,
    ) {
        let gives_up = self.settings.processing.delivery == Delivery::AtMostOnce
            && matches!(outcome, Outcome::Unknown(_));
        let Some(part) = self.part(partition, generation) else { return };
        part.is_changed = true;
        if outcome.is_ok() || gives_up {
            let followed = part.counts.stored(key, value, covered);
            let is_left = part.counts.rows.get(u64::from(key)).is_some_and(|row| row.pending > 0);
            for at in followed {
                ctx.output(ServiceEvent::Followed { after: ctx.monotonic().since(at) });
            }
            if is_left && !self.settings.processing.aggregates {
                self.enqueue(partition, vec![key], ctx);
            }
        } else {
            if let Some(row) = part.counts.rows.get_mut(u64::from(key)) {
                row.is_writing = false;
            }
            self.enqueue(partition, vec![key], ctx);
        }
        ctx.output(ServiceEvent::Written { is_retry: !outcome.is_ok() });
    }

    fn database_answered<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        if self.store.is_in_trouble() {
            ctx.output(ServiceEvent::StoreBack { node: ctx.id() });
        }
        self.store.failures = 0;
    }

    /// Backs off after a failed database request, doubling the wait each round.
    fn database_failed<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let processing = &self.settings.processing;
        let now = ctx.monotonic();
        if now < self.store.blocked_until {
            return;
        }
        self.store.failures += 1;
        let doublings = (self.store.failures - 1).min(20);
        let full = SimDuration(processing.backoff_first.0.saturating_mul(1 << doublings))
            .min(processing.backoff_max);
        // Jitter between half and the full backoff, so that workers do not retry together.
        let wait = full.scaled(0.5 + 0.5 * ctx.random().unit());
        self.store.blocked_until = now + wait;
        self.retry_after(wait, ctx);
        if self.store.failures == TROUBLE_AFTER {
            ctx.output(ServiceEvent::StoreTrouble { node: ctx.id() });
        }
    }
}
