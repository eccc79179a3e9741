//! Tests that a replica with a large lag eventually catches up, and that the figures report its lag.

use faultline_cluster::role::Role;
use faultline_cluster::run::ClusterRun;
use faultline_engine::{SimDuration, SimTime};
use faultline_session::Session;
use faultline_sql::binlog::BINLOG_ENTRIES_MAX;
use faultline_test_runs as runs;
use serde_json::{Value, json};

/// Returns a scenario that writes ten large rows a second over a network of `mbit_per_s` Mbit/s.
fn thin(mbit_per_s: u32, database: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "thin", "title": "Thin", "duration_ms": 60_000, "faults": faults,
        "network": {"bandwidth_mbit_per_s": mbit_per_s},
        "workload": {"rate_per_s": 10, "reads": 0, "payload_bytes": 10_000, "keys": 300, "zipf_theta": 0},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": database}}, "wires": [["people", "db"]]}}]
    })
}

pub fn crash(node: &str, at_ms: u64, for_ms: u64) -> Value {
    json!({"at_ms": at_ms, "for_ms": for_ms, "do": {"crash": {"nodes": {"nodes": [node]}}}})
}

fn cut(at_ms: u64, for_ms: u64) -> Value {
    let groups = json!([{"nodes": ["db-mysql-1-1"]}, {"nodes": ["db-mysql-1-2"]}]);
    json!({"at_ms": at_ms, "for_ms": for_ms, "do": {"partition": {"groups": groups}}})
}

fn has_caught_up(run: &ClusterRun) -> bool {
    run.convergence().open() == 0 && run.replication_lag_ms().is_some_and(|ms| ms < 500.0)
}

#[test]
fn a_replica_that_still_starts_does_not_agree_yet() {
    let scenario = thin(2, json!({"replicas": 1}), json!([crash("db-mysql-1-2", 5_000, 10_000)]));
    let session = runs::run(runs::scenario(&scenario));
    let run = &session.clusters()[0];
    // It has missed about a megabyte, which takes four seconds on the wire.
    let took = run.convergence().longest().expect("it agrees in the end");
    assert!(took > SimDuration::from_ms(4_000) && has_caught_up(run), "{took:?}");
}

#[test]
fn a_full_copy_arrives_although_one_page_takes_seconds() {
    let database = json!({"replicas": 1, "query_proxies": 1, "config_nodes": 3});
    let faults = json!([cut(15_000, 1_000), crash("db-mysql-1-1", 15_500, 6_000)]);
    let session = runs::run(runs::scenario(&thin(4, database, faults)));
    let run = &session.clusters()[0];
    assert!(run.lost_acknowledged_writes() > 0, "only a server with errant transactions takes a copy");
    assert!(has_caught_up(run), "{:?}", run.replication_lag_ms());
}

#[test]
fn backups_go_on_although_one_page_takes_seconds() {
    let database = json!({"replicas": 1, "backups": {"snapshot_every_ms": 25_000}});
    let session = runs::run(runs::scenario(&thin(2, database, json!([]))));
    let world = session.clusters()[0].world();
    let kept = world.node_ids().find_map(|node| match world.process(node) {
        Role::BackupStore(store) => Some(store.kept(0)),
        _ => None,
    });
    assert!(matches!(kept, Some((2, Some(end))) if end.sequence > 500), "{kept:?}");
}

#[test]
fn a_restore_ends_although_one_page_takes_seconds() {
    let database = json!({"replicas": 1, "config_nodes": 1, "backups": {"snapshot_every_ms": 20_000}});
    let restore = json!([{"at_ms": 35_000, "do": {"restore": {"shard": 1}}}]);
    let mut session = Session::open(runs::scenario(&thin(2, database, restore)), None, Vec::new(), None)
        .expect("it is valid");
    let mut acknowledged_by = |ms: u64| {
        session.run_until(SimTime::from_ms(ms));
        session.clusters()[0].recorder().acknowledged_writes()
    };
    let [begun, restoring, last] = [36_000, 40_000, 60_000].map(&mut acknowledged_by);
    assert!(begun == restoring && last > restoring + 30, "{begun}, {restoring}, {last}");
}

#[test]
fn a_raft_follower_catches_up_although_its_snapshot_takes_seconds() {
    let database = json!({"replicas": 2, "replication": "raft", "raft": {"entries_kept": 50}});
    let quiet = json!({"at_ms": 25_000, "do": {"load_spike": {"factor": 0}}});
    let session =
        runs::run(runs::scenario(&thin(2, database, json!([crash("db-mysql-1-3", 5_000, 15_000), quiet]))));
    let run = &session.clusters()[0];
    assert!(has_caught_up(run), "{:?}", run.replication_lag_ms());
}

#[test]
fn lag_goes_on_growing_when_the_primary_has_dropped_what_a_replica_lacks() {
    let mut scenario = thin(1_000, json!({"replicas": 1}), json!([cut(1_000, 59_000)]));
    scenario["workload"] = json!({"rate_per_s": 2_000, "reads": 0, "zipf_theta": 0});
    let mut session = Session::open(runs::scenario(&scenario), None, Vec::new(), None).expect("it is valid");
    session.without_checkpoints();
    session.run_until(SimTime::from_ms(41_000));
    let run = &session.clusters()[0];
    assert!(run.recorder().acknowledged_writes() > BINLOG_ENTRIES_MAX as u64 + 10_000);
    let lag = run.replication_lag_ms().expect("both are up");
    assert!((39_900.0..40_100.0).contains(&lag), "{lag}");
}
