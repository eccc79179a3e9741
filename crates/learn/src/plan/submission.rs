//! A student's submission for a whole study plan: one file with a submission for each lesson, and the answers
//! to the exercises.
//!
//! The file contains no grades. Grading replays the lessons' runs, regenerates the exercises from the
//! student's seed, checks the programs of labs, and runs the designs of levels.

use super::Plan;
use crate::checksum;
use crate::hand_in::{HAND_IN_BYTES_MAX, HandIn, HandInError, STUDENT_CHARS_MAX, file_name};
use crate::lab::Programs;
use faultline_exercise::Answers;
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::parse::reworded;
use faultline_scenario::typos::parse_json;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The submission format version that this program reads and writes.
pub const SUBMISSION_VERSION: u32 = 1;
/// The top-level JSON field that holds the submission.
const FIELD: &str = "plan_hand_in";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Submission {
    pub version: u32,
    pub student: String,
    #[serde(default)]
    pub student_id: String,
    /// The seed of the exercises. For homework it must equal [`seed_of`](crate::hand_in::seed_of) the
    /// student's name.
    pub seed: u64,
    /// For homework, the other student names under which this browser has answered the plan's exercises.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_names: Vec<String>,
    /// The version of the plan that the student worked on.
    pub plan: Plan,
    /// The answers to the exercises, keyed by [`Assigned::id`](super::Assigned::id).
    pub exercises: BTreeMap<String, Answers>,
    /// Each lesson's submission file as JSON, including its checksum, keyed by lesson name.
    lessons: BTreeMap<String, Value>,
    /// The student's programs, keyed by lab name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labs: BTreeMap<String, Programs>,
    /// The design with which the student won each level of the campaign, as JSON text, keyed by level name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub levels: BTreeMap<String, String>,
    /// The name under which this browser first submitted those levels, if it is another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_saved_as: Option<String>,
}

/// Returns whether a text looks like a plan submission, even a damaged one.
pub fn is_submission(text: &str) -> bool {
    text.contains(&format!("\"{FIELD}\""))
}

impl Submission {
    /// Creates an empty submission.
    pub fn new(plan: &Plan, student: &str, student_id: &str, seed: u64) -> Submission {
        Submission {
            version: SUBMISSION_VERSION,
            student: student.trim().to_string(),
            student_id: student_id.trim().to_string(),
            seed,
            other_names: Vec::new(),
            plan: plan.clone(),
            exercises: BTreeMap::new(),
            lessons: BTreeMap::new(),
            labs: BTreeMap::new(),
            levels: BTreeMap::new(),
            first_saved_as: None,
        }
    }

    pub fn add_lesson(&mut self, hand_in: &HandIn) -> Result<(), HandInError> {
        let sealed =
            parse_tree(&hand_in.to_text()?).map_err(|error| HandInError::Unreadable(error.to_string()))?;
        self.lessons.insert(hand_in.lesson.clone(), sealed);
        Ok(())
    }

    /// Parses the submission for one lesson. Returns `None` if the student submitted nothing for that lesson.
    pub fn lesson(&self, name: &str) -> Option<Result<HandIn, HandInError>> {
        // The plan's checksum covers it. Its own was computed before its fields were sorted.
        self.lessons.get(name).map(HandIn::from_tree)
    }

    pub fn file_name(&self) -> String {
        file_name(&self.plan.name, &self.student, &self.student_id)
    }

    /// Validates the submission and serialises it, with its checksum.
    pub fn to_text(&self) -> Result<String, HandInError> {
        self.check()?;
        let text = json!({ FIELD: self, "checksum": self.checksum() }).to_string();
        if text.len() > HAND_IN_BYTES_MAX { Err(HandInError::TooLarge(text.len())) } else { Ok(text) }
    }

    pub fn parse(text: &str) -> Result<Submission, HandInError> {
        if text.len() > HAND_IN_BYTES_MAX {
            return Err(HandInError::TooLarge(text.len()));
        }
        let unreadable = |problem: &dyn ToString| HandInError::Unreadable(problem.to_string());
        let tree = parse_json(text).map_err(HandInError::Unreadable)?;
        let inner = &tree[FIELD];
        if inner["version"] != SUBMISSION_VERSION {
            return Err(HandInError::Version(inner["version"].to_string()));
        }
        let submission: Submission =
            read(inner).map_err(|error| unreadable(&reworded(&error, None, inner).in_file("submission")))?;
        submission.check()?;
        // A plan's submission is stored with sorted fields, like a tree. The second checksum matches if a program
        // has saved the file again, with 2.0 for 2.
        let checksums = [checksum::of(&inner.to_string()), submission.checksum()];
        if checksums.into_iter().any(|own| tree["checksum"] == own) {
            Ok(submission)
        } else {
            Err(HandInError::Changed)
        }
    }

    fn check(&self) -> Result<(), HandInError> {
        self.plan.check().map_err(|error| HandInError::Unreadable(format!("its plan: {error}")))?;
        match (self.student.trim().chars().count(), self.student_id.chars().count()) {
            (1..=STUDENT_CHARS_MAX, ..=STUDENT_CHARS_MAX) => Ok(()),
            (1..=STUDENT_CHARS_MAX, _) => Err(HandInError::StudentId),
            _ => Err(HandInError::Student),
        }
    }

    /// Returns the checksum of the submission as this program writes it.
    pub(crate) fn checksum(&self) -> String {
        checksum::of(&json!(self).to_string())
    }
}
