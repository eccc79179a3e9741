//! What a candidate has answered so far. With the question's file it is the whole walk, and it fits into a link.
//!
//! Answers to a question that has changed since stay as far as they still mean something: [`Walk`](super::walk::Walk)
//! drops what the file does not know.

use faultline_scenario::document;
use faultline_session::link::LinkError;
use faultline_session::packed::{pack, unpack};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answers {
    /// The question's name.
    pub question: String,
    /// Inquiries that were made, by name, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub asked: Vec<String>,
    /// By decision: the option. By `experiment/prediction`: the number of the outcome, or the name of the cluster.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub chosen: BTreeMap<String, String>,
    /// By estimate, or by `experiment/prediction`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub estimated: BTreeMap<String, f64>,
    /// Experiments that were run, by name: what was predicted of them stands.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ran: Vec<String>,
    /// Whether the clock runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub timed: bool,
    /// By step: seconds spent in it while the clock ran.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub seconds: BTreeMap<String, u32>,
}

impl Answers {
    /// As text for an address.
    pub fn encode(&self) -> Result<String, LinkError> {
        pack(&serde_json::to_string(self).expect("answers have text keys and finite numbers"))
    }

    /// From such a text. Nothing in it is known to be of the question yet.
    pub fn decode(link: &str) -> Result<Answers, LinkError> {
        let tree = document::parse_tree(&unpack(link)?.json)
            .map_err(|error| LinkError::NotAWalk(error.to_string()))?;
        document::read(&tree).map_err(|error| LinkError::NotAWalk(error.to_string()))
    }
}
