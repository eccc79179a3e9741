//! Replication lag, and the goals by which the convergence of replicas is timed after a fault.

use crate::building::blueprint::Blueprint;
use crate::building::view::ClusterView;
use faultline_engine::NodeId;
use faultline_engine::process::LOCAL_EPOCH_NS;
use faultline_measure::convergence::{Goal, Mark, ROWS_MAX};
use faultline_measure::recorder::Recorder;
use faultline_ring::ring_node::RingNode;
use faultline_scenario::design::Content;
use faultline_workload::operation::KeyId;

/// The largest lag of a replica behind the primary of its shard. None without
/// replicas, or while no primary is up.
pub(crate) fn replication_lag_ms(view: ClusterView<'_>) -> Option<f64> {
    let Blueprint { maps, database, records, .. } = view.blueprint;
    let counts = |part: &usize| Some(*part) == *database || records.first_shard(*part).is_some();
    let maps = (0..maps.len()).filter(counts).filter_map(|part| maps[part].as_ref());
    let replicas = maps.flat_map(|map| &map.shards).flat_map(|shard| &shard.nodes);
    replicas.filter_map(|node| lag_of(view, *node)).max_by(f64::total_cmp)
}

/// How far one replica is behind, in ms: how long ago the primary committed the
/// first transaction that it has not executed. None for a primary, a node that
/// is down, and while no primary is up.
pub(crate) fn lag_of(view: ClusterView<'_>, node: NodeId) -> Option<f64> {
    let server = |node: NodeId| {
        let up = !view.world.body(node).is_down();
        view.world.process(node).as_mysql().filter(|_| up)
    };
    let replica = server(node).filter(|replica| !replica.is_primary())?;
    let shard = &replica.settings().first_map.shards[replica.shard()];
    let primaries = shard.nodes.iter().filter_map(|node| server(*node).map(|server| (*node, server)));
    let (primary_node, primary) =
        primaries.filter(|(_, server)| server.is_primary()).max_by_key(|(_, server)| server.epoch())?;
    // Commits are stamped by the primary's wall clock: they are compared with the same.
    let clock = view.world.now().0 as i64
        + LOCAL_EPOCH_NS
        + view.world.body(primary_node).wall_clock_error_ns(view.world.now());
    let next = replica.executed().sequence + 1;
    // If the primary has purged that transaction, the nearest one that is still logged gives the age.
    let behind = if next < primary.logged_from() {
        replica.logged(next).or(replica.logged(next - 1)).or(primary.logged(primary.logged_from()))
    } else {
        primary.logged(next)
    };
    let lag_ns = behind.map_or(0, |entry| clock.saturating_sub(entry.committed_at as i64).max(0));
    Some(lag_ns as f64 / 1e6)
}

/// The state that each replica has to reach after a fault is lifted.
pub(crate) fn goals(view: ClusterView<'_>, recorder: &Recorder) -> Vec<Goal> {
    let Blueprint { records, design, .. } = view.blueprint;
    let of_part = |part: usize| match design.parts[part].content {
        Content::Ring(_) => goals_of_ring(view, recorder, part),
        _ => goals_of_shards(view, part),
    };
    records.parts().flat_map(of_part).collect()
}

/// The newest acknowledged version of some rows, at each replica.
fn goals_of_ring(view: ClusterView<'_>, recorder: &Recorder, part: usize) -> Vec<Goal> {
    let (Some(ring), acknowledged) = (view.token_ring(part), recorder.acknowledged()) else {
        return Vec::new();
    };
    let Blueprint { traffic, records, .. } = view.blueprint;
    let keys = &traffic.keys;
    let written: Vec<KeyId> = acknowledged
        .written_keys()
        // A write that still waits in a cache or a log cannot be at a replica.
        .filter(|key| records.of(*key) == Some(part) && !recorder.is_behind(*key))
        .collect();
    let nodes: Vec<NodeId> = view.nodes_of(part).collect();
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
fn goals_of_shards(view: ClusterView<'_>, part: usize) -> Vec<Goal> {
    let Some(map) = view.shard_map(part) else { return Vec::new() };
    let server = |node: NodeId| view.world.process(node).as_mysql();
    let of_shard = |(nodes, leader): (&Vec<NodeId>, Option<NodeId>)| -> Vec<Goal> {
        let Some(executed) = leader.and_then(server).map(|primary| primary.executed()) else {
            return Vec::new();
        };
        let replicas = nodes.iter().filter(|node| Some(**node) != leader);
        replicas.map(|replica| Goal { replica: *replica, mark: Mark::Log(executed) }).collect()
    };
    map.shards.iter().map(|shard| &shard.nodes).zip(view.leaders(part)).flat_map(of_shard).collect()
}

/// Whether a replica has reached a goal. A replica that a fault keeps down is excused: it gets new goals when that fault is lifted.
pub(crate) fn is_reached(view: ClusterView<'_>, goal: &Goal) -> bool {
    let body = view.world.body(goal.replica);
    if body.is_down() {
        return !body.is_starting();
    }
    let process = view.world.process(goal.replica);
    match goal.mark {
        Mark::Row { key, content } => {
            process.as_ring().is_none_or(|ring: &RingNode| !content.is_newer_than(&ring.cell(key).content))
        }
        Mark::Log(position) => process.as_mysql().is_none_or(|server| server.executed() >= position),
    }
}
