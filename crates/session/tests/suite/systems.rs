//! Tests the defaults of real systems, and the page of the manual that is generated from them.

use faultline_scenario::systems::bundled;
use faultline_test_runs::{run, scenario};
use serde_json::json;

#[test]
fn the_simplest_part_answers_with_the_defaults_of_each_system_in_turn() {
    let design = |kind: &str| {
        let key = |own: &'static str| if own == kind { "it" } else { own };
        let (kinds, wires): (&[_], &[_]) = match kind {
            "database" => (&["users", "database"], &[[0, 1]]),
            "ring" => (&["users", "ring"], &[[0, 1]]),
            "event_log" | "workers" => (
                &["users", "service", "event_log", "workers", "database"],
                &[[0, 1], [1, 2], [1, 4], [3, 2], [3, 4]],
            ),
            "cdn" => (&["users", "cdn", "service", "database"], &[[0, 1], [1, 2], [2, 3]]),
            "queue" | "search_index" | "third_party" => (
                &["users", "service", "queue", "workers", "database", "search_index", "third_party"],
                &[[0, 1], [1, 2], [1, 4], [1, 5], [3, 2], [3, 5], [3, 6]],
            ),
            _ => (
                &["users", "load_balancer", "service", "cache", "database"],
                &[[0, 1], [1, 2], [2, 3], [2, 4]],
            ),
        };
        let name = |at: usize| key(kinds[at]).replace('_', "-");
        let parts: serde_json::Map<_, _> =
            (0..kinds.len()).map(|at| (name(at), json!({kinds[at]: {}}))).collect();
        let wires: Vec<_> = wires.iter().map(|wire| wire.map(name)).collect();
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
