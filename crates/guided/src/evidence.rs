//! What came of a run ([`outcome`](faultline_report::outcome)), as expressions and the page read it.

use faultline_scenario::document::parse_tree;
use faultline_scenario::names::{MYSQL, RING_NODE};
use serde_json::{Map, Value};

/// The role of whatever keeps the rows.
const DATABASE: &str = "database";

/// One run. Its facts are its report with two things more: `asked`, the requirements, and `it`, the cluster that is
/// spoken of. Of each cluster `busy` says how busy the busiest machine of a role was, from 0 to 1: `it.busy.mysql`, or
/// `it.busy.database` for either kind.
#[derive(Clone, Debug, PartialEq)]
pub struct Evidence {
    /// By cluster.
    facts: Vec<Value>,
    pub clusters: Vec<String>,
    pub story: Vec<Told>,
    pub step_ms: f64,
    /// By cluster, then by name.
    series: Vec<Value>,
}

/// Something that went wrong.
#[derive(Clone, Debug, PartialEq)]
pub struct Told {
    pub at_ms: f64,
    /// Its number; none if it is about all.
    pub cluster: Option<usize>,
    /// `**` marks what stands out.
    pub text: String,
}

impl Evidence {
    /// From the JSON of an outcome. The error is for users.
    pub fn read(json: &str, asked: &Value) -> Result<Evidence, String> {
        let tree =
            parse_tree(json).map_err(|error| format!("what came of the run cannot be read: {error}"))?;
        let Value::Object(report) = &tree["report"] else { return Err("the run has no report".to_string()) };
        let mut report: Map<String, Value> = report.clone();
        let mut of_clusters = list(&report["clusters"]).to_vec();
        for cluster in &mut of_clusters {
            cluster["busy"] = busy(cluster);
        }
        let name = |cluster: &Value| cluster["name"].as_str().unwrap_or_default().to_string();
        let clusters: Vec<String> = of_clusters.iter().map(name).collect();
        report.insert("clusters".to_string(), of_clusters.clone().into());
        report.insert("asked".to_string(), asked.clone());
        let facts = of_clusters.into_iter().map(|cluster| {
            let mut facts = report.clone();
            facts.insert("it".to_string(), cluster);
            Value::Object(facts)
        });
        let told = |told: &Value| Told {
            at_ms: told["at_ms"].as_f64().unwrap_or(0.0),
            cluster: clusters.iter().position(|name| Some(name.as_str()) == told["cluster"].as_str()),
            text: told["text"].as_str().unwrap_or_default().to_string(),
        };
        Ok(Evidence {
            facts: facts.collect(),
            story: list(&tree["story"]).iter().map(told).collect(),
            step_ms: tree["step_ms"].as_f64().unwrap_or(0.0),
            series: list(&tree["series"]).to_vec(),
            clusters,
        })
    }

    /// With a cluster as `it`; the first is that of the design.
    pub fn facts(&self, cluster: usize) -> &Value {
        self.facts.get(cluster).unwrap_or(&Value::Null)
    }

    /// A figure over time; none where there was nothing.
    pub fn series(&self, cluster: usize, name: &str) -> Vec<Option<f64>> {
        let series = self.series.get(cluster).map_or(&Value::Null, |series| &series[name]);
        list(series).iter().map(Value::as_f64).collect()
    }
}

/// By role; `database` is whichever of them keeps the rows.
fn busy(cluster: &Value) -> Value {
    let mut busy = Map::new();
    for role in list(&cluster["forecast"]["roles"]) {
        let name = role["role"].as_str().unwrap_or_default();
        let share = role["hottest"]["share"].clone();
        let is_database = name == RING_NODE || (name == MYSQL && !busy.contains_key(DATABASE));
        if is_database {
            busy.insert(DATABASE.to_string(), share.clone());
        }
        busy.insert(name.replace('-', "_"), share);
    }
    busy.into()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
