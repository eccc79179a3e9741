//! Operations: what a client asks for and what it is told.

use super::version_vector::VersionVector;
use faultline_engine::random::mix;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// Names an operation in every cluster of a run: the client's number in the
/// upper 24 bits, the operation's number at that client below, from 1. Also the
/// value that the operation writes, so that a read says whose write it saw.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash, Serialize, Deserialize)]
pub struct OperationId(pub u64);

const CLIENT_SHIFT: u32 = 40;

impl OperationId {
    pub fn new(client: u32, number: u64) -> OperationId {
        OperationId(u64::from(client) << CLIENT_SHIFT | number)
    }

    pub fn client(self) -> u32 {
        (self.0 >> CLIENT_SHIFT) as u32
    }

    pub fn number(self) -> u64 {
        self.0 & ((1 << CLIENT_SHIFT) - 1)
    }
}

/// What an operation does.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OperationKind {
    /// One row.
    Read,
    /// One row.
    Write,
    /// The rows of a range of keys, in their order.
    Scan,
    /// The rows that were written most often.
    Top,
    /// A row, and the row that it refers to.
    Join,
    /// One row, which is gone then.
    Delete,
    /// One is added to a row.
    Increment,
    /// One is taken away from a row.
    Decrement,
    /// A number is added to a row; asked by services.
    Add,
    /// A row becomes what is written, unless it is more already; asked by services.
    Raise,
    /// A row becomes what is written, if it is still what was read before; asked by services.
    Replace,
    /// The rows of a range of keys that stand together, with what is in them; asked by services.
    Select,
    /// The groups of rows with the highest counts; asked by services of a SQL cluster.
    SelectTop,
    /// The rows of a range of keys with their values, from all shards; asked by scripts.
    Range,
}

impl OperationKind {
    pub const ALL: [OperationKind; 14] = [
        OperationKind::Read,
        OperationKind::Write,
        OperationKind::Scan,
        OperationKind::Top,
        OperationKind::Join,
        OperationKind::Delete,
        OperationKind::Increment,
        OperationKind::Decrement,
        OperationKind::Add,
        OperationKind::Raise,
        OperationKind::Replace,
        OperationKind::Select,
        OperationKind::SelectTop,
        OperationKind::Range,
    ];

    /// Whether it changes a row.
    pub fn is_write(self) -> bool {
        use OperationKind::{Add, Decrement, Delete, Increment, Raise, Replace, Write};
        matches!(self, Write | Delete | Increment | Decrement | Add | Raise | Replace)
    }

    /// Whether it is answered by rows, and in a SQL cluster by several shards.
    pub fn has_rows(self) -> bool {
        use OperationKind::{Range, Scan, Select, SelectTop, Top};
        matches!(self, Scan | Top | Select | SelectTop | Range)
    }

    /// Whether whoever asks wants the rows themselves.
    pub fn is_select(self) -> bool {
        matches!(self, OperationKind::Select | OperationKind::SelectTop | OperationKind::Range)
    }

    /// Whether what it makes of a row depends on what is there.
    pub fn counts(self) -> bool {
        matches!(self, OperationKind::Increment | OperationKind::Decrement)
    }

    /// Its name in reports and histories.
    pub fn name(self) -> &'static str {
        match self {
            OperationKind::Read => "read",
            OperationKind::Write => "write",
            OperationKind::Scan => "scan",
            OperationKind::Top => "top",
            OperationKind::Join => "join",
            OperationKind::Delete => "delete",
            OperationKind::Increment => "increment",
            OperationKind::Decrement => "decrement",
            OperationKind::Add => "add",
            OperationKind::Raise => "raise",
            OperationKind::Replace => "replace",
            OperationKind::Select => "select",
            OperationKind::SelectTop => "select top",
            OperationKind::Range => "range",
        }
    }
}

/// A key, by its place in the [`KeySpace`](super::keys::KeySpace).
pub type KeyId = u32;

/// The value of a row: a whole number, as SQL's `INT`.
pub type Number = i32;

/// What a write does with the value of its row.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Operand {
    Set(Number),
    Add(Number),
    /// The row has no value afterwards. Reads have this too.
    None,
}

