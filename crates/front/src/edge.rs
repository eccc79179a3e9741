//! An edge of a CDN: a cache near the users, which asks the origin only for what it does not have.
//!
//! Models: Amazon CloudFront, or nginx (1.22) with `proxy_cache`. Users ask the nearest edge. It answers a read from its own copy
//! until the time to live ends, and otherwise passes the read on to the origin. When it is full, the rows that were unused for the
//! longest time are removed. Each edge has its own copies, so more edges mean more misses.
//!
//! Reads of a row that is being fetched can wait for that answer (joined requests), so that the origin gets one of them. For a while
//! after its time to live, a row can still be served, while a new copy is fetched in the background (stale while revalidating).
//! An expired row can also be served in place of an error or a time-out of the origin (stale if error), as CloudFront does by default.
//!
//! Writes and requests of several steps are passed on. With purging, a write that passes an edge removes its row from all edges. Workers
//! can purge too. A purge removes only what an edge has: an old answer that is on its way during the purge is kept afterwards, and
//! is read until it expires. Edges can be set to drop such answers.
//!
//! Before the readers of a counting service, viewers ask any edge. A read of another range of time has a copy of its own, as an
//! address with another query string has.
//!
//! Simplified: the size counts rows, not bytes. Reads are joined for rows that have expired too, which nginx does not do. Each
//! read of an expired row tries the origin first, where CloudFront leaves a failing origin alone for ten seconds.
//!
//! Left out: a second tier of caches (origin shield), conditional requests, ranges of large files.

use crate::message::{FrontHost, FrontMessage, FrontTimer};
use faultline_call::row_cache::{CacheLimits, RowCache};
use faultline_engine::SimTime;
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, Ticket};
use faultline_workload::holding::{Custody, Held, Holder, Inspection, Medium, Visit, visit_writes};
use faultline_workload::operation::{
    Cause, Cell, KeyId, OperationId, OperationKind, Outcome, Request, Response, Selected, ServedBy,
};
use faultline_workload::route::{Route, Way};
use faultline_workload::steps::{Stepped, Steps};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum number of requests in flight from one edge to the origin.
const FORWARDED_MAX: usize = 16_384;
const JOINED_MAX: usize = 4_096;

pub struct EdgeSettings {
    pub origin: Rc<Way>,
    pub entries: u32,
    pub ttl: SimDuration,
    /// How long after its time to live a row is still served while it is revalidated.
    pub stale: SimDuration,
    /// How long after its time to live a row is served if the origin fails.
    pub stale_if_error: SimDuration,
    /// Whether a purge also prevents origin responses in flight from being cached.
    pub purges_fetches: bool,
    pub joins: bool,
    /// All edges that a write purges. Empty if writes do not purge.
    pub purged: Vec<NodeId>,
    pub timeout: SimDuration,
    /// The first unused key number, from which the CDN edge allocates cache keys for time-range reads. `None`
    /// if reads name no time range.
    pub queries_from: Option<KeyId>,
}

/// A request on its way to the origin.
#[derive(Clone)]
struct Forwarded {
    request: Request,
    steps: Option<Steps>,
    /// The clients and operations that wait for this response. Empty for a background revalidation.
    waiting: Vec<(NodeId, OperationId)>,
    endpoint: u16,
    ticket: Ticket,
}

pub use faultline_describe::status::EdgeCounts;

#[derive(Clone)]
pub struct Edge {
    settings: Rc<EdgeSettings>,
    rows: RowCache,
    route: Route,
    /// The requests forwarded to the origin, keyed by operation ID.
    forwarded: Table<Forwarded>,
    /// The read in flight whose response will be cached, by cache key.
    fetching: Table<OperationId>,
    /// The cache key assigned to each combination of row key and time range.
    queries: BTreeMap<(KeyId, u64), KeyId>,
    calls: PendingTable<OperationId>,
    pub counts: EdgeCounts,
}

impl Edge {
    /// Creates a CDN edge. Its random streams are derived from `seed` and `name`.
    pub fn new(settings: Rc<EdgeSettings>, seed: u64, (name, zone): (&str, u8)) -> Edge {
        Edge {
            rows: RowCache::new(CacheLimits {
                entries: settings.entries,
                bytes: None,
                ttl: settings.ttl + settings.stale.max(settings.stale_if_error),
            }),
            route: Route::new(Rc::clone(&settings.origin), seed, (name, zone)),
            forwarded: Table::default(),
            fetching: Table::default(),
            queries: BTreeMap::new(),
            calls: PendingTable::new(settings.timeout, FORWARDED_MAX),
            counts: EdgeCounts::default(),
            settings,
        }
    }

    pub fn rows(&self) -> &RowCache {
        &self.rows
    }

