//! What a design's keys and indexes add to a cause: a scan or a skewed key behind an overload, and the scatter
//! queries that one shard takes down.

use super::names::Names;
use faultline_cluster::causes::{Cause, Effect, Mechanism};
use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_scenario::design::Content;
use faultline_scenario::names::{NodeRole, NodeSlot};
use faultline_tables::catalog::Catalog;
use faultline_tables::plan::{Access, Reach, Route};
use faultline_tables::schema::Table;
use faultline_texts::{separator, text};

/// A scan explains an overload if it examines more rows than this for each request of any kind. A server examines
/// about as many in the time of one indexed query.
const ROWS_PER_REQUEST: f64 = 1_000.0;

/// One way in which a named request accesses the store that a cause concerns, with that request's counts.
struct Used<'c> {
    name: &'c str,
    route: &'c Route,
    /// The number of finished requests with this name.
    requests: u64,
    /// The number of failed requests with this name.
    failures: u64,
}

/// Refines a mechanism's identifier and description from the store's schema: blames an overload on a table scan or a
/// skewed shard key, or adds a sentence on scatter queries. Otherwise returns both unchanged.
pub(super) fn refine(
    names: &Names,
    cause: &Cause,
    (name, sentence): (&'static str, String),
) -> (&'static str, String) {
    let run = names.run;
    let full = cause.root.overloads.unwrap_or(cause.root.node);
    let is_server = matches!(
        run.blueprint().directory.seats[full.index()].post,
        NodeRole::Mysql { .. } | NodeRole::ShardProxy { .. } | NodeRole::RingNode(_)
    );
    let is_of_requests = matches!(cause.effect, Effect::Failures | Effect::Slowness);
    let Some(catalog) = run.catalog().filter(|_| is_server && is_of_requests) else {
        return (name, sentence);
    };
    let (part, who) = (run.part_of(full), || names.widest(&cause.nodes));
    let used = routes(run, catalog, part);
    let is_overload = matches!(
        cause.mechanism,
        Mechanism::Overload | Mechanism::ShortTimeout | Mechanism::PoolExhaustion | Mechanism::RetryStorm
    );
    let is_local = spares_some_shard(run, part, cause);
    if let Some((request, table)) = costly_scan(run, catalog, &used).filter(|_| is_overload) {
        let (request, rows) = (quoted(request), whole(table.rows));
        return (
            "table_scan",
            text!("explanation.why.table-scan", who = who(), request, rows, table = table.name),
        );
    }
    if let Some((table, column)) = skewed_key(catalog, &used).filter(|_| is_overload && is_local) {
        return ("hot_partition", text!("explanation.why.skewed-key", who = who(), table, column));
    }
    let is_missed =
        |own: &&Used| own.requests > 0 && own.route.is_by_primary_key && own.route.reach == Reach::Every;
    if matches!(cause.mechanism, Mechanism::ColdCache | Mechanism::CacheAway)
        && let Some(missed) = used.iter().find(is_missed)
    {
        return (name, sentence + &text!("explanation.why.scattered-miss", request = quoted(missed.name)));
    }
    let is_hit = |own: &&Used| {
        own.route.reach == Reach::Every && (cause.effect == Effect::Slowness || own.failures > 0)
    };
    let mut scatters = Vec::from_iter(used.iter().filter(is_hit).map(|own| quoted(own.name)));
    scatters.dedup();
    let is_sharded = matches!(&run.blueprint().design.parts[part].content, Content::Database(sql) if sql.shard_count() > 1);
    if scatters.is_empty() || !is_sharded || !is_local {
        return (name, sentence);
    }
    let (count, requests, is_slow) =
        (scatters.len(), scatters.join(separator()), cause.effect == Effect::Slowness);
    (name, sentence + &text!("explanation.why.scatter", requests, count, is_slow))
}

/// Returns whether a store has a shard, or a ring node, that is not among the nodes of a cause.
fn spares_some_shard(run: &ClusterRun, part: usize, cause: &Cause) -> bool {
    let seats = &run.blueprint().directory.seats;
    let shard_of = |seat: &NodeSlot| match seat.post {
        _ if usize::from(seat.part) != part => None,
        NodeRole::Mysql { shard, .. } | NodeRole::ShardProxy { shard, .. } => Some(shard),
        NodeRole::RingNode(number) => Some(number),
        _ => None,
    };
    let hit = Vec::from_iter(cause.nodes.iter().filter_map(|node| shard_of(&seats[node.index()])));
    seats.iter().filter_map(shard_of).any(|shard| !hit.contains(&shard))
}

fn routes<'c>(run: &ClusterRun, catalog: &'c Catalog, part: usize) -> Vec<Used<'c>> {
    let mut used = Vec::new();
    for (index, name, plan) in catalog.named_plans() {
        let (requests, failures) =
            run.request_tally(index).map_or((0, 0), |tally| (tally.requests, tally.failures));
        let routes = plan.statements.iter().flat_map(|statement| &statement.routes);
        let own = routes.filter(|route| catalog.data.table(route.steps[0].table).part == part);
        used.extend(own.map(|route| Used { name, route, requests, failures }));
    }
    used
}

/// Returns the request and the table of the scan that examines the most rows in total, if that total exceeds
/// [`ROWS_PER_REQUEST`] times the number of all requests.
fn costly_scan<'c>(
    run: &ClusterRun,
    catalog: &'c Catalog,
    used: &[Used<'c>],
) -> Option<(&'c str, &'c Table)> {
    let all: u64 = (0..catalog.requests.len())
        .filter_map(|index| run.request_tally(index))
        .map(|tally| tally.requests)
        .sum();
    let scans = used.iter().flat_map(|own| {
        let steps =
            own.route.steps.iter().filter(|step| matches!(step.access, Access::Scan | Access::HashJoin));
        let whole = steps.filter(|step| own.route.stop_after.is_none() || !step.filters.is_empty());
        whole
            .map(|step| catalog.data.table(step.table))
            .map(|table| (table.rows as f64 * own.requests as f64, own.name, table))
    });
    let (rows, name, table) = scans.max_by(|one, other| one.0.total_cmp(&other.0))?;
    (rows > ROWS_PER_REQUEST * all as f64).then_some((name, table))
}

/// Returns the names of a table and of a skewed column of its shard key, by which some request is routed.
fn skewed_key<'c>(catalog: &'c Catalog, used: &[Used]) -> Option<(&'c str, &'c str)> {
    used.iter().filter(|own| own.requests > 0).find_map(|own| {
        let table = catalog.data.table(own.route.steps[own.route.routed_by].table);
        let column =
            table.shard_key.iter().map(|column| &table.columns[*column]).find(|column| column.is_skewed)?;
        Some((table.name.as_str(), column.name.as_str()))
    })
}

/// Quotes a request's name. Bold type is for what the picture shows.
fn quoted(request: &str) -> String {
    text!("explanation.request", request)
}
