//! Applications whose shard keys are published. docs/sharding.md names the sources, and explains the differences.

use crate::{advice, keys, sharded};
use faultline_rows::splitter::Syntax;
use faultline_sharding::{Advice, Choice};

macro_rules! application {
    ($name:literal, $extension:literal) => {
        (
            include_str!(concat!("../applications/", $name, ".tables.sql")),
            include_str!(concat!("../applications/", $name, ".queries.", $extension)),
        )
    };
}

pub const TPCC: (&str, &str) = application!("tpcc", "sql");
pub const COMMERCE: (&str, &str) = application!("commerce", "csv");
const NOTES: (&str, &str) = application!("notes", "sql");
/// A webmail application, which has cascades and no published keys.
pub const MAIL: (&str, &str) = application!("mail", "sql");
pub const ALL: [(&str, &str); 7] = [
    TPCC,
    COMMERCE,
    NOTES,
    MAIL,
    application!("ads", "csv"),
    application!("dashboards", "sql"),
    application!("events", "sql"),
];

/// Checks the best keys, and that the executor asks the shards that the plans of all candidates promise.
fn check((tables, queries): (&str, &str), expected: &str) -> Advice {
    let advice = advice(tables, queries);
    assert_eq!(keys(&advice.candidates[0]), expected);
    let syntax = if advice.engine == "mysql" { Syntax::MySql } else { Syntax::PostgreSql };
    for (place, candidate) in advice.candidates.iter().enumerate() {
        let text = advice.tables(tables, Choice::Candidate(place));
        for (query, planned) in
            advice.queries.iter().zip(&candidate.shards_asked).filter(|(own, _)| own.not_run.is_none())
        {
            let trial = sharded(&text, syntax, &query.text).trial(0).unwrap();
            // A trial has no transactions, so it reads a reference table on any shard.
            let strays = query.text.starts_with("BEGIN")
                && trial.routes.iter().any(|own| own.reach.name() == "reference");
            let agrees = match *planned {
                1.0 => trial.shards == 1.0 || strays,
                8.0 => trial.shards == 8.0 || trial.routes.len() > 1,
                _ => trial.shards < 8.0,
            };
            assert!(
                agrees,
                "{} by {}: planned {planned} shards, asked {}",
                query.name, candidate.title, trial.shards
            );
        }
    }
    advice
}

#[test]
fn tpc_c_is_sharded_by_warehouse() {
    let expected = "customer(c_w_id) district(d_w_id) history(h_w_id) item() new_order(no_w_id) order_line(ol_w_id) \
                    orders(o_w_id) stock(s_w_id) warehouse(w_id)";
    let advice = check(TPCC, expected);
    assert_eq!((advice.candidates[0].single_shard_share, &advice.unused[..]), (1.0, &[][..]));
    // `pg_stat_statements` would not show the transactions.
    let statements =
        TPCC.1.lines().filter(|line| !line.starts_with("--") && !["BEGIN;", "COMMIT;"].contains(line));
    assert_eq!(keys(&crate::advice(TPCC.0, &Vec::from_iter(statements).join("\n")).candidates[0]), expected);
}

#[test]
fn citus_ad_analytics_is_sharded_by_company() {
    let expected = "ads(company_id) campaigns(company_id) clicks(company_id) companies(id) geo_ips() impressions(company_id)";
    check(application!("ads", "csv"), expected);
}

#[test]
fn citus_dashboards_are_sharded_by_site() {
    let advice = check(application!("dashboards", "sql"), "http_request(site_id) http_request_1min(site_id)");
    assert_eq!(advice.unused, []);
}

#[test]
fn citus_github_events_are_sharded_by_user() {
    check(application!("events", "sql"), "github_events(user_id) github_users(user_id)");
}

#[test]
fn vitess_commerce_is_sharded_by_customer() {
    let advice = check(COMMERCE, "corder(customer_id) customer(customer_id) product()");
    assert_eq!(
        Vec::from_iter(advice.candidates[0].global_indexes.iter().map(|own| &own.column[..])),
        ["email"]
    );
}

#[test]
fn notion_is_sharded_by_workspace_once_its_join_names_the_workspace() {
    let before = check(NOTES, "block(space_id) comment(discussion_id) discussion(space_id) space(id)");
    let condition = "comment.space_id = discussion.space_id";
    assert!(before.candidates[0].changes.iter().any(|own| own.sentence.contains(condition)));
    let queries =
        NOTES.1.replace("c.discussion_id = d.id", "c.discussion_id = d.id AND c.space_id = d.space_id");
    let after =
        check((NOTES.0, &queries), "block(space_id) comment(space_id) discussion(space_id) space(id)");
    assert_eq!(after.candidates[0].single_shard_share, 1.0);
}
