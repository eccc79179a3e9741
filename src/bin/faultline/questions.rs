//! The interview questions that come with the program. The page reads the same files from its site.

use super::input;
use super::unusable::Unusable;
use faultline::scenario::error::UnknownName;
use serde_json::Value;
use std::path::Path;

macro_rules! pair {
    ($name:literal, $text:expr) => {
        ($name, $text)
    };
}

/// The name and the text of each.
pub const QUESTIONS: &[(&str, &str)] = faultline_content::interviews!(pair);

/// Their earlier editions, with names such as `payment-1`.
const FORMER: &[(&str, &str)] = faultline_content::former_interviews!(pair);

/// The entries of the site's list, easy questions first.
pub fn entries() -> Vec<Value> {
    serde_json::from_str(include_str!("../../../static/interviews/index.json")).expect("the list is JSON")
}

/// The text of a question from a file, or else by name.
pub fn text(asked: &Path) -> Result<String, Unusable> {
    let name = asked.to_string_lossy();
    match QUESTIONS.iter().chain(FORMER).find(|(own, _)| *own == name) {
        Some((_, text)) if !asked.is_file() => Ok(text.to_string()),
        _ if input::exists(asked) || asked.extension().is_some() => input::text(asked),
        _ => {
            let names = QUESTIONS.iter().map(|(name, _)| name.to_string()).collect();
            Err(Unusable::NoSuchNameOrFile { unknown: Box::new(UnknownName::new("question", &name, names)) })
        }
    }
}
