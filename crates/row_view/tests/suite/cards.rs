//! The cards say what each node has.

use crate::run::{Run, VIDEOS};
use faultline_row_view::RowState::*;
use faultline_row_view::{Question, StatementState};
use faultline_session::frames::figures;
use faultline_words::answers::correctness;
use serde_json::json;

fn lagging() -> Run {
    Run::of_store("database", json!({ "replicas": 1, "config_nodes": 1, "binlog_send_ms": 300 }))
}

#[test]
fn a_new_row_is_on_its_way_until_the_replica_has_it() {
    let mut run = lagging();
    run.send(0, "INSERT INTO videos VALUES (9, 'Otters', 0); UPDATE videos SET title = 'Lions' WHERE id = 1");
    run.assert_copies("9", &[("Otters", JustWritten), ("", OnItsWay)]);
    run.assert_copies("1", &[("Lions", JustWritten), ("Cats", Stale)]);
    run.wait(2_000);
    run.assert_copies("9", &[("Otters", Current), ("Otters", Current)]);
    assert_eq!(run.view().loss, None);
}

#[test]
fn a_row_that_only_the_crashed_primary_has_is_lost_once_the_replica_takes_over() {
    let mut run = lagging();
    run.send(0, "INSERT INTO videos VALUES (9, 'Otters', 0)");
    run.crash("db-mysql-1-1");
    run.wait(100);
    assert_eq!(run.view().loss, None, "the primary may still return");
    run.wait(8_000);
    run.assert_copies("9", &[("Otters", Lost), ("", NeverArrived)]);
    assert_eq!(run.last(0).state, StatementState::Wrong);
    assert!(run.send(0, "SELECT * FROM videos WHERE id = 9").rows.is_empty());
    assert_eq!(run.0.clusters()[0].lost_acknowledged_writes(), 1);

    let view = run.view();
    assert!(view.loss.unwrap().contains("db-mysql-1-2"));
    let row = view.groups[0].nodes[0].rows.last().map(|row| row.id.clone());
    let history = faultline_row_view::view(&run.0, 0, &Question { row, ..Question::default() })
        .unwrap()
        .history
        .unwrap();
    assert_eq!(history.events[0].statements, ["INSERT INTO videos VALUES (9, 'Otters', 0)"]);
    assert!(history.events[0].text.contains("Ada") && history.events.last().unwrap().is_lost, "{history:?}");
}

#[test]
fn an_open_transaction_marks_its_rows_until_it_ends() {
    let mut run = Run::of_store("database", json!({ "replicas": 0 }));
    run.send(
        0,
        "BEGIN; UPDATE videos SET title = 'Lions' WHERE id = 1; SELECT * FROM videos WHERE id = 2 FOR UPDATE",
    );
    run.assert_copies("1", &[("Lions", Uncommitted)]);
    run.assert_copies("2", &[("Dogs", Locked)]);
    run.send(0, "ROLLBACK");
    run.assert_copies("1", &[("Cats", Current)]);
    run.assert_copies("2", &[("Dogs", Current)]);
}

#[test]
fn a_ring_node_that_misses_writes_keeps_its_old_cells_beside_the_tombstones_of_the_others() {
    let mut run = Run::of_store("ring", json!({ "nodes": 3, "r": 2, "w": 2 }));
    run.crash("db-ring-3");
    run.wait(15_000);
    run.send(0, "UPDATE videos SET title = 'Lions' WHERE id = 1; DELETE FROM videos WHERE id = 2");
    run.wait(1_500);
    let stored = |id| Vec::from_iter(run.copies(id).into_iter().filter(|(_, state)| *state != Hint));
    assert_eq!(stored("1"), [("Lions".into(), Current), ("Lions".into(), Current), ("Cats".into(), Stale)]);
    assert_eq!(Vec::from_iter(stored("2").into_iter().map(|(_, state)| state)), [Deleted, Deleted, Stale]);
    let view = run.view();
    let row =
        view.groups[0].nodes[0].rows.iter().find(|row| row.cells[0].text.as_deref() == Some("1")).unwrap();
    assert_eq!(Vec::from_iter(row.cells.iter().map(|cell| cell.timestamp.is_some())), [false, true, false]);
}

