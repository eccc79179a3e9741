//! Parses JSON text into a validated [`Scenario`].
//!
//! The checks run in this order, so that each message reports the first thing to fix: size, JSON syntax,
//! version, fields and their types, ranges.
//!
//! serde's messages are written for programmers ("invalid type: string, expected f64"). [`reworded`] rewrites
//! them for the file's author, with the field's path and the nearest valid name.
//!
//! **To change the scenario format.** A new field is a setting (see `CONTRIBUTING.md`). If an old file would
//! be read differently, raise `SCENARIO_VERSION` and migrate it in this file. Tests:
//! `crates/scenario/tests/suite/scenario_errors.rs`, `crates/scenario/tests/suite/json_schema.rs`.

use super::document::{EXACT_MAX, ReadError, Step, at, line_of, parse_tree, read, read_closed};
use super::draft::Draft;
use super::drawn_defaults::written_out;
use super::error::{ScenarioError, UnknownName, shortened};
use super::limits::TEXT_BYTES_MAX;
use super::migration::migrate_moved_fields;
use super::schema::{SCENARIO_VERSION, Scenario};
use super::script;
use super::validate::validate;
use faultline_texts_core::text;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Parses and validates a scenario file.
pub fn parse(json: &str) -> Result<Scenario, ScenarioError> {
    from_tree(&tree_of(json)?, Some(json))
}

/// Parses JSON text, up to the size limit.
pub fn tree_of(json: &str) -> Result<Value, ScenarioError> {
    if json.len() > TEXT_BYTES_MAX {
        return Err(ScenarioError::TooLarge { bytes: json.len() });
    }
    parse_tree(json).map_err(|error| unreadable(error, json))
}

/// Deserializes and validates a scenario from a JSON tree. If the source text is given, errors include line
/// numbers.
pub fn from_tree(tree: &Value, json: Option<&str>) -> Result<Scenario, ScenarioError> {
    match version(tree)? {
        SCENARIO_VERSION => {}
        // When version 2 comes, version 1 is brought to it here, step by step, as a tree:
        // `1 => return from_tree(&to_version_2(tree)?, None)`.
        other => return Err(ScenarioError::Version(format!("version is {other}"))),
    }
    // Editors find the JSON Schema by this field.
    if tree["$schema"].is_string() {
        let mut tree = tree.clone();
        tree.as_object_mut().map(|fields| fields.remove("$schema"));
        return from_tree(&tree, json);
    }
    if let Some(present) = migrate_moved_fields(tree) {
        return from_tree(&present, None);
    }
    let completed = script::completed(tree);
    let tree = completed.as_ref().unwrap_or(tree);
    let written_out = written_out(tree);
    let tree = written_out.as_ref().unwrap_or(tree);
    let mut scenario: Scenario = read_closed(tree).map_err(|error| reworded(&error, json, tree))?;
    scenario.add_named_regions();
    crate::tables::add_proxies(&mut scenario);
    super::legacy::keep_legacy_meanings(&mut scenario);
    if let Err(error) = validate(&scenario) {
        scenario = super::legacy::with_read_only_users(&scenario).ok_or(error)?;
    }
    super::aggregation::shorten_ttls(&mut scenario, tree);
    if !tree["draft"].is_null() {
        // Read again, so that its numbers stay as they are written.
        let drawing = read(&tree["draft"]).map_err(|error| reworded(&error, json, tree))?;
        let draft = Draft(drawing);
        draft.validate(scenario.clusters.len())?;
        scenario.draft = Some(draft);
    }
    Ok(scenario)
}

/// Deserializes another Faultline data file, with the same style of errors as for scenarios. `kinds` lists
/// the enum variants that are valid at a path. Name the file's kind in an error with [`ScenarioError::in_file`].
pub fn read_file<T: DeserializeOwned>(
    json: &str,
    kinds: fn(&[Step]) -> Vec<String>,
) -> Result<T, ScenarioError> {
    let tree = tree_of(json)?;
    read(&tree).map_err(|error| reworded_with(&error, Some(json), &tree, kinds))
}

fn unreadable(error: serde_json::Error, json: &str) -> ScenarioError {
    if let Some(name) = quoted(&words(&error), "duplicate field ") {
        let problem = format!("the field `{name}` appears twice; it must appear only once");
        return ScenarioError::WrongField { field: String::new(), problem, line: Some(error.line()) };
    }
    let slip = super::typos::in_json(json, &error);
    ScenarioError::Unreadable {
        problem: slip.map_or_else(|| words(&error), str::to_string),
        line: error.line(),
        column: error.column(),
    }
}

/// Reads the format version. This comes before all other checks, because other versions have other fields.
fn version(tree: &Value) -> Result<u32, ScenarioError> {
    let Value::Object(fields) = tree else {
        return Err(ScenarioError::wrong("", format!("is {}; it must be an object", kind(Some(tree)))));
    };
    match fields.get("version") {
        None => Err(ScenarioError::Version("version is missing".to_string())),
        Some(found) => match read(found) {
            Ok(version) => Ok(version),
            Err(_) => Err(ScenarioError::Version(format!("version is {}", kind(Some(found))))),
        },
    }
}

