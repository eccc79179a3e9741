//! Deprecated functions that recognise a grading note by its English wording, kept for programs that use the library.
#![allow(deprecated)]

use super::book::Student;
use crate::grading::Refusal;
use crate::hand_in::HandInError;
use faultline_texts::text;

impl Student {
    /// Returns the number of the student's files that could not be graded.
    #[deprecated = "count `Note::NotGraded` in `Book::student_notes`"]
    pub fn ungraded(&self) -> usize {
        self.notes.iter().filter(|note| note.ends_with(" was not graded")).count()
    }
}

/// Returns a note or a refusal in the current language, or `None` if it has no translation.
#[deprecated = "notes are values now: use `Sheet::note_values` and `Book::student_notes`"]
pub fn translated(note: &str) -> Option<String> {
    // Notes on one lesson of a plan begin with the lesson's name.
    let of_lesson = || {
        let (lesson, rest) = note.strip_prefix("lesson ").unwrap_or(note).split_once(": ")?;
        let note = sentence(rest).filter(|_| !lesson.contains(' '))?;
        Some(text!("teach.note.of-lesson", lesson, note))
    };
    of_lesson().or_else(|| sentence(note))
}

fn sentence(note: &str) -> Option<String> {
    Some(if note == HandInError::Changed.to_string() {
        text!("teach.note.changed").to_string()
    } else if note == Refusal::Seed.to_string() {
        text!("teach.note.seed").to_string()
    } else if note == "and more files are like it" {
        text!("teach.note.more").to_string()
    } else if note.starts_with("its plan has other lessons or exercises") {
        text!("teach.note.other-plan").to_string()
    } else if note.starts_with("made with another version of the plan; ") {
        text!("teach.note.plan-version").to_string()
    } else if note.starts_with("made with another version of the lesson ") {
        text!("teach.note.lesson-version").to_string()
    } else if let Some([lesson]) = values(note, "there is no lesson `{}` here") {
        text!("teach.note.no-lesson", lesson)
    } else if let Some([number]) = values(note, "this is attempt {} at the lesson") {
        text!("teach.note.attempt", number)
    } else if let Some([student]) = values(note, "this work was first saved under the name {}") {
        text!("teach.note.first-name", student)
    } else if let Some([student]) =
        values(note, "exercises were also answered under the name {}, with other numbers")
    {
        text!("teach.note.other-name", student)
    } else if let Some([file]) = values(note, "is the same as {}") {
        text!("teach.note.same-file", file)
    } else if let Some([other]) = values(note, "has the seed of {}") {
        text!("teach.note.same-seed", other)
    } else if let Some([other]) = values(note, "did the same at the same moment as {}") {
        text!("teach.note.same-moves", other)
    } else if let Some([other]) = values(note, "has the same written answer as {}") {
        text!("teach.note.same-answer", other)
    } else if let Some([file]) = values(note, "see the note on {}") {
        text!("teach.note.see", file)
    } else if let Some([plan]) = values(note, "the plan {} inside the file") {
        text!("teach.note.own-plan", plan)
    } else if let Some([file]) = values(note, "{} was not graded") {
        text!("teach.note.not-graded", file)
    } else if let Some([file, student]) = values(note, "{} has this number with the name {}") {
        text!("teach.note.same-id", file, student)
    } else {
        let [count, lesson, file] = values(note, "{} files for {}, of which the best counts ({})")?;
        text!("teach.note.best", count, lesson, file)
    })
}

/// Matches `note` against a pattern, and returns the text at each `{}`.
fn values<'n, const N: usize>(note: &'n str, pattern: &str) -> Option<[&'n str; N]> {
    let mut literals = pattern.split("{}");
    let mut rest = note.strip_prefix(literals.next()?)?;
    let mut values = [""; N];
    for (index, literal) in literals.enumerate() {
        (values[index], rest) =
            if index + 1 == N { (rest.strip_suffix(literal)?, "") } else { rest.split_once(literal)? };
    }
    Some(values)
}
