//! A MySQL server: the primary or a replica of one shard.
//!
//! Models: MySQL 8.0 with InnoDB. A server has two logs: the redo log restores rows after a crash, and the binlog lists the
//! writes for replicas. Each log is saved to disk (fsync) at every commit, after a number of commits, or at an interval.
//! Transactions that wait at the same time share one fsync (group commit). After a crash, the two logs decide which
//! transactions are recovered. Recovery takes time for each transaction since the last checkpoint. The memory for pages
//! (buffer pool) is empty after a crash.
//!
//! A row is locked from a write until its commit. Other transactions wait for the row in a queue, which has a time-out and
//! a limited length (Vitess calls that hot row protection).
//!
//! A transaction can read and write several rows. The engine, MySQL or PostgreSQL, decides how transactions are kept apart
//! at each isolation level: by row versions, locks on rows and gaps, and by rolling one of them back. Everything else,
//! replication included, is MySQL's with either engine. A transaction is one entry of the binlog.
//!
//! The servers of a shard can replicate by Raft, which has a card of its own. Otherwise replication has three modes:
//! - Asynchronous: a thread (the dump thread) sends the binlog a moment after the commit. So confirmed writes can be lost
//!   when the machine dies.
//! - Semi-synchronous (MySQL's AFTER_SYNC): the binlog is sent before the commit is visible, and a set number of replicas
//!   must confirm it. If they do not confirm in time, the primary goes on asynchronously until that many replicas have
//!   caught up, unless fencing forbids that.
//! - Synchronous: a commit waits for all replicas.
//!
//! Each transaction has a position made of an epoch and a sequence number, like MySQL's GTIDs. A replica keeps the
//! transactions that it receives in a relay log. One or more workers (appliers) execute them, and commit them in order.
//! Appliers run transactions at the same time, unless these write the same row (MySQL's WRITESET). If a server has
//! transactions that its source does not have (errant transactions), it gets a full copy of the data (the CLONE plugin).
//! Its errant transactions are counted and named.
//!
//! A schema change is instant, blocking or online. A blocking change copies the locked table (ALTER TABLE with
//! ALGORITHM=COPY), and replicas repeat it. An online change works like gh-ost 1.1: it fills a second table (the ghost
//! table), repeats the binlog on it, and needs only a short lock. Every kind of change has to wait for a long transaction,
//! and all queries wait behind the change (the metadata lock). A server can also be restored to a point in time from a
//! backup (snapshot and binlog).
//!
//! A server that restarts is read-only until the configuration service tells it its role. With fencing by lease, a primary
//! takes queries only while it has a lease. Callers without a proxy open their own connections, and a server takes only a
//! limited number of them. Without a configuration service, a server that restarts keeps the role that a person last gave
//! it, and a person has to promote a replica.
//!
//! Simplified: all kinds of data are in one table, which has only its primary key. Any error rolls a transaction back,
//! also a duplicate key. A replica's relay log is also its binlog, and recovery applies it after a crash.
//! Applying a transaction reads no pages. Writing changed pages costs nothing. An index orders rows by how often they were
//! written. Replicas confirm a write when it is on their disk, not when it is in their memory. A server with errant
//! transactions takes its full copy by itself, unless it is set to wait for a person; real MySQL never does that by itself.
//! One large scan pushes popular pages out of the buffer pool; real InnoDB protects them.
//!
//! The simulation tracks which transactions a source has sent, and which a replica has applied. So lag is the work that
//! waits in the relay log, and a promoted replica lacks the writes that had not arrived.

mod backup;
mod buffer_pool;
mod capture;
mod commit;
mod conclusion;
mod connections;
pub mod consensus;
mod errant;
mod holding;
mod locks;
mod moving;
mod point_in_time;
mod query;
mod replica;
mod schema_change;
mod source;
mod standing;
mod statements;

