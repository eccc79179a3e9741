//! What decides between models. Each test changes one fact, and the advice has to change with it.

use crate::applications::MAIL;
use crate::{advice, keys, sharded};
use faultline_rows::splitter::Syntax;
use faultline_sharding::Choice;
use faultline_sharding::advice::ChangeKind;
use std::collections::BTreeSet;

fn best(tables: &str, queries: &str) -> String {
    keys(&advice(tables, queries).candidates[0])
}

#[test]
fn a_key_with_three_values_cannot_fill_eight_shards() {
    let tables = |values: u32| {
        format!(
            "CREATE TABLE events ( -- 90M rows\n id BIGINT PRIMARY KEY,\n region INT, -- {values} values\n at INT);"
        )
    };
    let queries = "-- 90 calls\nSELECT * FROM events WHERE region = ? LIMIT 9;\n-- 10 calls\nSELECT * FROM events WHERE id = ?;";
    assert_eq!(best(&tables(3_000), queries), "events(region)");
    let advice = advice(&tables(3), queries);
    let (first, last) = (&advice.candidates[0], advice.candidates.last().unwrap());
    assert_eq!([keys(first), keys(last)], ["events(id)", "events(region)"]);
    assert!(last.single_shard_share > first.single_shard_share && last.warnings[0].contains("only 3 values"));
}

#[test]
fn two_coarse_columns_make_one_key() {
    let tables = "CREATE TABLE cells ( -- 90M rows\n id BIGINT PRIMARY KEY,\n x INT, -- 6 values\n y INT -- 7 values\n);";
    assert_eq!(best(tables, "SELECT * FROM cells WHERE x = ? AND y = ? LIMIT 9"), "cells(x,y)");
}

#[test]
fn of_two_equal_keys_the_skewed_one_loses() {
    let queries = "SELECT * FROM likes WHERE a = ? LIMIT 9; SELECT * FROM likes WHERE b = ? LIMIT 9;";
    for (a, b, expected) in [(", skewed", "", "likes(b)"), ("", ", skewed", "likes(a)")] {
        let tables = format!(
            "CREATE TABLE likes ( -- 90M rows\n id INT PRIMARY KEY,\n a INT, -- 5k values{a}\n b INT -- 5k values{b}\n);"
        );
        assert_eq!(best(&tables, queries), expected);
    }
}

#[test]
fn a_transaction_keeps_its_tables_together() {
    let tables = "CREATE TABLE carts (id BIGINT PRIMARY KEY, total INT); -- 5M rows
                  CREATE TABLE entries (id BIGINT PRIMARY KEY, cart_id BIGINT, sku INT); -- 50M rows";
    let [update, insert] = [
        "UPDATE carts SET total = total + ? WHERE id = ?;",
        "INSERT INTO entries (cart_id, sku) VALUES (?, ?);",
    ];
    let read = "-- 30 calls\nSELECT * FROM entries WHERE id = ?;";
    let apart = format!("-- 100 calls\n{update}\n-- 100 calls\n{insert}\n{read}");
    assert_eq!(best(tables, &apart), "carts(id) entries(id)");
    assert_eq!(
        best(tables, &format!("-- 100 calls\nBEGIN; {update} {insert} COMMIT;\n{read}")),
        "carts(id) entries(cart_id)"
    );
}

#[test]
fn a_transfer_shares_its_bank_and_not_its_account() {
    let tables = "CREATE TABLE accounts ( -- 50M rows\n bank_id INT, -- 2000 values\n id BIGINT, balance INT, PRIMARY KEY (id, bank_id));";
    let update = "UPDATE accounts SET balance = balance + ? WHERE bank_id = ? AND id = ?;";
    let advice = advice(tables, &format!("BEGIN; {update} {update} COMMIT;"));
    let found = Vec::from_iter(advice.candidates.iter().map(|own| (keys(own), own.cross_shard_write_share)));
    assert_eq!(found, [("accounts(bank_id)".to_string(), 0.0), ("accounts(id)".to_string(), 1.0)]);
}

