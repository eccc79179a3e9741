//! Saves the latest interview for each question in local storage, falling back to this tab's memory.
//!
//! The clock has its own entry. A tab sees another tab's writes late, so a tick that rewrote the whole
//! interview could undo an edit just made there.

use faultline_engine::random::bytes_hash;
use faultline_interview::attempt::Attempt;
use std::cell::RefCell;
use std::collections::BTreeMap;
use web_sys::Storage;

thread_local! {
    /// Interviews (JSON) that local storage refused, by question name.
    static REFUSED: RefCell<BTreeMap<String, String>> = const { RefCell::new(BTreeMap::new()) };
}

/// Returns the storage key of a question's interview.
pub fn key(question: &str) -> String {
    format!("faultline-interview-{question}")
}

fn clock_key(question: &str) -> String {
    format!("faultline-clock-{question}")
}

/// Returns the prefix of the stored elapsed time: a hash that ties that time to one saved state of the
/// interview.
fn stamp(json: &str) -> String {
    format!("{:x} ", bytes_hash(json.as_bytes()))
}

fn stored(key: &str) -> Option<String> {
    storage()?.get_item(key).ok()?
}

pub fn read(question: &str) -> Option<Attempt> {
    let refused = REFUSED.with_borrow(|refused| refused.get(question).cloned());
    let json = refused.or_else(|| stored(&key(question)))?;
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
        && storage().is_some_and(|storage| storage.set_item(&clock_key(&attempt.question), &clock).is_ok())
}

/// Saves an interview. Returns `false` if it is only in memory, and will be lost with this tab.
pub fn keep(attempt: &Attempt) -> bool {
    let json = attempt.to_json();
    let is_kept = keep_clock(attempt)
        || storage().is_some_and(|storage| storage.set_item(&key(&attempt.question), &json).is_ok());
    REFUSED.with_borrow_mut(|refused| {
        if is_kept {
            refused.remove(&attempt.question)
        } else {
            refused.insert(attempt.question.clone(), json)
        }
    });
    is_kept
}

fn storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}
