//! A ring node as a replica of cells: reads, read repair, counter shards, purging, and a look at its data.

use super::requests::{by_key, keys_of};
use super::send;
use crate::cell_message::{CellMessage, StatementNumber};
use crate::commit_log::{Content, RingDisk, RingRecord};
use crate::consistency::ConsistencyLevel;
use crate::message::RingHost;
use crate::ring_node::RingNode;
use crate::ring_node::storage::AskedRows;
use crate::row::Row;
use crate::settings::RingSettings;
use crate::storage::log_disk::Change;
use crate::storage::sorted_table::SortedTable;
use crate::timer::RingToken;
use faultline_cells::fragment::Fragment;
use faultline_cells::selection::Selection;
use faultline_cells::statement::{Call, Increment, Schema, inspect, wall_clock_us};
use faultline_engine::custody::Report;
use faultline_engine::{Context, DiskImage, NodeId, SimDuration, Stream, Ticket};
use faultline_rows::answer::{Output, SqlError};
use faultline_workload::holding::Medium;
use faultline_workload::operation::{KeyId, OperationId};
use std::rc::Rc;

impl RingNode {
    /// Puts this replica's share of a scenario's tables on its disk, before the run begins. Returns that disk.
    pub(in crate::ring_node) fn with_initial_cells<P: RingHost>(
        &self,
        disk: &RingDisk,
        ctx: &mut Context<P>,
    ) -> Option<RingDisk> {
        let (keys, mut disk) = (&self.settings.keys, ctx.is_first_start().then(|| disk.clone())?);
        let cells = keys.initial_cells()?;
        let own = keys
            .token_range_keys()
            .zip(cells.iter())
            .filter(|(key, cells)| !cells.is_empty() && (*key == keys.schema_key() || self.is_replica(*key)));
        let rows = own.map(|(key, cells)| (key, Row::Cells(Rc::clone(cells))));
        let records: Vec<RingRecord> = match &self.settings.storage {
            Some(storage) => {
                let rows = rows.map(|(key, row)| (keys.rank(key), row)).collect();
                let added = vec![Rc::new(SortedTable::new(
                    1,
                    0,
                    rows,
                    self.settings.rows_per_partition,
                    storage.false_positives,
                ))];
                vec![RingRecord {
                    key: 0,
                    content: Content::Tables(Change { removed: Rc::default(), added, flushed: None }),
                }]
            }
            None => rows.map(|(key, row)| RingRecord { key, content: Content::Row(row) }).collect(),
        };
        for record in records {
            disk.apply(record.clone());
            ctx.disk_preload(record);
        }
        Some(disk)
    }

    /// Returns this node's cells of each token range, as an observer. A node that is down has only its disk.
    pub fn cells(&self, medium: Medium<RingDisk>) -> impl Iterator<Item = (KeyId, Rc<Fragment>)> {
        let keys = &self.settings.keys;
        keys.token_range_keys().filter_map(move |key| {
            let row = match medium {
                Medium::Memory => self.row(key),
                Medium::Disk(disk) => disk.row(key, keys),
            };
            Some((key, row.into_cells()?))
        })
    }

    /// Returns the cells of the last proposal that this acceptor has accepted for a token range.
    pub(in crate::ring_node) fn proposed_cells(&self, medium: Medium<RingDisk>, key: KeyId) -> Row {
        let acceptors =
            if let Medium::Disk(disk) = medium { &disk.cell_acceptors } else { &self.statements.acceptors };
        Row::of_cells(acceptors.get(&key).map(|own| own.accepted.update.clone()).unwrap_or_default())
    }

