//! A candidate's answers so far. With the question's file they determine the whole interview, and they fit
//! into a link.
//!
//! If the question has changed since, the answers that still apply are kept: [`Walk`](super::walk::Walk)
//! drops the rest.

use faultline_scenario::document;
use faultline_session::link::LinkError;
use faultline_session::packed::{pack, unpack};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answers {
    /// The name of the question being answered.
    pub question: String,
    /// The names of the clarifying questions that the candidate asked, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub asked: Vec<String>,
    /// The option chosen for each design decision, by decision name. Also holds predictions (an outcome's
    /// index or a cluster's name), keyed by `experiment/prediction`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub chosen: BTreeMap<String, String>,
    /// The candidate's numeric answers, keyed by estimate name or by `experiment/prediction`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub estimated: BTreeMap<String, f64>,
    /// The names of the experiments that were run, whose predictions are now final.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ran: Vec<String>,
    /// Whether the interview is in timed mode.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub timed: bool,
    /// The seconds spent in timed mode, keyed by step name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub seconds: BTreeMap<String, u32>,
}

impl Answers {
    /// Packs the answers into text for a URL.
    pub fn encode(&self) -> Result<String, LinkError> {
        pack(&serde_json::to_string(self).expect("answers have text keys and finite numbers"))
    }

    /// Unpacks answers from a URL. They are not yet validated against the question.
    pub fn decode(link: &str) -> Result<Answers, LinkError> {
        let tree = document::parse_tree(&unpack(link)?.json)
            .map_err(|error| LinkError::NotAWalk(error.to_string()))?;
        document::read(&tree).map_err(|error| LinkError::NotAWalk(error.to_string()))
    }
}
