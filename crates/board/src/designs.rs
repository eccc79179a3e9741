//! The designs of a scenario, which run beside each other: with the same traffic, on one clock.

use super::drawing::{NAME_CHARS_MAX, fields};
use faultline_texts::text;
use serde_json::Value;

/// Designs of one scenario.
pub const DESIGNS_MAX: usize = 4;

/// Puts a copy of a design beside it, under a name of its own. The error says why there can be no other; nothing has
/// changed then.
pub fn duplicate_design(scenario: &mut Value, number: usize) -> Result<(), String> {
    let names = names(scenario);
    let Some(clusters) = clusters(scenario).filter(|clusters| number < clusters.len()) else { return Ok(()) };
    if clusters.len() >= DESIGNS_MAX {
        return Err(text!("board.too-many-designs", most = DESIGNS_MAX));
    }
    let mut copy = clusters[number].clone();
    call(&mut copy, free_name(&names[number], &names));
    clusters.insert(number + 1, copy);
    Ok(())
}

/// Takes a design away. The last one stays: then the error says so.
pub fn remove_design(scenario: &mut Value, number: usize) -> Result<(), String> {
    match clusters(scenario) {
        Some(clusters) if clusters.len() > 1 && number < clusters.len() => {
            clusters.remove(number);
            Ok(())
        }
        _ => Err(text!("board.last-design").to_string()),
    }
}

/// Calls a design otherwise. The error says why it can't be called so; nothing has changed then.
pub fn rename_design(scenario: &mut Value, number: usize, name: &str) -> Result<(), String> {
    let name: String = name.trim().chars().take(NAME_CHARS_MAX).collect();
    let mut others = names(scenario).into_iter().enumerate().filter(|(other, _)| *other != number);
    if name.is_empty() {
        return Err(text!("board.design-without-name").to_string());
    }
    if others.any(|(_, other)| other == name) {
        return Err(text!("board.design-name-taken", name));
    }
    if let Some(cluster) = clusters(scenario).and_then(|clusters| clusters.get_mut(number)) {
        call(cluster, name);
    }
    Ok(())
}

fn clusters(scenario: &mut Value) -> Option<&mut Vec<Value>> {
    scenario.get_mut("clusters")?.as_array_mut()
}

fn call(cluster: &mut Value, name: String) {
    if let Some(design) = cluster.get_mut("design") {
        fields(design).insert("name".to_string(), Value::String(name));
    }
}

/// What the clusters of a scenario are called, in order.
fn names(scenario: &Value) -> Vec<String> {
    let clusters = scenario["clusters"].as_array().map_or(&[][..], Vec::as_slice);
    let name = |cluster: &Value| {
        let section = cluster.as_object().and_then(|kinds| kinds.values().next());
        section.and_then(|section| section["name"].as_str()).unwrap_or_default().to_string()
    };
    clusters.iter().map(name).collect()
}

/// `Mine 2` for a copy of `Mine`, and `Mine 3` for the next, whichever of them it is a copy of.
fn free_name(name: &str, taken: &[String]) -> String {
    // Room for a blank and a number.
    const NUMBER_CHARS: usize = 4;
    let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
    let plain = name.rsplit_once(' ').filter(|(_, last)| is_number(last)).map_or(name, |(plain, _)| plain);
    let plain: String = plain.chars().take(NAME_CHARS_MAX - NUMBER_CHARS).collect();
    let mut numbered = (2..).map(|number| format!("{plain} {number}"));
    numbered.find(|name| !taken.contains(name)).expect("few names are taken")
}
