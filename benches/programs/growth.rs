//! How time and memory grow when one thing is ten times as large.

use crate::run::Run;
use crate::{PROGRAM, median, shop, with};
use serde_json::{Value, json};

const ROUNDS: usize = 3;

pub fn show() {
    let ten_times_as_long = |scenario: &Value| {
        with(scenario, &[("/duration_ms", json!(10.0 * scenario["duration_ms"].as_f64().expect("a length")))])
    };
    let with_dead_service = |scenario: &Value| {
        let crash = json!([{"at_ms": 2_000, "do": {"crash": {"nodes": {"nodes": ["app-service-1"]}}}}]);
        with(scenario, &[("/faults", crash)])
    };
    let quiet = with(&shop(), &[("/workload/rate_per_s", json!(1_000))]);
    let busy = with(&shop(), &[("/workload/rate_per_s", json!(10_000))]);
    let large = with(
        &busy,
        &[
            ("/clusters/0/design/parts/app/service/nodes", json!(30)),
            ("/clusters/0/design/parts/redis/cache/nodes", json!(10)),
            ("/clusters/0/design/parts/db/database/hash_shards", json!(10)),
        ],
    );
    let transactions = Run::of(PROGRAM, &["show", "isolation-levels"], &Value::Null).answer;
    let ring = |nodes: u32| {
        let changes = [
            ("/clusters", json!([{"gossip_ring": {"nodes": nodes}}])),
            ("/workload", json!({"rate_per_s": 10 * nodes})),
        ];
        with(&shop(), &changes)
    };
    let design = |parts: Value, wires: Value| {
        let changes = [
            ("/clusters", json!([{"design": {"parts": parts, "wires": wires}}])),
            ("/workload", json!({"rate_per_s": 500, "reads": 0, "zipf_theta": 0})),
            ("/duration_ms", json!(30_000)),
        ];
        with(&shop(), &changes)
    };
    let backlog = design(
        json!({
            "people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}},
            "log": {"event_log": {}}, "workers": {"workers": {}}, "mail": {"third_party": {}}
        }),
        json!([["people", "app"], ["app", "db"], ["app", "log"], ["workers", "log"], ["workers", "mail"]]),
    );
    let replica_away = |for_ms: u32| {
        let pair = design(
            json!({"people": {"users": {}}, "db": {"database": {"replicas": 1}}}),
            json!([["people", "db"]]),
        );
        let crash = json!([{"at_ms": 2_000, "for_ms": for_ms, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-2"]}}}}]);
        with(&pair, &[("/faults", crash), ("/duration_ms", json!(for_ms * 2))])
    };
    println!("{:<40}{:>8}{:>8}{:>8}", "ten times the", "events", "time", "memory");
    line("duration of a shop", &shop(), &ten_times_as_long(&shop()));
    line("load of a shop", &quiet, &busy);
    line("load of a shop with a dead service", &with_dead_service(&quiet), &with_dead_service(&busy));
    line("machines and load of a shop", &quiet, &large);
    line("duration of a growing backlog", &backlog, &ten_times_as_long(&backlog));
    line("duration with a replica away for half", &replica_away(10_000), &replica_away(100_000));
    line("transactions of isolation-levels", &transactions, &ten_times_as_long(&transactions));
    line("nodes and load of a ring of 50", &ring(50), &ring(500));
    let chat = Run::of(PROGRAM, &["show", "chat-shard-key"], &Value::Null).answer;
    let larger =
        serde_json::from_str(&chat.to_string().replace("M rows", "0M rows").replace("M values", "0M values"));
    line("rows of chat-shard-key", &chat, &larger.expect("it is still JSON"));
}

fn line(title: &str, small: &Value, large: &Value) {
    let pair = |_| [small, large].map(|scenario| Run::of(PROGRAM, &["run", "-", "--json"], scenario));
    let pairs: Vec<[Run; 2]> = (0..ROUNDS).map(pair).collect();
    let ratio = |of: fn(&Run) -> f64| median(pairs.iter().map(|[small, large]| of(large) / of(small)));
    let (events, time) = (ratio(|run| run.number("events")), ratio(|run| run.seconds));
    println!("{title:<40}{events:>8.1}{time:>8.1}{:>8.1}", ratio(|run| run.megabytes.unwrap_or(f64::NAN)));
}
