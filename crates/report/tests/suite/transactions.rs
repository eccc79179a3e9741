//! Transactions under traffic: what each level allows, what survives faults, sagas, and idempotency keys.

use super::raft::{report, report_of};
use faultline_content::presets;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse;
use faultline_test_runs::{merge, run, scenario};
use faultline_words::root_cause_words;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

const TRANSFER: &str = "begin, read accounts[a] for update, require accounts[a] >= 10, subtract 10 from accounts[a], add 10 to accounts[b], commit";
const SAGA: &str =
    "saga, subtract 10 from accounts[a], compensate add 10 to accounts[a], add 10 to accounts[b]";

/// The saga that the scenario `book-and-pay` suggests.
const BOOKING: &str = "saga, subtract 10 from wallets, compensate add 10 to wallets, add 10 to bookings";

/// Builds a four-second scenario with users, a service and a store, running the given requests.
fn served(store: Value, data: Value, requests: &[&str]) -> Value {
    let request = |(number, steps): (usize, &&str)| {
        (format!("r{number}"), json!({"steps": Vec::from_iter(steps.split(", "))}))
    };
    let requests: serde_json::Map<_, _> = requests.iter().enumerate().map(request).collect();
    json!({
        "version": 1, "name": "served", "title": "Served", "duration_ms": 4_000,
        "workload": {"rate_per_s": 200, "keys": 100, "zipf_theta": 0, "data": data, "requests": requests},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "app": {"service": {"start_ms": 300}}, "db": store},
            "wires": [["people", "app"], ["app", "db"]]}}],
    })
}

fn bank(store: Value, steps: &str) -> Value {
    served(store, json!({"accounts": {"initial": 100, "keeps_total": true}}), &[steps, "read accounts"])
}

fn service(tree: &mut Value) -> &mut Value {
    &mut tree["clusters"][0]["design"]["parts"]["app"]["service"]
}

fn count(report: &Value, path: &str) -> i64 {
    report["transactions"]
        .pointer(&format!("/{path}"))
        .and_then(Value::as_i64)
        .unwrap_or_else(|| panic!("no {path} in {report}"))
}

/// Runs requests that can exhibit every anomaly, and returns the kinds of anomaly that occur.
fn anomalies(engine: &str, isolation: &str, faults: Value) -> Vec<&'static str> {
    let requests = [
        "begin, read stock, write stock = stock + 1, commit",
        "begin, read stock, read doctors, read stock, commit",
        "begin, add 1 to stock, read doctors, require stock < 0, commit",
        "begin, add 1 to pairs, add 1 to pairs[partner], commit",
        "begin, read pairs, read doctors, read pairs[partner], commit",
        "begin, read doctors, read doctors[partner], write doctors = 1, commit",
    ];
    let database = json!({"database": {"engine": engine, "isolation": isolation, "start_ms": 300}});
    let mut tree = served(
        database,
        json!({"stock": {"initial": 1}, "pairs": {"initial": 1}, "doctors": {"initial": 1}}),
        &requests,
    );
    merge(&mut tree["workload"], &json!({"rate_per_s": 400, "contention": 0.6}));
    tree["faults"] = faults;
    let report = report(&tree);
    assert!(count(&report, "committed") > 300, "{engine} {isolation}: {}", report["transactions"]);
    let kinds = ["dirty_read", "non_repeatable_read", "read_skew", "lost_update", "write_skew", "all"];
    kinds.into_iter().filter(|kind| count(&report, &format!("anomalies/{kind}")) > 0).collect()
}

#[test]
fn each_level_shows_the_anomalies_of_the_real_engine_and_no_others() {
    let weak = ["non_repeatable_read", "read_skew", "lost_update", "write_skew", "all"];
    let levels: [(&str, &str, &[&str]); 7] = [
        ("mysql", "read_uncommitted", &[&["dirty_read"], &weak[..]].concat()),
        ("mysql", "read_committed", &weak),
        ("mysql", "repeatable_read", &["lost_update", "write_skew", "all"]),
        ("mysql", "serializable", &[]),
        ("postgresql", "read_uncommitted", &weak),
        ("postgresql", "repeatable_read", &["write_skew", "all"]),
        ("postgresql", "serializable", &[]),
    ];
    let faults = json!([
        {"at_ms": 1_000, "for_ms": 100, "do": {"crash": {"nodes": {"parts": ["db"]}}}},
        {"at_ms": 3_000, "for_ms": 100, "do": {"pause": {"nodes": {"parts": ["app"]}}}},
    ]);
    for (engine, isolation, expected) in levels {
        assert_eq!(anomalies(engine, isolation, faults.clone()), expected, "{engine} {isolation}");
    }
}

