//! Transactions in scripts: the table of anomalies, commits across shards, and batches of a ring.

use crate::designs::{ring, store};
use faultline_by_hand::anomalies::{Ending, table};
use faultline_by_hand::table::text;
use faultline_report::run_report::RunReport;
use faultline_session::link::ShareLink;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Plays a script whose rows `a` and `z` start at 100, and returns the report and all sentences.
fn played(design: &Value, steps: Value) -> (Value, String) {
    let session = run(scenario(&json!({
        "version": 1, "name": "by-hand", "title": "By hand", "clusters": [{"design": design}],
        "script": {"rows": [["a", 100], ["z", 100]], "keeps_total": true, "steps": steps},
    })));
    (json!(RunReport::of(&session, None, None).clusters[0]), text(&session.clusters()[0], true))
}

/// Returns a database with two shards, on which the rows `a` and `z` are separated.
fn two_shards(across_shards: &str) -> Value {
    store(json!({"database": {
        "shards": [{"from": "A", "to": "M"}, {"from": "N", "to": "Z"}], "query_proxies": 2, "transactions": {"across_shards": across_shards},
    }}))
}

/// Returns the steps of a transfer whose coordinator is killed `moments` snapshots into its commit.
fn interrupted(coordinator: &str, moments: usize, after: Value) -> Value {
    let steps = json!([
        {"client": "ada", "asks": coordinator}, ["ada", "begin"], ["ada", "add", "a", -10], ["ada", "add", "z", 10], ["ada", "commit"],
        {"next": moments}, {"do": {"kill": {"nodes": {"nodes": [coordinator]}}}},
    ]);
    [steps, after].iter().flat_map(|steps| steps.as_array().expect("a list").clone()).collect()
}

/// Returns the final values of `a` and `z` for each point at which the coordinator can die, without
/// consecutive duplicates.
fn endings(design: &Value, coordinator: &str) -> Vec<Value> {
    let rows = |moments| {
        played(design, interrupted(coordinator, moments, json!([{"wait_ms": 8_000}]))).0["script"]["rows"]
            .clone()
    };
    let mut all: Vec<Value> = (0..24).map(rows).map(|rows| json!([rows["a"], rows["z"]])).collect();
    all.dedup();
    all
}

#[test]
fn the_table_of_anomalies_is_that_of_the_real_engines() {
    let sign = |ending| match ending {
        Ending::Happens => 'X',
        Ending::OlderVersion => '.',
        Ending::Waits => 'w',
        Ending::Deadlock => 'd',
        Ending::SerializationFailure => 'f',
    };
    let rows = table();
    let found: Vec<String> = rows
        .iter()
        .map(|row| {
            format!("{} {}", String::from_iter(row.cells.iter().map(|cell| sign(cell.ending))), row.name)
        })
        .collect();
    let expected = [
        "X..w.... dirty-read",
        "XX.wXX.. non-repeatable-read",
        "XX.wXX.. read-skew",
        "XX.wXX.. phantom",
        "XXXdXXff lost-update",
        "XXXdXXXf write-skew",
    ];
    assert_eq!(found, expected);
    let link = rows[5].cells[6].address.strip_prefix("#/by-hand/").expect("it opens by hand");
    let session = run(ShareLink::decode(link).expect("it is a link").scenario);
    assert_eq!(
        json!(RunReport::of(&session, None, None).clusters[0])["transactions"]["anomalies"]["write_skew"],
        2
    );
}

#[test]
fn the_end_of_a_script_tells_its_anomaly_with_the_names_of_the_clients() {
    let steps = json!([
        ["ada", "begin"],
        ["bob", "begin"],
        ["ada", "read", "a"],
        ["bob", "read", "a"],
        ["ada", "write", "a", 90],
        ["ada", "commit"],
        ["bob", "write", "a", 80],
        ["bob", "commit"],
    ]);
    let (_, told) = played(&store(json!({"database": {}})), steps);
    let cycle = "(lost update): bob read a before ada changed it and ada wrote a before bob did. So each would have to run before the other (bob → ada → bob)";
    assert!(told.contains(cycle) && told.contains("20 is missing"), "{told}");
}

#[test]
fn a_row_that_appears_in_a_range_is_a_phantom_and_an_uncommitted_value_a_dirty_read() {
    let steps = json!([
        ["bob", "begin"],
        ["bob", "range", "a", "z"],
        ["ada", "begin"],
        ["ada", "insert", "m", 0],
        ["bob", "read", "m"],
        ["ada", "read", "m"],
        ["ada", "commit"],
        ["bob", "range", "a", "z"],
        ["bob", "commit"],
    ]);
    let (report, told) = played(&store(json!({"database": {"isolation": "read_uncommitted"}})), steps);
    let clients = &report["script"]["clients"];
    assert_eq!(json!([clients["ada"]["dirty_reads"], clients["bob"]["dirty_reads"]]), json!([0, 1]));
    assert!(
        report["transactions"]["anomalies"]["phantom"] == 2 && told.contains("(phantom): bob read the range"),
        "{told}"
    );
}

