//! What grading tells the teacher about a file or a student. The page translates a note; CSV files and the command line
//! print it in English.

use crate::grading::Refusal;
use crate::hand_in::{HandInError, printable};
use faultline_texts::{in_english, text};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A remark for the teacher, or the reason why a file was not graded. `Display` writes it in English.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Note {
    // Why a file was not graded.
    /// Its checksum does not match.
    Changed,
    /// Its seed is not that of its name.
    ForgedSeed,
    NoLesson {
        lesson: String,
    },
    /// It was made with the version of the lesson that has this hash.
    OtherLesson {
        hash: String,
    },

    // On one file.
    Attempt {
        number: u64,
    },
    FirstSavedAs {
        student: String,
    },
    AlsoAnsweredAs {
        student: String,
    },
    /// It was made with another version of the plan, which had `uncounted` further exercises that were answered.
    PlanVersion {
        uncounted: usize,
    },
    /// It is for a plan that is not among those that the teacher gave.
    UnknownPlan {
        plan: String,
        expected: Vec<String>,
    },
    /// It is for a lesson that the teacher gave neither as a file nor in a plan.
    UnsetLesson {
        lesson: String,
    },
    /// It was graded by the plan that it contains.
    OwnPlan {
        plan: String,
    },
    /// A note on one lesson of a plan.
    OfLesson {
        lesson: String,
        note: Box<Note>,
    },
    /// The reason why one lesson of a plan was not graded.
    LessonRefused {
        lesson: String,
        note: Box<Note>,
    },

    // Signs of copying. `other` names a student and a file.
    SameFile {
        file: String,
    },
    SameSeed {
        other: String,
    },
    SameCommands {
        other: String,
    },
    SameAnswer {
        other: String,
    },
    MoreCopies,
    /// Its copy of the plan differs from that in most other files.
    OtherPlan,

    // How a single lesson's file was folded into a plan.
    /// This lesson's file counts only through the plan.
    WithinPlan {
        plan: String,
    },
    /// This lesson's file stands for the whole plan, which its sender has not submitted.
    InsteadOfPlan {
        lesson: String,
        plan: String,
    },
    /// This plan's sheet has a lesson from another file.
    LessonReplaced {
        lesson: String,
        file: String,
    },

    // On a student.
    NotGraded {
        file: String,
    },
    SeeFile {
        file: String,
    },
    SameId {
        file: String,
        student: String,
    },
    BestCounts {
        count: usize,
        lesson: String,
        file: String,
    },

    /// A rare note that has no translation.
    English(String),
}

impl Note {
    pub(super) fn english(note: impl fmt::Display) -> Note {
        Note::English(printable(&note.to_string()))
    }

    /// Returns the note in the current language, or `None` if it exists only in English.
    pub fn translated(&self) -> Option<String> {
        Some(match self {
            Note::Changed => text!("teach.note.changed").to_string(),
            Note::ForgedSeed => text!("teach.note.seed").to_string(),
            Note::NoLesson { lesson } => text!("teach.note.no-lesson", lesson),
            Note::OtherLesson { .. } => text!("teach.note.lesson-version").to_string(),
            Note::Attempt { number } => text!("teach.note.attempt", number),
            Note::FirstSavedAs { student } => text!("teach.note.first-name", student),
            Note::AlsoAnsweredAs { student } => text!("teach.note.other-name", student),
            Note::PlanVersion { uncounted: 0 } => text!("teach.note.plan-version").to_string(),
            Note::PlanVersion { uncounted } => text!("teach.note.plan-version-uncounted", uncounted),
            Note::UnknownPlan { plan, expected } => {
                text!("teach.note.unknown-plan", plan, expected = expected.join(faultline_texts::separator()))
            }
            Note::UnsetLesson { lesson } => text!("teach.note.unset-lesson", lesson),
            Note::OwnPlan { plan } => text!("teach.note.own-plan", plan),
            Note::OfLesson { lesson, note } | Note::LessonRefused { lesson, note } => {
                text!("teach.note.of-lesson", lesson, note = note.translated()?)
            }
            Note::SameFile { file } => text!("teach.note.same-file", file),
            Note::SameSeed { other } => text!("teach.note.same-seed", other),
            Note::SameCommands { other } => text!("teach.note.same-moves", other),
            Note::SameAnswer { other } => text!("teach.note.same-answer", other),
            Note::MoreCopies => text!("teach.note.more").to_string(),
            Note::OtherPlan => text!("teach.note.other-plan").to_string(),
            Note::WithinPlan { plan } => text!("teach.note.within-plan", plan),
            Note::InsteadOfPlan { lesson, plan } => text!("teach.note.instead-of-plan", lesson, plan),
            Note::LessonReplaced { lesson, file } => text!("teach.note.lesson-from", lesson, file),
            Note::NotGraded { file } => text!("teach.note.not-graded", file),
            Note::SeeFile { file } => text!("teach.note.see", file),
            Note::SameId { file, student } => text!("teach.note.same-id", file, student),
            Note::BestCounts { count, lesson, file } => text!("teach.note.best", count, lesson, file),
            Note::English(_) => return None,
        })
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Note::English(note) => f.write_str(note),
            Note::NoLesson { lesson } => Refusal::NoLesson(lesson.clone()).fmt(f),
            Note::OtherLesson { hash } => Refusal::OtherLesson(hash.clone()).fmt(f),
            Note::OfLesson { lesson, note } => write!(f, "{lesson}: {note}"),
            Note::LessonRefused { lesson, note } => write!(f, "lesson {lesson}: {note}"),
            _ => f.write_str(&in_english(|| self.translated().unwrap_or_default())),
        }
    }
}

impl From<Refusal> for Note {
    fn from(refusal: Refusal) -> Note {
        match refusal {
            Refusal::Seed => Note::ForgedSeed,
            Refusal::NoLesson(lesson) => Note::NoLesson { lesson: printable(&lesson) },
            Refusal::OtherLesson(hash) => Note::OtherLesson { hash: printable(&hash) },
            other => Note::english(other),
        }
    }
}

impl From<HandInError> for Note {
    fn from(error: HandInError) -> Note {
        if error == HandInError::Changed { Note::Changed } else { Note::english(error) }
    }
}
