//! Verdicts about lost writes and derived copies: the runs of `tests/verdicts/`, and a run that breaks each promise in each kind of store.

use faultline_ledger::loss::LossCause;
use faultline_report::run_report::{ClusterReport, RunReport};
use faultline_report::verdict::Verdict;
use faultline_session::warnings::warnings;
use faultline_test_runs as runs;
use serde_json::{Value, json};

fn file(name: &str) -> Value {
    let path = format!("{}/../../tests/verdicts/{name}.json", env!("CARGO_MANIFEST_DIR"));
    serde_json::from_str(&std::fs::read_to_string(path).expect(name)).expect(name)
}

fn report(tree: &Value) -> RunReport {
    RunReport::of(&runs::run(runs::scenario(tree)), None, None)
}

fn losses(cluster: &ClusterReport) -> Vec<(f64, LossCause, u64)> {
    cluster.losses.iter().map(|loss| (loss.at_ms.floor(), loss.cause, loss.writes)).collect()
}

pub fn verdicts(report: &RunReport) -> Vec<Verdict> {
    report.checks.iter().map(|check| check.verdict).collect()
}

#[test]
fn each_loss_has_its_time_its_cause_and_its_exact_count() {
    use LossCause::{Crash, DiskLost};
    for (name, expected) in [
        ("unjudged-kept", vec![(5_900.0, DiskLost, 258)]),
        ("half-judged", vec![(5_900.0, Crash, 137)]),
        ("ring-maximum", vec![(5_900.0, Crash, 34), (25_800.0, Crash, 49)]),
        ("cap-32", vec![(20_000.0, DiskLost, 970)]),
    ] {
        let report = report(&file(name));
        assert_eq!(losses(&report.clusters[0]), expected, "{name}");
        assert_eq!(
            report.clusters[0].lost_acknowledged_writes,
            expected.iter().map(|loss| loss.2).sum::<u64>(),
            "{name}"
        );
        assert_eq!(verdicts(&report), [Verdict::Broken], "{name}");
    }
}

#[test]
fn a_count_depends_neither_on_the_length_of_the_run_nor_on_how_often_a_row_is_written() {
    let mut tree = file("long-run");
    for duration_ms in [10_101, 20_000, 300_000] {
        tree["duration_ms"] = json!(duration_ms);
        assert_eq!(report(&tree).clusters[0].lost_acknowledged_writes, 80, "{duration_ms} ms");
    }
    let mut tree = file("later-write");
    tree["duration_ms"] = json!(20_000);
    for keys in [10, 100_000] {
        tree["workload"]["keys"] = json!(keys);
        let cluster = &report(&tree).clusters[0];
        // Which partition an event goes to depends on its row, and each drops its events at its own moments.
        assert!(
            (249..=252).contains(&cluster.lost_acknowledged_writes),
            "{keys} rows: {:?}",
            losses(cluster)
        );
        assert!(cluster.losses.iter().all(|loss| loss.cause == LossCause::Retention));
    }
}

#[test]
fn a_copy_is_owed_only_what_a_wire_brings_to_it() {
    let mut tree = file("shared-store");
    assert_eq!(verdicts(&report(&tree)), [Verdict::Kept; 3]);
    assert_eq!(warnings(&runs::run(runs::scenario(&tree))), [""; 0]);
    tree["clusters"][0]["design"]["parts"]["mail"] = json!({"search_index": {}});
    assert_eq!(verdicts(&report(&tree)), [Verdict::Kept; 3]);
    let said = warnings(&runs::run(runs::scenario(&tree))).concat();
    assert!(said.contains("mail misses some writes: they go to app2,"), "{said}");
    let said = warnings(&runs::run(runs::scenario(&file("never-called")))).concat();
    assert!(said.contains("mail gets no write: all writes go to app,"), "{said}");
}

