//! The identities of recent events, which a cache keeps for workers that drop duplicates (as Redis' `SET key NX EX` would).

use faultline_call::row_cache::CacheLimits;
use faultline_engine::SimTime;
use std::collections::{BTreeSet, VecDeque};

#[derive(Clone, Default)]
pub(crate) struct SeenEvents {
    events: BTreeSet<u64>,
    oldest_first: VecDeque<(SimTime, u64)>,
    /// Number of duplicate checks that found their event.
    pub hits: u64,
    pub misses: u64,
}

impl SeenEvents {
    pub fn len(&self) -> usize {
        self.events.len()
    }

    pub fn contains(&mut self, event: u64, room: CacheLimits, now: SimTime) -> bool {
        self.evict(room, now);
        let is_seen = self.events.contains(&event);
        *if is_seen { &mut self.hits } else { &mut self.misses } += 1;
        is_seen
    }

    pub fn insert(&mut self, event: u64, room: CacheLimits, now: SimTime) {
        if self.events.insert(event) {
            self.oldest_first.push_back((now, event));
        }
        self.evict(room, now);
    }

    fn evict(&mut self, room: CacheLimits, now: SimTime) {
        while let Some((_, event)) = self.oldest_first.pop_front_if(|(since, _)| {
            self.events.len() > room.entries as usize || now.since(*since) >= room.ttl
        }) {
            self.events.remove(&event);
        }
    }
}
