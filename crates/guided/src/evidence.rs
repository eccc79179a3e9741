//! A run's [`outcome`](faultline_report::outcome), in the form that expressions and the page read.

use faultline_scenario::document::parse_tree;
use faultline_scenario::names::{MYSQL, RING_NODE};
use serde_json::{Map, Value};

/// The name by which expressions refer to the database nodes, whatever kind of database the design uses.
const DATABASE: &str = "database";

/// The results of one run. Expressions see its report, plus `asked` (the requirements) and `it` (the cluster
/// in question). Each cluster's `busy` has the utilisation of each role's busiest machine, from 0 to 1:
/// `it.busy.mysql`, or `it.busy.database` for either kind of database.
#[derive(Clone, Debug, PartialEq)]
pub struct Evidence {
    /// The evaluation context for expressions, for each cluster.
    facts: Vec<Value>,
    pub clusters: Vec<String>,
    pub story: Vec<NarrationLine>,
    pub step_ms: f64,
    /// The time series of each cluster, keyed by series name.
    series: Vec<Value>,
}

/// One line of a run's narration, about something that went wrong.
#[derive(Clone, Debug, PartialEq)]
pub struct NarrationLine {
    pub at_ms: f64,
    /// The index of the affected cluster, or `None` if the line concerns all clusters.
    pub cluster: Option<usize>,
    /// The narrated sentence. `**` marks emphasis.
    pub text: String,
}

impl Evidence {
    /// Parses the JSON of a run's outcome. The error message is for users.
    pub fn read(json: &str, asked: &Value) -> Result<Evidence, String> {
        let tree =
            parse_tree(json).map_err(|error| format!("what came of the run cannot be read: {error}"))?;
        Evidence::of(&tree["report"], &tree, asked)
    }

    /// Takes a run's report, and the `tree` of its outcome.
    pub fn of(report: &Value, tree: &Value, asked: &Value) -> Result<Evidence, String> {
        let mut report = report.as_object().cloned().ok_or("the run has no report")?;
        report.remove("outcome");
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
        let told = |told: &Value| NarrationLine {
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

    /// Returns the evaluation context in which `it` is the given cluster. Cluster 0 is the candidate's
    /// design.
    pub fn facts(&self, cluster: usize) -> &Value {
        self.facts.get(cluster).unwrap_or(&Value::Null)
    }

    /// Returns a cluster's time series by name, with `None` for intervals without data.
    pub fn series(&self, cluster: usize, name: &str) -> Vec<Option<f64>> {
        let series = self.series.get(cluster).map_or(&Value::Null, |series| &series[name]);
        list(series).iter().map(Value::as_f64).collect()
    }
}

/// Returns the utilisation of each role's busiest machine. `database` is an alias for the role that stores
/// the rows.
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
