//! The promise `no-rows`: its verdicts are compared with the rows that the servers have.

use super::rows::{fault, file, report, rows};
use faultline_rows::value::Value as SqlValue;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const TICKETS: &str = "
CREATE TABLE seats (id INT PRIMARY KEY); -- 40 rows
CREATE TABLE tickets (id BIGINT PRIMARY KEY, seat INT REFERENCES seats (id)); -- 0 rows
CREATE INDEX by_seat ON tickets (seat);";
const ONCE: &str = "no-rows:SELECT seat FROM tickets GROUP BY seat HAVING COUNT(*) > 1";
const BOOK: &str =
    "SELECT id FROM tickets WHERE seat = :seat; REQUIRE NO ROW; INSERT INTO tickets VALUES (?, :seat)";

fn story(check: &Value) -> Vec<&str> {
    check["story"].as_array().into_iter().flatten().map(|line| line[1].as_str().unwrap()).collect()
}

#[test]
fn a_rule_finds_exactly_the_seats_that_were_sold_twice() {
    let serializable = format!("BEGIN; {BOOK}; COMMIT");
    let cases = [
        (BOOK, json!({}), true),
        (&serializable, json!({}), true),
        (&serializable, json!({"isolation": "serializable"}), false),
        (&serializable, json!({"engine": "postgresql", "isolation": "serializable"}), false),
        (BOOK, json!({"hash_shards": 3, "query_proxies": 1}), true),
    ];
    for (statements, database, is_broken) in cases {
        let more =
            json!({"duration_ms": 500, "workload": {"rate_per_s": 4_000}, "checks": {"promises": [ONCE]}});
        let session = run(scenario(&file(TICKETS, database.clone(), &[("book", statements)], more)));
        let seats = Vec::from_iter(
            rows(session.clusters()[0].drained()).into_iter().filter_map(|row| Some(row.get(1)?.to_string())),
        );
        let twice = BTreeSet::from_iter(
            seats.iter().filter(|own| seats.iter().filter(|other| other == own).count() > 1),
        );
        let check = &report(&session)["checks"][0];
        assert_eq!(
            (check["found"].as_f64(), !twice.is_empty()),
            (Some(twice.len() as f64), is_broken),
            "{database} {statements}"
        );
        let figures = faultline_session::frames::figures(&session, &session.clusters()[0]);
        assert_eq!(faultline_words::answers::correctness(&figures).value == "Rule broken", is_broken);
        // Two requests find the same seat free, and both insert it.
        let story = story(check);
        let asked = Vec::from_iter(
            story.iter().filter_map(|line| line.split_once("WHERE seat = ")).map(|(_, rest)| rest),
        );
        assert!(
            !is_broken || asked.len() == 2 && asked[0] == asked[1] && asked[0].ends_with("no row"),
            "{story:#?}"
        );
        assert_eq!(
            story.iter().filter(|line| line.contains("INSERT")).count(),
            if is_broken { 2 } else { 0 },
            "{story:#?}"
        );
    }
}

#[test]
fn a_rule_about_single_rows_is_broken_by_a_version_that_a_later_write_replaces() {
    let tables =
        "CREATE TABLE accounts (id INT PRIMARY KEY, balance INT); INSERT INTO accounts VALUES (1, 10)";
    let statements = "UPDATE accounts SET balance = -5; UPDATE accounts SET balance = 10";
    for (statements, verdict) in
        [(statements.to_string(), "broken"), (format!("BEGIN; {statements}; COMMIT"), "kept")]
    {
        let more = json!({"workload": {"rate_per_s": 10}, "checks": {"promises": ["no-rows:SELECT * FROM accounts WHERE balance < 0"]}});
        let session = run(scenario(&file(tables, json!({}), &[("dip", &statements)], more)));
        assert_eq!(rows(session.clusters()[0].drained())[0][1], SqlValue::Int(10));
        assert_eq!(report(&session)["checks"][0]["verdict"], verdict);
    }
}

