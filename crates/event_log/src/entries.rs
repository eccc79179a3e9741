//! The entries of one replica's log.

use super::producers::Producers;
use super::replica::Stored;
use crate::batch::Batch;
use faultline_engine::SimTime;
use faultline_raft::{Log, StateMachine};
use std::rc::Rc;

/// A log entry, shared between the replicas' memory and disks. Sharing saves a quarter of the memory when
/// simulating the view-counting service.
pub type Entry = Rc<Appended>;

/// A log entry: one batch, possibly empty, with its term and append time.
#[derive(Clone, Debug)]
pub struct Appended {
    /// The term of the leader that appended the entry.
    pub term: u32,
    /// When the entry was appended, on the leader's clock.
    pub at: SimTime,
    pub stored: Stored,
}

impl Appended {
    /// Returns the offset after the entry's last event.
    pub fn end(&self) -> u64 {
        self.stored.base + self.events()
    }

    pub fn events(&self) -> u64 {
        self.stored.batch.events.len() as u64
    }

    pub fn is_empty(&self) -> bool {
        self.stored.batch.events.is_empty()
    }

    /// Returns the entry's size in bytes, on the wire and on disk.
    pub fn bytes(&self) -> u32 {
        12 + self.stored.batch.bytes()
    }
}

impl faultline_raft::Entry for Appended {
    fn term(&self) -> u32 {
        self.term
    }

    fn size(&self) -> u32 {
        self.bytes()
    }
}

/// A summary of the entries that retention has deleted. Raft treats it as the state machine, and retention as
/// log compaction.
#[derive(Clone, Default, Debug)]
pub struct Dropped {
    /// The offset after the last deleted event.
    pub end: u64,
    pub producers: Producers,
}

impl StateMachine for Dropped {
    type Entry = Entry;
    const IS_SMALL: bool = true;

    fn apply(&mut self, index: u64, entry: &Entry) {
        self.end = entry.end();
        self.producers.note(index - 1, entry);
    }
}

/// The log of one replica.
pub type Entries = Log<Dropped>;

/// Access to a partition's log by entry number and event offset. An entry's number is its Raft index minus
/// one.
pub trait Offsets {
    fn whole(&self) -> &Entries;

    /// Returns the number of the oldest retained entry.
    fn first(&self) -> u64 {
        self.whole().snapshot_index()
    }

    /// Returns the number that the next appended entry will get.
    fn end(&self) -> u64 {
        self.whole().last_index()
    }

    fn first_offset(&self) -> u64 {
        self.whole().snapshot().state.end
    }

    /// Returns the log end offset, which the next appended event will get.
    fn end_offset(&self) -> u64 {
        self.offset_at(self.end())
    }

    /// Returns the producer state summarised from the entries that retention has deleted.
    fn dropped(&self) -> &Producers {
        &self.whole().snapshot().state.producers
    }

    fn get(&self, number: u64) -> Option<&Entry> {
        self.whole().entry(number + 1)
    }

    /// Returns the retained entries with numbers in `from..end`.
    fn range(&self, from: u64, end: u64) -> impl Iterator<Item = &Entry> {
        self.whole().between(from, end)
    }

    /// Returns the offset at which entry `number` begins, or the log end offset for the next entry.
    fn offset_at(&self, number: u64) -> u64 {
        self.whole().entry(number).map_or(self.first_offset(), |before| before.end())
    }

    /// Returns the number of the entry that contains `offset`, or the next entry's number if the offset is
    /// past the end.
    fn number_of(&self, offset: u64) -> u64 {
        let is_before = |number: u64| self.get(number).is_some_and(|entry| entry.end() <= offset);
        let (mut low, mut high) = (self.first(), self.end());
        // Most readers are near the end, so the search starts there with steps that double.
        let mut step = 1;
        while step < high - low {
            if is_before(high - step) {
                low = high - step + 1;
                break;
            }
            (high, step) = (high - step, step * 2);
        }
        while low < high {
            let middle = low + (high - low) / 2;
            if is_before(middle) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low
    }
}

impl Offsets for Entries {
    fn whole(&self) -> &Entries {
        self
    }
}

/// Returns the empty batch that a new leader appends at the start of its term.
pub fn nothing() -> Rc<Batch> {
    Rc::new(Batch::new(0, 0, []))
}
