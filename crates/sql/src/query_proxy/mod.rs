//! Query proxy: it takes the queries of clients, and sends them to the right shards.
//!
//! Models: a proxy without data of its own, such as Vitess's VTGate (20) or ProxySQL (2.6). The proxy has a shard map,
//! which says which shard holds which keys, by range or by hash. The map has a version number (epoch). A shard refuses a
//! query that was routed by an older entry of the map. The proxy then gets a newer map, and sends the query on.
//!
//! A read or write of one row goes to one shard. A scan (a read of a range of keys) goes to the shards that its range
//! touches. A top (a read of the most written rows) goes to all shards. The answer has to wait for the slowest shard. A
//! join reads a row, and then the row that the first one refers to.
//!
//! A query on declared tables goes to the shards that its shard key names, or else to all shards (scatter-gather). The proxy
//! then merges, sorts and limits their rows. If one shard fails, the whole query fails. If keys move between
//! shards meanwhile, the proxy asks again.
//!
//! A SQL statement that somebody types is planned here. Each shard gets what it can do alone, and the proxy joins, groups
//! and sorts the rest. A write that needs several calls becomes a transaction. The proxy learns the schema from the shards.
//!
//! Each query carries its deadline. The wait before a retry grows exponentially and varies at random (jitter), and a budget
//! limits the retries. Each shard has a circuit breaker. A buffer keeps writes while a shard has no primary or hands keys
//! over to another shard, and afterwards sends a set number of them at a time. VTGate buffers only during planned changes, and also holds back reads from the
//! primary; a setting does the same here. If each server has its own proxy, the query proxy chooses the server, as VTGate
//! does.
//!
//! A transaction that needs several shards is refused, committed on one shard after the other (best effort), or committed in
//! two phases. Two-phase commit makes it all or nothing. It does not isolate it: others can see one shard's part before the
//! other's. No shard sees a deadlock across shards, so that ends with a time-out. In textbook two-phase commit the
//! proxy is the coordinator: it logs each decision on its own disk, and prepared shards block while it is down.
//!
//! Simplified: statements of a transaction are neither buffered nor sent again, and typed SQL only follows a newer map. A query takes its core time when it arrives, and more for each row that is merged. A join is a nested loop
//! over one row. If a shard has several shard proxies, they are used in turn, and one that did not answer is avoided for a
//! second. If a connection is refused, the query goes to another node at once, if another node can answer it.
//!
//! Left out: connections of clients, streaming.

mod buffer;
mod buffering;
mod connection;
mod coordinator;
mod cut_over;
mod decisions;
pub mod gather;
mod programs;
mod routing;

use super::abandoned::Abandoned;
use super::event::{Part, SqlEvent, SqlHost, SqlTimer};
use super::map_requests::{MAP_REFRESH, MapRequests};
use super::message::{Remaining, Row, SqlMessage};
use super::settings::SqlSettings;
use super::shard_map::ShardMap;
use buffer::ShardBuffer;
use coordinator::Coordinated;
use decisions::Decisions;
use faultline_call::breaker::{CircuitBreaker, Passage};
use faultline_call::retry::{RetryBudget, RetryDecision, backoff, judge};
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Stream, Ticket};
use faultline_rows::program::Schema;
use faultline_workload::holding::{Custody, Holder, Medium, Visit, visit_writes};
use faultline_workload::operation::{Cause, OperationId, OperationKind, Outcome, Request, Response};
use faultline_workload::transaction::TransactionId;
use gather::{Gathered, answer_with_rows};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// Maximum number of times that a query is rerouted after a stale shard map. The delay starts at
/// `REDIRECT_FIRST` and doubles.
const REDIRECTS_MAX: u8 = 8;
const REDIRECT_FIRST: SimDuration = SimDuration::from_ms(2);
/// CPU time to merge one result row.
const MERGE_ROW: SimDuration = SimDuration(500);

/// A client's query in flight at a query proxy.
#[derive(Clone)]
struct Query {
    client: NodeId,
    request: Request,
    deadline: SimTime,
    /// Whether a join has read its first row.
    joined: bool,
    /// A counter raised whenever the query is dispatched to its shards again. Replies to earlier rounds are
    /// ignored.
    round: u8,
    /// Number of attempts that were sent and are not yet answered.
    attempts_open: u8,
    /// Number of shards that have not yet answered.
    open_parts: u16,
    /// The outcome of the first per-shard subquery that failed.
    failure: Option<Outcome>,
    /// Whether a write attempt has ended with an unknown outcome.
    may_be_done: bool,
    /// The shard whose failover buffer released this query. Until it is answered, the query counts toward
    /// that buffer's limit on released queries.
    drains: Option<u16>,
    /// When the query was first buffered for the cut-over of a range move.
    paused_since: Option<SimTime>,
    gathered: Gathered,
}

