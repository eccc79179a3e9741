//! Faults: what is done to a system from a moment on until it is lifted.
//!
//! A dead machine, a killed process, a pause, a slow node and a partition are different things, and so are losing
//! memory and losing the disk. A fault counts what it touched; zero is a result.

use super::distribution::Distribution;
use super::node::NodeId;
use std::rc::Rc;

/// Names a fault for as long as it lasts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize, serde::Deserialize)]
pub struct FaultId(pub u32);

/// Most faults that can be active at once in one world.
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

/// The group of a node that a partition leaves alone: it reaches everybody.
pub const GROUP_NONE: u8 = u8::MAX;

/// What a fault does. `C` is what the processes themselves can be told.
#[derive(Clone, Debug)]
pub enum FaultKind<C> {
    /// The machine is dead and silent until the fault is lifted. Its memory is gone, and so is what it had not synced or
    /// sent. Then the process starts anew from its disk, or from nothing where the disk is lost too.
    Crash { nodes: NodeSet, disk_lost: bool },
    /// The process is gone until the fault is lifted, and its machine lives: open connections are reset, new ones are
    /// refused, and what the operating system had is still written and sent.
    Kill { nodes: NodeSet },
    /// The process stands still: messages wait (and are turned away where the
    /// queue is full), timers fire late, what a core was doing takes longer by
    /// the pause. Simplified: an fsync that ends meanwhile counts from the resumption.
    Pause { nodes: NodeSet },
    /// Jobs that begin meanwhile take `factor` times as long.
    SlowMachine { nodes: NodeSet, factor: f64 },
    /// Disk operations that begin meanwhile take `factor` times as long.
    SlowDisk { nodes: NodeSet, factor: f64 },
    /// Nodes of different groups do not reach each other. One group per node; [`GROUP_NONE`] for nodes left alone.
    Partition { group_of: Rc<[u8]> },
    /// Nothing passes from one set to the other; the way back is open.
    OneWayCut { from: NodeSet, to: NodeSet },
    /// Each message from one set to the other is lost with this probability;
    /// streams and pooled connections retransmit, which is lost as often.
    Loss { from: NodeSet, to: NodeSet, probability: f64 },
    /// Each message from one set to the other takes longer.
    Delay { from: NodeSet, to: NodeSet, extra: Distribution },
    /// Each datagram from one set to the other arrives twice with this
    /// probability. Streams discard the second copy; it is counted all the same.
    Duplication { from: NodeSet, to: NodeSet, probability: f64 },
    /// Wall clocks are off by this much.
    ClockSkew { nodes: NodeSet, offset_ns: i64 },
    /// Clocks count `rate` seconds for each true one. When that ends, wall clocks are set right again.
    ClockDrift { nodes: NodeSet, rate: f64 },
    /// Processes are told something (a load spike), and its opposite when it is
    /// lifted. One that starts meanwhile is told after its start; one that is
    /// down when the fault is lifted need not be told.
    Control { nodes: NodeSet, begin: C, lift: C },
}

/// Whom a fault acts on.
pub enum Reach<'a> {
    /// The machines, processes or clocks of nodes.
    Nodes(&'a NodeSet),
    /// Messages between nodes of different groups.
    Groups(&'a [u8]),
    /// Messages from one set to the other.
    Way { from: &'a NodeSet, to: &'a NodeSet },
}

impl<C> FaultKind<C> {
    /// Whom it acts on.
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

    /// Whether it acts on messages under way.
    pub fn is_on_links(&self) -> bool {
        !matches!(self.reach(), Reach::Nodes(_))
    }

    /// Whether it acts on messages from one node to the other.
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

    /// Whether nothing passes where it acts.
    fn is_cut(&self) -> bool {
        matches!(self, FaultKind::Partition { .. } | FaultKind::OneWayCut { .. })
    }

    /// Whether nothing passes from one node to the other.
    pub fn cuts(&self, from: NodeId, to: NodeId) -> bool {
        self.is_cut() && self.is_between(from, to)
    }

    /// Whether messages from one node to the other are lost or late.
    pub fn hinders(&self, from: NodeId, to: NodeId) -> bool {
        matches!(self, FaultKind::Loss { .. } | FaultKind::Delay { .. }) && self.is_between(from, to)
    }

    /// Whether messages from one node to the other pass, and something happens to them.
    pub(super) fn acts_between(&self, from: NodeId, to: NodeId) -> bool {
        !self.is_cut() && self.is_between(from, to)
    }
}

/// What a fault touched, in messages.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
pub struct Touched {
    /// Stopped on the way, or lost or turned away with a process that stood
    /// still or was gone. While a cut lasts, what waits for it to heal counts here.
    pub stopped: u64,
    /// Held back and delivered later, or served later (for a slow machine or
    /// disk, the jobs and operations that it made longer).
    pub delayed: u64,
    pub duplicated: u64,
}

impl Touched {
    pub fn total(&self) -> u64 {
        self.stopped + self.delayed + self.duplicated
    }
}

/// A fault that acts now.
#[derive(Clone)]
pub struct ActiveFault<C> {
    pub id: FaultId,
    pub kind: FaultKind<C>,
    pub touched: Touched,
}