impl Operand {
    /// That of generated traffic: a write sets three digits that follow from its identity, and a count goes by one.
    #[inline]
    pub fn generated(id: OperationId, kind: OperationKind) -> Operand {
        match kind {
            OperationKind::Write | OperationKind::Replace => Operand::Set(100 + (mix(id.0) % 900) as Number),
            OperationKind::Increment => Operand::Add(1),
            OperationKind::Decrement => Operand::Add(-1),
            _ => Operand::None,
        }
    }

    /// The value that it makes of a row. A sum stops at the ends of the range.
    #[inline]
    pub fn applied_to(self, before: Option<Number>) -> Option<Number> {
        match self {
            Operand::Set(number) => Some(number),
            Operand::Add(amount) => Some(before.unwrap_or(0).saturating_add(amount)),
            Operand::None => None,
        }
    }
}

/// What a write requires of its row.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Precondition {
    /// Nothing: it creates the row if there is none (an upsert).
    None,
    /// `UPDATE` and `DELETE`.
    RowExists,
    /// `INSERT`.
    RowIsAbsent,
}

/// What a client sends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Request {
    pub id: OperationId,
    pub kind: OperationKind,
    /// The row; the first one of a scan; the referring one of a join. Not used by a top.
    pub key: KeyId,
    /// The last row of a scan, the row that a join refers to; otherwise the key again.
    pub end: KeyId,
    /// Rows that a top asks for, or that a scan spans.
    pub rows: u16,
    /// Payload of a write, in bytes.
    pub bytes: u32,
    /// Of a read: the version that the session last wrote to the key; zero if it never did, or does not care.
    /// Of a write to a ring with compare-and-set, or of a replacement: the value that it replaces; zero if nothing was there.
    /// Of a write to a ring whose callers stamp writes: the time stamp, in microseconds.
    /// Of a select of the highest counts: rows of a group, and how many of them are added up ([`Request::top`]).
    pub after: u64,
    /// The identity of a write, which is a client's own number; or the tally that a counting service writes or adds.
    pub value: u64,
    pub operand: Operand,
    pub precondition: Precondition,
}

impl Request {
    /// Of one row.
    pub fn point(id: OperationId, kind: OperationKind, key: KeyId, bytes: u32) -> Request {
        let (operand, precondition) = (Operand::generated(id, kind), Precondition::None);
        Request { id, kind, key, end: key, rows: 1, bytes, after: 0, value: id.0, operand, precondition }
    }

    /// All rows of a range, which are one group's.
    pub fn select(id: OperationId, first: KeyId, rows: u16) -> Request {
        let end = first + u32::from(rows.max(1)) - 1;
        Request { end, rows, ..Request::point(id, OperationKind::Select, first, 0) }
    }

    /// The `wanted` groups with the highest counts: of each group of `stride` rows, from `first` to `end`, the
    /// `summed` rows from the place of `first` on are added up.
    pub fn top(
        id: OperationId,
        (first, end): (KeyId, KeyId),
        wanted: u16,
        stride: u32,
        summed: u32,
    ) -> Request {
        let after = u64::from(stride) << 32 | u64::from(summed);
        Request { end, rows: wanted, after, ..Request::point(id, OperationKind::SelectTop, first, 0) }
    }

    /// Rows of a group, and how many of them a select of the highest counts adds up.
    pub fn stride_and_summed(&self) -> (u32, u32) {
        ((self.after >> 32) as u32, self.after as u32)
    }

    /// Whether it changes a row.
    pub fn is_write(&self) -> bool {
        self.kind.is_write()
    }

    pub fn is_delete(&self) -> bool {
        self.kind == OperationKind::Delete
    }

    /// Why it cannot be done to a row with this value, or to none.
    #[inline]
    pub fn rejection(&self, before: Option<Number>) -> Option<Cause> {
        match (self.precondition, before, self.operand) {
            (Precondition::RowExists, None, _) => Some(Cause::NoSuchRow),
            (Precondition::RowIsAbsent, Some(_), _) => Some(Cause::DuplicateKey),
            (_, Some(number), Operand::Add(amount)) => {
                number.checked_add(amount).is_none().then_some(Cause::OutOfRange)
            }
            _ => None,
        }
    }

    /// What it makes of a row with this value, as a version.
    #[inline]
    pub fn written(&self, before: Option<Number>, version: u64) -> Versioned {
        Versioned { value: self.value, version, number: self.operand.applied_to(before) }
    }