#[test]
fn a_total_is_judged_only_on_a_consistent_state() {
    let tables = "CREATE TABLE accounts (id INT PRIMARY KEY, balance INT);
        INSERT INTO accounts VALUES (1, 0), (2, 0), (3, 0), (4, 0), (5, 0), (6, 0), (7, 0), (8, 0)";
    let debit_then_credit = "UPDATE accounts SET balance = balance - :n WHERE id = :a; UPDATE accounts SET balance = balance + :n WHERE id = :b";
    let verdict = |faults: Value| {
        let rule = "no-rows:SELECT SUM(balance) FROM accounts HAVING SUM(balance) <> 0";
        let more =
            json!({"workload": {"rate_per_s": 1_000}, "faults": faults, "checks": {"promises": [rule]}});
        let session = run(scenario(&file(
            tables,
            json!({"hash_shards": 2, "query_proxies": 1}),
            &[("pay", debit_then_credit)],
            more,
        )));
        let check = report(&session)["checks"][0].clone();
        (check["verdict"].as_str().unwrap().to_string(), story(&check).join("\n"))
    };
    // Requests are half done when the run ends, and finish in its copy.
    assert_eq!(verdict(json!([])).0, "kept");
    let lost_disk = json!({"nodes": {"nodes": ["db-mysql-2-1"]}, "disk_lost": true});
    assert_eq!(verdict(json!([{"at_ms": 0, "for_ms": 100, "do": {"crash": lost_disk}}])).0, "undecided");
    let (broken, story) = verdict(json!([fault(500, 300, "kill", "db-mysql-2-1")]));
    assert!(broken == "broken" && story.contains("ends with an error"), "{broken}: {story}");
    assert_eq!(
        verdict(json!([{"at_ms": 500, "do": {"kill": {"nodes": {"nodes": ["db-mysql-2-1"]}}}}])).0,
        "undecided"
    );
}

#[test]
fn stores_agree_only_if_a_global_index_has_the_entries_of_its_rows() {
    let tables = "CREATE TABLE orders (id BIGINT PRIMARY KEY, parcel BIGINT); -- 0 rows
        CREATE UNIQUE GLOBAL INDEX by_parcel ON orders (parcel);";
    for (across_shards, verdict) in [("best_effort", "broken"), ("two_phase", "kept")] {
        let database =
            json!({"hash_shards": 2, "query_proxies": 1, "transactions": {"across_shards": across_shards}});
        let faults = json!([fault(500, 300, "kill", "db-mysql-2-1")]);
        let more = json!({"workload": {"rate_per_s": 1_500}, "faults": faults, "checks": {"promises": ["stores-agree"]}});
        let session =
            run(scenario(&file(tables, database, &[("order", "INSERT INTO orders VALUES (?, ?)")], more)));
        // An entry has the same two values as its row.
        let all = rows(&session.clusters()[0].idle_after(faultline_engine::SimDuration::from_ms(20_000)));
        let check = &report(&session)["checks"][0];
        assert_eq!(check["verdict"], verdict, "{check}");
        let pairs = BTreeSet::from_iter(
            all.iter().map(|row| BTreeSet::from_iter(row.iter().map(ToString::to_string))),
        );
        assert_eq!(check["found"].as_f64(), Some((2 * pairs.len() - all.len()) as f64));
    }
}

#[test]
fn judging_a_rule_changes_no_trace_hash() {
    let hash = |promises: Value| {
        let session = run(scenario(&file(
            TICKETS,
            json!({}),
            &[("book", BOOK)],
            json!({"checks": {"promises": promises}}),
        )));
        report(&session);
        session.trace_hash()
    };
    assert_eq!(hash(json!([ONCE])), hash(json!([])));
}

#[test]
fn a_wrong_rule_or_request_is_refused_with_its_cause() {
    let refusal = |statements: &str, rule: &str| {
        let file = file(TICKETS, json!({}), &[("book", statements)], json!({"checks": {"promises": [rule]}}));
        faultline_scenario::parse(&file.to_string()).unwrap_err().to_string()
    };
    for (statements, rule, cause) in [
        (BOOK, "no-rows:SELECT nope FROM tickets", "column nope does not exist"),
        (BOOK, "no-rows:DELETE FROM tickets", "neither writes nor locks"),
        (BOOK, "no-rows:", "write a query"),
        ("SELECT 1; REQUIRE ROWS", ONCE, "after the statement"),
        ("BEGIN; SELECT id FROM seats", ONCE, "BEGIN without a COMMIT"),
        ("SELECT 1; DROP TABLE seats", ONCE, "cannot stand here"),
    ] {
        assert!(refusal(statements, rule).contains(cause), "{}", refusal(statements, rule));
    }
}

