//! One table of a run, with what the observers know about the writes to its rows.

use crate::view::{Cell, RowState, ShownRow};
use faultline_cells::marks::{mark_key, place};
use faultline_cells::row::ColumnId;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::sql_history::RowWrite;
use faultline_engine::{NodeId, SimDuration};
use faultline_ledger::loss::LossCause;
use faultline_rows::key::Key;
use faultline_rows::value::{Row, Value};
use faultline_tables::database::Database;
use faultline_tables::schema;
use faultline_texts::text;
use faultline_workload::operation::OperationId;
use faultline_workload::row_ids::RowIds;
use std::collections::BTreeMap;

/// How long a row counts as just written.
const JUST_NOW: SimDuration = SimDuration::from_ms(1_000);
/// Most characters of a value on a card.
const VALUE_CHARS_MAX: usize = 60;

pub struct Table<'r> {
    pub run: &'r ClusterRun,
    pub ids: &'r RowIds,
    pub place: usize,
    pub outline: &'r schema::Table,
    /// The cause of each lost write to the table, by its mark and its id.
    pub losses: BTreeMap<(Key, u64), LossCause>,
}

/// A row that the cards show. Its key is that of its mark, and on a ring that of its row marker's.
pub struct ChosenRow {
    pub key: Key,
    /// Its newest known values, of which at least the primary key is right.
    pub values: Row,
    /// Its writes, the oldest first.
    pub writes: Vec<RowWrite>,
}

impl<'r> Table<'r> {
    pub fn new(run: &'r ClusterRun, place: usize) -> Option<Table<'r>> {
        let ids = run.blueprint().traffic.keys.row_ids()?;
        let outline = &ids.database.schema().tables[place];
        let mut table = Table { run, ids, place, outline, losses: BTreeMap::new() };
        let losses =
            run.lost_row_writes().filter_map(|(id, write, cause)| Some(((ids.mark(id)?, write), cause)));
        table.losses = losses.filter(|((mark, _), _)| table.has(mark)).collect();
        Some(table)
    }

    pub fn database(&self) -> &'r dyn Database {
        &*self.ids.database
    }

    /// Returns whether a mark is of one of its rows.
    pub fn has(&self, mark: &Key) -> bool {
        self.database().table_of(mark.marked().0.index()) == Some(self.place)
    }

    /// Returns the key of the row that a mark belongs to.
    pub fn row_key(&self, mark: &Key) -> Key {
        let row = mark.marked().0;
        let on_ring = self.database().ring_id_of(self.place).and_then(|_| place(&row));
        on_ring.map_or_else(|| mark.clone(), |own| mark_key(&own.partition, own.row, ColumnId::MARKER))
    }

    /// Returns the marks by which the checkers follow a row.
    fn marks_of(&self, row: &Key) -> Vec<Key> {
        let key = row.marked().0;
        match self.database().ring_id_of(self.place).zip(place(&key)) {
            Some((id, own)) => self
                .database()
                .followed(id)
                .iter()
                .map(|column| mark_key(&own.partition, own.row, *column))
                .collect(),
            None => vec![row.clone()],
        }
    }

    /// Adds their writes to some rows.
    pub fn with_writes(&self, rows: Vec<(Key, Row)>) -> Vec<ChosenRow> {
        let marks = rows
            .iter()
            .enumerate()
            .flat_map(|(index, (key, _))| self.marks_of(key).into_iter().map(move |own| (own, index)));
        let marks = BTreeMap::from_iter(marks);
        let mut rows = Vec::from_iter(rows.into_iter().map(|(key, values)| ChosenRow {
            key,
            values,
            writes: Vec::new(),
        }));
        for write in self.run.sql_history().into_iter().flat_map(|history| history.writes()) {
            if let Some(index) = marks.get(&write.key) {
                rows[*index].writes.push(write.clone());
            }
        }
        rows
    }

    pub fn loss_of(&self, write: &RowWrite) -> Option<LossCause> {
        self.losses.get(&(write.key.clone(), write.mark.write)).copied()
    }

