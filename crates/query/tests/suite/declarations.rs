//! Reading tables: dumps, sizes, errors, and text that is damaged.

use crate::data;
use faultline_engine::random::mix;
use faultline_query::trial::{Shards, mean_costs};
use faultline_query::{cures::cures, plan_request, print, read_tables};
use faultline_tables::data::{Data, Scale};
use faultline_tables::schema::Store;
use std::collections::BTreeSet;

const MYSQL: &str = include_str!("../../../../tests/inputs/tables/mysqldump.sql");
const POSTGRES: &str = include_str!("../../../../tests/inputs/tables/pg_dump.sql");
const CASSANDRA: &str = include_str!("../../../../tests/inputs/tables/cqlsh.cql");

#[test]
fn dumps_of_mysql_and_postgresql_give_the_same_keys_and_list_what_was_skipped() {
    for (dump, skipped) in [(MYSQL, "INSERT"), (POSTGRES, "CREATE FUNCTION")] {
        for text in
            [dump.to_string(), dump.to_lowercase(), dump.replace('\n', "\r\n"), dump.replace('\n', "\r")]
        {
            let declared = read_tables(&text, Store::HashShards).unwrap();
            let [posts, users] = &declared.schema.tables[..] else { panic!("{declared:?}") };
            let indexes = Vec::from_iter(
                posts.indexes.iter().map(|index| (index.name.as_str(), index.columns.len(), index.is_unique)),
            );
            assert_eq!(indexes, [("posts_key", 1, true), ("posts_by_user", 2, false)]);
            assert_eq!(
                (posts.columns.len(), &posts.shard_key[..], users.columns[1].values),
                (7, &[0][..], 2)
            );
            assert_eq!(posts.columns[1].references.map(|to| to.table), Some(1));
            assert!(declared.skipped.iter().any(|own| own.what == skipped), "{:?}", declared.skipped);
        }
    }
}

#[test]
fn the_output_of_cqlsh_gives_partition_key_clustering_order_and_indexes() {
    let posts = &read_tables(CASSANDRA, Store::Ring).unwrap().schema.tables[0];
    assert_eq!((&posts.shard_key[..], posts.clustering(), posts.columns.len()), (&[0, 1][..], &[2][..], 6));
    assert!(posts.columns[2].is_descending);
    assert_eq!(Vec::from_iter(posts.indexes.iter().map(|index| &index.columns[..])), [[5]]);
}

#[test]
fn printed_tables_read_back_the_same() {
    let copies = include_str!("../../../../fuzz/corpus/sql/shop").split("\n----\n").next().unwrap();
    for (text, store) in [
        (MYSQL, Store::HashShards),
        (POSTGRES, Store::RangeShards),
        (CASSANDRA, Store::Ring),
        (copies, Store::Ring),
    ] {
        let schema = read_tables(text, store).unwrap().schema;
        assert_eq!(read_tables(&print::tables(&schema, 0), store).unwrap().schema, schema);
    }
}

#[test]
fn sizes_are_read_as_people_write_them() {
    let rows = |comment: &str| {
        read_tables(&format!("CREATE TABLE t (id INT); -- {comment}"), Store::HashShards)
            .map(|own| own.schema.tables[0].rows)
    };
    for comment in [
        "1.5M rows",
        "about 1,500,000 rows.",
        "1500k ROWS",
        "1.5 million rows",
        "1_500_000 rows",
        "1.5e6 rows",
    ] {
        assert_eq!(rows(comment), Ok(1_500_000), "{comment}");
    }
    assert_eq!(rows("one row for each user"), Ok(100_000));
    for comment in ["0 rows", "1,5M rows", "9999T rows", "3x rows", "-4 rows"] {
        assert!(rows(comment).unwrap_err().message.contains("is not a size"), "{comment}");
    }
}

