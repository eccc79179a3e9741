//! Compares what simulated nodes answer to generated statements with what SQLite answers, and with the plan.
//!
//! Each case is a run with one named request. The test copies the run's world, records the messages of one request,
//! and joins the replies that the service got. SQLite is the `sqlite3` module of Python.

use crate::tables::part;
use faultline_cluster::message::Message;
use faultline_engine::{Purpose, SimDuration, SimTime, Stream};
use faultline_query::trial::{Shards, Trial};
use faultline_session::Session;
use faultline_sql::message::SqlMessage;
use faultline_tables::catalog::Catalog;
use faultline_tables::execution::Seed;
use faultline_test_runs::scenario;
use faultline_test_worlds::seeds::Dice;
use faultline_workload::operation::{Cause, Outcome, Request};
use faultline_workload::statements::{Join, Reply, Work, query_of};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::Write;
use std::process::{Command, Stdio};

const COLUMNS: [&str; 4] = ["a", "b", "c", "d"];
/// Runs each case's script and statement, and prints the rows, or the numbers of the rows that were written.
const SQLITE: &str = "
import json, sqlite3, sys
def answer(script, statement):
    database = sqlite3.connect(':memory:')
    database.executescript(script)
    return database.execute(statement).fetchall()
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
    for _ in 0..dice.below(3) {
        let kind = pick(dice, &["INDEX", "INDEX", "GLOBAL INDEX", "UNIQUE GLOBAL INDEX"]);
        text += &format!("\nCREATE {kind} ON {name} ({});", pick(dice, &["b", "c", "d", "c, d", "d, a"]));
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
    if is_write {
        let statement = format!(
            "{}{filter}",
            pick(dice, &["DELETE FROM t", "UPDATE t SET d = 3", "UPDATE t SET d = d + 1"])
        );
        return Case { tables, statement, is_ordered: false, is_for_ring };
    }
    let sources =
        Vec::from_iter(aliases.iter().map(|alias| format!("{} {alias}", pick(dice, &["t", "u"])))).join(", ");
    let keys = Vec::from_iter((0..=dice.below(2)).map(|_| column(dice))).join(", ");
    let (selected, groups) = match dice.below(6) {
        0 => (format!("COUNT(*), SUM({})", column(dice)), String::new()),
        1 => (format!("{keys}, COUNT(*), SUM({})", column(dice)), format!(" GROUP BY {keys}")),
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

/// Opens the run of a case, at a time when its store is ready. Returns `None` if the store refuses the statement.
fn opened(case: &Case, kind: &str, mut store: Value) -> Option<Session> {
    let is_split = store.get("spare_shards").is_some();
    let filtering =
        if case.is_for_ring && case.statement.starts_with("SELECT") { " ALLOW FILTERING" } else { "" };
    // With a global index, tables have only sizes. The console has the oracle for tables that keep rows.
    let sizes_only = "CREATE TABLE pad ( -- 1 rows\n a INT PRIMARY KEY, b INT, c INT, d INT); CREATE GLOBAL INDEX ON pad (b);";
    store["tables"] = format!("{}\n{}", case.tables, if kind == "database" { sizes_only } else { "" }).into();
    let split = json!({"at_ms": 0, "do": {"split": {"shard": 1, "at": if store.get("hash_shards").is_some() { "50" } else { "K" }}}});
    let file = json!({
        "version": 1, "name": "oracle", "title": "Oracle", "duration_ms": 60_000, "faults": Vec::from_iter(is_split.then_some(split)),
        "workload": {"rate_per_s": 1, "clients": 1, "keys": 1, "timeout_ms": 20_000, "requests": {"it": {"steps": [case.statement.clone() + filtering]}}},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "app": {"service": {}}, "db": {kind: store}}, "wires": [["people", "app"], ["app", "db"]]}}],
    });
    let parsed = faultline_scenario::parse(&file.to_string());
    if parsed.is_err_and(|error| {
        ["a ring", "shard key", "reference table"]
            .iter()
            .any(|refusal| error.to_string().to_lowercase().contains(refusal))
    }) {
        return None;
    }
    let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    session.without_checkpoints();
    session.run_until(SimTime::from_ms(if is_split { 4_000 } else { 0 }));
    Some(session)
}

