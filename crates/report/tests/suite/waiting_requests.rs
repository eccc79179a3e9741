//! A request that still waits when a run ends is not an answered one.
//!
//! The oracle is a longer run of the same file, whose traffic stops where the short one ends.

use super::stores::report;
use faultline_engine::{Purpose, Stream};
use faultline_report::coverage::why_undecided;
use faultline_report::promises::PromiseStatus;
use faultline_report::run_report::RunReport;
use faultline_report::verdict::Verdict;
use faultline_scenario::promise::Promise;
use faultline_session::Session;
use faultline_session::frames::{ending_of, figures};
use faultline_test_runs::sketches::{drawn, sketch};
use faultline_test_runs::{input, run, scenario};
use faultline_test_worlds::seeds::Dice;
use serde_json::{Value, json};

const PROMISES: [&str; 6] = [
    "answered:95%",
    "available:80%",
    "p99-below:300ms",
    "no-acknowledged-write-lost",
    "never-older-than:100ms",
    "one-primary",
];

fn verdict(session: &Session, promise: &str) -> Verdict {
    PromiseStatus::of(promise.parse::<Promise>().unwrap(), &session.clusters()[0], session.script()).verdict()
}

/// Returns how many verdicts the waiting requests have broken.
fn check(seed: u64) -> u32 {
    let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 12));
    let mut file = drawn(&sketch(seed));
    let timeout_ms = [500, 3_000, 20_000][dice.below(3) as usize];
    file["workload"] =
        json!({"rate_per_s": 30, "reads": 0.5, "keys": 100, "clients": 3, "timeout_ms": timeout_ms});
    let parts = file["clusters"][0]["design"]["parts"].as_object().unwrap().keys();
    let parts = Vec::from_iter(
        parts.filter(|key| ["app", "db", "ring", "balancer"].iter().any(|stem| key.starts_with(stem))),
    );
    if parts.is_empty() {
        return 0;
    }
    let nodes = json!({"parts": [parts[dice.below(parts.len() as u32) as usize]]});
    let fault = match dice.below(3) {
        0 => json!({"crash": {"nodes": nodes}}),
        1 => json!({"pause": {"nodes": nodes}}),
        _ => json!({"partition": {"groups": [nodes, {"all": true}]}}),
    };
    let fault = json!({"at_ms": 3_000, "for_ms": 2_000 + dice.below(4_000), "do": fault});
    let mut changed = 0;
    for end_ms in [3_050, 3_400, 4_100, 4_900] {
        (file["duration_ms"], file["faults"]) = (end_ms.into(), json!([fault]));
        let short = run(scenario(&file));
        let stop = json!({"at_ms": end_ms, "do": {"load_spike": {"factor": 0}}});
        (file["duration_ms"], file["faults"]) = ((end_ms + timeout_ms + 10).into(), json!([fault, stop]));
        let mut long = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
        long.without_checkpoints();
        long.run_until(short.end());
        let counts = long.clusters()[0].recorder().counts;
        while long.clusters()[0].open_operations() > 0 && long.step() {}
        for promise in PROMISES.into_iter().filter(|promise| verdict(&long, promise) == Verdict::Broken) {
            assert_eq!(verdict(&short, promise), Verdict::Broken, "{promise} at {end_ms} ms: {file}");
            changed += u32::from(counts.errors() == 0);
        }
    }
    changed
}

