//! What ring nodes report: it is told to people and counted, and no node hears it.

use super::place::{Move, MoveEnd};
use faultline_engine::NodeId;
use faultline_workload::operation::KeyId;

/// Something worth telling.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum RingEvent {
    /// A node believes another one dead.
    Convicted { node: NodeId, peer: NodeId },
    /// A node believes another one alive again.
    Trusted { node: NodeId, peer: NodeId },
    /// A node suspects another one, or heard that others do (SWIM).
    Suspected { node: NodeId, peer: NodeId },
    /// A node heard that it is believed dead, and says that it is not.
    Refuted { node: NodeId },
    /// A read saw different versions; so many replicas are being brought up to date.
    Repaired { node: NodeId, key: KeyId, replicas: u8 },
    /// Digests of a read differed: replicas are asked again, for their data.
    DigestsDiffered { node: NodeId, key: KeyId },
    /// A node has delivered all hints that it kept for another.
    HandedOff { node: NodeId, peer: NodeId },
    /// Two replicas compared their trees, and exchange so many leaves.
    TreesDiffered { node: NodeId, peer: NodeId, leaves: u32 },
    /// A node dropped so many tombstones whose grace period was over.
    Purged { node: NodeId, tombstones: u32 },
    /// A node begins to join, to leave or to replace another one.
    MoveBegins { node: NodeId, what: Move },
    /// A node has all rows that it takes: so many were sent to it.
    Received { node: NodeId, rows: u32 },
    /// Reads go by the ring as it will be.
    HandsOver { node: NodeId },
    /// It is over: done, given up, or it could not begin.
    MoveOver { node: NodeId, what: Move, end: MoveEnd },
    /// Writes wait at a node: its memtable is full and cannot be flushed yet.
    WritesStall { node: NodeId },
    /// They go on, after so long; so many had to wait.
    WritesGoOn { node: NodeId, writes: u32, for_ms: u32 },
    /// The repair job of a node has gone round the ring; it is complete if every replica answered.
    RepairEnded { node: NodeId, is_complete: bool },
    /// A repair job reaches a segment that it has not repaired within the grace period.
    RepairOverdue { node: NodeId },
    /// A node dropped hints that were older than the grace period.
    HintsExpired { node: NodeId, hints: u32 },
    /// A node noticed that it stood still, and convicts nobody for a while.
    PauseNoticed { node: NodeId },
}

impl RingEvent {
    /// A word for the trace hash.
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
