//! The interview questions that come with the program. The page reads the same files from its site.

use super::error::CommandError;
use super::input;
use faultline_interview::question::{Question, is_guided};
use faultline_scenario::ScenarioError;
use faultline_scenario::error::UnknownName;
use serde_json::Value;
use std::path::Path;

macro_rules! pair {
    ($name:literal, $text:expr) => {
        ($name, $text)
    };
}

/// The name and JSON text of each bundled interview question.
pub const QUESTIONS: &[(&str, &str)] = faultline_content::interviews!(pair);

/// Earlier editions of the bundled questions, with names such as `payment-1`.
const FORMER: &[(&str, &str)] = faultline_content::former_interviews!(pair);

/// Returns the entries of the site's list of questions, easy questions first.
pub fn entries() -> Vec<Value> {
    serde_json::from_str(include_str!("../../../static/interviews/index.json")).expect("the list is JSON")
}

/// Returns a question's text from a file, or else from the bundled question of that name.
pub fn text(asked: &Path) -> Result<String, CommandError> {
    let name = asked.to_string_lossy();
    match QUESTIONS.iter().chain(FORMER).find(|(own, _)| *own == name) {
        Some((_, text)) if !asked.is_file() => Ok(text.to_string()),
        _ if input::exists(asked) || asked.extension().is_some() => input::text(asked, "interview question"),
        _ => {
            let names = QUESTIONS.iter().map(|(name, _)| name.to_string()).collect();
            Err(CommandError::NoSuchNameOrFile {
                unknown: Box::new(UnknownName::new("question", &name, names)),
            })
        }
    }
}

/// Reads a question in which the candidate draws a design.
pub fn read(file: &Path) -> Result<Question, CommandError> {
    let text = text(file)?;
    let question = if is_guided(&text) {
        Err(ScenarioError::wrong(
            "version",
            "is 1; only a question of version 2 or 3 takes typed questions and drawn designs",
        ))
    } else {
        Question::parse(&text)
    };
    question.map_err(|error| CommandError::Scenario { path: file.to_path_buf(), error })
}

/// Parses the latest edition of a bundled question. It reads no file.
pub fn bundled(name: &str) -> Result<Question, UnknownName> {
    match QUESTIONS.iter().find(|(own, _)| *own == name) {
        Some((_, text)) => Ok(Question::parse(text).expect("a test reads it")),
        None => Err(UnknownName::new(
            "question",
            name,
            QUESTIONS.iter().map(|(name, _)| name.to_string()).collect(),
        )),
    }
}
