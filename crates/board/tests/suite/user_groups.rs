//! Each part of users has its own load, and wires stay as they are drawn.

use faultline_board::Drawing;
use faultline_board::user_groups::{follow_drawing, load_of, rate_of, type_load_of};
use faultline_scenario::idle::without_idle;
use faultline_scenario::meaning::Operations;
use faultline_scenario::parse::from_tree;
use serde_json::{Value, json};

fn rides() -> Value {
    let parts = json!({"drivers": {"users": {}}, "riders": {"users": {}}, "app": {"service": {}}, "db": {"database": {}},
        "log": {"event_log": {}}, "workers": {"workers": {}}});
    let wires = json!([
        ["drivers", "app"],
        ["riders", "app"],
        ["app", "db"],
        ["app", "log"],
        ["log", "workers"],
        ["workers", "db"]
    ]);
    json!({"version": 1, "name": "rides", "title": "Rides", "duration_ms": 1000, "workload": {"rate_per_s": 200, "reads": 0.9},
        "clusters": [{"design": {"parts": parts, "wires": wires}}]})
}

fn rates(scenario: &Value) -> [f64; 2] {
    ["drivers", "riders"].map(|users| rate_of(scenario, 0, users).round())
}

#[test]
fn the_load_of_one_part_leaves_that_of_the_other() {
    let mut scenario = rides();
    let of_riders = load_of(&scenario, 0, "riders");
    assert_eq!(rates(&scenario), [100.0, 100.0]);
    type_load_of(&mut scenario, 0, "drivers", "5000").unwrap();
    assert_eq!((rates(&scenario), load_of(&scenario, 0, "riders")), ([5_000.0, 100.0], of_riders));
    assert_eq!(from_tree(&scenario, None).unwrap().workload.rate_per_s, 5_100.0);

    let before = scenario.clone();
    assert!(type_load_of(&mut scenario, 0, "drivers", "many").is_err());
    assert_eq!(scenario, before);
}

#[test]
fn the_load_of_a_part_goes_with_it() {
    let mut before = rides();
    type_load_of(&mut before, 0, "drivers", "5000").unwrap();
    let (mut scenario, mut drawing) = (before.clone(), Drawing::new(before["clusters"][0]["design"].clone()));
    drawing.remove("drivers");
    scenario["clusters"][0]["design"] = drawing.design().clone();
    follow_drawing(&before, &mut scenario, 0);
    assert_eq!(from_tree(&scenario, None).unwrap().workload.rate_per_s, 100.0);
}

#[test]
fn a_second_part_of_users_leaves_the_first_its_load() {
    let (mut scenario, mut drawing) = (rides(), Drawing::new(rides()["clusters"][0]["design"].clone()));
    drawing.remove("riders");
    let mut before = scenario.clone();
    before["clusters"][0]["design"] = drawing.design().clone();
    follow_drawing(&before, &mut scenario, 0);
    assert_eq!(rates(&scenario), [200.0, 200.0]);
    assert_eq!(from_tree(&scenario, None).unwrap().workload.rate_per_s, 400.0);
}

#[test]
fn users_who_reach_only_sums_show_reads_and_refuse_writes() {
    let mut scenario = rides();
    let design = &mut scenario["clusters"][0]["design"];
    (design["parts"]["workers"], design["parts"]["results"]) =
        (json!({"workers": {"task": "add_up"}}), json!({"service": {}}));
    design["wires"] = json!([
        ["drivers", "app"],
        ["app", "log"],
        ["log", "workers"],
        ["workers", "db"],
        ["riders", "results"],
        ["results", "db"]
    ]);
    assert!(load_of(&scenario, 0, "riders").starts_with("100 reads"), "{}", load_of(&scenario, 0, "riders"));
    let refusal = type_load_of(&mut scenario, 0, "riders", "10 reads and 300 writes a second").unwrap_err();
    assert!(refusal.contains("take only reads"), "{refusal}");
    type_load_of(&mut scenario, 0, "riders", "300").unwrap();
    assert_eq!(rates(&scenario), [100.0, 300.0]);
}

#[test]
fn users_who_cannot_run_yet_do_not_hand_their_load_to_others() {
    let mut scenario = rides();
    type_load_of(&mut scenario, 0, "drivers", "5000").unwrap();
    scenario["clusters"][0]["design"]["wires"].as_array_mut().unwrap().remove(0);
    let (rest, idle) = without_idle(&scenario).unwrap();
    assert_eq!((idle[0].part.as_str(), rest.workload.rate_per_s.round()), ("drivers", 100.0));
}

#[test]
fn a_second_wire_of_users_keeps_the_first() {
    let mut drawing = Drawing::new(rides()["clusters"][0]["design"].clone());
    drawing.wire("drivers", "log").unwrap();
    assert_eq!((drawing.called("drivers"), drawing.called("log")), (vec!["app", "log"], vec!["workers"]));
}

#[test]
fn a_wire_takes_its_operations_and_a_typed_share() {
    let mut drawing = Drawing::new(rides()["clusters"][0]["design"].clone());
    drawing.set_operations(("app", "log"), Some(Operations::Reads));
    drawing.type_share(("app", "log"), "12,5 %").unwrap();
    for wrong in ["0", "101", "half"] {
        assert!(drawing.type_share(("app", "log"), wrong).is_err(), "{wrong}");
    }
    assert_eq!(
        drawing.design()["wires"][3],
        json!({"from": "app", "to": "log", "on": "reads", "share": 0.125})
    );
}
