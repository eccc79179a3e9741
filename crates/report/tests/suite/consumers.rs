//! Checks that workers drain their log after a burst, however long a fetched batch takes to process.

use faultline_report::run_report::RunReport;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

/// Runs a one-second burst followed by time to catch up. Returns the numbers of acknowledged and of still
/// waiting writes.
fn after_a_burst(rate_per_s: u32, partitions: u32, workers: Value) -> (u64, u64) {
    let parts = json!({
        "u": {"users": {}}, "app": {"service": {}}, "log": {"event_log": {"partitions": partitions}},
        "w": {"workers": workers}, "db": {"database": {}}
    });
    let wires = json!([["u", "app"], ["app", "db"], ["app", "log"], ["w", "log"], ["w", "db"]]);
    let session = run(scenario(&json!({
        "version": 1, "name": "burst", "title": "Burst", "duration_ms": 120_000,
        "workload": {"rate_per_s": rate_per_s, "reads": 0, "zipf_theta": 0},
        "clusters": [{"design": {"parts": parts, "wires": wires}}],
        "faults": [{"at_ms": 3_000, "for_ms": 1_000, "do": {"load_spike": {"factor": 20}}}]
    })));
    let report = &RunReport::of(&session, None, None).clusters[0];
    let waiting = report.parts.values().find_map(|part| part.events_waiting).expect("it has a log");
    (report.operations.ok, waiting)
}

#[test]
fn a_fetch_that_takes_longer_to_work_off_than_its_time_out_is_worked_off() {
    for delivery in ["at_most_once", "at_least_once", "effectively_once"] {
        let (ok, waiting) =
            after_a_burst(50, 1, json!({"service": {"constant_ms": 5}, "delivery": delivery}));
        assert!(ok > 6_000 && waiting < 10, "{delivery}: {waiting} of {ok} wait");
    }
}

#[test]
fn answers_that_wait_for_a_core_behind_slow_events_do_not_time_out() {
    // Thirty-two partitions share two cores, so that an answer waits up to six seconds for one.
    let (ok, waiting) = after_a_burst(3, 32, json!({"nodes": 1, "service": {"constant_ms": 400}}));
    assert!(ok > 350 && waiting < 20, "{waiting} of {ok} wait");
}
