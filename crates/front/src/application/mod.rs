//! A service without data of its own: for each step of a request it calls the parts that it is wired to, and then it
//! answers.
//!
//! Models: a process such as a Spring Boot application on Tomcat (11), with the connection pool HikariCP (6) in front of
//! its database. The service works on a limited number of requests at once. Further requests wait for a thread, or are
//! refused. The service has a small pool of connections to each server of a database, with a queue. Each call has a
//! time-out. Retries within a budget, and a circuit breaker, can be switched on. A search is retried at the next index that
//! has its kind of data.
//!
//! A read asks its caches first, in the order of their wires. Then it asks the first store that has this kind of data. A write goes to
//! every store for this kind of data, one after the other. If the second store does not take the write, only the first
//! store has it, and nobody repairs the difference. Afterwards each cache is told about the write.
//!
//! A write-behind cache takes the write in place of the first store. An event log takes the write in place of all stores.
//! The answer then says only that the log has the write, and [workers](super::consumer) bring it to the stores. If a
//! connection is refused, the call goes at once to another node that can answer it. If there is no such node, the call
//! fails.
//!
//! Steps between begin and commit are one transaction of a database, which keeps one connection. The service starts it again
//! after a deadlock or a serialization failure. A ring gets the writes as one logged batch instead. In a saga, each write
//! commits by itself, and a failure makes the service take the earlier ones back (compensation). The log of its sagas is on
//! the service's own disk.
//!
//! For a request of SQL or CQL statements, the service writes the copies of a row after the row itself. A cache answers its
//! queries for one row by the primary key. A service in front of another one passes such a request on.
//!
//! A service can consult other services before it begins, and tell a queue, a log, a search index or a provider of each write
//! afterwards. It makes these calls in turn or at once. If it dies between the store and these calls, the others never hear of the
//! write. It can also publish an event for each read, such as a click. A service without a store for a row answers by itself, and nobody checks that answer.
//!
//! Where workers add its events up, a read asks the store for the sums of the latest windows, and answers with their total. An event
//! leaves the caches alone. The events of a hot key can be spread over several partitions.
//!
//! A rate limit rejects the requests of a client that sends too many. With shedding, a busy service refuses the requests that matter
//! least, so that there is room for the others.
//!
//! A deploy restarts the process with a new version, which can be slower or fail some requests. A process that drains refuses new
//! connections, and finishes the requests that it has. A new process has empty pools, and is slower for its first requests.
//!
//! Simplified: a request takes all its core time before its first call. The service puts the result of a read into the
//! cache, and does not wait for the cache to answer.
//!
//! Nobody is told of the writes of a transaction that the caller has begun itself.
//!
//! Left out: transactions over several stores, threads that compete for memory.

mod admission;
mod caching;
mod connection;
mod counting;
mod holding;
mod lease;
mod pins;
mod program;
mod publishing;
mod routing;
mod saga;
mod sides;
mod sql;
mod timers;

pub(super) use publishing::logged;
pub use saga::{SagaLog, SagaRecord};

use super::counted::conclude;
use super::gate::Gate;
use super::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer};
use super::multi_step::{MultiStepRequests, Next};
use super::publishers::Publishers;
use super::release::Release;
use super::settings::{AppSettings, Callee, Semantics};
use admission::Backlog;
use faultline_call::breaker::{CircuitBreaker, Passage};
use faultline_call::pool::{Admission, ConnectionPool};
use faultline_call::retry::{RetryBudget, RetryDecision, backoff, judge};
use faultline_engine::custody::Report;
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, Stream, Ticket};
use faultline_workload::operation::{
    Cause, Cell, KeyId, Operand, OperationId, OperationKind, Outcome, Precondition, Request, Response,
    Selected, ServedBy,
};
use faultline_workload::route::{Route, Topology};
use faultline_workload::statement::{Answered, Statement};
use faultline_workload::steps::{Stepped, Steps};
use faultline_workload::transaction::TransactionId;
use sides::Reply;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum number of steps in one request.
const STEPS_MAX: usize = 64;