#[test]
fn a_write_that_a_copy_has_and_its_store_has_lost_breaks_the_agreement() {
    // The connector has not passed the last two writes on to the second database when the primary crashes.
    for (copy, orphaned) in [(json!({"search_index": {}}), 85.0), (json!({"database": {}}), 83.0)] {
        let mut tree = file("ghost-rows");
        (tree["duration_ms"], tree["workload"]["keys"]) = (json!(20_000), json!(10_000));
        tree["clusters"][0]["design"]["parts"]["index"] = copy.clone();
        let report = report(&tree);
        let (cluster, check) = (&report.clusters[0], &report.checks[0]);
        assert_eq!(cluster.lost_acknowledged_writes, 85, "{copy}");
        assert_eq!((check.verdict, check.found), (Verdict::Broken, Some(orphaned)), "{copy}");
    }
}

#[test]
fn a_second_store_is_judged_alike_whether_a_service_or_a_connector_writes_to_it() {
    let judged = |writer: &str, wiped: Option<&str>| {
        let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}, "second": {"database": {}}});
        let wipe = |part: &str| json!({"at_ms": 4_000, "for_ms": 100, "do": {"crash": {"nodes": {"parts": [part]}, "disk_lost": true}}});
        // With so few rows, all are written again before the run ends.
        let report = report(&json!({
            "version": 1, "name": "second", "title": "Second", "duration_ms": 40_000, "checks": {"promises": ["stores-agree"]},
            "workload": {"rate_per_s": 40, "reads": 0, "keys": 3, "zipf_theta": 0}, "faults": Vec::from_iter(wiped.map(wipe)),
            "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], ["app", "db"], [writer, "second"]]}}],
        }));
        let copies = report.clusters[0].copies.clone().expect("the second store is a copy");
        (report.checks[0].verdict, copies.missing > 100, copies.orphaned > 100)
    };
    for writer in ["app", "db"] {
        assert_eq!(judged(writer, None), (Verdict::Kept, false, false), "{writer}");
        assert_eq!(judged(writer, Some("second")), (Verdict::Broken, true, false), "{writer}");
        assert_eq!(judged(writer, Some("db")), (Verdict::Broken, false, true), "{writer}");
    }
}

#[test]
fn repeated_writes_and_their_extra_effects_are_told_apart() {
    let report = report(&file("twice-count"));
    let copies = report.clusters[0].copies.as_ref().expect("it has a provider");
    assert_eq!((copies.repeated, copies.effects_twice, report.checks[0].found), (103, 401, Some(103.0)));
}

#[test]
fn each_promise_about_rows_can_be_broken_in_each_kind_of_store() {
    let stores = [
        json!({"database": {}}),
        json!({"ring": {}}),
        json!({"cache": {}}),
        json!({"cache": {"expire_ms": 60_000}}),
        json!({"object_store": {}}),
    ];
    let promises = [
        "no-acknowledged-write-lost",
        "linearizable",
        "never-older-than:100ms",
        "stores-agree",
        "each-effect-once",
    ];
    for store in stores {
        let mut parts = json!({"people": {"users": {}}, "app": {"service": {}}, "store": store});
        let mut wires = vec![json!(["people", "app"]), json!(["app", "store"])];
        // An object store loses nothing itself, so the queue before it does.
        let is_queued = store["object_store"].is_object();
        if is_queued {
            (parts["queue"], parts["workers"]) = (json!({"queue": {}}), json!({"workers": {}}));
            wires.extend([json!(["app", "queue"]), json!(["workers", "queue"]), json!(["workers", "store"])]);
        }
        parts["mail"] = json!({"third_party": {"errors": 0, "latency": {"constant_ms": 5}}});
        wires.push(json!(["app", "mail"]));
        let wipe = json!({"crash": {"nodes": {"parts": [if is_queued { "queue" } else { "store" }]}, "disk_lost": true}});
        let mut faults = vec![json!({"at_ms": 4_000, "for_ms": 100, "do": wipe})];
        faults.extend(is_queued.then(
            || json!({"at_ms": 3_000, "for_ms": 2_000, "do": {"kill": {"nodes": {"parts": ["workers"]}}}}),
        ));
        let tree = json!({
            "version": 1, "name": "broken", "title": "Broken", "duration_ms": 15_000, "faults": faults, "checks": {"promises": promises},
            "workload": {"rate_per_s": 60, "reads": 0.5, "keys": 100, "zipf_theta": 0}, "clusters": [{"design": {"parts": parts, "wires": wires}}],
        });
        assert_eq!(verdicts(&report(&tree)), [Verdict::Broken; 5], "{store}");
    }
}

