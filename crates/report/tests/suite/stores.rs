//! Verdicts, figures and sentences of designs with deletes, or with a second database or ring.

use faultline_report::run_report::RunReport;
use faultline_report::{cut_ledger, history_file};
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::parse::parse;
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_session::warnings::warnings;
use faultline_test_runs::{self as runs, merge};
use faultline_words::titles::Titles;
use serde_json::{Value, json};

/// Builds a scenario of one drawn design. `more` replaces top-level fields, and adds to the workload.
pub fn drawn(parts: Value, wires: Value, mut more: Value) -> Value {
    let mut workload = json!({"rate_per_s": 20, "reads": 0.5, "keys": 200, "zipf_theta": 0});
    if let Some(own) = more.as_object_mut().and_then(|more| more.remove("workload")) {
        merge(&mut workload, &own);
    }
    let mut scenario = json!({
        "version": 1, "name": "stores", "title": "Stores", "duration_ms": 8000, "workload": workload,
        "clusters": [{"design": {"parts": parts, "wires": wires}}],
    });
    merge(&mut scenario, &more);
    scenario
}

/// A service with the data `a` in the store `x`, and the data `b` in the store `y`.
fn two_stores(x: Value, y: Value, mut more: Value) -> Value {
    more["workload"]["data"] = json!({"a": {}, "b": {}});
    drawn(
        json!({"people": {"users": {}}, "app": {"service": {}}, "x": x, "y": y}),
        json!([["people", "app"], {"from": "app", "to": "x", "data": ["a"]}, {"from": "app", "to": "y", "data": ["b"]}]),
        more,
    )
}

/// A service that writes every row to `x` and to `y`, in the given order.
fn dual_write(y: Value, [first, second]: [&str; 2], more: Value) -> Value {
    drawn(
        json!({"people": {"users": {}}, "app": {"service": {}}, "x": {"database": {}}, "y": y}),
        json!([["people", "app"], ["app", first], ["app", second]]),
        more,
    )
}

fn one_store(store: Value, more: Value) -> Value {
    drawn(json!({"people": {"users": {}}, "db": store}), json!([["people", "db"]]), more)
}

pub fn report(session: &Session) -> Value {
    json!(RunReport::of(session, None, None))
}

fn run(scenario: &Value) -> (Session, Value) {
    let session = runs::run(runs::scenario(scenario));
    let report = report(&session);
    (session, report)
}

fn verdict(scenario: &Value) -> Value {
    run(scenario).1["checks"][0]["verdict"].clone()
}

fn story(session: &Session) -> String {
    Vec::from_iter(session.narration().map(|line| line.text.as_str())).join("\n")
}

fn sharded(ranges: &[(&str, &str)]) -> Value {
    let shards = Vec::from_iter(ranges.iter().map(|(from, to)| json!({"from": from, "to": to})));
    json!({"database": {"shards": shards, "query_proxies": 1, "config_nodes": 1, "replicas": 1, "spare_shards": 1}})
}

fn ranges(report: &Value, part: &str) -> Vec<Value> {
    let shards = report["clusters"][0]["parts"][part]["shards"].as_array().expect("a database");
    shards.iter().map(|shard| shard["range"].clone()).collect()
}

fn split_brain(promise: &str) -> Value {
    let cut = |one: &[&str], other: &[&str]| json!({"at_ms": 2000, "for_ms": 5000, "do": {"partition": {"groups": [{"nodes": one}, {"nodes": other}]}}});
    json!({
        "workload": {"keys": 5000}, "checks": {"promises": [promise]},
        "faults": [cut(&["y-mysql-1-1"], &["y-config-1", "y-mysql-1-2"]), cut(&["app-service-1"], &["y-config-1"])],
    })
}

#[test]
fn a_split_brain_breaks_one_primary_in_either_store_of_a_dual_write() {
    for (fencing, expected) in [(json!("none"), "broken"), (json!({"lease_ms": 1000}), "kept")] {
        let y = json!({"database": {"replicas": 1, "config_nodes": 1, "failover": {"fencing": fencing}}});
        for order in [["x", "y"], ["y", "x"]] {
            let (_, report) = run(&dual_write(y.clone(), order, split_brain("one-primary")));
            assert_eq!(report["checks"][0]["verdict"], expected, "{order:?} with {fencing}");
            let late =
                |part: &str| report["clusters"][0]["parts"][part]["writes_of_replaced_primaries"].as_f64();
            assert_eq!((late("x"), late("y")), (Some(0.0), report["checks"][0]["found"].as_f64()));
        }
    }
}