/// Returns serde_json's error message without the line and column, which are reported separately.
fn words(error: &serde_json::Error) -> String {
    let place = format!(" at line {} column {}", error.line(), error.column());
    let text = error.to_string();
    text.strip_suffix(&place).unwrap_or(&text).to_string()
}

/// Converts a deserialization error into a message for the file's author. If the source text is given, the
/// error includes a line number.
pub fn reworded(error: &ReadError, json: Option<&str>, tree: &Value) -> ScenarioError {
    reworded_with(error, json, tree, variants)
}

fn reworded_with(
    error: &ReadError,
    json: Option<&str>,
    tree: &Value,
    kinds: fn(&[Step]) -> Vec<String>,
) -> ScenarioError {
    let path = error.path.as_slice();
    let line = json.map(|json| line_of(json, path));
    let found = at(tree, path);
    let text = error.message.as_str();
    let wrong = |field: String, problem: String| ScenarioError::WrongField { field, problem, line };
    let (field, is) = (written(path), kind(found));

    if let Some((name, possible)) = unknown(text, "unknown field") {
        let unknown = Box::new(UnknownName::new("field", name, possible));
        return ScenarioError::UnknownName { field, unknown, line };
    }
    let entry = |possible: Vec<String>| {
        format!(
            "is {is}; it must be an object with exactly one entry, named by one of: {}",
            possible.join(", ")
        )
    };
    if let Some((name, possible)) = unknown(text, "unknown variant") {
        // With several entries, first report that only one is allowed.
        if found.and_then(Value::as_object).is_some_and(|entries| entries.len() != 1) {
            return wrong(field, entry(possible));
        }
        let what = if last_key(path) == Some("do") { "fault" } else { "kind" };
        let unknown = Box::new(UnknownName::new(what, name, possible));
        return ScenarioError::UnknownName { field, unknown, line };
    }
    if let Some(name) = quoted(text, "missing field ") {
        return wrong(field, format!("the field `{name}` is missing"));
    }
    if let Some((selector, found)) = selector(tree, path) {
        return wrong(
            selector,
            format!(
                "is {}; it must be an object such as {{\"nodes\": [\"ring-1\"]}}, {{\"zones\": [\"a\"]}}, \
                 {{\"roles\": [\"mysql\"]}} or {{\"all\": true}}",
                kind(Some(found))
            ),
        );
    }
    if text.contains("untagged enum PayloadBytes") {
        let right = "a whole number of bytes, or a list of two (least and most)";
        return wrong(field, format!("is {is}; it must be {right}"));
    }
    if text.starts_with("number out of range") {
        return wrong(field, "is a number too large to be held".to_string());
    }
    if text.ends_with("expected newtype variant") || text.ends_with("expected struct variant") {
        let name = last_key(path).unwrap_or_default();
        return wrong(field, format!("is without its value; it must be an object: {{\"{name}\": …}}"));
    }
    if text.ends_with("expected unit") {
        let name = last_key(path).unwrap_or_default();
        return wrong(field, format!("has a value; it must stand alone: \"{name}\""));
    }
    if ["expected ", "trailing "].iter().any(|beginning| text.starts_with(beginning)) {
        if matches!(found, Some(Value::Array(_))) {
            return wrong(field, "is a list with too many entries".to_string());
        }
        return wrong(field, entry(kinds(path)));
    }
    match text.rsplit_once(", expected ") {
        // The float is too large to identify one integer.
        Some((_, expected @ ("u64" | "i64"))) if found.and_then(Value::as_f64).is_some_and(is_inexact) => {
            let problem = wrong_type(&is, expected);
            wrong(field, text!("refusal.digits-alone", problem))
        }
        Some((_, "f64")) if let Some(Value::String(typed)) = found => {
            wrong(field, text!("refusal.not-a-number", text = shortened(typed)))
        }
        Some((_, expected)) => wrong(field, wrong_type(&is, expected)),
        None => wrong(field, text.to_string()),
    }
}

/// Returns whether a floating-point number is too large to identify a single integer.
fn is_inexact(number: f64) -> bool {
    number.abs() > EXACT_MAX
}

/// Says that the value `is` does not have the type that serde calls `expected`.
fn wrong_type(is: &str, expected: &str) -> String {
    let whole =
        |most: u64| text!("refusal.range", value = is, or_zero = false, whole = true, least = 0, most);
    let right = match expected {
        "u8" => return whole(u64::from(u8::MAX)),
        "u16" => return whole(u64::from(u16::MAX)),
        "u32" => return whole(u64::from(u32::MAX)),
        "u64" => return whole(u64::MAX),
        "f64" | "f32" => "a number",
        "a string" | "string" => "a text in quotes",
        "a boolean" => "true or false",
        "a sequence" => "a list",
        "an array of length 2" => "a list of exactly two numbers",
        _ if expected.starts_with("struct ") => "an object with named fields",
        _ => expected,
    };
    format!("is {is}; it must be {right}")
}

