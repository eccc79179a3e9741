//! A record: a row as a statement sees it, with the values of its live cells and its partition's static columns.

use crate::catalog::{Column, Role, Table};
use crate::types::Type;
use faultline_cells::cell::Cell;
use faultline_cells::partition::Partition;
use faultline_cells::row::{ColumnId, Row};
use faultline_rows::value::Value;

#[derive(Clone, Copy)]
pub(crate) struct Record<'r> {
    pub table: &'r Table,
    pub partition: &'r Partition,
    /// `None` for a record of the static columns alone.
    pub row: Option<&'r Row>,
    pub now_us: i64,
}

impl<'r> Record<'r> {
    /// Returns a column's live cells, each with its path and its value. That of a map's cell is a key and a value.
    pub fn cells(self, column: &Column) -> impl Iterator<Item = (&'r [u8], &'r Cell, &'r Value)> + use<'r> {
        let (row, id) =
            (if column.role == Role::Static { Some(self.partition.statics()) } else { self.row }, column.id);
        let cells = row.into_iter().flat_map(move |row| row.cells(id));
        cells.filter_map(move |(path, cell)| Some((path, cell, cell.value_at(self.now_us)?)))
    }

    /// Returns whether the row exists: it has a live marker or a live cell. Without a row, a static cell counts.
    pub fn is_live(self) -> bool {
        let has_marker =
            |row: &Row| row.cells(ColumnId::MARKER).any(|(_, cell)| cell.value_at(self.now_us).is_some());
        let role = if self.row.is_some() { Role::Regular } else { Role::Static };
        self.row.is_some_and(has_marker)
            || self.table.columns[self.table.positions(role)]
                .iter()
                .any(|column| self.cells(column).next().is_some())
    }

    /// Returns the value of the column at a position. A collection without elements is null.
    pub fn value(self, position: usize) -> Value {
        let column = &self.table.columns[position];
        if column.is_key() {
            let clustering = self.row.iter().flat_map(|row| row.clustering.iter());
            return self.partition.key.iter().chain(clustering).nth(position).cloned().unwrap_or_default();
        }
        let mut values = self.cells(column).map(|(_, _, value)| value).peekable();
        let Some(first) = values.peek() else { return Value::Null };
        match &column.kind {
            Type::List(_) | Type::Set(_) => Value::Array(values.cloned().collect()),
            Type::Map(..) => Value::Map(values.filter_map(entry).collect()),
            Type::Counter => Value::Int(values.fold(0, |sum, shard| match shard {
                Value::Int(part) => sum.wrapping_add(*part),
                _ => sum,
            })),
            Type::User(_, fields) => {
                let field = |place: usize| self.cells(column).find(|(path, ..)| *path == field_path(place));
                Value::Array(
                    (0..fields.len())
                        .map(|place| field(place).map_or(Value::Null, |cell| cell.2.clone()))
                        .collect(),
                )
            }
            _ => (*first).clone(),
        }
    }
}

fn entry(cell: &Value) -> Option<(Value, Value)> {
    let Value::Array(pair) = cell else { return None };
    Some((pair.first()?.clone(), pair.last()?.clone()))
}

/// Returns the path of the cell that holds a field of a user-defined type.
pub(crate) fn field_path(place: usize) -> [u8; 2] {
    (place as u16).to_be_bytes()
}
