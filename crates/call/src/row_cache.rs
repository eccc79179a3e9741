//! A row cache with LRU eviction and a time to live.
//!
//! In a shard proxy, a write invalidates its key twice: when it is sent and when it is acknowledged. A
//! concurrent read can still put the old row back. This classic race causes stale reads until the time to
//! live ends. A write through another proxy of the shard invalidates nothing here.

use faultline_engine::lru::LruList;
use faultline_engine::{SimDuration, SimTime, Sparse};
use faultline_workload::operation::{Cell, HEADER_BYTES, KeyId};

/// A row cache's capacity limits and time to live.
#[derive(Clone, Copy, Debug)]
pub struct CacheLimits {
    /// Maximum number of cached rows; zero disables the cache.
    pub entries: u32,
    pub bytes: Option<u64>,
    /// How long a cached row is served after insertion.
    pub ttl: SimDuration,
}

#[derive(Clone, Copy, Default)]
struct CachedRow {
    cell: Cell,
    expires: SimTime,
}

/// A bounded cache of rows.
#[derive(Clone)]
pub struct RowCache {
    kept: Sparse<CachedRow>,
    order: LruList,
    room: CacheLimits,
    bytes: u64,
    pub hits: u64,
    pub misses: u64,
}

impl RowCache {
    /// Creates an empty row cache, which is disabled if `room.entries` is zero.
    pub fn new(room: CacheLimits) -> RowCache {
        RowCache { kept: Sparse::default(), order: LruList::default(), room, bytes: 0, hits: 0, misses: 0 }
    }

    pub fn is_on(&self) -> bool {
        self.room.entries > 0
    }

    pub fn len(&self) -> usize {
        self.order.len()
    }

    pub fn is_empty(&self) -> bool {
        self.order.is_empty()
    }

    /// Returns the size of the cached rows in bytes, including keys and headers.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns a cached row unless it is absent or expired, and updates the LRU order and the hit counters.
    pub fn get(&mut self, key: KeyId, now: SimTime) -> Option<Cell> {
        if !self.is_on() {
            return None;
        }
        if !self.order.contains(key) {
            self.misses += 1;
            return None;
        }
        let kept = self.kept.value(key);
        if kept.expires <= now {
            self.misses += 1;
            self.invalidate(key);
            return None;
        }
        self.hits += 1;
        self.order.use_now(key);
        Some(kept.cell)
    }

    /// Returns whether an unexpired row is cached, without updating the LRU order.
    pub fn has(&self, key: KeyId, now: SimTime) -> bool {
        self.peek(key, now).is_some()
    }

    /// Returns an unexpired cached row, without updating the LRU order or the hit counters.
    pub fn peek(&self, key: KeyId, now: SimTime) -> Option<Cell> {
        let kept = self.kept.get(key).filter(|_| self.is_on() && self.order.contains(key))?;
        (kept.expires > now).then_some(kept.cell)
    }

    /// Returns the remaining time to live of a cached row.
    pub fn time_left(&self, key: KeyId, now: SimTime) -> SimDuration {
        self.kept
            .get(key)
            .filter(|kept| kept.expires > now)
            .map_or(SimDuration::ZERO, |kept| kept.expires.since(now))
    }

    pub fn put(&mut self, key: KeyId, cell: Cell, now: SimTime) {
        if !self.is_on() {
            return;
        }
        self.invalidate(key);
        self.bytes += size(&cell);
        *self.kept.entry(key) = CachedRow { cell, expires: now + self.room.ttl };
        self.order.use_now(key);
        while self.order.len() > self.room.entries as usize
            || self.room.bytes.is_some_and(|most| self.bytes > most)
        {
            let Some(oldest) = self.order.oldest() else {
                return;
            };
            self.invalidate(oldest);
        }
    }

    pub fn invalidate(&mut self, key: KeyId) {
        if self.order.remove(key) {
            self.bytes -= self.kept.get(key).map_or(0, |kept| size(&kept.cell));
        }
    }
}

fn size(cell: &Cell) -> u64 {
    u64::from(HEADER_BYTES) + u64::from(cell.bytes)
}
