//! Faults: disturbances that act on a system from when they begin until they are lifted.
//!
//! A dead machine, a killed process, a pause, a slow node and a partition are different faults, and losing
//! memory differs from losing the disk. Each fault counts the messages that it affected; a count of zero is a
//! meaningful result.

use super::distribution::Distribution;
use super::node::NodeId;
use std::rc::Rc;

/// Identifies a fault while it is active.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize, serde::Deserialize)]
pub struct FaultId(pub u32);

/// Maximum number of simultaneously active faults in one world.
pub const ACTIVE_FAULTS_MAX: usize = 256;

/// A set of nodes of one world.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeSet(Rc<[bool]>);

impl NodeSet {
    pub fn new(node_count: usize, members: impl IntoIterator<Item = NodeId>) -> NodeSet {
        let mut set = vec![false; node_count];
        for member in members {
            set[member.index()] = true;
        }
        NodeSet(set.into())
    }

    #[inline]
    pub fn contains(&self, node: NodeId) -> bool {
        self.0.get(node.index()).copied().unwrap_or(false)
    }

    pub fn iter(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.0.iter().enumerate().filter(|(_, member)| **member).map(|(index, _)| NodeId(index as u16))
    }

    pub fn is_empty(&self) -> bool {
        !self.0.iter().any(|member| *member)
    }
}

/// The partition group of an unaffected node, which can still reach every other node.
pub const GROUP_NONE: u8 = u8::MAX;

/// The effect of a fault. `C` is the type of control command that processes accept.
#[derive(Clone, Debug)]
pub enum FaultKind<C> {
    /// The machine is dead and silent until the fault is lifted, and loses its memory, unsynced writes and
    /// unsent messages. The process then restarts from its disk, or from an empty disk if `disk_lost`.
    Crash { nodes: NodeSet, disk_lost: bool },
    /// The process is gone until the fault is lifted, but its machine stays up: open connections are reset,
    /// new ones are refused, and data already handed to the operating system is still written and sent.
    Kill { nodes: NodeSet },
    /// The process is suspended: messages queue up (and are shed once the queue is full), timers fire late,
    /// and running jobs are extended by the pause. Simplified: an fsync that finishes during the pause takes
    /// effect on resumption.
    Pause { nodes: NodeSet },
    /// CPU jobs that start during the fault take `factor` times as long.
    SlowMachine { nodes: NodeSet, factor: f64 },
    /// Disk operations that start during the fault take `factor` times as long.
    SlowDisk { nodes: NodeSet, factor: f64 },
    /// A network partition: nodes in different groups cannot reach each other. `group_of` has each node's
    /// group, or [`GROUP_NONE`] for an unaffected node.
    Partition { group_of: Rc<[u8]> },
    /// Blocks all messages from the nodes in `from` to the nodes in `to`; the reverse direction stays open.
    OneWayCut { from: NodeSet, to: NodeSet },
    /// Drops each message from `from` to `to` with the given probability. Streams and pooled connections
    /// retransmit, with the same loss rate.
    Loss { from: NodeSet, to: NodeSet, probability: f64 },
    /// Adds an extra delay to each message from the nodes in `from` to the nodes in `to`.
    Delay { from: NodeSet, to: NodeSet, extra: Distribution },
    /// Delivers each datagram from `from` to `to` twice with the given probability. Streams discard the
    /// duplicate, but it is still counted.
    Duplication { from: NodeSet, to: NodeSet, probability: f64 },
    /// Shifts the nodes' wall clocks by `offset_ns`.
    ClockSkew { nodes: NodeSet, offset_ns: i64 },
    /// The nodes' clocks advance `rate` seconds per true second. Wall clocks are corrected when the fault is
    /// lifted.
    ClockDrift { nodes: NodeSet, rate: f64 },
    /// Sends the nodes the control command `begin` (such as a load spike), and `lift` when the fault is
    /// lifted. A process that starts during the fault receives `begin` after its start; a process that is
    /// down at the end receives no `lift`.
    Control { nodes: NodeSet, begin: C, lift: C },
}

