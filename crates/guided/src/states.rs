//! The designs that choices lead to, whoever makes them.
//!
//! Nobody has to take the way of a strong candidate, and steps can be passed over. So every option is taken, or its decision
//! left open, in all combinations. Where these are too many, every two choices still meet in one of the walks that are
//! followed: a design fails because of one choice, or because two do not fit together.

use super::question::{Choice, Decision, Part};
use super::walk::{DesignError, Place, Walk};
use faultline_scenario::Scenario;
use faultline_sweep::path::tree_of;
use serde_json::Value;
use std::collections::BTreeSet;

/// So many walks are followed, whatever they have in common.
const ALL_MAX: usize = 60;

/// Goes through the parts of a question in order, with the walks that can come to each. `dead_end` hears of options after which
/// there is no design, by their number.
pub fn each_part(
    begin: Walk,
    mut visit: impl FnMut(Place, &Part, &[Walk]),
    mut dead_end: impl FnMut(Place, usize, &Walk, DesignError),
) {
    let question = begin.question().clone();
    let mut walks = vec![begin];
    for (place, part) in question.places() {
        visit(place, part, &walks);
        let Part::Decide(decision) = part else { continue };
        let after = Place { part: place.part + 1, ..place };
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

/// Leaves out walks of which every two choices stand together in one before. A decision that is open counts as a choice.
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

/// What was chosen on the way to a design, for messages.
pub fn choices(walk: &Walk) -> String {
    let chosen: Vec<String> =
        walk.answers().chosen.iter().map(|(decision, option)| format!("{decision} is {option}")).collect();
    if chosen.is_empty() { "nothing is decided".to_string() } else { chosen.join(", ") }
}

/// What there is in a scenario, whatever its numbers are: each field with its word, or with whether there is anything.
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