#[test]
fn a_global_index_is_proposed_only_if_its_reads_repay_its_writes() {
    let tables = "CREATE TABLE users (id BIGINT PRIMARY KEY, email VARCHAR(90) UNIQUE); -- 50M rows";
    let indexes = |inserts: u32| {
        let queries = format!(
            "-- 900 calls\nSELECT * FROM users WHERE id = ?;\n-- 50 calls\nSELECT id FROM users WHERE email = ?;\n\
             -- {inserts} calls\nINSERT INTO users VALUES (?, ?);"
        );
        advice(tables, &queries).candidates[0].global_indexes.len()
    };
    assert_eq!([indexes(5), indexes(500)], [1, 0]);
}

#[test]
fn a_joined_table_is_copied_unless_it_is_large_or_often_written() {
    let rates = |rows: &str, updates: u32| {
        let tables = format!(
            "CREATE TABLE rates (id INT PRIMARY KEY, value INT); -- {rows} rows
             CREATE TABLE sales (id BIGINT PRIMARY KEY, rate_id INT REFERENCES rates); -- 900M rows"
        );
        let queries = format!(
            "-- 1000 calls\nSELECT * FROM sales s JOIN rates r ON r.id = s.rate_id WHERE s.id = ?;\n\
             -- {updates} calls\nUPDATE rates SET value = ? WHERE id = ?;"
        );
        best(&tables, &queries)
    };
    assert_eq!(rates("500", 1), "rates() sales(id)");
    assert_eq!([rates("500", 300), rates("40M", 1)], ["rates(id) sales(id)"; 2]);
}

#[test]
fn a_condition_on_the_shard_key_is_proposed_only_where_it_keeps_the_result() {
    let tables = "CREATE TABLE posts (id BIGINT PRIMARY KEY, user_id BIGINT); -- 90M rows
                  CREATE TABLE likes (user_id BIGINT, post_id BIGINT, PRIMARY KEY (user_id, post_id)); -- 90M rows";
    let queries = "-- 900 calls\nSELECT * FROM posts WHERE user_id = ?;\n-- 900 calls\nSELECT * FROM likes WHERE user_id = ?;
                   SELECT * FROM posts WHERE id = ?; SELECT COUNT(*) FROM likes WHERE post_id = ?;";
    let best = advice(tables, queries).candidates.remove(0);
    assert_eq!(keys(&best), "likes(user_id) posts(user_id)");
    assert_eq!(
        Vec::from_iter(best.changes.iter().map(|own| (own.kind, &own.table[..]))),
        [(ChangeKind::AddCondition, "posts")]
    );
}

#[test]
fn adding_the_proposed_tenant_column_keeps_every_query_on_one_shard() {
    let tables =
        "CREATE TABLE orders ( -- 90M rows\n id BIGINT PRIMARY KEY,\n shop_id BIGINT -- 20k values\n);
                  CREATE TABLE items (id BIGINT PRIMARY KEY, order_id BIGINT); -- 300M rows";
    let queries = "-- 900 calls\nSELECT * FROM orders WHERE shop_id = ? LIMIT 9;\n\
                   -- 100 calls\nSELECT * FROM orders o JOIN items i ON i.order_id = o.id WHERE o.shop_id = ? AND o.id = ?;";
    let before = advice(tables, queries).candidates.remove(0);
    let changes =
        Vec::from_iter(before.changes.iter().map(|own| (own.kind, &own.table[..], &own.column[..])));
    assert_eq!(
        (before.single_shard_share, changes),
        (0.9, vec![(ChangeKind::AddColumn, "items", "shop_id")])
    );
    let tables = tables.replace("order_id BIGINT", "order_id BIGINT, shop_id BIGINT");
    let after =
        advice(&tables, &queries.replace("= o.id", "= o.id AND i.shop_id = o.shop_id")).candidates.remove(0);
    assert_eq!((after.single_shard_share, after.changes), (1.0, Vec::new()));
}

