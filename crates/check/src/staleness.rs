//! Detects stale reads incrementally, as the history grows.
//!
//! A read is stale if it returns an older version than one acknowledged before the read began. One write is
//! older than another if it was acknowledged before the other was sent; for overlapping writes, the cluster's
//! version order decides. Under last-write-wins with skewed clocks the two orders disagree, and real time
//! wins, because that is what a user sees. `Watcher::ended` in `cluster` decides which operations get here.
//! For SQL, `sql_history.rs` there also finds reads that miss an initial row, or a write of their own request.
//!
//! ```text
//! write 1 ├────┤ack
//! write 2           ├────┤ack
//! read                        ├────┤ returns 1: stale, by one version,
//!                        └─────┘ old for this long when the read began
//! ```
//!
//! If a read returns siblings, all of them count as seen. A counter shows only how many changes it includes,
//! so a counter read is stale if that is fewer than were acknowledged before it began. A read that finds no
//! row matches any delete, also one that has not been acknowledged.
//!
//! The checker tracks the last [`WRITES_REMEMBERED`] acknowledged writes per key, which also caps how far
//! behind a read is reported to be.

use super::violation::Witness;
use faultline_engine::{PagedVec, SimDuration, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Versioned};
use std::collections::BTreeSet;
use std::rc::Rc;

/// Acknowledged writes remembered per key.
pub const WRITES_REMEMBERED: usize = 32;

#[derive(Clone, Copy)]
struct Acknowledged {
    content: Versioned,
    is_delete: bool,
    invoked: SimTime,
    completed: SimTime,
}

impl Acknowledged {
    fn witness(&self) -> Witness {
        let operation = OperationId(self.content.value);
        Witness { operation, invoked: self.invoked, completed: self.completed }
    }

    /// Returns whether this write is newer than the row value `content`. `other` is the write that produced
    /// `content`, if still tracked. Real time decides; for overlapping writes, the version does.
    fn is_after(&self, content: &Versioned, other: Option<&Acknowledged>) -> bool {
        match other {
            Some(other) if other.completed < self.invoked => true,
            Some(other) if self.completed < other.invoked => false,
            _ => self.content.is_newer_than(content),
        }
    }
}

/// How stale a read was.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stale {
    /// Number of acknowledged versions that the read missed.
    pub versions: u32,
    /// How long a newer version had already been acknowledged when the read began.
    pub age: SimDuration,
    /// The oldest acknowledged write that the read missed.
    pub missed: Witness,
    /// The write that the stale read returned, if it is still tracked.
    pub returned: Option<Witness>,
    /// Whether the read returned a deleted row: the newest write that it missed was a delete.
    pub came_back: bool,
    /// Whether the reading client had itself written one of the missed versions.
    pub missed_own: bool,
}

impl Stale {
    /// Describes a read that has not found a row which has existed since the run began.
    pub fn of_initial_row(read: &Completed) -> Stale {
        let missed = Witness { operation: OperationId(0), invoked: SimTime::ZERO, completed: SimTime::ZERO };
        let age = read.invoked.since(SimTime::ZERO);
        Stale { versions: 1, age, missed, returned: None, came_back: false, missed_own: false }
    }
}

/// Describes a write that is lost on arrival, because an earlier write has a higher version under
/// last-write-wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shadowed {
    /// Whether any of the earlier writes with a higher version, not only `by`, came from the lost write's client.
    pub by_own: bool,
    /// Of the earlier writes with a higher version, the one that was acknowledged last.
    pub by: Witness,
}

/// The latest acknowledged writes of every key.
#[derive(Clone)]
pub struct AcknowledgedWrites {
    keys: PagedVec<Option<Rc<Vec<Acknowledged>>>>,
    /// For counters, the total number of acknowledged changes to each key.
    changes: Option<PagedVec<u64>>,
    /// The kinds of data that are counters, if only some are.
    counters: Option<(Kinds, Carried)>,
    /// The deletes that are in flight or have an unknown outcome.
    unsure_deletes: BTreeSet<(KeyId, u64)>,
}

impl AcknowledgedWrites {
    /// Creates an empty record for `keys` keys. `counters` says whether the rows are counters.
    pub fn new(keys: usize, counters: bool) -> AcknowledgedWrites {
        let changes = counters.then(|| PagedVec::filled(0, keys));
        let keys = PagedVec::filled(None, keys);
        AcknowledgedWrites { keys, changes, counters: None, unsure_deletes: BTreeSet::new() }
    }

    /// Declares the rows of some kinds of data to be counters, and all others not.
    pub fn set_counters(&mut self, data: Kinds, kinds: Carried) {
        self.changes = Some(PagedVec::filled(0, self.keys.len()));
        self.counters = Some((data, kinds));
    }

    /// Returns the number of acknowledged changes to a row. `None` unless the row is a counter.
    #[inline]
    fn changes_of(&self, key: KeyId) -> Option<u64> {
        let changes = *self.changes.as_ref()?.get(key as usize)?;
        self.counters.as_ref().is_none_or(|(data, kinds)| kinds.has(data.of(key))).then_some(changes)
    }

    /// Records whether a delete may take effect without having been acknowledged.
    pub fn set_unsure_delete(&mut self, key: KeyId, delete: OperationId, is_unsure: bool) {
        let delete = (key, delete.in_attempt(0).0);
        if is_unsure {
            self.unsure_deletes.insert(delete);
        } else {
            self.unsure_deletes.remove(&delete);
        }
    }

