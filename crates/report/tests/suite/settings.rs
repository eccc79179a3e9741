//! Tests that every numeric setting of a part has an effect, by the cases in `tests/settings/cases.json`.
//!
//! **To add a case of a setting**, add `[path, value, other value, figure, "rises" or "falls"]` to a group whose
//! design suits it, or to a new group. The figure is a JSON pointer into a design's report in `run --json`.
//!
//! A path begins with the key of a part (`app.timeout_ms`), with `design`, or with a field of the scenario
//! (`workload.reads`).

use faultline_report::run_report::RunReport;
use faultline_scenario::design::Design;
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::meanings;
use faultline_test_runs::sketches::drawn;
use faultline_test_runs::{run, scenario, seeds};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const CASES: &str = include_str!("../../../../tests/settings/cases.json");
const SWITCHES: &str = include_str!("../../../../static/switches.json");
const DURATION_MS: u32 = 4_000;
/// The least ratio of the larger figure to the smaller one that counts as an effect.
const EFFECT_MIN: f64 = 1.1;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    /// The settings that have no case, each with the reason.
    without_case: BTreeMap<String, String>,
    bases: BTreeMap<String, Base>,
    groups: Vec<Group>,
}

/// A design that several groups start from.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Base {
    wires: String,
    set: BTreeMap<String, Value>,
}

/// One scenario, and the cases that vary it. It has either a `base` or `wires`, as [`drawn`] reads them.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Group {
    base: Option<String>,
    wires: Option<String>,
    /// The meaning of the wire on which the cases act, if they are about one.
    meaning: Option<String>,
    #[serde(default)]
    set: BTreeMap<String, Value>,
    cases: Vec<Case>,
}

#[derive(Debug, Deserialize)]
struct Case {
    path: String,
    from: Value,
    to: Value,
    figure: String,
    direction: Direction,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Direction {
    Rises,
    Falls,
}

impl Table {
    fn read() -> Table {
        serde_json::from_str(CASES).expect("cases.json is a table of cases")
    }

    fn file_of(&self, group: &Group) -> Value {
        let base = group.base.as_ref().map(|name| &self.bases[name]);
        let wires = group.wires.as_ref().or(base.map(|base| &base.wires));
        let mut file = drawn(wires.expect("a group has wires or a base"));
        file["duration_ms"] = json!(DURATION_MS);
        for (path, value) in base.into_iter().flat_map(|base| &base.set).chain(&group.set) {
            set(&mut file, path, value);
        }
        file
    }
}

/// Returns the kind of the part with this key, or `None` if there is no such part.
fn kind_of(file: &Value, key: &str) -> Option<String> {
    file["clusters"][0]["design"]["parts"][key].as_object()?.keys().next().cloned()
}

/// Sets the field at `path`, and creates the objects that lead to it.
fn set(file: &mut Value, path: &str, value: &Value) {
    let mut fields: Vec<&str> = path.split('.').collect();
    let kind = kind_of(file, fields[0]);
    if let Some(kind) = &kind {
        fields = [&["design", "parts", fields[0], kind.as_str()][..], &fields[1..]].concat();
    }
    let mut place = if fields[0] == "design" { &mut file["clusters"][0] } else { file };
    for field in fields {
        if !place.is_object() {
            *place = json!({});
        }
        place = &mut place[field];
    }
    *place = value.clone();
}

/// Returns the name of a setting, which is the same for all shapes of a distribution.
fn setting_name(section: &str, path: &str) -> String {
    format!("{section}.{}", path.trim_end_matches(".lognormal.median_ms").trim_end_matches(".constant_ms"))
}

/// Returns the name of the setting that a case varies, with its section as in `switches.json`.
fn setting_of(file: &Value, case: &Case) -> String {
    if let Some(path) = case.path.strip_prefix("design.counting.") {
        return setting_name("service", path);
    }
    let (key, path) = case.path.split_once('.').expect("a case names a part and its setting");
    let kind = kind_of(file, key).unwrap_or_else(|| panic!("{case:?} names no part"));
    let section = match kind.as_str() {
        "event_log" => "service.log".to_string(),
        "collectors" | "workers" | "readers" | "object_store" => format!("service.{kind}"),
        other => Kind::of(other).expect("it is a kind of part").settings().to_string(),
    };
    setting_name(&section, path)
}

/// Runs a scenario with one value of a case, and returns the case's figure if the report has it.
fn measure(file: &Value, case: &Case, value: &Value, seed: u64) -> Option<f64> {
    let mut file = file.clone();
    file["seed"] = json!(seed);
    set(&mut file, &case.path, value);
    let session = run(scenario(&file));
    let report = serde_json::to_value(RunReport::of(&session, None, None)).unwrap();
    report["clusters"][0].pointer(&case.figure)?.as_f64()
}

fn has_effect(before: f64, after: f64, direction: Direction) -> bool {
    let (smaller, larger) = match direction {
        Direction::Rises => (before, after),
        Direction::Falls => (after, before),
    };
    larger > smaller && larger >= smaller * EFFECT_MIN
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn every_setting_changes_its_figure_in_the_expected_direction() {
    let table = Table::read();
    let mut failures = Vec::new();
    for (index, group) in table.groups.iter().enumerate() {
        let file = table.file_of(group);
        for case in &group.cases {
            for seed in seeds() {
                let before = measure(&file, case, &case.from, seed);
                let after = measure(&file, case, &case.to, seed);
                if !before.zip(after).is_some_and(|(before, after)| has_effect(before, after, case.direction))
                {
                    failures
                        .push(format!("group {index}, seed {seed}: {before:?}, then {after:?}: {case:?}"));
                }
            }
        }
    }
    assert!(failures.is_empty(), "these settings lack their effect:\n{}", failures.join("\n"));
}

#[test]
fn every_numeric_setting_of_a_part_has_a_case_or_a_reason() {
    let table = Table::read();
    let mut covered = BTreeSet::new();
    for group in &table.groups {
        let file = table.file_of(group);
        covered.extend(group.cases.iter().map(|case| setting_of(&file, case)));
    }
    let switches: Vec<Value> = serde_json::from_str(SWITCHES).unwrap();
    // The settings of the workload, the network and the effort have no `cluster`.
    let uncovered: BTreeSet<String> = switches
        .iter()
        .filter(|switch| switch["control"] == "number")
        .filter_map(|switch| Some(setting_name(switch["cluster"].as_str()?, switch["path"].as_str()?)))
        .filter(|name| !covered.contains(name))
        .collect();
    let excused: BTreeSet<String> = table.without_case.into_keys().collect();
    assert_eq!(uncovered, excused, "the settings without a case in tests/settings/cases.json have changed");
}

#[test]
fn every_meaning_of_a_wire_has_a_case() {
    let table = Table::read();
    let mut covered = BTreeSet::new();
    for (index, group) in table.groups.iter().enumerate() {
        let Some(meaning) = group.meaning.as_deref() else { continue };
        let design = Design::of(&scenario(&table.file_of(group)).clusters[0]);
        let has_wire = design.wires.iter().any(|wire| wire.meaning.name() == meaning);
        assert!(has_wire, "group {index} has no wire that means {meaning}");
        covered.insert(meaning);
    }
    for from in Kind::ALL {
        for meaning in Kind::ALL.into_iter().flat_map(|to| meanings(from, to)) {
            assert!(covered.contains(meaning.name()), "no case acts on a wire that means {}", meaning.name());
        }
    }
}
