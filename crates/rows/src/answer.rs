//! What a statement gives back.

use crate::key::{IndexId, Key, checksum, encode_binary};
use crate::pages::Visit;
use crate::program::Schema;
use crate::store::Mark;
use crate::value::{Row, bytes_of};
use std::fmt;
use std::rc::Rc;

/// An error that a simulated server reports. Like a real server's, its message is in English.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SqlError {
    /// The SQLSTATE. Empty for CQL, which has none.
    pub state: &'static str,
    pub message: String,
}

impl fmt::Display for SqlError {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(&self.message)
    }
}

/// The result of a statement that succeeded.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Output {
    /// The names of the returned columns. `None` if the statement returns no rows.
    pub columns: Option<Rc<[String]>>,
    pub rows: Vec<Row>,
    /// The number of rows that the statement wrote, as its server counts them. `None` if it counts none.
    pub affected: Option<u64>,
    /// The id that a sequence gave to the first inserted row.
    pub generated_id: Option<i64>,
    /// The rows that now belong to another shard, each with its table. The shard has deleted them, and the proxy
    /// inserts them there. New entries of global indexes travel likewise.
    pub moved: Vec<(IndexId, Row)>,
    /// The entries of global indexes that the proxy has to delete on other shards.
    pub outdated: Vec<(IndexId, Row)>,
    pub reads: Option<Box<Reads>>,
    /// The rows that it has written in tables that are copied or cached.
    pub changed: Vec<Changed>,
    /// Whether CQL's `IF` has kept it from writing.
    pub is_declined: bool,
    /// How many more rows the statement would have examined in tables of their declared size.
    pub unsimulated_rows: u64,
    /// How many more rows it would have changed there, for each one that it has changed.
    pub unsimulated_writes: f64,
    /// The entries that it would have read and changed there. The server takes them out before it answers.
    pub visits: Vec<Visit>,
}

impl Output {
    /// Returns whether the statement has returned or written a row.
    pub fn has_row(&self) -> bool {
        !self.is_declined && (!self.rows.is_empty() || self.affected.is_some_and(|count| count > 0))
    }
}

/// A row before and after a write. `None` stands for no row.
#[derive(Clone, Debug, PartialEq)]
pub struct Changed {
    pub table: IndexId,
    pub old: Option<Row>,
    pub new: Option<Row>,
    /// The columns that the statement has assigned. Their copies are written even if their values are the same.
    pub assigned: Rc<[usize]>,
}

impl Changed {
    pub fn touches(&self, column: usize) -> bool {
        self.assigned.contains(&column)
            || self.old.as_ref().map(|row| &row[column]) != self.new.as_ref().map(|row| &row[column])
    }
}

/// The kind of node that has answered a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    #[default]
    Primary,
    Replica,
    Ring,
    Cache,
}

/// The rows that a statement has read, for the checkers.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reads {
    pub rows: Vec<RowRead>,
    /// Whether rows that are not listed can have changed the result, such as one that a range lacks.
    pub is_partial: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct RowRead {
    /// The key of the row's mark.
    pub key: Key,
    /// The server fills in the rest. If the row was never written, the mark says only whether it is missing.
    pub mark: Mark,
    pub shard: u16,
    pub origin: Origin,
    /// The row, if its table has copies of others.
    pub row: Option<Row>,
}

impl RowRead {
    pub fn new(key: Key) -> RowRead {
        RowRead {
            key,
            mark: Mark { is_delete: true, ..Mark::default() },
            shard: 0,
            origin: Origin::default(),
            row: None,
        }
    }
}

/// What the stores did for a statement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Work {
    /// The calls that reached a shard or a replica.
    pub calls: u32,
    pub rows_examined: u64,
    /// The rows and index entries that were written.
    pub entries_written: u64,
    /// A bit for each shard that was asked. The last bit stands for all further shards.
    pub shards: u64,
    /// The calls that a replica has answered in place of its primary.
    pub replica_calls: u32,
}

impl Work {
    pub fn add(&mut self, other: Work) {
        self.calls = self.calls.saturating_add(other.calls);
        self.rows_examined += other.rows_examined;
        self.entries_written += other.entries_written;
        self.shards |= other.shards;
        self.replica_calls = self.replica_calls.saturating_add(other.replica_calls);
    }
}

/// Why a statement or a commit has not run. Its transaction has been rolled back, unless the outcome is unknown.
#[derive(Clone, Debug)]
pub enum Refusal {
    Deadlock,
    SerializationFailure,
    LockTimeOut,
    /// It has examined rows until its time was up.
    StatementTimeOut,
    /// It had no effect, for this reason.
    Failed(String),
    /// It may have taken effect.
    Unknown(String),
}

/// What a connection learns of a request that it has sent.
pub type Reply = Result<Result<Output, SqlError>, Refusal>;

/// A node's reply to a statement.
#[derive(Clone, Debug)]
pub struct Answer {
    pub result: Result<Output, SqlError>,
    pub work: Work,
    /// The schema as the statement left it. Proxies learn of schema changes from it.
    pub schema: Option<Rc<dyn Schema>>,
    /// Whether the statement has not run, because its proxy [assumed](crate::program::Call::assumes) another schema.
    pub is_outdated: bool,
}

impl PartialEq for Answer {
    fn eq(&self, other: &Answer) -> bool {
        (&self.result, self.work, self.is_outdated) == (&other.result, other.work, other.is_outdated)
    }
}

impl Answer {
    /// Returns the number of rows in the result, unless the statement has failed or only written.
    pub fn rows_returned(&self) -> Option<usize> {
        let output = self.result.as_ref().ok()?;
        (output.affected.is_none() || !output.rows.is_empty()).then_some(output.rows.len())
    }

    pub fn new(result: Result<Output, SqlError>) -> Answer {
        Answer { result, work: Work::default(), schema: None, is_outdated: false }
    }

    /// Returns a checksum of the result, for the trace hash.
    pub fn digest(&self) -> u64 {
        let Ok(output) = &self.result else { return 0 };
        let mut bytes = output.affected.unwrap_or(u64::MAX).to_be_bytes().to_vec();
        output.rows.iter().flat_map(|row| row.iter()).for_each(|value| encode_binary(value, &mut bytes));
        checksum(&bytes)
    }

    /// Returns the size of the reply's payload.
    pub fn bytes(&self) -> u32 {
        match &self.result {
            Ok(output) => output.rows.iter().fold(0, |sum, row| sum.saturating_add(bytes_of(row))),
            Err(error) => error.message.len() as u32,
        }
    }
}
