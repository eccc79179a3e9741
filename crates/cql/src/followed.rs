//! Chooses the columns by which checkers follow the rows of a ring.
//!
//! Each column is followed, because a console can write any of them. In a generated table into which requests insert, that
//! would use up the checkers' rows several times as fast. There, one column stands for all that are always written together.

use crate::catalog::{Catalog, Column, Role, Table};
use crate::syntax::{Action, Operator, Term, Write};
use crate::types::Type;
use faultline_cells::fragment::TableId;
use faultline_cells::row::ColumnId;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub struct Followed {
    columns: BTreeMap<TableId, Vec<ColumnId>>,
    representatives: BTreeMap<(TableId, ColumnId), ColumnId>,
    purges: bool,
}

fn target_name(target: &Term) -> Option<&String> {
    match target {
        Term::Column(name) => Some(name),
        Term::Element(whole, _) | Term::Field(whole, _) => target_name(whole),
        _ => None,
    }
}

/// Returns whether a write has a cell or a tombstone for a column. `None` stands for the row marker.
fn writes_to(write: &Write, table: &Table, name: Option<&String>) -> bool {
    let is_static = table.columns.iter().any(|own| Some(&own.name) == name && own.role == Role::Static);
    match &write.action {
        Action::Insert(values) => name.is_none_or(|name| values.iter().any(|(own, _)| own == name)),
        Action::Update(pairs) => {
            name.is_some() && pairs.iter().any(|(target, _)| target_name(target) == name)
        }
        Action::Delete(targets) if targets.is_empty() => !is_static,
        Action::Delete(targets) => name.is_some() && targets.iter().any(|target| target_name(target) == name),
    }
}

/// Returns whether a write deletes rows that it does not name.
fn deletes_range(write: &Write, table: &Table) -> bool {
    let is_named = |name: &String| {
        let mut points =
            write.relations.iter().filter(|own| matches!(own.operator, Operator::Equal | Operator::In));
        points.any(|own| target_name(&own.left) == Some(name))
    };
    matches!(&write.action, Action::Delete(targets) if targets.is_empty())
        && !table.columns[table.positions(Role::Clustering)].iter().all(|column| is_named(&column.name))
}

/// Returns whether a table's grace period can end during a run. An expired cell would then look lost.
fn can_purge(table: &Table, ring_purges: bool) -> bool {
    ring_purges || table.grace_s.is_some_and(|own| own < 86_400)
}

fn can_follow(write: &Write, table: &Table, purges: bool) -> bool {
    !(deletes_range(write, table) || write.using.ttl_s.is_some() && can_purge(table, purges))
}

impl Followed {
    /// `purges` says whether the ring's grace period can end during a run.
    pub(crate) fn new(
        catalog: &Catalog,
        writes: &[&Write],
        purges: bool,
        has_given_rows: impl Fn(TableId) -> bool,
    ) -> Followed {
        let mut followed = Followed { purges, ..Followed::default() };
        for table in catalog.tables.values() {
            let own = Vec::from_iter(writes.iter().filter(|write| write.table == table.name));
            if table.default_ttl_s > 0 && can_purge(table, purges)
                || !own.iter().all(|write| can_follow(write, table, purges))
            {
                continue;
            }
            let history =
                |name: Option<&String>| Vec::from_iter(own.iter().map(|write| writes_to(write, table, name)));
            let values = || table.columns.iter().filter(|column| !column.is_key());
            let grows = own.iter().any(|write| matches!(write.action, Action::Insert(_)));
            let is_by_column = has_given_rows(table.id) || !grows;
            let group_of = |column: &Column| {
                (column.role, history(Some(&column.name)), is_by_column.then_some(column.id))
            };
            let mut groups = BTreeMap::new();
            for column in values().filter(|own| !own.kind.is_multi_cell() && own.kind != Type::Counter) {
                groups.entry(group_of(column)).or_insert(column.id);
            }
            let marker = history(None);
            let is_covered = |write: usize| {
                groups.keys().any(|(role, history, _)| *role == Role::Regular && history[write])
            };
            if !table.is_counter
                && (groups.is_empty() || (0..own.len()).any(|write| marker[write] && !is_covered(write)))
            {
                groups.entry((Role::Regular, marker, None)).or_insert(ColumnId::MARKER);
            }
            for column in values() {
                let representative = groups.get(&group_of(column));
                followed.representatives.extend(representative.map(|own| ((table.id, column.id), *own)));
            }
            followed.columns.insert(table.id, groups.into_values().rev().collect());
        }
        followed
    }

    /// Returns whether the followed columns also stand for a write that was not known in advance: it writes all columns
    /// of a group or none, and at least one group.
    pub(crate) fn covers(&self, write: &Write, table: &Table) -> bool {
        let is_written = |id: ColumnId| {
            writes_to(write, table, table.columns.iter().find(|own| own.id == id).map(|own| &own.name))
        };
        let is_in_step = |column: &Column| {
            self.representative(table.id, column.id)
                .is_none_or(|own| is_written(own) == is_written(column.id))
        };
        can_follow(write, table, self.purges)
            && table.columns.iter().all(is_in_step)
            && self.columns(table.id).iter().any(|own| is_written(*own))
    }

    pub fn columns(&self, table: TableId) -> &[ColumnId] {
        self.columns.get(&table).map_or(&[], Vec::as_slice)
    }

    /// Returns the followed column that has the same history as another.
    pub(crate) fn representative(&self, table: TableId, column: ColumnId) -> Option<ColumnId> {
        self.representatives.get(&(table, column)).copied()
    }
}