#[test]
fn a_replaced_primary_breaks_one_primary_in_a_database_and_in_a_memory_store() {
    let stores = [
        (
            json!({"database": {"replicas": 1, "config_nodes": 1}}),
            json!(["store-mysql-1-1"]),
            json!(["store-mysql-1-2", "store-config-1"]),
        ),
        (json!({"cache": {"replica": true}}), json!(["store-cache-1"]), json!(["store-cache-2"])),
    ];
    for (store, mut old, new) in stores {
        let parts = json!({"people": {"users": {}}, "app": {"service": {"nodes": 1}}, "store": store});
        old.as_array_mut().unwrap().push(json!("app-service-1"));
        let tree = json!({
            "version": 1, "name": "split", "title": "Split", "duration_ms": 15_000, "checks": {"promises": ["one-primary"]},
            "faults": [{"at_ms": 2_000, "for_ms": 10_000, "do": {"partition": {"groups": [{"nodes": old}, {"nodes": new}]}}}],
            "workload": {"rate_per_s": 40, "reads": 0.5}, "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], ["app", "store"]]}}],
        });
        assert_eq!(verdicts(&report(&tree)), [Verdict::Broken], "{store}");
    }
}

#[test]
fn reads_of_a_follower_are_judged() {
    let parts = json!({
        "writers": {"users": {}}, "lb": {"load_balancer": {}}, "app": {"service": {}}, "reader": {"service": {}},
        "db": {"database": {}}, "follower": {"database": {}},
    });
    let wires = json!([
        ["writers", "lb"],
        ["lb", "app"],
        ["lb", "reader"],
        ["app", "db"],
        ["reader", "follower"],
        ["db", "follower"]
    ]);
    let mut tree = json!({
        "version": 1, "name": "follower", "title": "Follower", "duration_ms": 12_000,
        "checks": {"promises": ["never-older-than:1s", "no-acknowledged-write-lost"]},
        "workload": {"rate_per_s": 60, "reads": 0.5, "keys": 20}, "clusters": [{"design": {"parts": parts, "wires": wires}}],
    });
    assert_eq!(verdicts(&report(&tree)), [Verdict::Kept; 2]);
    let cut = json!({"partition": {"groups": [{"parts": ["db"]}, {"parts": ["follower"]}]}});
    tree["faults"] = json!([{"at_ms": 3_000, "for_ms": 4_000, "do": cut}]);
    assert_eq!(verdicts(&report(&tree)), [Verdict::Broken, Verdict::Kept]);
}

#[test]
fn a_kept_promise_about_effects_names_the_writes_that_still_wait() {
    let mut tree = file("twice-count");
    let parts = tree["clusters"][0]["design"]["parts"].as_object().expect("it has parts");
    let workers: Vec<String> =
        parts.keys().filter(|key| parts[*key].get("workers").is_some()).cloned().collect();
    tree["faults"] = json!([{"at_ms": 0, "do": {"crash": {"nodes": {"parts": workers}}}}]);
    let report = report(&tree);
    let waiting = report.clusters[0].copies.as_ref().expect("it has a provider").waiting;
    let said = report.checks[0].to_string();
    assert!(waiting > 50 && said.contains(&format!("{waiting} are still on their way")), "{said}");
}

#[test]
fn a_single_addition_that_takes_a_read_and_a_write_can_break_serializability() {
    let judged = |store: Value| {
        verdicts(&report(&json!({
            "version": 1, "name": "likes", "title": "Likes", "duration_ms": 2_000,
            "checks": {"promises": ["no-acknowledged-write-lost", "serializable"]},
            "workload": {"rate_per_s": 200, "keys": 1, "data": {"likes": {"initial": 0}}, "requests": {"like": {"steps": ["add 1 to likes"]}}},
            "clusters": [{"design": {"parts": {"people": {"users": {}}, "app": {"service": {}}, "store": store}, "wires": [["people", "app"], ["app", "store"]]}}],
        })))
    };
    assert_eq!(judged(json!({"ring": {}})), [Verdict::Broken; 2]);
    assert_eq!(judged(json!({"database": {}})), [Verdict::Kept; 2]);
}

