//! The binary log: transactions in the order in which they were committed.
//!
//! A position is the epoch of the primary that wrote a transaction and its
//! sequence number, as MySQL's GTIDs name a server and a number. Sequence
//! numbers go on across epochs; each epoch records where it started. A node's
//! history is a prefix of another's if its last transaction was written under
//! an epoch that had not yet ended there. With Raft, the epoch is the term and the
//! sequence number is the index.

use crate::two_phase::Decider;
use faultline_raft::Members;
use faultline_workload::operation::{Cell, KeyId, Versioned};
use faultline_workload::transaction::TransactionId;
use std::rc::Rc;

/// Transactions that a log keeps at least; a replica further behind takes a snapshot.
pub const BINLOG_ENTRIES_MAX: usize = 65_536;

/// The last transaction of a history; sequence 0 is the empty one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Position {
    pub epoch: u32,
    pub sequence: u64,
}

const SEQUENCE_BITS: u32 = 40;

impl Position {
    /// As the version of what the transaction wrote: by epoch, then by sequence.
    pub fn version(self) -> u64 {
        u64::from(self.epoch) << SEQUENCE_BITS | self.sequence
    }

    /// The position that a version stands for.
    pub fn of_version(version: u64) -> Position {
        Position { epoch: (version >> SEQUENCE_BITS) as u32, sequence: version & ((1 << SEQUENCE_BITS) - 1) }
    }
}

/// What a transaction does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Change {
    /// Writes a row.
    Write,
    /// Puts a row in place that another shard had; its version is that shard's.
    Import,
    /// Takes a row away that another shard has now.
    Remove,
    /// Rebuilds the table as a schema change wants it; nothing else can write meanwhile.
    Rebuild,
    /// Creates an empty ghost table, in place of any that is there.
    CreateGhost,
    /// Writes a row of the ghost table.
    Ghost,
    /// Drops the ghost table.
    DropGhost,
    /// Puts the ghost table in place of the table.
    Rename,
    /// Does what [`Entry::transaction`] says.
    Transaction,
    /// The empty entry that a Raft leader begins its term with.
    Nothing,
    /// Changes who votes in a Raft shard, to the servers whose bits the cell's count has.
    Voters,
}

impl Change {
    /// Whether it changes a row of the table.
    pub fn is_of_a_row(self) -> bool {
        matches!(self, Change::Write | Change::Import | Change::Remove)
    }
}

/// The rows of a transaction that a caller began, or a step of its two-phase commit.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Logged {
    pub id: TransactionId,
    pub stage: Stage,
    pub rows: Vec<(KeyId, Cell)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stage {
    Commit,
    /// A commit that the shard remembers, because others depend on it.
    Decide,
    Prepare(Decider),
    CommitPrepared,
    AbortPrepared,
}

impl Stage {
    /// Whether the rows become visible.
    pub fn commits(self) -> bool {
        matches!(self, Stage::Commit | Stage::Decide | Stage::CommitPrepared)
    }
}

/// One transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    pub key: KeyId,
    pub change: Change,
    /// What it wrote.
    pub cell: Cell,
    /// Its own position, as [`Position::version`] has it.
    version: u64,
    /// When it was committed, on the primary's wall clock, in nanoseconds.
    pub committed_at: u64,
    pub transaction: Option<Rc<Logged>>,
}

impl Entry {
    pub fn new(position: Position, key: KeyId, change: Change, cell: Cell, committed_at: u64) -> Entry {
        Entry { key, change, cell, version: position.version(), committed_at, transaction: None }
    }

    /// Its own cell has only its version, which is the answer to the commit.
    pub fn of_transaction(position: Position, logged: Logged, committed_at: u64) -> Entry {
        let cell = Cell { content: Versioned::of(0, position.version()), ..Cell::default() };
        let key = logged.rows.first().map_or(0, |(key, _)| *key);
        Entry {
            transaction: Some(Rc::new(logged)),
            ..Entry::new(position, key, Change::Transaction, cell, committed_at)
        }
    }

    /// The rows that it leaves behind in the table.
    pub fn rows(&self) -> impl Iterator<Item = (KeyId, Cell)> + '_ {
        let several =
            self.transaction.iter().filter(|logged| logged.stage.commits()).flat_map(|logged| &logged.rows);
        self.change.is_of_a_row().then(|| (self.key, self.row())).into_iter().chain(several.copied())
    }

    /// The rows that callers have written with it.
    pub fn writes(&self) -> impl Iterator<Item = (KeyId, Cell)> + '_ {
        self.rows().filter(|_| matches!(self.change, Change::Write | Change::Transaction))
    }

    pub fn position(&self) -> Position {
        Position::of_version(self.version)
    }

    pub fn sequence(&self) -> u64 {
        self.position().sequence
    }

    /// The row that it leaves behind, in the table or its ghost.
    pub fn row(&self) -> Cell {
        match self.change {
            Change::Remove => Cell::default(),
            _ => self.cell,
        }
    }

    /// The number of the schema change that it makes.
    pub fn schema_change(&self) -> u64 {
        self.cell.content.value
    }

    /// Rows that a replica has to write anew to execute it.
    pub fn rebuilt_rows(&self) -> u32 {
        if self.change == Change::Rebuild { self.cell.count } else { 0 }
    }

    /// Bytes in the log and on the wire.
    pub fn bytes(&self) -> u32 {
        let rows = self.transaction.iter().flat_map(|logged| &logged.rows);
        rows.fold(40 + self.cell.bytes, |sum, (_, cell)| sum.saturating_add(28).saturating_add(cell.bytes))
    }
}

impl faultline_raft::Entry for Entry {
    fn term(&self) -> u32 {
        self.position().epoch
    }

    fn size(&self) -> u32 {
        self.bytes()
    }

    fn voters(&self) -> Option<Members> {
        (self.change == Change::Voters).then_some(Members(self.cell.count))
    }
}

/// What a transaction carries that makes the schema change of a number; a rebuild writes so many rows anew.
pub fn schema_cell(number: u64, rows: u32) -> Cell {
    Cell { content: Versioned::of(number, 0), bytes: 0, count: rows }
}

/// Where an epoch starts: after the transaction with number `base`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EpochStart {
    pub epoch: u32,
    pub base: u64,
    /// What came after the base was undone by a restore.
    pub is_restore: bool,
}

impl EpochStart {
    /// As its first transaction shows it.
    pub fn of(first: Position) -> EpochStart {
        EpochStart { epoch: first.epoch, base: first.sequence - 1, is_restore: false }
    }
}

/// Epochs that a node remembers; older ones are forgotten and whoever needs them takes a snapshot.
pub const EPOCHS_MAX: usize = 256;

/// Adds an epoch, forgetting the oldest one where there are too many.
pub fn start_epoch(epochs: &mut Vec<EpochStart>, start: EpochStart) {
    if epochs.len() == EPOCHS_MAX {
        epochs.remove(0);
    }
    epochs.push(start);
}

/// Whether a history that ends at `position` is a prefix of one with these epochs that ends at `end`.
pub fn is_prefix(position: Position, epochs: &[EpochStart], end: u64) -> bool {
    if position.sequence == 0 {
        return true;
    }
    match epochs.iter().position(|start| start.epoch == position.epoch) {
        None => false,
        Some(at) => {
            let epoch_end = epochs.get(at + 1).map_or(end, |next| next.base);
            position.sequence > epochs[at].base && position.sequence <= epoch_end
        }
    }
}
