//! The list of all exercise kinds.

use crate::{Kind, clocks, consensus, consistency, estimates, replication, transactions};

/// All exercise kinds, in course order.
pub const KINDS: &[Kind] = &[
    estimates::littles_law::KIND,
    estimates::storage_bandwidth::KIND,
    estimates::availability::KIND,
    replication::ring_owners::KIND,
    replication::ring_moves::KIND,
    replication::quorum_sizes::KIND,
    clocks::lamport_timestamps::KIND,
    clocks::concurrent_events::KIND,
    clocks::vector_timestamps::KIND,
    clocks::merge_counters::KIND,
    clocks::merge_siblings::KIND,
    consistency::linearizability::KIND,
    consistency::session_guarantees::KIND,
    consistency::sequential_consistency::KIND,
    transactions::anomaly::KIND,
    transactions::isolation_read::KIND,
    transactions::precedence_graph::KIND,
    transactions::deadlock::KIND,
    transactions::two_phase_commit::KIND,
    consensus::raft_election::KIND,
    consensus::raft_commit::KIND,
    consensus::paxos_value::KIND,
];
