//! What the stores have of a row in the end.

use super::holdings::{self, Keeping};
use crate::building::view::ClusterView;
use crate::measuring::rows::{in_memory, left_of};
use faultline_engine::NodeId;
use faultline_scenario::design::Content;
use faultline_workload::operation::{KeyId, Number};

/// The value of a row at its primary. Of a ring: all copies merged, hints included. None if there is no such row.
pub(crate) fn final_value(view: ClusterView<'_>, key: KeyId) -> Option<Number> {
    let blueprint = view.blueprint;
    let part = blueprint.records.of(key)?;
    let shown = |node: NodeId| {
        let held = holdings::of_node(view.world, blueprint, node, &[key]).into_iter();
        let shown = held.filter(|holding| matches!(holding.keeping, Keeping::Durable | Keeping::InMemory));
        // A counting service has several rows for a video.
        shown.filter_map(|holding| holding.value.number).reduce(Number::saturating_add)
    };
    match blueprint.design.parts[part].content {
        _ if blueprint.service.is_some() => view.nodes_of(part).filter_map(shown).max(),
        Content::Ring(_) => left_of(view.world, &view.ring_members(part), key).shown().content.number,
        Content::Database(_) => shown(primary_of(view, part, key)?),
        Content::Cache(_) => in_memory(view, &view.nodes_of(part).collect::<Vec<_>>(), key)?.number,
        _ => shown(view.nodes_of(part).next()?),
    }
}

/// The server that leads a key's shard in the latest epoch, or the one that the map names if none runs.
fn primary_of(view: ClusterView<'_>, part: usize, key: KeyId) -> Option<NodeId> {
    let map = view.shard_map(part)?;
    let shard = &map.shards[map.shard_of(map.sharding.point(&view.blueprint.traffic.keys, key))];
    let epoch = |node: &NodeId| {
        view.world.process(*node).as_mysql().filter(|server| server.is_primary()).map(|server| server.epoch())
    };
    let leading = shard.nodes.iter().filter(|node| epoch(node).is_some_and(|epoch| epoch >= shard.epoch));
    Some(leading.max_by_key(|node| epoch(node)).copied().unwrap_or(shard.primary))
}
