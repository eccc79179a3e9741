//! The table of MCP tools. Each tool's arguments are a type, whose doc comments are what the assistant reads.
//!
//! **To add a tool for assistants.** Add an argument type that implements `Tool` in `src/bin/faultline/mcp`,
//! a line in `tools.rs` there, and a mention in `docs/assistants.md`. Test: `tests/program/assistants.rs`.

use super::call::{CallContext, Outcome, Refusal};
use super::{designs, format, harden, interview, runs, search, statements};
use faultline_scenario::error::UnknownName;
use faultline_scenario::parse::read_file;
use rmcp::model::{self, ToolAnnotations};
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, Schema};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

pub trait Tool: DeserializeOwned + JsonSchema {
    fn call(self, work: &mut CallContext) -> Outcome;
}

const TOOLS: &[Entry] = &[
    entry::<format::Describe>("describe_format"),
    entry::<designs::List>("list_scenarios"),
    entry::<designs::Read>("read_scenario"),
    entry::<designs::Make>("make_design"),
    entry::<designs::Import>("import_compose"),
    entry::<designs::Paths>("get_paths"),
    entry::<designs::Query>("explain_query"),
    entry::<statements::RunSql>("run_sql"),
    entry::<runs::Run>("run_scenario"),
    entry::<runs::PlayScript>("run_script"),
    entry::<search::FindBreak>("find_break"),
    entry::<harden::HardenDesign>("harden_design"),
    entry::<interview::JudgeDesign>("judge_interview_design"),
    entry::<runs::Explain>("explain"),
    entry::<designs::Link>("get_link"),
];

struct Entry {
    name: &'static str,
    schema: fn() -> Schema,
    call: fn(&Value, &mut CallContext) -> Outcome,
}

const fn entry<T: Tool>(name: &'static str) -> Entry {
    Entry {
        name,
        schema: || {
            let settings = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
            settings.into_generator().into_root_schema_for::<T>()
        },
        call: |arguments, work| {
            // The assistant never saw this serialised text, so a line number would not help.
            let read =
                read_file::<T>(&arguments.to_string(), |_| Vec::new()).map_err(|error| error.in_file("call"));
            read.map_err(|error| format!("wrong arguments: {error}").replace(" (line 1)", ""))?.call(work)
        },
    }
}

fn find(name: &str) -> Result<&'static Entry, Refusal> {
    let names = TOOLS.iter().map(|tool| tool.name.to_string());
    TOOLS
        .iter()
        .find(|tool| tool.name == name)
        .ok_or_else(|| UnknownName::new("tool", name, names.collect()).into())
}

pub fn check_name(name: &str) -> Result<(), Refusal> {
    find(name).map(drop)
}

pub fn call(name: &str, mut arguments: Value, work: &mut CallContext) -> Outcome {
    let tool = find(name)?;
    if let Some(arguments) = arguments.as_object_mut() {
        // Some assistants send null for omitted arguments, and every value as a string.
        arguments.retain(|_, value| !value.is_null());
        let schema = (tool.schema)().to_value();
        arguments.iter_mut().for_each(|(name, value)| unquote(value, &schema["properties"][name]["type"]));
    }
    (tool.call)(&arguments, work)
}

/// Parses a string argument as JSON if the schema expects a non-string type and the string parses to that
/// type.
fn unquote(value: &mut Value, types: &Value) {
    let Some(Ok(read)) = value.as_str().map(serde_json::from_str::<Value>) else { return };
    let is_wanted = match types.get(0).unwrap_or(types).as_str() {
        Some("integer" | "number") => read.is_number(),
        Some("boolean") => read.is_boolean(),
        Some("array") => read.is_array(),
        Some("object") => read.is_object(),
        _ => false,
    };
    if is_wanted {
        *value = read;
    }
}

/// Returns the tool descriptions for the protocol's `tools/list` response.
pub fn described() -> Vec<model::Tool> {
    let described = |tool: &Entry| {
        let mut schema = std::mem::take((tool.schema)().ensure_object());
        let description = schema["description"].as_str().unwrap_or_default().replace('\n', " ");
        schema.retain(|key, _| !["$schema", "title", "description"].contains(&key.as_str()));
        let arguments = schema.entry("properties").or_insert(json!({})).as_object_mut();
        // Not every client takes a list of types, or formats such as `uint32`.
        for argument in
            arguments.into_iter().flat_map(|all| all.values_mut()).filter_map(Value::as_object_mut)
        {
            argument.remove("format");
            if let Some(first) = argument.get("type").and_then(|types| types.get(0)).cloned() {
                argument.insert("type".to_string(), first);
            }
        }
        model::Tool::new(tool.name, description, schema)
            .annotate(ToolAnnotations::new().read_only(true).open_world(false))
    };
    TOOLS.iter().map(described).collect()
}
