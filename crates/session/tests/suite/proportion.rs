//! Work stays in proportion to its cause: a replica is sent what it has missed once, and audits of large designs are spaced.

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

/// A ring without copies, one of whose nodes dies early and keeps its disk, and another late with its disk.
fn ring_of(keys: u32) -> Session {
    let crash = |at_ms: u64, node: &str, disk_lost: bool| json!({"at_ms": at_ms, "for_ms": 500, "do": {"crash": {"nodes": {"nodes": [node]}, "disk_lost": disk_lost}}});
    let scenario = scenario(
        json!({"rate_per_s": 100, "reads": 0, "keys": keys, "zipf_theta": 0}),
        json!({"ring": {"nodes": 3, "n": 1, "r": 1, "w": 1}}),
        json!([crash(100, "db-ring-1", false), crash(15_020, "db-ring-2", true)]),
    );
    Session::open(runs::scenario(&scenario), None, Vec::new(), None).expect("it is valid")
}

#[test]
fn many_rows_are_audited_less_often_and_their_loss_is_found_as_soon() {
    let [few, many] = [5_000, 200_000].map(|keys| {
        let mut session = ring_of(keys);
        session.run_until(SimTime::from_ms(15_000));
        let before = session.clusters()[0].lost_acknowledged_writes();
        session.run_until(SimTime::from_ms(15_000) + session.bucket());
        let run = &session.clusters()[0];
        assert!(
            run.lost_acknowledged_writes() > before + 300,
            "{keys} keys: {}",
            run.lost_acknowledged_writes()
        );
        (run.audits() as usize, run.buckets().len())
    });
    assert!(few.0 + 3 >= few.1, "{few:?}");
    assert!((many.1 / 10..many.1 / 6).contains(&many.0), "{many:?}");
}

#[test]
fn the_last_bucket_of_a_run_is_audited_wherever_it_ends() {
    for end_ms in [2_000, 2_060, 2_130] {
        let mut session = ring_of(200_000);
        session.set_end(SimTime::from_ms(end_ms));
        session.run_until(SimTime(session.end().0 - session.bucket().0));
        let before = session.clusters()[0].audits();
        session.run_until(session.end());
        assert_eq!(session.clusters()[0].audits(), before + 1, "{end_ms}");
    }
}
