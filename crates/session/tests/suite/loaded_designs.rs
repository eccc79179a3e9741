//! Generates random designs with the defaults of real systems, at a chosen share of their capacity.
//!
//! Their parts are slow, so that little traffic loads them and a long run is cheap.

use faultline_engine::{Purpose, Stream};
use faultline_scenario::systems::bundled;
use faultline_session::Session;
use faultline_test_runs::{run, scenario};
use faultline_test_worlds::seeds::Dice;
use serde_json::{Map, Value, json};

const PROBE_RATE: f64 = 40.0;

pub struct Loaded {
    pub file: Value,
    /// The names of the nodes that have a machine.
    pub nodes: Vec<String>,
    pub dice: Dice,
}

pub fn one_of<T: Clone>(dice: &mut Dice, choices: &[T]) -> T {
    choices[dice.below(choices.len() as u32) as usize].clone()
}

/// A part with the defaults of one of the systems of its kind, or with Faultline's own.
fn part(dice: &mut Dice, kind: &str, mut section: Value) -> Value {
    let systems: Vec<_> = bundled().into_iter().filter(|(own, _)| *own == kind).collect();
    if let Some((_, system)) = systems.get(dice.below(systems.len() as u32 + 1) as usize) {
        system.set(&mut section);
    }
    json!({kind: section})
}

fn core_time(dice: &mut Dice, most_ms: u32) -> Value {
    json!({"lognormal": {"median_ms": 1 + dice.below(most_ms), "sigma": 0.3}})
}

fn draw_design(dice: &mut Dice) -> Value {
    let (mut parts, mut wires) = (Map::new(), Vec::new());
    let mut add = |dice: &mut Dice, name: &str, kind: &str, section: Value| {
        parts.insert(name.to_string(), part(dice, kind, section));
    };
    add(dice, "people", "users", json!({}));
    let time = core_time(dice, 12);
    if dice.below(3) == 0 {
        let ring = json!({"nodes": 3 + dice.below(3), "read_service": time, "write_service": time});
        add(dice, "store", "ring", ring);
    } else {
        let proxies = dice.below(3);
        let database = json!({
            "replicas": dice.below(3), "query_proxies": proxies, "shard_proxies": proxies, "config_nodes": dice.below(2),
            "reads": one_of(dice, &["primary", "primary", "replica"]), "read_service": time, "write_service": time,
            "cache": {"entries": 0},
        });
        add(dice, "store", "database", database);
    }
    if dice.below(5) == 0 {
        return json!({"parts": parts, "wires": [["people", "store"]]});
    }
    let retries = (dice.below(3) == 0).then(|| json!({}));
    let service = json!({"nodes": 1 + dice.below(3), "retries": retries, "service": core_time(dice, 15)});
    add(dice, "app", "service", service);
    wires.push(json!(["app", "store"]));
    if dice.below(3) > 0 {
        add(dice, "lb", "load_balancer", json!({}));
        wires.extend([json!(["people", "lb"]), json!(["lb", "app"])]);
    } else {
        wires.push(json!(["people", "app"]));
    }
    if dice.below(3) == 0 {
        let cache = json!({"nodes": 1 + dice.below(2)});
        add(dice, "memory", "cache", cache);
        wires.push(json!(["app", "memory"]));
    }
    if dice.below(3) == 0 {
        let workers = json!({"nodes": 1 + dice.below(3), "service": core_time(dice, 15)});
        add(dice, "log", "event_log", json!({"partitions": 4}));
        add(dice, "work", "workers", workers);
        wires.extend([json!(["app", "log"]), json!(["work", "log"]), json!(["work", "store"])]);
    }
    json!({"parts": parts, "wires": wires})
}

impl Loaded {
    /// Generates a design whose busiest part has a utilization between `least` and `most` per cent.
    pub fn draw(seed: u64, least: u32, most: u32) -> Loaded {
        let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 8));
        let mut file = json!({
            "version": 1, "name": "loaded", "title": "Loaded", "seed": seed, "duration_ms": 20_000,
            "workload": {"rate_per_s": PROBE_RATE, "keys": 1000, "reads": 0.7, "clients": 3, "zipf_theta": 0.5},
            "clusters": [{"design": draw_design(&mut dice)}],
        });
        let probe = run(scenario(&file));
        let cluster = &probe.clusters()[0];
        let share = cluster.forecast(probe.now()).first.expect("it has machines").share;
        let wanted = f64::from(least + dice.below(most - least + 1)) / 100.0;
        file["workload"]["rate_per_s"] = (PROBE_RATE * wanted / share).round().into();
        let names = cluster.blueprint().directory.names.iter();
        Loaded { nodes: names.filter(|name| !name.starts_with("people")).cloned().collect(), file, dice }
    }

    /// Generates a random fault that affects one node.
    pub fn fault_at(&mut self, node: &str) -> Value {
        let nodes = json!({"nodes": [node]});
        match self.dice.below(5) {
            0 => json!({"crash": {"nodes": nodes}}),
            1 => json!({"kill": {"nodes": nodes}}),
            2 => json!({"pause": {"nodes": nodes}}),
            3 => json!({"slow_machine": {"nodes": nodes, "factor": 50}}),
            _ => json!({"partition": {"groups": [nodes, {"all": true}]}}),
        }
    }

    /// Opens a session of this design at time zero.
    pub fn open(&self) -> Session {
        let mut session = Session::open(scenario(&self.file), None, Vec::new(), None).expect("it is valid");
        session.without_checkpoints();
        session
    }
}

/// Checks the designs of all `seeds`, and reports every failure. `check` returns whether its design could be
/// judged, which must be true for most.
pub fn check_all(seeds: std::ops::RangeInclusive<u64>, check: impl Fn(u64) -> Result<bool, String>) {
    let results: Vec<_> =
        seeds.map(|seed| check(seed).map_err(|problem| format!("seed {seed}: {problem}"))).collect();
    let problems: Vec<&str> =
        results.iter().filter_map(|result| result.as_ref().err()).map(String::as_str).collect();
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
    let judged = results.iter().filter(|result| **result == Ok(true)).count();
    assert!(judged * 3 >= results.len(), "only {judged} of {} designs could be judged", results.len());
}

/// Returns the seeds for a long test: 200, or as many as `FAULTLINE_DESIGNS` asks for.
pub fn many() -> std::ops::RangeInclusive<u64> {
    1..=std::env::var("FAULTLINE_DESIGNS").ok().and_then(|text| text.parse().ok()).unwrap_or(200)
}
