//! How a driver finds out that a ring node or a query proxy is back, without losing a request to it.
//!
//! As in Cassandra's drivers, a node that is marked down gets no request until a reconnection succeeds
//! (<https://docs.datastax.com/en/dev-app-drivers/docs/reconnectionPolicies.html>). Simplified: one time-out marks a node down,
//! where the real driver waits for gossip or for an unanswered heartbeat, and heartbeats have a fixed interval, where its
//! reconnections back off.

use faultline_engine::{Context, NodeId, Process, SimDuration, SimTime};

/// The time from a time-out to the first heartbeat, and between two heartbeats.
const INTERVAL: SimDuration = SimDuration::from_ms(1_000);

/// Asks a node that is marked down whether it is back, and its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heartbeat {
    Request,
    Reply,
}

/// The nodes that one caller has marked down, each with the time of its next heartbeat.
#[derive(Clone, Default)]
pub struct DownNodes(Vec<(NodeId, SimTime)>);

impl DownNodes {
    pub fn contains(&self, node: NodeId) -> bool {
        self.0.iter().any(|(down, _)| *down == node)
    }

    /// A request to the node has timed out.
    pub fn mark_down(&mut self, node: NodeId, now: SimTime) {
        match self.0.iter_mut().find(|(down, _)| *down == node) {
            Some((_, next)) => *next = now + INTERVAL,
            None => self.0.push((node, now + INTERVAL)),
        }
    }

    /// The node has answered a heartbeat.
    pub fn mark_up(&mut self, node: NodeId) {
        self.0.retain(|(down, _)| *down != node);
    }

    /// The index of the first of `nodes` from `first` on, in a circle, that is not down; `first` if all are.
    pub fn next_up(&self, nodes: &[NodeId], first: usize) -> usize {
        (first..nodes.len()).chain(0..first).find(|index| !self.contains(nodes[*index])).unwrap_or(first)
    }

    /// Sends the heartbeats that are due. Callers do this with each request: an idle one has no use for the answer.
    pub fn send_heartbeats<P: Process<Message: From<Heartbeat>>>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        for (node, next) in self.0.iter_mut().filter(|(_, next)| *next <= now) {
            *next = now + INTERVAL;
            ctx.send(*node, Heartbeat::Request);
        }
    }
}
