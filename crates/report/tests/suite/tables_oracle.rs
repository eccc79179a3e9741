//! Compares what simulated nodes answer to generated statements with what SQLite answers.
//!
//! Each case is a script that lists two generated tables, runs the statement, and lists the first table again. SQLite is the
//! `sqlite3` module of Python.

use faultline_engine::{Purpose, Stream};
use faultline_report::run_report::RunReport;
use faultline_test_runs::{run, scenario};
use faultline_test_worlds::seeds::Dice;
use serde_json::{Value, json};
use std::io::Write;
use std::process::{Command, Stdio};

const COLUMNS: [&str; 4] = ["a", "b", "c", "d"];
/// Runs each case's script and statement, and prints its rows, or the table after a write.
const SQLITE: &str = "
import json, sqlite3, sys
def answer(script, statement):
    database = sqlite3.connect(':memory:')
    database.executescript(script)
    rows = database.execute(statement).fetchall()
    return rows if statement.startswith('SELECT') else database.execute('SELECT * FROM t').fetchall()
print(json.dumps([answer(*case) for case in json.load(sys.stdin)]))";

struct Case {
    tables: String,
    statement: String,
    is_ordered: bool,
    is_for_ring: bool,
}

fn pick<'a>(dice: &mut Dice, among: &[&'a str]) -> &'a str {
    among[dice.below(among.len() as u32) as usize]
}

fn table(dice: &mut Dice, name: &str, is_for_ring: bool) -> String {
    let is_reference = !is_for_ring && dice.one_in(6);
    let mut text = format!(
        "CREATE {}TABLE {name} ( -- {} rows\n",
        if is_reference { "REFERENCE " } else { "" },
        1 + dice.below(40)
    );
    for column in COLUMNS {
        text += &format!(
            "  {column} INT, -- {} values{}\n",
            1 + dice.below(12),
            if dice.one_in(4) { ", skewed" } else { "" }
        );
    }
    if is_for_ring {
        let index = format!("CREATE INDEX ON {name} ({});", pick(dice, &COLUMNS[1..]));
        return text
            + pick(
                dice,
                &[
                    "PRIMARY KEY (a));",
                    "PRIMARY KEY (a, b, c)) WITH CLUSTERING ORDER BY (b DESC, c ASC);",
                    "PRIMARY KEY ((a, b), c));",
                ],
            )
            + &index;
    }
    text += pick(
        dice,
        &[
            "PRIMARY KEY (a));",
            "PRIMARY KEY (a, b), SHARD KEY (a));",
            "PRIMARY KEY (a), SHARD KEY (b));",
            "PRIMARY KEY (b, c));",
            "e INT);",
        ],
    );
    if is_reference {
        return text.replace(", SHARD KEY (a)", "").replace(", SHARD KEY (b)", "") + "\n";
    }
    for number in 0..dice.below(3) {
        let kind = pick(dice, &["INDEX", "INDEX", "GLOBAL INDEX", "GLOBAL INDEX"]);
        text += &format!(
            "\nCREATE {kind} {name}_{number} ON {name} ({});",
            pick(dice, &["b", "c", "d", "c, d", "d, a"])
        );
    }
    text + "\n"
}

fn condition(dice: &mut Dice, column: &str) -> String {
    let [one, other] = [dice.below(7), 1 + dice.below(9)];
    match dice.below(8) {
        0 => format!("{column} IN ({one}, {other}, 2)"),
        1 => format!("{column} BETWEEN {one} AND {}", one + other),
        2 => format!("{column} {} {other}", pick(dice, &["<", "<=", ">", ">=", "<>"])),
        _ => format!("{column} = {}", 1 + one % 4),
    }
}

