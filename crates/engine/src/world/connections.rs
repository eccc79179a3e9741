//! What the operating system does with the connections of a process that is gone, and what a dead machine no longer does.

use super::World;
use crate::event::Event;
use crate::node::NodeId;
use crate::process::{Message, Process, Transport};
use crate::slab::Slot;
use crate::time::SimTime;
use std::collections::BTreeMap;

impl<P: Process> World<P> {
    /// A message reaches a node where no process listens. A machine that lives says so.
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

    /// Resets the connections that a node's last process had. Each peer first gets what is still on its way from there.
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

    /// A machine takes with it what has not left it: messages that wait for the wire, for a retransmission or for the end of
    /// a cut. On a stream, nothing behind such a message is delivered either. Returns how many were on their way.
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
