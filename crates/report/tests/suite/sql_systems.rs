//! Tests the behaviours of MySQL, Vitess, ProxySQL and Orchestrator, each on and off.

use super::ring_mechanisms::reports;
use faultline_content::presets;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse::parse;
use faultline_session::Session;
use faultline_sql::mysql::MySql;
use faultline_test_runs as runs;
use faultline_test_runs::story::tells;
use faultline_workload::operation::{Outcome, ServedBy};
use serde_json::{Value, json};
use std::ops::Range;

/// Runs two single-shard clusters without a cache for eight seconds. Only the second gets the settings `on`.
fn pair(common: Value, on: Value, faults: &[Value]) -> Session {
    let mut both = json!({"hash_shards": 1, "cache": {"entries": 0}});
    runs::merge(&mut both, &common);
    let workload = json!({"rate_per_s": 200, "reads": 0.5, "keys": 300});
    runs::pair("sharded_sql", workload, [both, on], json!(faults), 8_000)
}

fn bundled(name: &str, change: impl Fn(&mut Vec<Value>)) -> Session {
    let mut file: Value =
        serde_json::from_str(presets::find(name).expect("it is bundled").json).expect("JSON");
    change(file["faults"].as_array_mut().expect("a list"));
    runs::run(runs::scenario(&file))
}

fn order(at_ms: u32, what: &str) -> Value {
    json!({"at_ms": at_ms, "do": {what: {"shard": 1}}})
}

fn crash(ms: Range<u32>, node: &str) -> Value {
    json!({"at_ms": ms.start, "for_ms": ms.len(), "do": {"crash": {"nodes": {"nodes": [node]}}}})
}

fn cut(ms: Range<u32>, one: &[&str], other: &[&str]) -> Value {
    json!({"at_ms": ms.start, "for_ms": ms.len(), "do": {"partition": {"groups": [{"nodes": one}, {"nodes": other}]}}})
}

/// Returns whether each of two clusters lost an acknowledged write.
fn loses(session: &Session) -> [bool; 2] {
    [0, 1].map(|at| session.clusters()[at].lost_acknowledged_writes() > 0)
}

/// Returns whether any read, and any write, begun in a time range failed, for each of two clusters.
fn fails(session: &Session, ms: Range<u32>) -> [[bool; 2]; 2] {
    [0, 1].map(|at| {
        [false, true].map(|is_write| {
            let mut failed = session.clusters()[at]
                .history()
                .filter(|op| op.completed.is_some() && op.outcome != Outcome::Ok);
            failed.any(|op| op.kind.is_write() == is_write && ms.contains(&(op.invoked.as_ms_f64() as u32)))
        })
    })
}

const NONE: [bool; 2] = [false, false];
const WRITES: [bool; 2] = [false, true];
const BOTH: [bool; 2] = [true, true];

/// Evaluates a predicate on the original primary of each of two clusters.
fn first_server(session: &Session, is: impl Fn(&MySql) -> bool) -> [bool; 2] {
    [0, 1].map(|at| {
        let world = session.clusters()[at].world();
        is(world.node_ids().find_map(|node| world.process(node).as_mysql()).expect("a server"))
    })
}

fn assert_told(session: &Session, keys: &[&str]) {
    let lines: Vec<&String> = session.narration().map(|line| &line.text).collect();
    assert!(
        lines.iter().any(|line| keys.iter().any(|key| tells(line, key))),
        "nothing tells {keys:?}: {lines:#?}"
    );
}

#[test]
fn a_switchover_loses_nothing_and_with_a_buffer_nothing_fails_unlike_in_a_crash() {
    let planned = bundled("planned-switchover", |_| {});
    assert_eq!(first_server(&planned, MySql::is_primary), NONE, "the replica takes over");
    assert_eq!(loses(&planned), NONE, "it waits for the last write");
    assert_eq!(fails(&planned, 0..12_000), [BOTH, NONE], "the buffer holds reads and writes");
    assert_told(&planned, &["said.switchover_begins"]);
    let crashed = bundled("planned-switchover", |faults| faults.push(crash(3_000..12_000, "mysql-1-1")));
    assert_eq!(fails(&crashed, 0..12_000), [BOTH, BOTH], "nothing is buffered");
    assert_told(&crashed, &["said.operation.failed"]);
}

