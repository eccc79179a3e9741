//! Loads the designs in `tests/search/` that are known to be breakable or safe. The search benchmark uses
//! them too.

use faultline_scenario::parse::from_tree;
use faultline_search::{Attack, SearchRequest};
use serde_json::{Value, json};

pub const BREAKABLE: &str = include_str!("../../../../tests/search/breakable.json");

/// Returns a search request without the single-fault pass for each design in a file. The scenario's title
/// describes the design.
pub fn quests(file: &str, seed: u64) -> Vec<SearchRequest> {
    let designs: Vec<Value> = serde_json::from_str(file).expect("it is JSON");
    let request = |design: &Value| {
        let tree = json!({
            "version": 1, "name": "known", "title": design["title"], "seed": seed, "duration_ms": 20_000,
            "workload": design["workload"], "clusters": [design["cluster"]],
        });
        let scenario = from_tree(&tree, None).unwrap_or_else(|error| panic!("{}: {error}", design["title"]));
        let attack: Attack = serde_json::from_value(design["attack"].clone()).expect("it is an attack");
        Attack { single_faults: false, ..attack }.on(scenario, 0)
    };
    designs.iter().map(request).collect()
}

pub const GOOD: &str = include_str!("../../../../tests/search/good.json");

pub fn known(title: &str) -> SearchRequest {
    let mut all = quests(BREAKABLE, 1).into_iter().chain(quests(GOOD, 1));
    all.find(|request| request.scenario.title.starts_with(title)).expect(title)
}
