//! Plans a statement for a ring, and refuses what Cassandra 5.0 refuses ("Data manipulation" in its manual).
//!
//! A node finds rows by the whole partition key, then by a prefix of the clustering columns, or else through one
//! secondary index, which each node has for its own rows. Any other condition makes it read rows and discard them,
//! which the statement has to allow.

use super::binding::Bound;
use super::indexes::{Choice, Wanted};
use super::shards::{Routing, route};
use crate::syntax::statements::{Operator, Verb};
use crate::{ErrorKind, QueryError};
use faultline_tables::data::SortColumn;
use faultline_tables::plan::{Access, Condition, Item, Reach, Route, Statement, Test};
use faultline_tables::schema::{ColumnKind, Table};
use faultline_texts_core::text;

fn names(table: &Table, columns: &[usize]) -> String {
    Vec::from_iter(columns.iter().map(|column| table.columns[*column].name.as_str())).join(", ")
}

fn refuse_if(is_refused: bool, message: impl FnOnce() -> String) -> Result<(), QueryError> {
    if is_refused { Err(QueryError::refused(message())) } else { Ok(()) }
}

/// Reads by the primary key, as far as the conditions give it.
fn by_primary_key(bound: &Bound) -> Choice {
    let table = bound.table(0);
    let sorted =
        |column: &usize| SortColumn { column: *column, is_descending: table.columns[*column].is_descending };
    let mut choice = Choice::seeking(
        0,
        Access::PrimaryKey,
        table.primary_key.iter().map(sorted).collect(),
        bound.conditions.clone(),
    );
    choice.is_unique = choice.equalities() == table.primary_key.len();
    choice
}

fn has_partitions(table: &Table, choice: &Choice) -> bool {
    choice.seek.iter().take_while(|condition| condition.test.listed().is_some()).count()
        >= table.shard_key.len()
}

fn check_conditions(bound: &Bound) -> Result<(), QueryError> {
    refuse_if(bound.sources.len() > 1, || text!("sql.ring.join").into())?;
    let is_unknown = bound
        .parsed
        .predicates
        .iter()
        .any(|predicate| matches!(predicate.operator, Operator::Unequal | Operator::Is));
    refuse_if(is_unknown || !bound.joins.is_empty(), || text!("sql.ring.operator").into())?;
    for (place, condition) in bound.conditions.iter().enumerate() {
        let is_repeated = bound.conditions[..place].iter().any(|other| other.field == condition.field);
        refuse_if(is_repeated, || text!("sql.ring.repeated", column = bound.name_of(condition.field)))?;
    }
    Ok(())
}

pub fn select(bound: &Bound) -> Result<Statement, QueryError> {
    check_conditions(bound)?;
    refuse_if(bound.parsed.offset.is_some(), || text!("sql.ring.offset").into())?;
    let table = bound.table(0);
    let by_key = by_primary_key(bound);
    let has_partitions = has_partitions(table, &by_key);
    let left = if has_partitions { &by_key.filters } else { &bound.conditions };
    let serves = |condition: &Condition, index: usize| {
        matches!(condition.test, Test::Equal(_)) && table.indexes[index].columns == [condition.field.column]
    };
    let index = (0..table.indexes.len()).find(|index| left.iter().any(|condition| serves(condition, *index)));
    check_order(bound, &by_key, has_partitions, index.is_some())?;
    check_groups(bound, &by_key)?;
    let has_list =
        by_key.seek.iter().take(table.shard_key.len()).any(|condition| matches!(condition.test, Test::In(_)));
    refuse_if(index.is_some() && has_partitions && has_list, || text!("sql.ring.index-with-list").into())?;
    let mut discarding = left.iter().filter(|condition| index.is_none_or(|index| !serves(condition, index)));
    if let Some(condition) = discarding.next().filter(|_| !bound.parsed.allows_filtering) {
        let (column, key) = (bound.name_of(condition.field), names(table, &table.shard_key));
        let message = if table.shard_key.contains(&condition.field.column)
            || !has_partitions && table.primary_key.contains(&condition.field.column)
        {
            text!("sql.ring.filter-partition", key)
        } else if table.primary_key.contains(&condition.field.column) {
            text!("sql.ring.filter-clustering", column, clustering = names(table, table.clustering()))
        } else {
            text!("sql.ring.filter-column", column)
        };
        return Err(QueryError { kind: ErrorKind::NeedsFiltering, ..QueryError::refused(message) });
    }
    let indexed = index.map(|index| SortColumn::ascending(table.indexes[index].columns[0]));
    let choice = match (index, has_partitions) {
        (None, true) => by_key,
        (_, true) => {
            let (partition, clustering) = by_key.key.split_at(table.shard_key.len());
            let key = partition.iter().chain(&indexed).chain(clustering).copied().collect();
            Choice::seeking(0, index.map_or(Access::Scan, Access::Index), key, bound.conditions.clone())
        }
        (_, false) => {
            let key = indexed.into_iter().chain([SortColumn::TOKEN]).collect();
            Choice::seeking(0, index.map_or(Access::Scan, Access::Index), key, bound.conditions.clone())
        }
    };
    statement(bound, choice, has_partitions)
}

