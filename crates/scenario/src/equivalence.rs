//! Decides whether two scenarios produce the same run although they are drawn differently.
//!
//! A run does not depend on the positions of parts, which parts are expanded, notes, the display names of
//! designs and parts, or a draft.

use serde_json::{Map, Value};

/// Returns whether two scenarios (as JSON) differ only in how their designs are drawn.
pub fn run_alike(one: &Value, other: &Value) -> bool {
    as_run(one) == as_run(other)
}

/// Returns a copy of a scenario without the presentation fields, which do not affect a run.
fn as_run(scenario: &Value) -> Value {
    let mut scenario = scenario.clone();
    if let Value::Object(fields) = &mut scenario {
        fields.remove("draft");
    }
    let clusters = scenario.get_mut("clusters").and_then(Value::as_array_mut);
    for cluster in clusters.into_iter().flatten() {
        if let Some(Value::Object(design)) = cluster.get_mut("design") {
            forget_drawing(design);
        }
    }
    scenario
}

fn forget_drawing(design: &mut Map<String, Value>) {
    design.remove("name");
    design.remove("board");
    let parts = design.get_mut("parts").and_then(Value::as_object_mut);
    let kinds = parts.into_iter().flat_map(Map::values_mut).filter_map(Value::as_object_mut);
    for section in kinds.flat_map(Map::values_mut).filter_map(Value::as_object_mut) {
        section.remove("name");
        section.remove("title");
    }
}
