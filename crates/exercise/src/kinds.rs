//! The list of all exercise kinds.

use crate::{
    Kind, clocks, consensus, consistency, elections, estimates, messaging, replication, transactions,
};

/// The ending of a successor's name. Most successors differ only in giving part marks.
pub(crate) const SUCCESSOR: &str = "-v2";

/// The kinds that got a successor when part marks were introduced. Stored homework depends on this list, so it
/// never changes.
pub(crate) const ALL_OR_NOTHING: [&str; 17] = [
    "availability",
    "deadlock",
    "isolation-read",
    "lamport-timestamps",
    "linearizability",
    "littles-law",
    "merge-counters",
    "merge-siblings",
    "paxos-value",
    "precedence-graph",
    "quorum-sizes",
    "raft-commit",
    "raft-election",
    "sequential-consistency",
    "storage-bandwidth",
    "two-phase-commit",
    "vector-timestamps",
];

/// All exercise kinds, in course order, each followed by its successor.
pub const KINDS: &[Kind] = &[
    estimates::littles_law::KIND,
    Kind { name: "littles-law-v2", ..estimates::littles_law::KIND },
    estimates::storage_bandwidth::KIND,
    Kind { name: "storage-bandwidth-v2", ..estimates::storage_bandwidth::KIND },
    estimates::availability::KIND,
    Kind { name: "availability-v2", ..estimates::availability::KIND },
    replication::ring_owners::KIND,
    replication::ring_moves::KIND,
    replication::quorum_sizes::KIND,
    replication::quorum_sizes::SUCCESSOR,
    clocks::clock_offset::KIND,
    clocks::commit_wait::KIND,
    clocks::lamport_timestamps::KIND,
    Kind { name: "lamport-timestamps-v2", ..clocks::lamport_timestamps::KIND },
    clocks::concurrent_events::KIND,
    clocks::vector_timestamps::KIND,
    Kind { name: "vector-timestamps-v2", ..clocks::vector_timestamps::KIND },
    clocks::merge_counters::KIND,
    Kind { name: "merge-counters-v2", ..clocks::merge_counters::KIND },
    clocks::merge_siblings::KIND,
    Kind { name: "merge-siblings-v2", ..clocks::merge_siblings::KIND },
    messaging::broadcast_order::KIND,
    messaging::causal_delivery::KIND,
    clocks::consistent_cut::KIND,
    messaging::snapshot_recording::KIND,
    consistency::linearizability::KIND,
    consistency::linearizability::SUCCESSOR,
    consistency::session_guarantees::KIND,
    consistency::causal_reads::KIND,
    consistency::sequential_consistency::KIND,
    consistency::sequential_consistency::SUCCESSOR,
    transactions::anomaly::KIND,
    transactions::isolation_read::KIND,
    Kind { name: "isolation-read-v2", ..transactions::isolation_read::KIND },
    transactions::precedence_graph::KIND,
    transactions::precedence_graph::SUCCESSOR,
    transactions::deadlock::KIND,
    transactions::deadlock::SUCCESSOR,
    transactions::two_phase_commit::KIND,
    Kind { name: "two-phase-commit-v2", ..transactions::two_phase_commit::KIND },
    elections::bully::KIND,
    elections::ring::KIND,
    consensus::raft_election::KIND,
    Kind { name: "raft-election-v2", ..consensus::raft_election::KIND },
    consensus::raft_commit::KIND,
    Kind { name: "raft-commit-v2", ..consensus::raft_commit::KIND },
    consensus::paxos_value::KIND,
    Kind { name: "paxos-value-v2", ..consensus::paxos_value::KIND },
    consensus::byzantine_generals::KIND,
    messaging::remote_calls::KIND,
];
