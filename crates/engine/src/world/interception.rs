//! What a script needs of a world: it sees each message that is sent, takes messages off the network, and hands them over later.

use super::{InFlight, World, way};
use crate::event::Event;
use crate::kernel::Kernel;
use crate::network::Trip;
use crate::node::NodeId;
use crate::process::{Message, Process};
use crate::time::SimTime;

impl<P: Process> World<P> {
    /// Begins or ends to keep a copy of each message that is sent. It changes no run.
    pub fn record_sends(&mut self, is_on: bool) {
        self.kernel.sends = is_on.then(Vec::new);
    }

    /// Sender, receiver and content of what was sent since this was last called.
    pub fn take_sends(&mut self) -> Vec<(NodeId, NodeId, P::Message)> {
        self.kernel.sends.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// The node that the next event happens to.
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

    /// Sender, receiver and content of all messages that wait for a cut to heal.
    pub fn stalled(&self) -> impl Iterator<Item = (NodeId, NodeId, &P::Message)> {
        let links = self.kernel.network.links.iter();
        links.flat_map(|link| link.stalled.iter().map(|held| (link.from, link.to, &held.message)))
    }

    /// Takes messages off the network, in the order in which they would have arrived.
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

    /// Lets a message that was intercepted arrive: at once, or when it would have if that is later.
    pub fn deliver(&mut self, InFlight { from, to, sent, arrives, .. }: InFlight, message: P::Message) {
        let trip = Trip { leaves: sent, arrives: arrives.max(self.kernel.now) };
        self.kernel.launch((from, to), trip, message.class(), message);
    }

    /// Counts a message that was intercepted as lost.
    pub fn discard(&mut self, to: NodeId, message: &P::Message) {
        self.kernel.lose(to, message.class());
    }

    /// Tells a process something from outside, now.
    pub fn control(
        &mut self,
        node: NodeId,
        control: P::Control,
        observer: &mut impl FnMut(SimTime, NodeId, P::Output),
    ) {
        self.tell(node, control);
        self.drain_outputs(observer);
    }
}
