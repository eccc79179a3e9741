//! The store client of a read-through cache: it fetches the rows that the cache lacks, and passes writes on.
//!
//! It calls the store as a service does, with a connection pool and a time-out, so it is an [`Application`]. This module decides
//! what the cache may keep of the store's answers. An answer is kept only if no write to its row overlapped with its call,
//! because the cache could not tell which of the two is newer.

use crate::application::Application;
use crate::message::FrontHost;
use faultline_call::row_cache::RowCache;
use faultline_engine::{Context, NodeId};
use faultline_workload::operation::{Cell, KeyId, OperationId, OperationKind, Request, Response, ServedBy};
use std::collections::BTreeMap;

/// A read-through cache's call to its store.
#[derive(Clone, Copy)]
struct Call {
    request: Request,
    is_overlapped: bool,
}

#[derive(Clone)]
pub(crate) struct ReadThrough {
    pub client: Application,
    calls: BTreeMap<OperationId, Call>,
}

impl ReadThrough {
    pub fn new(client: Application) -> ReadThrough {
        ReadThrough { client, calls: BTreeMap::new() }
    }

    pub fn on_request<P: FrontHost>(
        &mut self,
        from: NodeId,
        request: Request,
        rows: &mut RowCache,
        ctx: &mut Context<P>,
    ) {
        if request.kind == OperationKind::Read
            && let Some(cell) =
                rows.get(request.key, ctx.monotonic()).filter(|cell| cell.content.version >= request.after)
        {
            let response = Response::ok(request.id, cell.content, cell.bytes);
            return ctx.send(from, Response { served_by: ServedBy::Cache, ..response });
        }
        let mut is_overlapped = false;
        for other in self.calls.values_mut().filter(|other| other.request.key == request.key) {
            other.is_overlapped |= request.is_write();
            is_overlapped |= other.request.is_write();
        }
        if request.is_write() {
            rows.invalidate(request.key);
        }
        self.client.on_request(from, (request, None), ctx);
        if self.client.is_working_on(request.id) {
            self.calls.entry(request.id).or_insert(Call { request, is_overlapped });
        }
    }

    /// Handles the store's response, and returns the row if it is safe to cache.
    pub fn on_response<P: FrontHost>(
        &mut self,
        from: NodeId,
        response: Response,
        ctx: &mut Context<P>,
    ) -> Option<(KeyId, Cell)> {
        self.client.on_response(from, response, ctx);
        if self.client.is_working_on(response.id) {
            return None;
        }
        let Call { request, is_overlapped } = self.calls.remove(&response.id)?;
        let bytes = match request.kind {
            OperationKind::Read => response.bytes,
            OperationKind::Write | OperationKind::Replace => request.bytes,
            _ => return None,
        };
        (response.outcome.is_ok() && response.served_by.has_row() && !is_overlapped)
            .then_some((request.key, Cell { content: response.result, bytes, count: 0 }))
    }

    /// Runs `act` on the store client, and forgets the calls that this ended. Used for everything except
    /// plain responses.
    pub fn with_client(&mut self, act: impl FnOnce(&mut Application)) {
        act(&mut self.client);
        self.calls.retain(|id, _| self.client.is_working_on(*id));
    }
}
