//! A shard's rows as one MySQL server has them: the table, and the ghost table
//! that an online schema change fills.

use super::binlog::{Change, CommitStep, Entry, Logged};
use super::two_phase::Records;
use faultline_engine::Sparse;
use faultline_engine::paged::PAGE_ENTRIES;
use faultline_raft::StateMachine;
use faultline_rows::store::{Content, HEADER_BYTES, Store};
use faultline_rows::value::Row;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::Versioned;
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
    /// The size of `rows`, and that of all log entries that have been applied.
    row_bytes: u64,
    logged_bytes: u64,
    /// What the rows that the run has added lack of the size that their types declare.
    padding_bytes: u64,
}

fn bytes_of(row: &Cell) -> u64 {
    if row.content.version > 0 { ROW_BYTES + u64::from(row.bytes) } else { 0 }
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
    logged_bytes: u64,
    padding_bytes: u64,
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

    /// Returns the last write of a row, which is a plain one or belongs to a SQL table.
    pub fn last_write(&self, key: KeyId, keys: &KeySpace) -> Versioned {
        match keys.row_ids().and_then(|ids| ids.mark(key)) {
            Some(mark) => self.store.mark(&mark).map(Versioned::of_mark).unwrap_or_default(),
            None => self.row(key).content,
        }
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
        self.row_bytes + self.store.bytes() + self.padding_bytes
    }

    pub fn logged_bytes(&self) -> u64 {
        self.logged_bytes
    }

    #[inline]
    fn put(&mut self, key: KeyId, row: Cell) {
        self.extend_to(key as usize + 1);
        let old = std::mem::replace(self.rows.entry(key), row);
        self.row_bytes = self.row_bytes + bytes_of(&row) - bytes_of(&old);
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
        self.logged_bytes += u64::from(entry.bytes());
        match entry.change {
            Change::Write | Change::Import | Change::Remove => self.put(entry.key, entry.row()),
            Change::Ghost => {
                if let Some(ghost) = &mut self.ghost {
                    *ghost.entry(entry.key) = entry.row();
                }
            }
            Change::CreateGhost => self.ghost = Some(Sparse::default()),
            Change::DropGhost => self.ghost = None,
            Change::Rename => {
                if let Some(ghost) = self.ghost.take() {
                    self.row_bytes = ghost.values().map(bytes_of).sum();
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
        entry.rows().for_each(|(key, cell)| self.put(key, cell));
        if let Some(initial) = entry.transaction.as_ref().and_then(|logged| logged.initial.as_ref()) {
            self.store = initial.clone();
        }
        self.count_padding(entry);
        entry.changes().iter().for_each(|change| self.store.apply(change));
        if let Some(logged) = entry.transaction.as_ref().filter(|logged| logged.stage != CommitStep::Commit) {
            Rc::make_mut(self.two_phase.get_or_insert_default()).apply(logged);
        }
    }

    /// Makes the rows of a transaction take their declared size, in the tables and in the log.
    fn count_padding(&mut self, entry: &Entry) {
        let Some(schema) = entry.changes().first().and_then(|_| self.store.schema()) else { return };
        for change in entry.changes() {
            let Some(declared) = schema.declared_row_bytes(change.key.index()) else { continue };
            let padding = |row: &Row| {
                u64::from(declared.saturating_sub(HEADER_BYTES + faultline_rows::value::bytes_of(row)))
            };
            let old = self.store.row(&change.key).map_or(0, padding);
            let new = if let Some(Content::Row(row)) = &change.content { padding(row) } else { 0 };
            self.padding_bytes = (self.padding_bytes + new).saturating_sub(old);
            self.logged_bytes += new;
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
            logged_bytes: self.logged_bytes,
            padding_bytes: self.padding_bytes,
        }
    }

    /// Creates empty tables from a snapshot's metadata, ready to receive its pages.
    pub fn outlined(outline: Outline) -> Tables {
        Tables {
            ghost: outline.has_ghost.then(Sparse::default),
            schema: outline.schema,
            two_phase: outline.two_phase,
            store: outline.store,
            logged_bytes: outline.logged_bytes,
            padding_bytes: outline.padding_bytes,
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
        for (key, row) in keys.zip(page.iter()) {
            match self.ghost.as_mut().filter(|_| of_ghost) {
                Some(ghost) if ghost.value(key) != *row => *ghost.entry(key) = *row,
                None if self.rows.value(key) != *row => self.put(key, *row),
                _ => {}
            }
        }
    }
}
