//! Shard proxy: it stands in front of one shard, between the query proxies and MySQL.
//!
//! Models: a proxy such as ProxySQL (2.6) in front of one shard. With a setting, each server has its own proxy instead,
//! like Vitess's VTTablet (20). Then the query proxies choose the server.
//!
//! The proxy has a cache for results, with a size in rows and bytes, and a time to live. A write that passes through the
//! proxy removes the old result from the cache (invalidation), unless the cache is set to ignore writes. ProxySQL's cache
//! always ignores writes, and VTTablet has no cache. If a row is already being read, further reads of that row wait for the
//! same answer (coalescing). This stops many equal reads from reaching the database at once (a stampede).
//!
//! A setting says where reads go:
//! - To the primary.
//! - To any replica.
//! - To replicas that are not too far behind. The proxy asks the replicas for their lag.
//! - To replicas that have the client's own writes, or wait for them (read your writes).
//!
//! If no replica fits, the read goes to the primary. The proxy has a limited pool of connections to each server, with a
//! queue, a time-out and load shedding. It refuses a query that was routed by an older entry of the shard map than its own.
//! It drops a query whose deadline has passed. Only the configuration service tells it which server is the primary.
//! ProxySQL asks the servers instead, and in a split brain it writes to both primaries.
//!
//! A transaction keeps one connection of the pool until it ends, and never uses the cache. Neither does a read that has
//! to go through a Raft leader. The servers of a Raft shard tell the proxy themselves who leads.
//!
//! Simplified: a query takes all its core time when it arrives. A replica that did not answer in time is avoided for a
//! second. If a replica refuses a read, the read goes to another server at once. A query that the primary refuses fails at
//! once.
//!
//! Left out: prepared statements, the time to open a connection.

mod connection;
mod holding;
mod transactions;

pub use connection::AVOID_REPLICA_FOR;

use super::event::{SqlHost, SqlTimer};
use super::map_requests::{MAP_REFRESH, MapRequests};
use super::message::{Remaining, Routed, Row, SqlMessage};
use super::query_proxy::gather::answer_with_rows;
use super::settings::{ReadRouting, SqlSettings};
use super::shard_map::{ShardEntry, ShardMap};
use faultline_call::pool::{Admission, ConnectionPool};
use faultline_call::row_cache::RowCache;
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Stream, Ticket};
use faultline_rows::program::Call;
use faultline_workload::operation::{
    Cause, Cell, KeyId, OperationId, OperationKind, Outcome, Request, Response, ServedBy,
};
use faultline_workload::sql_request::UNKNOWN_POSITION;
use faultline_workload::statement::Answered;
use faultline_workload::transaction::TransactionId;
use std::collections::BTreeMap;
use std::rc::Rc;
use transactions::Pinned;

/// Interval between replica lag probes, if read routing depends on lag.
pub const LAG_PROBE_EVERY: SimDuration = SimDuration::from_ms(100);
/// Maximum number of reads coalesced onto one query. Further reads are sent separately.
const COALESCED_MAX: usize = 4_096;
/// CPU time to drop a query whose deadline has passed.
pub const DROP_SERVICE: SimDuration = SimDuration(2_000);

/// A query that the shard proxy has admitted.
#[derive(Clone)]
struct AdmittedQuery {
    query_proxy: NodeId,
    ticket: Ticket,
    request: Request,
    /// The SQL statement that the request stands for.
    call: Option<Rc<Call>>,
    /// The time after which the query is dropped, or `None` if it has no deadline.
    deadline: Option<SimTime>,
    /// Index of the target server in the shard's list.
    at: usize,
    /// Whether the query was rerouted to the primary because a replica was behind.
    fell_back: bool,
    /// Whether the query uses a connection pinned to its transaction.
    is_pinned: bool,
}

/// A row read in flight, and the reads coalesced onto it.
#[derive(Clone)]
struct CoalescedRead {
    /// The sender and ticket of the read that was forwarded to the server.
    leader: (NodeId, Ticket),
    followers: Vec<AdmittedQuery>,
}

/// A shard proxy's connection pool and replication status for one server.
#[derive(Clone, Default)]
struct Backend {
    pool: ConnectionPool<AdmittedQuery>,
    avoid_until: SimTime,
    /// The version of the last transaction that the server reported as executed. `lag` is its last reported
    /// lag.
    executed: u64,
    lag: Option<SimDuration>,
}

