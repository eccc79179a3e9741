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
    /// Number of connected components of the gossip overlay at the last observation.
    overlay_parts: u16,
    /// Number of times that a ring node's failure detector declared a responsive peer dead.
    pub false_convictions: u64,
}

impl Membership {
    pub fn new() -> Membership {
        Membership { overlay_parts: 1, false_convictions: 0 }
    }

    /// At the end of a time bucket, checks the gossip overlay, the configuration service's leadership, and
    /// the nodes that were recently declared dead.
    pub fn observe(&mut self, view: ClusterView, watcher: &mut Watcher, bucket: SimDuration) {
        self.observe_overlay(view, watcher);
        observe_config_leader(view, watcher, bucket);
        // A conviction counts as false if the peer can answer at the end of the bucket.
        let convicted = watcher.take_convicted();
        self.false_convictions += convicted.iter().filter(|node| view.could_answer(**node)).count() as u64;
    }

    /// Reports when the gossip overlay splits or heals.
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
            watcher.report(now, Notable::Overlay { parts: count, part_of: Rc::new(part_of) });
        }
    }
}

/// The number of connected components of the main ring's overlay, and the component of each node that is up. A network partition
/// does not separate nodes that still list each other as peers.
pub(crate) fn overlay(view: ClusterView) -> (u16, Vec<Option<u16>>) {
    let is_of_ring = |node: NodeId| Some(view.part_of(node)) == view.blueprint.ring_part;
    let peers: Vec<Option<Vec<NodeId>>> =
        view.nodes().map(|(id, node)| node.overlay_peers().filter(|_| is_of_ring(id))).collect();
    let there: Vec<bool> = peers.iter().map(Option::is_some).collect();
    let links =
        (0..).zip(&peers).flat_map(|(node, peers)| peers.iter().flatten().map(move |peer| (node, peer.0)));
    parts(&there, links)
}

/// Records whether the configuration service has a leader, so that a long gap counts as an incident.
fn observe_config_leader(view: ClusterView, watcher: &mut Watcher, bucket: SimDuration) {
    let mut members = view.nodes().filter(|(_, node)| node.profile().is_controller).peekable();
    if members.peek().is_some() {
        watcher.incidents.led(members.any(|(id, node)| view.is_up(id) && node.leads(view.clock(id))), bucket);
    }
}
