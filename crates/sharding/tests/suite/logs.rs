//! The formats of query logs, and what is wrong in them.

use crate::{advice, problem};
use faultline_sharding::advice::Format;
use faultline_sharding::{Advice, Error, advise};
use proptest::prelude::*;

const TABLES: &str = "CREATE TABLE orders (id BIGINT PRIMARY KEY, shop_id BIGINT, note TEXT, at TIMESTAMP, KEY (shop_id)); -- 150 rows
                      CREATE TABLE items (id BIGINT PRIMARY KEY, shop_id BIGINT, order_id BIGINT); -- 150 rows";

/// Returns each query's line, calls and text.
fn queries(advice: &Advice) -> Vec<(usize, f64, &str)> {
    advice.queries.iter().map(|own| (own.line, own.calls, own.text.as_str())).collect()
}

fn unused_lines(advice: &Advice) -> Vec<usize> {
    advice.unused.iter().map(|own| own.line).collect()
}

const READ: &str = "SELECT note FROM orders WHERE shop_id = ?";
const DELETE: &str = "DELETE FROM orders WHERE id = ?";

#[test]
fn comments_give_the_calls_in_their_usual_forms() {
    for (comment, calls) in [
        ("-- 900 calls\n", 900.0),
        ("--1,200 calls\n\n", 1_200.0),
        ("-- list of 2026: 2.5M calls a day\n-- and a remark\n", 2.5e6),
        ("# Calls: 7\n", 7.0),
        ("/* 3 million calls */ ", 3e6),
        ("-- the app calls this\n", 1.0),
    ] {
        let advice = advice(TABLES, &format!("\u{feff}{comment}{READ};\r\n{DELETE}; -- 0.5 calls"));
        let line = comment.matches('\n').count() + 1;
        assert_eq!(queries(&advice), [(line, calls, READ), (line + 1, 0.5, DELETE)], "{comment}");
    }
}

#[test]
fn what_cannot_be_used_is_listed_with_its_line_and_the_rest_goes_on() {
    let log = "SELECT nope FROM orders;\nVACUUM;\nSELECT 1;\n-- 0 calls\nSELECT id FROM items;\nSELECT 'unclosed FROM orders;\n\
               -- 5 calls\nSELECT note FROM orders WHERE shop_id = 7\n-- 4 calls\nselect note  from orders where shop_id=8;\n\
               -- 2 calls\nBEGIN;\nDELETE FROM missing;\nDELETE FROM orders WHERE id = 3;\nCOMMIT;";
    let advice = advice(TABLES, log);
    assert_eq!(queries(&advice), [(8, 9.0, READ), (14, 2.0, DELETE)]);
    assert_eq!(unused_lines(&advice), [1, 2, 3, 5, 6, 13]);
    assert!(advice.unused[0].reason.contains("nope"));
    assert_eq!(advice.unused[2].reason, "it names no table");
    assert!(
        matches!(advise(&problem(TABLES, "VACUUM;")), Err(Error::NoQueries(unused)) if unused.len() == 1)
    );
}

#[test]
fn exports_of_statistics_are_read_with_any_delimiter() {
    let logs = [
        "calls,query\n9,\"SELECT note\nFROM orders WHERE shop_id = $1\"\n3,BEGIN\nmany,SELECT 1\n2,DELETE FROM orders WHERE id = $1\n",
        "sep=;\r\n\"query\";\"calls\"\r\n\"SELECT note FROM orders WHERE shop_id = $1\";9\r\nCOMMIT;3\r\n;1\r\nDELETE FROM orders WHERE id = $1;2",
        "DIGEST_TEXT\tCOUNT_STAR\tQUERY_SAMPLE_TEXT\nSELECT note FROM ...\t9\tSELECT note\\nFROM orders WHERE shop_id = 4\n\
         \nSET x = ?\t1\t\nSELECT note FROM items WHERE ...\t4\tNULL\nDELETE FROM orders WHERE id = ?\t2\t\n",
    ];
    for log in logs {
        let advice = advice(TABLES, log);
        let found = Vec::from_iter(queries(&advice).into_iter().map(|(_, calls, text)| (calls, text)));
        assert_eq!((found, unused_lines(&advice)), (vec![(9.0, READ), (2.0, DELETE)], vec![4, 5]), "{log}");
    }
    assert_eq!(
        queries(&advice(TABLES, &format!("{READ},9\n{DELETE},2\n"))),
        [(1, 9.0, READ), (2, 2.0, DELETE)]
    );
}

