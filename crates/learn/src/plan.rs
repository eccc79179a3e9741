//! A plan: lessons, exercises, walkthroughs, challenges and interviews in an order, under headings.
//!
//! A plan is a JSON file, or the same text packed into a link. It only names its items, so it stays small and follows
//! corrections of them. `docs/plans.md` has the format. A student's work on a whole plan is one [`submission`].

pub mod draft;
mod item;
pub mod submission;

use crate::lessons::Bundled;
use crate::markdown::is_name;
use crate::practice::Draw;
use faultline_engine::random::{bytes_hash, mix, name_hash};
use faultline_exercise::{KINDS, Kind, Level};
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::parse::reworded;
use faultline_session::link::LinkError;
use faultline_session::packed;
pub use item::{COUNT_MAX, EXAM_MAX, Item, Work};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use thiserror::Error;

/// The version of the format that this program writes and reads.
pub const PLAN_VERSION: u32 = 1;
pub const PLAN_BYTES_MAX: usize = 256 << 10;
pub const ITEMS_MAX: usize = 300;
pub const SECTIONS_MAX: usize = 60;
/// The longest title or heading.
pub const TITLE_CHARS_MAX: usize = 120;
pub const ABOUT_CHARS_MAX: usize = 1_000;
/// The longest name. It is part of file names.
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
    /// Progress and submissions are filed under it, so it stays the same when the plan is edited.
    pub name: String,
    pub title: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub about: String,
    /// Whether the exercises' numbers follow from the student's name.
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
    /// The index of its item among [`Plan::items`].
    pub item: usize,
    /// `KIND-LEVEL-NUMBER`, where the number counts the plan's exercises of this kind and level. Adding other items keeps it.
    pub id: String,
    pub draw: Draw,
}

/// Why a text or a link is no plan.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum PlanError {
    #[error("it has {0} bytes; a plan has at most {PLAN_BYTES_MAX}")]
    TooLarge(usize),
    #[error("{0}")]
    Unreadable(String),
    #[error("it is no plan: it lacks \"faultline_plan\": {PLAN_VERSION}")]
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

impl Plan {
    /// A plan with one empty section.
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
        let tree = parse_tree(text.trim_start_matches('\u{feff}'))
            .map_err(|error| PlanError::Unreadable(error.to_string()))?;
        match &tree["faultline_plan"] {
            serde_json::Value::Null => return Err(PlanError::NoPlan),
            version if *version == PLAN_VERSION => {}
            other => return Err(PlanError::Version(other.to_string())),
        }
        let plan: Plan =
            read(&tree).map_err(|error| PlanError::Unreadable(reworded(&error, None, &tree).to_string()))?;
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

    /// The text of its file.
    pub fn to_text(&self) -> String {
        serde_json::to_string_pretty(self).expect("a plan is JSON") + "\n"
    }

    /// The part of its address after `#/plan/`.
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

    /// The names of its lessons, each once.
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

    /// Its graded exercises, for the student with this seed.
    pub fn exercises(&self, seed: u64) -> Vec<Assigned> {
        let mut all: Vec<Assigned> = Vec::new();
        for (item, work) in self.items().map(|item| &item.work).enumerate() {
            let Work::Exercises { kind, level, count } = work else { continue };
            let Some(kind) = Kind::find(kind) else { continue };
            let before =
                all.iter().filter(|one| (one.draw.kind.name, one.draw.level) == (kind.name, *level)).count();
            for number in before + 1..=before + *count as usize {
                let id = format!("{}-{}-{number}", kind.name, u8::from(*level));
                let draw = Draw::derived(kind, *level, seed, &format!("{} {id}", self.name));
                all.push(Assigned { item, id, draw });
            }
        }
        all
    }

    /// The kinds of its exercises and of those below its lessons, in the order of the course.
    pub fn kinds(&self) -> Vec<&'static Kind> {
        let covers = |kind: &Kind, item: &Item| match &item.work {
            Work::Lesson(name) => name == kind.lesson,
            Work::Exercises { kind: name, .. } => name == kind.name,
            _ => false,
        };
        KINDS.iter().filter(|kind| self.items().any(|item| covers(kind, item))).collect()
    }

    /// A mock exam. No kind comes twice before every kind has come once, and every third exercise is hard.
    pub fn mock_exam(&self, count: u32, seed: u64) -> Vec<Draw> {
        let mut kinds = self.kinds();
        kinds.sort_by_key(|kind| mix(mix(seed) ^ name_hash(kind.name)));
        let draw = |(number, kind): (u32, &'static Kind)| {
            let level = if number % 3 == 0 { Level::Hard } else { Level::Exam };
            Draw::derived(kind, level, seed, &format!("exam {number}"))
        };
        (1..=count).zip(kinds.into_iter().cycle()).map(draw).collect()
    }

    /// The names of its lessons and the ids of its exercises.
    pub(crate) fn graded_names(&self) -> BTreeSet<String> {
        let exercises = self.exercises(0).into_iter().map(|assigned| assigned.id);
        self.lessons().into_iter().map(str::to_string).chain(exercises).collect()
    }

    /// A hash of what is graded. Titles, headings, the order of items and ungraded items do not count.
    pub fn asks(&self) -> u64 {
        let hashes = self.graded_names().into_iter().map(|name| bytes_hash(name.as_bytes()));
        hashes.fold(self.is_homework.into(), u64::wrapping_add)
    }

    /// The section of the item with this index.
    pub fn section_of(&self, item: usize) -> Option<&Section> {
        self.sections.iter().flat_map(|section| std::iter::repeat_n(section, section.items.len())).nth(item)
    }
}