fn statement(bound: &Bound, mut choice: Choice, has_partitions: bool) -> Result<Statement, QueryError> {
    let conditions =
        if has_partitions { choice.seek[..bound.table(0).shard_key.len()].to_vec() } else { Vec::new() };
    let reach = if !has_partitions {
        Reach::Every
    } else if choice.equalities() >= conditions.len() {
        Reach::One
    } else {
        Reach::Some
    };
    let output = &bound.output;
    choice.direction = Wanted::of(bound).and_then(|wanted| choice.direction_for(&wanted.order));
    let is_sorted = !output.order.is_empty() && choice.direction.is_none();
    let stop_after = output.wanted().filter(|_| !is_sorted && output.groups.is_none());
    let routes = vec![route(
        bound,
        Routing { reach, source: 0, conditions, lookup: None },
        vec![choice],
        true,
        stop_after,
    )?];
    Ok(Statement { sources: bound.sources.clone(), routes, output: output.clone(), write: None, is_sorted })
}

fn has_equality(choice: &Choice, column: usize) -> bool {
    choice
        .seek
        .iter()
        .chain(&choice.filters)
        .any(|condition| condition.field.column == column && matches!(condition.test, Test::Equal(_)))
}

/// Returns whether columns are those of a key, in its order. They may skip the key's columns that have one value.
fn follow_key(choice: &Choice, key: &[usize], columns: &[usize]) -> bool {
    let mut key = key.iter();
    columns
        .iter()
        .all(|column| key.find(|own| *own == column || !has_equality(choice, **own)) == Some(column))
}

fn check_order(
    bound: &Bound,
    by_key: &Choice,
    has_partitions: bool,
    uses_index: bool,
) -> Result<(), QueryError> {
    let (table, order) = (bound.table(0), &bound.output.order);
    if order.is_empty() {
        return Ok(());
    }
    refuse_if(!has_partitions || uses_index, || {
        text!("sql.ring.order-partition", key = names(table, &table.shard_key))
    })?;
    let column =
        |(item, _): &(Item, bool)| if let Item::Field(field) = item { field.column } else { usize::MAX };
    let columns = Vec::from_iter(order.iter().map(column));
    let is_reversed = |place: usize| table.columns[columns[place]].is_descending != order[place].1;
    let is_stored_order = follow_key(by_key, table.clustering(), &columns)
        && (0..order.len()).all(|place| is_reversed(place) == is_reversed(0));
    refuse_if(!is_stored_order, || match table.clustering() {
        [] => text!("sql.ring.order-no-clustering", table = table.name),
        clustering => text!("sql.ring.order", clustering = names(table, clustering)),
    })
}

