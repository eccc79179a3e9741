//! A shard key that rows share decides which machines get their requests.

use faultline_cluster::role::Role;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse::from_tree;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

fn file(parts: Value, wires: Value, shard_key: Value) -> Value {
    let workload = json!({"rate_per_s": 1_000, "reads": 0.5, "keys": 2_000, "zipf_theta": 0,
        "data": {"orders": {}, "users": {}}, "shard_key": shard_key});
    json!({"version": 1, "name": "keyed", "title": "Keyed", "duration_ms": 2_000, "workload": workload,
        "clusters": [{"design": {"parts": parts, "wires": wires}}]})
}

/// Runs a scenario, and returns the utilization of its busiest machine.
fn busiest(file: &Value) -> f64 {
    let report = json!(RunReport::of(&run(scenario(file)), None, None));
    assert_eq!(report["clusters"][0]["operations"]["failed"], 0);
    report["clusters"][0]["forecast"]["first"]["share"].as_f64().unwrap()
}

#[test]
fn one_value_sends_all_rows_to_one_shard_and_many_values_spread_them() {
    let ranges = ["AF", "GM", "NS", "TZ"].map(|ends| json!({"from": ends[..1], "to": ends[1..]}));
    for store in [
        json!({"database": {"hash_shards": 4}}),
        json!({"database": {"shards": ranges}}),
        json!({"ring": {"nodes": 4, "n": 1, "token_aware": true}}),
    ] {
        let parts = json!({"people": {"users": {}}, "db": store});
        let with = |key| busiest(&file(parts.clone(), json!([["people", "db"]]), key));
        let own = with(Value::Null);
        let [date, half, many] = [
            json!({"values": 1}),
            json!({"values": 1, "data": ["orders"]}),
            json!({"values": 1_000, "zipf_theta": 0}),
        ]
        .map(|key| with(key) / own);
        assert!(
            date > 2.5 && (1.4..date * 0.8).contains(&half) && many < 1.3,
            "{store}: {date} {half} {many}"
        );
    }
}

#[test]
fn a_cache_divides_rows_by_their_own_keys() {
    let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "cache": {"cache": {"nodes": 3}}, "db": {"database": {}}});
    let wires = json!([["people", "app"], ["app", "cache"], ["app", "db"]]);
    let mut file = file(parts, wires, json!({"values": 1}));
    file["workload"]["reads"] = 1.into();
    let session = run(scenario(&file));
    let world = session.clusters()[0].world();
    let rows = world.node_ids().filter_map(|node| match world.process(node) {
        Role::Cache(cache) => Some(cache.rows().len()),
        _ => None,
    });
    let rows: Vec<usize> = rows.collect();
    assert!(rows.len() == 3 && rows.iter().all(|rows| *rows > 200), "{rows:?}");
}

#[test]
fn a_kind_of_data_that_does_not_exist_is_named() {
    let parts = json!({"people": {"users": {}}, "db": {"database": {}}});
    let error =
        from_tree(&file(parts, json!([["people", "db"]]), json!({"data": ["order"]})), None).unwrap_err();
    let error = error.to_string();
    assert!(error.contains("workload.shard_key.data") && error.contains("orders"), "{error}");
}
