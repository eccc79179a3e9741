//! The hints and deep dives of a question, which format version 3 has.

use super::{Question, Requirement, Twist};
use crate::brief::Brief;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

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
