//! The write-behind buffer: rows that a cache has accepted, and flushes to its store a moment later.
//!
//! ```text
//! write x=1   ├┤ acknowledged
//! write x=2          ├┤ acknowledged
//!              ├───── delay ─────┤ x=2 goes to the store: one write in place of two
//! ```
//!
//! A row is due a fixed delay after its first unflushed write. A row that is rewritten during its flush is
//! flushed again later. If the store fails or does not answer, the row's latest value is resent after a
//! delay. The number of dirty rows is bounded. When the buffer is full, writes to new rows wait, and rows are
//! flushed as fast as the store accepts them.

use super::message::{FrontEvent, FrontHost, FrontTimer};
use super::settings::{Behind, Callee};
use faultline_call::pool::{Admission, ConnectionPool};
use faultline_engine::custody::{Release, Report};
use faultline_engine::lru::LruList;
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, PagedVec, PendingTable, SimTime, Ticket};
use faultline_workload::holding::{Custody, Holder, Medium, Visit, visit_writes};
use faultline_workload::operation::{Cause, Cell, KeyId, OperationId, Request, Response, ServedBy};
use faultline_workload::route::{Route, Topology};
use std::collections::VecDeque;
use std::rc::Rc;

/// A dirty row: its latest write has not reached the store.
#[derive(Clone, Copy)]
struct DirtyRow {
    /// The row's latest write, which is the only one that the store receives.
    request: Request,
    version: u64,
    due: SimTime,
}

impl DirtyRow {
    fn cell(&self) -> Cell {
        let content = self.request.written_blindly(self.version);
        Cell { content, bytes: self.request.bytes, count: 0 }
    }
}

/// A row being flushed to the store.
#[derive(Clone, Copy)]
struct Flush {
    request: Request,
    version: u64,
    endpoint: u16,
    /// The handle of the row's store call in flight. It matches no call while the row waits for a connection
    /// or a retry.
    ticket: Ticket,
}

/// One cache node's buffer of writes that have yet to reach its store.
#[derive(Clone)]
pub struct WriteBehind {
    settings: Rc<Behind>,
    /// The dirty rows, indexed by key.
    held: PagedVec<Option<DirtyRow>>,
    /// The keys of the dirty rows that are not being flushed, in the order in which they are due.
    queue: LruList,
    /// The rows being flushed, keyed by operation ID.
    sent: Table<Flush>,
    calls: PendingTable<OperationId>,
    route: Route,
    /// One connection pool per store endpoint. Empty if connections are unlimited.
    pools: Vec<ConnectionPool<OperationId>>,
    /// Writes that wait for room in the buffer, each with its sender.
    blocked_writes: VecDeque<(NodeId, Request)>,
    last_version: u64,
    timer_set: bool,
    taken: u64,
    written: u64,
}

impl WriteBehind {
    /// Creates a write-behind buffer for `keys` keys. Its random streams are derived from `seed` and `name`.
    pub fn new(settings: Rc<Behind>, keys: usize, seed: u64, (name, region): (&str, u8)) -> WriteBehind {
        let store = &settings.store;
        let pools = if store.is_pooled { store.way.endpoints.len() } else { 0 };
        WriteBehind {
            held: PagedVec::filled(None, keys),
            queue: LruList::default(),
            sent: Table::default(),
            calls: PendingTable::new(settings.timeout, settings.batch),
            route: Route::new(Rc::clone(&store.way), seed, (name, region)),
            pools: vec![ConnectionPool::default(); pools],
            blocked_writes: VecDeque::new(),
            last_version: 0,
            timer_set: false,
            taken: 0,
            written: 0,
            settings,
        }
    }

    /// Returns the number of dirty rows.
    pub fn len(&self) -> usize {
        self.queue.len() + self.sent.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of writes that wait for room in the buffer.
    pub fn in_line(&self) -> usize {
        self.blocked_writes.len()
    }

    /// Returns the number of writes accepted and the number of rows flushed since the process started.
    pub fn taken_and_written(&self) -> (u64, u64) {
        (self.taken, self.written)
    }

    /// Returns the store nodes with flushes in flight, but only while writes wait for room in the buffer.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.sent
            .iter()
            .filter(|_| !self.blocked_writes.is_empty())
            .map(|(_, sent)| self.route.node(sent.endpoint))
    }

    /// Returns the buffered row for `key`, or `None` if it is not dirty.
    pub fn get(&self, key: KeyId) -> Option<Cell> {
        self.held.get(key as usize)?.as_ref().map(DirtyRow::cell)
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.calls.restarted(ctx.incarnation());
    }

