//! A row: the cells under one clustering key.
//!
//! A plain column has one cell, at the empty path. A collection that is not frozen has a cell for each element, and a
//! tombstone at the empty path deletes the older elements. A counter has a cell for each replica that has led an
//! increment (a shard): only that replica writes it, and the counter's value is the sum.

use crate::cell::Cell;
use crate::summary::Summary;
use faultline_engine::random::bytes_hash;
use faultline_rows::value::Value;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Identifies a column within its table. An id is never used again, so a dropped column's cells stay invisible.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ColumnId(pub u32);

impl ColumnId {
    /// Holds the tombstone of the whole row.
    pub const DELETION: ColumnId = ColumnId(0);
    /// Holds the row marker, which `INSERT` writes so that a row exists without any other cell.
    pub const MARKER: ColumnId = ColumnId(1);
    pub const FIRST: ColumnId = ColumnId(2);
}

#[derive(Clone, Debug, Default)]
pub struct Row {
    /// The values of the clustering columns.
    pub clustering: Rc<[Value]>,
    cells: BTreeMap<(ColumnId, Vec<u8>), Cell>,
}

impl Row {
    pub fn new(clustering: Rc<[Value]>) -> Row {
        Row { clustering, cells: BTreeMap::new() }
    }

    /// Adds a cell, unless the row has one at this path that supersedes it.
    pub fn put(&mut self, column: ColumnId, path: &[u8], cell: Cell) {
        let place = (column, path.to_vec());
        if self.cells.get(&place).is_none_or(|own| cell.supersedes(own)) {
            self.cells.insert(place, cell);
        }
    }

    /// Returns a column's cells with their paths, in the order of the paths. Tombstones are included.
    pub fn cells(&self, column: ColumnId) -> impl Iterator<Item = (&[u8], &Cell)> {
        let rest = self.cells.range((column, Vec::new())..);
        rest.take_while(move |((own, _), _)| *own == column).map(|((_, path), cell)| (&path[..], cell))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.cells.is_empty()
    }

    pub(crate) fn is_written(&self) -> bool {
        self.cells.values().any(|cell| cell.write != 0)
    }

    pub(crate) fn merge(&mut self, other: &Row) {
        for ((column, path), cell) in &other.cells {
            self.put(*column, path, cell.clone());
        }
    }

    /// Drops the cells that the row's own tombstones shadow, or a wider one with the timestamp `deleted`.
    pub(crate) fn drop_shadowed(&mut self, mut deleted: Option<i64>) {
        let mut collection = None;
        // The row's tombstone sorts first, and a collection's tombstone before its elements.
        self.cells.retain(|(column, path), cell| {
            let cleared = collection.filter(|(own, _)| own == column).map(|(_, timestamp)| timestamp);
            let is_kept = Some(cell.timestamp) > deleted.max(cleared);
            if *column == ColumnId::DELETION {
                deleted = deleted.max(Some(cell.timestamp));
            } else if path.is_empty() {
                collection = Some((*column, cell.timestamp));
            }
            is_kept
        });
    }

    pub(crate) fn purge(&mut self, before_us: i64) {
        self.cells.retain(|_, cell| !cell.has_ended_before(before_us));
    }

    pub(crate) fn summary(&self) -> Summary {
        self.cells.iter().fold(Summary::default(), |sum, ((column, path), cell)| {
            sum.plus(cell.summary().under(bytes_hash(path) ^ u64::from(column.0), path.len()))
        })
    }
}
