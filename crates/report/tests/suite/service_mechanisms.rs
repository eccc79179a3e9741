//! Checks that each mechanism of the counting service has its intended, measurable effect.

use faultline_report::run_report::RunReport;
use faultline_report::service::ServiceReport;
use faultline_session::Session;
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

/// Runs variants of one counting service side by side. Traffic stops five seconds before the end.
fn compare(more: Value, differences: &[Value], mut faults: Vec<Value>) -> (Session, Vec<ServiceReport>) {
    let cluster = |(number, difference): (usize, &Value)| {
        let mut service = json!({
            "workers": {"nodes": 2, "window_ms": 2_000, "flush_ms": 500, "checkpoint_ms": 1_000},
            "log": {"partitions": 6}, "collectors": {}, "readers": {}
        });
        for part in [&more["service"], difference] {
            for (name, fields) in part.as_object().into_iter().flatten() {
                merge(&mut service[name], fields);
            }
        }
        json!({"sharded_sql": {"name": format!("Cluster {number}"), "service": service}})
    };
    let clusters: Vec<Value> = differences.iter().enumerate().map(cluster).collect();
    faults.push(json!({"at_ms": 15_000, "do": {"load_spike": {"factor": 0}}}));
    let mut workload = json!({"rate_per_s": 800, "reads": 0.1, "keys": 50, "clients": 4});
    if let Some(fields) = more.get("workload") {
        merge(&mut workload, fields);
    }
    let session = run(scenario(&json!({
        "version": 1, "name": "mechanism", "title": "A mechanism", "duration_ms": 20_000,
        "workload": workload, "clusters": clusters, "faults": faults
    })));
    let of = |run| ServiceReport::of(run, session.now()).expect("it has a service");
    let reports = session.clusters().iter().map(of).collect();
    (session, reports)
}

/// Returns a fault that makes the database unreachable from 4 s to 12 s.
fn outage() -> Vec<Value> {
    let groups = json!([{"roles": ["worker"]}, {"roles": ["query-proxy"]}]);
    vec![json!({"at_ms": 4_000, "for_ms": 8_000, "do": {"partition": {"groups": groups}}})]
}

#[test]
fn what_is_sent_twice_counts_once_if_the_log_or_the_workers_recognise_it() {
    // A broker that stands still for less than an election has the batch twice when it goes on.
    let pause = |(at_ms, broker): (u32, &str)| json!({"at_ms": at_ms, "for_ms": 500, "do": {"pause": {"nodes": {"nodes": [broker]}}}});
    let pauses = [(4_000, "broker-1"), (6_000, "broker-2"), (8_000, "broker-3")].map(pause).to_vec();
    let common = json!({"service": {"collectors": {"request_timeout_ms": 150}}});
    let differences = [
        json!({"collectors": {"idempotent": false}}),
        json!({"collectors": {"idempotent": false}, "workers": {"deduplicate_views": 100_000}}),
        json!({"collectors": {"idempotent": true}}),
    ];
    let (_, reports) = compare(common, &differences, pauses);
    let twice: Vec<u64> = reports.iter().map(|report| report.views.counted_twice).collect();
    assert!(twice[0] > 20, "neither: {twice:?}");
    assert!(twice[1] * 20 < twice[0], "a slot can be taken by another view: {twice:?}");
    assert_eq!(twice[2], 0);
    assert!(reports.iter().all(|report| report.views.missing == 0), "{reports:?}");
}

#[test]
fn errant_transactions_are_named_by_the_rows_of_the_service() {
    // The primary goes on taking sums while it is cut off from its replica, crashes, and returns as a replica.
    let groups = json!([{"nodes": ["mysql-1-1"]}, {"nodes": ["mysql-1-2"]}]);
    let faults = vec![
        json!({"at_ms": 3_000, "for_ms": 2_500, "do": {"partition": {"groups": groups}}}),
        json!({"at_ms": 5_000, "for_ms": 8_000, "do": {"crash": {"nodes": {"nodes": ["mysql-1-1"]}}}}),
    ];
    let (session, _) = compare(json!({}), &[json!({})], faults);
    let report = RunReport::of(&session, None, None);
    let rows = Vec::from_iter(report.clusters[0].errant.iter().map(|errant| &errant.key));
    let [counts, top] =
        ["/counts.", "/top."].map(|table| rows.iter().filter(|row| row.contains(table)).count());
    assert!(counts > 0 && top > 0 && counts + top == rows.len(), "{rows:?}");
}

