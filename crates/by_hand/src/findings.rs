//! Describes what the transaction checkers found in a script, using the names of its clients.

use crate::values::{Subject, list};
use faultline_check::dependencies::{Anomaly, Dependency, Edge};
use faultline_measure::written::whole;
use faultline_texts::text;
use faultline_words::transaction_words::{anomaly_name, is_phantom};
use faultline_workload::operation::OperationId;

/// Maximum number of anomalies that are described for one script.
const ANOMALIES_MAX: usize = 2;

impl Subject<'_> {
    /// Describes a script's isolation anomalies, and any change in a sum of rows that should stay constant.
    /// Names are enclosed in `**`. Empty if generated traffic also runs, because its anomalies are not the
    /// script's.
    pub fn findings(&self) -> Vec<String> {
        if self.run.runner().is_none_or(|runner| runner.script().traffic) {
            return Vec::new();
        }
        let audit = self.run.audit();
        let anomalies = audit.findings.anomalies.iter().filter(|anomaly| !anomaly.cycle.is_empty());
        let (amount, is_missing) = (whole(audit.total_change.unsigned_abs()), audit.total_change < 0);
        let total = (audit.total_change != 0).then(|| text!("ending.total", amount, is_missing));
        anomalies.take(ANOMALIES_MAX).map(|anomaly| self.anomaly(anomaly)).chain(total).collect()
    }

    fn anomaly(&self, anomaly: &Anomaly) -> String {
        let name = |id: u64| format!("**{}**", self.owner(OperationId(id)));
        let edge = |edge: &Edge| {
            let (from, to, key) = (name(edge.from), name(edge.to), self.key(edge.key));
            match edge.dependency {
                Dependency::ReadWrite if is_phantom(self.run, anomaly) => {
                    text!("hand.found.range", from, to, key)
                }
                Dependency::ReadWrite => text!("hand.found.read-write", from, to, key),
                Dependency::WriteRead => text!("hand.found.write-read", from, to, key),
                _ => text!("hand.found.write-write", from, to, key),
            }
        };
        let (pattern, edges) = (anomaly_name(self.run, anomaly), list(anomaly.cycle.iter().map(edge)));
        match anomaly.cycle.as_slice() {
            [_] => text!("hand.found.uncommitted", pattern, edges),
            cycle => {
                let drawn = cycle
                    .iter()
                    .fold(name(cycle[0].from), |drawn, edge| format!("{drawn} → {}", name(edge.to)));
                text!("hand.found.cycle", pattern, edges, drawn)
            }
        }
    }
}