use crate::binlog::{BINLOG_ENTRIES_MAX, Change, Entry, EpochStart, Position};
use crate::event::{Admin, SqlEvent, SqlHost, SqlTimer, SqlToken};
use crate::message::SqlMessage;
use crate::record::{MySqlDisk, MySqlRecord, SqlRecord};
use crate::settings::{Fencing, LogSync, SqlSettings};
use crate::shard_map::KeyRange;
use crate::shard_proxy::DROP_SERVICE;
use crate::tables::Tables;
use buffer_pool::BufferPool;
use commit::Pipeline;
use connections::Connections;
use consensus::Group;
use errant::Divergence;
use faultline_engine::disk::File;
use faultline_engine::{Context, Heaviest, NodeId, PagedLog, PendingTable, SimDuration, SimTime, Stream};
use faultline_workload::operation::{Cell, KeyId, Number, OperationKind, Request, Versioned};
use locks::Locks;
use moving::{Cleanup, Frozen, Import};
pub use moving::{CopiedRows, Replayed};
use point_in_time::PointInTime;
pub use query::Execute;
use query::{Asked, Suspended, WaitingReads};
use replica::{Applying, Restoring};
use schema_change::SchemaChange;
use source::Subscriber;
pub(crate) use statements::SWEEP_EVERY;
use statements::Transactions;
use std::rc::Rc;

/// The two files of a server.
const REDO: File = File::First;
const BINLOG: File = File::Second;
/// Operations that wait for pages, and for rows, at most.
const SUSPENDED_MAX: usize = 65_536;
/// How long a server waits for a login (MySQL's `connect_timeout`).
const LOGIN_TIMEOUT: SimDuration = SimDuration::from_ms(10_000);
/// How often a primary says that it is there, and when a replica asks anew.
const SOURCE_ALIVE_EVERY: SimDuration = SimDuration::from_ms(200);
const SOURCE_CHECK_EVERY: SimDuration = SimDuration::from_ms(500);
const SOURCE_SILENT_AFTER: SimDuration = SimDuration::from_ms(1_000);
/// How often what nobody waits for goes to disk.
const BACKGROUND_SYNC_EVERY: SimDuration = SimDuration::from_ms(1_000);
/// Core time for a control message (a health check and the like), and for a page of a copy.
const CONTROL_SERVICE: SimDuration = SimDuration(20_000);
const SNAPSHOT_PAGE_SERVICE: SimDuration = SimDuration(200_000);
/// Transactions recovered in one piece of work.
const RECOVERY_PIECE: u64 = 256;

/// What the node is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Standing {
    Primary,
    /// Follows a source, once it knows one.
    Replica {
        source: Option<NodeId>,
    },
}

/// One MySQL server.
#[derive(Clone)]
pub struct MySql {
    settings: Rc<SqlSettings>,
    shard: usize,
    standing: Standing,
    /// Transactions that recovery has still to go through; none when it is over.
    recovering: Option<u64>,
    recovered: u64,
    /// The epoch it serves or follows.
    epoch: u32,
    /// Until this epoch it takes no queries as primary, and confirms nothing as replica.
    held_until: u32,
    /// The version of the map that it was last told of its shard from, and its keys.
    told_version: u32,
    range: Option<KeyRange>,
    /// False after a restart, until it is told.
    knows_range: bool,
    tables: Tables,
    buffer_pool: Option<BufferPool>,
    /// All it has, executed or not.
    log: PagedLog<Entry>,
    executed: Position,
    epochs: Vec<EpochStart>,
    suspended: PendingTable<Suspended>,
    /// Of callers without a proxy.
    connections: Connections,
    /// Callers that open a connection, and what they will ask.
    logins: PendingTable<(NodeId, Request)>,
    /// None unless its shard replicates by Raft.
    group: Option<Box<Group>>,
    // As primary.
    pipeline: Pipeline,
    locks: Locks,
    transactions: Option<Box<Transactions>>,
    lock_waiters: PendingTable<Asked>,
    subscribers: Vec<Subscriber>,
    lease_until: SimTime,
    lease_told: bool,
    /// The epoch before this one, if it was primary then too and only its number was raised.
    epoch_before: Option<u32>,
    schema_change: Option<SchemaChange>,
    /// Open transactions that have read the table, and so share its metadata lock.
    long_transactions: u32,
    frozen: Option<Frozen>,
    import: Option<Import>,
    /// Moves, and attempts to freeze, up to this one are over.
    over: (u64, u32),
    cleanup: Cleanup,
    // As replica.
    applying: Applying,
    waiting_reads: WaitingReads,
    /// Up to here everything is on disk.
    durable: u64,
    source_sequence: u64,
    source_heard: SimTime,
    /// The transaction after which it has last pulled.
    pulled: u64,
    /// On its source's clock: everything committed until then is executed here.
    fresh_at: u64,
    promoting: Option<(NodeId, u32)>,
    /// The primary of the shard as a person arranged it, where no configuration service does.
    arranged: NodeId,
    restoring: Option<Restoring>,
    point_in_time: Option<PointInTime>,
    /// The snapshot that a backup store is fetching.
    backup: Option<Tables>,
    errant: u64,
    divergence: Divergence,
    /// Queries by their key, and the time that all appliers have worked: for the forecast.
    pub keys_asked: Heaviest,
    pub applied_for: SimDuration,
}

