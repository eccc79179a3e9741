//! What a student hands in: one file with what was predicted, and what was done to reach the tasks of a lesson.
//!
//! Nothing in it has to be believed. `faultline grade` runs every task again from its seed, switches and commands, and
//! must come to the same trace hash; predictions are graded by runs of its own. The checksum tells a file that was
//! changed or damaged from one that was not, no more: whoever can read this can compute it. That it was the student
//! who did it, no file can prove; that two did not share one run, the seed can: it follows from the name.
//!
//! The behaviour of the simulator and the hash of what the lesson asks stand beside what the checksum is of, where older
//! programs look past them. To change them wins nothing: every task is run again all the same.

use super::lesson::Lesson;
use super::prediction::Predicted;
use super::question::ANSWER_CHARS_MAX;
use faultline_engine::SimTime;
use faultline_engine::random::{bytes_hash, mix, name_hash};
use faultline_report::run_report::hash_digits;
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::parse::reworded;
use faultline_scenario::script::Step;
use faultline_session::behaviour::{BEHAVIOUR, FIRST_BEHAVIOUR};
use faultline_session::command::{COMMANDS_MAX, LoggedCommand};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use thiserror::Error;

/// The version of the format that this program writes and reads.
pub const HAND_IN_VERSION: u32 = 1;
/// Largest file.
pub const HAND_IN_BYTES_MAX: usize = 1 << 20;
/// Longest name, number or e-mail address of a student, in characters.
pub const STUDENT_CHARS_MAX: usize = 100;
/// Bytes of a file's name that tell who the student is. File systems allow 255 for the whole name.
const FILE_NAME_BYTES_MAX: usize = 100;

/// What somebody hands in for one lesson.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HandIn {
    pub version: u32,
    /// The lesson's name: that of its file, without `.md`.
    pub lesson: String,
    /// [`Lesson::hash`], 16 hexadecimal digits: the lesson as it then was.
    pub lesson_hash: String,
    /// [`Lesson::asks`], 16 hexadecimal digits; none in older files. The file has it elsewhere.
    #[serde(skip)]
    pub lesson_asks: Option<String>,
    pub student: String,
    /// The student's number or e-mail address; empty if none was given.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub student_id: String,
    /// Of every run without a script: [`seed_of`] the student.
    pub seed: u64,
    /// By the prediction's name.
    #[serde(default)]
    pub predictions: BTreeMap<String, Predicted>,
    /// By the task's name: the run that is to be graded. Of a puzzle that was not reached, it is the last attempt.
    #[serde(default)]
    pub tasks: BTreeMap<String, TaskRun>,
    /// Free-text answers, by the question's name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub answers: BTreeMap<String, String>,
    /// How often the lesson was begun anew in the student's browser, if it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarts: Option<u32>,
    /// The name under which this work was first saved as a hand-in, if that was another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_saved_as: Option<String>,
    /// Of the simulator that its tasks were run with. The file has it elsewhere.
    #[serde(skip)]
    pub behaviour: u16,
}

/// How a task's figure was run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TaskRun {
    /// Switches that were set, by path.
    #[serde(default)]
    pub changes: BTreeMap<String, Value>,
    #[serde(default)]
    pub commands: Vec<LoggedCommand>,
    /// Of a figure by hand: the steps of its script.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<Step>>,
    /// How far it had run, and its trace hash there, 16 hexadecimal digits.
    pub at: SimTime,
    pub trace_hash: String,
}

/// The file.
#[derive(Serialize)]
struct Sealed<'a> {
    hand_in: &'a HandIn,
    behaviour: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    lesson_asks: Option<&'a str>,
    checksum: String,
}

/// Why a file is no hand-in.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum HandInError {
    #[error("it has {0} bytes; a hand-in has at most {HAND_IN_BYTES_MAX}")]
    TooLarge(usize),
    #[error("it is no hand-in: {0}")]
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

