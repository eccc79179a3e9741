//! How a shard proxy handles refused connections, resets and time-outs.

use super::{AdmittedQuery, ShardProxy};
use crate::event::{SqlHost, SqlTimer};
use faultline_engine::{Context, NodeId, SimDuration, Ticket};
use faultline_workload::operation::Outcome;

/// Time for which an unresponsive replica gets no reads.
pub const AVOID_REPLICA_FOR: SimDuration = SimDuration::from_ms(1_000);

impl ShardProxy {
    /// Returns the server that each query in flight waits for.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.executing.iter().map(|query| self.entry().nodes[query.at])
    }

    /// Handles a refused connection: reroutes a replica read to another server, and fails any other query.
    pub fn on_refused<P: SqlHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let Some(query) = self.executing.remove(ticket) else { return };
        let refused = query.at;
        if self.own.is_some() || query.is_pinned || Some(refused) == self.primary_index() {
            return self.give_up(&query, Outcome::REFUSED, ctx);
        }
        self.backends[refused].avoid_until = ctx.monotonic() + AVOID_REPLICA_FOR;
        let at = self.route(&query.request, ctx.monotonic());
        self.acquire_connection(AdmittedQuery { at, ..query }, ctx);
        self.connection_free(refused, ctx);
    }

    /// Fails all queries sent to a process that has died, and closes its pinned connections.
    pub fn on_reset<P: SqlHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        let at = self.entry().nodes.iter().position(|node| *node == from);
        for query in self.executing.remove_where(|query| Some(query.at) == at) {
            self.give_up(&query, Outcome::RESET, ctx);
        }
        self.close_of(from, ctx);
    }

    pub(super) fn time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.executing.timer_fired();
        while let Some(query) = self.executing.pop_expired(ctx.monotonic()) {
            self.give_up(&query, Outcome::TIMED_OUT, ctx);
        }
        if let Some(at) = self.executing.arm() {
            ctx.set_timer_at(at, SqlTimer::TimeOut);
        }
    }

    fn give_up<P: SqlHost>(&mut self, query: &AdmittedQuery, outcome: Outcome, ctx: &mut Context<P>) {
        self.backends[query.at].avoid_until = ctx.monotonic() + AVOID_REPLICA_FOR;
        self.fail(query, outcome, ctx);
        // The connection is closed, and another one opened in its place.
        self.release(query, outcome, ctx);
    }
}