    /// The same where the row is not looked at: what an addition comes to is not known.
    pub fn written_blindly(&self, version: u64) -> Versioned {
        let number = if let Operand::Set(number) = self.operand { Some(number) } else { None };
        Versioned { value: self.value, version, number }
    }
}

/// A write to a ring that keeps siblings, with the context of what its client had read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Put {
    pub request: Request,
    pub context: Rc<VersionVector>,
}

/// What a ring that keeps siblings answers a read: all of them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Got {
    /// As any answer, with the sibling that was written last.
    pub response: Response,
    pub siblings: Rc<Vec<Versioned>>,
    /// For the write that replaces them.
    pub context: Rc<VersionVector>,
}

/// The answer to a select or a range.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Selected {
    pub response: Response,
    /// The rows that were ever written, in order.
    pub rows: Rc<[SelectedRow]>,
}

/// A row with what is in it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SelectedRow {
    pub key: KeyId,
    pub value: u64,
    pub number: Option<Number>,
    pub bytes: u32,
}

/// What a read returns or a write has become.
///
/// `version` orders the writes of one key as the cluster itself orders them:
/// by epoch and position in a SQL cluster, by timestamp in a ring, by the number of changes in a ring of
/// counters. Zero: never written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Versioned {
    /// The [`OperationId`] of the write, as a number; zero if there was none. In a ring of counters the count.
    pub value: u64,
    pub version: u64,
    /// The value that people see; none without a row. Checkers go by the two above.
    #[serde(skip)]
    pub number: Option<Number>,
}

impl Versioned {
    /// Without a value that people see.
    pub fn of(value: u64, version: u64) -> Versioned {
        Versioned { value, version, number: None }
    }

    /// A row that is there when a run begins. No operation wrote it, and every write is newer.
    pub fn initial(number: Number) -> Versioned {
        Versioned { value: 0, version: 1, number: Some(number) }
    }

    /// Later in the cluster's order; equal versions are ordered by value.
    pub fn is_newer_than(&self, other: &Versioned) -> bool {
        (self.version, self.value) > (other.version, other.value)
    }
}

/// One key's content at a replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Cell {
    pub content: Versioned,
    /// Payload in bytes.
    pub bytes: u32,
    /// How often it was written, where the cluster counts that. In a ring, whether it is a tombstone.
    pub count: u32,
}

/// The count of a tombstone.
const TOMBSTONE: u32 = u32::MAX;

impl Cell {
    /// What a delete leaves behind in a ring.
    pub fn tombstone(content: Versioned) -> Cell {
        Cell { content, bytes: 0, count: TOMBSTONE }
    }

    pub fn is_tombstone(&self) -> bool {
        self.count == TOMBSTONE
    }
}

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
}

impl Cause {
    pub const ALL: [Cause; 28] = [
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
    ];

    /// Whether the system says no on purpose. That is an answer; shedding load is a failure.
    pub fn is_rejection(self) -> bool {
        matches!(self, Cause::ConditionFailed | Cause::NoSuchRow | Cause::DuplicateKey | Cause::OutOfRange)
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

/// Who answered, as far as the answer says.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServedBy {
    /// A ring node, or several at once.
    #[default]
    Nodes,
    Primary,
    Replica,
    Cache,
}

/// What comes back to a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Response {
    pub id: OperationId,
    pub outcome: Outcome,
    /// What was read, or the version that the write got.
    pub result: Versioned,
    /// Payload of what was read, in bytes.
    pub bytes: u32,
    pub served_by: ServedBy,
    /// The shard that executed it; zero in a cluster without shards.
    pub shard: u16,
}

impl Response {
    pub fn failed(id: OperationId, cause: Cause) -> Response {
        Response::ended(id, Outcome::Failed(cause))
    }

    pub fn unknown(id: OperationId, cause: Cause) -> Response {
        Response::ended(id, Outcome::Unknown(cause))
    }

    pub fn ok(id: OperationId, result: Versioned, bytes: u32) -> Response {
        Response { result, bytes, ..Response::ended(id, Outcome::Ok) }
    }

    pub fn ended(id: OperationId, outcome: Outcome) -> Response {
        Response {
            id,
            outcome,
            result: Versioned::default(),
            bytes: 0,
            served_by: ServedBy::default(),
            shard: 0,
        }
    }
}

/// Bytes of headers around every message, on top of its payload.
pub const HEADER_BYTES: u32 = 60;
