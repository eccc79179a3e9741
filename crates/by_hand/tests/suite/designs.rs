//! Small designs and scripts that the tests share.

use faultline_report::script::ScriptReport;
use faultline_scenario::Scenario;
use serde_json::{Value, json};

/// Returns a design in which users call one store directly.
pub fn store(store: Value) -> Value {
    json!({"parts": {"people": {"users": {}}, "db": store}, "wires": [["people", "db"]]})
}

pub fn ring(settings: Value) -> Value {
    let mut ring = json!({"nodes": 3, "n": 3, "r": 2, "w": 2});
    faultline_test_runs::merge(&mut ring, &settings);
    store(json!({"ring": ring}))
}

/// Returns the designs that accept every verb, each with a name for assertion messages.
pub fn all() -> Vec<(&'static str, Value)> {
    let served = |more: Value, wires: Value| {
        let mut parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}});
        faultline_test_runs::merge(&mut parts, &more);
        json!({"parts": parts, "wires": wires})
    };
    vec![
        ("database", store(json!({"database": {}}))),
        (
            "shards",
            store(
                json!({"database": {"hash_shards": 3, "replicas": 1, "query_proxies": 2, "shard_proxies": 1}}),
            ),
        ),
        ("raft", store(json!({"database": {"replication": "raft"}}))),
        ("ring", ring(json!({}))),
        ("siblings", ring(json!({"versions": "siblings"}))),
        ("compare and set", ring(json!({"versions": "compare_and_set"}))),
        (
            "balancer and cache",
            served(
                json!({"lb": {"load_balancer": {}}, "memory": {"cache": {}}}),
                json!([["people", "lb"], ["lb", "app"], ["app", "memory"], ["app", "db"]]),
            ),
        ),
        (
            "log",
            served(
                json!({"log": {"event_log": {}}, "work": {"workers": {}}}),
                json!([["people", "app"], ["app", "log"], ["work", "log"], ["work", "db"], ["app", "db"]]),
            ),
        ),
    ]
}

/// Returns a scenario that plays `steps` on a design, with a row `price` that starts at 10.
pub fn scripted(design: &Value, steps: Value) -> Scenario {
    faultline_test_runs::scenario(&json!({
        "version": 1, "name": "by-hand", "title": "By hand", "clusters": [{"design": design}],
        "script": {"rows": [["price", 10]], "clients": ["ada", "bob"], "steps": steps},
    }))
}

pub fn played(design: &Value, steps: Value) -> ScriptReport {
    let session = faultline_test_runs::run(scripted(design, steps));
    ScriptReport::of(&session.clusters()[0]).expect("it has a script")
}
