//! The latest interview on each question, as the browser keeps it. Where it keeps nothing, this tab does.
//!
//! The clock has an entry of its own. A tab learns late of what another one has stored, so a tick that wrote the whole
//! interview could undo what was just drawn there.

use faultline_engine::random::bytes_hash;
use faultline_interview::sitting::Sitting;
use std::cell::RefCell;
use std::collections::BTreeMap;
use web_sys::Storage;

thread_local! {
    /// What the browser has refused to keep.
    static REFUSED: RefCell<BTreeMap<String, String>> = const { RefCell::new(BTreeMap::new()) };
}

/// The name of a question's entry.
pub fn key(question: &str) -> String {
    format!("faultline-interview-{question}")
}

fn clock_key(question: &str) -> String {
    format!("faultline-clock-{question}")
}

/// What a clock's entry begins with: it counts only for the state of the interview that it ticked in.
fn stamp(json: &str) -> String {
    format!("{:x} ", bytes_hash(json.as_bytes()))
}

fn stored(key: &str) -> Option<String> {
    storage()?.get_item(key).ok()?
}

pub fn read(question: &str) -> Option<Sitting> {
    let refused = REFUSED.with_borrow(|refused| refused.get(question).cloned());
    let json = refused.or_else(|| stored(&key(question)))?;
    let mut sitting = Sitting::from_json(&json).ok()?;
    let clock = stored(&clock_key(question)).unwrap_or_default();
    let ticked = clock.strip_prefix(&stamp(&json)).and_then(|seconds| seconds.parse().ok());
    if let (Some(spent), Some(ticked)) = (sitting.seconds.get_mut(sitting.phase.slot()), ticked) {
        *spent = ticked;
    }
    Some(sitting)
}

/// Keeps the time spent in this phase. False if more than that has changed, or the browser refuses.
fn keep_clock(sitting: &Sitting) -> bool {
    let (phase, Some(json)) = (sitting.phase.slot(), stored(&key(&sitting.question))) else { return false };
    let (Ok(mut kept), Some(spent)) = (Sitting::from_json(&json), sitting.seconds.get(phase)) else {
        return false;
    };
    kept.seconds[phase] = *spent;
    let clock = format!("{}{spent}", stamp(&json));
    kept == *sitting
        && storage().is_some_and(|storage| storage.set_item(&clock_key(&sitting.question), &clock).is_ok())
}

/// False if it will be gone with this tab.
pub fn keep(sitting: &Sitting) -> bool {
    let json = sitting.to_json();
    let is_kept = keep_clock(sitting)
        || storage().is_some_and(|storage| storage.set_item(&key(&sitting.question), &json).is_ok());
    REFUSED.with_borrow_mut(|refused| {
        if is_kept {
            refused.remove(&sitting.question)
        } else {
            refused.insert(sitting.question.clone(), json)
        }
    });
    is_kept
}

fn storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}
