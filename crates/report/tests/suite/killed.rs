//! Tests the difference between a killed process and a dead machine, as each kind of caller sees it.

use faultline_cluster::run::ClusterRun;
use faultline_session::Session;
use faultline_test_runs::{merge, run, scenario};
use faultline_workload::operation::Cause;
use serde_json::{Value, json};

const FAULT_MS: f64 = 3_000.0;

/// Runs a design with one two-second fault at the given nodes.
fn ran(parts: &Value, wires: &Value, workload: &Value, fault: &str, nodes: &[&str]) -> Session {
    let mut all = json!({"people": {"users": {}}});
    merge(&mut all, parts);
    let mut traffic = json!({"rate_per_s": 200, "reads": 0.5, "keys": 10_000, "zipf_theta": 0});
    merge(&mut traffic, workload);
    let faults = json!([{"at_ms": FAULT_MS, "for_ms": 2_000, "do": {fault: {"nodes": {"nodes": nodes}}}}]);
    run(scenario(&json!({
        "version": 1, "name": "killed", "title": "Killed", "duration_ms": 14_000, "workload": traffic,
        "clusters": [{"design": {"parts": all, "wires": wires}}], "faults": if nodes.is_empty() { json!([]) } else { faults },
    })))
}

fn only(session: &Session) -> &ClusterRun {
    &session.clusters()[0]
}

fn count(session: &Session, cause: Cause) -> u64 {
    only(session).recorder().causes_so_far()[cause as usize]
}

/// Returns the number of requests since the fault that failed or took longer than 40 ms.
fn hurt(session: &Session) -> usize {
    let ended = only(session)
        .history()
        .filter_map(|one| Some((one.outcome, one.completed?.since(one.invoked), one.invoked)));
    let late = ended.filter(|(.., invoked)| invoked.as_ms_f64() >= FAULT_MS);
    late.filter(|(outcome, took, _)| !outcome.is_ok() || took.as_ms_f64() > 40.0).count()
}

#[test]
fn every_caller_turns_to_another_node_at_once_when_one_refuses_and_waits_when_one_is_silent() {
    let (direct, served) = (json!([["people", "db"]]), json!([["people", "app"], ["app", "db"]]));
    let balanced = json!([["people", "lb"], ["lb", "app"], ["app", "db"]]);
    let cached = json!([["people", "app"], ["app", "db"], ["app", "memory"]]);
    let (app, db) = (json!({"service": {}}), json!({"database": {}}));
    let database = |section: Value| json!({"db": {"database": section}});
    let replicas = |query_proxies: u32, shard_proxies: u32| {
        database(
            json!({"query_proxies": query_proxies, "shard_proxies": shard_proxies, "replicas": 2, "reads": "replica"}),
        )
    };
    for (parts, wires, node) in [
        (
            json!({"lb": {"load_balancer": {"nodes": 2}}, "app": app, "db": db}),
            &balanced,
            "lb-load-balancer-1",
        ),
        (
            json!({"lb": {"load_balancer": {}}, "app": {"service": {"nodes": 2}}, "db": db}),
            &balanced,
            "app-service-1",
        ),
        (json!({"app": {"service": {"nodes": 2}}, "db": db}), &served, "app-service-1"),
        (json!({"app": app, "db": db, "memory": {"cache": {}}}), &cached, "memory-cache-1"),
        (json!({"app": app, "db": {"database": {"query_proxies": 2}}}), &served, "db-query-proxy-1"),
        (json!({"app": app, "db": {"ring": {"r": 1, "w": 1, "read_from": "all"}}}), &served, "db-ring-1"),
        (database(json!({"query_proxies": 1, "shard_proxies": 2})), &direct, "db-shard-proxy-1"),
        (replicas(0, 0), &direct, "db-mysql-1-2"),
        (replicas(1, 0), &direct, "db-mysql-1-2"),
        (replicas(0, 1), &direct, "db-mysql-1-2"),
    ] {
        let [killed, crashed] =
            ["kill", "crash"].map(|fault| hurt(&ran(&parts, wires, &json!({}), fault, &[node])));
        assert!(
            killed <= 3 && crashed >= 30,
            "{node} of {parts}: {killed} suffer from a kill, {crashed} from a crash"
        );
    }
}