    /// Buffers a write, or queues or refuses it if the buffer is full.
    pub fn on_request<P: FrontHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let has_room = self.len() < self.settings.rows_max || self.get(request.key).is_some();
        if has_room {
            self.take(from, request, ctx);
        } else if self.blocked_writes.len() < self.settings.rows_max {
            self.blocked_writes.push_back((from, request));
        } else {
            ctx.send(from, Response::failed(request.id, Cause::Overloaded));
        }
        self.flush_due_rows(ctx);
    }

    fn take<P: FrontHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let Some(place) = self.held.get_mut(request.key as usize) else { return };
        // Time-based versions exceed any version assigned before a crash.
        let version = now.0.max(self.last_version + 1);
        let due = match place {
            Some(held) => held.due,
            None => {
                self.queue.use_now(request.key);
                now + self.settings.delay
            }
        };
        let merges = place.replace(DirtyRow { request, version, due }).is_some();
        self.last_version = version;
        self.taken += 1;
        let content = request.written_blindly(version);
        ctx.report(Report::Buffered { shard: 0, write: request.as_write(), merges });
        ctx.output(FrontEvent::Taken { key: request.key, content });
        ctx.send(from, Response { served_by: ServedBy::Cache, ..Response::ok(request.id, content, 0) });
    }

    /// Flushes the rows that are due, oldest first, up to the concurrency limit. While writes are blocked for
    /// lack of room, it also flushes rows that are not due yet.
    fn flush_due_rows<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        while self.sent.len() < self.settings.batch
            && let Some(key) = self.queue.oldest()
        {
            let due = self.held.get(key as usize).copied().flatten().map_or(SimTime::ZERO, |held| held.due);
            if due > ctx.monotonic() && self.blocked_writes.is_empty() {
                if !self.timer_set {
                    self.timer_set = true;
                    ctx.set_timer_at(due, FrontTimer::Due);
                }
                return;
            }
            self.queue.remove(key);
            self.call(key, ctx);
        }
    }

    /// Starts flushing a row's current value, waiting for a connection if necessary.
    fn call<P: FrontHost>(&mut self, key: KeyId, ctx: &mut Context<P>) {
        let Some(DirtyRow { request, version, .. }) = self.held.get(key as usize).copied().flatten() else {
            return;
        };
        let endpoint = self.route.pick(key, true, ctx.monotonic());
        self.connect(Flush { request, version, endpoint, ticket: Ticket::default() }, ctx);
    }

    fn connect<P: FrontHost>(&mut self, sent: Flush, ctx: &mut Context<P>) {
        let (Flush { request, endpoint, .. }, now) = (sent, ctx.monotonic());
        *self.sent.entry(request.id.0, || sent) = sent;
        let admission = match self.pools.get_mut(usize::from(endpoint)) {
            None => Admission::Connected,
            Some(pool) => pool.ask(now, &self.settings.pool, request.id).0,
        };
        match admission {
            Admission::Connected => self.send(request.id, ctx),
            Admission::Queued => {}
            Admission::TurnedAway => self.failed(request.id, ctx),
        }
    }

    /// Sends a row to the store, once it has a connection.
    fn send<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(sent) = self.sent.get_mut(id.0) else { return };
        // The call table has room for every row in flight.
        let Ok(ticket) = self.calls.insert(ctx.monotonic(), id) else { return };
        sent.ticket = ticket;
        self.route.send(sent.endpoint, sent.request, ctx);
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    /// Passes a freed connection to the next waiting row, or returns it to the pool.
    fn connection_free<P: FrontHost>(&mut self, endpoint: u16, ctx: &mut Context<P>) {
        let pool = self.pools.get_mut(usize::from(endpoint));
        if let Some(next) = pool.and_then(ConnectionPool::give_back) {
            self.send(next, ctx);
        }
    }

    /// Handles the store's response to a flush. Returns the row if it is now clean.
    pub fn on_response<P: FrontHost>(
        &mut self,
        from: NodeId,
        response: Response,
        ctx: &mut Context<P>,
    ) -> Option<(KeyId, Cell)> {
        let sent = self.sent.get(response.id.0).copied()?;
        let is_own =
            self.route.node(sent.endpoint) == from || self.route.is_passed_on(&sent.request, from, &response);
        // A late response: the row has been resent, or waits for a retry.
        if !is_own || self.calls.remove(sent.ticket).is_none() {
            return None;
        }
        self.connection_free(sent.endpoint, ctx);
        if !response.outcome.is_ok() {
            self.failed(response.id, ctx);
            return None;
        }
        self.sent.remove(response.id.0);
        self.written += 1;
        let (key, id) = (sent.request.key, sent.request.value);
        ctx.report(Report::Released { key, id, reading: None, why: Release::Consumed });
        let row = self.has_written(&sent, ctx);
        while self.len() < self.settings.rows_max
            && let Some((from, request)) = self.blocked_writes.pop_front()
        {
            self.take(from, request, ctx);
        }
        self.flush_due_rows(ctx);
        row
    }

    /// Marks a flushed row as clean and returns it, unless it was rewritten during the flush.
    fn has_written<P: FrontHost>(&mut self, sent: &Flush, ctx: &mut Context<P>) -> Option<(KeyId, Cell)> {
        let key = sent.request.key;
        let place = self.held.get_mut(key as usize)?;
        let held = place.as_mut()?;
        if held.version > sent.version {
            held.due = ctx.monotonic() + self.settings.delay;
            self.queue.use_now(key);
            return None;
        }
        let cell = held.cell();
        *place = None;
        Some((key, cell))
    }

    /// Schedules a retry of a failed flush.
    fn failed<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        ctx.set_timer(self.settings.retry, FrontTimer::Again { id, attempt: 0 });
    }

    /// Routes flushes to the new `primary` of a group of servers after a failover.
    pub fn on_arranged(&mut self, primary: NodeId, servers: (NodeId, NodeId)) {
        self.route.arrange(primary, servers);
    }

    /// Marks a store node as up after it has answered a heartbeat.
    pub fn on_heartbeat(&mut self, from: NodeId) {
        self.route.mark_up(from);
    }

    /// Returns the store that this buffer flushes to.
    pub fn callee(&self) -> &Callee {
        &self.settings.store
    }

    pub fn on_topology(&mut self, topology: Rc<Topology>) {
        self.route.learn(topology);
    }

    pub fn on_timer<P: FrontHost>(&mut self, timer: FrontTimer, ctx: &mut Context<P>) {
        match timer {
            FrontTimer::Due => {
                self.timer_set = false;
                self.flush_due_rows(ctx);
            }
            FrontTimer::Calls => self.calls_time_out(ctx),
            FrontTimer::Again { id, .. } => {
                if let Some(sent) = self.sent.remove(id.0) {
                    self.call(sent.request.key, ctx);
                }
            }
            _ => {}
        }
    }

    fn calls_time_out<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        for place in 0..self.pools.len() {
            while let Some(id) = self.pools[place].expired(now, &self.settings.pool) {
                self.failed(id, ctx);
            }
        }
        self.calls.timer_fired();
        while let Some(id) = self.calls.pop_expired(now) {
            self.give_up(id, ctx);
        }
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    /// Handles a refused connection: sends the row to another endpoint if possible, and otherwise retries
    /// later.
    pub fn on_refused<P: FrontHost>(&mut self, from: NodeId, id: OperationId, ctx: &mut Context<P>) {
        let Some(sent) = self.sent.get(id.0).copied() else { return };
        if self.route.node(sent.endpoint) != from || self.calls.remove(sent.ticket).is_none() {
            return;
        }
        match self.route.instead_of(sent.endpoint, &sent.request, ctx.monotonic()) {
            Some(endpoint) => {
                self.connection_free(sent.endpoint, ctx);
                self.connect(Flush { endpoint, ticket: Ticket::default(), ..sent }, ctx);
            }
            None => self.give_up(id, ctx),
        }
    }

    /// Fails all flushes sent to a store process that has died.
    pub fn on_reset<P: FrontHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        let is_there =
            |id: &OperationId| self.sent.get(id.0).is_some_and(|sent| self.route.node(sent.endpoint) == from);
        for id in self.calls.remove_where(is_there) {
            self.give_up(id, ctx);
        }
    }

    fn give_up<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(endpoint) = self.sent.get(id.0).map(|sent| sent.endpoint) else { return };
        self.route.avoid(endpoint, ctx.monotonic());
        // The connection is closed, and another one opened in its place.
        self.connection_free(endpoint, ctx);
        self.failed(id, ctx);
    }
}

impl Holder for WriteBehind {
    type Disk = ();

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        let sent = || self.sent.iter().map(|(_, sent)| &sent.request);
        let keys = self.queue.iter().chain(sent().map(|request| request.key));
        let held = keys.filter_map(|key| self.held.get(key as usize)?.as_ref());
        visit_writes(held.map(|held| &held.request), Custody::Merged, visit);
        visit_writes(
            sent().chain(self.blocked_writes.iter().map(|(_, request)| request)),
            Custody::InTransit,
            visit,
        );
    }
}
