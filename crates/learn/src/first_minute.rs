//! The first minute: a run that a newcomer breaks, and a few sentences about what came of it. All of it is data
//! (`static/first-minute.json`), which a teacher can change.
//!
//! All designs meet the same traffic and the same faults, in one run. Each step shows what came of one of them.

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
    /// By name.
    pub scenario: String,
    /// What nodes are called here, by name, if not as on the board of the scenario.
    #[serde(default)]
    pub nodes: BTreeMap<String, String>,
    /// What the picture is, in a sentence.
    pub say: String,
    /// What somebody may ask themselves before they press.
    pub ask: String,
    /// What the button says that breaks it.
    pub press: String,
    pub faults: Vec<Blow>,
    /// From the first fault until it is told what came of it, in simulated time.
    pub watch_ms: f64,
    pub steps: Vec<Step>,
}

/// One of the things that the first press does.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Blow {
    /// After the press, in simulated time.
    pub after_ms: f64,
    #[serde(rename = "do")]
    pub fault: FaultSpec,
    #[serde(default)]
    pub for_ms: Option<f64>,
}

/// What came of one design.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub design: String,
    /// While it happens.
    pub meanwhile: String,
    /// With figures of the run, as in interviews: `{clusters.1.lost_acknowledged_writes}`.
    pub say: String,
    pub why: Vec<Reason>,
    /// What leads to the next step.
    pub press: String,
    pub note: String,
}

/// Why it came so, and where that can be seen.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Reason {
    /// The name of a node.
    pub at: String,
    pub say: String,
}

impl FirstMinute {
    pub fn parse(text: &str) -> Result<FirstMinute, ScenarioError> {
        read_file(text, |_| Vec::new())
    }
}

/// A sentence with the figures of a report, which is JSON. The error is for whoever wrote the sentence.
pub fn told(sentence: &str, report: &str) -> Result<String, String> {
    let report: Value = parse_tree(report).map_err(|error| error.to_string())?;
    say(sentence, &report).map_err(|error| error.to_string())
}
