//! Rumours: gossiped claims about a node's liveness, and their ordering.
//!
//! A rumour has a generation, which rises at each start of its node, and a version. With heartbeat gossip,
//! the node raises its version every round (Cassandra's `HeartBeatState`). Under SWIM, the version is the
//! incarnation, which only the node itself raises, to refute a suspicion (Das, Gupta, Motivala, "SWIM", DSN
//! 2002, section 4.2). At equal generation and version, dead overrides suspected, and suspected overrides
//! alive. This is the paper's order, and it makes all views converge in whatever order rumours arrive.

/// A node's liveness according to a rumour.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[repr(u8)]
pub enum Liveness {
    Alive,
    Suspected,
    Dead,
}

/// A versioned claim that one node is alive, suspected or dead.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rumour {
    /// Identifies one start of the node. Zero means that the node was never heard of.
    pub generation: u64,
    /// The node's heartbeat counter, or its incarnation number under SWIM.
    pub version: u32,
    /// Index of the node that the rumour is about.
    pub node: u16,
    pub standing: Liveness,
    /// Number of times that the rumour was forwarded. For display only: no real protocol carries it, and it
    /// costs no bytes.
    pub hops: u8,
}

impl Rumour {
    /// Returns the placeholder rumour for a node that was never heard of.
    pub fn none(node: u16) -> Rumour {
        Rumour { generation: 0, version: 0, node, standing: Liveness::Alive, hops: 0 }
    }

    pub fn is_none(&self) -> bool {
        self.generation == 0
    }

    pub fn is_newer_than(&self, other: &Rumour) -> bool {
        (self.generation, self.version, self.standing) > (other.generation, other.version, other.standing)
    }

    /// Returns whether two rumours are equally new, ignoring their hop counts.
    pub fn is_same_as(&self, other: &Rumour) -> bool {
        !self.is_newer_than(other) && !other.is_newer_than(self)
    }

    /// Returns the rumour with its hop count incremented.
    pub fn passed_on(self) -> Rumour {
        Rumour { hops: self.hops.saturating_add(1), ..self }
    }
}
