//! The rows on the nodes of a ring, with the timestamps of their cells and their tombstones.

use crate::choice::{Candidates, choose};
use crate::table::{ChosenRow, Table};
use crate::view::{Group, NodeCard, RowState, ShownRow};
use faultline_cells::fragment::{Fragment, TableId, token_range};
use faultline_cells::marks::{INITIAL_TIMESTAMP, mark_key, place};
use faultline_cells::row::ColumnId;
use faultline_engine::NodeId;
use faultline_rows::key::Key;
use faultline_rows::time::{DAY_US, START_US};
use faultline_rows::value::{Row, Value};
use faultline_tables::database::RingRow;
use faultline_texts::text;
use faultline_workload::operation::KeyId;
use std::rc::Rc;

/// The number of rows that are shown. Each is on only some nodes.
const ROWS: usize = 4;
/// A larger ring shows only the nodes that have one of those rows.
const NODES_MAX: usize = 9;

struct Ring<'r> {
    table: &'r Table<'r>,
    id: TableId,
    members: Vec<NodeId>,
    /// The key under which nodes keep each token range.
    ranges: Vec<KeyId>,
    now_us: i64,
}

/// Returns the number of a table's rows in a fragment, including those of which only tombstones are left.
pub fn row_count(fragment: &Fragment, table: TableId) -> u64 {
    fragment.partitions_within(table, &(i64::MIN..=i64::MAX)).map(|(_, own)| own.row_count() as u64).sum()
}

fn row_keys(fragment: &Fragment, table: TableId) -> Vec<Key> {
    let partitions = fragment.partitions_within(table, &(i64::MIN..=i64::MAX));
    partitions
        .flat_map(|(key, own)| own.rows().map(|(row, _)| mark_key(key, row, ColumnId::MARKER)))
        .collect()
}

/// Returns a timestamp as seconds of the run, unless a client has chosen one far from those.
fn timestamp_text(timestamp: i64) -> String {
    match timestamp.checked_sub(START_US).filter(|own| own.abs() < DAY_US) {
        Some(since_us) => format!("{:.3} s", since_us as f64 / 1e6),
        None => timestamp.to_string(),
    }
}

