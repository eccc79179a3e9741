//! What the stores have of a row in the end.

use super::holdings::{self, Keeping};
use crate::losses::left_of;
use crate::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_scenario::design::Content;
use faultline_workload::operation::{KeyId, Number};

impl ClusterRun {
    /// The value of a row at its primary. Of a ring: all copies merged, hints included. None if there is no such row.
    pub fn final_value(&self, key: KeyId) -> Option<Number> {
        let blueprint = self.blueprint();
        let part = blueprint.records.of(key)?;
        let shown = |node: NodeId| {
            let held = holdings::of_node(&self.world, blueprint, node, &[key]).into_iter();
            let shown =
                held.filter(|holding| matches!(holding.keeping, Keeping::Durable | Keeping::InMemory));
            // A counting service has several rows for a video.
            shown.filter_map(|holding| holding.value.number).reduce(Number::saturating_add)
        };
        match blueprint.design.parts[part].content {
            _ if blueprint.service.is_some() => self.nodes_of(Some(part)).filter_map(shown).max(),
            Content::Ring(_) => {
                left_of(&self.world, &self.members_of(Some(part)), key).shown().content.number
            }
            Content::Database(_) => shown(self.primary_of(part, key)?),
            Content::Cache(_) => self.in_memory(&self.nodes_of(Some(part)).collect::<Vec<_>>(), key)?.number,
            _ => shown(self.nodes_of(Some(part)).next()?),
        }
    }

    /// The server that leads a key's shard in the latest epoch, or the one that the map names if none runs.
    fn primary_of(&self, part: usize, key: KeyId) -> Option<NodeId> {
        let map = self.map_of(part)?;
        let shard = &map.shards[map.shard_of(map.sharding.point(&self.blueprint().traffic.keys, key))];
        let epoch = |node: &NodeId| {
            self.world
                .process(*node)
                .as_mysql()
                .filter(|server| server.is_primary())
                .map(|server| server.epoch())
        };
        let leading = shard.nodes.iter().filter(|node| epoch(node).is_some_and(|epoch| epoch >= shard.epoch));
        Some(leading.max_by_key(|node| epoch(node)).copied().unwrap_or(shard.primary))
    }
}
