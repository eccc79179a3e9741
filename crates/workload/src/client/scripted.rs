//! Scripted operations. They follow the same path as generated ones, and also report the values that they
//! return.

use super::{Client, ClientHost, PendingOperation};
use crate::client_event::ClientEvent;
use crate::operation::{Got, KeyId, OperationId, OperationKind, Request, Selected};
use faultline_engine::{Context, NodeId};

/// One request of a script.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ScriptedRequest {
    /// The request to send; its id must be the client's [next id](Client::next_id).
    pub request: Request,
    /// Whether the client must read the row first, because the store supports neither preconditions nor
    /// increments.
    pub reads_first: bool,
    /// The node to send the request to; `None` lets the client choose.
    pub asks: Option<NodeId>,
    /// For a `begin`: whether the store is a Dynamo-style ring, where a logged batch replaces the
    /// transaction.
    pub is_batch: bool,
}

impl Client {
    pub fn on_scripted<P: ClientHost>(&mut self, scripted: ScriptedRequest, ctx: &mut Context<P>) {
        let mut request = scripted.request;
        if request.kind == OperationKind::Query {
            return self.start_scripted_statement(scripted, ctx);
        }
        if self.transaction.is_some() || !request.kind.is_of_rows() {
            return self.on_statement(scripted, ctx);
        }
        if self.settings.service.is_some() && request.is_write() {
            request.after = ctx.monotonic().0;
        }
        let waiting = self.invoked(self.as_event(request, ctx), ctx);
        let waiting = self.scripted(waiting, scripted);
        let Some(ticket) = self.admit(waiting, ctx) else { return };
        // A write replaces the siblings that its client has read, and no others (Dynamo, section 4.4).
        let context = request.is_write().then(|| self.contexts.remove(&request.key)).flatten();
        match context.filter(|got| request.rejection(got.response.result.number).is_none()) {
            Some(got) => self.write_back(ticket, got.response.result, Some(&got), ctx),
            None => self.send_first(ticket, ctx),
        }
        self.arm_time_out(ctx);
    }

    /// Applies a script's options (endpoint and read-before-write) to a pending operation.
    pub(super) fn scripted(
        &self,
        waiting: PendingOperation,
        ScriptedRequest { reads_first, asks, .. }: ScriptedRequest,
    ) -> PendingOperation {
        let asked = self.route.endpoints().iter().position(|node| Some(*node) == asks);
        PendingOperation {
            endpoint: asked.map_or(waiting.endpoint, |endpoint| endpoint as u16),
            is_reading: waiting.is_reading || reads_first,
            is_scripted: true,
            ..waiting
        }
    }

    /// Returns the nodes that a script can direct this client's requests to.
    pub fn endpoints(&self) -> &[NodeId] {
        self.route.endpoints()
    }

    /// Returns whether the operation `id` is still pending.
    pub fn awaits(&self, id: OperationId) -> bool {
        self.ticket_of(id).is_some_and(|ticket| self.pending.get(ticket).is_some())
    }

    /// Handles the rows returned by a range query.
    pub fn on_selected<P: ClientHost>(&mut self, selected: &Selected, ctx: &mut Context<P>) {
        let id = selected.response.id;
        if let Some(waiting) = self.ticket_of(id).and_then(|ticket| self.pending.get(ticket)) {
            if let Some(total) = self.route.total(waiting.endpoint, &waiting.request, selected) {
                return self.on_response(total, ctx);
            }
            if waiting.is_statement {
                self.note_range(&waiting.request.clone(), selected);
            }
            for row in selected.rows.iter() {
                ctx.output(ClientEvent::Returned { id, key: row.key, number: row.number });
            }
        }
        self.on_response(selected.response, ctx);
    }

    /// Reports the siblings of a read, and keeps their context for the next write.
    pub(super) fn keep_context<P: ClientHost>(&mut self, key: KeyId, got: &Got, ctx: &mut Context<P>) {
        for sibling in got.siblings.iter() {
            ctx.output(ClientEvent::Returned { id: got.response.id, key, number: sibling.number });
        }
        self.contexts.insert(key, got.clone());
    }
}