#[test]
fn a_switchover_works_with_every_fencing_and_without_proxies() {
    for fencing in
        [json!("none"), json!("semi_sync"), json!({"lease_ms": 3000}), json!({"shutdown_ms": 3000})]
    {
        let common = json!({"failover": {"fencing": fencing}, "buffering": {"planned_only": true}});
        let session =
            pair(common, json!({"query_proxies": 0, "shard_proxies": 0}), &[order(2_200, "switchover")]);
        assert_eq!(
            first_server(&session, |server| server.is_primary() || server.errant() > 0),
            NONE,
            "{fencing}"
        );
        assert_eq!(fails(&session, 0..8_000)[0], NONE, "{fencing}: buffered");
        assert_eq!(fails(&session, 2_400..8_000)[1], NONE, "{fencing}: callers find the new primary");
    }
}

#[test]
fn reads_of_several_shards_come_through_two_switchovers_at_once() {
    let workload = json!({"rate_per_s": 400, "reads": 0.7, "tops": 0.2, "joins": 0.2, "keys": 100});
    let late =
        json!({"from": {"roles": ["mysql"]}, "to": {"roles": ["mysql"]}, "extra": {"constant_ms": 150}});
    let faults = json!([{"at_ms": 500, "do": {"delay": late}}, order(1_100, "switchover"),
                        {"at_ms": 1_150, "do": {"switchover": {"shard": 2}}}]);
    let sections = [json!({}), json!({"buffering": {"planned_only": true}})];
    let session = runs::pair("sharded_sql", workload, sections, faults, 3_000);
    assert_eq!(fails(&session, 0..3_000), [BOTH, NONE], "both buffers drain");
}

#[test]
fn a_switchover_is_given_up_if_no_replica_catches_up_in_time() {
    let faults = [cut(1_000..3_000, &["mysql-1-1"], &["mysql-1-2"]), order(2_000, "switchover")];
    let session = pair(json!({}), json!({"failover": {"switchover_ms_max": 300}}), &faults);
    assert_eq!(first_server(&session, MySql::is_primary), [false, true], "the old primary stays");
    assert_eq!(fails(&session, 2_400..8_000), [BOTH, NONE], "and serves again");
    assert_eq!(loses(&session), NONE, "either way");
    assert_told(&session, &["said.operation.failed"]);
}

#[test]
fn a_buffer_for_planned_changes_keeps_nothing_in_a_failover() {
    let common =
        json!({"buffering": {}, "failover": {"fencing": {"lease_ms": 4000}}, "proxy_timeout_ms": 500});
    let session =
        pair(common, json!({"buffering": {"planned_only": true}}), &[crash(500..8_000, "mysql-1-1")]);
    let refuses =
        reports(&session).map(|report| report.causes.iter().any(|found| found.cause.contains("no primary")));
    assert_eq!(refuses, [false, true], "writes fail at once");
}

fn semi_sync(replicas: u32, fault: Value) -> Session {
    let common = json!({"replicas": replicas, "replication": {"semi_synchronous": {"timeout_ms": 200}}});
    pair(common, json!({"failover": {"fencing": "semi_sync"}}), &[fault])
}

#[test]
fn without_a_time_out_a_primary_that_is_cut_off_confirms_nothing() {
    let session = semi_sync(2, cut(1_000..5_000, &["mysql-1-1"], &["mysql-1-2", "mysql-1-3", "config-1"]));
    assert_eq!(loses(&session), [true, false], "only the time-out loses writes");
    assert_eq!(fails(&session, 3_500..8_000), [NONE, NONE], "a replica has taken over");
}

#[test]
fn nobody_is_promoted_while_the_old_primary_may_still_have_a_replica() {
    let session = semi_sync(2, cut(1_000..5_000, &["mysql-1-1", "mysql-1-2"], &["mysql-1-3", "config-1"]));
    assert_eq!(loses(&session), [true, false], "the third server lacks confirmed writes");
    assert_eq!(fails(&session, 7_000..8_000)[1], NONE, "it serves after the cut");
    assert_told(&session, &["said.failover_unsafe"]);
}

#[test]
fn without_a_time_out_writes_stand_still_while_the_replica_is_gone() {
    let session = semi_sync(1, crash(1_000..1_100, "mysql-1-2"));
    // With its start, the replica is away for three seconds.
    assert_eq!(fails(&session, 0..4_000), [NONE, WRITES], "the price");
    assert_eq!(fails(&session, 6_000..8_000), [NONE, NONE], "the replica is back");
    assert_told(&session, &["said.stalled"]);
}

