//! Chooses the sample solution to show beside a winning design.

use crate::edit::sections;
use crate::level::CHAINS;
use crate::stage::Stage;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Pairs of a name and a value.
type Settings = BTreeSet<(String, String)>;

/// A sample solution, applied to a reference design.
#[derive(Clone, Debug, PartialEq)]
pub struct Alternative {
    /// Its index among the level's solutions.
    pub solution: usize,
    pub design: Value,
}

/// Returns the solution that has the least in common with what the player did between `start` and `won`. It builds on the
/// chain that is closest to `start`, so that the two designs differ mostly in this level's answer.
pub fn alternative(stage: &Stage, start: &Value, won: &Value) -> Alternative {
    let (start, won) = (settings(stage, start), settings(stage, won));
    let distance =
        |chain: &usize| settings(stage, &stage.reference(*chain)).symmetric_difference(&start).count();
    let chain = (0..CHAINS).min_by_key(distance).unwrap_or(0);
    let reference = settings(stage, &stage.reference(chain));
    let solved = Vec::from_iter(
        (0..stage.level().solutions.len()).map(|own| settings(stage, &stage.solved(chain, own))),
    );
    let differences = solved.iter().flat_map(|own| own.symmetric_difference(&reference));
    let names = BTreeSet::from_iter(differences.map(|(name, _)| name));
    // A setting counts twice if both have the same value, and once if both have changed it.
    let points = |solved: &Settings, name: &str| {
        let [solved, won, start, reference] = [solved, &won, &start, &reference].map(|all| values(all, name));
        if solved == won { 2 } else { usize::from(solved != reference && won != start) }
    };
    let in_common =
        |solution: &usize| names.iter().map(|name| points(&solved[*solution], name)).sum::<usize>();
    // In a tie, the player has more likely found the first solution, to which the hints lead.
    let solution = (0..stage.level().solutions.len()).rev().min_by_key(in_common).unwrap_or(0);
    Alternative { solution, design: stage.solved(chain, solution) }
}

/// Returns a design's kinds of parts, and all their top-level settings with their values, including the defaults.
/// Each word of its tables counts as a setting.
fn settings(stage: &Stage, design: &Value) -> Settings {
    let mut whole =
        stage.scenario(design).map(|own| json!(own.clusters[0])["design"].take()).unwrap_or_default();
    let mut all = BTreeSet::new();
    for (kind, settings) in sections(&mut whole) {
        for (name, value) in settings.as_object().into_iter().flatten().filter(|(name, _)| *name != "name") {
            match value.as_str().filter(|_| name == "tables") {
                Some(sql) => {
                    all.extend(sql.split_whitespace().map(|word| (word.to_uppercase(), String::new())))
                }
                None => _ = all.insert((format!("{kind}.{name}"), value.to_string())),
            }
        }
        all.insert((kind.clone(), String::new()));
    }
    all
}

fn values<'s>(all: &'s Settings, name: &str) -> Vec<&'s String> {
    all.iter().filter(|(own, _)| own == name).map(|(_, value)| value).collect()
}
