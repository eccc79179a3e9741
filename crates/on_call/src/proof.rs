//! What must be true of a night before people are asked to solve it.

use super::difficulty::Difficulty;
use super::night::Night;
use super::signal::Note;

/// What makes a night unfair or pointless, a sentence each.
pub fn flaws(night: &Night, difficulty: &Difficulty) -> Vec<String> {
    let Night { case, scenario, .. } = night;
    let is_early = |note: &Note| scenario.faults.iter().all(|fault| fault.at_ms > note.from_ms as f64);
    let alike = difficulty.neighbours.iter().filter(|neighbour| neighbour.telling.is_empty());
    let alike = alike.map(|neighbour| format!("no signal tells it from \"{}\"", neighbour.cause.label()));
    let others = [
        (case.monitoring.users.notes.is_empty(), "no user complains"),
        (case.monitoring.users.notes.iter().any(is_early), "users complain before the first fault"),
        (case.mends.iter().all(|mend| mend.holds), "every mend keeps the promise"),
    ];
    alike.chain(others.into_iter().filter(|(is_so, _)| *is_so).map(|(_, flaw)| flaw.to_string())).collect()
}
