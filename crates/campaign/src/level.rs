//! A level as a data file: `static/campaign/<name>.json`. `docs/authoring/levels.md` says how to write one.

use crate::edit::{Edit, Edits};
use faultline_judge::goal::{Goal, TEXT_CHARS_MAX};
use faultline_scenario::ScenarioError;
use faultline_scenario::file_checker::{Checked, FileChecker};
use faultline_scenario::parse::read_file;
use faultline_search::Attack;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

pub const LEVEL_VERSION: u32 = 1;
/// The name of the goal that `budget_usd` sets.
pub const BUDGET: &str = "budget";
/// The number of chains of sample solutions. Chain `n` takes solution `n` of every level.
pub const CHAINS: usize = 2;
const BRIEF_WORDS_MAX: usize = 60;
const ENTRIES_MAX: usize = 6;
/// The scenario fields that a level's `world` may set.
const WORLD: [&str; 8] =
    ["seed", "duration_ms", "zones", "regions", "network", "workload", "prices", "price_overrides"];

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Level {
    pub faultline_level: u32,
    /// The level's identifier and file name.
    pub name: String,
    pub title: String,
    /// The name of the level before it. A first level has a `design` instead.
    pub after: Option<String>,
    pub design: Option<Value>,
    /// The kind of part that every request must pass before it reaches a store, from this level on.
    pub passes: Option<String>,
    #[serde(default)]
    pub kind: LevelKind,
    /// The name of the real outage that the level replays.
    pub outage: Option<String>,
    pub brief: String,
    /// A merge patch on the scenario fields of the earlier levels.
    #[serde(default)]
    pub world: Map<String, Value>,
    /// A merge patch on the requests of the earlier levels. Each has `per_s` in place of a share.
    #[serde(default)]
    pub requests: Map<String, Value>,
    /// A merge patch on the settings that the player cannot change, by kind of part.
    #[serde(default)]
    pub facts: Map<String, Value>,
    /// What the story does to the player's design when the level opens.
    #[serde(default)]
    pub begins: Edit,
    /// The declared sizes of tables, from this level on.
    #[serde(default)]
    pub rows: BTreeMap<String, u64>,
    /// In scenario syntax. A node name may begin with `*-`, which matches any part.
    #[serde(default)]
    pub faults: Vec<Value>,
    /// Further lists of faults under which the level's goals have to hold, each in a run of its own.
    #[serde(default)]
    pub other_faults: Vec<Vec<Value>>,
    /// A goal replaces an earlier level's goal of the same name.
    pub goals: Vec<Goal>,
    /// The names of earlier goals that no longer have to hold.
    #[serde(default)]
    pub retires: Vec<String>,
    pub budget_usd: f64,
    /// The highest monthly cost that earns the second star.
    pub star_usd: f64,
    /// The fault search that earns the third star, from this level on.
    pub search: Option<Attack>,
    pub hints: Vec<String>,
    /// The name of the lesson at which the hints end.
    pub lesson: String,
    /// The takeaway shown after a win.
    pub idea: String,
    pub solutions: Vec<Solution>,
    pub mistakes: Vec<Mistake>,
    /// Parts and settings that the board offers although no sample uses them, such as `cache` or `database.replicas`.
    #[serde(default)]
    pub shows: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LevelKind {
    #[default]
    Build,
    /// The story changes the design, and does not say how.
    Find,
    /// The faults of a real outage strike the design.
    Outage,
}

/// A sample edit that must win.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Solution {
    pub title: String,
    pub trade_off: String,
    pub edit: Edits,
}

/// A tempting edit that must lose.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mistake {
    pub title: String,
    pub edit: Edits,
    /// The names of the goals that it must miss, of this level or an earlier one.
    pub misses: Vec<String>,
}

/// Returns whether a text looks like a level file, even a damaged one.
pub fn is_level(text: &str) -> bool {
    text.trim_start().starts_with('{') && text.contains("\"faultline_level\"")
}

impl Level {
    /// Parses a level file, and performs the checks that need no other level.
    pub fn parse(text: &str) -> Result<Level, ScenarioError> {
        let checker = FileChecker::new(text);
        let version = &checker.tree["faultline_level"];
        if version.is_number() && *version != LEVEL_VERSION {
            let problem = format!("is {version}; this program reads version {LEVEL_VERSION}");
            return checker.wrong("faultline_level", problem);
        }
        let level: Level = read_file(text, |_| Vec::new()).map_err(|error| error.in_file("level"))?;
        level.check_place(&checker)?;
        level.check_texts(&checker)?;
        level.check_world(&checker)?;
        level.check_goals(&checker)?;
        Ok(level)
    }

