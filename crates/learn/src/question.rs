//! A question that is answered in the reader's own words. No run can grade it: the reader compares with the model answer,
//! and a teacher reads it in the hand-in.

use super::text::Inline;
use serde::Serialize;

/// Longest answer, in characters.
pub const ANSWER_CHARS_MAX: usize = 4_000;

/// A free-text question.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Question {
    pub id: String,
    pub question: Vec<Inline>,
    /// The model answer, shown once the reader has given theirs.
    pub answer: Vec<Inline>,
    /// Points that a teacher can give for it. They are in no score.
    pub weight: f64,
    pub line: usize,
}
