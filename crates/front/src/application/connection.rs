//! How a service handles refused connections, resets and time-outs.

use super::{Application, Step};
use crate::message::{FrontHost, FrontMessage, FrontTimer};
use faultline_engine::{Context, NodeId};
use faultline_workload::operation::{OperationId, Outcome};
use faultline_workload::transaction::Enlistment;

impl Application {
    /// Returns the callee index and endpoint of a request's current call.
    fn callee_of(&self, id: OperationId) -> Option<(usize, u16)> {
        let task = self.tasks.get(id.0)?;
        let (Step::Call(place), Some((_, endpoint))) = (task.step, task.call) else { return None };
        Some((usize::from(place), endpoint))
    }

    /// Removes a request's call if it is in flight to `node`, and returns its callee index and endpoint.
    fn take_call(&mut self, id: OperationId, node: NodeId) -> Option<(usize, u16)> {
        let (place, endpoint) = self.callee_of(id)?;
        let (ticket, _) = self.tasks.get(id.0)?.call?;
        let is_taken =
            self.called[place].route.can_be_at(endpoint, node) && self.calls.remove(ticket).is_some();
        is_taken.then_some((place, endpoint))
    }

    /// Handles a refused connection: tries another endpoint if possible, and otherwise fails the attempt.
    pub fn on_refused<P: FrontHost>(&mut self, from: NodeId, id: OperationId, ctx: &mut Context<P>) {
        let (Some((place, endpoint)), Some(task)) = (self.take_call(id, from), self.tasks.get(id.0)) else {
            return;
        };
        let other = self.called[place].route.instead_of(endpoint, &task.request, ctx.monotonic());
        // A transaction is open at one node only.
        match other.filter(|_| !task.is_pinned || task.request.transaction.is_some_and(Enlistment::opens)) {
            Some(other) => {
                self.release(id, Outcome::REFUSED, ctx);
                self.connect(id, (place, other), ctx);
            }
            None => self.give_up(id, Outcome::REFUSED, ctx),
        }
    }

    /// Handles a connection refused by a cache node, by continuing without that cache.
    pub fn on_refused_by_cache<P: FrontHost>(
        &mut self,
        from: NodeId,
        question: FrontMessage,
        ctx: &mut Context<P>,
    ) {
        let is_look = matches!(question, FrontMessage::Get { .. });
        let waits = |id: &OperationId| {
            self.step_at(*id, from).is_some_and(|step| matches!(step, Step::CacheLookup(_)) == is_look)
        };
        if let Some(id) = question.operation().filter(waits) {
            self.forget_look_up(id);
            self.without_cache(id, ctx);
        }
    }

    /// Fails all calls and cache lookups sent to a process that has died.
    pub fn on_reset<P: FrontHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        // Remove all lost calls first: a connection freed below is a new one, and its call must survive.
        let under_way: Vec<OperationId> = self.calls.iter().copied().collect();
        let lost: Vec<OperationId> =
            under_way.into_iter().filter(|id| self.take_call(*id, from).is_some()).collect();
        lost.into_iter().for_each(|id| self.give_up(id, Outcome::RESET, ctx));
        let there: Vec<OperationId> =
            self.look_ups.iter().copied().filter(|id| self.step_at(*id, from).is_some()).collect();
        for id in self.look_ups.remove_where(|id| there.contains(id)) {
            self.without_cache(id, ctx);
        }
        self.on_broker_disconnected(from, ctx);
    }

    pub(super) fn calls_time_out<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.calls.timer_fired();
        while let Some(id) = self.calls.pop_expired(ctx.monotonic()) {
            self.give_up(id, Outcome::TIMED_OUT, ctx);
        }
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    fn give_up<P: FrontHost>(&mut self, id: OperationId, outcome: Outcome, ctx: &mut Context<P>) {
        let Some((place, endpoint)) = self.callee_of(id) else { return };
        self.called[place].route.avoid(endpoint, ctx.monotonic());
        // The connection is closed, and another one opened in its place.
        self.release(id, outcome, ctx);
        self.update_breaker(place, outcome, ctx);
        self.failed(id, outcome, ctx);
    }
}
