//! The borders between crates that matter. The compiler holds that imports follow the manifests; this holds the manifests.

use crate::checkout::root;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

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

/// The Rust files in a folder and below it, each with its code without comment lines.
fn sources(folder: &Path) -> Vec<(PathBuf, String)> {
    let paths = fs::read_dir(folder).expect("the folder exists").map(|entry| entry.unwrap().path());
    let read = |path: PathBuf| {
        if path.is_dir() {
            return sources(&path);
        }
        let text = fs::read_to_string(&path).expect("a source file is text");
        let code: Vec<&str> = text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
        vec![(path, code.join("\n"))]
    };
    paths
        .filter(|path| path.is_dir() || path.extension().is_some_and(|it| it == "rs"))
        .flat_map(read)
        .collect()
}

#[test]
fn each_module_of_cluster_uses_only_those_before_it() {
    // `message` and `role` are re-exports of `node`. Other re-exports could hide a cycle, so they are not allowed.
    let order = ["message", "role", "building", "measuring", "diagnosing", "script"];
    for (place, module) in order.iter().enumerate().skip(2) {
        let folder = root().join("crates/cluster/src").join(module);
        let files = sources(&folder);
        assert!(files.len() > 1, "{module} has no files");
        for (path, code) in files.iter().filter(|(path, _)| !path.starts_with(folder.join("audits"))) {
            let leaves_by_super = if *path == folder.join("mod.rs") { "super::" } else { "super::super::" };
            assert!(!code.contains(leaves_by_super), "{path:?} has to name other modules by `crate::`");
            for rest in code.split("crate::").skip(1) {
                let used =
                    rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap();
                assert!(order[..=place].contains(&used), "{path:?} uses `crate::{used}`");
            }
        }
    }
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
