//! The pass over single faults finds every planted mistake that one fault exposes, and says what it covered.
//!
//! `tests/search/planted.json` has designs that hold, and one classic mistake for each.

use crate::known_designs::known;
use faultline_jobs::JobSource;
use faultline_scenario::fault_model::{FaultModel, Kind};
use faultline_search::rig::{Job, Rig};
use faultline_search::{Attack, Finding, Pass, Search, SearchRequest, SerialSearch, find};
use serde_json::{Value, from_value, json};

const PLANTED: &str = include_str!("../../../../tests/search/planted.json");
/// The kinds of part that can sit between the service and the store.
const FRONTS: [&str; 4] = ["none", "cache", "queue", "log"];

fn merge(into: &mut Value, more: &Value) {
    match (into.is_object(), more) {
        (true, Value::Object(fields)) => {
            fields.iter().for_each(|(name, field)| merge(&mut into[name], field))
        }
        (_, Value::Null) => {}
        _ => *into = more.clone(),
    }
}

/// Builds a search request that runs only the single-fault pass.
fn quest(case: &Value, front: &str, has_mistake: bool, seed: u64) -> SearchRequest {
    let through_channel =
        json!([["app", "db"], ["app", "channel"], ["workers", "channel"], ["workers", "db"]]);
    let (mut parts, mut wires) = match front {
        "none" => (json!({}), json!([["app", "db"]])),
        "cache" => (json!({"memory": {"cache": {}}}), json!([["app", "memory"], ["app", "db"]])),
        "queue" => (
            json!({"channel": {"queue": {"deliveries_max": 0}}, "workers": {"workers": {}}}),
            through_channel,
        ),
        _ => (json!({"channel": {"event_log": {}}, "workers": {"workers": {}}}), through_channel),
    };
    wires.as_array_mut().expect("a list").insert(0, json!(["people", "app"]));
    merge(&mut parts, &json!({"people": {"users": {}}, "app": {"service": {}}}));
    merge(&mut parts, &case["sound"]);
    if has_mistake {
        merge(&mut parts, &case["mistake"]);
    }
    let mut workload = json!({"clients": 3, "rate_per_s": 30, "reads": 0.5, "keys": 20_000, "zipf_theta": 0});
    merge(&mut workload, &case["workload"]);
    let title = format!("{}, front: {front}, seed {seed}", case["title"].as_str().expect("a title"));
    let scenario = faultline_test_runs::scenario(&json!({
        "version": 1, "name": "planted", "title": title, "seed": seed, "duration_ms": 20_000,
        "workload": workload, "clusters": [{"design": {"parts": parts, "wires": wires}}],
    }));
    let mut attack = json!({"promise": case["promise"], "faults": case["faults"]});
    attack["faults"]["in_all"] = json!(1);
    let attack: Attack = from_value(attack).expect("an attack");
    SearchRequest { schedules: 0, shrinks: false, ..attack.on(scenario, 0) }
}

/// Returns every planted-mistake case, paired with each front part that it supports.
fn cases() -> Vec<(Value, &'static str)> {
    let all: Vec<Value> = serde_json::from_str(PLANTED).expect("it is JSON");
    let fits =
        |case: &Value, front: &str| case["fronts"].as_array().is_none_or(|own| own.contains(&json!(front)));
    let pairs = all.iter().flat_map(|case| FRONTS.map(|front| (case.clone(), front)));
    pairs.filter(|(case, front)| fits(case, front)).collect()
}

/// Returns the titles of the planted mistakes that the pass misses, or that show without any fault.
fn missed(requests: impl Iterator<Item = SearchRequest>) -> Vec<String> {
    let is_found = |request: &SearchRequest| {
        let mut alone = SerialSearch::new(request.clone()).expect("it can be searched");
        while !alone.search.has_found() && alone.step() {}
        alone.search.has_found() && alone.search.schedules() > 0
    };
    requests.filter(|request| !is_found(request)).map(|request| request.scenario.title).collect()
}

