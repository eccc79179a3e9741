//! What a producer sends, and a log keeps.

use super::events::Events;
use super::metadata::Metadata;
use faultline_workload::operation::Request;
use std::rc::Rc;

/// Bytes of a batch without its events (Kafka's record batch, version 2).
const HEAD_BYTES: u32 = 61;

/// Events that a producer sends together: somebody wants something to be done with a row.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Batch {
    /// One run of one producer; zero of a producer that is not idempotent.
    pub producer: u64,
    /// Of the producer's batches to this partition, from 1.
    pub sequence: u32,
    pub events: Events,
    /// In place of events: what consumers are done with, up to this offset.
    pub done: Option<u64>,
    /// The group of those consumers.
    pub group: u8,
    /// In place of events, in the controller's own log: what it has decided.
    pub metadata: Option<Rc<Metadata>>,
    bytes: u32,
}

impl Batch {
    pub fn new(producer: u64, sequence: u32, events: impl IntoIterator<Item = Request>) -> Batch {
        let mut bytes = HEAD_BYTES;
        let events = events.into_iter().inspect(|event| bytes += event.bytes).collect();
        Batch { producer, sequence, events, done: None, group: 0, metadata: None, bytes }
    }

    /// Consumers are done with all before this offset.
    pub fn done(offset: u64) -> Batch {
        Batch { done: Some(offset), ..Batch::new(0, 0, []) }
    }

    /// The same of one of several groups.
    pub fn done_by(group: u8, offset: u64) -> Batch {
        Batch { group, ..Batch::done(offset) }
    }

    pub fn of_metadata(metadata: Rc<Metadata>) -> Batch {
        Batch { bytes: HEAD_BYTES + metadata.bytes(), metadata: Some(metadata), ..Batch::new(0, 0, []) }
    }

    /// Whether it changes nothing in a log.
    pub fn is_question(&self) -> bool {
        self.events.is_empty() && self.done.is_none()
    }

    pub fn bytes(&self) -> u32 {
        self.bytes
    }
}
