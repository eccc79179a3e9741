//! The fault `sql`, and deploys whose versions send other statements.

use super::size::{LOOK, PLACE, failures, file, orders, reason, reported, with};
use faultline_engine::SimTime;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse::parse;
use serde_json::{Value, json};

fn sql(statement: &str) -> Value {
    json!({"sql": {"statement": statement}})
}

fn database(rows: &str, more: &Value) -> Value {
    json!({"database": with(json!({"tables": orders(rows)}), more)})
}

fn is_kept(file: Value, promise: &str) -> bool {
    let (session, _) = reported(&with(file, &json!({"checks": {"promises": [promise]}})));
    let report = json!(RunReport::of(&session, None, None));
    let verdict = report["checks"][0]["verdict"].as_str().unwrap();
    assert_ne!(verdict, "undecided", "{}", report["checks"]);
    verdict == "kept"
}

#[test]
fn a_dropped_index_is_named_with_the_request_that_used_it() {
    let store =
        database("5M", &json!({"tables": orders("5M") + "CREATE INDEX by_customer ON orders (customer);"}));
    let requests = [LOOK, ("mine", "SELECT id FROM orders WHERE customer = ?")];
    assert_eq!(failures(&reported(&file(&store, &requests, &[])).1, "mine"), 0);
    let (session, _) =
        reported(&file(&store, &requests, &[(1_000, sql("DROP INDEX by_customer ON orders"))]));
    let (_, text) = reason(&session);
    assert!(text.contains("by_customer") && text.contains("“mine”") && !text.contains("“look”"), "{text}");

    let rebuilt = [
        (1_000, sql("DROP INDEX by_customer ON orders")),
        (3_000, sql("CREATE INDEX by_customer ON orders (customer)")),
        (3_500, json!({"skip_ahead": {}})),
    ];
    let long = json!({"duration_ms": 60_000, "workload": {"rate_per_s": 10}});
    let (session, _) = reported(&with(file(&store, &requests, &rebuilt), &long));
    assert!(session.clusters()[0].operations().all(|own| own.ended.is_some() && own.failure.is_none()));
    assert!(reason(&session).1.contains("Without the index by_customer"), "{:?}", reason(&session));
}

#[test]
fn a_statement_ends_although_another_design_has_no_database_for_it() {
    let mut both =
        file(&database("5M", &json!({})), &[LOOK], &[(1_000, sql("ALTER TABLE orders ADD paid INT"))]);
    let ring = file(&json!({"ring": {"tables": orders("5M")}}), &[LOOK], &[]);
    both["clusters"] = json!([
        with(both["clusters"][0].take(), &json!({"design": {"name": "SQL"}})),
        with(ring["clusters"][0].clone(), &json!({"design": {"name": "Ring"}})),
    ]);
    assert!(reported(&both).0.state().begun[0].ended.is_some_and(|at| at < SimTime::from_ms(2_000)));
}

#[test]
fn only_a_migration_that_blocks_makes_requests_fail() {
    for (engine, statement, blocks) in [
        ("postgresql", "CREATE INDEX n ON orders (customer)", true),
        ("postgresql", "CREATE INDEX CONCURRENTLY n ON orders (customer)", false),
        ("postgresql", "ALTER TABLE orders ALTER COLUMN customer TYPE NUMERIC", true),
        ("postgresql", "ALTER TABLE orders ADD COLUMN paid INT DEFAULT 0", false),
        ("mysql", "CREATE INDEX n ON orders (customer)", false),
        ("mysql", "ALTER TABLE orders MODIFY customer DECIMAL(20)", true),
        ("mysql", "ALTER TABLE orders ADD COLUMN paid INT", false),
    ] {
        let report = reported(&file(
            &database("5M", &json!({"engine": engine})),
            &[PLACE],
            &[(1_000, sql(statement))],
        ))
        .1;
        assert_eq!(failures(&report, "place") > 0, blocks, "{engine}: {statement}");
    }
}

