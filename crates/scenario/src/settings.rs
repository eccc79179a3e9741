//! Lists every setting of the scenario format with its path, for sweeps and right-sizing.

use super::drawn_defaults::written_out;
use super::fault::ScheduledFault;
use super::json_schema::json_schema;
use super::schema::Scenario;
use faultline_markup::{Align, columns};
use faultline_setting::{Content, Ends, Field, Limits, Numbers, Settings, Shape, Type};
use serde_json::{Value, json};

/// A scenario value that can be set individually.
pub struct Setting {
    /// The setting's path as `faultline sweep --vary` takes it, such as `clusters.gossip_ring.r`.
    pub path: String,
    pub field: Field,
}

/// Returns all settings of the scenario format, in declaration order.
pub fn settings() -> Vec<Setting> {
    let mut found = Vec::new();
    add_all("", &Scenario::described(), None, &mut found);
    for setting in &mut found {
        setting.field.default = default_when_drawn(&setting.path).or(setting.field.default.take());
    }
    found
}

/// Returns a setting's default in a drawn design, if that differs from its default in a built-in cluster.
fn default_when_drawn(path: &str) -> Option<Value> {
    let (kind, field) = path.strip_prefix("clusters.design.parts.")?.split_once('.')?;
    let drawn = written_out(&json!({"clusters": [{"design": {"parts": {"its key": {kind: {}}}}}]}))?;
    drawn["clusters"][0]["design"]["parts"]["its key"][kind].get(field).cloned()
}

/// Returns the settings of an entry of `faults`, including the fields of every kind of fault. A sweep names
/// an entry by its index: `faults.0.at_ms`.
pub fn fault_settings() -> Vec<Setting> {
    let (mut found, schema) = (Vec::new(), json_schema());
    let Shape::Section(fields) = ScheduledFault::described().shape else { return found };
    for field in fields {
        let path = format!("faults.{}", field.name);
        found.push(Setting { path: path.clone(), field: field.clone() });
        let Shape::Kinds(kinds) = (field.of)().shape else { continue };
        for kind in kinds {
            let path = format!("{path}.{}", kind.name);
            let of = || Type::plain(Shape::Section(Vec::new()));
            let whole =
                Field { name: kind.name, of, range: None, default: Some(Value::Null), words: kind.words };
            match kind.content {
                Content::None => found.push(Setting { path, field: whole }),
                Content::One(field) => found.push(Setting { path, field: *field }),
                Content::Fields(fields) => {
                    found.push(Setting { path: path.clone(), field: whole });
                    let at = |field: Field| {
                        let default = default_of_fault(&schema, kind.name, field.name);
                        Setting { path: format!("{path}.{}", field.name), field: Field { default, ..field } }
                    };
                    found.extend(fields.into_iter().map(at));
                }
            }
        }
    }
    found
}

/// Returns the default of a fault's field; `None` if the field is required. These defaults come from serde,
/// so only the JSON Schema exposes them.
fn default_of_fault(schema: &Value, kind: &str, field: &str) -> Option<Value> {
    let mut kinds = schema["$defs"]["FaultSpec"]["oneOf"].as_array()?.iter();
    let fields = kinds.find_map(|choice| choice["properties"].get(kind))?;
    let is_required =
        fields["required"].as_array().is_some_and(|names| names.iter().any(|name| name == field));
    (!is_required).then(|| fields["properties"][field]["default"].clone())
}

/// Appends all settings of a type to `found`. `default` is the default of the enclosing value, which
/// overrides the fields' own defaults: a database's machine has a disk.
fn add_all(path: &str, of: &Type, default: Option<&Value>, found: &mut Vec<Setting>) {
    let dot = if path.is_empty() { "" } else { "." };
    let at = |name: &str| format!("{path}{dot}{name}");
    match &of.shape {
        Shape::Section(fields) => {
            for field in fields {
                let default =
                    default.and_then(|whole| whole.get(field.name)).or(field.default.as_ref()).cloned();
                add(at(field.name), &Field { default, ..field.clone() }, found);
            }
        }
        Shape::Kinds(kinds) => {
            for kind in kinds {
                match &kind.content {
                    Content::None => {}
                    Content::One(field) => add(at(kind.name), field, found),
                    Content::Fields(fields) => {
                        let inner = at(kind.name);
                        fields.iter().for_each(|field| add(format!("{inner}.{}", field.name), field, found));
                    }
                }
            }
        }
        _ => {}
    }
}

fn add(path: String, field: &Field, found: &mut Vec<Setting>) {
    let of = (field.of)();
    let of = of.there();
    match &of.shape {
        // Each cluster and each part by its kind; other lists are no one value.
        Shape::List(one) if path == "clusters" || path.ends_with(".parts") => {
            return add_all(&path, one, None, found);
        }
        Shape::List(_) => return,
        Shape::Section(_) => {}
        _ => found.push(Setting { path: path.clone(), field: field.clone() }),
    }
    // The cluster of titles and names has the settings of any other.
    if !path.ends_with(".metadata") {
        add_all(&path, of, field.default.as_ref(), found);
    }
}

/// Returns a text table of all settings: path, allowed values, default and help.
pub fn settings_table() -> String {
    columns(settings().iter().chain(&fault_settings()).map(Setting::row), Align::Left).join("\n") + "\n"
}

impl Setting {
    fn row(&self) -> [String; 4] {
        let default = match &self.field.default {
            None => "must be given".to_string(),
            Some(Value::Null) => "none".to_string(),
            Some(Value::Object(kind)) => kind.keys().next().cloned().unwrap_or_default(),
            Some(Value::String(text)) => text.clone(),
            Some(other) => other.to_string().trim_end_matches(".0").to_string(),
        };
        [self.path.clone(), self.right(), default, self.field.words.help.clone()]
    }

    /// Describes the setting's allowed values in a few words.
    pub fn right(&self) -> String {
        match (&self.field.range, &(self.field.of)().there().shape) {
            (Some(Limits::Numbers(Numbers::ANY)), _) => "any number".to_string(),
            (Some(Limits::Numbers(Numbers { least, most, ends })), _) => match ends {
                Ends::Included => format!("{least} to {most}"),
                Ends::LeastExcluded => format!("above {least}, to {most}"),
                Ends::OrZero => format!("0, or {least} to {most}"),
                Ends::Only(_) => format!("0, {least} or {most}"),
            },
            (_, Shape::Flag) => "true or false".to_string(),
            (_, Shape::Times) => "times".to_string(),
            (_, Shape::Kinds(kinds)) => match kinds.len() {
                0..=3 => kinds.iter().map(|kind| kind.name).collect::<Vec<_>>().join(", "),
                more => format!("{}, … ({more} kinds)", kinds[0].name),
            },
            (_, Shape::Whole | Shape::Number) => "a number".to_string(),
            (_, Shape::Section(fields)) if fields.is_empty() => "a kind of fault".to_string(),
            (_, Shape::Section(fields)) => Vec::from_iter(fields.iter().map(|field| field.name)).join(", "),
            (_, Shape::List(_)) => "a list".to_string(),
            _ => "a text".to_string(),
        }
    }
}
