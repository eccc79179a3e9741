//! A call that an object does not have.

use crate::calls::Call;
use thiserror::Error;

/// A call that an object does not have. Nothing was checked.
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
