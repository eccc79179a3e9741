//! Connection pinning: a transaction keeps the connection of its first statement until it ends.

use super::{Application, Step};
use crate::message::{FrontHost, FrontMessage};
use faultline_engine::Context;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, Request};

#[derive(Clone)]
pub(super) struct Pin {
    pub place: usize,
    pub endpoint: u16,
    /// The keys to invalidate in the caches when the transaction commits.
    written: Vec<KeyId>,
}

impl Application {
    pub(super) fn pin_of(&self, request: &Request) -> Option<&Pin> {
        self.pins.get(&request.transaction_id()?)
    }

    /// Pins a call's connection if the call opens a transaction, and records the key that it writes.
    pub(super) fn pin(&mut self, id: OperationId, place: usize, endpoint: u16) {
        let Some(task) = self.tasks.get_mut(id.0) else { return };
        let Some(enlistment) = task.request.transaction else { return };
        if enlistment.opens() && !task.is_pinned {
            task.is_pinned = true;
            self.pins.insert(enlistment.id(), Pin { place, endpoint, written: Vec::new() });
        }
        if let Some(pin) = self.pins.get_mut(&enlistment.id()) {
            pin.written.extend(task.request.is_write().then_some(task.request.key));
        }
    }

    /// Releases a finished call's connection, unless its transaction still needs it.
    pub(super) fn release<P: FrontHost>(&mut self, id: OperationId, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(task) = self.tasks.get_mut(id.0) else { return };
        let (request, Step::Call(place), Some((_, endpoint))) = (task.request, task.step, task.call) else {
            return;
        };
        let place = usize::from(place);
        if !std::mem::take(&mut task.is_pinned) {
            let batch = self.batches.get(&id).cloned();
            batch
                .iter()
                .flat_map(|batch| batch.writes())
                .for_each(|write| self.invalidate(id, write.key, ctx));
            return self.connection_free(place, endpoint, ctx);
        }
        let Some(transaction) = request.transaction_id().filter(|_| request.closes(outcome)) else { return };
        let Some(pin) = self.pins.remove(&transaction) else { return };
        let may_be_open =
            outcome != Outcome::REFUSED && outcome.cause().is_some_and(|cause| !cause.rolls_back());
        if may_be_open {
            let abort = Request::of_transaction(id, OperationKind::Abort, transaction, request.key);
            self.called[place].route.send(endpoint, abort, ctx);
        }
        if matches!(request.kind, OperationKind::Commit | OperationKind::Decide) {
            pin.written.into_iter().for_each(|key| self.invalidate(id, key, ctx));
        }
        self.connection_free(place, endpoint, ctx);
    }

    /// Removes a row from the caches, without waiting for confirmation.
    fn invalidate<P: FrontHost>(&self, id: OperationId, key: KeyId, ctx: &mut Context<P>) {
        for (_, cache) in self.caches_of(key).filter(|(_, cache)| cache.caching.tells()) {
            ctx.send(cache.nodes.of(key), FrontMessage::Remove { id, key });
        }
    }
}
