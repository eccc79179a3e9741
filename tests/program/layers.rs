//! The borders between crates that matter. The compiler holds that imports follow the manifests; this holds the manifests.

use crate::checkout::root;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

const PROTOCOLS: [&str; 5] = ["sql", "ring", "event_log", "service", "front"];

/// Our crates that a crate's manifest names, by the names of their folders. Its tests may use others.
fn used_by(name: &str) -> Vec<String> {
    let manifest = fs::read_to_string(root().join("crates").join(name).join("Cargo.toml")).expect(name);
    let built = manifest.split("[dev-dependencies]").next().expect("there is a first part");
    let direct = built.lines().filter_map(|line| line.strip_prefix("faultline-")?.split(['.', ' ']).next());
    direct.map(|name| name.replace('-', "_")).collect()
}

/// Our crates that a crate is built from, directly or not.
fn built_from(name: &str) -> BTreeSet<String> {
    let (mut found, mut open) = (BTreeSet::new(), used_by(name));
    while let Some(name) = open.pop() {
        if found.insert(name.clone()) {
            open.extend(used_by(&name));
        }
    }
    found
}

/// The Rust files in a folder and below it, each with its code without comment lines.
fn sources(folder: &Path) -> Vec<(PathBuf, String)> {
    let code = |text: &str| {
        Vec::from_iter(text.lines().filter(|line| !line.trim_start().starts_with("//"))).join("\n")
    };
    let all = crate::checkout::sources(folder.to_str().unwrap());
    all.into_iter().map(|(path, text)| (path, code(&text))).collect()
}

#[test]
fn each_crate_uses_only_those_after_it_in_the_diagram() {
    let page = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let diagram = page.split("```text\nprograms").nth(1).expect("the diagram").split("```").next().unwrap();
    let rows = diagram.lines().skip(1).filter_map(|row| row.split_once("  "));
    let order = Vec::from_iter(rows.flat_map(|(_, names)| names.split('·').map(str::trim)));
    for (place, name) in order.iter().enumerate() {
        for used in built_from(name) {
            assert!(order[place + 1..].contains(&used.as_str()), "{name} uses {used}");
        }
    }
    let left_out = ["setting_derive", "site_server", "test_runs", "test_worlds"];
    let folders = fs::read_dir(root().join("crates")).unwrap().map(|entry| entry.unwrap().path());
    for folder in folders.filter(|path| path.is_dir()) {
        let name = folder.file_name().unwrap().to_str().unwrap();
        assert!(order.contains(&name) || left_out.contains(&name), "{name} is not in the diagram");
    }
}

#[test]
fn each_module_of_cluster_uses_only_those_before_it() {
    // `message` and `role` are re-exports of `node`. Other re-exports could hide a cycle, so they are not allowed.
    let order = ["message", "role", "building", "measuring", "diagnosing", "script"];
    for (place, module) in order.iter().enumerate().skip(2) {
        let folder = root().join("crates/cluster/src").join(module);
        let files = sources(&folder);
        assert!(files.len() > 1, "{module} has no files");
        for (path, code) in &files {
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
fn the_scenario_format_uses_nothing_that_is_derived_from_it() {
    // Each layer may use the format and the layers before it.
    let layers: [&[&str]; 3] = [
        &[
            "design",
            "inference",
            "flow",
            "aggregation",
            "names",
            "regions",
            "script_clients",
            "service_tables",
            "tables",
            "database",
            "timers",
        ],
        &["validate"],
        &["legacy", "parse", "idle", "draft", "file_checker", "wiring"],
    ];
    let layer = |module: &str| layers.iter().position(|layer| layer.contains(&module));
    let folder = root().join("crates/scenario/src");
    for (path, code) in sources(&folder).iter().filter(|(path, _)| !path.ends_with("lib.rs")) {
        let inside = path.strip_prefix(&folder).unwrap();
        let own = layer(inside.iter().next().unwrap().to_str().unwrap().trim_end_matches(".rs"));
        let is_nested = inside.iter().count() > 1 && !inside.ends_with("mod.rs");
        let code = String::from_iter(code.lines().filter(|line| !line.trim_start().starts_with("//")));
        let roots = if is_nested { ["crate::", "super::super::"] } else { ["crate::", "super::"] };
        for rest in roots.iter().flat_map(|root| code.split(root).skip(1)) {
            let used = rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap();
            assert!(layer(used) <= own, "{path:?} uses `{used}`");
        }
    }
}

#[test]
fn code_above_node_asks_parts_to_describe_themselves() {
    let node = root().join("crates/node/src");
    let declared = |file: &str| fs::read_to_string(node.join(file)).expect(file);
    let (role, message) = (declared("role.rs"), declared("message.rs"));
    let variants = |code: &str, name: &str| -> Vec<String> {
        let body =
            code.split(&format!("pub enum {name} {{")).nth(1).expect(name).split("\n}").next().unwrap();
        let with_data = body
            .lines()
            .filter_map(|line| line.trim().split_once('('))
            .filter(|(variant, _)| !variant.starts_with("//"));
        with_data.map(|(variant, _)| format!("{name}::{variant}(")).collect()
    };
    let downcasts =
        role.split("pub fn as_").skip(1).map(|rest| format!("as_{}", rest.split('(').next().unwrap()));
    let forbidden: Vec<String> = [
        variants(&role, "Role"),
        variants(&message, "Message"),
        variants(&message, "Image"),
        downcasts.collect(),
    ]
    .concat();
    for known in ["Role::MySql(", "Message::Ring(", "Image::Log(", "as_mysql"] {
        assert!(forbidden.iter().any(|word| word == known), "{known} is missing from {forbidden:?}");
    }
    // Building a world has to name roles. The single files are exceptions that remain to be converted; add none.
    let exempt = [
        "cluster/src/building",
        "cluster/src/diagnosing/waiting_views.rs",
        "cluster/src/measuring/view_losses.rs",
        "search/src/lineage.rs",
    ];
    for name in ["cluster", "words", "session", "driver", "report", "by_hand", "sweep", "search", "on_call"] {
        for (path, code) in sources(&root().join("crates").join(name).join("src")) {
            let is_word = |(at, word): (usize, &str)| {
                let is_name = |letter: char| letter.is_alphanumeric() || letter == '_';
                !code[..at].ends_with(is_name)
                    && (word.ends_with('(') || !code[at + word.len()..].starts_with(is_name))
            };
            let found = forbidden.iter().find(|word| code.match_indices(word.as_str()).any(is_word));
            let is_exempt = exempt.iter().any(|folder| path.starts_with(root().join("crates").join(folder)));
            assert!(found.is_none() || is_exempt, "{path:?} uses {found:?}: ask `Describe` or `Holder`");
        }
    }
}

#[test]
fn a_changed_text_or_scenario_format_compiles_no_protocol_again() {
    let below = built_from("node");
    assert!(PROTOCOLS.iter().all(|protocol| below.contains(*protocol)), "node is built from {below:?}");
    assert!(!below.contains("texts_core") && !below.contains("scenario"), "node is built from {below:?}");
}

#[test]
fn a_changed_sentence_of_the_page_compiles_no_simulation_again() {
    assert!(built_from("session").contains("texts"));
    assert!(!built_from("cluster").contains("texts"));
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

#[test]
fn labs_link_nothing_of_designs() {
    let linked = built_from("lab");
    assert!(linked.contains("engine") && linked.contains("check"), "{linked:?}");
    assert!(["scenario", "node", "cluster"].iter().all(|name| !linked.contains(*name)), "{linked:?}");
}
