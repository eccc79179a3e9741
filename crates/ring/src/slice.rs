//! Some rows of one partition, in the order of their keys.

use super::row::Row;
use faultline_engine::random::mix;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;

/// A contiguous range of rows in one partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Slice {
    /// The index of the range's first key in the sorted order of all keys.
    pub first: u32,
    pub rows: u16,
}

impl Slice {
    /// Splits an inclusive range of keys, given as indices in sorted key order, at partition boundaries.
    pub fn of_range(first: u32, last: u32, rows_per_partition: u32) -> Vec<Slice> {
        let (from, to) = (first / rows_per_partition, last / rows_per_partition);
        (from..=to)
            .map(|partition| {
                let begin = first.max(partition * rows_per_partition);
                let end = last.min(partition * rows_per_partition + (rows_per_partition - 1));
                Slice { first: begin, rows: (end - begin + 1) as u16 }
            })
            .collect()
    }

    pub fn keys(self, keys: &KeySpace) -> &[KeyId] {
        &keys.order()[self.first as usize..self.first as usize + usize::from(self.rows)]
    }
}

/// Combines the version fingerprints of several rows into one digest.
pub fn stamp(rows: &[Row]) -> u64 {
    rows.iter().fold(0, |hash, row| mix(hash ^ row.stamp()))
}