impl MySql {
    pub fn new(settings: Rc<SqlSettings>, shard: usize) -> MySql {
        let keys = settings.keys.len();
        let storage = &settings.storage;
        MySql {
            shard,
            standing: Standing::Replica { source: None },
            recovering: None,
            recovered: 0,
            epoch: 0,
            held_until: 0,
            told_version: 0,
            range: None,
            knows_range: false,
            tables: Tables::empty(keys),
            buffer_pool: storage.buffer_pool.map(BufferPool::new),
            log: PagedLog::starting_at(1, BINLOG_ENTRIES_MAX),
            executed: Position::default(),
            epochs: Vec::new(),
            suspended: PendingTable::new(SimDuration::from_ms(60_000), SUSPENDED_MAX),
            connections: Connections::default(),
            logins: PendingTable::new(LOGIN_TIMEOUT, SUSPENDED_MAX),
            group: None,
            pipeline: Pipeline::default(),
            locks: Locks::default(),
            transactions: None,
            lock_waiters: PendingTable::new(storage.lock_wait_timeout, SUSPENDED_MAX),
            subscribers: Vec::new(),
            lease_until: SimTime::ZERO,
            lease_told: false,
            epoch_before: None,
            schema_change: None,
            long_transactions: 0,
            frozen: None,
            import: None,
            over: (0, 0),
            cleanup: Cleanup::default(),
            applying: Applying::default(),
            waiting_reads: WaitingReads::default(),
            durable: 0,
            source_sequence: 0,
            source_heard: SimTime::ZERO,
            pulled: 0,
            fresh_at: 0,
            promoting: None,
            arranged: settings.first_map.shards[shard].primary,
            restoring: None,
            point_in_time: None,
            backup: None,
            errant: 0,
            divergence: Divergence::None,
            keys_asked: Heaviest::default(),
            applied_for: SimDuration::ZERO,
            settings,
        }
    }

    pub fn settings(&self) -> &SqlSettings {
        &self.settings
    }

    /// Core time for a message that has waited for its core.
    pub fn service_time(
        &self,
        message: &SqlMessage,
        waited: SimDuration,
        stream: &mut Stream,
    ) -> SimDuration {
        match message {
            SqlMessage::Execute { remaining, .. } if remaining.is_over(waited) => DROP_SERVICE,
            SqlMessage::Execute { request, .. } => self.query_time(request, stream),
            SqlMessage::Login { ticket } => self.login_time(*ticket, stream),
            SqlMessage::SnapshotPull { .. } | SqlMessage::SnapshotPage { .. } => SNAPSHOT_PAGE_SERVICE,
            SqlMessage::Ping { .. }
            | SqlMessage::Promote { .. }
            | SqlMessage::Hold { .. }
            | SqlMessage::Shard { .. }
            | SqlMessage::Alter { .. } => CONTROL_SERVICE,
            // A replica's applier pays for what arrives, when it executes it.
            _ => SimDuration::ZERO,
        }
    }

    /// Core time for a query.
    fn query_time(&self, request: &Request, stream: &mut Stream) -> SimDuration {
        let services = &self.settings.services;
        match request.kind {
            kind if kind.is_write() => services.write.sample(stream) + self.settings.encryption.per_io,
            kind if kind.has_rows() => {
                let rows = SimDuration(services.row.sample(stream).0 * self.rows_touched(request));
                services.read.sample(stream) + rows
            }
            _ => services.read.sample(stream),
        }
    }

    /// Rows that a query over many goes through: those of its range or, where groups are added up, as an index
    /// on what they have in common lists them, this shard's part of them.
    fn rows_touched(&self, request: &Request) -> u64 {
        if request.kind != OperationKind::SelectTop {
            return u64::from(request.rows);
        }
        let (stride, summed) = request.stride_and_summed();
        let groups = u64::from((request.end - request.key) / stride.max(1) + 1);
        (groups * u64::from(summed)).div_ceil(self.settings.first_map.shards.len() as u64)
    }

    pub fn standing(&self) -> Standing {
        self.standing
    }

    pub fn is_primary(&self) -> bool {
        self.standing == Standing::Primary
    }

