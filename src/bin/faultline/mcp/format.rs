//! The tool that teaches the scenario format: a short guide, and one piece of the JSON Schema at a time in a terse notation.
//!
//! The whole schema is too long for an assistant to read before its first design.

use super::call::{CallContext, Outcome};
use super::tools::Tool;
use crate::command_line::{breaking, systems};
use faultline_scenario::drawn_defaults::written_out;
use faultline_scenario::error::UnknownName;
use faultline_scenario::json_schema::json_schema;
use faultline_scenario::kind::Kind;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

/// Maximum number of fields returned for a keyword lookup.
const FOUND_MAX: usize = 30;
/// Help topics, each with the schema types that it describes.
const TOPICS: [(&str, &[&str]); 4] = [
    ("workload", &["WorkloadSection", "DataSection", "RequestSection"]),
    ("faults", &["ScheduledFault", "Selector", "FaultSpec"]),
    ("parts", &["PartSection"]),
    ("checks", &["ChecksSection"]),
];

/// Teaches how to write a scenario. Without a topic it gives a one-page guide with a whole example: read that first.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Describe {
    /// A kind of part (database, service, cache, ring, ...) for all its settings; scenario, workload, wires, faults, checks,
    /// scripts, promises or systems; a real system (Kafka, Redis); a type that an answer named; or a word to look for in all settings.
    #[serde(default)]
    topic: String,
}

/// Returns the manual's sections on wires and caches, and its defaults of plain wires. The whole page on designs is too long
/// for one answer.
fn manual_on_wires() -> String {
    let page = include_str!("../../../../docs/designs.md");
    let start = |heading: &str| page.find(heading).expect("the page has this heading");
    [&page[start("## Wires")..start("## Logs and queues")], include_str!("../../../../docs/wiring.md")]
        .concat()
}

impl Tool for Describe {
    fn call(self, work: &mut CallContext) -> Outcome {
        let schema = json_schema();
        let types = &schema["$defs"];
        let topic = self.topic.trim().to_ascii_lowercase();
        let text = match topic.as_str() {
            "" => Some(include_str!("guide.md").to_string()),
            "wires" => Some(manual_on_wires()),
            "script" | "scripts" => Some(include_str!("../../../../docs/scripts.md").to_string()),
            "promises" => Some(breaking::choices()),
            "scenario" => Some(definition("scenario", &schema)),
            "systems" => Some(systems::entries().iter().map(system_line).collect()),
            _ => part(types, &topic)
                .or_else(|| named_types(types, &topic))
                .or_else(|| system(&topic))
                .or_else(|| product(types, &topic))
                .or_else(|| looked_up(&schema, &topic)),
        };
        work.answer(text.ok_or_else(|| {
            let kinds = choices(&types["PartSection"]).map(|kind| words(&kind["required"][0]));
            let others = ["scenario", "wires", "scripts", "promises", "systems"]
                .into_iter()
                .chain(TOPICS.map(|(name, _)| name));
            UnknownName::new("topic", &topic, kinds.chain(others.map(String::from)).collect())
        })?)
    }
}

/// Describes the settings of a kind of component. It shows the defaults of a user-drawn design, because the
/// schema has those of a prebuilt cluster.
fn part(types: &Value, kind: &str) -> Option<String> {
    let choice = choices(&types["PartSection"]).find(|choice| choice["required"][0] == kind)?;
    let mut section = types[notation(&choice["properties"][kind])].clone();
    section["description"] = choice["description"].clone();
    let simplest = written_out(&json!({"clusters": [{"design": {"parts": {kind: {kind: {}}}}}]}))?;
    for (name, value) in fields(&simplest["clusters"][0]["design"]["parts"][kind][kind]) {
        section["properties"][name]["default"] = value.clone();
    }
    Some(definition(kind, &section) + "A capitalised type is a topic of its own.\n")
}

/// Describes the kind of part that models a named product, ignoring any version number.
fn product(types: &Value, topic: &str) -> Option<String> {
    let joined: String = topic.chars().filter(char::is_ascii_alphanumeric).collect();
    let is_meant = |name: &&str| {
        joined.strip_prefix(name).is_some_and(|version| version.bytes().all(|byte| byte.is_ascii_digit()))
    };
    let kind = Kind::ALL.into_iter().find(|kind| kind.spec().products.iter().any(is_meant))?.name();
    let head = format!(
        "Faultline has no model of {topic} itself. The nearest is a part of the kind {kind}; the topic systems says what is modelled.\n"
    );
    Some(head + &part(types, kind)?)
}

fn named_types(types: &Value, topic: &str) -> Option<String> {
    if let Some((_, names)) = TOPICS.iter().find(|(name, _)| *name == topic) {
        return Some(names.iter().map(|name| definition(name, &types[name])).collect());
    }
    fields(types)
        .find(|(name, _)| name.eq_ignore_ascii_case(topic))
        .map(|(name, schema)| definition(name, schema))
}

