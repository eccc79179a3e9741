//! Tests that a design which keeps up before a fault keeps up again afterwards: queues drain, and failures
//! stop. It may stay down only for a reason that its run reports.

use super::loaded_designs::{Loaded, check_all, many, one_of};
use faultline_cluster::trouble::Trouble;
use faultline_engine::SimTime;
use faultline_measure::recorder::Counts;
use faultline_session::Session;
use serde_json::json;

const FAULT_MS: u64 = 15_000;
/// The start and the end of the run's final period, in which the design must be healthy, in milliseconds.
const LATE_MS: u64 = 105_000;
const END_MS: u64 = 120_000;
/// The share of requests that may fail in a design which keeps up: at 80 % load, a queue is long now and then.
const FAILING_MAX: f64 = 0.002;

/// Runs until `at_ms`, and returns the request counts and the number of writes that wait in logs.
fn look(session: &mut Session, at_ms: u64) -> (Counts, u64) {
    session.run_until(SimTime::from_ms(at_ms));
    let run = &session.clusters()[0];
    (run.recorder().counts, run.writes_waiting().unwrap_or(0))
}

fn is_failing(counts: &Counts) -> bool {
    counts.failures() as f64 > FAILING_MAX * counts.invoked as f64
}

fn check(seed: u64) -> Result<bool, String> {
    let mut design = Loaded::draw(seed, 30, 80);
    let node = one_of(&mut design.dice, &design.nodes);
    let fault = design.fault_at(&node);
    design.file["duration_ms"] = END_MS.into();
    let rate = design.file["workload"]["rate_per_s"].as_f64().unwrap();
    let mut calm = design.open();
    let (counts, waiting) = look(&mut calm, 40_000);
    if is_failing(&counts) || waiting as f64 > rate {
        return Ok(false);
    }
    design.file["faults"] =
        json!([{"at_ms": FAULT_MS, "for_ms": 500 + design.dice.below(14_500), "do": fault}]);
    let mut session = design.open();
    let (before, waited) = look(&mut session, LATE_MS);
    let (after, waits) = look(&mut session, END_MS);
    let (late, run) = (after.since(&before), &session.clusters()[0]);
    let named = run.blamed().iter().filter(|blamed| blamed.until >= SimTime::from_ms(LATE_MS));
    let named: Vec<Trouble> = named.map(|blamed| blamed.cause.trouble).collect();
    let problem = if is_failing(&late) && !named.contains(&Trouble::RetryStorm) {
        format!("{} of {} requests fail long after, put down to {named:?}", late.failures(), late.invoked)
    } else if waits as f64 > rate && waits >= waited {
        format!("{waits} writes wait in the log, and {waited} did before")
    } else {
        return Ok(true);
    };
    Err(format!("{problem}\n{}", design.file))
}

#[test]
fn loaded_designs_recover_from_a_fault() {
    check_all(1..=8, check);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn recovery_many() {
    check_all(many(), check);
}