/// The action that a service is currently performing for a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Step {
    /// Looks the row up in the cache with this index.
    CacheLookup(u8),
    /// Calls the store or service with this index.
    Call(u8),
    /// Publishes the write to the event log with this index.
    Publish(u8),
    /// Updates or invalidates the row in the cache with this index after a write.
    CacheUpdate(u8),
    /// The service answers by itself, because no store has the row.
    Answer,
}

/// A request, or one step of a request, that a service is processing.
#[derive(Clone, Copy)]
struct Task {
    client: NodeId,
    request: Request,
    /// The index of this step within its request.
    place: u8,
    /// The request whose scripted sequence of instructions made this call, if any.
    program: Option<OperationId>,
    /// Whether the task uses a connection pinned to its transaction.
    is_pinned: bool,
    step: Step,
    /// Number of earlier attempts at the current step.
    attempt: u8,
    /// The ticket and endpoint of the call in flight, or `None` while the task waits for something else.
    call: Option<(Ticket, u16)>,
    /// The first store's response to a write.
    answer: Option<Response>,
    /// Whether a write attempt has ended with an unknown outcome.
    may_be_done: bool,
    /// The parent request, if this task asks another component to approve that request or notifies one of it.
    fork: Option<OperationId>,
    /// The log or queue for which this process has reported the write as an event for aggregation, if any.
    offered_to: Option<NodeId>,
    sub_count: u8,
    /// The key under which caches keep the row of a statement.
    row: Option<KeyId>,
}

impl Task {
    fn new(client: NodeId, request: Request, step: Step) -> Task {
        Task {
            client,
            request,
            place: 0,
            program: None,
            is_pinned: false,
            step,
            attempt: 0,
            call: None,
            answer: None,
            may_be_done: false,
            fork: None,
            offered_to: None,
            sub_count: 0,
            row: None,
        }
    }

    fn cache_key(&self) -> KeyId {
        self.row.unwrap_or(self.request.key)
    }
}

/// A service's route, connection pools and circuit breaker for one callee.
#[derive(Clone)]
struct CalleeState {
    route: Route,
    /// One connection pool per endpoint. Empty if connections are unlimited.
    pools: Vec<ConnectionPool<OperationId>>,
    breaker: CircuitBreaker,
}

/// One process of a service.
#[derive(Clone)]
pub struct Application {
    settings: Rc<AppSettings>,
    /// The tasks in progress, keyed by operation ID.
    tasks: Table<Task>,
    multi_step: MultiStepRequests,
    executions: BTreeMap<OperationId, program::Execution>,
    sql_requests: BTreeMap<OperationId, sql::Running>,
    /// Number of requests that wait for a timer or the disk while executing their instructions, and so have
    /// no task.
    paused: usize,
    pins: BTreeMap<TransactionId, pins::Pin>,
    /// The write batches to send in place of a commit, and the requests of statements to pass on, by their operation IDs.
    batches: BTreeMap<OperationId, Steps>,
    backlog: Backlog,
    searchers_in_front: usize,
    gate: Option<Gate>,
    /// The requests that wait for approval or notification calls to other components. `side_calls` counts the
    /// tasks that are such calls.
    forks: BTreeMap<OperationId, sides::Fork>,
    side_calls: usize,
    /// Number of requests since the autoscaler's last poll.
    unreported: u64,
    /// The machine's total CPU time at the autoscaler's last poll.
    reported_busy: Option<SimDuration>,
    /// The fraction of requests that an injected fault makes fail, from 0 to 1.
    pub errors: f64,
    pub release: Release,
    /// The result rows of the response being handled, if it has any.
    selected: Option<Selected>,
    /// The per-shard results of the response being handled, if it answers a multi-shard commit.
    stepped: Option<Stepped>,
    /// The answer to a SQL statement, while it is being handled.
    answered: Option<Answered>,
    called: Vec<CalleeState>,
    publishers: Publishers,
    spreading: counting::Spreading,
    calls: PendingTable<OperationId>,
    look_ups: PendingTable<OperationId>,
    budget: RetryBudget,
    pool_timer_set: bool,
    retries: u64,
    hits: u64,
    misses: u64,
}

