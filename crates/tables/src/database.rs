//! The tables of all stores of one design, as a run and its observers see them.

use crate::connection::Connection;
use crate::outline::Outline;
use crate::request::{Bound, Invocation, Step};
use crate::schema::{Schema, Store};
use crate::trial::{Races, Rival, Trial};
use faultline_cells::fragment::{Fragment, TableId};
use faultline_cells::partition::Partition;
use faultline_cells::row::ColumnId;
use faultline_rows::answer::{Changed, SqlError};
use faultline_rows::key::{IndexId, Key};
use faultline_rows::pages::File;
use faultline_rows::program::Program;
use faultline_rows::splitter::Syntax;
use faultline_rows::store;
use faultline_rows::value::{Row, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::RangeInclusive;
use std::rc::Rc;

/// The texts from which a database is made.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Source {
    pub stores: Vec<StoreSource>,
    /// The name and the texts of each request. It has no texts if it does not consist of statements.
    pub requests: Vec<(String, Vec<String>)>,
    pub versions: Vec<VersionSource>,
    pub detail: Detail,
}

/// A version of a service that sends other statements for some requests.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct VersionSource {
    /// The texts of each such request, by its name.
    pub statements: BTreeMap<String, Vec<String>>,
    /// The operators' statements of the run in their order, each with its store's part. The texts have to fit the tables
    /// after some of them.
    pub migrations: Vec<(usize, String)>,
    /// How many of those come before the version's deploy.
    pub migrations_before: usize,
}

/// How many rows are generated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Detail {
    /// Next to none, for whoever wants only the schema, the steps of requests, and the errors in both.
    Schema,
    /// A few, which are enough for plans.
    Least,
    #[default]
    Run,
    /// As in a run, but at most this many in a table.
    AtMost(u32),
    /// Up to ten times as many as in a run, but only in the tables that the requests need.
    Most,
}

/// A SQL database or a ring with tables.
#[derive(Clone, Debug, PartialEq)]
pub struct StoreSource {
    /// Its index among the design's parts.
    pub part: usize,
    pub store: Store,
    pub syntax: Syntax,
    /// The statements that create and fill its tables.
    pub tables: String,
    /// The keyspace IDs of each shard at the start.
    pub shards: Vec<RangeInclusive<u32>>,
    /// Whether a ring's grace period is so short that a run can see expired cells being purged.
    pub purges: bool,
    /// The kinds of data whose source of truth it is. A table has the kind of its name, or else the first.
    pub kinds: Vec<DataKind>,
}

/// What the wires of a design do with the rows of one kind of data.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DataKind {
    pub index: usize,
    pub name: String,
    pub is_cached: bool,
    /// Whether a queue or a log takes its writes in place of the store.
    pub is_queued: bool,
    /// The stores in which workers write its copies and the entries of its global indexes.
    pub copied_by_workers_in: Vec<usize>,
}

impl StoreSource {
    /// Creates the only store of a design, which its users reach directly.
    pub fn alone(
        store: Store,
        syntax: Syntax,
        tables: &str,
        shards: Vec<RangeInclusive<u32>>,
    ) -> StoreSource {
        StoreSource {
            part: 0,
            store,
            syntax,
            tables: tables.to_string(),
            shards,
            purges: false,
            kinds: vec![DataKind::default()],
        }
    }

    /// Creates a ring that is the only store of a design.
    pub fn ring(tables: &str) -> StoreSource {
        StoreSource::alone(Store::Ring, Syntax::Cql, tables, even_shards(1))
    }
}

/// Divides the keyspace IDs evenly among some shards.
pub fn even_shards(count: u32) -> Vec<RangeInclusive<u32>> {
    let start = |shard: u32| (u64::from(shard) << 32) / u64::from(count);
    (0..count).map(|shard| start(shard) as u32..=(start(shard + 1) - 1) as u32).collect()
}

