//! Observes the health of membership protocols: the gossip overlay and the failure detectors of each ring, and the leadership of
//! each configuration service. No node can judge these, because each sees only its own side of a partition.

use super::watcher::{Notable, Watcher};
use crate::building::view::ClusterView;
use faultline_engine::{NodeId, SimDuration};
use faultline_measure::effort::Incident;
use faultline_ring::overlay::parts;
use faultline_scenario::schema::GossipPeers;
use std::rc::Rc;

/// At the end of a time bucket, checks the gossip overlays, the leadership of configuration services, and the
/// nodes that were recently declared dead.
pub(crate) fn observe(view: ClusterView, watcher: &mut Watcher, bucket: SimDuration) {
    let design = &view.blueprint.design;
    for (ring, _) in design.rings().filter(|(_, ring)| ring.gossip.peers != GossipPeers::Everybody) {
        observe_overlay(view, watcher, ring);
    }
    for (database, _) in design.databases() {
        observe_config_leader(view, watcher, database, bucket);
    }
    // A conviction counts as false if the peer can answer at the end of the bucket.
    for node in watcher.take_convicted().into_iter().filter(|node| view.could_answer(*node)) {
        watcher.stores[view.part_of(node)].false_convictions += 1;
    }
}

/// Reports when a ring's gossip overlay splits or heals.
fn observe_overlay(view: ClusterView, watcher: &mut Watcher, ring: usize) {
    let (count, part_of) = overlay(view, ring);
    // All nodes may be down.
    let splits = count.saturating_sub(1);
    let store = &mut watcher.stores[ring];
    let before = std::mem::replace(&mut store.overlay_splits, splits);
    if splits > before {
        store.incidents.count(Incident::OverlayBroken);
    }
    if splits != before {
        watcher.report_of(
            ring,
            view.now(),
            Notable::Overlay { parts: splits + 1, part_of: Rc::new(part_of) },
        );
    }
}

/// The number of connected components of a ring's overlay, and the component of each node that is up. A network partition
/// does not separate nodes that still list each other as peers.
pub(crate) fn overlay(view: ClusterView, ring: usize) -> (u16, Vec<Option<u16>>) {
    let peers: Vec<Option<Vec<NodeId>>> =
        view.nodes().map(|(id, node)| node.overlay_peers().filter(|_| view.part_of(id) == ring)).collect();
    let there: Vec<bool> = peers.iter().map(Option::is_some).collect();
    let links =
        (0..).zip(&peers).flat_map(|(node, peers)| peers.iter().flatten().map(move |peer| (node, peer.0)));
    parts(&there, links)
}

/// Records whether a database's configuration service has a leader, so that a long gap counts as an incident.
fn observe_config_leader(view: ClusterView, watcher: &mut Watcher, database: usize, bucket: SimDuration) {
    let mut members =
        view.nodes_of(database).filter(|node| view.node(*node).profile().is_controller).peekable();
    if members.peek().is_some() {
        let is_led = members.any(|node| view.is_up(node) && view.node(node).leads(view.clock(node)));
        watcher.stores[database].incidents.led(is_led, bucket);
    }
}