/// An attempt in flight from a query proxy to a shard.
#[derive(Clone)]
struct Sent {
    part: Part,
    proxy: NodeId,
    awaiter: Awaiter,
}

/// What waits for the reply to an attempt.
#[derive(Clone, Copy)]
enum Awaiter {
    /// The plain query of the attempt's part, if it has one.
    Query,
    Transaction(TransactionId, OperationId),
    /// A SQL statement, with the place of the call in its round.
    Program(OperationId, u16),
}

/// A stateless proxy that routes client queries to shards.
#[derive(Clone)]
pub struct QueryProxy {
    settings: Rc<SqlSettings>,
    map: Rc<ShardMap>,
    queries: PendingTable<Query>,
    sent: PendingTable<Sent>,
    transactions: BTreeMap<TransactionId, Coordinated>,
    programs: BTreeMap<OperationId, programs::Running>,
    /// The schema in the last answer of a shard.
    schema: Option<Rc<dyn Schema>>,
    decisions: Decisions,
    abandoned: Abandoned,
    budget: RetryBudget,
    breakers: Vec<CircuitBreaker>,
    buffers: Vec<ShardBuffer>,
    /// The writes that wait for the cut-over of a range move, oldest first, each with its arrival there.
    paused: VecDeque<(SimTime, Part)>,
    buffer_timer_set: bool,
    next_proxy: usize,
    /// Unresponsive nodes, each with the time until which it is avoided.
    avoided: Vec<(NodeId, SimTime)>,
    map_requests: MapRequests,
    retries: u64,
}

impl QueryProxy {
    pub fn new(settings: Rc<SqlSettings>) -> QueryProxy {
        let shards = settings.first_map.shards.len();
        let attempt_timeout = match &settings.retries {
            Some(retries) => retries.attempt_timeout.min(settings.proxy_timeout),
            None => settings.proxy_timeout,
        };
        let calls_per_query = if settings.transactions.is_some() { 4 * shards } else { shards };
        QueryProxy {
            map: Rc::clone(&settings.first_map),
            queries: PendingTable::new(settings.proxy_timeout, settings.proxy_in_flight_max),
            sent: PendingTable::new(attempt_timeout, settings.proxy_in_flight_max * calls_per_query),
            transactions: BTreeMap::new(),
            programs: BTreeMap::new(),
            schema: settings.keys.initial_rows(0..=0).and_then(|rows| rows.schema()),
            decisions: Decisions::default(),
            abandoned: Abandoned::default(),
            budget: RetryBudget::default(),
            breakers: vec![CircuitBreaker::default(); shards],
            buffers: vec![ShardBuffer::default(); shards],
            paused: VecDeque::new(),
            buffer_timer_set: false,
            next_proxy: 0,
            avoided: Vec::new(),
            map_requests: MapRequests::default(),
            retries: 0,
            settings,
        }
    }

    pub fn map(&self) -> &ShardMap {
        &self.map
    }

    /// Returns the number of queries and transactions in flight.
    pub fn in_flight(&self) -> usize {
        self.queries.len() + self.transactions.len()
    }

    /// Returns the number of queries that are buffered for a failover or a cut-over.
    pub fn buffered(&self) -> usize {
        self.buffers.iter().map(ShardBuffer::len).sum::<usize>() + self.paused.len()
    }

    pub(crate) fn buffered_operations(&self) -> impl Iterator<Item = OperationId> {
        let paused = self.paused.iter().map(|(_, part)| part.query);
        let tickets = self.buffers.iter().flat_map(ShardBuffer::queries).chain(paused);
        tickets.filter_map(|ticket| Some(self.queries.get(ticket)?.request.id))
    }

    /// Returns the number of retries so far.
    pub fn retries(&self) -> u64 {
        self.retries
    }

    pub fn retry_budget(&self) -> Option<f64> {
        self.settings.retries.as_ref()?.budget.map(|_| self.budget.tokens())
    }

