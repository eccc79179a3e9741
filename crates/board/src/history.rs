//! Taking changes back, and making them again.

use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// What is kept of former states, in bytes of their text: some hundred changes of a usual design. Beyond it the oldest is
/// forgotten. A browser's storage has to hold several histories.
pub const HISTORY_BYTES_MAX: usize = 1_000_000;

/// States before and after the one that is shown, as texts.
#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
pub struct History {
    past: VecDeque<String>,
    future: Vec<String>,
}

impl History {
    /// A drawing was changed: it is kept as it was. What was taken back before is gone.
    pub fn keep(&mut self, before: String) {
        self.future.clear();
        self.past.push_back(before);
        let mut bytes: usize = self.past.iter().map(String::len).sum();
        while bytes > HISTORY_BYTES_MAX {
            let Some(oldest) = self.past.pop_front() else { break };
            bytes -= oldest.len();
        }
    }

    /// The drawing before the last change, given the one that is shown.
    pub fn undo(&mut self, now: String) -> Option<String> {
        let before = self.past.pop_back()?;
        self.future.push(now);
        Some(before)
    }

    /// The drawing that was taken back last, given the one that is shown.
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
