//! Which endpoint of a database a worker or a reader asks.

use crate::message::ServiceHost;
use faultline_engine::{Context, NodeId, SimTime};
use faultline_workload::heartbeat::DownNodes;

/// The endpoints that one caller leaves out until they answer a heartbeat.
#[derive(Clone, Default)]
pub struct Endpoints {
    down: DownNodes,
}

impl Endpoints {
    /// One of `all` at random; if it is down, the next that is not.
    pub fn pick<P: ServiceHost>(&mut self, all: &[NodeId], ctx: &mut Context<P>) -> NodeId {
        let drawn = ctx.random().below(all.len() as u32) as usize;
        self.down.send_heartbeats(ctx);
        all[self.down.next_up(all, drawn)]
    }

    /// A node did not answer in time, or lost or refused a connection.
    pub fn mark_down(&mut self, node: NodeId, now: SimTime) {
        self.down.mark_down(node, now);
    }

    /// A node has answered a heartbeat.
    pub fn mark_up(&mut self, node: NodeId) {
        self.down.mark_up(node);
    }

    /// A node has refused a connection: another one of `all` that is not down.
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