#[test]
fn a_read_of_a_deleted_row_returns_nothing_in_the_verdict_and_in_the_history() {
    let more = json!({"workload": {"keys": 1, "deletes": 0.5, "clients": 1}, "checks": {"promises": ["linearizable"]}});
    let (session, report) = run(&one_store(json!({"database": {}}), more));
    assert_eq!(report["checks"][0]["verdict"], "kept");
    let mut file = Vec::new();
    history_file::write(&session, &mut file).expect("it is written to memory");
    let lines: Vec<Value> =
        serde_json::Deserializer::from_slice(&file).into_iter().map(|line| line.expect("JSON")).collect();
    let ends = |line: &Value| line["completed_ns"].as_u64().unwrap_or(u64::MAX);
    let follows_delete = |pair: &&[Value]| {
        pair[0]["kind"] == "delete"
            && pair[1]["kind"] == "read"
            && Some(ends(&pair[0])) < pair[1]["invoked_ns"].as_u64()
    };
    let reads: Vec<&Value> = lines.windows(2).filter(follows_delete).map(|pair| &pair[1]["value"]).collect();
    assert!(reads.len() > 5 && reads.iter().all(|value| value.is_null()), "{reads:?}");
}

#[test]
fn a_deleted_row_that_comes_back_breaks_linearizability() {
    let ring = json!({"ring": {"r": 1, "w": 2, "gc_grace_ms": 300, "hinted_handoff": null}});
    let more = json!({
        "workload": {"keys": 20, "deletes": 0.5}, "checks": {"promises": ["linearizable"]},
        "faults": [{"at_ms": 2000, "for_ms": 1000, "do": {"kill": {"nodes": {"nodes": ["db-ring-1"]}}}}],
    });
    let (_, report) = run(&one_store(ring, more));
    assert!(report["clusters"][0]["reads_of_deleted_rows"].as_u64() > Some(0));
    assert_eq!(report["checks"][0]["verdict"], "broken");
}

#[test]
fn increments_that_overwrite_each_other_break_linearizability() {
    let more = json!({"workload": {"keys": 1, "counts": true, "rate_per_s": 200}, "checks": {"promises": ["linearizable"]}});
    assert_eq!(verdict(&one_store(json!({"ring": {"n": 1, "r": 1, "w": 1}}), more.clone())), "broken");
    assert_eq!(verdict(&one_store(json!({"database": {}}), more)), "kept");
}

#[test]
fn a_fault_on_a_shard_acts_on_the_database_that_it_names_or_else_on_all() {
    let with = |fault: Value| {
        let more = json!({"faults": [{"at_ms": 2000, "do": fault}]});
        run(&two_stores(sharded(&[("A", "Z")]), sharded(&[("A", "Z")]), more))
    };
    let (whole, split) = (vec![json!("A–Z"), Value::Null], vec![json!("A–M"), json!("N–Z")]);
    let (session, report) = with(json!({"split": {"database": "y", "shard": 1, "at": "N"}}));
    assert_eq!((ranges(&report, "x"), ranges(&report, "y")), (whole, split.clone()));
    assert_eq!(report["clusters"][0]["parts"]["x"]["operations"], json!([]));
    assert_eq!(report["clusters"][0]["parts"]["y"]["operations"][0]["state"], "succeeded");
    assert_eq!(warnings(&session), Vec::<String>::new());

    let (session, report) = with(json!({"split": {"shard": 1, "at": "N"}}));
    assert_eq!((ranges(&report, "x"), ranges(&report, "y")), (split.clone(), split));
    assert!(warnings(&session)[0].contains("every database"), "{:?}", warnings(&session));
}

#[test]
fn shards_move_in_a_second_database_whose_neighbour_has_fewer() {
    let faults = json!([
        {"at_ms": 1000, "do": {"split": {"shard": 1, "at": "N"}}}, {"at_ms": 4000, "do": {"merge": {"shard": 2, "into": 1}}},
    ]);
    let (session, report) =
        run(&two_stores(json!({"database": {}}), sharded(&[("A", "Z")]), json!({"faults": faults})));
    assert_eq!(ranges(&report, "y"), [json!("A–Z"), Value::Null]);
    assert!(
        story(&session).contains("The range **N–Z** belongs to shard **A–M** of **y** now"),
        "{}",
        story(&session)
    );
    assert!(report["faults"].as_array().expect("faults").iter().all(|fault| fault["end_ms"].is_number()));
}