/// A proxy in front of one shard, with connection pools, read routing and a row cache.
#[derive(Clone)]
pub struct ShardProxy {
    settings: Rc<SqlSettings>,
    shard: usize,
    /// Index of the only server that this proxy uses, if it is dedicated to one server like a Vitess tablet.
    own: Option<usize>,
    map: Rc<ShardMap>,
    cache: RowCache,
    executing: PendingTable<AdmittedQuery>,
    /// The state of each server, indexed as in the shard's list.
    backends: Vec<Backend>,
    /// The reads in flight that other reads can join, by key.
    reading: Table<CoalescedRead>,
    pinned: BTreeMap<TransactionId, Pinned>,
    next_replica: usize,
    map_requests: MapRequests,
    pool_timer_set: bool,
    coalesced: u64,
    /// Number of queries received from callers without a query proxy.
    direct: u32,
}

impl ShardProxy {
    /// Returns the operations that wait for a connection to a server.
    pub(crate) fn without_connection(&self) -> impl Iterator<Item = OperationId> {
        self.backends.iter().flat_map(|backend| backend.pool.queued()).map(|query| query.request.id)
    }

    pub fn new(settings: Rc<SqlSettings>, shard: usize) -> ShardProxy {
        let nodes = settings.first_map.shards[shard].nodes.len();
        // The abort of a transaction can follow a statement that has not ended.
        let in_use_max = 2 * settings.pool.connections as usize * nodes;
        ShardProxy {
            shard,
            own: None,
            map: Rc::clone(&settings.first_map),
            cache: RowCache::new(settings.cache.room),
            executing: PendingTable::new(settings.proxy_timeout, in_use_max),
            backends: vec![Backend::default(); nodes],
            reading: Table::default(),
            pinned: BTreeMap::new(),
            next_replica: 0,
            map_requests: MapRequests::default(),
            pool_timer_set: false,
            coalesced: 0,
            direct: 0,
            settings,
        }
    }

    pub fn cache(&self) -> &RowCache {
        &self.cache
    }

    pub fn in_flight(&self) -> usize {
        self.executing.len()
    }

    /// Returns the number of queries that wait for a pooled connection.
    pub fn waiting(&self) -> usize {
        self.backends.iter().map(|backend| backend.pool.waiting()).sum()
    }

    /// Returns the number of connections in use, over all servers of the shard.
    pub fn connections_in_use(&self) -> u32 {
        self.backends.iter().map(|backend| backend.pool.in_use()).sum()
    }

    /// Returns the utilization of the fullest connection pool, from 0 to 1.
    pub fn pool_share(&self) -> f32 {
        let most = self.backends.iter().fold(0, |most, backend| backend.pool.in_use().max(most));
        most as f32 / self.settings.pool.connections as f32
    }

    /// Returns the number of reads that were coalesced onto another read.
    pub fn coalesced(&self) -> u64 {
        self.coalesced
    }

    /// Returns this shard's entry in the proxy's copy of the shard map.
    pub fn entry(&self) -> &ShardEntry {
        &self.map.shards[self.shard]
    }

    pub fn settings(&self) -> &SqlSettings {
        &self.settings
    }

    /// Returns the proxy's CPU time for a query that was queued for `waited`.
    pub fn service_time(
        &self,
        remaining: Remaining,
        waited: SimDuration,
        stream: &mut Stream,
    ) -> SimDuration {
        if remaining.is_over(waited) {
            return DROP_SERVICE;
        }
        self.settings.services.shard_proxy.sample(stream)
    }

