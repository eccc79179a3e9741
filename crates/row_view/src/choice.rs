//! Proposes the rows to show: those that the console has touched, then those with lost writes, then recently written ones.

use crate::table::Table;
use faultline_cluster::console::Exchange;
use faultline_cluster::run::ClusterRun;
use faultline_rows::key::{IndexId, Key};
use faultline_rows::value::Row;
use std::collections::BTreeSet;

/// Most rows of each kind that are proposed.
const ROWS_MAX: usize = 200;
/// Most rows that one statement adds, so that a scan does not push out the row that was written before it.
const ROWS_PER_STATEMENT: usize = 2;
/// The number of the latest writes, to any table, among which recently written rows are sought.
const RECENT_WRITES: usize = 5_000;

/// Keys of rows, the most wanted first.
pub struct Candidates {
    /// Each with its values, if the console knows them.
    pub touched: Vec<(Key, Option<Row>)>,
    pub lost: Vec<Key>,
    /// They are shown only if their copies differ.
    pub recent: Vec<Key>,
}

/// Returns the statements of all clients that have begun, the latest first.
fn latest_first(run: &ClusterRun) -> Vec<&Exchange> {
    let all = run.console().iter().flat_map(|client| &client.exchanges).map(|own| &**own);
    let mut all = Vec::from_iter(all.filter(|own| own.began.is_some()));
    all.sort_by_key(|own| own.began);
    all.reverse();
    all
}

pub fn last_used_table(run: &ClusterRun) -> Option<usize> {
    let is_answered = |own: &&Exchange| !matches!(own.result, Some((_, Err(_))));
    latest_first(run).into_iter().filter(is_answered).find_map(|own| own.table)
}

/// Returns how many statements on a table have come after the last one that names a column.
pub fn statements_since_named(table: &Table, column: usize) -> Option<usize> {
    let name = &table.outline.columns[column].name;
    let statements = latest_first(table.run).into_iter().filter(|own| own.table == Some(table.place));
    statements.take(ROWS_MAX).position(|own| {
        own.text
            .split(|sign: char| !sign.is_alphanumeric() && sign != '_')
            .any(|word| word.eq_ignore_ascii_case(name))
    })
}

fn touched(table: &Table) -> Vec<(Key, Option<Row>)> {
    let (run, mut marks) = (table.run, Vec::new());
    for transaction in run.console().iter().filter_map(|client| client.transaction()) {
        let changes = run
            .store(table.outline.part)
            .nodes
            .into_iter()
            .flat_map(|node| run.rows_at(node).changes_of(transaction));
        marks.extend(changes.filter(|own| own.key.index() == IndexId::MARKS).map(|own| (own.key, None)));
    }
    let (statements, mut scanned) = (latest_first(run), Vec::new());
    for statement in statements.iter().take(ROWS_MAX) {
        marks.extend(statement.named_row.clone().map(|(key, row)| (key, Some(row))));
        let written = statement.written.iter().filter(|mark| table.has(mark));
        marks.extend(written.take(ROWS_PER_STATEMENT).map(|mark| (mark.clone(), None)));
        let outputs = statement.result.iter().flat_map(|(_, result)| result);
        for reads in outputs.flat_map(|output| &output.reads) {
            let read = reads.rows.iter().filter(|own| table.has(&own.key)).map(|own| (own.key.clone(), None));
            if reads.rows.len() <= ROWS_PER_STATEMENT { &mut marks } else { &mut scanned }
                .extend(read.take(ROWS_PER_STATEMENT));
        }
    }
    let mut seen = BTreeSet::new();
    let rows = marks.into_iter().chain(scanned).filter(|(mark, _)| table.has(mark));
    rows.map(|(mark, row)| (table.row_key(&mark), row))
        .filter(|(key, _)| seen.insert(key.clone()))
        .take(ROWS_MAX)
        .collect()
}

pub fn candidates(table: &Table) -> Candidates {
    let writes = table.run.sql_history().into_iter().flat_map(|history| history.writes().rev());
    let recent = writes.take(RECENT_WRITES).filter(|own| table.has(&own.key)).take(ROWS_MAX);
    let mut recent = Vec::from_iter(recent.map(|own| table.row_key(&own.key)));
    // The oldest difference stays longest, so the cards change least.
    recent.reverse();
    let lost = table.losses.keys().take(ROWS_MAX).map(|(mark, _)| table.row_key(mark)).collect();
    Candidates { touched: touched(table), lost, recent }
}

/// Returns up to `count` rows with their values, in the order of their keys. `values_of` gives `None` for a row that
/// cannot be shown here.
pub fn choose(
    candidates: &Candidates,
    count: usize,
    values_of: impl Fn(&Key, Option<&Row>) -> Option<Row>,
    differing: impl Iterator<Item = Key>,
    first_rows: impl Iterator<Item = Key>,
) -> Vec<(Key, Row)> {
    let others = candidates.lost.iter().cloned().chain(differing).chain(first_rows);
    let mut all = candidates.touched.iter().cloned().chain(others.map(|key| (key, None)));
    let mut chosen = Vec::<(Key, Row)>::new();
    while chosen.len() < count
        && let Some((key, known)) = all.next()
    {
        if chosen.iter().all(|(own, _)| *own != key) {
            chosen.extend(values_of(&key, known.as_ref()).map(|values| (key, values)));
        }
    }
    chosen.sort_by(|(one, _), (other, _)| one.cmp(other));
    chosen
}
