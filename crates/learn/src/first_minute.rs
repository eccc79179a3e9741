//! The introductory tour: a run that a newcomer breaks, and a few sentences about the result. It is defined
//! in `static/first-minute.json`, which a teacher can edit.
//!
//! All designs get the same traffic and faults in one run. Each step shows the result for one design.

use faultline_report::sentence::say;
use faultline_scenario::ScenarioError;
use faultline_scenario::document::parse_tree;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::parse::read_file;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FirstMinute {
    pub version: u32,
    /// The name of the scenario to run.
    pub scenario: String,
    /// Display labels by node name, which override the labels in the scenario's diagram.
    #[serde(default)]
    pub nodes: BTreeMap<String, String>,
    /// A one-sentence description of the opening picture.
    pub say: String,
    /// A question for the newcomer to consider before injecting the faults.
    pub ask: String,
    /// The label of the button that injects the faults.
    pub press: String,
    pub faults: Vec<TimedFault>,
    /// The simulated time from the first fault until the result is shown, in ms.
    pub watch_ms: f64,
    pub steps: Vec<Step>,
}

/// A fault that the tour's first button injects.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TimedFault {
    /// The delay between the button press and the fault, in simulated ms.
    pub after_ms: f64,
    #[serde(rename = "do")]
    pub fault: FaultSpec,
    #[serde(default)]
    pub for_ms: Option<f64>,
}

/// One step of the tour, which explains the result for one design.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub design: String,
    /// The text shown while the faults play out.
    pub meanwhile: String,
    /// The result text. It may embed values from the report: `{clusters.1.lost_acknowledged_writes}`.
    pub say: String,
    pub why: Vec<Reason>,
    /// The label of the button that leads to the next step.
    pub press: String,
    pub note: String,
}

/// An explanation of one cause of a design's result, shown at the node concerned.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Reason {
    /// The name of the node that the explanation points at.
    pub at: String,
    pub say: String,
}

impl FirstMinute {
    pub fn parse(text: &str) -> Result<FirstMinute, ScenarioError> {
        read_file(text, |_| Vec::new()).map_err(|error| error.in_file("introduction"))
    }
}

/// Fills the placeholders of a sentence with values from a JSON report. The error message is for the
/// sentence's author.
pub fn told(sentence: &str, report: &str) -> Result<String, String> {
    let report: Value = parse_tree(report).map_err(|error| error.to_string())?;
    say(sentence, &report).map_err(|error| error.to_string())
}