/// Returns the verdict on each promise, and the report of the design.
fn verdicts(file: &Value) -> (Vec<String>, Value) {
    let report = report(&run(scenario(file)));
    let checks = report["checks"].as_array().unwrap().iter();
    (
        checks.map(|check| check["verdict"].as_str().unwrap().to_string()).collect(),
        report["clusters"][0].clone(),
    )
}

#[test]
fn a_write_that_any_shard_loses_from_a_reference_table_is_lost() {
    let tables = "CREATE REFERENCE TABLE price (id INT PRIMARY KEY, v INT); INSERT INTO price VALUES (1, 10)";
    let database = json!({"hash_shards": 2, "query_proxies": 1, "replicas": 1, "config_nodes": 1, "binlog_send_ms": 500});
    let promises =
        ["no-acknowledged-write-lost", "stores-agree", "no-rows:SELECT MIN(v) FROM price HAVING MIN(v) < 99"];
    for (nodes, expected, lost) in [
        (json!(["db-mysql-1-2"]), ["kept"; 3], 0),
        (json!(["db-mysql-1-1"]), ["broken"; 3], 1),
        (json!(["db-mysql-2-1"]), ["broken"; 3], 1),
        (json!(["db-mysql-1-1", "db-mysql-2-1"]), ["broken", "kept", "broken"], 1),
    ] {
        let steps = json!([{"wait_ms": 200}, ["ada", "sql", "UPDATE price SET v = 99 WHERE id = 1"], {"do": {"crash": {"nodes": {"nodes": nodes}}}}, {"wait_ms": 10_000}]);
        let more =
            json!({"duration_ms": 20_000, "script": {"steps": steps}, "checks": {"promises": promises}});
        let (found, report) =
            verdicts(&file(tables, database.clone(), &[("read", "SELECT v FROM price WHERE id = 1")], more));
        assert_eq!(
            (found, &report["lost_acknowledged_writes"]),
            (expected.map(String::from).into(), &json!(lost)),
            "{nodes}"
        );
    }
}

#[test]
fn a_reference_table_gives_no_alarm_without_a_fault_or_across_a_split() {
    let tables = "CREATE REFERENCE TABLE t (id INT PRIMARY KEY, v INT); -- 20 rows";
    let requests =
        [("write", "UPDATE t SET v = v + 1 WHERE id = ?"), ("read", "SELECT v FROM t WHERE id = ?")];
    let database = json!({"hash_shards": 2, "query_proxies": 1, "spare_shards": 1, "config_nodes": 1, "transactions": {"across_shards": "two_phase"}});
    for faults in [json!([]), json!([{"at_ms": 1_000, "do": {"split": {"shard": 1, "at": "40"}}}])] {
        let promises = ["no-acknowledged-write-lost", "never-older-than:1ms", "stores-agree"];
        let more = json!({"duration_ms": 6_000, "workload": {"rate_per_s": 100}, "faults": faults, "checks": {"promises": promises}});
        let (found, report) = verdicts(&file(tables, database.clone(), &requests, more));
        assert_eq!((found, &report["stale_reads"]), (vec!["kept".to_string(); 3], &json!(0)), "{faults}");
    }
}

#[test]
fn a_rule_reads_the_time_at_which_it_is_judged() {
    let tables = "CREATE TABLE holds (id BIGINT PRIMARY KEY, at DATETIME(3)); -- 0 rows";
    let promises = ["at > NOW(3)", "at < NOW() - INTERVAL 1 SECOND"]
        .map(|own| format!("no-rows:SELECT * FROM holds WHERE {own}"));
    let more =
        json!({"duration_ms": 5_000, "workload": {"rate_per_s": 10}, "checks": {"promises": promises}});
    assert_eq!(
        verdicts(&file(tables, json!({}), &[("hold", "INSERT INTO holds VALUES (?, NOW(3))")], more)).0,
        ["kept", "broken"]
    );
}

#[test]
fn a_limit_within_a_rule_makes_it_one_about_all_rows() {
    let tables = "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 100), (2, 5)";
    let more = json!({"checks": {"promises": ["no-rows:SELECT * FROM (SELECT v FROM t ORDER BY v DESC LIMIT 1) x WHERE v < 100"]}});
    for (statement, verdict) in
        [("DELETE FROM t WHERE id = 1", "broken"), ("UPDATE t SET v = 6 WHERE id = 2", "kept")]
    {
        assert_eq!(verdicts(&file(tables, json!({}), &[("it", statement)], more.clone())).0, [verdict]);
    }
}

