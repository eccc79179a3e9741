//! What a client can be told from outside, and what it reports.

use super::operation::{KeyId, Number, OperationId, OperationKind, Outcome, ServedBy, Versioned};
use super::probe::Probe;
use super::transaction::TransactionEvent;
use faultline_engine::{NodeId, SimDuration, SimTime};

/// What a client can be told from outside.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ClientControl {
    LoadFactorBegins(f64),
    LoadFactorEnds(f64),
    HotShareBegins(f64),
    HotShareEnds(f64),
    /// This share of what it reports to a service makes no sense.
    PoisonBegins(f64),
    PoisonEnds(f64),
}

/// What a client reports; the history is made of these.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ClientEvent {
    Invoked {
        id: OperationId,
        kind: OperationKind,
        key: KeyId,
    },
    /// An operation is about to write, having read this value (zero: nothing), the first or a further one.
    Basis {
        id: OperationId,
        key: KeyId,
        value: u64,
        is_first: bool,
    },
    /// A read is about to complete, and saw this value as well.
    Saw {
        id: OperationId,
        value: u64,
    },
    /// An operation of a script is about to complete with several values: this is one of its rows, or of its siblings.
    Returned {
        id: OperationId,
        key: KeyId,
        number: Option<Number>,
    },
    Completed(Completed),
    /// A step of a request is over, and is not all of it.
    Step(Completed),
    /// A program or a transaction is over. Its rows were reported as steps, and it is about no row itself.
    Concluded {
        done: Completed,
        has_writes: bool,
    },
    /// A statement of a script's transaction is over. Checkers and counts hear of it when the transaction ends.
    Statement(Completed),
    Transaction(TransactionEvent),
    /// A write that is about to begin is an event, which workers are to add up.
    Offered {
        id: OperationId,
        key: KeyId,
    },
    /// What was written can be read, so long after it was asked for.
    Shown {
        after: SimDuration,
    },
}

/// A finished operation.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Completed {
    pub id: OperationId,
    pub kind: OperationKind,
    pub key: KeyId,
    pub invoked: SimTime,
    pub outcome: Outcome,
    pub result: Versioned,
    /// Who was asked.
    pub endpoint: NodeId,
    /// Who answered.
    pub served_by: ServedBy,
    /// The shard that executed it; zero in a cluster without shards.
    pub shard: u16,
    /// The write that it followed, if it is a read that follows one.
    pub probe: Option<Probe>,
    /// Whether it makes sense to whoever is to count it.
    pub is_malformed: bool,
}

impl Completed {
    fn word(&self) -> u64 {
        let result = self.result.value ^ self.result.version.rotate_left(17);
        self.id.0 ^ result.rotate_left(7) ^ self.outcome.word() << 56
    }
}

impl ClientEvent {
    /// A word for the trace hash.
    pub fn word(&self) -> u64 {
        match self {
            ClientEvent::Invoked { id, kind, key } => id.0 ^ u64::from(*key) << 32 ^ *kind as u64,
            ClientEvent::Basis { id, value, is_first, .. } => {
                id.0 ^ value.rotate_left(23) ^ u64::from(*is_first) << 60 ^ 1 << 59
            }
            ClientEvent::Saw { id, value } => id.0 ^ value.rotate_left(23) ^ 1 << 58,
            ClientEvent::Returned { id, key, number } => {
                id.0 ^ u64::from(*key) << 32 ^ number.unwrap_or(0) as u64 ^ 1 << 54
            }
            ClientEvent::Offered { id, .. } => id.0 ^ 1 << 50,
            ClientEvent::Shown { after } => after.0 ^ 1 << 57,
            ClientEvent::Completed(done) => done.word(),
            ClientEvent::Step(done) => done.word() ^ 1 << 55,
            ClientEvent::Concluded { done, .. } => done.word() ^ 1 << 53,
            ClientEvent::Statement(done) => done.word() ^ 1 << 52,
            ClientEvent::Transaction(event) => event.word() ^ 1 << 51,
        }
    }
}
