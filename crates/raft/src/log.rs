//! The log of one server: a snapshot, and the entries after it. The first entry has the index 1.

use crate::Members;
use faultline_engine::PagedLog;
use std::fmt;
use std::rc::Rc;

pub trait Entry: Clone + fmt::Debug {
    /// The term of the leader that appended it.
    fn term(&self) -> u32;
    /// Its size on the wire and on disk.
    fn size(&self) -> u32;
    /// The voters from this entry on, if it changes them.
    fn voters(&self) -> Option<Members> {
        None
    }
}

impl<E: Entry> Entry for Rc<E> {
    fn term(&self) -> u32 {
        E::term(self)
    }

    fn size(&self) -> u32 {
        E::size(self)
    }

    fn voters(&self) -> Option<Members> {
        E::voters(self)
    }
}

/// What entries are applied to. The default is the state before the first entry.
pub trait StateMachine: Clone + Default {
    type Entry: Entry;
    /// A small snapshot travels with every message that begins right after it. A large one waits until a follower needs it.
    const IS_SMALL: bool;
    fn apply(&mut self, index: u64, entry: &Self::Entry);
    /// What it adds to the size of a message.
    fn size(&self) -> u32 {
        0
    }
}

/// The state after all entries up to an index, which takes their place (section 7).
#[derive(Clone, Default)]
pub struct Snapshot<S> {
    pub last_index: u64,
    pub last_term: u32,
    /// None if they have never changed.
    pub voters: Option<Members>,
    pub state: S,
}

impl<S> fmt::Debug for Snapshot<S> {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "snapshot up to {} of term {}", self.last_index, self.last_term)
    }
}

#[derive(Clone)]
pub struct Log<S: StateMachine> {
    snapshot: Rc<Snapshot<S>>,
    /// Numbered by their index. The first page can still have some that the snapshot covers.
    entries: PagedLog<S::Entry>,
    /// The entries after the snapshot that change the voters.
    changes: Vec<(u64, Members)>,
    bytes: u64,
}

/// Compaction bounds a log, and so does the number of entries that a host lets wait for their commit.
const UNBOUNDED: usize = usize::MAX / 2;

impl<S: StateMachine> Default for Log<S> {
    fn default() -> Self {
        Log::after(Rc::default())
    }
}

impl<S: StateMachine> Log<S> {
    /// A log without entries, which goes on after a snapshot.
    pub fn after(snapshot: Rc<Snapshot<S>>) -> Log<S> {
        let entries = PagedLog::starting_at(snapshot.last_index + 1, UNBOUNDED);
        Log { snapshot, entries, changes: Vec::new(), bytes: 0 }
    }

    pub fn snapshot(&self) -> &Rc<Snapshot<S>> {
        &self.snapshot
    }

    /// The last index that the snapshot covers.
    pub fn snapshot_index(&self) -> u64 {
        self.snapshot.last_index
    }

    pub fn last_index(&self) -> u64 {
        self.entries.next() - 1
    }

    pub fn last_term(&self) -> u32 {
        self.term(self.last_index()).unwrap_or(self.snapshot.last_term)
    }

    /// The size of the entries after the snapshot.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn entry(&self, index: u64) -> Option<&S::Entry> {
        if index > self.snapshot_index() { self.entries.get(index) } else { None }
    }

    /// The term of an entry that is kept, or of the last one in the snapshot.
    pub fn term(&self, index: u64) -> Option<u32> {
        if index == self.snapshot_index() {
            return Some(self.snapshot.last_term);
        }
        self.entry(index).map(Entry::term)
    }

    /// The entries that are kept after one index, up to another.
    pub fn between(&self, after: u64, upto: u64) -> impl Iterator<Item = &S::Entry> {
        (after.max(self.snapshot_index())..upto).map_while(|before| self.entries.get(before + 1))
    }

    /// The last change of the voters, with its index.
    pub fn last_change(&self) -> Option<(u64, Members)> {
        self.changes.last().copied().or_else(|| Some((self.snapshot_index(), self.snapshot.voters?)))
    }

    pub fn push(&mut self, entry: S::Entry) {
        self.changes.extend(entry.voters().map(|voters| (self.entries.next(), voters)));
        self.bytes += u64::from(entry.size());
        self.entries.push(entry);
    }

    /// Deletes the entries after an index.
    pub fn truncate(&mut self, last_index: u64) {
        debug_assert!(last_index >= self.snapshot_index(), "a snapshot is never cut");
        self.bytes -= self.bytes_between(last_index, self.last_index());
        self.changes.retain(|(index, _)| *index <= last_index);
        self.entries.truncate(last_index + 1);
    }

    /// Moves the entries up to an index into the snapshot.
    pub fn compact(&mut self, upto: u64) {
        let (after, upto) = (self.snapshot_index(), upto.min(self.last_index()));
        if upto <= after {
            return;
        }
        self.bytes -= self.bytes_between(after, upto);
        let snapshot = Rc::make_mut(&mut self.snapshot);
        for (index, entry) in (after + 1..=upto).filter_map(|index| Some((index, self.entries.get(index)?))) {
            snapshot.state.apply(index, entry);
            (snapshot.last_index, snapshot.last_term) = (index, entry.term());
            snapshot.voters = entry.voters().or(snapshot.voters);
        }
        self.changes.retain(|(index, _)| *index > upto);
        self.entries.drop_before(upto + 1);
    }

    fn bytes_between(&self, after: u64, upto: u64) -> u64 {
        self.between(after, upto).map(|entry| u64::from(entry.size())).sum()
    }
}