#[test]
fn the_database_of_a_fault_is_written_as_it_was_read_and_is_checked() {
    let file = json!({"restore": {"database": "y", "shard": 2, "back_ms": 500.0}});
    let fault: FaultSpec = serde_json::from_value(file.clone()).expect("a fault");
    assert_eq!(fault, FaultSpec::Restore { shard: 2, back_ms: Some(500.0), database: Some("y".into()) });
    assert_eq!(json!(fault), file);

    let error = |fault: Value| {
        let scenario = two_stores(
            json!({"ring": {}}),
            sharded(&[("A", "Z")]),
            json!({"faults": [{"at_ms": 1, "do": fault}]}),
        );
        parse(&scenario.to_string()).expect_err("it is refused").to_string()
    };
    for (fault, field) in [
        (json!({"switchover": {"database": "x", "shard": 1}}), "faults[0].do.switchover.database"),
        (json!({"switchover": {"database": 3, "shard": 1}}), "faults[0].do.switchover.database"),
        (json!({"switchover": {"database": "y", "shard": 0}}), "faults[0].do.switchover.shard"),
        (json!({"join": {"database": "y", "node": "x-ring-1"}}), "database"),
    ] {
        assert!(error(fault.clone()).contains(field), "{}", error(fault));
    }
}

#[test]
fn a_failover_is_told_with_the_range_of_its_own_database() {
    let more = json!({"faults": [{"at_ms": 2000, "do": {"crash": {"nodes": {"nodes": ["y-mysql-2-1"]}}}}]});
    let (session, _) =
        run(&two_stores(sharded(&[("A", "C"), ("D", "Z")]), sharded(&[("A", "P"), ("Q", "Z")]), more));
    assert!(story(&session).contains("primary of shard **Q–Z** of **y** now"), "{}", story(&session));
}

#[test]
fn a_purged_tombstone_agrees_with_a_deleted_row() {
    let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}, "kv": {"ring": {"gc_grace_ms": 1000}}});
    let more = json!({"workload": {"keys": 5000, "deletes": 0.3}, "checks": {"promises": ["stores-agree"]}});
    let (session, report) = run(&drawn(parts, json!([["people", "app"], ["app", "db"], ["db", "kv"]]), more));
    assert!(session.narration().any(|line| runs::story::tells(&line.text, "said.purged")));
    assert_eq!(report["checks"][0]["verdict"], "kept");
}

#[test]
fn a_store_behind_a_copy_does_not_agree_with_it() {
    let parts =
        json!({"people": {"users": {}}, "x": {"database": {}}, "y": {"database": {}}, "z": {"database": {}}});
    let with = |wires: Value| {
        verdict(&drawn(parts.clone(), wires, json!({"checks": {"promises": ["stores-agree"]}})))
    };
    assert_eq!(with(json!([["people", "x"], ["x", "y"], ["y", "z"]])), "broken");
    assert_eq!(with(json!([["people", "x"], ["x", "y"], ["x", "z"]])), "kept");
}

#[test]
fn each_ring_has_its_own_legs() {
    let slow = json!({"ring": {"w": 3, "legs": {"write_request": {"constant_ms": 200}}}});
    let plain = json!({"ring": {"w": 3}});
    for (x, y, slow_data) in [(&slow, &plain, "a"), (&plain, &slow, "b")] {
        let (session, _) = run(&two_stores(x.clone(), y.clone(), json!({})));
        let run = &session.clusters()[0];
        let writes: Vec<_> = run.recorder().history().filter(|done| done.kind.is_write()).collect();
        assert!(writes.len() > 40);
        for write in writes {
            let ms = write.completed.expect("it has ended").since(write.invoked).as_ms_f64();
            assert_eq!(ms > 200.0, run.blueprint().kind_of(write.key) == slow_data, "{ms} ms");
        }
    }
}

