//! The log of one server: a snapshot, and the entries after it. The first entry has the index 1.

use crate::Members;
use faultline_engine::PagedLog;
use std::fmt;
use std::rc::Rc;

pub trait Entry: Clone + fmt::Debug {
    /// Returns the term of the leader that appended the entry.
    fn term(&self) -> u32;
    /// Returns the entry's size in bytes, on the wire and on disk.
    fn size(&self) -> u32;
    /// Returns the new set of voters if the entry is a membership change.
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

/// The state machine that Raft log entries are applied to. Its default value is the state before the first
/// entry.
pub trait StateMachine: Clone + Default {
    type Entry: Entry;
    /// Whether snapshots are small enough to accompany every message that starts right after one. Large
    /// snapshots are sent only when a follower needs them.
    const IS_SMALL: bool;
    fn apply(&mut self, index: u64, entry: &Self::Entry);
    /// Returns the bytes that a snapshot of this state adds to a message.
    fn size(&self) -> u32 {
        0
    }
}

/// The state after applying all entries up to an index, which replaces those entries (section 7).
#[derive(Clone, Default)]
pub struct Snapshot<S> {
    pub last_index: u64,
    pub last_term: u32,
    /// The voters as of the snapshot; `None` if the membership has never changed.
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
    /// The log entries, by index. The first page may still hold entries that the snapshot covers.
    entries: PagedLog<S::Entry>,
    /// The membership changes after the snapshot, each with its log index.
    changes: Vec<(u64, Members)>,
    bytes: u64,
}

/// Disables the paged log's size limit. A Raft log is bounded instead by compaction and by the host's limit
/// on uncommitted entries.
const UNBOUNDED: usize = usize::MAX / 2;

impl<S: StateMachine> Default for Log<S> {
    fn default() -> Self {
        Log::after(Rc::default())
    }
}

impl<S: StateMachine> Log<S> {
    /// Creates an empty log that continues after a snapshot.
    pub fn after(snapshot: Rc<Snapshot<S>>) -> Log<S> {
        let entries = PagedLog::starting_at(snapshot.last_index + 1, UNBOUNDED);
        Log { snapshot, entries, changes: Vec::new(), bytes: 0 }
    }

    pub fn snapshot(&self) -> &Rc<Snapshot<S>> {
        &self.snapshot
    }

    /// Returns the last index that the snapshot covers.
    pub fn snapshot_index(&self) -> u64 {
        self.snapshot.last_index
    }

    pub fn last_index(&self) -> u64 {
        self.entries.next() - 1
    }

    pub fn last_term(&self) -> u32 {
        self.term(self.last_index()).unwrap_or(self.snapshot.last_term)
    }

    /// Returns the total size in bytes of the entries after the snapshot.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn entry(&self, index: u64) -> Option<&S::Entry> {
        if index > self.snapshot_index() { self.entries.get(index) } else { None }
    }

    /// Returns the term of the entry at `index`, if it is retained or is the snapshot's last entry.
    pub fn term(&self, index: u64) -> Option<u32> {
        if index == self.snapshot_index() {
            return Some(self.snapshot.last_term);
        }
        self.entry(index).map(Entry::term)
    }

    /// Returns the retained entries with indices greater than `after` and at most `upto`.
    pub fn between(&self, after: u64, upto: u64) -> impl Iterator<Item = &S::Entry> {
        (after.max(self.snapshot_index())..upto).map_while(|before| self.entries.get(before + 1))
    }

    /// Returns the latest membership change, with its log index.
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

    /// Compacts the log by applying the entries up to `upto` to the snapshot and dropping them.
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
