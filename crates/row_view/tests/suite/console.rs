//! The answers to typed statements.

use crate::run::{Run, VIDEOS};
use faultline_row_view::StatementState::*;
use serde_json::json;

#[test]
fn a_statement_says_whose_lock_it_waits_for_with_and_without_a_service() {
    let parts = json!({ "people": { "users": {} }, "app": { "service": {} }, "db": { "database": { "tables": VIDEOS } } });
    let with_service = Run::of(parts, json!([["people", "app"], ["app", "db"]]));
    let sharded = Run::of_store("database", json!({ "hash_shards": 2 }));
    for mut run in [Run::of_store("database", json!({})), with_service, sharded] {
        run.send(0, "BEGIN; UPDATE videos SET views = views + 1 WHERE id = 1");
        assert!(run.view().clients[0].is_in_transaction);
        let waiting = run.send(1, "UPDATE videos SET views = views * 2 WHERE id = 1");
        assert!(waiting.state == WaitsForLock && waiting.summary.contains("Ada"), "{waiting:?}");
        assert_eq!(run.send(0, "COMMIT").state, Done);
        assert_eq!(run.last(1).summary, "OK, 1 row.");
        assert_eq!(run.send(1, "SELECT views FROM videos WHERE id = 1").rows, [["22"]]);
    }
}

#[test]
fn one_of_two_deadlocked_clients_fails() {
    let mut run = Run::of_store("database", json!({}));
    run.send(0, "BEGIN; UPDATE videos SET views = 1 WHERE id = 1");
    run.send(1, "BEGIN; UPDATE videos SET views = 2 WHERE id = 2");
    run.send(0, "UPDATE videos SET views = 1 WHERE id = 2");
    run.send(1, "UPDATE videos SET views = 2 WHERE id = 1");
    let [ada, bob] = [0, 1].map(|client| run.last(client));
    assert!(matches!((ada.state, bob.state), (Done, Failed) | (Failed, Done)), "{ada:?} {bob:?}");
    assert!([ada, bob].iter().any(|own| own.summary.starts_with("deadlock")));
}

#[test]
fn an_error_points_at_its_place_in_the_text() {
    let mut run = Run::of_store("database", json!({}));
    let failed = run.send(0, "SELECT 'Käse', titel FROM videos");
    let (from, to) = failed.error_at.unwrap();
    assert_eq!((failed.state, &failed.text[from..to]), (Failed, "titel"));
    for text in [
        "SELEC 1",
        "SELECT 'open",
        "DROP TABLE videos",
        "SELECT * FROM nothing",
        "INSERT INTO videos VALUES (1, '', 0)",
        "€",
    ] {
        assert_eq!(run.send(0, text).state, Failed, "{text}");
    }
    assert_eq!(run.send(0, "SELECT COUNT(*) FROM videos").rows, [["2"]]);
}

#[test]
fn an_answer_names_its_shards_and_an_index_saves_the_scan() {
    let tables = "CREATE TABLE videos (id BIGINT PRIMARY KEY, title TEXT, views BIGINT); -- 1000 rows";
    let mut run = Run::of_store("database", json!({ "hash_shards": 4, "tables": tables }));
    assert!(run.send(0, "SELECT title FROM videos WHERE id = 7").details[0].starts_with("shard "));
    let query = "SELECT id FROM videos WHERE views = -1";
    assert_eq!(run.send(0, query).details[..2], ["all 4 shards, on the primaries", "examined 1,000 rows"]);
    assert_eq!(run.send(0, "CREATE INDEX by_views ON videos (views)").state, Done);
    let indexed = run.send(0, query);
    assert!(!indexed.details.iter().any(|own| own.starts_with("examined")), "{indexed:?}");
}

#[test]
fn a_statement_to_a_database_that_is_down_fails_and_the_next_one_works_again() {
    let mut run = Run::of_store("database", json!({ "replicas": 1, "config_nodes": 1 }));
    run.crash("db-mysql-1-1");
    assert_eq!(run.send(0, "DELETE FROM videos WHERE id = 1").state, Failed);
    run.wait(8_000);
    assert_eq!(run.send(0, "SELECT title FROM videos WHERE id = 1").rows, [["Cats"]]);
}

