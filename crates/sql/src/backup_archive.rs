//! The backups of one shard: snapshots, and the binlog after each.

use super::binlog::{Entry, EpochStart, Position, start_epoch};
use super::holding::visit_rows;
use super::tables::Tables;
use faultline_engine::PagedVec;
use faultline_workload::holding::{Custody, Held, Visit};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use std::collections::VecDeque;
use std::rc::Rc;

/// Maximum number of transactions kept after one snapshot. Reaching it triggers a new snapshot.
pub const ENTRIES_MAX: usize = 262_144;

/// A full copy of a shard's tables at one binlog position.
#[derive(Clone)]
pub struct Snapshot {
    /// Wall-clock time of the snapshot on its server, in nanoseconds. The snapshot contains no later commit.
    pub taken: u64,
    pub position: Position,
    pub epochs: Rc<[EpochStart]>,
    pub tables: Tables,
}

/// A snapshot and the binlog entries written after it.
#[derive(Clone)]
pub struct Generation {
    pub snapshot: Rc<Snapshot>,
    entries: PagedVec<Entry>,
    bytes: u64,
}

impl Generation {
    /// Returns the position of the last transaction in this backup generation.
    pub fn end(&self) -> Position {
        self.entries.iter().next_back().map_or(self.snapshot.position, Entry::position)
    }

    /// Returns up to `count` transactions after `sequence` that committed by time `to`, and whether no more
    /// remain.
    pub fn after(&self, sequence: u64, to: u64, count: usize) -> (Vec<Entry>, bool) {
        let skipped = sequence.saturating_sub(self.snapshot.position.sequence) as usize;
        let wanted = (skipped..self.entries.len()).map_while(|at| self.entries.get(at).cloned());
        let mut wanted = wanted.take_while(|entry| entry.committed_at <= to);
        let found: Vec<Entry> = wanted.by_ref().take(count).collect();
        (found, wanted.next().is_none())
    }
}

/// All backup generations of one shard, oldest first.
#[derive(Clone, Default)]
pub struct Archive {
    generations: VecDeque<Generation>,
}

impl Archive {
    /// Returns whether a snapshot has the tables that statements have created.
    pub fn has_tables(&self) -> bool {
        self.generations.iter().any(|generation| generation.snapshot.tables.store().schema().is_some())
    }

    /// Passes a row's version in each backup snapshot to a visitor.
    pub(crate) fn visit_row(&self, key: KeyId, keys: &KeySpace, visit: Visit) {
        let rows = self.generations.iter().map(|generation| generation.snapshot.tables.last_write(key, keys));
        rows.filter(|content| content.version > 0)
            .for_each(|content| visit(Held::new(key, content, Custody::Backup)));
    }

    /// Visits the rows written by the archived binlog entries.
    pub(crate) fn visit_entries(&self, visit: Visit) {
        visit_rows(
            self.generations.iter().flat_map(|generation| generation.entries.iter()),
            Custody::Backup,
            visit,
        );
    }

    /// Returns the binlog position of the oldest backup snapshot.
    pub(crate) fn start(&self) -> Option<Position> {
        self.generations.front().map(|oldest| oldest.snapshot.position)
    }

    /// Adds a snapshot, and drops the oldest snapshots beyond `keep`.
    pub fn begin(&mut self, snapshot: Rc<Snapshot>, keep: usize) {
        let bytes = snapshot.tables.bytes();
        self.generations.push_back(Generation { snapshot, entries: PagedVec::default(), bytes });
        while self.generations.len() > keep.max(1) {
            self.generations.pop_front();
        }
    }

    /// Appends the entries that continue the newest archived binlog without a gap.
    pub fn append(&mut self, entries: &[Entry]) {
        if let Some(newest) = self.generations.back_mut() {
            for entry in entries {
                if entry.sequence() == newest.end().sequence + 1 && newest.entries.len() < ENTRIES_MAX {
                    newest.bytes += u64::from(entry.bytes());
                    newest.entries.push(entry.clone());
                }
            }
        }
    }

    /// Returns the position of the last archived transaction, or `None` if there is no snapshot.
    pub fn end(&self) -> Option<Position> {
        self.generations.back().map(Generation::end)
    }

    pub fn is_full(&self) -> bool {
        self.generations.back().is_some_and(|newest| newest.entries.len() >= ENTRIES_MAX)
    }

    /// Returns the newest backup generation whose snapshot was taken at or before `to`.
    pub fn before(&self, to: u64) -> Option<&Generation> {
        self.generations.iter().rev().find(|generation| generation.snapshot.taken <= to)
    }

    /// Returns the backup generation whose snapshot was taken at time `taken`.
    pub fn taken_at(&self, taken: u64) -> Option<&Generation> {
        self.generations.iter().find(|generation| generation.snapshot.taken == taken)
    }

    /// Returns the total size in bytes of all snapshots, each counted in full, and their binlogs.
    pub fn bytes(&self) -> u64 {
        self.generations.iter().map(|generation| generation.bytes).sum()
    }

    pub fn snapshots(&self) -> usize {
        self.generations.len()
    }
}

/// Appends to `epochs` every new epoch that appears in `entries`.
pub fn epochs_of(entries: &[Entry], epochs: &mut Vec<EpochStart>) {
    for entry in entries {
        let position = entry.position();
        if epochs.last().is_none_or(|last| last.epoch < position.epoch) {
            start_epoch(epochs, EpochStart::of(position));
        }
    }
}
