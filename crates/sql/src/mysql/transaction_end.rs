//! Ends a transaction at a primary: commits it as one binlog entry, or takes part in two-phase commit.
//!
//! ```text
//! active ── commit, decide ──────────────────────────────► binlog ► visible, unlocked
//!    └───── prepare ► binlog ► in doubt ── commit, abort ► binlog ► visible or undone, unlocked
//! ```
//!
//! A prepared transaction keeps its locks, even on a new primary. If no decision arrives, the primary polls
//! the deciding shard or proxy until it answers. A deciding shard that is asked before it has decided rolls
//! the transaction back.

use super::MySql;
use super::consensus::Answer;
use super::query::PendingQuery;
use super::statements::{Session, State};
use crate::binlog::{Change, CommitStep, Entry, Logged};
use crate::event::{SqlEvent, SqlHost, SqlTimer};
use crate::message::SqlMessage;
use crate::shard_map::KeyRange;
use crate::two_phase::Decider;
use faultline_engine::{Context, NodeId, SimTime};
use faultline_rows::store;
use faultline_workload::operation::{
    Cause, Cell, KeyId, OperationId, OperationKind, Response, ServedBy, Versioned,
};
use faultline_workload::transaction::TransactionId;
use std::rc::Rc;

impl MySql {
    /// Returns the transactions that this server has prepared and whose outcome is unknown.
    pub fn prepared(&self) -> &[Rc<Logged>] {
        self.tables.prepared()
    }

    /// Returns whether a committing or prepared transaction has written to `range`.
    pub(super) fn has_promised_in(&self, range: KeyRange) -> bool {
        let Some(manager) = self.manager() else { return false };
        self.sessions().filter(|(_, session)| session.state != State::Active).any(|(id, _)| {
            manager.written(id).iter().any(|key| range.contains(self.settings.point(*key)))
                || manager
                    .changes(id)
                    .iter()
                    .any(|change| change.point.is_none_or(|point| range.contains(point)))
        })
    }

    /// Handles a commit, prepare, decide, abort or status request for a transaction.
    pub(super) fn conclude<P: SqlHost>(
        &mut self,
        id: TransactionId,
        query: PendingQuery,
        ctx: &mut Context<P>,
    ) {
        let stage = match query.request.kind {
            OperationKind::Commit => CommitStep::Commit,
            OperationKind::Decide => CommitStep::Decide,
            OperationKind::Prepare => CommitStep::Prepare(Decider::of_word(query.request.after)),
            OperationKind::CommitPrepared => CommitStep::CommitPrepared,
            OperationKind::AbortPrepared => CommitStep::AbortPrepared,
            OperationKind::Status => {
                return match self.status(id, ctx) {
                    Some(true) => self.confirm(&query, ctx),
                    Some(false) => self.refuse(&query, Cause::Aborted, ctx),
                    None => self.refuse(&query, Cause::RowLocked, ctx),
                };
            }
            _ => {
                self.roll_back(id, Cause::Aborted, ctx);
                return self.confirm(&query, ctx);
            }
        };
        match (stage, self.state_of(id)) {
            (CommitStep::CommitPrepared | CommitStep::AbortPrepared, Some(State::Prepared { .. })) => {
                self.resolve(id, stage, Some(query), ctx)
            }
            (CommitStep::AbortPrepared, _) => {
                self.roll_back(id, Cause::Aborted, ctx);
                self.confirm(&query, ctx);
            }
            (CommitStep::Commit | CommitStep::Decide | CommitStep::Prepare(_), Some(State::Active))
                if !self.has_statement(id) =>
            {
                self.commit_transaction(id, stage, query, ctx)
            }
            _ => self.refuse(&query, Cause::TransactionLost, ctx),
        }
    }

    /// Commits or prepares an active transaction. One that has written nothing needs no entry in the binlog.
    pub(super) fn commit_transaction<P: SqlHost>(
        &mut self,
        id: TransactionId,
        stage: CommitStep,
        query: PendingQuery,
        ctx: &mut Context<P>,
    ) {
        query.request.report_addition(false, ctx);
        let changes = self.transactions().manager.changes(id);
        match self.validate(id, &changes, &query, ctx) {
            Some(rows) if rows.is_empty() && changes.is_empty() && stage != CommitStep::Decide => {
                self.confirm(&query, ctx);
                self.make_visible(id, 0, ctx);
            }
            Some(rows) => {
                let repeated = query.program.as_ref().and_then(|own| own.repeated).map(Box::new);
                let logged = Logged { id, stage, rows, changes, initial: None, repeated };
                if query.is_operators() {
                    self.note_deleted(&logged);
                }
                self.write_transaction(logged, Some(query), ctx)
            }
            None => {}
        }
    }