impl Application {
    /// Creates a service process. Its random streams are derived from `seed` and `name`.
    pub fn new(
        settings: Rc<AppSettings>,
        seed: u64,
        (node, name): (NodeId, &str),
        region: u8,
    ) -> Application {
        let called = |(place, callee): (usize, &Callee)| {
            let pools = if callee.is_pooled { callee.way.endpoints.len() } else { 0 };
            CalleeState {
                route: Route::new(Rc::clone(&callee.way), seed, (&format!("{name} {place}"), region)),
                pools: vec![ConnectionPool::default(); pools],
                breaker: CircuitBreaker::default(),
            }
        };
        Application {
            publishers: Publishers::new(settings.logs(), node, 0),
            spreading: counting::Spreading::default(),
            tasks: Table::default(),
            multi_step: MultiStepRequests::default(),
            backlog: Backlog::default(),
            searchers_in_front: 0,
            gate: settings
                .limiting
                .clone()
                .map(|limiting| Gate::with_timeout(limiting, settings.cache_timeout)),
            forks: BTreeMap::new(),
            side_calls: 0,
            unreported: 0,
            reported_busy: None,
            errors: 0.0,
            release: Release::default(),
            executions: BTreeMap::new(),
            sql_requests: BTreeMap::new(),
            paused: 0,
            pins: BTreeMap::new(),
            batches: BTreeMap::new(),
            selected: None,
            stepped: None,
            answered: None,
            called: settings.callees.iter().enumerate().map(called).collect(),
            calls: PendingTable::new(
                settings.timeout,
                settings.in_flight_max * (2 + STEPS_MAX * settings.sides.len()),
            ),
            look_ups: PendingTable::new(settings.cache_timeout, settings.in_flight_max),
            budget: RetryBudget::default(),
            pool_timer_set: false,
            retries: 0,
            hits: 0,
            misses: 0,
            settings,
        }
    }

    /// Returns the number of requests in flight.
    pub fn in_flight(&self) -> usize {
        self.tasks.len() - self.side_calls + self.forks.len() + self.paused
    }

    pub(crate) fn is_working_on(&self, id: OperationId) -> bool {
        self.tasks.contains(id.0) || self.backlog.waiting.iter().any(|(_, request, _)| request.id == id)
    }

    /// Returns the number of requests that wait for a pooled connection.
    pub fn waiting(&self) -> usize {
        self.called.iter().flat_map(|called| &called.pools).map(ConnectionPool::waiting).sum()
    }

