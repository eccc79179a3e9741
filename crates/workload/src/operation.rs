//! Operations: the requests that clients send and the responses that they receive.

pub use super::outcome::{Cause, Outcome};
use super::tally::Tally;
use super::transaction::Enlistment;
use super::version_vector::VersionVector;
use faultline_engine::random::mix;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// Identifies an operation across all clusters of a run: the client's index in the upper 24 bits, and a
/// per-client sequence number from 1 below. The id is also the value that the operation writes, so a read
/// shows whose write it saw.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash, Serialize, Deserialize)]
pub struct OperationId(pub u64);

const CLIENT_SHIFT: u32 = 40;
/// Bit offset, within an operation id's sequence number, of the counter for a service's attempts at a
/// transaction step.
const ATTEMPT_SHIFT: u32 = 34;
const ATTEMPT_MASK: u64 = (1 << CLIENT_SHIFT) - (1 << ATTEMPT_SHIFT);
/// Bit offset, within an operation id, of the bits that distinguish sub-calls of one operation. The top bit,
/// `IS_BRANCH`, marks a sub-call.
const BRANCH_SHIFT: u32 = 52;
const IS_BRANCH: u64 = 1 << 63;
/// Flag bit in the id of a write derived from another write, such as a thumbnail or a row sent by a second
/// primary.
pub const DERIVED: u64 = 1 << 63;

impl OperationId {
    /// Derives the id of a sub-call made for this operation. `salt` distinguishes one node's sub-calls from
    /// each other.
    pub fn branch(self, salt: u64) -> OperationId {
        OperationId(self.trunk().0 | mix(self.0 ^ mix(salt)) >> BRANCH_SHIFT << BRANCH_SHIFT | IS_BRANCH)
    }

    /// Returns the id of the original operation that this sub-call belongs to, or the id itself if it is no
    /// sub-call.
    pub fn trunk(self) -> OperationId {
        if self.0 & IS_BRANCH == 0 { self } else { OperationId(self.0 & ((1 << BRANCH_SHIFT) - 1)) }
    }

    pub fn new(client: u32, number: u64) -> OperationId {
        OperationId(u64::from(client) << CLIENT_SHIFT | number)
    }

    pub fn client(self) -> u32 {
        (self.0 >> CLIENT_SHIFT) as u32
    }

    pub fn number(self) -> u64 {
        self.0 & ((1 << CLIENT_SHIFT) - 1)
    }

    /// Returns this operation's id for the given retry attempt. Attempts count from zero and wrap at 64.
    pub fn in_attempt(self, attempt: u8) -> OperationId {
        OperationId(self.0 & !ATTEMPT_MASK | u64::from(attempt) << ATTEMPT_SHIFT & ATTEMPT_MASK)
    }
}

/// The type of an operation: a read, a write, a query or a transaction command.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, strum_macros::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum OperationKind {
    /// Reads one row.
    Read,
    /// Overwrites one row.
    Write,
    /// Reads the rows of a key range, in key order.
    Scan,
    /// A top-N query for the most frequently written rows.
    Top,
    /// Reads a row and the row that it refers to.
    Join,
    /// Deletes one row.
    Delete,
    /// Adds one to a row's value.
    Increment,
    /// Subtracts one from a row's value.
    Decrement,
    /// Adds a number to a row; issued by counting workers.
    Add,
    /// Sets a row to the maximum of its current and the written value; issued by counting workers.
    Raise,
    /// A compare-and-set: overwrites a row only if it is unchanged since it was read; issued by services.
    Replace,
    /// Reads a range of co-located rows with their contents; issued by services.
    Select,
    /// Returns the row groups with the highest counts; issued by services to a SQL cluster.
    #[strum(serialize = "select top")]
    SelectTop,
    /// Reads the rows of a key range with their values, across all shards; issued by scripts.
    Range,
    /// Reads one row and locks it until the transaction ends.
    #[strum(serialize = "read for update")]
    ReadForUpdate,
    Begin,
    Commit,
    /// Rolls back a transaction, unless it is already prepared.
    Abort,
    /// The first phase of two-phase commit: a shard makes its writes durable and promises to commit on
    /// request.
    Prepare,
    /// A commit that the shard records as the two-phase commit decision, so that others can query its
    /// [`Status`](OperationKind::Status).
    Decide,
    #[strum(serialize = "commit prepared")]
    CommitPrepared,
    #[strum(serialize = "abort prepared")]
    AbortPrepared,
    /// Queries a two-phase commit decision. Succeeds if the transaction was committed, and otherwise ensures
    /// that it never will be.
    Status,
    /// A SQL or CQL [statement](crate::statement) that only reads.
    Query,
    /// A statement that writes or locks rows.
    Execute,
}