    /// Commits a single write in autocommit mode.
    pub(super) fn commit_statement<P: SqlHost>(
        &mut self,
        id: TransactionId,
        query: PendingQuery,
        ctx: &mut Context<P>,
    ) {
        if let Some(&[(key, mut cell)]) = self.validate(id, &[], &query, ctx).as_deref() {
            let position = self.next_position();
            cell.content.version = position.version();
            self.set_state(id, State::Logging);
            self.enter(
                Entry::new(position, key, Change::Write, cell, ctx.local_time()),
                Some(query),
                Some(id),
                ctx,
            );
        }
    }

    /// Returns a transaction's rows if it may commit. Otherwise rolls it back, tells its client why, and
    /// returns `None`.
    fn validate<P: SqlHost>(
        &mut self,
        id: TransactionId,
        changes: &[store::Change],
        query: &PendingQuery,
        ctx: &mut Context<P>,
    ) -> Option<Vec<(KeyId, Cell)>> {
        let written = self.manager().map_or(&[][..], |manager| manager.written(id));
        let refusal_cause = match self.refusal_cause(query, ctx.clock()) {
            None if written.iter().any(|key| !self.owns(*key) || self.is_frozen(*key)) => {
                Some(Cause::StaleMap)
            }
            None if changes.iter().any(|change| self.is_leaving(change)) => Some(Cause::StaleMap),
            None if !(written.is_empty() && changes.is_empty()) && ctx.disk_falls_behind() => {
                Some(Cause::Overloaded)
            }
            None if self.disk_is_full() && (!written.is_empty() || adds_rows(changes)) => {
                Some(Cause::DiskFull)
            }
            refusal_cause => refusal_cause,
        };
        let rows = refusal_cause.map_or_else(|| self.transactions().manager.prepare(id), Err);
        if let Err(cause) = rows {
            self.refuse(query, cause, ctx);
            self.roll_back(id, cause, ctx);
        }
        rows.ok()
    }

    fn confirm<P: SqlHost>(&mut self, query: &PendingQuery, ctx: &mut Context<P>) {
        let response = Response::ok(query.request.id, Versioned::default(), 0);
        self.reply(query, Response { served_by: ServedBy::Primary, ..response }, ctx);
    }

    fn set_state(&mut self, id: TransactionId, state: State) {
        self.transactions().sessions.get_mut(&id).expect("the transaction is open").state = state;
    }

    fn write_transaction<P: SqlHost>(
        &mut self,
        mut logged: Logged,
        query: Option<PendingQuery>,
        ctx: &mut Context<P>,
    ) {
        let (id, position) = (logged.id, self.next_position());
        if logged.stage.commits() {
            logged.rows.iter_mut().for_each(|(_, cell)| cell.content.version = position.version());
        }
        self.complete_marks(&mut logged.changes, if logged.stage.commits() { position.version() } else { 0 });
        self.set_state(id, State::Logging);
        self.enter(Entry::of_transaction(position, logged, ctx.local_time()), query, Some(id), ctx);
    }

    /// Continues a transaction once its binlog entry is as durable and replicated as a commit requires.
    pub(super) fn transaction_logged<P: SqlHost>(
        &mut self,
        id: TransactionId,
        entry: &Entry,
        ctx: &mut Context<P>,
    ) {
        match entry.transaction.as_ref().map(|logged| logged.stage) {
            Some(CommitStep::Prepare(_)) => self.await_decision(id, ctx),
            Some(CommitStep::AbortPrepared) => {
                self.set_state(id, State::Active);
                self.roll_back(id, Cause::Aborted, ctx);
            }
            _ => self.make_visible(id, entry.position().version(), ctx),
        }
    }

    fn make_visible<P: SqlHost>(&mut self, id: TransactionId, version: u64, ctx: &mut Context<P>) {
        self.transactions().manager.commit(id, version);
        self.close_session(id, ctx.monotonic());
        self.answer_statements(ctx);
    }

    // Two-phase commit.

