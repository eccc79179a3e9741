//! The runs of the proposed designs.

use crate::applications::COMMERCE;
use crate::{advice, hundred_tables, sharded};
use faultline_query::open;
use faultline_rows::splitter::Syntax;
use faultline_sharding::advice::Run;
use faultline_sharding::{Advice, Choice};
use faultline_tables::database::{Detail, Source};

fn run_all(tables: &str, queries: &str) -> Advice {
    let mut advice = advice(tables, queries);
    while let Some(choice) = advice.next_run() {
        advice.set_run(choice, Ok(advice.run(tables, choice).unwrap()));
    }
    advice
}

fn busiest(run: &Run) -> f64 {
    run.shard_load.iter().copied().fold(0.0, f64::max)
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_runs_agree_with_the_ranking_by_plan() {
    let advice = run_all(COMMERCE.0, COMMERCE.1);
    let runs = Vec::from_iter(advice.candidates.iter().map(|own| own.run.as_ref().unwrap()));
    assert!(runs.len() >= 3 && runs.iter().map(|run| busiest(run)).is_sorted(), "{runs:?}");
    assert!(runs.into_iter().chain(&advice.ring.run).all(|run| run.answered_share == Some(1.0)));
}

#[test]
fn a_key_with_three_values_leaves_shards_idle_and_reference_tables_load_all() {
    let tables = "CREATE TABLE events ( -- 3000 rows\n id BIGINT PRIMARY KEY,\n region INT -- 3 values\n);
                  CREATE TABLE rates (id INT PRIMARY KEY); -- 20 rows";
    let used = |queries: &str, choice: fn(usize) -> usize| {
        let mut advice = advice(tables, queries);
        advice.duration_ms = 300.0;
        let run = advice.run(tables, Choice::Candidate(choice(advice.candidates.len()))).unwrap();
        run.shard_load.iter().filter(|load| **load > busiest(&run) / 4.0).count()
    };
    assert!(used("SELECT * FROM events WHERE region = ? LIMIT 5", |count| count - 1) <= 3);
    assert_eq!(used("SELECT * FROM rates WHERE id = ?", |_| 0), 8);
}

#[test]
fn a_candidate_whose_run_fails_loses_its_place() {
    let mut advice = advice(COMMERCE.0, COMMERCE.1);
    let first = advice.candidates[0].title.clone();
    for choice in advice.choices() {
        let answered_share = Some(if choice == Choice::Candidate(0) { 0.5 } else { 1.0 });
        let run = Run {
            shard_load: vec![0.1],
            is_overloaded: false,
            answered_share,
            read_p99_ms: None,
            write_p99_ms: None,
            usd_per_month: 1.0,
        };
        advice.set_run(choice, Ok(run));
    }
    assert_eq!(advice.candidates.last().unwrap().title, first);
}

#[test]
fn a_join_across_shards_begins_at_its_condition_and_joins_reference_tables_with_their_partners() {
    let tables = "CREATE REFERENCE TABLE shops (id INT PRIMARY KEY);
                  CREATE REFERENCE TABLE brands (id INT PRIMARY KEY);
                  CREATE TABLE products (id INT PRIMARY KEY, brand_id INT REFERENCES brands);
                  CREATE TABLE sales (id INT PRIMARY KEY, shop_id INT REFERENCES shops, product_id INT REFERENCES products);";
    let query = "SELECT * FROM sales s JOIN products p ON p.id = s.product_id JOIN brands b ON b.id = p.brand_id \
                 JOIN shops ON shops.id = s.shop_id WHERE s.id = ?";
    assert_eq!(sharded(tables, Syntax::MySql, query).trial(0).unwrap().rows_examined, 4.0);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_hundred_tables_with_two_hundred_queries_get_a_model_that_runs() {
    let query = |number: usize| {
        let (table, parent) = (1 + number * 37 % 98, (1 + number * 37 % 98) / 3);
        let text = match number % 5 {
            0 => format!("SELECT * FROM t{table} WHERE tenant_id = ? ORDER BY created_at DESC LIMIT 20"),
            1 => format!("SELECT * FROM t{table} WHERE tenant_id = ? AND id = ?"),
            2 => format!("INSERT INTO t{table} (tenant_id, code) VALUES (?, ?)"),
            3 => format!(
                "SELECT a.code, b.code FROM t{table} a JOIN t{parent} b ON b.id = a.parent_id AND b.tenant_id = a.tenant_id \
                 WHERE a.tenant_id = ? AND a.id = ?"
            ),
            _ => format!(
                "BEGIN; UPDATE t{parent} SET amount = amount + ? WHERE tenant_id = ? AND id = ?; \
                 INSERT INTO t{table} (tenant_id, parent_id) VALUES (?, ?); COMMIT"
            ),
        };
        format!("-- {} calls\n{text};\n", 100_000 / (number + 1))
    };
    let advice = run_all(&hundred_tables(), &String::from_iter((0..200).map(query)));
    let best = &advice.candidates[0];
    assert_eq!((advice.queries.len(), &best.title[..], best.single_shard_share), (200, "tenant_id", 1.0));
    assert!(!best.run.as_ref().unwrap().is_failing());
}

#[test]
fn generated_rows_follow_references_without_foreign_keys() {
    let tables = "CREATE TABLE accounts (id BIGINT PRIMARY KEY); -- 20 rows
        CREATE TABLE posts ( -- 4000 rows
          id BIGINT PRIMARY KEY, account_id BIGINT, -- é, the tenant
          writer BIGINT NOT NULL
        );
        CREATE TABLE likes (account_id BIGINT, post_id BIGINT, PRIMARY KEY (account_id, post_id)); -- 9000 rows";
    for (syntax, value) in [(Syntax::MySql, "?"), (Syntax::PostgreSql, "$1")] {
        let queries = format!(
            "SELECT id FROM posts WHERE account_id = {value};
             SELECT p.id FROM posts p JOIN accounts a ON a.id = p.writer WHERE a.id = {value};
             INSERT INTO likes VALUES (1, 2);"
        );
        let advice = advice(tables, &queries);
        let text = advice.tables(tables, Choice::Candidate(0));
        for query in &advice.queries[..2] {
            let source = sharded(&text, syntax, &query.text).source().clone();
            let trial = open(&Source { detail: Detail::Run, ..source }).unwrap().trial(0).unwrap();
            assert_eq!(trial.rows_returned, 200.0, "{} in {text}", query.text);
        }
        let sized = Vec::from_iter(advice.references.iter().map(|own| (&own.table[..], &own.column[..])));
        assert_eq!(sized, [("posts", "account_id"), ("posts", "writer"), ("likes", "account_id")]);
        assert!(!text.contains("REFERENCES") && advice.ring.tables.contains("post_id bigint, -- 4k values"));
    }
}

#[test]
fn a_query_that_reads_all_rows_of_a_large_tenant_is_left_out_without_foreign_keys_too() {
    let tables = "CREATE TABLE accounts (id BIGINT PRIMARY KEY); -- 20 rows
                  CREATE TABLE posts (id BIGINT PRIMARY KEY, account_id BIGINT, a INT, KEY (account_id)); -- 90M rows";
    assert!(advice(tables, "SELECT SUM(a) FROM posts WHERE account_id = ?").queries[0].not_run.is_some());
}

#[test]
fn the_ring_has_as_many_nodes_as_the_database_has_servers() {
    let scenario = advice(COMMERCE.0, COMMERCE.1).scenario(COMMERCE.0, &[Choice::Candidate(0), Choice::Ring]);
    let store = |design: usize| &scenario["clusters"][design]["design"]["parts"]["db"];
    let (database, ring) = (&store(0)["database"], &store(1)["ring"]);
    assert_eq!([&database["hash_shards"], &database["replicas"], &ring["nodes"]], [8, 1, 16]);
}

#[test]
fn a_design_has_its_rank_in_its_name_only_beside_others() {
    let advice = advice(COMMERCE.0, COMMERCE.1);
    let name =
        |choices: &[Choice]| advice.scenario(COMMERCE.0, choices)["clusters"][0]["design"]["name"].clone();
    assert_eq!(
        [name(&[Choice::Candidate(0)]), name(&advice.comparable())],
        ["customer_id", "1. customer_id"]
    );
}

#[test]
fn a_comparison_without_the_ring_says_which_queries_it_cannot_answer() {
    let tables = "CREATE TABLE visits (id INT PRIMARY KEY, at INT, KEY (at)); -- 5k rows";
    let read = "SELECT * FROM visits WHERE id = ?;";
    let [whole, partial] =
        ["", "\nDELETE FROM visits WHERE at < ?;"].map(|own| advice(tables, &format!("{read}{own}")));
    assert!(whole.comparable().contains(&Choice::Ring) && !partial.comparable().contains(&Choice::Ring));
    assert_eq!(whole.why_no_ring(), None);
    assert!(partial.why_no_ring().unwrap().ends_with("cannot answer this query: delete-visits (line 2)."));
}
