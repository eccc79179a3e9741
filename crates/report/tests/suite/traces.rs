//! Traces of requests. The oracle is a delay that the test puts in, and the latency that the client measured.

use crate::stores::drawn;
use faultline_content::presets::PRESETS;
use faultline_engine::{SimDuration, SimTime};
use faultline_session::Session;
use faultline_session::trace_view::TraceQuestion;
use faultline_session::tracing::{examples, requests, trace};
use faultline_test_runs as runs;
use faultline_trace::{Activity, Span, Trace, Waiting};
use faultline_words::trace_words::Example;
use serde_json::{Value, json};

/// Runs users, a service and a store for 5 s. The faults begin after 1 s.
fn run(service: Value, store: Value, workload: Value, faults: &[Value]) -> Session {
    let parts = json!({"people": {"users": {}}, "app": {"service": service}, "db": store});
    let faults = Vec::from_iter(faults.iter().map(|fault| json!({"at_ms": 1000, "do": fault})));
    let more = json!({"duration_ms": 5000, "workload": workload, "faults": faults});
    runs::run(runs::scenario(&drawn(parts, json!([["people", "app"], ["app", "db"]]), more)))
}

/// Traces the last example of a kind, which is a write if there is one, among the requests that end after 1.5 s.
fn example(session: &Session, wanted: Example) -> Trace {
    let (requests, _) = requests(session, 0, SimTime::from_ms(1500), SimTime::from_ms(2900));
    let (_, request) =
        examples(session, 0, &requests).into_iter().rfind(|(example, _)| *example == wanted).unwrap();
    let trace = trace(session, 0, &request).unwrap();
    assert_adds_up(&trace, "");
    trace
}

fn assert_adds_up(trace: &Trace, name: &str) {
    let ends = trace.spans.iter().map(|span| span.end);
    let begins = trace.spans.iter().map(|span| span.begin).chain([trace.request.completed]);
    assert!([trace.request.invoked].into_iter().chain(ends).eq(begins), "{name} has a gap: {trace:#?}");
    let unknown = trace.time_in(|span| span.activity == Activity::Unattributed);
    assert!(unknown.0 * 100 <= trace.request.latency().0, "{name}: {trace:#?}");
}

fn name<'s>(session: &'s Session, span: &Span) -> &'s str {
    session.clusters()[0].world().body(span.node).name()
}

/// Asserts that nine tenths of a request's time go to one activity at one node.
#[track_caller]
fn assert_mostly(session: &Session, trace: &Trace, node: &str, activity: Activity) {
    let time = trace.time_in(|span| span.activity == activity && name(session, span) == node);
    assert!(time.0 * 10 >= trace.request.latency().0 * 9, "{trace:#?}");
}

fn at(node: &str) -> Value {
    json!({"nodes": [node]})
}

const PRIMARY: &str = "db-mysql-1-1";
const REPLICA: &str = "db-mysql-1-2";

#[test]
fn a_delay_in_a_link_appears_in_that_link() {
    let delay =
        json!({"delay": {"from": at("app-service-1"), "to": at(PRIMARY), "extra": {"constant_ms": 70}}});
    let session = run(json!({}), json!({"database": {}}), json!({"reads": 1}), &[delay]);
    let trace = example(&session, Example::Typical);
    let delayed = trace.time_in(|span| {
        span.to.is_some() && name(&session, span) == "app-service-1" && span.duration().0 > 5_000_000
    });
    assert!((70.0..72.0).contains(&delayed.as_ms_f64()), "{trace:#?}");
}