impl OperationKind {
    /// Returns whether this kind of operation modifies a row.
    pub fn is_write(self) -> bool {
        use OperationKind::{Add, Decrement, Delete, Increment, Raise, Replace, Write};
        matches!(self, Write | Delete | Increment | Decrement | Add | Raise | Replace)
    }

    /// Returns whether this kind of operation accesses rows, as opposed to controlling a transaction.
    pub fn is_of_rows(self) -> bool {
        use OperationKind::{Abort, AbortPrepared, Begin, Commit, CommitPrepared, Decide, Prepare, Status};
        !matches!(self, Begin | Commit | Abort | Prepare | Decide | CommitPrepared | AbortPrepared | Status)
    }

    /// Returns whether this kind of operation is a multi-row query, which a SQL cluster may answer from
    /// several shards.
    pub fn has_rows(self) -> bool {
        use OperationKind::{Range, Scan, Select, SelectTop, Top};
        matches!(self, Scan | Top | Select | SelectTop | Range)
    }

    /// Returns whether the response to this kind of operation must include the rows' contents.
    pub fn is_select(self) -> bool {
        matches!(self, OperationKind::Select | OperationKind::SelectTop | OperationKind::Range)
    }

    /// Returns whether the operation is an increment or decrement, whose result depends on the current value.
    pub fn counts(self) -> bool {
        matches!(self, OperationKind::Increment | OperationKind::Decrement)
    }

    /// Returns the operation kind's name as used in reports and histories.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// Identifies a key by its index in the [`KeySpace`](super::keys::KeySpace).
pub type KeyId = u32;

/// The value of a row: a whole number, as SQL's `INT`.
pub type Number = i32;

/// The change that a write makes to its row's value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Operand {
    Set(Number),
    Add(Number),
    /// No value: the operand of a delete or a read.
    None,
}

impl Operand {
    /// Returns the operand for generated traffic: a three-digit value derived from the id for a write, and ±1
    /// for a counter update.
    #[inline]
    pub fn generated(id: OperationId, kind: OperationKind) -> Operand {
        match kind {
            OperationKind::Write | OperationKind::Replace => Operand::Set(100 + (mix(id.0) % 900) as Number),
            OperationKind::Increment => Operand::Add(1),
            OperationKind::Decrement => Operand::Add(-1),
            _ => Operand::None,
        }
    }

    /// Returns a row's value after applying the operand. Addition saturates.
    #[inline]
    pub fn applied_to(self, before: Option<Number>) -> Option<Number> {
        match self {
            Operand::Set(number) => Some(number),
            Operand::Add(amount) => Some(before.unwrap_or(0).saturating_add(amount)),
            Operand::None => None,
        }
    }
}

/// A condition that a row must satisfy for a write to succeed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Precondition {
    /// No precondition: the write creates the row if necessary (an upsert).
    None,
    /// The row must exist, as for SQL's `UPDATE` and `DELETE`.
    RowExists,
    /// The row must not exist, as for SQL's `INSERT`.
    RowIsAbsent,
    /// Inserts an idempotency key: fails if the row already has the written value. Any other value counts as
    /// an expired key.
    KeyIsNew,
    /// The row must not have seen a higher fencing token than the write's.
    Fenced,
}

/// A request for one operation, sent by a client or a service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Request {
    pub id: OperationId,
    pub kind: OperationKind,
    /// The key to access: the first key of a scan, or the referring row of a join. Unused by a top-N query.
    pub key: KeyId,
    /// The last key of a scan, or the referenced row of a join; otherwise equal to `key`.
    pub end: KeyId,
    /// Number of rows that a top-N query requests or a scan covers. For an event, its position, from 1, in a
    /// chain of follow-up events.
    pub rows: u16,
    /// Payload of a write, in bytes.
    pub bytes: u32,
    /// An extra argument whose meaning depends on the operation:
    ///
    /// - Read: the version that the session last wrote to the key; zero if there is none or it does not
    ///   matter.
    /// - Compare-and-set on a ring, or `Replace`: the expected value; zero for no value.
    /// - Write to a ring with client timestamps: the timestamp, in microseconds.
    /// - `SelectTop`: the rows per group, and how many of them are summed ([`Request::top`]).
    /// - Fenced write: the fencing token.
    /// - Event for workers to aggregate: the event time, in nanoseconds.
    /// - `Prepare`: the deciding shard and its epoch.
    pub after: u64,
    /// The write's unique id (the client's operation id), or the packed count that a counting service writes
    /// or adds.
    pub value: u64,
    pub operand: Operand,
    pub precondition: Precondition,
    pub transaction: Option<Enlistment>,
}

