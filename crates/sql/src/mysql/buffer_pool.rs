//! The buffer pool: the table pages that are in memory.
//!
//! Rows are stored in key order, with a fixed number per page. A missing page is read from disk, and evicts
//! the least recently used page. The pool is empty after a crash. At the start of a run it holds the pages of
//! the most popular rows.

use crate::settings::BufferPool as Settings;
use faultline_engine::lru::LruList;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;

/// An LRU cache of table pages.
#[derive(Clone)]
pub struct BufferPool {
    settings: Settings,
    in_memory: LruList,
    /// Number of pages of the buffer pool's memory that connections occupy.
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

    /// Loads the pages of the most popular rows. Keys are numbered by popularity.
    pub fn warm_up(&mut self, keys: &KeySpace) {
        for key in (0..keys.len() as KeyId).rev() {
            self.bring_in(self.page(keys, key));
        }
    }

    /// Loads the pages of the rows from `from` to `to`, and returns how many must be read from disk.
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

    /// Returns the buffer pool's capacity in pages, which is at least one.
    fn room(&self) -> u32 {
        self.settings.pages.saturating_sub(self.taken).max(1)
    }

    /// Reserves `pages` of the buffer pool's memory for other uses, evicting cached pages if necessary.
    pub fn leave_to_others(&mut self, pages: u32) {
        self.taken = pages;
        while self.in_memory.len() > self.room() as usize
            && let Some(oldest) = self.in_memory.oldest()
        {
            self.in_memory.remove(oldest);
        }
    }

    /// Returns the number of cached pages and the buffer pool's capacity.
    pub fn fill(&self) -> (usize, u32) {
        (self.in_memory.len(), self.room())
    }
}