#[test]
fn a_copy_or_a_fault_that_the_wires_leave_out_gets_a_warning_with_the_reason() {
    let warned = |more_parts: Value, more_wires: Value, faults: Value| {
        let mut parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}, "second": {"database": {}}});
        parts.as_object_mut().unwrap().extend(more_parts.as_object().unwrap().clone());
        let wires =
            [&[json!(["people", "app"]), json!(["app", "db"])], &more_wires.as_array().unwrap()[..]].concat();
        let tree = json!({
            "version": 1, "name": "own", "title": "Own", "duration_ms": 100, "workload": {"rate_per_s": 10}, "faults": faults,
            "clusters": [{"design": {"parts": parts, "wires": wires}}],
        });
        warnings(&runs::run(runs::scenario(&tree)))
    };
    let is_only = |warnings: Vec<String>, words: &str| {
        assert!(matches!(&warnings[..], [only] if only.contains(words)), "{warnings:?}")
    };
    let index = json!({"index": {"search_index": {}}});
    is_only(
        warned(index.clone(), json!([["db", "second"], ["second", "index"]]), json!([])),
        "the rows that db writes to second do not get to index",
    );
    assert_eq!(warned(index, json!([["db", "second"], ["db", "index"]]), json!([])), [""; 0]);
    let readers = json!({"queue": {"queue": {}}, "one": {"workers": {}}, "other": {"workers": {}}, "mail": {"third_party": {}}});
    let competing =
        json!([["db", "queue"], ["one", "queue"], ["one", "second"], ["other", "queue"], ["other", "mail"]]);
    is_only(warned(readers, competing, json!([])), "A queue gives each write to only one");
    let poison = json!([{"at_ms": 10, "do": {"poison": {"share": 1}}}]);
    let captured = json!([["db", "log"], ["workers", "log"], ["workers", "second"]]);
    is_only(
        warned(json!({"log": {"event_log": {}}, "workers": {"workers": {}}}), captured, poison),
        "never malformed",
    );
}

#[test]
fn a_kept_promise_about_lost_writes_names_those_that_still_wait() {
    let mut tree = file("later-write");
    tree["duration_ms"] = json!(4_000);
    let report = report(&tree);
    let waiting = report.clusters[0].ledger.as_ref().expect("it has a ledger").waiting;
    assert!(waiting > 10 && report.checks[0].kept, "{waiting} wait");
    let said = report.checks[0].to_string();
    assert!(said.contains(&format!("and {waiting} are not in the store")), "{said}");
}

#[test]
fn the_last_write_of_a_batch_to_a_row_is_lost_if_an_earlier_one_wins_the_tie() {
    let lost = |store: &str, steps: [&str; 2]| {
        let report = report(&json!({
            "version": 1, "name": "batch", "title": "Batch", "duration_ms": 3_000,
            "workload": {
                "rate_per_s": 3, "keys": 10_000, "zipf_theta": 0, "data": {"a": {"initial": 0}},
                "requests": {"both": {"steps": ["begin", steps[0], steps[1], "commit"]}},
            },
            "clusters": [{"design": {"parts": {"people": {"users": {}}, "app": {"service": {}}, "store": {store: {}}}, "wires": [["people", "app"], ["app", "store"]]}}],
        }));
        let cluster = &report.clusters[0];
        let acknowledged = cluster.ledger.as_ref().expect("it has a ledger").acknowledged;
        assert!(
            acknowledged > 3 && [0, acknowledged].contains(&cluster.lost_acknowledged_writes),
            "{steps:?}"
        );
        cluster.losses.first().map(|loss| loss.cause)
    };
    assert_eq!(lost("ring", ["add 10 to a", "subtract 10 from a"]), Some(LossCause::Overtaken));
    assert_eq!(lost("ring", ["delete a", "write a = 5"]), Some(LossCause::Tombstone));
    assert_eq!(lost("ring", ["add 1 to a", "add 1 to a"]), None);
    assert_eq!(lost("database", ["add 10 to a", "subtract 10 from a"]), None);
}
