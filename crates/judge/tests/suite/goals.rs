//! A goal is kept, missed or undecided, and says what was measured.

use faultline_jobs::JobSource;
use faultline_judge::Verdict;
use faultline_judge::goal::{Goal, Judged};
use faultline_judge::work::{Done, Results};
use faultline_scenario::{Scenario, parse};
use serde_json::{Value, json};

pub fn scenario(seed: u64, database: &Value, more: &Value) -> Scenario {
    let mut file = json!({
        "version": 1, "name": "goals", "title": "Goals", "seed": seed, "duration_ms": 4000,
        "workload": {"rate_per_s": 40, "reads": 0.5},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": database}}, "wires": [["people", "db"]]}}],
    });
    file.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
    parse(&file.to_string()).unwrap()
}

fn goal(mut fields: Value) -> Goal {
    for field in ["name", "label", "missed"] {
        fields[field] = field.into();
    }
    serde_json::from_value(fields).unwrap()
}

/// Judges a goal by made-up reports of a design, one for each run.
fn judged_by(goal: &Goal, reports: &[Value]) -> Judged {
    let scenarios =
        Vec::from_iter((1..=reports.len() as u64).map(|seed| scenario(seed, &json!({}), &json!({}))));
    let mut results = Results::default();
    results.want(&goal.judge(&scenarios, &results).unwrap().unwrap_err());
    for report in reports {
        let (ticket, _) = results.take().unwrap();
        results.hear(ticket, Done::Ran(json!({"report": {"clusters": [report]}}).to_string()));
    }
    goal.judge(&scenarios, &results).unwrap().unwrap()
}

fn judged(goal: &Goal, scenario: Scenario) -> Judged {
    let scenarios = [scenario];
    Results::default()
        .settle(|results| goal.judge(&scenarios, results).unwrap().map_err(|mut work| work.remove(0)))
}

#[test]
fn a_goal_that_is_just_missed_does_not_read_as_if_it_were_kept() {
    let answers = goal(json!({"figure": "it.ok / 100000", "unit": "share", "at_least": 0.99}));
    let judged = judged_by(&answers, &[98_999, 99_000, 99_900].map(|ok| json!({"ok": ok})));
    assert_eq!(judged.found("; "), "a little less than 99 %; 99 %; 99.9 %");
    assert_eq!((judged.verdict, judged.missed.as_deref()), (Verdict::Broken, Some("missed")));
    let budget = goal(json!({"figure": "it.usd", "unit": "usd", "at_most": 500}));
    assert_eq!(judged_by(&budget, &[json!({"usd": 500.01})]).found(""), "a little more than $500");
}

#[test]
fn a_figure_that_is_only_a_lower_bound_can_miss_a_goal_but_not_meet_it() {
    let fresh = goal(json!({"figure": "it.stale_reads", "at_most": 0}));
    let report =
        |stale: u64| json!({"stale_reads": stale, "unjudged": {"stale_reads": {"reason": "nobody looked"}}});
    let open = judged_by(&fresh, &[report(0)]);
    assert_eq!((open.verdict, open.is_met, &open.missed), (Verdict::Undecided, false, &None));
    assert_eq!(open.found(""), "undecided: nobody looked");
    assert_eq!(judged_by(&fresh, &[report(0), report(2)]).verdict, Verdict::Broken);
    assert_eq!(judged_by(&fresh, &[json!({"stale_reads": 0})]).verdict, Verdict::Kept);
}

#[test]
fn each_promise_gets_the_verdict_of_its_own_check() {
    let crash = json!({
        "faults": [{"at_ms": 1000, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}],
        "checks": {"stale_reads_max": 1000, "promises": ["one-primary", "no-acknowledged-write-lost"]},
    });
    let run = scenario(1, &json!({"replicas": 1, "config_nodes": 1, "binlog_send_ms": 500}), &crash);
    assert_eq!(judged(&goal(json!({"promise": "one-primary"})), run.clone()).verdict, Verdict::Kept);
    let lost = judged(&goal(json!({"promise": "no-acknowledged-write-lost"})), run);
    assert!(lost.verdict == Verdict::Broken && lost.found("").contains("lost"), "{lost:?}");
}

#[test]
fn a_kind_names_its_first_part_in_a_figure() {
    let by = |name: &str| {
        let handled = goal(json!({"figure": format!("it.parts.{name}.handled"), "at_least": 100}));
        judged(&handled, scenario(1, &json!({}), &json!({}))).runs[0].number
    };
    assert!(by("db") > Some(100.0));
    assert_eq!(by("database"), by("db"));
}
