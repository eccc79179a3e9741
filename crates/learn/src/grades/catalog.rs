//! The catalog of all available lesson versions, which selects the version that grades a submission.
//!
//! A version matches if it has the same [graded content](Lesson::asks) as the student's version. The
//! teacher's files take precedence over the site's and the bundled lessons, so that the teacher's weights
//! apply.

use crate::grading::{Grade, Refusal, grade};
use crate::hand_in::HandIn;
use crate::lab::{LABS, LabFile, Programs, is_lab};
use crate::lesson::Lesson;
use crate::lessons::LESSONS;
use crate::mistake::Mistake;
use crate::plan::Plan;
use faultline_campaign::level::{Level, is_level};
use faultline_campaign::stage::Stage;
use faultline_content::presets::{self, PRESETS};
use faultline_report::run_report::hash_digits;
use faultline_scenario::error::UnknownName;
use faultline_scenario::{self as scenario, Scenario};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A lesson's file, with the scenarios that were found for it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Source {
    /// The file's path, for display.
    pub file: String,
    /// The lesson name by which submissions refer to this file.
    pub name: String,
    pub text: String,
    /// Whether the teacher supplied the file, which gives it precedence over all other versions.
    pub is_given: bool,
    /// The text of each scenario, or its read error, keyed by name. Bundled scenarios are the fallback.
    pub scenarios: BTreeMap<String, Result<String, String>>,
}

impl Source {
    /// Loads a scenario that the lesson refers to.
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

/// All lesson versions and plans that are available for grading.
pub struct Catalog {
    versions: Vec<(Source, Lesson)>,
    /// The plans that the teacher supplied, each with its file path.
    plans: Vec<(String, Plan)>,
    /// The teacher's labs, and the site's.
    labs: Vec<Source>,
    /// The teacher's levels of the campaign, or the site's.
    levels: Vec<Source>,
}

/// A grade, with the lesson file that produced it.
pub struct Marked<'a> {
    pub grade: Grade,
    pub by: &'a Source,
    /// Whether the student's version of the lesson is known to have had the same graded content as the one
    /// used for grading. Older submissions record only a hash of the whole text.
    pub asks_the_same: bool,
}

impl Catalog {
    /// Builds a catalog from the lessons and plans in `sources` that parse, followed by the bundled lessons.
    pub fn new(sources: Vec<Source>) -> Catalog {
        let plan = |source: &Source| Some((source.file.clone(), Plan::parse(&source.text).ok()?));
        let plans = sources.iter().filter_map(plan).collect();
        let (labs, sources): (Vec<Source>, Vec<Source>) =
            sources.into_iter().partition(|source| is_lab(&source.text));
        let (levels, sources): (Vec<Source>, Vec<Source>) =
            sources.into_iter().partition(|source| is_level(&source.text));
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
        Catalog { versions, plans, labs, levels }
    }

    /// Returns a level with those before it. The error is a note for the teacher.
    pub(super) fn stage(&self, name: &str) -> Result<Stage, String> {
        let level = |name: &str| {
            let text =
                self.levels.iter().find(|source| source.name == name).map(|source| source.text.as_str());
            // The page has read the site's levels.
            #[cfg(not(target_arch = "wasm32"))]
            let text = text.or(faultline_campaign::bundled::text(name));
            let text = text.ok_or_else(|| format!("its level `{name}` is not known"))?;
            Level::parse(text).map(Rc::new).map_err(|error| format!("level {name}: {error}"))
        };
        Stage::of(level(name)?, level, |error| format!("level {name}: {error}"))
    }

    /// Returns a lab. Of the teacher's versions, it is the first that has steps for the most of a student's programs.
    pub(super) fn lab(&self, name: &str, programs: &Programs) -> Option<Result<LabFile, Mistake>> {
        let named = || self.labs.iter().filter(|source| source.name == name);
        let versions = named().filter(|source| source.is_given || named().all(|other| !other.is_given));
        let lacking = |lab: &Result<LabFile, Mistake>| {
            lab.as_ref().map_or(usize::MAX, |lab| lab.unknown(programs).count())
        };
        let best = versions.map(|source| LabFile::parse(&source.text)).min_by_key(lacking);
        best.or_else(|| Some(LabFile::parse(LABS.iter().find(|bundled| bundled.name == name)?.text)))
    }

    /// Returns the names of the teacher's plans.
    pub(super) fn plan_names(&self) -> BTreeSet<&str> {
        self.plans.iter().map(|(_, plan)| plan.name.as_str()).collect()
    }

    /// Whether a lesson is homework. If the teacher gave plans, only their lessons and the teacher's own files are.
    pub(super) fn is_set(&self, lesson: &str) -> bool {
        self.plans.is_empty()
            || self.plans.iter().any(|(_, plan)| plan.lessons().contains(&lesson))
            || self.versions.iter().any(|(source, _)| source.is_given && source.name == lesson)
    }

    /// Returns the teacher's version of a student's plan, with its file path: the version with the same
    /// graded content, or else the one with the largest overlap.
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

    /// Returns the current version of a lesson.
    pub(super) fn latest(&self, name: &str) -> Option<&Lesson> {
        self.named(name).next()
    }

    /// Returns whether some version of the named lesson has the graded content that the submission was made
    /// for.
    pub(super) fn asks_as(&self, name: &str, hand_in: &HandIn) -> bool {
        let is_its = |lesson: &Lesson| {
            Some(hash_digits(lesson.asks)) == hand_in.lesson_asks
                && self.versions.iter().all(|(_, other)| {
                    hash_digits(other.hash) != hand_in.lesson_hash || other.asks == lesson.asks
                })
        };
        self.named(name).any(is_its)
    }

    /// Grades a submission against the best-matching lesson version.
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
        // The site's lesson still precedes the bundled one, since it may differ only in its weights.
        fitting.sort_by_key(|(source, lesson)| {
            (!source.is_given, !(source.is_given && is_its_text(lesson)), !has_its_name(source))
        });
        let mut first_refusal = None;
        // Versions with the same graded content can come with different scenario files.
        for (by, lesson) in fitting {
            match grade(hand_in, lesson, &|name| by.scenario(name)) {
                Ok(grade) => return Ok(Marked { grade, by, asks_the_same: asks.is_some() }),
                // Do not report forgery based on a lesson whose graded content may have differed.
                Err(refusal) if asks.is_none() && !matches!(refusal, Refusal::Seed | Refusal::Lesson(_)) => {}
                Err(refusal) => first_refusal = first_refusal.or(Some(refusal)),
            }
        }
        Err(first_refusal.unwrap_or_else(|| {
            if self.versions.iter().any(|(source, _)| has_its_name(source)) {
                Refusal::OtherLesson(hash.clone())
            } else {
                Refusal::NoLesson(hand_in.lesson.clone())
            }
        }))
    }
}