/// What the nodes did for one request.
#[derive(Debug, Default)]
struct Observed {
    rows: Vec<Vec<Option<i64>>>,
    examined: u64,
    shards: BTreeSet<i64>,
}

/// Follows the next request of a run. For a write, its rows are the numbers of the rows that it wrote.
fn observe(session: &Session) -> Observed {
    let run = &session.clusters()[0];
    let (catalog, mut world, mut observed) =
        (run.catalog().unwrap(), run.world().clone(), Observed::default());
    let service = world.node_ids().find(|node| run.part_of(*node) == part(run, "app")).unwrap();
    let (mut ids, mut join, mut sent): (std::ops::Range<u64>, Option<Join>, Vec<Request>) =
        (0..0, None, Vec::new());
    let is_write = catalog.plan(0).writes();
    world.record_sends(true);
    while world.now() < session.end() {
        world.run_until(world.now() + SimDuration::from_ms(20), &mut |_, _, _| {});
        for (from, to, message) in world.take_sends() {
            let is_own = |id: faultline_workload::operation::OperationId| ids.contains(&id.in_attempt(0).0);
            let (response, records) = match &message {
                Message::Steps(steps) if ids.is_empty() => {
                    (ids, join) =
                        (steps.id().0..steps.id().0 + steps.0.len() as u64, Join::new(catalog, &steps.0[0]));
                    continue;
                }
                Message::Request(request) if ids.is_empty() && to == service => {
                    ids = request.id.0..request.id.0 + 1;
                    continue;
                }
                Message::Request(request) if from == service && is_own(request.id) => {
                    sent.push(*request);
                    continue;
                }
                Message::Sql(SqlMessage::Execute { request, .. }) if is_own(request.id) => {
                    let map = run.shard_map(part(run, "db")).unwrap();
                    observed.shards.insert(map.shards.iter().position(|shard| shard.nodes.contains(&to)).unwrap() as i64);
                    continue;
                }
                Message::Stepped(stepped) if is_own(stepped.id()) => (*stepped.last(), &[][..]),
                Message::Selected(selected) if is_own(selected.response.id) => {
                    (selected.response, &selected.rows[..])
                }
                Message::Response(response) if is_own(response.id) => (*response, &[][..]),
                _ => continue,
            };
            assert!(
                matches!(response.outcome, Outcome::Ok | Outcome::Failed(Cause::NoSuchRow)),
                "{response:?}"
            );
            if from == service {
                observed.rows.extend(
                    join.filter(|_| !is_write)
                        .into_iter()
                        .flat_map(|join| join.finish(catalog))
                        .map(|(_, row)| row),
                );
                return observed;
            }
            let Some(call) = sent.iter().rfind(|call| call.id == response.id).filter(|_| to == service)
            else {
                continue;
            };
            let (segment, row) = catalog.row_of(call.key).unwrap();
            if call.is_write() {
                observed.rows.extend(segment.index.is_none().then(|| vec![Some(row.into())]));
            } else if let Some(join) = &mut join {
                observed.examined += join.take(catalog, call, &response, records).1.rows_examined;
            } else {
                let (work, rows) = single_call(catalog, call, records);
                (observed.examined, observed.rows) =
                    (work.rows_examined, if is_write { Vec::new() } else { rows });
            }
        }
    }
    panic!("no request has ended");
}