#[test]
fn a_ring_with_compare_and_set_purges_its_tombstones_and_no_delete_keeps_waiting() {
    let mut ring = json!({"ring": {"versions": "compare_and_set", "gc_grace_ms": 500}});
    let more = json!({"workload": {"keys": 50, "deletes": 0.5}, "faults": [{"at_ms": 4000, "do": {"load_spike": {"factor": 0}}}]});
    let (_, report) = run(&one_store(ring.clone(), more));
    assert_eq!(report["clusters"][0]["ledger"]["waiting"], 0);

    ring["ring"]["storage"] = json!({"memtable_mb": 0.01});
    let more =
        json!({"duration_ms": 12000, "workload": {"reads": 0.1, "deletes": 0.5, "payload_bytes": 1000}});
    let (_, report) = run(&one_store(ring, more));
    assert!(report["clusters"][0]["parts"]["db"]["storage"]["tombstones_dropped"].as_u64() > Some(0));
}

#[test]
fn a_copy_has_its_own_lag_and_convergence() {
    let more = json!({"faults": [{"at_ms": 2000, "for_ms": 3000, "do": {"pause": {"nodes": {"nodes": ["y-mysql-1-2"]}}}}]});
    let (_, report) = run(&dual_write(json!({"database": {"replicas": 1}}), ["x", "y"], more));
    let cluster = &report["clusters"][0];
    let lag = cluster["replication_lag_ms_max"].as_f64().expect("a lag");
    assert!((2500.0..3100.0).contains(&lag), "{lag}");
    for figure in ["replication_lag_ms_max", "convergence_ms_max"] {
        assert!(cluster[figure].is_number() && cluster["parts"]["x"][figure].is_null(), "{figure}");
        assert_eq!(cluster["parts"]["y"][figure], cluster[figure]);
    }
}

#[test]
fn the_time_to_converge_does_not_depend_on_the_length_of_the_run() {
    let times = [8_000, 240_000].map(|duration_ms| {
        let pause = json!({"pause": {"nodes": {"nodes": ["y-mysql-1-2"]}}});
        let more =
            json!({"duration_ms": duration_ms, "faults": [{"at_ms": 2000, "for_ms": 3000, "do": pause}]});
        let replicated = json!({"database": {"replicas": 1}});
        let (_, report) = run(&two_stores(replicated.clone(), replicated, more));
        ["x", "y"].map(|part| report["clusters"][0]["parts"][part]["convergence_ms_max"].as_f64().unwrap())
    });
    assert_eq!(times[0], times[1]);
    let [untouched, paused] = times[0];
    assert!(untouched < paused && paused < 500.0, "{times:?}");
}

#[test]
fn the_shares_of_each_ring_add_up_to_one() {
    let (_, report) =
        run(&two_stores(json!({"ring": {}}), json!({"ring": {"nodes": 4}}), json!({"duration_ms": 500})));
    let cluster = &report["clusters"][0];
    let mut all = Vec::new();
    for (part, count) in [("x", 3), ("y", 4)] {
        let nodes = cluster["parts"][part]["ownership"]["nodes"].as_array().expect("nodes");
        let sum: f64 = nodes.iter().filter_map(|node| node["share"].as_f64()).sum();
        assert!(nodes.len() == count && (sum - 1.0).abs() < 1e-9, "{nodes:?}");
        assert!(nodes.iter().all(|node| node["node"].as_str().is_some_and(|name| name.starts_with(part))));
        all.extend(nodes.clone());
    }
    assert_eq!(cluster["ownership"]["nodes"], json!(all));
}

#[test]
fn a_ring_with_compare_and_set_runs_beside_a_database() {
    let requests = json!({"a": {"steps": ["write a"]}, "b": {"steps": ["read b", "write_if_unchanged b"]}});
    let more = json!({"workload": {"requests": requests}, "checks": {"promises": ["linearizable"]}});
    let (_, report) =
        run(&two_stores(json!({"database": {}}), json!({"ring": {"versions": "compare_and_set"}}), more));
    assert_eq!(report["checks"][0]["verdict"], "kept");
    assert!(report["clusters"][0]["parts"]["y"]["handled"].as_u64() > Some(50));
}

/// A service whose requests have the given steps on the data `a`, and that writes to all `stores`.
fn with_steps(stores: &[Value], steps: &[&[&str]], promise: &str) -> Value {
    let (mut parts, mut wires) =
        (json!({"people": {"users": {}}, "app": {"service": {}}}), vec![json!(["people", "app"])]);
    for (key, store) in ["x", "y"].into_iter().zip(stores) {
        parts[key] = store.clone();
        wires.push(json!(["app", key]));
    }
    let requests: serde_json::Map<String, Value> = steps
        .iter()
        .enumerate()
        .map(|(index, steps)| (format!("r{index}"), json!({"steps": steps})))
        .collect();
    let workload = json!({"keys": 3, "rate_per_s": 10, "data": {"a": {}}, "requests": requests});
    run(&drawn(parts, json!(wires), json!({"workload": workload, "checks": {"promises": [promise]}}))).1
}

