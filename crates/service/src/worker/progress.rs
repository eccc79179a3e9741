//! How far a worker has come with a partition, for the checker that tells waiting views from lost ones.

use super::Worker;
use super::counting::RowKind;
use super::partition::Stage;
use crate::settings::Delivery;
use faultline_workload::operation::KeyId;
use faultline_workload::tally::Tally;

/// The views of a partition that its owner has yet to store.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Progress {
    /// The offset of the first view that it has not counted.
    pub next: u64,
    /// The rows that it has counted in memory or spilled, and not stored.
    pub rows: Vec<UnstoredRow>,
}

/// A write that a worker owes to the database.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct UnstoredRow {
    pub key: KeyId,
    /// Whether the database may have applied a part of it already, so that [`applied_to`](Self::applied_to) can be too high.
    pub is_in_doubt: bool,
    value: Tally,
    is_addition: bool,
}

impl UnstoredRow {
    /// The row's value after the write.
    pub fn applied_to(&self, stored: Tally) -> Tally {
        if self.is_addition { stored.plus(self.value) } else { stored.max(self.value) }
    }
}

impl Worker {
    /// `None` if it does not own the partition, still loads its checkpoint, or recounts it from the object store.
    pub fn progress(&self, partition: u16) -> Option<Progress> {
        let part = self.parts.get(u64::from(partition))?;
        if part.stage == Stage::Resuming || part.recounts || part.recount_wanted {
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

    /// Whether a malformed view blocks one of its partitions.
    pub fn is_stuck(&self) -> bool {
        self.parts.iter().any(|(_, part)| part.stage == Stage::Stuck)
    }
}
