//! The durable state of a log-structured store: sorted tables and commit log segments.
//!
//! A segment holds the writes of one memtable, and is dropped once that memtable is flushed. Records that
//! become durable only after the flush are ignored.

use super::memtable::Memtable;
use super::sorted_table::SortedTable;
use crate::row::Row;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use std::rc::Rc;

/// A manifest update: the tables that a flush or compaction added and removed.
#[derive(Clone, Debug)]
pub struct Change {
    pub removed: Rc<[u32]>,
    pub added: Vec<Rc<SortedTable>>,
    /// After a flush, the memtable generation whose commit log segment is no longer needed.
    pub flushed: Option<u32>,
}

/// The on-disk state of a log-structured store: its commit log and SSTables.
#[derive(Clone, Default)]
pub struct LogDisk {
    tables: Vec<Rc<SortedTable>>,
    /// The commit log segments, sorted by memtable generation.
    segments: Vec<(u32, Memtable)>,
    /// The newest memtable generation that has been flushed to a table.
    flushed: u32,
}

impl LogDisk {
    pub fn tables(&self) -> &[Rc<SortedTable>] {
        &self.tables
    }

    pub fn segments(&self) -> &[(u32, Memtable)] {
        &self.segments
    }

    pub fn flushed(&self) -> u32 {
        self.flushed
    }

    /// Appends a write to the commit log segment of `generation`, unless that generation is already flushed.
    pub fn append(&mut self, generation: u32, key: KeyId, row: &Row) {
        if generation <= self.flushed {
            return;
        }
        let at = self.segments.partition_point(|(other, _)| *other < generation);
        if self.segments.get(at).is_none_or(|(other, _)| *other != generation) {
            self.segments.insert(at, (generation, Memtable::default()));
        }
        self.segments[at].1.merge(key, row);
    }

    /// Applies a completed flush or compaction to the durable table set.
    pub fn change(&mut self, change: Change) {
        self.tables.retain(|table| !change.removed.contains(&table.number));
        self.tables.extend(change.added);
        if let Some(generation) = change.flushed {
            self.flushed = self.flushed.max(generation);
            self.segments.retain(|(other, _)| *other > self.flushed);
        }
    }

    /// Returns the durable row for `key`, merged from commit log segments and sorted tables.
    pub fn get(&self, key: KeyId, keys: &KeySpace) -> Row {
        let mut row = Row::default();
        for (_, segment) in &self.segments {
            segment.get(key).into_iter().for_each(|other| row.merge(other));
        }
        let rank = keys.rank(key);
        for table in self.tables.iter().filter(|table| table.may_hold(rank)) {
            table.get(rank).into_iter().for_each(|other| row.merge(other));
        }
        row
    }
}
