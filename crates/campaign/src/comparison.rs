//! Chooses the sample solution to show beside a winning design.

use crate::edit::sections;
use crate::level::CHAINS;
use crate::shown::used_by;
use crate::stage::Stage;
use serde_json::{Value, json};
use std::collections::BTreeSet;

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
    let changed = BTreeSet::from_iter(won.difference(&start).map(|(name, _)| name));
    let in_common = |solution: &usize| {
        let mut used = used_by(&stage.level().solutions[*solution].edit.0[chain]);
        used.retain(|name| name.matches('.').count() < 2);
        100 * used.iter().filter(|name| changed.contains(name)).count() / used.len().max(1)
    };
    // In a tie, the player has more likely found the first solution, to which the hints lead.
    let solution = (0..stage.level().solutions.len()).rev().min_by_key(in_common).unwrap_or(0);
    Alternative { solution, design: stage.solved(chain, solution) }
}

/// Returns a design's kinds of parts, and all their top-level settings with their values, including the defaults.
fn settings(stage: &Stage, design: &Value) -> BTreeSet<(String, String)> {
    let mut whole =
        stage.scenario(design).map(|own| json!(own.clusters[0])["design"].take()).unwrap_or_default();
    let mut all = BTreeSet::new();
    for (kind, settings) in sections(&mut whole) {
        let own = settings.as_object().into_iter().flatten();
        all.extend(own.map(|(name, value)| (format!("{kind}.{name}"), value.to_string())));
        all.insert((kind.clone(), String::new()));
    }
    all
}
