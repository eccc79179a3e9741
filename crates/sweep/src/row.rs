//! Formats a sweep's results as CSV (RFC 4180), with one row per run.
//!
//! ```text
//! run, <varied settings> …, seed, trace_hash, events, simulated_ms, error, <cluster>.<figure> …
//! ```
//!
//! - `run` numbers the runs of the whole sweep from 1, regardless of the slice.
//! - Each varied setting has a column named by its path, as given.
//! - `error` says why a combination was not run. The hash and all later cells are then empty.
//! - Each cluster has a column for every metric of its report (`faultline run --json`), named by path and
//!   sorted alphabetically: `Gossip ring.latency_ms.read.p99`. A null metric is empty. A list, such as the
//!   failure causes, is one cell of JSON. The columns depend only on the plan, never on the results.
//!
//! A row is always one line: line breaks within cells become spaces.
//!
//! **To add a figure to sweeps.** Every field in `crates/report/src/run_report.rs` gets a column
//! automatically. Only an optional section has to be listed in `ClusterReport::with_every_figure`. Test:
//! `every_figure_of_every_report_has_a_column` in `tests/program/sweep.rs`.

use super::plan::Plan;
use faultline_report::csv::line;
use faultline_report::run_report::{ClusterReport, RunReport};
use faultline_session::Session;
use serde_json::Value;

/// Produces the header and the rows of one sweep's result table.
pub struct Table<'a> {
    plan: &'a Plan,
    /// The sorted names of the metric columns that each cluster gets.
    figures: Vec<String>,
}

impl<'a> Table<'a> {
    pub fn of(plan: &'a Plan) -> Table<'a> {
        let report = ClusterReport::with_every_figure(plan.probe_delays());
        let figures = figures(&report).into_iter().map(|(name, _)| name);
        // The cluster's name is the column prefix, not a column.
        let figures = figures.filter(|figure| figure != "name").collect();
        Table { plan, figures }
    }

    /// Returns the CSV header line.
    pub fn header(&self) -> String {
        line(&self.columns())
    }

    fn columns(&self) -> Vec<String> {
        let mut cells = vec!["run".to_string()];
        cells.extend(self.plan.varied().iter().map(|varied| varied.name.clone()));
        cells.extend(["seed", "trace_hash", "events", "simulated_ms", "error"].map(String::from));
        for cluster in self.plan.cluster_names() {
            cells.extend(self.figures.iter().map(|figure| format!("{cluster}.{figure}")));
        }
        cells
    }

    /// Simulates the run with the given zero-based index, and returns its CSV line.
    pub fn row(&self, run: u64) -> String {
        line(&self.values(run).iter().map(cell).collect::<Vec<_>>())
    }

    /// Simulates a run, and returns its row as a JSON object keyed by column name. Empty cells are null.
    pub fn object(&self, run: u64) -> Value {
        self.columns().into_iter().zip(self.values(run)).collect()
    }

    fn values(&self, run: u64) -> Vec<Value> {
        let mut cells = vec![Value::from(run + 1)];
        cells.extend(self.plan.values(run).into_iter().cloned());
        cells.push(self.plan.seed(run).into());
        let clusters = self.plan.cluster_names().count();
        let opened = self
            .plan
            .scenario_of(run)
            .and_then(|scenario| Session::open(scenario, Some(self.plan.seed(run)), Vec::new(), None));
        match opened {
            Err(error) => {
                cells.extend([Value::Null, Value::Null, Value::Null, error.to_string().into()]);
                cells.resize(cells.len() + clusters * self.figures.len(), Value::Null);
            }
            Ok(mut session) => {
                session.without_checkpoints();
                session.run_until(session.end());
                let report = RunReport::of(&session, None, None);
                cells.push(report.trace_hash.clone().into());
                cells.push(report.events.into());
                // A whole time is written without a decimal point.
                let ms = report.simulated_ms;
                cells.push(if ms.fract() == 0.0 { (ms as u64).into() } else { ms.into() });
                cells.push(Value::Null);
                for cluster in &report.clusters {
                    cells.extend(self.cells_of(cluster));
                }
            }
        }
        cells
    }

    fn cells_of(&self, cluster: &ClusterReport) -> Vec<Value> {
        let mut cells = vec![Value::Null; self.figures.len()];
        for (name, value) in figures(cluster).into_iter().filter(|(name, _)| name != "name") {
            match self.figures.binary_search(&name) {
                Ok(place) => cells[place] = value,
                // A null stands for a whole group of figures.
                Err(_) if value.is_null() => {}
                Err(_) => panic!("the figure {name} of a report has no column"),
            }
        }
        cells
    }
}

/// Flattens a cluster's report into (path, value) pairs, sorted by path.
fn figures(report: &ClusterReport) -> Vec<(String, Value)> {
    let mut tree = serde_json::to_value(report).expect("a report is JSON");
    // Parts have user-chosen names, so they cannot be fixed columns.
    if let Some(fields) = tree.as_object_mut() {
        fields.remove("parts");
        // One cell names the figures that are only lower bounds.
        fields.insert("unjudged".into(), Vec::from_iter(report.unjudged.keys().cloned()).join(" ").into());
    }
    let mut figures = Vec::new();
    flatten(String::new(), tree, &mut figures);
    figures.sort_by(|one, other| one.0.cmp(&other.0));
    figures
}

fn flatten(path: String, value: Value, figures: &mut Vec<(String, Value)>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                let path = if path.is_empty() { name } else { format!("{path}.{name}") };
                flatten(path, value, figures);
            }
        }
        value => figures.push((path, value)),
    }
}

fn cell(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}
