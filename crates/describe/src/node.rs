//! The questions that observers ask of a node.

use crate::activity::Activity;
use crate::consensus::{Server, Voter};
use crate::fact::Fact;
use crate::focus::{Focus, Watch};
use crate::status::{
    Belief, ClientStatus, Gauges, Lease, Lock, LockWait, Obstacle, PartitionStatus, Pool, Profile,
    ServerStatus, StorageStatus, Time, Usage, ViewArchive, Work,
};
use faultline_engine::{NodeId, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId};
use std::any::Any;

/// Implemented by every role. A role overrides the methods that concern it.
///
/// The answers describe the memory of the process. The caller checks whether the process is up.
pub trait Describe {
    // Identity

    fn profile(&self) -> Profile {
        Profile::default()
    }

    /// Its state in a few words, for the picture. `None` if there is nothing to say.
    fn activity(&self, _time: Time) -> Option<Activity> {
        None
    }

    /// Its state in detail, for the inspector, in reading order.
    fn facts(&self, _time: Time) -> Vec<Fact> {
        Vec::new()
    }

    /// The other nodes of its part that it keeps out of service, if it is an autoscaler.
    fn stopped_nodes(&self, _now: SimTime) -> Vec<NodeId> {
        Vec::new()
    }

    // Waiting

    /// For each user's request that waits at this node, the node that it waits for. Workers keep no user waiting.
    fn awaited(&self, _own: NodeId) -> Vec<NodeId> {
        Vec::new()
    }

    /// Why it answers at once that it cannot serve a request.
    fn refusal(&self, _now: SimTime) -> Option<Obstacle> {
        None
    }

    /// Why requests queue inside it.
    fn bottleneck(&self) -> Option<Obstacle> {
        None
    }

    /// Whether it is up but does not answer yet, because it replays its commit log.
    fn is_replaying(&self) -> bool {
        false
    }

    /// Whether it has work that can still change a row in a source of truth.
    fn has_unfinished_work(&self) -> bool {
        false
    }

    // Load and cost

    fn gauges(&self) -> Gauges {
        Gauges::default()
    }

    fn pool(&self) -> Pool {
        Pool::Share(0.0)
    }

    fn work(&self) -> Work<'_> {
        Work::default()
    }

    fn usage(&self, _now: SimTime) -> Usage {
        Usage::Nothing
    }

    /// The bytes that it stores and that are billed by volume.
    fn billed_bytes(&self) -> u64 {
        0
    }

    fn storage(&self) -> Option<StorageStatus> {
        None
    }

    /// An estimate of the memory that a clone does not share with the original.
    fn unshared_bytes(&self) -> usize {
        0
    }

    // Clients

    fn client(&self) -> Option<ClientStatus<'_>> {
        None
    }

    /// The operations that it has invoked and that have not completed.
    fn open_operations(&self) -> Vec<Completed> {
        Vec::new()
    }

    fn awaits(&self, _operation: OperationId) -> bool {
        false
    }

    // Replication and membership

    fn server(&self) -> Option<ServerStatus<'_>> {
        None
    }

    /// Whether it acts as a leader now: it believes that it is one, and any lease that it needs is valid on its own clock.
    fn leads(&self, _clock: SimTime) -> bool {
        false
    }

    fn belief(&self, _time: Time) -> Option<Belief> {
        None
    }

    /// The peers in its gossip overlay. `None` until it has begun to gossip.
    fn overlay_peers(&self) -> Option<Vec<NodeId>> {
        None
    }

    /// Its index among the members of its ring, and the neighbours that watch it.
    fn watchers(&self) -> Option<(u16, Vec<NodeId>)> {
        None
    }

    /// How strongly it suspects the member with an index. It convicts at 1.
    fn suspicion(&self, _member: u16, _now: SimTime) -> Option<f64> {
        None
    }

    /// Its state in the Raft group that has a watched row. `disk` is the content of its disk.
    fn raft_server(&self, _is_up: bool, _disk: &dyn Any, _watch: Watch) -> Option<Server> {
        None
    }

    /// The servers of that group, and its own election state.
    fn voter(&self, _focus: &Focus) -> Option<(&[NodeId], &dyn Voter)> {
        None
    }

    // Transactions

    /// As a Paxos acceptor of this key: the highest ballot that it has promised, and the one that it has accepted (0 if none).
    fn ballots(&self, _key: KeyId) -> Option<(u64, u64)> {
        None
    }

    /// The locks on some rows, each followed by the statements that wait for it.
    fn locks(&self, _keys: &[KeyId]) -> Vec<Lock> {
        Vec::new()
    }

    /// Of the locks with a lease that its requests have taken, the one whose lease ends first.
    fn lease(&self, _now: SimTime) -> Option<Lease> {
        None
    }

    /// Its wait-for graph. A holder is idle if it has sent nothing since `idle_since`.
    fn lock_waits(&self, _idle_since: SimTime) -> Vec<LockWait> {
        Vec::new()
    }

    /// The statements that wait for a lock, each with an operation of the lock's holder.
    fn blocked_statements(&self) -> Vec<(OperationId, Option<OperationId>)> {
        Vec::new()
    }

    /// When its oldest undecided transaction was prepared.
    fn in_doubt_since(&self) -> Option<SimTime> {
        None
    }

    // Logs

    /// As a broker: its replica of a partition.
    fn partition(&self, _partition: u16) -> Option<PartitionStatus> {
        None
    }

    /// As a broker: the committed offset of the consumer group of `member` in a partition.
    fn group_offset(&self, _member: NodeId, _partition: u16) -> Option<u64> {
        None
    }

    /// As a worker: its partitions, each with the next offset that it will process.
    fn offsets(&self) -> Vec<(u16, u64)> {
        Vec::new()
    }

    /// As a worker: the share of the interval between checkpoints that has passed.
    fn checkpoint_share(&self, _now: SimTime) -> Option<f64> {
        None
    }

    fn archive(&self) -> Option<&dyn ViewArchive> {
        None
    }
}
