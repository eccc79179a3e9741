//! Checks that challenges, incidents and interview questions share. Each format has its own rules, and states them with these.
//!
//! A field is named by its path, such as `goals[2].figure`; a remark may follow after a space. Every error has the field's line.

use super::document::{Step, line_of, parse_tree, read};
use super::error::{ScenarioError, UnknownName};
use serde_json::Value;

/// The outcome of one check.
pub type Checked = Result<(), ScenarioError>;

/// A JSON file that is being checked.
pub struct FileChecker<'a> {
    pub text: &'a str,
    /// Null if the text is not JSON, which [`read_file`](super::parse::read_file) reports.
    pub tree: Value,
}

impl<'a> FileChecker<'a> {
    pub fn new(text: &'a str) -> FileChecker<'a> {
        FileChecker { text, tree: parse_tree(text.trim_start_matches('\u{feff}')).unwrap_or_default() }
    }

    /// The line of a field, from 1. A missing field has the line of the value that should hold it.
    pub fn line(&self, field: &str) -> usize {
        line_of(self.text.trim_start_matches('\u{feff}'), &steps_of(field))
    }

    /// Fails with a problem, whose words continue the field's name.
    pub fn wrong<T>(&self, field: &str, problem: impl Into<String>) -> Result<T, ScenarioError> {
        let line = Some(self.line(field));
        Err(ScenarioError::WrongField { field: field.to_string(), problem: problem.into(), line })
    }

    /// Fails with a name that is not among the possible ones.
    pub fn unknown(&self, field: &str, what: &'static str, name: &str, possible: Vec<String>) -> Checked {
        let unknown = Box::new(UnknownName::new(what, name, possible));
        Err(ScenarioError::UnknownName { field: field.to_string(), unknown, line: Some(self.line(field)) })
    }

    /// Refuses another version. Check this before reading the file: another version has other fields.
    pub fn version(&self, supported: u32) -> Checked {
        let found = &self.tree["version"];
        if found.is_number() && read(found) != Ok(supported) {
            return self.wrong("version", format!("is {found}; this program reads version {supported}"));
        }
        Ok(())
    }

    /// Requires a name that can stand in an address.
    pub fn name(&self, field: &str, name: &str) -> Checked {
        let is_word = |word: &str| {
            !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
        };
        if name.len() <= 64 && name.split('-').all(is_word) {
            return Ok(());
        }
        self.wrong(
            field,
            "must be words of lower-case letters and digits, joined by hyphens, such as too-small",
        )
    }

    /// Requires a list of `least` to `most` entries.
    pub fn count(&self, field: &str, found: usize, least: usize, most: usize) -> Checked {
        if (least..=most).contains(&found) {
            return Ok(());
        }
        self.wrong(field, format!("has {found} entries; it must have from {least} to {most}"))
    }

    /// Requires a text that is not blank and has at most `chars_max` characters.
    pub fn prose(&self, field: &str, text: &str, chars_max: usize) -> Checked {
        let chars = text.chars().count();
        if text.trim().is_empty() || chars > chars_max {
            return self.wrong(field, format!("has {chars} characters; it must have from 1 to {chars_max}"));
        }
        Ok(())
    }
}

fn steps_of(field: &str) -> Vec<Step> {
    let mut steps = Vec::new();
    for part in field.split(' ').next().unwrap_or_default().split('.') {
        let mut names = part.split('[');
        steps.extend(names.next().filter(|name| !name.is_empty()).map(|name| Step::Field(name.to_string())));
        steps.extend(names.filter_map(|entry| Some(Step::Entry(entry.strip_suffix(']')?.parse().ok()?))));
    }
    steps
}
