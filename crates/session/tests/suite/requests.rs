//! Tests multi-step requests: a seat is viewed, booked and paid for, also by two users at once.

use faultline_check::history::Operation;
use faultline_scenario::parse;
use faultline_session::Session;
use faultline_test_runs::{run, scenario};
use faultline_workload::data::Kinds;
use faultline_workload::operation::{Cause, OperationKind, Outcome};
use serde_json::{Value, json};

/// The index of the kind of data `payments`. Kinds are sorted by name, so it comes first.
const PAYMENTS: usize = 0;

/// Returns a scenario with separate stores for seats and payments behind a service. `steps` defines the
/// booking request.
fn booking(steps: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "seats", "title": "Seats", "duration_ms": 10_000, "faults": faults,
        "workload": {
            "rate_per_s": 400, "keys": 200, "data": {"seats": {}, "payments": {}},
            "requests": {"look": {"share": 3, "steps": ["read seats"]}, "book": {"steps": steps}}
        },
        "clusters": [{"design": {
            "parts": {
                "people": {"users": {}}, "balancer": {"load_balancer": {}}, "app": {"service": {"nodes": 2, "timeout_ms": 300}},
                "seats": {"database": {}}, "payments": {"database": {}}
            },
            "wires": [
                ["people", "balancer"], ["balancer", "app"],
                {"from": "app", "to": "payments", "data": ["payments"]}, ["app", "seats"]
            ]
        }}]
    })
}

fn lost(session: &Session) -> u64 {
    session.clusters()[0].lost_acknowledged_writes()
}

/// Returns the numbers of acknowledged writes to seats and to payments.
fn written(session: &Session) -> (usize, usize) {
    let kinds = Kinds::new(&[1.0, 1.0]);
    let is_written =
        |operation: &Operation| operation.kind == OperationKind::Write && operation.outcome.is_ok();
    let writes: Vec<Operation> = session.clusters()[0].history().filter(is_written).collect();
    let payments = writes.iter().filter(|write| kinds.of(write.key) == PAYMENTS).count();
    (writes.len() - payments, payments)
}

#[test]
fn two_who_saw_the_same_free_seat_book_it_both_unless_it_is_written_if_unchanged() {
    let careless =
        run(scenario(&booking(json!(["read seats", "write seats", "append payments"]), json!([]))));
    assert!(lost(&careless) > 0, "nobody's seat was taken away");
    let steps = json!(["read seats", "write_if_unchanged seats", "append payments"]);
    let careful = run(scenario(&booking(steps, json!([]))));
    assert_eq!(lost(&careful), 0);
    let refused = |operation: &Operation| operation.outcome == Outcome::Failed(Cause::ConditionFailed);
    assert!(careful.clusters()[0].history().any(|operation| refused(&operation)), "nobody comes too late");
    let (slots, payments) = written(&careful);
    assert_eq!(slots, payments, "who got no seat pays nothing");
    assert!(slots > 500, "{slots} seats");
}

#[test]
fn a_request_counts_once_whatever_its_steps() {
    let of = |steps: Value| run(scenario(&booking(steps, json!([])))).clusters()[0].recorder().counts;
    let (short, long) =
        (of(json!(["read seats"])), of(json!(["read seats", "append payments", "append seats"])));
    assert_eq!(short.invoked, long.invoked);
    assert!(short.ok > 3_900 && long.ok > 3_900, "{short:?} {long:?}");
}

#[test]
fn what_was_done_before_a_step_failed_stays_done() {
    let cut = json!([{"at_ms": 4_000, "for_ms": 4_000, "do": {"partition": {"groups": [{"parts": ["payments"]}, {"parts": ["app"]}]}}}]);
    let session = run(scenario(&booking(json!(["write seats", "append payments"]), cut)));
    let (slots, payments) = written(&session);
    assert!(slots > payments + 100, "{slots} seats are taken, and {payments} of them paid for");
    assert_eq!(session.clusters()[0].recorder().counts.stale_reads, 0);
}

#[test]
fn a_request_with_nobody_who_could_do_it_is_refused() {
    let right = booking(json!(["read seats", "write_if_unchanged seats", "append payments"]), json!([]));
    let refused = |change: &dyn Fn(&mut Value), expected: &str| {
        let mut wrong = right.clone();
        change(&mut wrong);
        let error = parse(&wrong.to_string()).expect_err(expected).to_string();
        assert!(error.contains(expected), "{error}");
    };
    let steps = |steps: Value| {
        move |wrong: &mut Value| wrong["workload"]["requests"]["book"]["steps"] = steps.clone()
    };
    refused(
        &steps(json!(["reed seats"])),
        "requests.book.steps[0]: is \"reed seats\"; it must begin with one of read, write",
    );
    refused(&steps(json!(["read seat"])), "seats");
    refused(&steps(json!(["read"])), "such as \"read payments\"");
    refused(&steps(json!(["write_if_unchanged seats"])), "a step before it must be \"read seats\"");
    refused(&steps(json!([])), "it must have 1 to 24");
    refused(&|wrong| wrong["workload"]["deletes"] = json!(0.1), "`workload.deletes`");
    refused(
        &|wrong| wrong["workload"]["data"]["payments"] = json!({"share": 0.000001}),
        "no row of payments",
    );
    let design = |wrong: &mut Value, field: &str, value: Value| wrong["clusters"][0]["design"][field] = value;
    refused(
        &|wrong| {
            design(wrong, "parts", json!({"people": {"users": {}}, "db": {"database": {}}}));
            design(wrong, "wires", json!([["people", "db"]]));
        },
        "a service does; put one between them",
    );
    refused(
        &|wrong| wrong["clusters"][0]["design"]["parts"]["seats"] = json!({"ring": {}}),
        "give such data to a database",
    );
}
