//! Detects lost updates: acknowledged writes overwritten by a request that had not read them.
//!
//! Two people look at the same free seat, and both book it. The store keeps the later booking, and the
//! earlier one is gone, although it was acknowledged.
//!
//! ```text
//! read seat=free ── write seat=1 ├ack           lost: the later write also read the seat as free
//!    read seat=free ────────── write seat=2 ├ack
//! ```
//!
//! The checker tracks the last [`WRITES_REMEMBERED`] acknowledged writes per row, in the store's version
//! order. Writes on different shards are unordered. Writes with an unknown outcome are ignored.

use crate::violation::Violation;
use faultline_engine::PagedVec;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, Versioned};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Acknowledged writes remembered per row.
pub const WRITES_REMEMBERED: usize = 32;

/// Maximum number of in-flight writes for which the checker remembers the row version that they read first.
const UNDER_WAY_MAX: usize = 65_536;

/// An acknowledged write.
#[derive(Clone, Copy)]
struct Written {
    content: Versioned,
    shard: u16,
    /// The version that the writing request read beforehand, or `None` for a blind write.
    seen: Option<u64>,
    is_lost: bool,
}

impl Written {
    /// Returns whether this write overwrote `other` without having read it.
    fn overwrote(&self, other: &Written) -> bool {
        let is_later = self.shard == other.shard && self.content.is_newer_than(&other.content);
        is_later && self.seen.is_some_and(|seen| seen < other.content.version)
    }
}

/// Lost-update checker that compares each write with the version that its request read.
#[derive(Clone)]
#[deprecated = "the write ledger of a run does this"]
pub struct Unseen {
    rows: PagedVec<Option<Rc<Vec<Written>>>>,
    /// For each in-flight write, the row version that its request read beforehand.
    seen: BTreeMap<OperationId, u64>,
    acknowledged: u64,
    lost: u64,
    /// The most recent lost write: its key, its value and the value that replaced it.
    example: Option<(KeyId, u64, Option<u64>)>,
}

impl Unseen {
    pub fn new(keys: usize) -> Unseen {
        let rows = PagedVec::filled(None, keys);
        Unseen { rows, seen: BTreeMap::new(), acknowledged: 0, lost: 0, example: None }
    }

    /// Records the row version that a write is based on, before the write is sent.
    pub fn builds_upon(&mut self, id: OperationId, seen: Versioned) {
        // Writes abandoned by their clients never report completion.
        if self.seen.len() == UNDER_WAY_MAX {
            self.seen.pop_first();
        }
        self.seen.insert(id, seen.version);
    }

    /// Records an acknowledged write, and returns the number of newly lost writes. `is_lost` and `is_gone`
    /// exclude writes that another rule already counts as lost.
    pub fn acknowledged(
        &mut self,
        write: &Completed,
        is_lost: bool,
        is_gone: impl Fn(u16, u64) -> bool,
    ) -> u64 {
        self.acknowledged += 1;
        let seen = self.seen.remove(&write.id);
        let Some(place) = self.rows.get_mut(write.key as usize) else { return 0 };
        let writes = Rc::make_mut(place.get_or_insert_with(Default::default));
        let mut new = Written { content: write.result, shard: write.shard, seen, is_lost };
        let before = self.lost;
        let mut lose = |lost: &mut Written, by: &Written| {
            if !lost.is_lost && !is_gone(lost.shard, lost.content.version) {
                lost.is_lost = true;
                self.lost += 1;
                self.example = Some((write.key, lost.content.value, Some(by.content.value)));
            }
        };
        for other in writes.iter_mut() {
            if new.overwrote(other) {
                lose(other, &new);
            } else if other.overwrote(&new) {
                lose(&mut new, other);
            }
        }
        if writes.len() == WRITES_REMEMBERED {
            writes.remove(0);
        }
        writes.push(new);
        self.lost - before
    }

    /// Forgets an in-flight write that will never be acknowledged.
    pub fn ended(&mut self, id: OperationId) {
        self.seen.remove(&id);
    }

    /// Returns the number of acknowledged writes and the number of lost updates among them.
    pub fn counts(&self) -> (u64, u64) {
        (self.acknowledged, self.lost)
    }

    /// Returns evidence for the most recent lost update, which `find` looks up in the full history.
    pub fn violation(
        &self,
        find: impl FnOnce(u64, (KeyId, u64, Option<u64>)) -> Option<Violation>,
    ) -> Option<Violation> {
        find(self.lost, self.example?)
    }
}
