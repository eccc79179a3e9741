//! The grades of a course, for both `faultline grade` and the teacher's page.
//!
//! ```text
//! lessons ──▶ catalog ──┐
//! a submitted file ─────┴─▶ sheet ──▶ book (all sheets, and a row per student) ──▶ tables
//! ```
//!
//! Nothing here reads a file. The page has a worker grade each file, as a [`job`].
//!
//! **To add a column to grades.** Compute its value in `crates/learn/src/grades/sheet.rs` or `book.rs`, append it to a
//! table in `tables.rs` there, and show it in `src/bin/faultline/grade.rs` and `crates/page/src/teach/tables.rs`. A new
//! lesson field that can change a grade goes into `crates/learn/src/graded_hash.rs`, without changing the hash of lessons
//! that lack it. Tests: `crates/learn/tests/suite/grades.rs`, `tests/browser/teach.test.mjs`.

pub mod book;
pub mod catalog;
mod folding;
pub mod job;
mod labs;
mod levels;
pub mod notes;
mod plan_sheet;
pub mod sheet;
pub mod tables;

/// Maximum number of files graded in one batch.
pub const FILES_MAX: usize = 10_000;
/// Maximum folder depth that is searched for submissions.
pub const FOLDER_DEPTH_MAX: usize = 8;

/// Returns whether a file or folder is hidden, or is metadata added by an operating system or a zip program.
pub fn is_hidden(name: &str) -> bool {
    name.starts_with('.') || ["__MACOSX", "Thumbs.db", "desktop.ini"].contains(&name)
}

/// Returns whether a text looks like a submission, even a damaged one.
pub fn is_hand_in(text: &str) -> bool {
    text.contains("\"hand_in\"") || crate::plan::submission::is_submission(text)
}
