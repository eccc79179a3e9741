//! Finds the requests and partitions that get worse as data or shards are added. Rows and shards are counted by
//! running the request. The sizes of keys come from the facts.

use super::facts::{Facts, names};
use super::matching::Match;
use super::meaning::outlines;
use super::{Finding, KEY_SHARE_MAX, Mistake, PARTITION_ROWS_MAX, ROWS_EXAMINED_MAX, count};
use faultline_quantity::Unit;
use faultline_tables::outline::{Outline, Verb};
use faultline_tables::schema::{Schema, Store, Table};
use faultline_tables::trial::{Reach, Trial};
use faultline_texts::text;

/// Returns the share of a table's rows that have the most frequent value of some columns. With `are_new`, that of
/// the rows that are being written.
fn largest_share(facts: &Facts, table: &Table, key: &[usize], are_new: bool) -> f64 {
    let (key, grain) = (names(table, key), facts.grain(table));
    let share = |name: &String| match grain.and_then(|grain| facts.column_in(grain, name)) {
        _ if are_new && facts.task.current.contains(name) => 1.0,
        // Value k of a skewed column has a share of ln((k + 1) / k), relative to their sum.
        Some(column) if column.is_skewed => libm::log(2.0) / libm::log(column.values as f64 + 1.0),
        Some(column) => 1.0 / column.values as f64,
        None => 1.0 / table.rows as f64,
    };
    key.iter().map(share).product()
}

pub(super) fn unbounded_partition(facts: &Facts, table: &Table) -> Option<Finding> {
    if table.is_reference && table.store != Store::Unsharded && table.rows as f64 > PARTITION_ROWS_MAX {
        let said =
            text!("model.unbounded-partition.reference", table = table.name, rows = count(table.rows as f64));
        return Some((Mistake::UnboundedPartition, said));
    }
    let rows = table.rows as f64 * largest_share(facts, table, &table.shard_key, false);
    (table.store == Store::Ring && rows > PARTITION_ROWS_MAX).then(|| {
        let key = names(table, &table.shard_key).join(", ");
        (
            Mistake::UnboundedPartition,
            text!("model.unbounded-partition.said", table = table.name, key, rows = count(rows)),
        )
    })
}

pub(super) fn of_request(&Match { facts, request, schema, steps, trial, .. }: &Match) -> Option<Finding> {
    let name = &request.name;
    let most = if request.frequent { ROWS_EXAMINED_MAX } else { 100.0 * ROWS_EXAMINED_MAX };
    if trial.rows_examined > most {
        let (rows, most) = (count(trial.rows_examined), count(most));
        let whole = || trial.scans.iter().filter(|scan| scan.sought.is_empty());
        let has_limit = outlines(steps).any(|own| own.limit.is_some());
        let said = if let Some((table, column)) = whole()
            .filter(|scan| scan.is_for_copies)
            .find_map(|scan| Some((&scan.table, scan.filtered.first()?)))
        {
            text!("model.table-scan.copies", name, table, column, rows, most)
        } else if let Some(scan) = whole().next() {
            text!("model.table-scan.said", name, table = scan.table, rows, most)
        } else if has_limit && trial.scans.iter().any(|scan| scan.lookup.is_some()) {
            text!("model.table-scan.global", name, rows, most)
        } else {
            text!("model.table-scan.partly", name, rows, most)
        };
        return Some((Mistake::TableScan, said));
    }
    if !request.frequent || schema.tables.iter().all(|table| table.store == Store::Unsharded) {
        return None;
    }
    let mut scattered =
        trial.routes.iter().filter(|route| route.reach == Reach::Every).flat_map(|route| &route.tables);
    if let Some(table) = scattered
        .find_map(|name| Some(&schema.tables[schema.find(name)?]).filter(|table| !table.is_reference))
    {
        let (key, is_ring) = (names(table, &table.shard_key).join(", "), table.store == Store::Ring);
        return Some((Mistake::Scatter, text!("model.scatter.said", name, table = table.name, key, is_ring)));
    }
    outlines(steps).find_map(|outline| {
        let mut keys = placing_keys(schema, outline, trial).into_iter().filter(|(_, key)| !key.is_empty());
        keys.find_map(|(table, key)| hot_partition(facts, name, outline, table, key))
    })
}

/// Returns the tables that a statement reads or writes, each with the columns that place its rows or index entries.
fn placing_keys<'s>(schema: &'s Schema, outline: &Outline, trial: &Trial) -> Vec<(&'s Table, &'s [usize])> {
    let copies =
        trial.copies_written.iter().filter(|_| outline.is_write()).filter_map(|name| schema.find(name));
    let mut keys = Vec::new();
    for table in outline.tables.iter().copied().chain(copies).map(|table| &schema.tables[table]) {
        let lookups =
            trial.scans.iter().filter(|scan| scan.table == table.name).flat_map(|scan| &scan.lookup);
        let used =
            Vec::from_iter(lookups.chain(trial.global_indexes_written.iter().filter(|_| outline.is_write())));
        keys.extend(
            table
                .indexes
                .iter()
                .filter(|index| used.contains(&&index.name))
                .map(|index| (table, &index.columns[..1])),
        );
        keys.push((table, &table.shard_key[..]));
    }
    keys
}

fn hot_partition(
    facts: &Facts,
    name: &str,
    outline: &Outline,
    table: &Table,
    key: &[usize],
) -> Option<Finding> {
    let is_insert = outline.verb == Verb::Insert;
    let (columns, share) = (names(table, key), largest_share(facts, table, key, outline.is_write()));
    let is_rising = facts.task.rising.iter().chain(&facts.task.current).any(|column| *column == columns[0]);
    let (key, is_ranged) = (columns.join(", "), table.store == Store::RangeShards);
    let said = if is_insert && is_ranged && is_rising {
        text!("model.hot-partition.last-range", name, table = table.name, key)
    } else if share > KEY_SHARE_MAX {
        text!("model.hot-partition.said", name, table = table.name, key, share = Unit::Share.written(share))
    } else {
        return None;
    };
    Some((Mistake::HotPartition, said))
}
