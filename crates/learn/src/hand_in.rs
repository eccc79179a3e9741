//! A student's submission for one lesson: a file with the predictions, and the inputs that solved each task.
//!
//! No result in the file is trusted. `faultline grade` replays every task from its seed, settings and
//! commands, and must get the same trace hash. Predictions are graded by fresh runs. The checksum only
//! detects edits and damage, since anybody can compute it. No file can prove who did the work, but the seed
//! derives from the student's name, so two students cannot share one run.
//!
//! The simulator version and the hash of the graded content are stored outside the checksummed object, where
//! older programs ignore them. Changing them gains nothing, because every task is replayed anyway.

use super::checksum;
use super::lesson::Lesson;
use super::prediction::Predicted;
use super::question::ANSWER_CHARS_MAX;
use faultline_engine::SimTime;
use faultline_engine::random::{mix, name_hash};
use faultline_report::run_report::hash_digits;
use faultline_scenario::document::read;
use faultline_scenario::parse::reworded;
use faultline_scenario::script::Step;
use faultline_scenario::typos::parse_json;
use faultline_session::behaviour::{BEHAVIOUR, FIRST_BEHAVIOUR};
use faultline_session::command::{COMMANDS_MAX, LoggedCommand};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use thiserror::Error;

/// The submission format version that this program reads and writes.
pub const HAND_IN_VERSION: u32 = 1;
/// Maximum size of a submission file, in bytes.
pub const HAND_IN_BYTES_MAX: usize = 1 << 20;
/// Maximum length of a student's name, number or e-mail address, in characters.
pub const STUDENT_CHARS_MAX: usize = 100;
/// Maximum number of bytes of a file name that identify the student. File systems allow 255 for the whole
/// name.
const FILE_NAME_BYTES_MAX: usize = 100;

/// A student's submission for one lesson.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HandIn {
    pub version: u32,
    /// The lesson's name, which is its file name without `.md`.
    pub lesson: String,
    /// The [`Lesson::hash`] of the version that the student used, as 16 hex digits.
    pub lesson_hash: String,
    /// The lesson's [`Lesson::asks`] hash as 16 hex digits, or `None` in older files. Stored outside the
    /// checksummed object.
    #[serde(skip)]
    pub lesson_asks: Option<String>,
    pub student: String,
    /// The student's number or e-mail address; empty if none was given.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub student_id: String,
    /// The seed of every unscripted run. It must equal [`seed_of`] the student's name.
    pub seed: u64,
    /// The student's predictions, keyed by prediction ID.
    #[serde(default)]
    pub predictions: BTreeMap<String, Predicted>,
    /// The run to grade for each task, keyed by task ID. For an unsolved task that is stepped through by
    /// hand, it is the last attempt.
    #[serde(default)]
    pub tasks: BTreeMap<String, TaskRun>,
    /// Free-text answers, keyed by question ID.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub answers: BTreeMap<String, String>,
    /// How often the lesson was restarted in the student's browser. `None` if never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarts: Option<u32>,
    /// The student name under which this work was first exported, if it differs from the current name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_saved_as: Option<String>,
    /// The simulator version that ran the tasks. Stored outside the checksummed object.
    #[serde(skip)]
    pub behaviour: u16,
}

/// The inputs of a student's run of a task, which suffice to replay it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TaskRun {
    /// The settings that the student changed, keyed by path.
    #[serde(default)]
    pub changes: BTreeMap<String, Value>,
    #[serde(default)]
    pub commands: Vec<LoggedCommand>,
    /// The script's steps, for a figure that is stepped through by hand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<Step>>,
    /// The simulated time that the run reached. `trace_hash` is the hash at that time, as 16 hex digits.
    pub at: SimTime,
    pub trace_hash: String,
}

/// The top-level JSON object of a submission file: the submission, version information and the checksum.
#[derive(Serialize)]
struct SubmissionFile<'a> {
    hand_in: &'a HandIn,
    behaviour: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    lesson_asks: Option<&'a str>,
    checksum: String,
}

