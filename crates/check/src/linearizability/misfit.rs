//! The error for a call that the checked data type does not support.

use crate::calls::Call;
use thiserror::Error;

/// Error: the history has a call that the checked data type does not support. Nothing was checked.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("line {line}: found `{found}`, expected {expected}")]
pub struct Misfit {
    pub line: usize,
    pub found: String,
    pub expected: &'static str,
}

impl Misfit {
    pub fn of(call: &Call, expected: &'static str) -> Misfit {
        let mut found = format!("{} {}", call.function.name(), call.value);
        if let Some((end, _)) = found.char_indices().nth(60) {
            found.truncate(end);
            found.push('…');
        }
        Misfit { line: call.line, found, expected }
    }
}
