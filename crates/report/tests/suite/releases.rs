//! Tests the fault `deploy`. The oracles are the users' failures, and the nodes' restart counters.

use faultline_report::run_report::{ClusterReport, RunReport};
use faultline_scenario::parse::parse;
use faultline_session::Session;
use faultline_test_runs::sketches::drawn;
use faultline_test_runs::story::tells;
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

const RATE_PER_S: f64 = 400.0;
const DEPLOY_MS: f64 = 2_000.0;

fn deploy(rollout: &Value, version: &Value) -> Value {
    json!({"at_ms": DEPLOY_MS, "do": {"deploy": {"nodes": {"parts": ["app"]}, "rollout": rollout, "version": version}}})
}

/// Returns a scenario with four service nodes, each of which nearly always has a request in flight.
fn file(wires: &str, faults: &[Value]) -> Value {
    let mut file = drawn(wires);
    let parts = json!({
        "app": {"service": {"nodes": 4, "start_ms": 1000, "service": {"constant_ms": 1}}},
        "mail": {"third_party": {"latency": {"constant_ms": 150}}},
    });
    merge(&mut file["clusters"][0]["design"]["parts"], &parts);
    merge(&mut file, &json!({"duration_ms": 20_000, "workload": {"rate_per_s": RATE_PER_S}}));
    if let Some(balancer) = file.pointer_mut("/clusters/0/design/parts/balancer/load_balancer") {
        *balancer = json!({"max_fails": 0});
    }
    file["faults"] = json!(faults);
    file
}

fn balanced(faults: &[Value]) -> (Session, ClusterReport) {
    reported(&file("people>balancer balancer>app app>db app>mail", faults))
}

fn reported(file: &Value) -> (Session, ClusterReport) {
    let session = run(scenario(file));
    let report = RunReport::of(&session, None, None).clusters.remove(0);
    (session, report)
}

fn failures(report: &ClusterReport) -> u64 {
    report.operations.failed + report.operations.unknown - report.operations.under_way
}

fn restarts(session: &Session) -> Vec<u32> {
    let world = session.clusters()[0].world();
    let node = |number| world.find(&format!("app-service-{number}")).unwrap();
    (1..=4).map(|number| world.body(node(number)).incarnation()).collect()
}

fn mechanism(session: &Session) -> String {
    let explanations = faultline_session::frames::explanations(session, 0);
    let mut of_failures = explanations[0].main_causes().filter(|cause| cause.effect == "failures");
    of_failures.next().expect("requests have failed").mechanism.clone()
}

fn failures_after(session: &Session, ms: u64) -> u64 {
    let run = &session.clusters()[0];
    run.buckets()
        .iter()
        .skip((ms * 1_000_000 / run.bucket().0) as usize)
        .map(|bucket| bucket.counts.failures())
        .sum()
}

#[test]
fn a_rolling_release_fails_no_request_if_it_drains() {
    for wires in ["people>balancer balancer>app app>db app>mail", "people>app app>db app>mail"] {
        let (session, report) = reported(&file(wires, &[deploy(&json!({}), &json!({}))]));
        assert_eq!((failures(&report), restarts(&session)), (0, vec![1; 4]), "{wires}");

        let (session, report) = reported(&file(wires, &[deploy(&json!({"drain_ms": 0}), &json!({}))]));
        assert!(failures(&report) > 0, "{wires}: the killed nodes had requests");
        assert_eq!(mechanism(&session), "no_draining", "{wires}");
    }
}

#[test]
fn a_release_to_all_nodes_at_once_is_down_while_they_start() {
    let (session, report) = balanced(&[deploy(&json!({"strategy": "all_at_once"}), &json!({}))]);
    let seconds_down = failures(&report) as f64 / RATE_PER_S;
    assert!((1.0..1.6).contains(&seconds_down), "{seconds_down} s");
    assert_eq!(mechanism(&session), "release_downtime");
}

