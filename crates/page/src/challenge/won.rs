//! Records won challenges, one entry each.

use crate::storage::{self, keys::CHALLENGE};

pub fn is_won(name: &str) -> bool {
    storage::read_text(&format!("{CHALLENGE}{name}")).is_some()
}

pub fn keep(name: &str) {
    storage::write_text(&format!("{CHALLENGE}{name}"), "won");
}
