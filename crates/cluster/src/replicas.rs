//! How far replicas are behind, who leads them, and when they agree again.

use super::blueprint::Blueprint;
use super::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_engine::process::LOCAL_EPOCH_NS;
use faultline_measure::convergence::Convergence;
use faultline_sql::shard_map::ShardEntry;

impl ClusterRun {
    /// Looks whether replicas agree again since a fault was lifted.
    pub(super) fn look_at_replicas(&mut self) {
        let mut convergence = std::mem::take(&mut self.convergence);
        convergence.look(self.world.now(), |goal| self.is_reached(goal));
        self.convergence = convergence;
    }

    /// How long replicas took to agree again once faults were lifted.
    pub fn convergence(&self) -> &Convergence {
        &self.convergence
    }

    /// The largest lag of a replica behind the primary of its shard. None without
    /// replicas, or while no primary is up.
    pub fn replication_lag_ms(&self) -> Option<f64> {
        let Blueprint { maps, database, records, .. } = &*self.watcher.blueprint;
        let counts = |part: &usize| Some(*part) == *database || records.first_shard(*part).is_some();
        let maps = (0..maps.len()).filter(counts).filter_map(|part| maps[part].as_ref());
        let replicas = maps.flat_map(|map| &map.shards).flat_map(|shard| &shard.nodes);
        replicas.filter_map(|node| self.lag_of(*node)).max_by(f64::total_cmp)
    }

    /// How far one replica is behind, in ms: how long ago the primary committed the
    /// first transaction that it has not executed. None for a primary, a node that
    /// is down, and while no primary is up.
    pub fn lag_of(&self, node: NodeId) -> Option<f64> {
        let server = |node: NodeId| {
            let up = !self.world.body(node).is_down();
            self.world.process(node).as_mysql().filter(|_| up)
        };
        let replica = server(node).filter(|replica| !replica.is_primary())?;
        let shard = &replica.settings().first_map.shards[replica.shard()];
        let primaries = shard.nodes.iter().filter_map(|node| server(*node).map(|server| (*node, server)));
        let (primary_node, primary) =
            primaries.filter(|(_, server)| server.is_primary()).max_by_key(|(_, server)| server.epoch())?;
        // Commits are stamped by the primary's wall clock: they are compared with the same.
        let clock = self.world.now().0 as i64
            + LOCAL_EPOCH_NS
            + self.world.body(primary_node).wall_clock_error_ns(self.world.now());
        let next = replica.executed().sequence + 1;
        // Of what the primary's log has dropped, the nearest transaction that is left tells the age.
        let behind = if next < primary.logged_from() {
            replica.logged(next).or(replica.logged(next - 1)).or(primary.logged(primary.logged_from()))
        } else {
            primary.logged(next)
        };
        let lag_ns = behind.map_or(0, |entry| clock.saturating_sub(entry.committed_at as i64).max(0));
        Some(lag_ns as f64 / 1e6)
    }

    /// By shard: the node whose rows count, the primary if it is up.
    pub(super) fn leaders(&self) -> Vec<Option<NodeId>> {
        self.watcher.blueprint.database.map_or_else(Vec::new, |part| self.leaders_of(part))
    }

    /// The same of any database.
    pub(super) fn leaders_of(&self, part: usize) -> Vec<Option<NodeId>> {
        let Some(map) = &self.watcher.blueprint.maps[part] else { return Vec::new() };
        let standing = |node: NodeId| {
            let server = self.world.process(node).as_mysql()?;
            Some((!self.world.body(node).is_down(), server.is_primary(), server.epoch(), server.executed()))
        };
        let leader = |shard: &ShardEntry| {
            let best = shard.nodes.iter().filter_map(|node| Some((standing(*node)?, *node)));
            best.max_by_key(|(standing, _)| *standing).map(|(_, node)| node)
        };
        map.shards.iter().map(leader).collect()
    }
}
