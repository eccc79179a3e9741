//! The writes that a server holds: table rows, unapplied transactions, and the binlog that connectors read.

use super::MySql;
use crate::binlog::{Change, CommitStep, Entry, Position};
use crate::event::SqlHost;
use crate::holding::visit_rows;
use crate::record::MySqlDisk;
use crate::tables::Tables;
use faultline_engine::Context;
use faultline_engine::custody::{Effect, Release, Report, Write};
use faultline_rows::key::IndexId;
use faultline_workload::holding::{
    Custody, Held, Holder, Inspection, Medium, Reader, Span, StorageState, Visit, visit_writes,
};
use faultline_workload::operation::{KeyId, Request};
use faultline_workload::transaction::TransactionId;

impl MySql {
    fn tables_in<'s>(&'s self, medium: Medium<'s, MySqlDisk>) -> &'s Tables {
        match medium {
            Medium::Memory => &self.tables,
            Medium::Disk(disk) => &disk.tables,
        }
    }

    /// Returns whether a row has moved to another shard, so that the local copy only awaits removal.
    fn has_given_away(&self, key: KeyId) -> bool {
        let first = self.settings.first_map.shards[self.shard].range;
        self.knows_range && self.range != first && {
            let point = self.settings.point(key);
            first.is_some_and(|range| range.contains(point))
                && !self.range.is_some_and(|range| range.contains(point))
                // The row can be moving back, and the server may not yet know that it has arrived.
                && !self.import.as_ref().is_some_and(|import| import.range().contains(point))
        }
    }

    /// Returns whether the server takes a row for its shard's own. `None` if it does not know its range, or if
    /// the row may become its own at any moment, because a range move has reached the cut-over.
    pub fn claims(&self, key: KeyId) -> Option<bool> {
        let is_arriving = || self.import.as_ref().is_some_and(|import| import.is_cutting_over());
        let owns = self.owns(key);
        (self.knows_range && (owns || !is_arriving())).then_some(owns)
    }

    /// Returns whether the binlog has purged entries after `version`, so that a connector resuming there
    /// would find a gap.
    pub fn has_dropped_after(&self, version: u64) -> bool {
        Position::of_version(version).sequence + 1 < self.log.first()
    }

    pub(super) fn report_leading<P: SqlHost>(&self, is_restore: bool, ctx: &mut Context<P>) {
        ctx.report(Report::Leads { shard: self.shard as u16, epoch: self.epoch.into(), is_restore });
    }

    /// Reports a transaction's changes to the primary's rows to the ledger, which tracks where each write is
    /// held. Called just before the commit.
    pub(super) fn report_commit<P: SqlHost>(
        &self,
        entry: &Entry,
        query: Option<&Request>,
        ctx: &mut Context<P>,
    ) {
        let shard = self.shard as u16;
        let single = query.filter(|request| request.is_write());
        let effect = single.map_or(Effect::Set, |request| request.as_write().effect);
        for (key, cell) in entry.writes() {
            let write = Write { key, id: cell.content.value, effect };
            ctx.report(Report::Stored { shard, write, version: cell.content.version });
        }
        match entry.transaction.as_deref() {
            Some(logged) if logged.id != TransactionId::default() => self.report_marks(logged, ctx),
            // A range move copies marks with their rows, and removes them afterwards.
            Some(logged)
                if logged
                    .changes
                    .iter()
                    .any(|own| own.key.index() == IndexId::MARKS && own.content.is_none()) =>
            {
                ctx.report(Report::Discarded { key: None, why: Release::Moved });
            }
            _ => {}
        }
        if entry.change == Change::Remove {
            ctx.report(Report::Discarded { key: Some(entry.key), why: Release::Moved });
        }
        let Some(aborted) =
            entry.transaction.as_ref().filter(|logged| logged.stage == CommitStep::AbortPrepared)
        else {
            return;
        };
        for (key, content) in
            self.prepared().iter().filter(|part| part.id == aborted.id).flat_map(|part| part.contents())
        {
            ctx.report(Report::Released { key, id: content.value, reading: None, why: Release::RolledBack });
        }
    }
}

impl Holder for MySql {
    type Disk = MySqlDisk;

    fn row(&self, medium: Medium<MySqlDisk>, key: KeyId, visit: Visit) {
        let content = self.tables_in(medium).last_write(key, &self.settings.keys);
        if content.version > 0 && !self.has_given_away(key) {
            visit(Held::new(key, content, Custody::Table));
        }
    }

