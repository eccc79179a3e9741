//! The figures of each named request so far, which the page asks for while it shows the tables.

use crate::run::Session;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The named requests of one design.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DesignRequests {
    pub cluster: u8,
    pub requests: Vec<RequestFigures>,
    /// The size of the tables and indexes on all nodes.
    pub stored_gb: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RequestFigures {
    pub name: String,
    pub requests: u64,
    pub failures: u64,
    /// The median and the p99 of the requests that succeeded, in ms.
    pub latency_ms: Option<(f64, f64)>,
    /// The outdated index entries and copies that were read.
    pub stale_copy_reads: u64,
}

impl RequestFigures {
    /// Reads the figures from a request's entry in a run's JSON report.
    pub fn of_report(name: &str, entry: &Value) -> Option<RequestFigures> {
        let latency = &entry["latency_ms"];
        Some(RequestFigures {
            name: name.to_string(),
            requests: entry["requests"].as_u64()?,
            failures: entry["failures"].as_u64()?,
            latency_ms: latency["p50"].as_f64().zip(latency["p99"].as_f64()),
            stale_copy_reads: entry["stale_copy_reads"].as_u64().unwrap_or(0),
        })
    }
}

impl DesignRequests {
    pub fn of(session: &Session, cluster: u8) -> DesignRequests {
        let figures = |(index, name): (usize, &String)| {
            let tally = session.clusters().get(usize::from(cluster))?.request_tally(index)?;
            let latency = tally.latencies.summary();
            Some(RequestFigures {
                name: name.clone(),
                requests: tally.requests,
                failures: tally.failures,
                latency_ms: (tally.latencies.count() > 0).then_some((latency.p50_ms, latency.p99_ms)),
                stale_copy_reads: tally.outdated_for.count(),
            })
        };
        DesignRequests {
            cluster,
            stored_gb: session.clusters().get(usize::from(cluster)).map_or(0.0, |run| run.tables_gb()),
            requests: session.scenario().workload.requests.keys().enumerate().filter_map(figures).collect(),
        }
    }
}
