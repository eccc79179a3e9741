//! Changes that must not matter: the order and the names of parts, an unrelated second store, and the kinds of
//! operation that a correct store serves. Every fault here has an outcome that does not depend on chance.

use crate::stores::report;
use faultline_engine::{Purpose, Stream};
use faultline_scenario::parse::parse;
use faultline_test_runs as runs;
use faultline_test_worlds::seeds::{Dice, seeds_asked_for};
use serde_json::{Value, json};

const DATA_PROMISES: [&str; 9] = [
    "no-acknowledged-write-lost",
    "linearizable",
    "never-older-than:1ms",
    "one-primary",
    "stores-agree",
    "serializable",
    "snapshot-isolation",
    "each-effect-once",
    "available:100%",
];

/// A tenth of the swarm's seeds in the quick tests, and all of them under `--long`.
fn seeds() -> impl Iterator<Item = u64> {
    let step = if std::env::var_os("FAULTLINE_LONG").is_some() { 1 } else { 10 };
    seeds_asked_for().step_by(step)
}

fn one_of<T: Clone>(dice: &mut Dice, choices: &[T]) -> T {
    choices[dice.below(choices.len() as u32) as usize].clone()
}

fn shuffled<T>(dice: &mut Dice, mut list: Vec<T>) -> Vec<T> {
    (1..list.len()).for_each(|last| list.swap(last, dice.below(last as u32 + 1) as usize));
    list
}

/// Runs a design whose file lists the parts in the given order, and returns the file and the verdicts.
fn verdicts(
    mut scenario: Value,
    parts: &[(&str, Value)],
    wires: &[Value],
    promises: &[&str],
) -> (String, Vec<Value>) {
    runs::merge(
        &mut scenario,
        &json!({
            "version": 1, "name": "irrelevant", "title": "Irrelevant", "checks": {"promises": promises},
            "clusters": [{"design": {"parts": "PARTS", "wires": wires}}],
        }),
    );
    let parts = Vec::from_iter(parts.iter().map(|(key, part)| format!("\"{key}\":{part}"))).join(",");
    let file = scenario.to_string().replace("\"PARTS\"", &format!("{{{parts}}}"));
    let session = runs::run(parse(&file).unwrap_or_else(|error| panic!("{error}\n{file}")));
    let report = report(&session);
    assert!(report["clusters"][0]["operations"]["ok"].as_u64() > Some(20), "{file}");
    (
        file,
        report["checks"].as_array().expect("checks").iter().map(|check| check["verdict"].clone()).collect(),
    )
}

/// A store that breaks some promises for certain and keeps others. `KEY` stands for its part, and `DATA` for
/// its kind of data.
struct Flawed {
    store: Value,
    steps: &'static [&'static str],
    faults: Value,
    breaks: &'static [&'static str],
    keeps: &'static [&'static str],
}

fn flawed() -> Vec<Flawed> {
    let during = |fault: Value| json!({"at_ms": 1500, "for_ms": 4000, "do": fault});
    let cut = |one: &[&str], other: &[&str]| {
        during(json!({"partition": {"groups": [{"nodes": one}, {"nodes": other}]}}))
    };
    let wipe = json!([{"at_ms": 2000, "for_ms": 100, "do": {"crash": {"nodes": {"parts": ["KEY"]}, "disk_lost": true}}}]);
    let late = |from: &str| {
        during(
            json!({"delay": {"from": {"nodes": [from]}, "to": {"parts": ["KEY"]}, "extra": {"constant_ms": 900}}}),
        )
    };
    vec![
        Flawed {
            store: json!({"database": {"replicas": 1, "config_nodes": 1}}),
            steps: &["write DATA"],
            faults: json!([
                cut(&["KEY-mysql-1-1"], &["KEY-config-1", "KEY-mysql-1-2"]),
                cut(&["APP-service-1"], &["KEY-config-1"])
            ]),
            breaks: &["one-primary", "no-acknowledged-write-lost"],
            keeps: &["stores-agree"],
        },
        Flawed {
            store: json!({"database": {}}),
            steps: &["write DATA"],
            faults: wipe.clone(),
            breaks: &["no-acknowledged-write-lost", "answered:99%"],
            keeps: &["one-primary"],
        },
        Flawed {
            store: json!({"ring": {}}),
            steps: &["write DATA"],
            faults: wipe,
            breaks: &["no-acknowledged-write-lost", "answered:99%"],
            keeps: &["one-primary"],
        },
        Flawed {
            store: json!({"database": {"replicas": 1, "reads": "replica"}}),
            steps: &["write DATA"],
            faults: json!([late("KEY-mysql-1-1")]),
            breaks: &["linearizable", "never-older-than:300ms"],
            keeps: &["no-acknowledged-write-lost", "one-primary"],
        },
        Flawed {
            store: json!({"ring": {"r": 1, "w": 1}}),
            steps: &["write DATA"],
            faults: json!([late("KEY-ring-1"), late("KEY-ring-2"), late("KEY-ring-3")]),
            breaks: &["linearizable", "never-older-than:300ms"],
            keeps: &["one-primary"],
        },
        Flawed {
            store: json!({"database": {}}),
            steps: &["read DATA", "write DATA"],
            faults: json!([during(json!({"slow_disk": {"nodes": {"parts": ["KEY"]}, "factor": 100}}))]),
            breaks: &["serializable"],
            keeps: &["one-primary"],
        },
    ]
}

