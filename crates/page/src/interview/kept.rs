//! The latest interview on each question, as the browser keeps it. Where it keeps nothing, this tab does.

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

pub fn read(question: &str) -> Option<Sitting> {
    let refused = REFUSED.with_borrow(|refused| refused.get(question).cloned());
    Sitting::from_json(&refused.or_else(|| storage()?.get_item(&key(question)).ok()?)?).ok()
}

/// False if it will be gone with this tab.
pub fn keep(sitting: &Sitting) -> bool {
    let json = sitting.to_json();
    let is_kept = storage().is_some_and(|storage| storage.set_item(&key(&sitting.question), &json).is_ok());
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