#[test]
fn of_two_writes_of_a_row_in_one_batch_the_deletion_or_the_greater_value_wins() {
    let steps = json!([
        ["ada", "begin"],
        ["ada", "delete", "a"],
        ["ada", "write", "a", 5],
        ["ada", "write", "z", 9],
        ["ada", "write", "z", 3],
        ["ada", "commit"],
    ]);
    assert_eq!(played(&ring(json!({})), steps).0["script"]["rows"], json!({"a": null, "z": 9}));
}

#[test]
fn a_dead_proxy_tears_a_transfer_apart_with_best_effort_and_never_with_two_phases() {
    let (neither, half, both) = (json!([100, 100]), json!([90, 100]), json!([90, 110]));
    assert_eq!(
        endings(&two_shards("best_effort"), "db-query-proxy-1"),
        [neither.clone(), half, both.clone()]
    );
    assert_eq!(endings(&two_shards("two_phase"), "db-query-proxy-1"), [neither, both]);
}

#[test]
fn a_logged_batch_is_whole_or_absent_whenever_its_coordinator_dies() {
    assert_eq!(endings(&ring(json!({"nodes": 6})), "db-ring-1"), [json!([100, 100]), json!([90, 110])]);
}

#[test]
fn a_shard_in_doubt_keeps_its_lock_until_it_has_asked_for_the_decision() {
    let after = json!([{"client": "bob", "asks": "db-query-proxy-2"}, ["bob", "add", "z", 0], {"wait_ms": 5_000}, ["bob", "add", "z", 0]]);
    let runs = (1..24).map(|moments| {
        played(&two_shards("two_phase"), interrupted("db-query-proxy-1", moments, after.clone()))
    });
    let in_doubt: Vec<_> = runs.filter(|(report, _)| report["transactions"]["in_doubt"] == 1).collect();
    assert!(in_doubt.len() > 2);
    for (report, told) in in_doubt {
        let answers = &report["script"]["answers"];
        assert!(answers[8].get("blocked_until").is_some() && told.contains("prepared"), "{told}");
        assert_eq!(
            (&answers[10], &report["transactions"]["total_change"]),
            (&json!({"matched": 1}), &json!(0))
        );
    }
}

#[test]
fn a_transaction_that_needs_a_second_shard_is_refused_and_its_other_steps_are_skipped() {
    let steps = json!([
        ["ada", "begin"],
        ["ada", "add", "a", -10],
        ["ada", "add", "z", 10],
        ["ada", "commit"],
        ["ada", "read", "a"]
    ]);
    let answers = &played(&two_shards("refused"), steps).0["script"]["answers"];
    assert_eq!(
        answers.as_array().expect("a list")[2..],
        [json!({"error": "cross_shard"}), json!({"skipped": true}), json!({"value": 100})]
    );
}

#[test]
fn in_textbook_two_phase_commit_all_shards_block_until_the_coordinator_is_back() {
    let (design, coordinator) = (two_shards("textbook_two_phase"), "db-query-proxy-1");
    let after = json!([{"wait_ms": 10_000}, {"say": "back"}, {"lift": "all"}, {"wait_ms": 5_000}]);
    let (mut endings, mut blocked) = (Vec::new(), BTreeSet::new());
    for moments in 0..30 {
        let (report, told) = played(&design, interrupted(coordinator, moments, after.clone()));
        let rows = json!([report["script"]["rows"]["a"], report["script"]["rows"]["z"]]);
        assert_eq!(
            told.contains("writes “commit” to its log"),
            rows == json!([90, 110]),
            "the log decides: {told}"
        );
        if report["transactions"]["in_doubt"] == 2 {
            assert!(report["transactions"]["in_doubt_ms_max"].as_f64() > Some(10_000.0), "{told}");
            blocked.insert(rows.to_string());
        }
        endings.push(rows);
    }
    endings.dedup();
    assert_eq!(endings, [json!([100, 100]), json!([90, 110])]);
    assert_eq!(blocked.len(), 2, "shards in doubt cannot tell the two outcomes apart");
}

#[test]
fn paxos_ballots_are_numbered_from_one_and_a_promise_reports_what_was_accepted() {
    let design = ring(json!({"nodes": 3, "versions": "compare_and_set"}));
    let (_, told) = played(&design, json!([["ada", "write", "a", 1], ["bob", "write", "a", 2]]));
    for sentence in [
        "begins ballot #1",
        "to accept 1 in ballot #1",
        "reports its last value, 1. It accepted that value in ballot #1",
        "to accept 2 in ballot #2",
        "so its value is chosen",
    ] {
        assert!(told.contains(sentence), "{sentence}: {told}");
    }
}
