//! Random settings that mimic real SQL systems, for the swarm test.

use faultline_engine::{Purpose, Stream};
use faultline_scenario::fault::{FaultSpec, ScheduledFault};
use faultline_scenario::schema::{ClusterSection, FencingMode, Scenario};
use faultline_test_worlds::seeds::Dice;

/// Randomizes further settings of a swarm scenario's SQL cluster, from a separate random stream. Faults end
/// by `end_ms`.
pub fn draw(seed: u64, end_ms: f64, scenario: &mut Scenario) {
    let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 51));
    let ClusterSection::ShardedSql(sql) = &mut scenario.clusters[0] else { return };
    // Faults may name the proxies that were there before.
    sql.tablets = dice.one_in(3) && sql.shard_proxies <= sql.replicas + 1;
    sql.cache.ignores_writes = dice.one_in(3);
    sql.schema_change.instant = dice.one_in(3);
    sql.schema_change.lock_wait_ms = dice.one_in(2).then_some(200.0);
    sql.failover.rebuild_by_hand = dice.one_in(3);
    if dice.one_in(4) {
        sql.failover.fencing = FencingMode::SemiSync;
    }
    if let Some(buffering) = &mut sql.buffering {
        buffering.planned_only = dice.one_in(2);
    }
    let mut add = |at_ms, for_ms, fault| scenario.faults.push(ScheduledFault { at_ms, for_ms, fault });
    for shard in 1..=sql.shard_count() as u16 {
        for _ in 0..dice.below(3) {
            add(dice.between(0.0, end_ms), None, FaultSpec::Switchover { shard, database: None });
        }
        if dice.one_in(2) {
            add(
                dice.between(0.0, end_ms / 2.0),
                Some(end_ms / 2.0),
                FaultSpec::LongTransaction { shard, database: None },
            );
        }
        if sql.failover.rebuild_by_hand {
            add(end_ms + 20_000.0, None, FaultSpec::Rebuild { shard, database: None });
        }
    }
}