#[test]
fn a_ring_that_a_rule_does_not_read_changes_no_verdict() {
    let tables = "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 10)";
    let more = json!({"workload": {"rate_per_s": 10}, "checks": {"promises": ["no-rows:SELECT * FROM t WHERE v < 0"]}});
    let mut file = file(tables, json!({}), &[("dip", "UPDATE t SET v = -1; UPDATE t SET v = 5")], more);
    file["workload"]["data"] = json!({"t": {}, "u": {}});
    let design = &mut file["clusters"][0]["design"];
    design["parts"]["ring"] = json!({"ring": {"tables": "CREATE TABLE u (id INT PRIMARY KEY); -- 0 rows"}});
    design["wires"] = json!([["people", "app"], {"from": "app", "to": "db", "data": ["t"]}, {"from": "app", "to": "ring", "data": ["u"]}]);
    assert_eq!(verdicts(&file).0, ["broken"]);
}

#[test]
fn rows_that_a_join_without_bootstrap_strands_are_lost() {
    for bootstraps in [true, false] {
        let promises = ["no-acknowledged-write-lost", "no-rows:SELECT COUNT(*) FROM t HAVING COUNT(*) <> 20"];
        let more = json!({"duration_ms": 60_000, "workload": {"rate_per_s": 5}, "faults": [{"at_ms": 1_000, "do": {"join": {"node": "db-ring-4"}}}], "checks": {"promises": promises}});
        let mut file = file("", json!({}), &[("read", "SELECT v FROM t WHERE id = ?")], more);
        file["clusters"][0]["design"]["parts"]["db"] = json!({"ring": {"n": 1, "spares": 1, "auto_bootstrap": bootstraps, "tables": "CREATE TABLE t (id INT PRIMARY KEY, v INT); -- 20 rows"}});
        assert_eq!(verdicts(&file).0, [if bootstraps { "kept" } else { "broken" }; 2]);
    }
}

#[test]
fn a_replace_updates_the_copies_of_its_columns() {
    let tables = "CREATE TABLE ch (id INT PRIMARY KEY, name TEXT); INSERT INTO ch VALUES (1, 'old');
        CREATE TABLE vi (id INT PRIMARY KEY, ch_id INT,
          name TEXT -- copy of ch.name by ch_id
        ); INSERT INTO vi VALUES (1, 1, 'old');";
    for statement in ["REPLACE INTO ch VALUES (1, 'new')", "REPLACE INTO vi (id, ch_id) VALUES (1, 1)"] {
        let more = json!({"workload": {"rate_per_s": 5}, "checks": {"promises": ["stores-agree"]}});
        let (found, report) = verdicts(&file(tables, json!({}), &[("it", statement)], more));
        assert!(found == ["kept"] && report["operations"]["ok"].as_u64() > Some(0), "{statement}");
    }
}

#[test]
fn a_rule_does_not_see_the_cells_of_a_ring_that_have_expired() {
    let rule = "no-rows:SELECT COUNT(*) FROM t HAVING COUNT(*) > 25";
    for (ttl_s, verdict) in [(1, "kept"), (60, "broken")] {
        let more =
            json!({"duration_ms": 8_000, "workload": {"rate_per_s": 10}, "checks": {"promises": [rule]}});
        let mut file = file(
            "",
            json!({}),
            &[("add", &format!("INSERT INTO t (id) VALUES (?) USING TTL {ttl_s}"))],
            more,
        );
        file["clusters"][0]["design"]["parts"]["db"] =
            json!({"ring": {"tables": "CREATE TABLE t (id BIGINT PRIMARY KEY); -- 0 rows"}});
        assert_eq!(verdicts(&file).0, [verdict]);
    }
}