    /// Whose keys are here, as far as it knows; none while its shard stands by.
    pub fn range(&self) -> Option<KeyRange> {
        self.range
    }

    /// Whether it knows that its shard has no keys yet.
    pub fn stands_by(&self) -> bool {
        self.knows_range && self.range.is_none()
    }

    pub fn shard(&self) -> usize {
        self.shard
    }

    pub fn epoch(&self) -> u32 {
        self.epoch
    }

    /// The last transaction that was executed here.
    pub fn executed(&self) -> Position {
        self.executed
    }

    /// The number of the last transaction that it has, executed or not.
    pub fn logged_to(&self) -> u64 {
        self.log.next() - 1
    }

    /// The transaction with this number, if the log still has it.
    pub fn logged(&self, sequence: u64) -> Option<&Entry> {
        self.log.get(sequence)
    }

    /// The number of the oldest transaction that the log still has.
    pub fn logged_from(&self) -> u64 {
        self.log.first()
    }

    /// Transactions that it has and has not executed: at a replica, the relay log.
    pub fn relay_len(&self) -> usize {
        (self.logged_to() - self.executed.sequence) as usize
    }

    /// Whether it takes a copy of everything, from its source or from a backup.
    pub fn is_restoring(&self) -> bool {
        self.restoring.is_some() || self.point_in_time.is_some()
    }

    pub fn is_recovering(&self) -> bool {
        self.recovering.is_some()
    }

    /// Transactions that its last recovery had to go through.
    pub fn recovered(&self) -> u64 {
        self.recovered
    }

    /// Transactions that are begun and not committed.
    pub fn uncommitted(&self) -> usize {
        self.pipeline.len()
    }

    /// Whether it waits for replicas no more, though it is set up to.
    pub fn is_degraded(&self) -> bool {
        self.pipeline.degraded
    }

    /// Transactions that it alone had, and gave up for a copy of another history.
    pub fn errant(&self) -> u64 {
        self.errant
    }

    pub fn buffer_pool(&self) -> Option<&BufferPool> {
        self.buffer_pool.as_ref()
    }

    /// The time for which one row was locked, of the row with the longest.
    pub fn longest_locked(&self) -> SimDuration {
        SimDuration(self.locks.held_for.most())
    }

    pub fn contended_rows(&self) -> usize {
        self.locks.contended()
    }

    /// Whether it has a lease, where that is what fences; when it runs out, by its clock.
    pub fn lease_until(&self) -> Option<SimTime> {
        (self.is_primary() && matches!(self.settings.failover.fencing, Fencing::Lease(_)))
            .then_some(self.lease_until)
    }

    /// The number of the last schema change that was made here; zero if there was none.
    pub fn schema(&self) -> u64 {
        self.tables.schema()
    }

    pub fn row(&self, key: u32) -> Cell {
        self.tables.row(key)
    }

    pub fn on_start<P: SqlHost>(&mut self, disk: &MySqlDisk, ctx: &mut Context<P>) {
        self.source_heard = ctx.monotonic();
        self.group = Group::new(&self.settings, self.shard, ctx.id());
        if ctx.is_first_start() {
            let primary = self.settings.first_map.shards[self.shard].primary;
            self.range = self.settings.first_map.shards[self.shard].range;
            self.knows_range = true;
            self.epoch = 1;
            let first = EpochStart { epoch: 1, base: 0, is_restore: false };
            self.epochs.push(first);
            ctx.disk_append_to(BINLOG, SqlRecord::MySql(MySqlRecord::Epoch(first)));
            ctx.disk_sync_file_background(BINLOG);
            if let Some(pool) = &mut self.buffer_pool {
                pool.warm_up(&self.settings.keys);
            }
            if primary == ctx.id() {
                self.standing = Standing::Primary;
                self.report_leading(false, ctx);
                if let Fencing::Lease(length) = self.settings.failover.fencing {
                    self.lease_until = ctx.clock() + length;
                }
            } else {
                self.standing = Standing::Replica { source: Some(primary) };
            }
            match self.standing {
                _ if self.group.is_some() => self.bootstrap_raft(ctx),
                Standing::Replica { .. } => self.connect(ctx),
                Standing::Primary => {}
            }
        } else {
            self.recover(disk, ctx);
        }
        if self.group.is_none() {
            ctx.set_timer(SOURCE_ALIVE_EVERY, SqlTimer::SourceAlive);
            ctx.set_timer(SOURCE_CHECK_EVERY, SqlTimer::SourceCheck);
        }
        let storage = &self.settings.storage;
        ctx.set_timer(interval(storage.redo_log_sync), SqlTimer::SyncRedo);
        ctx.set_timer(interval(storage.binlog_sync), SqlTimer::SyncBinlog);
        ctx.set_timer(storage.checkpoint_every, SqlTimer::Checkpoint);
        self.sweep(ctx);
        if let Fencing::Lease(length) = self.settings.failover.fencing {
            ctx.set_timer(SimDuration(length.0 / 3), SqlTimer::Lease);
        }
    }

