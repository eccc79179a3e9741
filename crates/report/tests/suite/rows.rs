//! Runs on tables that keep rows: what the ledger and the checkers say is compared with the rows that the servers have.

use faultline_cluster::run::ClusterRun;
use faultline_engine::{SimDuration, SimTime};
use faultline_report::run_report::RunReport;
use faultline_rows::key::IndexId;
use faultline_rows::store::{Content, Store};
use faultline_rows::value::Value as SqlValue;
use faultline_session::Session;
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Returns a scenario with a service before a database. Each request is a name and its statements.
pub fn file(tables: &str, database: Value, requests: &[(&str, &str)], mut more: Value) -> Value {
    let requests =
        Value::from_iter(requests.iter().map(|(name, statements)| (*name, json!({"steps": [statements]}))));
    let mut settings = json!({"tables": tables, "replicas": 0});
    merge(&mut settings, &database);
    let mut file = json!({
        "version": 1, "name": "rows", "title": "Rows", "duration_ms": 2_000,
        "workload": {"rate_per_s": 200, "keys": 1, "timeout_ms": 500, "requests": requests},
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "app": {"service": {"pool_size": 50}}, "db": {"database": settings}},
            "wires": [["people", "app"], ["app", "db"]],
        }}],
    });
    if let Some(workload) = more.as_object_mut().unwrap().remove("workload") {
        merge(&mut file["workload"], &workload);
    }
    merge(&mut file, &more);
    file
}

pub fn report(session: &Session) -> Value {
    json!(RunReport::of(session, None, None))
}

pub fn fault(at_ms: u32, for_ms: u32, kind: &str, node: &str) -> Value {
    json!({"at_ms": at_ms, "for_ms": for_ms, "do": {kind: {"nodes": {"nodes": [node]}}}})
}

/// Returns the store of each running server that owns rows, with whether it is a primary.
fn servers(run: &ClusterRun) -> Vec<(u32, bool, Store)> {
    let running = run.world().node_ids().filter(|node| !run.world().body(*node).is_down());
    let servers = running.filter_map(|node| run.world().process(node).as_mysql());
    servers
        .filter_map(|own| {
            Some((own.range()?.from, own.is_primary(), own.store().within(&own.range()?.points())))
        })
        .collect()
}

/// Returns the rows of all tables at the primaries.
pub fn rows(run: &ClusterRun) -> Vec<Vec<SqlValue>> {
    let of_store = |store: Store| {
        Vec::from_iter(store.iter().filter_map(|(_, own)| {
            if let Content::Row(row) = &own.content { Some(row.to_vec()) } else { None }
        }))
    };
    servers(run)
        .into_iter()
        .filter(|(_, is_primary, _)| *is_primary)
        .flat_map(|(.., store)| of_store(store))
        .collect()
}

const EVENTS: &str = "CREATE TABLE events (id BIGINT PRIMARY KEY, what VARCHAR(40), KEY (what)); -- 0 rows";
const APPEND: (&str, &str) = ("append", "INSERT INTO events VALUES (?, ?)");

#[test]
fn every_acknowledged_insert_is_a_row_or_a_lost_write() {
    let database = json!({"replicas": 1, "config_nodes": 1, "query_proxies": 1, "binlog_send_ms": 900});
    let faults = json!({"duration_ms": 20_000, "faults": [fault(1_500, 18_000, "kill", "db-mysql-1-1")]});
    let session = run(scenario(&file(EVENTS, database, &[APPEND], faults)));
    let run = session.clusters()[0].drained();
    let (counts, stored, lost) =
        (run.recorder().counts, rows(run).len() as u64, run.lost_acknowledged_writes());
    assert!(lost > 10, "{lost}");
    // An insert without an answer can be there too.
    assert!(
        (counts.ok - lost..=counts.ok - lost + counts.unknown).contains(&stored),
        "{stored} rows, {lost} lost, {counts:?}"
    );
    assert!(counts.unknown < lost / 2, "the bounds are too wide to prove anything: {counts:?}");
}

