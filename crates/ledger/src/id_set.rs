//! A set of recent write ids, in bounded memory.

use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum number of 64-bit words in one generation of the id set. A word covers 64 successive operations of
/// one client, so the set spans at least about a million operations. That exceeds the longest replay, which
/// is a whole binlog.
const WORDS_MAX: usize = 16_384;

#[derive(Clone, Default)]
pub(crate) struct IdSet {
    newer: Rc<BTreeMap<u64, u64>>,
    older: Rc<BTreeMap<u64, u64>>,
    /// Whether a generation was dropped, so that `contains` can miss an old id.
    pub has_dropped: bool,
}

impl IdSet {
    pub fn contains(&self, id: u64) -> bool {
        let has =
            |words: &BTreeMap<u64, u64>| words.get(&(id / 64)).is_some_and(|word| word >> (id % 64) & 1 == 1);
        has(&self.newer) || has(&self.older)
    }

    /// Adds an id to the set. Returns false if it was already present.
    pub fn insert(&mut self, id: u64) -> bool {
        if self.contains(id) {
            return false;
        }
        if self.newer.len() == WORDS_MAX {
            self.has_dropped |= !self.older.is_empty();
            self.older = std::mem::take(&mut self.newer);
        }
        *Rc::make_mut(&mut self.newer).entry(id / 64).or_default() |= 1 << (id % 64);
        true
    }
}
