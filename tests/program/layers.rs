//! The borders between crates that matter. The compiler holds that imports follow the manifests; this holds the manifests.

use crate::checkout::root;
use std::collections::BTreeSet;
use std::fs;

const PROTOCOLS: [&str; 5] = ["sql", "ring", "event_log", "service", "front"];

/// Our crates that a crate is built from, directly or not, by the names of their folders. Its tests may use others.
fn built_from(name: &str) -> BTreeSet<String> {
    let manifest = fs::read_to_string(root().join("crates").join(name).join("Cargo.toml")).expect(name);
    let built = manifest.split("[dev-dependencies]").next().expect("there is a first part");
    let direct = built.lines().filter_map(|line| line.strip_prefix("faultline-")?.split(['.', ' ']).next());
    direct
        .map(|name| name.replace('-', "_"))
        .flat_map(|name| built_from(&name).into_iter().chain([name]))
        .collect()
}

#[test]
fn a_changed_text_or_scenario_format_compiles_no_protocol_again() {
    let below = built_from("node");
    assert!(PROTOCOLS.iter().all(|protocol| below.contains(*protocol)), "node is built from {below:?}");
    assert!(!below.contains("texts") && !below.contains("scenario"), "node is built from {below:?}");
}

#[test]
fn changed_content_compiles_no_simulation_again() {
    assert!(built_from("learn").contains("content"));
    assert!(!built_from("search").contains("content"));
}

#[test]
fn checkers_know_no_protocol_and_stores_do_not_know_each_other() {
    for name in ["check", "sql", "ring", "event_log"] {
        let below = built_from(name);
        assert!(below.contains("engine"), "{name} is built from {below:?}");
        assert!(
            PROTOCOLS.iter().all(|protocol| !below.contains(*protocol)),
            "{name} is built from {below:?}"
        );
    }
}
