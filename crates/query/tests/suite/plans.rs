//! What plans say, and how a scale changes it. `tests/program/query.rs` compares them with real systems.

use crate::{cures, data, data_in, explained};
use faultline_tables::database::{Detail, ErrorKind};
use faultline_tables::schema::Store;

const VIDEOS: &str = "
CREATE TABLE channels (id INT PRIMARY KEY, name TEXT); -- 2000 rows
CREATE TABLE videos ( -- 40k rows
  id INT PRIMARY KEY,
  channel_id INT REFERENCES channels,
  kind INT, -- 10 values
  channel_name TEXT -- copy of channels.name
);
CREATE INDEX by_channel ON videos (channel_id);";

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_scale_keeps_the_rows_that_statements_examine_and_write() {
    let full = data_in(Detail::Most, VIDEOS, Store::HashShards);
    let scaled = data(VIDEOS, Store::HashShards);
    assert!(scaled.scale() > 1);
    for (statement, examined, written) in [
        ("SELECT * FROM videos WHERE id = ?", 1.0, 0.0),
        ("SELECT * FROM videos WHERE kind = ?", 40_000.0, 0.0),
        ("SELECT * FROM videos WHERE channel_id = ?", 20.0, 0.0),
        ("SELECT * FROM videos WHERE id BETWEEN 1001 AND 1400", 400.0, 0.0),
        ("SELECT * FROM videos ORDER BY id DESC LIMIT 5", 20.0, 0.0),
        ("SELECT c.name FROM videos v JOIN channels c ON c.id = v.channel_id WHERE v.id = ?", 2.0, 0.0),
        ("UPDATE channels SET name = ? WHERE id = ?", 21.0, 21.0),
    ] {
        for data in [&full, &scaled] {
            let cost = explained(data, statement).unwrap().cost;
            let is_near = |found: f64, wanted: f64| (found - wanted).abs() <= 0.02 * wanted;
            assert!(
                is_near(cost.rows_examined, examined) && is_near(cost.rows_written, written),
                "{statement}: {cost:?} at {:?}",
                data.scale()
            );
        }
    }
}

#[test]
fn range_shards_narrow_a_range_of_the_shard_key_and_hash_shards_do_not() {
    let reach = |store: Store| {
        explained(&data(VIDEOS, store), "SELECT * FROM videos WHERE id < 900").unwrap().routes[0].reach
    };
    assert_eq!([reach(Store::RangeShards), reach(Store::HashShards)], ["some", "every"]);
}

#[test]
fn a_limit_ends_a_join_early_only_if_an_index_has_its_order() {
    let data = data_in(Detail::Most, VIDEOS, Store::Unsharded);
    let join = "SELECT c.name FROM videos v JOIN channels c ON c.id = v.channel_id WHERE v.channel_id = 7";
    let examined = |order: &str| {
        explained(&data, &format!("{join} ORDER BY {order} LIMIT 2")).unwrap().cost.rows_examined
    };
    assert_eq!([examined("v.id"), examined("v.kind")], [2.0 + 2.0, 20.0 + 20.0]);
}

#[test]
fn what_is_not_supported_is_told_apart_from_what_a_store_refuses() {
    for (store, statement, kind, right) in [
        (Store::HashShards, "SELECT name FROM videos", ErrorKind::Invalid, "name"),
        (Store::HashShards, "SELECT id FROM videos, channels", ErrorKind::Invalid, "ambiguous"),
        (
            Store::Ring,
            "SELECT * FROM videos WHERE kind = 2",
            ErrorKind::NeedsFiltering,
            "kind needs filtering",
        ),
        (
            Store::Ring,
            "SELECT v.id FROM videos v JOIN channels c ON c.id = v.channel_id",
            ErrorKind::Refused,
            "no joins",
        ),
        (
            Store::Ring,
            "UPDATE videos SET kind = kind + 1 WHERE id = 1",
            ErrorKind::Refused,
            "needs a counter",
        ),
    ] {
        let error = explained(&data(VIDEOS, store), statement).unwrap_err();
        assert!(error.kind == kind && error.message.contains(right), "{statement}: {error:?}");
    }
}

const POSTS: &str = "
CREATE TABLE follows (reader INT, author INT); -- 2000 rows
CREATE TABLE posts ( -- 10M rows
  id INT PRIMARY KEY,
  author_id INT, -- 200 values
  uri TEXT,
  state INT,
  is_local BOOLEAN
);
CREATE UNIQUE INDEX ON posts (uri) WHERE (uri IS NOT NULL);";

