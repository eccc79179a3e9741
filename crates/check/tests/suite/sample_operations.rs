//! Builders for completed operations, as input for the checkers.

use faultline_check::staleness::AcknowledgedWrites;
use faultline_engine::{NodeId, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, ServedBy, Versioned};

/// Builds a successful operation that was invoked at time `at`.
pub fn done(client: u32, at: u64, kind: OperationKind, key: KeyId, value: u64, version: u64) -> Completed {
    Completed {
        id: OperationId::new(client, at),
        kind,
        key,
        invoked: SimTime(at),
        outcome: Outcome::Ok,
        result: Versioned::of(value, version),
        endpoint: NodeId(0),
        served_by: ServedBy::Nodes,
        shard: 0,
        probe: None,
        is_malformed: false,
    }
}

/// Builds acknowledged writes to key 7 by client 1 from (invocation time, version) pairs. Each lasts 5 ns,
/// and its value is its operation id.
pub fn acknowledged(writes: &[(u64, u64)]) -> AcknowledgedWrites {
    let mut all = AcknowledgedWrites::new(8, false);
    for (at, version) in writes {
        let name = OperationId::new(1, *at).0;
        all.write(&done(1, *at, OperationKind::Write, 7, name, *version), SimTime(at + 5));
    }
    all
}
