//! How a query proxy handles refused connections, resets and time-outs.

use super::{Awaiter, QueryProxy, Sent};
use crate::event::{SqlHost, SqlTimer};
use faultline_engine::{Context, NodeId, Ticket};
use faultline_workload::operation::{Outcome, Response};

impl QueryProxy {
    /// Returns the node that each attempt in flight waits for.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.sent.iter().map(|sent| sent.proxy)
    }

    /// Handles a refused connection: sends the attempt to another node if possible, and otherwise fails it.
    pub fn on_refused<P: SqlHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let Some(sent) = self.sent.remove(ticket) else { return };
        let now = ctx.monotonic();
        self.avoid(sent.proxy, now);
        let request = self.current(sent.part).map(|query| query.request);
        if request.is_some_and(|request| self.has_another(&request, sent.part, sent.proxy, now)) {
            self.attempt_ended(sent.part);
            self.dispatch(sent.part, ctx);
        } else {
            self.attempt_failed(&sent, Outcome::REFUSED, ctx);
        }
    }

    /// Fails all attempts sent to a process that has died, and aborts its transactions if it was a client.
    pub fn on_reset<P: SqlHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        for sent in self.sent.remove_where(|sent| sent.proxy == from) {
            self.attempt_failed(&sent, Outcome::RESET, ctx);
        }
        self.abandon_of(from, ctx);
    }

    pub(super) fn attempt_time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.sent.timer_fired();
        while let Some(sent) = self.sent.pop_expired(ctx.monotonic()) {
            self.attempt_failed(&sent, Outcome::TIMED_OUT, ctx);
        }
        if let Some(at) = self.sent.arm() {
            ctx.set_timer_at(at, SqlTimer::AttemptTimeOut);
        }
    }

    fn attempt_failed<P: SqlHost>(&mut self, sent: &Sent, outcome: Outcome, ctx: &mut Context<P>) {
        self.attempt_ended(sent.part);
        self.avoid(sent.proxy, ctx.monotonic());
        let response = |id| Response { shard: sent.part.shard, ..Response::ended(id, outcome) };
        match sent.awaiter {
            Awaiter::Transaction(transaction, id) => {
                return self.on_shard_answer(transaction, response(id), &[], ctx);
            }
            Awaiter::Program(id, place) => return self.on_call_ended((id, place), response(id), None, ctx),
            Awaiter::Query => {}
        }
        self.update_breaker(sent.part.shard, outcome, ctx);
        self.handle_failure(sent.part, outcome, ctx);
    }
}
