//! Checks that a ring's callers avoid a dead node until it answers a heartbeat, without losing requests on
//! probes.

use faultline_engine::SimTime;
use faultline_measure::cause::describe;
use faultline_report::run_report::RunReport;
use faultline_session::Session;
use faultline_session::command::Command;
use faultline_test_runs::scenario;
use faultline_workload::operation::Cause;
use serde_json::{Value, json};

/// Opens a session with a three-node ring, three replicas and consistency level ONE. `c-ring-2` is down from
/// 5 s to 30 s.
fn session(mut parts: Value, wires: &Value, token_aware: bool) -> Session {
    parts["u"] = json!({"users": {}});
    parts["c"] = json!({"ring": {"nodes": 3, "n": 3, "write_level": "one", "read_level": "one", "token_aware": token_aware}});
    let scenario = scenario(&json!({
        "version": 1, "name": "dead-node", "title": "Dead node", "duration_ms": 40_000,
        "workload": {"rate_per_s": 200, "reads": 0.5, "zipf_theta": 0},
        "clusters": [{"design": {"parts": parts, "wires": wires}}],
        "faults": [{"at_ms": 5_000, "for_ms": 25_000, "do": {"crash": {"nodes": {"nodes": ["c-ring-2"]}}}}]
    }));
    Session::open(scenario, None, Vec::new(), None).expect("it is valid")
}

/// Advances a run to the given second, and returns the number of operations that ended unsuccessfully.
fn not_ok_until(session: &mut Session, second: u64) -> u64 {
    session.run_until(SimTime::from_ms(1_000 * second));
    let causes = RunReport::of(session, None, None).clusters.remove(0).causes;
    let under_way = describe(Cause::RunEnded);
    causes.iter().filter(|cause| cause.cause != under_way).map(|cause| cause.count).sum()
}

#[test]
fn no_request_fails_once_every_caller_has_noticed_a_dead_node() {
    let direct = (json!({}), json!([["u", "c"]]));
    let by_a_service = (json!({"app": {"service": {}}}), json!([["u", "app"], ["app", "c"]]));
    let with_a_log = (
        json!({"app": {"service": {}}, "log": {"event_log": {}}, "w": {"workers": {}}}),
        json!([["u", "app"], ["app", "c"], ["app", "log"], ["w", "log"], ["w", "c"]]),
    );
    for (parts, wires) in [direct, by_a_service, with_a_log] {
        for token_aware in [false, true] {
            let mut session = session(parts.clone(), &wires, token_aware);
            let noticing = not_ok_until(&mut session, 18);
            assert!(noticing > 0, "{wires}: the crash hit nobody");
            assert_eq!(not_ok_until(&mut session, 29), noticing, "{wires}, token aware: {token_aware}");
            let parts = &RunReport::of(&session, None, None).clusters[0].parts;
            let waiting: u64 = parts.values().filter_map(|part| part.events_waiting).sum();
            assert!(waiting < 200, "{wires}, token aware: {token_aware}: {waiting} events wait");
        }
    }
}

#[test]
fn a_node_that_is_back_coordinates_its_share_again() {
    for token_aware in [false, true] {
        let mut session = session(json!({}), &json!([["u", "c"]]), token_aware);
        // Whoever asks the node again notices when it dies again.
        let before = not_ok_until(&mut session, 34);
        let crash =
            serde_json::from_value(json!({"crash": {"nodes": {"nodes": ["c-ring-2"]}}})).expect("a fault");
        session.act(Command::Begin { fault: crash, for_ms: None }).expect("it begins");
        let hit = not_ok_until(&mut session, 39) - before;
        assert!(hit > 30, "token aware: {token_aware}: only {hit} requests went to it");
    }
}

#[test]
fn readers_of_a_counting_service_leave_a_dead_node_out_too() {
    let scenario = scenario(&json!({
        "version": 1, "name": "counting", "title": "Counting", "duration_ms": 30_000,
        "workload": {"rate_per_s": 200, "reads": 0.5}, "clusters": [{"gossip_ring": {"service": {}}}],
        "faults": [{"at_ms": 3_000, "do": {"crash": {"nodes": {"nodes": ["ring-2"]}}}}]
    }));
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it is valid");
    let noticing = not_ok_until(&mut session, 15);
    assert!(noticing > 0, "the crash hit nobody");
    assert_eq!(not_ok_until(&mut session, 30), noticing);
}