#[test]
fn a_cache_shows_the_row_that_it_still_serves() {
    let parts = json!({
        "people": { "users": {} }, "app": { "service": {} }, "cache": { "cache": { "ttl_ms": 20_000 } },
        "db": { "database": { "replicas": 0, "tables": VIDEOS } },
    });
    let mut run = Run::of(
        parts,
        json!([["people", "app"], { "from": "app", "to": "cache", "cache": "expire" }, ["app", "db"]]),
    );
    run.send(0, "SELECT title FROM videos WHERE id = 1");
    run.send(0, "UPDATE videos SET title = 'Lions' WHERE id = 1");
    let answer = run.send(0, "SELECT title FROM videos WHERE id = 1");
    assert_eq!((answer.rows[0][0].as_str(), answer.state), ("Cats", StatementState::Wrong));
    assert_eq!(answer.details[0], "from the cache");
    run.assert_copies("1", &[("Lions", JustWritten), ("Cats", Stale)]);
}

#[test]
fn the_initial_rows_are_shown_at_time_zero() {
    for (mut run, copies) in [(lagging(), 2), (Run::of_store("ring", json!({ "nodes": 3 })), 3)] {
        run.0.seek(faultline_engine::SimTime::ZERO);
        run.assert_copies("2", &vec![("Dogs", Current); copies]);
        let view = run.view();
        assert_eq!(view.groups[0].nodes[0].is_primary, !view.is_ring);
        assert!(
            view.groups[0].nodes[0]
                .rows
                .iter()
                .flat_map(|row| &row.cells)
                .all(|cell| cell.timestamp.is_none())
        );
    }
}

#[test]
fn the_cards_show_the_sides_of_a_partition() {
    let mut run = Run::of_store("ring", json!({ "nodes": 3 }));
    run.begin(json!({ "partition": { "groups": [{ "nodes": ["db-ring-1"] }, { "nodes": ["db-ring-2", "db-ring-3"] }] } }));
    let states = Vec::from_iter(run.view().groups.remove(0).nodes.into_iter().map(|card| card.state));
    assert_eq!(states, ["cut off from 2 of 2 nodes", "cut off from db-ring-1", "cut off from db-ring-1"]);
}

#[test]
fn a_typed_write_to_a_generated_row_on_a_ring_has_a_history() {
    let tables =
        "CREATE TABLE videos (id BIGINT PRIMARY KEY, title TEXT, views BIGINT, tags SET<TEXT>); -- 1000 rows";
    for (assignment, is_checked) in [("title = 'Cats'", true), ("tags = tags + {'new'}", false)] {
        let (mut run, text) = (
            Run::of_store("ring", json!({ "tables": tables })),
            format!("UPDATE videos SET {assignment} WHERE id = 5"),
        );
        run.send(0, &text);
        let mut rows = run.view().groups.remove(0).nodes.into_iter().flat_map(|card| card.rows);
        let row = rows.find(|row| row.cells[0].text.as_deref() == Some("5")).map(|row| row.id);
        let events = faultline_row_view::view(&run.0, 0, &Question { row, ..Question::default() })
            .unwrap()
            .history
            .unwrap()
            .events;
        assert_eq!((&*events[0].text, &events[0].statements), ("Written by Ada.", &vec![text]));
        assert_eq!(events.len(), if is_checked { 1 } else { 2 }, "{events:?}");
        let headline = correctness(&figures(&run.0, &run.0.clusters()[0])).value;
        assert_eq!(headline, if is_checked { "Nothing lost" } else { "Partly checked" });
    }
}

#[test]
fn the_cards_of_a_wide_table_show_the_column_that_was_written() {
    let tables = "CREATE TABLE videos (id INT PRIMARY KEY, title TEXT, a INT, b INT, c INT, d INT, views INT); -- 100 rows";
    let mut run = Run::of_store("database", json!({ "tables": tables, "replicas": 0 }));
    run.send(0, "UPDATE videos SET views = 7 WHERE id = 50");
    let view = run.view();
    assert_eq!(view.columns, ["id", "title", "a", "b", "views"]);
    let focused = view.groups[0].nodes[0].rows.iter().find(|row| Some(&row.id) == view.focus.as_ref());
    assert_eq!(focused.unwrap().cells[0].text.as_deref(), Some("50"));
    assert!(
        run.send(0, "ALTER TABLE videos SHARD KEY (a)")
            .summary
            .contains("cannot change how a table is sharded")
    );
}
