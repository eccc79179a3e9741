//! Tests the step-by-step replay of one write in a large run.

use crate::designs::store;
use faultline_by_hand::follow::follow;
use faultline_session::Session;
use serde_json::{Value, json};

/// Runs a database under traffic and faults, and returns the sentences that explain its first violation.
fn followed(database: Value, faults: Value) -> String {
    let scenario = faultline_test_runs::scenario(&json!({
        "version": 1, "name": "large", "title": "Large", "duration_ms": 12_000, "workload": {"rate_per_s": 200, "keys": 50, "reads": 0.5},
        "clusters": [{"design": store(json!({"database": database}))}], "faults": faults,
    }));
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it is valid");
    session.run_until(session.end());
    let mark = session.state().marks().first().expect("something went wrong");
    let playback = follow(&session, mark).expect("its row has messages");
    let sentences: Vec<&str> =
        playback.designs[0].scenes.iter().map(|scene| scene.sentence.as_str()).collect();
    sentences.join("\n")
}

fn cut() -> Value {
    json!({"at_ms": 1_000, "do": {"one_way_cut": {"from": {"nodes": ["db-mysql-1-1"]}, "to": {"nodes": ["db-mysql-1-2"]}}}})
}

#[test]
fn a_stale_read_is_told_after_the_write_that_it_missed() {
    let told = followed(json!({"replicas": 1, "reads": "replica"}), json!([cut()]));
    let (saved, stale) = (told.find("is told “saved”"), told.find("This is a stale read"));
    assert!(saved.is_some() && saved < stale, "{told}");
}

#[test]
fn a_lost_write_is_told_up_to_the_failover() {
    let crash = json!({"at_ms": 1_500, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}});
    let told = followed(json!({"replicas": 1, "config_nodes": 1}), json!([cut(), crash]));
    let places = ["is told “saved”", "is down", "becomes the primary"].map(|part| told.find(part));
    assert!(places[0].is_some() && places.is_sorted(), "{told}");
}
