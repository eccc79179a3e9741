//! A cache of rows: the least recently used make room, and each has a time to live.
//!
//! In a shard proxy, a write that passes through the proxy invalidates its key, when it is sent
//! and again when it is acknowledged. A read that was under way meanwhile can
//! still put an old row back: the classic race, and a source of stale reads
//! until the time to live ends. A write that takes another path (another proxy
//! of the shard) invalidates nothing here.

use faultline_engine::lru::LruList;
use faultline_engine::{SimDuration, SimTime, Sparse};
use faultline_workload::operation::{Cell, HEADER_BYTES, KeyId};

/// What a cache has room for.
#[derive(Clone, Copy, Debug)]
pub struct Room {
    /// Zero switches the cache off.
    pub entries: u32,
    pub bytes: Option<u64>,
    /// How long a row is served after it was put there.
    pub ttl: SimDuration,
}

#[derive(Clone, Copy, Default)]
struct Kept {
    cell: Cell,
    expires: SimTime,
}

/// A bounded cache of rows.
#[derive(Clone)]
pub struct RowCache {
    kept: Sparse<Kept>,
    order: LruList,
    room: Room,
    bytes: u64,
    pub hits: u64,
    pub misses: u64,
}

impl RowCache {
    /// Without room for entries it is off.
    pub fn new(room: Room) -> RowCache {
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

    /// Bytes that its rows take, keys and headers included.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// The row, if it is there and not too old.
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

    /// Whether a row is there that is not too old. It does not count as used.
    pub fn has(&self, key: KeyId, now: SimTime) -> bool {
        self.peek(key, now).is_some()
    }

    /// That row.
    pub fn peek(&self, key: KeyId, now: SimTime) -> Option<Cell> {
        let kept = self.kept.get(key).filter(|_| self.is_on() && self.order.contains(key))?;
        (kept.expires > now).then_some(kept.cell)
    }

    /// How long a row that is there is still served.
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
        *self.kept.entry(key) = Kept { cell, expires: now + self.room.ttl };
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
