//! A shard's rows as one MySQL server has them: the table, and the ghost table
//! that an online schema change fills.

use super::binlog::{Change, Entry, Logged, Stage};
use super::two_phase::Records;
use faultline_engine::Sparse;
use faultline_engine::paged::PAGE_ENTRIES;
use faultline_raft::StateMachine;
use faultline_workload::operation::{Cell, KeyId};
use faultline_workload::transaction::TransactionId;
use std::fmt;
use std::rc::Rc;

/// The table, and its ghost while there is one.
#[derive(Clone, Default)]
pub struct Tables {
    rows: Sparse<Cell>,
    /// Keys that there is room for: a copy sends pages for all of them.
    keys: usize,
    /// As gh-ost or Vitess fill it, with rows as the new schema has them.
    ghost: Option<Sparse<Cell>>,
    /// The number of the last schema change that was made; zero if there was none.
    schema: u64,
    two_phase: Option<Rc<Records>>,
}

/// Of a row beside its payload: key, version, lengths.
const ROW_BYTES: u64 = 24;

/// What a copy of tables needs to know before the first page comes.
#[derive(Clone, Debug)]
pub struct Outline {
    two_phase: Option<Rc<Records>>,
    rows: usize,
    has_ghost: bool,
    schema: u64,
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
    /// So many rows, none of which was written.
    pub fn empty(rows: usize) -> Tables {
        Tables { rows: Sparse::default(), keys: rows, ghost: None, schema: 0, two_phase: None }
    }

    /// A row; never written, if it is not there.
    #[inline]
    pub fn row(&self, key: KeyId) -> Cell {
        self.rows.value(key)
    }

    pub fn schema(&self) -> u64 {
        self.schema
    }

    /// Rows that were written.
    pub fn row_count(&self) -> u32 {
        self.rows.values().filter(|row| row.content.version > 0).count() as u32
    }

    /// Bytes of the rows that were written, with what a dump writes beside each.
    pub fn bytes(&self) -> u64 {
        let written = self.rows.values().filter(|row| row.content.version > 0);
        written.map(|row| ROW_BYTES + u64::from(row.bytes)).sum()
    }

    /// Whether the ghost table has what the table has.
    pub fn ghost_is_complete(&self) -> bool {
        self.ghost
            .as_ref()
            .is_some_and(|ghost| (0..self.keys as KeyId).all(|key| ghost.value(key) == self.row(key)))
    }

    /// Makes room for so many rows.
    pub fn extend_to(&mut self, rows: usize) {
        self.keys = self.keys.max(rows);
    }

    /// Does what a transaction does.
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
        if let Some(logged) = entry.transaction.as_ref().filter(|logged| logged.stage != Stage::Commit) {
            Rc::make_mut(self.two_phase.get_or_insert_default()).apply(logged);
        }
    }

    /// The parts of transactions whose outcome the shard does not know.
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
        }
    }

    /// Tables of that outline, whose pages are still to come.
    pub fn outlined(outline: Outline) -> Tables {
        Tables {
            ghost: outline.has_ghost.then(Sparse::default),
            schema: outline.schema,
            two_phase: outline.two_phase,
            ..Tables::empty(outline.rows)
        }
    }

    /// Pages of the table, then of the ghost.
    pub fn page_count(&self) -> usize {
        self.keys.div_ceil(PAGE_ENTRIES) * (1 + usize::from(self.ghost.is_some()))
    }

    /// The keys of a page, and whether it is one of the ghost.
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

    /// Puts a page in its place, if it has one.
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
