//! The statements that were typed during a run, with their results in one design.

use crate::script::json_of;
use faultline_cluster::console::{ConsoleClient, Exchange};
use faultline_cluster::run::ClusterRun;
use faultline_rows::answer::Output;
use faultline_rows::key::Key;
use faultline_tables::schema::ColumnId;
use serde::Serialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Most rows of one result in a report.
const ROWS_MAX: usize = 100;

/// The two clients of the console.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ConsoleReport {
    pub ada: ClientReport,
    pub bob: ClientReport,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ClientReport {
    pub statements: Vec<StatementReport>,
    /// The numbers of statements that have returned rows or none, that have written, and that have failed.
    pub reads: usize,
    pub writes: usize,
    pub errors: usize,
    /// The errors that are a deadlock or a serialization failure.
    pub conflicts: usize,
    /// The reads that have missed an acknowledged write, and the statements whose own write is lost.
    pub stale_reads: usize,
    pub lost_writes: usize,
    /// The last statement that has returned rows or none.
    pub last_read: StatementReport,
    /// The last query before the client's last write. Without a write, that before its last other statement, such as
    /// `ROLLBACK`. So looking at the result afterwards does not replace it.
    pub deciding_read: StatementReport,
    /// For each row, by a name such as `orders/105`: the number of its acknowledged writes, and of those that are lost.
    pub written_rows: BTreeMap<String, usize>,
    pub lost_rows: BTreeMap<String, usize>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct StatementReport {
    pub text: String,
    /// When the client began it, and how long it took. `None` if it has not begun, or has no answer yet.
    pub at_ms: Option<f64>,
    pub took_ms: Option<f64>,
    pub error: Option<String>,
    pub columns: Vec<String>,
    /// The first rows of the result, and the number of all.
    pub rows: Vec<Vec<Value>>,
    pub row_count: usize,
    /// The first column of the first row, if that is a number.
    pub value: Option<f64>,
    pub affected: Option<u64>,
    /// For each column, how often its `WHERE` compares that with given values.
    pub conditions: BTreeMap<String, usize>,
    /// The number of shards that it has asked, up to 64.
    pub shards: u32,
    pub rows_examined: u64,
    pub is_stale: bool,
    pub is_lost: bool,
}

impl ConsoleReport {
    /// Returns `None` if nobody has typed a statement.
    pub fn of(run: &ClusterRun) -> Option<ConsoleReport> {
        let [ada, bob] = run.console() else { return None };
        Some(ConsoleReport { ada: ClientReport::of(run, ada), bob: ClientReport::of(run, bob) })
    }
}

fn output_of(exchange: &Exchange) -> Option<&Output> {
    exchange.result.as_ref()?.1.as_ref().ok()
}

fn counted(names: impl Iterator<Item = String>) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    names.for_each(|name| *counts.entry(name).or_default() += 1);
    counts
}

impl ClientReport {
    fn of(run: &ClusterRun, client: &ConsoleClient) -> ClientReport {
        let statements = Vec::from_iter(client.exchanges.iter().map(|own| StatementReport::of(run, own)));
        let count = |holds: fn(&StatementReport) -> bool| statements.iter().filter(|own| holds(own)).count();
        let is_read = |own: &StatementReport| !own.columns.is_empty() && own.affected.is_none();
        let errors = client.exchanges.iter().filter_map(|own| own.result.as_ref()?.1.as_ref().err());
        let last_read = |end: usize| statements[..end].iter().rfind(|own| is_read(own));
        let decision = statements.iter().rposition(|own| own.affected > Some(0));
        let decision = decision.or_else(|| statements.iter().rposition(|own| !is_read(own)));
        let deciding_read = decision.and_then(last_read).or(last_read(statements.len()));
        let ids = run.blueprint().traffic.keys.row_ids();
        // On a ring, one write of a row has a mark for each column.
        let names = |marks: Vec<&Key>| {
            BTreeSet::from_iter(marks.into_iter().filter_map(|mark| ids?.name(ids?.known(mark)?.0)))
        };
        ClientReport {
            written_rows: counted(
                client.exchanges.iter().flat_map(|own| names(own.written.iter().collect())),
            ),
            lost_rows: counted(client.exchanges.iter().flat_map(|own| names(run.lost_writes_of(own)))),
            deciding_read: deciding_read.cloned().unwrap_or_default(),
            reads: count(is_read),
            writes: count(|own| own.affected > Some(0)),
            errors: count(|own| own.error.is_some()),
            // The class 40 of SQLSTATE is "transaction rollback".
            conflicts: errors.filter(|error| error.state.starts_with("40")).count(),
            stale_reads: count(|own| own.is_stale),
            lost_writes: count(|own| own.is_lost),
            last_read: last_read(statements.len()).cloned().unwrap_or_default(),
            statements,
        }
    }
}

impl StatementReport {
    fn of(run: &ClusterRun, exchange: &Exchange) -> StatementReport {
        let (output, result) = (output_of(exchange), exchange.result.as_ref());
        let rows = output.map_or(&[][..], |own| &own.rows);
        let name =
            |own: ColumnId| Some(run.database()?.schema().tables[own.table].columns[own.column].name.clone());
        StatementReport {
            conditions: counted(exchange.outline.conditions.iter().filter_map(|own| name(own.column))),
            text: exchange.text.clone(),
            at_ms: exchange.began.map(|own| own.as_ms_f64()),
            took_ms: result.zip(exchange.began).map(|((ended, _), began)| ended.since(began).as_ms_f64()),
            error: result.and_then(|(_, own)| Some(own.as_ref().err()?.message.clone())),
            columns: output.and_then(|own| own.columns.as_deref()).unwrap_or_default().to_vec(),
            rows: rows.iter().take(ROWS_MAX).map(|row| row.iter().map(json_of).collect()).collect(),
            row_count: rows.len(),
            value: rows
                .first()
                .and_then(|row| row.first()?.to_string().parse().ok())
                .filter(|own: &f64| own.is_finite()),
            affected: output.and_then(|own| own.affected),
            shards: exchange.work.shards.count_ones(),
            rows_examined: exchange.work.rows_examined,
            is_stale: exchange.is_stale,
            is_lost: !run.lost_writes_of(exchange).is_empty(),
        }
    }
}