#[test]
fn a_locking_read_trades_lost_updates_for_waits() {
    let take = |read: &str| {
        let steps = format!("begin, {read}, write stock = stock - 1, commit");
        let mut tree = served(json!({"database": {}}), json!({"stock": {"initial": 10_000}}), &[&steps]);
        tree["workload"]["contention"] = json!(0.4);
        report(&tree)
    };
    let (plain, locking) = (take("read stock"), take("read stock for update"));
    assert!(count(&plain, "anomalies/lost_update") > 10);
    assert_eq!(count(&locking, "anomalies/all"), 0);
    assert!(count(&locking, "lock_waits") > 10);
}

#[test]
fn retries_hide_serialization_failures_from_users() {
    let failed = |retries: u32| {
        let database = json!({"database": {"engine": "postgresql", "isolation": "repeatable_read"}});
        let mut tree = served(
            database,
            json!({"stock": {"initial": 0}}),
            &["begin, read stock, write stock = stock + 1, commit"],
        );
        tree["workload"]["contention"] = json!(0.2);
        service(&mut tree)["transaction_retries"] = json!(retries);
        let report = report(&tree);
        assert!(count(&report, "serialization_failures") > 10);
        report["operations"]["failed"].as_u64().expect("a count")
    };
    assert!(failed(0) > 10 && failed(10) == 0);
}

#[test]
fn old_versions_are_purged() {
    let session = run(scenario(&bank(
        json!({"database": {}}),
        "begin, read accounts[a], add 1 to accounts[b], commit",
    )));
    let world = session.clusters()[0].world();
    let manager =
        world.node_ids().find_map(|node| world.process(node).as_mysql()?.manager()).expect("a primary");
    assert!(count(&report_of(&session), "committed") > 300 && manager.old_versions() < 20);
}

#[test]
fn two_phase_commit_takes_longer_than_best_effort() {
    let median = |across_shards: &str| {
        let database =
            json!({"hash_shards": 4, "query_proxies": 1, "transactions": {"across_shards": across_shards}});
        report(&bank(json!({"database": database}), TRANSFER))["latency_ms"]["write"]["p50"]
            .as_f64()
            .expect("a time")
    };
    assert!(median("two_phase") > median("best_effort") + 1.0);
}