/// Stores that take no part in a fault, each with the steps of its requests.
fn unrelated() -> Vec<(Value, &'static [&'static str])> {
    let shards = json!([{"from": "A", "to": "F"}, {"from": "G", "to": "Z"}]);
    vec![
        (json!({"database": {}}), &["write DATA"]),
        (
            json!({"database": {"shards": shards, "query_proxies": 1, "replicas": 1, "config_nodes": 1}}),
            &["write DATA"],
        ),
        (json!({"database": {"replication": "raft", "replicas": 2}}), &["write DATA"]),
        (json!({"ring": {"r": 3, "w": 3}}), &["write DATA"]),
        (json!({"ring": {"versions": "compare_and_set"}}), &["read DATA", "write_if_unchanged DATA"]),
        (json!({"ring": {"versions": "pn_counter"}}), &["add 1 to DATA"]),
        (json!({"object_store": {}}), &["write DATA"]),
    ]
}

/// Runs a flawed store, alone or beside another, with names and orders that the dice choose.
fn arranged(
    dice: &mut Dice,
    seed: u64,
    flawed: &Flawed,
    other: Option<&(Value, &[&str])>,
) -> (String, Vec<Value>) {
    let keys = shuffled(dice, vec!["aa", "db", "mid", "store", "zz"]);
    let data = shuffled(dice, vec!["accounts", "orders"]);
    let (app, mut requests, mut kinds) = (keys[2], json!({}), json!({}));
    let mut parts = vec![(keys[3], json!({"users": {}})), (app, json!({"service": {}}))];
    let mut wires = vec![json!([keys[3], app])];
    let stores = [Some((&flawed.store, flawed.steps)), other.map(|(store, steps)| (store, *steps))];
    for (index, (store, steps)) in stores.into_iter().flatten().enumerate() {
        let (key, data) = (keys[index], data[index]);
        parts.push((key, store.clone()));
        wires.push(json!({"from": app, "to": key, "data": [data]}));
        kinds[data] = json!({});
        requests[format!("change-{data}")] =
            json!({"steps": Vec::from_iter(steps.iter().map(|step| step.replace("DATA", data)))});
        requests[format!("see-{data}")] = json!({"steps": [format!("read {data}")]});
    }
    let faults: Value =
        serde_json::from_str(&flawed.faults.to_string().replace("KEY", keys[0]).replace("APP", app))
            .expect("JSON");
    let workload =
        json!({"rate_per_s": 160, "keys": 16, "zipf_theta": 0, "data": kinds, "requests": requests});
    let scenario = json!({"seed": seed, "duration_ms": 8000, "workload": workload, "faults": faults});
    verdicts(
        scenario,
        &shuffled(dice, parts),
        &shuffled(dice, wires),
        &[flawed.breaks, flawed.keeps].concat(),
    )
}

#[test]
fn names_orders_and_an_unrelated_store_change_no_verdict() {
    for (seed, mut dice) in seeds().map(with_dice) {
        let (flawed, other) = (flawed().swap_remove(dice.below(6) as usize), one_of(&mut dice, &unrelated()));
        let expected =
            [vec![json!("broken"); flawed.breaks.len()], vec![json!("kept"); flawed.keeps.len()]].concat();
        for other in [None, Some(&other), Some(&other)] {
            let (file, verdicts) = arranged(&mut dice, seed, &flawed, other);
            assert_eq!(verdicts, expected, "{file}");
        }
    }
}