#[test]
fn no_promise_is_kept_that_the_waiting_requests_break() {
    let changed: u32 = (1..=12).map(check).sum();
    assert!(changed > 10, "only {changed} verdicts depended on waiting requests");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn waiting_requests_many() {
    assert!((13..=200).map(check).sum::<u32>() > 200);
}

#[test]
fn requests_that_hang_break_checks_and_conditions_and_show_in_the_four_answers() {
    let mut file = input("runs/01-hanging-requests");
    file["checks"]["success_share_min"] = 0.95.into();
    let session = run(scenario(&file));
    let (hash, report) = (session.trace_hash(), report(&session));
    let verdicts = Vec::from_iter(report["checks"].as_array().unwrap().iter().map(|check| &check["verdict"]));
    assert_eq!(verdicts, ["broken", "broken"]);
    let cluster = &report["clusters"][0];
    assert_eq!(cluster["operations"]["under_way"], 296);
    assert_eq!(
        (&cluster["drained"]["operations"]["under_way"], &cluster["drained"]["operations"]["ok"]),
        (&json!(0), &json!(49))
    );
    assert_eq!(figures(&session, &session.clusters()[0]).answers.answered, Some(49.0 / 345.0));
    assert!(!ending_of(&session).designs[0].is_good);
    let none_fails = |report: &Value| {
        let operations = &report["clusters"][0]["operations"];
        operations["failed"] == 0 && operations["unknown"] == operations["under_way"]
    };
    assert!(none_fails(&report) && why_undecided(&report, none_fails).is_some());
    assert_eq!(session.trace_hash(), hash);
}

#[test]
fn requests_that_are_answered_after_the_end_count_as_slow_and_not_as_failed() {
    let mut file = input("runs/01-hanging-requests");
    file["faults"] =
        json!([{"at_ms": 15_000, "for_ms": 5_000, "do": {"pause": {"nodes": {"parts": ["db"]}}}}]);
    let session = run(scenario(&file));
    assert_eq!(
        [verdict(&session, "answered:100%"), verdict(&session, "p99-below:1000ms")],
        [Verdict::Kept, Verdict::Broken]
    );
    let answers = figures(&session, &session.clusters()[0]).answers;
    assert!(answers.answered == Some(1.0) && answers.p99_ms > Some(4_000.0), "{answers:?}");
}

#[test]
fn an_ordinary_report_has_no_second_set_of_figures() {
    let mut file = drawn("people>app app>db");
    file["workload"]["rate_per_s"] = 1_000.into();
    file["duration_ms"] = 3_000.into();
    let session = run(scenario(&file));
    assert!(session.clusters()[0].open_operations() > 0);
    assert_eq!(report(&session)["clusters"][0].get("drained"), None);
}

#[test]
fn every_recovery_is_judged_and_one_that_is_not_over_is_undecided() {
    let crash = |part: &str, at_ms: u32, for_ms: Option<u32>| json!({"at_ms": at_ms, "for_ms": for_ms, "do": {"crash": {"nodes": {"parts": [part]}}}});
    let harmless = json!({"at_ms": 19_000, "for_ms": 500, "do": {"clock_skew": {"offset_ms": 1, "nodes": {"parts": ["app"]}}}});
    for (faults, promise, expected) in [
        (json!([crash("app", 5_000, Some(2_000))]), "back-within:5s", Verdict::Kept),
        (json!([crash("app", 5_000, Some(2_000)), harmless]), "back-within:5s", Verdict::Kept),
        (json!([crash("app", 5_000, Some(2_000)), harmless]), "back-within:1s", Verdict::Broken),
        (json!([crash("db", 5_000, None), harmless]), "back-within:2s", Verdict::Broken),
        (json!([crash("db", 15_000, None)]), "back-within:10s", Verdict::Undecided),
        (json!([crash("db", 15_000, Some(4_500))]), "back-within:2s", Verdict::Undecided),
        (json!([crash("db", 5_000, Some(16_000))]), "back-within:5s", Verdict::Undecided),
        (
            json!([crash("app", 5_000, Some(2_000)), crash("db", 19_000, Some(5_000))]),
            "back-within:1s",
            Verdict::Broken,
        ),
    ] {
        let mut file = drawn("people>app app>db");
        (file["duration_ms"], file["faults"]) = (20_000.into(), faults.clone());
        let session = run(scenario(&file));
        let status = PromiseStatus::of(promise.parse().unwrap(), &session.clusters()[0], session.script());
        assert_eq!(status.verdict(), expected, "{promise} with {faults}: {}", status.said);
    }
}

#[test]
fn requests_that_are_answered_after_the_end_are_not_listed_as_unanswered() {
    let mut file = drawn("people>app app>db");
    (file["duration_ms"], file["workload"]) = (5_000.into(), json!({"rate_per_s": 20, "timeout_ms": 10_000}));
    file["faults"] =
        json!([{"at_ms": 4_000, "for_ms": 2_000, "do": {"pause": {"nodes": {"parts": ["app"]}}}}]);
    let session = run(scenario(&file));
    assert!(session.clusters()[0].open_operations() > 10);
    let text = faultline_report::brief::explained(&session, &RunReport::of(&session, None, None), false);
    assert!(
        text.contains("100 % of") && !text.contains("the others") && text.contains("from 4.0 to 6.0 s"),
        "{text}"
    );
}
