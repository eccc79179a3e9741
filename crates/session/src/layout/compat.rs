//! Deprecated functions that apply one store's layout to a whole design, kept for programs that use the library.

use super::{arcs, label};
use faultline_cluster::run::ClusterRun;
use faultline_ring::token_ring::TokenRing;
use faultline_scenario::names::{NodeRole, NodeSlot};
use faultline_sql::shard_map::ShardMap;

/// Returns every node's token ranges in `ring`, as arcs for the picture.
#[deprecated = "a design can have several rings: read `ClusterFrame::arcs`"]
pub fn all_arcs(run: &ClusterRun, ring: &TokenRing) -> Vec<Vec<(f32, f32)>> {
    let of = |seat: &NodeSlot| match seat.post {
        NodeRole::RingNode(number) => arcs(ring, number as u16 - 1),
        _ => Vec::new(),
    };
    run.blueprint().directory.seats.iter().map(of).collect()
}

/// Returns the label of every node, with `map` as the shard map of the first database.
#[deprecated = "a design can have several databases: read `ClusterFrame::labels`"]
#[allow(deprecated)]
pub fn labels(run: &ClusterRun, map: &ShardMap) -> Vec<String> {
    let of = |seat: &NodeSlot| match usize::from(seat.part) {
        part if Some(part) == run.blueprint().database => label(Some(map), *seat),
        part => label(run.shard_map(part), *seat),
    };
    run.blueprint().directory.seats.iter().map(of).collect()
}
