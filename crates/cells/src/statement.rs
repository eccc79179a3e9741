//! How a ring node sees a statement.
//!
//! ```text
//! Call ─plan─► Plan: what to read, and by which protocol ─replicas' data─► evaluate ─► Effect: rows, and what to write
//! ```

use crate::cell::{Cell, Datum};
use crate::fragment::{Fragment, PartitionKey, TableId};
use crate::partition::{ClusteringKey, Partition};
use crate::row::{ColumnId, Row};
use crate::selection::Selection;
use faultline_engine::process::LOCAL_EPOCH_NS;
use faultline_rows::answer::{Output, SqlError};
use faultline_rows::program;
use faultline_rows::time::START_US;
use faultline_rows::value::Value;
use std::fmt::Debug;
use std::rc::Rc;

/// Converts a reading of a node's clock (`Context::local_time`) to microseconds since 1970.
pub fn wall_clock_us(local_time_ns: u64) -> i64 {
    START_US + local_time_ns as i64 / 1_000 - LOCAL_EPOCH_NS / 1_000
}

/// The tables of a ring. Its version counts the schema changes.
pub trait Schema: program::Schema {
    fn retention(&self, table: TableId) -> Retention;
}

/// How long a replica keeps a table's deleted data.
pub enum Retention {
    /// The table's own grace period in microseconds, or `None` for the ring's.
    Grace(Option<i64>),
    Dropped,
    /// The table is newer than this schema.
    Unknown,
}

/// A consistency level that a connection has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Count(u8),
    Quorum,
    LocalOne,
    LocalQuorum,
    EachQuorum,
    All,
    /// A read of one partition through Paxos.
    Serial,
}

/// What a client sends to a coordinator.
#[derive(Clone, Debug)]
pub struct Call {
    pub statement: Rc<dyn Statement>,
    /// `None` leaves the choice to the ring's read and write levels.
    pub level: Option<Level>,
    /// The client's clock, for rings whose clients assign timestamps.
    pub timestamp_us: i64,
    /// The newest schema that the client has been told of. A coordinator that is behind adopts it.
    pub schema: Option<Rc<dyn Schema>>,
    /// The length of the statement's text.
    pub bytes: u32,
    pub is_write: bool,
    /// The id in the cells that it writes. Zero if no checker follows the statement.
    pub write_id: u64,
}

/// A parsed statement.
pub trait Statement: Debug {
    /// Checks the statement against the coordinator's schema. An error leaves everything unchanged.
    fn plan(&self, schema: Option<&Rc<dyn Schema>>, now_us: i64) -> Result<Plan, SqlError>;
}

#[derive(Clone)]
pub struct Plan {
    pub protocol: Protocol,
    /// What the evaluator has to see. Under Paxos it is one partition, or the schema.
    pub reads: Vec<Selection>,
    pub evaluator: Rc<dyn Evaluator>,
}

/// How a coordinator reads and writes for a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Plain,
    /// A write of several partitions goes to the batchlog first.
    Logged,
    /// The read and the write are one round of Paxos.
    Paxos,
}

#[derive(Clone, Copy, Debug)]
pub struct Clock {
    /// The coordinator's wall clock, by which cells expire. It differs for each statement.
    pub now_us: i64,
    /// The timestamp of writes that name none.
    pub timestamp: i64,
}

pub trait Evaluator {
    /// Computes a statement's result from the data that its plan has read. Paxos calls it again after a lost round.
    fn evaluate(&self, data: &Fragment, clock: Clock) -> Result<Effect, SqlError>;
}

#[derive(Clone, Debug, Default)]
pub struct Effect {
    /// The answer to the client, once the writes have succeeded.
    pub output: Output,
    pub update: Fragment,
    pub increments: Vec<Increment>,
    /// Whether it writes something that the checkers cannot follow, such as a counter or a range of rows.
    pub is_unfollowed: bool,
}

/// An addition to a counter, which one of its replicas turns into a write of that replica's shard.
#[derive(Clone, Debug)]
pub struct Increment {
    pub partition: PartitionKey,
    pub key: Rc<[Value]>,
    /// The row's key and clustering values. `None` for a static counter.
    pub row: Option<(ClusteringKey, Rc<[Value]>)>,
    pub column: ColumnId,
    pub amount: i64,
    pub timestamp: i64,
}

impl Increment {
    /// Returns the write that adds the amount to the shard of `actor`, given that replica's own data.
    pub fn applied_to(&self, stored: &Fragment, actor: u64) -> Fragment {
        let path = actor.to_be_bytes();
        let stored = stored.partition(&self.partition).and_then(|partition| match &self.row {
            Some((key, _)) => partition.row(key),
            None => Some(partition.statics()),
        });
        let shard = stored.and_then(|row| row.cells(self.column).find(|(own, _)| *own == path));
        let (sum, timestamp) = match shard {
            Some((_, Cell { timestamp, datum: Some(Datum { value: Value::Int(sum), .. }), .. })) => {
                (sum.wrapping_add(self.amount), self.timestamp.max(timestamp.saturating_add(1)))
            }
            _ => (self.amount, self.timestamp),
        };
        let datum = Some(Datum { value: Value::Int(sum), bytes: sum.to_be_bytes().into() });
        let mut row = Row::new(self.row.as_ref().map(|(_, values)| Rc::clone(values)).unwrap_or_default());
        row.put(self.column, &path, Cell { timestamp, datum, ends_us: None, write: 0 });
        let mut partition = Partition::new(Rc::clone(&self.key));
        match &self.row {
            Some((key, _)) => partition.write_row(key, &row),
            None => partition.write_statics(&row),
        }
        let mut update = Fragment::default();
        update.write(&self.partition, &partition);
        update
    }
}

/// Creates an error. CQL has no SQLSTATE.
pub fn refusal(message: impl Into<String>) -> SqlError {
    SqlError { state: "", message: message.into() }
}

/// Evaluates a `SELECT` on the data of one node, as an observer. `stored` has that node's fragments, with its schema.
pub fn inspect(call: &Call, stored: &[Rc<Fragment>], now_us: i64) -> Result<Output, SqlError> {
    if call.is_write {
        return Err(refusal("Only a SELECT can look at one replica"));
    }
    let schemas = stored.iter().filter_map(|fragment| fragment.schema()).chain(&call.schema);
    let plan = call.statement.plan(schemas.max_by_key(|schema| schema.version()), now_us)?;
    let mut data = Fragment::default();
    for selection in &plan.reads {
        data.merge(&selection.read(stored));
    }
    Ok(plan.evaluator.evaluate(&data, Clock { now_us, timestamp: now_us })?.output)
}
