//! Free-text questions. They are not graded automatically: the reader compares with the model answer, and a
//! teacher reads the answer in the submission.

use super::text::Inline;
use serde::Serialize;

/// Maximum length of a free-text answer, in characters.
pub const ANSWER_CHARS_MAX: usize = 4_000;

/// A free-text question.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Question {
    pub id: String,
    pub question: Vec<Inline>,
    /// The model answer, shown after the reader has answered.
    pub answer: Vec<Inline>,
    /// The points that a teacher can award for the answer. The automatic score excludes them.
    pub weight: f64,
    pub line: usize,
}
