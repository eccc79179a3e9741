//! How an operation has ended, and why.

use serde::{Deserialize, Serialize};

/// Why an operation did not succeed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// Nobody answered in time.
    TimedOut,
    /// A queue or a pool was full.
    Overloaded,
    /// The client itself has too much under way.
    ClientBusy,
    /// A coordinator believed too few replicas alive.
    TooFewReplicas,
    /// The node is not the primary (any more).
    NotPrimary,
    /// The node is still restoring its data.
    Restoring,
    /// The shard map was old, and newer ones did not come in time.
    StaleMap,
    /// The shard has no primary at the moment.
    NoPrimary,
    /// The primary's lease has run out.
    LeaseLost,
    /// Another transaction held the row, or a schema change the table, for too long, or too many waited for it.
    RowLocked,
    /// The deadline had passed before anybody began with it.
    DeadlinePassed,
    /// Failed fast: the circuit breaker of the shard is open.
    CircuitOpen,
    /// No connection of the pool became free in time.
    PoolTimedOut,
    /// It waited for a failover for longer than the buffer allows, or the buffer was full.
    BufferGivenUp,
    /// The replica had not yet executed what the session wrote.
    ReplicaBehind,
    /// The run ended before the answer came.
    RunEnded,
    /// Compare-and-set: the row was not as expected.
    ConditionFailed,
    /// Compare-and-set: a later ballot won, and nobody knows whether this one had been accepted before.
    BallotLost,
    /// As many siblings as a row takes are there already.
    TooManySiblings,
    /// A row has a field that its table, or whoever reads it, does not know.
    UnknownField,
    /// A server has as many connections open as it takes.
    TooManyConnections,
    /// A machine answered that no process listens there.
    ConnectionRefused,
    /// The connection was lost before the answer came.
    ConnectionReset,
    /// A load balancer believes all of its backends dead.
    NoBackend,
    /// Fewer replicas of a partition of a log are in sync than a write needs.
    NotEnoughReplicas,
    /// An update or a delete matched no row.
    NoSuchRow,
    /// An insert found its row there already.
    DuplicateKey,
    /// A sum does not fit into a row.
    OutOfRange,
    /// Transactions waited for each other, and this one was rolled back.
    Deadlock,
    /// A concurrent transaction made it impossible to go on at this isolation level.
    SerializationFailure,
    /// The server no longer has the transaction: it has restarted, another one took over, or the transaction was idle for too long.
    TransactionLost,
    /// A transaction needs a second shard, and the database does not allow that.
    CrossShard,
    /// Some shards have committed their part, and another has not.
    PartialCommit,
    /// A saga could not take back a step that it had done.
    CompensationFailed,
    /// Its caller has rolled it back.
    Aborted,
    /// A step `require` of its request did not hold.
    RequirementFailed,
    /// The client has sent more than its stated rate.
    RateLimited,
    /// A provider takes no more calls for now.
    Throttled,
    /// A service or a provider answered with an error.
    ServerError,
    /// The row has seen a later fencing token: the lock of this write has passed to another request.
    StaleToken,
}

impl Cause {
    pub const ALL: [Cause; 40] = [
        Cause::TimedOut,
        Cause::Overloaded,
        Cause::ClientBusy,
        Cause::TooFewReplicas,
        Cause::NotPrimary,
        Cause::Restoring,
        Cause::StaleMap,
        Cause::NoPrimary,
        Cause::LeaseLost,
        Cause::RowLocked,
        Cause::DeadlinePassed,
        Cause::CircuitOpen,
        Cause::PoolTimedOut,
        Cause::BufferGivenUp,
        Cause::ReplicaBehind,
        Cause::RunEnded,
        Cause::ConditionFailed,
        Cause::BallotLost,
        Cause::TooManySiblings,
        Cause::UnknownField,
        Cause::TooManyConnections,
        Cause::ConnectionRefused,
        Cause::ConnectionReset,
        Cause::NoBackend,
        Cause::NotEnoughReplicas,
        Cause::NoSuchRow,
        Cause::DuplicateKey,
        Cause::OutOfRange,
        Cause::Deadlock,
        Cause::SerializationFailure,
        Cause::TransactionLost,
        Cause::CrossShard,
        Cause::PartialCommit,
        Cause::CompensationFailed,
        Cause::Aborted,
        Cause::RequirementFailed,
        Cause::RateLimited,
        Cause::Throttled,
        Cause::ServerError,
        Cause::StaleToken,
    ];

    /// Whether the system says no on purpose. That is an answer; shedding load is a failure.
    pub fn is_rejection(self) -> bool {
        matches!(
            self,
            Cause::ConditionFailed
                | Cause::NoSuchRow
                | Cause::DuplicateKey
                | Cause::OutOfRange
                | Cause::Aborted
                | Cause::RequirementFailed
                | Cause::RateLimited
                | Cause::StaleToken
        )
    }

    /// Whether a database has surely rolled the transaction back. After any other error, its caller has to.
    pub fn rolls_back(self) -> bool {
        use Cause::{CrossShard, Deadlock, DuplicateKey, OutOfRange, SerializationFailure};
        matches!(self, Deadlock | SerializationFailure | DuplicateKey | OutOfRange | CrossShard)
    }

    /// Whether a transaction failed only because another one ran at the same time, so that another attempt may succeed.
    pub fn is_conflict(self) -> bool {
        matches!(self, Cause::Deadlock | Cause::SerializationFailure | Cause::RowLocked)
    }
}

/// How an operation ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    Ok,
    /// Surely not done.
    Failed(Cause),
    /// It may have happened.
    Unknown(Cause),
}

impl Outcome {
    /// Whether the request failed or got no answer. A rejection is an answer.
    pub fn is_failure(self) -> bool {
        matches!(self, Outcome::Failed(cause) | Outcome::Unknown(cause) if !cause.is_rejection())
    }

    /// What giving up on an answer means.
    pub const TIMED_OUT: Outcome = Outcome::Unknown(Cause::TimedOut);

    /// The request reached no process.
    pub const REFUSED: Outcome = Outcome::Failed(Cause::ConnectionRefused);
    /// The process that had the request is gone.
    pub const RESET: Outcome = Outcome::Unknown(Cause::ConnectionReset);

    pub fn is_ok(self) -> bool {
        self == Outcome::Ok
    }

    pub fn cause(self) -> Option<Cause> {
        match self {
            Outcome::Ok => None,
            Outcome::Failed(cause) | Outcome::Unknown(cause) => Some(cause),
        }
    }

    /// A small number for the trace hash.
    pub fn word(self) -> u64 {
        match self {
            Outcome::Ok => 0,
            Outcome::Failed(cause) => 1 + 2 * cause as u64,
            Outcome::Unknown(cause) => 2 + 2 * cause as u64,
        }
    }
}