/// The targets of a fault: nodes, or the messages between nodes.
pub enum Reach<'a> {
    /// The machines, processes or clocks of nodes.
    Nodes(&'a NodeSet),
    /// Messages between nodes of different groups.
    Groups(&'a [u8]),
    /// Messages from the nodes in `from` to the nodes in `to`.
    Way { from: &'a NodeSet, to: &'a NodeSet },
}

impl<C> FaultKind<C> {
    /// Returns the nodes or links that the fault acts on.
    pub fn reach(&self) -> Reach<'_> {
        match self {
            FaultKind::Crash { nodes, .. }
            | FaultKind::Kill { nodes }
            | FaultKind::Pause { nodes }
            | FaultKind::SlowMachine { nodes, .. }
            | FaultKind::SlowDisk { nodes, .. }
            | FaultKind::ClockSkew { nodes, .. }
            | FaultKind::ClockDrift { nodes, .. }
            | FaultKind::Control { nodes, .. } => Reach::Nodes(nodes),
            FaultKind::Partition { group_of } => Reach::Groups(group_of),
            FaultKind::OneWayCut { from, to }
            | FaultKind::Loss { from, to, .. }
            | FaultKind::Delay { from, to, .. }
            | FaultKind::Duplication { from, to, .. } => Reach::Way { from, to },
        }
    }

    /// Returns whether the fault acts on messages in flight rather than on nodes.
    pub fn is_on_links(&self) -> bool {
        !matches!(self.reach(), Reach::Nodes(_))
    }

    /// Returns whether the fault acts on messages from `sender` to `receiver`.
    fn is_between(&self, sender: NodeId, receiver: NodeId) -> bool {
        match self.reach() {
            Reach::Nodes(_) => false,
            Reach::Groups(group_of) => {
                let group = |node: NodeId| group_of.get(node.index()).copied().unwrap_or(GROUP_NONE);
                let (a, b) = (group(sender), group(receiver));
                a != b && a != GROUP_NONE && b != GROUP_NONE
            }
            Reach::Way { from, to } => from.contains(sender) && to.contains(receiver),
        }
    }

    /// Returns whether the fault blocks traffic completely: a partition or a one-way cut.
    fn is_cut(&self) -> bool {
        matches!(self, FaultKind::Partition { .. } | FaultKind::OneWayCut { .. })
    }

    /// Returns whether the fault blocks all messages from `from` to `to`.
    pub fn cuts(&self, from: NodeId, to: NodeId) -> bool {
        self.is_cut() && self.is_between(from, to)
    }

    /// Returns whether the fault drops or delays messages from `from` to `to`.
    pub fn hinders(&self, from: NodeId, to: NodeId) -> bool {
        matches!(self, FaultKind::Loss { .. } | FaultKind::Delay { .. }) && self.is_between(from, to)
    }

    /// Returns whether the fault drops, delays or duplicates messages from `from` to `to` without blocking
    /// the link completely.
    pub(super) fn acts_between(&self, from: NodeId, to: NodeId) -> bool {
        !self.is_cut() && self.is_between(from, to)
    }
}

/// Counts of the messages that a fault affected.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
pub struct Touched {
    /// Number of messages that the fault blocked in the network, or that were lost or shed at a paused or
    /// dead process. Includes messages waiting for a network partition to heal.
    pub stopped: u64,
    /// Messages that the fault caused to be delivered or served late. For a slow machine or disk, the jobs
    /// and operations that it prolonged.
    pub delayed: u64,
    pub duplicated: u64,
}

/// A fault that has begun and has not been lifted.
#[derive(Clone)]
pub struct ActiveFault<C> {
    pub id: FaultId,
    pub kind: FaultKind<C>,
    pub touched: Touched,
}