#[test]
fn a_canary_stops_a_bad_version_at_one_node() {
    let (session, report) = balanced(&[deploy(&json!({"strategy": "canary"}), &json!({"errors": 0.3}))]);
    assert_eq!(restarts(&session), [2, 0, 0, 0]);
    let release = &report.releases[0];
    assert!(release.rolled_back_ms.is_some() && release.completed_ms.is_none());
    // A few requests fail before the watch begins, and while the canary drains.
    let (counted, suffered) = (u64::from(release.canary_errors.unwrap()), failures(&report));
    assert!(
        counted > 0 && (counted..counted + 10).contains(&suffered),
        "{counted} counted, {suffered} suffered"
    );
    assert_eq!(mechanism(&session), "faulty_release");
    assert!(session.narration().any(|line| tells(&line.text, "said.release.canary_failed")));
}

#[test]
fn a_canary_is_judged_by_its_answers_and_not_by_its_version() {
    let canary = json!({"strategy": "canary", "watch_ms": 3000});
    let (session, _) = balanced(&[deploy(&canary, &json!({"errors": 0.005}))]);
    assert_eq!(restarts(&session), [1; 4], "a rare bug passes");

    let errors = json!({"at_ms": 0, "do": {"errors": {"nodes": {"parts": ["mail"]}, "share": 0.5}}});
    let (session, _) = balanced(&[errors, deploy(&canary, &json!({}))]);
    assert_eq!(restarts(&session), [2, 0, 0, 0], "a good version fails while its provider does");
}

#[test]
fn a_version_survives_restarts_until_it_is_rolled_back() {
    let mut bad = deploy(&json!({"strategy": "all_at_once"}), &json!({"errors": 0.5}));
    let restart = json!({"at_ms": 6000, "do": {"restart": {"nodes": {"parts": ["app"]}}}});
    let (session, _) = balanced(&[bad.clone(), restart.clone()]);
    let share = failures_after(&session, 15_000) as f64 / (5.0 * RATE_PER_S);
    assert!((0.45..0.55).contains(&share), "{share}");

    bad["for_ms"] = json!(8000);
    let (session, report) = balanced(&[bad, restart]);
    assert_eq!((failures_after(&session, 15_000), restarts(&session)), (0, vec![3; 4]));
    assert!(report.effort.incidents.iter().any(|incident| incident.words.contains("rolled back")));
}

#[test]
fn a_rollback_returns_to_the_version_before() {
    let all = json!({"strategy": "all_at_once"});
    let mut second = deploy(&all, &json!({}));
    merge(&mut second, &json!({"at_ms": 6000, "for_ms": 4000}));
    let (session, _) = balanced(&[deploy(&all, &json!({"errors": 1})), second]);
    assert!(failures_after(&session, 15_000) as f64 > 4.5 * RATE_PER_S, "version 2 is back, with its bug");
}

#[test]
fn slow_and_cold_versions_delay_requests() {
    let with = |version: Value| balanced(&[deploy(&json!({}), &version)]);
    let p99 = |(_, report): &(Session, ClusterReport)| report.latency_ms.read.p99.unwrap();
    let usual = p99(&with(json!({"cold_requests": 0})));
    assert!(p99(&with(json!({"cold_slowdown": 15}))) > 2.0 * usual);
    assert!(p99(&with(json!({"slowdown": 10, "cold_requests": 0}))) > usual + 9.0);
    // Each node then needs three cores, and has two.
    assert_eq!(mechanism(&with(json!({"slowdown": 30})).0), "slow_release");
}

#[test]
fn a_dead_node_halts_the_rollout() {
    let crash = json!({"at_ms": 0, "do": {"crash": {"nodes": {"nodes": ["app-service-2"]}}}});
    let (session, report) = balanced(&[crash, deploy(&json!({}), &json!({}))]);
    assert_eq!((&restarts(&session)[2..], report.releases[0].completed_ms), (&[0, 0][..], None));
}

#[test]
fn a_wrong_number_is_refused_with_its_place() {
    let file = file("people>app app>db app>mail", &[deploy(&json!({"batch": 0}), &json!({}))]);
    let error = parse(&file.to_string()).unwrap_err().to_string();
    assert!(error.contains("faults[0].do.deploy.rollout.batch"), "{error}");
}