#[test]
fn a_restore_to_before_a_merge_or_a_split_loses_the_rows_that_had_moved_in() {
    let tables = "CREATE TABLE u (id INT PRIMARY KEY, v INT); -- 200 rows\nCREATE GLOBAL INDEX ON u (v);";
    let database = json!({"hash_shards": 2, "spare_shards": 1, "query_proxies": 1, "config_nodes": 1, "backups": {"binlog_every_ms": 500}});
    let promises = [
        "no-acknowledged-write-lost",
        "no-rows:SELECT COUNT(*) FROM u HAVING COUNT(*) <> 200",
        "stores-agree",
    ];
    let (merge, split) =
        (json!({"merge": {"shard": 1, "into": 2}}), json!({"split": {"shard": 1, "at": "40"}}));
    for (change, shard, back_ms, crashed, expected) in [
        (&merge, 2, 17_000, None, ["broken"; 3]),
        (&merge, 2, 2_000, None, ["kept"; 3]),
        (&split, 3, 17_000, None, ["broken", "undecided", "undecided"]),
        (&split, 1, 17_000, None, ["kept"; 3]),
        // The crash of a shard that owns no rows changes no verdict.
        (&merge, 2, 17_000, Some("db-mysql-1-1"), ["broken"; 3]),
        (&merge, 2, 17_000, Some("db-mysql-3-1"), ["broken"; 3]),
        (&merge, 2, 2_000, Some("db-mysql-3-1"), ["kept"; 3]),
    ] {
        let crash =
            crashed.map(|node| json!({"at_ms": 19_000, "do": {"crash": {"nodes": {"nodes": [node]}}}}));
        let restore = json!({"at_ms": 20_000, "do": {"restore": {"shard": shard, "back_ms": back_ms}}});
        let faults = [Some(json!({"at_ms": 5_000, "do": change})), crash, Some(restore)];
        let faults = json!(Vec::from_iter(faults.into_iter().flatten()));
        let more = json!({"duration_ms": 60_000, "workload": {"rate_per_s": 10}, "faults": faults, "checks": {"promises": promises}});
        let session =
            run(scenario(&file(tables, database.clone(), &[("read", "SELECT v FROM u WHERE id = ?")], more)));
        let (report, run) = (report(&session), session.clusters()[0].drained());
        let found = [0, 1, 2].map(|check| report["checks"][check]["verdict"].as_str().unwrap());
        assert_eq!(found, expected, "{faults}: {}", report["checks"]);
        // The index has an entry for each row, with the same two values in the other order.
        let stored = rows(run).len() as u64;
        let lost = run.lost_acknowledged_writes();
        assert!(
            (lost == 0) == (stored == 400) && lost <= 400 - stored,
            "{faults}: {lost} lost, {stored} stored"
        );
        assert_eq!(run.recorder().counts.stale_reads > 0, expected[1] == "broken", "{faults}");
    }
}

fn on_ring(tables: &str, statement: &str, promises: &[&str], faults: Value) -> Vec<String> {
    let more = json!({"duration_ms": 8_000, "workload": {"rate_per_s": 5}, "faults": faults, "checks": {"promises": promises}});
    let mut file = file("", json!({}), &[("it", statement)], more);
    file["clusters"][0]["design"]["parts"]["db"] = json!({"ring": {"tables": tables}});
    verdicts(&file).0
}

#[test]
fn a_rule_sees_each_row_of_a_ring_once_whatever_the_type_of_its_key() {
    for key in
        ["inet", "frozen<list<int>>", "frozen<tuple<int, int>>", "tinyint", "timestamp", "blob", "timeuuid"]
    {
        let tables = format!("CREATE TABLE u (k {key} PRIMARY KEY, v int); -- 2 rows");
        let rule = ["no-rows:SELECT COUNT(*) FROM u HAVING COUNT(*) <> 2"];
        assert_eq!(on_ring(&tables, "UPDATE u SET v = 1 WHERE k = ?", &rule, json!([])), ["kept"], "{key}");
    }
    let (tables, rule) = (
        "CREATE TABLE u (ip inet PRIMARY KEY); INSERT INTO u (ip) VALUES ('10.0.0.1');",
        ["no-rows:SELECT * FROM u WHERE ip = '10.0.0.1'"],
    );
    assert_eq!(on_ring(tables, "SELECT * FROM u", &rule, json!([])), ["broken"]);
    assert_eq!(on_ring(tables, "DELETE FROM u WHERE ip = '10.0.0.1'", &rule, json!([])), ["kept"]);
}

#[test]
fn a_ring_that_loses_its_initial_counters_does_not_keep_the_promise() {
    let tables = "CREATE TABLE u (k int PRIMARY KEY, n counter); -- 20 rows";
    let wipe = json!([{"at_ms": 1_000, "for_ms": 200, "do": {"crash": {"nodes": {"parts": ["db"]}, "disk_lost": true}}}]);
    let found = [json!([]), wipe].map(|faults| {
        on_ring(tables, "SELECT n FROM u WHERE k = ?", &["no-acknowledged-write-lost"], faults)
    });
    assert_eq!(found, [["kept"], ["undecided"]]);
}