#[test]
fn a_read_right_after_the_answer_to_a_write_can_be_stale() {
    let mut run =
        Run::of_store("database", json!({ "replicas": 1, "reads": "replica", "binlog_send_ms": 2_000 }));
    let read =
        run.send(0, "UPDATE videos SET title = 'Lions' WHERE id = 1; SELECT title FROM videos WHERE id = 1");
    assert_eq!((read.rows.concat(), read.state), (vec!["Cats".to_string()], Wrong));
    run.wait(2_100);
    let read = run.send(0, "SELECT title FROM videos WHERE id = 1");
    assert_eq!((read.rows.concat(), read.state), (vec!["Lions".to_string()], Done));
}

#[test]
fn on_postgresql_a_statement_waits_too_and_a_failed_transaction_commits_nothing() {
    let mut run = Run::of_store("database", json!({ "engine": "postgresql" }));
    run.send(0, "BEGIN; UPDATE videos SET views = 11 WHERE id = 1");
    let (before, waiting) = (run.0.now(), run.send(1, "UPDATE videos SET views = views * 2 WHERE id = 1"));
    assert!(waiting.state == WaitsForLock && run.0.now().since(before).as_ms_f64() < 50.0, "{waiting:?}");
    run.send(0, "SELECT nothing FROM videos");
    assert!(run.view().clients[0].has_failed);
    let commit = run.send(0, "COMMIT");
    assert!(commit.state == Failed && commit.summary.starts_with("ROLLBACK"), "{commit:?}");
    assert_eq!(run.send(0, "SELECT views FROM videos WHERE id = 1").rows, [["20"]]);
    assert_eq!(run.send(0, "BEGIN; COMMIT").state, Done);
}

#[test]
fn postgresql_reports_the_deadlock_of_two_clients_before_they_time_out() {
    let mut run = Run::of_store("database", json!({ "engine": "postgresql" }));
    run.send(0, "BEGIN; UPDATE videos SET views = 1 WHERE id = 1");
    run.send(1, "BEGIN; UPDATE videos SET views = 2 WHERE id = 2");
    run.send(0, "UPDATE videos SET views = 1 WHERE id = 2");
    run.send(1, "UPDATE videos SET views = 2 WHERE id = 1");
    let [ada, bob] = [0, 1].map(|client| run.last(client));
    // Ada has waited longer, so her check comes first.
    assert_eq!((ada.state, bob.state), (Failed, Done), "{ada:?} {bob:?}");
    assert!(ada.details.contains(&"SQLSTATE 40P01".to_string()), "{ada:?}");
}

#[test]
fn a_lock_wait_ends_with_the_servers_error_and_writes_nothing() {
    for shards in [1, 2] {
        let mut run = Run::of_store("database", json!({ "hash_shards": shards }));
        run.send(0, "BEGIN; UPDATE videos SET views = 1 WHERE id = 1");
        run.send(1, "UPDATE videos SET views = 2 WHERE id = 1");
        run.wait(3_000);
        assert!(run.last(1).summary.starts_with("lock wait timeout"), "{:?}", run.last(1));
        run.send(0, "COMMIT");
        assert_eq!(run.send(1, "SELECT views FROM videos WHERE id = 1").rows, [["1"]]);
    }
}

const HUGE: &str = "CREATE TABLE videos (id BIGINT PRIMARY KEY, title TEXT, views BIGINT); -- 900M rows";

#[test]
fn a_server_cancels_a_statement_that_would_work_for_minutes() {
    for shards in [1, 4] {
        let mut run = Run::of_store("database", json!({ "hash_shards": shards, "tables": HUGE }));
        let before = run.send(0, "SELECT views FROM videos WHERE id = 7").rows;
        for text in [
            "SELECT SUM(views) FROM videos",
            "SELECT MAX(title) FROM videos",
            "UPDATE videos SET views = -1 WHERE id + 0 = 7",
        ] {
            let answer = run.send(0, text);
            assert!(answer.summary.starts_with("statement timeout"), "{shards} {answer:?}");
        }
        assert_eq!(run.send(0, "SELECT views FROM videos WHERE id = 7").rows, before);
    }
}

#[test]
fn a_ring_answers_again_soon_after_a_scan_has_timed_out() {
    let mut run = Run::of_store("ring", json!({ "tables": HUGE }));
    assert_eq!(run.send(0, "SELECT id FROM videos WHERE views = -1 ALLOW FILTERING").state, Failed);
    run.wait(1_000);
    assert_eq!(run.send(0, "SELECT id FROM videos WHERE id = 7").rows, [["7"]]);
}

