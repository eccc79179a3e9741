//! Health checks of a region that answers with errors, as a name server such as Route 53 makes them over HTTP.
//!
//! An error makes a client suspect the endpoint. The client then reads the same row there once a second. While these checks fail,
//! the endpoint counts as down, and [`Nearest`](super::nearest::Nearest) treats it like a silent one. One success clears it.
//!
//! Simplified: each client checks for itself. A check is a read, so a region in which only writes fail counts as healthy.

use super::operation::{KeyId, OperationId, OperationKind, Request, Response};
use faultline_engine::{Context, NodeId, Process, SimDuration, SimTime};

const INTERVAL: SimDuration = SimDuration::from_ms(1_000);

#[derive(Clone, Copy)]
struct Suspect {
    node: NodeId,
    check: Request,
    due: SimTime,
    is_failing: bool,
}

/// The endpoints that one client is health-checking after errors.
#[derive(Clone, Default)]
pub(crate) struct RegionHealth(Vec<Suspect>);

impl RegionHealth {
    pub fn is_failing(&self, node: NodeId) -> bool {
        self.0.iter().any(|suspect| suspect.node == node && suspect.is_failing)
    }

    /// Starts health checks of an endpoint that returned an error for a row.
    pub fn suspect(&mut self, node: NodeId, (id, key): (OperationId, KeyId), now: SimTime) {
        if self.0.iter().all(|suspect| suspect.node != node) {
            let check = Request::point(id.branch(0), OperationKind::Read, key, 0);
            self.0.push(Suspect { node, check, due: now, is_failing: false });
        }
    }

    /// Sends the health checks that are due.
    pub fn send_checks<P: Process<Message: From<Request>>>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        for suspect in self.0.iter_mut().filter(|suspect| suspect.due <= now) {
            suspect.due = now + INTERVAL;
            ctx.send(suspect.node, suspect.check);
        }
    }

    /// Records the result of a health check; ignores any other response.
    pub fn on_response(&mut self, response: &Response) {
        let Some(place) = self.0.iter().position(|suspect| suspect.check.id == response.id) else { return };
        match response.outcome.cause() {
            Some(cause) if !cause.is_rejection() => self.0[place].is_failing = true,
            _ => drop(self.0.remove(place)),
        }
    }
}
