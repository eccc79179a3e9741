//! A shard's rows as one MySQL server has them: the table, and the ghost table
//! that an online schema change fills.

use super::binlog::{Change, Entry};
use faultline_engine::Sparse;
use faultline_engine::paged::PAGE_ENTRIES;
use faultline_workload::operation::{Cell, KeyId};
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
}

/// Of a row beside its payload: key, version, lengths.
const ROW_BYTES: u64 = 24;

/// What a copy of tables needs to know before the first page comes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Outline {
    rows: usize,
    has_ghost: bool,
    schema: u64,
}

impl Tables {
    /// So many rows, none of which was written.
    pub fn empty(rows: usize) -> Tables {
        Tables { rows: Sparse::default(), keys: rows, ghost: None, schema: 0 }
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
        }
    }

    pub fn outline(&self) -> Outline {
        Outline { rows: self.keys, has_ghost: self.ghost.is_some(), schema: self.schema }
    }

    /// Tables of that outline, whose pages are still to come.
    pub fn outlined(outline: Outline) -> Tables {
        Tables {
            ghost: outline.has_ghost.then(Sparse::default),
            schema: outline.schema,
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
