//! Queries about one database or ring, which is named by its index in the design, and about all of them.

use super::ClusterRun;
use crate::measuring::operations::Operation;
use crate::measuring::stores::StoreFigures;
use crate::measuring::{membership, replication};
use faultline_measure::convergence::Convergence;
use faultline_ring::token_ring::TokenRing;
use faultline_ring::view::View;
use faultline_sql::shard_map::ShardMap;

impl ClusterRun {
    /// The current shard map of a database. `None` for any other part.
    pub fn shard_map(&self, part: usize) -> Option<&ShardMap> {
        self.view().part(part).shard_map()
    }

    /// The newest token ring that any node of a ring knows. `None` for any other part.
    pub fn token_ring(&self, part: usize) -> Option<&TokenRing> {
        self.membership_of(part).map(View::ring)
    }

    /// The newest membership that any node of a ring knows, including a join or leave in progress.
    pub fn membership_of(&self, part: usize) -> Option<&View> {
        self.view().part(part).ring_view()
    }

    /// For each node of a ring, by its index in the ring, the nodes that it gossips with at the start.
    pub fn neighbours_of(&self, part: usize) -> &[Vec<u16>] {
        self.view().neighbours(part)
    }

    /// The number of connected components of a ring's gossip overlay, and the component of each node that is up.
    pub fn overlay_of(&self, part: usize) -> (u16, Vec<Option<u16>>) {
        membership::overlay(self.view(), part)
    }

    /// The sum of the versions of all shard maps and ring memberships, which grows with every change of one.
    /// `None` without a database or a ring.
    pub fn map_version(&self) -> Option<u32> {
        let version = |part: usize| {
            let store = self.view().part(part);
            store.shard_map().map(|map| map.version).or_else(|| Some(store.ring_view()?.number))
        };
        self.blueprint().replicated_stores().into_iter().filter_map(version).reduce(u32::wrapping_add)
    }

    /// Returns every operation so far, such as a join or a shard split, in the order of the requests.
    pub fn operations(&self) -> impl Iterator<Item = &Operation> {
        self.simulation.operations()
    }

    /// How long the replicas of all stores took to converge after faults were lifted.
    pub fn convergence(&self) -> &Convergence {
        &self.simulation.convergence
    }

    /// The largest lag of any replica of any database. `None` without replicas, or while no primary is up.
    pub fn replication_lag_ms(&self) -> Option<f64> {
        let databases = self.blueprint().design.databases();
        databases.filter_map(|(part, _)| replication::replication_lag_ms(self.view(), part)).reduce(f64::max)
    }

    /// Adds the current lag to each database's maximum, and returns the largest.
    pub(super) fn observe_lag(&mut self) -> Option<f64> {
        let (view, watcher) = self.simulation.view_and_watcher();
        let observe = |(part, _): (usize, _)| {
            let lag = replication::replication_lag_ms(view, part)?;
            let max = &mut watcher.stores[part].lag_ms_max;
            *max = Some(max.map_or(lag, |max| max.max(lag)));
            Some(lag)
        };
        view.blueprint.design.databases().filter_map(observe).reduce(f64::max)
    }

    pub(super) fn lag_ms_max(&self) -> Option<f64> {
        self.simulation.watcher.stores.iter().filter_map(|store| store.lag_ms_max).reduce(f64::max)
    }

    /// Returns how often a ring node's failure detector declared a responsive peer dead.
    pub fn false_convictions(&self) -> u64 {
        self.simulation.watcher.stores.iter().map(|store| store.false_convictions).sum()
    }

    /// Returns the number of writes that were sent after a promotion and confirmed by a deposed primary, in
    /// any store. Acknowledgements that were merely slow are not counted.
    pub fn writes_of_deposed(&self) -> u64 {
        (0..self.blueprint().design.parts.len()).map(|part| self.writes_of_deposed_in(part)).sum()
    }

    fn writes_of_deposed_in(&self, part: usize) -> u64 {
        let indirect = self.write_ledger().map_or(0, |ledger| ledger.indirect_writes_of_deposed(part));
        self.simulation.watcher.stores[part].writes_of_deposed + indirect
    }

    /// Returns the figures of one store.
    pub fn store_figures(&self, part: usize) -> StoreFigures {
        let store = &self.simulation.watcher.stores[part];
        let is_alone = self.blueprint().replicated_stores() == [part];
        let convergence = if is_alone { self.convergence() } else { &store.convergence };
        let losses = self.losses().iter().filter(|loss| self.part_of(loss.node) == part);
        StoreFigures {
            stale_reads: store.stale_reads,
            lost_writes: losses.map(|loss| loss.writes).sum(),
            writes_of_deposed: self.writes_of_deposed_in(part),
            errant_transactions: store.errant_transactions,
            restores: store.restores,
            false_convictions: store.false_convictions,
            lag_ms_max: store.lag_ms_max,
            convergence_ms_max: convergence.longest().map(|longest| longest.as_ms_f64()),
            replicas_behind: convergence.open() as u64,
        }
    }
}
