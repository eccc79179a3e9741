//! Detects cross-shard deadlocks and abandoned lock holders in the global wait-for graph.

use crate::building::view::ClusterView;
use faultline_describe::status::LockWait;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_workload::transaction::TransactionId;
use std::collections::{BTreeMap, BTreeSet};

/// A transaction that has sent nothing for this long counts as abandoned.
const IDLE_MIN: SimDuration = SimDuration::from_ms(200);

/// The reason why transactions wait for locks that will not be released soon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StuckLocks {
    /// Transactions wait for each other across shards, so no single server can detect the deadlock.
    DeadlockAcrossShards,
    /// Transactions at this server wait for a lock holder whose client has gone silent.
    Idle(NodeId),
}

/// Returns why transactions at `server` are stuck waiting for locks: a cross-shard deadlock, or an idle lock holder.
/// Returns `None` if neither applies.
pub(super) fn stuck_locks_at(view: ClusterView<'_>, server: NodeId) -> Option<StuckLocks> {
    let idle_since = SimTime(view.world.now().0.saturating_sub(IDLE_MIN.0));
    let mut waits: BTreeMap<TransactionId, (TransactionId, NodeId)> = BTreeMap::new();
    let mut idle = Vec::new();
    for (node, server) in view.running_nodes() {
        for LockWait { waiter, holder, is_holder_idle } in server.lock_waits(idle_since) {
            waits.insert(waiter, (holder, node));
            idle.extend(is_holder_idle.then_some((holder, node)));
        }
    }
    // Follows the wait-for graph from one edge. Each edge is a lock holder and the server of the lock.
    let chain = |first: &(TransactionId, NodeId)| {
        std::iter::successors(Some(*first), |(holder, _)| waits.get(holder).copied()).take(waits.len())
    };
    let reached = BTreeSet::from_iter(waits.values().filter(|(_, node)| *node == server).flat_map(chain));
    let closes_cycle = |(first, edge): (&TransactionId, &(TransactionId, NodeId))| {
        reached.contains(edge)
            && chain(edge).skip_while(|(_, node)| *node == edge.1).any(|(holder, _)| holder == *first)
    };
    if waits.iter().any(closes_cycle) {
        return Some(StuckLocks::DeadlockAcrossShards);
    }
    // A holder that waits on another shard is not idle.
    let is_idle = |edge: &&(TransactionId, NodeId)| reached.contains(*edge) && !waits.contains_key(&edge.0);
    idle.iter().find(is_idle).map(|(_, node)| StuckLocks::Idle(*node))
}
