//! Small changes to a drawing, which is a design as JSON.

use faultline_judge::rules::merged;
use faultline_scenario::design::Design;
use faultline_scenario::schema::PartSection;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the drawing with a merge patch applied to one part's settings.
pub fn with_settings(drawing: &Value, (key, kind): (&str, &str), difference: Value) -> Value {
    merged(drawing, &json!({"parts": {key: {kind: difference}}}))
}

/// Returns the drawing with one part replaced, keeping its key and wires.
pub fn with_part(drawing: &Value, key: &str, part: Value) -> Value {
    let mut drawing = drawing.clone();
    drawing["parts"][key] = part;
    drawing
}

/// Returns the drawing without a part, with the part's callers wired directly to its callees.
pub fn without_part(drawing: &Value, key: &str) -> Value {
    let (own, mut wires): (Vec<Value>, Vec<Value>) =
        wires_of(drawing).into_iter().partition(|wire| wire["from"] == key || wire["to"] == key);
    for from in own.iter().filter(|wire| wire["to"] == key).map(|wire| &wire["from"]) {
        for onward in own.iter().filter(|wire| wire["from"] == key) {
            if !wires.iter().any(|wire| wire["from"] == *from && wire["to"] == onward["to"]) {
                wires.push(merged(onward, &json!({"from": from})));
            }
        }
    }
    let mut drawing = merged(drawing, &json!({"parts": {key: null}, "wires": wires, "board": null}));
    for parts in parts_of_regions(&mut drawing) {
        parts.retain(|part| part != key);
    }
    drawing
}

/// Returns the drawing with a merge patch applied to every wire that leads to a part.
pub fn with_wires_to(drawing: &Value, key: &str, difference: &Value) -> Value {
    let change = |wire: Value| if wire["to"] == key { merged(&wire, difference) } else { wire };
    merged(drawing, &json!({"wires": Value::from_iter(wires_of(drawing).into_iter().map(change))}))
}

/// Returns the drawing with every part's key renamed.
pub fn renamed(drawing: &Value) -> Value {
    let new = |key: &str| format!("my-{key}");
    let rename = |key: &mut Value| *key = new(key.as_str().unwrap_or_default()).into();
    let mut wires = wires_of(drawing);
    wires.iter_mut().for_each(|wire| ["from", "to"].into_iter().for_each(|end| rename(&mut wire[end])));
    let mut renamed = merged(drawing, &json!({"wires": wires, "board": null}));
    renamed["parts"] = drawing["parts"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, part)| (new(key), part.clone()))
        .collect();
    parts_of_regions(&mut renamed).flatten().for_each(rename);
    renamed
}

/// Returns the drawing's wires, converting the `[from, to]` shorthand to objects.
fn wires_of(drawing: &Value) -> Vec<Value> {
    let as_object =
        |wire: &Value| if wire.is_array() { json!({"from": wire[0], "to": wire[1]}) } else { wire.clone() };
    drawing["wires"].as_array().into_iter().flatten().map(as_object).collect()
}

fn parts_of_regions(drawing: &mut Value) -> impl Iterator<Item = &mut Vec<Value>> {
    let regions = drawing.get_mut("regions").and_then(Value::as_array_mut).into_iter().flatten();
    regions.filter_map(|region| region.get_mut("parts")?.as_array_mut())
}

/// Returns the drawing with one setting of a part changed. The steps of `path` are separated by dots.
pub fn with_setting(drawing: &Value, key: &str, path: &str, value: Value) -> Value {
    let Some(kind) = drawing["parts"][key].as_object().and_then(|part| part.keys().next()) else {
        return drawing.clone();
    };
    with_settings(drawing, (key, kind), path.rsplit('.').fold(value, |inner, field| json!({field: inner})))
}

/// Returns all settings of a part by their paths, including those that have their defaults.
pub fn settings_of(section: &PartSection) -> BTreeMap<String, Value> {
    fn collect(path: &str, value: &Value, all: &mut BTreeMap<String, Value>) {
        match value {
            Value::Object(fields) => fields.iter().for_each(|(name, value)| {
                collect(format!("{path}.{name}").trim_start_matches('.'), value, all)
            }),
            _ => drop(all.insert(path.to_string(), value.clone())),
        }
    }
    let mut all = BTreeMap::new();
    collect("", &json!(section)[section.kind().name()], &mut all);
    all
}

/// Returns the settings of a part that differ between two versions of a design: the path, and both values.
pub fn changed_settings(before: &Design, after: &Design, key: &str) -> Vec<(String, Value, Value)> {
    let both = before.drawn().parts.get(key).zip(after.drawn().parts.get(key));
    let Some((old, new)) = both.filter(|(old, new)| old.kind() == new.kind()) else { return Vec::new() };
    let (old, new) = (settings_of(old), settings_of(new));
    let values = |path: &String| {
        let [old, new] = [&old, &new].map(|settings| settings.get(path).cloned().unwrap_or_default());
        (old != new).then(|| (path.clone(), old, new))
    };
    BTreeSet::from_iter(old.keys().chain(new.keys())).into_iter().filter_map(values).collect()
}