    /// Records an acknowledged write. Returns `Some` if the write is lost on arrival: a write acknowledged
    /// before it was sent has a higher version (last-write-wins under clock skew).
    pub fn write(&mut self, write: &Completed, now: SimTime) -> Option<Shadowed> {
        if let Some(changes) = self.changes.as_mut().and_then(|changes| changes.get_mut(write.key as usize)) {
            *changes += 1;
        }
        let writes =
            Rc::make_mut(self.keys.get_mut(write.key as usize)?.get_or_insert_with(Default::default));
        let mut shadowed: Option<Shadowed> = None;
        for other in writes.iter() {
            if other.completed < write.invoked && other.content.is_newer_than(&write.result) {
                let by_own = is_of(other, write) || shadowed.is_some_and(|before| before.by_own);
                shadowed = Some(Shadowed { by_own, by: other.witness() });
            }
        }
        if writes.len() == WRITES_REMEMBERED {
            writes.remove(0);
        }
        let is_delete = write.kind == OperationKind::Delete;
        let (content, invoked) = (write.result, write.invoked);
        writes.push(Acknowledged { content, is_delete, invoked, completed: now });
        shadowed.filter(|_| self.changes_of(write.key).is_none())
    }

    /// Checks a read for staleness, and returns `None` if it is fresh. `siblings` lists any further values
    /// that it returned.
    #[inline]
    pub fn read(&self, read: &Completed, siblings: &[u64]) -> Option<Stale> {
        let writes = self.keys.get(read.key as usize)?.as_ref()?;
        if let Some(changes) = self.changes_of(read.key) {
            return judge_count(writes, changes, read);
        }
        // Most reads return the write that was acknowledged last.
        if writes.last().is_some_and(|last| last.content == read.result) {
            return None;
        }
        let is_returned = |write: &Acknowledged| write.content.value == read.result.value;
        let unsure = || self.unsure_deletes.range((read.key, 0)..=(read.key, u64::MAX)).map(|(_, id)| *id);
        // The store may have no row, because it has purged the tombstone or never writes one.
        let saw_nothing = read.result.version == 0
            || writes.iter().any(|write| write.is_delete && is_returned(write)) && siblings.is_empty()
            || unsure().any(|delete| delete == read.result.value);
        if saw_nothing && unsure().next().is_some() {
            return None;
        }
        judge(writes, read, siblings, saw_nothing)
    }

    /// Returns the newest acknowledged version of a key, in the cluster's version order.
    pub fn newest(&self, key: KeyId) -> Option<Versioned> {
        let writes = self.keys.get(key as usize)?.as_ref()?;
        writes.iter().map(|write| write.content).max_by_key(|content| (content.version, content.value))
    }

    /// Returns the keys that have an acknowledged write, in ascending order.
    pub fn written_keys(&self) -> impl Iterator<Item = KeyId> + '_ {
        (0..).zip(self.keys.iter()).filter(|(_, writes)| writes.is_some()).map(|(key, _)| key)
    }
}

/// Returns whether a write and an operation come from the same client.
fn is_of(write: &Acknowledged, operation: &Completed) -> bool {
    OperationId(write.content.value).client() == operation.id.client()
}

fn newest_of<'a>(writes: impl Iterator<Item = &'a Acknowledged>) -> Option<&'a Acknowledged> {
    writes.max_by_key(|write| (write.content.version, write.content.value))
}

/// Checks a counter read for staleness, given the total number of acknowledged changes and the most recent
/// ones.
fn judge_count(writes: &[Acknowledged], changes: u64, read: &Completed) -> Option<Stale> {
    let later = writes.iter().filter(|write| write.completed >= read.invoked).count();
    // Older, untracked changes may also overlap the read, so the minimum count is unknown.
    if later == writes.len() {
        return None;
    }
    let (had, shown) = (changes - later as u64, read.result.version);
    let versions = had.checked_sub(shown).filter(|versions| *versions > 0)? as usize;
    let missed = writes.get((writes.len() - later).saturating_sub(versions))?;
    let age = read.invoked.since(missed.completed);
    let (versions, missed) = (versions as u32, missed.witness());
    Some(Stale { versions, age, missed, returned: None, came_back: false, missed_own: false })
}

fn judge(writes: &[Acknowledged], read: &Completed, siblings: &[u64], saw_nothing: bool) -> Option<Stale> {
    // An empty result matches any delete.
    let last_delete = writes.iter().rev().find(|write| saw_nothing && write.is_delete);
    let result = last_delete.map_or(read.result, |delete| delete.content);
    let returned = writes.iter().find(|write| write.content.value == result.value);
    let newer = |write: &&Acknowledged| {
        let value = write.content.value;
        let is_seen = value == result.value || siblings.contains(&value) || saw_nothing && write.is_delete;
        write.completed < read.invoked && !is_seen && write.is_after(&result, returned)
    };
    let mut versions = 0;
    let mut oldest: Option<&Acknowledged> = None;
    let mut missed_own = false;
    for write in writes.iter().filter(newer) {
        versions += 1;
        missed_own |= is_of(write, read);
        // The writes are in acknowledgement order.
        oldest = oldest.or(Some(write));
    }
    let came_back = newest_of(writes.iter().filter(newer)).is_some_and(|newest| newest.is_delete);
    let age = |oldest: &Acknowledged| read.invoked.since(oldest.completed);
    let stale = |oldest: &Acknowledged| Stale {
        versions,
        age: age(oldest),
        missed: oldest.witness(),
        returned: returned.map(Acknowledged::witness),
        came_back,
        missed_own,
    };
    oldest.map(stale)
}
