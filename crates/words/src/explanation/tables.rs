//! What a design's keys and indexes add to a cause: a scan, a key or a statement behind an overload, and the scatter
//! queries that one shard takes down.

use super::names::Names;
use crate::size_words::size;
use faultline_cluster::causes::{Cause, Effect, Mechanism, TableCause};
use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_query::explanation::table_named;
use faultline_scenario::design::Content;
use faultline_scenario::names::{NodeRole, NodeSlot};
use faultline_tables::database::Database;
use faultline_tables::trial::TableScan;
use faultline_texts::{separator, text};

/// A scan explains an overload if it examines more rows than this for each request of any kind. A server examines
/// about as many in the time of one indexed query.
const ROWS_PER_REQUEST: f64 = 1_000.0;

/// One way in which a named request accesses the store that a cause concerns, with that request's counts.
struct Used<'c> {
    name: &'c str,
    /// The numbers of finished and of failed requests with this name.
    counts: (u64, u64),
    is_scatter: bool,
    is_by_primary_key: bool,
    /// The tables that it scans, with their sizes.
    scans: Vec<(&'c str, u64)>,
}

/// Refines a mechanism's identifier and description from the store's schema: blames an overload on a table scan or
/// another cause in the tables, or adds a sentence on scatter queries. Otherwise returns both unchanged.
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
    if let Some(own) = run.table_cause(cause) {
        return describe(names, cause, own);
    }
    let is_of_requests = matches!(cause.effect, Effect::Failures | Effect::Slowness);
    if !is_server || !is_of_requests {
        return (name, sentence);
    }
    let (part, who) = (run.part_of(full), || names.widest(&cause.nodes));
    let Some(used) = run.database().map(|database| uses(run, database, part)) else {
        return (name, sentence);
    };
    let is_overload = matches!(
        cause.mechanism,
        Mechanism::Overload
            | Mechanism::ShortTimeout
            | Mechanism::PoolExhaustion
            | Mechanism::RetryStorm
            | Mechanism::DiskReads
    );
    let is_local = spares_some_shard(run, part, cause);
    if let Some((request, table, rows)) = costly_scan(run, &used).filter(|_| is_overload) {
        let (request, rows) = (quoted(request), whole(rows));
        return ("table_scan", text!("explanation.why.table-scan", who = who(), request, rows, table));
    }
    let is_missed = |own: &&Used| own.counts.0 > 0 && own.is_by_primary_key && own.is_scatter;
    if matches!(cause.mechanism, Mechanism::ColdCache | Mechanism::CacheAway)
        && let Some(missed) = used.iter().find(is_missed)
    {
        return (name, sentence + &text!("explanation.why.scattered-miss", request = quoted(missed.name)));
    }
    let is_hit = |own: &&Used| own.is_scatter && (cause.effect == Effect::Slowness || own.counts.1 > 0);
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

fn describe(names: &Names, cause: &Cause, own: TableCause) -> (&'static str, String) {
    let who = names.widest(&cause.nodes);
    match own {
        TableCause::DroppedIndex { index, requests, .. } => {
            let count = requests.len();
            let requests = Vec::from_iter(requests.iter().map(|own| quoted(own))).join(separator());
            ("dropped_index", text!("explanation.why.dropped-index", who, index, requests, count))
        }
        TableCause::Offset { request, rows } => (
            "deep_offset",
            text!("explanation.why.deep-offset", who, request = quoted(&request), rows = whole(rows)),
        ),
        TableCause::Tombstones { per_read } => {
            ("tombstones", text!("explanation.why.tombstones", who, count = whole(per_read)))
        }
        TableCause::HotKey { table, column, values: None } => {
            ("hot_partition", text!("explanation.why.skewed-key", who, table, column))
        }
        TableCause::HotKey { table, column, values: Some(values) } => {
            ("hot_partition", text!("explanation.why.few-partitions", who, table, column, values))
        }
        TableCause::LargePartition { bytes } => {
            ("large_partition", text!("explanation.why.large-partition", who, size = size(bytes)))
        }
    }
}

/// Returns the sentence on statements that no longer fit the schema, with the requests that fail most often.
pub(super) fn mismatch(names: &Names, cause: &Cause) -> String {
    let run = names.run;
    let requests =
        run.database().into_iter().flat_map(|database| database.source().requests.iter().enumerate());
    let share = |request: usize| counts(run, request).1 as f64 / counts(run, request).0.max(1) as f64;
    let failing =
        Vec::from_iter(requests.filter(|(index, (name, _))| !name.is_empty() && share(*index) > 0.0));
    let worst = failing.iter().map(|(index, _)| share(*index)).fold(0.0, f64::max);
    let named = Vec::from_iter(
        failing.iter().filter(|(index, _)| 4.0 * share(*index) > worst).map(|(_, (name, _))| quoted(name)),
    );
    let part = super::names::bold(names.part(run.part_of(cause.root.node)));
    text!("explanation.why.schema-mismatch", part, requests = named.join(separator()))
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

fn counts(run: &ClusterRun, request: usize) -> (u64, u64) {
    run.request_tally(request).map_or((0, 0), |tally| (tally.requests, tally.failures))
}

fn uses<'c>(run: &ClusterRun, database: &'c dyn Database, part: usize) -> Vec<Used<'c>> {
    let mut used = Vec::new();
    for (index, (name, _)) in
        database.source().requests.iter().enumerate().filter(|(_, (name, _))| !name.is_empty())
    {
        for TableScan { table, index: through, is_routed, .. } in
            database.plan(index).unwrap_or_default().scans
        {
            let Some(table) = table_named(database, &table).filter(|own| own.part == part) else { continue };
            // A limit can end a scan early.
            let reads_much = || database.trial(index).is_ok_and(|own| own.rows_examined > ROWS_PER_REQUEST);
            used.push(Used {
                name,
                counts: counts(run, index),
                is_scatter: !is_routed,
                is_by_primary_key: through.as_deref() == Some("PRIMARY"),
                scans: Vec::from_iter(
                    (through.is_none() && reads_much()).then_some((table.name.as_str(), table.rows)),
                ),
            });
        }
    }
    used
}

/// Returns the request, the table and the size of the scan that examines the most rows in total, if that total exceeds
/// [`ROWS_PER_REQUEST`] times the number of all requests.
fn costly_scan<'c>(run: &ClusterRun, used: &[Used<'c>]) -> Option<(&'c str, &'c str, u64)> {
    let all: u64 = (0..).map_while(|index| run.request_tally(index)).map(|tally| tally.requests).sum();
    let scans = used.iter().flat_map(|own| {
        own.scans.iter().map(|(table, rows)| (*rows as f64 * own.counts.0 as f64, (own.name, *table, *rows)))
    });
    let (total, scan) = scans.max_by(|one, other| one.0.total_cmp(&other.0))?;
    (total > ROWS_PER_REQUEST * all as f64).then_some(scan)
}

/// Quotes a request's name. Bold type is for what the picture shows.
fn quoted(request: &str) -> String {
    text!("explanation.request", request)
}
