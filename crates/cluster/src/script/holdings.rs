//! What a node holds of a row: each value, and how it is kept. A node that is down holds what its disk has.

use crate::building::view::ClusterView;
use faultline_engine::NodeId;
use faultline_node::describe::disk_content;
use faultline_workload::holding::{Holder, Inspection};
pub use faultline_workload::holding::{Holding, StorageState, Value, Version};
use faultline_workload::operation::KeyId;

/// Returns every value that a node holds for a row.
pub(super) fn of_node(view: ClusterView, node: NodeId, key: KeyId) -> Vec<Holding> {
    let blueprint = view.blueprint;
    let mut at = Inspection {
        node,
        now: view.now(),
        is_up: view.is_up(node),
        disk: disk_content(view.world.body(node).disk().image()),
        key,
        stored_as: &blueprint.stored_keys(view.part_of(node), key),
        is_tally: blueprint.is_summed(key),
        holdings: Vec::new(),
    };
    if view.world.process(node).show(&mut at) && at.holdings.is_empty() {
        at.push(Value::default(), StorageState::Absent);
    }
    at.holdings
}
