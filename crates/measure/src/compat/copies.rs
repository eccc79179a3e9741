//! Checks derived copies: their lag, their missing writes and their duplicate writes.
//!
//! A write is owed to a copy from the moment its store is known to have it. The caller reports which owed
//! writes are still in transit. The others count as missing unless they arrive later.

use crate::latency::Latencies;
use faultline_engine::{SimDuration, SimTime};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{DERIVED, KeyId};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Minimum number of recent writes that duplicate detection remembers.
const GENERATION: usize = 32_768;
/// Maximum number of pending or missing writes tracked per derived store, such as a search index. Further
/// missing writes are only counted.
const FOLLOWED_MAX: usize = 500_000;
/// Maximum number of tracked writes with an unknown outcome.
const DOUBTS_MAX: usize = 4_096;
/// Grace period during which a write may still be in a message between two nodes.
const GRACE: SimDuration = SimDuration::from_ms(500);

/// A bounded set of recent write ids.
#[derive(Clone, Default)]
struct Latest {
    newer: BTreeSet<u64>,
    older: Rc<BTreeSet<u64>>,
}

impl Latest {
    fn contains(&self, write: u64) -> bool {
        self.newer.contains(&write) || self.older.contains(&write)
    }

    /// Inserts a write id. Returns `false` if it was already present.
    fn insert(&mut self, write: u64) -> bool {
        if self.newer.len() == GENERATION {
            self.older = Rc::new(std::mem::take(&mut self.newer));
        }
        !self.older.contains(&write) && self.newer.insert(write)
    }
}

#[derive(Clone)]
pub struct DerivedCopy {
    pub part: usize,
    /// The component that reports which writes reach this derived store, or `None` if the store reports them
    /// itself.
    pub via: Option<usize>,
    kinds: Carried,
    /// The writes that this derived store has yet to receive, by id, each with its time and key.
    owed: BTreeMap<u64, (SimTime, KeyId)>,
    gone: BTreeMap<u64, SimTime>,
    settled: Latest,
    /// The keys that the derived store has received. Filled only if the store itself reports the writes that
    /// it applies.
    pub rows: BTreeSet<KeyId>,
    pub applied: u64,
    pub twice: u64,
    pub missing: u64,
    /// Delay from each write until this derived store applied it.
    pub ages: Latencies,
}

impl DerivedCopy {
    pub fn new(part: usize, via: Option<usize>, kinds: Carried) -> DerivedCopy {
        DerivedCopy {
            part,
            via,
            kinds,
            owed: BTreeMap::new(),
            gone: BTreeMap::new(),
            settled: Latest::default(),
            rows: BTreeSet::new(),
            applied: 0,
            twice: 0,
            missing: 0,
            ages: Latencies::of_delays(),
        }
    }

    /// Returns the id, time and key of each write that has neither arrived nor been declared missing.
    pub fn owed(&self) -> impl ExactSizeIterator<Item = (u64, SimTime, KeyId)> + '_ {
        self.owed.iter().map(|(write, (at, key))| (*write, *at, *key))
    }

    /// Returns the outstanding writes that are past the grace period, and so should be held by some node.
    pub fn overdue(&self, now: SimTime) -> impl Iterator<Item = u64> + '_ {
        self.owed().filter(move |(_, at, _)| now.since(*at) > GRACE).map(|(write, ..)| write)
    }

    /// Marks a write as missing from this derived store, because no node that could deliver it holds it any
    /// more.
    pub fn lacks(&mut self, write: u64) {
        let Some((at, _)) = self.owed.remove(&write) else { return };
        self.missing += 1;
        if self.gone.len() < FOLLOWED_MAX {
            self.gone.insert(write, at);
        }
    }
}

#[derive(Clone)]
#[deprecated = "the write ledger of a run does this"]
pub struct CopyLedger {
    data: Kinds,
    pub copies: Vec<DerivedCopy>,
    /// Writes with an unknown outcome, which the store may have applied.
    doubts: BTreeMap<u64, (SimTime, KeyId)>,
    /// For each (key, write id), the origin database of a write that its peer has not yet received.
    captured: BTreeMap<(KeyId, u64), usize>,
    /// Number of concurrent write pairs to the same row at two primaries.
    pub conflicts: u64,
}

impl CopyLedger {
    pub fn new(data: Kinds, copies: Vec<DerivedCopy>) -> CopyLedger {
        CopyLedger { data, copies, doubts: BTreeMap::new(), captured: BTreeMap::new(), conflicts: 0 }
    }

    /// Records that a store has a write. Idempotent.
    pub fn written(&mut self, key: KeyId, write: u64, at: SimTime) {
        let kind = self.data.of(key);
        self.doubts.remove(&write);
        for copy in self.copies.iter_mut().filter(|copy| copy.kinds.has(kind) && write & DERIVED == 0) {
            if !copy.settled.contains(write)
                && !copy.gone.contains_key(&write)
                && copy.owed.len() < FOLLOWED_MAX
            {
                copy.owed.entry(write).or_insert((at, key));
            }
        }
    }

    /// Records a write whose outcome the client does not know.
    pub fn in_doubt(&mut self, key: KeyId, write: u64, now: SimTime) {
        if self.doubts.len() == DOUBTS_MAX {
            self.doubts.pop_first();
        }
        self.doubts.insert(write, (now, key));
    }

    /// Returns the id, time and key of each write with an unknown outcome.
    pub fn doubts(&self) -> impl Iterator<Item = (u64, SimTime, KeyId)> + '_ {
        self.doubts.iter().map(|(write, (at, key))| (*write, *at, *key))
    }

    pub fn is_owed(&self, part: usize, write: u64) -> bool {
        self.copies.iter().any(|copy| copy.part == part && copy.owed.contains_key(&write))
    }

    /// Records that a database's change-data-capture connector picked up a write. If that database is itself
    /// a derived store, the write is not expected to reach it again.
    pub fn captured(&mut self, database: usize, key: KeyId, write: u64, now: SimTime) {
        let mut is_peer = false;
        for copy in self.copies.iter_mut().filter(|copy| copy.part == database) {
            copy.owed.remove(&write);
            is_peer |= copy.settled.insert(write);
        }
        self.written(key, write, now);
        if is_peer
            && self.captured.len() < FOLLOWED_MAX
            && self.copies.iter().any(|copy| copy.via == Some(database) && copy.owed.contains_key(&write))
        {
            self.captured.insert((key, write), database);
        }
    }

    /// Records that the component `part` applied a write, as reported by the component `by`.
    pub fn applied(&mut self, (part, by): (usize, usize), key: KeyId, write: u64, now: SimTime) {
        let write = write & !DERIVED;
        let Some(copy) =
            self.copies.iter_mut().find(|copy| copy.part == part && copy.via.unwrap_or(part) == by)
        else {
            return;
        };
        if !copy.settled.insert(write) {
            copy.twice += 1;
            return;
        }
        let late = copy.gone.remove(&write);
        let since = copy.owed.remove(&write).map(|(at, _)| at).or(late);
        copy.missing -= u64::from(late.is_some());
        copy.applied += 1;
        copy.ages.record(now.since(since.unwrap_or(now)));
        copy.rows.extend(copy.via.is_none().then_some(key));
        if self.captured.remove(&(key, write)).is_some() {
            self.conflicts +=
                u64::from(self.captured.range((key, 0)..=(key, u64::MAX)).any(|(_, origin)| *origin == part));
        }
    }
}
