//! Compares the real outages with their post-mortems.
//!
//! `tests/outages/NAME.json` has the `mechanisms` that the explanation has to name, and the post-mortem's `claims`. A
//! claim is either an expression that `holds` for the report, or bounds on the mean of a `column` of the time series.
//! With `with`, it is about the scenario after those edits: JSON pointers and their new values, or `null` to remove one.

use crate::checkout::root;
use crate::command_line::{Scratch, faultline};
use faultline_learn::lessons;
use faultline_report::expression::Expression;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;

fn read(path: &str) -> Value {
    serde_json::from_str(&fs::read_to_string(root().join(path)).expect(path)).expect(path)
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn names() -> Vec<String> {
    list(&read("static/outages.json")).iter().map(|story| story["name"].as_str().unwrap().into()).collect()
}

fn edit(scenario: &mut Value, pointer: &str, value: &Value) {
    let (parent, field) = pointer.rsplit_once('/').expect(pointer);
    match scenario.pointer_mut(parent).expect(pointer) {
        Value::Object(fields) if value.is_null() => drop(fields.remove(field).expect(pointer)),
        Value::Array(items) if value.is_null() => drop(items.remove(field.parse().expect(pointer))),
        Value::Array(items) => items[field.parse::<usize>().expect(pointer)] = value.clone(),
        parent => parent[field] = value.clone(),
    }
}

/// Returns the report and the time series of an edited outage.
fn run(name: &str, edits: &Value, seed: Option<u64>) -> (Value, String) {
    let mut scenario = read(&format!("static/scenarios/{name}.json"));
    edits.as_object().into_iter().flatten().for_each(|(pointer, value)| edit(&mut scenario, pointer, value));
    if let Some(seed) = seed {
        scenario["seed"] = seed.into();
    }
    let scratch = Scratch::new(&format!("outage-{name}-{seed:?}"));
    let (file, folder) = (scratch.path("scenario.json"), scratch.path("report"));
    fs::write(&file, scenario.to_string()).unwrap();
    let output = faultline(&["run", &file, "--json", "--report", &folder]);
    let report = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{name}: {output:?}"));
    (report, fs::read_to_string(format!("{folder}/series.csv")).unwrap())
}

fn mean(claim: &Value, report: &Value, series: &str) -> f64 {
    let design = &report["clusters"][claim["design"].as_u64().unwrap() as usize]["name"];
    let window = claim["from_s"].as_f64().unwrap() * 1e3..claim["to_s"].as_f64().unwrap() * 1e3;
    let mut rows = series.lines().map(|line| Vec::from_iter(line.split(',')));
    let column = rows.next().unwrap().iter().position(|name| claim["column"] == *name).expect("a column");
    let rows = rows.filter(|row| design == row[1] && window.contains(&row[0].parse::<f64>().unwrap()));
    let values = Vec::from_iter(rows.filter_map(|row| row[column].parse::<f64>().ok()));
    values.iter().sum::<f64>() / values.len() as f64
}

fn check(name: &str, seed: Option<u64>) {
    let account = read(&format!("tests/outages/{name}.json"));
    let mut runs = BTreeMap::new();
    for claim in list(&account["claims"]) {
        let (report, series) =
            runs.entry(claim["with"].to_string()).or_insert_with(|| run(name, &claim["with"], seed));
        if let Some(expression) = claim["holds"].as_str() {
            let holds = Expression::parse(expression).unwrap().holds(report).unwrap();
            assert!(holds, "{name}, seed {seed:?}: {claim}");
        } else {
            let (least, most) = (claim["at_least"].as_f64(), claim["at_most"].as_f64());
            assert!(least.or(most).is_some(), "{name}: {claim} has no bound");
            let (bounds, mean) =
                (least.unwrap_or(f64::MIN)..=most.unwrap_or(f64::MAX), mean(claim, report, series));
            assert!(bounds.contains(&mean), "{name}, seed {seed:?}: the mean is {mean}, against {claim}");
        }
    }
    let explanations = list(&runs["null"].0["clusters"][0]["explanations"]).iter();
    let named =
        Vec::from_iter(explanations.flat_map(|own| list(&own["causes"])).map(|cause| &cause["mechanism"]));
    for mechanism in list(&account["mechanisms"]) {
        assert!(named.contains(&mechanism), "{name}, seed {seed:?}: {mechanism} is not among {named:?}");
    }
}

#[test]
fn an_outage_runs_as_its_post_mortem_says() {
    check("monzo-2019", None);
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_every_outage_runs_as_its_post_mortem_says_with_any_seed() {
    for name in names() {
        [None, Some(2), Some(3)].into_iter().for_each(|seed| check(&name, seed));
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn reads_of_lost_rows_are_told_with_their_fault_and_not_as_a_recovery() {
    let (report, _) = run("github-2018", &Value::Null, Some(1));
    for design in [&report["clusters"][0], &report["clusters"][2]] {
        let [of_fault, of_cache] = list(&design["explanations"]) else { panic!("{design}") };
        let stale = |explanation: &Value| {
            let found = list(&explanation["effects"]).iter().find(|effect| effect["effect"] == "stale_reads");
            found.expect("stale reads")["sentence"].as_str().unwrap().to_owned()
        };
        let oldest = format!("up to {:.1} s old.", design["stale_age_ms_max"].as_f64().unwrap() / 1e3);
        assert!(stale(of_fault).ends_with(&oldest), "{oldest} {of_fault}");
        // The cache keeps a row for less than a second.
        assert!(stale(of_cache).ends_with(" ms old."), "{of_cache}");
        assert!(!of_fault["end"].as_str().unwrap().contains("Recovery took"), "{of_fault}");
    }
}

#[test]
fn every_outage_has_a_story_a_source_a_fix_and_a_lesson_that_links_to_it() {
    let index = read("static/scenarios/index.json");
    let listed = list(&index).iter().filter(|entry| entry["outage"] == true).map(|entry| &entry["name"]);
    assert_eq!(Vec::from_iter(listed.map(|name| name.as_str().unwrap())), names());
    for (name, story) in names().iter().zip(list(&read("static/outages.json"))) {
        assert!(story["source"].as_str().unwrap().starts_with("https://"), "{name}");
        for field in ["/source_name", "/lessons/0", "/story/0", "/left_out", "/task", "/fix"] {
            assert!(story.pointer(field).is_some_and(Value::is_string), "{name} lacks {field}");
        }
        let scenario = read(&format!("static/scenarios/{name}.json"));
        assert!(list(&scenario["clusters"]).len() >= 2 && scenario["title"] == story["title"], "{name}");
        for lesson in list(&story["lessons"]) {
            assert!(lessons::find(lesson.as_str().unwrap()).is_some(), "{name}: there is no lesson {lesson}");
        }
    }
}
