//! A change that applies to many designs, since it replaces no list and no text as a whole.

use crate::level::CHAINS;
use faultline_board::Drawing;
use faultline_judge::rules::merged;
use faultline_query::cures::followed_by;
use serde::{Deserialize, Deserializer, de};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The fields apply in their order. A part is named by its key, by its kind (the first such part), or by one of its tables.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Edit {
    /// A merge patch on the design. The wires of a removed part go with it.
    pub design: Map<String, Value>,
    /// For each kind, a merge patch on the settings of every part of that kind.
    pub each: Map<String, Value>,
    pub unwire: Vec<(String, String)>,
    /// Wires to add. Each replaces a wire with the same ends.
    pub wire: Vec<Value>,
    /// For each store, statements to append to its tables.
    pub sql: BTreeMap<String, String>,
}

/// An edit for each chain of solutions. A file can give one for all.
#[derive(Clone, Debug, PartialEq)]
pub struct Edits(pub [Edit; CHAINS]);

impl<'de> Deserialize<'de> for Edits {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Edits, D::Error> {
        let own = Value::deserialize(from)?;
        let all = if own.is_array() { own } else { Value::from(vec![own; CHAINS]) };
        serde_json::from_value(all).map(Edits).map_err(de::Error::custom)
    }
}

impl Edit {
    pub fn apply(&self, design: &Value) -> Value {
        let mut drawing = Drawing::new(design.clone());
        let parts = self.design.get("parts").and_then(Value::as_object).into_iter().flatten();
        for (key, _) in parts.filter(|(_, part)| part.is_null()) {
            // The board would wire the part's callers to what it called.
            let wires =
                Vec::from_iter(drawing.wires().into_iter().map(|(from, to)| [from, to].map(String::from)));
            wires.iter().filter(|ends| ends.contains(key)).for_each(|[from, to]| drawing.unwire(from, to));
            drawing.remove(key);
        }
        let mut design = merged(drawing.design(), &self.design.clone().into());
        for (kind, patch) in &self.each {
            for (_, settings) in sections(&mut design).filter(|(own, _)| *own == kind) {
                *settings = merged(settings, patch);
            }
        }
        for (from, to) in &self.unwire {
            design = without_wire(&design, &key_of(&design, from), &key_of(&design, to));
        }
        for wire in &self.wire {
            design = with_wire(&design, wire.clone());
        }
        for (store, statements) in &self.sql {
            let key = key_of(&design, store);
            let part = design.get_mut("parts").and_then(|parts| parts.get_mut(&key)?.as_object_mut());
            if let Some(settings) = part.and_then(|part| part.values_mut().next()?.as_object_mut()) {
                let tables = match settings.get("tables").and_then(Value::as_str).map(str::trim) {
                    None | Some("") => statements.clone(),
                    Some(tables) => followed_by(tables, statements),
                };
                settings.insert("tables".to_string(), tables.into());
            }
        }
        design
    }
}

/// Returns the kind and the settings of each part of a design.
pub(crate) fn sections(design: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    let parts = design.get_mut("parts").and_then(Value::as_object_mut).into_iter().flat_map(Map::values_mut);
    parts.filter_map(Value::as_object_mut).flatten()
}

fn key_of(design: &Value, name: &str) -> String {
    let parts = || design["parts"].as_object().into_iter().flatten();
    let has_table = |part: &Value| {
        let tables = part.as_object().and_then(|part| part.values().next()?["tables"].as_str());
        let words = Vec::from_iter(
            tables.unwrap_or_default().split([' ', '\n', '(', ';']).filter(|word| !word.is_empty()),
        );
        let names_it = |own: &&[&str]| own[1].eq_ignore_ascii_case("TABLE") && own[2] == name;
        words.windows(3).rfind(names_it).is_some_and(|last| !last[0].eq_ignore_ascii_case("DROP"))
    };
    let found = parts().find(|(key, _)| *key == name);
    let found = found.or_else(|| parts().find(|(_, part)| part.get(name).is_some()));
    found.or_else(|| parts().find(|(_, part)| has_table(part))).map_or(name, |(key, _)| key).to_string()
}

fn without_wire(design: &Value, from: &str, to: &str) -> Value {
    let mut drawing = Drawing::new(design.clone());
    drawing.unwire(from, to);
    drawing.design().clone()
}

fn with_wire(design: &Value, mut wire: Value) -> Value {
    let ends = if wire.is_array() { ["/0", "/1"] } else { ["/from", "/to"] };
    let [from, to] = ends.map(|end| {
        let key = key_of(design, wire.pointer(end).and_then(Value::as_str).unwrap_or_default());
        wire.pointer_mut(end).into_iter().for_each(|end| *end = key.as_str().into());
        key
    });
    let design = without_wire(design, &from, &to);
    let wires = Vec::from_iter(design["wires"].as_array().into_iter().flatten().chain([&wire]));
    merged(&design, &json!({"wires": wires}))
}
