//! Acknowledged writes that neither their store has nor whoever took them for it: a cache that writes behind, or an event log.
//!
//! Both answer before the store has the write. If such a cache crashes, the write is gone; a log drops what is too old, and
//! workers can forget what they were about to do. The store can lose it later, by a promotion or with its disk. [`pace`](super::pace)
//! decides when the audit runs. A write that was on its way to the store when a cache crashed can still turn up there: then it is
//! not lost after all. What is lost of a row stays lost when the row is written again.
//!
//! Left out: the audit samples the rows, so it misses a write that is dropped and replaced between two audits. One audit finds no
//! more writes of a row than the checker of stale reads remembers.

use super::logged::Logged;
use crate::measuring::rows::{in_memory, left_of};
use crate::measuring::watcher::Notable;
use crate::run::ClusterRun;
use faultline_check::violation::{Broken, Violation, Witness};
use faultline_engine::{NodeId, SimTime};
use faultline_measure::effort::Incident;
use faultline_scenario::kind::Kind;
use faultline_workload::operation::{KeyId, Versioned};
use std::cell::LazyCell;
use std::collections::BTreeMap;

/// Acknowledged writes of one row that are gone.
#[derive(Clone, Copy, Default)]
struct Row {
    /// How many there are that nobody can have any more, and when the last of them was acknowledged.
    lost: u64,
    settled: SimTime,
    /// How many further ones nobody has now, and the last of them.
    missing: u64,
    last: Option<Witness>,
}

/// What there is of a row: in a cache or a log, at the uncommitted end of a log, and in the store.
type Copies = [Option<Versioned>; 3];

/// All acknowledged writes that are gone.
#[derive(Clone, Default)]
pub(super) struct Gone {
    rows: BTreeMap<KeyId, Row>,
    /// How many were told.
    told: u64,
}

impl Gone {
    fn count(&self) -> u64 {
        self.rows.values().map(|row| row.lost + row.missing).sum()
    }

    /// Takes in what is left of a row, and the acknowledged writes that come after it.
    fn look(&mut self, key: KeyId, left: &Copies, missed: Vec<Witness>) {
        if missed.is_empty() && !self.rows.contains_key(&key) {
            return;
        }
        let row = self.rows.entry(key).or_default();
        let is_overwritten = |last: &Witness| {
            !missed.contains(last) && left.iter().flatten().all(|copy| copy.value != last.operation.0)
        };
        if let Some(last) = row.last.filter(is_overwritten) {
            (row.lost, row.settled) = (row.lost + row.missing, last.completed);
        }
        let mut missing = missed.iter().filter(|write| write.completed > row.settled);
        (row.missing, row.last) = (missing.clone().count() as u64, missing.next_back().copied());
    }

    /// The write that was acknowledged last of those that are missing, with its row.
    fn latest(&self) -> Option<(KeyId, Witness)> {
        let missing = self.rows.iter().filter_map(|(key, row)| Some((*key, row.last?)));
        missing.max_by_key(|(_, write)| write.completed)
    }
}

impl ClusterRun {
    /// Looks for acknowledged writes that nobody has, and tells if there are more.
    pub(crate) fn audit_behind(&mut self) {
        let before = std::mem::take(&mut self.simulation.losses.behind);
        let mut gone = self.gone_now(before);
        let (now, count) = (self.simulation.world.now(), gone.count());
        self.simulation.losses.found_behind = count;
        if count > gone.told {
            let lost = count - gone.told;
            self.simulation.watcher.incidents.count(Incident::LostWrites);
            self.simulation.watcher.tell(now, Notable::Gone { lost, is_of_ring: false });
            if let Some((key, write)) = gone.latest() {
                let broken = Broken::Gone { writes: lost };
                self.simulation
                    .watcher
                    .tell(now, Notable::Violated(Violation { broken, key, witnesses: vec![write] }));
            }
            gone.told = count;
        }
        self.simulation.losses.behind = gone;
    }

