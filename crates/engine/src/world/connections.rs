//! The effect of a dead process or a dead machine on its network connections.

use super::World;
use crate::event::Event;
use crate::node::NodeId;
use crate::process::{Message, Process, Transport};
use crate::slab::Slot;
use crate::time::SimTime;
use std::collections::BTreeMap;

impl<P: Process> World<P> {
    /// Drops a message to a node with no running process. If the machine is up, replies with "connection
    /// refused".
    #[cold]
    pub(super) fn refuse(&mut self, from: NodeId, to: NodeId, slot: Slot) {
        let message = self.kernel.messages.remove(slot);
        self.kernel.lose_at_down(to, message.class());
        if !self.nodes[to.index()].body.is_machine_dead()
            && let Some(refusal) = message.refusal()
        {
            self.kernel.send(to, from, refusal);
        }
    }

    /// Resets the connections of a node's previous process. Each peer gets the reset after the messages still
    /// in flight to it.
    pub(super) fn reset_connections(&mut self, node: NodeId) {
        if P::Message::reset().is_none() {
            return;
        }
        let now = self.kernel.now;
        let mut resets: BTreeMap<NodeId, SimTime> =
            self.kernel.network.peers_of(node).map(|peer| (peer, now)).collect();
        for way in self.in_flight().filter(|way| way.from == node) {
            resets.entry(way.to).and_modify(|at| *at = way.arrives.max(*at));
        }
        for (peer, at) in resets {
            self.kernel.queue.push(at, Event::Reset { node, peer });
        }
    }

    pub(super) fn reset(&mut self, node: NodeId, peer: NodeId) {
        if !self.nodes[node.index()].body.is_machine_dead()
            && let Some(reset) = P::Message::reset()
        {
            self.kernel.send(node, peer, reset);
        }
    }

    /// Drops a crashed machine's unsent messages: those waiting for bandwidth, a retransmission or a network
    /// partition to heal, and later messages on the same streams. Returns the number of dropped messages that
    /// had an arrival scheduled.
    pub(super) fn lose_unsent(&mut self, node: NodeId) -> u64 {
        let now = self.kernel.now;
        let mut gaps: BTreeMap<NodeId, SimTime> = BTreeMap::new();
        for (way, message) in self.messages_in_flight() {
            if way.from == node && way.sent > now && message.transport() == Transport::Stream {
                gaps.entry(way.to).and_modify(|at| *at = way.arrives.min(*at)).or_insert(way.arrives);
            }
        }
        let lost = self.intercept(|way, message| {
            let is_behind_gap = gaps.get(&way.to).is_some_and(|gap| way.arrives >= *gap);
            way.from == node && (way.sent > now || is_behind_gap && message.transport() == Transport::Stream)
        });
        self.kernel.network.clear_links_from(node, now);
        for (way, _) in &lost {
            self.kernel.lose(way.to, way.class);
        }
        lost.len() as u64
    }
}
