//! Events that ring nodes report for narration and statistics. No node receives them.

use super::ring_status::{Move, MoveEnd};
use faultline_engine::NodeId;
use faultline_workload::operation::KeyId;

/// A notable event at a ring node, reported to observers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum RingEvent {
    /// `node` now believes that `peer` is dead.
    Convicted { node: NodeId, peer: NodeId },
    /// `node` believes that `peer` is alive again.
    Trusted { node: NodeId, peer: NodeId },
    /// `node` suspects `peer`, or has heard that others suspect it (SWIM).
    Suspected { node: NodeId, peer: NodeId },
    /// A node refuted a rumour that it is suspected or dead.
    Refuted { node: NodeId },
    /// A read found differing versions, and read repair is updating `replicas` stale replicas.
    Repaired { node: NodeId, key: KeyId, replicas: u8 },
    /// The digests of a read differed, so the coordinator asks the replicas again for full data.
    DigestsDiffered { node: NodeId, key: KeyId },
    /// A node has delivered all hints that it kept for another.
    HandedOff { node: NodeId, peer: NodeId },
    /// Two replicas compared Merkle trees, and exchange the rows of the leaves that differ.
    TreesDiffered { node: NodeId, peer: NodeId, leaves: u32 },
    /// A node dropped tombstones whose grace period was over.
    Purged { node: NodeId, tombstones: u32 },
    /// A node begins to join the ring, to leave it, or to replace another node.
    MoveBegins { node: NodeId, what: Move },
    /// A node has received all rows of the ranges that it takes over.
    Received { node: NodeId, rows: u32 },
    /// Reads switch to the new ring during a join, leave or replacement.
    HandsOver { node: NodeId },
    /// A join, leave or replacement ended: completed, aborted or refused.
    MoveOver { node: NodeId, what: Move, end: MoveEnd },
    /// Writes stall at a node because its memtable is full and cannot be flushed yet.
    WritesStall { node: NodeId },
    /// A write stall ended after `for_ms` milliseconds, having delayed `writes` writes.
    WritesGoOn { node: NodeId, writes: u32, for_ms: u32 },
    /// The repair job of a node has gone round the ring; it is complete if every replica answered.
    RepairEnded { node: NodeId, is_complete: bool },
    /// A repair job reaches a ring segment that it has not repaired within the tombstone grace period.
    RepairOverdue { node: NodeId },
    /// A node dropped hinted writes that were older than the tombstone grace period.
    HintsExpired { node: NodeId, hints: u32 },
    /// A node detected that it was paused itself, and declares no peer dead for a while.
    PauseNoticed { node: NodeId },
}

impl RingEvent {
    /// Encodes the event as one 64-bit word for the trace hash.
    pub fn word(&self) -> u64 {
        match *self {
            RingEvent::Convicted { node, peer } => 1 << 56 | u64::from(node.0) << 16 | u64::from(peer.0),
            RingEvent::Trusted { node, peer } => 2 << 56 | u64::from(node.0) << 16 | u64::from(peer.0),
            RingEvent::Suspected { node, peer } => 4 << 56 | u64::from(node.0) << 16 | u64::from(peer.0),
            RingEvent::Refuted { node } => 5 << 56 | u64::from(node.0),
            RingEvent::Repaired { node, key, replicas } => {
                3 << 56 | u64::from(node.0) << 40 | u64::from(key) << 8 | u64::from(replicas)
            }
            RingEvent::DigestsDiffered { node, key } => 4 << 56 | u64::from(node.0) << 40 | u64::from(key),
            RingEvent::HandedOff { node, peer } => 5 << 56 | u64::from(node.0) << 16 | u64::from(peer.0),
            RingEvent::TreesDiffered { node, peer, leaves } => {
                6 << 56 | u64::from(node.0) << 40 | u64::from(peer.0) << 24 | u64::from(leaves)
            }
            RingEvent::Purged { node, tombstones } => {
                7 << 56 | u64::from(node.0) << 40 | u64::from(tombstones)
            }
            RingEvent::MoveBegins { node, what } => 8 << 56 | u64::from(node.0) << 16 | what as u64,
            RingEvent::Received { node, rows } => 9 << 56 | u64::from(node.0) << 40 | u64::from(rows),
            RingEvent::HandsOver { node } => 10 << 56 | u64::from(node.0),
            RingEvent::MoveOver { node, what, end } => {
                11 << 56 | u64::from(node.0) << 16 | (what as u64) << 8 | end as u64
            }
            RingEvent::WritesStall { node } => 12 << 56 | u64::from(node.0),
            RingEvent::WritesGoOn { node, writes, .. } => {
                13 << 56 | u64::from(node.0) << 40 | u64::from(writes)
            }
            RingEvent::RepairEnded { node, is_complete } => {
                14 << 56 | u64::from(node.0) << 40 | u64::from(is_complete)
            }
            RingEvent::RepairOverdue { node } => 15 << 56 | u64::from(node.0),
            RingEvent::HintsExpired { node, hints } => 16 << 56 | u64::from(node.0) << 40 | u64::from(hints),
            RingEvent::PauseNoticed { node } => 17 << 56 | u64::from(node.0),
        }
    }
}
