//! A small space for right-sizing to search.

use faultline_scenario::{Scenario, parse};
use serde_json::{Value, json};

/// Three knobs of a ring: 3 × 3 × 3 configurations, some of which are not valid.
pub const KNOBS: &str = r#"[
    {"cluster": "gossip_ring", "label": "Nodes", "path": "nodes", "more": true, "values": [3, 4, 6]},
    {"cluster": "gossip_ring", "label": "Machine", "path": "machine", "more": true, "choices": [
        {"value": {"machine_type": "EC2 m6i.large", "cores": 2}, "label": "m6i.large"},
        {"value": {"machine_type": "EC2 m6i.xlarge", "cores": 4}, "label": "m6i.xlarge"},
        {"value": {"machine_type": "EC2 m6i.2xlarge", "cores": 8}, "label": "m6i.2xlarge"}
    ]},
    {"cluster": "gossip_ring", "label": "R", "path": "r", "values": [1, 2, 4]},
    {"cluster": "sharded_sql", "label": "Not of this kind", "path": "replicas", "values": [0, 1]}
]"#;

/// Returns a scenario with a ring whose load is too high for the smallest machines.
pub fn loaded() -> Scenario {
    let scenario = json!({
        "version": 1, "name": "loaded", "title": "Loaded", "duration_ms": 1500,
        "workload": {"rate_per_s": 3000, "keys": 500, "reads": 0.7, "clients": 4},
        "clusters": [{"sharded_sql": {}}, {"gossip_ring": {"nodes": 6, "r": 1, "w": 2, "machine":
            {"machine_type": "EC2 m6i.2xlarge", "cores": 8},
            "read_service": {"constant_ms": 1.2}, "write_service": {"constant_ms": 1.0}}}],
    });
    parse(&scenario.to_string()).expect("it is valid")
}

/// Builds a 25-second view-counting scenario.
pub fn counting(clusters: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "counting", "title": "Counting", "duration_ms": 25_000, "clusters": clusters, "faults": faults,
        "workload": {"rate_per_s": 600, "reads": 0.2, "keys": 50, "clients": 4},
    })
}
