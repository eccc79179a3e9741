//! The end of a transaction at a primary: its commit as one entry of the binlog, and its part in two-phase commit.
//!
//! ```text
//! active ── commit, decide ──────────────────────────────► binlog ► visible, unlocked
//!    └───── prepare ► binlog ► in doubt ── commit, abort ► binlog ► visible or undone, unlocked
//! ```
//!
//! A prepared transaction keeps its locks, also on a new primary. If no decision comes, the primary asks the deciding shard or
//! proxy until that answers. The deciding shard rolls a transaction back if it is asked before it has decided.

use super::MySql;
use super::consensus::Answer;
use super::query::Asked;
use super::statements::{Session, State};
use crate::binlog::{Change, Entry, Logged, Stage};
use crate::event::{SqlEvent, SqlHost, SqlTimer};
use crate::message::SqlMessage;
use crate::shard_map::KeyRange;
use crate::two_phase::Decider;
use faultline_engine::{Context, NodeId, SimTime};
use faultline_workload::operation::{
    Cause, Cell, KeyId, OperationId, OperationKind, Response, ServedBy, Versioned,
};
use faultline_workload::transaction::TransactionId;
use std::rc::Rc;

impl MySql {
    /// The transactions that it has prepared, and whose outcome it does not know.
    pub fn prepared(&self) -> &[Rc<Logged>] {
        self.tables.prepared()
    }

    /// Whether a transaction has written to a range, and will or may still commit.
    pub(super) fn has_promised_in(&self, range: KeyRange) -> bool {
        let promised = self.sessions().filter(|(_, session)| session.state != State::Active);
        let mut keys =
            promised.flat_map(|(id, _)| self.manager().map_or(&[][..], |manager| manager.written(id)));
        keys.any(|key| range.contains(self.settings.point(*key)))
    }

    /// A request about a transaction as a whole.
    pub(super) fn conclude<P: SqlHost>(&mut self, id: TransactionId, asked: Asked, ctx: &mut Context<P>) {
        let stage = match asked.request.kind {
            OperationKind::Commit => Stage::Commit,
            OperationKind::Decide => Stage::Decide,
            OperationKind::Prepare => Stage::Prepare(Decider::of_word(asked.request.after)),
            OperationKind::CommitPrepared => Stage::CommitPrepared,
            OperationKind::AbortPrepared => Stage::AbortPrepared,
            OperationKind::Status => {
                return match self.status(id, ctx) {
                    Some(true) => self.confirm(&asked, ctx),
                    Some(false) => self.refuse(&asked, Cause::Aborted, ctx),
                    None => self.refuse(&asked, Cause::RowLocked, ctx),
                };
            }
            _ => {
                self.roll_back(id, Cause::Aborted, ctx);
                return self.confirm(&asked, ctx);
            }
        };
        match (stage, self.state_of(id)) {
            (Stage::CommitPrepared | Stage::AbortPrepared, Some(State::Prepared { .. })) => {
                self.resolve(id, stage, Some(asked), ctx)
            }
            (Stage::AbortPrepared, _) => {
                self.roll_back(id, Cause::Aborted, ctx);
                self.confirm(&asked, ctx);
            }
            (Stage::Commit | Stage::Decide | Stage::Prepare(_), Some(State::Active))
                if !self.has_statement(id) =>
            {
                match self.validate(id, &asked, ctx) {
                    Some(rows) if rows.is_empty() && stage != Stage::Decide => {
                        self.confirm(&asked, ctx);
                        self.make_visible(id, 0, ctx);
                    }
                    Some(rows) => self.write_transaction(Logged { id, stage, rows }, Some(asked), ctx),
                    None => {}
                }
            }
            _ => self.refuse(&asked, Cause::TransactionLost, ctx),
        }
    }

    /// Commits a write that stands in no transaction.
    pub(super) fn commit_statement<P: SqlHost>(
        &mut self,
        id: TransactionId,
        asked: Asked,
        ctx: &mut Context<P>,
    ) {
        if let Some(&[(key, mut cell)]) = self.validate(id, &asked, ctx).as_deref() {
            let position = self.next_position();
            cell.content.version = position.version();
            self.set_state(id, State::Logging);
            self.enter(
                Entry::new(position, key, Change::Write, cell, ctx.local_time()),
                Some(asked),
                Some(id),
                ctx,
            );
        }
    }