/// An error while reading or writing a submission file.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum HandInError {
    #[error("it has {0} bytes; a submission has at most {HAND_IN_BYTES_MAX}")]
    TooLarge(usize),
    #[error("it is not a submission: {0}")]
    Unreadable(String),
    #[error("it is of version {0}; this program reads version {HAND_IN_VERSION}")]
    Version(String),
    #[error("it was changed after it was exported: its checksum does not match")]
    Changed,
    #[error("the student's name must have 1 to {STUDENT_CHARS_MAX} characters")]
    Student,
    #[error("the student's number or e-mail address must have at most {STUDENT_CHARS_MAX} characters")]
    StudentId,
    #[error("the answer to {0} must have at most {ANSWER_CHARS_MAX} characters")]
    LongAnswer(String),
    #[error("task {task} has {commands} commands; at most {COMMANDS_MAX} are allowed")]
    TooManyCommands { task: String, commands: usize },
}

/// Returns the seed of a student's runs: 32 bits of a hash of the name, so collisions are rare. ASCII case
/// and extra spaces are ignored, so `Ada  lovelace` and `Ada Lovelace` get the same seed.
pub fn seed_of(student: &str) -> u64 {
    let words: Vec<String> = student.split_whitespace().map(str::to_ascii_lowercase).collect();
    mix(name_hash(&words.join(" "))) >> 32
}

/// Extracts a string field from a file that may be edited, truncated or no longer valid JSON.
pub fn field_in(text: &str, name: &str) -> Option<String> {
    let key = format!("\"{name}\"");
    let value = text.split(&key).skip(1).find_map(|rest| rest.trim_start().strip_prefix(':'))?;
    let value = String::deserialize(&mut serde_json::Deserializer::from_str(value)).ok()?;
    Some(printable(&value).chars().take(STUDENT_CHARS_MAX).collect())
}

/// Sanitises a student's text for display on one line, by replacing control and bidirectional-override
/// characters with spaces.
pub fn printable(text: &str) -> String {
    let steers =
        |sign: char| sign.is_control() || matches!(sign, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.replace(steers, " ").trim().to_string()
}

/// Returns a submission file name that is unique per student: `quorums-ada-lovelace-4711.json`,
/// `quorums-李雷-5d1c07aa.json`.
///
/// Hash digits are appended if the name is truncated or has more than ASCII letters, digits and spaces. Such
/// names could collide, because punctuation is dropped here, and upload forms and zip programs drop non-Latin
/// letters.
pub(crate) fn file_name(work: &str, student: &str, student_id: &str) -> String {
    let who = format!("{student} {student_id}").to_ascii_lowercase();
    // Non-ASCII punctuation is treated as letters, because telling them apart takes large tables.
    let is_gap = |letter: char| {
        letter.is_ascii_punctuation()
            || letter.is_whitespace()
            || letter.is_control()
            || matches!(letter, '\u{200b}'..='\u{206f}')
    };
    let words: Vec<&str> = who.split(is_gap).filter(|word| !word.is_empty()).collect();
    let name = words.join("-");
    let short = &name[..name.floor_char_boundary(FILE_NAME_BYTES_MAX)];
    if short == name && who.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b' ') {
        format!("{work}-{name}.json")
    } else {
        format!("{work}-{short}-{}.json", &hash_digits(seed_of(&who))[8..])
    }
}

impl HandIn {
    /// Creates an empty submission.
    pub fn new(name: &str, lesson: &Lesson, student: &str) -> HandIn {
        HandIn {
            version: HAND_IN_VERSION,
            lesson: name.to_string(),
            lesson_hash: hash_digits(lesson.hash),
            student: student.trim().to_string(),
            student_id: String::new(),
            lesson_asks: Some(hash_digits(lesson.asks)),
            answers: BTreeMap::new(),
            seed: seed_of(student),
            restarts: None,
            first_saved_as: None,
            predictions: BTreeMap::new(),
            tasks: BTreeMap::new(),
            behaviour: BEHAVIOUR,
        }
    }