    /// Takes a row that is there when the run begins, if its shard has the key. All servers of the shard take the same rows, as
    /// the first transactions of their history.
    pub fn load<P: SqlHost>(&mut self, key: KeyId, number: Number, ctx: &mut Context<P>) {
        if !self.range.is_some_and(|range| range.contains(self.settings.point(key))) {
            return;
        }
        let position = Position { epoch: self.epoch, sequence: self.logged_to() + 1 };
        let cell = Cell { content: Versioned::initial(number), bytes: 0, count: 1 };
        let entry = Entry::new(position, key, Change::Write, cell, ctx.local_time());
        self.log.push(entry.clone());
        self.execute(&entry);
        self.durable = position.sequence;
        self.pipeline = Pipeline::starting_at(position.sequence);
        self.preload_raft(&entry, ctx);
        ctx.disk_preload(SqlRecord::MySql(MySqlRecord::Relay(entry)));
    }

    /// Transactions that it has and does not show yet: a primary's wait for their commit, a replica's to be applied. A Raft
    /// follower's may wait for both.
    pub fn pending(&self) -> impl Iterator<Item = &Entry> {
        let relayed = if self.is_primary() { 0 } else { self.logged_to() };
        let relayed = (self.executed.sequence + 1..=relayed).filter_map(|sequence| self.log.get(sequence));
        let followed = self.raft().filter(|_| !self.is_primary());
        let uncommitted =
            followed.into_iter().flat_map(|raft| raft.entries().between(self.logged_to(), u64::MAX));
        self.pipeline.entries().chain(relayed).chain(uncommitted)
    }

    /// Begins with what the disk has. Until recovery is over, nobody gets an answer.
    fn recover<P: SqlHost>(&mut self, disk: &MySqlDisk, ctx: &mut Context<P>) {
        self.epoch = disk.epoch;
        self.epochs = disk.epochs.clone();
        self.tables = disk.tables.clone();
        self.tables.extend_to(self.settings.keys.len());
        if let Some(log) = &disk.log {
            self.log = log.clone();
        }
        self.executed = disk.position();
        self.durable = self.executed.sequence;
        self.recover_raft(disk);
        ctx.disk_append_to(REDO, SqlRecord::MySql(MySqlRecord::RolledBack));
        self.recovered = disk.to_recover;
        self.recovering = Some(disk.to_recover);
        self.recover_next(ctx);
    }