#[test]
fn what_servers_leave_out_of_normalised_statements_is_filled_in() {
    let digests = "DIGEST_TEXT,COUNT_STAR\n\
        \"SELECT DISTINCTROW `o` . `note` FROM `orders` `o` WHERE `id` IN (...) AND `at` > `NOW` ( ) - INTERVAL ? DAY LIMIT ?, ... \",3\n\
        \"INSERT INTO `orders` ( `id` , `shop_id` , `note` , `at` ) VALUES ( ?, ... , NOW ( ) ) /* , ... */ \",2\n\
        INSERT INTO `items` VALUES (...) ,1";
    let expected = [
        "SELECT DISTINCT `o`.`note` FROM `orders` `o` WHERE `id` IN (?, ?, ?) AND `at` > NOW() - INTERVAL 1 DAY LIMIT ?, ?",
        "INSERT INTO `orders` (`id`, `shop_id`, `note`, `at`) VALUES (?, ?, ?, NOW())",
        "INSERT INTO `items` VALUES (?, ?, ?)",
    ];
    assert_eq!(Vec::from_iter(advice(TABLES, digests).queries.into_iter().map(|own| own.text)), expected);
    let statistics = "query,calls\n\"SELECT $1 AS one, coalesce(note, $2), date_trunc($3, at) FROM orders \
                      WHERE shop_id = ANY($4) AND at > $5::timestamp - $6::interval AND $7 LIMIT $8\",1";
    let advice = advice(&TABLES.replace(", KEY (shop_id)", ""), statistics);
    assert_eq!((&advice.engine[..], advice.candidates[0].single_shard_share), ("postgresql", 1.0));
}

#[test]
fn slow_logs_count_statements_and_keep_the_transactions_of_connections_apart() {
    let sent = [
        (8, "BEGIN"),
        (9, "SELECT note\n\tFROM orders WHERE shop_id = 1"),
        (8, "INSERT INTO orders (id, shop_id) VALUES (5, 2)"),
        (9, "SELECT note FROM orders WHERE shop_id = 3"),
        (8, "INSERT INTO items (id, shop_id, order_id) VALUES (2, 2, 5)"),
        (8, "COMMIT"),
    ];
    let log = |record: &dyn Fn(u32, &str) -> String| {
        String::from_iter(sent.iter().map(|(id, text)| record(*id, text)))
    };
    let mysql = log(&|id, text| {
        format!("# User@Host: a[a] @ h []  Id: {id}\n# Query_time: 1\nuse db;\nSET timestamp=1;\n{text};\n")
    });
    let lines = log(&|id, text| {
        let start = format!("2026-01-01 00:00:00 UTC [{id}]");
        format!(
            "{start} LOG:  duration: 1 ms  bind S_1: {text}\n{start} LOG:  duration: 2 ms  execute S_1: {text}\n{start} DETAIL:  x\n"
        )
    });
    let csv = log(&|id, text| format!("t,u,d,{id},h,s,1,,t,v,0,LOG,00000,\"statement: {text}\",,\n"));
    let json = log(&|id, text| {
        serde_json::json!({"pid": id, "error_severity": "LOG", "message": format!("statement: {text}")})
            .to_string()
            + "\n"
    });
    // The 2 of the item's id is no shop.
    let transaction = "BEGIN;\nINSERT INTO orders (id, shop_id) VALUES (:id_1, :shop_id_2);\n\
                       INSERT INTO items (id, shop_id, order_id) VALUES (?, :shop_id_2, :id_1);\nCOMMIT";
    let mysql =
        format!("mysqld, Version: 8.4. started with:\nTcp port: 0\nTime   Id Command    Argument\n{mysql}");
    let tables = format!("{TABLES}\nCREATE TABLE shops (id BIGINT PRIMARY KEY); -- 50 rows")
        .replace(", KEY (shop_id)", "");
    for (log, format) in [
        (mysql, Format::MysqlSlowLog),
        (lines, Format::PostgresqlLog),
        (csv, Format::PostgresqlLog),
        (json, Format::PostgresqlLog),
    ] {
        let advice = advice(&tables, &log);
        let found = Vec::from_iter(queries(&advice).into_iter().map(|(_, calls, text)| (calls, text)));
        assert_eq!(
            (advice.format, found, unused_lines(&advice)),
            (format, vec![(2.0, READ), (1.0, transaction)], vec![]),
            "{log}"
        );
    }
}