fn system_line(system: &Value) -> String {
    let defaults = if fields(&system["defaults"]).next().is_some() { ", known to defaults_of" } else { "" };
    format!("{}: a part of the kind {}{defaults}\n", words(&system["name"]), words(&system["kind"]))
}

/// Describes what is and is not modelled of a real system.
fn system(topic: &str) -> Option<String> {
    let mut found = systems::entries();
    found.retain(|system| words(&system["name"]).to_ascii_lowercase().contains(topic));
    (!found.is_empty()).then(|| json!(found).to_string())
}

/// Describes the fields with this exact name and their types, or else all fields and variants that mention
/// the word.
fn looked_up(schema: &Value, word: &str) -> Option<String> {
    let types = &schema["$defs"];
    let all = fields(types).map(|(name, one)| (name.as_str(), one)).chain([("scenario", schema)]);
    let mut found: Vec<String> = all
        .flat_map(|(name, one)| members(one).into_iter().map(move |line| format!("in {name}, {line}")))
        .collect();
    found.retain(|line| line.to_ascii_lowercase().contains(word));
    let is_exact = |line: &String| line.contains(&format!(", {word}: "));
    if found.iter().any(is_exact) {
        found.retain(is_exact);
        let text = found.concat();
        let used = fields(types).filter(|(name, _)| {
            text.split([' ', '.', '[', ']']).any(|own| own == *name) && !text.contains(&format!("in {name},"))
        });
        found.extend(used.map(|(name, one)| definition(name, one)));
    }
    if found.len() > FOUND_MAX {
        let more = found.split_off(FOUND_MAX).len();
        found.push(format!("{more} more are left out; ask for a longer word.\n"));
    }
    (!found.is_empty()).then(|| found.concat())
}

fn definition(name: &str, schema: &Value) -> String {
    let head = if schema["properties"].is_object() { "has the fields" } else { "is one of" };
    let lines: String = members(schema).iter().map(|line| format!("- {line}")).collect();
    format!("{name} ({}) {head}:\n{lines}", words(&schema["description"]))
}

/// Returns one line for each field of a schema type, or for each variant of an enum.
fn members(schema: &Value) -> Vec<String> {
    let field = |(name, field): (&String, &Value)| {
        let default = match &field["default"] {
            _ if is_required(schema, name) => ", required".to_string(),
            Value::Null => String::new(),
            Value::Object(section) if section.len() > 2 => String::new(),
            default => format!(" = {default}"),
        };
        format!("{name}: {}{default}. {}\n", notation(field), words(&field["description"]))
    };
    let choice = |choice: &Value| format!("{} {}\n", notation(choice), words(&choice["description"]));
    let lines: Vec<String> =
        fields(&schema["properties"]).map(field).chain(choices(schema).map(choice)).collect();
    if lines.is_empty() { vec![notation(schema) + "\n"] } else { lines }
}

/// Formats a schema type tersely, in TypeScript-like notation.
fn notation(schema: &Value) -> String {
    if let Some(name) = schema["$ref"].as_str() {
        return name.trim_start_matches("#/$defs/").to_string();
    }
    let constants = schema["enum"].as_array().into_iter().flatten().chain(schema.get("const"));
    let alternatives: Vec<String> =
        constants.map(Value::to_string).chain(choices(schema).map(notation)).collect();
    if !alternatives.is_empty() {
        return alternatives.join(" | ");
    }
    let kind = words(schema["type"].get(0).unwrap_or(&schema["type"]));
    let least = schema.get("minimum").or(schema.get("exclusiveMinimum"));
    let written = match (kind.as_str(), least.zip(schema.get("maximum"))) {
        ("array", _) => format!("[{}]", notation(&schema["items"])),
        ("object", _) if schema["additionalProperties"].is_object() => {
            format!("{{NAME: {}}}", notation(&schema["additionalProperties"]))
        }
        ("object", _) => {
            let field = |(name, field): (&String, &Value)| {
                format!("{name}{}: {}", if is_required(schema, name) { "" } else { "?" }, notation(field))
            };
            format!("{{{}}}", Vec::from_iter(fields(&schema["properties"]).map(field)).join(", "))
        }
        (_, Some((least, most))) => format!("{kind} {least}..{most}"),
        _ => kind,
    };
    if schema["type"][1] == "null" { written + " | null" } else { written }
}

fn is_required(schema: &Value, name: &str) -> bool {
    schema["required"].as_array().is_some_and(|names| names.iter().any(|own| own == name))
}

fn fields(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn choices(schema: &Value) -> impl Iterator<Item = &Value> {
    ["oneOf", "anyOf"].into_iter().filter_map(|key| schema[key].as_array()).flatten()
}

fn words(text: &Value) -> String {
    text.as_str().unwrap_or_default().replace('\n', " ")
}
