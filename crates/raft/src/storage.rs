//! A Raft server's durable state: the persistent state of figure 2.

use crate::{Log, Snapshot, StateMachine};
use std::rc::Rc;

#[derive(Clone)]
pub enum Record<S: StateMachine> {
    Term {
        current_term: u32,
        voted_for: Option<u16>,
    },
    /// A log entry, which replaces any stored entries at or after its index.
    Entry {
        index: u64,
        entry: S::Entry,
    },
    /// The entries up to this index become part of the snapshot.
    Compacted {
        index: u64,
    },
    /// A leader's snapshot replaces the whole log.
    Snapshot(Rc<Snapshot<S>>),
}

/// The durable state that a Raft server recovers from: term, vote and log.
#[derive(Clone, Default)]
pub struct Durable<S: StateMachine> {
    pub current_term: u32,
    pub voted_for: Option<u16>,
    pub log: Log<S>,
}

impl<S: StateMachine> Durable<S> {
    pub fn apply(&mut self, record: Record<S>) {
        match record {
            Record::Term { current_term, voted_for } => {
                (self.current_term, self.voted_for) = (current_term, voted_for);
            }
            Record::Entry { index, entry } => {
                if index <= self.log.last_index() {
                    self.log.truncate(index - 1);
                }
                self.log.push(entry);
            }
            Record::Compacted { index } => self.log.compact(index),
            Record::Snapshot(snapshot) => self.log = Log::after(snapshot),
        }
    }

    /// Returns whether the disk is blank, because nothing was ever written or the disk was lost.
    pub fn is_empty(&self) -> bool {
        self.current_term == 0
    }
}

/// The token of a completed fsync, which identifies the state that became durable.
#[derive(Clone, Copy, Debug)]
pub enum Synced {
    /// The term and vote of write number `write` are durable.
    Term { write: u32 },
    /// The entries up to `index` are durable, unless the log has been truncated since the fsync was
    /// requested.
    Entries { index: u64, truncations: u32 },
}
