//! Idempotence: a partition's record of each producer's recent batches.
//!
//! As in Kafka's brokers (KIP-98; `ProducerStateManager`), the last five batches of each producer are
//! remembered. A duplicate of one of them is not appended, and is answered with its original offset. Any
//! other batch must have the next sequence number. The state is derived from the log's entries, so a new
//! leader has it too. Any batch of an unknown producer is accepted (KIP-360). The state survives retention,
//! and is sent to a follower that restarts its log (Kafka keeps snapshots for both).
//!
//! Simplified: Kafka forgets a producer after a day. Here a producer is forgotten when there are too many
//! others.

use super::entries::{Entries, Entry, Offsets};
use faultline_engine::table::Table;

/// Number of recent batches remembered for each producer, and so its maximum number in flight
/// (`ProducerStateEntry.NUM_BATCHES_TO_RETAIN`).
pub const BATCHES_KNOWN: usize = 5;
/// Maximum number of producers that a partition remembers. The longest-idle producer is forgotten first.
const PRODUCERS_MAX: usize = 256;

/// The position of a producer's recent batch in the log, kept to answer duplicates.
#[derive(Clone, Copy, Default, Debug)]
pub struct Known {
    sequence: u32,
    /// The offset of the batch's first event.
    pub base: u64,
    /// The number of the batch's log entry, plus one.
    pub end: u64,
}

/// Whether a produced batch is new, a duplicate, or out of sequence.
pub enum Novelty {
    New,
    Known(Known),
    OutOfSequence,
}

/// State derived from a partition's entries: producers' recent batches, committed offsets and controller
/// metadata.
#[derive(Clone, Default, Debug)]
pub struct Producers {
    /// The last batches of each producer, the newest last.
    known: Table<[Known; BATCHES_KNOWN]>,
    /// The committed offset of each consumer group.
    pub(crate) done: Table<u64>,
    /// The controller's latest metadata, if this is the metadata log.
    pub metadata: Option<std::rc::Rc<super::metadata::Metadata>>,
}

impl Producers {
    /// Rebuilds the producer state from a log's snapshot and entries.
    pub fn of(entries: &Entries) -> Producers {
        let mut producers = Producers::clone(entries.dropped());
        for number in entries.first()..entries.end() {
            if let Some(entry) = entries.get(number) {
                producers.note(number, entry);
            }
        }
        producers
    }

    /// Returns a consumer group's committed offset, or zero if it has none.
    pub fn done(&self, group: u8) -> u64 {
        self.done.get(group.into()).copied().unwrap_or(0)
    }

    pub fn novelty(&self, producer: u64, sequence: u32) -> Novelty {
        let Some(known) = self.known.get(producer).filter(|_| producer != 0) else {
            return Novelty::New;
        };
        if sequence == known[BATCHES_KNOWN - 1].sequence + 1 {
            return Novelty::New;
        }
        match known.iter().find(|batch| batch.sequence == sequence && sequence != 0) {
            Some(batch) => Novelty::Known(*batch),
            None => Novelty::OutOfSequence,
        }
    }

    /// Updates the producer state with a newly appended entry.
    pub fn note(&mut self, number: u64, entry: &Entry) {
        let batch = &entry.stored.batch;
        if let Some(offset) = batch.done {
            let done = self.done.entry(batch.group.into(), || 0);
            *done = offset.max(*done);
        }
        if batch.metadata.is_some() {
            self.metadata.clone_from(&batch.metadata);
        }
        if batch.producer == 0 {
            return;
        }
        if self.known.len() >= PRODUCERS_MAX && !self.known.contains(batch.producer) {
            let newest = |known: &[Known; BATCHES_KNOWN]| known[BATCHES_KNOWN - 1].end;
            let quietest =
                self.known.iter().min_by_key(|(_, known)| newest(known)).map(|(producer, _)| *producer);
            quietest.map(|producer| self.known.remove(producer));
        }
        let known = self.known.entry(batch.producer, Default::default);
        known.rotate_left(1);
        known[BATCHES_KNOWN - 1] =
            Known { sequence: batch.sequence, base: entry.stored.base, end: number + 1 };
    }
}