#[test]
fn a_client_is_told_that_it_has_used_up_its_statements() {
    let mut run = Run::of_store("database", json!({}));
    for _ in 0..5 {
        assert_eq!(run.send(0, &"COMMIT;".repeat(1_000)).state, Done);
    }
    let refused = run.send(0, "DELETE FROM videos; DELETE FROM videos");
    assert!(refused.state == Failed && refused.summary.contains("at most 5000"), "{refused:?}");
    assert_eq!(run.send(1, "SELECT COUNT(*) FROM videos").rows, [["2"]]);
}

#[test]
fn shards_say_what_they_cannot_do_alone() {
    let tables =
        "CREATE TABLE videos (id BIGINT PRIMARY KEY AUTO_INCREMENT, title VARCHAR(9) UNIQUE, views INT);
        INSERT INTO videos VALUES (1, 'Cats', 0); CREATE GLOBAL INDEX by_views ON videos (views)";
    let mut run = Run::of_store("database", json!({ "hash_shards": 4, "tables": tables }));
    let details = Vec::from_iter(
        (0..4).flat_map(|own| run.send(0, &format!("INSERT INTO videos (title) VALUES ('{own}')")).details),
    );
    assert!(details.contains(&"shard 1 keeps the sequence of ids".to_string()), "{details:?}");
    assert_eq!(run.view().note.unwrap(), "Each shard checks UNIQUE (title) only among its own rows.");
    let plan = run.send(0, "EXPLAIN SELECT title FROM videos WHERE views = 3").rows;
    assert!(plan[0][0].starts_with("Read the global index by_views"), "{plan:?}");
}

#[test]
fn an_update_says_when_it_overwrites_a_change_that_its_client_has_not_seen() {
    for (lock, value, is_lost_update) in
        [("", "15", true), ("", "views + 5", false), ("FOR UPDATE", "25", false)]
    {
        let (mut run, read) = (
            Run::of_store("database", json!({})),
            format!("BEGIN; SELECT views FROM videos WHERE id = 1 {lock}"),
        );
        run.send(0, &read);
        run.send(1, &read);
        assert_eq!(run.send(0, "UPDATE videos SET views = 20 WHERE id = 1").summary, "OK, 1 row.");
        assert_eq!(run.send(0, "COMMIT").summary, "OK.");
        let answer = run.send(1, &format!("UPDATE videos SET views = {value} WHERE id = 1; COMMIT"));
        assert_eq!(
            (answer.state, answer.summary.contains("a lost update")),
            (Done, is_lost_update),
            "{answer:?}"
        );
    }
}

#[test]
fn a_ring_takes_the_insert_that_a_database_takes_and_says_that_it_has_no_transactions() {
    let mut run = Run::of_store("ring", json!({}));
    assert!(run.send(0, "BEGIN").summary.starts_with("a ring has no transactions"));
    assert_eq!(run.send(0, "INSERT INTO videos VALUES (3, 'Fish', 0)").state, Done);
    run.wait(100);
    assert_eq!(run.send(0, "SELECT title, views FROM videos WHERE id = 3").rows, [["Fish", "0"]]);
    assert_eq!(run.send(0, "INSERT INTO videos (title) VALUES ('No key')").state, Failed);
}

#[test]
fn an_index_can_be_added_by_alter_table_but_a_column_cannot() {
    let mut run = Run::of_store("database", json!({}));
    assert_eq!(run.send(0, "ALTER TABLE videos ADD INDEX by_views (views)").state, Done);
    assert!(
        run.send(0, "EXPLAIN SELECT id FROM videos WHERE views = 3")
            .rows
            .concat()
            .concat()
            .contains("by_views")
    );
    assert_eq!(run.send(0, "ALTER TABLE videos ADD INDEX again (views), ADD COLUMN likes INT").state, Failed);
}

#[test]
fn the_headline_counts_a_failure_as_soon_as_the_console_shows_it() {
    let mut run = Run::of_store("database", json!({}));
    run.begin(json!({ "kill": { "nodes": { "parts": ["db"] } } }));
    assert_eq!(run.send(0, "SELECT title FROM videos WHERE id = 1").state, Failed);
    let answered = faultline_session::frames::figures(&run.0, &run.0.clusters()[0]).answers.answered;
    assert!(answered < Some(1.0), "{answered:?}");
}
