//! A sorted table: rows on disk in the order of their keys, never changed again.
//!
//! Cassandra's SSTable (4.1) and the on-disk components of the LSM tree (O'Neil,
//! Cheng, Gawlick, O'Neil, "The log-structured merge-tree", Acta Informatica 33,
//! 1996). Its rows stand in blocks; a Bloom filter and an index of the blocks are
//! in memory, so that a read of a row is a read of one block.
//!
//! Simplified: a row is read with the block in which it begins; nothing is
//! compressed.

use super::bloom_filter::BloomFilter;
use super::{BLOCK_BYTES, ROW_OVERHEAD_BYTES};
use crate::row::Row;

/// A row of an SSTable, with its key's index in sorted key order and its block.
#[derive(Clone, Debug)]
struct Entry {
    /// The index of the row's key in the sorted order of all keys.
    rank: u32,
    /// The block in which the row begins.
    block: u32,
    row: Row,
}

/// An immutable table of rows sorted by key (an SSTable).
#[derive(Clone, Debug)]
pub struct SortedTable {
    /// The table's id. Later tables have higher numbers.
    pub number: u32,
    /// The table's level under levelled compaction, otherwise 0.
    pub level: u8,
    entries: Vec<Entry>,
    filter: BloomFilter,
    rows_per_partition: u32,
    bytes: u64,
}

impl SortedTable {
    /// Builds a table from rows that are sorted by key rank.
    pub fn new(
        number: u32,
        level: u8,
        rows: Vec<(u32, Row)>,
        rows_per_partition: u32,
        false_positives: f64,
    ) -> SortedTable {
        let mut filter = BloomFilter::new(rows.len(), false_positives);
        let mut bytes = 0;
        let entries = rows.into_iter().map(|(rank, row)| {
            filter.insert(rank / rows_per_partition);
            let block = (bytes / BLOCK_BYTES) as u32;
            bytes += u64::from(row.bytes() + ROW_OVERHEAD_BYTES);
            Entry { rank, block, row }
        });
        let entries = entries.collect();
        SortedTable { number, level, entries, filter, rows_per_partition, bytes }
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn blocks(&self) -> u32 {
        self.entries.last().map_or(0, |last| last.block + 1)
    }

    /// Returns the SSTable's first and last keys, as indices in sorted key order.
    pub fn span(&self) -> (u32, u32) {
        let rank = |entry: Option<&Entry>| entry.map_or(0, |entry| entry.rank);
        (rank(self.entries.first()), rank(self.entries.last()))
    }

    /// Returns whether the table may hold the partition of the key with rank `rank`, judging by its key
    /// range and Bloom filter.
    pub fn may_hold(&self, rank: u32) -> bool {
        let (first, last) = self.span();
        let partition = rank / self.rows_per_partition;
        let in_span = (first / self.rows_per_partition..=last / self.rows_per_partition).contains(&partition);
        in_span && self.filter.may_hold(partition)
    }

    pub fn get(&self, rank: u32) -> Option<&Row> {
        let found = self.entries.binary_search_by_key(&rank, |entry| entry.rank).ok()?;
        Some(&self.entries[found].row)
    }

    /// Returns whether the SSTable has a row in an inclusive range of keys, given as indices in sorted key
    /// order.
    pub fn has_any(&self, first: u32, last: u32) -> bool {
        let begin = self.entries.partition_point(|entry| entry.rank < first);
        self.entries.get(begin).is_some_and(|entry| entry.rank <= last)
    }

    /// Returns the blocks that cover an inclusive range of key ranks. For absent keys, returns the block in
    /// which they would be.
    pub fn blocks_of(&self, first: u32, last: u32) -> std::ops::RangeInclusive<u32> {
        let begin = self.entries.partition_point(|entry| entry.rank < first);
        let end = self.entries.partition_point(|entry| entry.rank <= last);
        let block = |at: usize| self.entries[at.min(self.entries.len() - 1)].block;
        block(begin)..=block(end.saturating_sub(1).max(begin))
    }

    /// Returns the table's rows with their key ranks, in ascending order.
    pub fn rows(&self) -> impl Iterator<Item = (u32, &Row)> {
        self.entries.iter().map(|entry| (entry.rank, &entry.row))
    }
}
