//! What a node holds of a row: each value, and how it is kept. A node that is down holds what its disk has.

use crate::building::blueprint::Blueprint;
use crate::building::view::ClusterView;
use faultline_engine::NodeId;
use faultline_node::describe::disk_content;
use faultline_workload::holding::{Holder, Inspection};
pub use faultline_workload::holding::{Holding, Keeping, Value, Version};
use faultline_workload::operation::KeyId;

/// Everything that a node holds of a row.
pub(super) fn of_node(view: ClusterView, node: NodeId, key: KeyId) -> Vec<Holding> {
    let blueprint = view.blueprint;
    let is_store = blueprint.records.stores(view.part_of(node), key);
    let mut at = Inspection {
        node,
        now: view.now(),
        is_up: view.is_up(node),
        disk: disk_content(view.world.body(node).disk().image()),
        key,
        stored_as: &if is_store { stored_keys(blueprint, key) } else { Vec::new() },
        is_tally: blueprint.service.is_some(),
        holdings: Vec::new(),
    };
    if view.world.process(node).show(&mut at) && at.holdings.is_empty() {
        at.push(Value::default(), Keeping::Absent);
    }
    at.holdings
}

/// The rows that a store has for a key: a counting service has one for each window of time and sub-count of a video.
fn stored_keys(blueprint: &Blueprint, key: KeyId) -> Vec<KeyId> {
    match blueprint.service.as_ref().map(|service| &service.tables) {
        None => vec![key],
        Some(tables) if tables.sizes.has_counts => {
            (tables.count(key, 0, 0)..tables.count(key + 1, 0, 0)).collect()
        }
        Some(_) => Vec::new(),
    }
}
