//! The defaults of real systems, and the page of the docs that is printed from them.

use faultline_scenario::systems::bundled;
use faultline_test_runs::{run, scenario};
use serde_json::json;

#[test]
fn the_simplest_part_answers_with_the_defaults_of_each_system_in_turn() {
    let design = |kind: &str| {
        let (parts, wires) = match kind {
            "event_log" => (
                json!({"people": {"users": {}}, "app": {"service": {}}, "it": {kind: {}}, "work": {"workers": {}}, "db": {"database": {}}}),
                json!([["people", "app"], ["app", "it"], ["app", "db"], ["work", "it"], ["work", "db"]]),
            ),
            _ => (json!({"people": {"users": {}}, "it": {kind: {}}}), json!([["people", "it"]])),
        };
        json!({"version": 1, "name": "real", "title": "Real", "duration_ms": 3_000, "workload": {"rate_per_s": 100, "reads": 0.5},
            "clusters": [{"design": {"name": "Mine", "parts": parts, "wires": wires}}]})
    };
    for of_kind in bundled().chunk_by(|one, other| one.0 == other.0) {
        let mut file = design(of_kind[0].0);
        for (kind, system) in of_kind {
            let place = format!("/clusters/0/design/parts/it/{kind}");
            system.set(file.pointer_mut(&place).expect("the part"));
            let session = run(scenario(&file));
            file = serde_json::to_value(session.scenario()).expect("JSON");
            assert!(
                system.is_set(file.pointer(&place).expect("the part")),
                "{} is not known again",
                system.name
            );
            let counts = session.clusters()[0].recorder().counts;
            assert!(counts.ok * 100 > counts.invoked * 98, "{}: {counts:?}", system.name);
        }
    }
}
