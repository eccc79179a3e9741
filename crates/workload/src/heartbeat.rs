//! How a driver finds out that a ring node or a query proxy is back, without losing a request to it.
//!
//! As in Cassandra's drivers, a node that is marked down gets no request until a reconnection succeeds
//! (<https://docs.datastax.com/en/dev-app-drivers/docs/reconnectionPolicies.html>). Simplified: one time-out marks a node down,
//! where the real driver waits for gossip or for an unanswered heartbeat, and heartbeats have a fixed interval, where its
//! reconnections back off.

use faultline_engine::{Context, NodeId, Process, SimDuration, SimTime};

/// The time from a time-out to the first heartbeat, and between two heartbeats.
const INTERVAL: SimDuration = SimDuration::from_ms(1_000);

/// A heartbeat to a node that is marked down, or the node's reply.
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

    /// Marks a node as down after a timeout, and schedules its next heartbeat.
    pub fn mark_down(&mut self, node: NodeId, now: SimTime) {
        match self.0.iter_mut().find(|(down, _)| *down == node) {
            Some((_, next)) => *next = now + INTERVAL,
            None => self.0.push((node, now + INTERVAL)),
        }
    }

    /// Marks a node as up after its heartbeat reply.
    pub fn mark_up(&mut self, node: NodeId) {
        self.0.retain(|(down, _)| *down != node);
    }

    /// Returns the index of the first node from `first` on, wrapping around, that is not down; `first` if all
    /// are down.
    pub fn next_up(&self, nodes: &[NodeId], first: usize) -> usize {
        (first..nodes.len()).chain(0..first).find(|index| !self.contains(nodes[*index])).unwrap_or(first)
    }

    /// Sends the heartbeats that are due. Called with each request, because an idle caller does not need to
    /// know a node's state.
    pub fn send_heartbeats<P: Process<Message: From<Heartbeat>>>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        for (node, next) in self.0.iter_mut().filter(|(_, next)| *next <= now) {
            *next = now + INTERVAL;
            ctx.send(*node, Heartbeat::Request);
        }
    }
}