    /// The rows of a transaction that may commit. Any other is rolled back, and its caller is told why.
    fn validate<P: SqlHost>(
        &mut self,
        id: TransactionId,
        asked: &Asked,
        ctx: &mut Context<P>,
    ) -> Option<Vec<(KeyId, Cell)>> {
        let written = self.manager().map_or(&[][..], |manager| manager.written(id));
        let objection = match self.objection(asked, ctx.clock()) {
            None if written.iter().any(|key| !self.owns(*key) || self.is_frozen(*key)) => {
                Some(Cause::StaleMap)
            }
            None if !written.is_empty() && ctx.disk_falls_behind() => Some(Cause::Overloaded),
            objection => objection,
        };
        let rows = objection.map_or_else(|| self.transactions().manager.prepare(id), Err);
        if let Err(cause) = rows {
            self.refuse(asked, cause, ctx);
            self.roll_back(id, cause, ctx);
        }
        rows.ok()
    }

    fn confirm<P: SqlHost>(&mut self, asked: &Asked, ctx: &mut Context<P>) {
        let response = Response::ok(asked.request.id, Versioned::default(), 0);
        self.reply(asked, Response { served_by: ServedBy::Primary, ..response }, ctx);
    }

    fn set_state(&mut self, id: TransactionId, state: State) {
        self.transactions().sessions.get_mut(&id).expect("the transaction is open").state = state;
    }

    fn write_transaction<P: SqlHost>(
        &mut self,
        mut logged: Logged,
        asked: Option<Asked>,
        ctx: &mut Context<P>,
    ) {
        let (id, position) = (logged.id, self.next_position());
        if logged.stage.commits() {
            logged.rows.iter_mut().for_each(|(_, cell)| cell.content.version = position.version());
        }
        self.set_state(id, State::Logging);
        self.enter(Entry::of_transaction(position, logged, ctx.local_time()), asked, Some(id), ctx);
    }

    /// An entry of a transaction is as durable and as replicated as a commit has to be.
    pub(super) fn transaction_logged<P: SqlHost>(
        &mut self,
        id: TransactionId,
        entry: &Entry,
        ctx: &mut Context<P>,
    ) {
        match entry.transaction.as_ref().map(|logged| logged.stage) {
            Some(Stage::Prepare(_)) => self.await_decision(id, ctx),
            Some(Stage::AbortPrepared) => {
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

    /// The prepared transactions that have no decision, and since when.
    pub fn undecided(&self) -> impl Iterator<Item = (TransactionId, SimTime)> + '_ {
        self.sessions().filter_map(|(id, session)| match session.state {
            State::Prepared { since, .. } => Some((id, since)),
            _ => None,
        })
    }

    /// Tells once that a prepared transaction has waited for its decision for unusually long.
    pub(super) fn note_overdue<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        if let Some(State::Prepared { since, is_overdue: false }) = self.state_of(id) {
            ctx.output(SqlEvent::InDoubt { node: ctx.id() });
            self.set_state(id, State::Prepared { since, is_overdue: true });
        }
    }

    /// A new primary takes over what the shard has prepared.
    pub(super) fn recover_prepared<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        for part in self.prepared().to_vec() {
            let session = Session::new(ctx.id(), OperationId(part.id.0), ctx.monotonic());
            self.transactions().manager.recover_prepared(part.id, &part.rows);
            self.transactions().sessions.insert(part.id, session);
            self.await_decision(part.id, ctx);
        }
    }

    /// Asks the coordinator for the decision, or every server of the deciding shard, since any of them may be the primary now.
    pub(super) fn inquire<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        let part = self.prepared().iter().find(|part| part.id == id).map(|part| part.stage);
        let (Some(Stage::Prepare(decider)), Some(State::Prepared { .. })) = (part, self.state_of(id)) else {
            return;
        };
        self.note_overdue(id, ctx);
        self.inquire_later(id, ctx);
        if let Some(proxy) = decider.proxy() {
            return ctx.send(proxy, SqlMessage::Inquire { transaction: id, epoch: 0 });
        }
        for node in &self.settings.first_map.shards[usize::from(decider.shard)].nodes {
            ctx.send(*node, SqlMessage::Inquire { transaction: id, epoch: decider.epoch });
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

    /// Whether a transaction was decided; none while its decision is on its way into the binlog.
    fn status<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) -> Option<bool> {
        self.roll_back(id, Cause::TransactionLost, ctx);
        self.state_of(id).is_none().then(|| self.tables.is_decided(id))
    }

    pub fn on_verdict<P: SqlHost>(&mut self, id: TransactionId, commits: bool, ctx: &mut Context<P>) {
        if matches!(self.state_of(id), Some(State::Prepared { .. })) && !self.is_held() {
            self.resolve(id, if commits { Stage::CommitPrepared } else { Stage::AbortPrepared }, None, ctx);
        }
    }

    fn resolve<P: SqlHost>(
        &mut self,
        id: TransactionId,
        stage: Stage,
        asked: Option<Asked>,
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
        let rows = part.map(|part| part.rows.clone()).unwrap_or_default();
        self.write_transaction(Logged { id, stage, rows }, asked, ctx);
    }
}
