//! Transactions: scripts get the answers of real MySQL and PostgreSQL, and the manual's example does what it says.

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, json_of, out};
use faultline_report::run_report::RunReport;
use faultline_scenario::parse;
use faultline_session::Session;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The report of a case's script at a level such as `mysql/serializable`.
fn played(case: &Value, level: &str) -> Value {
    let (engine, isolation) = level.split_once('/').expect("an engine and a level");
    let database = json!({"database": {"engine": engine, "isolation": isolation}});
    let scenario = json!({
        "version": 1, "name": "case", "title": "Case", "script": {"rows": case["initial"], "steps": case["steps"]},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": database}, "wires": [["people", "db"]]}}],
    });
    let scenario = parse(&scenario.to_string()).expect("it is a scenario");
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it is valid");
    session.without_checkpoints();
    session.run_until(session.end());
    json!(RunReport::of(&session, None, None).clusters[0])
}

/// The number of cases in a file, and by level the names of those that get other answers, another order or another table.
fn differences(file: &Path) -> (usize, BTreeMap<String, Vec<String>>) {
    let recording: Value = serde_json::from_slice(&fs::read(file).expect("it is there")).expect("it is JSON");
    let cases = recording["cases"].as_array().expect("a list");
    let mut differing: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for case in cases {
        for (level, real) in case["results"].as_object().expect("results by level") {
            let report = played(case, level);
            if ["answers", "order", "final"].iter().any(|field| report["script"][field] != real[field]) {
                differing.entry(level.clone()).or_default().push(case["name"].to_string());
            }
            if level.ends_with("serializable") {
                assert_eq!(report["transactions"]["cycles"], json!([]), "{} at {level}", case["name"]);
            }
        }
    }
    (cases.len(), differing)
}

#[test]
fn recorded_interleavings_get_the_answers_of_the_real_servers() {
    // `cargo xtask test --long twins` names a file that it has just recorded.
    if let Some(fresh) = std::env::var_os("FAULTLINE_INTERLEAVINGS") {
        let (cases, differing) = differences(Path::new(&fresh));
        println!("of {cases} fresh cases, these differ: {differing:?}");
        assert!(cases >= 100 && differing.values().all(|names| names.len() * 50 <= cases), "{differing:?}");
    }
    let folder = root().join("tests/twins/transactions/recordings");
    for file in ["named.json", "drawn.json"] {
        let (cases, differing) = differences(&folder.join(file));
        assert!(cases > 10 && differing.is_empty(), "{file}: {differing:?}");
    }
}

#[test]
fn the_example_of_the_manual_loses_money_unless_it_commits_in_two_phases() {
    let manual = fs::read_to_string(root().join("docs/transactions.md")).expect("it is there");
    let example =
        manual.split("```").find_map(|block| block.strip_prefix("json file=bank.json")).expect("a scenario");
    let scratch = Scratch::new("bank");
    let best_effort = faultline(&["run", &scratch.file("best.json", example)]);
    assert_eq!(best_effort.status.code(), Some(1));
    assert!(error(&best_effort).contains("too low"), "{}", error(&best_effort));
    let two_phase = scratch.file("two.json", example.replace("best_effort", "two_phase"));
    assert_eq!(json_of(&["run", &two_phase, "--json"])["clusters"][0]["transactions"]["total_change"], 0);
}

#[test]
fn the_released_sample_of_transactions_keeps_its_promises() {
    let sample = root().join("tests/released/3/transactions.json").display().to_string();
    let report = json_of(&["run", &sample, "--json"]);
    let transactions = &report["clusters"][0]["transactions"];
    assert!(
        transactions["committed"].as_u64() > Some(100) && transactions["compensations"].as_u64() > Some(0)
    );
}

#[test]
fn the_table_of_anomalies_is_printed_for_both_engines() {
    let text = out(&faultline(&["anomalies"]));
    let rows: Vec<&str> = text.lines().filter(|line| line.starts_with("  lost update")).collect();
    assert_eq!(rows.iter().map(|row| row.matches("happens").count()).collect::<Vec<_>>(), [3, 2], "{text}");
    let column_starts = |line: &str| {
        let starts =
            (3..line.len()).filter(|at| line[..*at].ends_with("  ") && !line[*at..].starts_with(' '));
        starts.collect::<Vec<usize>>()
    };
    let head = column_starts(text.lines().next().expect("a heading"));
    assert_eq!(head.len(), 4, "{text}");
    for row in text.lines().filter(|line| line.starts_with("  ")) {
        assert_eq!(column_starts(row), head, "columns collide in:\n{text}");
    }
}
