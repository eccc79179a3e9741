//! Validation helpers shared by the file formats of challenges, incidents and interview questions.
//!
//! A field is identified by its path, such as `goals[2].figure`; a remark may follow after a space. Every
//! error carries the field's line number.

use super::document::{Step, line_of, parse_tree, read};
use super::error::{ScenarioError, UnknownName};
use serde_json::Value;

/// The result of one validation check.
pub type Checked = Result<(), ScenarioError>;

/// A JSON file that is being checked.
pub struct FileChecker<'a> {
    pub text: &'a str,
    /// The parsed file; null if the text is not JSON, which [`read_file`](super::parse::read_file) reports.
    pub tree: Value,
}

impl<'a> FileChecker<'a> {
    pub fn new(text: &'a str) -> FileChecker<'a> {
        FileChecker { text, tree: parse_tree(text).unwrap_or_default() }
    }

    /// Returns the line (from 1) of a field. For a missing field, returns the line of the enclosing value.
    pub fn line(&self, field: &str) -> usize {
        line_of(self.text, &steps_of(field))
    }

    /// Returns an error for a field. `problem` is worded to follow the field's path.
    pub fn wrong<T>(&self, field: &str, problem: impl Into<String>) -> Result<T, ScenarioError> {
        let line = Some(self.line(field));
        Err(ScenarioError::WrongField { field: field.to_string(), problem: problem.into(), line })
    }

    /// Returns an error for a name that is not among the `possible` names.
    pub fn unknown(&self, field: &str, what: &'static str, name: &str, possible: Vec<String>) -> Checked {
        let unknown = Box::new(UnknownName::new(what, name, possible));
        Err(ScenarioError::UnknownName { field: field.to_string(), unknown, line: Some(self.line(field)) })
    }

    /// Rejects an unsupported format version. Call this before deserializing, because other versions have
    /// other fields.
    pub fn version(&self, supported: u32) -> Checked {
        let found = &self.tree["version"];
        if found.is_number() && read(found) != Ok(supported) {
            return self.wrong("version", format!("is {found}; this program reads version {supported}"));
        }
        Ok(())
    }

    /// Requires a name that is safe in a URL: lower-case words joined by hyphens, at most 64 bytes.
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