#[test]
fn a_diverged_server_stays_out_until_a_person_rebuilds_it() {
    let by_hand = || json!({"failover": {"rebuild_by_hand": true}});
    let split = || cut(1_000..3_000, &["mysql-1-1"], &["mysql-1-2", "config-1"]);
    for (query, shard) in [(1, 1), (1, 0), (0, 0)] {
        let common = json!({"reads": "replica", "query_proxies": query, "shard_proxies": shard});
        let session = pair(common, by_hand(), &[split()]);
        assert_eq!(first_server(&session, MySql::is_diverged), [false, true], "it waits");
        assert_eq!(
            fails(&session, 5_000..8_000),
            [NONE, NONE],
            "reads go elsewhere: proxies {query}, {shard}"
        );
        assert_told(&session, &["said.diverged"]);
    }
    let session = pair(
        json!({"start_ms": 0}),
        by_hand(),
        &[split(), crash(5_000..5_100, "mysql-1-1"), order(7_000, "rebuild")],
    );
    assert_eq!(first_server(&session, |server| server.executed().epoch == 2), BOTH, "it follows again");
    let [off, on] = reports(&session);
    assert!(on.errant_transactions > 0, "they are counted");
    assert_eq!(on.errant_transactions, off.errant_transactions, "counted once");
    assert_eq!(on.effort.manual_steps, off.effort.manual_steps + 2, "the rebuild is work");
}

#[test]
fn an_instant_change_copies_no_row() {
    let change = |instant| json!({"schema_change": {"online": false, "instant": instant, "row_service": {"constant_ms": 30}}});
    let session = pair(change(false), change(true), &[order(2_000, "schema_change")]);
    assert_eq!(first_server(&session, |server| server.schema() > 0), BOTH, "it is made");
    assert_eq!(fails(&session, 0..8_000), [WRITES, NONE], "only the copy stops writes");
}

#[test]
fn queries_pile_up_behind_a_change_that_waits_for_a_long_transaction() {
    let session = bundled("metadata-lock", |_| {});
    assert_eq!(fails(&session, 0..3_990), [NONE, NONE], "the transaction alone is harmless");
    assert_eq!(fails(&session, 0..12_000), [BOTH, NONE], "a short wait is, too");
    assert_eq!(first_server(&session, |server| server.schema() > 0), BOTH, "it is made in the end");
    assert_told(&session, &["said.awaits_lock"]);
    let lifted = bundled("metadata-lock", |faults| faults[0]["for_ms"] = json!(3_000));
    assert_eq!(fails(&lifted, 5_500..12_000), [NONE, NONE], "it ends with the transaction");
}

#[test]
fn copies_of_the_table_wait_for_a_long_transaction_too() {
    let faults = [order(500, "long_transaction"), order(1_000, "schema_change")];
    let session = pair(json!({}), json!({"schema_change": {"online": false}}), &faults);
    assert_eq!(first_server(&session, |server| server.schema() > 0), NONE, "the last step waits");
    assert_eq!(fails(&session, 0..8_000), [BOTH, BOTH], "and reads behind it");
}

#[test]
fn a_tablet_serves_its_own_server_only() {
    let tablets = || json!({"tablets": true});
    let session = pair(json!({"reads": "replica"}), tablets(), &[crash(1_000..8_000, "shard-proxy-1")]);
    assert_eq!(fails(&session, 0..8_000), [BOTH, WRITES], "the replica has a tablet of its own");
    let faults = [order(1_000, "switchover"), crash(2_000..8_000, "shard-proxy-1")];
    assert_eq!(
        fails(&pair(json!({}), tablets(), &faults), 1_500..8_000),
        [BOTH, NONE],
        "queries follow the primary"
    );
    let alone = json!({"version": 1, "name": "a", "title": "A", "duration_ms": 1_000, "workload": {"rate_per_s": 1},
                       "clusters": [{"sharded_sql": {"tablets": true, "query_proxies": 0}}]});
    let refusal = parse(&alone.to_string()).expect_err("nobody chooses").to_string();
    assert!(refusal.contains("needs a query proxy"), "{refusal}");
}

