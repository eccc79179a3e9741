//! What to try next: against failed requests, lost writes and stale reads.
//!
//! Advice is a sentence about what happened, and then the changes that can help. Each change has a condition, so that none is
//! proposed that the design already has.

mod failures;
mod losses;
mod stale_reads;

pub use failures::against_failures;
pub(crate) use losses::against_losses;
pub(crate) use stale_reads::against_stale_reads;

/// Maximum number of changes that one piece of advice proposes. Users do not read more.
const CHANGES_MAX: usize = 2;

/// Builds a piece of advice: the `situation`, followed by the first changes whose condition is true.
pub(crate) fn propose(situation: impl Into<String>, changes: &[(bool, &str)]) -> String {
    let fitting = changes.iter().filter(|(fits, _)| *fits).take(CHANGES_MAX);
    fitting.fold(situation.into(), |said, (_, change)| format!("{said} {change}"))
}
