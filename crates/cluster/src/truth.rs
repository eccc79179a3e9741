//! What a cluster has, held against what it had promised: for the ledgers of `measure`, which may look where no node can.

use super::blueprint::Blueprint;
use super::losses::left_of;
use super::run::ClusterRun;
use faultline_check::ledger::{Ledger, Lost};
use faultline_engine::NodeId;
use faultline_measure::convergence::{Goal, Mark, ROWS_MAX};
use faultline_ring::ring_node::RingNode;
use faultline_ring::row::Row;
use faultline_scenario::design::Content;
use faultline_scenario::schema::VersionsMode;
use faultline_service::object_store::ObjectStore;
use faultline_sql::shard_map::ShardMap;
use faultline_workload::operation::{KeyId, Number, Versioned};

/// A store, as far as one has to know it to read its rows from outside.
enum Store<'r> {
    /// Its members.
    Ring(Vec<NodeId>),
    /// The map in force, and by shard the server whose rows count.
    Database(&'r ShardMap, Vec<Option<NodeId>>),
    Objects(&'r ObjectStore),
}

impl ClusterRun {
    /// What every replica has to have once a fault is lifted.
    pub(super) fn goals(&self) -> Vec<Goal> {
        let Blueprint { records, design, .. } = self.blueprint();
        let of_part = |part: usize| match design.parts[part].content {
            Content::Ring(_) => self.goals_of_ring(part),
            _ => self.goals_of_shards(part),
        };
        records.parts().flat_map(of_part).collect()
    }

    /// The newest acknowledged version of some rows, at each replica.
    fn goals_of_ring(&self, part: usize) -> Vec<Goal> {
        let (Some(ring), acknowledged) = (self.ring_at(part), self.recorder().acknowledged()) else {
            return Vec::new();
        };
        let Blueprint { traffic, records, .. } = self.blueprint();
        let keys = &traffic.keys;
        let written: Vec<KeyId> = acknowledged
            .written_keys()
            // What is taken and not written yet, no replica can have.
            .filter(|key| records.of(*key) == Some(part) && !self.recorder().is_behind(*key))
            .collect();
        let nodes: Vec<NodeId> = self.nodes_of(Some(part)).collect();
        let of_key = |key: &KeyId| {
            let mark = acknowledged.newest(*key).map(|content| Mark::Row { key: *key, content });
            let replicas = ring.replicas(keys.token(*key)).iter();
            replicas.filter_map(|place| nodes.get(usize::from(*place))).zip(mark.into_iter().cycle())
        };
        let step = written.len().div_ceil(ROWS_MAX).max(1);
        let goals = written.iter().step_by(step).flat_map(of_key);
        goals.map(|(replica, mark)| Goal { replica: *replica, mark }).collect()
    }

    /// What the primary of each shard has logged, at each of its replicas.
    fn goals_of_shards(&self, part: usize) -> Vec<Goal> {
        let Some(map) = self.map_of(part) else { return Vec::new() };
        let server = |node: NodeId| self.world().process(node).as_mysql();
        let of_shard = |(nodes, leader): (&Vec<NodeId>, Option<NodeId>)| -> Vec<Goal> {
            let Some(executed) = leader.and_then(server).map(|primary| primary.executed()) else {
                return Vec::new();
            };
            let replicas = nodes.iter().filter(|node| Some(**node) != leader);
            replicas.map(|replica| Goal { replica: *replica, mark: Mark::Log(executed) }).collect()
        };
        map.shards.iter().map(|shard| &shard.nodes).zip(self.leaders_of(part)).flat_map(of_shard).collect()
    }

    /// Whether a replica is as far as it has to be. One that a fault keeps down gets new goals when that is lifted.
    pub(super) fn is_reached(&self, goal: &Goal) -> bool {
        let body = self.world().body(goal.replica);
        if body.is_down() {
            return !body.is_starting();
        }
        let process = self.world().process(goal.replica);
        match goal.mark {
            Mark::Row { key, content } => process
                .as_ring()
                .is_none_or(|ring: &RingNode| !content.is_newer_than(&ring.cell(key).content)),
            Mark::Log(position) => process.as_mysql().is_none_or(|server| server.executed() >= position),
        }
    }

    /// Every store that has the last word on some rows, by its part.
    fn stores(&self) -> Vec<Option<Store<'_>>> {
        let Blueprint { records, design, .. } = self.blueprint();
        let store = |part: usize| {
            records.first_shard(part)?;
            match design.parts[part].content {
                Content::Ring(_) => Some(Store::Ring(self.members_of(Some(part)))),
                Content::ObjectStore(_) => Some(Store::Objects(self.objects_of(part)?)),
                _ => Some(Store::Database(self.map_of(part)?, self.leaders_of(part))),
            }
        };
        (0..design.parts.len()).map(store).collect()
    }

    /// What the primaries of a database have of a row, or whoever knows most where there is none.
    fn row_of_shards(&self, map: &ShardMap, leaders: &[Option<NodeId>], key: KeyId) -> Versioned {
        let shard = map.shard_of(map.sharding.point(&self.blueprint().traffic.keys, key));
        let server = leaders.get(shard).copied().flatten();
        let server = server.and_then(|node| self.world().process(node).as_mysql());
        server.map(|server| server.row(key).content).unwrap_or_default()
    }

    /// Reads the value of any row from the store that has the last word on it.
    pub(super) fn row_values(&self) -> impl Fn(KeyId) -> Option<Number> + '_ {
        let (stores, held) = (self.stores(), self.held_behind());
        move |key| match (held(key), stores[self.blueprint().records.of(key)?].as_ref()?) {
            (Some(held), _) => held.number,
            (_, Store::Database(map, leaders)) => self.row_of_shards(map, leaders, key).number,
            (_, Store::Objects(store)) => store.row(key).content.number,
            (_, Store::Ring(members)) => left_of(self.world(), members, key).shown().content.number,
        }
    }

    /// The object store that a part is.
    pub(super) fn objects_of(&self, part: usize) -> Option<&ObjectStore> {
        self.nodes_of(Some(part)).find_map(|node| self.world().process(node).as_object_store())
    }

    /// What is left of a row, of all nodes of its ring together; none if it belongs to no ring.
    pub fn row_left(&self, key: KeyId) -> Option<Row> {
        let members = self.members_of(Some(self.blueprint().ring_of(key)?));
        (!members.is_empty()).then(|| left_of(self.world(), &members, key))
    }

    /// Whether its rows are counters that replicas add to.
    pub fn has_counters(&self) -> bool {
        self.blueprint().design.has_counters()
    }

    /// What became of every acknowledged write; none behind a service, whose views have a ledger of their
    /// own.
    pub fn ledger(&self) -> Option<Ledger> {
        let recorder = self.recorder();
        if recorder.service.is_some() {
            return None;
        }
        let mut lost = Lost { replicas: 0, ..recorder.lost_at_birth };
        // What is found lost later was given up by the last write where writes overwrite each other unseen.
        let audited = self.lost_acknowledged_writes() - recorder.counts.lost_writes;
        match self.blueprint().design.record_ring() {
            Some(ring) if ring.versions == VersionsMode::LastWriteWins && self.blueprint().traffic.counts => {
                lost.last_write_wins += audited;
            }
            _ => lost.replicas += audited,
        }
        let acknowledged = recorder.acknowledged_writes();
        let (mut kept, mut conflicted) = (0, 0);
        let (stores, held) = (self.stores(), self.held_behind());
        for key in recorder.acknowledged().written_keys() {
            let is_acknowledged = |value: u64| recorder.acknowledged().has(key, value);
            if let Some(held) = held(key) {
                kept += u64::from(is_acknowledged(held.value));
                continue;
            }
            let store = self.blueprint().records.of(key).and_then(|part| stores[part].as_ref());
            let members = match store {
                None => continue,
                Some(Store::Database(map, leaders)) => {
                    kept += u64::from(is_acknowledged(self.row_of_shards(map, leaders, key).value));
                    continue;
                }
                Some(Store::Objects(store)) => {
                    kept += u64::from(is_acknowledged(store.row(key).content.value));
                    continue;
                }
                Some(Store::Ring(members)) => members,
            };
            match &left_of(self.world(), members, key) {
                Row::Register(cell) => kept += u64::from(is_acknowledged(cell.content.value)),
                Row::Siblings(siblings) => {
                    let values = siblings.versions().iter().map(|version| version.cell.content.value);
                    let there = values.filter(|value| is_acknowledged(*value)).count() as u64;
                    if siblings.versions().len() > 1 { conflicted += there } else { kept += there }
                }
                // All changes of a counter are kept, but for those that are lost.
                Row::Counter(_) => {
                    return Some(Ledger::new(acknowledged, acknowledged - lost.all(), 0, lost));
                }
            }
        }
        Some(Ledger::new(acknowledged, kept, conflicted, lost))
    }
}
