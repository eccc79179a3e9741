//! Enumerates the designs that a question's choices can lead to.
//!
//! A candidate can pick any option, or skip a step, so all combinations are enumerated, including open
//! decisions. If there are too many, only pairwise coverage is kept: a design usually fails because of one
//! choice, or because two choices conflict.

use super::question::{Choice, Decision, Part};
use super::walk::{DesignError, Position, Walk};
use faultline_scenario::Scenario;
use faultline_sweep::path::tree_of;
use serde_json::Value;
use std::collections::BTreeSet;

/// Maximum number of choice combinations that are enumerated in full, before falling back to pairwise
/// coverage.
const ALL_MAX: usize = 60;

/// Visits each item of an interview question in order, with the combinations of earlier choices that can
/// reach it. Calls `dead_end` with the index of each option that leads to an invalid design.
pub fn each_part(
    begin: Walk,
    mut visit: impl FnMut(Position, &Part, &[Walk]),
    mut dead_end: impl FnMut(Position, usize, &Walk, DesignError),
) {
    let question = begin.question().clone();
    let mut walks = vec![begin];
    for (place, part) in question.places() {
        visit(place, part, &walks);
        let Part::Decide(decision) = part else { continue };
        let after = Position { part: place.part + 1, ..place };
        let mut decided = Vec::new();
        for walk in walks.iter().filter(|walk| walk.has_part(place, part)) {
            for (option, choice) in decision.options.iter().enumerate() {
                let walk = taken(walk, decision, choice);
                match walk.scenario(after) {
                    Ok(_) => decided.push(walk),
                    Err(error) => dead_end(place, option, &walk, error),
                }
            }
        }
        walks.extend(decided);
        if walks.len() > ALL_MAX {
            walks = where_every_two_choices_meet(walks);
        }
    }
}

fn taken(walk: &Walk, decision: &Decision, choice: &Choice) -> Walk {
    let mut walk = walk.clone();
    walk.choose(&decision.name, &choice.name);
    walk
}

/// Keeps only the combinations of choices that cover a new pair of choices (pairwise coverage). Leaving a
/// decision unanswered counts as a choice.
fn where_every_two_choices_meet(walks: Vec<Walk>) -> Vec<Walk> {
    let mut known = BTreeSet::new();
    let has_new = |walk: &Walk| {
        let decisions = walk.question().parts().filter_map(|part| match part {
            Part::Decide(decision) => Some(&decision.name),
            _ => None,
        });
        let choices: Vec<Option<&String>> =
            decisions.map(|decision| walk.answers().chosen.get(decision)).collect();
        let mut is_new = false;
        for (one, choice) in choices.iter().enumerate() {
            for (other, with) in choices.iter().enumerate().skip(one + 1) {
                is_new |= known.insert((one, choice.cloned(), other, with.cloned()));
            }
        }
        is_new
    };
    walks.into_iter().filter(has_new).collect()
}

/// Describes the choices made so far, for error messages.
pub fn choices(walk: &Walk) -> String {
    let chosen: Vec<String> =
        walk.answers().chosen.iter().map(|(decision, option)| format!("{decision} is {option}")).collect();
    if chosen.is_empty() { "nothing is decided".to_string() } else { chosen.join(", ") }
}

/// Returns the non-numeric settings of a scenario's clusters, each as `path=value`.
pub fn features(scenario: &Scenario) -> BTreeSet<String> {
    let mut features = BTreeSet::new();
    collect(&tree_of(scenario)["clusters"], "", &mut features);
    features
}

fn collect(value: &Value, path: &str, features: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            for (name, field) in fields {
                collect(field, &format!("{path}.{name}"), features);
            }
        }
        Value::Array(list) => list.iter().for_each(|entry| collect(entry, path, features)),
        Value::Number(_) => {}
        word => {
            features.insert(format!("{path}={word}"));
        }
    }
}
