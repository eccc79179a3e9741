//! The event log: partitions, each replicated over some brokers.
//!
//! Models a log as Redpanda 24 has it: every partition is a Raft group of its own (Ongaro and Ousterhout, "In
//! Search of an Understandable Consensus Algorithm", USENIX ATC 2014; sections of it are named where it is
//! followed), with what producers and consumers know from Apache Kafka 4.0: batches, acknowledgement by nobody,
//! the leader or a majority, sequences of idempotent producers, fetches that wait, retention, consumer groups.
//!
//! With *in-sync replicas* it is replicated as Kafka 4.0 does it. A batch is committed when all replicas of a set have it. A
//! replica that lags or dies leaves the set, and a [`controller`] names leaders from it.
//!
//! ```text
//! entries    │ 3 dropped │ 4: events 90-95 │ 5: nothing, a leader began │ 6: events 96-97 │
//! numbers                  ▲ first                              committed ▲            ▲ end
//! offsets                  90                                            96            98
//! ```
//!
//! Entries have numbers, events have offsets; both begin at zero and have no holes. An entry is one batch of a
//! producer, kept whole or not at all, or nothing: what a leader begins with.
//!
//! Read in this order: [`entries`], [`record`] (what is on disk), [`replica`] (agreement, and what a
//! leader does for producers and consumers), [`producers`] (idempotence), [`group`], [`broker`]; then what others have in
//! them to use it: [`producer`] and [`member`].
//!
//! Left out: transactions, compacted topics, tiered storage, fetching from followers, changes of the number of
//! partitions or of their replicas (who replicates what is configuration).

pub mod batch;
pub mod broker;
pub mod controller;
pub mod entries;
pub mod events;
pub mod group;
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

/// The brokers that have a partition, its preferred leader first. The partition after the last one is that of
/// dead letters, and the one after that is the controller's.
pub fn replicas_of(log: &Log, partition: u16) -> impl Iterator<Item = NodeId> {
    let brokers = &log.brokers;
    let (first, copies) = if partition > log.partitions {
        (0, metadata::VOTERS_MAX)
    } else {
        (partition.into(), log.replication)
    };
    (0..copies.min(brokers.len())).map(move |place| brokers[(first + place) % brokers.len()])
}
