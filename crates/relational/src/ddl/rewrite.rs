//! Brings the stored rows into line with a changed schema.

use crate::error::{Code, Result, refuse};
use crate::execute::Executor;
use crate::expr::{Expr, OWN_ROW, Op};
use crate::schema::{Generation, Placement, Schema, Table};
use faultline_rows::key::{IndexId, Key};
use faultline_rows::storage::Strength;
use faultline_rows::store::Stored;
use faultline_rows::value::{Row, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Converts and checks the rows of each changed table, and deletes those of dropped and emptied ones. Returns the
/// rows that now belong to another shard.
pub fn rewrite(
    old: &Schema,
    conversions: &BTreeMap<IndexId, Option<Vec<Expr>>>,
    executor: &mut Executor,
) -> Result<Vec<(IndexId, Row)>> {
    let (new, mut moved) = (Rc::clone(&executor.schema), Vec::new());
    for before in old
        .tables
        .iter()
        .filter(|table| conversions.contains_key(&table.id) || new.table_by_id(table.id).is_none())
    {
        executor.storage().use_table(before.id, true)?;
        let rows = executor.find_rows(before, &[], &[], Strength::KeyShare, usize::MAX)?;
        let mut outdated = BTreeMap::new();
        for row in &rows {
            outdated.extend(
                executor.entries(before, row)?.into_iter().flatten().map(|entry| (entry.key, entry.stored)),
            );
        }
        let (mut staying, mut entries) = (Vec::new(), BTreeMap::new());
        let after = new.table_by_id(before.id);
        if let (Some(after), Some(Some(values))) = (after, conversions.get(&before.id)) {
            let owned = executor.storage().owned();
            let is_here = |row: &Row| after.point_of(row).is_none_or(|point| owned.contains(&point));
            let leaving: Vec<Row>;
            (staying, leaving) = converted(after, values, &rows, executor)?.into_iter().partition(is_here);
            moved.extend(leaving.into_iter().map(|row| (after.id, row)));
            entries = indexed(after, &staying, executor)?;
            for (index, _) in after.global_indexes().filter(|(_, id)| old.table_by_id(*id).is_none()) {
                moved.extend(executor.fill_global_index(after, index, &staying)?);
            }
        }
        for key in outdated.keys().filter(|key| !entries.contains_key(*key)) {
            executor.storage().write(key.clone(), None)?;
        }
        for (key, stored) in entries.into_iter().filter(|(key, stored)| outdated.get(key) != Some(stored)) {
            executor.storage().write(key, Some(stored))?;
        }
        if let Some(after) = after.filter(|after| after.foreign_keys != before.foreign_keys) {
            staying.iter().try_for_each(|row| executor.check_parents(after, None, row))?;
        }
    }
    Ok(moved)
}

fn converted(table: &Table, values: &[Expr], rows: &[Row], executor: &mut Executor) -> Result<Vec<Row>> {
    let is_sharded = executor.storage().owned() != (0..=u32::MAX);
    let is_new = |value: &Expr| !value.any(&|own| matches!(own.op, Op::Column(..)));
    let needs_ids = table.columns.iter().zip(values).any(|(column, value)| {
        let differs_by_shard = table.placement == Placement::Reference && value.is_volatile();
        differs_by_shard
            || !value.is_portable()
            || matches!(column.generation, Generation::AutoIncrement(_)) && is_new(value)
    });
    refuse(&[(
        is_sharded && needs_ids && !rows.is_empty(),
        "numbering the existing rows of a sharded table",
    )])?;
    let mut all = Vec::new();
    for row in rows {
        executor.set(OWN_ROW, Rc::clone(row));
        let mut row = executor.values(values)?;
        if let Some(key) = row.last_mut().filter(|key| table.has_hidden_key() && key.is_null()) {
            *key = executor.hidden_key();
        }
        all.push(row);
    }
    for (place, column) in table.columns.iter().enumerate() {
        if let (Generation::AutoIncrement(id), false) = (&column.generation, is_sharded) {
            executor.auto_increment(*id, all.iter_mut().map(|row| &mut row[place]).collect())?;
        }
    }
    let checked = |row: Vec<Value>| {
        let row = executor.with_computed(table, row)?;
        match executor.check_row(table, &row) {
            Err(crate::error::Error::Sql(error)) if error.0 == Code::NOT_NULL => {
                Err(Code::HAS_NULLS.error(format!("{}, and a row has NULL there", error.1)))
            }
            checked => checked.map(|()| row),
        }
    };
    all.into_iter().map(checked).collect()
}

/// Returns the entries of some rows in all indexes, unless they break a unique one.
fn indexed(table: &Table, rows: &[Row], executor: &mut Executor) -> Result<BTreeMap<Key, Stored>> {
    let (mut entries, mut unique) = (BTreeMap::new(), BTreeSet::new());
    for row in rows {
        for (index, entry) in executor.entries(table, row)?.into_iter().enumerate() {
            let Some(entry) = entry else { continue };
            if entry.unique.is_some_and(|prefix| !unique.insert(prefix)) {
                return executor.duplicate(table, index, row);
            }
            entries.insert(entry.key, entry.stored);
        }
    }
    Ok(entries)
}