    fn recover_next<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let Some(left) = self.recovering else {
            return;
        };
        if left == 0 {
            self.recovering = None;
            let (shard, node) = (self.shard as u8, ctx.id());
            ctx.output(SqlEvent::Recovered { shard, node, transactions: self.recovered });
            if self.group.is_some() {
                self.rejoin_raft(ctx);
            } else if self.settings.config.is_empty() {
                self.stand_as_arranged(ctx);
            }
            return;
        }
        let piece = left.min(RECOVERY_PIECE);
        self.recovering = Some(left - piece);
        let each = self.settings.storage.recovery_service.sample(ctx.random());
        ctx.submit_work(SimDuration(each.0.saturating_mul(piece)), SqlToken::Recovered);
    }

    /// A person does something at the servers of a shard.
    pub fn on_admin<P: SqlHost>(&mut self, admin: Admin, ctx: &mut Context<P>) {
        match admin {
            _ if usize::from(admin.shard()) != self.shard => {}
            Admin::Rebuild { .. } => self.rebuild_by_hand(ctx),
            Admin::LongTransaction { is_open, .. } => self.long_transaction(is_open, ctx),
            _ => self.on_raft_admin(admin, ctx),
        }
    }

    pub fn on_timer<P: SqlHost>(&mut self, timer: SqlTimer, ctx: &mut Context<P>) {
        match timer {
            SqlTimer::SourceAlive => {
                self.tell_subscribers(ctx);
                ctx.set_timer(SOURCE_ALIVE_EVERY, SqlTimer::SourceAlive);
            }
            SqlTimer::SourceCheck => {
                if self.is_restoring() && self.source().is_some_and(|source| ctx.is_receiving(source)) {
                    self.source_heard = ctx.monotonic();
                }
                let silent = ctx.monotonic().since(self.source_heard) > SOURCE_SILENT_AFTER;
                if matches!(self.standing, Standing::Replica { source: Some(_) }) && silent {
                    // A copy that got stuck is begun anew by the answer to this.
                    self.connect(ctx);
                }
                ctx.set_timer(SOURCE_CHECK_EVERY, SqlTimer::SourceCheck);
            }
            SqlTimer::SyncRedo => {
                self.sync_in_background(REDO, ctx);
                ctx.set_timer(interval(self.settings.storage.redo_log_sync), SqlTimer::SyncRedo);
            }
            SqlTimer::SyncBinlog => {
                self.sync_in_background(BINLOG, ctx);
                ctx.set_timer(interval(self.settings.storage.binlog_sync), SqlTimer::SyncBinlog);
            }
            SqlTimer::Checkpoint => {
                ctx.disk_append_to(REDO, SqlRecord::MySql(MySqlRecord::Checkpoint));
                ctx.disk_sync_file_background(REDO);
                ctx.set_timer(self.settings.storage.checkpoint_every, SqlTimer::Checkpoint);
            }
            SqlTimer::Dump { upto } => self.dump(upto, ctx),
            SqlTimer::Raft => self.raft_tick(ctx),
            SqlTimer::Lease => self.renew_lease(ctx),
            SqlTimer::Acknowledgement => self.acknowledgements_due(ctx),
            SqlTimer::AttemptTimeOut => self.lock_time_out(ctx),
            SqlTimer::WaitTimeOut => self.wait_time_out(ctx),
            SqlTimer::Logins => self.logins_time_out(ctx),
            SqlTimer::Sweep => self.sweep(ctx),
            SqlTimer::LockWait { transaction } => self.check_wait(transaction, ctx),
            SqlTimer::InDoubt { transaction } => self.inquire(transaction, ctx),
            SqlTimer::Import => self.import_timer(ctx),
            SqlTimer::Cleanup => self.cleanup_timer(ctx),
            SqlTimer::SchemaChange { number } => self.schema_change_timer(number, ctx),
            _ => {}
        }
    }

    fn sync_in_background<P: SqlHost>(&mut self, file: File, ctx: &mut Context<P>) {
        if ctx.disk_backlog() > 0 {
            ctx.disk_sync_file_background(file);
        }
    }

    pub fn on_token<P: SqlHost>(&mut self, token: SqlToken, ctx: &mut Context<P>) {
        match token {
            SqlToken::DecisionLogged { .. } | SqlToken::DecisionsRecovered => {
                unreachable!("only a query proxy logs decisions")
            }
            SqlToken::RedoSynced { sequence } => self.redo_synced(sequence, ctx),
            SqlToken::BinlogSynced { sequence } => self.binlog_synced(sequence, ctx),
            SqlToken::Applied { sequence } => self.applied(sequence, ctx),
            SqlToken::PageRead { operation } => self.page_read(operation, ctx),
            SqlToken::Recovered => self.recover_next(ctx),
            SqlToken::Imported { id } => self.imported(id, ctx),
            SqlToken::Compared { id } => self.compared(id, ctx),
            SqlToken::Altered { number } => self.altered(number, ctx),
            SqlToken::EpochStored { epoch } => self.epoch_stored(epoch, ctx),
            SqlToken::SnapshotStored => self.snapshot_stored(ctx),
            SqlToken::Replayed { number } => self.replayed(number, ctx),
            SqlToken::RestoreStored { number } => self.restore_stored(number, ctx),
            SqlToken::Raft(synced) => self.raft_synced(synced, ctx),
        }
    }

    /// Makes a transaction visible.
    fn execute(&mut self, entry: &Entry) {
        assert_eq!(
            entry.sequence(),
            self.executed.sequence + 1,
            "transactions are executed in order, without a gap"
        );
        self.tables.execute(entry);
        self.executed = entry.position();
    }
}

fn interval(sync: LogSync) -> SimDuration {
    match sync {
        LogSync::Interval(interval) => interval.min(BACKGROUND_SYNC_EVERY),
        LogSync::EveryCommit | LogSync::EveryCommits(_) => BACKGROUND_SYNC_EVERY,
    }
}