    pub(in crate::ring_node) fn cell_batches<'n>(
        &'n self,
        medium: Medium<'n, RingDisk>,
    ) -> impl Iterator<Item = Row> {
        let batches =
            if let Medium::Disk(disk) = medium { &disk.cell_batches } else { &self.statements.batchlog };
        batches.values().cloned().map(Row::of_cells)
    }

    /// Returns whether this node coordinates a statement, or keeps a batch that is not written yet.
    pub fn has_open_statements(&self) -> bool {
        self.statements.len() > 0 || self.statements.has_logged_batches()
    }

    /// Evaluates a `SELECT` on this node's own data, as an observer. A node that is down has only its disk.
    pub fn inspect(&self, medium: Medium<RingDisk>, call: &Call, now_us: i64) -> Result<Output, SqlError> {
        inspect(call, &Vec::from_iter(self.cells(medium).map(|(_, cells)| cells)), now_us)
    }

    /// Returns the CPU time that a message takes. As in Cassandra, a replica stops reading rows once the request has timed
    /// out, so that its coordinator ignores the reply.
    pub fn cell_service(
        &self,
        message: &CellMessage,
        waited: SimDuration,
        stream: &mut Stream,
    ) -> SimDuration {
        let settings = &self.settings;
        match message {
            CellMessage::Read { selection, .. } | CellMessage::Prepare { selection, .. } => {
                let rows = settings
                    .row_service
                    .sample(stream)
                    .0
                    .saturating_mul(self.select(selection).rows_examined);
                settings.read_service.sample(stream)
                    + SimDuration(rows.min(settings.request_timeout.0.saturating_sub(waited.0)))
            }
            CellMessage::Count { .. } => settings.read_service.sample(stream),
            CellMessage::StoreBatch { .. } | CellMessage::Schema { .. } | CellMessage::Propose { .. } => {
                settings.write_service.sample(stream) + settings.encryption.per_io
            }
            _ => SimDuration::ZERO,
        }
    }

    pub(super) fn on_read_cells<P: RingHost>(
        &mut self,
        asker: (NodeId, Ticket),
        selection: Selection,
        is_digest: bool,
        ctx: &mut Context<P>,
    ) {
        let first = *keys_of(&selection, &self.settings.keys).start();
        self.keys_asked.add(first, 1);
        self.read(asker, AskedRows::Cells(first, Rc::new(selection)), is_digest, ctx);
    }

    /// Returns the selected part of this replica's data, with its tombstones.
    pub(in crate::ring_node) fn select(&self, selection: &Selection) -> Fragment {
        selection.read(&Vec::from_iter(
            keys_of(selection, &self.settings.keys).filter_map(|key| self.row_to_show(key).into_cells()),
        ))
    }

    /// Stores a read repair, which can span many keys. Returns false if there was no room for all of it.
    pub(in crate::ring_node) fn store_repaired_cells<P: RingHost>(
        &mut self,
        cells: &Fragment,
        ctx: &mut Context<P>,
    ) -> bool {
        by_key(cells, &self.settings.keys).into_iter().all(|(key, part)| {
            let row = Row::of_cells(part);
            !self.row(key).lacks(&row) || self.store(key, &row, ctx)
        })
    }

    /// Leads an update of counters. After a restart the node uses new shards, because it may have lost its latest
    /// sums.
    pub(super) fn on_count<P: RingHost>(
        &mut self,
        asker: (NodeId, StatementNumber),
        id: OperationId,
        (key, increments): (KeyId, &[Increment]),
        level: ConsistencyLevel,
        ctx: &mut Context<P>,
    ) {
        let actor = u64::from(self.index) << 32 | u64::from(ctx.incarnation());
        let mut update = Fragment::default();
        update.written_us = wall_clock_us(ctx.local_time());
        for increment in increments {
            let shard = increment.applied_to(&self.row(key).into_cells().unwrap_or_default(), actor);
            update.merge(&shard);
            self.merge_in_memory(key, &Row::of_cells(shard));
        }
        self.write_cells(asker, id, (key, update), level, ctx);
    }

    /// Sends a reply once everything that this node has appended to its commit log is durable.
    pub(super) fn send_when_synced<P: RingHost>(
        &mut self,
        to: NodeId,
        message: CellMessage,
        ctx: &mut Context<P>,
    ) {
        let reply = self.statements.next_number();
        self.statements.unsynced.insert(reply, (to, message));
        ctx.disk_sync(RingToken::CellsSynced { reply });
    }

    pub(in crate::ring_node) fn cells_synced<P: RingHost>(&mut self, reply: u64, ctx: &mut Context<P>) {
        if let Some((to, message)) = self.statements.unsynced.remove(&reply) {
            send(to, message, ctx);
        }
    }

    /// Purges the cells of a node without a log-structured store. Returns the number of keys that changed.
    pub(in crate::ring_node) fn purge_cells<P: RingHost>(&mut self, ctx: &mut Context<P>) -> usize {
        let Some(schema) = self.schema() else { return 0 };
        let mut changed = 0;
        for key in self.settings.keys.token_range_keys() {
            if let Some(row) = purged(&self.row(key), &*schema, &self.settings, ctx.local_time()) {
                *self.rows.entry(key) = row.clone();
                ctx.disk_append(RingRecord { key, content: Content::Replaced(row) });
                changed += 1;
            }
        }
        if changed > 0 {
            ctx.report(Report::Purged { key: None });
        }
        changed
    }
}

/// Returns a row of cells without what is past its grace period, or `None` if nothing is.
pub(in crate::ring_node) fn purged(
    row: &Row,
    schema: &dyn Schema,
    settings: &RingSettings,
    local_time_ns: u64,
) -> Option<Row> {
    let Row::Cells(stored) = row else { return None };
    let mut kept = Fragment::clone(stored);
    kept.purge(schema, wall_clock_us(local_time_ns), (settings.gc_grace.0 / 1_000) as i64);
    (kept != **stored).then(|| Row::of_cells(kept))
}
