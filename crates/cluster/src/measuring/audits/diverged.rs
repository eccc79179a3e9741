//! Whether stores that hold the same data hold the same.
//!
//! A service that is wired to two stores writes to one after the other. If it dies in between, or the second store does
//! not answer, the first has a row that the second has not; and of two writes at once each store may keep another one.
//! Nobody puts that right, and no client sees it before it reads from the other store.

use crate::building::blueprint::Blueprint;
use crate::measuring::rows::{in_memory, left_at};
use crate::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_ring::row::Row;
use faultline_workload::operation::{DERIVED, KeyId};
use std::collections::BTreeSet;

impl ClusterRun {
    /// Rows that a further store has otherwise than the one that answers reads, those aside that are being written now;
    /// none where there is one store only.
    pub fn diverged_rows(&self) -> Option<u64> {
        let Blueprint { design, records, traffic, .. } = self.blueprint();
        if !records.has_copies() {
            return None;
        }
        let clients = self
            .simulation
            .world
            .node_ids()
            .filter_map(|node| self.simulation.world.process(node).as_client());
        let open = clients.flat_map(|client| client.open_operations()).map(|operation| operation.key);
        let open: BTreeSet<KeyId> = open.chain(self.rows_on_their_way()).collect();
        // Also those that no client was told of: it is there that stores come apart.
        let held = self.held_behind();
        let is_settled = |key: &KeyId| !open.contains(key) && held(*key).is_none();
        let keys = (0..traffic.derived.start).filter(is_settled);
        let nodes = |part: usize| -> Vec<NodeId> { self.view().nodes_of(part).collect() };
        let nodes: Vec<Vec<NodeId>> = (0..design.parts.len()).map(nodes).collect();
        let differs = |key: &KeyId| {
            let value = records.of(*key).map(|record| self.value_at(&nodes[record], *key));
            records.copies(*key).iter().any(|copy| Some(self.value_at(&nodes[*copy], *key)) != value)
        };
        Some(keys.filter(differs).count() as u64)
    }

    /// What the nodes of a store have in a row: its primary, or all nodes of a ring together.
    pub(super) fn value_at(&self, nodes: &[NodeId], key: KeyId) -> u64 {
        self.marked_value_at(nodes, key) & !DERIVED
    }

    fn marked_value_at(&self, nodes: &[NodeId], key: KeyId) -> u64 {
        if let Some(row) = in_memory(self.view(), nodes, key) {
            return row.value;
        }
        let mut merged: Option<Row> = None;
        let mut primary = None;
        for node in nodes {
            if let Some(row) = left_at(&self.simulation.world, *node, key) {
                merged.get_or_insert_with(Row::default).merge(&row);
            }
            if let Some(store) = self.simulation.world.process(*node).as_object_store() {
                return store.row(key).content.value;
            }
            let Some(server) = self.simulation.world.process(*node).as_mysql() else { continue };
            let settings = server.settings();
            if settings.first_map.shard_of(settings.point(key)) == server.shard() {
                let standing = (server.is_primary(), server.epoch(), server.executed());
                let value = server.row(key).content.value;
                primary = primary.max(Some((standing, value)));
            }
        }
        merged.map(|row| row.shown().content.value).or(primary.map(|(_, value)| value)).unwrap_or(0)
    }
}
