//! Duplicates, removes and renames the designs of a scenario, which run side by side with the same traffic
//! and clock.

use super::drawing::{NAME_CHARS_MAX, fields};
use faultline_texts::text;
use serde_json::Value;

/// Maximum number of designs in a scenario.
pub const DESIGNS_MAX: usize = 4;

/// Inserts a copy of a design after the original, under a new name. Fails, without changes, if the scenario
/// has no room for another design.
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

/// Removes a design from a scenario. Fails if it is the only design.
pub fn remove_design(scenario: &mut Value, number: usize) -> Result<(), String> {
    match clusters(scenario) {
        Some(clusters) if clusters.len() > 1 && number < clusters.len() => {
            clusters.remove(number);
            Ok(())
        }
        _ => Err(text!("board.last-design").to_string()),
    }
}

/// Renames a design. Fails, without changes, if the name is empty or taken.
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

/// Returns the names of a scenario's clusters, in order.
fn names(scenario: &Value) -> Vec<String> {
    let clusters = scenario["clusters"].as_array().map_or(&[][..], Vec::as_slice);
    let name = |cluster: &Value| {
        let section = cluster.as_object().and_then(|kinds| kinds.values().next());
        section.and_then(|section| section["name"].as_str()).unwrap_or_default().to_string()
    };
    clusters.iter().map(name).collect()
}

/// Returns an unused name for a copy: `Mine 2` for the first copy of `Mine`, and `Mine 3` for the next copy
/// of either.
fn free_name(name: &str, taken: &[String]) -> String {
    // Room for a blank and a number.
    const NUMBER_CHARS: usize = 4;
    let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
    let plain = name.rsplit_once(' ').filter(|(_, last)| is_number(last)).map_or(name, |(plain, _)| plain);
    let plain: String = plain.chars().take(NAME_CHARS_MAX - NUMBER_CHARS).collect();
    let mut numbered = (2..).map(|number| format!("{plain} {number}"));
    numbered.find(|name| !taken.contains(name)).expect("few names are taken")
}
