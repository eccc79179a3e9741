//! The event log: it is divided into partitions, and several nodes (brokers) have a copy of each partition.
//!
//! Models a log like Redpanda 24. The copies of each partition elect a leader and agree by majority, as a separate Raft
//! group (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014).
//!
//! Writers (producers) and readers (consumers) use the log as in Apache Kafka 4.0. Producers send events in batches. A
//! batch is confirmed by nobody, by the leader, or by a majority. Idempotent producers number their batches, so that a
//! repeated batch is recognised. A consumer's fetch can wait for new events. Old events are deleted (retention). Consumers
//! share partitions in consumer groups.
//!
//! With *in-sync replicas*, the log is replicated as in Kafka 4.0. A batch is committed when all replicas in the in-sync
//! set have it. A replica that falls behind or dies leaves the set. A [`controller`] chooses leaders from the set.
//!
//! ```text
//! entries    │ 3 dropped │ 4: events 90-95 │ 5: nothing, a leader began │ 6: events 96-97 │
//! numbers                  ▲ first                              committed ▲            ▲ end
//! offsets                  90                                            96            98
//! ```
//!
//! Entries have numbers, and events have offsets. Both begin at zero and have no gaps. An entry is one batch of a producer,
//! which is kept whole or not at all. An entry can also be empty: a new leader begins with such an entry.
//!
//! Read the code in this order: [`entries`], [`record`] (the data on disk), [`replica`] (consensus, and the leader's work
//! for producers and consumers), [`producers`] (idempotence), [`group`], [`broker`]. Other nodes use the log through
//! [`producer`] and [`fetcher`].
//!
//! Left out: transactions, compacted topics, tiered storage, fetching from followers, changes of the number of partitions
//! or of their replicas (the configuration fixes which broker has which partition).

pub mod batch;
pub mod broker;
pub mod controller;
mod describe;
pub mod entries;
pub mod events;
pub mod fetcher;
pub mod group;
mod holding;
pub mod member;
pub mod message;
pub mod metadata;
pub mod producer;
pub mod producers;
pub mod record;
pub mod replica;
pub mod settings;

use faultline_engine::NodeId;
use settings::Log;

/// Returns the brokers that host a partition, preferred leader first. Two extra partition numbers follow the
/// regular ones: the dead-letter queue, and then the controller's metadata log.
pub fn replicas_of(log: &Log, partition: u16) -> impl Iterator<Item = NodeId> {
    let brokers = &log.brokers;
    let (first, copies) = if partition > log.partitions {
        (0, metadata::VOTERS_MAX)
    } else {
        (partition.into(), log.replication)
    };
    (0..copies.min(brokers.len())).map(move |place| brokers[(first + place) % brokers.len()])
}
