//! The parts and settings that the board offers in a level: those that a sample of it, or of an earlier level, uses.

use crate::edit::Edit;
use crate::stage::Stage;
use serde_json::Value;
use std::collections::BTreeSet;

/// Returns kinds of parts, such as `cache`, and their settings with the sections around them, such as `database.backups.snapshots`.
pub fn shown(stage: &Stage) -> BTreeSet<String> {
    let first = stage.levels()[0].design.iter().filter_map(|design| design["parts"].as_object()).flatten();
    let mut shown =
        BTreeSet::from_iter(first.filter_map(|(_, part)| part.as_object()?.keys().next().cloned()));
    // The level decides who the users are.
    shown.remove("users");
    for level in stage.levels() {
        let solutions = level.solutions.iter().map(|solution| &solution.edit);
        let samples = solutions.chain(level.mistakes.iter().map(|mistake| &mistake.edit));
        for edit in samples.flat_map(|edits| &edits.0).chain([&level.begins]) {
            shown.extend(used_by(edit));
        }
        shown.extend(level.shows.iter().cloned());
    }
    shown
}

fn used_by(edit: &Edit) -> Vec<String> {
    let parts =
        edit.design.get("parts").and_then(Value::as_object).into_iter().flat_map(|parts| parts.values());
    let mut used = Vec::new();
    for (kind, settings) in parts.filter_map(Value::as_object).flatten().chain(&edit.each) {
        add_paths(kind.clone(), settings, &mut used);
    }
    if !edit.sql.is_empty() {
        used.extend(["database.tables", "ring.tables"].map(String::from));
    }
    used.extend(edit.design.keys().filter(|field| *field == "regions").cloned());
    used
}

fn add_paths(path: String, value: &Value, all: &mut Vec<String>) {
    for (name, inner) in value.as_object().into_iter().flatten() {
        add_paths(format!("{path}.{name}"), inner, all);
    }
    all.push(path);
}
