//! The way of a transaction: lock, redo log, binlog, replicas, commit.
//!
//! ```text
//! lock row → redo log (prepare) → fsync → binlog → fsync → replicas (wait for k) → visible, unlocked, acknowledged
//! ```
//!
//! Transactions go through in the order of their numbers; each stage does at
//! once what has come to it, which is MySQL's group commit.

use super::locks::Lock;
use super::query::Asked;
use super::{BINLOG, MySql, REDO};
use crate::binlog::{Change, Entry, Position};
use crate::event::{SqlEvent, SqlHost, SqlTimer, SqlToken};
use crate::record::{MySqlRecord, SqlRecord};
use crate::settings::{Fencing, LogSync, Replication};
use faultline_engine::{Context, SimDuration, SimTime};
use faultline_workload::operation::{
    Cause, Cell, KeyId, OperationKind, Precondition, Request, Response, ServedBy, Versioned,
};
use faultline_workload::tally::Tally;
use faultline_workload::transaction::TransactionId;
use std::collections::VecDeque;

/// A primary without a time-out reports that it stands still after this wait.
const STALLED_AFTER: SimDuration = SimDuration::from_ms(1_000);

/// A transaction that is not yet committed.
#[derive(Clone)]
struct Transaction {
    entry: Entry,
    /// Who asked for it; none if the server did itself.
    asked: Option<Asked>,
    /// What the concurrency control calls it, if it went through that.
    session: Option<TransactionId>,
    /// When it was sent to the replicas.
    sent: Option<SimTime>,
}

/// How far transactions are.
#[derive(Clone, Default)]
pub(super) struct Pipeline {
    /// The last number given out.
    assigned: u64,
    redo_synced: u64,
    binlog_synced: u64,
    /// The dump thread has been woken for all up to the first, and has sent all up to the second.
    pub dump_woken: u64,
    pub dumped: u64,
    /// In the order of their numbers.
    transactions: VecDeque<Transaction>,
    /// It goes on without replicas.
    pub degraded: bool,
    /// It has reported that its oldest transaction gets no confirmation.
    stalled: bool,
    timer_set: bool,
    /// Commits since the last fsync of a log that is synced every so many.
    redo_unsynced: u32,
    binlog_unsynced: u32,
}

impl Pipeline {
    pub fn starting_at(base: u64) -> Pipeline {
        Pipeline {
            assigned: base,
            redo_synced: base,
            binlog_synced: base,
            dump_woken: base,
            dumped: base,
            ..Pipeline::default()
        }
    }

    /// The last number given out.
    pub fn assigned(&self) -> u64 {
        self.assigned
    }

    /// Transactions that are begun and not committed.
    pub fn len(&self) -> usize {
        self.transactions.len()
    }

    /// Those that are begun and not committed, in order.
    pub fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.transactions.iter().map(|transaction| &transaction.entry)
    }

    /// The last transaction that is begun and not committed.
    pub fn last(&self) -> Option<Position> {
        self.transactions.back().map(|last| last.entry.position())
    }

    /// What may be sent to replicas: in the binlog, and on disk if commits wait for that.
    pub fn shippable(&self, sync: LogSync, logged: u64) -> u64 {
        match sync {
            LogSync::EveryCommit => self.binlog_synced.min(logged),
            LogSync::EveryCommits(_) | LogSync::Interval(_) => logged,
        }
    }
}

impl MySql {
    /// Begins a write, as soon as it has its row.
    pub(super) fn lock_and_write<P: SqlHost>(&mut self, asked: Asked, ctx: &mut Context<P>) {
        // It may have waited for a page.
        if let Some(cause) = self.objection(&asked, ctx.clock()) {
            self.refuse(&asked, cause, ctx);
            return;
        }
        if self.lacks_field(&asked.request) {
            self.refuse(&asked, Cause::UnknownField, ctx);
            return;
        }
        if ctx.disk_falls_behind() {
            self.refuse(&asked, Cause::Overloaded, ctx);
            return;
        }
        if self.table_is_locked() {
            self.wait_for_table(asked, ctx);
            return;
        }
        let key = asked.request.key;
        match self.locks.ask(key, self.settings.storage.row_queue_max as usize, ctx.monotonic()) {
            Lock::Granted => match self.rejection(&asked.request) {
                Some(cause) => {
                    self.refuse(&asked, cause, ctx);
                    self.unlock(key, ctx);
                }
                None => self.write(asked, ctx),
            },
            Lock::TooMany => self.refuse(&asked, Cause::RowLocked, ctx),
            Lock::Held => match self.lock_waiters.insert(ctx.monotonic(), asked) {
                Ok(waiter) => {
                    self.locks.wait(key, waiter);
                    if let Some(at) = self.lock_waiters.arm() {
                        ctx.set_timer_at(at, SqlTimer::AttemptTimeOut);
                    }
                }
                Err(asked) => self.refuse(&asked, Cause::Overloaded, ctx),
            },
        }
    }