/// The seed of a student's runs. Case (of the letters a to z) and spaces do not matter: `Ada  lovelace` has that of
/// `Ada Lovelace`. It is 32 bits of a hash of the name, so that two students hardly ever have the same.
pub fn seed_of(student: &str) -> u64 {
    let words: Vec<String> = student.split_whitespace().map(str::to_ascii_lowercase).collect();
    mix(name_hash(&words.join(" "))) >> 32
}

/// A text field of a file that may be altered, cut short or no JSON any more.
pub fn field_in(text: &str, name: &str) -> Option<String> {
    let key = format!("\"{name}\"");
    let value = text.split(&key).skip(1).find_map(|rest| rest.trim_start().strip_prefix(':'))?;
    let value = String::deserialize(&mut serde_json::Deserializer::from_str(value)).ok()?;
    Some(printable(&value).chars().take(STUDENT_CHARS_MAX).collect())
}

/// A student's text on one line, without the signs that steer a terminal or turn the direction of what follows.
pub fn printable(text: &str) -> String {
    let steers =
        |sign: char| sign.is_control() || matches!(sign, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.replace(steers, " ").trim().to_string()
}

/// A file name for a lesson or a plan that no other student has: `quorums-ada-lovelace-4711.json`, `quorums-李雷-5d1c07aa.json`.
///
/// Digits of a hash follow where the name has more than a to z, digits and spaces, or is cut short. Signs are left out
/// here, and upload forms and zip programs drop the letters of other scripts.
pub(crate) fn file_name(work: &str, student: &str, student_id: &str) -> String {
    let who = format!("{student} {student_id}").to_ascii_lowercase();
    // Signs of other scripts are as good as letters, and telling them apart takes large tables.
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
    /// With nothing in it yet.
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

    /// The name of its file.
    pub fn file_name(&self) -> String {
        file_name(&self.lesson, &self.student, &self.student_id)
    }

    /// The text of the file.
    pub fn to_text(&self) -> Result<String, HandInError> {
        self.check()?;
        let sealed = Sealed {
            hand_in: self,
            behaviour: self.behaviour,
            lesson_asks: self.lesson_asks.as_deref(),
            checksum: self.checksum(),
        };
        let text =
            serde_json::to_string(&sealed).map_err(|error| HandInError::Unreadable(error.to_string()))?;
        if text.len() > HAND_IN_BYTES_MAX { Err(HandInError::TooLarge(text.len())) } else { Ok(text) }
    }

    /// Reads a file. Whether what it says is true, grading finds out.
    pub fn parse(text: &str) -> Result<HandIn, HandInError> {
        if text.len() > HAND_IN_BYTES_MAX {
            return Err(HandInError::TooLarge(text.len()));
        }
        let unreadable = |problem: &dyn ToString| HandInError::Unreadable(problem.to_string());
        let tree = parse_tree(text.trim_start_matches('\u{feff}')).map_err(|error| unreadable(&error))?;
        let inner = &tree["hand_in"];
        match &inner["version"] {
            Value::Null => return Err(unreadable(&"it has no `hand_in` with a `version`")),
            version if read(version) == Ok(HAND_IN_VERSION) => {}
            other => return Err(HandInError::Version(other.to_string())),
        }
        let mut hand_in: HandIn = read(inner).map_err(|error| unreadable(&reworded(&error, None, inner)))?;
        hand_in.behaviour = match &tree["behaviour"] {
            Value::Null => FIRST_BEHAVIOUR,
            number => read(number).map_err(|_| unreadable(&"its `behaviour` must be a whole number"))?,
        };
        hand_in.lesson_asks = tree["lesson_asks"].as_str().map(String::from);
        hand_in.check()?;
        if tree["checksum"] != hand_in.checksum() {
            return Err(HandInError::Changed);
        }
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

    /// Of its content, however it is laid out.
    pub(super) fn checksum(&self) -> String {
        let text = serde_json::to_string(self).unwrap_or_default();
        hash_digits(bytes_hash(text.as_bytes()))
    }
}