#[test]
fn what_a_killed_process_had_is_reset_and_it_refuses_until_it_has_started() {
    let parts = json!({"db": {"database": {"start_ms": 1_500, "disk": {"fsync": {"constant_ms": 20}}}}});
    let session = ran(&parts, &json!([["people", "db"]]), &json!({"reads": 0}), "kill", &["db-mysql-1-1"]);
    assert_eq!(count(&session, Cause::TimedOut), 0);
    assert!((3..40).contains(&count(&session, Cause::ConnectionReset)));
    let refused =
        only(&session).history().filter(|one| one.outcome.cause() == Some(Cause::ConnectionRefused));
    let last_ms = refused.map(|one| one.invoked.as_ms_f64()).fold(0.0, f64::max);
    assert!(
        (6_450.0..6_500.0).contains(&last_ms),
        "2 s away and 1.5 s to start, but refused until {last_ms}"
    );
}

#[test]
fn a_kill_keeps_what_was_not_synced_and_a_crash_loses_it() {
    let parts = json!({"db": {"ring": {"commit_log_sync": {"every_ms": 10_000}}}});
    let all = ["db-ring-1", "db-ring-2", "db-ring-3"];
    let lost = |fault| {
        only(&ran(&parts, &json!([["people", "db"]]), &json!({}), fault, &all)).lost_acknowledged_writes()
    };
    assert_eq!(lost("kill"), 0);
    assert!(lost("crash") > 200);
}

#[test]
fn a_dead_machine_takes_along_what_waits_for_the_wire_and_a_killed_process_does_not() {
    // Small requests come in from afar, and the rows queue on the way to the replica.
    let lost = |fault: &str| {
        let database = json!({"replicas": 1, "config_nodes": 1, "binlog_send_ms": 0, "health_check": {"interval_ms": 1_000}});
        let session = run(scenario(&json!({
            "version": 1, "name": "wire", "title": "Wire", "duration_ms": 9_000, "network": {"bandwidth_mbit_per_s": 1},
            "workload": {"rate_per_s": 150, "reads": 0, "clients": 8, "payload_bytes": 1_000},
            "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": database}}, "wires": [["people", "db"]]}}],
            "faults": [{"at_ms": 2_000, "do": {fault: {"nodes": {"nodes": ["db-mysql-1-1"]}}}}],
        })));
        only(&session).lost_acknowledged_writes()
    };
    assert!(lost("crash") > 20, "{}", lost("crash"));
    assert_eq!(lost("kill"), 0);
}

#[test]
fn one_crash_loses_the_writes_that_the_dump_thread_had_not_sent() {
    let lost = |send_ms: u32| {
        let parts =
            json!({"db": {"database": {"replicas": 1, "config_nodes": 1, "binlog_send_ms": send_ms}}});
        let session =
            ran(&parts, &json!([["people", "db"]]), &json!({"reads": 0}), "crash", &["db-mysql-1-1"]);
        only(&session).lost_acknowledged_writes()
    };
    assert_eq!(lost(0), 0);
    assert!((40..80).contains(&lost(300)), "200 writes a second for 0.3 s, but {}", lost(300));
}

#[test]
fn requests_beyond_the_threads_wait_if_there_is_a_queue() {
    let turned_away = |queue_max: u32| {
        let parts = json!({"app": {"service": {"queue_max": queue_max}}, "db": {"database": {}}});
        let wires = json!([["people", "app"], ["app", "db"]]);
        let session = ran(&parts, &wires, &json!({"timeout_ms": 5_000}), "pause", &["db-mysql-1-1"]);
        only(&session).recorder().counts.errors()
    };
    assert!(turned_away(0) > 150);
    assert_eq!(turned_away(8_092), 0);
}

fn logged(service: &Value, log: &Value, workers: &Value) -> (Value, Value) {
    let parts = json!({"app": {"service": service}, "log": {"event_log": log}, "work": {"workers": workers}, "db": {"database": {}}});
    (parts, json!([["people", "app"], ["app", "db"], ["app", "log"], ["work", "log"], ["work", "db"]]))
}

#[test]
fn workers_with_limited_attempts_skip_events_while_their_store_refuses() {
    let lost = |attempts: u32| {
        let (parts, wires) = logged(
            &json!({}),
            &json!({}),
            &json!({"attempts": attempts, "backoff_ms": 1, "backoff_ms_max": 1}),
        );
        only(&ran(&parts, &wires, &json!({"reads": 0}), "kill", &["db-mysql-1-1"])).lost_acknowledged_writes()
    };
    assert_eq!(lost(0), 0);
    assert!(lost(10) > 800, "the store is away for 5 s, and {} writes are lost", lost(10));
}