    /// Returns the file name under which the submission is saved.
    pub fn file_name(&self) -> String {
        file_name(&self.lesson, &self.student, &self.student_id)
    }

    /// Validates the submission and serialises it, with its checksum.
    pub fn to_text(&self) -> Result<String, HandInError> {
        self.check()?;
        let sealed = SubmissionFile {
            hand_in: self,
            behaviour: self.behaviour,
            lesson_asks: self.lesson_asks.as_deref(),
            checksum: self.checksum(),
        };
        let text =
            serde_json::to_string(&sealed).map_err(|error| HandInError::Unreadable(error.to_string()))?;
        if text.len() > HAND_IN_BYTES_MAX { Err(HandInError::TooLarge(text.len())) } else { Ok(text) }
    }

    /// Parses a submission file and verifies its checksum. The runs are verified later, by grading.
    pub fn parse(text: &str) -> Result<HandIn, HandInError> {
        if text.len() > HAND_IN_BYTES_MAX {
            return Err(HandInError::TooLarge(text.len()));
        }
        let tree = parse_json(text).map_err(HandInError::Unreadable)?;
        let hand_in = HandIn::from_tree(&tree)?;
        // The second checksum matches if a program has saved the file again, with sorted fields or 2.0 for 2.
        let checksums = [checksum::of_stored(text, "hand_in"), Some(hand_in.checksum())];
        if checksums.into_iter().flatten().any(|own| tree["checksum"] == own) {
            Ok(hand_in)
        } else {
            Err(HandInError::Changed)
        }
    }

    /// Reads a submission file's JSON without verifying its checksum.
    pub(crate) fn from_tree(tree: &Value) -> Result<HandIn, HandInError> {
        let unreadable = |problem: &dyn ToString| HandInError::Unreadable(problem.to_string());
        let inner = &tree["hand_in"];
        match &inner["version"] {
            Value::Null => return Err(unreadable(&"it has no `hand_in` with a `version`")),
            version if read(version) == Ok(HAND_IN_VERSION) => {}
            other => return Err(HandInError::Version(other.to_string())),
        }
        let mut hand_in: HandIn =
            read(inner).map_err(|error| unreadable(&reworded(&error, None, inner).in_file("submission")))?;
        hand_in.behaviour = match &tree["behaviour"] {
            Value::Null => FIRST_BEHAVIOUR,
            number => read(number).map_err(|_| unreadable(&"its `behaviour` must be a whole number"))?,
        };
        hand_in.lesson_asks = tree["lesson_asks"].as_str().map(String::from);
        hand_in.check()?;
        Ok(hand_in)
    }

    fn check(&self) -> Result<(), HandInError> {
        if !(1..=STUDENT_CHARS_MAX).contains(&self.student.trim().chars().count()) {
            return Err(HandInError::Student);
        }
        if self.student_id.chars().count() > STUDENT_CHARS_MAX {
            return Err(HandInError::StudentId);
        }
        if let Some((question, _)) =
            self.answers.iter().find(|(_, text)| text.chars().count() > ANSWER_CHARS_MAX)
        {
            return Err(HandInError::LongAnswer(question.clone()));
        }
        let too_many = self.tasks.iter().find(|(_, run)| run.commands.len() > COMMANDS_MAX);
        match too_many {
            Some((task, run)) => {
                Err(HandInError::TooManyCommands { task: task.clone(), commands: run.commands.len() })
            }
            None => Ok(()),
        }
    }

    /// Returns the checksum of the submission as this program writes it.
    pub(super) fn checksum(&self) -> String {
        checksum::of(&serde_json::to_string(self).unwrap_or_default())
    }
}
