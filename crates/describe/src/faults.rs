//! The faults that apply only to some roles. Every node with a machine can also crash, pause, slow down and be cut off.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It answers a share of its requests with errors.
    Errors,
    /// Its election timer expires.
    ElectionTimeout,
    /// The same, but only in a database that replicates by Raft.
    ShardElectionTimeout,
    /// Its generated traffic changes: a spike, a hot key or malformed events.
    Traffic,
}

/// The list is a constant, because the fault search resolves faults before it builds a world.
pub trait Faults {
    const FAULTS: &[Fault] = &[];
}
