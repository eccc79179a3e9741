//! Which parts and settings the board offers. In a level, those are only the ones that it has revealed.

use faultline_page_state::route::{Route, Task};
use std::cell::RefCell;
use std::collections::BTreeSet;

thread_local! {
    static REVEALED: RefCell<BTreeSet<String>> = const { RefCell::new(BTreeSet::new()) };
}

/// Sets what the level that is opened has [revealed](faultline_campaign::shown::shown).
pub fn reveal(names: BTreeSet<String>) {
    REVEALED.set(names);
}

pub fn is_level() -> bool {
    matches!(crate::route::current(), Route::Task(Task::Level, _))
}

/// Takes a kind of part, such as `cache`, or a setting, such as `database.replicas`.
pub fn is_offered(name: &str) -> bool {
    !is_level() || REVEALED.with_borrow(|revealed| revealed.contains(name))
}
