//! An interview question as a data file: `static/interviews/<name>.json`. `docs/authoring/interviews.md` says how to write one.

mod deep_dives;

pub use deep_dives::{Case, DeepDive, DiveDecision, DiveOption, Hint};

use super::brief::has_part;
use super::check::mistakes;
use super::data_model::ModelTask;
use faultline_quantity::Unit;
use faultline_report::bound::Bound;
use faultline_scenario::ScenarioError;
use faultline_scenario::file_checker::FileChecker;
use faultline_scenario::parse::read_file;
use faultline_search::Attack;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The latest version of the interview question format. Version 2 is read too, and is graded as it always was.
/// The crate `faultline-guided` reads version 1.
pub const QUESTION_VERSION: u32 = 3;

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Question {
    pub version: u32,
    /// The question's identifier and file name: lower-case words joined by hyphens.
    pub name: String,
    /// The question's edition, incremented for a change that would break an interview in progress.
    #[serde(default = "first_edition")]
    pub edition: u32,
    pub title: String,
    /// A one-sentence summary for the list of questions, without spoilers.
    pub about: String,
    pub level: Level,
    /// The interviewer's first line.
    pub opening: String,
    /// An explanation of what the simulator's rows and requests stand for in this question, and of what is
    /// left out.
    pub model: String,
    /// The number of equal cells into which a system too large to simulate is divided. The candidate draws
    /// one cell, and pays for all.
    #[serde(default = "one")]
    pub cells: f64,
    pub requirements: Vec<Requirement>,
    /// Synonym groups for topic patterns, in addition to the built-in groups.
    #[serde(default)]
    pub synonyms: BTreeMap<String, String>,
    pub topics: Vec<Topic>,
    pub estimates: Vec<Estimate>,
    /// The scenario fields that the candidate cannot change. A string that begins with `=` is evaluated as a
    /// formula.
    pub world: Value,
    /// The kind of part that every request must pass through, if any.
    #[serde(default)]
    pub passes: Option<String>,
    #[serde(default)]
    pub keeps: Vec<Kept>,
    #[serde(default)]
    pub choices: Vec<Choice>,
    pub decisions: Vec<Decision>,
    pub twists: Vec<Twist>,
    pub candidates: Candidates,
    #[serde(default)]
    pub hints: Vec<Hint>,
    #[serde(default)]
    pub deep_dives: Vec<DeepDive>,
    #[serde(default)]
    pub data_model: Option<ModelTask>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    Easy,
    Medium,
    Hard,
}

/// A requirement of an interview question: a given fact (only a `value`), a limit on a metric (`at_most`,
/// `at_least`), a boolean expression (`holds`), or a guarantee under faults (`survives`).
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Requirement {
    /// The requirement's name. Expressions read its value as `asked.NAME`.
    pub name: String,
    pub label: String,
    pub value: Option<f64>,
    pub unit: Unit,
    /// The value that the design editor assumes until the candidate asks about this requirement.
    pub assumed: Option<f64>,
    pub at_most: Option<String>,
    pub at_least: Option<String>,
    pub holds: Option<String>,
    pub survives: Option<Attack>,
    /// The request rate of the fault search, for cases where the default rate gives too few reads or writes
    /// to measure a share.
    pub search_rate_per_s: Option<f64>,
    pub defensible: Option<Defensible>,
    /// The feedback shown if the run lacks the metric, if `holds` is false, or if the guarantee does not
    /// apply to the design.
    pub otherwise: Option<String>,
    /// The URL of a lesson or challenge to recommend to a candidate who misses this requirement.
    pub practise: Option<String>,
    /// The ID of the walkthrough step that shows how to meet this requirement.
    pub step: Option<String>,
}

/// A weaker form of a requirement. A design that meets only the weaker form is graded as defensible.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Defensible {
    /// The assumption that justifies the weaker requirement, worded to complete "It holds if …".
    #[serde(rename = "if")]
    pub condition: String,
    #[serde(default)]
    pub value: Option<f64>,
    #[serde(default)]
    pub survives: Option<Attack>,
}

