//! What a cluster has, held against what it had promised: for the ledgers of `measure`, which may look where no node can.

use crate::building::blueprint::Blueprint;
use crate::measuring::rows::left_of;
use crate::run::ClusterRun;
use faultline_check::ledger::{Ledger, Lost};
use faultline_engine::NodeId;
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
    /// Every store that has the last word on some rows, by its part.
    fn stores(&self) -> Vec<Option<Store<'_>>> {
        let Blueprint { records, design, .. } = self.blueprint();
        let store = |part: usize| {
            records.first_shard(part)?;
            match design.parts[part].content {
                Content::Ring(_) => Some(Store::Ring(self.view().ring_members(part))),
                Content::ObjectStore(_) => Some(Store::Objects(self.view().object_store(part)?)),
                _ => Some(Store::Database(self.view().shard_map(part)?, self.view().leaders(part))),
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
    pub(crate) fn row_values(&self) -> impl Fn(KeyId) -> Option<Number> + '_ {
        let (stores, held) = (self.stores(), self.held_behind());
        move |key| match (held(key), stores[self.blueprint().records.of(key)?].as_ref()?) {
            (Some(held), _) => held.number,
            (_, Store::Database(map, leaders)) => self.row_of_shards(map, leaders, key).number,
            (_, Store::Objects(store)) => store.row(key).content.number,
            (_, Store::Ring(members)) => left_of(self.world(), members, key).shown().content.number,
        }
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
