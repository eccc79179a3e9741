//! Checks that each kind of data is routed to its own store, and is checked there.

use faultline_cluster::run::ClusterRun;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse;
use faultline_session::Session;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

/// Builds a scenario with photos in a ring and accounts in a database, each behind its own service, with a
/// shared gateway in front.
fn two_stores(ring: Value, database: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "two-stores", "title": "Two stores", "duration_ms": 10_000, "faults": faults,
        "workload": {
            "rate_per_s": 300, "reads": 0.5, "keys": 400, "data": {"photos": {"share": 3}, "accounts": {}}
        },
        "clusters": [{"design": {
            "parts": {
                "people": {"users": {}}, "gate": {"load_balancer": {}},
                "pictures": {"service": {}}, "profiles": {"service": {}},
                "photos": {"ring": ring}, "accounts": {"database": database}
            },
            "wires": [
                ["people", "gate"], {"from": "gate", "to": "pictures", "data": ["photos"]}, ["gate", "profiles"],
                ["pictures", "photos"], ["profiles", "accounts"]
            ]
        }}]
    })
}

fn of(run: &Session) -> &ClusterRun {
    &run.clusters()[0]
}

pub fn report(session: &Session) -> Value {
    serde_json::to_value(RunReport::of(session, None, None)).expect("it is JSON")["clusters"][0].clone()
}

#[test]
fn every_row_is_in_the_store_of_its_kind_and_nowhere_else() {
    let session = run(scenario(&two_stores(json!({}), json!({}), json!([]))));
    let run = of(&session);
    let report = report(&session);
    assert_eq!(report["operations"]["failed"].as_u64(), Some(0), "{report}");
    assert_eq!(report["operations"]["unknown"].as_u64(), Some(0), "{report}");
    assert_eq!(
        (report["stale_reads"].as_u64(), report["lost_acknowledged_writes"].as_u64()),
        (Some(0), Some(0))
    );
    let server =
        run.world().node_ids().find_map(|node| run.world().process(node).as_mysql()).expect("a server");
    let (mut photos, mut accounts) = (0, 0);
    for key in 0..400 {
        let in_ring = run.row_left(key).is_some_and(|row| row.shown().content.value > 0);
        let in_database = server.row(key).content.value > 0;
        assert!(!(in_ring && in_database), "key {key} is in both");
        photos += u32::from(in_ring);
        accounts += u32::from(in_database);
    }
    assert!(accounts > 40 && photos > 2 * accounts, "{photos} photos, {accounts} accounts");
}

#[test]
fn kinds_change_nothing_in_what_is_asked_for() {
    let drawn = |workload: Value| {
        let mut all = json!({"rate_per_s": 200, "keys": 500});
        all.as_object_mut().expect("an object").extend(workload.as_object().expect("an object").clone());
        run(scenario(&json!({
            "version": 1, "name": "drawn", "title": "Drawn", "duration_ms": 3_000, "workload": all,
            "clusters": [{"design": {
                "parts": {"people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": {}}, "db": {"database": {}}},
                "wires": [["people", "app"], ["app", "memory"], ["app", "db"]]
            }}]
        })))
        .trace_hash()
    };
    assert_eq!(drawn(json!({})), drawn(json!({"data": {"photos": {"share": 9}, "accounts": {}}})));
}

#[test]
fn what_one_store_loses_is_found_beside_another_that_loses_nothing() {
    let watched = json!({"replicas": 1, "config_nodes": 1, "query_proxies": 1, "shard_proxies": 1});
    let cut = json!([
        {"at_ms": 4_000, "for_ms": 1_000, "do": {"partition": {
            "groups": [{"nodes": ["accounts-mysql-1-1"]}, {"nodes": ["accounts-mysql-1-2"]}]
        }}},
        {"at_ms": 4_800, "do": {"crash": {"nodes": {"nodes": ["accounts-mysql-1-1"]}}}}
    ]);
    let lost = |faults: Value| {
        let session = run(scenario(&two_stores(json!({"r": 2, "w": 2}), watched.clone(), faults)));
        let report = report(&session);
        report["lost_acknowledged_writes"].as_u64().expect("a number")
    };
    assert_eq!(lost(json!([])), 0);
    assert!(lost(cut) > 0, "the replica never had what was written while it was cut off");
}

#[test]
fn a_ring_that_answers_with_old_rows_is_found_beside_a_right_database() {
    let faults = json!([{"at_ms": 2_000, "for_ms": 3_000, "do": {"partition": {
        "groups": [{"nodes": ["photos-ring-1"]}, {"nodes": ["photos-ring-2", "photos-ring-3"]}]
    }}}]);
    let stale = |ring: Value| {
        let session = run(scenario(&two_stores(ring, json!({}), faults.clone())));
        report(&session)["stale_reads"].as_u64().expect("a number")
    };
    assert!(stale(json!({"r": 1, "w": 1})) > 0);
    assert_eq!(stale(json!({"r": 2, "w": 2})), 0);
}

#[test]
fn what_cannot_be_is_refused_with_what_would_be_right() {
    let refused = |change: &dyn Fn(&mut Value)| {
        let mut scenario = two_stores(json!({}), json!({}), json!([]));
        change(&mut scenario);
        parse(&scenario.to_string()).expect_err("it is refused").to_string()
    };
    let unknown = refused(&|scenario| {
        scenario["clusters"][0]["design"]["wires"][1]["data"] = json!(["fotos"]);
    });
    assert!(unknown.contains("fotos") && unknown.contains("photos"), "{unknown}");
    let nowhere = refused(&|scenario| {
        scenario["clusters"][0]["design"]["wires"][2] =
            json!({"from": "gate", "to": "profiles", "data": ["photos"]});
    });
    assert!(nowhere.contains("gate") && nowhere.contains("accounts"), "{nowhere}");
    let siblings = refused(&|scenario| {
        scenario["clusters"][0]["design"]["parts"]["photos"]["ring"] = json!({"versions": "siblings"});
    });
    assert!(siblings.contains("siblings"), "{siblings}");
    let no_kinds = refused(&|scenario| scenario["workload"]["data"] = json!({}));
    assert!(no_kinds.contains("workload.data"), "{no_kinds}");
}
