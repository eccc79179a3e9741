//! Reading tables: dumps, sizes, errors, and text that is damaged.

use crate::{cures, data, explained, read_tables};
use faultline_engine::random::mix;
use faultline_query::print;
use faultline_tables::schema::Store;

const MYSQL: &str = include_str!("../../../../tests/inputs/tables/mysqldump.sql");
const POSTGRES: &str = include_str!("../../../../tests/inputs/tables/pg_dump.sql");
const CASSANDRA: &str = include_str!("../../../../tests/inputs/tables/cqlsh.cql");

#[test]
fn dumps_of_mysql_and_postgresql_give_the_same_keys_and_list_what_was_skipped() {
    // MySQL indexes only a prefix of `key`.
    let (key, by_user) = (("posts_key", 1, true), ("posts_by_user", 2, false));
    for (dump, skipped, wanted) in
        [(MYSQL, "LOCK", &[by_user][..]), (POSTGRES, "CREATE FUNCTION", &[key, by_user])]
    {
        for text in [
            dump.to_string(),
            dump.to_lowercase()
                .replace("copy public.users (id, is_admin) from", "COPY public.users (id, is_admin) FROM"),
            dump.replace('\n', "\r\n"),
            dump.replace('\n', "\r"),
        ] {
            let declared = read_tables(&text, Store::HashShards).unwrap();
            let [posts, users] = &declared.schema().tables[..] else { panic!("{declared:?}") };
            let indexes = Vec::from_iter(
                posts.indexes.iter().map(|index| (index.name.as_str(), index.columns.len(), index.is_unique)),
            );
            assert_eq!(indexes, wanted);
            assert_eq!(
                (posts.columns.len(), &posts.shard_key[..], users.columns[1].values),
                (7, &[0][..], 2)
            );
            assert_eq!(posts.columns[1].references.map(|to| to.table), Some(1));
            assert!(declared.skipped().iter().any(|own| own.what == skipped), "{:?}", declared.skipped());
        }
    }
}

#[test]
fn the_output_of_cqlsh_gives_partition_key_clustering_order_and_indexes() {
    let declared = read_tables(CASSANDRA, Store::Ring).unwrap();
    let posts = &declared.schema().tables[0];
    assert_eq!((&posts.shard_key[..], posts.clustering(), posts.columns.len()), (&[0, 1][..], &[2][..], 6));
    assert!(posts.columns[2].is_descending);
    assert_eq!(Vec::from_iter(posts.indexes.iter().map(|index| &index.columns[..])), [[5], [4]]);
}

#[test]
fn printed_tables_read_back_the_same() {
    let copies = include_str!("../../../../fuzz/corpus/sql/shop").split("\n----\n").next().unwrap();
    for (text, store) in [
        (MYSQL, Store::HashShards),
        (MYSQL, Store::RangeShards),
        (CASSANDRA, Store::Ring),
        (copies, Store::Ring),
    ] {
        let schema = read_tables(text, store).unwrap().schema().clone();
        let printed = print::tables(&schema, 0);
        assert_eq!(print::tables(read_tables(&printed, store).unwrap().schema(), 0), printed);
    }
}

#[test]
fn sizes_are_read_as_people_write_them() {
    let rows = |comment: &str| {
        read_tables(&format!("CREATE TABLE t (id INT); -- {comment}"), Store::HashShards)
            .map(|own| own.schema().tables[0].rows)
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
    for comment in ["1,5M rows", "9999T rows", "3x rows", "-4 rows"] {
        assert!(rows(comment).unwrap_err().message.contains("is no size"), "{comment}");
    }
}

#[test]
fn generated_rows_have_unique_keys_and_the_declared_values() {
    let data = data(
        "CREATE TABLE t ( -- 3000 rows
           a INT, -- 70 values, skewed
           b INT, -- 4 values
           c INT,
           d INT, -- 50 values
           PRIMARY KEY (a, b, c));",
        Store::HashShards,
    );
    let returned = |query: &str| explained(&data, query).unwrap().cost.rows_returned;
    assert_eq!(returned("SELECT DISTINCT a, b, c FROM t"), 3_000.0);
    let count = |column: &str, value: u32| returned(&format!("SELECT * FROM t WHERE {column} = {value}"));
    assert!((1..=50).all(|value| count("d", value) == 60.0));
    assert!(count("a", 1) > 6.0 * count("a", 10) && count("a", 70) > 0.0);
}

#[test]
fn an_error_names_its_line_and_what_would_be_right() {
    for (text, line, right) in [
        ("CREATE TABLE a (id INT);\nCREAT TABLE b (id INT);", 2, "an SQL statement"),
        ("CREATE TABLE a (\n id INT\n name TEXT\n);", 3, "',' or ')'"),
        ("CREATE TABLE a (\n id INT PRIMARY KEY\n name TEXT\n);", 3, "',' or ')'"),
        ("CREATE TABLE a (id INT)\nCREATE TABLE b (id INT);", 2, "end of statement"),
        ("CREATE TABLE a (\n id INT,\n SHARD KEY (ide));", 1, "the columns are id"),
        ("CREATE TABLE a (id INT);\nCREATE INDEX i ON b (id);", 2, "the tables are a"),
        ("CREATE TABLE a (\n id INT, -- copy of a\n n TEXT DEFAULT 'x);", 3, "Unterminated string"),
        (
            "CREATE TABLE a (id INT PRIMARY KEY, n TEXT);\nCREATE TABLE b (\n m TEXT -- copy of a.n\n);",
            2,
            "copy of a.n by",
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
        assert!(explained(&data, &format!("SELECT * FROM t WHERE {condition}")).is_err());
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
        let Ok(data) =
            read_tables(tables, [Store::HashShards, Store::RangeShards, Store::Ring][seed as usize % 3])
        else {
            continue;
        };
        for statement in statements.split(';') {
            cures(&data, &[statement.to_string()]);
            planned += usize::from(explained(&data, statement).is_ok());
        }
    }
    assert!(planned > 200, "only {planned} statements reached the planner");
}