    /// Returns the shards whose circuit breaker is open.
    pub fn broken_shards(&self) -> impl Iterator<Item = usize> + '_ {
        self.breakers.iter().enumerate().filter(|(_, breaker)| breaker.is_shut()).map(|(shard, _)| shard)
    }

    pub fn settings(&self) -> &SqlSettings {
        &self.settings
    }

    /// Returns the proxy's CPU time for one query.
    pub fn service_time(&self, stream: &mut Stream) -> SimDuration {
        self.settings.services.query_proxy.sample(stream)
    }

    /// Returns the CPU time to merge `rows`.
    pub fn merge_time(rows: usize) -> SimDuration {
        SimDuration(MERGE_ROW.0 * rows as u64)
    }

    pub fn on_start<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.queries.restarted(ctx.incarnation());
        self.sent.restarted(ctx.incarnation());
        ctx.set_timer(MAP_REFRESH, SqlTimer::MapRefresh);
        self.sweep(ctx);
    }

    pub fn on_request<P: SqlHost>(&mut self, client: NodeId, request: Request, ctx: &mut Context<P>) {
        if let Some(enlistment) = request.transaction.filter(|_| request.kind != OperationKind::Status) {
            return self.on_statement(client, enlistment, request, ctx);
        }
        if let Some(id) = request.transaction_id().filter(|_| self.can_move_keys()) {
            return self.ask_all_for_status(client, id, request, ctx);
        }
        if let Some(share) = self.settings.retries.as_ref().and_then(|retries| retries.budget) {
            self.budget.query_came(share);
        }
        let now = ctx.monotonic();
        let query = Query {
            client,
            request,
            deadline: now + self.settings.proxy_timeout,
            joined: false,
            round: 0,
            attempts_open: 0,
            open_parts: 0,
            failure: None,
            may_be_done: false,
            drains: None,
            paused_since: None,
            gathered: Gathered::default(),
        };
        match self.queries.insert(now, query) {
            Ok(ticket) => {
                if let Some(at) = self.queries.arm() {
                    ctx.set_timer_at(at, SqlTimer::TimeOut);
                }
                self.begin(ticket, 0, ctx);
            }
            Err(_) => ctx.send(client, Response::failed(request.id, Cause::Overloaded)),
        }
    }

    /// Sends a query to each shard that it involves.
    fn begin<P: SqlHost>(&mut self, ticket: Ticket, redirects: u8, ctx: &mut Context<P>) {
        let Some(query) = self.queries.get_mut(ticket) else {
            return;
        };
        query.round = query.round.wrapping_add(1);
        query.failure = None;
        query.gathered = Gathered::default();
        let (request, round, joined) = (query.request, query.round, query.joined);
        let shards: Vec<u16> = match request.kind {
            OperationKind::Top | OperationKind::SelectTop => {
                self.map.serving_shards().map(|shard| shard as u16).collect()
            }
            OperationKind::Scan | OperationKind::Range => self.scanned(&request),
            // The rows of a group are in one shard.
            OperationKind::Select => vec![self.map.shard_of(self.settings.point(request.key)) as u16],
            _ => {
                let key = if joined { request.end } else { request.key };
                let shard = self.map.shard_of(self.settings.point(key)) as u16;
                self.dispatch(Part::first(ticket, shard, redirects, round), ctx);
                return;
            }
        };
        if let Some(query) = self.queries.get_mut(ticket) {
            query.open_parts = shards.len() as u16;
        }
        if shards.is_empty() {
            return self.finish_gathering(ticket, ctx);
        }
        for shard in shards {
            self.dispatch(Part::first(ticket, shard, redirects, round), ctx);
        }
    }

    /// Sends a subquery to its shard, or buffers or fails it.
    fn dispatch<P: SqlHost>(&mut self, part: Part, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let Some(query) = self.current(part) else {
            return;
        };
        let mut request = query.request;
        if request.kind == OperationKind::Join {
            let key = if query.joined { request.end } else { request.key };
            request = Request::point(request.id, OperationKind::Read, key, 0);
        }
        let left = query.deadline.since(now);
        let shard = usize::from(part.shard);
        let draining = query.drains.is_some();
        let entry = &self.map.shards[shard];
        let for_primary = self.is_for_primary(&request, part);
        let has_no_primary = !entry.serving || self.buffers[shard].is_on();
        if request.is_write() && !draining && has_no_primary || for_primary && entry.switches_over {
            let cause = Outcome::Failed(Cause::NoPrimary);
            if !self.keep(part, request.is_write(), ctx) {
                self.handle_failure(part, cause, ctx);
            }
            return;
        }
        // A part that falls back has passed the breaker already, and may be the probe that closes it.
        if let Some(breaker) = self.settings.breaker
            && !part.fell_back
            && self.breakers[shard].ask(now, breaker.open_for) == Passage::Shut
        {
            self.part_failed(part, Outcome::Failed(Cause::CircuitOpen), ctx);
            return;
        }
        let proxy = self.pick(shard, for_primary, now);
        match self.sent.insert(now, Sent { part, proxy, awaiter: Awaiter::Query }) {
            Ok(ticket) => {
                if let Some(query) = self.queries.get_mut(part.query) {
                    query.attempts_open = query.attempts_open.saturating_add(1);
                }
                self.send(proxy, shard, ticket, (request, left), ctx);
            }
            Err(_) => self.part_failed(part, Outcome::Failed(Cause::Overloaded), ctx),
        }
    }

    /// Sends a request and its remaining time to a shard's proxy or server.
    fn send<P: SqlHost>(
        &mut self,
        to: NodeId,
        shard: usize,
        ticket: Ticket,
        (request, left): (Request, SimDuration),
        ctx: &mut Context<P>,
    ) {
        let entry = &self.map.shards[shard];
        let remaining = self.remaining(left);
        if entry.proxies.is_empty() {
            let epoch = if request.needs_primary() { self.settings.epoch_of(entry) } else { 0 };
            ctx.send(to, SqlMessage::Execute { ticket, request, epoch, remaining, wait: SimDuration::ZERO });
        } else {
            ctx.send(to, SqlMessage::Query { ticket, request, stamp: entry.stamp, remaining });
        }
        if let Some(at) = self.sent.arm() {
            ctx.set_timer_at(at, SqlTimer::AttemptTimeOut);
        }
    }

    fn remaining(&self, left: SimDuration) -> Remaining {
        if self.settings.deadlines { Remaining(left.min(self.sent.timeout())) } else { Remaining::UNLIMITED }
    }

    // Answers.

    pub fn on_reply<P: SqlHost>(&mut self, ticket: Ticket, response: Response, ctx: &mut Context<P>) {
        self.on_rows(ticket, response, &[], ctx);
    }

    pub fn on_rows<P: SqlHost>(
        &mut self,
        ticket: Ticket,
        response: Response,
        rows: &[Row],
        ctx: &mut Context<P>,
    ) {
        let Some(Sent { part, awaiter, .. }) = self.sent.remove(ticket) else {
            return;
        };
        let response = Response { shard: part.shard, ..response };
        match awaiter {
            Awaiter::Transaction(transaction, _) => {
                return self.on_shard_answer(transaction, response, rows, ctx);
            }
            Awaiter::Program(id, place) => return self.on_call_ended((id, place), response, None, ctx),
            Awaiter::Query => {}
        }
        self.attempt_ended(part);
        self.update_breaker(part.shard, response.outcome, ctx);
        if response.outcome.is_ok() {
            self.part_done(part, response, rows, ctx);
        } else {
            self.handle_failure(part, response.outcome, ctx);
        }
    }

    fn part_done<P: SqlHost>(&mut self, part: Part, response: Response, rows: &[Row], ctx: &mut Context<P>) {
        let Some(query) = self.current(part) else {
            return;
        };
        match query.request.kind {
            OperationKind::Join if !query.joined => {
                query.joined = true;
                self.begin(part.query, 0, ctx);
            }
            kind if kind.has_rows() => {
                query.gathered.add(rows);
                query.open_parts -= 1;
                self.finish_gathering(part.query, ctx);
            }
            _ => {
                let was_paused = query.paused_since.is_some();
                self.answer(part.query, response, ctx);
                self.resume_paused(was_paused.into(), ctx);
            }
        }
    }

    /// Answers a query over several shards when the last of them has answered.
    fn finish_gathering<P: SqlHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let Some(query) = self.queries.get_mut(ticket).filter(|query| query.open_parts == 0) else {
            return;
        };
        let request = query.request;
        if let Some(outcome) = query.failure {
            return self.answer(ticket, Response::ended(request.id, outcome), ctx);
        }
        let response = Response::ended(request.id, Outcome::Ok);
        let rows = std::mem::take(&mut query.gathered).finish(&request, &self.settings.keys);
        if let Some(query) = self.queries.remove(ticket) {
            answer_with_rows(query.client, request.kind, response, &rows, ctx);
            self.drained(query.drains, ctx);
        }
    }

    /// Decides whether to reroute, buffer, retry or fail a subquery that did not succeed at its shard.
    fn handle_failure<P: SqlHost>(&mut self, part: Part, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(query) = self.current(part) else {
            return;
        };
        let is_write = query.request.is_write();
        if is_write && matches!(outcome, Outcome::Unknown(_)) {
            query.may_be_done = true;
        }
        let replicas_refuse = self.settings.tablets || self.settings.failover.rebuild_by_hand;
        if replicas_refuse && outcome == Outcome::Failed(Cause::ReplicaBehind) && !part.fell_back {
            self.dispatch(Part { fell_back: true, ..part }, ctx);
            return;
        }
        let waits_for_primary = matches!(
            outcome,
            Outcome::Failed(Cause::NotPrimary | Cause::NoPrimary | Cause::LeaseLost | Cause::Restoring)
        );
        if waits_for_primary || outcome == Outcome::Failed(Cause::StaleMap) {
            self.request_map(ctx);
        }
        let is_paused = outcome == Outcome::Failed(Cause::StaleMap);
        if is_write
            && (waits_for_primary && self.keep(part, is_write, ctx)
                || is_paused && self.keep_for_cut_over(part, ctx))
        {
            return;
        }
        let retries = self.settings.retries.clone();
        let unknown_writes = retries.as_ref().is_some_and(|retries| retries.unknown_writes);
        match judge(outcome, !is_write || unknown_writes) {
            RetryDecision::Redirect if part.redirects < REDIRECTS_MAX => {
                let wait = SimDuration(REDIRECT_FIRST.0 << part.redirects);
                let part = Part { redirects: part.redirects + 1, ..part };
                ctx.set_timer(wait, SqlTimer::Retry { part });
            }
            RetryDecision::Retry
                if retries.as_ref().is_some_and(|retries| u32::from(part.attempt) < retries.max) =>
            {
                let retries = retries.expect("it was just looked at");
                if retries.budget.is_some() && !self.budget.take() {
                    self.part_failed(part, outcome, ctx);
                    return;
                }
                self.retries += 1;
                let part = Part { attempt: part.attempt + 1, fell_back: false, ..part };
                let wait = backoff(&retries, part.attempt, ctx.random());
                ctx.set_timer(wait, SqlTimer::Retry { part });
            }
            _ => self.part_failed(part, outcome, ctx),
        }
    }

    /// Resends a subquery using the current shard map. A redirected multi-shard query restarts on all shards.
    fn retry<P: SqlHost>(&mut self, part: Part, ctx: &mut Context<P>) {
        let Some(query) = self.current(part) else {
            return;
        };
        match query.request.kind {
            kind if kind.has_rows() => {
                if part.attempt == 0 {
                    // The shards have changed: rows may have moved from one that has
                    // answered to one that has not.
                    self.begin(part.query, part.redirects, ctx);
                } else {
                    self.dispatch(part, ctx);
                }
            }
            _ => {
                let key = if query.joined { query.request.end } else { query.request.key };
                let shard = self.map.shard_of(self.settings.point(key)) as u16;
                self.dispatch(Part { shard, ..part }, ctx);
            }
        }
    }

    /// Returns the client query that a per-shard subquery belongs to, or `None` if it is already answered or
    /// has been dispatched again.
    fn current(&mut self, part: Part) -> Option<&mut Query> {
        self.queries.get_mut(part.query).filter(|query| query.round == part.round)
    }

    fn attempt_ended(&mut self, part: Part) {
        if let Some(query) = self.queries.get_mut(part.query) {
            query.attempts_open = query.attempts_open.saturating_sub(1);
        }
    }

    fn part_failed<P: SqlHost>(&mut self, part: Part, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(query) = self.current(part) else {
            return;
        };
        let outcome = match outcome {
            Outcome::Failed(cause) if query.may_be_done => Outcome::Unknown(cause),
            outcome => outcome,
        };
        if query.request.kind.has_rows() {
            query.failure.get_or_insert(outcome);
            query.open_parts = query.open_parts.saturating_sub(1);
            self.finish_gathering(part.query, ctx);
        } else {
            let id = query.request.id;
            self.answer(part.query, Response { outcome, ..Response::failed(id, Cause::TimedOut) }, ctx);
        }
    }

    fn answer<P: SqlHost>(&mut self, ticket: Ticket, response: Response, ctx: &mut Context<P>) {
        if let Some(query) = self.queries.remove(ticket) {
            ctx.send(query.client, response);
            self.drained(query.drains, ctx);
        }
    }

    fn update_breaker<P: SqlHost>(&mut self, shard: u16, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(settings) = self.settings.breaker else {
            return;
        };
        let breaker = &mut self.breakers[usize::from(shard)];
        let (shard, node) = (shard as u8, ctx.id());
        match outcome {
            Outcome::Ok => {
                if breaker.succeeded() {
                    ctx.output(SqlEvent::BreakerClosed { shard, node });
                }
            }
            Outcome::Unknown(_)
            | Outcome::Failed(
                Cause::Overloaded | Cause::PoolTimedOut | Cause::DeadlinePassed | Cause::ConnectionRefused,
            ) => {
                if breaker.failed(ctx.monotonic(), settings.failures, settings.open_for) {
                    ctx.output(SqlEvent::BreakerOpened { shard, node });
                }
            }
            // The shard responded, so its refusal does not count as a failure.
            Outcome::Failed(_) => {}
        }
    }

    // The map.

    /// Updates the shard map after an operator has made `primary` the primary of its shard.
    pub fn on_arranged<P: SqlHost>(&mut self, primary: NodeId, ctx: &mut Context<P>) {
        if let Some(map) = self.map.with_primary(primary) {
            self.on_map(Rc::new(map), ctx);
        }
    }

    pub fn on_leader<P: SqlHost>(&mut self, leader: NodeId, term: u32, ctx: &mut Context<P>) {
        if let Some(map) = self.map.with_leader(leader, term) {
            self.on_map(Rc::new(map), ctx);
        }
    }

    pub fn on_map<P: SqlHost>(&mut self, map: Rc<ShardMap>, ctx: &mut Context<P>) {
        if map.version <= self.map.version {
            return;
        }
        let before = std::mem::replace(&mut self.map, map);
        for shard in 0..self.map.shards.len() {
            let (entry, old) = (&self.map.shards[shard], &before.shards[shard]);
            let has_new_primary = entry.serving && entry.stamp > old.stamp;
            if has_new_primary && self.buffers[shard].is_on() {
                self.end_buffering(shard, ctx);
            }
        }
        self.resume_paused(self.settings.buffering.map_or(0, |settings| settings.drain), ctx);
    }

    fn request_map<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.map_requests.ask(&self.settings, self.map.version, ctx);
    }

    pub fn on_timer<P: SqlHost>(&mut self, timer: SqlTimer, ctx: &mut Context<P>) {
        match timer {
            SqlTimer::MapRefresh => {
                self.request_map(ctx);
                ctx.set_timer(MAP_REFRESH, SqlTimer::MapRefresh);
            }
            SqlTimer::TimeOut => self.time_out(ctx),
            SqlTimer::AttemptTimeOut => self.attempt_time_out(ctx),
            SqlTimer::Retry { part } => self.retry(part, ctx),
            SqlTimer::Reroute { statement } => self.restart(statement, ctx),
            SqlTimer::Sweep => self.sweep(ctx),
            SqlTimer::Announce { transaction } => self.announce_commit(transaction, ctx),
            SqlTimer::Buffer => self.expire_buffered(ctx),
            _ => {}
        }
    }

    fn time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.queries.timer_fired();
        while let Some(query) = self.queries.pop_expired(ctx.monotonic()) {
            let id = query.request.id;
            let surely_not_done = query.request.is_write() && query.attempts_open == 0 && !query.may_be_done;
            ctx.send(
                query.client,
                if surely_not_done {
                    Response::failed(id, Cause::DeadlinePassed)
                } else {
                    Response::unknown(id, Cause::TimedOut)
                },
            );
            self.drained(query.drains, ctx);
        }
        if let Some(at) = self.queries.arm() {
            ctx.set_timer_at(at, SqlTimer::TimeOut);
        }
    }
}

impl Holder for QueryProxy {
    type Disk = ();

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        visit_writes(self.queries.iter().map(|query| &query.request), Custody::InTransit, visit);
    }
}
