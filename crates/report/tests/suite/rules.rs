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
        assert_eq!(faultline_session::answers::correctness(&figures).value == "Rule broken", is_broken);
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
