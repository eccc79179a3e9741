//! One checker for all derived copies: how old each is, how many writes it lacks, and how many it has had twice.
//!
//! A write is owed to a copy from the moment at which its store is known to have it. Whoever watches the cluster says which of the owed
//! writes are still on their way. The others are missing, unless they arrive after all.

use crate::latency::Latencies;
use faultline_engine::{SimDuration, SimTime};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{DERIVED, KeyId};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// At least so many of the latest writes are recognised when they come again.
const GENERATION: usize = 32_768;
/// Owed and missing writes of one copy that are followed at most. Further missing ones are only counted.
const FOLLOWED_MAX: usize = 500_000;
/// Writes whose outcome is unknown that are remembered at most.
const DOUBTS_MAX: usize = 4_096;
/// A write that is younger may be in a message between two nodes.
const GRACE: SimDuration = SimDuration::from_ms(500);

/// The latest identities of writes.
#[derive(Clone, Default)]
struct Latest {
    newer: BTreeSet<u64>,
    older: Rc<BTreeSet<u64>>,
}

impl Latest {
    fn contains(&self, write: u64) -> bool {
        self.newer.contains(&write) || self.older.contains(&write)
    }

    /// False if it was there.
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
    /// The part that reports what it writes there; none if the copy reports that itself.
    pub via: Option<usize>,
    kinds: Carried,
    /// By identity: since when, and of which row.
    owed: BTreeMap<u64, (SimTime, KeyId)>,
    gone: BTreeMap<u64, SimTime>,
    settled: Latest,
    /// The rows that it has had, if it reports that itself.
    pub rows: BTreeSet<KeyId>,
    pub applied: u64,
    pub twice: u64,
    pub missing: u64,
    /// From a write until it took effect here.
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

    /// The writes that have not arrived and are not known to be missing: identity, time and row.
    pub fn owed(&self) -> impl ExactSizeIterator<Item = (u64, SimTime, KeyId)> + '_ {
        self.owed.iter().map(|(write, (at, key))| (*write, *at, *key))
    }

    /// Those of them that would have to be at some node by now.
    pub fn overdue(&self, now: SimTime) -> impl Iterator<Item = u64> + '_ {
        self.owed().filter(move |(_, at, _)| now.since(*at) > GRACE).map(|(write, ..)| write)
    }

    /// Nobody has this write for the copy any more.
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
    /// Writes that their store may have.
    doubts: BTreeMap<u64, (SimTime, KeyId)>,
    /// By row and identity: the database that has taken a write which another one has not got yet.
    captured: BTreeMap<(KeyId, u64), usize>,
    /// Pairs of writes to one row at two primaries, neither of which knew of the other.
    pub conflicts: u64,
}

impl CopyLedger {
    pub fn new(data: Kinds, copies: Vec<DerivedCopy>) -> CopyLedger {
        CopyLedger { data, copies, doubts: BTreeMap::new(), captured: BTreeMap::new(), conflicts: 0 }
    }

    /// A store has a write. That can be said more than once.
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

    /// A client does not know whether its write was done.
    pub fn in_doubt(&mut self, key: KeyId, write: u64, now: SimTime) {
        if self.doubts.len() == DOUBTS_MAX {
            self.doubts.pop_first();
        }
        self.doubts.insert(write, (now, key));
    }

    /// Such writes: identity, time and row.
    pub fn doubts(&self) -> impl Iterator<Item = (u64, SimTime, KeyId)> + '_ {
        self.doubts.iter().map(|(write, (at, key))| (*write, *at, *key))
    }

    pub fn is_owed(&self, part: usize, write: u64) -> bool {
        self.copies.iter().any(|copy| copy.part == part && copy.owed.contains_key(&write))
    }

    /// The connector of a database has read a write there. If that database is a copy of another one too, it is not owed this write.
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

    /// A write has taken effect in a part, as another one or that part itself says.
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