impl Request {
    /// Creates a request for a single row.
    pub fn point(id: OperationId, kind: OperationKind, key: KeyId, bytes: u32) -> Request {
        let (operand, precondition) = (Operand::generated(id, kind), Precondition::None);
        let (after, value, transaction) = (0, id.0, None);
        Request { id, kind, key, end: key, rows: 1, bytes, after, value, operand, precondition, transaction }
    }

    /// Creates the write or delete that reproduces a stored cell, for updating a copy of the row.
    pub fn of_row(id: OperationId, key: KeyId, Cell { content, bytes, .. }: Cell) -> Request {
        let kind = if content.number.is_some() { OperationKind::Write } else { OperationKind::Delete };
        let operand = content.number.map_or(Operand::None, Operand::Set);
        Request { value: content.value, operand, ..Request::point(id, kind, key, bytes) }
    }

    /// Returns the key that chooses the node to ask.
    #[inline]
    pub fn routing_key(&self) -> KeyId {
        if matches!(self.kind, OperationKind::Query | OperationKind::Execute) { self.end } else { self.key }
    }

    /// Returns whether the request is a poison message that consumers cannot process.
    pub fn is_malformed(&self) -> bool {
        self.rows == MALFORMED_ROWS
    }

    /// Creates a select of `rows` consecutive rows from `first`, all within one group.
    pub fn select(id: OperationId, first: KeyId, rows: u16) -> Request {
        let end = first + u32::from(rows.max(1)) - 1;
        Request { end, rows, ..Request::point(id, OperationKind::Select, first, 0) }
    }

    /// Creates a query for the `wanted` groups with the highest counts between `first` and `end`. Each group
    /// has `stride` rows, of which `summed` rows are added up, starting at the offset of `first` in its
    /// group.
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

    /// Returns a `SelectTop` query's rows per group, and how many of them are summed.
    pub fn stride_and_summed(&self) -> (u32, u32) {
        ((self.after >> 32) as u32, self.after as u32)
    }

    /// Returns whether the request modifies a row.
    pub fn is_write(&self) -> bool {
        self.kind.is_write()
    }

    pub fn is_counter_update(&self) -> bool {
        matches!(self.kind, OperationKind::Increment | OperationKind::Decrement | OperationKind::Add)
    }

    pub fn is_delete(&self) -> bool {
        self.kind == OperationKind::Delete
    }

    /// Returns why the request must be rejected given the row's current value, or `None` if it can be
    /// applied.
    #[inline]
    pub fn rejection(&self, before: Option<Number>) -> Option<Cause> {
        match (self.precondition, before, self.operand) {
            (Precondition::RowExists, None, _) => Some(Cause::NoSuchRow),
            (Precondition::RowIsAbsent, Some(_), _) => Some(Cause::DuplicateKey),
            (Precondition::KeyIsNew, Some(number), Operand::Set(own)) if number == own => {
                Some(Cause::DuplicateKey)
            }
            (_, Some(number), Operand::Add(amount)) => {
                number.checked_add(amount).is_none().then_some(Cause::OutOfRange)
            }
            _ => None,
        }
    }

    /// Returns why a database must reject the request for this row, including a stale fencing token. A fenced
    /// row stores its highest token in place of its write count.
    #[inline]
    pub fn rejection_at(&self, row: &Cell) -> Option<Cause> {
        let is_fenced_off = self.precondition == Precondition::Fenced && self.after < row.count.into();
        is_fenced_off.then_some(Cause::StaleToken).or_else(|| self.rejection(row.content.number))
    }

    /// Returns the row content that this write produces from the value `before`, with the given version.
    #[inline]
    pub fn written(&self, before: Option<Number>, version: u64) -> Versioned {
        Versioned { value: self.value, version, number: self.operand.applied_to(before) }
    }

    /// Returns the [`Versioned::value`] that the row has after this write: the write's id or, for a write of
    /// aggregated counts, the combined count.
    #[inline]
    pub fn value_after(&self, before: u64) -> u64 {
        match self.kind {
            OperationKind::Add => Tally(before).plus(Tally(self.value)).0,
            OperationKind::Raise => self.value.max(before),
            _ => self.value,
        }
    }

    /// Builds the response to a select by looking up each row of the range with `row`.
    pub fn selected(&self, served_by: ServedBy, row: impl Fn(KeyId) -> Cell) -> Selected {
        let written =
            (self.key..=self.end).map(|key| (key, row(key))).filter(|(_, cell)| cell.content.version > 0);
        let rows: Rc<[SelectedRow]> = written
            .map(|(key, Cell { content, bytes, .. })| SelectedRow {
                key,
                value: content.value,
                number: content.number,
                bytes,
            })
            .collect();
        let bytes = rows.iter().map(|row| row.bytes).sum();
        Selected {
            response: Response { served_by, ..Response::ok(self.id, Versioned::default(), bytes) },
            rows,
        }
    }