#[test]
fn an_acknowledgement_is_worth_what_was_waited_for() {
    // One broker is cut off from the others, and goes on taking views for a while.
    let groups = json!([{"nodes": ["broker-1"]}, {"nodes": ["broker-2", "broker-3"]}]);
    let cut = json!({"at_ms": 5_000, "for_ms": 4_000, "do": {"partition": {"groups": groups}}});
    let differences = ["none", "leader", "all"].map(|acks| json!({"collectors": {"acks": acks}}));
    let (session, reports) = compare(json!({}), &differences, vec![cut]);
    let missing: Vec<u64> = reports.iter().map(|report| report.views.missing).collect();
    assert!(missing[0] > 10 && missing[1] > 10 && missing[2] == 0, "{missing:?}");
    let p50 = |cluster: usize| session.clusters()[cluster].summary(session.now()).write.p50_ms;
    assert!(p50(0) < p50(1) && p50(1) < p50(2), "{} {} {}", p50(0), p50(1), p50(2));
}

#[test]
fn videos_that_are_remembered_are_not_looked_up_again() {
    let look_ups = |entries: u32| json!({"workers": {"enrichment": {"cache_entries": entries}}});
    let (session, _) = compare(json!({}), &[look_ups(0), look_ups(10_000)], Vec::new());
    let asked = |cluster: usize| {
        let forecast = session.clusters()[cluster].forecast(session.now());
        forecast.roles.iter().find(|role| role.role == "query-proxy").expect("it is there").share_mean
    };
    assert!(asked(0) > 2.0 * asked(1), "{} {}", asked(0), asked(1));
}

#[test]
fn readers_that_remember_answer_sooner_and_later_views() {
    let remember = |entries: u32| json!({"readers": {"cache_entries": entries, "cache_ttl_ms": 2_000}});
    let more = json!({"workload": {"reads": 0.6, "joins": 0.5}});
    let (session, reports) = compare(more, &[remember(0), remember(1_000)], Vec::new());
    let p50 = |cluster: usize| session.clusters()[cluster].summary(session.now()).read.p50_ms;
    assert!(p50(1) < 0.8 * p50(0), "{} {}", p50(0), p50(1));
    assert_eq!(reports[0].pages_remembered, 0);
    assert!(reports[1].pages_remembered * 2 > reports[1].pages, "{:?}", reports[1]);
    assert!(reports[1].shown_after_ms.p99 > reports[0].shown_after_ms.p99, "{reports:?}");
}

#[test]
fn rows_that_find_no_room_go_to_disk_or_views_wait_in_the_log() {
    let spill = |rows: u32| json!({"workers": {"buffer_rows": 20, "spill_rows": rows}});
    let (_, reports) = compare(json!({}), &[spill(0), spill(100_000)], outage());
    assert!(reports[0].times_held_back > 0 && reports[0].times_spilled == 0, "{:?}", reports[0]);
    assert!(reports[1].times_held_back == 0 && reports[1].times_spilled > 0, "{:?}", reports[1]);
    for report in &reports {
        assert_eq!((report.views.missing, report.views.counted_twice), (0, 0), "{report:?}");
    }
}

#[test]
fn a_log_that_keeps_too_little_drops_what_nobody_has_read() {
    let keep = |views: u32| json!({"log": {"retention_views": views}});
    let common = json!({"service": {"workers": {"buffer_rows": 5, "spill_rows": 0}}});
    let (_, reports) = compare(common, &[keep(200), keep(1_000_000)], outage());
    assert!(reports[0].views.overtaken > 100, "{:?}", reports[0]);
    assert!(reports[0].views.missing >= reports[0].views.overtaken, "{:?}", reports[0]);
    assert_eq!((reports[1].views.overtaken, reports[1].views.missing), (0, 0));
}

#[test]
fn a_database_that_does_not_answer_is_left_alone_for_longer_and_longer() {
    let wait =
        |ms: u32| json!({"workers": {"backoff_ms": 20, "backoff_ms_max": ms, "write_timeout_ms": 100}});
    let (_, reports) = compare(json!({}), &[wait(20), wait(2_000)], outage());
    let again: Vec<u64> = reports.iter().map(|report| report.row_write_retries).collect();
    assert!(again[0] > 3 * again[1] && again[1] > 0, "{again:?}");
}