    pub fn on_start<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.executing.restarted(ctx.incarnation());
        if self.settings.tablets {
            self.own = self.entry().proxies.iter().position(|proxy| *proxy == ctx.id());
        }
        ctx.set_timer(MAP_REFRESH, SqlTimer::MapRefresh);
        self.sweep(ctx);
        if matches!(self.settings.reads, ReadRouting::WithinLag(_) | ReadRouting::ReadYourWrites { .. }) {
            ctx.set_timer(LAG_PROBE_EVERY, SqlTimer::LagProbe);
        }
    }

    /// Handles a query from a caller without a query proxy.
    pub fn on_request<P: SqlHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        self.on_call(from, request, None, ctx);
    }

    /// The same for a query that is a SQL statement if it has a `call`.
    pub fn on_call<P: SqlHost>(
        &mut self,
        from: NodeId,
        request: Request,
        call: Option<Rc<Call>>,
        ctx: &mut Context<P>,
    ) {
        self.direct = self.direct.wrapping_add(1);
        let (ticket, stamp) = (Ticket::outside(self.direct), self.entry().stamp);
        self.admit(from, ticket, (request, call), stamp, Remaining::UNLIMITED, ctx);
    }

    pub fn on_statement<P: SqlHost>(&mut self, query_proxy: NodeId, routed: Routed, ctx: &mut Context<P>) {
        self.admit(
            query_proxy,
            routed.ticket,
            (routed.request, Some(routed.call)),
            routed.stamp,
            routed.remaining,
            ctx,
        );
    }

    pub fn on_query<P: SqlHost>(
        &mut self,
        query_proxy: NodeId,
        ticket: Ticket,
        request: Request,
        stamp: u32,
        remaining: Remaining,
        ctx: &mut Context<P>,
    ) {
        self.admit(query_proxy, ticket, (request, None), stamp, remaining, ctx);
    }

    fn admit<P: SqlHost>(
        &mut self,
        query_proxy: NodeId,
        ticket: Ticket,
        (request, call): (Request, Option<Rc<Call>>),
        stamp: u32,
        remaining: Remaining,
        ctx: &mut Context<P>,
    ) {
        let now = ctx.monotonic();
        let remaining = if request.is_abort() { Remaining::UNLIMITED } else { remaining };
        if remaining.is_over(ctx.waited()) {
            refuse(query_proxy, ticket, request.id, Cause::DeadlinePassed, ctx);
            return;
        }
        let own_stamp = self.entry().stamp;
        let pinned_at = self.pinned_at(&request);
        if stamp != own_stamp
            && !self.settings.config.is_empty()
            && pinned_at.is_none()
            && !request.is_abort()
        {
            // One of the two proxies has a stale map. The query proxy will retry.
            if stamp > own_stamp {
                self.request_map(ctx);
            }
            refuse(query_proxy, ticket, request.id, Cause::StaleMap, ctx);
            return;
        }
        let deadline = (remaining != Remaining::UNLIMITED).then(|| {
            let left = SimDuration(remaining.0.0.saturating_sub(ctx.waited().0));
            now + left
        });
        let mut query = AdmittedQuery {
            query_proxy,
            ticket,
            request,
            call,
            deadline,
            at: 0,
            fell_back: false,
            is_pinned: false,
        };
        // An abort needs no connection of the pool.
        if let Some(at) = pinned_at.or_else(|| request.is_abort().then(|| self.route(&request, now))) {
            return self.execute(AdmittedQuery { at, is_pinned: true, ..query }, ctx);
        }
        if self.own_replica_lags() {
            refuse(query_proxy, ticket, request.id, Cause::ReplicaBehind, ctx);
            return;
        }
        if request.is_write() && !self.settings.cache.ignores_writes {
            self.cache.invalidate(request.key);
            // Later reads must not share the result of a read that began before this write.
            self.stop_following(request.key, ctx);
        } else if self.is_cacheable(&request) && self.serve_from_cache_or_coalesce(&query, ctx) {
            return;
        }
        query.at = self.route(&request, now);
        self.acquire_connection(query, ctx);
    }

    /// Serves a read from the cache, or coalesces it onto a read in flight. Returns `false` if it must go to
    /// a server.
    fn serve_from_cache_or_coalesce<P: SqlHost>(
        &mut self,
        query: &AdmittedQuery,
        ctx: &mut Context<P>,
    ) -> bool {
        let AdmittedQuery { query_proxy, ticket, request, .. } = *query;
        if let Some(cell) = self.cache.get(request.key, ctx.monotonic())
            && cell.content.version >= request.after
        {
            let response = self.signed(Response::ok(request.id, cell.content, cell.bytes), ServedBy::Cache);
            reply(query_proxy, ticket, response, ctx);
            return true;
        }
        if !self.settings.cache.coalescing || request.after > 0 {
            return false;
        }
        match self.reading.get_mut(request.key.into()) {
            Some(reading) if reading.followers.len() < COALESCED_MAX => {
                reading.followers.push(query.clone());
                self.coalesced += 1;
                true
            }
            Some(_) => false,
            None => {
                let reading = CoalescedRead { leader: (query_proxy, ticket), followers: Vec::new() };
                self.reading.entry(request.key.into(), || reading);
                false
            }
        }
    }

    /// Ends read coalescing for `key`, and sends the coalesced reads separately.
    fn stop_following<P: SqlHost>(&mut self, key: KeyId, ctx: &mut Context<P>) {
        if let Some(reading) = self.reading.remove(key.into()) {
            for mut query in reading.followers {
                query.at = self.route(&query.request, ctx.monotonic());
                self.acquire_connection(query, ctx);
            }
        }
    }

    fn signed(&self, response: Response, served_by: ServedBy) -> Response {
        Response { served_by, shard: self.shard as u16, ..response }
    }

    /// Acquires a pooled connection for a query, or queues the query for one.
    fn acquire_connection<P: SqlHost>(&mut self, query: AdmittedQuery, ctx: &mut Context<P>) {
        let pool = self.settings.pool;
        let at = query.at;
        match self.backends[at].pool.ask(ctx.monotonic(), &pool, query) {
            (Admission::Connected, Some(query)) => self.execute(query, ctx),
            (Admission::TurnedAway, Some(query)) => {
                self.fail(&query, Outcome::Failed(Cause::Overloaded), ctx)
            }
            _ => self.arm_pool_timer(ctx),
        }
    }

    /// Sends a query to its server, once it has a connection.
    fn execute<P: SqlHost>(&mut self, mut query: AdmittedQuery, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        query.is_pinned = self.pin(&query, now);
        let (at, request) = (query.at, query.request);
        if query.deadline.is_some_and(|deadline| deadline < now) {
            self.fail(&query, Outcome::Failed(Cause::DeadlinePassed), ctx);
            self.release(&query, Outcome::Failed(Cause::DeadlinePassed), ctx);
            return;
        }
        let entry = self.entry();
        let node = entry.nodes[at];
        let for_primary = node == entry.primary;
        let epoch = if for_primary { self.settings.epoch_of(entry) } else { 0 };
        let remaining =
            query.deadline.map_or(Remaining::UNLIMITED, |deadline| Remaining(deadline.since(now)));
        let wait = match self.settings.reads {
            ReadRouting::ReadYourWrites { wait } if !for_primary => wait,
            _ => SimDuration::ZERO,
        };
        let call = query.call.clone();
        match self.executing.insert(now, query) {
            Ok(ticket) => {
                let message = match call {
                    Some(call) => SqlMessage::Statement(Box::new(Routed {
                        ticket,
                        request,
                        call,
                        stamp: 0,
                        epoch,
                        remaining,
                    })),
                    None => SqlMessage::Execute { ticket, request, epoch, remaining, wait },
                };
                ctx.send(node, message);
                if let Some(at) = self.executing.arm() {
                    ctx.set_timer_at(at, SqlTimer::TimeOut);
                }
            }
            Err(query) => {
                self.fail(&query, Outcome::Failed(Cause::Overloaded), ctx);
                self.release(&query, Outcome::Failed(Cause::Overloaded), ctx);
            }
        }
    }

    /// Passes a freed connection to the next queued query, or returns it to the pool.
    fn connection_free<P: SqlHost>(&mut self, at: usize, ctx: &mut Context<P>) {
        if let Some(next) = self.backends[at].pool.give_back() {
            self.execute(next, ctx);
        }
    }

    fn fail<P: SqlHost>(&mut self, query: &AdmittedQuery, outcome: Outcome, ctx: &mut Context<P>) {
        let response = Response { outcome, ..Response::failed(query.request.id, Cause::Overloaded) };
        self.reply(query, response, ctx);
    }

    /// Replies to a query and to all reads coalesced onto it.
    fn reply<P: SqlHost>(&mut self, query: &AdmittedQuery, response: Response, ctx: &mut Context<P>) {
        let response = Response { shard: self.shard as u16, ..response };
        reply(query.query_proxy, query.ticket, response, ctx);
        let key = query.request.key;
        let leads = self
            .reading
            .get_mut(key.into())
            .is_some_and(|reading| reading.leader == (query.query_proxy, query.ticket));
        if leads && let Some(reading) = self.reading.remove(key.into()) {
            for follower in reading.followers {
                let response = Response { id: follower.request.id, ..response };
                reply(follower.query_proxy, follower.ticket, response, ctx);
            }
        }
    }

    pub fn on_reply<P: SqlHost>(
        &mut self,
        ticket: Ticket,
        response: Response,
        executed: u64,
        ctx: &mut Context<P>,
    ) {
        let Some(mut query) = self.executing.remove(ticket) else {
            return;
        };
        let at = query.at;
        self.backends[at].executed = self.backends[at].executed.max(executed);
        match response.outcome {
            Outcome::Failed(Cause::ReplicaBehind) if !query.fell_back && self.own.is_none() => {
                query.fell_back = true;
                if let Some(primary) = self.primary_index() {
                    query.at = primary;
                    self.acquire_connection(query, ctx);
                    self.connection_free(at, ctx);
                    return;
                }
            }
            Outcome::Failed(Cause::NotPrimary | Cause::StaleMap) => self.request_map(ctx),
            Outcome::Ok => {
                let key = query.request.key;
                if query.request.is_write() && !self.settings.cache.ignores_writes {
                    self.cache.invalidate(key);
                } else if self.is_cacheable(&query.request) {
                    let cell = Cell { content: response.result, bytes: response.bytes, count: 0 };
                    self.cache.put(key, cell, ctx.monotonic());
                }
            }
            _ => {}
        }
        self.reply(&query, response, ctx);
        self.release(&query, response.outcome, ctx);
    }

    pub fn on_rows<P: SqlHost>(
        &mut self,
        ticket: Ticket,
        response: Response,
        rows: Rc<[Row]>,
        ctx: &mut Context<P>,
    ) {
        if let Some(query) = self.executing.remove(ticket) {
            let response = Response { shard: self.shard as u16, ..response };
            if query.ticket.is_outside() {
                answer_with_rows(query.query_proxy, query.request.kind, response, &rows, ctx);
            } else {
                ctx.send(query.query_proxy, SqlMessage::Rows { ticket: query.ticket, response, rows });
            }
            self.release(&query, response.outcome, ctx);
        }
    }

    pub fn on_answer<P: SqlHost>(
        &mut self,
        ticket: Ticket,
        Answered { response, answer }: Answered,
        ctx: &mut Context<P>,
    ) {
        let Some(query) = self.executing.remove(ticket) else { return };
        let response = Response { shard: self.shard as u16, ..response };
        if query.ticket.is_outside() {
            ctx.send(query.query_proxy, Answered { response, answer });
        } else {
            ctx.send(query.query_proxy, SqlMessage::Answer { ticket: query.ticket, response, answer });
        }
        self.release(&query, response.outcome, ctx);
    }

    pub fn on_lag(&mut self, from: NodeId, executed: u64, lag: SimDuration) {
        if let Some(at) = self.entry().nodes.iter().position(|node| *node == from) {
            self.backends[at].executed = self.backends[at].executed.max(executed);
            self.backends[at].lag = Some(lag);
        }
    }

    /// Updates the shard map after an operator has made `primary` the primary of its shard.
    pub fn on_arranged(&mut self, primary: NodeId) {
        if let Some(map) = self.map.with_primary(primary) {
            self.on_map(Rc::new(map));
        }
    }

    pub fn on_leader(&mut self, leader: NodeId, term: u32) {
        if let Some(map) = self.map.with_leader(leader, term) {
            self.on_map(Rc::new(map));
        }
    }

    pub fn on_map(&mut self, map: Rc<ShardMap>) {
        if map.version > self.map.version {
            let primary = self.entry().primary;
            self.map = map;
            if self.entry().primary != primary {
                // Positions reported under the old primary no longer apply.
                for backend in &mut self.backends {
                    backend.executed = 0;
                    backend.lag = None;
                }
            }
        }
    }

    pub fn on_timer<P: SqlHost>(&mut self, timer: SqlTimer, ctx: &mut Context<P>) {
        match timer {
            SqlTimer::MapRefresh => {
                self.request_map(ctx);
                ctx.set_timer(MAP_REFRESH, SqlTimer::MapRefresh);
            }
            SqlTimer::LagProbe => {
                for (at, node) in self.entry().nodes.iter().enumerate() {
                    if self.own.is_none_or(|own| own == at) {
                        ctx.send(*node, SqlMessage::LagProbe);
                    }
                }
                ctx.set_timer(LAG_PROBE_EVERY, SqlTimer::LagProbe);
            }
            SqlTimer::Sweep => self.sweep(ctx),
            SqlTimer::TimeOut => self.time_out(ctx),
            SqlTimer::AttemptTimeOut => self.pool_time_out(ctx),
            _ => {}
        }
    }

    fn pool_time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.pool_timer_set = false;
        let pool = self.settings.pool;
        for at in 0..self.backends.len() {
            while let Some(query) = self.backends[at].pool.expired(ctx.monotonic(), &pool) {
                self.fail(&query, Outcome::Failed(Cause::PoolTimedOut), ctx);
            }
        }
        self.arm_pool_timer(ctx);
    }

    fn arm_pool_timer<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if self.pool_timer_set {
            return;
        }
        let pool = &self.settings.pool;
        let first = self.backends.iter().filter_map(|backend| backend.pool.expires(pool)).min();
        if let Some(at) = first {
            self.pool_timer_set = true;
            ctx.set_timer_at(at, SqlTimer::AttemptTimeOut);
        }
    }

    // Routing.

    fn primary_index(&self) -> Option<usize> {
        let entry = self.entry();
        entry.nodes.iter().position(|node| *node == entry.primary)
    }

    /// Returns whether this proxy is dedicated to one replica, and that replica lags too far to serve reads.
    fn own_replica_lags(&self) -> bool {
        let (Some(own), ReadRouting::WithinLag(bound)) = (self.own, self.settings.reads) else {
            return false;
        };
        self.own != self.primary_index() && self.backends[own].lag.is_none_or(|lag| lag > bound)
    }

    /// Returns the index of the server that should receive a request.
    fn route(&mut self, request: &Request, now: SimTime) -> usize {
        if let Some(own) = self.own {
            return own;
        }
        let primary = self.primary_index().unwrap_or(0);
        if request.needs_primary() {
            return primary;
        }
        match self.settings.reads {
            ReadRouting::Primary => primary,
            ReadRouting::Replica => self.next_replica(primary, now, |_| true).unwrap_or(primary),
            ReadRouting::WithinLag(bound) => {
                let near = |backend: &Backend| backend.lag.is_some_and(|lag| lag <= bound);
                self.next_replica(primary, now, near).unwrap_or(primary)
            }
            ReadRouting::ReadYourWrites { wait } => {
                let has_it = |backend: &Backend| backend.executed >= request.after;
                let found = self.next_replica(primary, now, has_it);
                let may_wait = wait > SimDuration::ZERO && request.after != UNKNOWN_POSITION;
                let waits = || may_wait.then(|| self.next_replica(primary, now, |_| true)).flatten();
                found.or_else(waits).unwrap_or(primary)
            }
        }
    }

    /// Chooses the next suitable replica in round-robin order, skipping unresponsive ones.
    fn next_replica(
        &mut self,
        primary: usize,
        now: SimTime,
        will_do: impl Fn(&Backend) -> bool,
    ) -> Option<usize> {
        let count = self.backends.len();
        let usable = |at: &usize| {
            let backend = &self.backends[*at];
            let is_delayed = self.settings.replica_delay.is_some() && *at + 1 == count;
            *at != primary && !is_delayed && backend.avoid_until <= now && will_do(backend)
        };
        let chosen = (0..count).map(|step| (self.next_replica + step) % count).find(usable)?;
        self.next_replica = chosen + 1;
        Some(chosen)
    }

    fn request_map<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.map_requests.ask(&self.settings, self.map.version, ctx);
    }

    /// Returns whether a request is a read that may use and fill the row cache.
    fn is_cacheable(&self, request: &Request) -> bool {
        request.kind == OperationKind::Read
            && request.transaction.is_none()
            && !self.settings.reads_through_leader()
    }
}

fn refuse<P: SqlHost>(to: NodeId, ticket: Ticket, id: OperationId, cause: Cause, ctx: &mut Context<P>) {
    reply(to, ticket, Response::failed(id, cause), ctx);
}

/// Sends a reply to a query proxy or a direct caller.
fn reply<P: SqlHost>(to: NodeId, ticket: Ticket, response: Response, ctx: &mut Context<P>) {
    if ticket.is_outside() {
        ctx.send(to, response);
    } else {
        ctx.send(to, SqlMessage::QueryReply { ticket, response });
    }
}