#[test]
fn the_best_model_lists_all_changes_that_lead_to_the_tenant() {
    let tables = "CREATE TABLE accounts (id BIGINT PRIMARY KEY); -- 20k rows
        CREATE TABLE contacts (id BIGINT PRIMARY KEY, account_id BIGINT, name TEXT); -- 40M rows
        CREATE TABLE chats (id BIGINT PRIMARY KEY, account_id BIGINT, contact_id BIGINT, at INT); -- 60M rows
        CREATE TABLE messages (id BIGINT PRIMARY KEY, account_id BIGINT, chat_id BIGINT); -- 900M rows
        CREATE TABLE files (id BIGINT PRIMARY KEY, account_id BIGINT, message_id BIGINT); -- 50M rows";
    let queries = |join: &str, condition: &str| {
        format!(
            "-- 50 calls\nSELECT k.name FROM chats c JOIN contacts k ON k.id = c.contact_id{join} WHERE c.account_id = ? LIMIT 25;
             -- 80 calls\nSELECT * FROM messages WHERE chat_id = ?{condition};
             -- 40 calls\nSELECT * FROM files WHERE message_id IN (?, ?){condition};
             -- 20 calls\nUPDATE chats SET at = ? WHERE id = ?{condition};"
        )
    };
    let before = advice(tables, &queries("", ""));
    let printed = Vec::from_iter(before.sections(Choice::Candidate(0)).into_iter().flat_map(|own| own.lines));
    for change in [
        "add chats.account_id = contacts.account_id to the join",
        "add messages.account_id to the WHERE",
        "add files.account_id to the WHERE",
        "knows chats.account_id",
    ] {
        assert_eq!(printed.iter().filter(|own| own.contains(change)).count(), 1, "{change} in {printed:#?}");
    }
    let after = advice(tables, &queries(" AND k.account_id = c.account_id", " AND account_id = ?"));
    let best = &after.candidates[0];
    assert_eq!((&best.title[..], best.single_shard_share, &after.tenant), ("account_id", 1.0, &None));
}

#[test]
fn a_title_counts_all_keys_that_it_does_not_name() {
    let (mut tables, mut queries) = (String::new(), String::new());
    for (name, calls) in [("a", 50), ("b", 40), ("c", 5), ("d", 3), ("e", 2)] {
        tables += &format!("CREATE TABLE t_{name} (id BIGINT PRIMARY KEY, {name} BIGINT); -- 9M rows\n");
        queries += &format!("-- {calls} calls\nSELECT id FROM t_{name} WHERE {name} = ?;\n");
    }
    assert_eq!(advice(&tables, &queries).candidates[0].title, "a + b + 3 more keys");
}

#[test]
fn the_warnings_name_the_foreign_keys_that_the_database_cannot_check() {
    let advice = advice(MAIL.0, MAIL.1);
    for (place, candidate) in advice.candidates.iter().enumerate() {
        let database = sharded(&advice.tables(MAIL.0, Choice::Candidate(place)), Syntax::MySql, "SELECT 1");
        let keys = database.unchecked_keys().into_iter();
        let keys =
            Vec::from_iter(keys.filter_map(|own| {
                Some(format!("{} ({}) → {}", own.table, own.columns.join(", "), own.parent?))
            }));
        let warnings = candidate.warnings.concat();
        assert!(!keys.is_empty() && keys.iter().all(|key| warnings.contains(key)), "{keys:?} in {warnings}");
        assert_eq!(warnings.matches('→').count(), keys.len());
    }
}

#[test]
fn titles_differ_in_more_than_their_number_of_further_keys() {
    let titles = Vec::from_iter(advice(MAIL.0, MAIL.1).candidates.into_iter().map(|own| own.title));
    let named = |title: &String| {
        Vec::from_iter(title.split(" + ").filter(|own| !own.contains(" more key"))).join(" + ")
    };
    assert_eq!(BTreeSet::from_iter(titles.iter().map(named)).len(), titles.len(), "{titles:?}");
    assert!(titles.iter().any(|own| own.contains(" by ")), "{titles:?}");
}
