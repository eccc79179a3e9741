//! The diagram of tables, and the edits that it offers.

use crate::applications::{MAIL, TPCC};
use crate::{hundred_tables, sharded};
use faultline_query::open;
use faultline_rows::splitter::Syntax;
use faultline_sharding::declarations::{with_index, with_placement};
use faultline_sharding::diagram::{Card, Diagram, Line, Role};
use faultline_tables::database::{Detail, Source};

#[test]
fn no_card_overlaps_another_or_lies_under_a_line_at_any_width() {
    for (tables, query) in
        [(hundred_tables(), "SELECT * FROM t1"), (TPCC.0.to_string(), "SELECT * FROM item")]
    {
        let database = sharded(&tables, Syntax::MySql, query);
        let schema = database.schema();
        for (width, chosen) in [300.0, 700.0, 1_230.0]
            .into_iter()
            .flat_map(|width| [None, Some(0), Some(6)].map(|own| (width, own)))
        {
            let Diagram { card_width, height, cards, lines } = Diagram::new(schema, 0, width, chosen);
            let meets = |card: &Card, (left, top): (f32, f32), (right, bottom): (f32, f32)| {
                left.max(right) > card.x
                    && left.min(right) < card.x + card_width
                    && top.max(bottom) > card.y
                    && top.min(bottom) < card.y + card.height
            };
            assert!(card_width >= 210.0 && cards.len() == schema.tables.len());
            for card in &cards {
                let corner = (card.x + card_width, card.y + card.height);
                assert!(corner.0 <= width && corner.1 <= height, "{card:?} sticks out");
                assert_eq!(
                    cards.iter().filter(|other| meets(other, (card.x, card.y), corner)).count(),
                    1,
                    "{card:?} overlaps"
                );
                assert!(
                    card.rows.iter().any(|row| row.role == Some(Role::ShardKey))
                        || schema.tables[card.table].shard_key.is_empty()
                );
                assert!(chosen != Some(card.table) || card.hidden == 0);
            }
            // One schema has too many tables for all lines, and the other too many references that are not declared.
            assert_eq!(lines.is_empty(), chosen.is_none());
            for line in &lines {
                assert!(
                    line.points.iter().all(|(x, y)| (0.0..=width).contains(x) && (0.0..=height).contains(y)),
                    "{line:?} sticks out"
                );
                for &[from, to] in line.points.array_windows() {
                    assert!(
                        (from.0 == to.0 || from.1 == to.1) && !cards.iter().any(|card| meets(card, from, to)),
                        "{line:?} at {width}"
                    );
                }
            }
        }
    }
}

#[test]
fn among_many_references_only_the_chosen_table_shows_those_that_are_not_declared() {
    let lines = |count: usize, chosen: Option<usize>| {
        let children = (0..count)
            .map(|own| format!("CREATE TABLE t{own} (id INT PRIMARY KEY, shop_id INT, user_id INT);"));
        let tables = "CREATE TABLE shops (id INT PRIMARY KEY); CREATE TABLE users (id INT PRIMARY KEY, shop_id INT REFERENCES shops);";
        let database =
            sharded(&(tables.to_string() + &String::from_iter(children)), Syntax::MySql, "SELECT 1");
        Diagram::new(database.schema(), 0, 1_230.0, chosen).lines.len()
    };
    assert_eq!([lines(4, None), lines(5, None), lines(5, Some(2))], [9, 1, 3]);
}

#[test]
fn given_rows_and_global_indexes_follow_a_new_shard_key() {
    let rows = Vec::from_iter((1..=40).map(|id| format!("({id}, {}, 'u{id}')", 100 + id % 10))).join(", ");
    let plain = format!(
        "CREATE TABLE users (id INT PRIMARY KEY, team INT, name VARCHAR(9));\nINSERT INTO users VALUES {rows};"
    );
    let dumped = format!(
        "{plain}\nALTER TABLE users ADD CHECK (id > 0);\nCREATE UNIQUE GLOBAL INDEX by_name ON users (name)"
    );
    let cost = |text: &str, syntax: Syntax, condition: &str| {
        let source =
            sharded(text, syntax, &format!("SELECT * FROM users WHERE {condition}")).source().clone();
        let trial = open(&Source { detail: Detail::Run, ..source }).unwrap().trial(0).unwrap();
        (trial.mean_calls, trial.rows_returned)
    };
    for (mut text, syntax) in
        [(plain, Syntax::MySql), (dumped.clone(), Syntax::MySql), (dumped, Syntax::PostgreSql)]
    {
        let mut edit = |key: &[usize], indexed: Option<usize>| {
            let database = sharded(&text, syntax, "SELECT 1");
            let (schema, table) =
                (database.schema(), &database.schema().tables[database.schema().find("users").unwrap()]);
            text = indexed.map_or_else(
                || with_placement(&text, table, key),
                |column| with_index(&text, schema, table, column, true),
            );
            ["team = 103", "id = 7"].map(|condition| cost(&text, syntax, condition))
        };
        assert_eq!(edit(&[1], None), [(1.0, 4.0), (8.0, 1.0)]);
        assert_eq!(edit(&[], Some(0)), [(1.0, 4.0), (2.0, 1.0)]);
        assert_eq!(edit(&[2], None), [(8.0, 4.0), (2.0, 1.0)]);
        assert_eq!(edit(&[], None), [(1.0, 4.0), (1.0, 1.0)]);
        assert_eq!(edit(&[0], None), [(8.0, 4.0), (1.0, 1.0)]);
        assert_eq!(text.matches("ALTER TABLE users S").count(), 1, "{text}");
    }
}

#[test]
fn lines_to_different_targets_share_no_segment() {
    let segments = |line: &Line| {
        let sorted = |[one, other]: &[(f32, f32); 2]| {
            [(one.0.min(other.0), one.0.max(other.0)), (one.1.min(other.1), one.1.max(other.1))]
        };
        Vec::from_iter(line.points.array_windows().map(sorted))
    };
    let share = |one: [(f32, f32); 2], other: [(f32, f32); 2]| {
        [(0, 1), (1, 0)].into_iter().any(|(across, along)| {
            let is_in_line = one[across].0 == one[across].1 && one[across] == other[across];
            is_in_line && one[along].0 <= other[along].1 && other[along].0 <= one[along].1
        })
    };
    for tables in [MAIL.0, TPCC.0, &hundred_tables()] {
        let database = sharded(tables, Syntax::MySql, "SELECT 1");
        for width in [300.0, 700.0, 900.0, 1_230.0] {
            for chosen in [None, Some(0), Some(2), Some(4)] {
                let lines = Diagram::new(database.schema(), 0, width, chosen).lines;
                for (one, other) in lines.iter().flat_map(|one| lines.iter().map(move |other| (one, other))) {
                    let meets = |own| segments(other).into_iter().any(|theirs| share(own, theirs));
                    assert!(
                        one.to == other.to || !segments(one).into_iter().any(meets),
                        "{one:?} and {other:?} at {width}"
                    );
                }
            }
        }
    }
}