    /// Returns the node that each waiting request is blocked on.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        let calls = self.tasks.iter().filter_map(|(_, task)| match (task.step, task.call?) {
            (Step::Call(place), (_, endpoint)) => Some(self.called[usize::from(place)].route.node(endpoint)),
            _ => self.cache_node(task),
        });
        calls.chain(self.publishers.awaited())
    }

    pub(crate) fn publishers(&self) -> &Publishers {
        &self.publishers
    }

    /// Returns the fraction of the service's request slots in use.
    pub fn pool_share(&self) -> f32 {
        self.in_flight() as f32 / self.settings.in_flight_max as f32
    }

    /// Returns the number of retries so far.
    pub fn retries(&self) -> u64 {
        self.retries
    }

    /// Returns the number of cache hits and cache misses so far.
    pub fn hits_and_misses(&self) -> (u64, u64) {
        (self.hits, self.misses)
    }

    /// Returns whether the circuit breaker of any callee is open.
    pub fn is_breaker_open(&self) -> bool {
        self.called.iter().any(|called| called.breaker.is_shut())
    }

    /// Returns the CPU time for one request. Simplified: refusing a request is free, although it really costs
    /// a little.
    pub fn service_time(&self, stream: &mut Stream) -> SimDuration {
        if self.is_at_capacity() {
            return SimDuration::ZERO;
        }
        self.release.core_time(self.settings.service.sample(stream))
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.calls.restarted(ctx.incarnation());
        self.look_ups.restarted(ctx.incarnation());
        self.gate.iter_mut().for_each(|gate| gate.on_start(ctx));
        self.publishers.on_start(ctx);
    }

    fn start<P: FrontHost>(
        &mut self,
        client: NodeId,
        request: Request,
        (place, program): (u8, Option<OperationId>),
        ctx: &mut Context<P>,
    ) {
        self.earn_retries();
        let step = match self.index_for(&request).filter(|_| program.is_none()) {
            Some(index) => Step::Call(index as u8),
            None if is_plain_read(&request) => self.next_cache_lookup(&request, 0),
            None => self.first_call(&request),
        };
        if request.is_write() {
            let first = program.map_or(request.id.0 - u64::from(place), |program| program.0);
            ctx.report(Report::Handles { request: first, write: request.as_write() });
        }
        self.tasks.entry(request.id.0, || Task { place, program, ..Task::new(client, request, step) });
        self.run_step(request.id, ctx);
    }

    /// Adds one request's share to the retry budget.
    fn earn_retries(&mut self) {
        if let Some(share) = self.settings.retries.as_ref().and_then(|retries| retries.budget) {
            self.budget.query_came(share);
        }
    }

    /// Executes a task's current step.
    fn run_step<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        if !self.settings.counted.is_empty() {
            self.prepare_event(id, ctx);
        }
        let Some(task) = self.tasks.get(id.0) else { return };
        match task.step {
            Step::CacheLookup(_) => {
                let key = task.cache_key();
                self.ask_cache(id, FrontMessage::Get { id, key }, ctx);
            }
            Step::CacheUpdate(cache) => {
                let message = self.cache_update(task, cache);
                self.ask_cache(id, message, ctx);
            }
            Step::Call(place) => self.call(id, usize::from(place), ctx),
            Step::Publish(log) => {
                self.publishers.write((log.into(), task.sub_count), task.request, task.client, ctx)
            }
            Step::Answer => {
                let content = if task.request.is_write() {
                    task.request.written_blindly(0)
                } else {
                    Default::default()
                };
                self.finish(
                    id,
                    Response { served_by: ServedBy::Service, ..Response::ok(id, content, 0) },
                    ctx,
                );
            }
        }
    }

    // Stores and other services.

    fn call<P: FrontHost>(&mut self, id: OperationId, place: usize, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let pin = self
            .tasks
            .get(id.0)
            .and_then(|task| self.pin_of(&task.request))
            .map(|pin| (pin.place, pin.endpoint));
        let (Some(called), Some(task)) = (self.called.get_mut(place), self.tasks.get_mut(id.0)) else {
            return;
        };
        if let Some((place, endpoint)) = pin {
            (task.step, task.call, task.is_pinned) =
                (Step::Call(place as u8), Some((Ticket::default(), endpoint)), true);
            return self.send(id, ctx);
        }
        if let Some(breaker) = self.settings.breaker
            && called.breaker.ask(now, breaker.open_for) == Passage::Shut
        {
            self.failed(id, Outcome::Failed(Cause::CircuitOpen), ctx);
            return;
        }
        let endpoint = called.route.pick(task.request.routing_key(), task.request.needs_primary(), now);
        self.connect(id, (place, endpoint), ctx);
    }

    /// Acquires a connection to an endpoint for a request, or queues the request for one.
    fn connect<P: FrontHost>(
        &mut self,
        id: OperationId,
        (place, endpoint): (usize, u16),
        ctx: &mut Context<P>,
    ) {
        let Some(task) = self.tasks.get_mut(id.0) else { return };
        task.call = Some((Ticket::default(), endpoint));
        match self.called[place].pools.get_mut(usize::from(endpoint)) {
            None => self.send(id, ctx),
            Some(pool) => match pool.ask(ctx.monotonic(), &self.settings.pool, id) {
                (Admission::Connected, _) => self.send(id, ctx),
                (Admission::Queued, _) => self.arm_pool_timer(ctx),
                (Admission::TurnedAway, _) => self.failed(id, Outcome::Failed(Cause::Overloaded), ctx),
            },
        }
    }

    /// Sends a request to its callee, once it has a connection.
    fn send<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(task) = self.tasks.get_mut(id.0) else { return };
        let (Step::Call(place), Some((_, endpoint))) = (task.step, task.call) else { return };
        // The call table has room for every request.
        let Ok(ticket) = self.calls.insert(ctx.monotonic(), id) else { return };
        task.call = Some((ticket, endpoint));
        let mut request = task.request;
        // The first store has decided the row's value. A second one with compare-and-set just takes that value.
        if let Some(number) = task.answer.and_then(|answer| answer.result.number)
            && self.settings.callees[usize::from(place)].semantics == Semantics::CompareAndSet
        {
            (request.kind, request.operand) = (OperationKind::Write, Operand::Set(number));
            request.precondition = Precondition::None;
        }
        let route = &mut self.called[usize::from(place)].route;
        let statement = task.program.and_then(|program| self.sql_requests.get(&program)?.call.clone());
        match self.batches.get(&id) {
            Some(steps) if steps.sql().is_some() => ctx.send(route.node(endpoint), steps.clone()),
            Some(batch) => route.send_batch(endpoint, batch, ctx),
            None if let Some(call) = statement => {
                route.send_statement(endpoint, Statement { request, call }, ctx)
            }
            None => route.send(endpoint, request, ctx),
        }
        self.pin(id, usize::from(place), endpoint);
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    /// Passes a freed connection to the next queued request, or returns it to the pool.
    fn connection_free<P: FrontHost>(&mut self, place: usize, endpoint: u16, ctx: &mut Context<P>) {
        let pool = self.called[place].pools.get_mut(usize::from(endpoint));
        if let Some(next) = pool.and_then(ConnectionPool::give_back) {
            self.send(next, ctx);
        }
    }

    /// Handles the result rows of a range query. They are forwarded to the client if this response completes
    /// the request.
    pub fn on_selected<P: FrontHost>(&mut self, from: NodeId, selected: Selected, ctx: &mut Context<P>) {
        let response = selected.response;
        if let Some(total) = self.total(&selected) {
            return self.on_response(from, total, ctx);
        }
        self.selected = Some(selected);
        self.on_response(from, response, ctx);
        self.selected = None;
    }

    /// Handles the per-shard results of a commit. They are forwarded to the client if this response completes
    /// the request.
    pub fn on_stepped<P: FrontHost>(&mut self, from: NodeId, stepped: Stepped, ctx: &mut Context<P>) {
        let response = *stepped.last();
        self.stepped = Some(stepped);
        self.on_response(from, response, ctx);
        self.stepped = None;
    }

    pub fn on_response<P: FrontHost>(&mut self, from: NodeId, response: Response, ctx: &mut Context<P>) {
        let id = response.id;
        let Some(task) = self.tasks.get(id.0) else { return };
        let (Step::Call(place), Some((ticket, endpoint))) = (task.step, task.call) else { return };
        let place = usize::from(place);
        let route = &self.called[place].route;
        // A failure does not identify its attempt, so it can only be attributed to the first.
        let is_passed_on = route.is_passed_on(&task.request, from, &response)
            || task.attempt == 0 && task.request.is_counter_update() && route.endpoints().contains(&from);
        // A late response: the request has moved to another node, or waits for a connection.
        if !route.can_be_at(endpoint, from) && !is_passed_on || self.calls.remove(ticket).is_none() {
            return;
        }
        let (is_statement, is_of_program) = (task.request.transaction.is_some(), task.program.is_some());
        self.release(id, response.outcome, ctx);
        self.called[place].route.answered(endpoint);
        let says_no =
            response.outcome.cause().is_some_and(|cause| cause.is_rejection() || cause.is_conflict());
        self.update_breaker(
            place,
            if (is_statement || is_of_program) && says_no { Outcome::Ok } else { response.outcome },
            ctx,
        );
        if response.outcome.is_ok() || is_statement {
            self.on_call_succeeded(id, place, response, ctx);
        } else {
            self.failed(id, response.outcome, ctx);
        }
    }

    fn update_breaker<P: FrontHost>(&mut self, place: usize, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(settings) = self.settings.breaker else { return };
        let breaker = &mut self.called[place].breaker;
        if outcome.is_ok() {
            if breaker.succeeded() {
                ctx.output(FrontEvent::BreakerClosed { service: ctx.id() });
            }
        } else if breaker.failed(ctx.monotonic(), settings.failures, settings.open_for) {
            ctx.output(FrontEvent::BreakerOpened { service: ctx.id() });
        }
    }

    fn on_call_succeeded<P: FrontHost>(
        &mut self,
        id: OperationId,
        place: usize,
        response: Response,
        ctx: &mut Context<P>,
    ) {
        let Some(task) = self.tasks.get_mut(id.0) else { return };
        task.call = None;
        let (request, row) = (task.request, task.row);
        if task.fork.is_some() || response.served_by == ServedBy::Index {
            return self.finish(id, response, ctx);
        }
        if !request.is_write() || request.transaction.is_some() {
            if is_plain_read(&request) && response.served_by.has_row() {
                self.fill_caches(
                    &request,
                    request.key,
                    Cell { content: response.result, bytes: response.bytes, count: 0 },
                    u8::MAX,
                    ctx,
                );
            } else if let Some(row) = row {
                self.cache_answer(&request, row, ctx);
            }
            self.finish(id, response, ctx);
            return;
        }
        let next = self.next_call(&request, place + 1);
        self.on_written(id, response, next, ctx);
    }

    /// Continues after a successful write: goes to the next store, updates the caches, or finishes.
    fn on_written<P: FrontHost>(
        &mut self,
        id: OperationId,
        response: Response,
        next: Option<Step>,
        ctx: &mut Context<P>,
    ) {
        let Some(task) = self.tasks.get_mut(id.0) else { return };
        let key = task.request.key;
        let answer = *task.answer.get_or_insert(response);
        task.attempt = 0;
        let next = next.or_else(|| self.next_cache_update(key, 0));
        match (next, self.tasks.get_mut(id.0)) {
            (Some(next), Some(task)) => {
                task.step = next;
                self.run_step(id, ctx);
            }
            _ => self.finish(id, answer, ctx),
        }
    }

    /// Handles a failed attempt: schedules a retry if allowed, and otherwise fails the request.
    fn failed<P: FrontHost>(&mut self, id: OperationId, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(task) = self.tasks.get_mut(id.0) else { return };
        task.call = None;
        let is_write = task.request.is_write()
            || task.request.kind == OperationKind::Execute
            || self.batches.get(&id).is_some_and(Steps::has_writes);
        task.may_be_done |= is_write && matches!(outcome, Outcome::Unknown(_));
        if let Some(retries) = &self.settings.retries
            && task.request.transaction.is_none()
            && task.request.kind.is_of_rows()
            && u32::from(task.attempt) < retries.max
            && judge(outcome, !is_write || retries.unknown_writes) != RetryDecision::Final
            && (retries.budget.is_none() || self.budget.take())
        {
            task.attempt += 1;
            self.retries += 1;
            let attempt = task.attempt;
            let wait = backoff(retries, attempt, ctx.random());
            ctx.set_timer(wait, FrontTimer::Again { id, attempt });
            return self.turn_to_next_index(id);
        }
        // One store has or may have the write, so reporting a definite failure would be wrong.
        let is_done_in_part = task.answer.is_some() || task.may_be_done;
        let outcome = match outcome {
            Outcome::Failed(cause) if is_done_in_part => Outcome::Unknown(cause),
            other => other,
        };
        self.finish(id, Response::ended(id, outcome), ctx);
    }

    fn finish<P: FrontHost>(&mut self, id: OperationId, response: Response, ctx: &mut Context<P>) {
        let Some(task) = self.tasks.remove(id.0) else { return };
        if let Some(channel) = task.offered_to {
            conclude(channel, &task.request, response.outcome, ctx);
        }
        if let Some(fork) = task.fork {
            return self.side_call_ended(fork, response.outcome, ctx);
        }
        let passed_on = self.batches.remove(&id).filter(|steps| steps.sql().is_some());
        let stepped = self.stepped.take_if(|stepped| stepped.id() == id);
        if let Some(program) = task.program {
            if self.sql_requests.contains_key(&program) {
                return self.sql_call_ended(program, &task, response, ctx);
            }
            let only = [response];
            return self.call_ended(
                program,
                &task.request,
                stepped.as_ref().map_or(&only, |stepped| &stepped.0),
                ctx,
            );
        }
        let first = OperationId(id.0 - u64::from(task.place));
        let notifies = self.notifies();
        match self.multi_step.ended(first, response) {
            None => {
                let reply = match (self.selected.take_if(|selected| selected.response.id == id), stepped) {
                    (Some(selected), _) => Reply::Selected(selected),
                    (_, Some(stepped)) => Reply::Stepped(stepped),
                    _ => Reply::One(response),
                };
                let is_told = notifies && task.request.transaction.is_none();
                let done = match passed_on {
                    Some(steps) if notifies && response.outcome.is_ok() => self.events_of_passed(&steps),
                    _ if is_told => self.events(&[task.request], &[response]),
                    _ => Vec::new(),
                };
                self.reply(id, (task.client, reply), &done, ctx);
            }
            Some(Next::Answer(client, steps, stepped)) => {
                let done = if notifies { self.events(&steps.0, &stepped.0) } else { Vec::new() };
                self.reply(first, (client, Reply::Stepped(stepped)), &done, ctx);
            }
            Some(Next::Step(request, seen)) => {
                if let Some(seen) = seen {
                    ctx.output(FrontEvent::BuildsUpon { id: request.id, key: request.key, seen });
                }
                self.start(task.client, request, (task.place + 1, None), ctx);
            }
        }
    }

    /// Routes calls to the new `primary` of a group of servers after a failover.
    pub fn on_arranged(&mut self, primary: NodeId, servers: (NodeId, NodeId)) {
        self.called.iter_mut().for_each(|called| called.route.arrange(primary, servers));
    }

    /// Marks a node as up after it has answered a heartbeat.
    pub fn on_heartbeat(&mut self, from: NodeId) {
        self.called.iter_mut().for_each(|called| called.route.mark_up(from));
    }

    /// Returns the stores and services that this service calls.
    pub fn callees(&self) -> &[Callee] {
        &self.settings.callees
    }

    /// Updates the routes to the callees whose topology `from` announces.
    pub fn on_topology(&mut self, from: NodeId, topology: &Rc<Topology>) {
        for (called, callee) in self.called.iter_mut().zip(&self.settings.callees) {
            if callee.told_by.contains(&from) {
                called.route.learn(Rc::clone(topology));
            }
        }
    }
}

/// Returns whether a request is a read outside a transaction. Such reads use and fill caches.
fn is_plain_read(request: &Request) -> bool {
    request.kind == OperationKind::Read && request.transaction.is_none()
}