    /// Returns a row's latest lost write that no later write has replaced.
    pub fn lost_write<'c>(&self, row: &'c ChosenRow) -> Option<&'c RowWrite> {
        let is_last = |write: &RowWrite| {
            row.writes
                .iter()
                .rfind(|own| own.key == write.key)
                .is_some_and(|own| own.mark.write == write.mark.write)
        };
        row.writes.iter().rfind(|write| self.loss_of(write).is_some() && is_last(write))
    }

    pub fn is_just_written(&self, row: &ChosenRow) -> bool {
        row.writes.last().is_some_and(|write| self.run.world().now().since(write.at) < JUST_NOW)
    }

    /// Returns the number of rows with which the run has begun.
    pub fn initial_rows(&self) -> u64 {
        let (database, part) = (self.database(), self.outline.part);
        match database.ring_id_of(self.place).zip(database.initial_cells(part)) {
            Some((id, ranges)) => ranges.iter().map(|range| crate::ring::row_count(range, id)).sum(),
            None => database
                .initial(part, 0..=u32::MAX)
                .map_or(0, |own| own.entries_of(database.id_of(self.place)).count() as u64),
        }
    }

    /// Returns the name of the console's client that has sent an operation, or else words for the users' requests.
    pub fn sender_of(&self, operation: OperationId) -> String {
        crate::console::sender_of(self.run, operation)
    }

    pub fn name_of(&self, node: NodeId) -> &'r str {
        self.run.world().body(node).name()
    }

    /// Returns the words for a node that is down, paused or cut off.
    pub fn trouble_of(&self, node: NodeId) -> Option<String> {
        let body = self.run.world().body(node);
        let all = [
            (body.is_starting(), text!("rows.node.starting")),
            (body.is_down(), text!("rows.node.down")),
            (body.is_paused(), text!("rows.node.paused")),
        ];
        all.into_iter()
            .find_map(|(holds, words)| holds.then(|| words.to_string()))
            .or_else(|| self.cut_of(node))
    }

    /// Says from whom a node is cut off, so that the cards show the sides of a partition.
    fn cut_of(&self, node: NodeId) -> Option<String> {
        let (parted, store) = (self.run.cut_off_from(node), self.run.store(self.outline.part).nodes);
        let peers = Vec::from_iter(parted.iter().filter(|own| store.contains(own)));
        Some(match peers[..] {
            _ if parted.is_empty() => return None,
            [] => text!("rows.node.cut-off-from-callers").to_string(),
            [peer] => text!("rows.node.cut-off-from", node = self.name_of(*peer)),
            _ => text!("rows.node.cut-off-from-many", count = peers.len(), others = store.len() - 1),
        })
    }

    /// Returns one node's copy of a row. Without values, it shows the row's key.
    pub fn shown(&self, row: &ChosenRow, values: Option<&[Value]>, state: RowState) -> ShownRow {
        let cell = |column: usize| {
            let is_key = self.outline.primary_key.contains(&column) || self.outline.primary_key.is_empty();
            let value = values.or(is_key.then_some(&row.values[..])).and_then(|own| own.get(column));
            Cell { text: value.map(|own| shortened(own, VALUE_CHARS_MAX)), timestamp: None }
        };
        let label = match state {
            RowState::Current | RowState::Locked | RowState::Uncommitted => "",
            RowState::JustWritten => text!("rows.state.just-written"),
            RowState::OnItsWay => text!("rows.state.on-its-way"),
            RowState::Missing => text!("rows.state.missing"),
            RowState::Stale => text!("rows.state.stale"),
            RowState::OnlyHere => text!("rows.state.only-here"),
            RowState::Deleted => text!("rows.state.deleted"),
            RowState::Lost => text!("rows.state.lost"),
            RowState::NeverArrived => text!("rows.state.never-arrived"),
            RowState::BeforeLoss => text!("rows.state.before-loss"),
            RowState::Hint => text!("rows.state.hint"),
        };
        let cells = (0..self.outline.columns.len()).map(cell).collect();
        ShownRow { id: row.key.bytes().to_vec(), cells, state, label: label.to_string() }
    }
}

/// Returns the text of a value, or its beginning.
pub fn shortened(value: &Value, chars_max: usize) -> String {
    let text = if value.is_null() { "NULL".to_string() } else { value.to_string() };
    text.char_indices().nth(chars_max).map_or_else(|| text.clone(), |(end, _)| format!("{}…", &text[..end]))
}