/// A subject that the candidate can ask the interviewer about, with the answer.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Topic {
    /// The name of this subject that a candidate can ask about. Reusing a built-in topic's name inherits its
    /// word patterns.
    pub name: String,
    /// The question's wording in the help list.
    pub ask: String,
    /// Word patterns that match typed questions. See [`topic_matcher`](super::topic_matcher) for the syntax.
    pub patterns: Vec<String>,
    /// Alternative wordings of the question, which `interview check` tests against the patterns.
    pub examples: Vec<String>,
    /// The interviewer's answer, a template that may embed expressions over `asked`.
    pub answer: String,
    /// Names of the requirements that the answer reveals.
    pub tells: Vec<String>,
    /// An explanation of why the answer matters for the design.
    pub why: String,
    /// Whether the question is irrelevant, in which case asking it costs a minute.
    pub useless: bool,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Estimate {
    pub name: String,
    pub label: String,
    #[serde(default)]
    pub unit: Unit,
    /// The formula for the correct estimate. It may use only `asked`, so it depends on no constant of the
    /// simulator.
    pub formula: String,
    /// The tolerance, as the factor within which an estimate leads to the same design decision.
    #[serde(default = "three")]
    pub within: f64,
    /// The worked calculation and its consequence for the design, as a template with embedded expressions.
    pub working: String,
}

/// Long-term stored data that the run does not simulate, but that is billed.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Kept {
    /// The name of one of the workload's kinds of data. For a counting service, `events` or `counts`.
    #[serde(default)]
    pub data: String,
    /// The size of one copy of the data across all cells, as an expression over `asked`.
    pub megabytes: String,
}

/// An API or data-model decision that affects the run, such as the shard key.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    pub name: String,
    pub ask: String,
    pub options: Vec<ChoiceOption>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ChoiceOption {
    pub name: String,
    pub label: String,
    /// The option's consequences, quoted in the verdict.
    pub why: String,
    /// Whether this option is acceptable: a strong candidate could choose it.
    #[serde(default)]
    pub sound: bool,
    /// A JSON merge patch that this option applies to the question's `world`.
    #[serde(default)]
    pub world: Option<Value>,
    /// Names of the requirements that do not apply if this option is chosen.
    #[serde(default)]
    pub drop: Vec<String>,
}

/// A design decision that the candidate is asked to justify.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Decision {
    pub name: String,
    pub ask: String,
    /// A kind of part. If set, the decision is asked only of designs that have such a part.
    #[serde(default)]
    pub only_with: Option<String>,
    /// Whether the decision concerns the API or the data model, and is therefore asked before drawing.
    #[serde(default)]
    pub before_drawing: bool,
    /// The model answer: what a strong candidate would say.
    pub strong: String,
    /// The key points of the model answer. The candidate ticks those that their own answer covered.
    pub points: Vec<String>,
    /// Names of the requirements whose results grade this decision.
    pub rests_on: Vec<String>,
}

/// A change of requirements that the interviewer introduces late in the interview.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Twist {
    pub name: String,
    pub says: String,
    /// New values for existing requirements, keyed by name.
    #[serde(default)]
    pub set: BTreeMap<String, f64>,
    /// Added requirements. Each replaces any existing requirement of the same name.
    #[serde(default)]
    pub add: Vec<Requirement>,
    /// Names of the requirements that no longer apply.
    #[serde(default)]
    pub drop: Vec<String>,
    /// A JSON merge patch that this change of requirements applies to the question's fixed scenario fields
    /// (`world`).
    #[serde(default)]
    pub world: Option<Value>,
    /// The new number of equal cells into which the system is divided, if the changed requirements change the
    /// load.
    #[serde(default)]
    pub cells: Option<f64>,
    /// What a strong candidate would say in response to the changed requirements.
    pub strong: String,
    /// A strong candidate's revised design, as a merge patch on their first design.
    pub solution: Value,
}

/// The sample designs that `interview check` grades. Besides `parts` and `wires`, each can have `choices` and
/// the workload's `requests`.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Candidates {
    pub strong: Value,
    /// The mediocre design. Like `careless` and `also_right`, it is a merge patch on the strong design.
    pub middling: Value,
    pub careless: Value,
    #[serde(default)]
    pub also_right: Vec<Value>,
}

pub(super) fn first_edition() -> u32 {
    1
}

fn one() -> f64 {
    1.0
}

fn three() -> f64 {
    3.0
}

/// Returns the path of an earlier edition of a question, relative to the folder of questions.
pub fn former_file(name: &str, edition: u32) -> String {
    format!("former/{name}-{edition}.json")
}

/// Returns whether a question file has format version 1.
pub fn is_guided(text: &str) -> bool {
    let tree = FileChecker::new(text).tree;
    tree["version"].as_f64().map_or(!tree["steps"].is_null(), |version| version == 1.0)
}

impl Question {
    /// Parses a question file, and performs all checks that need no run. Returns the first error.
    pub fn parse(text: &str) -> Result<Question, ScenarioError> {
        let question = Question::read(text)?;
        mistakes(&question, text).into_iter().next().map_or(Ok(question), Err)
    }