#[test]
fn a_conditional_write_succeeds_on_a_deleted_row() {
    for store in [json!({"database": {}}), json!({"ring": {"versions": "compare_and_set"}})] {
        let report =
            with_steps(&[store], &[&["read a", "write_if_unchanged a"], &["delete a"]], "linearizable");
        assert!(
            report["clusters"][0]["operations"]["rejected"].as_u64() < Some(4),
            "{}",
            report["clusters"][0]["operations"]
        );
        assert_eq!(report["checks"][0]["verdict"], "kept");
    }
}

#[test]
fn additions_raise_no_false_alarm() {
    let (database, counters) = (json!({"database": {}}), json!({"ring": {"versions": "pn_counter"}}));
    let paxos = json!({"ring": {"versions": "compare_and_set"}});
    for (stores, promise) in [
        (vec![database.clone()], "linearizable"),
        (vec![counters], "each-effect-once"),
        (vec![database, paxos], "stores-agree"),
    ] {
        let report = with_steps(&stores, &[&["add 10 to a"], &["subtract 1 from a"], &["read a"]], promise);
        assert_eq!(report["checks"][0]["verdict"], "kept", "{promise}");
    }
}

#[test]
fn the_age_of_a_stale_count_is_undecided() {
    let wipe = json!({"at_ms": 500, "for_ms": 100, "do": {"crash": {"nodes": {"parts": ["db"]}, "disk_lost": true}}});
    let more = json!({
        "duration_ms": 20000, "workload": {"keys": 1, "counts": true, "rate_per_s": 100}, "faults": [wipe],
        "checks": {"promises": ["never-older-than:10s"]},
    });
    assert_eq!(verdict(&one_store(json!({"ring": {"versions": "g_counter"}}), more)), "undecided");
}

/// A primary that is cut from its replica dies at 5.06 s, while the spare shard is cut from the rest.
fn failover_with(split: &[Value], duration_ms: u32) -> Value {
    let cut =
        |one: &[&str], other: &[&str]| json!({"partition": {"groups": [{"nodes": one}, {"nodes": other}]}});
    let rest = ["y-config-1", "y-config-2", "y-config-3", "y-mysql-1-2"];
    let faults = [
        json!({"at_ms": 4000, "do": cut(&["y-mysql-1-1"], &["y-mysql-1-2"])}),
        json!({"at_ms": 5060, "do": {"crash": {"nodes": {"nodes": ["y-mysql-1-1"]}}}}),
        json!({"at_ms": 5060, "for_ms": 40_000, "do": cut(&["y-mysql-2-1", "y-mysql-2-2"], &rest)}),
    ];
    let sharded = json!({"database": {
        "shards": [{"from": "A", "to": "Z"}], "query_proxies": 1, "config_nodes": 3, "spare_shards": 1, "replicas": 1,
    }});
    let more = json!({"duration_ms": duration_ms, "faults": ([&faults[..], split].concat())});
    run(&two_stores(json!({"database": {}}), sharded, more)).1
}

#[test]
fn the_copy_of_a_stalled_split_hides_no_lost_write() {
    let lost = |report: &Value| report["clusters"][0]["lost_acknowledged_writes"].as_u64().unwrap();
    let expected = lost(&failover_with(&[], 20_000));
    assert!(expected > 0);
    let split = [json!({"at_ms": 5000, "do": {"split": {"database": "y", "shard": 1, "at": "B"}}})];
    // The split still waits at the end of the first run, and has ended in the second.
    for duration_ms in [20_000, 60_000] {
        let report = failover_with(&split, duration_ms);
        assert_eq!(lost(&report), expected, "{duration_ms} ms");
        let faults = report["faults"].as_array().unwrap();
        let split = faults.iter().find(|fault| fault["name"] == "split").unwrap();
        assert_eq!(split["touched"][0]["lost_writes"], expected, "{duration_ms} ms");
    }
}

