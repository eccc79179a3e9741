//! A promise is kept only if every operation that it covers was judged.

use super::lost_writes::verdicts;
use faultline_report::coverage::why_undecided;
use faultline_report::expression::Expression;
use faultline_report::run_report::RunReport;
use faultline_report::verdict::Verdict;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

fn report(design: Value, reads: f64, faults: Value, checks: Value) -> RunReport {
    let tree = json!({
        "version": 1, "name": "verdicts", "title": "Verdicts", "seed": 1, "duration_ms": 3000,
        "workload": {"rate_per_s": 100, "reads": reads, "keys": 100},
        "clusters": [{"design": design}], "faults": faults, "checks": checks,
    });
    RunReport::of(&run(scenario(&tree)), None, None)
}

fn one_database() -> Value {
    json!({"parts": {"people": {"users": {}}, "db": {"database": {}}}, "wires": [["people", "db"]]})
}

/// A service that passes writes on to a provider, and stores nothing.
fn no_store() -> Value {
    json!({"parts": {"people": {"users": {}}, "app": {"service": {}}, "mail": {"third_party": {}}}, "wires": [["people", "app"], ["app", "mail"]]})
}

#[test]
fn limits_and_promises_are_undecided_where_their_operations_were_not_judged() {
    let checks = json!({
        "lost_acknowledged_writes_max": 0, "stale_reads_max": 0,
        "promises": ["no-acknowledged-write-lost", "never-older-than:1s", "linearizable", "answered:99%"],
    });
    let unjudged = report(no_store(), 0.5, json!([]), checks.clone());
    let (answered, others) = unjudged.checks.split_last().expect("checks");
    assert!(answered.kept, "every request is counted: {answered}");
    for check in others {
        assert_eq!((check.verdict, check.kept), (Verdict::Undecided, false), "{check}");
        assert_eq!(check.parts, ["app"], "{check}");
        assert!(check.to_string().contains("is undecided: requests that end at app"), "{check}");
    }
    assert_eq!(json!(others[0])["verdict"], "undecided");
    assert_eq!(verdicts(&report(one_database(), 0.5, json!([]), checks)), [Verdict::Kept; 6]);
}

#[test]
fn a_promise_that_covers_no_operation_is_kept_and_says_so() {
    let checks =
        json!({"promises": ["no-acknowledged-write-lost", "stores-agree", "every-view-counted-once"]});
    for check in report(one_database(), 1.0, json!([]), checks).checks {
        assert!(
            check.kept && check.to_string().contains("no operation of this run could break it"),
            "{check}"
        );
    }
}

#[test]
fn a_limit_on_latency_is_undecided_when_every_request_fails() {
    let crash = json!([{"at_ms": 0, "do": {"crash": {"nodes": {"parts": ["db"]}}}}]);
    let checks = json!({"latency_ms_p99_max": 50, "promises": ["p99-below:50ms", "answered:1%"]});
    let found = verdicts(&report(one_database(), 0.5, crash, checks));
    assert_eq!(found, [Verdict::Undecided, Verdict::Undecided, Verdict::Broken]);
}

#[test]
fn counters_without_a_stale_read_are_not_called_linearizable() {
    let ring = json!({"versions": "g_counter"});
    let design =
        json!({"parts": {"people": {"users": {}}, "ring": {"ring": ring}}, "wires": [["people", "ring"]]});
    let report = report(design, 0.5, json!([]), json!({"promises": ["linearizable", "serializable"]}));
    assert_eq!(report.clusters[0].stale_reads, 0);
    assert_eq!(verdicts(&report), [Verdict::Undecided; 2]);
}

#[test]
fn a_second_copy_in_counters_is_not_called_complete_after_a_fault() {
    let verdict = |faults: Value| {
        let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}},
            "ring": {"ring": {"versions": "pn_counter"}}});
        let tree = json!({
            "version": 1, "name": "verdicts", "title": "Verdicts", "duration_ms": 3000,
            "workload": {"rate_per_s": 100, "reads": 0.5, "keys": 100, "counts": true},
            "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], ["app", "db"], ["app", "ring"]]}}],
            "faults": faults, "checks": {"promises": ["stores-agree"]},
        });
        verdicts(&RunReport::of(&run(scenario(&tree)), None, None))
    };
    assert_eq!(verdict(json!([])), [Verdict::Kept]);
    let slow = json!([{"at_ms": 1000, "do": {"slow_disk": {"nodes": {"parts": ["ring"]}, "factor": 2}}}]);
    assert_eq!(verdict(slow), [Verdict::Undecided]);
}

#[test]
fn a_condition_is_undecided_only_if_unjudged_operations_could_falsify_it() {
    let is_undecided = |design: Value, condition: &str| {
        let facts = json!({"it": report(design, 0.5, json!([]), json!({})).clusters[0]});
        let condition = Expression::parse(condition).expect("a condition");
        assert_eq!(condition.holds(&facts), Ok(true));
        why_undecided(&facts, |worst| condition.holds(worst) == Ok(true)).is_some()
    };
    assert!(is_undecided(no_store(), "it.lost_acknowledged_writes == 0"));
    assert!(is_undecided(no_store(), "it.stale_reads < 10"));
    assert!(!is_undecided(no_store(), "it.lost_acknowledged_writes >= 0 and it.operations.ok > 0"));
    assert!(!is_undecided(one_database(), "it.lost_acknowledged_writes == 0"));
}

#[test]
fn a_kept_limit_on_latency_says_how_many_failed_requests_it_does_not_count() {
    let said = |faults: Value| {
        let report = report(one_database(), 0.5, faults, json!({"promises": ["p99-below:500ms"]}));
        assert_eq!(verdicts(&report), [Verdict::Kept]);
        report.checks[0].to_string()
    };
    let calm = said(json!([]));
    assert!(calm.contains("99 % of answers take at most") && !calm.contains("failed"), "{calm}");
    let outage = said(json!([{"at_ms": 1000, "do": {"kill": {"nodes": {"parts": ["db"]}}}}]));
    assert!(outage.contains("requests failed, which this promise does not count"), "{outage}");
}
