//! Connects a ring node to its membership state machine, and performs the resulting actions.

use super::RingNode;
use crate::event::RingEvent;
use crate::gossip_message::GossipMessage;
use crate::membership::{Action, Change, MembershipTimer};
use crate::message::{RingHost, RingMessage};
use crate::ring_status::RingStatuses;
use crate::timer::RingTimer;
use faultline_engine::{Context, NodeId};
use std::rc::Rc;

impl RingNode {
    /// Starts gossip. The generation is the start time on the node's own clock, in milliseconds (Cassandra
    /// uses seconds).
    pub(super) fn begin_gossip<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        let (generation, now) = (ctx.local_time() / 1_000_000, ctx.monotonic());
        self.gossip.start(generation, now, ctx.random(), &mut self.actions);
        self.perform_actions(true, ctx);
    }

    pub(super) fn on_membership_timer<P: RingHost>(&mut self, timer: MembershipTimer, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        self.gossip.handle_timer(timer, now, ctx.random(), &mut self.actions);
        self.perform_actions(true, ctx);
    }

    pub fn on_gossip<P: RingHost>(
        &mut self,
        from: NodeId,
        message: &GossipMessage,
        places: Option<&RingStatuses>,
        ctx: &mut Context<P>,
    ) {
        let Some(from) = self.member(from) else { return };
        if let Some(places) = places {
            self.merge_statuses(places, ctx);
        }
        self.gossip.handle_message(from, message, ctx.monotonic(), &mut self.actions);
        self.perform_actions(false, ctx);
    }

    /// Returns the receiver of the latest gossip exchange that this node has opened, and a number that changes with
    /// each exchange.
    pub fn latest_gossip(&self) -> Option<(NodeId, u32)> {
        self.latest_gossip
    }

    fn perform_actions<P: RingHost>(&mut self, opens_exchange: bool, ctx: &mut Context<P>) {
        let node_of = |member: u16| self.settings.nodes[usize::from(member)];
        let state_bytes = self.settings.state_bytes;
        // Ring statuses are gossiped only once the ring has changed.
        let has_changed = !Rc::ptr_eq(&self.places, &self.settings.atlas.first);
        let mut has_convicted = false;
        for action in self.actions.drain(..) {
            match action {
                Action::Send { to, message } => {
                    if opens_exchange {
                        let number = self.latest_gossip.map_or(0, |(_, number)| number.wrapping_add(1));
                        self.latest_gossip = Some((node_of(to), number));
                    }
                    let places = has_changed.then(|| Rc::clone(&self.places));
                    ctx.send(node_of(to), RingMessage::Gossip { message, state_bytes, places });
                }
                Action::SetTimer { after, timer } => ctx.set_timer(after, RingTimer::Membership(timer)),
                Action::Report(change) => {
                    let node = ctx.id();
                    has_convicted |= matches!(change, Change::Convicted(_));
                    ctx.output(match change {
                        Change::Suspected(peer) => RingEvent::Suspected { node, peer: node_of(peer) },
                        Change::Convicted(peer) => RingEvent::Convicted { node, peer: node_of(peer) },
                        Change::Trusted(peer) => RingEvent::Trusted { node, peer: node_of(peer) },
                        Change::Refuted => RingEvent::Refuted { node },
                        Change::PauseNoticed => RingEvent::PauseNoticed { node },
                    });
                }
            }
        }
        if has_convicted && has_changed && self.dead_movers().next().is_some() {
            self.arm_change_timer(ctx);
        }
    }
}
