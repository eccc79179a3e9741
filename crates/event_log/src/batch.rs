//! The record batch: the unit that a producer sends and a log stores.

use super::events::Events;
use super::metadata::Metadata;
use faultline_workload::operation::Request;
use std::rc::Rc;

/// Bytes of a batch without its events (Kafka's record batch, version 2).
const HEAD_BYTES: u32 = 61;

/// A batch that a producer appends to a partition: events, an offset commit, or controller metadata.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Batch {
    /// The producer id, which no other producer uses, nor this one after a restart. Zero if the producer is
    /// not idempotent.
    pub producer: u64,
    /// The batch's sequence number for its producer and partition, starting at 1.
    pub sequence: u32,
    pub events: Events,
    /// The offset that a consumer group commits, if the batch is an offset commit instead of events.
    pub done: Option<u64>,
    /// The consumer group that commits the offset `done`.
    pub group: u8,
    /// The controller's metadata, if the batch belongs to the metadata log.
    pub metadata: Option<Rc<Metadata>>,
    bytes: u32,
}

impl Batch {
    pub fn new(producer: u64, sequence: u32, events: impl IntoIterator<Item = Request>) -> Batch {
        let mut bytes = HEAD_BYTES;
        let events = events.into_iter().inspect(|event| bytes += event.bytes).collect();
        Batch { producer, sequence, events, done: None, group: 0, metadata: None, bytes }
    }

    /// Creates a batch that commits `offset` for the first consumer group.
    pub fn done(offset: u64) -> Batch {
        Batch { done: Some(offset), ..Batch::new(0, 0, []) }
    }

    /// Creates a batch that commits `offset` for consumer group `group`.
    pub fn done_by(group: u8, offset: u64) -> Batch {
        Batch { group, ..Batch::done(offset) }
    }

    pub fn of_metadata(metadata: Rc<Metadata>) -> Batch {
        Batch { bytes: HEAD_BYTES + metadata.bytes(), metadata: Some(metadata), ..Batch::new(0, 0, []) }
    }

    /// Returns whether the batch is an empty probe, which a producer sends to find the leader.
    pub fn is_question(&self) -> bool {
        self.events.is_empty() && self.done.is_none()
    }

    pub fn bytes(&self) -> u32 {
        self.bytes
    }
}
