//! Finished operations, as checkers are given them.

use faultline_check::staleness::AcknowledgedWrites;
use faultline_engine::{NodeId, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, ServedBy, Versioned};

/// An operation from one moment to the next.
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

/// Writes of row 7, each by client 1 and as long as 5: when it was asked for, and its version. Values are names.
pub fn acknowledged(writes: &[(u64, u64)]) -> AcknowledgedWrites {
    let mut all = AcknowledgedWrites::new(8, false);
    for (at, version) in writes {
        let name = OperationId::new(1, *at).0;
        all.write(&done(1, *at, OperationKind::Write, 7, name, *version), SimTime(at + 5));
    }
    all
}
