//! Whole runs of the command line, as people wait for them.
//!
//! `cargo bench --bench programs` shows how time and memory grow at ten times the size. With `-- --before PROGRAM` it
//! takes turns with an earlier `faultline` instead, and with `--nexosim PROGRAM` also with that peer's M/M/1 queue.
//! With `--waits [WORD]` it times the commands, or those whose title has the word, and also those of `--before`.

// A benchmark reads the wall clock; no simulation here sees it.
#![allow(clippy::disallowed_methods)]

mod growth;
mod run;
mod turns;
mod waits;

use serde_json::{Value, json};

const PROGRAM: &str = env!("CARGO_BIN_EXE_faultline");

fn main() {
    let option = |name: &str| std::env::args().skip_while(|word| word != name).nth(1);
    if std::env::args().any(|word| word == "--waits") {
        let filter = option("--waits").filter(|word| !word.starts_with("--"));
        return waits::show(&filter.unwrap_or_default(), option("--before").as_deref());
    }
    match option("--before") {
        Some(before) => turns::compare(&before, option("--nexosim").as_deref()),
        None => growth::show(),
    }
}

/// A shop as five presses draw it, with three services and two replicas.
fn shop() -> Value {
    json!({
        "version": 1, "name": "shop", "title": "Shop", "duration_ms": 20_000,
        "workload": {"rate_per_s": 3_000, "reads": 0.9, "keys": 100_000},
        "clusters": [{"design": {
            "name": "Shop",
            "parts": {
                "people": {"users": {}}, "lb": {"load_balancer": {}}, "app": {"service": {"nodes": 3}},
                "redis": {"cache": {}}, "db": {"database": {"replicas": 2, "config_nodes": 3}}
            },
            "wires": [["people", "lb"], ["lb", "app"], ["app", "redis"], ["app", "db"]]
        }}]
    })
}

/// A scenario with other values, each at a JSON pointer whose parent is there.
fn with(scenario: &Value, changes: &[(&str, Value)]) -> Value {
    let mut scenario = scenario.clone();
    for (pointer, value) in changes {
        let (parent, field) = pointer.rsplit_once('/').expect("a pointer");
        scenario.pointer_mut(parent).expect("its parent is there")[field] = value.clone();
    }
    scenario
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}
