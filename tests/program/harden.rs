//! `faultline harden` lists weak spots, writes a design that `faultline break` cannot break, and says when it found none.

use crate::command_line::{Scratch, faultline, out};
use serde_json::Value;

const STORE_IN_MEMORY: &str = r#"{
  "version": 1, "name": "memory", "title": "Memory", "duration_ms": 20000, "workload": {"rate_per_s": 40, "reads": 0.5},
  "clusters": [{"design": {
    "parts": {"people": {"users": {}}, "app": {"service": {}}, "redis": {"cache": {}}},
    "wires": [["people", "app"], ["app", "redis"]]
  }}]
}"#;

const NO_LOSS: &str = "no-acknowledged-write-lost";

fn answer(arguments: &[&str]) -> (Option<i32>, Value) {
    let output = faultline(arguments);
    (output.status.code(), serde_json::from_str(&out(&output)).unwrap())
}

#[test]
fn the_written_design_holds_against_another_search_and_differs_only_in_its_design() {
    let scratch = Scratch::new("harden");
    let (file, fixed) = (scratch.file("memory.json", STORE_IN_MEMORY), scratch.file("fixed.json", ""));
    let (code, found) = answer(&["harden", &file, "--promise", NO_LOSS, "--out", &fixed, "--json"]);
    assert_eq!((code, &found["verdict"]), (Some(0), &"held".into()));
    assert_eq!(
        (&found["weak_spots"][0]["part"], &found["weak_spots"][0]["verdict"]),
        (&"redis".into(), &"broken".into())
    );
    assert_eq!(found["repairs"][0]["fixes"][0]["fix"], "persistence");
    let search = |file: &str| {
        answer(&["break", file, "--faults", "one-crash", "--schedules", "30", "--seed", "5", "--json"]).0
    };
    assert_eq!((search(&file), search(&fixed)), (Some(1), Some(0)));
    let [before, mut after] = [&file, &fixed]
        .map(|file| faultline_scenario::parse(&std::fs::read_to_string(file).unwrap()).unwrap());
    after.clusters = before.clusters.clone();
    assert_eq!(after, before);
}

#[test]
fn a_promise_that_no_design_keeps_exits_with_1_and_writes_nothing() {
    let scratch = Scratch::new("harden-in-vain");
    let (file, fixed) = (
        scratch.file("memory.json", STORE_IN_MEMORY.replace("20000", "5000")),
        scratch.file("fixed.json", "mine"),
    );
    let output = faultline(&[
        "harden",
        &file,
        "--promise",
        "p99-below:0.1ms",
        "--faults",
        "one-kill",
        "--out",
        &fixed,
    ]);
    assert_eq!(output.status.code(), Some(1));
    for words in [
        "breaks a promise without any fault",
        "No design was found that keeps this promise.",
        "What still breaks:",
    ] {
        assert!(out(&output).contains(words), "{}", out(&output));
    }
    assert_eq!(std::fs::read_to_string(fixed).unwrap(), "mine");
}
