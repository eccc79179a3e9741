//! Every setting of the format with its path: what a sweep can vary, and right-sizing.

use super::schema::Scenario;
use faultline_setting::{Content, Ends, Field, Limits, Numbers, Settings, Shape, Type};
use serde_json::Value;
use std::fmt::Write;

/// A value of a scenario that can be set by itself.
pub struct Setting {
    /// As `faultline sweep --vary` names it: `clusters.gossip_ring.r`.
    pub path: String,
    pub field: Field,
}

/// All of them, in the order of the format.
pub fn settings() -> Vec<Setting> {
    let mut found = Vec::new();
    add_all("", &Scenario::described(), &mut found);
    found
}

fn add_all(path: &str, of: &Type, found: &mut Vec<Setting>) {
    let dot = if path.is_empty() { "" } else { "." };
    let at = |name: &str| format!("{path}{dot}{name}");
    match &of.shape {
        Shape::Section(fields) => fields.iter().for_each(|field| add(at(field.name), field, found)),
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
            return add_all(&path, one, found);
        }
        Shape::List(_) => return,
        Shape::Section(_) => {}
        _ => found.push(Setting { path: path.clone(), field: field.clone() }),
    }
    // The cluster of titles and names has the settings of any other.
    if !path.ends_with(".metadata") {
        add_all(&path, of, found);
    }
}

/// As a table: path, what is right for it, its default, what it does.
pub fn settings_table() -> String {
    let rows: Vec<[String; 4]> = settings().iter().map(Setting::row).collect();
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let [path, right, default] = [0, 1, 2].map(width);
    let mut table = String::new();
    for [a, b, c, help] in &rows {
        writeln!(table, "{a:path$}  {b:right$}  {c:default$}  {help}").expect("a string takes everything");
    }
    table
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

    /// What it can be, in a few words.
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
            _ => "a text".to_string(),
        }
    }
}
