//! On the command line: real systems and their defaults.

use crate::command_line::{error, faultline, out};

#[test]
fn a_system_is_looked_up_by_a_part_of_its_name() {
    let printed = out(&faultline(&["systems", "patroni"]));
    assert!(printed.contains("maximum_lag_on_failover") && !printed.contains("# MySQL"), "{printed}");
    assert!(out(&faultline(&["systems", "database"])).contains("# MySQL"));
    assert!(error(&faultline(&["systems", "Kafak 4"])).contains("did you mean `Kafka 4`"));
}

#[test]
fn the_command_line_takes_a_system_by_name() {
    let with = |name: &str, system: &[&str]| {
        faultline(&[&["run", name, "--duration-ms", "500", "--json"], system].concat())
    };
    let hash = |system| {
        serde_json::from_str::<serde_json::Value>(&out(&with("database-down", system))).expect("JSON")["trace_hash"].clone()
    };
    assert_ne!(hash(&[]), hash(&["--defaults-of", "kafka"]), "it is another run");
    for (system, said) in [("Kafak 4", "did you mean `Kafka 4`"), ("Kafka 4", "this scenario has none")] {
        let refused = error(&with("video-views", &["--defaults-of", system]));
        assert!(refused.contains(said), "{refused}");
    }
}

#[test]
fn the_docs_name_the_postgresql_on_which_the_interleavings_were_recorded() {
    let recording = include_str!("../twins/transactions/recordings/named.json");
    let recording: serde_json::Value = serde_json::from_str(recording).expect("JSON");
    let version = recording["servers"]["postgresql"].as_str().expect("a version");
    let major = version.split('.').next().expect("a number");
    let source = format!("interleavings of transactions on PostgreSQL {version},");
    assert!(out(&faultline(&["systems"])).contains(&source), "{source}");
    assert!(include_str!("../../docs/proved.md").contains(&format!("PostgreSQL {major} at seven isolation")));
}

#[test]
fn the_docs_name_the_prefetch_of_a_quorum_queue_whose_client_sets_none() {
    assert!(out(&faultline(&["systems"])).contains("a quorum queue uses 2,000"));
}
