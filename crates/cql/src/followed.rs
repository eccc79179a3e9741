//! Chooses the columns by which checkers follow the rows of a ring.
//!
//! Columns that the requests of a scenario always write together have the same history, so one stands for all.

use crate::catalog::{Catalog, Role, Table};
use crate::syntax::{Action, Operator, Term, Write};
use crate::types::Type;
use faultline_cells::fragment::TableId;
use faultline_cells::row::ColumnId;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub struct Followed {
    columns: BTreeMap<TableId, Vec<ColumnId>>,
    representatives: BTreeMap<(TableId, ColumnId), ColumnId>,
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

impl Followed {
    /// `purges` says whether the ring's grace period can end during a run. An expired cell would then look lost.
    pub(crate) fn new(catalog: &Catalog, writes: &[&Write], purges: bool) -> Followed {
        let mut followed = Followed::default();
        for table in catalog.tables.values() {
            let own = Vec::from_iter(writes.iter().filter(|write| write.table == table.name));
            let expires = table.default_ttl_s > 0 || own.iter().any(|write| write.using.ttl_s.is_some());
            if own.iter().any(|write| deletes_range(write, table))
                || expires && (purges || table.grace_s.is_some_and(|own| own < 86_400))
            {
                continue;
            }
            let history =
                |name: Option<&String>| Vec::from_iter(own.iter().map(|write| writes_to(write, table, name)));
            let values = || table.columns.iter().filter(|column| !column.is_key());
            let mut groups = BTreeMap::new();
            for column in values().filter(|own| !own.kind.is_multi_cell() && own.kind != Type::Counter) {
                groups.entry((column.role, history(Some(&column.name)))).or_insert(column.id);
            }
            let marker = history(None);
            let is_covered =
                |write: usize| groups.keys().any(|(role, history)| *role == Role::Regular && history[write]);
            if !table.is_counter
                && (groups.is_empty() || (0..own.len()).any(|write| marker[write] && !is_covered(write)))
            {
                groups.entry((Role::Regular, marker)).or_insert(ColumnId::MARKER);
            }
            for column in values() {
                let representative = groups.get(&(column.role, history(Some(&column.name))));
                followed.representatives.extend(representative.map(|own| ((table.id, column.id), *own)));
            }
            followed.columns.insert(table.id, groups.into_values().rev().collect());
        }
        followed
    }

    pub fn columns(&self, table: TableId) -> &[ColumnId] {
        self.columns.get(&table).map_or(&[], Vec::as_slice)
    }

    /// Returns the followed column that has the same history as another.
    pub(crate) fn representative(&self, table: TableId, column: ColumnId) -> Option<ColumnId> {
        self.representatives.get(&(table, column)).copied()
    }
}