    /// Returns a database row's [`Cell::count`] after this write. A delete resets it, a fenced write sets it, an
    /// unconditional decrement subtracts one, and any other write adds one.
    #[inline]
    pub fn count_after(&self, count: u32) -> u32 {
        match (self.kind, self.precondition) {
            (OperationKind::Delete, _) => 0,
            (_, Precondition::Fenced) => self.after as u32,
            (OperationKind::Decrement, Precondition::None) => count.saturating_sub(1),
            _ => count.saturating_add(1),
        }
    }

    /// Returns the row content that this write produces without reading the row, so the number is `None` for
    /// an increment.
    pub fn written_blindly(&self, version: u64) -> Versioned {
        let number = if let Operand::Set(number) = self.operand { Some(number) } else { None };
        Versioned { value: self.value, version, number }
    }
}

/// A write to a ring that keeps siblings, with the causal context of the client's preceding read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Put {
    pub request: Request,
    pub context: Rc<VersionVector>,
}

/// A read response from a ring that keeps siblings: all concurrent values of the row.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Got {
    /// The ordinary response, whose result is the most recently written sibling.
    pub response: Response,
    pub siblings: Rc<Vec<Versioned>>,
    /// The causal context to send with the write that replaces these siblings.
    pub context: Rc<VersionVector>,
}

/// The response to a select or a range query.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Selected {
    pub response: Response,
    /// The rows of the range that have ever been written, in key order.
    pub rows: Rc<[SelectedRow]>,
}

/// One row in the result of a select or range query.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SelectedRow {
    pub key: KeyId,
    pub value: u64,
    pub number: Option<Number>,
    pub bytes: u32,
}

/// A row's value and version, as returned by a read or produced by a write.
///
/// `version` orders the writes to one key as the cluster does: by epoch and log position in a SQL cluster, by
/// timestamp in a ring, and by number of updates in a ring of counters. Zero means never written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Versioned {
    /// The [`OperationId`] of the write, as a number; zero if there was none. In a ring of counters, the
    /// count.
    pub value: u64,
    pub version: u64,
    /// The user-visible value; `None` if the row does not exist. Checkers use `value` and `version` instead.
    #[serde(skip)]
    pub number: Option<Number>,
}

impl Versioned {
    /// Creates versioned content without a user-visible value.
    pub fn of(value: u64, version: u64) -> Versioned {
        Versioned { value, version, number: None }
    }

    /// Returns the identity of the last write to a table's row. Its number only says whether the row exists.
    pub fn of_mark(mark: faultline_rows::store::Mark) -> Versioned {
        Versioned { value: mark.write, version: mark.version, number: (!mark.is_delete).then_some(0) }
    }

    /// Creates the content of a row that exists at the start of a run. No operation wrote it, and every write
    /// is newer.
    pub fn initial(number: Number) -> Versioned {
        Versioned { value: 0, version: 1, number: Some(number) }
    }

    /// Returns whether this content is later than `other` in the cluster's write order. The value breaks ties
    /// between equal versions.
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
    /// The row's write count, in stores that track it. A ring uses this field to mark a tombstone.
    pub count: u32,
}

/// The sentinel in `Cell::count` that marks a tombstone.
const TOMBSTONE: u32 = u32::MAX;

impl Cell {
    /// Creates the tombstone that a delete leaves in a ring.
    pub fn tombstone(content: Versioned) -> Cell {
        Cell { content, bytes: 0, count: TOMBSTONE }
    }

    pub fn is_tombstone(&self) -> bool {
        self.count == TOMBSTONE
    }
}

/// The kind of node that served a request, as stated in the response.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServedBy {
    /// Served by one or more nodes of a leaderless ring.
    #[default]
    Nodes,
    Primary,
    Replica,
    Cache,
    /// Served by a search index: the response is a list of hits, not the row.
    Index,
    /// Served by a service that has no store for the row.
    Service,
}

impl ServedBy {
    /// Returns whether the response has the row's content, so that consistency checkers can judge it.
    pub fn has_row(self) -> bool {
        !matches!(self, ServedBy::Index | ServedBy::Service)
    }
}

/// The response to a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Response {
    pub id: OperationId,
    pub outcome: Outcome,
    /// The content that a read returned, or the version assigned to a write.
    pub result: Versioned,
    /// Payload size of the data read, in bytes.
    pub bytes: u32,
    pub served_by: ServedBy,
    /// The shard that executed the request; zero in an unsharded cluster.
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

/// The sentinel in `Request::rows` that marks a malformed request (a poison message).
pub const MALFORMED_ROWS: u16 = 0;