    /// Why a write cannot be done to its row as it is now. A replacement needs what was read (`UPDATE … WHERE version = ?`).
    fn rejection(&self, request: &Request) -> Option<Cause> {
        match (request.kind, request.precondition) {
            (OperationKind::Replace, _) => {
                (self.value_before(request.key) != request.after).then_some(Cause::ConditionFailed)
            }
            (_, Precondition::None) => None,
            _ => request.rejection_at(&self.row(request.key)),
        }
    }

    /// What is in a row; zero if there is none.
    fn value_before(&self, key: KeyId) -> u64 {
        let row = self.row(key);
        if row.count > 0 { row.content.value } else { 0 }
    }

    /// Whether a row would have a field that its table gets with a schema change only.
    fn lacks_field(&self, request: &Request) -> bool {
        let is_tally = matches!(request.kind, OperationKind::Add | OperationKind::Raise);
        is_tally && Tally(request.value).has_field() && self.schema() == 0
    }

    pub(super) fn lock_time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.lock_waiters.timer_fired();
        while let Some(asked) = self.lock_waiters.pop_expired(ctx.monotonic()) {
            self.refuse(&asked, Cause::RowLocked, ctx);
        }
        if let Some(at) = self.lock_waiters.arm() {
            ctx.set_timer_at(at, SqlTimer::AttemptTimeOut);
        }
    }

    /// A transaction that has its row gets its number and goes into the redo log.
    fn write<P: SqlHost>(&mut self, asked: Asked, ctx: &mut Context<P>) {
        let request = &asked.request;
        let Cell { content, count, .. } = self.row(request.key);
        let before = if count > 0 { content.value } else { 0 };
        let value = request.value_after(before);
        let content = Versioned { value, ..request.written(content.number, self.next_position().version()) };
        let cell = Cell { content, bytes: request.bytes, count: request.count_after(count) };
        request.report_addition(false, ctx);
        self.prepare(request.key, Change::Write, cell, Some(asked), ctx);
    }

    /// A transaction of the server's own: nobody waits for its row or its answer.
    pub(super) fn write_own<P: SqlHost>(
        &mut self,
        key: KeyId,
        change: Change,
        cell: Cell,
        ctx: &mut Context<P>,
    ) {
        self.prepare(key, change, cell, None, ctx);
    }

    pub(super) fn next_position(&self) -> Position {
        Position { epoch: self.epoch, sequence: self.pipeline.assigned + 1 }
    }

    fn prepare<P: SqlHost>(
        &mut self,
        key: KeyId,
        change: Change,
        cell: Cell,
        asked: Option<Asked>,
        ctx: &mut Context<P>,
    ) {
        self.enter(Entry::new(self.next_position(), key, change, cell, ctx.local_time()), asked, None, ctx);
    }

    /// Puts the entry with the next position into the redo log, or into Raft's.
    pub(super) fn enter<P: SqlHost>(
        &mut self,
        entry: Entry,
        asked: Option<Asked>,
        session: Option<TransactionId>,
        ctx: &mut Context<P>,
    ) {
        let position = entry.position();
        self.pipeline.assigned = position.sequence;
        self.pipeline.transactions.push_back(Transaction {
            entry: entry.clone(),
            asked,
            session,
            sent: None,
        });
        if self.group.is_some() {
            return self.propose(entry, ctx);
        }
        ctx.disk_append_to(REDO, SqlRecord::MySql(MySqlRecord::Redo(entry)));
        match self.settings.storage.redo_log_sync {
            LogSync::EveryCommit => {
                ctx.disk_sync_file(REDO, SqlToken::RedoSynced { sequence: position.sequence });
                return;
            }
            LogSync::EveryCommits(commits) => {
                self.pipeline.redo_unsynced += 1;
                if self.pipeline.redo_unsynced >= commits {
                    self.pipeline.redo_unsynced = 0;
                    ctx.disk_sync_file_background(REDO);
                }
            }
            LogSync::Interval(_) => {}
        }
        self.advance(ctx);
    }

    pub(super) fn redo_synced<P: SqlHost>(&mut self, sequence: u64, ctx: &mut Context<P>) {
        if self.is_primary() {
            self.pipeline.redo_synced = self.pipeline.redo_synced.max(sequence);
            self.advance(ctx);
        }
    }

    pub(super) fn binlog_synced<P: SqlHost>(&mut self, sequence: u64, ctx: &mut Context<P>) {
        self.durable = self.durable.max(sequence.min(self.logged_to()));
        if self.is_primary() {
            self.pipeline.binlog_synced = self.pipeline.binlog_synced.max(sequence);
            self.advance(ctx);
        } else {
            self.acknowledge(ctx);
        }
    }

    /// Lets every stage do what it can.
    pub(super) fn advance<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.write_binlog(ctx);
        self.ship(ctx);
        self.commit(ctx);
    }

    /// What is prepared goes into the binlog.
    fn write_binlog<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let prepared = match self.settings.storage.redo_log_sync {
            LogSync::EveryCommit => self.pipeline.redo_synced.min(self.pipeline.assigned),
            LogSync::EveryCommits(_) | LogSync::Interval(_) => self.pipeline.assigned,
        };
        let before = self.logged_to();
        let Some(first) = self.pipeline.transactions.front().map(|first| first.entry.sequence()) else {
            return;
        };
        for sequence in before + 1..=prepared {
            let transaction = &mut self.pipeline.transactions[(sequence - first) as usize];
            transaction.entry.committed_at = ctx.local_time();
            let entry = transaction.entry.clone();
            self.append_to_binlog(entry, ctx);
        }
        let logged = self.logged_to();
        if logged == before {
            return;
        }
        match self.settings.storage.binlog_sync {
            LogSync::EveryCommit => ctx.disk_sync_file(BINLOG, SqlToken::BinlogSynced { sequence: logged }),
            LogSync::EveryCommits(commits) => {
                self.pipeline.binlog_unsynced += (logged - before) as u32;
                if self.pipeline.binlog_unsynced >= commits {
                    self.pipeline.binlog_unsynced = 0;
                    ctx.disk_sync_file_background(BINLOG);
                }
            }
            LogSync::Interval(_) => {}
        }
    }

    /// Tells the checkers of transactions which writes have taken effect. Under Raft, each leader does so for what it commits.
    pub(super) fn report_logged<P: SqlHost>(&self, entry: &Entry, ctx: &mut Context<P>) {
        let is_reporter = match self.raft() {
            Some(raft) => self.settings.transactions.is_some() && (raft.is_leader() || self.is_primary()),
            None => self.transactions.is_some(),
        };
        for (key, Cell { content: Versioned { value, version, number }, .. }) in
            entry.writes().filter(|_| is_reporter)
        {
            ctx.output(SqlEvent::Logged { shard: self.shard as u8, key, write: value, version, number });
        }
    }

    fn append_to_binlog<P: SqlHost>(&mut self, entry: Entry, ctx: &mut Context<P>) {
        self.report_logged(&entry, ctx);
        self.log.push(entry.clone());
        ctx.disk_append_to(BINLOG, SqlRecord::MySql(MySqlRecord::Binlog(entry)));
    }

    /// What replicas may have is sent to them.
    fn ship<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let upto = self.pipeline.shippable(self.settings.storage.binlog_sync, self.logged_to());
        if self.settings.replication == Replication::Asynchronous {
            return self.wake_dump_thread(upto, ctx);
        }
        self.dump(upto, ctx);
        let now = ctx.monotonic();
        for transaction in self.pipeline.transactions.iter_mut().rev() {
            if transaction.entry.sequence() <= upto {
                if transaction.sent.is_some() {
                    break;
                }
                transaction.sent = Some(now);
            }
        }
        self.arm_acknowledgement(ctx);
    }

    /// How far enough replicas are for a commit.
    fn acknowledged(&self) -> u64 {
        if self.pipeline.degraded { u64::MAX } else { self.acknowledged_by(self.settings.confirmations()) }
    }

    /// Commits what has been through everything.
    pub(super) fn commit<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let shippable = self.pipeline.shippable(self.settings.storage.binlog_sync, self.logged_to());
        self.commit_upto(shippable.min(self.acknowledged()), ctx);
    }

    pub(super) fn commit_upto<P: SqlHost>(&mut self, upto: u64, ctx: &mut Context<P>) {
        while self.pipeline.transactions.front().is_some_and(|first| first.entry.sequence() <= upto) {
            let Transaction { entry, asked, session, .. } =
                self.pipeline.transactions.pop_front().expect("the front was just seen");
            self.report_commit(&entry, asked.as_ref().map(|asked| &asked.request), ctx);
            self.execute(&entry);
            self.pipeline.stalled = false;
            if let Some(asked) = &asked {
                let response = if self.holds_lease(ctx.clock()) {
                    Response {
                        served_by: ServedBy::Primary,
                        ..Response::ok(asked.request.id, entry.cell.content, 0)
                    }
                } else {
                    // Another may be primary by now, and not have it.
                    Response::unknown(asked.request.id, Cause::LeaseLost)
                };
                self.send_reply(asked, response, ctx);
            }
            match (session, asked, &mut self.transactions) {
                (Some(session), ..) => self.transaction_logged(session, &entry, ctx),
                (None, Some(asked), _) => self.unlock(asked.request.key, ctx),
                (None, None, Some(open)) => {
                    entry.rows().for_each(|(key, cell)| open.manager.install(key, cell))
                }
                (None, None, None) => {}
            }
        }
        self.compare_frozen(ctx);
        self.go_on_with_schema_change(ctx);
    }

    fn unlock<P: SqlHost>(&mut self, key: u32, ctx: &mut Context<P>) {
        loop {
            let waiters = &mut self.lock_waiters;
            let next = self.locks.release(key, ctx.monotonic(), |waiter| waiters.get_mut(waiter).is_some());
            let Some(asked) = next.and_then(|waiter| self.lock_waiters.remove(waiter)) else {
                return;
            };
            match self.objection(&asked, ctx.clock()).or_else(|| self.rejection(&asked.request)) {
                Some(cause) => self.refuse(&asked, cause, ctx),
                None => return self.write(asked, ctx),
            }
        }
    }

    // Waiting for replicas.

    /// How long a commit waits until the primary goes on without replicas, or reports that it must not.
    fn patience(&self) -> Option<SimDuration> {
        match self.settings.replication {
            _ if self.settings.failover.fencing == Fencing::SemiSync => Some(STALLED_AFTER),
            Replication::SemiSynchronous { timeout, .. } => Some(timeout),
            Replication::Asynchronous | Replication::Synchronous | Replication::Raft(_) => None,
        }
    }

    fn arm_acknowledgement<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let Some(timeout) = self.patience() else {
            return;
        };
        if self.pipeline.timer_set || self.pipeline.degraded || self.pipeline.stalled {
            return;
        }
        if let Some(sent) = self.pipeline.transactions.front().and_then(|first| first.sent) {
            self.pipeline.timer_set = true;
            ctx.set_timer_at(sent + timeout, SqlTimer::Acknowledgement);
        }
    }

    /// The oldest transaction may have waited for too long: then nobody waits any more.
    pub(super) fn acknowledgements_due<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.pipeline.timer_set = false;
        let Some(timeout) = self.patience() else {
            return;
        };
        let oldest = self.pipeline.transactions.front().and_then(|first| first.sent);
        let overdue = oldest.is_some_and(|sent| sent + timeout <= ctx.monotonic());
        if overdue && self.settings.failover.fencing == Fencing::SemiSync {
            self.pipeline.stalled = true;
            ctx.output(SqlEvent::Stalled { node: ctx.id() });
        } else if self.is_primary() && overdue && !self.pipeline.degraded {
            self.pipeline.degraded = true;
            ctx.output(SqlEvent::Degraded { shard: self.shard as u8, node: ctx.id() });
            self.commit(ctx);
        } else {
            self.arm_acknowledgement(ctx);
        }
    }

    /// A replica has more on its disk.
    pub(super) fn acknowledgement_came<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if let Replication::SemiSynchronous { replicas, .. } = self.settings.replication
            && self.pipeline.degraded
        {
            let upto = self.pipeline.shippable(self.settings.storage.binlog_sync, self.logged_to());
            if self.acknowledged_by(replicas as usize) >= upto {
                self.pipeline.degraded = false;
                ctx.output(SqlEvent::Restored { shard: self.shard as u8, node: ctx.id() });
            }
        }
        self.commit(ctx);
    }

    /// Everything that was begun is put into the log and executed, and nobody is told how it ended.
    pub(super) fn give_up_transactions<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        while let Some(Transaction { entry, asked, .. }) = self.pipeline.transactions.pop_front() {
            if entry.sequence() > self.logged_to() {
                self.append_to_binlog(entry.clone(), ctx);
            }
            self.execute(&entry);
            self.leave_unknown(asked, ctx);
        }
        self.abandon_transactions(ctx);
    }

    fn leave_unknown<P: SqlHost>(&mut self, asked: Option<Asked>, ctx: &mut Context<P>) {
        if let Some(asked) = asked {
            self.reply(&asked, Response::unknown(asked.request.id, Cause::NotPrimary), ctx);
        }
    }

    /// Forgets what was begun, and all locks.
    pub(super) fn abandon_transactions<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        while let Some(transaction) = self.pipeline.transactions.pop_front() {
            self.leave_unknown(transaction.asked, ctx);
        }
        self.locks.clear();
        self.forget_transactions(ctx);
        while let Some(asked) = self.lock_waiters.pop_any() {
            self.refuse(&asked, Cause::NotPrimary, ctx);
        }
        self.pipeline = Pipeline::default();
    }
}