#[test]
fn a_transaction_is_whole_or_absent_after_a_restore_and_after_a_failover_that_loses_writes() {
    let crash = json!({"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}, "disk_lost": true}});
    for fault in [json!({"restore": {"shard": 1, "back_ms": 700}}), crash] {
        let database = json!({
            "replicas": 1, "config_nodes": 1, "appliers": 4, "start_ms": 300, "backups": {"snapshot_every_ms": 1_000, "binlog_every_ms": 200},
        });
        let mut tree = bank(json!({"database": database}), TRANSFER);
        let cut =
            json!({"one_way_cut": {"from": {"nodes": ["db-mysql-1-1"]}, "to": {"nodes": ["db-mysql-1-2"]}}});
        let faults = json!([{"at_ms": 2_700, "for_ms": 400, "do": cut}, {"at_ms": 3_000, "for_ms": 4_000, "do": fault}]);
        merge(&mut tree, &json!({"duration_ms": 12_000, "faults": faults}));
        let report = report(&tree);
        assert!(report["lost_acknowledged_writes"].as_u64() > Some(0), "{fault} lost nothing");
        assert_eq!(count(&report, "total_change"), 0, "{fault}");
    }
}

#[test]
fn a_replica_follows_a_restarted_primary_whose_rows_were_loaded_at_the_start() {
    let mut tree =
        bank(json!({"database": {"replicas": 1, "replication": "synchronous", "start_ms": 300}}), TRANSFER);
    tree["faults"] =
        json!([{"at_ms": 500, "for_ms": 100, "do": {"kill": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}]);
    let report = report(&tree);
    assert!(report["operations"]["ok"].as_u64() > Some(600), "{}", report["operations"]);
}

#[test]
fn a_saga_goes_on_after_its_service_was_killed_and_plain_steps_do_not() {
    let change = |steps: &str| {
        let mut tree = bank(json!({"database": {}}), steps);
        let kill = |at_ms: u32| json!({"at_ms": at_ms, "for_ms": 100, "do": {"kill": {"nodes": {"parts": ["app"]}}}});
        tree["faults"] = [500, 1_500, 2_500].map(kill).into();
        tree["workload"]["rate_per_s"] = json!(800);
        count(&report(&tree), "total_change")
    };
    assert!(change("subtract 10 from accounts[a], add 10 to accounts[b]") < 0);
    assert_eq!(change(SAGA), 0);
}

#[test]
fn a_dead_service_leaves_its_sagas_half_done_and_its_locks_held_and_both_are_told() {
    let after_crash = |steps: &str| {
        let mut tree = bank(json!({"database": {}}), steps);
        service(&mut tree)["nodes"] = json!(2);
        merge(&mut tree["workload"], &json!({"rate_per_s": 2_000, "keys": 300}));
        tree["faults"] = json!([{"at_ms": 500, "do": {"crash": {"nodes": {"nodes": ["app-service-1"]}}}}]);
        run(scenario(&tree))
    };
    assert!(count(&report_of(&after_crash(SAGA)), "sagas_stranded") > 0);
    let session = after_crash(TRANSFER);
    let run = &session.clusters()[0];
    let said = root_cause_words::describe(run, &run.most_blamed().expect("requests fail").cause);
    assert!(said.contains("still held its locks"), "{said}");
}

#[test]
fn a_deadlock_across_shards_is_named_and_locks_in_the_order_of_the_keys_prevent_it() {
    let contended = |steps: &str| {
        let mut tree = bank(json!({"database": {"hash_shards": 8, "query_proxies": 1}}), steps);
        tree["workload"]["contention"] = json!(0.4);
        run(scenario(&tree))
    };
    let session = contended(TRANSFER);
    let run = &session.clusters()[0];
    let advice =
        faultline_words::advice::against_failures(run, &run.most_blamed().expect("requests fail").cause);
    assert!(advice.contains("in one order"), "{advice}");
    let in_order =
        report_of(&contended(&TRANSFER.replace("accounts[a] for", "accounts[a] and accounts[b] for")));
    assert_eq!(in_order["operations"]["failed"], in_order["operations"]["rejected"]);
    assert!(
        count(&in_order, "lock_waits") > 10
            && count(&in_order, "committed") > 300
            && count(&in_order, "total_change") == 0
    );
}

#[test]
fn a_saga_learns_of_its_last_commit_although_that_row_has_moved_to_another_shard() {
    for shard_proxies in [0, 1] {
        let database = json!({"hash_shards": 1, "spare_shards": 1, "query_proxies": 1, "shard_proxies": shard_proxies, "config_nodes": 1});
        let mut tree = bank(json!({"database": database}), SAGA);
        let faults = json!([
            {"at_ms": 500, "for_ms": 4_000, "do": {"crash": {"nodes": {"parts": ["app"]}}}},
            {"at_ms": 600, "do": {"split": {"shard": 1, "at": "2"}}},
        ]);
        merge(&mut tree, &json!({"duration_ms": 6_000, "faults": faults}));
        merge(&mut tree["workload"], &json!({"rate_per_s": 1_500, "keys": 2_000}));
        assert_eq!(count(&report(&tree), "total_change"), 0);
    }
}

#[test]
fn a_promise_about_the_total_needs_rows_to_add_up() {
    let mut tree = served(json!({"database": {}}), json!({"accounts": {"initial": 100}}), &[TRANSFER]);
    tree["checks"] = json!({"promises": ["total-unchanged"]});
    assert!(parse(&tree.to_string()).expect_err("it is refused").to_string().contains("set `keeps_total`"));
}

#[test]
fn a_compensation_that_is_rejected_is_counted_and_leaves_the_total_wrong() {
    let steps = "saga, subtract 10 from accounts, compensate insert accounts = 100, read accounts[b], require accounts[b] > 1000";
    let report = report(&bank(json!({"database": {}}), steps));
    assert!(count(&report, "compensations_failed") > 100 && count(&report, "total_change") < -1_000);
}

#[test]
fn an_idempotency_key_keeps_a_retry_from_paying_twice() {
    let repeated = |steps: &str| {
        let mut tree = served(
            json!({"database": {}}),
            json!({"wallets": {"initial": 1_000}, "payments": {"share": 99}}),
            &[steps],
        );
        merge(
            service(&mut tree),
            &json!({"timeout_ms": 100, "pool_size": 100, "retries": {"unknown_writes": true, "budget": null}}),
        );
        tree["workload"]["keys"] = json!(20_000);
        let cut = json!({"one_way_cut": {"from": {"parts": ["db"]}, "to": {"parts": ["app"]}}});
        tree["faults"] = (1..14).map(|turn| json!({"at_ms": turn * 250, "for_ms": 20, "do": cut})).collect();
        count(&report(&tree), "repeated_effects")
    };
    assert!(repeated("begin, subtract 10 from wallets, commit") > 0);
    assert_eq!(repeated("begin, insert payments[new], subtract 10 from wallets, commit"), 0);
}

#[test]
fn a_ring_loses_updates_in_batches_and_none_with_compare_and_set() {
    let lost = |versions: &str, steps: &str| {
        let mut tree = served(
            json!({"ring": {"r": 2, "w": 2, "versions": versions}}),
            json!({"stock": {"initial": 0}}),
            &[steps],
        );
        tree["workload"]["contention"] = json!(0.2);
        let report = report(&tree);
        assert!(report["operations"]["ok"].as_u64() > Some(400), "{}", report["operations"]);
        count(&report, "anomalies/lost_update")
    };
    assert!(lost("last_write_wins", "begin, read stock, write stock = stock + 1, commit") > 0);
    assert_eq!(lost("compare_and_set", "read stock, write_if_unchanged stock = stock + 1"), 0);
}

#[test]
fn steps_that_make_no_sense_are_refused_with_what_would_be_right() {
    let one = json!({"database": {}});
    for (store, steps, said) in [
        (&one, "read accounts for ever", "write it like \"read seats for update\""),
        (&one, "read accounts for update", "put it between \"begin\" and \"commit\""),
        (&one, "begin, add 1 to accounts", "add the step \"commit\""),
        (&one, "write accounts = accounts[b] + 1", "must be \"read accounts[b]\""),
        (&one, "add 1 to accounts, compensate delete accounts", "make \"saga\" the first step"),
        (&one, "add 99999999999 to accounts", "not understood"),
        (&json!({"database": {"hash_shards": 2}}), TRANSFER, "set `query_proxies` to 1 or more"),
        (&json!({"ring": {"versions": "compare_and_set"}}), TRANSFER, "logged batch"),
    ] {
        let error = parse(&bank(store.clone(), steps).to_string()).expect_err(steps).to_string();
        assert!(error.contains(said), "{steps}: {error}");
    }
}

#[test]
fn conflicts_of_single_statements_are_counted() {
    let database = json!({"database": {"engine": "postgresql", "isolation": "repeatable_read"}});
    let mut tree = served(database, json!({"stock": {"initial": 1}}), &["write stock = 1"]);
    tree["workload"]["contention"] = json!(1);
    service(&mut tree)["transaction_retries"] = json!(0);
    let report = report(&tree);
    assert!(count(&report, "serialization_failures") > 10);
    assert_eq!(report["operations"]["failed"], count(&report, "serialization_failures"));
}

#[test]
fn textbook_two_phase_commit_keeps_the_total_when_the_coordinator_or_a_shard_dies() {
    let transactions = json!({"across_shards": "textbook_two_phase", "resolve_after_ms": 200});
    let database =
        json!({"hash_shards": 2, "query_proxies": 1, "start_ms": 200, "transactions": transactions});
    for (fault, node) in
        [("kill", "db-query-proxy-1"), ("crash", "db-query-proxy-1"), ("crash", "db-mysql-1-1")]
    {
        let mut tree = bank(json!({"database": database}), TRANSFER);
        merge(&mut tree["workload"], &json!({"rate_per_s": 2_000, "keys": 5_000}));
        tree["duration_ms"] = json!(6_000);
        tree["faults"] =
            json!([{"at_ms": 300, "for_ms": 1_500, "do": {fault: {"nodes": {"nodes": [node]}}}}]);
        let report = report(&tree);
        assert!(count(&report, "in_doubt") > 0 && count(&report, "committed") > 2_000, "{fault} {node}");
        assert_eq!(
            (count(&report, "total_change"), &report["lost_acknowledged_writes"]),
            (0, &json!(0)),
            "{fault} {node}"
        );
    }
}

#[test]
fn a_shard_is_counted_as_in_doubt_long_before_it_asks() {
    let transactions = json!({"across_shards": "two_phase", "resolve_after_ms": 30_000});
    let mut tree = bank(
        json!({"database": {"hash_shards": 2, "query_proxies": 1, "transactions": transactions}}),
        TRANSFER,
    );
    merge(&mut tree["workload"], &json!({"rate_per_s": 2_000, "keys": 5_000}));
    tree["faults"] = json!([{"at_ms": 300, "do": {"kill": {"nodes": {"roles": ["query-proxy"]}}}}]);
    let report = report(&tree);
    assert!(
        count(&report, "in_doubt") > 0 && report["transactions"]["in_doubt_ms_max"].as_f64() > Some(3_600.0)
    );
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_about_transactions_does_what_its_texts_say() {
    let reports = |name: &str, steps: Option<&str>| {
        let mut tree: Value =
            serde_json::from_str(presets::find(name).expect(name).json).expect("it is JSON");
        if let Some(steps) = steps {
            tree["workload"]["requests"] = json!({"book": {"steps": Vec::from_iter(steps.split(", "))}});
        }
        json!(RunReport::of(&run(scenario(&tree)), None, None).clusters).as_array().expect("a list").clone()
    };
    let are_there =
        |reports: &[Value], path: &str| Vec::from_iter(reports.iter().map(|report| count(report, path) != 0));
    let bank = reports("bank-transfer", None);
    assert_eq!(are_there(&bank, "total_change"), [true, false, true]);
    let median = |design: usize| bank[design]["latency_ms"]["write"]["p50"].as_f64();
    assert!(median(1) > median(0));
    assert_eq!(
        are_there(&reports("isolation-levels", None), "anomalies/lost_update"),
        [true, false, true, false]
    );
    assert_eq!(are_there(&reports("book-and-pay", None), "total_change"), [true]);
    assert_eq!(are_there(&reports("book-and-pay", Some(BOOKING)), "total_change"), [false]);
}

/// Generates settings for two shards with two-phase commit that lose no acknowledged write.
fn any_database() -> impl Strategy<Value = Value> {
    let level = (
        select(&["mysql", "postgresql"][..]),
        select(&["read_committed", "repeatable_read", "serializable"][..]),
    );
    let fencing = select(vec![json!("semi_sync"), json!({"lease_ms": 1_500})]);
    (level, fencing, 0..3_u32, 0..3_u32, any::<bool>()).prop_map(|((engine, isolation), fencing, replicas, shard_proxies, retries)| {
        let mut database = json!({
            "hash_shards": 2, "spare_shards": 1, "query_proxies": 2, "shard_proxies": shard_proxies, "replicas": replicas, "config_nodes": 1,
            "engine": engine, "isolation": isolation, "transactions": {"across_shards": "two_phase"}, "start_ms": 500,
            "retries": retries.then(|| json!({})),
        });
        if replicas > 0 {
            merge(&mut database, &json!({"replication": "synchronous", "failover": {"fencing": fencing, "block_ms": 0}}));
        }
        json!({"database": database})
    })
}

fn any_fault() -> impl Strategy<Value = Value> {
    let node = select(&["app-service-1", "db-query-proxy-1", "db-mysql-1-1", "db-mysql-2-1"][..]);
    (node, 0..7, 1_000..7_000_u32, select(&[100, 900, 4_000][..])).prop_map(|(node, kind, at_ms, for_ms)| {
        let nodes = json!({"nodes": [node]});
        let fault = match kind {
            0 => json!({"crash": {"nodes": nodes}}),
            1 => json!({"kill": {"nodes": nodes}}),
            2 => json!({"pause": {"nodes": nodes}}),
            3 => json!({"partition": {"groups": [nodes, {"all": true}]}}),
            4 => json!({"switchover": {"shard": 1}}),
            5 => json!({"schema_change": {"shard": 1}}),
            _ => json!({"split": {"shard": 1, "at": "2"}}),
        };
        json!({"at_ms": at_ms, "for_ms": for_ms, "do": fault})
    })
}

fn money_is_kept(database: Value, is_saga: bool, faults: Vec<Value>, seed: u32) {
    let mut tree = bank(database, if is_saga { SAGA } else { TRANSFER });
    merge(&mut tree, &json!({"duration_ms": 12_000, "seed": seed, "faults": faults}));
    let report = report(&tree);
    let has_given_up = count(&report, "compensations_failed") > 0;
    assert!(count(&report, "total_change") == 0 || has_given_up, "{tree}");
    assert!(count(&report, "repeated_effects") == 0 && report["lost_acknowledged_writes"] == 0, "{tree}");
    assert!(is_saga || count(&report, "anomalies/all") == 0 && count(&report, "lowest_value") >= 0, "{tree}");
    assert!(report["operations"]["ok"].as_u64() > Some(100), "{tree}");
}

fn cases(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(u64::from(cases)),
        max_shrink_iters: 20,
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(cases(6))]

    #[test]
    fn no_faults_change_the_total(database in any_database(), is_saga: bool, faults in prop::collection::vec(any_fault(), 1..5), seed: u32) {
        money_is_kept(database, is_saga, faults, seed);
    }
}

proptest! {
    #![proptest_config(cases(200))]

    #[test]
    #[ignore = "cargo xtask test --long seeds"]
    fn no_faults_change_the_total_many(database in any_database(), is_saga: bool, faults in prop::collection::vec(any_fault(), 1..5), seed: u32) {
        money_is_kept(database, is_saga, faults, seed);
    }
}
