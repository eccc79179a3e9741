//! What a server keeps on its disk: the persistent state of figure 2.

use crate::{Log, Snapshot, StateMachine};
use std::rc::Rc;

#[derive(Clone)]
pub enum Record<S: StateMachine> {
    Term {
        current_term: u32,
        voted_for: Option<u16>,
    },
    /// It replaces the entries from its index on.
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

/// What a server finds on its disk when it starts.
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

    /// Whether nothing was ever written, or the disk was lost.
    pub fn is_empty(&self) -> bool {
        self.current_term == 0
    }
}

/// What an fsync has made durable.
#[derive(Clone, Copy, Debug)]
pub enum Synced {
    /// The term and the vote, as they were written for the `write`-th time.
    Term { write: u32 },
    /// The entries up to an index, unless the log has been truncated again since.
    Entries { index: u64, truncations: u32 },
}