    fn gone_now(&self, mut gone: Gone) -> Gone {
        let (recorder, left) = (self.recorder(), self.left_behind());
        let acknowledged = recorder.acknowledged();
        let under_way = LazyCell::new(|| self.sent_and_unanswered());
        let sent_at = |key: KeyId, copy: &Versioned| {
            recorder
                .behind()?
                .given_up_sent_at(key, copy.value)
                .or_else(|| under_way.get(&copy.value).copied())
        };
        for key in acknowledged.written_keys().filter(|key| recorder.is_behind(*key)) {
            // While no server answers, nobody knows what it has.
            let Some(left) = left(key) else { continue };
            let is_deleted =
                left.iter().flatten().all(|copy| copy.version == 0) && acknowledged.is_deleted(key);
            if !is_deleted {
                // A write that is not acknowledged replaces those before it too.
                let is_replaced = |write: &Witness| {
                    left.iter().flatten().any(|copy| sent_at(key, copy) > Some(write.completed))
                };
                gone.look(
                    key,
                    &left,
                    acknowledged.missed_by(key, left).filter(|write| !is_replaced(write)).collect(),
                );
            }
        }
        gone
    }

    /// When the operations that are under way were sent, by the values that they write.
    fn sent_and_unanswered(&self) -> BTreeMap<u64, SimTime> {
        let clients = self
            .simulation
            .world
            .node_ids()
            .filter_map(|node| self.simulation.world.process(node).as_client());
        clients.flat_map(|client| client.open_operations()).map(|open| (open.id.0, open.invoked)).collect()
    }

    /// What somebody has of a row for its store, which has it not yet: a cache, or an event log.
    pub(super) fn held_behind(&self) -> impl Fn(KeyId) -> Option<Versioned> + '_ {
        self.held_beside(self.logged().waiting)
    }

    /// The same, if it is known what event logs have.
    fn held_beside(&self, logged: BTreeMap<KeyId, Versioned>) -> impl Fn(KeyId) -> Option<Versioned> + '_ {
        let caches = self
            .simulation
            .world
            .node_ids()
            .filter_map(|node| self.simulation.world.process(node).as_cache()?.behind());
        let caches: Vec<_> = caches.collect();
        move |key| {
            let cached = caches.iter().find_map(|cache| cache.get(key)).map(|cell| cell.content);
            cached.or_else(|| logged.get(&key).copied())
        }
    }

    /// What is left of a row, by the versions with which it was taken. None while nobody answers who could know.
    fn left_behind(&self) -> impl Fn(KeyId) -> Option<Copies> + '_ {
        let blueprint = self.blueprint();
        let Logged { waiting, uncommitted, silent } = self.logged();
        let held = self.held_beside(waiting);
        let left: Vec<_> = (0..blueprint.design.parts.len())
            .map(|part| blueprint.records.first_shard(part).map(|_| self.left_in(part)))
            .collect();
        move |key| {
            if silent.iter().any(|(log, partition)| log.partition_of(key.into()) == *partition) {
                return None;
            }
            let store = blueprint.records.of(key).and_then(|part| left[part].as_ref());
            let stored = store.and_then(|row| row(key)).map(|content| self.recorder().in_order(key, content));
            let held = held(key);
            held.or(stored).map(|_| [held, uncommitted.get(&key).copied(), stored])
        }
    }

    /// What a store has of a row.
    fn left_in(&self, store: usize) -> Box<dyn Fn(KeyId) -> Option<Versioned> + '_> {
        if let Some(objects) = self.view().object_store(store) {
            return Box::new(|key| Some(objects.row(key).content));
        }
        if self.blueprint().design.kind_of(store) == Kind::Cache {
            let nodes: Vec<NodeId> = self.view().nodes_of(store).collect();
            return Box::new(move |key| in_memory(self.view(), &nodes, key));
        }
        let members = self.view().ring_members(store);
        if !members.is_empty() {
            return Box::new(move |key| Some(left_of(&self.simulation.world, &members, key).shown().content));
        }
        let answers = |node| {
            let server =
                self.simulation.world.process(node).as_mysql().filter(|_| self.view().could_answer(node));
            server.filter(|server| server.is_primary() && !server.is_recovering() && !server.is_restoring())
        };
        let leaders = self.view().leaders(store).into_iter().map(|leader| leader.and_then(answers));
        let (servers, map): (Vec<_>, _) = (leaders.collect(), self.view().shard_map(store));
        Box::new(move |key| {
            let map = map?;
            let shard = map.shard_of(map.sharding.point(&self.blueprint().traffic.keys, key));
            servers.get(shard).copied().flatten().map(|server| server.row(key).content)
        })
    }
}
