//! The interface between a Raft server and its host process: clock, network, disk and callbacks.

use crate::{Members, Message, Raft, Record, StateMachine, Synced};
use faultline_engine::{SimDuration, SimTime};

/// The set of servers that must store an entry before it is committed.
#[derive(Clone, Copy, Debug)]
pub enum Quorum {
    Majority,
    /// Every one of these servers must store the entry; used in groups with an appointed leader.
    All(Members),
    /// No quorum is available, so nothing can be committed for now.
    Unreachable,
}

pub trait Host<S: StateMachine> {
    /// Returns the time on the server's own clock, which may drift.
    fn now(&self) -> SimTime;
    /// Returns a uniform random number between zero and one.
    fn draw(&mut self) -> f64;
    fn send(&mut self, to: usize, message: Message<S>);
    /// Returns how long the send queue to a server needs to drain.
    fn send_backlog(&mut self, _to: usize) -> SimDuration {
        SimDuration::ZERO
    }
    /// Appends a record to the disk.
    fn write(&mut self, record: Record<S>);
    /// Makes all records durable, and then calls [`Raft::on_synced`] with this token.
    fn sync(&mut self, token: Synced);
    /// Called when the server becomes leader. Returns the no-op entry that starts its term.
    fn elected(&mut self, raft: &Raft<S>) -> S::Entry;
    /// Called when the server steps down from leader to follower.
    fn deposed(&mut self, _raft: &Raft<S>) {}
    /// Called on the leader when more of its log has become durable locally.
    fn stored(&mut self, _raft: &Raft<S>) {}
    /// Called on the leader when its commit index has advanced.
    fn committed(&mut self, _raft: &Raft<S>) {}
    fn quorum(&self) -> Quorum {
        Quorum::Majority
    }
}