#[test]
fn replicas_repeat_a_delete_and_only_an_earlier_state_undoes_it() {
    let missing = |more: Value, restores: bool| {
        let restore = restores.then(|| (4_000, json!({"restore": {"shard": 1, "back_ms": 1_100}})));
        let faults =
            Vec::from_iter([(3_000, sql("DELETE FROM orders WHERE id <= 300"))].into_iter().chain(restore));
        let store = database("1000", &with(json!({"replicas": 2, "config_nodes": 1}), &more));
        let report = reported(&with(file(&store, &[LOOK], &faults), &json!({"duration_ms": 12_000}))).1;
        assert_eq!(report["tables"]["deleted_rows"], 300);
        assert_eq!(report["stale_reads"], 0);
        report["tables"]["missing_rows"].as_u64().unwrap()
    };
    assert_eq!(missing(json!({}), false), 300);
    assert_eq!(missing(json!({"backups": {}}), true), 0);
    assert_eq!(missing(json!({"delayed_replica_ms": 5_000}), true), 0);
    assert_eq!(missing(json!({"delayed_replica_ms": 200}), true), 300);
}

#[test]
fn rules_see_what_an_operator_has_written() {
    for shards in [1, 3] {
        let after = |statements: &[&str], rule: &str| {
            let faults =
                Vec::from_iter((1..).zip(statements).map(|(second, own)| (second * 1_000, sql(own))));
            is_kept(
                file(&database("200", &json!({"hash_shards": shards})), &[PLACE], &faults),
                &format!("no-rows:{rule}"),
            )
        };
        let (negative, too_many) =
            ("SELECT id FROM orders WHERE customer < 0", "SELECT 1 FROM orders HAVING MIN(id) < 0");
        assert!(after(
            &["ALTER TABLE orders ADD COLUMN x INT DEFAULT -1 AFTER id", "UPDATE orders SET note = 'a'"],
            negative
        ));
        assert!(!after(&["UPDATE orders SET customer = -1 WHERE id = 7"], negative));
        assert!(!after(&["INSERT INTO orders VALUES (-5, 1, 'a')"], too_many));
        assert!(after(
            &["INSERT INTO orders VALUES (-5, 1, 'a')", "DELETE FROM orders WHERE id = -5"],
            too_many
        ));
    }
}

fn deploy(look: &str, place: &str) -> Value {
    let statements = json!({"look": [look], "place": [place]});
    json!({"deploy": {"nodes": {"parts": ["app"]}, "rollout": {"pause_ms": 500}, "version": {"statements": statements}}})
}

/// Returns a scenario with three service nodes behind a load balancer.
fn released(faults: &[(u32, Value)]) -> Value {
    let mut file =
        with(file(&database("2000", &json!({})), &[LOOK, PLACE], faults), &json!({"duration_ms": 20_000}));
    let design = &mut file["clusters"][0]["design"];
    design["parts"]["app"] = json!({"service": {"nodes": 3, "start_ms": 200}});
    design["parts"]["lb"] = json!({"load_balancer": {}});
    design["wires"] = json!([["people", "lb"], ["lb", "app"], ["app", "db"]]);
    file
}

#[test]
fn renaming_a_column_breaks_old_or_new_code_whenever_it_is_done() {
    let new = deploy(
        "SELECT remark FROM orders WHERE id = ?",
        "INSERT INTO orders (id, customer, remark) VALUES (?, ?, ?)",
    );
    for at_ms in [1_000, 3_000, 12_000] {
        let (session, report) = reported(&released(&[
            (2_000, new.clone()),
            (at_ms, sql("ALTER TABLE orders RENAME COLUMN note TO remark")),
        ]));
        assert!(failures(&report, "look") > 10, "at {at_ms}");
        assert_eq!(reason(&session).0, "schema_mismatch", "at {at_ms}");
        assert!(
            session.clusters()[0].history().all(|own| own.outcome.is_ok()
                || own.invoked.as_ms_f64() < 13_000.0
                || own.completed.is_none())
        );
    }
}

