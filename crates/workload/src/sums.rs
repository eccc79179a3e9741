//! Rows of aggregated sums: their layout in the key space, and how a caller reads them.
//!
//! Aggregating workers keep one row per key, time window and sub-count. These rows follow all other keys.
//! Each is placed like the key whose events it counts (its *subject*), so one query to one shard reads all
//! windows of a subject.

use crate::data::{Carried, Kinds};
use crate::operation::{KeyId, OperationKind, Request, Response, Selected, ServedBy, Versioned};
use crate::tally::Tally;
use faultline_engine::{NodeId, SimDuration, SimTime};

/// Payload size in bytes of a response that carries a total.
const TOTAL_BYTES: u32 = 64;

/// The key range of the aggregated counts that one group of workers writes, ordered by counted key, time
/// window and partial count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SumTable {
    pub first: KeyId,
    pub subjects: u32,
    pub windows: u32,
    pub sub_counts: u32,
    pub window: SimDuration,
}

impl SumTable {
    pub fn rows_per_subject(&self) -> u32 {
        self.windows * self.sub_counts
    }

    /// Returns the first key after the table's last row.
    pub fn end(&self) -> KeyId {
        self.first + self.subjects * self.rows_per_subject()
    }
}

/// Returns the key whose events this row of aggregated counts is about, or `None` if the row is in none of
/// the tables.
#[inline]
pub fn subject_of(tables: &[SumTable], key: KeyId) -> Option<KeyId> {
    let table = tables.iter().find(|table| (table.first..table.end()).contains(&key))?;
    Some((key - table.first) / table.rows_per_subject())
}

/// Rewrites a point read into a query of the key's latest sums, and adds the returned rows into one total.
#[derive(Clone, Debug)]
pub struct SumReads {
    pub table: SumTable,
    /// The number of time windows whose counts a read adds up.
    pub range_windows: u32,
    /// The nodes of the store that has the aggregated counts.
    pub nodes: Vec<NodeId>,
    /// The kinds of data for which reads from this store return aggregated counts.
    pub kinds: Carried,
    pub data: Kinds,
    /// Whether the counted key also has an ordinary row in another store, so that checkers must not mistake a
    /// total for that row.
    pub is_beside_rows: bool,
}

impl SumReads {
    pub(crate) fn applies_to(&self, request: &Request, node: NodeId) -> bool {
        request.kind == OperationKind::Read
            && request.transaction.is_none()
            && self.kinds.has(self.data.of(request.key))
            && self.nodes.contains(&node)
    }

    pub(crate) fn query(&self, read: &Request, now: SimTime) -> Request {
        let SumTable { first, windows, sub_counts, window, .. } = self.table;
        let last = ((now.0 / window.0) as u32).min(windows - 1);
        let from = (last + 1).saturating_sub(self.range_windows);
        let first = first + (read.key * windows + from) * sub_counts;
        Request::select(read.id, first, ((last - from + 1) * sub_counts) as u16)
    }

    /// Adds the returned rows into one response. Its version is the highest log offset included in the key's
    /// first partial count.
    pub(crate) fn total(&self, selected: &Selected) -> Response {
        let value: u64 = selected.rows.iter().map(|row| Tally(row.value).count()).sum();
        let is_first = |key: KeyId| (key - self.table.first).is_multiple_of(self.table.sub_counts);
        let offsets = selected.rows.iter().filter(|row| is_first(row.key)).map(|row| Tally(row.value).last());
        let result = Versioned { value, version: offsets.max().unwrap_or(0), number: value.try_into().ok() };
        let served_by = if self.is_beside_rows { ServedBy::Index } else { selected.response.served_by };
        Response { result, bytes: TOTAL_BYTES, served_by, ..selected.response }
    }
}
