//! Stale reads, found from the history as it grows.
//!
//! A read is stale if it returned an older version than one that had been
//! acknowledged before the read began. Of two writes to a key, one is older if
//! it was acknowledged before the other was sent; where their times overlap, if
//! the cluster itself ordered it first (its version). Under last-write-wins with
//! skewed clocks the two orders disagree, and real time decides: that is what a
//! user would see.
//!
//! ```text
//! write 1 ├────┤ack
//! write 2           ├────┤ack
//! read                        ├────┤ returns 1: stale, by one version,
//!                        └─────┘ old for this long when the read began
//! ```
//!
//! Of a read that saw siblings, all of them count as returned. A counter shows how many
//! changes it has, not whose: a read is stale for sure if those are fewer than had been
//! acknowledged before it began.
//!
//! Per key the last [`WRITES_REMEMBERED`] acknowledged writes are remembered; a
//! read that is behind by more is counted as behind by that many.

mod compat;

use super::violation::Witness;
use faultline_engine::{PagedVec, SimDuration, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Versioned};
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

    /// Whether it comes after some content, whose own write is `other` if that is remembered. Real time decides, and
    /// where it cannot, the version does.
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
    /// Acknowledged versions that it missed.
    pub versions: u32,
    /// How long, when the read began, a newer version had been acknowledged.
    pub age: SimDuration,
    /// The write that it should have seen at least.
    pub missed: Witness,
    /// The write that it saw instead, if that is still remembered.
    pub returned: Option<Witness>,
    /// It returned a row although the newest write that it missed was a delete: the row came back.
    pub came_back: bool,
    /// Its client itself had written one of the versions that it missed.
    pub missed_own: bool,
}

/// A write that was lost at birth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shadowed {
    /// What is preferred to it is a delete.
    pub by_delete: bool,
    /// What is preferred to it is its own client's.
    pub by_own: bool,
    /// The latest that is preferred to it.
    pub by: Witness,
}

/// The latest acknowledged writes of every key.
#[derive(Clone)]
pub struct AcknowledgedWrites {
    keys: PagedVec<Option<Rc<Vec<Acknowledged>>>>,
    /// In a ring of counters: how many there were of each key.
    changes: Option<PagedVec<u64>>,
}

impl AcknowledgedWrites {
    /// Of so many keys, which may be counters.
    pub fn new(keys: usize, counters: bool) -> AcknowledgedWrites {
        let changes = counters.then(|| PagedVec::filled(0, keys));
        AcknowledgedWrites { keys: PagedVec::filled(None, keys), changes }
    }

    /// Takes in an acknowledged write. Says so if it was lost at birth: an
    /// earlier write, acknowledged before this one was sent, has a higher
    /// version and will be preferred to it (last-write-wins under clock skew).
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
                shadowed = Some(Shadowed { by_delete: other.is_delete, by_own, by: other.witness() });
            }
        }
        if writes.len() == WRITES_REMEMBERED {
            writes.remove(0);
        }
        let is_delete = write.kind == OperationKind::Delete;
        let (content, invoked) = (write.result, write.invoked);
        writes.push(Acknowledged { content, is_delete, invoked, completed: now });
        shadowed.filter(|_| self.changes.is_none())
    }

    /// Judges a read, which may have seen further siblings.
    #[inline]
    pub fn read(&self, read: &Completed, siblings: &[u64]) -> Option<Stale> {
        let writes = self.keys.get(read.key as usize)?.as_ref()?;
        if let Some(changes) = &self.changes {
            return judge_count(writes, *changes.get(read.key as usize)?, read);
        }
        // Most reads return the write that was acknowledged last.
        if writes.last().is_some_and(|last| last.content == read.result) {
            return None;
        }
        judge(writes, read, siblings)
    }

    /// The newest version, in the cluster's order, that was acknowledged for a key.
    pub fn newest(&self, key: KeyId) -> Option<Versioned> {
        let writes = self.keys.get(key as usize)?.as_ref()?;
        writes.iter().map(|write| write.content).max_by_key(|content| (content.version, content.value))
    }

    /// The keys that have an acknowledged write, in ascending order.
    pub fn written_keys(&self) -> impl Iterator<Item = KeyId> + '_ {
        (0..).zip(self.keys.iter()).filter(|(_, writes)| writes.is_some()).map(|(key, _)| key)
    }
}

/// Whether a write is the same client's as an operation.
fn is_of(write: &Acknowledged, operation: &Completed) -> bool {
    OperationId(write.content.value).client() == operation.id.client()
}

fn newest_of<'a>(writes: impl Iterator<Item = &'a Acknowledged>) -> Option<&'a Acknowledged> {
    writes.max_by_key(|write| (write.content.version, write.content.value))
}

/// A counter with so many acknowledged changes, of which the latest are known.
fn judge_count(writes: &[Acknowledged], changes: u64, read: &Completed) -> Option<Stale> {
    let later = writes.iter().filter(|write| write.completed >= read.invoked).count();
    // There may have been more of them than are remembered: how many changes the read had to show, nobody knows.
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

fn judge(writes: &[Acknowledged], read: &Completed, siblings: &[u64]) -> Option<Stale> {
    // Nothing is what any delete leaves, once its tombstone is gone.
    let saw_nothing = read.result.version == 0;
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
        // They stand in the order in which they were acknowledged.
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
