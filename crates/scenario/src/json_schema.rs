//! The scenario format as a JSON Schema (draft 2020-12), for editors and other programs.
//!
//! Fields, variants, defaults and descriptions are derived from the types, and ranges from the `#[setting]`
//! attributes (`crates/setting/src`). Constraints that a schema cannot express (r at most n, shards that
//! cover the alphabet, nodes that exist) are checked by `validate` and mentioned in the descriptions.

use super::schema::Scenario;
use faultline_setting::{Content, Field, Settings, Shape, Type};
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Returns the JSON Schema of a scenario file.
pub fn json_schema() -> Value {
    let mut schema =
        SchemaSettings::draft2020_12().into_generator().into_root_schema_for::<Scenario>().to_value();
    let mut known = BTreeSet::new();
    add_ranges(&mut schema, &Scenario::described(), &mut known);
    let description = "Where an editor finds this schema. Faultline does not read it.";
    schema["properties"]["$schema"] = serde_json::json!({"type": "string", "description": description});
    // A script says how long its run is, and needs no traffic.
    for (holder, optional) in
        [("", ["duration_ms", "workload"].as_slice()), ("/$defs/WorkloadSection", &["rate_per_s"])]
    {
        if let Some(required) =
            schema.pointer_mut(&format!("{holder}/required")).and_then(Value::as_array_mut)
        {
            required.retain(|field| !optional.iter().any(|optional| field == optional));
        }
    }
    schema["if"] = serde_json::json!({"required": ["script"]});
    schema["else"] = serde_json::json!({"required": ["duration_ms", "workload"], "properties": {"workload": {"required": ["rate_per_s"]}}});
    schema
}

/// Adds the allowed values of a type and of all its nested types to the JSON Schema, visiting each type once.
fn add_ranges(schema: &mut Value, of: &Type, known: &mut BTreeSet<&'static str>) {
    match &of.shape {
        Shape::Optional(of) | Shape::List(of) => add_ranges(schema, of, known),
        Shape::Section(fields) if known.insert(of.name) => {
            let holder = if of.name == "Scenario" { "" } else { of.name };
            for field in fields {
                add(schema, holder, field.name, field);
                add_ranges(schema, &(field.of)(), known);
            }
        }
        Shape::Kinds(kinds) if known.insert(of.name) => {
            for kind in kinds {
                let holder = format!("{}/{}", of.name, kind.name);
                match &kind.content {
                    Content::None => {}
                    Content::One(field) => {
                        add(schema, &holder, "", field);
                        add_ranges(schema, &(field.of)(), known);
                    }
                    Content::Fields(fields) => {
                        for field in fields {
                            add(schema, &holder, field.name, field);
                            add_ranges(schema, &(field.of)(), known);
                        }
                    }
                }
            }
        }
        _ => {}
    }
}

fn add(schema: &mut Value, holder: &str, name: &str, field: &Field) {
    let range = field.range.map(|range| range.keywords());
    let keywords = range.into_iter().chain([field.words.keywords.clone()]);
    let keywords: Vec<(String, Value)> =
        keywords.filter_map(|one| Some(one.as_object()?.clone())).flatten().collect();
    if !keywords.is_empty() {
        let place = property(schema, holder, name);
        place.unwrap_or_else(|| panic!("the schema has no {holder}.{name}")).extend(keywords);
    }
}

/// Returns the schema of one field. `holder` names the enclosing type: empty for the scenario, or a variant
/// such as `FaultSpec/crash`.
fn property<'a>(schema: &'a mut Value, holder: &str, field: &str) -> Option<&'a mut Map<String, Value>> {
    let holder = match holder.split_once('/') {
        None if holder.is_empty() => schema,
        None => schema.get_mut("$defs")?.get_mut(holder)?,
        Some((name, variant)) => schema
            .get_mut("$defs")?
            .get_mut(name)?
            .get_mut("oneOf")?
            .as_array_mut()?
            .iter_mut()
            .find_map(|one| one.get_mut("properties")?.get_mut(variant))?,
    };
    if field.is_empty() {
        return holder.as_object_mut();
    }
    // A wire is a pair, or else an object.
    let holder = if holder.get("anyOf").is_some() { holder.pointer_mut("/anyOf/1")? } else { holder };
    let place = holder.get_mut("properties")?.get_mut(field)?;
    place.as_object_mut()
}
