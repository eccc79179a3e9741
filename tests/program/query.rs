//! `faultline query`, and statements in runs and scripts, as the command line shows them.

use crate::checkout::{root, shared};
use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use serde_json::{Value, json};
use std::process::Command;

const TABLES: &str =
    "CREATE TABLE t ( -- 60 rows\n id INT PRIMARY KEY,\n g INT, -- 6 values\n h INT -- 60 values\n);";

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn plans_agree_with_vitess_mysql_and_cassandra() {
    let Some(folder) = shared("validation/queries") else { return };
    let check =
        Command::new("python3").arg(folder.join("check.py")).arg(env!("CARGO_BIN_EXE_faultline")).output();
    let check = check.expect("python3 starts");
    assert!(check.status.success(), "{}{}", out(&check), error(&check));
}

#[test]
fn a_refusal_exits_with_1_and_a_mistake_with_2() {
    let scratch = Scratch::new("query");
    let (tables, by_group) = (scratch.file("t.sql", TABLES), "SELECT id FROM t WHERE g = 1");
    let plan = json_of(&["query", &tables, by_group, "--json"]);
    assert_eq!((&plan["routes"][0]["reach"], plan["rows_examined"].as_f64()), (&json!("every"), Some(60.0)));
    let on_ring = faultline(&["query", &tables, by_group, "--store", "ring"]);
    assert!(
        on_ring.status.code() == Some(1) && out(&on_ring).contains("ALLOW FILTERING"),
        "{}",
        out(&on_ring)
    );
    let either = json_of(&["query", &tables, "SELECT id FROM t WHERE g = 1 OR g = 2", "--json"]);
    assert_eq!(either["rows_returned"].as_f64(), Some(20.0));
    refused(&["query", &tables, "SELECT nope FROM t"], &["the statement", "nope"]);
    refused(
        &["query", &scratch.file("bad.sql", "CREATE TABLE t (\nid\n);"), by_group],
        &["bad.sql", "line 3"],
    );
}

#[test]
fn the_released_sample_of_tables_and_statements_gives_its_answers() {
    let sample = root().join("tests/released/tables.json");
    let report = json_of(&["run", sample.to_str().unwrap(), "--json"]);
    assert_eq!(report["clusters"][0]["script"]["answers"][0]["columns"], json!(["id", "name"]));
}

/// Returns the answers to a script's statements, and what the command line prints about them.
fn sent(store: Value, steps: Value) -> (Value, String) {
    let scenario = json!({
        "version": 1, "name": "t", "title": "T", "script": {"steps": steps},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "app": {"service": {}}, "db": store}, "wires": [["people", "app"], ["app", "db"]]}}],
    });
    let scratch = Scratch::new(&format!("statements-{}", scenario.to_string().len()));
    let file = scratch.file("s.json", scenario.to_string());
    (
        json_of(&["run", &file, "--json"])["clusters"][0]["script"]["answers"].clone(),
        out(&faultline(&["script", &file, "--moments"])),
    )
}

#[test]
fn a_script_lists_the_rows_of_its_statements_and_shows_each_shard_that_is_asked() {
    let sql = |text: &str| json!(["ada", "sql", text]);
    let steps = json!([
        sql("SELECT COUNT(*), SUM(id) FROM t"),
        sql("DELETE FROM t WHERE id IN (2, 3)"),
        sql("SELECT id FROM t WHERE id IN (1, 2, 3, 4)"),
        sql("SELECT id FROM t WHERE id = 2"),
        sql("SELECT id, h FROM t WHERE id = 7"),
        sql("UPDATE t SET h = 5 WHERE id = 9"),
    ]);
    let database =
        json!({"database": {"hash_shards": 3, "replicas": 0, "query_proxies": 1, "tables": TABLES}});
    for store in [database, json!({"ring": {"tables": TABLES, "read_level": "all", "write_level": "all"}})] {
        let (mut answers, text) = sent(store.clone(), steps.clone());
        answers[2]["rows"].as_array_mut().unwrap().sort_by_key(|row| row[0].as_i64());
        let rows = [0, 2, 3, 4].map(|step| answers[step]["rows"].clone());
        assert_eq!(rows, [json!([[60, 1830]]), json!([[1], [4]]), json!([]), json!([[7, 7]])], "{store}");
        assert_eq!((&answers[1]["matched"], &answers[5]["matched"]), (&json!(2), &json!(1)), "{store}");
        assert!(text.contains("2 rows written") && text.contains("id  h\n          7  7"), "{text}");
        let asked = ["db-mysql-1-1", "db-mysql-2-1", "db-mysql-3-1"]
            .map(|shard| text.contains(&format!("{shard} answers")));
        assert!(store.get("ring").is_some() || asked == [true; 3], "{text}");
    }
}

#[test]
fn a_script_draws_the_same_parameters_in_every_design_and_reads_what_it_inserts() {
    let steps = json!([
        ["ada", "sql", "INSERT INTO t (id, h) VALUES (500, 77)"],
        ["ada", "sql", "SELECT id FROM t WHERE id = ?"],
        ["ada", "sql", "SELECT id FROM t WHERE h = 77"]
    ]);
    let drawn = ["", "CREATE GLOBAL INDEX ON t (h);"].map(|index| {
        let tables = format!("{TABLES}\nCREATE TABLE e (id INT); -- 0 rows\n{index}");
        let store = json!({"database": {"hash_shards": 3, "query_proxies": 1, "tables": tables}});
        let (answers, text) = sent(store, steps.clone());
        assert!(text.contains("1 row written") && answers[2]["rows"] == json!([[500]]), "{text}");
        answers[1]["rows"][0][0].as_i64().unwrap()
    });
    assert_eq!(drawn[0], drawn[1]);
}

