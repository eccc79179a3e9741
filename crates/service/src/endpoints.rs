//! Chooses the database endpoint for a worker's or reader's request.

use crate::message::ServiceHost;
use faultline_engine::{Context, NodeId, SimTime};
use faultline_workload::heartbeat::DownNodes;

/// One caller's choice of database endpoints. Failed endpoints are skipped until they answer a heartbeat.
#[derive(Clone, Default)]
pub struct Endpoints {
    down: DownNodes,
}

impl Endpoints {
    /// Picks a random endpoint from `all`, skipping those that are marked down.
    pub fn pick<P: ServiceHost>(&mut self, all: &[NodeId], ctx: &mut Context<P>) -> NodeId {
        let drawn = ctx.random().below(all.len() as u32) as usize;
        self.down.send_heartbeats(ctx);
        all[self.down.next_up(all, drawn)]
    }

    /// Marks an endpoint as down after a time-out, or a refused or reset connection.
    pub fn mark_down(&mut self, node: NodeId, now: SimTime) {
        self.down.mark_down(node, now);
    }

    /// Marks an endpoint as up after it has answered a heartbeat.
    pub fn mark_up(&mut self, node: NodeId) {
        self.down.mark_up(node);
    }

    /// Marks an endpoint that refused a connection as down, and returns another one that is up, if any.
    pub fn instead_of<P: ServiceHost>(
        &mut self,
        refused: NodeId,
        all: &[NodeId],
        ctx: &mut Context<P>,
    ) -> Option<NodeId> {
        self.mark_down(refused, ctx.monotonic());
        Some(self.pick(all, ctx)).filter(|other| !self.down.contains(*other))
    }
}