#[test]
fn synchronous_replicas_lose_nothing_and_end_with_the_same_rows() {
    let tables =
        "CREATE TABLE items (id INT PRIMARY KEY, name VARCHAR(40), stock INT, KEY (stock)); -- 300 rows";
    let requests = [
        ("add", "INSERT INTO items VALUES (?, ?, ?)"),
        (
            "move",
            "BEGIN; UPDATE items SET stock = stock - 1 WHERE id = :one; UPDATE items SET stock = stock + 1 WHERE id = :other; COMMIT",
        ),
        ("drop", "DELETE FROM items WHERE id = ? AND stock < 3"),
        ("look", "SELECT name FROM items WHERE id = ?"),
    ];
    let database = json!({
        "hash_shards": 2, "spare_shards": 1, "replicas": 2, "config_nodes": 1, "query_proxies": 1,
        "replication": "synchronous", "transactions": {"across_shards": "two_phase"},
    });
    let lost_disk = json!({"at_ms": 1_000, "for_ms": 500, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-3"]}, "disk_lost": true}}});
    let split = json!({"at_ms": 1_000, "do": {"split": {"shard": 1, "at": "40"}}});
    for (seed, happening) in (1..).zip([fault(1_000, 3_000, "crash", "db-mysql-2-1"), lost_disk, split]) {
        let more = json!({"seed": seed, "duration_ms": 12_000, "workload": {"rate_per_s": 100}, "faults": [happening]});
        let session = run(scenario(&file(tables, database.clone(), &requests, more)));
        let run = session.clusters()[0].idle_after(SimDuration::from_ms(3_000));
        assert!(run.recorder().acknowledged_writes() > 300, "{happening}");
        assert_eq!(
            (run.lost_acknowledged_writes(), run.recorder().counts.stale_reads),
            (0, 0),
            "{happening}"
        );
        let all = servers(&run);
        assert!(all.len() >= 6, "{happening}");
        for (shard, _, store) in &all {
            let primary = all.iter().find(|(other, is_primary, _)| other == shard && *is_primary).unwrap();
            assert!(*store == primary.2, "{happening}: a replica differs");
            let count = |index| store.entries_of(IndexId(index)).count();
            let indexes = BTreeSet::from_iter(
                store.iter().map(|(key, _)| key.index().0).filter(|own| ![0, u32::MAX].contains(own)),
            );
            assert_eq!(
                BTreeSet::from_iter(indexes.iter().map(|index| count(*index))).len(),
                1,
                "{happening}: an index differs"
            );
            assert_eq!(indexes.len(), 2);
        }
    }
}

#[test]
fn a_replica_gives_stale_reads_also_of_a_row_that_it_lacks() {
    let tables = "CREATE TABLE notes (id INT PRIMARY KEY, body TEXT); -- 0 rows";
    for (reads, is_stale) in [("primary", false), ("replica", true)] {
        let steps = json!([
            ["A", "sql", "INSERT INTO notes VALUES (6, 'Ada')"],
            ["A", "sql", "SELECT body FROM notes WHERE id = 6"]
        ]);
        let database = json!({"replicas": 1, "query_proxies": 1, "reads": reads, "binlog_send_ms": 2_000});
        let mut file = file(tables, database, &[], json!({"script": {"steps": steps}}));
        file.as_object_mut().unwrap().remove("workload");
        let report = &report(&run(scenario(&file)))["clusters"][0];
        assert_eq!(
            report["script"]["answers"][1]["rows"],
            if is_stale { json!([]) } else { json!([["Ada"]]) },
            "{reads}"
        );
        assert_eq!(report["stale_reads"], u64::from(is_stale), "{reads}");
    }
}

#[test]
fn a_later_statement_uses_what_an_earlier_one_returned() {
    let tables = "CREATE TABLE counters (id INT PRIMARY KEY, n INT); INSERT INTO counters VALUES (1, 0)";
    let unlocked = "SELECT n FROM counters WHERE id = 1; UPDATE counters SET n = :n + 1 WHERE id = 1";
    let locked = "BEGIN; SELECT n FROM counters WHERE id = 1 FOR UPDATE; UPDATE counters SET n = :n + 1 WHERE id = 1; COMMIT";
    for (statements, loses_updates) in [(unlocked, true), (locked, false)] {
        let session = run(scenario(&file(tables, json!({}), &[("add", statements)], json!({}))));
        let run = session.clusters()[0].drained();
        let (SqlValue::Int(n), ok) = (&rows(run)[0][1], run.recorder().counts.ok as i64) else {
            panic!("no number")
        };
        assert!(
            ok > 300 && *n > ok / 3 && (*n < ok) == loses_updates && *n <= ok,
            "{n} of {ok}: {statements}"
        );
    }
}

#[test]
fn a_rewound_run_has_the_same_trace_hash() {
    let database = json!({"hash_shards": 3, "query_proxies": 1});
    let mut session = run(scenario(&file(
        EVENTS,
        database,
        &[APPEND, ("list", "SELECT * FROM events ORDER BY id DESC LIMIT 3")],
        json!({}),
    )));
    let (hash, end) = (session.trace_hash(), session.now());
    session.seek(SimTime::from_ms(700));
    session.run_until(end);
    assert_eq!(session.trace_hash(), hash);
}

#[test]
fn a_run_reports_the_duplicates_of_a_unique_key_that_spans_shards() {
    let tables =
        "CREATE TABLE users ( -- 0 rows\n id BIGINT PRIMARY KEY,\n email VARCHAR(80) UNIQUE -- 50 values\n)";
    let database = json!({"hash_shards": 4, "query_proxies": 1});
    let session =
        run(scenario(&file(tables, database, &[("sign-up", "INSERT INTO users VALUES (?, ?)")], json!({}))));
    let emails = Vec::from_iter(rows(session.clusters()[0].drained()).iter().map(|row| row[1].to_string()));
    let repeated = BTreeSet::from_iter(
        emails.iter().filter(|own| emails.iter().filter(|other| other == own).count() > 1),
    );
    assert!(repeated.len() > 20);
    assert_eq!(
        report(&session)["clusters"][0]["tables"]["keys_across_shards"][0]["violations"],
        repeated.len()
    );
}

#[test]
fn the_stale_reads_of_a_scatter_are_blamed_on_the_replica_that_is_behind() {
    let tables = "CREATE TABLE posts (id INT PRIMARY KEY, author INT, likes INT, KEY (author)); -- 2000 rows";
    let requests = [
        ("list", "SELECT likes FROM posts WHERE author = ?"),
        ("like", "UPDATE posts SET likes = likes + 1 WHERE id = ?"),
    ];
    let database = json!({"hash_shards": 4, "query_proxies": 1, "replicas": 1, "reads": "replica"});
    let cut = json!({"at_ms": 500, "do": {"partition": {"groups": [{"nodes": ["db-mysql-2-1"]}, {"nodes": ["db-mysql-2-2"]}]}}});
    let session =
        run(scenario(&file(tables, database, &requests, json!({"duration_ms": 5_000, "faults": [cut]}))));
    let explanations = report(&session)["clusters"][0]["explanations"].to_string();
    assert!(
        explanations.contains("db-mysql-2-2") && !explanations.contains("db-mysql-4-2"),
        "{explanations}"
    );
}

#[test]
fn a_large_delete_and_a_long_script_succeed() {
    let tables =
        "CREATE TABLE history ( -- 20000 rows\n id BIGINT PRIMARY KEY,\n year INT, -- 2 values\n KEY (year))";
    let update = json!(["A", "sql", "UPDATE history SET year = year + 1 WHERE id = 20000"]);
    let mut steps = vec![json!(["A", "sql", "DELETE FROM history WHERE id <= 10000"])];
    steps.extend(std::iter::repeat_n(update, 300));
    steps.push(json!(["A", "sql", "SELECT COUNT(*), MAX(year) > 300 FROM history"]));
    let mut file = file(tables, json!({}), &[], json!({"script": {"steps": steps}}));
    file.as_object_mut().unwrap().remove("workload");
    assert_eq!(
        report(&run(scenario(&file)))["clusters"][0]["script"]["answers"][301]["rows"],
        json!([[10_000, 1]])
    );
}
