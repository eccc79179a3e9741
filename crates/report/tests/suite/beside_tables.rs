//! Mechanisms that work on plain rows work the same in a database with tables.

use faultline_report::run_report::RunReport;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

const TABLES: &str = "CREATE TABLE comments (id BIGINT PRIMARY KEY, body TEXT); -- 100 rows";

fn report(workload: Value, (parts, wires): (Value, Value), faults: Value) -> Value {
    let file = json!({
        "version": 1, "name": "beside-tables", "title": "Beside tables", "duration_ms": 12_000, "workload": workload,
        "clusters": [{"design": {"parts": parts, "wires": wires}}], "faults": faults,
    });
    json!(RunReport::of(&run(scenario(&file)), None, None))["clusters"][0].take()
}

fn site(mut database: Value) -> (Value, Value) {
    database["tables"] = TABLES.into();
    let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": database}});
    (parts, json!([["people", "app"], ["app", "db"]]))
}

fn posts(steps: &[&str]) -> Value {
    json!({"rate_per_s": 20, "keys": 1, "requests": {"post": {"steps": steps}}})
}

#[test]
fn a_request_reads_its_own_write_only_where_the_database_waits_for_it() {
    // In a plain comparison, the parameter would take the key of an initial row.
    let steps = [
        "INSERT INTO comments VALUES (:id, ?)",
        "SELECT body FROM comments WHERE id = :id + 0",
        "REQUIRE ROW",
    ];
    let missed = |mut database: Value| {
        (database["replicas"], database["binlog_send_ms"]) = (json!(1), json!(40));
        let operations = report(posts(&steps), site(database), json!([]))["operations"].take();
        assert_eq!(operations["failed"], operations["rejected"], "no read is refused");
        assert_eq!(operations["unknown"], operations["under_way"]);
        operations["rejected"].as_f64().unwrap() / operations["invoked"].as_f64().unwrap()
    };
    for proxies in [0, 1] {
        assert!(missed(json!({"reads": "replica", "shard_proxies": proxies})) > 0.9);
    }
    for (wait_ms, shards) in [(0, 1), (10, 1), (100, 1), (100, 2)] {
        let reads = json!({"read_your_writes_wait_ms": wait_ms});
        let mut database = json!({"reads": reads, "shard_proxies": 1});
        if shards > 1 {
            (database["hash_shards"], database["query_proxies"]) = (json!(shards), json!(1));
        }
        assert_eq!(missed(database), 0.0, "{wait_ms} ms, {shards} shards");
    }
    let raft = json!({"replication": "raft", "replicas": 2, "query_proxies": 1, "shard_proxies": 1, "reads": {"read_your_writes_wait_ms": 50}});
    let operations = report(posts(&steps), site(raft), json!([]))["operations"].take();
    assert!(operations["rejected"] == 0 && operations["ok"].as_u64() > Some(180), "{operations}");
}

#[test]
fn the_rows_of_a_snapshot_are_not_lost() {
    let lost = |snapshot_every_ms: u32, binlog_every_ms: u32| {
        let backups = json!({"snapshot_every_ms": snapshot_every_ms, "binlog_every_ms": binlog_every_ms});
        let crash = json!({"crash": {"nodes": {"roles": ["mysql"]}, "disk_lost": true}});
        let design = site(json!({"replicas": 1, "config_nodes": 1, "backups": backups}));
        let faults = json!([{"at_ms": 4_800, "for_ms": 500, "do": crash}]);
        report(posts(&["INSERT INTO comments VALUES (?, ?)"]), design, faults)["lost_acknowledged_writes"]
            .as_u64()
            .unwrap()
    };
    // About 100 rows are written before the crash, and about 20 of them since the last backup.
    for lost in [lost(1_000, 30_000), lost(30_000, 1_000)] {
        assert!((1..45).contains(&lost), "{lost}");
    }
}