    fn await_decision<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        self.set_state(id, State::Prepared { since: ctx.monotonic(), is_overdue: false });
        self.inquire_later(id, ctx);
    }

    fn inquire_later<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        let wait = self.settings.transactions.map(|chosen| chosen.resolve_after).unwrap_or_default();
        ctx.set_timer(wait, SqlTimer::InDoubt { transaction: id });
    }

    /// Returns the prepared transactions that await a decision, each with the time when the wait began.
    pub fn undecided(&self) -> impl Iterator<Item = (TransactionId, SimTime)> + '_ {
        self.sessions().filter_map(|(id, session)| match session.state {
            State::Prepared { since, .. } => Some((id, since)),
            _ => None,
        })
    }

    /// Reports a prepared transaction as in doubt, at most once.
    pub(super) fn note_overdue<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        if let Some(State::Prepared { since, is_overdue: false }) = self.state_of(id) {
            ctx.output(SqlEvent::InDoubt { node: ctx.id() });
            self.set_state(id, State::Prepared { since, is_overdue: true });
        }
    }

    /// Restores the sessions and locks of the shard's prepared transactions on a new primary.
    pub(super) fn recover_prepared<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        for part in self.prepared().to_vec() {
            let session = Session::new(ctx.id(), OperationId(part.id.0), ctx.monotonic());
            self.transactions().manager.recover_prepared(part.id, &part.rows);
            self.transactions().manager.recover_changes(part.id, &part.changes);
            self.transactions().sessions.insert(part.id, session);
            self.await_decision(part.id, ctx);
        }
    }

    /// Asks the coordinator for the decision, or every server of the deciding shard, since any of them may be the primary now.
    pub(super) fn inquire<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        let part = self.prepared().iter().find(|part| part.id == id).map(|part| part.stage);
        let (Some(CommitStep::Prepare(decider)), Some(State::Prepared { .. })) = (part, self.state_of(id))
        else {
            return;
        };
        self.note_overdue(id, ctx);
        self.inquire_later(id, ctx);
        match decider {
            Decider::Proxy(proxy) => ctx.send(proxy, SqlMessage::Inquire { transaction: id, epoch: 0 }),
            Decider::Shard { shard, epoch } => {
                for node in &self.settings.first_map.shards[usize::from(shard)].nodes {
                    ctx.send(*node, SqlMessage::Inquire { transaction: id, epoch });
                }
            }
        }
    }

    pub fn on_inquire<P: SqlHost>(
        &mut self,
        from: NodeId,
        id: TransactionId,
        epoch: u32,
        ctx: &mut Context<P>,
    ) {
        let knows =
            self.is_primary() && self.epoch >= epoch && !self.is_held() && self.holds_lease(ctx.clock());
        if knows && let Some(commits) = self.status(id, ctx) {
            self.send_when_confirmed(Answer::Verdict { to: from, transaction: id, commits }, ctx);
        }
    }

    /// Returns whether a transaction was decided to commit, or `None` while its decision is being logged.
    /// Rolls it back if it is still active.
    fn status<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) -> Option<bool> {
        self.roll_back(id, Cause::TransactionLost, ctx);
        self.state_of(id).is_none().then(|| self.tables.is_decided(id))
    }

    pub fn on_verdict<P: SqlHost>(&mut self, id: TransactionId, commits: bool, ctx: &mut Context<P>) {
        if matches!(self.state_of(id), Some(State::Prepared { .. })) && !self.is_held() {
            self.resolve(
                id,
                if commits { CommitStep::CommitPrepared } else { CommitStep::AbortPrepared },
                None,
                ctx,
            );
        }
    }

    fn resolve<P: SqlHost>(
        &mut self,
        id: TransactionId,
        stage: CommitStep,
        query: Option<PendingQuery>,
        ctx: &mut Context<P>,
    ) {
        if let Some(State::Prepared { since, is_overdue: true }) = self.state_of(id) {
            ctx.output(SqlEvent::Resolved {
                node: ctx.id(),
                commits: stage.commits(),
                after: ctx.monotonic().since(since),
            });
        }
        let part = self.prepared().iter().find(|part| part.id == id && stage.commits());
        let (rows, changes) = part.map(|part| (part.rows.clone(), part.changes.clone())).unwrap_or_default();
        self.write_transaction(
            Logged { id, stage, rows, changes, initial: None, repeated: None },
            query,
            ctx,
        );
    }
}

/// Returns whether some changes need disk space. A schema change has had its own while it was built.
fn adds_rows(changes: &[store::Change]) -> bool {
    let has =
        |is_meant: fn(&store::Content) -> bool| changes.iter().flat_map(|own| &own.content).any(is_meant);
    has(|own| matches!(own, store::Content::Row(_))) && !has(|own| matches!(own, store::Content::Schema(_)))
}
