//! The mistakes of architecture that the books have names for.

use faultline_fixes::{Change, Fix};
use faultline_scenario::design::{Content, Design};
use faultline_texts::text;
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Pattern {
    DualWrite,
    SinglePointOfFailure,
    NoFailover,
    AsynchronousReplication,
    NotDurable,
    NoIdempotencyKey,
    AtMostOnce,
    NotIdempotent,
    NoInvalidation,
    ReplicationLag,
    WeakQuorum,
    SplitBrain,
    LostUpdate,
    NoAtomicCommit,
    SynchronousCall,
    Bottleneck,
}

impl Pattern {
    /// Returns the mistake of a design that needs a change. `is_loss` says whether it is needed against lost data.
    pub(crate) fn cured_by(change: &Change, design: &Design, is_loss: bool) -> Option<Pattern> {
        use Fix::*;
        let has_one_copy = match &design.parts.iter().find(|part| part.key == change.part)?.content {
            Content::Database(sql) => sql.replicas == 0,
            Content::Ring(ring) => ring.n == 1,
            Content::EventLog(log) => log.replication == 1,
            _ => false,
        };
        Some(match change.fix {
            Outbox | CaptureChanges => Pattern::DualWrite,
            Balance | SecondNode | Standby | SecondAddress | SecondProxy | SecondIndex | Failover
            | ThreeCopies | ReplicatedLog => Pattern::SinglePointOfFailure,
            SyncReplica | MajorityLog | Raft if has_one_copy => Pattern::SinglePointOfFailure,
            SyncReplica | MajorityLog | Majority | AcksAll | CleanElections | Raft if is_loss => {
                Pattern::AsynchronousReplication
            }
            Watcher => Pattern::NoFailover,
            SyncDisk | Persistence | DatabaseInstead if is_loss => Pattern::NotDurable,
            IdempotencyKeys => Pattern::NoIdempotencyKey,
            AtLeastOnce => Pattern::AtMostOnce,
            EffectivelyOnce | Deduplicate => Pattern::NotIdempotent,
            Invalidate => Pattern::NoInvalidation,
            PrimaryReads => Pattern::ReplicationLag,
            Majority => Pattern::WeakQuorum,
            Fencing | ConfirmReads => Pattern::SplitBrain,
            CompareAndSet | Siblings | Serializable => Pattern::LostUpdate,
            TwoPhase => Pattern::NoAtomicCommit,
            CallLater => Pattern::SynchronousCall,
            MoreNodes | LargerMachine | LargerPools | ReadReplicas | Aggregate if !is_loss => {
                Pattern::Bottleneck
            }
            _ => return None,
        })
    }

    /// Names the mistake at a part, in one sentence.
    pub(crate) fn sentence(self, part: &str) -> String {
        match self {
            Pattern::DualWrite => text!("pattern.dual-write", part),
            Pattern::SinglePointOfFailure => text!("pattern.single-point", part),
            Pattern::NoFailover => text!("pattern.no-failover", part),
            Pattern::AsynchronousReplication => text!("pattern.asynchronous", part),
            Pattern::NotDurable => text!("pattern.not-durable", part),
            Pattern::NoIdempotencyKey => text!("pattern.no-key", part),
            Pattern::AtMostOnce => text!("pattern.at-most-once", part),
            Pattern::NotIdempotent => text!("pattern.not-idempotent", part),
            Pattern::NoInvalidation => text!("pattern.no-invalidation", part),
            Pattern::ReplicationLag => text!("pattern.lag", part),
            Pattern::WeakQuorum => text!("pattern.weak-quorum", part),
            Pattern::SplitBrain => text!("pattern.split-brain", part),
            Pattern::LostUpdate => text!("pattern.lost-update", part),
            Pattern::NoAtomicCommit => text!("pattern.no-atomic-commit", part),
            Pattern::SynchronousCall => text!("pattern.synchronous-call", part),
            Pattern::Bottleneck => text!("pattern.bottleneck", part),
        }
    }
}
