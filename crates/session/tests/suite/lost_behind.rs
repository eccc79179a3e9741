//! Tests that writes acknowledged by a log or a memory store count as lost exactly when no node holds them.

use super::catching_up::crash;
use faultline_session::Session;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

/// A service that writes to a log of one partition, from which workers write to a database.
fn behind_a_log(log: Value, faults: Value, seed: u64) -> Session {
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}},
        "log": {"event_log": log}, "workers": {"workers": {}}
    });
    let wires =
        json!([["people", "app"], ["app", "db"], ["app", "log"], ["workers", "log"], ["workers", "db"]]);
    run(scenario(&json!({
        "version": 1, "name": "log", "title": "Log", "duration_ms": 30_000, "seed": seed, "faults": faults,
        "workload": {"rate_per_s": 50, "reads": 0.2, "keys": 1_000},
        "clusters": [{"design": {"parts": parts, "wires": wires}}]
    })))
}

/// Returns the final number of lost writes, and whether the story ever reports a loss.
fn losses(session: &Session) -> (u64, bool) {
    let is_told = session.narration().any(|line| line.lost_writes.is_some());
    (session.clusters()[0].lost_acknowledged_writes(), is_told)
}

#[test]
fn what_brokers_still_have_is_not_lost_while_they_have_no_leader() {
    let log = json!({"partitions": 1, "sync": "every_write", "in_sync": {"min_replicas": 2}});
    let groups = json!([{"nodes": ["log-broker-1"]}, {"nodes": ["log-broker-2", "log-broker-3"]}]);
    let cut = json!({"at_ms": 2_358, "for_ms": 500, "do": {"partition": {"groups": groups}}});
    for faults in [
        json!([cut, crash("log-broker-1", 2_858, 15_000), crash("log-broker-2", 4_927, 15_000)]),
        json!([
            crash("log-broker-2", 13_353, 4_000),
            crash("log-broker-3", 15_106, 6_000),
            crash("log-broker-1", 21_106, 500)
        ]),
    ] {
        assert_eq!(losses(&behind_a_log(log.clone(), faults.clone(), 1)), (0, false), "{faults}");
    }
}

#[test]
fn an_unclean_election_loses_what_no_worker_has_read_and_nothing_after_it() {
    let log = json!({"partitions": 1, "brokers": 5, "in_sync": {"unclean_election": true}});
    let with_cut = |others: Value| {
        let groups = json!([{"nodes": ["log-broker-1"]}, {"nodes": others}]);
        let cut = json!({"at_ms": 5_000, "for_ms": 10_000, "do": {"partition": {"groups": groups}}});
        behind_a_log(log.clone(), json!([cut, crash("log-broker-1", 12_000, 10_000)]), 1)
    };
    assert_eq!(losses(&with_cut(json!(["log-broker-2", "log-broker-3"]))), (0, false));
    // The leader takes 40 writes a second, alone for six seconds.
    let (lost, is_told) = losses(&with_cut(json!(["log-broker-2", "log-broker-3", "workers-worker-1"])));
    assert!((200..300).contains(&lost) && is_told, "{lost}");
}

#[test]
fn a_longer_run_finds_the_same_loss() {
    let lost_in = |duration_ms: u64| {
        let parts =
            json!({"people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": {"replica": true}}});
        let restart = json!({"restart": {"nodes": {"nodes": ["memory-cache-1"]}}});
        let scenario = scenario(&json!({
            "version": 1, "name": "memory", "title": "Memory", "duration_ms": duration_ms,
            "workload": {"rate_per_s": 100, "reads": 0.5, "keys": 10, "zipf_theta": 0},
            "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], ["app", "memory"]]}}],
            "faults": [{"at_ms": 10_000, "for_ms": 1, "do": restart}]
        }));
        let mut session = Session::open(scenario, None, Vec::new(), None).expect("it is valid");
        session.run_until(faultline_engine::SimTime::from_ms(20_000));
        session.clusters()[0].lost_acknowledged_writes()
    };
    let short = lost_in(30_000);
    assert!(short > 0);
    assert_eq!([135_000, 300_000, 1_600_000].map(lost_in), [short; 3]);
}
