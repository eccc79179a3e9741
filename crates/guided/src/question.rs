//! An interview question as a data file: `static/interviews/<name>.json`.
//!
//! ```text
//! requirements   numbers that good questions bring to light, and how the final run is held against each
//! scenario       the simplest design, as an ordinary scenario; every cluster that the candidate can end with
//! steps          what happens, in order, each with its parts:
//!   say            a text
//!   requirements   all of them, with those that nobody asked for
//!   ask            questions that one could ask the interviewer
//!   estimate       a back-of-the-envelope sheet
//!   decide         a choice, which changes the design from there on
//!   run            a run of the design as it stands, with predictions before and findings after it
//!   compare        such runs as the rows of a table, a column for each cluster
//!   score          the final run, held against the requirements
//! ```
//!
//! Figures are asked of runs and of the requirements by expressions (`report::expression`): `it` is the cluster that
//! is spoken of, `asked.NAME` a requirement. A text in the scenario or in a change that begins with `=` is calculated:
//! `"rate_per_s": "= asked.reads_per_s / asked.one_in"`. Paths are those of sweeps; `clusters.*` is each cluster.

use super::walk::Place;
use faultline_quantity::Unit;
use faultline_scenario::ScenarioError;
use faultline_scenario::document::Step as PathStep;
use faultline_scenario::file_checker::FileChecker;
use faultline_scenario::parse::read_file;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The version of the format that this program reads.
pub const QUESTION_VERSION: u32 = 1;

/// Fields of a scenario that are different, by path.
pub type Changes = BTreeMap<String, Value>;

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Question {
    /// Version of this format: 1.
    pub version: u32,
    /// Lower-case words joined by hyphens, as its file is called.
    pub name: String,
    pub title: String,
    /// What one learns by it, in a sentence.
    pub about: String,
    pub part: PartOfAll,
    pub requirements: Vec<Requirement>,
    pub scenario: Value,
    pub steps: Vec<Step>,
}

/// What is asked for is too much for one run: it simulates one part in so many of the load.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PartOfAll {
    /// 1, 10 or 100: a run's forecast says what the whole needs. Expressions know it as `asked.one_in`.
    pub one_in: f64,
    /// What that means, for whoever reads a run's figures.
    pub why: String,
}

/// A number that the design has to keep to, or starts from.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Requirement {
    /// As expressions name it behind `asked.`: lower-case words joined by underscores.
    pub name: String,
    pub label: String,
    pub value: f64,
    #[serde(default)]
    pub unit: Unit,
    /// What of a run is held against it: at most as much. A mere premise has neither.
    #[serde(default)]
    pub at_most: Option<String>,
    /// The same: at least as much.
    #[serde(default)]
    pub at_least: Option<String>,
    /// The run that is asked; the final one without it.
    #[serde(default)]
    pub measured_in: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// In the address: lower-case words joined by hyphens.
    pub name: String,
    pub title: String,
    /// Steps in a row with the same phase share its time.
    pub phase: String,
    /// Of the timed mode.
    pub minutes: u32,
    /// What the interviewer says first.
    #[serde(default)]
    pub says: String,
    pub parts: Vec<Part>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Part {
    Say(String),
    /// The requirements as they stand, with those that nobody asked for.
    Requirements,
    Ask(Vec<Inquiry>),
    Estimate(Vec<Estimate>),
    Decide(Box<Decision>),
    Run(Box<Experiment>),
    Compare(Comparison),
    Score(Box<Experiment>),
}

/// A question to the interviewer.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Inquiry {
    pub name: String,
    pub ask: String,
    pub answer: String,
    /// Why it matters, or does not.
    pub why: String,
    /// Requirements that the answer fixes; a question that fixes none was none to ask now.
    #[serde(default)]
    pub fixes: Vec<String>,
}

/// A line of the back-of-the-envelope sheet.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Estimate {
    pub name: String,
    pub label: String,
    #[serde(default)]
    pub unit: Unit,
    /// Over the requirements.
    pub formula: String,
    /// How one gets there, shown afterwards.
    pub working: String,
}

/// A choice that the candidate makes.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Decision {
    pub name: String,
    /// Only of a design on this cluster.
    #[serde(default)]
    pub only_with: Option<String>,
    pub ask: String,
    pub options: Vec<Choice>,
    /// Options that a strong candidate defends; the first is the one to compare with.
    pub strong: Vec<String>,
    /// What they would say, about the runs that were made.
    #[serde(default)]
    pub because: Vec<Finding>,
    /// The run that it is said about; the final one without it.
    #[serde(default)]
    pub seen_in: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    pub name: String,
    pub label: String,
    /// What there is to say of it, once it is chosen.
    pub remark: String,
    #[serde(default)]
    pub changes: Changes,
    /// What is different besides, where earlier choices ask for it.
    #[serde(default)]
    pub also: Vec<Also>,
    /// The cluster that the design stands on from here.
    #[serde(default)]
    pub design: Option<String>,
    /// Requirements that are missed if this alone is chosen otherwise than a strong candidate would.
    #[serde(default)]
    pub breaks: Vec<String>,
}

/// Changes of some designs only.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Also {
    /// What these have, by path.
    #[serde(rename = "if")]
    pub has: Changes,
    pub changes: Changes,
}

