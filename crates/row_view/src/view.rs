//! What the page asks for, and what it gets.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Question {
    /// The table to show. Without one, it is that of the latest typed statement.
    pub table: Option<String>,
    /// The [id](ShownRow::id) of the row whose history is wanted.
    pub row: Option<Vec<u8>>,
    pub wants_examples: bool,
    /// Whether to look ahead for [`RowsView::settles_at_ns`], which runs the open statements once more.
    pub wants_settling: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RowsView {
    pub cluster: u8,
    pub time_ns: u64,
    pub tables: Vec<TableInfo>,
    /// The index of the table that is shown.
    pub table: usize,
    pub is_ring: bool,
    /// The names of the columns that the cards show.
    pub columns: Vec<String>,
    pub groups: Vec<Group>,
    /// The id of the row that the console has touched last, which should be in sight.
    pub focus: Option<Vec<u8>>,
    /// Says that the run has fewer rows than the table declares, and which keys the shards cannot enforce.
    pub note: Option<String>,
    /// Why the latest typed write to this table that is lost was lost.
    pub loss: Option<String>,
    pub history: Option<History>,
    pub clients: Vec<ClientView>,
    pub examples: Vec<String>,
    /// The time by which every typed statement will have its answer or wait for a lock, unless that is so already.
    pub settles_at_ns: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TableInfo {
    pub name: String,
    pub columns: Vec<String>,
}

/// The servers of a shard, the nodes of a ring, or the nodes of a cache.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Group {
    /// Empty for a database with one shard.
    pub title: String,
    pub nodes: Vec<NodeCard>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeCard {
    pub node: u16,
    /// Empty until [`RowsView::with_titles`].
    pub title: String,
    /// Its role and its condition, such as `replica, 80 ms behind`.
    pub state: String,
    pub is_primary: bool,
    /// Whether it is down, paused or cut off.
    pub is_hurt: bool,
    pub rows: Vec<ShownRow>,
    /// The number of further rows of the table that it stores.
    pub more: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ShownRow {
    /// The same for all copies of a row.
    pub id: Vec<u8>,
    pub cells: Vec<Cell>,
    pub state: RowState,
    /// The state in a few words. Empty for a current row.
    pub label: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Cell {
    /// `None` where the node has no value.
    pub text: Option<String>,
    /// On a ring, the cell's timestamp, unless the table began with the cell.
    pub timestamp: Option<String>,
}

/// How one node's copy of a row relates to the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RowState {
    Current,
    JustWritten,
    /// The node lacks the row, and follows a primary that has it.
    OnItsWay,
    /// The node lacks the row, and nothing is known to bring it.
    Missing,
    /// The node has an older version than another.
    Stale,
    /// The node has a write that its shard's primary lacks.
    OnlyHere,
    Locked,
    Uncommitted,
    /// The row is deleted. On a ring, the node has its tombstone.
    Deleted,
    /// These values were acknowledged, and the ledger counts them as lost.
    Lost,
    /// The node lacks the row, because the write that made it is lost.
    NeverArrived,
    /// The node has the version before a lost write.
    BeforeLoss,
    /// A ring node keeps the write for a replica that it could not reach.
    Hint,
}

impl RowState {
    /// Returns whether the cells are the row's, and not only its key.
    pub fn has_values(self) -> bool {
        !matches!(self, RowState::OnItsWay | RowState::Missing | RowState::Deleted | RowState::NeverArrived)
    }
}

/// What has happened to one row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct History {
    pub title: String,
    /// The name and the value of each column.
    pub values: Vec<(String, String)>,
    /// The oldest first.
    pub events: Vec<HistoryEvent>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HistoryEvent {
    pub at_ns: Option<u64>,
    pub text: String,
    pub statements: Vec<String>,
    pub is_lost: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClientView {
    pub is_in_transaction: bool,
    /// Whether that transaction takes nothing but a rollback.
    pub has_failed: bool,
    /// Its latest statements, the oldest first.
    pub statements: Vec<ShownStatement>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ShownStatement {
    /// Its number among the client's statements.
    pub number: usize,
    pub text: String,
    pub state: StatementState,
    /// The result or the error in one sentence, or what the statement waits for.
    pub summary: String,
    /// Where the answer came from, and what it cost.
    pub details: Vec<String>,
    /// The names of the result's columns, and its first rows.
    pub columns: Vec<String>,
    pub rows: Vec<Vec<String>>,
    /// The bytes of `text` that an error is about.
    pub error_at: Option<(usize, usize)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StatementState {
    /// It is under way, or follows one that is.
    Open,
    WaitsForLock,
    Done,
    /// It has been answered, but has missed an acknowledged write, or its own write is lost.
    Wrong,
    Failed,
}