#[test]
fn a_scale_keeps_the_rows_that_are_returned_and_the_partitions_that_are_written() {
    const POSTS: &str = "CREATE TABLE posts ( -- 200k rows
        topic INT, -- 20k values
        id INT,
        author INT, -- 4000 values
        state INT, -- 2 values
        PRIMARY KEY (topic, id));";
    let sql = format!("{POSTS} CREATE INDEX ON posts (author, state, id);");
    let ring = format!(
        "{POSTS} CREATE TABLE by_author ( -- copy of posts
        topic INT, id INT, author INT, state INT, PRIMARY KEY (author, topic, id));"
    );
    let costs = |tables: &str, store: Store, statement: &str| {
        [Detail::Most, Detail::Run]
            .map(|detail| explained(&data_in(detail, tables, store), statement).unwrap().cost)
    };
    let is_near = |[full, scaled]: [f64; 2]| (scaled - full).abs() <= 0.1 * full;
    for statement in [
        "SELECT topic, COUNT(*) FROM posts GROUP BY topic",
        "SELECT author, COUNT(*) FROM posts GROUP BY author LIMIT 3000",
        "SELECT state, COUNT(*) FROM posts GROUP BY state",
        "SELECT author, COUNT(*) FROM posts WHERE author = ? GROUP BY author",
        "SELECT author, COUNT(*) FROM posts WHERE topic = ? GROUP BY author",
        "SELECT COUNT(*) FROM posts",
        "SELECT id FROM posts WHERE author = ? AND state = 1 ORDER BY id LIMIT 15",
    ] {
        let returned = costs(&sql, Store::HashShards, statement).map(|cost| cost.rows_returned);
        assert!(is_near(returned), "{statement}: {returned:?}");
    }
    let partitions = costs(&ring, Store::Ring, "DELETE FROM posts WHERE topic = ?").map(|cost| cost.shards);
    assert!(partitions[0] > 10.0 && is_near(partitions), "{partitions:?}");
}

#[test]
fn scaled_tables_give_the_costs_of_the_declared_ones() {
    let data = data(POSTS, Store::Unsharded);
    let cost = |statement: &str| explained(&data, statement).unwrap().cost;
    assert_eq!(cost("SELECT id FROM posts WHERE state = -7 LIMIT 20").rows_examined, 1e7);
    assert_eq!(cost("SELECT id FROM posts WHERE uri = ?").rows_returned, 1.0);
    assert_eq!(
        cost("SELECT p.id FROM follows f JOIN posts p ON p.id = f.author WHERE f.reader = ?").rows_returned,
        10.0
    );
}

#[test]
fn a_key_is_offered_as_a_shard_key_before_other_columns_and_a_flag_never() {
    let data = data(POSTS, Store::HashShards);
    let keys = |condition: &str| {
        let cures = cures(&data, &[format!("SELECT id FROM posts WHERE {condition}")]);
        Vec::from_iter(cures.into_iter().map(|cure| cure.title).filter(|title| title.starts_with("Shard")))
    };
    assert_eq!(keys("author_id = ? AND state IN (1, 2)"), ["Shard posts by author_id"]);
    assert_eq!(keys("is_local = TRUE"), [""; 0]);
}

#[test]
fn a_flag_is_zero_or_one() {
    let data =
        data("CREATE TABLE t (id INT PRIMARY KEY, gone TINYINT(1), n INT); -- 1000 rows", Store::HashShards);
    for (condition, rows) in [
        ("gone = 0", 500.0),
        ("gone = FALSE", 500.0),
        ("gone = TRUE", 500.0),
        ("gone = '0'", 500.0),
        ("gone < 1", 500.0),
        ("gone >= 0", 1000.0),
        ("gone = 0 AND gone = TRUE", 0.0),
        ("gone = 2", 0.0),
        ("n = 0", 0.0),
    ] {
        let plan = explained(&data, &format!("SELECT id FROM t WHERE {condition}")).unwrap();
        assert_eq!(plan.cost.rows_returned, rows, "{condition}");
    }
}

#[test]
fn a_foreign_key_gets_an_index_where_mysql_gives_it_one() {
    let key = "FOREIGN KEY (a) REFERENCES u (id)";
    for (rest, indexes) in [
        (format!(", {key})"), 1),
        (format!(", KEY (a, id), {key})"), 1),
        (format!(", {key}); CREATE INDEX i ON t (a)"), 1),
        (format!(", KEY (id, a), {key})"), 2),
        (format!("); ALTER TABLE t ADD CONSTRAINT c {key}"), 1),
        (" REFERENCES u)".to_string(), 0),
    ] {
        let text =
            format!("CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE t (id INT PRIMARY KEY, a INT{rest};");
        assert_eq!(data(&text, Store::HashShards).schema().tables[1].indexes.len(), indexes, "{text}");
    }
}

