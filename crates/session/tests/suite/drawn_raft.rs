//! Raft in the swarm test: random Raft shards, and checks of the paper's safety properties for every group of
//! a run.

use faultline_cluster::run::ClusterRun;
use faultline_engine::{Purpose, Stream};
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::schema::{ClusterSection, RaftSection, ReplicationMode, Scenario};
use faultline_sql::config_service::state::Applied;
use faultline_sql::tables::Tables;
use faultline_test_worlds::raft_safety::Safety;
use faultline_test_worlds::seeds::Dice;
use std::collections::BTreeMap;

/// Turns the SQL cluster of a random scenario into Raft shards, and adds Raft-specific faults that end by
/// `end_ms`.
pub fn draw(seed: u64, end_ms: f64, scenario: &mut Scenario) {
    let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 52));
    let ClusterSection::ShardedSql(sql) = &mut scenario.clusters[0] else { return };
    sql.replication = ReplicationMode::Raft;
    sql.replicas = sql.replicas.max(2 + dice.below(3));
    sql.raft = RaftSection {
        lease_reads: dice.one_in(3),
        election_timeout_ms: dice.between(150.0, 1_000.0),
        heartbeat_ms: dice.between(20.0, 50.0),
        pre_vote: dice.one_in(2),
        check_quorum: dice.one_in(2),
        entries_kept: if dice.one_in(2) { 20 } else { 5_000 },
        ..RaftSection::default()
    };
    // These need a configuration service, or name its nodes.
    scenario.faults.retain(|one| {
        let is_directed = matches!(
            one.fault,
            FaultSpec::SchemaChange { .. } | FaultSpec::Restore { .. } | FaultSpec::Rebuild { .. }
        );
        !is_directed && !serde_json::json!(one).to_string().contains("\"config-")
    });
    for _ in 0..2 + dice.below(6) {
        let node =
            format!("mysql-{}-{}", 1 + dice.below(sql.shard_count()), 1 + dice.below(sql.replicas + 1));
        let nodes = Selector { nodes: vec![node.clone()], ..Selector::default() };
        let at_ms = dice.between(0.0, end_ms - 1_000.0);
        let for_ms = Some(dice.between(10.0, end_ms - at_ms));
        let (for_ms, fault) = match dice.below(5) {
            0 => (for_ms, FaultSpec::ClockDrift { nodes, rate: dice.between(0.2, 4.0) }),
            1 => (for_ms, FaultSpec::RemoveVoter { node }),
            2 => (for_ms, FaultSpec::Crash { nodes, disk_lost: false }),
            3 => (for_ms, FaultSpec::OneWayCut { from: Selector::all(), to: nodes }),
            _ => (None, FaultSpec::ElectionTimeout { nodes }),
        };
        scenario.faults.push(ScheduledFault { at_ms, for_ms, fault });
    }
}

/// The Raft groups of a SQL cluster: its shards by their first server, and its configuration service.
pub struct Groups {
    shards: BTreeMap<usize, Safety<Tables>>,
    config: Safety<Applied>,
}

impl Groups {
    pub fn new() -> Groups {
        let config = Safety::<Applied>::new(|state| {
            state.epochs.iter().fold(0, |all, epoch| all * 64 + u64::from(*epoch))
        });
        Groups { shards: BTreeMap::new(), config }
    }

    pub fn look_at(&mut self, run: &ClusterRun) -> Result<(), String> {
        let world = run.world();
        for node in world.node_ids().filter(|node| !world.body(*node).is_down()) {
            let process = world.process(node);
            if let Some(config) = process.as_config() {
                self.config.look_at(config.member().raft())?;
            }
            if let Some((server, raft)) = process.as_mysql().and_then(|server| Some((server, server.raft()?)))
            {
                let new = || Safety::<Tables>::new(|entry| entry.committed_at ^ u64::from(entry.key));
                self.shards.entry(server.servers()[0].index()).or_insert_with(new).look_at(raft)?;
            }
        }
        Ok(())
    }

    /// Returns the number of shard leaders that were elected after each shard's first leader.
    pub fn later_leaders(&self) -> usize {
        self.shards.values().map(|safety| safety.elections() - 1).sum()
    }
}
