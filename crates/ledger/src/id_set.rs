//! A set of the identities of recent writes, in bounded memory.

use std::collections::BTreeMap;
use std::rc::Rc;

/// Words of one generation. A word has 64 successive operations of one client, so the set spans about a million operations at
/// least. That is more than a binlog keeps, which is the longest replay.
const WORDS_MAX: usize = 16_384;

#[derive(Clone, Default)]
pub(crate) struct IdSet {
    newer: Rc<BTreeMap<u64, u64>>,
    older: Rc<BTreeMap<u64, u64>>,
    /// Whether a generation was dropped, so that `contains` can miss an old identity.
    pub has_dropped: bool,
}

impl IdSet {
    pub fn contains(&self, id: u64) -> bool {
        let has =
            |words: &BTreeMap<u64, u64>| words.get(&(id / 64)).is_some_and(|word| word >> (id % 64) & 1 == 1);
        has(&self.newer) || has(&self.older)
    }

    /// Returns false if the identity was there.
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
