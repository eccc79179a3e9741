//! A shard's rows as one MySQL server has them: the table, and the ghost table
//! that an online schema change fills.

use super::binlog::{Change, CommitStep, Entry, Logged};
use super::two_phase::Records;
use faultline_engine::Sparse;
use faultline_engine::paged::PAGE_ENTRIES;
use faultline_raft::StateMachine;
use faultline_rows::store::Store;
use faultline_workload::operation::{Cell, KeyId};
use faultline_workload::transaction::TransactionId;
use std::fmt;
use std::rc::Rc;

/// A server's table, plus the ghost table during an online schema change.
#[derive(Clone, Default)]
pub struct Tables {
    rows: Sparse<Cell>,
    /// The size of the key space. A snapshot sends pages for all these keys.
    keys: usize,
    /// The shadow table that an online schema change fills with rows in the new schema, as gh-ost or Vitess
    /// do.
    ghost: Option<Sparse<Cell>>,
    /// The number of the last schema change that was made; zero if there was none.
    schema: u64,
    two_phase: Option<Rc<Records>>,
    /// The rows, indexes and schema of the tables that statements have created.
    store: Store,
}

/// Overhead in bytes per stored row: key, version and lengths.
const ROW_BYTES: u64 = 24;

/// The metadata of a table snapshot, sent before its first page.
#[derive(Clone, Debug)]
pub struct Outline {
    two_phase: Option<Rc<Records>>,
    rows: usize,
    has_ghost: bool,
    schema: u64,
    store: Store,
}

impl Outline {
    /// Returns the size of the tables that statements have created, which are sent in one piece.
    pub fn bytes(&self) -> u32 {
        self.store.bytes().min((u32::MAX / 2).into()) as u32
    }
}

impl fmt::Debug for Tables {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "tables for {} keys", self.keys)
    }
}

impl StateMachine for Tables {
    type Entry = Entry;
    const IS_SMALL: bool = false;

    fn apply(&mut self, _: u64, entry: &Entry) {
        self.execute(entry);
    }

    fn size(&self) -> u32 {
        self.bytes().try_into().unwrap_or(u32::MAX)
    }
}

impl Tables {
    /// Creates empty tables with room for `rows` keys.
    pub fn empty(rows: usize) -> Tables {
        Tables { keys: rows, ..Tables::default() }
    }

    /// Returns a row, or an empty cell if the key was never written.
    #[inline]
    pub fn row(&self, key: KeyId) -> Cell {
        self.rows.value(key)
    }

    pub fn store(&self) -> &Store {
        &self.store
    }

    pub fn schema(&self) -> u64 {
        self.schema
    }

    /// Returns the number of rows that have been written.
    pub fn row_count(&self) -> u32 {
        self.rows.values().filter(|row| row.content.version > 0).count() as u32
    }

    /// Returns the size in bytes of a dump of the written rows, including per-row overhead.
    pub fn bytes(&self) -> u64 {
        let written = self.rows.values().filter(|row| row.content.version > 0);
        written.map(|row| ROW_BYTES + u64::from(row.bytes)).sum::<u64>() + self.store.bytes()
    }

    /// Returns whether the ghost table has the same rows as the table.
    pub fn ghost_is_complete(&self) -> bool {
        self.ghost
            .as_ref()
            .is_some_and(|ghost| (0..self.keys as KeyId).all(|key| ghost.value(key) == self.row(key)))
    }

    /// Grows the key space to at least `rows` keys.
    pub fn extend_to(&mut self, rows: usize) {
        self.keys = self.keys.max(rows);
    }

    /// Applies a binlog entry to the tables.
    #[inline]
    pub fn execute(&mut self, entry: &Entry) {
        match entry.change {
            Change::Write | Change::Import | Change::Remove => {
                self.extend_to(entry.key as usize + 1);
                *self.rows.entry(entry.key) = entry.row();
            }
            Change::Ghost => {
                if let Some(ghost) = &mut self.ghost {
                    *ghost.entry(entry.key) = entry.row();
                }
            }
            Change::CreateGhost => self.ghost = Some(Sparse::default()),
            Change::DropGhost => self.ghost = None,
            Change::Rename => {
                if let Some(ghost) = self.ghost.take() {
                    self.rows = ghost;
                    self.schema = entry.schema_change();
                }
            }
            Change::Rebuild => self.schema = entry.schema_change(),
            Change::Transaction => self.execute_transaction(entry),
            Change::Nothing | Change::Voters => {}
        }
    }

    fn execute_transaction(&mut self, entry: &Entry) {
        for (key, cell) in entry.rows() {
            self.extend_to(key as usize + 1);
            *self.rows.entry(key) = cell;
        }
        if let Some(initial) = entry.transaction.as_ref().and_then(|logged| logged.initial.as_ref()) {
            self.store = initial.clone();
        }
        entry.changes().iter().for_each(|change| self.store.apply(change));
        if let Some(logged) = entry.transaction.as_ref().filter(|logged| logged.stage != CommitStep::Commit) {
            Rc::make_mut(self.two_phase.get_or_insert_default()).apply(logged);
        }
    }

    /// Returns the prepared transactions whose outcome the shard does not know.
    pub fn prepared(&self) -> &[Rc<Logged>] {
        self.two_phase.as_ref().map_or(&[], |records| records.prepared())
    }

    pub fn is_decided(&self, id: TransactionId) -> bool {
        self.two_phase.as_ref().is_some_and(|records| records.is_decided(id))
    }

    pub fn outline(&self) -> Outline {
        Outline {
            two_phase: self.two_phase.clone(),
            rows: self.keys,
            has_ghost: self.ghost.is_some(),
            schema: self.schema,
            store: self.store.clone(),
        }
    }

    /// Creates empty tables from a snapshot's metadata, ready to receive its pages.
    pub fn outlined(outline: Outline) -> Tables {
        Tables {
            ghost: outline.has_ghost.then(Sparse::default),
            schema: outline.schema,
            two_phase: outline.two_phase,
            store: outline.store,
            ..Tables::empty(outline.rows)
        }
    }

    /// Returns the number of snapshot pages: the table's, followed by the ghost table's.
    pub fn page_count(&self) -> usize {
        self.keys.div_ceil(PAGE_ENTRIES) * (1 + usize::from(self.ghost.is_some()))
    }

    /// Returns the keys of a snapshot page, and whether the page belongs to the ghost table.
    fn keys_of(&self, index: usize) -> Option<(std::ops::Range<KeyId>, bool)> {
        let pages = self.keys.div_ceil(PAGE_ENTRIES);
        let first = index.checked_rem(pages)? * PAGE_ENTRIES;
        let keys = first as KeyId..(first + PAGE_ENTRIES).min(self.keys) as KeyId;
        (index < self.page_count()).then_some((keys, index >= pages))
    }

    pub fn page(&self, index: usize) -> Option<Rc<Vec<Cell>>> {
        let (keys, of_ghost) = self.keys_of(index)?;
        let table = self.ghost.as_ref().filter(|_| of_ghost).unwrap_or(&self.rows);
        Some(Rc::new(keys.map(|key| table.value(key)).collect()))
    }

    /// Stores a snapshot page. An index out of range is ignored.
    pub fn replace_page(&mut self, index: usize, page: Rc<Vec<Cell>>) {
        let Some((keys, of_ghost)) = self.keys_of(index) else { return };
        let table = self.ghost.as_mut().filter(|_| of_ghost).unwrap_or(&mut self.rows);
        for (key, row) in keys.zip(page.iter()) {
            if table.value(key) != *row {
                *table.entry(key) = *row;
            }
        }
    }
}
