//! The tables of a scenario's database, as a run and its observers see them.

use crate::answer::SqlError;
use crate::key::Key;
use crate::request::{Invocation, Step};
use crate::splitter::Syntax;
use crate::store::Store;
use crate::value::Row;
use std::fmt;
use std::ops::RangeInclusive;
use std::rc::Rc;

/// The text from which a database is made.
#[derive(Clone, Debug, PartialEq)]
pub struct Source {
    pub syntax: Syntax,
    /// The statements that create and fill the tables.
    pub tables: String,
    /// The name and the texts of each request. It has no texts if it does not consist of statements.
    pub requests: Vec<(String, Vec<String>)>,
    /// Whether only the tables that the requests need get rows, and up to ten times as many as in a run.
    pub is_detailed: bool,
}

/// Why a [`Source`] cannot be used.
#[derive(Clone, Debug, PartialEq)]
pub struct SourceError {
    /// The request and its text that have the error, or `None` if the tables do.
    pub place: Option<(usize, usize)>,
    /// The line in that text, from 1.
    pub line: usize,
    pub message: String,
}

/// The function that makes a database. A program without SQL need not contain it.
pub type Open = fn(&Source) -> Result<Rc<dyn Database>, SourceError>;

#[derive(Clone, Debug, PartialEq)]
pub struct TableSummary {
    pub name: String,
    /// The declared number of rows, and the number that a run begins with.
    pub rows: u64,
    pub simulated_rows: u64,
    /// The size of one copy of the declared rows and their index entries.
    pub bytes: f64,
    /// Empty if the table has none.
    pub primary_key: Vec<String>,
    /// The columns that place a row. Empty for a reference table.
    pub shard_key: Vec<String>,
    /// A column of the shard key whose values are skewed.
    pub skewed_key: Option<String>,
}

/// One kind of statement in the tables' text that has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    pub what: String,
    /// The line where it first occurs.
    pub line: usize,
    pub count: usize,
}

/// A unique or foreign key that no shard can check alone.
#[derive(Clone, Debug, PartialEq)]
pub struct UncheckedKey {
    pub table: String,
    pub columns: Vec<String>,
    /// The table that a foreign key refers to. `None` for a unique key.
    pub parent: Option<String>,
    /// A query for the duplicates or the orphans.
    pub rule: String,
}

/// What a request does on the initial rows. The figures are means over its arguments, in the declared tables.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Trial {
    pub scans: Vec<TableScan>,
    /// The parts of the statements that a proxy sends separately.
    pub routes: Vec<TrialRoute>,
    pub local_indexes_written: Vec<String>,
    pub global_indexes_written: Vec<String>,
    pub is_sorted: bool,
    pub writes: bool,
    /// The distinct shards that it asks.
    pub shards: f64,
    pub mean_calls: f64,
    pub rows_examined: f64,
    pub rows_returned: f64,
    pub rows_written: f64,
    /// The error of a statement, if every draw of the arguments has one.
    pub error: Option<String>,
    /// The calls of one example.
    pub calls: Vec<TrialCall>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct TrialRoute {
    pub tables: Vec<String>,
    /// `one`, `some`, `lookup`, `every` or `reference`.
    pub reach: &'static str,
    /// The global index that names the shards.
    pub lookup: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TrialCall {
    /// The number of the round of calls that it belongs to, from 1.
    pub round: usize,
    pub shard: usize,
    pub rows_examined: u64,
    pub rows_written: u64,
}

/// How a statement reads one table.
#[derive(Clone, Debug, PartialEq)]
pub struct TableScan {
    pub table: String,
    /// The index's name, `PRIMARY`, or `None` for a scan of the table.
    pub index: Option<String>,
    /// The columns whose conditions the index serves, and those that are tested on each row.
    pub sought: Vec<String>,
    pub filtered: Vec<String>,
    /// Whether it looks for the children of a deleted row, on that row's shard.
    pub is_for_foreign_key: bool,
    /// Whether its conditions fix the shard key, by themselves or through a global index.
    pub is_routed: bool,
    pub lookup: Option<String>,
    /// A column that its conditions fix, and that has enough values to be a shard key.
    pub selective: Option<String>,
    /// An indexed text that is compared with a number, so that its index is of no use.
    pub converted: Option<String>,
    /// A `CREATE INDEX` that would spare it the rows that it discards, with that index's columns.
    pub cure: Option<(String, Vec<String>)>,
}

/// The rows that a query has found.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Found {
    pub columns: Vec<String>,
    pub rows: Vec<Row>,
}

/// A row as it was written, or `None` if it was deleted, under the key of its [mark](Key::mark).
pub type Written = (Key, Option<Row>);

/// A query that must find no rows. It sees the rows of all shards as those of one server, and takes no locks.
pub trait Rule {
    /// Returns whether each row that it finds depends on one table row alone.
    fn is_about_single_rows(&self) -> bool;

    /// Returns whether it reads the table of a mark.
    fn reads(&self, mark: &Key) -> bool;

    /// Returns the `ALTER TABLE` that makes a server refuse what the rule finds, if a `UNIQUE` or a `CHECK` can.
    fn constraint(&self) -> Option<String>;

    /// Runs it on written rows, which lie over the initial ones if `has_initial_rows`.
    fn find(&self, written: &[Written], has_initial_rows: bool) -> Result<Found, SqlError>;
}

pub trait Database: fmt::Debug {
    fn source(&self) -> &Source;

    /// Returns the schema and the rows with which a shard begins.
    fn initial(&self, range: RangeInclusive<u32>) -> Store;

    /// Returns the steps of a request, or `None` if it does not consist of statements.
    fn steps(&self, request: usize) -> Option<&[Step]>;

    /// Draws a request's arguments. `serial` is unique among all requests of a run, and makes new keys. A hot request
    /// gets the first row of each table.
    fn invoke(&self, request: usize, seed: u64, serial: u64, is_hot: bool) -> Option<Invocation>;

    /// Returns how a request reads its tables, as a trial without figures.
    fn plan(&self, request: usize) -> Result<Trial, SqlError>;

    /// Runs a request on the initial rows of some shards, without nodes or time.
    fn trial(&self, request: usize, shards: &[RangeInclusive<u32>]) -> Result<Trial, SqlError>;

    fn rule(&self, query: &str) -> Result<Rc<dyn Rule>, SqlError>;

    /// Returns a name such as `tickets/17` for a row.
    fn row_name(&self, mark: &Key, row: Option<&Row>) -> String;

    fn tables(&self) -> &[TableSummary];

    /// Returns the divisor by which the largest tables were made smaller.
    fn scale(&self) -> u64;

    fn skipped(&self) -> &[Skipped];

    /// Returns a rule that the global indexes agree with their tables, if there are any.
    fn index_rule(&self) -> Option<String>;

    /// Returns the keys that only each shard checks, if there are several.
    fn unchecked_keys(&self) -> Vec<UncheckedKey>;
}