#[test]
fn asynchronous_replication_is_found_behind_every_front() {
    let case = &cases()[0].0;
    assert_eq!(missed(FRONTS.into_iter().map(|front| quest(case, front, true, 4))), [""; 0]);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn every_planted_mistake_is_found_within_the_pass_with_every_seed() {
    let all = cases();
    let requests =
        (1..=5).flat_map(|seed| all.iter().map(move |(case, front)| quest(case, front, true, seed)));
    assert_eq!(missed(requests), [""; 0]);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn without_its_mistake_every_planted_design_holds() {
    let held = |(case, front): &(Value, &str)| {
        let request = quest(case, front, false, 1);
        (request.scenario.title.clone(), find(request).expect("it can be searched"))
    };
    let others = cases().iter().map(held).filter(|(_, finding)| !finding.has_held()).collect::<Vec<_>>();
    let others: Vec<String> =
        others.iter().map(|(title, finding)| format!("{title}: {}", finding.sentence())).collect();
    assert_eq!(others, [""; 0]);
}

/// Returns the jobs of the single-fault pass, without running them.
fn planned(request: &SearchRequest) -> Vec<Job> {
    let mut search = Search::new(request.clone()).expect("it can be searched");
    let (ticket, calm) = search.take().expect("a run without faults");
    search.hear(ticket, Rig::new(request).expect("it runs").work(&calm));
    std::iter::from_fn(|| search.take()).map(|(_, job)| job).collect()
}

#[test]
fn every_role_gets_every_kind_short_and_long_and_equal_nodes_count_once() {
    let case = json!({
        "title": "Shards", "promise": "answered:50%", "faults": {"kinds": ["crash", "pause"], "longest_ms": 4000},
        "sound": {"app": {"service": {"nodes": 3}}, "db": {"database": {"hash_shards": 4, "query_proxies": 2, "replicas": 2}}},
    });
    let mut hit = Vec::new();
    for job in planned(&quest(&case, "none", false, 1)) {
        let Job::Try { faults, .. } = job else { panic!("{job:?}") };
        let node = &faults[0].fault.selectors()[0].nodes[0];
        let role = match node.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '-') {
            "db-mysql" if node.ends_with("-1") => "primary",
            role => role,
        };
        hit.push((role.to_string(), Kind::of(&faults[0].fault), faults[0].for_ms));
    }
    for role in ["app-service", "db-query-proxy", "primary", "db-mysql"] {
        for (kind, for_ms) in
            [Kind::Crash, Kind::Pause].into_iter().flat_map(|kind| [(kind, 500.0), (kind, 4000.0)])
        {
            let count =
                hit.iter().filter(|one| **one == (role.to_string(), Some(kind), Some(for_ms))).count();
            assert_eq!(count, 1, "{kind:?} of {role} for {for_ms} ms, among {hit:?}");
        }
    }
}

fn one_server(pass: Pass, schedules: u32) -> SearchRequest {
    let faults = FaultModel::named("one-crash").expect("a model");
    SearchRequest { faults, pass, schedules, ..known("One server") }
}

#[test]
fn a_limit_either_caps_the_pass_or_counts_the_guesses_after_it() {
    let found =
        |pass, schedules| -> Finding { find(one_server(pass, schedules)).expect("it can be searched") };
    let whole = found(Pass::Whole, 3);
    let pass = whole.single_faults.clone().expect("a pass");
    assert_eq!((whole.schedules, pass.tried, pass.is_cut_short), (pass.planned + 3, pass.planned, false));
    assert!(whole.sentence().ends_with("A crash of every part was tried."), "{}", whole.sentence());

    let capped = found(Pass::WithinLimit, 2);
    assert!(capped.schedules == 2 && capped.single_faults.as_ref().is_some_and(|pass| pass.is_cut_short));
    assert!(capped.sentence().contains(&format!("only 2 of {}", pass.planned)), "{}", capped.sentence());

    let skipped = found(Pass::Skipped, 3);
    assert_eq!((skipped.schedules, skipped.single_faults), (3, None));
}

#[test]
fn the_answer_is_the_same_with_more_threads_and_after_a_limit_is_raised() {
    let mut search = Search::new(one_server(Pass::WithinLimit, 2)).expect("it can be searched");
    faultline_jobs::finish(&mut search, 3);
    search.allow_more(10);
    faultline_jobs::finish(&mut search, 3);
    assert_eq!(search.finding(), find(one_server(Pass::WithinLimit, 12)).expect("it can be searched"));
}
