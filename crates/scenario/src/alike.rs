//! Whether two scenarios run alike, though their designs are drawn otherwise.
//!
//! Where parts stand, which of them are open, notes, what designs and parts are called, and a draft: none of it changes a run.

use serde_json::{Map, Value};

/// Whether scenarios (as JSON) differ in nothing but how their designs are drawn.
pub fn run_alike(one: &Value, other: &Value) -> bool {
    as_run(one) == as_run(other)
}

/// All that matters to a run.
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