#[test]
fn one_thread_does_one_event_at_a_time() {
    let waiting = |one_thread: bool| {
        let (parts, wires) =
            logged(&json!({}), &json!({}), &json!({"one_thread": one_thread, "service": {"constant_ms": 5}}));
        only(&ran(&parts, &wires, &json!({"reads": 0}), "kill", &[])).writes_waiting().unwrap()
    };
    assert!(waiting(false) < 50 && waiting(true) > 500, "{} and {}", waiting(false), waiting(true));
}

#[test]
fn too_few_replicas_in_sync_stop_a_service_that_asks_for_all_and_none_that_asks_for_the_leader() {
    let refused = |acks: &str| {
        let log = json!({"in_sync": {"min_replicas": 3}});
        let (parts, wires) = logged(&json!({"acks": acks, "timeout_ms": 300}), &log, &json!({}));
        let session = ran(&parts, &wires, &json!({"reads": 0}), "kill", &["log-broker-3"]);
        count(&session, Cause::NotEnoughReplicas)
    };
    assert!(refused("all") > 300, "{}", refused("all"));
    assert_eq!(refused("leader"), 0);
}

/// Returns the number of failed requests begun in a time range, behind HAProxy with or without `redispatch`.
fn failed_behind_haproxy(
    redispatch: bool,
    nodes: u32,
    faults: &Value,
    span_ms: std::ops::Range<f64>,
) -> usize {
    let balancer =
        json!({"health_check": {}, "max_fails": 0, "next_if_failed": false, "redispatch": redispatch});
    let session = run(scenario(&json!({
        "version": 1, "name": "haproxy", "title": "HAProxy", "duration_ms": 25_000, "faults": faults,
        "workload": {"rate_per_s": 60, "timeout_ms": 15_000},
        "clusters": [{"design": {
            "parts": {
                "people": {"users": {}}, "lb": {"load_balancer": balancer},
                "app": {"service": {"nodes": nodes, "start_ms": 0}}, "db": {"database": {}},
            },
            "wires": [["people", "lb"], ["lb", "app"], ["app", "db"]],
        }}],
    })));
    let within = only(&session).history().filter(|one| span_ms.contains(&one.invoked.as_ms_f64()));
    within.filter(|one| !one.outcome.is_ok()).count()
}

fn kill(node: &str, at_ms: u32, for_ms: u32) -> Value {
    json!({"at_ms": at_ms, "for_ms": for_ms, "do": {"kill": {"nodes": {"nodes": [node]}}}})
}

#[test]
fn haproxy_that_starts_again_takes_a_dead_backend_out_at_its_first_check() {
    let faults = json!([kill("app-service-1", 3_000, 22_000), kill("lb-load-balancer-1", 12_000, 500)]);
    assert!(
        failed_behind_haproxy(false, 3, &faults, 3_000.0..6_000.0) > 30,
        "at first it takes three checks"
    );
    assert_eq!(failed_behind_haproxy(false, 3, &faults, 12_700.0..21_000.0), 0);
}

#[test]
fn haproxy_redispatches_to_a_backend_that_came_back_while_the_request_waited() {
    // The first backend is taken back at 16 s, before the last retry of these requests.
    let faults = json!([kill("app-service-1", 5_000, 7_500), kill("app-service-2", 13_000, 7_000)]);
    assert_eq!(failed_behind_haproxy(true, 2, &faults, 13_100.0..14_000.0), 0);
}

#[test]
fn a_service_that_starts_again_after_a_failover_finds_the_new_primary() {
    let session = run(scenario(&json!({
        "version": 1, "name": "again", "title": "Again", "duration_ms": 16_000, "workload": {"rate_per_s": 100},
        "faults": [kill("db-mysql-1-1", 2_000, 14_000), kill("app-service-1", 7_000, 100)],
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {"replicas": 1, "config_nodes": 1}}},
            "wires": [["people", "app"], ["app", "db"]],
        }}],
    })));
    let late = only(&session).history().filter(|one| (10_200.0..15_900.0).contains(&one.invoked.as_ms_f64()));
    let (ok, failed): (Vec<_>, Vec<_>) = late.partition(|one| one.outcome.is_ok());
    assert!(ok.len() > 400 && failed.is_empty(), "{} succeed, {} fail", ok.len(), failed.len());
}
