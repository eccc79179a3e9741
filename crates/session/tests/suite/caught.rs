//! Tests that the checkers find violations in clusters that are known to be unsafe within a few seeds, and
//! none in safe clusters under any fault.

use faultline_check::calls::Call;
use faultline_check::linearizability::search::Limits;
use faultline_check::linearizability::{HistoryVerdict, Object, check, verdict};
use faultline_engine::{Purpose, Stream};
use faultline_session::Session;
use faultline_test_runs::{self as runs, merge};
use faultline_test_worlds::seeds::{Dice, seeds_asked_for};
use serde_json::{Value, json};

/// Number of seeds within which a checker must find a violation.
const SEEDS: u64 = 5;

fn run(seed: u64, cluster: &Value, workload: &Value, faults: &Value) -> Session {
    let mut scenario = json!({
        "version": 1, "name": "caught", "title": "Caught", "seed": seed, "duration_ms": 8000,
        "workload": {"clients": 8, "rate_per_s": 300, "reads": 0.6, "keys": 10, "zipf_theta": 0.0, "timeout_ms": 1000},
        "clusters": [cluster], "faults": faults
    });
    merge(&mut scenario["workload"], workload);
    runs::run(runs::scenario(&scenario))
}

fn judged(session: &Session) -> HistoryVerdict {
    let history = session.clusters()[0].history().enumerate();
    let calls: Vec<Call> = history.filter_map(|(place, operation)| operation.call(place)).collect();
    assert!(calls.len() > 300, "{} operations", calls.len());
    verdict(&check(&calls, Object::Register, Limits::DEFAULT).expect("rows are registers"))
}

#[track_caller]
fn is_caught(cluster: Value, workload: Value, faults: Value) {
    let is_violated = |seed| judged(&run(seed, &cluster, &workload, &faults)) == HistoryVerdict::Violated;
    assert!((1..=SEEDS).any(is_violated), "nothing was found in {SEEDS} seeds");
}

/// Returns a ring with three replicas that syncs its commit log before it acknowledges. `more` overrides
/// settings.
fn ring(more: Value) -> Value {
    let mut ring = json!({
        "nodes": 5, "n": 3, "r": 2, "w": 2, "read_repair": "blocking", "commit_log_sync": "every_write", "hinted_handoff": {}
    });
    merge(&mut ring, &more);
    json!({"gossip_ring": ring})
}

/// Returns a fault schedule that isolates one zone for four seconds.
fn cut() -> Value {
    let groups = json!([{"zones": ["a"]}, {"zones": ["b", "c"]}]);
    json!([{"at_ms": 2000, "for_ms": 4000, "do": {"partition": {"groups": groups}}}])
}

fn sql(more: Value) -> Value {
    let mut sql = json!({"hash_shards": 1, "replicas": 2, "shard_proxies": 2, "cache": {"entries": 0}});
    merge(&mut sql, &more);
    json!({"sharded_sql": sql})
}

#[test]
fn quorums_that_do_not_overlap_are_caught() {
    is_caught(ring(json!({"r": 1, "w": 1})), json!({}), cut());
}

#[test]
fn reads_that_repair_nothing_are_caught_although_quorums_overlap() {
    // A write that reached one replica only, for the others were cut off, is seen, and then not, and then again.
    let groups = json!([{"zones": ["a"]}, {"zones": ["b", "c"]}]);
    let cut = |at_ms| json!({"at_ms": at_ms, "for_ms": 700, "do": {"partition": {"groups": groups}}});
    let cuts = json!([cut(1_000), cut(2_500), cut(4_000), cut(5_500)]);
    let ring = ring(json!({"read_repair": "none", "hinted_handoff": null}));
    is_caught(ring, json!({"reads": 0.95}), cuts);
}

#[test]
fn the_last_write_by_skewed_clocks_is_caught() {
    is_caught(ring(json!({"clock_offset": {"uniform_ms": [0.0, 300.0]}})), json!({}), json!([]));
}

#[test]
fn reads_from_replicas_are_caught() {
    let slow = json!({"reads": "replica", "appliers": 1, "apply_service": {"constant_ms": 5.0}});
    is_caught(sql(slow), json!({}), json!([]));
}

#[test]
fn a_cache_that_nobody_invalidates_is_caught() {
    is_caught(sql(json!({"cache": {"entries": 1000, "ttl_ms": 2000}})), json!({}), json!([]));
}

#[test]
fn a_primary_that_nobody_fences_is_caught() {
    is_caught(sql(json!({"query_proxies": 3, "shard_proxies": 3})), json!({}), cut());
}

/// Generates random crashes, pauses, cuts and packet losses that end two seconds before the run does.
fn drawn_faults(seed: u64, nodes: &[&str]) -> Value {
    let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 31));
    let fault = |_| {
        let node = json!({"nodes": {"nodes": [nodes[dice.below(nodes.len() as u32) as usize]]}});
        let what = match dice.below(5) {
            0 => json!({"crash": node}),
            1 => json!({"pause": node}),
            2 => json!({"loss": {"probability": 0.1}}),
            _ => {
                let mut zones = ["a", "b", "c"];
                zones.rotate_left(dice.below(3) as usize);
                json!({"partition": {"groups": [{"zones": [zones[0]]}, {"zones": [zones[1], zones[2]]}]}})
            }
        };
        json!({"at_ms": 500.0 + f64::from(dice.below(4_000)), "for_ms": 100.0 + f64::from(dice.below(1_500)), "do": what})
    };
    (0..4).map(fault).collect()
}

fn stays_right(seed: u64) {
    let paxos = ring(json!({"versions": "compare_and_set", "clock_offset": {"uniform_ms": [0.0, 300.0]}}));
    let faults = drawn_faults(seed, &["ring-1", "ring-2", "ring-3", "ring-4", "ring-5"]);
    let session = run(seed, &paxos, &json!({"rate_per_s": 120, "clients": 6}), &faults);
    assert_eq!(judged(&session), HistoryVerdict::Ok, "strict quorums with compare-and-set, seed {seed}");
    let synchronous = sql(json!({
        "replication": "synchronous", "config_nodes": 3, "failover": {"fencing": {"lease_ms": 500.0}, "block_ms": 1000.0, "leader_lease_ms": 500.0}
    }));
    let faults = drawn_faults(seed, &["mysql-1-1", "mysql-1-2", "mysql-1-3", "config-1"]);
    let session = run(seed, &synchronous, &json!({}), &faults);
    assert_eq!(
        judged(&session),
        HistoryVerdict::Ok,
        "synchronous replication behind one primary, seed {seed}"
    );
}

#[test]
fn what_is_right_passes_whatever_is_broken() {
    (1..=4).for_each(stays_right);
}

/// Checks many seeds: `FAULTLINE_SWARM_RUNS=N cargo test --profile checked -- --ignored right_many`.
#[test]
#[ignore = "cargo xtask test --long seeds"]
fn right_many() {
    let seeds = seeds_asked_for();
    let count = seeds.end - seeds.start;
    seeds.for_each(stays_right);
    println!("{count} seeds passed");
}
