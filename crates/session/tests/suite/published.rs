//! Tests designs with event logs: a write is acknowledged once the log has it, and workers then apply it to
//! the stores.

use faultline_cluster::run::ClusterRun;
use faultline_scenario::parse;
use faultline_session::Session;
use faultline_test_runs::story::tells_with;
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

/// Returns a design whose service writes to a log, and reads the store that the log's workers fill.
/// `settings` overrides settings of its parts.
fn design(settings: Value) -> Value {
    let mut parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "log": {"event_log": {}}, "workers": {"workers": {}},
        "db": {"database": {}}
    });
    merge(&mut parts, &settings);
    let wires =
        json!([["people", "app"], ["app", "log"], ["app", "db"], ["workers", "log"], ["workers", "db"]]);
    json!({"design": {"name": "Later", "parts": parts, "wires": wires}})
}

/// Returns a scenario with ten seconds of 300 writes a second, spread over so many rows that few collide.
fn file(workload: Value, design: Value, faults: Value) -> Value {
    let mut all = json!({"rate_per_s": 300, "reads": 0.0, "keys": 100_000, "zipf_theta": 0.0});
    merge(&mut all, &workload);
    json!({
        "version": 1, "name": "later", "title": "Later", "duration_ms": 10_000, "workload": all, "faults": faults,
        "clusters": [design]
    })
}

fn ran(workload: Value, settings: Value, faults: Value) -> Session {
    run(scenario(&file(workload, design(settings), faults)))
}

fn crash(part: &str, at_ms: u32, for_ms: u32) -> Value {
    json!({"at_ms": at_ms, "for_ms": for_ms, "do": {"crash": {"nodes": {"parts": [part]}}}})
}

/// Returns the number of events in the log, and the number that no worker has processed.
fn written_and_waiting(run: &ClusterRun) -> (u64, u64) {
    let (_, log) = run.logs_now()[0];
    (log.written, log.written - log.done)
}

#[test]
fn writes_are_answered_while_the_store_is_down_and_get_there_when_it_is_back() {
    let broken = ran(json!({}), json!({}), json!([crash("db", 3_000, 10_000)]));
    let run = &broken.clusters()[0];
    assert_eq!(run.recorder().causes(), [], "nobody who writes notices");
    let (written, waiting) = written_and_waiting(run);
    assert!(written > 2_900 && waiting > 2_000, "{waiting} of {written} wait");
    assert_eq!(run.lost_acknowledged_writes(), 0, "what waits is not lost");
    let healed =
        ran(json!({}), json!({"db": {"database": {"start_ms": 0}}}), json!([crash("db", 3_000, 2_000)]));
    let run = &healed.clusters()[0];
    let (written, waiting) = written_and_waiting(run);
    assert!(waiting < 30, "{waiting} of {written} wait");
    let ledger = run.balance().expect("a ledger");
    assert!(ledger.waiting <= waiting, "{ledger:?}");
    assert_eq!(
        (run.lost_acknowledged_writes(), ledger.kept),
        (0, ledger.acknowledged - ledger.overwritten - ledger.waiting)
    );
    let told: Vec<&str> = healed.narration().map(|line| line.text.as_str()).collect();
    assert!(
        told.iter().any(|line| tells_with(line, "said.worker.no_answer", &[("node", "workers-worker-1")])),
        "{told:?}"
    );
}

#[test]
fn what_a_crash_of_the_worker_costs_is_as_it_was_set() {
    // Events wait for a slow store, so that a crash meets some of them.
    let slow = json!({"write_service": {"constant_ms": 20}});
    let outcome = |delivery: &str, keys: u32| {
        let settings = json!({
            "db": {"database": slow}, "workers": {"workers": {"delivery": delivery, "nodes": 2, "start_ms": 0}}
        });
        let workload = json!({"keys": keys, "reads": 0.5, "rate_per_s": 200});
        // The restarted workers get their partitions when their former sessions expire, 3 s after the crash.
        let quiet = json!({"at_ms": 8_000, "do": {"load_spike": {"factor": 0.0}}});
        let session = ran(workload, settings, json!([crash("workers", 3_000, 200), quiet]));
        let run = &session.clusters()[0];
        (run.lost_acknowledged_writes(), run.recorder().sessions.broken.monotonic_reads)
    };
    let lost = |delivery: &str| outcome(delivery, 300).0;
    assert!(lost("at_most_once") > 0, "what it had told the log and not done is lost");
    assert_eq!((lost("at_least_once"), lost("effectively_once")), (0, 0), "nothing else is");
    let (back, same) = (outcome("at_least_once", 10).1, outcome("effectively_once", 10).1);
    assert!(back > same, "rows go back where events are done again: {back} reads saw it, and {same}");
}

