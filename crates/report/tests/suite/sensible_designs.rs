//! A thousand [sketches](faultline_test_runs::sketches) run as they are drawn.

use super::architectures::unanswered;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse::parse;
use faultline_session::warnings::warnings;
use faultline_test_runs::sketches::{drawn, sketch};
use faultline_test_runs::{run, scenario};
use serde_json::json;
use std::ops::Range;

const DESIGNS: u64 = 1_000;

#[test]
fn none_of_a_thousand_sensible_designs_is_refused() {
    let refusal = |wires: String| Some(format!("{wires}: {}", parse(&drawn(&wires).to_string()).err()?));
    let refusals: Vec<String> = (0..DESIGNS).map(sketch).filter_map(refusal).collect();
    assert!(refusals.is_empty(), "{} are refused:\n{}", refusals.len(), refusals.join("\n"));
}

/// Runs a design without faults, and describes any problem.
fn trouble(wires: &str) -> Option<String> {
    let mut tree = drawn(wires);
    (tree["duration_ms"], tree["workload"]) = (
        5_000.into(),
        json!({"rate_per_s": 40, "reads": 0.5, "keys": 5_000, "zipf_theta": 0, "timeout_ms": 3_000}),
    );
    let session = run(scenario(&tree));
    let (said, report) =
        (warnings(&session).join("\n"), RunReport::of(&session, None, None).clusters.remove(0));
    let is_named = |key: &str| said.split([' ', ',', ':', '.', '\n']).any(|word| word == key);
    let idle: Vec<&String> = report
        .parts
        .iter()
        .filter(|(key, part)| part.handled == 0 && !is_named(key))
        .map(|(key, _)| key)
        .collect();
    let missing = report.copies.as_ref().map_or(0, |copies| copies.missing + copies.orphaned);
    let is_fine =
        idle.is_empty() && unanswered(&report) == 0 && report.lost_acknowledged_writes + missing == 0;
    (!is_fine).then(|| {
        format!(
            "{wires}: idle {idle:?}, failures {:?}, {} lost, {missing} missing",
            report.causes, report.lost_acknowledged_writes
        )
    })
}

fn run_well(seeds: Range<u64>) {
    let troubles: Vec<String> = seeds.filter_map(|seed| trouble(&sketch(seed))).collect();
    assert!(troubles.is_empty(), "{} have trouble:\n{}", troubles.len(), troubles.join("\n"));
}

#[test]
fn every_wired_part_gets_work_or_says_why_not() {
    run_well(0..DESIGNS / 10);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn every_wired_part_gets_work_in_all_sensible_designs() {
    run_well(0..DESIGNS);
}
