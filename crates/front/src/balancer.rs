//! A load balancer: it passes each request on to one of those behind it, and the answer back.
//!
//! Models: a proxy such as nginx (1.28) or HAProxy (3.2) in front of equal processes. Requests go to each in turn, or to
//! the one with the fewest under way. Health checks ask every backend at an interval, and it takes several misses until
//! a backend gets nothing more: users notice a dead process sooner than the load balancer does. Requests that fail count
//! too (nginx's `max_fails`): whoever fails is avoided for a while. A read that failed goes on to another backend, once
//! for each; a write does not, as it may have been done. A client that gives up closes its connection, and with it the one to
//! the backend: that says nothing of the backend (nginx's status 499). So without health checks, and with users less patient
//! than the load balancer, a dead backend goes on getting its part of the requests.
//!
//! Where services have data of different kinds, each request goes to one that has its row, as by its path.
//!
//! Simplified: a dead machine answers nothing, not even a refusal. If no backend is well, all of them are asked.
//! Left out: sticky sessions, slow start, connections to clients, TLS.

use super::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer};
use super::settings::{BalancerSettings, Balancing};
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Stream, Ticket};
use faultline_workload::operation::{Cause, KeyId, OperationId, Outcome, Request, Response};
use faultline_workload::steps::{Stepped, Steps};
use std::collections::BTreeMap;
use std::rc::Rc;

/// What is known of one that requests are passed on to.
#[derive(Clone, Copy, Default)]
struct Backend {
    under_way: u32,
    /// Health checks say that it is not there.
    is_out: bool,
    /// Of the latest checks in a row: unanswered, or answered while it is out.
    misses: u32,
    answers: u32,
    /// The last round of checks that it answered.
    answered: u32,
    /// Requests in a row that failed there.
    fails: u32,
    avoid_until: SimTime,
}

/// A request that was passed on.
#[derive(Clone, Copy)]
struct Passed {
    client: NodeId,
    request: Request,
    backend: usize,
    ticket: Ticket,
    /// Backends that have had it.
    tried: u32,
}

/// One load balancer.
#[derive(Clone)]
pub struct Balancer {
    settings: Rc<BalancerSettings>,
    backends: Vec<Backend>,
    /// By operation.
    passed: Table<Passed>,
    /// Of those that have several.
    steps: BTreeMap<OperationId, Steps>,
    calls: PendingTable<OperationId>,
    next: usize,
    round: u32,
}

impl Balancer {
    pub fn new(settings: Rc<BalancerSettings>) -> Balancer {
        Balancer {
            backends: vec![Backend::default(); settings.backends.len()],
            passed: Table::default(),
            steps: BTreeMap::new(),
            calls: PendingTable::new(settings.timeout.min(settings.patience), settings.in_flight_max),
            next: 0,
            round: 0,
            settings,
        }
    }

    /// Requests under way.
    pub fn in_flight(&self) -> usize {
        self.passed.len()
    }