#[test]
fn a_log_that_syncs_later_loses_what_it_had_in_memory_and_the_report_says_so() {
    let lost = |sync: Value| {
        let settings = json!({"log": {"event_log": {"sync": sync}}, "db": {"database": {}}});
        // Workers are down, so that only the log has the writes.
        let faults = json!([crash("workers", 1_000, 9_000), crash("log", 5_000, 1_000)]);
        ran(json!({}), settings, faults).clusters()[0].lost_acknowledged_writes()
    };
    assert_eq!(lost(json!("every_write")), 0);
    let some = lost(json!({"every_ms": 1_000}));
    assert!((50..600).contains(&some), "about a second at 300 writes a second: {some}");
}

#[test]
fn a_broker_that_dies_costs_nothing_but_a_moment() {
    let faults =
        json!([{"at_ms": 4_000, "for_ms": 3_000, "do": {"crash": {"nodes": {"nodes": ["log-broker-1"]}}}}]);
    let session = ran(json!({}), json!({}), faults);
    let run = &session.clusters()[0];
    let errors = run.recorder().counts.errors();
    assert!(errors < 200, "others lead its partitions after a second: {errors} writes had no answer by then");
    assert_eq!(run.lost_acknowledged_writes(), 0);
    assert!(written_and_waiting(run).1 < 30);
}

#[test]
fn workers_share_the_partitions_and_more_of_them_do_more() {
    let waiting = |workers: u32, partitions: u32| {
        let settings = json!({
            "workers": {"workers": {"nodes": workers, "service": {"constant_ms": 8}, "machine": {"cores": 1}}},
            "log": {"event_log": {"partitions": partitions}}
        });
        written_and_waiting(&ran(json!({}), settings, json!([])).clusters()[0]).1
    };
    let (one, four, idle) = (waiting(1, 8), waiting(4, 8), waiting(4, 1));
    assert!(one > 1_000 && four < 100, "{one} wait for one worker, {four} for four");
    assert!(idle > 1_000, "one partition has one worker, whatever else there is: {idle} wait");
}

#[test]
fn reads_see_what_is_written_later_and_a_checker_says_how_old_it_was() {
    let session = ran(json!({"keys": 50, "reads": 0.5}), json!({}), json!([]));
    let run = &session.clusters()[0];
    assert!(run.recorder().counts.stale_reads > 50, "{}", run.recorder().counts.stale_reads);
    let oldest = run.recorder().stale_age_max.as_ms_f64();
    assert!(oldest < 3_000.0, "workers find each other at the start, and then keep up: {oldest} ms");
    assert_eq!(run.lost_acknowledged_writes(), 0);
}

#[test]
fn a_request_publishes_what_nobody_has_to_wait_for() {
    let orders = |mails: &str| {
        let wires = json!([
            ["people", "app"], {"from": "app", "to": "log", "data": ["mails"]}, ["app", "db"],
            ["workers", "log"], {"from": "workers", "to": "outbox"}
        ]);
        let mut file = file(json!({}), design(json!({})), json!([crash("outbox", 2_000, 9_000)]));
        file["workload"] = json!({
            "rate_per_s": 100, "keys": 1_000, "data": {"mails": {}, "orders": {}},
            "requests": {"order": {"steps": ["write orders", mails]}}
        });
        let design = &mut file["clusters"][0]["design"];
        design["parts"]["outbox"] = json!({"database": {}});
        design["wires"] = wires;
        file
    };
    let session = run(scenario(&orders("publish mails")));
    let run = &session.clusters()[0];
    assert_eq!((run.recorder().causes(), run.lost_acknowledged_writes()), (vec![], 0));
    assert!(written_and_waiting(run).1 > 700, "mails wait for their store, and orders do not");
    let error = parse::parse(&orders("publish orders").to_string()).expect_err("orders go to the database");
    assert!(error.to_string().contains("requests publish it"), "{error}");
}