    /// Returns the origin node that each waiting user request is blocked on.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.forwarded
            .iter()
            .flat_map(|(_, forwarded)| forwarded.waiting.iter().map(|_| self.route.node(forwarded.endpoint)))
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.calls.restarted(ctx.incarnation());
    }

    pub fn on_heartbeat(&mut self, from: NodeId) {
        self.route.mark_up(from);
    }

    /// Sends requests for the address of `owner` to the load balancer `holder` from now on.
    pub fn on_address_claimed(&mut self, holder: NodeId, owner: NodeId) {
        self.route.arrange(holder, (owner, owner));
    }

    pub fn on_request<P: FrontHost>(
        &mut self,
        from: NodeId,
        (request, steps): (Request, Option<Steps>),
        ctx: &mut Context<P>,
    ) {
        let (id, now) = (request.id, ctx.monotonic());
        if self.forwarded.contains(id.0) {
            return;
        }
        self.counts.requests += 1;
        if !is_cacheable(&request, steps.as_ref()) {
            return self.pass(request, steps, vec![(from, id)], ctx);
        }
        let key = self.cache_key(&request);
        let fetching = self.fetching.get(key.into()).copied();
        let is_served = self.is_within(key, self.settings.stale, now);
        if let Some(cell) = self.rows.get(key, now).filter(|_| is_served) {
            self.counts.hits += 1;
            self.counts.bytes += u64::from(cell.bytes);
            ctx.send(
                from,
                Response { served_by: ServedBy::Cache, ..Response::ok(id, cell.content, cell.bytes) },
            );
            if fetching.is_none() && !self.is_within(key, SimDuration::ZERO, now) {
                self.fetch(Request { id: id.branch(0), ..request }, Vec::new(), ctx);
            }
            return;
        }
        let joined =
            fetching.filter(|_| self.settings.joins).and_then(|first| self.forwarded.get_mut(first.0));
        match joined.filter(|first| first.waiting.len() < JOINED_MAX) {
            Some(first) => {
                first.waiting.push((from, id));
                self.counts.joined += 1;
            }
            None => {
                self.counts.misses += 1;
                self.fetch(request, vec![(from, id)], ctx);
            }
        }
    }

    /// Returns whether the edge has a copy of `key` that is no older than the time to live plus `grace`.
    fn is_within(&self, key: KeyId, grace: SimDuration, now: SimTime) -> bool {
        self.rows.time_left(key, now) + grace > self.settings.stale.max(self.settings.stale_if_error)
    }

    fn remove(&mut self, key: KeyId) {
        self.rows.invalidate(key);
        if self.settings.purges_fetches {
            self.fetching.remove(key.into());
        }
    }

    fn cache_key(&mut self, read: &Request) -> KeyId {
        let Some(first) = self.settings.queries_from.filter(|_| read.after > 0) else { return read.key };
        let next = first + self.queries.len() as KeyId;
        *self.queries.entry((read.key, read.after)).or_insert(next)
    }

    fn fetch<P: FrontHost>(
        &mut self,
        read: Request,
        waiting: Vec<(NodeId, OperationId)>,
        ctx: &mut Context<P>,
    ) {
        self.pass(read, None, waiting, ctx);
        if self.forwarded.contains(read.id.0) {
            let key = self.cache_key(&read);
            self.fetching.entry(key.into(), || read.id);
        }
    }

    fn pass<P: FrontHost>(
        &mut self,
        request: Request,
        steps: Option<Steps>,
        waiting: Vec<(NodeId, OperationId)>,
        ctx: &mut Context<P>,
    ) {
        let Ok(ticket) = self.calls.insert(ctx.monotonic(), request.id) else {
            return waiting
                .into_iter()
                .for_each(|(to, id)| ctx.send(to, Response::failed(id, Cause::Overloaded)));
        };
        let endpoint =
            self.route.pick(request.key, steps.is_some() || request.needs_primary(), ctx.monotonic());
        self.forwarded.entry(request.id.0, || Forwarded { request, steps, waiting, endpoint, ticket });
        self.send(request.id, ctx);
        self.arm(ctx);
    }

    fn send<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        match self.forwarded.get(id.0) {
            Some(Forwarded { steps: Some(steps), endpoint, .. }) => {
                self.route.send_steps(*endpoint, steps.clone(), ctx)
            }
            Some(forwarded) => self.route.send(forwarded.endpoint, forwarded.request, ctx),
            None => {}
        }
    }

    fn arm<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    /// Ends a forwarded request, and purges the rows that it may have written.
    fn close<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) -> Option<Forwarded> {
        let forwarded = self.forwarded.remove(id.0)?;
        self.calls.remove(forwarded.ticket);
        let all = forwarded.steps.as_ref().map_or(std::slice::from_ref(&forwarded.request), |steps| &steps.0);
        for Request { key, .. } in all.iter().filter(|step| step.is_write()) {
            for edge in &Rc::clone(&self.settings).purged {
                if *edge == ctx.id() {
                    self.remove(*key);
                } else {
                    ctx.send(*edge, FrontMessage::Remove { id, key: *key });
                }
            }
        }
        Some(forwarded)
    }

    pub fn on_response<P: FrontHost>(&mut self, mut response: Response, ctx: &mut Context<P>) {
        let Some(Forwarded { request, steps, waiting, .. }) = self.close(response.id, ctx) else { return };
        let key = self.cache_key(&request);
        if self.fetching.get(key.into()) == Some(&response.id) {
            self.fetching.remove(key.into());
            if response.outcome.is_ok() && response.served_by.has_row() {
                let cell = Cell { content: response.result, bytes: response.bytes, count: 0 };
                self.rows.put(key, cell, ctx.monotonic());
            }
        }
        if is_cacheable(&request, steps.as_ref())
            && self.settings.stale_if_error > SimDuration::ZERO
            && response.outcome.cause().is_some_and(|cause| !cause.is_rejection())
            && self.is_within(key, self.settings.stale_if_error, ctx.monotonic())
            && let Some(cell) = self.rows.peek(key, ctx.monotonic())
        {
            response = Response {
                served_by: ServedBy::Cache,
                ..Response::ok(response.id, cell.content, cell.bytes)
            };
        }
        self.counts.bytes += u64::from(response.bytes) * waiting.len() as u64;
        // A request that joined the fetch gets a row that may have been read before the request was sent.
        let has_row = response.outcome.is_ok() && response.served_by.has_row();
        for (to, id) in waiting {
            let served_by = if has_row && id != response.id { ServedBy::Cache } else { response.served_by };
            ctx.send(to, Response { id, served_by, ..response });
        }
    }

    pub fn on_stepped<P: FrontHost>(&mut self, stepped: Stepped, ctx: &mut Context<P>) {
        if let Some((to, _)) = self.close(stepped.id(), ctx).and_then(|mut forwarded| forwarded.waiting.pop())
        {
            self.counts.bytes += stepped.0.iter().map(|answer| u64::from(answer.bytes)).sum::<u64>();
            ctx.send(to, stepped);
        }
    }

    pub fn on_selected<P: FrontHost>(&mut self, selected: Selected, ctx: &mut Context<P>) {
        if let Some((to, _)) =
            self.close(selected.response.id, ctx).and_then(|mut forwarded| forwarded.waiting.pop())
        {
            ctx.send(to, selected);
        }
    }

    /// Removes a row at the request of another edge or a worker. Only a worker gets a confirmation.
    pub fn purge<P: FrontHost>(
        &mut self,
        from: NodeId,
        (id, key): (OperationId, KeyId),
        ctx: &mut Context<P>,
    ) {
        self.remove(key);
        if !self.settings.purged.contains(&from) {
            ctx.send(from, FrontMessage::Done { id });
        }
    }

    /// Handles a refused connection: sends the request to another origin node if possible, and otherwise
    /// fails it.
    pub fn on_refused<P: FrontHost>(&mut self, from: NodeId, id: OperationId, ctx: &mut Context<P>) {
        let Some(forwarded) =
            self.forwarded.get_mut(id.0).filter(|forwarded| self.route.node(forwarded.endpoint) == from)
        else {
            return;
        };
        let asked = (forwarded.request.key, forwarded.steps.is_some() || forwarded.request.needs_primary());
        match self.route.other_than(forwarded.endpoint, asked, ctx.monotonic()) {
            Some(other) => {
                forwarded.endpoint = other;
                self.send(id, ctx);
            }
            None => self.give_up(id, Outcome::REFUSED, ctx),
        }
    }

    pub fn on_reset<P: FrontHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        let there =
            self.forwarded.iter().filter(|(_, forwarded)| self.route.node(forwarded.endpoint) == from);
        for id in there.map(|(id, _)| OperationId(*id)).collect::<Vec<_>>() {
            self.give_up(id, Outcome::RESET, ctx);
        }
    }

    pub fn time_out<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.calls.timer_fired();
        while let Some(id) = self.calls.pop_expired(ctx.monotonic()) {
            self.give_up(id, Outcome::TIMED_OUT, ctx);
        }
        self.arm(ctx);
    }

    fn give_up<P: FrontHost>(&mut self, id: OperationId, outcome: Outcome, ctx: &mut Context<P>) {
        if let Some(forwarded) = self.forwarded.get(id.0) {
            self.route.avoid(forwarded.endpoint, ctx.monotonic());
        }
        self.on_response(Response::ended(id, outcome), ctx);
    }
}

fn is_cacheable(request: &Request, steps: Option<&Steps>) -> bool {
    steps.is_none() && request.kind == OperationKind::Read && request.transaction.is_none()
}

impl Holder for Edge {
    type Disk = ();

    fn row(&self, _medium: Medium<()>, key: KeyId, visit: Visit) {
        if let Some(cell) = self.rows().peek(key, SimTime::ZERO) {
            visit(Held::new(key, cell.content, Custody::Cached));
        }
    }

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        visit_writes(
            self.forwarded.iter().map(|(_, forwarded)| &forwarded.request),
            Custody::InTransit,
            visit,
        );
    }

    fn show(&self, at: &mut Inspection) -> bool {
        if let Some(cell) = self.rows().peek(at.key, at.now) {
            at.cached(&cell.content);
        }
        true
    }
}
