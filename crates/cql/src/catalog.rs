//! The schema: keyspaces, tables, indexes and user-defined types.

use crate::syntax::{IndexTarget, Name};
use crate::tables::Capture;
use crate::types::Type;
use crate::{Result, refuse};
use faultline_cells::fragment::TableId;
use faultline_cells::row::ColumnId;
use faultline_cells::statement::{Retention, Schema};
use faultline_rows::program;
use faultline_rows::value::Value;
use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;

#[derive(Clone, Debug, Default)]
pub(crate) struct Catalog {
    pub version: u64,
    pub keyspaces: BTreeSet<String>,
    pub tables: BTreeMap<Name, Rc<Table>>,
    pub types: BTreeMap<Name, Type>,
    /// The number of table ids that were given out.
    pub table_ids: u32,
}

#[derive(Clone, Debug)]
pub(crate) struct Table {
    pub id: TableId,
    pub name: Name,
    /// In the order of `SELECT *`: partition key, clustering columns, static columns, and the others.
    pub columns: Vec<Column>,
    pub next_column: ColumnId,
    /// The columns that were dropped. Their names can be used again only for the same type.
    pub dropped: Vec<Column>,
    pub indexes: Vec<Index>,
    pub is_counter: bool,
    /// Zero if cells do not expire.
    pub default_ttl_s: i64,
    pub grace_s: Option<i64>,
    /// What the callers of a scenario need to know of the rows that a write changes.
    pub capture: Capture,
    /// Whether a read lists its rows for the observer of copies.
    pub has_copies: bool,
    /// How many times more rows the declared table has, and how many times more values each column.
    pub scale: Option<Rc<(f64, BTreeMap<ColumnId, f64>)>>,
}

#[derive(Clone, Debug)]
pub(crate) struct Column {
    pub id: ColumnId,
    pub name: String,
    pub kind: Type,
    pub role: Role,
    pub is_descending: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Partition,
    Clustering,
    Static,
    Regular,
}

#[derive(Clone, Debug)]
pub(crate) struct Index {
    pub name: String,
    pub column: ColumnId,
    pub target: IndexTarget,
    /// Whether it is a storage-attached index, which also serves ranges and combines with others.
    pub is_sai: bool,
}

impl Catalog {
    /// Returns the catalog behind a node's schema, which is empty before the first change.
    pub fn of(schema: Option<&Rc<dyn Schema>>) -> Rc<Catalog> {
        schema.and_then(|schema| (Rc::clone(schema) as Rc<dyn Any>).downcast().ok()).unwrap_or_default()
    }

    pub fn check_keyspace(&self, keyspace: &str) -> Result<()> {
        if !keyspace.is_empty() && !self.keyspaces.contains(keyspace) {
            refuse!("The keyspace {keyspace} does not exist");
        }
        Ok(())
    }

    pub fn table(&self, name: &Name) -> Result<&Rc<Table>> {
        self.check_keyspace(&name.keyspace)?;
        let Some(table) = self.tables.get(name) else { refuse!("The table {name} does not exist") };
        Ok(table)
    }
}

impl program::Schema for Catalog {
    fn version(&self) -> u64 {
        self.version
    }
}

impl Schema for Catalog {
    fn retention(&self, id: TableId) -> Retention {
        match self.tables.values().find(|table| table.id == id) {
            Some(table) => Retention::Grace(table.grace_s.map(|seconds| seconds * 1_000_000)),
            None if id.0 < self.table_ids => Retention::Dropped,
            None => Retention::Unknown,
        }
    }
}

impl Column {
    pub fn is_key(&self) -> bool {
        self.role <= Role::Clustering
    }
}

impl Table {
    /// Returns a column's position.
    pub fn find(&self, name: &str) -> Result<usize> {
        match self.columns.iter().position(|column| column.name == name) {
            Some(position) => Ok(position),
            None => {
                let known =
                    Vec::from_iter(self.columns.iter().take(20).map(|column| column.name.to_string()));
                refuse!("The table {} has no column {name}. It has {}", self.name, known.join(", "))
            }
        }
    }

    /// Returns the positions of the columns that have a role.
    pub fn positions(&self, role: Role) -> Range<usize> {
        self.columns.partition_point(|own| own.role < role)
            ..self.columns.partition_point(|own| own.role <= role)
    }

    /// Returns the positions of the columns in the order in which they were added. Rows for SQL have that order.
    pub fn declared_order(&self) -> Vec<usize> {
        let mut positions = Vec::from_iter(0..self.columns.len());
        positions.sort_by_key(|position| self.columns[*position].id);
        positions
    }

    /// Encodes values of the first clustering columns so that they sort in the clustering order.
    pub fn clustering_key(&self, values: &[Value]) -> Vec<u8> {
        let mut key = Vec::new();
        for (column, value) in self.columns[self.positions(Role::Clustering)].iter().zip(values) {
            column.kind.append_sort_key(value, column.is_descending, &mut key);
        }
        key
    }
}