/// Returns the result of a request that is one call, which the service only passes on.
fn single_call(
    catalog: &Catalog,
    call: &Request,
    records: &[faultline_workload::operation::SelectedRow],
) -> (Work, Vec<Vec<Option<i64>>>) {
    use faultline_tables::result::{Join, Partial};
    let statement = &catalog.plan(0).statements[0];
    let (work, rows) = match query_of(catalog, call).map(|query| Reply::decode(catalog, &query, records)) {
        Some(reply) => (reply.work, reply.rows),
        None => (
            Work::of_one_row(false),
            vec![Partial { tuple: [catalog.row_of(call.key).unwrap().1, 0, 0], totals: Vec::new() }],
        ),
    };
    let mut join = Join::new(statement);
    join.take(statement, rows);
    (work, join.finish(&catalog.data, statement).into_iter().map(|(_, row)| row).collect())
}

/// Returns a script that gives SQLite the same rows, and no keys or indexes.
fn script(catalog: &Catalog) -> String {
    let data = &catalog.data;
    let table = |table: usize| {
        let row = |row: u32| {
            format!(
                "({row}, {})",
                [0, 1, 2, 3].map(|column| data.value(table, column, row).to_string()).join(", ")
            )
        };
        let (name, rows) =
            (&data.table(table).name, Vec::from_iter((0..data.rows(table)).map(row)).join(", "));
        format!("CREATE TABLE {name} (number, a, b, c, d); INSERT INTO {name} VALUES {rows};")
    };
    (0..data.schema.tables.len()).map(table).collect()
}

fn sqlite(cases: &[(String, String)]) -> Option<Vec<Vec<Vec<Option<i64>>>>> {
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
        let stores = if case.is_for_ring { vec![json!({"nodes": 3}), json!({"nodes": 6})] } else { stores };
        let mut question = None;
        for store in stores {
            let about = format!("seed {seed}, {store}:\n{}\n{}", case.tables, case.statement);
            let Some(session) =
                opened(&case, if case.is_for_ring { "ring" } else { "database" }, store.clone())
            else {
                break;
            };
            let (run, observed) = (&session.clusters()[0], observe(&session));
            let (catalog, plan) = (run.catalog().unwrap(), run.catalog().unwrap().plan(0));
            let ranges = run.shard_map(part(run, "db")).into_iter().flat_map(|map| {
                Vec::from_iter(map.shards.iter().map(|shard| shard.range.expect("the split is over").to))
            });
            let shards = Shards(ranges.collect());
            let trial = Trial::of(
                &catalog.data,
                &plan.statements[0],
                &plan.arguments(&catalog.data, Seed(0)),
                &|_| shards.clone(),
            );
            let is_anywhere = plan.statements[0]
                .routes
                .iter()
                .any(|route| route.reach == faultline_tables::plan::Reach::Reference);
            let has_run_before = plan.writes() && store.get("spare_shards").is_some();
            if !case.is_for_ring && !is_anywhere && !has_run_before {
                assert_eq!(
                    observed.shards,
                    trial.asked.iter().map(|(_, shard)| *shard).collect(),
                    "the shards, {about}"
                );
            }
            assert!(
                plan.writes() || observed.examined as f64 == trial.cost.rows_examined,
                "{observed:?}, {:?}, {about}",
                trial.cost
            );
            question = Some((
                script(catalog),
                case.statement.clone() + if plan.writes() { " RETURNING number" } else { "" },
            ));
            answers.push((questions.len(), case.is_ordered, observed.rows, about));
        }
        questions.extend(question);
        if questions.len() == cases {
            break;
        }
    }
    let Some(expected) = sqlite(&questions) else {
        return println!("skipped: there is no python3 to run SQLite");
    };
    let with_rows = expected.iter().filter(|rows| !rows.is_empty()).count();
    assert!(2 * with_rows > cases, "only {with_rows} statements have rows");
    for (question, is_ordered, mut rows, about) in answers {
        let mut expected = expected[question].clone();
        if !is_ordered {
            [&mut rows, &mut expected].into_iter().for_each(|rows| rows.sort());
        }
        assert_eq!(rows, expected, "{about}");
    }
}

#[test]
fn nodes_return_and_write_the_rows_that_sqlite_does_and_do_what_the_plan_says() {
    compare(40);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_thousand_statements_agree_with_sqlite_and_with_their_plans() {
    compare(1_000);
}
