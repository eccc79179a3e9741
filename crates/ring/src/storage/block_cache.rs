//! A bounded LRU cache of the blocks of sorted tables.
//!
//! Models Cassandra's chunk cache (4.1, `file_cache_size`). The cache is empty after a start, and tables
//! written by a compaction start uncached.

use faultline_engine::PagedVec;
use faultline_engine::lru::LruList;

const NONE: u32 = u32::MAX;

/// Maps each block of one SSTable to its slot in the block cache.
#[derive(Clone, Default)]
pub struct Cached(PagedVec<u32>);

impl Cached {
    /// Creates the slot map for a table with `blocks` blocks, none of them cached.
    pub fn none_of(blocks: u32) -> Cached {
        Cached(PagedVec::filled(NONE, blocks as usize))
    }

    fn slot(&self, block: u32) -> u32 {
        self.0.get(block as usize).copied().unwrap_or(NONE)
    }

    fn put(&mut self, block: u32, slot: u32) {
        if let Some(place) = self.0.get_mut(block as usize) {
            *place = slot;
        }
    }
}

/// An LRU cache that tracks which blocks of sorted tables are in memory.
#[derive(Clone)]
pub struct BlockCache {
    used: LruList,
    room: u32,
    /// The table number and block number in each cache slot.
    blocks: PagedVec<(u32, u32)>,
    free: Vec<u32>,
}

impl BlockCache {
    /// Creates a cache with a capacity of `room` blocks.
    pub fn new(room: u32) -> BlockCache {
        BlockCache { used: LruList::default(), room, blocks: PagedVec::default(), free: Vec::new() }
    }

    /// Returns the number of cached blocks and the cache's capacity.
    pub fn fill(&self) -> (usize, u32) {
        (self.used.len(), self.room)
    }

    /// Returns whether a block is cached, and marks it as recently used if so.
    pub fn has(&mut self, cached: &Cached, block: u32) -> bool {
        let slot = cached.slot(block);
        if slot != NONE {
            self.used.use_now(slot);
        }
        slot != NONE
    }

    /// Caches a block. Returns the evicted table and block, if any, which the caller passes to
    /// [`forget_block`](Self::forget_block).
    pub fn put(&mut self, table: u32, cached: &mut Cached, block: u32) -> Option<(u32, u32)> {
        if self.room == 0 || cached.slot(block) != NONE {
            return None;
        }
        let mut gone = None;
        let slot = match self.free.pop() {
            Some(slot) => slot,
            None if self.blocks.len() < self.room as usize => {
                self.blocks.push((table, block));
                (self.blocks.len() - 1) as u32
            }
            None => {
                let oldest = self.used.oldest().expect("a full cache has an oldest block");
                gone = self.blocks.get(oldest as usize).copied();
                oldest
            }
        };
        if let Some(place) = self.blocks.get_mut(slot as usize) {
            *place = (table, block);
        }
        self.used.use_now(slot);
        cached.put(block, slot);
        gone
    }

    /// Marks an evicted block as uncached in its table's slot map.
    pub fn forget_block(cached: &mut Cached, block: u32) {
        cached.put(block, NONE);
    }

    /// Frees the cache slots of a deleted table.
    pub fn forget_table(&mut self, cached: &Cached) {
        for slot in cached.0.iter().filter(|slot| **slot != NONE) {
            self.used.remove(*slot);
            self.free.push(*slot);
        }
    }
}
