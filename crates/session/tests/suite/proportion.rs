//! Work stays in proportion to its cause: a replica is sent what it has missed once, and losses are counted however many rows there are.

use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_session::Session;
use faultline_test_runs as runs;
use serde_json::{Value, json};

fn scenario(workload: Value, store: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "test", "title": "Test", "duration_ms": 20_000, "workload": workload, "faults": faults,
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": store}, "wires": [["people", "db"]]}}]
    })
}

fn bytes(run: &ClusterRun) -> u64 {
    let traffic = run.world().network().traffic();
    traffic.bytes_same_zone + traffic.bytes_cross_zone
}

#[test]
fn a_replica_that_returns_is_sent_what_it_has_missed_about_once() {
    let run = |faults: Value| {
        let workload = json!({"rate_per_s": 500, "reads": 0, "zipf_theta": 0});
        runs::run(runs::scenario(&scenario(workload, json!({"database": {"replicas": 1}}), faults)))
    };
    let calm = bytes(&run(json!([])).clusters()[0]);
    let (primary, replica) = (json!({"nodes": ["db-mysql-1-1"]}), json!({"nodes": ["db-mysql-1-2"]}));
    for fault in [
        json!({"partition": {"groups": [primary, replica]}}),
        json!({"crash": {"nodes": replica}}),
        json!({"pause": {"nodes": replica}}),
    ] {
        // It misses more than one pull brings. After a cut it connects once more, and gets the first answer twice.
        let session = run(json!([{"at_ms": 1_000, "for_ms": 12_000, "do": fault}]));
        let run = &session.clusters()[0];
        assert!(run.replication_lag_ms().is_some_and(|ms| ms < 100.0), "{fault}: it has not caught up");
        assert!(bytes(run) < calm * 4 / 3, "{fault}: {} bytes, and {calm} without it", bytes(run));
    }
}

#[test]
fn a_replica_catches_up_over_a_wire_on_which_a_batch_takes_seconds() {
    let mut thin = scenario(
        json!({"rate_per_s": 10, "reads": 0, "payload_bytes": 10_000}),
        json!({"database": {"replicas": 1}}),
        json!([]),
    );
    runs::merge(&mut thin, &json!({"duration_ms": 60_000, "network": {"bandwidth_mbit_per_s": 2}}));
    let calm = bytes(&runs::run(runs::scenario(&thin)).clusters()[0]);
    thin["faults"] =
        json!([{"at_ms": 5_000, "for_ms": 10_000, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-2"]}}}}]);
    let session = runs::run(runs::scenario(&thin));
    let run = &session.clusters()[0];
    assert!(run.replication_lag_ms().is_some_and(|ms| ms < 500.0), "{:?}", run.replication_lag_ms());
    assert!(bytes(run) < calm * 4 / 3, "{} bytes, and {calm} without the crash", bytes(run));
}

#[test]
fn writes_to_hot_rows_that_workers_skip_are_counted_however_many_rows_there_are() {
    let [few, many] = [5_000, 500_000].map(|keys| {
        let poison = |at_ms: u64| json!({"at_ms": at_ms, "for_ms": 500, "do": {"poison": {"share": 1}}});
        let workload = json!({"rate_per_s": 200, "reads": 0, "keys": keys, "zipf_theta": 2});
        let mut logged = scenario(workload, json!({"database": {}}), json!([poison(1_000), poison(3_100)]));
        let design = &mut logged["clusters"][0]["design"];
        runs::merge(
            &mut design["parts"],
            &json!({"app": {"service": {}}, "log": {"event_log": {}}, "w": {"workers": {}}}),
        );
        design["wires"] =
            json!([["people", "app"], ["app", "db"], ["app", "log"], ["w", "log"], ["w", "db"]]);
        let mut session =
            Session::open(runs::scenario(&logged), None, Vec::new(), None).expect("it is valid");
        session.run_until(SimTime::from_ms(5_000));
        session.clusters()[0].lost_acknowledged_writes()
    });
    assert!(few > 100 && many.abs_diff(few) <= 5, "{few} and {many}");
}

/// Runs an unreplicated ring in which one node crashes early and keeps its disk, and another crashes late and
/// loses its disk.
fn ring_of(keys: u32) -> Session {
    let crash = |at_ms: u64, node: &str, disk_lost: bool| json!({"at_ms": at_ms, "for_ms": 500, "do": {"crash": {"nodes": {"nodes": [node]}, "disk_lost": disk_lost}}});
    let scenario = scenario(
        json!({"rate_per_s": 100, "reads": 0, "keys": keys, "zipf_theta": 0}),
        json!({"ring": {"nodes": 3, "n": 1, "r": 1, "w": 1, "commit_log_sync": "every_write"}}),
        json!([crash(100, "db-ring-1", false), crash(15_020, "db-ring-2", true)]),
    );
    Session::open(runs::scenario(&scenario), None, Vec::new(), None).expect("it is valid")
}

#[test]
fn a_loss_among_many_rows_is_counted_when_it_happens() {
    for keys in [5_000, 200_000] {
        let mut session = ring_of(keys);
        session.run_until(SimTime::from_ms(15_019));
        assert_eq!(session.clusters()[0].lost_acknowledged_writes(), 0, "{keys} keys");
        session.run_until(SimTime::from_ms(15_021));
        let lost = session.clusters()[0].lost_acknowledged_writes();
        assert!(lost > 300, "{keys} keys: {lost}");
    }
}