const WORDS: [&str; 48] = [
    "SELECT * FROM orders",
    "SELECT o.id FROM orders o JOIN items i ON i.order_id = o.id",
    "INSERT INTO items",
    "UPDATE orders SET note =",
    "DELETE FROM items",
    "WHERE",
    "shop_id",
    "id",
    "at",
    "=",
    "<",
    "IN",
    "AND",
    "OR",
    "VALUES",
    "ORDER BY",
    "LIMIT",
    "(",
    ")",
    "(...)",
    ",",
    "...",
    "?",
    "$1",
    ":a",
    "1",
    "'é'",
    "'",
    "\"",
    "`",
    ";",
    ";\n",
    "\n",
    "BEGIN;",
    "COMMIT;",
    "-- 5 calls\n",
    "/*",
    "query,calls\n",
    "# Query_time: 1\n",
    "LOG:  statement:",
    "INTERVAL",
    "NULL",
    "::",
    "\\",
    "id = ?",
    "shop_id = ?",
    "(?, ?, ?)",
    "1e999 calls",
];

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_log_makes_the_advice_panic(words in prop::collection::vec(prop::sample::select(&WORDS[..]), 0..14)) {
        if let Ok(advice) = advise(&problem(TABLES, &words.join(" "))) {
            prop_assert!(advice.candidates.iter().all(|own| own.score.is_finite() && own.keys.len() == 2));
        }
    }
}

#[test]
fn a_parameter_that_is_compared_with_a_computed_text_is_a_text() {
    let tables = "CREATE TABLE shops (id BIGSERIAL PRIMARY KEY, settings JSONB); -- 150 rows";
    let advice = advice(tables, "query,calls\nSELECT id FROM shops WHERE settings ->> $1 = $2,5");
    assert_eq!((advice.queries.len(), unused_lines(&advice)), (1, Vec::new()));
    assert!(!advice.queries[0].text.contains("NULL"), "{}", advice.queries[0].text);
}

#[test]
fn tables_that_fail_in_both_dialects_get_both_errors() {
    let tables = "CREATE TABLE a (id INT);\nCREATE TABLE b (a INT REFERENCES a);\nCREATE TABLE c (id UUID DEFAULT gen_random_uuid())";
    let message = advise(&problem(tables, READ)).unwrap_err().to_string();
    assert!(
        message.starts_with("line 3: ")
            && message.contains("Read as PostgreSQL, the tables fail at line 2: "),
        "{message}"
    );
}

#[test]
fn a_long_name_is_not_cut_within_a_word() {
    let tables = "CREATE TABLE contactgroupmembers (id INT PRIMARY KEY, a INT);
                  CREATE TABLE order_line_item_discount_codes (id INT PRIMARY KEY);";
    let queries = "INSERT INTO contactgroupmembers VALUES (?, ?);
                   INSERT INTO contactgroupmembers (id) VALUES (?);
                   SELECT * FROM order_line_item_discount_codes WHERE id = ?;
                   -- name: list_the_members_of_contactgroups
                   SELECT * FROM contactgroupmembers WHERE id = ?;";
    assert_eq!(
        Vec::from_iter(advice(tables, queries).queries.into_iter().map(|own| own.name)),
        ["add-contactgroupmembers", "contactgroupmembers-2", "select-order-line-item", "list-the-members-of"]
    );
}

#[test]
fn the_shares_of_requests_become_whole_numbers_of_calls() {
    let texts = ["SELECT 1".to_string()];
    for (shares, calls) in
        [([9.0, 1.0], ["9", "1"]), ([0.9, 0.1], ["9", "1"]), ([1000.0, 1.111111], ["100000", "111"])]
    {
        let log = faultline_sharding::logged(
            &shares.map(|share| ("a", share, &texts[..])),
            faultline_rows::splitter::Syntax::MySql,
        );
        assert_eq!(
            Vec::from_iter(log.lines().filter_map(|own| own.strip_prefix("-- ")?.strip_suffix(" calls"))),
            calls
        );
    }
}
