//! Reads the rows of a store from outside.

use crate::building::view::ClusterView;
use crate::message::Image;
use crate::role::Role;
use faultline_engine::{NodeId, World};
use faultline_ring::row::Row;
use faultline_workload::operation::{KeyId, Versioned};

/// What is left of a key at a ring node: in memory or, where it is down, on disk.
pub(crate) fn left_at(world: &World<Role>, node: NodeId, key: KeyId) -> Option<Row> {
    let ring = world.process(node).as_ring()?;
    let body = world.body(node);
    match body.disk().image() {
        // One that is paused when it should start has nothing in memory yet.
        _ if !body.is_down() && ring.gossip().has_started() => Some(ring.known(key)),
        Image::Ring(disk) => Some(disk.known(key, &ring.settings().keys)),
        _ => None,
    }
}

/// What is left of a key at several ring nodes together.
pub(crate) fn left_of(world: &World<Role>, members: &[NodeId], key: KeyId) -> Row {
    let mut left = Row::default();
    members.iter().filter_map(|node| left_at(world, *node, key)).for_each(|row| left.merge(&row));
    left
}

/// What these nodes of a memory store have of a row; none while that depends on which of them comes back or takes over.
pub(crate) fn in_memory(view: ClusterView, nodes: &[NodeId], key: KeyId) -> Option<Versioned> {
    let stores = nodes.iter().filter_map(|node| Some((*node, view.world.process(*node).as_memory_store()?)));
    let own: Vec<_> = stores.filter(|(node, store)| store.is_for(*node, key)).collect();
    let is_up = |node: &NodeId| !view.world.body(*node).is_down();
    let primaries = own.iter().filter(|(node, store)| is_up(node) && store.primary_since().is_some());
    match primaries.max_by_key(|(_, store)| store.primary_since()) {
        Some((_, primary)) => Some(primary.row(key, view.world.now()).content),
        None => (!own.is_empty() && own.iter().all(|(node, store)| !is_up(node) && !store.is_persistent()))
            .then(Versioned::default),
    }
}
