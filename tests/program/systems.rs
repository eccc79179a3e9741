//! On the command line: real systems and their defaults.

use crate::command_line::{error, faultline, out};

#[test]
fn the_docs_say_what_the_files_say() {
    let printed = out(&faultline(&["systems"]));
    assert!(printed == include_str!("../../docs/systems.md"), "run `cargo run -- systems > docs/systems.md`");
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
