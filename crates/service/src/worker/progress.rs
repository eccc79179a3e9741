//! How far a worker has come with a partition, for the checker that tells waiting views from lost ones.

use super::Worker;
use super::counting::RowKind;
use super::partition::Phase;
use crate::settings::Delivery;
use faultline_workload::operation::KeyId;
use faultline_workload::tally::Tally;

/// A worker's outstanding work on a partition: the events not yet counted, and the counts not yet stored.
#[derive(Clone, Debug)]
pub struct Progress {
    /// The log offset of the first event that the worker has not counted.
    pub next: u64,
    /// The rows that the worker has counted, in memory or spilled to disk, but not stored.
    pub rows: Vec<UnstoredRow>,
}

/// A row update that a worker has yet to write to the database.
#[derive(Clone, Copy, Debug)]
pub struct UnstoredRow {
    pub key: KeyId,
    /// Whether the database may already have applied part of this write, so that
    /// [`applied_to`](Self::applied_to) can be too high.
    pub is_in_doubt: bool,
    value: Tally,
    is_addition: bool,
}

impl UnstoredRow {
    /// Returns the value that the stored row will have after this write.
    pub fn applied_to(&self, stored: Tally) -> Tally {
        if self.is_addition { stored.plus(self.value) } else { stored.max(self.value) }
    }
}

impl Worker {
    /// Returns the worker's progress on a partition. Returns `None` if the worker does not own it, is loading
    /// its checkpoint, or is recounting it.
    pub fn progress(&self, partition: u16) -> Option<Progress> {
        let part = self.parts.get(u64::from(partition))?;
        if part.phase == Phase::Resuming || part.recounts || part.recount_wanted {
            return None;
        }
        let adds = self.settings.processing.delivery != Delivery::EffectivelyOnce;
        let rows = part.counts.rows.iter().filter(|(_, row)| row.kind != RowKind::Top);
        let rows = rows.filter_map(|(key, row)| {
            let key = *key as KeyId;
            let (value, _) = part.counts.to_write(key)?;
            let is_addition = adds && row.kind == RowKind::Count && !row.is_cold;
            let is_in_doubt = is_addition && row.is_writing;
            Some(UnstoredRow { key, is_in_doubt, value: Tally(value), is_addition })
        });
        Some(Progress { next: part.next, rows: rows.collect() })
    }

    /// Returns whether a malformed event blocks one of the worker's partitions.
    pub fn is_stuck(&self) -> bool {
        self.parts.iter().any(|(_, part)| part.phase == Phase::Stuck)
    }
}
