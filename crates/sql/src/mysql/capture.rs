//! What a server gives a connector that reads its binlog (change data capture).

use super::MySql;
use crate::binlog::{Entry, Position, is_prefix};
use faultline_workload::operation::{Cell, KeyId};

/// Transactions in one answer.
const ENTRIES_MAX: usize = 512;

impl MySql {
    /// The transactions that a reader lacks who has read up to a version. If a failover has undone what it read last, it goes on
    /// where the two histories part. What the log has dropped is skipped.
    pub fn entries_after(&self, version: u64) -> impl Iterator<Item = &Entry> {
        let (after, end) = (Position::of_version(version), self.executed.sequence);
        let parted = self
            .epochs
            .iter()
            .find(|start| start.epoch > after.epoch)
            .filter(|_| self.group.is_none() && !is_prefix(after, &self.epochs, end));
        let read = parted.map_or(after.sequence, |start| start.base.min(after.sequence));
        ((read + 1).max(self.log.first())..=end).filter_map(|sequence| self.log.get(sequence))
    }

    /// The next rows that callers have written, and the version to ask for after them. Only a primary answers.
    pub fn changes_after(&self, version: u64) -> Option<(Vec<(KeyId, Cell)>, u64)> {
        if !self.is_primary() || self.is_recovering() || self.is_restoring() {
            return None;
        }
        let (mut rows, mut upto) = (Vec::new(), version);
        for entry in self.entries_after(version).take(ENTRIES_MAX) {
            rows.extend(entry.writes());
            upto = entry.position().version();
        }
        Some((rows, upto))
    }
}
