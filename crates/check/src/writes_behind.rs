//! Orders the writes that a write-behind cache or an event log accepts before the store sees them.
//!
//! A store assigns each write a version that orders it within its row. A write-behind cache acknowledges a
//! write before the store has it, so it assigns its own version; an event log uses the offset. A read that
//! misses the cache returns the store's version of the same write, and the two cannot be compared. But every
//! value is written only once, so this module maps a returned value back to the version under which it was
//! accepted.
//!
//! ```text
//! write x=7  ├┤ the cache took it as version 3 …       … and the store as version 12
//! read  x                                                 ├──┤ returns 7, version 12: that is version 3
//! ```
//!
//! The last [`WRITES_REMEMBERED`] writes per row are tracked. An untracked write counts as older than all of
//! them.

use super::staleness::WRITES_REMEMBERED;
use faultline_engine::PagedVec;
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{KeyId, Versioned};
use std::rc::Rc;

/// The version assigned to writes that are too old to be tracked.
const FORGOTTEN: u64 = 1;

/// The recent writes to each row, in the order in which a write-behind cache or an event log accepted them.
#[derive(Clone)]
pub struct WritesBehind {
    keys: PagedVec<Option<Rc<Vec<Versioned>>>>,
    /// Maps each key to its kind of data. `kinds` selects those that a cache or log acknowledges before the
    /// store has them.
    data: Kinds,
    kinds: Carried,
}

impl WritesBehind {
    /// Creates a tracker for `keys` keys, which covers only the given kinds of data.
    pub fn new(keys: usize, data: Kinds, kinds: Carried) -> WritesBehind {
        WritesBehind { keys: PagedVec::filled(None, keys), data, kinds }
    }

    /// Returns whether writes to a row are acknowledged before its store has them.
    pub fn has(&self, key: KeyId) -> bool {
        self.kinds.has(self.data.of(key))
    }

    /// Records that an event log holds a write. Producers and consumers may report it in any order and
    /// repeatedly; a duplicate keeps its first position.
    pub fn logged(&mut self, key: KeyId, content: Versioned) {
        let Some(place) = self.keys.get_mut(key as usize) else { return };
        let taken = Rc::make_mut(place.get_or_insert_with(Default::default));
        if taken.iter().any(|taken| taken.value == content.value) {
            return;
        }
        let at = taken.partition_point(|taken| taken.version < content.version);
        taken.insert(at, content);
        if taken.len() > WRITES_REMEMBERED {
            taken.remove(0);
        }
    }

    /// Records that a write-behind cache accepted a write.
    pub fn taken(&mut self, key: KeyId, content: Versioned) {
        remember(&mut self.keys, key, content);
    }

    /// Returns a row's content, with its version replaced by the one under which the write-behind cache or
    /// event log accepted the write.
    pub fn in_order(&self, key: KeyId, content: Versioned) -> Versioned {
        if !self.has(key) {
            return content;
        }
        let taken = self.keys.get(key as usize).and_then(|taken| taken.as_deref());
        let Some(taken) = taken.filter(|_| content.version > 0) else { return content };
        // A write that arrived twice keeps its last position.
        let found = taken.iter().rev().find(|taken| taken.value == content.value).copied();
        found.unwrap_or(Versioned { version: FORGOTTEN, ..content })
    }
}

/// Appends an entry to a row's bounded list, evicting the oldest if the list is full.
fn remember<T: Clone>(rows: &mut PagedVec<Option<Rc<Vec<T>>>>, key: KeyId, new: T) {
    let Some(place) = rows.get_mut(key as usize) else { return };
    let latest = Rc::make_mut(place.get_or_insert_with(Default::default));
    if latest.len() == WRITES_REMEMBERED {
        latest.remove(0);
    }
    latest.push(new);
}
