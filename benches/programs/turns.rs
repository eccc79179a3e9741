//! This program and another one in turns, so that a busy moment of the machine touches both.

use crate::run::Run;
use crate::{PROGRAM, median, shop, with};
use serde_json::{Value, json};

const ROUNDS: usize = 15;
const ROUNDS_OF_SEARCH: usize = 3;

pub fn compare(before: &str, nexosim: Option<&str>) {
    println!("{:<48}{:>8}{:>8}{:>8}", "times as fast, pair by pair", "least", "median", "most");
    let events = |program| {
        Run::of(program, &["run", "video-views", "--json"], &Value::Null).number("events_per_second")
    };
    line("video-views", ROUNDS, || events(PROGRAM) / events(before));
    if let Some(nexosim) = nexosim {
        let peer = || Run::of(nexosim, &["600"], &Value::Null).number("events_per_second");
        line("video-views, against NeXosim", ROUNDS, || events(PROGRAM) / peer());
        line("video-views of the earlier one, against NeXosim", ROUNDS, || events(before) / peer());
    }
    let run = |program| Run::of(program, &["run", "-", "--json"], &shop()).seconds;
    line("a shop", ROUNDS, || run(before) / run(PROGRAM));
    let counting = |program| Run::of(program, &["run", "count-views", "--json"], &Value::Null).seconds;
    line("count-views", ROUNDS, || counting(before) / counting(PROGRAM));
    for (title, drawn) in [
        ("the same of ordinary parts", pipeline()),
        ("with default services and an archive", default_pipeline()),
    ] {
        line(title, ROUNDS, || counting(before) / Run::of(PROGRAM, &["run", "-", "--json"], &drawn).seconds);
    }
    let synchronous =
        with(&shop(), &[("/clusters/0/design/parts/db/database/replication", json!("synchronous"))]);
    let words = "break - --promise no-acknowledged-write-lost --faults one-crash --schedules 60 --json";
    let search = |program| Run::of(program, &words.split(' ').collect::<Vec<_>>(), &synchronous).seconds;
    line("60 schedules against a synchronous shop", ROUNDS_OF_SEARCH, || search(before) / search(PROGRAM));
}

/// The traffic, stores and node counts of `count-views`. Its services need as little core time as collectors and readers do.
fn pipeline() -> Value {
    let service = |ms: f64| json!({"service": {"nodes": 2, "in_flight_max": 20_000, "service": {"lognormal": {"median_ms": ms, "sigma": 0.3}}}});
    let design = |name: &str, store: Value| {
        json!({"design": {
            "name": name,
            "parts": {
                "people": {"users": {}}, "collectors": service(0.02), "log": {"event_log": {}}, "counts": store,
                "workers": {"workers": {"task": "add_up", "spares": 2}}, "readers": service(0.04), "memory": {"cache": {}}
            },
            "wires": [
                {"from": "people", "to": "collectors", "on": "writes"}, {"from": "people", "to": "readers", "on": "reads"},
                ["collectors", "log"], ["log", "workers"], ["workers", "counts"], ["readers", "memory"], ["readers", "counts"]
            ]
        }})
    };
    let database =
        json!({"database": {"hash_shards": 2, "replicas": 2, "query_proxies": 2, "config_nodes": 3}});
    json!({
        "version": 1, "name": "views", "title": "Views", "duration_ms": 60_000,
        "workload": {"clients": 6, "rate_per_s": 10_000, "reads": 0.1, "keys": 1_000, "timeout_ms": 5_000, "in_flight_max": 20_000},
        "clusters": [design("SQL", database), design("Ring", json!({"ring": {}}))]
    })
}

/// Default services need twice as many nodes for the writes, and so send the log more batches.
fn default_pipeline() -> Value {
    let mut scenario = pipeline();
    for cluster in scenario["clusters"].as_array_mut().expect("it has designs") {
        let design = &mut cluster["design"];
        design["parts"]["collectors"] = json!({"service": {"nodes": 4}});
        design["parts"]["readers"] = json!({"service": {"nodes": 2}});
        design["parts"]["raw"] = json!({"object_store": {}});
        design["wires"].as_array_mut().expect("it has wires").push(json!(["workers", "raw"]));
    }
    scenario
}

fn line(title: &str, rounds: usize, ratio: impl Fn() -> f64) {
    let mut ratios: Vec<f64> = (0..rounds).map(|_| ratio()).collect();
    ratios.sort_by(f64::total_cmp);
    let (least, most) = (ratios[0], ratios[rounds - 1]);
    println!("{title:<48}{least:>8.2}{:>8.2}{most:>8.2}", median(ratios.into_iter()));
}
