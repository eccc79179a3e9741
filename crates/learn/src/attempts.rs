//! A reader's last attempt in each scripted figure. The page stores it with the lesson's progress, restores
//! it after a reload, and submits it for unsolved puzzles.

use super::task::Attempt;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The reader's last attempt in each of a lesson's embedded simulations, keyed by figure ID.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Attempts(BTreeMap<String, Last>);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Last {
    attempt: Attempt,
    /// Whether the reader has reset the figure to its original state.
    is_taken_back: bool,
}

impl Attempts {
    /// Records the reader's current inputs to a lesson figure. Empty inputs mark the figure as reset, but the
    /// previous attempt is kept for submission.
    pub fn note(&mut self, figure: &str, attempt: Attempt) {
        if attempt != Attempt::default() {
            self.0.insert(figure.to_string(), Last { attempt, is_taken_back: false });
        } else if let Some(last) = self.0.get_mut(figure) {
            last.is_taken_back = true;
        }
    }

    /// Returns the attempt to restore when a figure opens, or `None` if there is none or the figure was
    /// reset.
    pub fn shown(&self, figure: &str) -> Option<&Attempt> {
        self.0.get(figure).filter(|last| !last.is_taken_back).map(|last| &last.attempt)
    }

    /// Returns the last attempt in a figure, even if the figure was reset since.
    pub fn last(&self, figure: &str) -> Option<&Attempt> {
        self.0.get(figure).map(|last| &last.attempt)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
