//! All versions of all lessons that are at hand, and which of them grades a hand-in.
//!
//! A version fits if it [asks](Lesson::asks) the same as the one that the student had. The teacher's files come before the
//! site's and the program's, so that the teacher's weights count.

use crate::grading::{Grade, Refusal, grade};
use crate::hand_in::HandIn;
use crate::lesson::Lesson;
use crate::lessons::LESSONS;
use crate::plan::Plan;
use faultline_content::presets::{self, PRESETS};
use faultline_report::run_report::hash_digits;
use faultline_scenario::error::UnknownName;
use faultline_scenario::{self as scenario, Scenario};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A lesson's file, with the scenarios that were found for it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Source {
    /// The path, as it is shown.
    pub file: String,
    /// The name that hand-ins call it by.
    pub name: String,
    pub text: String,
    /// Whether the teacher gave it, so that it comes before all others.
    pub is_given: bool,
    /// Texts of scenarios by name, or why they cannot be read. Those of the program stand in for missing ones.
    pub scenarios: BTreeMap<String, Result<String, String>>,
}

impl Source {
    /// A scenario that the lesson names.
    pub fn scenario(&self, name: &str) -> Result<Scenario, String> {
        match (self.scenarios.get(name), presets::find(name)) {
            (Some(text), _) => {
                scenario::parse(text.as_ref()?).map_err(|error| format!("{name}.json: {error}"))
            }
            (None, Some(preset)) => preset.scenario().map_err(|error| error.to_string()),
            (None, None) => {
                let names = PRESETS.iter().map(|preset| preset.name.to_string()).collect();
                let unknown = UnknownName::new("scenario", name, names);
                Err(format!("{unknown}; nor is there a file {name}.json beside the lesson"))
            }
        }
    }
}

/// The lessons that hand-ins are graded by.
pub struct Shelf {
    versions: Vec<(Source, Lesson)>,
    /// The plans that the teacher gave, with their files.
    plans: Vec<(String, Plan)>,
}

/// A grade, and what it was made with.
pub struct Marked<'a> {
    pub grade: Grade,
    pub by: &'a Source,
    /// Whether the student's lesson is known to have asked the same. Older hand-ins name only its text.
    pub asks_the_same: bool,
}

impl Shelf {
    /// A shelf with those of these lessons and plans that can be read, and then the program's lessons.
    pub fn new(sources: Vec<Source>) -> Shelf {
        let plan = |source: &Source| Some((source.file.clone(), Plan::parse(&source.text).ok()?));
        let plans = sources.iter().filter_map(plan).collect();
        let read = |source: Source| Lesson::parse(&source.text).ok().map(|lesson| (source, lesson));
        let mut versions: Vec<(Source, Lesson)> = sources.into_iter().filter_map(read).collect();
        for bundled in LESSONS {
            let mut next = Some(bundled.lesson().expect("every bundled lesson can be read"));
            let source = Source { file: bundled.name.into(), name: bundled.name.into(), ..Source::default() };
            while let Some(mut lesson) = next {
                next = lesson.former.take().map(|former| *former);
                versions.push((source.clone(), lesson));
            }
        }
        Shelf { versions, plans }
    }

    /// The teacher's version of a student's plan, and its file: the one that asks the same, or else the one that has most of it.
    pub(super) fn plan(&self, of_student: &Plan) -> Option<(&str, &Plan)> {
        let graded = of_student.graded_names();
        let versions = self.plans.iter().filter(|(_, plan)| plan.name == of_student.name);
        let fit = |(file, plan): &&(String, Plan)| {
            let own = plan.graded_names();
            (plan.asks() == of_student.asks(), own.intersection(&graded).count(), own.len(), file.clone())
        };
        versions.max_by_key(fit).map(|(file, plan)| (file.as_str(), plan))
    }

    fn named(&self, name: &str) -> impl Iterator<Item = &Lesson> {
        self.versions.iter().filter(move |(source, _)| source.name == name).map(|(_, lesson)| lesson)
    }

    /// The present version of a lesson.
    pub(super) fn latest(&self, name: &str) -> Option<&Lesson> {
        self.named(name).next()
    }

    /// Whether some version of the lesson with this name asks what a hand-in answers.
    pub(super) fn asks_as(&self, name: &str, hand_in: &HandIn) -> bool {
        let is_its = |lesson: &Lesson| {
            Some(hash_digits(lesson.asks)) == hand_in.lesson_asks
                && self.versions.iter().all(|(_, other)| {
                    hash_digits(other.hash) != hand_in.lesson_hash || other.asks == lesson.asks
                })
        };
        self.named(name).any(is_its)
    }

    /// Grades a hand-in by the version that fits it best.
    pub fn grade(&self, hand_in: &HandIn) -> Result<Marked<'_>, Refusal> {
        let hash = &hand_in.lesson_hash;
        let is_its_text =
            |lesson: &Lesson| hash_digits(lesson.hash) == *hash || lesson.earlier.contains(&hash.as_str());
        let has_its_name = |source: &Source| source.name == hand_in.lesson;
        let its_own = self.versions.iter().find(|(_, lesson)| is_its_text(lesson));
        let asks =
            its_own.map(|(_, lesson)| hash_digits(lesson.asks)).or_else(|| hand_in.lesson_asks.clone());
        let fits = |(source, lesson): &&(Source, Lesson)| {
            let Some(asks) = &asks else { return has_its_name(source) };
            // Lessons with only free-text questions differ in nothing but their prose.
            let has_runs = lesson.predictions().count() + lesson.tasks().count() > 0;
            hash_digits(lesson.asks) == *asks && (has_runs || has_its_name(source) || is_its_text(lesson))
        };
        let mut fitting: Vec<&(Source, Lesson)> = self.versions.iter().filter(fits).collect();
        // The site's lesson comes before the program's even so: it may differ by its weights alone.
        fitting.sort_by_key(|(source, lesson)| {
            (!source.is_given, !(source.is_given && is_its_text(lesson)), !has_its_name(source))
        });
        let mut first_refusal = None;
        // Versions that ask the same can have different scenarios beside them.
        for (by, lesson) in fitting {
            match grade(hand_in, lesson, &|name| by.scenario(name)) {
                Ok(grade) => return Ok(Marked { grade, by, asks_the_same: asks.is_some() }),
                // Nobody is called a forger by a lesson that may have asked something else.
                Err(refusal) if asks.is_none() && !matches!(refusal, Refusal::Seed | Refusal::Lesson(_)) => {}
                Err(refusal) => first_refusal = first_refusal.or(Some(refusal)),
            }
        }
        Err(first_refusal.unwrap_or_else(|| {
            match self.versions.iter().any(|(source, _)| has_its_name(source)) {
                true => Refusal::OtherLesson(hash.clone()),
                false => Refusal::NoLesson(hand_in.lesson.clone()),
            }
        }))
    }
}
