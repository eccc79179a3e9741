//! Support for scripted runs: recording sent messages, intercepting them, and delivering them later.

use super::{InFlight, World, way};
use crate::event::Event;
use crate::kernel::Kernel;
use crate::network::Trip;
use crate::node::NodeId;
use crate::process::{Message, Process};
use crate::time::SimTime;

impl<P: Process> World<P> {
    /// Turns the recording of sent messages on or off. Recording does not affect the run.
    pub fn record_sends(&mut self, is_on: bool) {
        self.kernel.sends = is_on.then(Vec::new);
    }

    /// Returns the sender, receiver and payload of each message recorded since the last call.
    pub fn take_sends(&mut self) -> Vec<(NodeId, NodeId, P::Message)> {
        self.kernel.sends.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Returns the node that the next event targets, if any.
    pub fn next_node(&self) -> Option<NodeId> {
        match self.kernel.queue.next()? {
            Event::Arrive { to: node, .. }
            | Event::Start { node, .. }
            | Event::Served { node, .. }
            | Event::Timer { node, .. }
            | Event::DiskDone { node, .. }
            | Event::Broken { node, .. }
            | Event::Reset { node, .. }
            | Event::Told { node, .. }
            | Event::PowerOff { node, .. }
            | Event::PowerOn { node } => Some(*node),
            Event::StallCheck { .. } => None,
        }
    }

    /// Returns the sender, receiver and payload of every message that is waiting for a blocked network link
    /// to recover.
    pub fn stalled(&self) -> impl Iterator<Item = (NodeId, NodeId, &P::Message)> {
        let links = self.kernel.network.links.iter();
        links.flat_map(|link| link.stalled.iter().map(|held| (link.from, link.to, &held.message)))
    }

    /// Removes the matching messages from the network, and returns them in arrival order.
    pub fn intercept(
        &mut self,
        is_taken: impl Fn(&InFlight, &P::Message) -> bool,
    ) -> Vec<(InFlight, P::Message)> {
        let Kernel { queue, messages, .. } = &mut self.kernel;
        let taken = queue.remove_where(|arrives, event| {
            way(messages, arrives, event).is_some_and(|(way, message)| is_taken(&way, message))
        });
        let ways = taken.into_iter().filter_map(|(arrives, event)| match event {
            Event::Arrive { from, to, sent, message, class } => {
                Some((InFlight { from, to, class, sent, arrives }, messages.remove(message)))
            }
            _ => None,
        });
        ways.collect()
    }

    /// Delivers an intercepted message now, or at its original arrival time if that is later.
    pub fn deliver(&mut self, InFlight { from, to, sent, arrives, .. }: InFlight, message: P::Message) {
        let trip = Trip { leaves: sent, arrives: arrives.max(self.kernel.now) };
        self.kernel.launch((from, to), trip, message.class(), message);
    }

    /// Counts a message that was intercepted as lost.
    pub fn discard(&mut self, to: NodeId, message: &P::Message) {
        self.kernel.lose(to, message.class());
    }

    /// Delivers a control command to a process immediately.
    pub fn control(
        &mut self,
        node: NodeId,
        control: P::Control,
        observer: &mut impl FnMut(SimTime, NodeId, P::Output),
    ) {
        self.deliver_control(node, control);
        self.drain_outputs(observer);
    }
}
