//! What a node holds of a row: each value, and how it is kept. A node that is down holds what its disk has.

use crate::building::view::ClusterView;
use faultline_engine::NodeId;
use faultline_node::describe::disk_content;
use faultline_workload::holding::{Holder, Inspection};
pub use faultline_workload::holding::{Holding, StorageState, Value, Version};
use faultline_workload::operation::KeyId;

/// Returns every value that a node holds for a row.
pub(crate) fn of_node(view: ClusterView, node: NodeId, key: KeyId) -> Vec<Holding> {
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

/// A node's values, sorted so that one can be found in a log's backlog of thousands.
pub(super) struct SortedHoldings<'a>(Vec<&'a Holding>);

impl<'a> SortedHoldings<'a> {
    pub fn of(holdings: &'a [Holding]) -> SortedHoldings<'a> {
        let mut sorted = Vec::from_iter(holdings);
        sorted.sort_by_key(|holding| holding.value.write);
        SortedHoldings(sorted)
    }

    /// Returns the storage states in which the node has the same value of the same row.
    pub fn states_of(&self, wanted: &Holding) -> impl Iterator<Item = StorageState> {
        let first = self.0.partition_point(|holding| holding.value.write < wanted.value.write);
        let of_write = self.0[first..].iter().take_while(|holding| holding.value.write == wanted.value.write);
        let same = of_write.filter(|holding| (holding.key, holding.value) == (wanted.key, wanted.value));
        same.map(|holding| holding.keeping)
    }
}
