//! Backup store: it keeps full copies (snapshots) of every shard, and the shard's list of writes (binlog).
//!
//! Models an object store for backups. It takes a snapshot of each shard at an interval (as XtraBackup 8.0 or MySQL's CLONE
//! do). At another interval it fetches the binlog since that snapshot (as mysqlbinlog does from a remote server). Snapshots
//! and binlog come from a replica, as long as that replica answers. When a shard loses all its disks, the writes since the
//! last fetch are lost. This is the recovery point.
//!
//! To restore a shard to a given time, a server fetches the newest snapshot from before that time, page by page. Then it
//! repeats the writes of the binlog up to that time. The time that all this takes is the recovery time.
//!
//! Simplified: the store has as many cores as it needs. Only its stored data and its traffic cost money. Pages are sent and
//! kept unchanged. Taking a snapshot takes no longer for a larger table, as with a snapshot of the volume; restoring it does.
//!
//! Left out: incremental snapshots, checking backups by restoring them.

use super::backup_archive::{Archive, Snapshot};
use super::binlog::{Entry, EpochStart, Position};
use super::event::{SqlHost, SqlTimer};
use super::message::{Fetch, SqlMessage};
use super::record::{BackupChange, BackupDisk, BackupRecord, SqlRecord};
use super::settings::{Backups, SqlSettings};
use super::shard_map::{KeyRange, ShardEntry};
use super::tables::{Outline, Tables};
use faultline_engine::custody::{Release, Report};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_rows::pages::{File, bytes_of};
use faultline_workload::holding::{Holder, Medium, Span, Visit};
use faultline_workload::operation::Cell;
use faultline_workload::operation::KeyId;
use std::rc::Rc;

/// Time to wait for a server's reply before the backup store tries the shard's next server.
const ANSWER_WITHIN: SimDuration = SimDuration::from_ms(2_000);
/// Maximum number of transactions in one reply to a restoring server.
const LOG_ENTRIES: usize = 2_000;

/// A snapshot that is being fetched.
#[derive(Clone)]
struct PartialSnapshot {
    snapshot: Snapshot,
    next_page: usize,
}

/// One shard's backup archive and the state of its current fetch.
#[derive(Clone)]
struct ShardBackup {
    archive: Archive,
    /// Index of the server to fetch from, modulo the number of servers in the shard.
    source: usize,
    asked: Option<SimTime>,
    taking: Option<PartialSnapshot>,
    snapshot_due: SimTime,
    /// The size of the shard's declared rows that the run does not have.
    unsimulated_bytes: u64,
}

/// A node that fetches and stores the snapshots and binlogs of all shards.
#[derive(Clone)]
pub struct BackupStore {
    settings: Rc<SqlSettings>,
    backups: Backups,
    shard_backups: Vec<ShardBackup>,
}

fn unsimulated_bytes(settings: &SqlSettings, range: KeyRange) -> Option<u64> {
    let initial = settings.keys.initial_rows(range.points())?;
    Some(bytes_of(&Vec::from_iter(initial.schema()?.files(&initial).iter().map(File::unsimulated))))
}

impl BackupStore {
    pub fn new(settings: Rc<SqlSettings>, backups: Backups) -> BackupStore {
        let shard_backup = |entry: &ShardEntry| ShardBackup {
            archive: Archive::default(),
            // The last server starts as a replica, if the shard has replicas.
            source: entry.nodes.len() - 1 - usize::from(settings.replica_delay.is_some()),
            asked: None,
            taking: None,
            snapshot_due: SimTime::ZERO,
            unsimulated_bytes: entry.range.and_then(|own| unsimulated_bytes(&settings, own)).unwrap_or(0),
        };
        let shard_backups = settings.first_map.shards.iter().map(shard_backup).collect();
        BackupStore { shard_backups, backups, settings }
    }

    pub fn settings(&self) -> &SqlSettings {
        &self.settings
    }

    /// Returns a shard's number of snapshots and the position of its last archived transaction.
    pub fn kept(&self, shard: usize) -> (usize, Option<Position>) {
        let archive = &self.shard_backups[shard].archive;
        (archive.snapshots(), archive.end())
    }