/// Describes a JSON value in a few words, for an error message.
fn kind(found: Option<&Value>) -> String {
    match found {
        None => "not what was expected".to_string(),
        Some(Value::Null) => "null".to_string(),
        Some(Value::Bool(value)) => value.to_string(),
        Some(Value::Number(number)) => shortened(&number.to_string()),
        Some(Value::String(text)) => format!("the text \"{}\"", shortened(text)),
        Some(Value::Array(list)) => format!("a list of {}", list.len()),
        Some(Value::Object(fields)) => format!("an object of {}", fields.len()),
    }
}

/// Extracts the unknown name and the valid names from a message such as "unknown field `x`, expected one of
/// `a`, `b`".
fn unknown<'a>(text: &'a str, beginning: &str) -> Option<(&'a str, Vec<String>)> {
    let rest = text.strip_prefix(beginning)?.strip_prefix(" `")?;
    // The last of these: an unknown name may hold anything, our own names do not.
    let (name, expected) =
        rest.rsplit_once("`, expected ").or_else(|| rest.rsplit_once("`, there are no "))?;
    let possible = expected.split('`').skip(1).step_by(2).map(str::to_string).collect();
    Some((name, possible))
}

fn quoted<'a>(text: &'a str, beginning: &str) -> Option<&'a str> {
    text.strip_prefix(beginning)?.strip_prefix('`')?.strip_suffix('`')
}

/// Formats a path for error messages, such as `clusters[0].sharded_sql.shards[1].from`.
fn written(path: &[Step]) -> String {
    let mut text = String::new();
    for step in path {
        match step {
            Step::Entry(index) => text.push_str(&format!("[{index}]")),
            Step::Field(name) => {
                if !text.is_empty() {
                    text.push('.');
                }
                text.push_str(&shortened(name));
            }
        }
    }
    text
}

fn last_key(path: &[Step]) -> Option<&str> {
    match path.last()? {
        Step::Field(name) => Some(name),
        Step::Entry(_) => None,
    }
}

/// Finds a node selector on `path` that is written as a list or string instead of an object, and returns its
/// path and value. This is the most common mistake, and serde's message for it would mislead.
fn selector<'a>(tree: &'a Value, path: &[Step]) -> Option<(String, &'a Value)> {
    let mut text = String::new();
    let mut value = tree;
    let mut in_fault = false;
    let mut in_groups = false;
    for step in path {
        let is_selector = match step {
            Step::Entry(index) => {
                value = value.get(index)?;
                text.push_str(&format!("[{index}]"));
                in_groups
            }
            Step::Field(name) => {
                value = value.get(name)?;
                let dot = if text.is_empty() { "" } else { "." };
                text.push_str(&format!("{dot}{}", shortened(name)));
                in_groups = in_fault && name == "groups";
                let named = in_fault && matches!(name.as_str(), "nodes" | "from" | "to");
                in_fault |= name == "do";
                named
            }
        };
        if is_selector {
            return (!value.is_object()).then_some((text, value));
        }
    }
    None
}

/// Returns the names of the enum variants that are valid at a path, as serde reports them.
fn variants(path: &[Step]) -> Vec<String> {
    let names: Vec<&str> = path
        .iter()
        .filter_map(|step| match step {
            Step::Field(name) => Some(name.as_str()),
            Step::Entry(_) => None,
        })
        .collect();
    match names.as_slice() {
        ["clusters"] => variants_of::<super::schema::ClusterSection>(),
        [.., "parts", _] => variants_of::<super::schema::PartSection>(),
        [.., "do"] => variants_of::<super::fault::FaultSpec>(),
        [.., "as"] => variants_of::<super::meaning::Meaning>(),
        [.., "algorithm"] => variants_of::<super::schema::LimitAlgorithm>(),
        [.., "reads"] => variants_of::<super::schema::ReadFrom>(),
        [.., "binlog_sync" | "redo_log_sync"] => variants_of::<super::schema::LogSyncPolicy>(),
        [.., "partitioning"] => variants_of::<super::ring_schema::PartitioningMode>(),
        [.., "failure_detection"] => variants_of::<super::membership_schema::FailureDetectionSection>(),
        [.., "order"] => variants_of::<super::membership_schema::ProbeOrder>(),
        [.., "gossip", "mode"] => variants_of::<super::membership_schema::GossipMode>(),
        [.., "gossip", "peers"] => variants_of::<super::membership_schema::GossipPeers>(),
        [.., "commit_log_sync" | "persistence"] => variants_of::<super::schema::SyncPolicy>(),
        [.., "replication"] => variants_of::<super::schema::ReplicationMode>(),
        [.., "fencing"] => variants_of::<super::schema::FencingMode>(),
        _ => variants_of::<faultline_engine::Distribution>(),
    }
}

/// Returns the name of every fault in scenario files.
pub fn fault_names() -> Vec<String> {
    variants_of::<super::fault::FaultSpec>()
}

fn variants_of<T: DeserializeOwned>() -> Vec<String> {
    match read::<T>(&Value::String("?".to_string())) {
        Ok(_) => Vec::new(),
        Err(error) => unknown(&error.message, "unknown variant").map(|(_, names)| names).unwrap_or_default(),
    }
}