#[test]
fn an_object_store_keeps_rows_and_takes_its_time() {
    let session = run(scenario(&json!({
        "version": 1, "name": "photos", "title": "Photos", "duration_ms": 10_000,
        "workload": {"rate_per_s": 100, "reads": 0.5, "deletes": 0.1, "keys": 200, "payload_bytes": 100_000},
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "app": {"service": {}}, "photos": {"object_store": {}}},
            "wires": [["people", "app"], ["app", "photos"]]
        }}]
    })));
    let run = &session.clusters()[0];
    let counts = run.recorder().counts;
    assert_eq!((run.recorder().causes(), counts.stale_reads, run.lost_acknowledged_writes()), (vec![], 0, 0));
    let median = run.recorder().reads.quantile_ms(0.5).expect("there were reads");
    assert!((20.0..60.0).contains(&median), "{median} ms to the first byte");
    assert!(run.backup_bytes() > 5_000_000, "{} bytes are paid for", run.backup_bytes());
    assert!(run.ledger().expect("a ledger").kept > 100);
}

#[test]
fn what_cannot_be_says_which_part_why_and_what_would_be_right() {
    let refused = |change: &dyn Fn(&mut Value)| {
        let mut file = file(json!({}), design(json!({})), json!([]));
        change(&mut file);
        parse::parse(&file.to_string()).expect_err("it cannot be").to_string()
    };
    let wires = |wires: Value| move |file: &mut Value| file["clusters"][0]["design"]["wires"] = wires.clone();
    let part = |key: &'static str, part: Value| {
        move |file: &mut Value| file["clusters"][0]["design"]["parts"][key] = part.clone()
    };
    let cases: [(String, &str); 8] = [
        (
            refused(&wires(json!([["people", "app"], ["app", "log"], ["app", "db"], ["workers", "db"]]))),
            "keeps events that nobody reads: add workers",
        ),
        (
            refused(&wires(json!([["people", "app"], ["app", "db"], ["workers", "db"]]))),
            "have nothing to do: draw a wire to them from an event log",
        ),
        (
            refused(&wires(json!([["people", "app"], ["app", "log"], ["app", "db"], ["workers", "log"]]))),
            "would have nowhere to write the events",
        ),
        (
            refused(&wires(json!([["people", "app"], ["app", "log"], ["app", "db"], ["log", "db"]]))),
            "an event log gives its events only to workers",
        ),
        (refused(&part("workers", json!({"workers": {"flush_ms": 100}}))), "flush_ms: is for workers that"),
        (refused(&|file: &mut Value| file["workload"]["counts"] = json!(true)), "they would count twice"),
        (
            refused(&|file: &mut Value| {
                file["workload"]["requests"] = json!({"book": {"steps": ["read", "write_if_unchanged"]}});
                file["workload"]["reads"] = json!(0.9);
            }),
            "but a write that happens only if nothing has changed cannot wait",
        ),
        (
            refused(&|file: &mut Value| {
                let design = &mut file["clusters"][0]["design"];
                design["parts"]["other"] = json!({"service": {}});
                design["parts"]["more"] = json!({"users": {}});
                let wires = design["wires"].as_array_mut().expect("a list");
                let to_log =
                    wires.iter_mut().find(|wire| **wire == json!(["app", "log"])).expect("it is there");
                *to_log = json!({"from": "app", "to": "log", "as": "instead"});
                wires.extend([json!(["more", "other"]), json!(["other", "db"])]);
            }),
            "writes rows to db itself, and app does so by way of log",
        ),
    ];
    for (error, wanted) in cases {
        assert!(error.contains(wanted), "\"{error}\" does not say \"{wanted}\"");
    }
}

#[test]
fn a_service_that_nobody_calls_writes_to_no_log() {
    let mut file = file(json!({}), design(json!({})), json!([]));
    let design = &mut file["clusters"][0]["design"];
    design["parts"]["other"] = json!({"service": {}});
    design["wires"][0] = json!(["people", "other"]);
    design["wires"].as_array_mut().expect("a list").push(json!(["other", "db"]));
    let session = run(scenario(&file));
    let run = &session.clusters()[0];
    assert_eq!((run.recorder().causes(), written_and_waiting(run)), (vec![], (0, 0)));
}