    /// Returns the total size of all backups in bytes.
    pub fn bytes(&self) -> u64 {
        let of_shard =
            |own: &ShardBackup| own.archive.bytes() + own.archive.snapshots() as u64 * own.unsimulated_bytes;
        self.shard_backups.iter().map(of_shard).sum()
    }

    /// Returns the time between two fetches from a shard.
    fn interval(&self) -> SimDuration {
        self.backups.binlog_every.min(self.backups.snapshot_every)
    }

    pub fn on_start<P: SqlHost>(&mut self, disk: &BackupDisk, ctx: &mut Context<P>) {
        for (shard_backup, archive) in self.shard_backups.iter_mut().zip(&disk.archives) {
            shard_backup.archive = archive.clone();
        }
        ctx.set_timer(self.interval(), SqlTimer::Backup);
    }

    pub fn on_timer<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        for shard in 0..self.shard_backups.len() {
            let (shard_backup, nodes) =
                (&mut self.shard_backups[shard], &self.settings.first_map.shards[shard].nodes);
            match shard_backup.asked {
                Some(asked) if now.since(asked) < ANSWER_WITHIN => continue,
                Some(_) if ctx.is_receiving(nodes[shard_backup.source % nodes.len()]) => {
                    shard_backup.asked = Some(now);
                    continue;
                }
                Some(_) => {
                    shard_backup.taking = None;
                    shard_backup.source += 1;
                }
                None => {}
            }
            self.pull(shard, ctx);
        }
        ctx.set_timer(self.interval(), SqlTimer::Backup);
    }

    fn pull<P: SqlHost>(&mut self, shard: usize, ctx: &mut Context<P>) {
        let nodes = &self.settings.first_map.shards[shard].nodes;
        let shard_backup = &mut self.shard_backups[shard];
        let now = ctx.monotonic();
        shard_backup.asked = Some(now);
        // If snapshots are more frequent than fetches of the binlog, they leave nothing for those to fetch.
        let uses_binlog = self.backups.binlog_every <= self.backups.snapshot_every;
        let after = shard_backup
            .archive
            .end()
            .filter(|_| uses_binlog && now < shard_backup.snapshot_due && !shard_backup.archive.is_full());
        ctx.send(nodes[shard_backup.source % nodes.len()], SqlMessage::BackupPull { after });
    }

    /// Returns the shard of `server` if a backup request to that server is outstanding.
    fn asks(&mut self, server: NodeId) -> Option<usize> {
        let shards = &self.settings.first_map.shards;
        let shard = shards.iter().position(|entry| entry.nodes.contains(&server))?;
        let (nodes, shard_backup) = (&shards[shard].nodes, &self.shard_backups[shard]);
        (shard_backup.asked.is_some() && nodes[shard_backup.source % nodes.len()] == server).then_some(shard)
    }

    fn store<P: SqlHost>(&mut self, shard: usize, change: BackupChange, ctx: &mut Context<P>) {
        let record = BackupRecord { shard: shard as u16, keep: self.backups.snapshots, change };
        record.apply(&mut self.shard_backups[shard].archive);
        ctx.disk_append(SqlRecord::Backup(record));
        ctx.disk_sync_background();
    }

    pub fn on_entries<P: SqlHost>(
        &mut self,
        server: NodeId,
        entries: Rc<[Entry]>,
        end: u64,
        ctx: &mut Context<P>,
    ) {
        let Some(shard) = self.asks(server).filter(|shard| self.shard_backups[*shard].taking.is_none())
        else {
            return;
        };
        self.shard_backups[shard].asked = None;
        if !entries.is_empty() {
            self.store(shard, BackupChange::Entries(entries), ctx);
            if self.shard_backups[shard].archive.end().is_some_and(|kept| kept.sequence < end) {
                self.pull(shard, ctx);
            }
        }
    }

    pub fn on_snapshot_offer<P: SqlHost>(
        &mut self,
        server: NodeId,
        (position, taken): (Position, u64),
        epochs: Rc<[EpochStart]>,
        outline: Outline,
        ctx: &mut Context<P>,
    ) {
        if let Some(shard) = self.asks(server) {
            let snapshot = Snapshot { taken, position, epochs, tables: Tables::outlined(outline) };
            self.shard_backups[shard].taking = Some(PartialSnapshot { snapshot, next_page: 0 });
            ctx.send(server, SqlMessage::SnapshotPull { page: 0 });
        }
    }

    pub fn on_snapshot_page<P: SqlHost>(
        &mut self,
        server: NodeId,
        page: u32,
        rows: Rc<Vec<Cell>>,
        ctx: &mut Context<P>,
    ) {
        let Some(shard) = self.asks(server) else {
            return;
        };
        let shard_backup = &mut self.shard_backups[shard];
        let Some(taking) = shard_backup.taking.as_mut().filter(|taking| taking.next_page == page as usize)
        else {
            return;
        };
        shard_backup.asked = Some(ctx.monotonic());
        taking.snapshot.tables.replace_page(page as usize, rows);
        taking.next_page += 1;
        if taking.next_page < taking.snapshot.tables.page_count() {
            ctx.send(server, SqlMessage::SnapshotPull { page: page + 1 });
        } else if let Some(PartialSnapshot { snapshot, .. }) = shard_backup.taking.take() {
            shard_backup.asked = None;
            shard_backup.snapshot_due = ctx.monotonic() + self.backups.snapshot_every;
            self.store(shard, BackupChange::Snapshot(Rc::new(snapshot)), ctx);
            ctx.report(Report::Discarded { key: None, why: Release::Retention });
        }
    }

    /// Serves a snapshot offer, a page or binlog entries to a server that is restoring a shard.
    pub fn on_fetch<P: SqlHost>(
        &mut self,
        server: NodeId,
        shard: u16,
        (taken, to): (u64, u64),
        fetch: Fetch,
        ctx: &mut Context<P>,
    ) {
        let Some(shard_backup) = self.shard_backups.get(usize::from(shard)) else {
            return;
        };
        let generation = match fetch {
            Fetch::Offer => shard_backup.archive.before(to),
            Fetch::Page(_) | Fetch::Log { .. } => shard_backup.archive.taken_at(taken),
        };
        let Some(generation) = generation else {
            ctx.send(server, SqlMessage::NoBackup);
            return;
        };
        let snapshot = &generation.snapshot;
        match fetch {
            Fetch::Offer => {
                let Snapshot { taken, position, .. } = **snapshot;
                let (epochs, outline) = (Rc::clone(&snapshot.epochs), snapshot.tables.outline());
                ctx.send(server, SqlMessage::SnapshotOffer { position, taken, epochs, outline });
            }
            Fetch::Page(page) => {
                if let Some(rows) = snapshot.tables.page(page as usize) {
                    ctx.send(server, SqlMessage::SnapshotPage { page, rows });
                }
            }
            Fetch::Log { after } => {
                let (entries, is_last) = generation.after(after, to, LOG_ENTRIES);
                ctx.send(server, SqlMessage::BackupLog { after, entries: entries.into(), is_last });
            }
        }
    }
}

impl BackupStore {
    /// Returns the backup archives, indexed by shard.
    fn archives<'s>(&'s self, medium: Medium<'s, BackupDisk>) -> Vec<&'s Archive> {
        match medium {
            Medium::Memory => self.shard_backups.iter().map(|shard_backup| &shard_backup.archive).collect(),
            Medium::Disk(disk) => disk.archives.iter().collect(),
        }
    }
}

impl Holder for BackupStore {
    type Disk = BackupDisk;

    fn row(&self, medium: Medium<BackupDisk>, key: KeyId, visit: Visit) {
        self.archives(medium)
            .into_iter()
            .for_each(|archive| archive.visit_row(key, &self.settings.keys, visit));
    }

    fn pending(&self, medium: Medium<BackupDisk>, visit: Visit) {
        self.archives(medium).into_iter().for_each(|archive| archive.visit_entries(visit));
    }

    fn spans(&self, medium: Medium<BackupDisk>) -> Vec<Span> {
        let span = |(archive, shard): (&Archive, u16)| {
            let oldest = archive.start()?.version();
            Some(Span { shard, oldest, position: oldest })
        };
        self.archives(medium).into_iter().zip(0..).filter_map(span).collect()
    }
}
