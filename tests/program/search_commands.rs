//! `faultline break`, as a shell script uses it.

use crate::command_line::{Scratch, error, faultline, out};
use crate::known_designs::known;
use serde_json::{Value, json};
use std::fs;

fn saved(scratch: &Scratch, title: &str) -> String {
    let path = scratch.path("design.json");
    fs::write(&path, json!(known(title).scenario).to_string()).expect("it can be written");
    path
}

fn answer(arguments: &[&str], code: i32) -> Value {
    let output = faultline(&[arguments, &["--json"]].concat());
    assert_eq!(output.status.code(), Some(code), "{}", error(&output));
    serde_json::from_str(&out(&output)).expect("it prints JSON")
}

#[test]
fn the_help_names_every_kind_of_fault_that_the_search_can_inject() {
    let kinds = "Kinds: crash, kill, pause, cut, one-way-cut, loss, slow, clock, spike, disk-lost.";
    for command in ["break", "harden"] {
        let help = out(&faultline(&[command, "--help"]));
        assert!(help.contains(kinds), "{help}");
    }
}

#[test]
fn what_it_writes_fails_its_check_with_the_same_trace_hash_whatever_the_jobs() {
    let scratch = Scratch::new("break");
    let (design, found) = (saved(&scratch, "Semi-sync"), scratch.path("found.json"));
    let broken = answer(&["break", &design, "--faults", "any-cut", "--jobs", "1", "--out", &found], 1);
    assert_eq!(broken, answer(&["break", &design, "--faults", "any-cut", "--jobs", "3"], 1));
    let (said, run) = (&broken["designs"][0]["broken"], answer(&["run", &found], 1));
    assert_eq!(run["trace_hash"], said["trace_hash"]);
    assert_eq!(run["clusters"][0]["lost_acknowledged_writes"].as_f64(), said["amount"].as_f64());
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_default_scenario_loses_a_write_within_a_few_runs() {
    let finding = &answer(&["break"], 1)["designs"][0];
    let runs = ["schedules", "shrink_runs"].map(|name| finding[name].as_u64().expect(name));
    assert!(finding["promise"] == "no-acknowledged-write-lost" && runs[0] <= 4 && runs[1] <= 30, "{runs:?}");
}

#[test]
fn a_search_goes_on_from_its_journal_and_overwrites_no_other_file() {
    let scratch = Scratch::new("journal");
    let (design, journal) = (saved(&scratch, "One server"), scratch.path("journal"));
    answer(&["break", &design, "--schedules", "20", "--journal", &journal], 0);
    let whole = answer(&["break", &design, "--schedules", "40"], 0);
    let text = fs::read_to_string(&journal).expect("it was written");
    fs::write(&journal, &text[..text.len() - 20]).expect("it can be cut off");
    assert_eq!(answer(&["break", &design, "--schedules", "40", "--journal", &journal], 0), whole);
    // What the journal says is not run again.
    fs::write(&journal, text.replace("\"simulated_ms\":", "\"simulated_ms\":1")).expect("it can be changed");
    assert_ne!(answer(&["break", &design, "--schedules", "40", "--journal", &journal], 0), whole);

    let before = fs::read(&design).expect("it is there");
    assert!(error(&faultline(&["break", &design, "--journal", &design])).contains("not a search journal"));
    assert!(error(&faultline(&["break", &design, "--out", &design])).contains("name another file"));
    assert_eq!(fs::read(&design).expect("it is there"), before);
}

#[test]
fn what_cannot_be_searched_is_refused_with_what_would_be_right() {
    for (option, value, right) in [
        ("--promise", "linearisable", "linearizable"),
        ("--promise", "p99-below:50", "p99-below:100ms"),
        ("--promise", "answered:101%", "0% to 100%"),
        ("--promise", "one-primary:1", "has no limit"),
        ("--promise", "every-view-counted-once", "counts no views"),
        ("--faults", "any-cuts", "any-cut"),
        ("--faults", "crash,fire", "one-way-cut"),
        ("--spare", "dbb", "db"),
        ("--spare", "mysql,service", "exclude fewer"),
        ("--schedules", "0", "1..="),
    ] {
        let output = faultline(&["break", "one-server", option, value]);
        assert!(
            output.status.code() == Some(2) && error(&output).contains(right),
            "{value}: {}",
            error(&output)
        );
    }
}
