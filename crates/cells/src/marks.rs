//! How checkers follow the rows of a ring.
//!
//! Writes of different columns do not replace each other, so a checker follows one column of a row, and knows it by the
//! key of its mark. The mark is the newest cell of that column, or a tombstone that covers it.

use crate::cell::Cell;
use crate::fragment::{Fragment, PartitionKey, TableId};
use crate::partition::Partition;
use crate::row::ColumnId;
use faultline_rows::key::Key;
use faultline_rows::store::Mark;

/// The timestamp of the rows that a run begins with.
pub const INITIAL_TIMESTAMP: i64 = 1;

/// Gives the followed columns of a table.
pub type Followed<'f> = &'f dyn Fn(TableId) -> &'f [ColumnId];

/// One column of one row. A static column has an empty clustering key.
pub struct Place<'p> {
    pub partition: PartitionKey,
    pub row: &'p [u8],
    pub column: ColumnId,
}

pub fn mark_key(partition: &PartitionKey, row: &[u8], column: ColumnId) -> Key {
    let PartitionKey { table, token, bytes } = partition;
    let (table, column, length) =
        (table.0.to_be_bytes(), column.0.to_be_bytes(), (bytes.len() as u16).to_be_bytes());
    Key::new(&[&table[..], &column, &token.to_be_bytes(), &length, bytes, row].concat())
        .mark(Some((*token >> 32) as u32))
}

/// Returns what the [row key](Key::marked) of a mark names.
pub fn place(row_key: &Key) -> Option<Place<'_>> {
    let (column, rest) = row_key.bytes().get(4..)?.split_first_chunk()?;
    let (token, rest) = rest.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    let (bytes, row) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;
    let partition = PartitionKey {
        table: TableId(row_key.index().0),
        token: i64::from_be_bytes(*token),
        bytes: bytes.into(),
    };
    Some(Place { partition, row, column: ColumnId(u32::from_be_bytes(*column)) })
}

impl Partition {
    /// Returns the last write to a column of a row.
    pub fn mark(&self, row: &[u8], column: ColumnId) -> Option<Mark> {
        let own = self.row(row).into_iter().chain(row.is_empty().then(|| self.statics()));
        let cells =
            own.flat_map(|own| own.cells(column).chain(own.cells(ColumnId::DELETION))).map(|(_, cell)| cell);
        let newest =
            cells.chain(self.tombstones_over(row)).max_by_key(|cell| (cell.timestamp, cell.datum.is_none()));
        newest.map(|Cell { timestamp, datum, write, .. }| Mark {
            write: *write,
            version: (*timestamp).max(INITIAL_TIMESTAMP) as u64,
            is_delete: datum.is_none(),
            ..Mark::default()
        })
    }
}

impl Fragment {
    pub fn mark(&self, Place { partition, row, column }: &Place) -> Option<Mark> {
        self.partition(partition)?.mark(row, *column)
    }

    /// Visits the marks that followed writes have left in the fragment.
    pub fn visit_marks(&self, followed: Followed, visit: &mut dyn FnMut(Key, Mark)) {
        for (key, partition) in self.partitions().filter(|(_, own)| own.is_written()) {
            let rows = partition.rows().map(|(row, _)| &row[..]).filter(|row| !row.is_empty());
            for row in rows.chain([&[][..]]) {
                for column in followed(key.table) {
                    if let Some(mark) = partition.mark(row, *column).filter(|mark| mark.write != 0) {
                        visit(mark_key(key, row, *column), mark);
                    }
                }
            }
        }
    }
}