impl Ring<'_> {
    fn range_of(&self, key: &Key) -> Option<KeyId> {
        self.ranges.get(token_range(place(&key.marked().0)?.partition.token)).copied()
    }

    /// Returns what a node stores of a token range, and its hints.
    fn fragments(&self, node: NodeId, range: KeyId) -> [Rc<Fragment>; 2] {
        self.table
            .run
            .rows_at(node)
            .token_range(range)
            .unwrap_or_default()
            .map(|own| own.into_cells().unwrap_or_default())
    }

    fn replicas(&self, range: KeyId) -> Vec<NodeId> {
        self.table.run.store(self.table.outline.part).ring_replicas(range)
    }

    fn row_in(&self, fragment: &Fragment, key: &Key) -> Option<RingRow> {
        let key = key.marked().0;
        let own = place(&key)?;
        self.table.database().ring_row(
            self.table.place,
            fragment.partition(&own.partition)?,
            own.row,
            self.now_us,
        )
    }

    /// Returns each replica's version of a row.
    fn copies(&self, key: &Key) -> Vec<Option<RingRow>> {
        let Some(range) = self.range_of(key) else { return Vec::new() };
        self.replicas(range)
            .into_iter()
            .map(|node| self.row_in(&self.fragments(node, range)[0], key))
            .collect()
    }

    /// Returns the version on which the replicas will agree.
    fn merged(&self, key: &Key) -> Option<RingRow> {
        let range = self.range_of(key)?;
        self.row_in(&*self.table.run.store(self.table.outline.part).merged_row(range)?.into_cells()?, key)
    }

    fn differs(&self, key: &Key) -> bool {
        self.copies(key).windows(2).any(|pair| pair[0] != pair[1])
    }

    /// Returns the rows that differ in the token ranges whose replicas disagree.
    fn differing(&self) -> impl Iterator<Item = Key> {
        self.ranges.iter().flat_map(|range| {
            let all = Vec::from_iter(
                self.replicas(*range).into_iter().map(|node| Rc::clone(&self.fragments(node, *range)[0])),
            );
            let agree = all.windows(2).all(|pair| pair[0] == pair[1]);
            let keys = all.into_iter().filter(move |_| !agree).flat_map(|own| row_keys(&own, self.id));
            keys.filter(|key| self.differs(key))
        })
    }

    /// Returns a row's newest known values. A tombstone over a partition leaves no clustering values.
    fn values_of(&self, key: &Key, named: Option<&Row>) -> Option<Row> {
        let (table, merged) = (self.table, self.merged(key).map(|own| own.values));
        let initial = || {
            let ranges = table.database().initial_cells(table.outline.part)?;
            self.row_in(ranges.get(token_range(place(&key.marked().0)?.partition.token))?, key)
                .map(|own| own.values)
        };
        let has_key = |row: &Row| table.outline.primary_key.iter().all(|column| !row[*column].is_null());
        let is_known = merged.is_some() || table.losses.keys().any(|(mark, _)| table.row_key(mark) == *key);
        merged.filter(has_key).or_else(initial).or_else(|| named.filter(|_| is_known).cloned())
    }

    fn shown(&self, row: &ChosenRow, own: Option<&RingRow>, state: RowState) -> ShownRow {
        let live = own.filter(|own| own.is_live);
        let values = live.map(|own| Vec::from_iter(own.cells.iter().map(|cell| cell.value.clone())));
        let mut shown = self.table.shown(row, values.as_deref(), state);
        // Rows that a table's text gives have the numbers of their statements as timestamps.
        let given = self.table.database().schema().tables.iter().filter(|own| own.has_given_rows);
        let initial = INITIAL_TIMESTAMP..=INITIAL_TIMESTAMP + given.map(|own| own.rows as i64).sum::<i64>();
        for (cell, stored) in shown.cells.iter_mut().zip(live.iter().flat_map(|own| &own.cells)) {
            cell.timestamp = stored
                .timestamp
                .filter(|own| !initial.contains(own))
                .map(|own| text!("rows.timestamp", timestamp = timestamp_text(own)));
            if stored.timestamp.is_some() && stored.value == Value::Null {
                cell.text = Some(text!("rows.tombstone").to_string());
            }
        }
        if let Some(deleted) = own.and_then(|own| own.deleted).filter(|_| live.is_none()) {
            let tombstone = text!("rows.state.tombstone", timestamp = timestamp_text(deleted));
            shown.label =
                if state == RowState::Deleted { tombstone } else { format!("{}: {tombstone}", shown.label) };
        }
        shown
    }

    fn row(&self, node: NodeId, row: &ChosenRow, merged: Option<&RingRow>) -> Vec<ShownRow> {
        let Some(range) = self.range_of(&row.key) else { return Vec::new() };
        let [own, hint] = self.fragments(node, range).map(|fragment| self.row_in(&fragment, &row.key));
        let is_lost = self.table.lost_write(row).is_some();
        let state = match &own {
            None if is_lost && merged.is_none() => RowState::Lost,
            None => RowState::Missing,
            Some(own) if Some(own) != merged => RowState::Stale,
            Some(own) if !own.is_live => RowState::Deleted,
            Some(_) if is_lost => RowState::BeforeLoss,
            Some(_) if self.table.is_just_written(row) => RowState::JustWritten,
            Some(_) => RowState::Current,
        };
        let stored = self.replicas(range).contains(&node).then(|| self.shown(row, own.as_ref(), state));
        stored.into_iter().chain(hint.map(|own| self.shown(row, Some(&own), RowState::Hint))).collect()
    }

    fn card(&self, node: NodeId, rows: &[(&ChosenRow, Option<RingRow>)]) -> NodeCard {
        let (trouble, count) = (self.table.trouble_of(node), |range: &KeyId| {
            row_count(&self.fragments(node, *range)[0], self.id)
        });
        let is_stored = |(row, _): &&(&ChosenRow, _)| {
            let (key, range) = (row.key.marked().0, self.range_of(&row.key));
            place(&key).zip(range).is_some_and(|(own, range)| {
                self.fragments(node, range)[0]
                    .partition(&own.partition)
                    .is_some_and(|partition| partition.row(own.row).is_some())
            })
        };
        NodeCard {
            title: String::new(),
            node: node.0,
            state: trouble.clone().unwrap_or_default(),
            is_primary: false,
            is_hurt: trouble.is_some(),
            rows: rows.iter().flat_map(|(row, merged)| self.row(node, row, merged.as_ref())).collect(),
            more: self.ranges.iter().map(count).sum::<u64>() - rows.iter().filter(is_stored).count() as u64,
        }
    }
}

/// Returns the group of the ring's nodes, and the rows that it shows.
pub fn groups(table: &Table, candidates: &Candidates) -> (Vec<Group>, Vec<ChosenRow>) {
    let (run, database) = (table.run, table.database());
    let Some(id) = database.ring_id_of(table.place) else { return Default::default() };
    let ring = Ring {
        table,
        id,
        members: run.store(table.outline.part).ring_members(),
        ranges: run.blueprint().traffic.keys.token_range_keys().collect(),
        now_us: START_US + (run.world().now().0 / 1_000) as i64,
    };
    let recent = candidates.recent.iter().filter(|key| ring.differs(key)).cloned();
    let initial = database.initial_cells(table.outline.part).unwrap_or_default();
    let first = initial.iter().flat_map(|range| row_keys(range, id)).chain(candidates.recent.iter().cloned());
    let differing = recent.chain(ring.differing()).take(1);
    let rows = table.with_writes(choose(
        candidates,
        ROWS,
        |key, named| ring.values_of(key, named),
        differing,
        first,
    ));
    let merged = Vec::from_iter(rows.iter().map(|row| (row, ring.merged(&row.key))));
    let has_row = |node: &&NodeId| {
        merged.iter().any(|(row, merged)| !ring.row(**node, row, merged.as_ref()).is_empty())
    };
    let nodes = ring.members.iter().filter(|node| ring.members.len() <= NODES_MAX || has_row(node));
    let nodes = nodes.map(|node| ring.card(*node, &merged)).collect();
    (vec![Group { title: String::new(), nodes }], rows)
}

/// Returns the id of the last write to a followed column, as all replicas together have it.
pub fn last_write(table: &Table, mark: &Key) -> Option<u64> {
    let key = mark.marked().0;
    let own = place(&key)?;
    let range =
        table.run.blueprint().traffic.keys.token_range_keys().nth(token_range(own.partition.token))?;
    Some(table.run.store(table.outline.part).merged_row(range)?.into_cells()?.mark(&own)?.write)
}
