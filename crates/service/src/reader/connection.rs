//! What a reader does when its database refuses a connection, resets one or stays silent.

use super::{Reader, Subrequest};
use crate::message::ServiceHost;
use faultline_engine::{Context, NodeId};
use faultline_workload::operation::{OperationId, Outcome, Request, Response};

impl Subrequest {
    /// Returns whether the request goes to the tables of video titles and channel names.
    pub(super) fn is_metadata(self) -> bool {
        matches!(self, Subrequest::Name(_) | Subrequest::Title(_) | Subrequest::Rename(_))
    }
}

impl Reader {
    /// Returns the node that each in-flight request waits for.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.open.iter().map(|(_, open)| open.endpoint)
    }

    /// Handles a refused connection by resending the request to another endpoint, or failing it if there is
    /// none.
    pub fn on_refused<P: ServiceHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let Some(open) = self.open.get_mut(request.id.number()) else { return };
        match self.endpoints.instead_of(from, self.settings.nodes.store(open.part.is_metadata()), ctx) {
            Some(other) => {
                open.endpoint = other;
                ctx.send(other, request);
            }
            None => self.give_up(request.id.number(), Outcome::REFUSED, ctx),
        }
    }

    /// Handles a reset connection by failing all in-flight requests to that endpoint.
    pub fn on_reset<P: ServiceHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        let there = self.open.iter().filter(|(_, open)| open.endpoint == from);
        for number in there.map(|(number, _)| *number).collect::<Vec<_>>() {
            self.give_up(number, Outcome::RESET, ctx);
        }
    }

    pub(super) fn give_up<P: ServiceHost>(&mut self, number: u64, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(open) = self.open.remove(number) else { return };
        match open.part {
            Subrequest::Cold(_) => while self.cold.pop_expired(ctx.monotonic()).is_some() {},
            _ => self.endpoints.mark_down(open.endpoint, ctx.monotonic()),
        }
        self.part_done(open, &Response::ended(OperationId::default(), outcome), &[], ctx);
    }
}