#[test]
fn reads_leave_a_tablet_whose_replica_lags() {
    let fault = cut(2_000..8_000, &["mysql-1-1"], &["mysql-1-2"]);
    let session = pair(json!({"reads": {"within_lag_ms": 300}}), json!({"tablets": true}), &[fault]);
    let from_replica = session.clusters()[1].history().filter(|op| op.served_by == ServedBy::Replica);
    let last = from_replica.map(|op| op.invoked.as_ms_f64()).fold(0.0, f64::max);
    assert!((2_000.0..2_500.0).contains(&last), "the replica was read until {last} ms");
    assert_eq!(fails(&session, 0..8_000), [NONE, NONE], "the primary answers");
}

#[test]
fn a_breaker_closes_although_a_replica_refuses_its_probe() {
    let common = json!({"hash_shards": 1, "cache": {"entries": 0}, "reads": {"within_lag_ms": 300}, "circuit_breaker": {}});
    let faults = json!([cut(0..7_000, &["mysql-1-1"], &["mysql-1-2"]), crash(1_000..2_000, "shard-proxy-1")]);
    let workload = json!({"rate_per_s": 200, "reads": 1, "keys": 300});
    let session = runs::pair("sharded_sql", workload, [common, json!({"tablets": true})], faults, 7_000);
    assert_eq!(fails(&session, 5_500..7_000), [NONE, NONE], "the primary answers the probe");
}

#[test]
fn a_cache_or_a_shared_read_that_ignores_writes_gives_old_rows() {
    let [off, on] = reports(&pair(json!({"cache": {}}), json!({"cache": {"ignores_writes": true}}), &[]));
    assert!(on.stale_reads > 100 + off.stale_reads, "cached: {} and {}", on.stale_reads, off.stale_reads);
    let shared = |ignores| json!({"cache": {"entries": 0, "coalescing": true, "ignores_writes": ignores}});
    let late = json!({"from": {"roles": ["mysql"]}, "extra": {"exponential": {"rate_per_ms": 0.02}}});
    let [off, on] =
        reports(&pair(shared(false), shared(true), &[json!({"at_ms": 0, "do": {"delay": late}})]));
    assert!(on.stale_reads > off.stale_reads, "shared: {} and {}", on.stale_reads, off.stale_reads);
}

#[test]
fn the_defaults_of_each_system_run_on_one_server_and_on_a_cluster() {
    let systems: Vec<Value> =
        serde_json::from_str(include_str!("../../../../static/systems/database.json")).expect("a list");
    for system in systems {
        let mut section = json!({});
        for (path, value) in system["defaults"].as_object().expect("values by path") {
            *path.split('.').fold(&mut section, |within, name| &mut within[name]) = value.clone();
        }
        let parts = json!({"people": {"users": {}}, "db": {"database": section}});
        let session = runs::run(runs::scenario(&json!({
            "version": 1, "name": "a", "title": "A", "duration_ms": 7_000, "workload": {"rate_per_s": 50},
            "clusters": [{"sharded_sql": section}, {"design": {"name": "One", "parts": parts, "wires": [["people", "db"]]}}]
        })));
        assert_eq!(fails(&session, 0..7_000), [NONE, NONE], "{}", system["name"]);
    }
}

#[test]
fn a_copy_that_begins_again_counts_its_errant_transactions_once() {
    let split = || cut(1_000..3_000, &["mysql-1-1"], &["mysql-1-2", "config-1"]);
    let whole = pair(json!({}), json!({}), &[split()]);
    let mut watched = Session::open(whole.scenario().clone(), None, Vec::new(), None).expect("it is valid");
    let copying_at_us = (3_000_000..6_000_000).step_by(100).find(|at_us| {
        watched.run_until(faultline_engine::SimTime(at_us * 1_000));
        first_server(&watched, MySql::is_restoring)[0]
    });
    let mut in_the_middle = crash(0..200, "mysql-1-1");
    in_the_middle["at_ms"] = json!(copying_at_us.expect("it is rebuilt") as f64 / 1e3);
    let counted = |session: &Session| {
        let report = &RunReport::of(session, None, None).clusters[0];
        (report.errant_transactions, session.clusters()[0].recorder().errant_list().count())
    };
    assert!(counted(&whole).0 > 0, "the old primary went on writing");
    assert_eq!(counted(&pair(json!({}), json!({}), &[split(), in_the_middle])), counted(&whole));
}
