//! Checks that the program behaves as the settings' declarations say (`crates/setting/src/lib.rs`).

use faultline_engine::Distribution;
use faultline_scenario::parse;
use faultline_scenario::schema::RetriesSection;
use faultline_scenario::settings::{Setting, settings, settings_table};
use faultline_setting::{Limits, Settings};
use faultline_sweep::plan::Plan;
use faultline_sweep::space::KNOBS;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::marker::PhantomData;

/// Returns whether a number is within a setting's range. Other values are left to the parser.
fn is_right(setting: &Setting, value: &Value) -> bool {
    match (setting.field.range, value.as_f64()) {
        (Some(Limits::Numbers(range)), Some(number)) => range.contains(number),
        _ => true,
    }
}

/// Detects whether a field of type `T` may be declared without a range, using the precedence of inherent
/// constants over trait constants.
struct Free<T>(PhantomData<T>);

trait IsFree {
    const IS_FREE: bool = false;
}

impl<T> IsFree for Free<T> {}

impl<T: Settings> Free<T> {
    const IS_FREE: bool = true;
}

#[test]
fn a_number_without_a_range_does_not_compile() {
    let numbers = [
        Free::<f64>::IS_FREE,
        Free::<u16>::IS_FREE,
        Free::<u32>::IS_FREE,
        Free::<u64>::IS_FREE,
        Free::<Option<f64>>::IS_FREE,
        Free::<Vec<f64>>::IS_FREE,
    ];
    assert_eq!(numbers, [false; 6]);
    const { assert!(Free::<bool>::IS_FREE && Free::<Distribution>::IS_FREE && Free::<RetriesSection>::IS_FREE) };
}

#[test]
fn every_setting_stands_once_and_its_default_is_right() {
    let all = settings();
    assert!(all.len() > 250, "{} settings were found", all.len());
    let paths: BTreeSet<&str> = all.iter().map(|setting| setting.path.as_str()).collect();
    assert_eq!(paths.len(), all.len());
    for setting in &all {
        let default = setting.field.default.clone().unwrap_or_default();
        assert!(is_right(setting, &default), "{}: {default}", setting.path);
        for (system, default) in &setting.field.words.systems {
            assert!(is_right(setting, default), "{}: {system} has {default}", setting.path);
        }
    }
}

#[test]
fn every_number_can_be_varied_and_none_outside_of_its_range() {
    let scenario = json!({
        "version": 1, "name": "test", "title": "Test", "duration_ms": 10_000, "workload": {"rate_per_s": 100},
        "clusters": [{"sharded_sql": {}}, {"gossip_ring": {}}],
    });
    let scenario = parse(&scenario.to_string()).expect("valid");
    let mut varied = 0;
    for setting in settings() {
        let Some(Limits::Numbers(range)) = setting.field.range else { continue };
        // A kind has to be chosen first, and what is a fault, a region or a check is no setting of a cluster.
        let is_there = setting.field.default.as_ref().is_some_and(Value::is_number) && range.most < 1e15;
        let vary = |value: f64| Plan::new(&scenario, &[format!("{}={value}", setting.path)], None);
        let default = setting.field.default.as_ref().and_then(Value::as_f64).unwrap_or_default();
        if !is_there || vary(default).is_err() {
            continue;
        }
        let error = vary(range.most + 1.0).expect_err("it is too much").to_string();
        let name = setting.path.rsplit('.').next().expect("a name");
        assert!(error.contains(&format!("{name}: is ")) && error.contains("it must be"), "{error}");
        varied += 1;
    }
    assert!(varied > 120, "{varied} numbers were varied");
}

#[test]
fn the_knobs_of_right_sizing_are_settings_and_turn_within_their_ranges() {
    let all = settings();
    let knobs: Value = serde_json::from_str(KNOBS).expect("JSON");
    for knob in knobs.as_array().expect("a list") {
        let (cluster, path) =
            (knob["cluster"].as_str().expect("a kind"), knob["path"].as_str().expect("a path"));
        let section = match cluster {
            "service" => "sharded_sql.service",
            "service_part" => "design.parts.service",
            "cache" => "design.parts.cache",
            "load_balancer" => "design.parts.load_balancer",
            finished => finished,
        };
        let full = format!("clusters.{section}.{path}");
        // A machine is several settings at once.
        let setting = all.iter().find(|setting| setting.path == full);
        let is_section = || all.iter().any(|setting| setting.path.starts_with(&format!("{full}.")));
        assert!(setting.is_some() || is_section(), "there is no setting {full}");
        for value in knob["values"].as_array().into_iter().flatten() {
            assert!(setting.is_some_and(|setting| is_right(setting, value)), "{full}: {value}");
        }
    }
}

#[test]
fn the_table_says_path_range_default_and_purpose() {
    let table = settings_table();
    let row = table.lines().find(|line| line.starts_with("clusters.gossip_ring.r ")).expect("it is listed");
    let cells: Vec<&str> = row.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect();
    assert_eq!(&cells[..3], ["clusters.gossip_ring.r", "1 to 16", "1"]);
    assert!(cells[3].starts_with("How many replicas a read waits for"), "{row}");
}