    fn pending(&self, medium: Medium<MySqlDisk>, visit: Visit) {
        for (key, content) in self.tables_in(medium).prepared().iter().flat_map(|part| part.contents()) {
            visit(Held::new(key, content, Custody::Buffered));
        }
        match medium {
            Medium::Memory => {
                // A primary's uncommitted transactions can still be abandoned.
                let custody = if self.is_primary() { Custody::InTransit } else { Custody::Unapplied };
                visit_rows(MySql::pending(self), custody, visit);
                let waiting =
                    self.suspended.iter().map(|suspended| &suspended.query).chain(self.lock_waiters.iter());
                let logins = self.logins.iter().map(|(_, request, _)| request);
                visit_writes(waiting.map(|query| &query.request).chain(logins), Custody::InTransit, visit);
            }
            Medium::Disk(disk) => {
                let unapplied =
                    disk.raft.iter().flat_map(|raft| raft.log.between(disk.position().sequence, u64::MAX));
                visit_rows(unapplied, Custody::Unapplied, visit);
            }
        }
    }

    fn unread(&self, medium: Medium<MySqlDisk>, reader: &Reader, visit: Visit) {
        let shard = self.shard as u16;
        let after = reader.position(shard).unwrap_or(0);
        match medium {
            _ if !(reader.wants)(shard) => {}
            Medium::Memory => visit_rows(self.entries_after(after), Custody::Buffered, visit),
            Medium::Disk(disk) => {
                let newest_first = disk.log.iter().flat_map(|log| log.iter().rev());
                visit_rows(
                    newest_first.take_while(|entry| entry.position().version() > after),
                    Custody::Buffered,
                    visit,
                );
            }
        }
    }

    fn spans(&self, medium: Medium<MySqlDisk>) -> Vec<Span> {
        let (log, position) = match medium {
            Medium::Memory => (Some(&self.log), self.executed),
            Medium::Disk(disk) => (disk.log.as_ref(), disk.position()),
        };
        let oldest =
            log.and_then(|log| log.get(log.first())).map_or(u64::MAX, |entry| entry.position().version());
        vec![Span { shard: self.shard as u16, oldest, position: position.version() }]
    }

    fn shard(&self) -> Option<u16> {
        Some(self.shard as u16)
    }

    fn show(&self, at: &mut Inspection) -> bool {
        let rows = at.stored_as;
        rows.iter().for_each(|row| show_row(self, *row, at));
        let range = self.range().or(self.settings.first_map.shards[self.shard].range);
        rows.first().zip(range).is_some_and(|(row, range)| range.contains(self.settings.point(*row)))
    }
}

/// Lists, for display, a row's committed value, the versions that snapshots see, and the writes that are not
/// applied yet.
fn show_row(server: &MySql, row: KeyId, at: &mut Inspection) {
    let (disk, is_up) = (at.disk.downcast_ref::<MySqlDisk>(), at.is_up);
    let durable = disk.map(|disk| disk.tables.row(row).content).unwrap_or_default();
    let shown = if is_up { server.row(row).content } else { durable };
    // A Raft server applies only what its log has, and a majority has that on disk.
    at.content(
        &shown,
        if durable.version >= shown.version || server.raft().is_some() {
            StorageState::Durable
        } else {
            StorageState::InMemory
        },
    );
    let manager = server.manager().filter(|_| is_up);
    for (id, cell) in manager.map(|manager| manager.snapshot_versions(row)).unwrap_or_default() {
        at.content(&cell.content, StorageState::SnapshotOf(server.operation_of(id).unwrap_or_default()));
    }
    let prepared = match disk {
        Some(disk) if !is_up => disk.tables.prepared(),
        _ => server.prepared(),
    };
    let prepared =
        prepared.iter().flat_map(|part| part.rows.iter().copied()).map(|row| (row, StorageState::Prepared));
    let is_committed = |entry: &Entry| match server.raft() {
        Some(raft) => entry.sequence() <= raft.commit_index(),
        None => is_up && !server.is_primary(),
    };
    let unapplied_on_disk = match disk {
        Some(disk) if !is_up => {
            disk.raft.as_ref().map(|raft| raft.log.between(disk.position().sequence, u64::MAX))
        }
        _ => None,
    };
    let pending = server.pending().chain(unapplied_on_disk.into_iter().flatten()).flat_map(|entry| {
        let state = if is_committed(entry) { StorageState::Unapplied } else { StorageState::Uncommitted };
        entry.rows().map(move |row| (row, state))
    });
    let open = manager
        .and_then(|manager| manager.uncommitted(row))
        .map(|(_, cell)| ((row, cell), StorageState::Uncommitted));
    let mut listed = Vec::new();
    for ((_, cell), state) in prepared.chain(pending).chain(open).filter(|((key, _), _)| *key == row) {
        if !listed.contains(&cell.content.value) {
            listed.push(cell.content.value);
            at.content(&cell.content, state);
        }
    }
}
