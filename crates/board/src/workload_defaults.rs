//! Gives a new part the settings that it needs to serve the scenario's workload.

use super::drawing::Drawing;
use super::kind::Kind;
use faultline_scenario::requests::statement::Statement;
use faultline_workload::steps::Act;
use serde_json::Value;

/// The partition size, in rows, for a newly added Dynamo-style store that must answer scans.
const ROWS_PER_PARTITION: u32 = 100;

impl Drawing {
    /// Configures a newly added part to support the operations in the scenario's workload.
    pub fn fit(&mut self, key: &str, scenario: &Value) {
        if self.kind(key) != Some(Kind::Ring) || self.counts_views() {
            return;
        }
        let workload = &scenario["workload"];
        let has = |share: &str| workload[share].as_f64().is_some_and(|share| share > 0.0);
        let steps: Vec<Statement> =
            super::requests::statements(scenario).flat_map(|(_, steps)| steps).collect();
        let is_conditional = |step: &Statement| matches!(step, Statement::Access(Act::WriteIfUnchanged, ..));
        if workload["counts"] == true {
            self.set(key, "versions", "pn_counter".into());
        } else if steps.iter().any(is_conditional) && !steps.contains(&Statement::Begin) {
            self.set(key, "versions", "compare_and_set".into());
        }
        if has("scans") {
            self.set(key, "rows_per_partition", ROWS_PER_PARTITION.into());
        }
    }
}