/// Returns a store that cannot break a promise without a fault, and a workload that it supports.
fn sound(dice: &mut Dice) -> (Value, Value) {
    let deletes = json!({"deletes": dice.between(0.1, 0.6)});
    let scans = json!({"deletes": 0.3, "scans": 0.3});
    let counts = json!({"counts": true, "decrements": one_of(dice, &[0.0, 0.4])});
    let (shards, grace_ms) =
        (json!([{"from": "A", "to": "F"}, {"from": "G", "to": "Z"}]), 200 + dice.below(800));
    let single_copy = |versions: &str| json!({"ring": {"n": 1, "r": 1, "w": 1, "versions": versions, "gc_grace_ms": grace_ms}});
    let databases = [
        json!({"database": {}}),
        json!({"database": {"replicas": 2, "replication": "synchronous", "config_nodes": 3}}),
        json!({"database": {"replicas": 2, "replication": "raft"}}),
        json!({"database": {"shards": shards, "query_proxies": 2}}),
    ];
    match dice.below(8) {
        0 | 1 => (one_of(dice, &databases), one_of(dice, &[deletes, scans, counts])),
        2 => {
            let mut store = single_copy("last_write_wins");
            store["ring"]["rows_per_partition"] = json!(40);
            (store, one_of(dice, &[deletes, scans]))
        }
        3 => (single_copy("pn_counter"), counts),
        4 => (
            json!({"ring": {"versions": "compare_and_set", "gc_grace_ms": grace_ms}}),
            one_of(dice, &[deletes, counts]),
        ),
        5 => (json!({"cache": {"expire_ms": 100 + dice.below(900)}}), one_of(dice, &[deletes, json!({})])),
        6 => {
            let requests = json!({"see": {"steps": ["read rows"]}, "add": {"steps": ["add 10 to rows"]}, "drop": {"steps": ["delete rows"]}});
            (one_of(dice, &databases[..3]), json!({"data": {"rows": {}}, "requests": requests}))
        }
        _ => {
            let requests = json!({"see": {"steps": ["read rows"]}, "set": {"steps": ["read rows", "write_if_unchanged rows"]}});
            let store =
                one_of(dice, &[databases[0].clone(), json!({"ring": {"versions": "compare_and_set"}})]);
            (store, json!({"data": {"rows": {}}, "requests": requests}))
        }
    }
}

#[test]
fn a_design_that_cannot_break_a_promise_keeps_it_with_every_kind_of_operation() {
    for (seed, mut dice) in seeds().flat_map(|seed| (0..3).map(move |more| 3 * seed + more)).map(with_dice) {
        let (store, operations) = sound(&mut dice);
        let mut workload =
            json!({"rate_per_s": 40, "reads": 0.5, "keys": 4 + dice.below(30), "zipf_theta": 0});
        runs::merge(&mut workload, &operations);
        let mut parts = vec![("people", json!({"users": {}})), ("store", store.clone())];
        let needs_service = store["cache"].is_object() || operations["requests"].is_object();
        let mut wires = vec![json!(["people", if needs_service { "app" } else { "store" }])];
        if needs_service {
            parts.push(("app", json!({"service": {}})));
            wires.push(json!({"from": "app", "to": "store"}));
        }
        if store["database"].is_object() && operations["counts"].is_null() && dice.one_in(2) {
            let ring = json!({"ring": {"r": 3, "w": 3, "gc_grace_ms": 300, "rows_per_partition": 40}});
            parts.push(("copy", one_of(&mut dice, &[json!({"database": {}}), ring])));
            wires.push(json!(["store", "copy"]));
        }
        // These databases lose nothing in a crash, but fail requests meanwhile. So do the first Raft election, and
        // Paxos ballots that compete.
        let is_database = store["database"].is_object();
        let nodes = json!({"nodes": ["store-mysql-1-1"]});
        let crash = json!({"at_ms": dice.between(1e3, 2e3), "for_ms": 300, "do": {one_of(&mut dice, &["kill", "crash"]): {"nodes": nodes}}});
        let faults = Vec::from_iter((is_database && dice.one_in(2)).then_some(crash));
        let may_fail = !faults.is_empty()
            || store["database"]["replication"] == "raft"
            || store["ring"]["versions"] == "compare_and_set";
        let promises = &DATA_PROMISES[..DATA_PROMISES.len() - usize::from(may_fail)];
        let scenario = json!({"seed": seed, "duration_ms": 8000, "workload": workload, "faults": faults});
        let (file, verdicts) = verdicts(scenario, &parts, &wires, promises);
        // The isolation checker has no model of counters.
        let may_be_undecided = |promise: &str| {
            store["ring"]["versions"] == "pn_counter"
                && ["serializable", "snapshot-isolation"].contains(&promise)
        };
        for (promise, verdict) in promises.iter().zip(verdicts) {
            assert!(
                verdict == "kept" || verdict == "undecided" && may_be_undecided(promise),
                "{promise} is {verdict}: {file}"
            );
        }
    }
}

fn with_dice(seed: u64) -> (u64, Dice) {
    (seed, Dice(Stream::named(seed, Purpose::Key, "irrelevant")))
}
