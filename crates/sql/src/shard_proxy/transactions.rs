//! Transactions at a shard proxy: each keeps one connection of the pool from its first statement to its end.

use super::{AdmittedQuery, ShardProxy};
use crate::event::{SqlHost, SqlTimer};
use crate::message::{Remaining, SqlMessage};
use crate::mysql::SWEEP_EVERY;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Ticket};
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, Request};
use faultline_workload::transaction::TransactionId;

#[derive(Clone)]
pub(super) struct Pinned {
    caller: NodeId,
    /// Index of the server that the transaction is connected to, or `None` once it is prepared and has
    /// released its connection.
    at: Option<usize>,
    used: SimTime,
    /// The keys to invalidate in the cache when the transaction ends.
    written: Vec<KeyId>,
}

impl ShardProxy {
    /// Returns the index of the server to which a request's transaction is pinned.
    pub(super) fn pinned_at(&self, request: &Request) -> Option<usize> {
        self.pinned.get(&request.transaction_id()?)?.at
    }

    /// Pins a connection to a transaction at its first statement. Returns whether this statement uses a
    /// pinned connection.
    pub(super) fn pin(&mut self, query: &AdmittedQuery, now: SimTime) -> bool {
        let Some(enlistment) = query.request.transaction else { return false };
        let opens = enlistment.opens() && !self.pinned.contains_key(&enlistment.id());
        if opens {
            self.pinned.insert(
                enlistment.id(),
                Pinned { caller: query.query_proxy, at: Some(query.at), used: now, written: Vec::new() },
            );
        }
        if let Some(pinned) = self.pinned.get_mut(&enlistment.id()) {
            pinned.used = now;
            pinned.written.extend(query.request.is_write().then_some(query.request.key));
        }
        opens || query.is_pinned
    }

    /// Releases a finished query's connection, unless its transaction still needs it.
    pub(super) fn release<P: SqlHost>(
        &mut self,
        query: &AdmittedQuery,
        outcome: Outcome,
        ctx: &mut Context<P>,
    ) {
        if !query.is_pinned {
            self.connection_free(query.at, ctx);
        }
        let Some(id) = query.request.transaction_id().filter(|_| query.request.closes(outcome)) else {
            return;
        };
        let Some(pinned) = self.pinned.remove(&id) else { return };
        if !self.settings.cache.ignores_writes {
            pinned.written.iter().for_each(|key| self.cache.invalidate(*key));
        }
        if let Some(at) = pinned.at {
            self.connection_free(at, ctx);
        }
        if query.request.kind == OperationKind::Prepare && !pinned.written.is_empty() {
            self.pinned.insert(id, Pinned { at: None, ..pinned });
        }
    }

    /// Closes the matching pinned connections, which rolls their transactions back.
    fn close_where<P: SqlHost>(&mut self, is_left: &dyn Fn(&Pinned) -> bool, ctx: &mut Context<P>) {
        let left: Vec<(TransactionId, Pinned)> =
            self.pinned.extract_if(.., |_, pinned| is_left(pinned)).collect();
        for (id, at) in left.into_iter().filter_map(|(id, pinned)| Some((id, pinned.at?))) {
            let request = Request::of_transaction(OperationId(id.0), OperationKind::Abort, id, 0);
            let (ticket, remaining) = (Ticket::UNANSWERED, Remaining::UNLIMITED);
            ctx.send(
                self.entry().nodes[at],
                SqlMessage::Execute { ticket, request, epoch: 0, remaining, wait: SimDuration::ZERO },
            );
            self.connection_free(at, ctx);
        }
    }

    /// Closes the pinned connections of a caller or server whose process has died.
    pub(super) fn close_of<P: SqlHost>(&mut self, node: NodeId, ctx: &mut Context<P>) {
        let server = self.entry().nodes.iter().position(|server| *server == node);
        self.close_where(&|pinned| pinned.caller == node || server.is_some() && pinned.at == server, ctx);
    }

    pub(super) fn sweep<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let (Some(chosen), now) = (self.settings.transactions, ctx.monotonic()) else { return };
        self.close_where(&|pinned| pinned.used + chosen.idle_timeout <= now, ctx);
        ctx.set_timer(SWEEP_EVERY, SqlTimer::Sweep);
    }
}
