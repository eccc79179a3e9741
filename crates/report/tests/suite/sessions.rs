//! Tests session guarantees and write outcomes, on clusters that do and do not violate them.

use faultline_report::run_report::{ClusterReport, RunReport};
use faultline_test_runs::{self as runs, merge};
use serde_json::{Value, json};

fn report(cluster: Value, workload: Value, faults: Value) -> ClusterReport {
    let mut scenario = json!({
        "version": 1, "name": "truth", "title": "Truth", "duration_ms": 12000, "workload": {
            "clients": 8, "rate_per_s": 500, "reads": 0.5, "keys": 30, "zipf_theta": 0.0
        },
        "clusters": [cluster], "faults": faults
    });
    merge(&mut scenario["workload"], &workload);
    RunReport::of(&runs::run(runs::scenario(&scenario)), None, None).clusters.remove(0)
}

/// Returns a fault that partitions one zone from the others for five seconds.
fn cut() -> Value {
    let groups = json!([{"zones": ["a"]}, {"zones": ["b", "c"]}]);
    json!([{"at_ms": 2000, "for_ms": 5000, "do": {"partition": {"groups": groups}}}])
}

#[test]
fn strict_quorums_keep_every_promise_and_partial_ones_do_not() {
    let ring = |more: Value| {
        let mut ring = json!({"nodes": 5, "n": 3, "commit_log_sync": "every_write"});
        merge(&mut ring, &more);
        json!({"gossip_ring": ring})
    };
    let strict = ring(json!({"r": 2, "w": 2, "read_repair": "blocking"}));
    let promised = report(strict, json!({}), json!([])).sessions;
    assert_eq!((promised.read_your_writes, promised.monotonic_reads, promised.causal), (0, 0, 0));
    // Rows that are seldom written stay apart for long when nothing brings them together.
    let partial = ring(json!({"r": 1, "w": 1, "read_repair": "none", "hinted_handoff": null}));
    let partial = report(partial, json!({"keys": 500}), cut()).sessions;
    assert!(partial.monotonic_reads > 0 && partial.read_your_writes > 0, "{partial:?}");
}

#[test]
fn the_ledger_has_every_acknowledged_write_once_and_names_the_rule() {
    let adds_up = |report: &ClusterReport| {
        let ledger = report.ledger.expect("there is no service");
        let lost = ledger.lost;
        let all = lost.failover + lost.last_write_wins + lost.tombstone + lost.replicas;
        assert_eq!(all, report.lost_acknowledged_writes);
        assert_eq!(ledger.acknowledged, ledger.kept + ledger.overwritten + ledger.conflicted + all);
        assert_eq!(ledger.acknowledged, report.latency_ms.write.count);
        ledger
    };
    let calm = json!([{"at_ms": 8000, "do": {"load_spike": {"factor": 0.0}}}]);
    let sql = report(json!({"sharded_sql": {"hash_shards": 1}}), json!({}), calm.clone());
    assert_eq!((adds_up(&sql).kept, sql.lost_acknowledged_writes), (30, 0), "the last write of each row");
    let skewed =
        json!({"gossip_ring": {"nodes": 3, "r": 2, "w": 2, "clock_offset": {"uniform_ms": [0.0, 400.0]}}});
    let ledger = adds_up(&report(skewed.clone(), json!({}), calm.clone()));
    assert!(ledger.lost.last_write_wins > 0 && ledger.lost.tombstone == 0, "{ledger:?}");
    let ledger = adds_up(&report(skewed, json!({"deletes": 0.5}), calm));
    assert!(ledger.lost.tombstone > 0, "{ledger:?}");
    let unfenced =
        json!({"sharded_sql": {"hash_shards": 1, "replicas": 2, "query_proxies": 3, "shard_proxies": 3}});
    let ledger = adds_up(&report(unfenced, json!({}), cut()));
    assert!(ledger.lost.failover > 0, "{ledger:?}");
}

#[test]
fn replicas_agree_again_sooner_with_hints_than_without() {
    let ring = |hints: Value| {
        json!({"gossip_ring": {
            "nodes": 3, "n": 3, "r": 1, "w": 1, "read_repair": "none", "hinted_handoff": hints, "commit_log_sync": "every_write",
            "start_ms": 0
        }})
    };
    let away = json!([
        {"at_ms": 2000, "for_ms": 3000, "do": {"crash": {"nodes": {"nodes": ["ring-2"]}}}},
        {"at_ms": 4900, "do": {"load_spike": {"factor": 0.0}}},
    ]);
    let with = report(ring(json!({})), json!({}), away.clone());
    assert!(
        with.convergence_ms_max.is_some_and(|ms| ms > 0.0) && with.replicas_behind == 0,
        "{:?}",
        with.convergence_ms_max
    );
    let without = report(ring(Value::Null), json!({}), away);
    assert!(without.replicas_behind > 0, "nothing brings them together");
}
