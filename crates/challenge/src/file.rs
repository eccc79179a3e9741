//! A challenge as a data file: `static/challenges/<name>.json`. `docs/challenges.md` says how to write one.

use super::rules::merged;
use faultline_quantity::Unit;
use faultline_report::expression::Expression;
use faultline_scenario::ScenarioError;
use faultline_scenario::document::{Step, line_of, parse_tree, read};
use faultline_scenario::error::UnknownName;
use faultline_scenario::parse::read_file;
use faultline_search::Attack;
use faultline_sweep::path::resolve;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The version of the format that this program reads.
pub const CHALLENGE_VERSION: u32 = 1;
/// Runs that an attempt is judged by.
pub const RUNS: usize = 3;
/// Longest run, in simulated milliseconds: people wait for three of them.
const DURATION_MS_MAX: f64 = 60_000.0;
const GOALS_MAX: usize = 8;
/// Designs that must win, and designs that must lose.
const PROOFS_MAX: usize = 20;
/// Paragraphs and hints.
const TEXTS_MAX: usize = 8;
/// Longest paragraph, in characters.
const TEXT_CHARS_MAX: usize = 600;

/// Parts of the world that a file can set; everything else of the scenario is the player's or follows from the runs.
const WORLD: [&str; 7] =
    ["duration_ms", "zones", "regions", "network", "workload", "prices", "price_overrides"];

/// A task to solve by drawing.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Challenge {
    /// Version of this format: 1.
    pub version: u32,
    /// Lower-case words joined by hyphens, as its file is called.
    pub name: String,
    pub title: String,
    /// The situation in one sentence, for lists.
    pub about: String,
    /// What the player reads first, a paragraph each.
    pub brief: Vec<String>,
    /// Shown one after the other, when the player asks for them.
    #[serde(default)]
    pub hints: Vec<String>,
    /// What is said after winning.
    pub idea: String,
    /// Fields of a scenario that belong to the challenge: traffic, network, zones, prices, length.
    pub world: Map<String, Value>,
    /// Settings by kind of part that hold for every part of this kind, whatever the player draws.
    #[serde(default)]
    pub facts: BTreeMap<String, Value>,
    /// Kind of part that every request has to pass before it reaches a store.
    #[serde(default)]
    pub passes: Option<String>,
    /// An attempt wins if it keeps every goal in each of them.
    pub runs: Vec<Run>,
    /// The design to begin with; `{}` is an empty board.
    pub start: Value,
    pub goals: Vec<Goal>,
    /// Designs that must win, each by its difference from `start`.
    pub wins: Vec<Win>,
    /// Designs that must lose, each by its difference from `start`.
    pub loses: Vec<Loss>,
}

/// One of the runs that judge an attempt.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    pub seed: u64,
    /// Faults as scenarios write them. The name of a node may begin with `*-`, which stands for every part: `*-mysql-1-1`.
    #[serde(default)]
    pub faults: Vec<Value>,
}

/// A number that every run has to keep, or a promise that a search must not break.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Goal {
    /// Unique in its file: proofs name it.
    pub name: String,
    /// What is measured, as people read it.
    pub label: String,
    /// An expression; `it` is the report of the player's design.
    #[serde(default)]
    pub figure: String,
    /// In place of a figure: the search that the design must hold against.
    #[serde(default)]
    pub survives: Option<Attack>,
    #[serde(default)]
    pub unit: Unit,
    #[serde(default)]
    pub at_most: Option<f64>,
    #[serde(default)]
    pub at_least: Option<f64>,
    /// Said when the goal is missed: what that means for the people who use the system.
    pub missed: String,
}

/// A design that must win.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Win {
    pub name: String,
    pub design: Value,
}

/// A design that must lose.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Loss {
    pub name: String,
    pub design: Value,
    /// Goals that it misses, at least.
    pub misses: Vec<String>,
}

impl Challenge {
    /// Reads a file and checks all that can be seen without a run.
    pub fn parse(text: &str) -> Result<Challenge, ScenarioError> {
        let tree = parse_tree(text.trim_start_matches('\u{feff}')).unwrap_or_default();
        let checker = Checker { text, tree };
        // Before anything else: another version has other fields.
        let found = &checker.tree["version"];
        if found.is_number() && read(found) != Ok(CHALLENGE_VERSION) {
            let problem = format!("is {found}; this program reads version {CHALLENGE_VERSION}");
            return checker.wrong("version", problem);
        }
        let challenge: Challenge = read_file(text, |_| Vec::new())?;
        checker.check(&challenge)?;
        Ok(challenge)
    }

    /// The design of a proof.
    pub fn design(&self, difference: &Value) -> Value {
        merged(&self.start, difference)
    }
}

impl Goal {
    /// Whether a measured number keeps it. What there was none of does not.
    pub fn is_kept(&self, measured: Option<f64>) -> bool {
        measured.is_some_and(|measured| {
            self.at_most.is_none_or(|most| measured <= most)
                && self.at_least.is_none_or(|least| measured >= least)
        })
    }
}

/// A file that is being checked; messages name its lines.
pub struct Checker<'a> {
    pub text: &'a str,
    pub tree: Value,
}

type Checked = Result<(), ScenarioError>;