#[test]
fn generated_rows_have_unique_keys_and_the_declared_values() {
    let data = data(
        "CREATE TABLE t ( -- 3000 rows
           a INT, -- 70 values, skewed
           b INT, -- 4 values
           c INT, -- 10 values
           d INT, -- 50 values
           PRIMARY KEY (a, b, c));",
        Store::HashShards,
    );
    let keys = BTreeSet::from_iter((0..3_000).map(|row| [0, 1, 2].map(|column| data.value(0, column, row))));
    assert_eq!(keys.len(), 3_000);
    let count =
        |column: usize, value: u32| data.column(0, column).iter().filter(|own| **own == value).count();
    assert!((1..=50).all(|value| count(3, value) == 60));
    assert!(count(0, 1) > 6 * count(0, 10) && count(0, 70) > 0);
}

#[test]
fn an_error_names_its_line_and_what_would_be_right() {
    for (text, line, right) in [
        ("CREATE TABLE a (id INT);\nCREAT TABLE b (id INT);", 2, "CREATE TABLE"),
        ("CREATE TABLE a (\n id INT\n name TEXT\n);", 3, "`,` or `)`"),
        ("CREATE TABLE a (\n id INT PRIMARY KEY\n name TEXT\n);", 3, "`,` or `)`"),
        ("CREATE TABLE a (id INT)\nCREATE TABLE b (id INT);", 2, "`;`"),
        ("CREATE TABLE a (\n id INT,\n SHARD KEY (ide));", 3, "There are: id."),
        ("CREATE TABLE a (id INT);\nCREATE INDEX i ON b (id);", 2, "There are: a."),
        ("CREATE TABLE a (\n id INT, -- copy of a\n n TEXT DEFAULT 'x);", 3, "never closed"),
        (
            "CREATE TABLE a (id INT PRIMARY KEY, n TEXT);\nCREATE TABLE b (\n m TEXT -- copy of a.n\n);",
            3,
            "by other_id",
        ),
    ] {
        let error = read_tables(text, Store::HashShards).unwrap_err();
        assert!(error.line == line && error.message.contains(right), "{text}\n{error}");
    }
}

#[test]
fn long_and_deep_statements_are_refused_without_a_panic() {
    let data = data("CREATE TABLE t (id INT PRIMARY KEY); -- 10 rows", Store::HashShards);
    for condition in [vec!["id = 1"; 10_000].join(" AND "), "(".repeat(100_000), "$a$".repeat(100_001)] {
        assert!(plan_request(&data, &[format!("SELECT * FROM t WHERE {condition}")]).is_err());
    }
}

/// Does what the fuzz target does, on its corpus with words removed, repeated and swapped.
#[test]
fn damaged_text_never_panics() {
    let corpus =
        [include_str!("../../../../fuzz/corpus/sql/shop"), include_str!("../../../../fuzz/corpus/sql/joins")];
    let mut planned = 0;
    for seed in 0..if std::env::var_os("FAULTLINE_LONG").is_some() { 60_000 } else { 600_u64 } {
        let mut words = Vec::from_iter(corpus[seed as usize % 2].split_inclusive([' ', '(', ')', ',']));
        for change in 0..=seed % 2 {
            let [one, other] =
                [0, 1].map(|which| mix(seed << 8 | change << 1 | which) as usize % words.len());
            match mix(seed) % 3 {
                0 => drop(words.remove(one)),
                1 => words[one] = words[other],
                _ => words.swap(one, other),
            }
        }
        let text = words.concat();
        let (tables, statements) = text.split_once("\n----\n").unwrap_or((&text, &text));
        let Ok(declared) =
            read_tables(tables, [Store::HashShards, Store::RangeShards, Store::Ring][seed as usize % 3])
        else {
            continue;
        };
        let data = Data::new(declared.schema, Scale(u64::MAX));
        for statement in statements.split(';') {
            cures(&data, &[statement.to_string()]);
            planned += plan_request(&data, &[statement])
                .map(|plan| mean_costs(&data, &plan, &|_| Shards::even(3)))
                .iter()
                .count();
        }
    }
    assert!(planned > 200, "only {planned} statements reached the planner");
}