/// Why a [`Source`] cannot be used.
#[derive(Clone, Debug, PartialEq)]
pub struct SourceError {
    pub place: Place,
    /// The line in that text, from 1.
    pub line: usize,
    pub message: String,
    pub kind: ErrorKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// The tables of the store with this part.
    Tables(usize),
    /// A request and one of its texts.
    Request(usize, usize),
    /// A version, one of its requests in the order of their names, and one of its texts.
    Version(usize, usize, usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The text is wrong, or uses syntax that is not supported.
    Invalid,
    /// A ring refuses the statement.
    Refused,
    /// A ring would accept the statement only with `ALLOW FILTERING`.
    NeedsFiltering,
}

/// The function that makes a database. A program without SQL need not contain it.
pub type Open = fn(&Source) -> Result<Rc<dyn Database>, SourceError>;

/// One kind of statement or clause in a store's tables that has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    pub part: usize,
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

    /// Returns whether its result can change with the time alone.
    fn reads_clock(&self) -> bool;

    fn reads_ring(&self) -> bool;

    /// Returns whether it reads the table of a mark.
    fn reads(&self, mark: &Key) -> bool;

    /// Returns the `ALTER TABLE` that makes a server refuse what the rule finds, if a `UNIQUE` or a `CHECK` can.
    fn constraint(&self) -> Option<String>;

    /// Runs it at a time on written rows, which lie over the initial ones if `has_initial_rows`.
    fn find(&self, written: &[Written], has_initial_rows: bool, now_us: i64) -> Result<Found, SqlError>;
}

/// One replica's version of a row on a ring. Its columns are in the order of their declaration.
#[derive(Clone, Debug, PartialEq)]
pub struct RingRow {
    /// The values in SQL's types. The clustering columns are `NULL` if only a wider tombstone is left of the row.
    pub values: Row,
    pub cells: Vec<RingCell>,
    pub is_live: bool,
    /// The timestamp of the row marker, which an `INSERT` writes.
    pub inserted: Option<i64>,
    /// The timestamp of the newest tombstone over the whole row.
    pub deleted: Option<i64>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct RingCell {
    /// The value as a client sees it. It is `NULL` if the cell is a tombstone or has expired.
    pub value: Value,
    /// The timestamp of the column's newest cell. A key has none.
    pub timestamp: Option<i64>,
}

/// Who keeps a copy up to date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copier {
    /// Whoever has sent the write.
    Caller,
    /// The workers that are wired to the store with this part.
    Workers(usize),
}

pub trait Database: fmt::Debug {
    fn source(&self) -> &Source;

    fn schema(&self) -> &Schema;

    /// Returns the place in the schema of the table that stores know by an id.
    fn table_of(&self, id: IndexId) -> Option<usize>;

    /// Returns the id by which rules, caches and SQL databases know a table.
    fn id_of(&self, table: usize) -> IndexId;

    /// Returns the id by which a ring knows a table, or `None` if a SQL database has it.
    fn ring_id_of(&self, table: usize) -> Option<TableId>;

    /// Returns what a replica's partition has under a clustering key, unless that is neither cells nor a tombstone.
    fn ring_row(&self, table: usize, partition: &Partition, row: &[u8], now_us: i64) -> Option<RingRow>;

    fn connect(&self) -> Box<dyn Connection>;

    /// Parses a statement that an operator runs on each shard of a SQL database.
    fn operator_statement(&self, part: usize, text: &str) -> Result<Rc<dyn Program>, SqlError>;

    /// Returns the files of a ring node that has the token ranges with these numbers.
    fn ring_files(&self, part: usize, ranges: &[usize]) -> Vec<File>;

    /// Returns statements that can be typed for a table: one of each kind, and then those of the requests that use it.
    fn examples(&self, table: usize) -> Vec<String>;

    /// Returns the schema and the rows with which a shard of a SQL database begins.
    fn initial(&self, part: usize, range: RangeInclusive<u32>) -> Option<store::Store>;

    /// Returns the cells with which a ring begins: those of each token range, and then its schema.
    fn initial_cells(&self, part: usize) -> Option<Rc<[Rc<Fragment>]>>;

