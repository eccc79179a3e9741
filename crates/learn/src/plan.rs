//! Study plans: ordered lists of lessons, exercises, walkthroughs, levels, challenges, interviews and labs, grouped
//! into sections.
//!
//! A plan is a JSON file, or the same text packed into a link. It refers to its items by name, so it stays
//! small and picks up corrections to them. `docs/authoring/plans.md` has the format. A student's work on a whole plan
//! is one [`submission`].

pub mod draft;
mod item;
pub mod submission;

use crate::lessons::Bundled;
use crate::markdown::is_name;
use crate::practice::Draw;
use faultline_engine::random::{bytes_hash, mix, name_hash};
use faultline_exercise::{Kind, Level};
use faultline_scenario::document::read;
use faultline_scenario::parse::reworded;
use faultline_scenario::typos::parse_json;
use faultline_session::link::LinkError;
use faultline_session::packed;
pub use item::{COUNT_MAX, EXAM_MAX, Item, Work, duration};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use thiserror::Error;

/// The plan format version that this program reads and writes.
pub const PLAN_VERSION: u32 = 1;
pub const PLAN_BYTES_MAX: usize = 256 << 10;
pub const ITEMS_MAX: usize = 300;
pub const SECTIONS_MAX: usize = 60;
/// Maximum length of a plan's title or a section heading, in characters.
pub const TITLE_CHARS_MAX: usize = 120;
pub const ABOUT_CHARS_MAX: usize = 1_000;
/// Maximum length of a plan's name, which becomes part of file names.
pub const NAME_CHARS_MAX: usize = 60;

macro_rules! bundled {
    ($name:literal, $text:expr) => {
        Bundled { name: $name, text: $text }
    };
}

/// The plans that come with the program.
pub const PLANS: &[Bundled] = faultline_content::plans!(bundled);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    #[serde(rename = "faultline_plan")]
    pub version: u32,
    /// The plan's identifier. Progress and submissions are stored under it, so it stays the same when the
    /// plan is edited.
    pub name: String,
    pub title: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub about: String,
    /// Whether the plan is homework, in which case the exercises are seeded from the student's name.
    #[serde(default, rename = "homework", skip_serializing_if = "std::ops::Not::not")]
    pub is_homework: bool,
    pub sections: Vec<Section>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Section {
    #[serde(default)]
    pub heading: String,
    pub items: Vec<Item>,
}

/// One graded exercise of a plan.
#[derive(Clone, Debug, PartialEq)]
pub struct Assigned {
    /// The index in [`Plan::items`] of the item that assigns this exercise.
    pub item: usize,
    /// The exercise's ID, `KIND-LEVEL-NUMBER`. The number counts the plan's exercises of this kind and level,
    /// so adding other items does not change the ID.
    pub id: String,
    pub draw: Draw,
}

