//! Checks that a variant of an incident is fair to solve.

use super::difficulty::Difficulty;
use super::signal::Note;
use super::variant::Variant;

/// Returns one sentence for each reason why a generated incident is unfair or pointless to play.
pub fn flaws(night: &Variant, difficulty: &Difficulty) -> Vec<String> {
    let Variant { case, scenario, .. } = night;
    let is_early = |note: &Note| scenario.faults.iter().all(|fault| fault.at_ms > note.from_ms as f64);
    let alike = difficulty.neighbours.iter().filter(|neighbour| neighbour.telling.is_empty());
    let alike =
        alike.map(|neighbour| format!("no signal distinguishes it from \"{}\"", neighbour.cause.label()));
    let others = [
        (case.monitoring.users.notes.is_empty(), "no user complains"),
        (case.monitoring.users.notes.iter().any(is_early), "users complain before the first fault"),
        (case.mends.iter().all(|mend| mend.holds), "every fix keeps the promise"),
    ];
    alike.chain(others.into_iter().filter(|(is_so, _)| *is_so).map(|(_, flaw)| flaw.to_string())).collect()
}