/// A run of the design as it stands.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Experiment {
    pub name: String,
    /// Only of a design on this cluster.
    #[serde(default)]
    pub only_with: Option<String>,
    pub title: String,
    /// What is done, and why.
    pub text: String,
    /// Clusters that are run; the one of the design without any.
    #[serde(default)]
    pub clusters: Vec<String>,
    /// What is different in this run alone.
    #[serde(default)]
    pub changes: Changes,
    /// Several versions of the design on one clock, in place of it.
    #[serde(default)]
    pub variants: Vec<Variant>,
    #[serde(default)]
    pub predict: Vec<Prediction>,
    /// What is shown of each cluster.
    pub figures: Vec<Figure>,
    /// What is drawn over time, of [`SERIES`](faultline_report::outcome::SERIES).
    #[serde(default)]
    pub charts: Vec<String>,
    /// Those that hold are said.
    #[serde(default)]
    pub findings: Vec<Finding>,
}

/// A cluster like that of the design, but for some fields.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Variant {
    pub name: String,
    /// By paths within the cluster: `service.store`.
    #[serde(default)]
    pub changes: Changes,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Figure {
    pub label: String,
    pub figure: String,
    #[serde(default)]
    pub unit: Unit,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Finding {
    /// It always holds without it.
    #[serde(default, rename = "if")]
    pub condition: Option<String>,
    pub say: String,
}

/// Said before the run, and judged by it.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Prediction {
    pub name: String,
    pub ask: String,
    pub answer: Expected,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Expected {
    /// One of these; right is the one that holds.
    Options(Vec<Outcome>),
    /// The cluster of the run of which this figure is largest.
    Most(String),
    /// Or smallest.
    Least(String),
    /// A number, right within a factor of two.
    Number(Figure),
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outcome {
    pub say: String,
    #[serde(rename = "if")]
    pub condition: String,
}

/// Runs as the rows of a table.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Comparison {
    pub title: String,
    pub text: String,
    pub rows: Vec<Experiment>,
}

impl Question {
    /// Reads a data file. What its names and expressions refer to is [`check`](super::check)'s to say.
    pub fn parse(text: &str) -> Result<Question, ScenarioError> {
        FileChecker::new(text).version(QUESTION_VERSION)?;
        read_file(text, kinds)
    }

    pub fn step(&self, name: &str) -> Option<usize> {
        self.steps.iter().position(|step| step.name == name)
    }

    pub fn requirement(&self, name: &str) -> Option<&Requirement> {
        self.requirements.iter().find(|requirement| requirement.name == name)
    }

    /// What expressions know as `asked`.
    pub fn asked(&self) -> Value {
        let numbers = self.requirements.iter().map(|one| (one.name.clone(), Value::from(one.value)));
        numbers.chain([("one_in".to_string(), Value::from(self.part.one_in))]).collect()
    }

    /// The run that a requirement is held against.
    pub fn run_of<'a>(&'a self, requirement: &'a Requirement) -> Option<&'a str> {
        let last = self.parts().find_map(|part| match part {
            Part::Score(last) => Some(last.name.as_str()),
            _ => None,
        });
        requirement.measured_in.as_deref().or(last)
    }

    pub fn inquiries(&self) -> impl Iterator<Item = &Inquiry> {
        self.parts().filter_map(|part| if let Part::Ask(list) = part { Some(list) } else { None }).flatten()
    }

    pub fn estimates(&self) -> impl Iterator<Item = &Estimate> {
        self.parts()
            .filter_map(|part| if let Part::Estimate(list) = part { Some(list) } else { None })
            .flatten()
    }

    pub fn parts(&self) -> impl Iterator<Item = &Part> {
        self.steps.iter().flat_map(|step| &step.parts)
    }

    /// Every part with its place, in order.
    pub fn places(&self) -> impl Iterator<Item = (Place, &Part)> {
        self.steps.iter().enumerate().flat_map(|(step, parts)| {
            parts.parts.iter().enumerate().map(move |(part, it)| (Place { step, part }, it))
        })
    }
}

impl Part {
    /// The runs that belong to it.
    pub fn experiments(&self) -> &[Experiment] {
        match self {
            Part::Run(experiment) | Part::Score(experiment) => std::slice::from_ref(experiment),
            Part::Compare(comparison) => &comparison.rows,
            _ => &[],
        }
    }

    /// The cluster without which it has no sense.
    pub fn only_with(&self) -> Option<&str> {
        match self {
            Part::Decide(decision) => decision.only_with.as_deref(),
            Part::Run(experiment) => experiment.only_with.as_deref(),
            _ => None,
        }
    }
}

/// The kinds that may stand at a path, for messages.
fn kinds(path: &[PathStep]) -> Vec<String> {
    let last = path.iter().rev().find_map(|step| match step {
        PathStep::Field(name) => Some(name.as_str()),
        PathStep::Entry(_) => None,
    });
    let kinds: &[&str] = match last {
        Some("answer") => &["options", "most", "least", "number"],
        _ => &["say", "requirements", "ask", "estimate", "decide", "run", "compare", "score"],
    };
    kinds.iter().map(|kind| kind.to_string()).collect()
}
