//! How long each command keeps its user waiting, on a small and on a large input.

use crate::run::Run;
use crate::{PROGRAM, shop, with};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

/// Times the cases whose title contains `filter`, once each. An earlier program runs right after this one.
pub fn show(filter: &str, before: Option<&str>) {
    println!("{:<66}{:>9}{:>7}{:>10}{:>7}", "", "seconds", "MB", "earlier", "MB");
    for (title, command, input) in cases().into_iter().filter(|(title, ..)| title.contains(filter)) {
        let words = Vec::from_iter(command.split(' '));
        let cells = |program: &str| match Run::attempt(program, &words, &input) {
            Some(run) => format!("{:>9.2}{:>7.0}", run.seconds, run.megabytes.unwrap_or(f64::NAN)),
            None => format!("{:>16}", "refused"),
        };
        println!("{title:<66}{} {}", cells(PROGRAM), before.map(cells).unwrap_or_default());
    }
}

/// Returns each case's title, its command, and its standard input.
fn cases() -> Vec<(String, String, Value)> {
    let mut cases = Vec::new();
    for command in [
        "run -",
        "run - --report report",
        "trace -",
        "paths -",
        "export -",
        "film - --out film.gif",
        "sweep - --seeds 1..10",
        "break - --promise answered:50%",
        "break - --promise no-acknowledged-write-lost --remedies",
        "harden - --no-fixes",
        "harden -",
    ] {
        for (name, input) in [("3 parts", blog()), ("12 parts", marketplace())] {
            cases.push((format!("{}, {name}", command.replacen(" -", "", 1)), command.to_string(), input));
        }
    }
    for command in [
        "run video-views",
        "run videos",
        "run count-views",
        "run primary-crash --report report",
        "trace primary-crash",
        "explain primary-crash",
        "ledger zone-partition",
        "year shop-indexes",
        "right-size video-views --cluster gossip_ring --read-p99-ms 15",
        "campaign check the-first-upload --quick",
        "campaign check the-whole-world --quick",
        "interview check url-shortener",
    ] {
        cases.push((command.to_string(), command.to_string(), Value::Null));
    }
    let mut add = |title: String, command: String, input: Value| cases.push((title, command, input));
    for count in [50, 200] {
        add(format!("run, {count} faults in a row"), "run -".into(), pauses_in_a_row(count));
    }
    for count in [1, 4, 16] {
        add(format!("run, a large ring, faults at once: {count}"), "run -".into(), pauses_at_once(count));
    }
    for (workload, program) in [("unique-ids", "ids-02.js"), ("lin-kv", "raft-07.js")] {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/labs/programs").join(program);
        fs::copy(source, Run::folder().join(program)).expect("the program can be copied");
        add(format!("lab check {workload}"), format!("lab check {workload} {program}"), Value::Null);
    }
    for tables in [3, 100] {
        write_sql(tables);
        add(format!("sql, {tables} tables"), format!("sql rows-{tables}.sql --shards 4"), Value::Null);
        let files = format!("tables-{tables}.sql queries-{tables}.sql");
        add(format!("shard, {tables} tables"), format!("shard {files}"), Value::Null);
    }
    cases
}

fn pause(at_ms: u64, for_ms: u64, nodes: Value) -> Value {
    json!({"at_ms": at_ms, "for_ms": for_ms, "do": {"pause": {"nodes": nodes}}})
}

/// Returns a scenario whose database `db` pauses for a while.
fn drawn(rate_per_s: u32, parts: Value, wires: &str) -> Value {
    let wires = Value::from_iter(wires.split(' ').map(|wire| Value::from_iter(wire.split('>'))));
    let faults = [pause(5_000, 5_000, json!({"parts": ["db"]}))];
    let design = json!({"parts": parts, "wires": wires});
    let changes = [
        ("/workload", json!({"rate_per_s": rate_per_s, "reads": 0.8})),
        ("/clusters/0/design", design),
        ("/faults", json!(faults)),
    ];
    with(&shop(), &changes)
}

fn blog() -> Value {
    let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}});
    drawn(100, parts, "people>app app>db")
}

fn marketplace() -> Value {
    let parts = json!({
        "people": {"users": {}}, "cdn": {"cdn": {}}, "lb": {"load_balancer": {}}, "app": {"service": {}},
        "memory": {"cache": {}}, "db": {"database": {}}, "log": {"event_log": {}}, "indexer": {"workers": {}},
        "ring": {"ring": {}}, "queue": {"queue": {}}, "mailer": {"workers": {}}, "mail": {"third_party": {}}
    });
    let wires = "people>cdn cdn>lb lb>app app>memory app>db db>log log>indexer indexer>ring db>queue \
                 queue>mailer mailer>mail";
    drawn(200, parts, wires)
}

fn pauses_in_a_row(count: u64) -> Value {
    let faults = (0..count).map(|at| pause(1_000 + 500 * at, 200, json!({"parts": ["db"]})));
    let changes = [
        ("/faults", faults.collect()),
        ("/duration_ms", json!(1_000 + 500 * count)),
        ("/workload/timeout_ms", json!(100)),
    ];
    with(&blog(), &changes)
}

fn pauses_at_once(count: u64) -> Value {
    let ring = drawn(1_000, json!({"people": {"users": {}}, "db": {"ring": {"nodes": 200}}}), "people>db");
    let faults =
        (1..=count).map(|at| pause(6_000 + 50 * at, 1_000, json!({"nodes": [format!("db-ring-{at}")]})));
    let changes = [
        ("/faults", faults.collect()),
        ("/duration_ms", json!(10_000)),
        ("/workload/keys", json!(1_000_000)),
        ("/workload/zipf_theta", json!(0)),
    ];
    with(&ring, &changes)
}

/// Writes a schema in which each table refers to an earlier one, its queries, and a script that fills it.
fn write_sql(tables: usize) {
    let each = |line: &dyn Fn(usize) -> String| String::from_iter((0..tables).map(line));
    let schema = each(&|at| {
        format!("CREATE TABLE t{at} (id INT PRIMARY KEY, parent INT, name TEXT, KEY (parent));\n")
    });
    let queries = each(&|at| {
        let join = format!("SELECT c.name FROM t{} p JOIN t{at} c ON c.parent = p.id WHERE p.id = ?", at / 2);
        format!("{join};\nUPDATE t{at} SET name = ? WHERE id = ?;\n")
    });
    let rows = each(&|at| {
        String::from_iter((0..50).map(|id| format!("INSERT INTO t{at} VALUES ({id}, {}, 'a');\n", id / 5)))
    });
    for (name, text) in [("rows", schema.clone() + &rows), ("tables", schema), ("queries", queries)] {
        fs::write(Run::folder().join(format!("{name}-{tables}.sql")), text)
            .expect("the folder can be written");
    }
}
