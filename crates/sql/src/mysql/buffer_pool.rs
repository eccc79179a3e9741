//! The buffer pool: which pages of the table are in memory.
//!
//! Rows lie in the order of their keys, so many to a page. A page that is not in
//! memory is read from disk, and the least recently used one makes room. After a
//! crash it is empty; a server that an operator set up begins with the pages of
//! the most popular rows.

use crate::settings::BufferPool as Settings;
use faultline_engine::lru::LruList;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;

/// Pages in memory.
#[derive(Clone)]
pub struct BufferPool {
    settings: Settings,
    in_memory: LruList,
    /// Pages of its memory that something else takes.
    taken: u32,
    pub hits: u64,
    pub misses: u64,
}

impl BufferPool {
    pub fn new(settings: Settings) -> BufferPool {
        BufferPool { settings, in_memory: LruList::default(), taken: 0, hits: 0, misses: 0 }
    }

    fn page(&self, keys: &KeySpace, key: KeyId) -> u32 {
        keys.rank(key) / self.settings.rows_per_page
    }

    /// Brings the most popular rows into memory; keys are numbered by popularity.
    pub fn warm_up(&mut self, keys: &KeySpace) {
        for key in (0..keys.len() as KeyId).rev() {
            self.bring_in(self.page(keys, key));
        }
    }

    /// Pages that have to be read before the rows from one key to another can be; they are in memory from now on.
    pub fn need(&mut self, keys: &KeySpace, from: KeyId, to: KeyId) -> u32 {
        let (first, last) = (self.page(keys, from), self.page(keys, to));
        let mut missing = 0;
        for page in first..=last.max(first) {
            if self.in_memory.contains(page) {
                self.hits += 1;
            } else {
                self.misses += 1;
                missing += 1;
            }
            self.bring_in(page);
        }
        missing
    }

    fn bring_in(&mut self, page: u32) {
        self.in_memory.use_now(page);
        if self.in_memory.len() > self.room() as usize
            && let Some(oldest) = self.in_memory.oldest()
        {
            self.in_memory.remove(oldest);
        }
    }

    /// Pages that fit. One always does.
    fn room(&self) -> u32 {
        self.settings.pages.saturating_sub(self.taken).max(1)
    }

    /// This many pages of its memory are taken by something else from now on.
    pub fn leave_to_others(&mut self, pages: u32) {
        self.taken = pages;
        while self.in_memory.len() > self.room() as usize
            && let Some(oldest) = self.in_memory.oldest()
        {
            self.in_memory.remove(oldest);
        }
    }

    /// Pages in memory, and pages that fit.
    pub fn fill(&self) -> (usize, u32) {
        (self.in_memory.len(), self.room())
    }
}