#[test]
fn a_slow_disk_appears_at_its_node_and_at_a_replica_only_if_writes_wait_for_it() {
    let with = |replication: &str, node: &str| {
        let slow = json!({"slow_disk": {"nodes": at(node), "factor": 200}});
        let store = json!({"database": {"replicas": 1, "replication": replication}});
        let session = run(json!({}), store, json!({"reads": 0, "rate_per_s": 4}), &[slow]);
        (example(&session, Example::Typical), session)
    };
    let (trace, session) = with("asynchronous", PRIMARY);
    assert_mostly(&session, &trace, PRIMARY, Activity::Disk);
    let (trace, session) = with("synchronous", REPLICA);
    assert_mostly(&session, &trace, REPLICA, Activity::Disk);
    assert!(trace.time_in(|span| span.is_for_replicas).0 * 10 >= trace.request.latency().0 * 9);
    let (trace, session) = with("asynchronous", REPLICA);
    assert_eq!(trace.time_in(|span| span.is_for_replicas), SimDuration::ZERO);
    assert!(trace.others.iter().any(|span| span.to == session.clusters()[0].world().find(REPLICA)));
}

#[test]
fn a_hot_row_appears_as_its_lock_and_a_small_pool_as_its_connections() {
    let slow = [json!({"slow_disk": {"nodes": at(PRIMARY), "factor": 10}})];
    let workload = json!({"reads": 0, "keys": 1, "rate_per_s": 200, "timeout_ms": 5000});
    let with = |pool: u32| {
        run(json!({"pool_size": pool, "timeout_ms": 5000}), json!({"database": {}}), workload.clone(), &slow)
    };
    let session = with(140);
    assert_mostly(&session, &example(&session, Example::Slow), PRIMARY, Activity::Waiting(Waiting::Lock));
    let session = with(1);
    assert_mostly(
        &session,
        &example(&session, Example::Slow),
        "app-service-1",
        Activity::Waiting(Waiting::Connection),
    );
}

#[test]
fn a_quorum_waits_for_a_slow_replica_only_if_it_needs_it() {
    let delay =
        [json!({"delay": {"from": {"parts": ["db"]}, "to": at("db-ring-3"), "extra": {"constant_ms": 50}}})];
    let replicas_ms = |w: u32| {
        let session =
            run(json!({}), json!({"ring": {"w": w}}), json!({"reads": 0, "rate_per_s": 100}), &delay);
        example(&session, Example::Typical).time_in(|span| span.is_for_replicas).as_ms_f64()
    };
    let (of_two, of_three) = (replicas_ms(2), replicas_ms(3));
    assert!(of_two < 5.0 && (50.0..55.0).contains(&of_three), "{of_two} ms and {of_three} ms");
}

#[test]
fn the_path_of_a_request_that_timed_out_ends_at_the_fault() {
    let cut = json!({"partition": {"groups": [at("app-service-1"), at(PRIMARY)]}});
    for (fault, node, activity) in [
        (json!({"crash": {"nodes": at(PRIMARY)}}), PRIMARY, Activity::Down),
        (json!({"pause": {"nodes": at(PRIMARY)}}), PRIMARY, Activity::Paused),
        (json!({"pause": {"nodes": at("app-service-1")}}), "app-service-1", Activity::Paused),
        (cut, "app-service-1", Activity::Blocked),
        (json!({"slow_disk": {"nodes": at(PRIMARY), "factor": 200}}), PRIMARY, Activity::Disk),
    ] {
        let workload = json!({"reads": 0, "rate_per_s": 5, "timeout_ms": 300});
        let session = run(json!({"pool_size": 100}), json!({"database": {}}), workload, &[fault]);
        assert_mostly(&session, &example(&session, Example::Failed), node, activity);
    }
}

#[test]
fn a_request_whose_event_cannot_be_sent_waits_for_the_log_at_its_own_node() {
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "log": {"event_log": {}}, "workers": {"workers": {}}, "db": {"database": {}},
    });
    let wires = json!([["people", "app"], ["app", "log"], ["log", "workers"], ["workers", "db"]]);
    let faults = json!([{"at_ms": 1000, "do": {"crash": {"nodes": {"parts": ["log"]}}}}]);
    let more = json!({"duration_ms": 5000, "workload": {"reads": 0, "rate_per_s": 20}, "faults": faults});
    let session = runs::run(runs::scenario(&drawn(parts, wires, more)));
    let trace = example(&session, Example::Failed);
    let at_log = trace.time_in(|span| match span.activity {
        Activity::Waiting(Waiting::Log(_)) => name(&session, span) == "app-service-1",
        _ => name(&session, span).starts_with("log-"),
    });
    assert!(at_log.0 * 10 >= trace.request.latency().0 * 9, "{trace:#?}");
}