/// An error while reading or validating a study plan.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum PlanError {
    #[error("it has {0} bytes; a plan has at most {PLAN_BYTES_MAX}")]
    TooLarge(usize),
    #[error("{0}")]
    Unreadable(String),
    #[error("it is not a plan: it lacks \"faultline_plan\": {PLAN_VERSION}")]
    NoPlan,
    #[error("it is a plan of version {0}; this program reads version {PLAN_VERSION}")]
    Version(String),
    #[error(
        "name must have 1 to {NAME_CHARS_MAX} lower-case letters, digits and hyphens, such as \"databases-101\""
    )]
    Name,
    #[error("title must not be empty")]
    NoTitle,
    #[error("{field} has more than {most} characters; shorten it")]
    TooLong { field: &'static str, most: usize },
    #[error("it has more than {most} {what}; split it into several plans")]
    TooMany { what: &'static str, most: usize },
    #[error(transparent)]
    Link(#[from] LinkError),
}

/// Returns what grades call a lab. No lesson has such a name.
pub(crate) fn lab_id(name: &str) -> String {
    format!("lab:{name}")
}

/// Returns what grades call a level of the campaign.
pub(crate) fn level_id(name: &str) -> String {
    format!("level:{name}")
}

impl Plan {
    /// Creates a plan with one empty section.
    pub fn new(name: &str, title: &str) -> Plan {
        Plan {
            version: PLAN_VERSION,
            name: name.to_string(),
            title: title.to_string(),
            about: String::new(),
            is_homework: false,
            sections: vec![Section::default()],
        }
    }

    pub fn parse(text: &str) -> Result<Plan, PlanError> {
        if text.len() > PLAN_BYTES_MAX {
            return Err(PlanError::TooLarge(text.len()));
        }
        let tree = parse_json(text).map_err(PlanError::Unreadable)?;
        match &tree["faultline_plan"] {
            serde_json::Value::Null => return Err(PlanError::NoPlan),
            version if *version == PLAN_VERSION => {}
            other => return Err(PlanError::Version(other.to_string())),
        }
        let plan: Plan = read(&tree).map_err(|error| {
            PlanError::Unreadable(reworded(&error, None, &tree).in_file("plan").to_string())
        })?;
        plan.check()?;
        Ok(plan)
    }

    /// Checks the limits of the format. Whether the site has the items is not checked here.
    pub fn check(&self) -> Result<(), PlanError> {
        if !is_name(&self.name) || self.name.len() > NAME_CHARS_MAX {
            return Err(PlanError::Name);
        }
        if self.title.trim().is_empty() {
            return Err(PlanError::NoTitle);
        }
        let headings = self.sections.iter().map(|section| ("a heading", &section.heading, TITLE_CHARS_MAX));
        let texts = [("title", &self.title, TITLE_CHARS_MAX), ("about", &self.about, ABOUT_CHARS_MAX)];
        for (field, text, most) in texts.into_iter().chain(headings) {
            if text.chars().count() > most {
                return Err(PlanError::TooLong { field, most });
            }
        }
        let counts =
            [("sections", self.sections.len(), SECTIONS_MAX), ("items", self.items().count(), ITEMS_MAX)];
        match counts.into_iter().find(|(_, count, most)| count > most) {
            Some((what, _, most)) => Err(PlanError::TooMany { what, most }),
            None => Ok(()),
        }
    }

    /// Serialises the plan as pretty-printed JSON.
    pub fn to_text(&self) -> String {
        serde_json::to_string_pretty(self).expect("a plan is JSON") + "\n"
    }

    /// Packs the plan into the part of its URL that follows `#/plan/`.
    pub fn to_link(&self) -> Result<String, PlanError> {
        self.check()?;
        Ok(packed::pack(&serde_json::to_string(self).expect("a plan is JSON"))?)
    }

    pub fn from_link(link: &str) -> Result<Plan, PlanError> {
        Plan::parse(&packed::unpack(link)?.json)
    }

    pub fn items(&self) -> impl Iterator<Item = &Item> {
        self.sections.iter().flat_map(|section| &section.items)
    }

    /// Returns the names of the plan's lessons, without duplicates.
    pub fn lessons(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for item in self.items() {
            if let Work::Lesson(name) = &item.work
                && !names.contains(&name.as_str())
            {
                names.push(name.as_str());
            }
        }
        names
    }

    /// Returns the names of the plan's labs, without duplicates.
    pub fn labs(&self) -> Vec<&str> {
        let mut seen = BTreeSet::new();
        self.items().filter_map(|item| item.work.as_lab()).filter(|name| seen.insert(*name)).collect()
    }

    /// Returns the names of the plan's levels of the campaign, without duplicates.
    pub fn levels(&self) -> Vec<&str> {
        let mut seen = BTreeSet::new();
        let named = self
            .items()
            .filter_map(|item| if let Work::Level(name) = &item.work { Some(name.as_str()) } else { None });
        named.filter(|name| seen.insert(*name)).collect()
    }

    /// Returns the plan's graded exercises for the student with this seed.
    pub fn exercises(&self, seed: u64) -> Vec<Assigned> {
        let mut all: Vec<Assigned> = Vec::new();
        for (item, work) in self.items().map(|item| &item.work).enumerate() {
            let Work::Exercises { kind, level, count } = work else { continue };
            let Some(kind) = Kind::find(kind) else { continue };
            let before = all
                .iter()
                .filter(|one| (one.draw.kind.family(), one.draw.level) == (kind.family(), *level))
                .count();
            for number in before + 1..=before + *count as usize {
                let id = format!("{}-{}-{number}", kind.name, u8::from(*level));
                // A plan that changes to a kind's successor keeps its cases.
                let label = format!("{} {}-{}-{number}", self.name, kind.family(), u8::from(*level));
                let draw = Draw::derived(kind, *level, seed, &label);
                all.push(Assigned { item, id, draw });
            }
        }
        all
    }

    /// Returns the kinds of exercise that a study plan assigns or that belong to its lessons, in course
    /// order.
    pub fn kinds(&self) -> Vec<&'static Kind> {
        let covers = |kind: &Kind, item: &Item| match &item.work {
            Work::Lesson(name) => name == kind.lesson,
            Work::Exercises { kind: name, .. } => name == kind.name || name == kind.family(),
            _ => false,
        };
        Kind::current().filter(|kind| self.items().any(|item| covers(kind, item))).collect()
    }

    /// Selects the exercises of a mock exam. No kind repeats before every kind has appeared, and every third
    /// exercise is hard.
    pub fn mock_exam(&self, count: u32, seed: u64) -> Vec<Draw> {
        let mut kinds = self.kinds();
        kinds.sort_by_key(|kind| mix(mix(seed) ^ name_hash(kind.family())));
        let draw = |(number, kind): (u32, &'static Kind)| {
            let level = if number % 3 == 0 { Level::Hard } else { Level::Exam };
            Draw::derived(kind, level, seed, &format!("exam {number}"))
        };
        (1..=count).zip(kinds.into_iter().cycle()).map(draw).collect()
    }

    /// Returns the plan's lesson names, exercise IDs, [`lab_id`]s and [`level_id`]s.
    pub(crate) fn graded_names(&self) -> BTreeSet<String> {
        let exercises = self.exercises(0).into_iter().map(|assigned| assigned.id);
        self.lessons()
            .into_iter()
            .map(str::to_string)
            .chain(exercises)
            .chain(self.labs().into_iter().map(lab_id))
            .chain(self.levels().into_iter().map(level_id))
            .collect()
    }

    /// Returns a hash of the plan's graded content. Titles, headings, item order and ungraded items do not
    /// affect it.
    pub fn asks(&self) -> u64 {
        let hashes = self.graded_names().into_iter().map(|name| bytes_hash(name.as_bytes()));
        hashes.fold(self.is_homework.into(), u64::wrapping_add)
    }

    /// Returns the section that contains the item with this index.
    pub fn section_of(&self, item: usize) -> Option<&Section> {
        self.sections.iter().flat_map(|section| std::iter::repeat_n(section, section.items.len())).nth(item)
    }
}
