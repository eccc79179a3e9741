//! The server's side of change data capture: serves the binlog to a connector.

use super::MySql;
use crate::binlog::{Entry, Position, is_prefix};
use faultline_rows::store::Change;
use faultline_workload::operation::{Cell, DERIVED, KeyId, Operand, Request, Versioned};
use faultline_workload::payloads::Payload;

/// Maximum number of transactions in one reply to a connector.
const ENTRIES_MAX: usize = 512;

impl MySql {
    /// Returns the executed transactions after `version`. If a failover undid that version, reading resumes
    /// where the two histories diverge. Entries purged from the binlog are skipped.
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

    /// Returns the next client writes after `version` and the version to resume from, or `None` unless this
    /// server is a running primary.
    pub fn changes_after(&self, version: u64) -> Option<(Vec<(KeyId, Cell)>, u64)> {
        if !self.is_primary() || self.is_recovering() || self.is_restoring() {
            return None;
        }
        let (mut rows, mut upto) = (Vec::new(), version);
        for entry in self.entries_after(version).take(ENTRIES_MAX) {
            rows.extend(entry.writes().chain(self.events_about_tables(entry)));
            upto = entry.position().version();
        }
        Some((rows, upto))
    }

    /// Returns the events about the rows that a client's commit has changed in tables.
    fn events_about_tables(&self, entry: &Entry) -> Vec<(KeyId, Cell)> {
        let is_own = |version: u64| version == entry.position().version();
        let mark = entry
            .changes()
            .iter()
            .find_map(Change::mark)
            .filter(|mark| mark.write & DERIVED == 0 && is_own(mark.version));
        let Some((mark, tables)) = mark.zip(self.settings.keys.row_ids()) else { return Vec::new() };
        let Some(Payload::Changes(changes)) = tables.payloads.get(mark.event) else { return Vec::new() };
        let row = |Request { key, operand, bytes, .. }| {
            let number = if let Operand::Set(handle) = operand { Some(handle) } else { None };
            (key, Cell { content: Versioned { number, ..Versioned::of_mark(mark) }, bytes, count: 0 })
        };
        tables.events_of_write(mark.write, &[], &changes).into_iter().map(row).collect()
    }
}