fn case(seed: u64) -> Case {
    let dice = &mut Dice(Stream::new(seed, Purpose::Swarm, 31));
    let (is_for_ring, is_write) = (seed % 5 == 4, dice.one_in(4));
    let tables = ["t", "u"].map(|name| table(dice, name, is_for_ring)).join("\n");
    let aliases = &["x", "y", "z"][..if is_for_ring || is_write { 1 } else { 1 + dice.below(3) as usize }];
    let column = |dice: &mut Dice| {
        if aliases.len() == 1 {
            pick(dice, &COLUMNS).to_string()
        } else {
            format!("{}.{}", pick(dice, aliases), pick(dice, &COLUMNS))
        }
    };
    let mut conditions = Vec::from_iter((1..aliases.len()).map(|place| {
        format!(
            "{}.{} = {}.{}",
            aliases[place],
            pick(dice, &["a", "a", "b", "c"]),
            pick(dice, &aliases[..place]),
            pick(dice, &["a", "a", "b", "d"])
        )
    }));
    conditions.extend((is_for_ring && !dice.one_in(3)).then(|| condition(dice, "a")));
    for _ in 0..dice.below(3) + u32::from(aliases.len() > 2) {
        let own = column(dice);
        conditions.push(condition(dice, &own));
    }
    let filter =
        if conditions.is_empty() { String::new() } else { format!(" WHERE {}", conditions.join(" AND ")) };
    // On a ring, an `UPDATE` also inserts, and the sum of no rows is 0.
    let (writes, total) = if is_for_ring { (1, "MIN") } else { (3, "SUM") };
    if is_write {
        let statement = format!(
            "{}{filter}",
            pick(dice, &["DELETE FROM t", "UPDATE t SET d = 3", "UPDATE t SET d = d + 1"][..writes])
        );
        return Case { tables, statement, is_ordered: false, is_for_ring };
    }
    let sources =
        Vec::from_iter(aliases.iter().map(|alias| format!("{} {alias}", pick(dice, &["t", "u"])))).join(", ");
    let keys = Vec::from_iter((0..=dice.below(2)).map(|_| column(dice))).join(", ");
    let (selected, groups) = match dice.below(6) {
        0 => (format!("COUNT(*), {total}({})", column(dice)), String::new()),
        1 => (format!("{keys}, COUNT(*), {total}({})", column(dice)), format!(" GROUP BY {keys}")),
        2 => (format!("DISTINCT {keys}"), String::new()),
        _ => (keys, String::new()),
    };
    // Sorting by all of its columns makes a result unique, also under a limit.
    let (is_ordered, width) =
        (!dice.one_in(3) && (!is_for_ring || dice.one_in(2)), selected.split(',').count());
    let mut order = Vec::from_iter((1..=width).map(|place| format!("{place}{}", pick(dice, &["", " DESC"]))));
    order.rotate_left(dice.below(width as u32) as usize);
    let limit = pick(dice, &["", " LIMIT 1", " LIMIT 4", " LIMIT 3 OFFSET 2"]);
    let order = if is_ordered { format!(" ORDER BY {}{limit}", order.join(", ")) } else { String::new() };
    Case {
        tables,
        statement: format!("SELECT {selected} FROM {sources}{filter}{groups}{order}"),
        is_ordered,
        is_for_ring,
    }
}

type Rows = Vec<Vec<Option<i64>>>;

/// Runs a case. Returns the rows of both tables, and the statement's result, or `None` if a ring refuses the statement.
fn observe(case: &Case, mut store: Value) -> Option<[Rows; 3]> {
    let is_query = case.statement.starts_with("SELECT");
    let statement =
        case.statement.clone() + if case.is_for_ring && is_query { " ALLOW FILTERING" } else { "" };
    let list = |table: &str| format!("SELECT a, b, c, d FROM {table}");
    let mut steps =
        Vec::from_iter([list("t"), list("u"), statement, list("t")].map(|text| json!(["A", "sql", text])));
    if store.get("spare_shards").is_some() {
        let split = json!({"do": {"split": {"shard": 1, "at": if store.get("hash_shards").is_some() { "50" } else { "K" }}}});
        steps.splice(2..2, [split, json!({"wait_ms": 4_000})]);
    }
    store["tables"] = case.tables.as_str().into();
    let kind = if case.is_for_ring { "ring" } else { "database" };
    let file = json!({
        "version": 1, "name": "oracle", "title": "Oracle", "script": {"steps": steps},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "app": {"service": {}}, "db": {kind: store}}, "wires": [["people", "app"], ["app", "db"]]}}],
    });
    if case.is_for_ring && faultline_scenario::parse(&file.to_string()).is_err() {
        return None;
    }
    let session = run(scenario(&file));
    let report = json!(RunReport::of(&session, None, None))["clusters"][0].clone();
    let answers = Value::from_iter(
        report["script"]["answers"].as_array().unwrap().iter().filter(|own| **own != json!({})).cloned(),
    );
    assert!(
        report["tables"]["wrong_copies"] == 0
            && ["rows", "matched"].iter().any(|field| answers[2].get(field).is_some()),
        "{file}\n{answers}\n{}",
        report["tables"]
    );
    Some([0, 1, if is_query { 2 } else { 3 }].map(|answer| {
        serde_json::from_value(answers[answer]["rows"].clone())
            .unwrap_or_else(|_| panic!("{file}\n{answers}"))
    }))
}

