//! The complete check of a lesson's file, for its author. `faultline lesson check` and the page both show the
//! result.
//!
//! **To add a check to `lesson check`.** Stored lessons must still open, so report the new finding as a
//! `Problem::Flaw`: in `crates/learn/src/markup_lints.rs` if it concerns markup, or in
//! `crates/learn/src/references.rs` if something is missing. Test: add a row to
//! `crates/learn/tests/suite/lesson_review.rs`.

use super::autofix::{fix_claim, fix_results};
use super::hand_in::seed_of;
use super::lesson::Lesson;
use super::verification::{Finding, FindingKind, Scenarios, examine};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The environment and options for checking a lesson.
pub struct Reviewer<'a> {
    pub scenarios: Scenarios<'a>,
    /// Returns whether an image or another lesson exists at a path relative to the lesson's folder.
    pub has_file: &'a dyn Fn(&str) -> bool,
    /// The text of the site's `glossary.json`, or `None` for the bundled glossary.
    pub glossary: Option<&'a str>,
    /// The number of parallel runs. Always 1 in a browser.
    pub jobs: usize,
    /// The number of sample student seeds with which the tasks are also run.
    pub students: u64,
}

/// The result of checking a lesson. The lesson passes if there are no remarks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Review {
    pub remarks: Vec<Remark>,
    /// The lesson's text with outdated numbers replaced by measured values, or `None` if nothing changed.
    pub mended: Option<String>,
    /// The lesson's entry for `index.json`, or `None` if the lesson does not parse.
    pub entry: Option<Entry>,
}

/// One problem found in a lesson.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Remark {
    pub line: usize,
    pub text: String,
    /// Whether the problem prevents the lesson from being parsed or run.
    pub is_unusable: bool,
    /// Whether the problem is fixed in [`Review::mended`].
    pub is_mended: bool,
}

/// A lesson's entry in a site's `index.json`. It displays as one line of JSON.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    pub about: String,
    pub file: String,
    pub minutes: u32,
    pub title: String,
    #[serde(default)]
    pub topic: String,
    #[serde(default)]
    pub chapter: String,
}

impl Reviewer<'_> {
    /// Checks a lesson's text. This runs every figure, so the page calls it in a worker.
    pub fn review(&self, file: &str, text: &str) -> Review {
        let lesson = match Lesson::parse(text) {
            Ok(lesson) => lesson,
            Err(mistakes) => {
                let remarks =
                    mistakes.into_iter().map(|mistake| Remark::of(&mistake.into(), false)).collect();
                return Review { remarks, mended: None, entry: None };
            }
        };
        let mut mended = text.to_string();
        let remark = |finding: &Finding| match &finding.what {
            FindingKind::Number { claim, measured } => {
                Remark::of(finding, fix_claim(&mut mended, &lesson, claim, measured))
            }
            _ => Remark::of(finding, false),
        };
        let findings = self.findings(&lesson);
        let mut remarks: Vec<Remark> = findings.iter().map(remark).collect();
        // Writing results can add lines, so it happens last, and from the bottom up.
        for (finding, remark) in findings.iter().zip(&mut remarks).rev() {
            if let FindingKind::Results { measured, .. } = &finding.what {
                remark.is_mended = fix_results(&mut mended, finding.line, measured);
            }
        }
        Review { remarks, mended: (mended != text).then_some(mended), entry: Some(Entry::of(file, &lesson)) }
    }

    fn findings(&self, lesson: &Lesson) -> Vec<Finding> {
        let mut findings = examine(lesson, self.scenarios, self.jobs, None);
        findings.extend(self.references(lesson));
        findings.sort_by_key(|finding| finding.line);
        for student in 1..=self.students {
            let seed = seed_of(&format!("student {student}"));
            for found in examine(lesson, self.scenarios, self.jobs, Some(seed)) {
                // A problem that also occurs with the lesson's own seed is reported once.
                if !findings.contains(&found) {
                    let what = FindingKind::ForStudent { seed, what: Box::new(found.what) };
                    findings.push(Finding { what, line: found.line });
                }
            }
        }
        findings
    }
}

impl Remark {
    fn of(finding: &Finding, is_mended: bool) -> Remark {
        let Finding { line, what } = finding;
        Remark { line: *line, text: what.to_string(), is_unusable: what.is_unusable(), is_mended }
    }
}

impl Entry {
    pub fn of(file: &str, lesson: &Lesson) -> Entry {
        let Lesson { about, minutes, title, topic, chapter, .. } = lesson;
        Entry {
            about: about.clone(),
            file: file.to_string(),
            minutes: *minutes,
            title: title.clone(),
            topic: topic.clone(),
            chapter: chapter.clone(),
        }
    }
}

impl fmt::Display for Remark {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "line {}: {}", self.line, self.text)
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let mut fields = serde_json::to_value(self).map_err(|_| fmt::Error)?;
        if let Some(fields) = fields.as_object_mut() {
            fields.retain(|name, value| *value != "" || !["topic", "chapter"].contains(&name.as_str()));
        }
        fields.fmt(out)
    }
}
