//! A challenge as a data file: `static/challenges/<name>.json`. `docs/challenges.md` says how to write one.

use super::rules::merged;
use faultline_quantity::Unit;
use faultline_report::bound::Bound;
use faultline_report::expression::Expression;
use faultline_scenario::ScenarioError;
use faultline_scenario::file_checker::Checked;
pub use faultline_scenario::file_checker::FileChecker as Checker;
use faultline_scenario::parse::read_file;
use faultline_search::Attack;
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
        let checker = Checker::new(text);
        checker.version(CHALLENGE_VERSION)?;
        let challenge: Challenge = read_file(text, |_| Vec::new())?;
        checker.name("name", &challenge.name)?;
        challenge.check_texts(&checker)?;
        challenge.check_world(&checker)?;
        challenge.check_goals(&checker)?;
        challenge.check_proofs(&checker)?;
        Ok(challenge)
    }

    /// The design of a proof.
    pub fn design(&self, difference: &Value) -> Value {
        merged(&self.start, difference)
    }

    fn check_texts(&self, checker: &Checker) -> Checked {
        checker.count("brief", self.brief.len(), 1, TEXTS_MAX)?;
        checker.count("hints", self.hints.len(), 0, TEXTS_MAX)?;
        let single = [("title", &self.title), ("about", &self.about), ("idea", &self.idea)];
        let mut texts: Vec<(String, &String)> =
            single.into_iter().map(|(field, text)| (field.to_string(), text)).collect();
        for (field, list) in [("brief", &self.brief), ("hints", &self.hints)] {
            texts.extend(list.iter().enumerate().map(|(at, text)| (format!("{field}[{at}]"), text)));
        }
        for (at, goal) in self.goals.iter().enumerate() {
            texts.push((format!("goals[{at}].label"), &goal.label));
            texts.push((format!("goals[{at}].missed"), &goal.missed));
        }
        texts.iter().try_for_each(|(field, text)| checker.prose(field, text, TEXT_CHARS_MAX))
    }

    fn check_world(&self, checker: &Checker) -> Checked {
        for name in self.world.keys() {
            if !WORLD.contains(&name.as_str()) {
                return checker.unknown("world", "field", name, WORLD.map(String::from).to_vec());
            }
        }
        let duration = self.world.get("duration_ms").and_then(Value::as_f64).unwrap_or_default();
        if !(1.0..=DURATION_MS_MAX).contains(&duration) {
            return checker.wrong("world", format!("must have a `duration_ms` from 1 to {DURATION_MS_MAX}"));
        }
        if self.runs.len() != RUNS {
            let found = self.runs.len();
            return checker
                .wrong("runs", format!("has {found} entries; an attempt is judged by {RUNS} runs"));
        }
        let seeds: BTreeSet<u64> = self.runs.iter().map(|run| run.seed).collect();
        if seeds.len() < RUNS {
            return checker.wrong("runs", "has a seed twice; each run needs a seed of its own");
        }
        Ok(())
    }

    fn check_goals(&self, checker: &Checker) -> Checked {
        let goals = &self.goals;
        checker.count("goals", goals.len(), 1, GOALS_MAX)?;
        for (at, goal) in goals.iter().enumerate() {
            checker.name(&format!("goals[{at}].name"), &goal.name)?;
            if goals[..at].iter().any(|earlier| earlier.name == goal.name) {
                return checker.wrong(
                    &format!("goals[{at}].name"),
                    format!("is `{}` a second time; each goal needs a name of its own", goal.name),
                );
            }
            if goal.survives.is_some() {
                if goal.at_most.or(goal.at_least).is_some() || !goal.figure.is_empty() {
                    let problem = "has `survives`; it must then have no `figure`, `at_most` or `at_least`";
                    return checker.wrong(&format!("goals[{at}]"), problem);
                }
                continue;
            }
            if goal.figure.is_empty() {
                return checker.wrong(&format!("goals[{at}]"), "must have either a `figure` or `survives`");
            }
            if goal.at_most.is_some() == goal.at_least.is_some() {
                return checker.wrong(&format!("goals[{at}]"), "must have either `at_most` or `at_least`");
            }
            if let Err(error) = Expression::parse(&goal.figure) {
                return checker.wrong(&format!("goals[{at}].figure"), error.to_string());
            }
        }
        Ok(())
    }

    fn check_proofs(&self, checker: &Checker) -> Checked {
        checker.count("wins", self.wins.len(), 2, PROOFS_MAX)?;
        checker.count("loses", self.loses.len(), 1, PROOFS_MAX)?;
        let goals: Vec<String> = self.goals.iter().map(|goal| goal.name.clone()).collect();
        for (at, loss) in self.loses.iter().enumerate() {
            let field = format!("loses[{at}].misses");
            checker.count(&field, loss.misses.len(), 1, GOALS_MAX)?;
            if let Some(name) = loss.misses.iter().find(|name| !goals.contains(name)) {
                return checker.unknown(&field, "goal", name, goals);
            }
        }
        Ok(())
    }
}

impl Goal {
    /// Whether a measured number keeps it. What there was none of does not.
    pub fn is_kept(&self, measured: Option<f64>) -> bool {
        measured.is_some_and(|measured| self.bounds().all(|bound| bound.is_met_by(measured)))
    }

    /// In a checked file: one bound for a `figure`, and none for `survives`.
    pub(super) fn bounds(&self) -> impl Iterator<Item = Bound> {
        self.at_most.map(Bound::AtMost).into_iter().chain(self.at_least.map(Bound::AtLeast))
    }
}