    /// Returns whether the level replaces or retires an earlier goal.
    pub(crate) fn ends(&self, goal: &str) -> bool {
        self.goals.iter().map(|own| &own.name).chain(&self.retires).any(|name| name == goal)
    }

    fn check_place(&self, checker: &FileChecker) -> Checked {
        checker.name("name", &self.name)?;
        checker.name("lesson", &self.lesson)?;
        for (field, name) in [("after", &self.after), ("outage", &self.outage)] {
            name.iter().try_for_each(|name| checker.name(field, name))?;
        }
        if self.after.is_some() == self.design.is_some() {
            let problem =
                "must name the level before this one, or else the file needs a `design`, but not both";
            return checker.wrong("after", problem);
        }
        if self.outage.is_some() != (self.kind == LevelKind::Outage) {
            return checker.wrong("outage", "must name a real outage if `kind` is `outage`, and only then");
        }
        Ok(())
    }

    fn check_texts(&self, checker: &FileChecker) -> Checked {
        let words = self.brief.split_whitespace().count();
        if words > BRIEF_WORDS_MAX {
            return checker
                .wrong("brief", format!("has {words} words; it must have at most {BRIEF_WORDS_MAX}"));
        }
        checker.count("hints", self.hints.len(), 1, ENTRIES_MAX)?;
        let prose = |field: &str, text: &str| checker.prose(field, text, TEXT_CHARS_MAX);
        for (field, text) in [("title", &self.title), ("brief", &self.brief), ("idea", &self.idea)] {
            prose(field, text)?;
        }
        for (at, hint) in self.hints.iter().enumerate() {
            prose(&format!("hints[{at}]"), hint)?;
        }
        for (at, solution) in self.solutions.iter().enumerate() {
            prose(&format!("solutions[{at}].title"), &solution.title)?;
            prose(&format!("solutions[{at}].trade_off"), &solution.trade_off)?;
        }
        Ok(())
    }

    fn check_world(&self, checker: &FileChecker) -> Checked {
        if let Some(name) = self.world.keys().find(|name| !WORLD.contains(&name.as_str())) {
            return checker.unknown("world", "field", name, WORLD.map(String::from).to_vec());
        }
        checker.count("other_faults", self.other_faults.len(), 0, ENTRIES_MAX)?;
        let workload = &checker.tree["world"]["workload"];
        if !workload.is_null() && !workload.is_object() {
            return checker.wrong("world.workload", "must be an object");
        }
        if let Some(name) = ["rate_per_s", "requests"].iter().find(|name| workload.get(name).is_some()) {
            let problem = "is set by the level's `requests`: give each of those its `per_s`";
            return checker.wrong(&format!("world.workload.{name}"), problem);
        }
        Ok(())
    }

    fn check_goals(&self, checker: &FileChecker) -> Checked {
        checker.count("goals", self.goals.len(), 1, ENTRIES_MAX)?;
        Goal::check_all(&self.goals, checker)?;
        if let Some(at) = self.goals.iter().position(|goal| goal.name == BUDGET) {
            return checker.wrong(&format!("goals[{at}].name"), "is `budget`; `budget_usd` sets that goal");
        }
        if let Some(at) = self.goals.iter().position(|goal| goal.survives.is_some()) {
            let problem = "is too slow for a goal of a level; put it into `search`, which earns a star";
            return checker.wrong(&format!("goals[{at}].survives"), problem);
        }
        if !(0.0..=self.budget_usd).contains(&self.star_usd) {
            return checker.wrong("star_usd", format!("must be from 0 to `budget_usd`, {}", self.budget_usd));
        }
        checker.count("solutions", self.solutions.len(), CHAINS, ENTRIES_MAX)?;
        checker.count("mistakes", self.mistakes.len(), 1, ENTRIES_MAX)?;
        for (at, mistake) in self.mistakes.iter().enumerate() {
            checker.count(&format!("mistakes[{at}].misses"), mistake.misses.len(), 1, ENTRIES_MAX)?;
        }
        Ok(())
    }
}