#[test]
fn a_copy_that_differs_only_in_the_case_of_a_letter_is_wrong() {
    let tables = "CREATE TABLE ch (id INT PRIMARY KEY, name VARCHAR(9)); INSERT INTO ch VALUES (1, 'ada');
        CREATE TABLE vi (id INT PRIMARY KEY, ch_id INT,
          name VARCHAR(9) -- copy of ch.name by ch_id
        ); INSERT INTO vi VALUES (1, 1, 'ada');";
    for (table, verdict) in [("vi", "broken"), ("ch", "kept")] {
        let more = json!({"workload": {"rate_per_s": 5}, "checks": {"promises": ["stores-agree"]}});
        let statement = format!("UPDATE {table} SET name = 'ADA' WHERE id = 1");
        assert_eq!(verdicts(&file(tables, json!({}), &[("it", &statement)], more)).0, [verdict]);
    }
}

#[test]
fn a_read_that_misses_an_insert_of_only_the_key_is_stale() {
    let steps = json!([
        ["ada", "sql", "DELETE FROM u USING TIMESTAMP 1900000000000000 WHERE k = 1"], {"wait_ms": 100},
        ["ada", "sql", "INSERT INTO u (k) VALUES (1)"], {"wait_ms": 200},
        ["ada", "sql", "SELECT v FROM u WHERE k = 1"],
    ]);
    let mut file =
        file("", json!({}), &[("it", "SELECT v FROM u WHERE k = 2")], json!({"script": {"steps": steps}}));
    file["clusters"][0]["design"]["parts"]["db"] =
        json!({"ring": {"tables": "CREATE TABLE u (k int PRIMARY KEY, v int); -- 0 rows"}});
    let report = verdicts(&file).1;
    assert_eq!((&report["lost_acknowledged_writes"], &report["stale_reads"]), (&json!(1), &json!(1)));
}

#[test]
fn statements_that_fail_during_a_restore_are_blamed_on_the_restored_shard() {
    let database = json!({"hash_shards": 3, "query_proxies": 1, "config_nodes": 1, "backups": {}});
    for shard in 1..=3 {
        let faults = json!([{"at_ms": 9_000, "do": {"restore": {"shard": shard, "back_ms": 6_000}}}]);
        let more = json!({"duration_ms": 11_000, "workload": {"rate_per_s": 600}, "faults": faults});
        let requests = [("read", "SELECT v FROM u WHERE id = ?")];
        let session = run(scenario(&file(
            "CREATE TABLE u (id INT PRIMARY KEY, v INT); -- 200 rows",
            database.clone(),
            &requests,
            more,
        )));
        let text = faultline_report::brief::explained(
            &session,
            &faultline_report::run_report::RunReport::of(&session, None, None),
            false,
        );
        assert!(text.contains(&format!("shard {shard} served nothing")), "{text}");
    }
}

#[test]
fn only_a_store_that_a_rule_reads_makes_it_undecided_by_being_down() {
    for (down, verdict) in [("log-mysql-1-1", "kept"), ("db-mysql-1-1", "undecided")] {
        let store = |tables: &str| json!({"database": {"replicas": 0, "tables": tables}});
        let parts = json!({
            "people": {"users": {}}, "app": {"service": {}},
            "db": store(TICKETS), "log": store("CREATE TABLE visits (id INT PRIMARY KEY); -- 10 rows"),
        });
        let requests = json!({
            "look": {"steps": ["SELECT id FROM seats WHERE id = :seat"]},
            "visit": {"steps": ["SELECT id FROM visits WHERE id = :visit"]},
        });
        let session = run(scenario(&json!({
            "version": 1, "name": "two-stores", "title": "Two stores", "duration_ms": 1_000,
            "workload": {"rate_per_s": 50, "keys": 1, "requests": requests, "data": {"shop": {}, "visits": {}}},
            "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], {"from": "app", "to": "db", "data": ["shop"]}, {"from": "app", "to": "log", "data": ["visits"]}]}}],
            "faults": [{"at_ms": 500, "do": {"crash": {"nodes": {"nodes": [down]}}}}],
            "checks": {"promises": [ONCE]},
        })));
        assert_eq!(report(&session)["checks"][0]["verdict"], verdict, "{down}");
    }
}
