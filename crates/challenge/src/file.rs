//! A challenge as a data file: `static/challenges/<name>.json`. `docs/authoring/challenges.md` says how to write one.

use faultline_judge::goal::{Goal, TEXT_CHARS_MAX};
use faultline_judge::rules::merged;
use faultline_scenario::ScenarioError;
use faultline_scenario::file_checker::Checked;
use faultline_scenario::file_checker::FileChecker;
use faultline_scenario::parse::read_file;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The challenge format version that this program reads.
pub const CHALLENGE_VERSION: u32 = 1;
/// The number of simulation runs that judge a player's attempt at a challenge.
pub const RUNS: usize = 3;
/// Maximum run duration, in simulated ms. Users wait for three runs.
const DURATION_MS_MAX: f64 = 60_000.0;
const GOALS_MAX: usize = 8;
/// Maximum number of sample designs in each of a challenge's two lists: those that must win, and those that
/// must lose.
const PROOFS_MAX: usize = 20;
/// Maximum number of paragraphs in a challenge's introduction, and maximum number of hints.
const TEXTS_MAX: usize = 8;

/// The scenario fields that a challenge's `world` may set. The rest comes from the player or from `runs`.
const WORLD: [&str; 7] =
    ["duration_ms", "zones", "regions", "network", "workload", "prices", "price_overrides"];

/// A design challenge: a fixed world, a starting design, and the goals that the player's design must meet.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Challenge {
    /// The file's format version, which must be 1.
    pub version: u32,
    /// The challenge's identifier and file name: lower-case words joined by hyphens.
    pub name: String,
    pub title: String,
    /// The situation in one sentence, for lists.
    pub about: String,
    /// The paragraphs of the introduction that the player reads first.
    pub brief: Vec<String>,
    /// Hints, revealed one at a time on request.
    #[serde(default)]
    pub hints: Vec<String>,
    /// The takeaway shown after the player wins.
    pub idea: String,
    /// The scenario fields that the challenge fixes: traffic, network, zones, prices and duration.
    pub world: Map<String, Value>,
    /// Component settings that the player cannot change, keyed by kind of component.
    #[serde(default)]
    pub facts: BTreeMap<String, Value>,
    /// The kind of component that every request must pass through before it reaches a store.
    #[serde(default)]
    pub passes: Option<String>,
    /// The runs by which an attempt is judged. A design wins if it meets every goal in each run.
    pub runs: Vec<Run>,
    /// The design that the player starts from. `{}` is an empty design.
    pub start: Value,
    pub goals: Vec<Goal>,
    /// Sample designs that must win, each as a merge patch on `start`.
    pub wins: Vec<Win>,
    /// Sample designs that must lose, each as a merge patch on `start`.
    pub loses: Vec<Loss>,
}

/// One of the simulation runs that judge a player's attempt at a challenge.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    pub seed: u64,
    /// The run's faults, in scenario syntax. A node name may begin with `*-`, which matches any part:
    /// `*-mysql-1-1`.
    #[serde(default)]
    pub faults: Vec<Value>,
}

/// A sample design that must win the challenge.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Win {
    pub name: String,
    pub design: Value,
}

/// A sample design that must lose the challenge.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Loss {
    pub name: String,
    pub design: Value,
    /// Names of the goals that the design must miss. It may miss others too.
    pub misses: Vec<String>,
}

impl Challenge {
    /// Parses a challenge file, and performs all checks that need no run.
    pub fn parse(text: &str) -> Result<Challenge, ScenarioError> {
        let checker = FileChecker::new(text);
        checker.version(CHALLENGE_VERSION)?;
        let challenge: Challenge =
            read_file(text, |_| Vec::new()).map_err(|error| error.in_file("challenge"))?;
        checker.name("name", &challenge.name)?;
        challenge.check_texts(&checker)?;
        challenge.check_world(&checker)?;
        checker.count("goals", challenge.goals.len(), 1, GOALS_MAX)?;
        Goal::check_all(&challenge.goals, &checker)?;
        challenge.check_proofs(&checker)?;
        Ok(challenge)
    }

    /// Applies a sample design's merge patch to the starting design.
    pub fn design(&self, difference: &Value) -> Value {
        merged(&self.start, difference)
    }

    fn check_texts(&self, checker: &FileChecker) -> Checked {
        checker.count("brief", self.brief.len(), 1, TEXTS_MAX)?;
        checker.count("hints", self.hints.len(), 0, TEXTS_MAX)?;
        let single = [("title", &self.title), ("about", &self.about), ("idea", &self.idea)];
        let mut texts: Vec<(String, &String)> =
            single.into_iter().map(|(field, text)| (field.to_string(), text)).collect();
        for (field, list) in [("brief", &self.brief), ("hints", &self.hints)] {
            texts.extend(list.iter().enumerate().map(|(at, text)| (format!("{field}[{at}]"), text)));
        }
        texts.iter().try_for_each(|(field, text)| checker.prose(field, text, TEXT_CHARS_MAX))
    }

    fn check_world(&self, checker: &FileChecker) -> Checked {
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

    fn check_proofs(&self, checker: &FileChecker) -> Checked {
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
