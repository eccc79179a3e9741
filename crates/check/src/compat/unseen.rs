//! Writes that somebody overwrote who had not seen them.
//!
//! Two people look at the same free seat, and both book it. The store keeps the later booking, and the earlier one is gone,
//! although it was acknowledged.
//!
//! ```text
//! read seat=free ── write seat=1 ├ack           lost: what took its place was made of the free seat
//!    read seat=free ────────── write seat=2 ├ack
//! ```
//!
//! Of each row the latest [`WRITES_REMEMBERED`] acknowledged writes are remembered. The order is the store's own; there is
//! none between shards. A write whose outcome nobody knows is held against nobody.

use crate::violation::Violation;
use faultline_engine::PagedVec;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, Versioned};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Acknowledged writes remembered per row.
pub const WRITES_REMEMBERED: usize = 32;

/// Writes under way at most of which it is remembered what they build upon.
const UNDER_WAY_MAX: usize = 65_536;

/// An acknowledged write.
#[derive(Clone, Copy)]
struct Written {
    content: Versioned,
    shard: u16,
    /// The version that its request had read before; none if it had read nothing.
    seen: Option<u64>,
    is_lost: bool,
}

impl Written {
    /// Whether it took the place of another one without having seen it.
    fn overwrote(&self, other: &Written) -> bool {
        let is_later = self.shard == other.shard && self.content.is_newer_than(&other.content);
        is_later && self.seen.is_some_and(|seen| seen < other.content.version)
    }
}

/// What requests read before they wrote, and what became of it.
#[derive(Clone)]
#[deprecated = "the write ledger of a run does this"]
pub struct Unseen {
    rows: PagedVec<Option<Rc<Vec<Written>>>>,
    /// Of writes under way: the version that their request has read.
    seen: BTreeMap<OperationId, u64>,
    acknowledged: u64,
    lost: u64,
    /// The latest that was lost, and what took its place.
    example: Option<(KeyId, u64, Option<u64>)>,
}

impl Unseen {
    pub fn new(keys: usize) -> Unseen {
        let rows = PagedVec::filled(None, keys);
        Unseen { rows, seen: BTreeMap::new(), acknowledged: 0, lost: 0, example: None }
    }

    /// A write is about to be sent by somebody who has seen this in its row.
    pub fn builds_upon(&mut self, id: OperationId, seen: Versioned) {
        // Some end without anybody hearing of it: their clients had given up.
        if self.seen.len() == UNDER_WAY_MAX {
            self.seen.pop_first();
        }
        self.seen.insert(id, seen.version);
    }

    /// Takes in an acknowledged write, which may be lost by another rule, as others may be: how many more are lost now.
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

    /// A write will not be acknowledged any more.
    pub fn ended(&mut self, id: OperationId) {
        self.seen.remove(&id);
    }

    /// Acknowledged writes, and those of them that are lost so.
    pub fn counts(&self) -> (u64, u64) {
        (self.acknowledged, self.lost)
    }

    /// The evidence of one, as whoever knows all writes finds it.
    pub fn violation(
        &self,
        find: impl FnOnce(u64, (KeyId, u64, Option<u64>)) -> Option<Violation>,
    ) -> Option<Violation> {
        find(self.lost, self.example?)
    }
}
