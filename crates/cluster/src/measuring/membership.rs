//! Observes the health of membership protocols: the gossip overlay and the failure detectors of a ring, and the leadership of
//! configuration services. No node can judge these, because each sees only its own side of a partition.

use super::watcher::{Notable, Watcher};
use crate::building::view::ClusterView;
use faultline_engine::{NodeId, SimDuration};
use faultline_measure::effort::Incident;
use faultline_ring::overlay::parts;
use faultline_scenario::schema::GossipPeers;
use std::rc::Rc;

#[derive(Clone)]
pub(crate) struct Membership {
    /// Connected components of the overlay at the last observation.
    overlay_parts: u16,
    /// How often a ring node convicted a peer that was able to answer.
    pub false_convictions: u64,
}

impl Membership {
    pub fn new() -> Membership {
        Membership { overlay_parts: 1, false_convictions: 0 }
    }

    /// Called at the end of each bucket.
    pub fn observe(&mut self, view: ClusterView, watcher: &mut Watcher, bucket: SimDuration) {
        self.observe_overlay(view, watcher);
        observe_config_leader(view, watcher, bucket);
        // A conviction counts as false if the peer can answer at the end of the bucket.
        let convicted = watcher.take_convicted();
        self.false_convictions += convicted.iter().filter(|node| view.could_answer(**node)).count() as u64;
    }

    /// Reports when the overlay splits or heals.
    fn observe_overlay(&mut self, view: ClusterView, watcher: &mut Watcher) {
        let Some(ring) = view.blueprint.design.ring() else { return };
        if ring.gossip.peers == GossipPeers::Everybody {
            return;
        }
        let (count, part_of) = overlay(view);
        // All nodes may be down.
        let count = count.max(1);
        if count != self.overlay_parts {
            if count > self.overlay_parts {
                watcher.incidents.count(Incident::OverlayBroken);
            }
            self.overlay_parts = count;
            let now = view.world.now();
            watcher.tell(now, Notable::Overlay { parts: count, part_of: Rc::new(part_of) });
        }
    }
}

/// The number of connected components of the main ring's overlay, and the component of each node that is up. A network partition
/// does not separate nodes that still list each other as peers.
pub(crate) fn overlay(view: ClusterView) -> (u16, Vec<Option<u16>>) {
    let is_of_ring = |node: NodeId| Some(view.part_of(node)) == view.blueprint.ring_part;
    let member = |node: NodeId| {
        let ring = view.world.process(node).as_ring().filter(|_| is_of_ring(node))?;
        ring.gossip().has_started().then_some(ring)
    };
    let there: Vec<bool> = view.world.node_ids().map(|node| member(node).is_some()).collect();
    let nodes = view.world.node_ids().filter_map(|node| Some((node, member(node)?)));
    let links = nodes.flat_map(|(node, ring)| {
        let known = ring.gossip().overlay().now();
        known.map(move |peer| (node.0, ring.settings().nodes[usize::from(peer)].0))
    });
    parts(&there, links)
}

/// Feeds the incident "the configuration service has no leader".
fn observe_config_leader(view: ClusterView, watcher: &mut Watcher, bucket: SimDuration) {
    let mut configs =
        view.world.node_ids().filter_map(|node| Some((node, view.world.process(node).as_config()?)));
    let mut there = false;
    let leads = configs.any(|(node, config)| {
        there = true;
        !view.world.body(node).is_down() && config.leads(view.world.body(node).clock(view.world.now()))
    });
    if there {
        watcher.incidents.led(leads, bucket);
    }
}