    /// Those that get no requests now, as health checks or failures have it.
    pub fn out(&self, now: SimTime) -> impl Iterator<Item = NodeId> + '_ {
        let all = self.backends.iter().zip(&self.settings.backends);
        all.filter(move |(backend, _)| backend.is_out || backend.avoid_until > now).map(|(_, node)| *node)
    }

    /// Those that get requests though nothing would ever tell it that they are dead: it has no health checks.
    pub fn unchecked(&self, now: SimTime) -> impl Iterator<Item = NodeId> + '_ {
        let all = self.backends.iter().zip(&self.settings.backends);
        let asked = all.filter(move |(backend, _)| backend.avoid_until <= now).map(|(_, node)| *node);
        asked.filter(|_| self.settings.check.is_none())
    }

    /// Whom most requests wait for, if there are about as many as it takes.
    pub fn is_crowded_by(&self) -> Option<NodeId> {
        let is_crowded = self.passed.len() * 20 >= self.settings.in_flight_max * 19;
        let all = self.backends.iter().zip(&self.settings.backends);
        all.max_by_key(|(backend, _)| backend.under_way).map(|(_, node)| *node).filter(|_| is_crowded)
    }

    /// The share of its room for requests that is taken.
    pub fn pool_share(&self) -> f32 {
        self.passed.len() as f32 / self.settings.in_flight_max as f32
    }

    /// Core time for one request.
    pub fn service_time(&self, stream: &mut Stream) -> SimDuration {
        self.settings.service.sample(stream)
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.calls.restarted(ctx.incarnation());
        if let Some(check) = self.settings.check {
            ctx.set_timer(check.interval, FrontTimer::Check);
        }
    }

    pub fn on_request<P: FrontHost>(&mut self, client: NodeId, request: Request, ctx: &mut Context<P>) {
        if self.passed.contains(request.id.0) {
            return;
        }
        let passed = Passed { client, request, backend: 0, ticket: Ticket::default(), tried: 0 };
        self.pass(passed, ctx);
    }

    /// A request of several steps goes to one backend as a whole.
    pub fn on_steps<P: FrontHost>(&mut self, client: NodeId, steps: Steps, ctx: &mut Context<P>) {
        let first = steps.0[0];
        if !self.passed.contains(first.id.0) {
            self.steps.insert(first.id, steps);
            self.on_request(client, first, ctx);
        }
    }

    /// Passes a request on to the next backend that is well.
    fn pass<P: FrontHost>(&mut self, mut passed: Passed, ctx: &mut Context<P>) {
        let id = passed.request.id;
        let now = ctx.monotonic();
        passed.backend = self.pick(passed.request.key, now);
        passed.tried += 1;
        match self.calls.insert(now, id) {
            Ok(ticket) => {
                passed.ticket = ticket;
                self.backends[passed.backend].under_way += 1;
                let backend = self.settings.backends[passed.backend];
                match self.steps.get(&id) {
                    Some(steps) => ctx.send(backend, steps.clone()),
                    None => ctx.send(backend, passed.request),
                }
                self.passed.entry(id.0, || passed);
                if let Some(at) = self.calls.arm() {
                    ctx.set_timer_at(at, FrontTimer::Calls);
                }
            }
            Err(_) => {
                self.steps.remove(&id);
                ctx.send(passed.client, Response::failed(id, Cause::Overloaded));
            }
        }
    }

    fn pick(&mut self, key: KeyId, now: SimTime) -> usize {
        let count = self.backends.len();
        let kind = self.settings.data.of(key);
        let in_turn = (0..count).map(|step| (self.next + step) % count);
        let in_turn = in_turn.filter(|at| self.settings.carried[*at].has(kind));
        let is_well = |at: &usize| !self.backends[*at].is_out && self.backends[*at].avoid_until <= now;
        let any = in_turn.clone().next().unwrap_or(self.next % count);
        let chosen = match self.settings.balancing {
            Balancing::InTurn => in_turn.clone().find(is_well),
            Balancing::LeastBusy => {
                in_turn.clone().filter(is_well).min_by_key(|at| self.backends[*at].under_way)
            }
        };
        let chosen = chosen.unwrap_or(any);
        self.next = (chosen + 1) % count;
        chosen
    }

    pub fn on_response<P: FrontHost>(&mut self, from: NodeId, response: Response, ctx: &mut Context<P>) {
        if let Some(passed) = self.answered(from, response.id) {
            self.ended(passed, response, ctx);
        }
    }

    pub fn on_stepped<P: FrontHost>(&mut self, from: NodeId, stepped: Stepped, ctx: &mut Context<P>) {
        if let Some(passed) = self.answered(from, stepped.0[0].id)
            && self.is_final(&passed, stepped.last().outcome, ctx)
        {
            ctx.send(passed.client, stepped);
        }
    }

    /// What a backend answers, unless another one has it by now.
    fn answered(&mut self, from: NodeId, id: OperationId) -> Option<Passed> {
        let is_from = |passed: &&Passed| self.settings.backends[passed.backend] == from;
        let passed = self.passed.get(id.0).filter(is_from).copied()?;
        self.calls.remove(passed.ticket);
        Some(passed)
    }

    fn ended<P: FrontHost>(&mut self, passed: Passed, response: Response, ctx: &mut Context<P>) {
        if self.is_final(&passed, response.outcome, ctx) {
            ctx.send(passed.client, response);
        }
    }

    /// Whether that is the answer; if not, another backend is asked.
    fn is_final<P: FrontHost>(&mut self, passed: &Passed, outcome: Outcome, ctx: &mut Context<P>) -> bool {
        let id = passed.request.id;
        self.passed.remove(id.0);
        let writes = match self.steps.get(&id) {
            Some(steps) => steps.writes().next().is_some(),
            None => passed.request.is_write(),
        };
        let backend = &mut self.backends[passed.backend];
        backend.under_way -= 1;
        let has_failed = matches!(outcome.cause(), Some(Cause::TimedOut | Cause::Overloaded));
        if has_failed {
            self.count_failure(passed.backend, ctx);
            let may_go_on = self.settings.next_if_failed && !writes;
            let kind = self.settings.data.of(passed.request.key);
            let all = self.settings.carried.iter().filter(|carried| carried.has(kind)).count();
            if may_go_on && (passed.tried as usize) < all {
                self.pass(*passed, ctx);
                return false;
            }
        } else {
            backend.fails = 0;
        }
        self.steps.remove(&id);
        true
    }

    fn count_failure<P: FrontHost>(&mut self, at: usize, ctx: &mut Context<P>) {
        let most = self.settings.max_fails;
        let backend = &mut self.backends[at];
        backend.fails += 1;
        // With a single backend there is nobody else to ask.
        if most > 0 && backend.fails >= most && self.settings.backends.len() > 1 {
            backend.fails = 0;
            let was_well = backend.avoid_until <= ctx.monotonic();
            backend.avoid_until = ctx.monotonic() + self.settings.fail_timeout;
            if was_well && !backend.is_out {
                let backend = self.settings.backends[at];
                ctx.output(FrontEvent::Out { balancer: ctx.id(), backend, by_check: false });
            }
        }
    }

    pub fn on_timer<P: FrontHost>(&mut self, timer: FrontTimer, ctx: &mut Context<P>) {
        match timer {
            FrontTimer::Calls => {
                self.calls.timer_fired();
                while let Some(id) = self.calls.pop_expired(ctx.monotonic()) {
                    let Some(passed) = self.passed.get(id.0).copied() else { continue };
                    if self.settings.patience <= self.settings.timeout {
                        self.backends[passed.backend].under_way -= 1;
                        self.passed.remove(id.0);
                        self.steps.remove(&id);
                    } else {
                        let response =
                            Response { outcome: Outcome::TIMED_OUT, ..Response::failed(id, Cause::TimedOut) };
                        self.ended(passed, response, ctx);
                    }
                }
                if let Some(at) = self.calls.arm() {
                    ctx.set_timer_at(at, FrontTimer::Calls);
                }
            }
            FrontTimer::Check => self.check(ctx),
            _ => {}
        }
    }

    /// Looks who answered the last round of checks, and begins the next.
    fn check<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let Some(check) = self.settings.check else { return };
        for (backend, node) in self.backends.iter_mut().zip(&self.settings.backends) {
            if self.round > 0 && backend.answered < self.round {
                backend.misses += 1;
                backend.answers = 0;
                if backend.misses >= check.fall && !backend.is_out {
                    backend.is_out = true;
                    ctx.output(FrontEvent::Out { balancer: ctx.id(), backend: *node, by_check: true });
                }
            }
            ctx.send(*node, FrontMessage::Check { round: self.round + 1 });
        }
        self.round += 1;
        ctx.set_timer(check.interval, FrontTimer::Check);
    }

    pub fn on_healthy<P: FrontHost>(&mut self, from: NodeId, round: u32, ctx: &mut Context<P>) {
        let Some(check) = self.settings.check else { return };
        let Some(at) = self.settings.backends.iter().position(|node| *node == from) else { return };
        let backend = &mut self.backends[at];
        // An answer that comes after its round is a miss.
        if round != self.round || backend.answered == round {
            return;
        }
        backend.answered = round;
        backend.misses = 0;
        backend.answers += 1;
        if backend.is_out && backend.answers >= check.rise {
            backend.is_out = false;
            ctx.output(FrontEvent::Back { balancer: ctx.id(), backend: from });
        }
    }
}