#[test]
fn expand_and_contract_fails_no_request_and_keeps_every_value() {
    let both = "INSERT INTO orders (id, customer, note, remark) VALUES (?, ?, :note, :note); UPDATE orders SET customer = 1 WHERE id = 1";
    let file = released(&[
        (500, sql("ALTER TABLE orders ADD COLUMN remark TEXT")),
        (1_000, deploy(LOOK.1, both)),
        (7_000, sql("UPDATE orders SET remark = note WHERE remark IS NULL")),
        (
            8_000,
            deploy(
                "SELECT 1 FROM orders WHERE id = ? AND remark IS NOT NULL; REQUIRE ROW",
                "INSERT INTO orders (id, customer, remark) VALUES (?, ?, ?)",
            ),
        ),
        (16_000, sql("ALTER TABLE orders DROP COLUMN note")),
    ]);
    let report = reported(&file).1;
    // A look that finds no value is rejected, which counts here too.
    assert_eq!(report["operations"]["failed"], 0);
    assert_eq!((failures(&report, "look"), failures(&report, "place")), (0, 0));
    // Only the second version writes two rows.
    assert!(report["requests"]["place"]["rows_written"].as_f64().unwrap() > 1.2);
}

#[test]
fn a_version_whose_statement_fits_no_schema_is_refused_with_its_place() {
    let file = released(&[(1_000, deploy("SELECT remrak FROM orders WHERE id = ?", PLACE.1))]);
    let error = parse(&file.to_string()).unwrap_err().to_string();
    assert!(
        error.contains("faults[0].do.deploy.version.statements.look[0]") && error.contains("remrak"),
        "{error}"
    );
}

#[test]
fn mysql_refuses_a_change_that_cannot_use_the_algorithm_or_lock_that_it_asks_for() {
    for (change, is_refused) in [
        ("ADD COLUMN paid INT, ALGORITHM=INSTANT", false),
        ("ADD INDEX n (customer), ALGORITHM=INSTANT", true),
        ("ADD INDEX n (customer), ALGORITHM=INPLACE, LOCK=NONE", false),
        ("MODIFY customer DECIMAL(20), ALGORITHM=INPLACE", true),
        ("MODIFY customer DECIMAL(20), LOCK=NONE", true),
    ] {
        let statement = sql(&format!("ALTER TABLE orders {change}"));
        let (session, report) = reported(&file(&database("5M", &json!({})), &[PLACE], &[(1_000, statement)]));
        assert_eq!(
            session.clusters()[0].operations().next().unwrap().failure.is_some(),
            is_refused,
            "{change}"
        );
        assert_eq!(failures(&report, "place"), 0, "{change}");
    }
}

fn restored(statement: &str, back_ms: u32, requests: &[(&str, &str)]) -> (faultline_session::Session, Value) {
    let store = database("1000", &json!({"replicas": 1, "config_nodes": 1, "backups": {}}));
    let faults = [(5_000, sql(statement)), (8_000, json!({"restore": {"shard": 1, "back_ms": back_ms}}))];
    reported(&with(file(&store, requests, &faults), &json!({"duration_ms": 12_000})))
}

#[test]
fn a_restore_to_a_time_after_a_delete_is_not_blamed_for_its_rows() {
    let report = restored("DELETE FROM orders", 1_000, &[LOOK]).1;
    assert_eq!(
        (&report["tables"]["missing_rows"], &report["lost_acknowledged_writes"]),
        (&json!(1000), &json!(0))
    );
}

#[test]
fn a_restore_is_explained_neither_as_a_failover_nor_as_an_overload() {
    let (session, _) = restored("DROP TABLE orders", 4_000, &[LOOK, PLACE]);
    assert!(session.clusters()[0].operations().all(|own| own.failure.is_none()));
    let text = json!(faultline_session::frames::explanations(&session, 0)).to_string();
    assert!(
        text.contains("schema_mismatch") && !text.contains("failover") && !text.contains("overload"),
        "{text}"
    );
}

#[test]
fn a_restore_that_finds_no_backup_is_explained_as_that() {
    let (session, _) = restored("DROP TABLE orders", 7_000, &[LOOK, PLACE]);
    let text = json!(faultline_session::frames::explanations(&session, 0)).to_string();
    assert!(text.contains("no backup") && !text.contains("copied") && !text.contains("failover"), "{text}");
}

#[test]
fn a_replica_that_still_repeats_a_long_statement_is_behind() {
    let store = database("100M", &json!({"replicas": 1}));
    let faults = [(1_000, sql("DELETE FROM orders")), (2_000, json!({"skip_ahead": {}}))];
    assert_eq!(reported(&file(&store, &[LOOK], &faults)).1["replicas_behind"], 1);
}
