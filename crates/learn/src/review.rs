//! All that can be said about a lesson's file, for its author. `faultline lesson check` and the page both show this.
//!
//! **To let `lesson check` find more.** Stored lessons must go on opening, so a new finding is a `Problem::Flaw`: in
//! `crates/learn/src/unread.rs` if it is about markup, in `crates/learn/src/references.rs` if something is missing. Test: a
//! row in `crates/learn/tests/suite/lesson_review.rs`.

use super::examination::{Finding, Scenarios, What, examine};
use super::hand_in::seed_of;
use super::lesson::Lesson;
use super::mending::{mend, mend_results};
use serde::{Deserialize, Serialize};
use std::fmt;

/// What a lesson is checked with.
pub struct Reviewer<'a> {
    pub scenarios: Scenarios<'a>,
    /// Whether there is a file at this path, which begins at the lesson's folder: an image, or another lesson.
    pub has_file: &'a dyn Fn(&str) -> bool,
    /// The text of the site's `glossary.json`; none for the one that comes with the program.
    pub glossary: Option<&'a str>,
    /// The number of runs at once. In a browser there is always one.
    pub jobs: usize,
    /// The number of students with whose seeds the tasks are run as well.
    pub students: u64,
}

/// The result of checking a lesson. All that the lesson says holds if there are no remarks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Review {
    pub remarks: Vec<Remark>,
    /// The text with the measured numbers, if any number was another one. Nothing else in it is changed.
    pub mended: Option<String>,
    /// The lesson's line in `index.json`, if it can be read.
    pub entry: Option<Entry>,
}

/// One thing that is wrong.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Remark {
    pub line: usize,
    pub text: String,
    /// Whether the lesson cannot be read or run because of it.
    pub is_unusable: bool,
    /// Whether it is right in [`Review::mended`].
    pub is_mended: bool,
}

/// What lists a lesson on a site. It is displayed as one line of JSON.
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
    /// Checks the text of the file with this name. It runs every figure, so a page calls it in a worker.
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
            What::Number { claim, measured } => {
                Remark::of(finding, mend(&mut mended, &lesson, claim, measured))
            }
            _ => Remark::of(finding, false),
        };
        let findings = self.findings(&lesson);
        let mut remarks: Vec<Remark> = findings.iter().map(remark).collect();
        // Results can add lines, so they come last, and from the end.
        for (finding, remark) in findings.iter().zip(&mut remarks).rev() {
            if let What::Results { measured, .. } = &finding.what {
                remark.is_mended = mend_results(&mut mended, finding.line, measured);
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
                // What is wrong with the lesson's own seed too is said once.
                if !findings.contains(&found) {
                    let what = What::ForStudent { seed, what: Box::new(found.what) };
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