#[test]
fn a_reference_table_is_read_with_the_table_that_it_is_joined_to() {
    let data = data(
        "CREATE TABLE customers (id INT PRIMARY KEY, name TEXT); -- 200 rows
         CREATE REFERENCE TABLE products (id INT PRIMARY KEY, title TEXT); -- 50 rows
         CREATE TABLE orders (id INT PRIMARY KEY, customer_id INT REFERENCES customers, -- 2000 rows
           product_id INT REFERENCES products, KEY (customer_id));",
        Store::HashShards,
    );
    for sources in [
        "customers c, orders o, products p",
        "products p, customers c, orders o",
        "customers c, products p, orders o",
    ] {
        let statement = format!(
            "SELECT c.name, p.title FROM {sources} WHERE o.customer_id = c.id AND p.id = o.product_id AND c.id = ?"
        );
        let cost = explained(&data, &statement).unwrap().cost;
        assert_eq!((cost.queries, cost.rows_returned), (1.0 + 4.0, 10.0), "{sources}");
    }
}

#[test]
fn a_proxy_and_a_server_examine_only_the_rows_that_a_statement_needs() {
    let data = data_in(Detail::Most, VIDEOS, Store::HashShards);
    let count = "(SELECT COUNT(*) FROM videos v WHERE v.channel_id = c.id)";
    let join = "SELECT c.name FROM videos v JOIN channels c ON c.id = v.channel_id";
    // Each channel has 20 videos.
    for (statement, examined, calls) in [
        ("SELECT * FROM videos WHERE id = 1 OR id = 2".to_string(), 2.0, 2.0),
        ("SELECT * FROM videos WHERE (id, kind) IN ((1, 2), (2, 3))".to_string(), 2.0, 2.0),
        ("SELECT MAX(id) FROM videos".to_string(), 4.0, 4.0),
        (format!("SELECT {count} FROM channels c WHERE c.id = ?"), 1.0 + 20.0, 1.0 + 4.0),
        (
            format!("SELECT {count} FROM channels c ORDER BY c.id LIMIT 25"),
            4.0 * 25.0 + 25.0 * 20.0,
            4.0 + 4.0,
        ),
        (format!("{join} ORDER BY v.id DESC LIMIT 25"), 4.0 * 25.0 + 25.0, 4.0 + 4.0),
    ] {
        let plan = explained(&data, &statement).unwrap();
        assert!(plan.cost.rows_examined <= examined && plan.cost.queries <= calls, "{statement}: {plan:?}");
        assert!(plan.reads.iter().all(|read| read.index.is_some()) && !plan.sorted, "{statement}: {plan:?}");
    }
}

#[test]
fn the_explanation_across_shards_tells_what_the_shards_really_read() {
    let data = data_in(Detail::Most, VIDEOS, Store::HashShards);
    let reads = |statement: &str| {
        let plan = explained(&data, statement).unwrap();
        (
            Vec::from_iter(plan.reads.into_iter().map(|read| (read.table, read.index.is_some()))),
            plan.cost.rows_examined,
        )
    };
    let (channels, videos) = ("channels".to_string(), "videos".to_string());
    let (update, examined) = reads(
        "UPDATE videos SET kind = (SELECT COUNT(*) FROM channels c WHERE c.id = videos.channel_id) WHERE id = 5",
    );
    assert!(
        update == [(videos.clone(), true), (channels.clone(), true)] && examined < 5.0,
        "{update:?}, {examined}"
    );
    // A proxy looks up only equal values.
    let range = reads(
        "SELECT (SELECT COUNT(*) FROM videos v WHERE v.channel_id < c.id) FROM channels c WHERE c.id = 2",
    );
    assert_eq!(range, (vec![(channels, true), (videos, false)], 40_001.0));
}

#[test]
fn any_of_an_array_or_of_a_parameter_uses_the_key() {
    // The partial index makes the tables PostgreSQL's.
    let data = data(
        "CREATE TABLE t (id BIGINT PRIMARY KEY, a INT); -- 900 rows\nCREATE INDEX ON t (a) WHERE (a > 0);",
        Store::HashShards,
    );
    for (list, rows) in [("$1", 1.0), ("$1::bigint[]", 1.0), ("ARRAY[1, 2]", 2.0), ("'{1,2,3}'", 3.0)] {
        let cost = explained(&data, &format!("SELECT * FROM t WHERE id = ANY({list})")).unwrap().cost;
        assert_eq!((cost.rows_examined, cost.rows_returned), (rows, rows), "{list}");
    }
}
