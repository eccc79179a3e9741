//! The order of writes that somebody took before their store did: a cache that writes behind, or an event log.
//!
//! A store gives each write a version, which says where the write stands among those to its row. A cache that writes behind
//! answers before its store has seen the write, so it gives a version of its own; that of an event log is the place there. A read that finds nothing in the cache
//! comes back with the store's version of the same write. The two cannot be compared. But every value is written once:
//! what an operation returns is looked up here by its value, and judged by the version that the cache gave it.
//!
//! ```text
//! write x=7  ├┤ the cache took it as version 3 …       … and the store as version 12
//! read  x                                                 ├──┤ returns 7, version 12: that is version 3
//! ```
//!
//! Of each row the last [`WRITES_REMEMBERED`] are remembered. What is forgotten is older than all of them.

mod compat;

use super::staleness::WRITES_REMEMBERED;
use faultline_engine::{PagedVec, SimTime};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{KeyId, Versioned};
use std::rc::Rc;

/// The version of what is forgotten.
const FORGOTTEN: u64 = 1;

type Sent = (u64, SimTime);

/// The latest writes to every row, as they were taken.
#[derive(Clone)]
pub struct WritesBehind {
    keys: PagedVec<Option<Rc<Vec<Versioned>>>>,
    /// The latest writes of which nobody knows whether they were taken: their values, and when they were sent.
    unsure: PagedVec<Option<Rc<Vec<Sent>>>>,
    /// Which rows this is so of.
    data: Kinds,
    kinds: Carried,
}

impl WritesBehind {
    /// Of so many keys, as far as they are of these kinds of data.
    pub fn new(keys: usize, data: Kinds, kinds: Carried) -> WritesBehind {
        WritesBehind { keys: PagedVec::filled(None, keys), unsure: PagedVec::filled(None, keys), data, kinds }
    }

    /// Whether writes to a row are taken before its store has them.
    pub fn has(&self, key: KeyId) -> bool {
        self.kinds.has(self.data.of(key))
    }

    /// An event log has a write, as somebody says who wrote it there or read it: in any order, and more than once. One that is
    /// there twice stands where it came first.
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

    /// A cache took a write.
    pub fn taken(&mut self, key: KeyId, content: Versioned) {
        remember(&mut self.keys, key, content);
    }

    /// What somebody has of a row, with the version by which it was taken.
    pub fn in_order(&self, key: KeyId, content: Versioned) -> Versioned {
        if !self.has(key) {
            return content;
        }
        let taken = self.keys.get(key as usize).and_then(|taken| taken.as_deref());
        let Some(taken) = taken.filter(|_| content.version > 0) else { return content };
        // A write that came twice stands where it came last.
        let found = taken.iter().rev().find(|taken| taken.value == content.value).copied();
        found.unwrap_or(Versioned { version: FORGOTTEN, ..content })
    }
}

/// Adds to the latest of a row, and forgets the oldest.
fn remember<T: Clone>(rows: &mut PagedVec<Option<Rc<Vec<T>>>>, key: KeyId, new: T) {
    let Some(place) = rows.get_mut(key as usize) else { return };
    let latest = Rc::make_mut(place.get_or_insert_with(Default::default));
    if latest.len() == WRITES_REMEMBERED {
        latest.remove(0);
    }
    latest.push(new);
}