fn check_groups(bound: &Bound, by_key: &Choice) -> Result<(), QueryError> {
    let table = bound.table(0);
    let columns = Vec::from_iter(bound.output.groups.iter().flatten().map(|field| field.column));
    if bound.parsed.is_distinct {
        let is_key = table.shard_key.iter().all(|key| columns.contains(key) || has_equality(by_key, *key))
            && columns.iter().all(|column| table.shard_key.contains(column));
        return refuse_if(!is_key, || text!("sql.ring.distinct", key = names(table, &table.shard_key)));
    }
    let ends_within_partition_key =
        columns.last().is_some_and(|last| table.shard_key[..table.shard_key.len() - 1].contains(last));
    let is_prefix = follow_key(by_key, &table.primary_key, &columns) && !ends_within_partition_key;
    refuse_if(!is_prefix, || text!("sql.ring.group", key = names(table, &table.primary_key)))
}

/// Plans the part of a write that finds its rows. A write can use neither an index nor filtering.
pub fn write(bound: &Bound) -> Result<Statement, QueryError> {
    let (table, parsed) = (bound.table(0), bound.parsed);
    let key = || names(table, &table.primary_key);
    let has_counters = table.columns.iter().any(|column| column.kind == ColumnKind::Counter);
    if parsed.verb == Verb::Insert {
        refuse_if(parsed.rows.len() > 1, || text!("sql.ring.rows").into())?;
        refuse_if(has_counters, || text!("sql.ring.counter").into())?;
        let is_given = |key: &usize| bound.written[0].iter().any(|(column, _)| column == key);
        refuse_if(parsed.columns.is_empty() || !table.primary_key.iter().all(is_given), || {
            text!("sql.ring.insert-key", key = key())
        })?;
        return super::writes::insertion(bound);
    }
    check_conditions(bound)?;
    let has_clauses = parsed.allows_filtering || parsed.limit.is_some() || !parsed.order.is_empty();
    refuse_if(has_clauses, || text!("sql.ring.write-clauses").into())?;
    let choice = by_primary_key(bound);
    if parsed.verb == Verb::Delete {
        let is_slice = has_partitions(table, &choice) && choice.filters.is_empty();
        refuse_if(!is_slice, || text!("sql.ring.delete-key", key = names(table, &table.shard_key)))?;
        return statement(bound, choice, true);
    }
    let listed = choice.seek.iter().filter(|condition| condition.test.listed().is_some()).count();
    refuse_if(listed < table.primary_key.len() || !choice.filters.is_empty(), || {
        text!("sql.ring.update-key", key = key())
    })?;
    for (assignment, (column, _)) in parsed.assignments.iter().zip(&bound.written[0]) {
        let own = &table.columns[*column];
        refuse_if(table.primary_key.contains(column), || text!("sql.ring.set-key", column = own.name))?;
        let is_collection = own.type_name.contains('<');
        refuse_if(
            assignment.addition.is_some() != (own.kind == ColumnKind::Counter) && !is_collection,
            || text!("sql.ring.counter").into(),
        )?;
    }
    statement(bound, choice, true)
}

/// Plans the query for the rows of a source that belong to one row of source 0. It filters if it has to.
pub fn search(bound: &Bound, source: usize) -> Result<Route, QueryError> {
    let (table, conditions) = (bound.table(source), bound.conditions_of(source, &[0]));
    let by = conditions[0].field.column;
    let index = table.indexes.iter().position(|index| index.columns == [by]);
    let (reach, access, key) = match index {
        _ if table.shard_key == [by] => (Reach::One, Access::PrimaryKey, vec![SortColumn::ascending(by)]),
        Some(index) => {
            (Reach::Every, Access::Index(index), vec![SortColumn::ascending(by), SortColumn::TOKEN])
        }
        None => (Reach::Every, Access::Scan, vec![SortColumn::TOKEN]),
    };
    let choice = Choice::seeking(source, access, key, conditions.clone());
    route(bound, Routing { reach, source, conditions, lookup: None }, vec![choice], false, None)
}