impl Checker<'_> {
    fn line(&self, field: &str) -> Option<usize> {
        let steps: Vec<Step> = resolve(&self.tree, field).unwrap_or_default();
        Some(line_of(self.text, &steps))
    }

    pub fn wrong<T>(&self, field: &str, problem: impl Into<String>) -> Result<T, ScenarioError> {
        let line = self.line(field);
        Err(ScenarioError::WrongField { field: field.to_string(), problem: problem.into(), line })
    }

    pub fn unknown(&self, field: &str, what: &'static str, name: &str, possible: Vec<String>) -> Checked {
        let unknown = Box::new(UnknownName::new(what, name, possible));
        Err(ScenarioError::UnknownName { field: field.to_string(), unknown, line: self.line(field) })
    }

    fn check(&self, challenge: &Challenge) -> Checked {
        self.name("name", &challenge.name)?;
        self.texts(challenge)?;
        self.world(challenge)?;
        self.goals(&challenge.goals)?;
        self.proofs(challenge)
    }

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

    /// A list must have so many entries.
    pub fn count(&self, field: &str, found: usize, least: usize, most: usize) -> Checked {
        if (least..=most).contains(&found) {
            return Ok(());
        }
        self.wrong(field, format!("has {found} entries; it must have from {least} to {most}"))
    }

    fn texts(&self, challenge: &Challenge) -> Checked {
        self.count("brief", challenge.brief.len(), 1, TEXTS_MAX)?;
        self.count("hints", challenge.hints.len(), 0, TEXTS_MAX)?;
        let single = [("title", &challenge.title), ("about", &challenge.about), ("idea", &challenge.idea)];
        let mut texts: Vec<(String, &String)> =
            single.into_iter().map(|(field, text)| (field.to_string(), text)).collect();
        for (field, list) in [("brief", &challenge.brief), ("hints", &challenge.hints)] {
            texts.extend(list.iter().enumerate().map(|(at, text)| (format!("{field}[{at}]"), text)));
        }
        for (at, goal) in challenge.goals.iter().enumerate() {
            texts.push((format!("goals[{at}].label"), &goal.label));
            texts.push((format!("goals[{at}].missed"), &goal.missed));
        }
        for (field, text) in texts {
            let chars = text.chars().count();
            if text.trim().is_empty() || chars > TEXT_CHARS_MAX {
                return self.wrong(
                    &field,
                    format!("has {chars} characters; it must have from 1 to {TEXT_CHARS_MAX}"),
                );
            }
        }
        Ok(())
    }

    fn world(&self, challenge: &Challenge) -> Checked {
        for name in challenge.world.keys() {
            if !WORLD.contains(&name.as_str()) {
                return self.unknown("world", "field", name, WORLD.map(String::from).to_vec());
            }
        }
        let duration = challenge.world.get("duration_ms").and_then(Value::as_f64).unwrap_or_default();
        if !(1.0..=DURATION_MS_MAX).contains(&duration) {
            return self.wrong("world", format!("must have a `duration_ms` from 1 to {DURATION_MS_MAX}"));
        }
        if challenge.runs.len() != RUNS {
            let found = challenge.runs.len();
            return self.wrong("runs", format!("has {found} entries; an attempt is judged by {RUNS} runs"));
        }
        let seeds: BTreeSet<u64> = challenge.runs.iter().map(|run| run.seed).collect();
        if seeds.len() < RUNS {
            return self.wrong("runs", "has a seed twice; each run needs a seed of its own");
        }
        Ok(())
    }

    fn goals(&self, goals: &[Goal]) -> Checked {
        self.count("goals", goals.len(), 1, GOALS_MAX)?;
        for (at, goal) in goals.iter().enumerate() {
            self.name(&format!("goals[{at}].name"), &goal.name)?;
            if goals[..at].iter().any(|earlier| earlier.name == goal.name) {
                return self.wrong(
                    &format!("goals[{at}].name"),
                    format!("is `{}` a second time; each goal needs a name of its own", goal.name),
                );
            }
            if goal.survives.is_some() {
                if goal.at_most.or(goal.at_least).is_some() || !goal.figure.is_empty() {
                    let problem = "has `survives`; it must then have no `figure`, `at_most` or `at_least`";
                    return self.wrong(&format!("goals[{at}]"), problem);
                }
                continue;
            }
            if goal.figure.is_empty() {
                return self.wrong(&format!("goals[{at}]"), "must have either a `figure` or `survives`");
            }
            if goal.at_most.is_some() == goal.at_least.is_some() {
                return self.wrong(&format!("goals[{at}]"), "must have either `at_most` or `at_least`");
            }
            if let Err(error) = Expression::parse(&goal.figure) {
                return self.wrong(&format!("goals[{at}].figure"), error.to_string());
            }
        }
        Ok(())
    }

    fn proofs(&self, challenge: &Challenge) -> Checked {
        self.count("wins", challenge.wins.len(), 2, PROOFS_MAX)?;
        self.count("loses", challenge.loses.len(), 1, PROOFS_MAX)?;
        let goals: Vec<String> = challenge.goals.iter().map(|goal| goal.name.clone()).collect();
        for (at, loss) in challenge.loses.iter().enumerate() {
            let field = format!("loses[{at}].misses");
            self.count(&field, loss.misses.len(), 1, GOALS_MAX)?;
            if let Some(name) = loss.misses.iter().find(|name| !goals.contains(name)) {
                return self.unknown(&field, "goal", name, goals);
            }
        }
        Ok(())
    }
}
