//! Tests randomly generated designs: parts, wires, settings and faults. Every design must run and recover
//! once its faults are lifted, and a design that can keep a promise must keep it.
//!
//! `FAULTLINE_DESIGNS=1000 cargo test --profile checked -- --ignored drawn_designs_many` tries that many
//! designs.

use faultline_cluster::run::ClusterRun;
use faultline_engine::{Purpose, Stream};
use faultline_test_runs::{run, scenario};
use faultline_test_worlds::seeds::Dice;
use serde_json::{Map, Value, json};

/// The time by which all faults have ended, in milliseconds.
const BROKEN_MS: u32 = 4_000;
/// The time from which every design must have recovered, in milliseconds.
const WELL_MS: f64 = 16_000.0;
const END_MS: u32 = 19_000;

/// Generates random settings for one store, and returns whether they rule out lost writes and stale reads.
fn draw_store(dice: &mut Dice) -> (Value, bool) {
    if dice.below(3) == 0 {
        let nodes = 3 + dice.below(3);
        return (json!({"ring": {"nodes": nodes, "r": 1 + dice.below(3), "w": 1 + dice.below(3)}}), false);
    }
    let (replicas, proxies, config) = (dice.below(3), dice.below(2), dice.below(2));
    let mut database = json!({
        "replicas": replicas, "query_proxies": proxies, "shard_proxies": dice.below(2), "config_nodes": config,
        "reads": if dice.below(3) == 0 { "replica" } else { "primary" },
    });
    if dice.below(4) == 0 {
        database["hash_shards"] = json!(2);
    }
    if dice.below(4) == 0 {
        database["buffer_pool"] = json!({"pages": 10, "rows_per_page": 5});
    }
    // With nobody who promotes, no proxy that remembers rows and no replica that answers, there is one history.
    let is_safe = config == 0 && database["shard_proxies"] == 0 && database["reads"] == "primary";
    (json!({"database": database}), is_safe)
}

/// The guarantees that a generated design must keep.
#[derive(Clone, Copy)]
struct Promises {
    /// No acknowledged write is lost.
    keeps: bool,
    /// No read is stale.
    is_fresh: bool,
}

/// Generates a random design with faults, and the guarantees that it must keep.
fn draw(seed: u64) -> (Value, Promises) {
    let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 7));
    let mut parts = Map::new();
    let mut wires = Vec::new();
    parts.insert("people".to_string(), json!({"users": {}}));
    let (store, is_safe) = draw_store(&mut dice);
    let mut promises = Promises { keeps: is_safe, is_fresh: is_safe };
    parts.insert("store".to_string(), store);
    if dice.below(4) == 0 {
        wires.push(json!(["people", "store"]));
    } else {
        let retries = if dice.below(2) == 0 { json!({}) } else { Value::Null };
        let service = json!({"nodes": 1 + dice.below(3), "retries": retries, "timeout_ms": 400});
        parts.insert("app".to_string(), json!({"service": service}));
        if dice.below(2) == 0 {
            let check = if dice.below(2) == 0 { json!({"interval_ms": 500}) } else { Value::Null };
            let balancing = ["in_turn", "least_busy"][dice.below(2) as usize];
            let balancer = json!({"health_check": check, "balancing": balancing, "timeout_ms": 600});
            parts.insert("balancer".to_string(), json!({"load_balancer": balancer}));
            wires.extend([json!(["people", "balancer"]), json!(["balancer", "app"])]);
        } else {
            wires.push(json!(["people", "app"]));
        }
        if dice.below(2) == 0 {
            parts.insert(
                "memory".to_string(),
                json!({"cache": {"nodes": 1 + dice.below(2), "ttl_ms": 1_000}}),
            );
            let caching = ["aside", "write_through", "expire", "write_behind"][dice.below(4) as usize];
            wires.push(json!({"from": "app", "to": "memory", "cache": caching}));
            if caching == "write_behind" {
                wires.push(json!(["memory", "store"]));
                promises.keeps = false;
            }
            promises.is_fresh = false;
        }
        if !wires.contains(&json!(["memory", "store"])) && dice.below(3) == 0 {
            let delivery = ["at_most_once", "at_least_once", "effectively_once"][dice.below(3) as usize];
            let (brokers, partitions) = (3 + dice.below(2), 1 + dice.below(6));
            let in_sync = (partitions % 2 == 0).then(|| json!({}));
            let log = json!({"brokers": brokers, "partitions": partitions, "in_sync": in_sync, "stop_the_world": partitions > 3});
            let workers = json!({"nodes": 1 + dice.below(3), "delivery": delivery, "checkpoint_ms": 500});
            parts.insert("log".to_string(), json!({"event_log": log}));
            parts.insert("workers".to_string(), json!({"workers": workers}));
            wires.extend([json!(["app", "log"]), json!(["workers", "log"]), json!(["workers", "store"])]);
            promises = Promises { keeps: promises.keeps && delivery != "at_most_once", is_fresh: false };
        }
        wires.push(json!(["app", "store"]));
        if dice.below(4) == 0 {
            let objects = dice.below(3) == 0;
            let further = if objects { json!({"object_store": {}}) } else { draw_store(&mut dice).0 };
            parts.insert("further".to_string(), further);
            wires.push(json!(["app", "further"]));
        }
    }
    let breakable: Vec<String> = parts.keys().filter(|key| *key != "people").cloned().collect();
    let faults = (0..1 + dice.below(3)).map(|_| draw_fault(&mut dice, &breakable)).collect::<Vec<Value>>();
    let mut workload = json!({"rate_per_s": 60, "keys": 100, "reads": 0.6, "clients": 3, "timeout_ms": 700});
    if parts.contains_key("app") && dice.below(2) == 0 {
        let book = ["read", "append", "append"];
        workload["requests"] = json!({"look": {"steps": ["read"]}, "book": {"steps": book}});
    }
    let all = json!({
        "version": 1, "name": "drawn", "title": "Drawn", "seed": seed, "duration_ms": END_MS, "workload": workload,
        "clusters": [{"design": {"parts": parts, "wires": wires}}], "faults": faults,
    });
    (all, promises)
}