#[test]
fn plans_follow_what_real_schemas_say() {
    let scratch = Scratch::new("real-schemas");
    let table = |columns: &str, more: &str| {
        format!("CREATE TABLE t ( -- 1M rows\n id BIGINT PRIMARY KEY, {columns}\n); {more}")
    };
    let (index, cure) = ("/reads/0/index", "/cures/0");
    let filled = "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2)".to_string();
    let fails = json!(
        "On the initial rows it fails: duplicate key: table t already has a row with (id) = (1), which PRIMARY forbids."
    );
    for (tables, statement, field, expected) in [
        (filled.clone(), "SELECT * FROM t ORDER BY id LIMIT ?", "/rows_returned", json!(2.0)),
        (filled, "INSERT INTO t VALUES (1)", "/sentences/0", fails),
        (table("a VARCHAR(60) UNIQUE", ""), "UPDATE t SET a = ? WHERE id = ?", "/rows_written", json!(1.0)),
        (
            table("at TIMESTAMP", ""),
            "DELETE FROM t WHERE at < '2025-07-01' ORDER BY at LIMIT 100",
            "/rows_written",
            json!(100.0),
        ),
        (
            table("phase ENUM('new', 'dead')", ""),
            "SELECT * FROM t WHERE phase = 'new'",
            "/rows_returned",
            json!(500_000.0),
        ),
        (
            table("a INT", "CREATE INDEX i ON t (a); DROP INDEX IF EXISTS i;"),
            "SELECT * FROM t WHERE a = ?",
            index,
            Value::Null,
        ),
        (
            table("a INT, b BOOL", "CREATE INDEX i ON t (a) WHERE b;"),
            "SELECT * FROM t WHERE a < ?",
            cure,
            json!("Add an index on t (a)"),
        ),
        (
            table("a INT, b INT, c INT, KEY (a, b DESC, c)", ""),
            "SELECT * FROM t WHERE a = ? ORDER BY b, c",
            "/sorted",
            json!(true),
        ),
        (table("no VARCHAR(30), KEY (no)", ""), "SELECT * FROM t WHERE no = 17", index, Value::Null),
        (table("a INT, KEY by_a (a)", ""), "SELECT * FROM t WHERE a IS NULL", index, json!("by_a")),
        (
            table("a INT, b INT", ""),
            "SELECT * FROM t WHERE a IN (?, ?) ORDER BY b",
            cure,
            json!("Add an index on t (a)"),
        ),
        (
            table("a INT", "SELECT create_distributed_table('t', 'a');"),
            "SELECT * FROM t WHERE a = ?",
            "/shards",
            json!(1.0),
        ),
        (
            table("a INT", ""),
            "UPDATE t SET a = a + $1 WHERE id = $2 RETURNING a",
            "/rows_written",
            json!(1.0),
        ),
        (
            table("a TEXT -- a frozen copy of the address", ""),
            "SELECT * FROM t ORDER BY RAND() LIMIT 1",
            "/rows_examined",
            json!(1e6),
        ),
    ] {
        let plan = json_of(&["query", &scratch.file("t.sql", tables), statement, "--json"]);
        assert_eq!(plan.pointer(field), Some(&expected), "{statement}: {plan}");
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_run_names_the_scatter_in_its_explanation_and_in_the_trace_of_a_failure() {
    let report = json_of(&["run", "chat-shard-key", "--json"]);
    let failed = |design: usize| {
        let history = &report["clusters"][design]["requests"]["history"];
        history["failures"].as_f64().unwrap() / history["requests"].as_f64().unwrap()
    };
    assert!(failed(0) > 0.15 && failed(0) > 2.0 * failed(1), "{} and {}", failed(0), failed(1));
    assert!(report["clusters"][0].to_string().contains("ask every shard (scatter-gather)"));
    assert!(
        out(&faultline(&["trace", "chat-shard-key"]))
            .contains("It is the request history. It asks every shard for messages")
    );
}

#[test]
fn a_label_that_looks_like_a_query_gets_a_warning() {
    let file = root().join("tests/inputs/tables/by-user-silent.json");
    assert!(
        error(&faultline(&["run", file.to_str().unwrap()])).contains("SELECT * FROM messages WHERE user = ?")
    );
}

#[test]
fn the_entry_of_a_unique_global_index_is_on_its_rows_shard_only_by_chance() {
    let scratch = Scratch::new("global-entry");
    let tables = scratch.file("t.sql", format!("{TABLES} CREATE GLOBAL INDEX by_h ON t (h);"));
    let plan = out(&faultline(&["query", &tables, "SELECT id FROM t WHERE h = ?", "--shards", "4"]));
    let asked = plan.lines().find_map(|line| line.strip_prefix("shards asked")?.split_whitespace().next());
    // Two shards, unless they are the same one: 2 - 1/4.
    assert!((1.55..=1.95).contains(&asked.expect("a count").parse::<f64>().expect("a number")), "{plan}");
}