    /// Parses a question file without validating its names and expressions.
    pub fn read(text: &str) -> Result<Question, ScenarioError> {
        let file = FileChecker::new(text);
        let version = file.tree["version"].as_f64();
        if let Some(version) = version.filter(|version| ![2.0, QUESTION_VERSION.into()].contains(version)) {
            let problem = format!("is {version}; this program reads versions 1 to {QUESTION_VERSION}");
            return file.wrong("version", problem);
        }
        let is_too_new = |field: &&str| version == Some(2.0) && file.tree.get(field).is_some();
        match ["hints", "deep_dives", "data_model"].into_iter().find(is_too_new) {
            Some(field) => file.wrong(field, format!("needs `\"version\": {QUESTION_VERSION}`")),
            None => read_file(text, |_| Vec::new()).map_err(|error| error.in_file("interview question")),
        }
    }

    /// Whether the architecture is graded apart from its durations, and the interview has time for deep dives.
    /// That is so from format version 3 on.
    pub fn is_architecture_first(&self) -> bool {
        self.version >= 3
    }

    /// Returns whether the interview includes the API and data-model phase.
    pub fn has_model(&self) -> bool {
        !self.choices.is_empty() || self.decisions.iter().any(|decision| decision.before_drawing)
    }

    /// Returns the option that a design selects for each API or data-model choice. An unset choice defaults
    /// to the strong candidate's option.
    pub fn chosen<'a>(&'a self, drawing: &Value) -> Result<Vec<&'a ChoiceOption>, ScenarioError> {
        let unknown =
            |field: String, what, name: &str, known| ScenarioError::unknown(field, what, name, known);
        let named = &drawing["choices"];
        if !named.is_null() && !named.is_object() {
            return Err(ScenarioError::wrong("choices", r#"must be an object, such as {"key": "order"}"#));
        }
        let is_known = |name: &&String| self.choices.iter().any(|choice| choice.name == **name);
        if let Some(name) = named.as_object().and_then(|named| named.keys().find(|name| !is_known(name))) {
            let known = self.choices.iter().map(|choice| choice.name.clone()).collect();
            return Err(unknown("choices".to_string(), "choice", name, known));
        }
        let option = |choice: &'a Choice| {
            let name = named.get(&choice.name).unwrap_or(&self.candidates.strong["choices"][&choice.name]);
            choice.options.iter().find(|option| *name == option.name).ok_or_else(|| {
                let known = choice.options.iter().map(|option| option.name.clone()).collect();
                let name = name.as_str().map_or_else(|| name.to_string(), String::from);
                unknown(format!("choices.{}", choice.name), "option", &name, known)
            })
        };
        self.choices.iter().map(option).collect()
    }

    /// Returns the hints that may stand beside a drawing.
    pub fn hints_for(&self, drawing: &Value, is_mock: bool) -> Vec<&str> {
        let is_due = |hint: &&Hint| !is_mock || hint.with.iter().any(|kind| has_part(drawing, kind));
        self.hints.iter().filter(is_due).map(|hint| hint.says.as_str()).collect()
    }

    /// Returns the topics whose answers reveal a requirement.
    pub fn useful_topics(&self) -> impl Iterator<Item = &Topic> {
        self.topics.iter().filter(|topic| !topic.tells.is_empty())
    }
}

impl Requirement {
    /// Returns the requirement's expression, which is evaluated on the full-load run.
    pub fn figure(&self) -> Option<&str> {
        self.at_most.as_deref().or(self.at_least.as_deref()).or(self.holds.as_deref())
    }

    /// Returns the requirement's bound, if it has `at_most` or `at_least`.
    pub fn bound(&self) -> Option<Bound> {
        self.bound_at(self.value?)
    }

    /// Returns the requirement's bound with a different limit, such as that of its weaker form.
    pub(super) fn bound_at(&self, limit: f64) -> Option<Bound> {
        self.at_most
            .as_ref()
            .map(|_| Bound::AtMost(limit))
            .or(self.at_least.as_ref().map(|_| Bound::AtLeast(limit)))
    }

    /// Returns whether designs are graded against this requirement, which is false if it only states a fact.
    pub fn is_judged(&self) -> bool {
        self.figure().is_some() || self.survives.is_some()
    }
}

/// Returns the names of the requirements that an expression or template refers to.
pub fn named_in(text: &str) -> impl Iterator<Item = &str> {
    let name_ends = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
    text.split("asked.")
        .skip(1)
        .filter_map(move |rest| rest.split(name_ends).next())
        .filter(|name| !["", "cells"].contains(name))
}