/// Returns a script that gives SQLite a table with some rows, and no keys or indexes.
fn script(name: &str, rows: &Rows) -> String {
    let values =
        Vec::from_iter(rows.iter().map(|row| json!(row).to_string().replace('[', "(").replace(']', ")")));
    format!("CREATE TABLE {name} (a, b, c, d); INSERT INTO {name} VALUES {};", values.join(", "))
}

fn sqlite(cases: &[(String, String)]) -> Option<Vec<Rows>> {
    let mut python = Command::new("python3")
        .args(["-c", SQLITE])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .ok()?;
    python.stdin.take()?.write_all(json!(cases).to_string().as_bytes()).unwrap();
    Some(serde_json::from_slice(&python.wait_with_output().unwrap().stdout).expect("SQLite answers"))
}

fn compare(cases: usize) {
    let (mut questions, mut answers) = (Vec::new(), Vec::new());
    for (seed, case) in (0..).map(|seed| (seed, case(seed))) {
        let sharded = |count: u32| {
            if seed % 2 == 0 {
                json!({"hash_shards": count})
            } else {
                json!({"shards": [{"from": "A", "to": "Z"}]})
            }
        };
        let mut split = sharded(1);
        split["spare_shards"] = 1.into();
        let ranges = json!({"shards": [{"from": "A", "to": "C"}, {"from": "D", "to": "K"}, {"from": "L", "to": "R"}, {"from": "S", "to": "Z"}]});
        let mut stores = vec![sharded(1), if seed % 2 == 0 { sharded(4) } else { ranges }, split];
        stores.iter_mut().for_each(|store| {
            (store["query_proxies"], store["replicas"], store["config_nodes"]) =
                (1.into(), 0.into(), 1.into())
        });
        let stores = if case.is_for_ring {
            [3, 6]
                .map(|nodes| json!({"nodes": nodes, "read_level": "quorum", "write_level": "quorum"}))
                .to_vec()
        } else {
            stores
        };
        for store in stores {
            let about = format!("seed {seed}, {store}:\n{}\n{}", case.tables, case.statement);
            let Some([t, u, rows]) = observe(&case, store) else { break };
            answers.push((questions.len(), case.is_ordered, rows, about));
            questions.push((script("t", &t) + &script("u", &u), case.statement.clone()));
        }
        if questions.len() >= 3 * cases {
            break;
        }
    }
    let Some(expected) = sqlite(&questions) else {
        return println!("skipped: there is no python3 to run SQLite");
    };
    let with_rows = expected.iter().filter(|rows| !rows.is_empty()).count();
    assert!(2 * with_rows > questions.len(), "only {with_rows} statements have rows");
    for (question, is_ordered, mut rows, about) in answers {
        let mut expected = expected[question].clone();
        if !is_ordered {
            [&mut rows, &mut expected].into_iter().for_each(|rows| rows.sort());
        }
        assert_eq!(rows, expected, "{about}");
    }
}

#[test]
fn nodes_return_and_write_the_rows_that_sqlite_does() {
    compare(40);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_thousand_statements_agree_with_sqlite() {
    compare(1_000);
}
