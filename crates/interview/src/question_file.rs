//! All of a question's file: the [`Question`], and the hints, deep dives and data model of format version 3.

use super::brief::{Brief, has_part};
use super::data_model::ModelTask;
use super::question::{Question, Requirement, Twist};
use faultline_scenario::ScenarioError;
use faultline_scenario::document::read;
use faultline_scenario::parse::{read_file, reworded};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;

/// The name of a question's file in errors.
pub(crate) const FILE_KIND: &str = "interview question";
/// The fields of a file that are no part of [`Question`].
pub(crate) const ADDED_FIELDS: [&str; 3] = ["hints", "deep_dives", "data_model"];

#[derive(Clone, Debug, PartialEq)]
pub struct QuestionFile {
    pub question: Question,
    pub hints: Vec<Hint>,
    pub deep_dives: Vec<DeepDive>,
    pub data_model: Option<ModelTask>,
}

/// A sentence on how to draw something, which would give a part of the answer away.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Hint {
    /// Kinds of part. A mock interview shows the hint once the drawing has one of them.
    pub with: Vec<String>,
    pub says: String,
}

/// A short exchange on something that the question is known for.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeepDive {
    pub name: String,
    pub title: String,
    /// What the interviewer asks. The candidate answers before they see anything else.
    pub ask: String,
    #[serde(default)]
    pub case: Option<Case>,
    /// The question with which the dive ends if no case is run.
    #[serde(default)]
    pub decision: Option<DiveDecision>,
    /// What a mid-level answer contains, and what a senior and a staff answer add.
    pub mid: Vec<String>,
    pub senior: Vec<String>,
    pub staff: Vec<String>,
}

/// A situation with several options, of which some are sound.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DiveDecision {
    pub ask: String,
    pub options: Vec<DiveOption>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DiveOption {
    pub name: String,
    pub label: String,
    /// What happens with this option.
    pub why: String,
    #[serde(default)]
    pub sound: bool,
}

/// What the simulator does to the candidate's drawing in a deep dive.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Case {
    /// The case in the interviewer's words, as a template.
    pub says: String,
    /// A kind of part. If set, only designs that have such a part are run.
    #[serde(default)]
    pub only_with: Option<String>,
    /// New values for the question's premises, and a merge patch on its `world`.
    #[serde(default)]
    pub set: BTreeMap<String, f64>,
    #[serde(default)]
    pub world: Option<Value>,
    /// The faults of the run, as in a scenario. One that finds no node in a design is left out.
    #[serde(default)]
    pub faults: Vec<Value>,
    /// What is judged, in place of the question's requirements.
    pub requirements: Vec<Requirement>,
    /// The next question if the design copes, and if the candidate accepts that it does not.
    pub held: String,
    pub broke: String,
    /// A merge patch with which the model answer copes, if it does not as it is.
    #[serde(default)]
    pub solution: Option<Value>,
    /// A merge patch with which the model answer does not cope, if it does as it is.
    #[serde(default)]
    pub fails: Option<Value>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Additions {
    pub hints: Vec<Hint>,
    pub deep_dives: Vec<DeepDive>,
    pub data_model: Option<ModelTask>,
}

impl Additions {
    pub fn read(text: &str) -> Result<Additions, ScenarioError> {
        read_fields(text, |field| ADDED_FIELDS.contains(&field))
    }
}

/// Deserializes some of a file's top-level fields. Errors have their lines in the whole file.
pub(crate) fn read_fields<T: DeserializeOwned>(
    text: &str,
    is_wanted: fn(&str) -> bool,
) -> Result<T, ScenarioError> {
    let mut tree: Value = read_file(text, |_| Vec::new()).map_err(|error| error.in_file(FILE_KIND))?;
    if let Value::Object(fields) = &mut tree {
        fields.retain(|field, _| is_wanted(field));
    }
    read(&tree).map_err(|error| reworded(&error, Some(text), &tree).in_file(FILE_KIND))
}

impl QuestionFile {
    /// Parses a question's file, and performs all checks that need no run. Returns the first error.
    pub fn parse(text: &str) -> Result<QuestionFile, ScenarioError> {
        let (question, Additions { hints, deep_dives, data_model }) =
            (Question::parse(text)?, Additions::read(text)?);
        Ok(QuestionFile { question, hints, deep_dives, data_model })
    }

    /// Returns the hints that may stand beside a drawing.
    pub fn hints_for(&self, drawing: &Value, is_mock: bool) -> Vec<&str> {
        let is_due = |hint: &&Hint| !is_mock || hint.with.iter().any(|kind| has_part(drawing, kind));
        self.hints.iter().filter(is_due).map(|hint| hint.says.as_str()).collect()
    }
}

impl From<Question> for QuestionFile {
    fn from(question: Question) -> QuestionFile {
        QuestionFile { question, hints: Vec::new(), deep_dives: Vec::new(), data_model: None }
    }
}

impl std::ops::Deref for QuestionFile {
    type Target = Question;

    fn deref(&self) -> &Question {
        &self.question
    }
}

impl Case {
    /// Returns the traffic, the faults and the requirements of the case.
    pub fn brief<'a>(&self, question: &'a Question) -> Brief<'a> {
        let twist = Twist {
            name: String::new(),
            says: String::new(),
            set: self.set.clone(),
            add: self.requirements.clone(),
            drop: Vec::new(),
            world: self.world.clone(),
            cells: None,
            strong: String::new(),
            solution: Value::Null,
        };
        let mut brief = Brief::new(question, Some(&twist)).with_faults(self.faults.clone());
        // The question's own limits are not judged, but texts and expressions can name them.
        for one in &mut brief.requirements {
            if self.requirements.iter().all(|own| own.name != one.name) {
                *one = Requirement { name: one.name.clone(), value: one.value, ..Requirement::default() };
            }
        }
        brief
    }
}