#[test]
fn an_old_read_comes_with_the_write_that_reached_its_replica_too_late() {
    let delay = json!({"delay": {"from": at(PRIMARY), "to": at(REPLICA), "extra": {"constant_ms": 300}}});
    let store = json!({"database": {"replicas": 1, "replication": "asynchronous", "reads": "replica"}});
    let session = run(json!({}), store, json!({"reads": 0.5, "keys": 20, "rate_per_s": 50}), &[delay]);
    let question =
        TraceQuestion { cluster: 0, example: Example::OldRead, is_write: false, plan: None, request: None };
    let (read, write) = (example(&session, Example::OldRead), example(&session, Example::EarlierWrite));
    assert_eq!(read.request.key, write.request.key);
    assert!(write.request.completed <= read.request.invoked);
    let summary = &question.answer(&session).waterfalls[1].summary;
    assert!(summary.contains("It reached Database, server 2 only"), "{summary}");
}

#[test]
fn tracing_changes_no_trace_hash() {
    let session =
        run(json!({}), json!({"ring": {}}), json!({}), &[json!({"pause": {"nodes": at("db-ring-1")}})]);
    let request = requests(&session, 0, SimTime::ZERO, session.end()).0[0];
    for request in [None, Some(&request)] {
        let mut state = session.state_before(SimTime::ZERO);
        state.clusters[0].begin_tracing(request);
        state.run_until(session.end(), session.script());
        assert_eq!(state.clusters[0].trace_hash(), session.clusters()[0].trace_hash());
    }
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_the_examples_of_bundled_scenarios_add_up() {
    for preset in PRESETS.iter() {
        // The requests around the first fault.
        let mut session = Session::open(preset.scenario().unwrap(), None, Vec::new(), None).unwrap();
        let fault_ms = session.scenario().faults.first().map_or(2_000, |fault| fault.at_ms as u64);
        session.run_until(SimTime::from_ms(fault_ms + 2_000).min(session.end()));
        for cluster in 0..session.clusters().len() {
            let (requests, _) =
                requests(&session, cluster, SimTime::from_ms(fault_ms.saturating_sub(500)), session.now());
            let examples = examples(&session, cluster, &requests);
            assert!(!examples.is_empty() || session.scenario().script.is_some(), "{}", preset.name);
            for (_, request) in examples {
                assert_adds_up(&trace(&session, cluster, &request).expect(preset.name), preset.name);
            }
        }
    }
}

#[test]
fn an_example_can_be_asked_of_one_named_request() {
    let store =
        json!({"database": {"tables": "CREATE TABLE t (id BIGINT PRIMARY KEY, a BIGINT); -- 100 rows"}});
    let requests = json!({
        "absent": {"share": 1, "steps": ["SELECT a FROM t WHERE id = -1", "REQUIRE ROW"]},
        "look": {"share": 1, "steps": ["SELECT a FROM t WHERE id = ?"]},
        "set": {"share": 1, "steps": ["UPDATE t SET a = 1 WHERE id = ?"]},
    });
    let session = run(json!({}), store, json!({"rate_per_s": 30, "requests": requests}), &[]);
    for (plan, example, name) in
        [(0, Example::Failed, "absent"), (1, Example::Slow, "look"), (2, Example::Slow, "set")]
    {
        let question =
            TraceQuestion { cluster: 0, example, is_write: false, plan: Some(plan), request: None };
        let shown = &question.answer(&session).waterfalls[0];
        assert!(shown.summary.contains(name), "{name}: {}", shown.summary);
    }
}