#[test]
fn a_split_without_a_configuration_service_fails_and_says_why() {
    let faults = json!([{"at_ms": 500, "do": {"split": {"database": "x", "shard": 1, "at": "N"}}}]);
    let more = json!({"duration_ms": 1000, "faults": faults});
    let (session, report) = run(&two_stores(json!({"database": {}}), sharded(&[("A", "Z")]), more));
    let parts = &report["clusters"][0]["parts"];
    assert_eq!(parts["x"]["operations"][0]["state"], "failed");
    assert!(parts["x"]["operations"][0]["reason"].as_str().unwrap().contains("no configuration service"));
    assert!(parts["y"]["operations"][0].is_null());
    assert!(session.narration().any(|line| runs::story::tells(&line.text, "said.operation.failed")));
    assert!(!session.narration().any(|line| runs::story::tells(&line.text, "said.no_target")));
}

#[test]
fn the_page_calls_a_store_by_its_title_or_by_its_key_if_another_has_the_same() {
    let shown = |y: Value| {
        let (session, _) = run(&two_stores(json!({"database": {}}), y, json!({"duration_ms": 1000})));
        let layout = layout(&session);
        [
            Titles::of(&layout, None).put_into("shard 2 of **y**, row y"),
            Titles::with_parts(&layout).put_into("shard 1 split at N in y"),
        ]
    };
    assert_eq!(
        shown(json!({"database": {"name": "Stock"}})),
        ["shard 2 of **Stock**, row y", "shard 1 split at N in Stock"]
    );
    assert_eq!(shown(json!({"database": {}})), ["shard 2 of **Y**, row y", "shard 1 split at N in Y"]);
}

#[test]
fn the_ledger_of_a_cut_finds_the_lost_writes_of_a_second_database() {
    let sides = json!([{"nodes": ["y-mysql-1-1"]}, {"nodes": ["y-mysql-1-2", "y-config-1"]}]);
    let faults = json!([{"at_ms": 2000, "for_ms": 6000, "do": {"partition": {"groups": sides}}}]);
    let y = sharded(&[("A", "M"), ("N", "Z")]);
    let (session, _) =
        run(&two_stores(json!({"database": {}}), y, json!({"duration_ms": 14_000, "faults": faults})));
    let ledger = cut_ledger::of(&session, cut_ledger::healed_cuts(&session)[0].number, 0).unwrap();
    let lost = ledger.lines.iter().filter(|line| line[4] == "lost with the old primary").count();
    assert!(lost > 0);
    assert_eq!(lost as u64, session.clusters()[0].lost_acknowledged_writes());
    // The service and the query proxy are on neither side. The old primary accepted what was lost.
    let mut lost =
        ledger.writes.iter().zip(&ledger.lines).filter(|(_, line)| line[4] == "lost with the old primary");
    assert!(lost.all(|(write, _)| write.side == Some(0)));
}

#[test]
fn a_write_that_is_acknowledged_just_after_a_failover_is_blamed_on_the_old_primary() {
    let y = json!({"database": {
        "shards": [{"from": "A", "to": "Z"}], "query_proxies": 2, "config_nodes": 3, "spare_shards": 1, "replicas": 2,
        "replication": "asynchronous", "health_check": {"interval_ms": 300, "timeout_ms": 200, "threshold": 2},
    }});
    let rest =
        ["mysql-1-1", "mysql-1-2", "mysql-1-3", "mysql-2-2", "mysql-2-3", "config-1", "config-2", "config-3"];
    let sides = json!([{"nodes": ["y-mysql-2-1", "y-query-proxy-1"]}, {"nodes": rest.map(|node| format!("y-{node}"))}]);
    let more = json!({
        "seed": 1, "duration_ms": 4000, "workload": {"rate_per_s": 300, "reads": 0.1, "clients": 3},
        "faults": [
            {"at_ms": 2000, "do": {"split": {"database": "y", "shard": 1, "at": "N"}}},
            {"at_ms": 2200, "do": {"partition": {"groups": sides}}},
        ],
    });
    let (session, _) = run(&two_stores(json!({"database": {}}), y, more));
    let run = &session.clusters()[0];
    let blamed = run.losses().iter().map(|loss| run.world().body(loss.node).name());
    // First the promotion, then the writes that the old primary has acknowledged since.
    assert_eq!(Vec::from_iter(blamed), ["y-mysql-2-2", "y-mysql-2-1"]);
}
