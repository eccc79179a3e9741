//! Undo and redo.

use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The size limit of the undo history, in bytes of text: a few hundred edits of a typical design. The oldest
/// states are dropped beyond it, because the browser's storage must hold several histories.
pub const HISTORY_BYTES_MAX: usize = 1_000_000;

/// The undo and redo stacks, which hold serialized states.
#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
pub struct History {
    past: VecDeque<String>,
    future: Vec<String>,
}

impl History {
    /// Records the state before an edit, and clears the redo stack.
    pub fn keep(&mut self, before: String) {
        self.future.clear();
        self.past.push_back(before);
        let mut bytes: usize = self.past.iter().map(String::len).sum();
        while bytes > HISTORY_BYTES_MAX {
            let Some(oldest) = self.past.pop_front() else { break };
            bytes -= oldest.len();
        }
    }

    /// Returns the state before the last edit, and pushes the current state `now` onto the redo stack.
    pub fn undo(&mut self, now: String) -> Option<String> {
        let before = self.past.pop_back()?;
        self.future.push(now);
        Some(before)
    }

    /// Returns the most recently undone state, and pushes the current state `now` onto the undo stack.
    pub fn redo(&mut self, now: String) -> Option<String> {
        let after = self.future.pop()?;
        self.past.push_back(now);
        Some(after)
    }

    pub fn can_undo(&self) -> bool {
        !self.past.is_empty()
    }

    pub fn can_redo(&self) -> bool {
        !self.future.is_empty()
    }
}
