//! The checkpoint of a partition, from which another worker can resume.

use faultline_engine::SimTime;
use faultline_workload::operation::KeyId;
use std::rc::Rc;

/// A consistent snapshot of a partition's offset and aggregation state.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Checkpoint {
    /// The log offset to resume from. Earlier events are included in the checkpoint, or already stored.
    pub offset: u64,
    /// The version of the worker code that produced the counts.
    pub code: u64,
    /// The watermark: the latest event time seen in the partition.
    pub watermark: SimTime,
    /// The rows that may not be stored yet, or that may still grow.
    pub rows: Vec<CountedRow>,
    /// The number of individual views so far for each video and time window, if every view is stored as a
    /// row.
    pub slots: Vec<(KeyId, u32)>,
    /// The ids of the latest events, oldest first, by which duplicates are recognised.
    pub seen: Rc<Vec<u64>>,
}

/// A row's counts in a checkpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CountedRow {
    pub key: KeyId,
    /// The row's total count.
    pub total: u64,
    /// The part of the row's count that is not known to be in the database yet.
    pub pending: u64,
    /// The log offset after the last event counted in the row.
    pub last: u64,
}

impl Checkpoint {
    pub fn bytes(&self) -> u32 {
        64 + 28 * self.rows.len() as u32 + 8 * self.slots.len() as u32 + 8 * self.seen.len() as u32
    }
}