#[test]
fn workers_add_to_their_sums_in_a_database_with_tables() {
    let workload = json!({"rate_per_s": 60, "keys": 20, "data": {"comments": {}, "views": {}}, "requests": {
        "look": {"steps": ["SELECT body FROM comments WHERE id = ?"]}, "view": {"share": 5, "steps": ["write views"]},
    }});
    let (mut parts, _) = site(json!({}));
    parts["log"] = json!({"event_log": {}});
    parts["workers"] = json!({"workers": {"task": "add_up", "delivery": "at_least_once", "window_ms": 2_000, "flush_ms": 300}});
    let wires = json!([["people", "app"], ["app", "db"], {"from": "app", "to": "log", "data": ["views"]}, ["log", "workers"], ["workers", "db"]]);
    let views = report(workload, (parts, wires), json!([]))["service"]["views"].take();
    assert_eq!(
        (&views["lost"], &views["counted_twice"], &views["waiting"]),
        (&json!(0), &json!(0), &json!(0)),
        "{views}"
    );
}

#[test]
fn rejected_requests_do_not_delay_a_recovery() {
    // Once the few seats are sold, every request is rejected.
    let steps = [
        "SELECT id FROM comments WHERE body = :body",
        "REQUIRE NO ROW",
        "INSERT INTO comments VALUES (?, :body)",
    ];
    let (mut parts, wires) = site(json!({}));
    parts["db"]["database"]["tables"] =
        "CREATE TABLE comments ( -- 0 rows\n id BIGINT PRIMARY KEY,\n body INT -- 40 values\n);".into();
    let file = json!({
        "version": 1, "name": "seats", "title": "Seats", "duration_ms": 12_000, "workload": posts(&steps),
        "clusters": [{"design": {"parts": parts, "wires": wires}}], "checks": {"promises": ["back-within:2s"]},
        "faults": [{"at_ms": 600, "for_ms": 100, "do": {"pause": {"nodes": {"parts": ["db"]}}}}],
    });
    let report = json!(RunReport::of(&run(scenario(&file)), None, None));
    assert!(report["clusters"][0]["operations"]["rejected"].as_u64() > Some(100));
    assert_eq!(report["checks"][0]["verdict"], "kept");
}

#[test]
fn a_read_that_misses_a_write_of_its_own_request_is_stale() {
    let insert = [
        "INSERT INTO comments VALUES (:id, ?)",
        "SELECT body FROM comments WHERE id = :id + 0",
        "REQUIRE ROW",
    ];
    let delete =
        ["DELETE FROM comments WHERE id = :id", "SELECT body FROM comments WHERE id = :id", "REQUIRE NO ROW"];
    for steps in [insert, delete] {
        let run = |reads: &str, steps: &[&str]| {
            let (mut parts, wires) = site(json!({"replicas": 1, "binlog_send_ms": 40, "reads": reads}));
            // With so many rows, no two requests meet at one.
            parts["db"]["database"]["tables"] = TABLES.replace("100 rows", "10000 rows").into();
            report(posts(steps), (parts, wires), json!([]))
        };
        // The application itself counts them: it rejects each such request.
        let required = run("replica", &steps);
        assert!(required["stale_reads"].as_u64() > Some(30), "{steps:?}");
        assert_eq!(required["stale_reads"], required["operations"]["rejected"], "{steps:?}");
        assert!(run("replica", &steps[..2])["stale_reads"].as_u64() > Some(30), "{steps:?}");
        assert_eq!(run("primary", &steps)["stale_reads"], 0, "{steps:?}");
    }
}

#[test]
fn statements_pass_through_another_service_and_a_read_through_cache() {
    let steps = [
        "INSERT INTO comments VALUES (:id, ?)",
        "SELECT body FROM comments WHERE id = :id + 0",
        "REQUIRE ROW",
    ];
    for middle in [json!({"service": {}}), json!({"cache": {}})] {
        let (mut parts, _) = site(json!({}));
        parts["middle"] = middle.clone();
        let wires = json!([["people", "app"], ["app", "middle"], ["middle", "db"]]);
        let run = report(posts(&steps), (parts, wires), json!([]));
        let operations = &run["operations"];
        assert!(operations["ok"].as_u64() > Some(200) && operations["failed"] == 0, "{middle}: {operations}");
        assert!(run["parts"]["db"]["handled"].as_u64() > Some(400), "{middle}: {}", run["parts"]);
    }
}