    /// Returns the columns of a ring's table by which checkers follow its rows: one for each group of columns that
    /// the requests always write together.
    fn followed(&self, table: TableId) -> &[ColumnId];

    /// Returns whether a reference table has copies on several shards.
    fn has_reference_copies(&self) -> bool {
        let is_sharded =
            |part: usize| self.source().stores.iter().any(|own| own.part == part && own.shards.len() > 1);
        self.schema().tables.iter().any(|table| table.is_reference && is_sharded(table.part))
    }

    /// Returns whether a mark is of a row of a reference table.
    fn is_of_reference(&self, mark: &Key) -> bool {
        self.table_of(mark.marked().0.index()).is_some_and(|table| self.schema().tables[table].is_reference)
    }

    /// Returns a line for everything that the texts declare. Texts with the same lines make the same tables.
    fn declarations(&self) -> BTreeSet<String>;

    /// Returns the steps of a request, or `None` if it does not consist of statements.
    fn steps(&self, request: usize) -> Option<&[Step]>;

    /// Draws a request's arguments. `serial` is unique among all requests of a run, and makes new keys. A hot request
    /// gets the first row of each table.
    fn invoke(&self, request: usize, seed: u64, serial: u64, is_hot: bool) -> Option<Invocation>;

    /// Returns what a version of the source sends in place of an invocation, with the same arguments where it can.
    fn in_version(&self, version: usize, invocation: &Invocation) -> Option<Invocation>;

    /// Returns the statements that bring the copies of some rows up to date.
    fn upkeep(&self, changes: &[Changed], by: Copier) -> Vec<Bound>;

    /// Returns the keys under which caches keep a changed row, each with its table.
    fn cache_keys(&self, change: &Changed) -> Vec<(usize, Key)>;

    /// Returns the key by which [`lags`](Database::lags) asks for a row, if it is the source of any copy.
    fn source_key(&self, table: IndexId, row: &Row) -> Option<Key>;

    /// Returns whether a row has a copy that differs from its source. `written` gives a source row's last version,
    /// or `None` if it was never written.
    fn lags(&self, table: IndexId, row: &Row, written: &mut dyn FnMut(&Key) -> Option<Option<Row>>) -> bool;

    /// Returns how a ring's cells differ from those that it began with, as rows for a [rule](Rule::find).
    fn written_cells(&self, part: usize, ranges: &[Rc<Fragment>], now_us: i64) -> Vec<Written>;

    /// Returns how many of some written rows of each table are new, and how many are deleted initial rows.
    fn added_and_removed(&self, written: &[Written]) -> Vec<(u64, u64)>;

    /// Returns a store's text with a comment as the last line of a table, or `None` if no statement creates that table.
    fn with_comment(&self, text: &str, table: usize, comment: &str) -> Option<String>;

    /// Returns the outline of a statement, even if a ring refuses it, with the text of each parameter.
    fn outline(&self, text: &str) -> Option<(Outline, Vec<String>)>;

    /// Returns how a request reads its tables, as a trial without figures.
    fn plan(&self, request: usize) -> Result<Trial, SqlError>;

    /// Runs a request on the initial rows.
    fn trial(&self, request: usize) -> Result<Trial, SqlError>;

    /// Runs a request for two callers, on the initial rows and in the order that is worst for them.
    fn race(&self, request: usize, rival: &Rival) -> Races;

    fn rule(&self, query: &str) -> Result<Rc<dyn Rule>, SqlError>;

    /// Returns a name such as `tickets/17` for a row.
    fn row_name(&self, mark: &Key, row: Option<&Row>) -> String;

    /// Returns the divisor by which the largest tables were made smaller.
    fn scale(&self) -> u64;

    fn skipped(&self) -> &[Skipped];

    /// Returns a rule that all copies and global indexes agree with their tables, if there are any.
    fn copy_rule(&self) -> Option<String>;

    /// Returns the keys of sharded databases that only each shard checks.
    fn unchecked_keys(&self) -> Vec<UncheckedKey>;
}
