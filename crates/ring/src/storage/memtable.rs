//! A memtable: the merged rows written since the last flush.
//!
//! The type also represents a commit log segment, because replay merges the segment's records. The record
//! count determines the replay time.

use super::ROW_OVERHEAD_BYTES;
use crate::row::Row;
use faultline_engine::{PagedVec, Sparse};
use faultline_workload::operation::KeyId;

/// Rows in memory, by key.
#[derive(Clone, Default)]
pub struct Memtable {
    rows: Sparse<Row>,
    /// The keys that have a row, in arrival order.
    keys: PagedVec<KeyId>,
    bytes: u64,
    records: u64,
    log_bytes: u64,
}

impl Memtable {
    /// Merges a write into the memtable, and counts its commit log record.
    pub fn merge(&mut self, key: KeyId, row: &Row) {
        self.records += 1;
        self.log_bytes += u64::from(row.bytes() + ROW_OVERHEAD_BYTES);
        let kept = self.rows.entry(key);
        if kept.is_empty() {
            self.keys.push(key);
            self.bytes += u64::from(ROW_OVERHEAD_BYTES);
        }
        let before = kept.bytes();
        kept.merge(row);
        self.bytes = self.bytes + u64::from(kept.bytes()) - u64::from(before);
    }

    /// Merges another memtable into this one, including its commit log record counts.
    pub fn merge_all(&mut self, other: &Memtable) {
        for key in other.keys.iter() {
            if let Some(row) = other.get(*key) {
                self.merge(*key, row);
            }
        }
        self.records += other.records.saturating_sub(other.keys.len() as u64);
        self.log_bytes = (self.log_bytes + other.log_bytes).saturating_sub(other.bytes);
    }

    pub fn get(&self, key: KeyId) -> Option<&Row> {
        self.rows.get(key).filter(|row| !row.is_empty())
    }

    /// Returns the keys that have a row, in arrival order.
    pub fn keys(&self) -> impl Iterator<Item = KeyId> + '_ {
        self.keys.iter().copied()
    }

    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Returns the size of the memtable's rows, in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns the number of commit log records that were merged into the memtable.
    pub fn records(&self) -> u64 {
        self.records
    }

    pub fn log_bytes(&self) -> u64 {
        self.log_bytes
    }
}
