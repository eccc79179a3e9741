//! The value that a row has in its source of truth.

use super::holdings::{self, StorageState};
use crate::building::view::ClusterView;
use faultline_engine::NodeId;
use faultline_workload::operation::{KeyId, Number};

/// The value of a row at its primary, or merged over all replicas and hints of a ring. `None` if there is no such row.
pub(crate) fn final_value(view: ClusterView<'_>, key: KeyId) -> Option<Number> {
    let store = view.part(view.blueprint.main_store(key)?);
    let shown = |node: NodeId| {
        let held = holdings::of_node(view, node, key).into_iter();
        let shown =
            held.filter(|holding| matches!(holding.keeping, StorageState::Durable | StorageState::InMemory));
        // Sums have a row for each window.
        shown.filter_map(|holding| holding.value.number).reduce(Number::saturating_add)
    };
    if view.blueprint.is_summed(key) {
        return store.nodes.into_iter().filter_map(shown).max();
    }
    match store.primary_of(key) {
        Some(primary) => shown(primary),
        None => store.rows()?(key)?.cell.content.number,
    }
}
