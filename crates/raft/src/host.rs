//! What a server needs from the process that it runs in.

use crate::{Members, Message, Raft, Record, StateMachine, Synced};
use faultline_engine::{SimDuration, SimTime};

/// Who must have an entry before it is committed.
#[derive(Clone, Copy, Debug)]
pub enum Quorum {
    Majority,
    /// For a group with an appointed leader: each of these servers.
    All(Members),
    /// Nothing is committed for now.
    Unreachable,
}

pub trait Host<S: StateMachine> {
    /// By the server's own clock, which may run too fast or too slowly.
    fn now(&self) -> SimTime;
    /// A random number from zero to one.
    fn draw(&mut self) -> f64;
    fn send(&mut self, to: usize, message: Message<S>);
    /// How long what was sent to a server still waits for the wire.
    fn send_backlog(&mut self, _to: usize) -> SimDuration {
        SimDuration::ZERO
    }
    /// Appends a record to the disk.
    fn write(&mut self, record: Record<S>);
    /// Makes all records durable, and then calls [`Raft::on_synced`] with this token.
    fn sync(&mut self, token: Synced);
    /// The server has won. Returns the empty entry that its term begins with.
    fn elected(&mut self, raft: &Raft<S>) -> S::Entry;
    /// It was the leader, and is a follower now.
    fn deposed(&mut self, _raft: &Raft<S>) {}
    /// It leads, and more of its log is on its own disk.
    fn stored(&mut self, _raft: &Raft<S>) {}
    /// It leads, and its commit index has risen.
    fn committed(&mut self, _raft: &Raft<S>) {}
    fn quorum(&self) -> Quorum {
        Quorum::Majority
    }
}
