//! Saves the latest interview for each question.
//!
//! The clock has its own entry. A tab sees another tab's writes late, so a tick that rewrote the whole
//! interview could undo an edit just made there.

use crate::storage::{self, keys, read_text as stored};
use faultline_engine::random::bytes_hash;
use faultline_interview::attempt::Attempt;

/// Returns the storage key of a question's interview.
fn key(question: &str) -> String {
    format!("{}{question}", keys::INTERVIEW)
}

fn clock_key(question: &str) -> String {
    format!("{}{question}", keys::CLOCK)
}

/// Returns the prefix of the stored elapsed time: a hash that ties that time to one saved state of the
/// interview.
fn stamp(json: &str) -> String {
    format!("{:x} ", bytes_hash(json.as_bytes()))
}

pub fn read(question: &str) -> Option<Attempt> {
    let json = stored(&key(question))?;
    let mut attempt = Attempt::from_json(&json).ok()?;
    let clock = stored(&clock_key(question)).unwrap_or_default();
    let ticked = clock.strip_prefix(&stamp(&json)).and_then(|seconds| seconds.parse().ok());
    let phase = attempt.phase.slot();
    if let (Some(spent), Some(ticked)) = (attempt.seconds.get_mut(phase), ticked) {
        *spent = ticked;
    }
    Some(attempt)
}

/// Saves only the time spent in the current phase. Returns `false` if anything else has changed or storage
/// refuses.
fn keep_clock(attempt: &Attempt) -> bool {
    let (phase, Some(json)) = (attempt.phase.slot(), stored(&key(&attempt.question))) else { return false };
    let (Ok(mut kept), Some(spent)) = (Attempt::from_json(&json), attempt.seconds.get(phase)) else {
        return false;
    };
    kept.seconds[phase] = *spent;
    let clock = format!("{}{spent}", stamp(&json));
    kept == *attempt
        && !storage::with(|store| store.is_refused(&key(&attempt.question)))
        && storage::write_text(&clock_key(&attempt.question), &clock)
}

/// Saves an interview. Returns `false` if it is only in memory, and will be lost with this tab.
pub fn keep(attempt: &Attempt) -> bool {
    keep_clock(attempt) || storage::write_text(&key(&attempt.question), &attempt.to_json())
}
