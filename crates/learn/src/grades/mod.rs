//! The grades of a course, for `faultline grade` and the teacher's page alike.
//!
//! ```text
//! lessons ──▶ shelf ──┐
//! a hand-in's text ───┴─▶ sheet ──▶ book (all sheets, and a row per student) ──▶ tables
//! ```
//!
//! Nothing here reads a file. The page gives each sheet to a worker, as a [`job`].
//!
//! **To add a column to grades.** Its value in `crates/learn/src/grades/sheet.rs` or `book.rs`, its place at the end of a
//! table in `tables.rs` there; shown by `src/bin/faultline/grade.rs` and `crates/page/src/teach/tables.rs`. A new field of
//! lessons that can change a verdict goes into `crates/learn/src/asks.rs`, without changing the hash of lessons that lack
//! it. Tests: `crates/learn/tests/suite/grades.rs`, `tests/browser/teach.test.mjs`.

pub mod book;
pub mod job;
mod plan_sheet;
pub mod sheet;
pub mod shelf;
pub mod tables;

/// The most files that are taken at once.
pub const FILES_MAX: usize = 10_000;
/// The most folders within each other that are searched.
pub const FOLDER_DEPTH_MAX: usize = 8;

/// Whether a file or folder is one that operating systems and zip programs add by themselves.
pub fn is_hidden(name: &str) -> bool {
    name.starts_with('.') || ["__MACOSX", "Thumbs.db", "desktop.ini"].contains(&name)
}

/// Whether a text in a folder was meant as a hand-in, however damaged it is.
pub fn is_hand_in(text: &str) -> bool {
    text.contains("\"hand_in\"") || crate::plan::submission::is_submission(text)
}