fn draw_fault(dice: &mut Dice, parts: &[String]) -> Value {
    let part = &parts[dice.below(parts.len() as u32) as usize];
    let nodes = json!({"parts": [part]});
    let fault = match dice.below(5) {
        0 => json!({"crash": {"nodes": nodes}}),
        1 => json!({"pause": {"nodes": nodes}}),
        2 => json!({"slow_machine": {"nodes": nodes, "factor": 20}}),
        3 => json!({"partition": {"groups": [nodes, {"roles": ["client"]}]}}),
        _ => json!({"loss": {"from": nodes, "probability": 0.3}}),
    };
    let at_ms = dice.below(BROKEN_MS - 500);
    json!({"at_ms": at_ms, "for_ms": 1 + dice.below(BROKEN_MS - at_ms), "do": fault})
}

fn is_well(run: &ClusterRun) -> Result<(), String> {
    let late = run.history().filter(|operation| operation.invoked.as_ms_f64() >= WELL_MS);
    let ended = late.filter(|operation| operation.completed.is_some());
    let (ok, all) = ended.fold((0, 0), |(ok, all), one| (ok + u32::from(one.outcome.is_ok()), all + 1));
    if all > 50 && ok == all { Ok(()) } else { Err(format!("{ok} of {all} operations succeed long after")) }
}

/// Runs the design of a seed, and on a violation panics with the scenario that reproduces it.
fn check(seed: u64) {
    let (drawn, promises) = draw(seed);
    let session = run(scenario(&drawn));
    let run = &session.clusters()[0];
    let lost = run.lost_acknowledged_writes();
    let stale = run.recorder().counts.stale_reads;
    let kept = if promises.keeps && lost > 0 || promises.is_fresh && stale > 0 {
        Err(format!("one history, and yet {lost} writes are lost and {stale} reads are old"))
    } else {
        Ok(())
    };
    if let Err(problem) = is_well(run).and(kept) {
        panic!("design of seed {seed}: {problem}\n{drawn}");
    }
}

#[test]
fn designs_drawn_by_chance_run_heal_and_keep_what_they_can_promise() {
    (1..=40).for_each(check);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn drawn_designs_many() {
    let designs = std::env::var("FAULTLINE_DESIGNS").ok().and_then(|text| text.parse().ok()).unwrap_or(200);
    (1..=designs).for_each(check);
}
