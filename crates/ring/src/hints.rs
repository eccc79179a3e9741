//! Hints: writes that are kept for a replica that was not there.
//!
//! Dynamo's hinted handoff (SOSP 2007, section 4.6) and Cassandra's (4.1): a write
//! that a replica misses is kept elsewhere, for a window of time, and delivered
//! at a limited rate when it is back. Several writes to a key are kept merged.

use super::row::Row;
use faultline_engine::{SimDuration, SimTime, Sparse};
use faultline_workload::operation::KeyId;
use std::collections::VecDeque;

/// Keys with hints for one replica at most.
pub const HINTS_MAX: usize = 65_536;

/// What is kept for one replica.
#[derive(Clone, Default)]
struct Kept {
    rows: Sparse<Row>,
    /// Keys with a hint, in the order in which they came.
    keys: VecDeque<KeyId>,
    /// When the first was kept.
    since: SimTime,
    /// So many from the front are on their way, sent last at a time.
    on_their_way: usize,
    sent: SimTime,
}

/// All hints of a node, by the replica that they are for.
#[derive(Clone, Default)]
pub struct Hints {
    /// In the order of the replicas, and only of those that ever had a hint: a ring can have a thousand.
    kept: Vec<(u16, Kept)>,
    count: usize,
}

impl Hints {
    /// The number of nodes is not needed, here or in [`restarted`](Self::restarted). Released programs pass it.
    pub fn new(_nodes: usize) -> Hints {
        Hints::default()
    }

    fn find(&mut self, owner: u16) -> Option<&mut Kept> {
        self.kept.iter_mut().find(|(other, _)| *other == owner).map(|(_, kept)| kept)
    }

    fn entry(&mut self, owner: u16) -> &mut Kept {
        let place = self.kept.partition_point(|(other, _)| *other < owner);
        if self.kept.get(place).is_none_or(|(other, _)| *other != owner) {
            self.kept.insert(place, (owner, Kept::default()));
        }
        &mut self.kept[place].1
    }

    /// How many there are.
    pub fn len(&self) -> usize {
        self.count
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Every hint, whomever it is for.
    pub(crate) fn all(&self) -> impl Iterator<Item = (KeyId, &Row)> {
        self.kept
            .iter()
            .flat_map(|(_, kept)| kept.keys.iter().filter_map(|key| Some((*key, kept.rows.get(*key)?))))
    }

    /// Keeps a write for a replica; false if the window is over or there are too many.
    pub fn keep(&mut self, owner: u16, key: KeyId, row: &Row, now: SimTime, window: SimDuration) -> bool {
        let kept = self.entry(owner);
        if kept.keys.is_empty() {
            kept.since = now;
        }
        if now.since(kept.since) > window {
            return false;
        }
        self.put(owner, key, row)
    }

    /// Puts a hint in its place, whenever it was kept.
    pub fn put(&mut self, owner: u16, key: KeyId, row: &Row) -> bool {
        let kept = self.entry(owner);
        let place = kept.rows.entry(key);
        let is_new = place.is_empty();
        if is_new {
            if kept.keys.len() >= HINTS_MAX {
                return false;
            }
            kept.keys.push_back(key);
        }
        place.merge(row);
        self.count += usize::from(is_new);
        true
    }

    /// What is kept of a key, and for which replica.
    pub fn of(&self, key: KeyId) -> impl Iterator<Item = (u16, &Row)> {
        let rows = self.kept.iter().filter_map(move |(owner, kept)| Some((*owner, kept.rows.get(key)?)));
        rows.filter(|(_, row)| !row.is_empty())
    }

    /// Adds what is kept of a key for anybody.
    pub fn merge_into(&self, key: KeyId, row: &mut Row) {
        let kept = self.kept.iter().map(|(_, kept)| kept).filter(|kept| !kept.keys.is_empty());
        for other in kept.filter_map(|kept| kept.rows.get(key)) {
            row.merge(other);
        }
    }

    /// Those for a replica that are to be sent now, so many at most; nothing while others are on their way.
    pub fn next(
        &mut self,
        owner: u16,
        now: SimTime,
        again_after: SimDuration,
        count: usize,
    ) -> Vec<(KeyId, Row)> {
        let Some(kept) = self.find(owner) else { return Vec::new() };
        if kept.on_their_way > 0 && now.since(kept.sent) < again_after {
            return Vec::new();
        }
        kept.on_their_way = count.min(kept.keys.len());
        kept.sent = now;
        let keys = kept.keys.iter().take(kept.on_their_way);
        keys.map(|key| (*key, kept.rows.value(*key))).collect()
    }

    /// A replica has the row with this stamp that was kept for it: whether it is gone from here.
    pub fn delivered(&mut self, owner: u16, key: KeyId, stamp: u64) -> bool {
        let Some(kept) = self.find(owner) else {
            return false;
        };
        let Some(place) = kept.keys.iter().position(|other| *other == key) else {
            return false;
        };
        let row = kept.rows.entry(key);
        if row.stamp() != stamp {
            // Another write came meanwhile.
            return false;
        }
        *row = Row::default();
        kept.keys.remove(place);
        kept.on_their_way = kept.on_their_way.saturating_sub(usize::from(place < kept.on_their_way));
        self.count -= 1;
        true
    }

    /// Replicas for which there is something.
    pub fn owners(&self) -> impl Iterator<Item = (u16, usize)> + '_ {
        let kept = self.kept.iter().filter(|(_, kept)| !kept.keys.is_empty());
        kept.map(|(owner, kept)| (*owner, kept.keys.len()))
    }

    /// As after a restart: nothing is on its way, and windows begin anew.
    pub fn restarted(&mut self, _nodes: usize, now: SimTime) {
        for (_, kept) in &mut self.kept {
            kept.on_their_way = 0;
            kept.since = now;
        }
    }
}
