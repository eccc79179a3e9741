//! A provider outside of your system: it charges a card or sends a mail for each write that it is told of.
//!
//! Models: an API such as Stripe's or that of Amazon SES. A call takes a while, and some calls fail. Calls above the provider's
//! rate limit are refused (HTTP 429). The effect happens when the call has been worked on, also if the caller has stopped waiting
//! by then. A caller that tries again therefore causes the effect twice.
//!
//! With idempotency keys, the provider remembers each write that has had its effect. It confirms a second call for the same write,
//! and does nothing. While the first call is still running, it refuses the second (HTTP 409), and the caller has to try again.
//!
//! The provider can be down, be cut off or answer with errors. It keeps its idempotency keys through an outage.
//!
//! Simplified: a call that fails has no effect. The newest
//! 100,000 keys are remembered, where real providers remember them for a day. Its fees are a price for each call.
//!
//! Left out: webhooks, refunds.

use crate::journal::Journal;
use crate::message::{FrontEvent, FrontHost, FrontTimer};
use crate::server::Server;
use faultline_call::limiter::{Limit, Limiter};
use faultline_engine::{Context, Distribution, NodeId, PendingTable, SimDuration, SimTime};
use faultline_workload::holding::{Custody, Holder, Medium, Visit, visit_writes};
use faultline_workload::operation::{Cause, DERIVED, Outcome, Request, Response, ServedBy};
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

const KEYS_MAX: usize = 100_000;
/// Maximum number of calls in flight at a provider. `CALL_MAX` is a time-out that no call reaches.
const CALLS_MAX: usize = 65_536;
const CALL_MAX: SimDuration = SimDuration::from_ms(86_400_000);

pub struct ThirdPartySettings {
    pub latency: Distribution,
    /// The fraction of calls that fail in normal operation, from 0 to 1.
    pub errors: f64,
    pub limit: Option<Limit>,
    pub has_idempotency_keys: bool,
}

#[derive(Clone)]
pub struct ThirdParty {
    settings: Rc<ThirdPartySettings>,
    calls: PendingTable<(NodeId, Request)>,
    limiter: Limiter,
    /// The idempotency keys of the writes that have taken effect. `keys_in_order` lists them oldest first.
    keys: BTreeSet<u64>,
    keys_in_order: VecDeque<u64>,
    /// The idempotency keys whose first call is still running.
    running: BTreeSet<u64>,
    /// The fraction of calls that an injected fault makes fail, from 0 to 1.
    pub errors: f64,
    effects: u64,
    throttled_at: Option<SimTime>,
}

impl ThirdParty {
    pub fn new(settings: Rc<ThirdPartySettings>) -> ThirdParty {
        ThirdParty {
            settings,
            calls: PendingTable::new(CALL_MAX, CALLS_MAX),
            limiter: Limiter::default(),
            keys: BTreeSet::new(),
            keys_in_order: VecDeque::new(),
            running: BTreeSet::new(),
            errors: 0.0,
            effects: 0,
            throttled_at: None,
        }
    }

    /// Takes over the idempotency keys and effect count of the provider's previous process, so that they
    /// survive an outage.
    pub fn inherit(&mut self, ended: ThirdParty) {
        (self.keys, self.keys_in_order, self.effects) = (ended.keys, ended.keys_in_order, ended.effects);
    }

    pub fn effects(&self) -> u64 {
        self.effects
    }

    /// Returns the fraction of calls that currently fail, from 0 to 1.
    pub fn error_share(&self) -> f64 {
        self.errors.max(self.settings.errors)
    }

    /// Returns whether the provider has throttled a call in the last second.
    pub fn throttles(&self, now: SimTime) -> bool {
        self.throttled_at.is_some_and(|at| now.since(at) <= SimDuration::from_ms(1_000))
    }

    /// Returns the calls that the provider is processing.
    pub fn calls(&self) -> impl Iterator<Item = &Request> {
        self.calls.iter().map(|(_, request)| request)
    }

    fn is_new(&mut self, key: u64) -> bool {
        if !self.settings.has_idempotency_keys {
            return true;
        }
        if !self.keys.insert(key) {
            return false;
        }
        self.keys_in_order.push_back(key);
        if self.keys.len() > KEYS_MAX
            && let Some(oldest) = self.keys_in_order.pop_front()
        {
            self.keys.remove(&oldest);
        }
        true
    }
}

impl<P: FrontHost> Server<P> for ThirdParty {
    fn start(&mut self, _: &Journal, ctx: &mut Context<P>) {
        self.calls.restarted(ctx.incarnation());
    }

    fn request(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let is_allowed = self.settings.limit.is_none_or(|limit| self.limiter.allows(limit, now));
        let key = request.value & !DERIVED;
        if is_allowed && self.settings.has_idempotency_keys && self.running.contains(&key) {
            // The first call may still have its effect.
            return ctx.send(from, Response::ended(request.id, Outcome::Unknown(Cause::ServerError)));
        }
        match is_allowed.then(|| self.calls.insert(now, (from, request))) {
            Some(Ok(ticket)) => {
                if self.settings.has_idempotency_keys && !self.keys.contains(&key) {
                    self.running.insert(key);
                }
                let takes = self.settings.latency.sample(ctx.random());
                ctx.set_timer(takes, FrontTimer::Served { ticket });
            }
            _ => {
                self.throttled_at = Some(now);
                ctx.send(from, Response::failed(request.id, Cause::Throttled));
            }
        }
    }

    fn timer(&mut self, timer: FrontTimer, ctx: &mut Context<P>) {
        let FrontTimer::Served { ticket } = timer else { return };
        let Some((from, request)) = self.calls.remove(ticket) else { return };
        self.running.remove(&(request.value & !DERIVED));
        if ctx.random().chance(self.error_share()) {
            return ctx.send(from, Response::failed(request.id, Cause::ServerError));
        }
        if self.is_new(request.value & !DERIVED) {
            self.effects += 1;
            ctx.output(FrontEvent::Applied { node: ctx.id(), key: request.key, write: request.value });
        }
        ctx.send(
            from,
            Response {
                served_by: ServedBy::Service,
                ..Response::ok(request.id, request.written_blindly(0), 0)
            },
        );
    }
}

impl Holder for ThirdParty {
    type Disk = ();

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        visit_writes(self.calls(), Custody::InTransit, visit);
    }
}
