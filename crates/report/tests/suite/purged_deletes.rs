//! A delete whose tombstone is purged is lost only if the row comes back. The oracle is what clients read.

use crate::stores::{drawn, report};
use faultline_test_runs::{self as runs, merge};
use serde_json::{Value, json};

/// Runs a ring that purges tombstones after 1 s. Returns the causes of losses, and the reads of deleted rows.
fn outcome(more: Value, faults: Value) -> (Vec<Value>, u64) {
    let mut ring = json!({"nodes": 3, "spares": 1, "r": 2, "w": 2, "gc_grace_ms": 1000, "start_ms": 0,
                          "gossip": {"interval_ms": 100}, "commit_log_sync": "every_write"});
    merge(&mut ring, &more);
    let workload = json!({"rate_per_s": 400, "reads": 0.9, "deletes": 0.5, "keys": 200});
    let parts = json!({"u": {"users": {}}, "r": {"ring": ring}});
    let more = json!({"duration_ms": 24000, "workload": workload, "faults": faults});
    let report = report(&runs::run(runs::scenario(&drawn(parts, json!([["u", "r"]]), more))));
    let cluster = &report["clusters"][0];
    let mut causes: Vec<Value> =
        cluster["losses"].as_array().into_iter().flatten().map(|loss| loss["cause"].clone()).collect();
    causes.dedup();
    (causes, cluster["reads_of_deleted_rows"].as_u64().expect("a count"))
}

#[test]
fn a_replica_that_missed_deletes_loses_them_when_it_returns_and_not_if_it_is_replaced() {
    let node = json!({"nodes": {"nodes": ["r-ring-3"]}});
    let groups = json!([{"nodes": ["r-ring-3"]}, {"nodes": ["r-ring-1", "r-ring-2", "r-ring-4"]}]);
    for away in [json!({"crash": node}), json!({"pause": node}), json!({"partition": {"groups": groups}})] {
        let for_good = json!({"at_ms": 5000, "do": away});
        let replace = json!({"at_ms": 12000, "do": {"replace": {"node": "r-ring-3", "by": "r-ring-4"}}});
        assert_eq!(outcome(json!({}), json!([for_good, replace])), (vec![], 0), "{away}");
        assert_eq!(outcome(json!({}), json!([for_good])), (vec![], 0), "{away}");
        let (causes, reads) = outcome(json!({}), json!([{"at_ms": 5000, "for_ms": 7000, "do": away}]));
        assert!(causes == ["resurrected"] && reads > 0, "{away}: {causes:?}, {reads} reads");
    }
}

#[test]
fn rows_that_a_join_left_behind_come_back_with_a_leave_unless_it_is_cancelled() {
    let join = json!({"at_ms": 4000, "do": {"join": {"node": "r-ring-5"}}});
    let mut leave = json!({"at_ms": 14000, "do": {"leave": {"node": "r-ring-5"}}});
    let (causes, reads) = outcome(json!({"nodes": 4}), json!([join, leave]));
    assert!(causes == ["resurrected"] && reads > 0, "{causes:?}, {reads} reads");
    leave["for_ms"] = json!(50);
    assert_eq!(outcome(json!({"nodes": 4}), json!([join, leave])), (vec![], 0));
}

#[test]
fn an_older_tombstone_brings_nothing_back_and_a_hint_that_will_expire_saves_nothing() {
    let away = json!([{"at_ms": 5000, "for_ms": 1500, "do": {"crash": {"nodes": {"nodes": ["r-ring-3"]}}}},
                      {"at_ms": 5400, "do": {"join": {"node": "r-ring-4"}}}]);
    let (causes, reads) = outcome(json!({"hinted_handoff": {"expire": true}, "read_repair": "none"}), away);
    assert!(causes == ["resurrected"] && reads > 0, "{causes:?}, {reads} reads");

    // Rows are only deleted, and short outages leave the replicas with tombstones of different ages.
    let outage = |at_ms: u32| json!({"at_ms": at_ms, "for_ms": 600, "do": {"crash": {"nodes": {"nodes": ["r-ring-3"]}}}});
    let more = json!({"workload": {"rate_per_s": 200, "deletes": 1, "keys": 20}, "faults": [outage(2000), outage(4000)]});
    let ring = json!({"ring": {"r": 2, "w": 2, "gc_grace_ms": 1000, "start_ms": 0, "commit_log_sync": "every_write", "read_repair": "none"}});
    let scenario = drawn(json!({"u": {"users": {}}, "r": ring}), json!([["u", "r"]]), more);
    assert_eq!(report(&runs::run(runs::scenario(&scenario)))["clusters"][0]["lost_acknowledged_writes"], 0);
}
