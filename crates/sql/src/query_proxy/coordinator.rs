//! Transactions at a query proxy: it opens one on each shard that a statement needs, and commits them all.
//!
//! ```text
//! best effort:  commit on one shard after the other; a failure in between leaves a part committed
//! two phases:   prepare on all shards but one ► that one commits and records the decision ► commit on the others
//! textbook:     prepare on all shards ► the proxy logs the decision ► commit on all shards
//! ```
//!
//! In the first two modes the proxy keeps nothing on disk. If it dies, prepared shards ask the deciding one, as Vitess's
//! participants have their transaction resolved from its metadata shard. In the third they can only ask the proxy: see
//! [`super::decisions`].

use super::decisions::Decisions;
use super::gather::{Gathered, answer_with_rows};
use super::{Awaiter, QueryProxy, Sent};
use crate::event::{Part, SqlEvent, SqlHost, SqlTimer};
use crate::message::Row;
use crate::mysql::SWEEP_EVERY;
use crate::settings::AcrossShards;
use crate::two_phase::Decider;
use faultline_engine::{Context, NodeId, SimTime, Ticket};
use faultline_rows::answer::Answer;
use faultline_workload::operation::{Cause, KeyId, OperationId, OperationKind, Outcome, Request, Response};
use faultline_workload::statement::Answered;
use faultline_workload::steps::Stepped;
use faultline_workload::transaction::{Enlistment, TransactionId};
use std::rc::Rc;

/// The coordinator's state for one open transaction.
#[derive(Clone)]
pub(super) struct Coordinated {
    client: NodeId,
    /// The shards that take part in the transaction, in the order of their first statements.
    participants: Vec<Participant>,
    round: Option<Round>,
    used: SimTime,
    /// If the proxy has opened the transaction for one SQL statement: its answer, which waits for the commit.
    answer: Option<Rc<Answer>>,
}

#[derive(Clone, Copy)]
pub(super) struct Participant {
    shard: u16,
    /// The node that receives this shard's statements. `epoch` is the shard's epoch at the first statement.
    pub node: NodeId,
    epoch: u32,
    /// The key of the transaction's first statement on this shard.
    key: KeyId,
    pub has_written: bool,
}

/// The client's current request in a transaction, and the shard replies that it awaits.
#[derive(Clone)]
struct Round {
    request: Request,
    /// The kind of operation last sent to the shards.
    sent: OperationKind,
    awaited: usize,
    failure: Option<Outcome>,
    /// The replies of the shards that were asked to commit or for the transaction's status.
    answers: Vec<Response>,
    gathered: Gathered,
}

impl Coordinated {
    /// Returns the participant that records the commit decision: the first shard written to, which then needs
    /// no prepare.
    fn decider(&self) -> Participant {
        *self.participants.iter().find(|participant| participant.has_written).unwrap_or(&self.participants[0])
    }

    fn others(&self) -> Vec<Participant> {
        self.participants.iter().copied().filter(|other| other.shard != self.decider().shard).collect()
    }

    fn writers(&self) -> Vec<Participant> {
        self.participants.iter().copied().filter(|participant| participant.has_written).collect()
    }

    fn other_writers(&self) -> Vec<Participant> {
        self.others().into_iter().filter(|other| other.has_written).collect()
    }
}

impl QueryProxy {
    pub(super) fn on_statement<P: SqlHost>(
        &mut self,
        client: NodeId,
        enlistment: Enlistment,
        request: Request,
        ctx: &mut Context<P>,
    ) {
        match self.begin_round(client, enlistment, request, ctx) {
            Some(id) if request.kind.is_of_rows() => self.route_statement(id, request, ctx),
            Some(id) => self.end_transaction(id, request.kind, ctx),
            None => {}
        }
    }

    /// Makes a request the current one of its transaction. If that is not possible, it answers the request.
    pub(super) fn begin_round<P: SqlHost>(
        &mut self,
        client: NodeId,
        enlistment: Enlistment,
        request: Request,
        ctx: &mut Context<P>,
    ) -> Option<TransactionId> {
        let (id, now) = (enlistment.id(), ctx.monotonic());
        if enlistment.opens() && self.transactions.len() >= self.settings.proxy_in_flight_max {
            ctx.send(client, Response::failed(request.id, Cause::Overloaded));
            return None;
        }
        if enlistment.opens() && !self.abandoned.has(id) {
            self.transactions.entry(id).or_insert(Coordinated {
                client,
                participants: Vec::new(),
                round: None,
                used: now,
                answer: None,
            });
        }
        let Some(transaction) =
            self.transactions.get_mut(&id).filter(|transaction| transaction.round.is_none())
        else {
            let is_abort = request.kind == OperationKind::Abort;
            if is_abort {
                self.abandoned.note(id);
                self.abandon(id, ctx);
            }
            let outcome = if is_abort { Outcome::Ok } else { Outcome::Failed(Cause::TransactionLost) };
            ctx.send(client, Response::ended(request.id, outcome));
            return None;
        };
        let (answers, gathered) = (Vec::new(), Gathered::default());
        transaction.round =
            Some(Round { request, sent: request.kind, awaited: 0, failure: None, answers, gathered });
        transaction.used = now;
        Some(id)
    }

    fn end_transaction<P: SqlHost>(&mut self, id: TransactionId, kind: OperationKind, ctx: &mut Context<P>) {
        let (all, mode) = (self.coordinated(id).participants.clone(), self.across_shards());
        match kind {
            _ if all.is_empty() => self.finish(id, Outcome::Ok, ctx),
            OperationKind::Abort => self.ask_shards(id, OperationKind::Abort, &all, ctx),
            _ if all.len() > 1 && mode == AcrossShards::TwoPhase => {
                self.ask_shards(id, OperationKind::Prepare, &self.transactions[&id].others(), ctx);
            }
            _ if all.len() > 1 && mode == AcrossShards::TextbookTwoPhase => {
                self.ask_shards(id, OperationKind::Prepare, &all, ctx);
            }
            kind => self.ask_shards(id, kind, &all[..1], ctx),
        }
    }

    pub(super) fn can_move_keys(&self) -> bool {
        !self.settings.config.is_empty() && self.map.shards.len() > 1
    }

    /// Asks every shard for a transaction's status. A shard keeps its commit records when rows move away, so
    /// any shard may have the answer.
    pub(super) fn ask_all_for_status<P: SqlHost>(
        &mut self,
        client: NodeId,
        id: TransactionId,
        request: Request,
        ctx: &mut Context<P>,
    ) {
        self.abandon(id, ctx);
        if self.transactions.contains_key(&id) || self.transactions.len() >= self.settings.proxy_in_flight_max
        {
            return ctx.send(client, Response::failed(request.id, Cause::Overloaded));
        }
        let (used, shards) = (ctx.monotonic(), self.map.shards.len());
        let participant = |shard: usize| Participant {
            shard: shard as u16,
            epoch: self.settings.epoch_of(&self.map.shards[shard]),
            node: self.pick(shard, true, used),
            key: request.key,
            has_written: false,
        };
        let participants: Vec<Participant> = (0..shards).map(participant).collect();
        let (answers, gathered) = (Vec::new(), Gathered::default());
        let round = Some(Round { request, sent: request.kind, awaited: 0, failure: None, answers, gathered });
        self.transactions.insert(
            id,
            Coordinated { client, participants: participants.clone(), round, used, answer: None },
        );
        self.ask_shards(id, OperationKind::Status, &participants, ctx);
    }

    fn across_shards(&self) -> AcrossShards {
        self.settings.transactions.map_or(AcrossShards::Refused, |chosen| chosen.across_shards)
    }

    fn route_statement<P: SqlHost>(&mut self, id: TransactionId, request: Request, ctx: &mut Context<P>) {
        let shards = match request.kind {
            OperationKind::Range => self.scanned(&request),
            _ => vec![self.map.shard_of(self.settings.point(request.key)) as u16],
        };
        if let Some(cause) = self.obstacle(id, &shards) {
            return self.fail(id, Outcome::Failed(cause), ctx);
        }
        self.round(id).awaited = shards.len();
        for shard in shards {
            let (participant, enlistment) = self.join(id, shard, request.key, ctx.monotonic());
            participant.has_written |= request.is_write();
            let participant = *participant;
            self.call(participant, Request { transaction: Some(enlistment), ..request }, true, ctx);
        }
    }

    /// Returns why a transaction cannot send a statement to some shards.
    pub(super) fn obstacle(&self, id: TransactionId, shards: &[u16]) -> Option<Cause> {
        let known = &self.transactions[&id].participants;
        let new = || shards.iter().filter(|shard| known.iter().all(|known| known.shard != **shard));
        if known.len() + new().count() > 1 && self.across_shards() == AcrossShards::Refused {
            return Some(Cause::CrossShard);
        }
        (shards.is_empty() || new().any(|shard| !self.map.shards[usize::from(*shard)].serving))
            .then_some(Cause::NoPrimary)
    }

    /// Makes a shard take part in a transaction, and returns it with the enlistment of its next statement.
    pub(super) fn join(
        &mut self,
        id: TransactionId,
        shard: u16,
        key: KeyId,
        now: SimTime,
    ) -> (&mut Participant, Enlistment) {
        let known = self.transactions[&id].participants.iter().position(|known| known.shard == shard);
        let place = known.unwrap_or_else(|| {
            let (node, epoch) = (
                self.pick(shard.into(), true, now),
                self.settings.epoch_of(&self.map.shards[usize::from(shard)]),
            );
            let participants = &mut self.coordinated(id).participants;
            participants.push(Participant { shard, node, epoch, key, has_written: false });
            participants.len() - 1
        });
        let transaction = self.coordinated(id);
        transaction.used = now;
        (&mut transaction.participants[place], Enlistment::new(id, known.is_none()))
    }

    /// Returns the shards that take part in a transaction.
    pub(super) fn shards_in(&self, id: TransactionId) -> impl Iterator<Item = u16> {
        self.transactions[&id].participants.iter().map(|participant| participant.shard)
    }

    /// Lets a transaction take its client's next request.
    pub(super) fn end_round(&mut self, id: TransactionId) {
        self.coordinated(id).round = None;
    }

    /// Commits a transaction that the proxy has opened for one SQL statement, and then sends the statement's answer.
    pub(super) fn commit_with<P: SqlHost>(
        &mut self,
        id: TransactionId,
        answer: Rc<Answer>,
        ctx: &mut Context<P>,
    ) {
        self.coordinated(id).answer = Some(answer);
        let round = self.round(id);
        round.request = Request::of_transaction(round.request.id, OperationKind::Commit, id, 0);
        self.end_transaction(id, OperationKind::Commit, ctx);
    }

    fn coordinated(&mut self, id: TransactionId) -> &mut Coordinated {
        self.transactions.get_mut(&id).expect("the transaction is open")
    }

    fn round(&mut self, id: TransactionId) -> &mut Round {
        self.coordinated(id).round.as_mut().expect("a request is under way")
    }

    /// Sends the next step of a commit or an abort to some shards, and waits for all of them.
    fn ask_shards<P: SqlHost>(
        &mut self,
        id: TransactionId,
        kind: OperationKind,
        shards: &[Participant],
        ctx: &mut Context<P>,
    ) {
        let Participant { shard, epoch, .. } = self.coordinated(id).decider();
        let decider = match self.across_shards() {
            AcrossShards::TextbookTwoPhase => Decider::Proxy(ctx.id()),
            _ => Decider::Shard { shard, epoch },
        };
        let round = self.round(id);
        (round.sent, round.awaited) = (kind, shards.len());
        let request = Request { kind, after: decider.to_word(), ..round.request };
        for participant in shards {
            self.call(*participant, Request { key: participant.key, ..request }, true, ctx);
        }
    }

    /// Sends a request to a participant. Committing a prepared transaction goes to the shard's current
    /// primary; all else uses the transaction's connection.
    fn call<P: SqlHost>(
        &mut self,
        mut to: Participant,
        request: Request,
        is_awaited: bool,
        ctx: &mut Context<P>,
    ) {
        let (shard, now) = (usize::from(to.shard), ctx.monotonic());
        let may_have_moved = self.settings.consensus().is_some()
            || self.settings.epoch_of(&self.map.shards[shard]) != to.epoch;
        if request.kind == OperationKind::CommitPrepared && may_have_moved {
            to.node = self.pick(shard, true, now);
        }
        let part = Part::first(Ticket::default(), to.shard, 0, 0);
        let awaiter = request
            .transaction_id()
            .filter(|_| is_awaited)
            .map_or(Awaiter::Query, |id| Awaiter::Transaction(id, request.id));
        // The table has room for one call and one abort per transaction and shard.
        if let Ok(ticket) = self.sent.insert(now, Sent { part, proxy: to.node, awaiter }) {
            self.send(to.node, shard, ticket, (request, self.sent.timeout()), ctx);
        }
    }

    /// Records a shard's reply or failure for a transaction, and continues once all shards have answered.
    pub(super) fn on_shard_answer<P: SqlHost>(
        &mut self,
        id: TransactionId,
        response: Response,
        rows: &[Row],
        ctx: &mut Context<P>,
    ) {
        if matches!(
            response.outcome.cause(),
            Some(Cause::NotPrimary | Cause::StaleMap | Cause::LeaseLost | Cause::ConnectionRefused)
        ) {
            self.request_map(ctx);
        }
        let Some(transaction) = self.transactions.get_mut(&id) else { return };
        transaction.used = ctx.monotonic();
        let Some(round) = transaction.round.as_mut().filter(|round| round.request.id == response.id) else {
            return;
        };
        round.gathered.add(rows);
        let has_failed = if round.sent.is_of_rows() {
            round.request.closes(response.outcome)
        } else {
            !response.outcome.is_ok()
        };
        round.failure = round.failure.or(has_failed.then_some(response.outcome));
        if matches!(
            round.sent,
            OperationKind::Commit
                | OperationKind::Decide
                | OperationKind::CommitPrepared
                | OperationKind::Status
        ) {
            round.answers.push(response);
        }
        round.awaited -= 1;
        if round.awaited == 0 {
            self.advance_transaction(id, response, ctx);
        }
    }

    /// Takes a transaction's next step once all shards have answered. `last` is the final reply.
    fn advance_transaction<P: SqlHost>(&mut self, id: TransactionId, last: Response, ctx: &mut Context<P>) {
        use OperationKind::{Abort, Commit, CommitPrepared, Decide, Prepare, Status};
        let transaction = &self.transactions[&id];
        let (decider, writers) = (transaction.decider(), transaction.other_writers());
        let Round { sent, failure, ref answers, .. } =
            *transaction.round.as_ref().expect("a request is under way");
        let is_best_effort = self.across_shards() == AcrossShards::BestEffort;
        let next = transaction.participants.get(answers.len()).copied().filter(|_| is_best_effort);
        let has_committed = |answer: &Response| answer.outcome.is_ok() && answer.result.version != 0;
        match (sent, failure) {
            // One shard that knows of the commit is enough. An abort is certain only if all shards report
            // it.
            (Status, _) => {
                let outcomes =
                    std::mem::take(&mut self.round(id).answers).into_iter().map(|answer| answer.outcome);
                let telling = outcomes
                    .min_by_key(|outcome| (!outcome.is_ok(), *outcome == Outcome::Failed(Cause::Aborted)));
                self.finish(id, telling.unwrap_or(last.outcome), ctx);
            }
            (Abort | CommitPrepared, _) => self.finish(id, Outcome::Ok, ctx),
            (Prepare, Some(outcome)) => {
                self.fail(id, Outcome::Failed(outcome.cause().unwrap_or(Cause::Aborted)), ctx)
            }
            (Commit, Some(outcome)) if answers.iter().any(has_committed) => {
                ctx.output(SqlEvent::CommittedInPart { node: ctx.id() });
                let is_sure = matches!(outcome, Outcome::Failed(_));
                self.fail(id, if is_sure { Outcome::Unknown(Cause::PartialCommit) } else { outcome }, ctx);
            }
            (_, Some(outcome)) => self.fail(id, outcome, ctx),
            (Prepare, None) if self.across_shards() == AcrossShards::TextbookTwoPhase => {
                if transaction.writers().is_empty() {
                    self.finish(id, Outcome::Ok, ctx)
                } else {
                    Decisions::log_commit(id, ctx)
                }
            }
            (Prepare, None) => {
                self.ask_shards(id, if writers.is_empty() { Commit } else { Decide }, &[decider], ctx)
            }
            (Decide, None) if !writers.is_empty() => self.ask_shards(id, CommitPrepared, &writers, ctx),
            (Commit, None) if let Some(next) = next => self.ask_shards(id, Commit, &[next], ctx),
            (Commit | Decide, None) => self.finish(id, Outcome::Ok, ctx),
            (_, None) => {
                let transaction = self.coordinated(id);
                let (client, Round { request, gathered, .. }) =
                    (transaction.client, transaction.round.take().expect("it was just there"));
                if request.kind.has_rows() {
                    answer_with_rows(
                        client,
                        request.kind,
                        last,
                        &gathered.finish(&request, &self.settings.keys),
                        ctx,
                    )
                } else {
                    ctx.send(client, last)
                }
            }
        }
    }

    /// Sends the logged commit decision to the writing shards: the second phase of textbook two-phase commit.
    pub(super) fn announce_commit<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        self.ask_shards(id, OperationKind::CommitPrepared, &self.transactions[&id].writers(), ctx);
    }

    /// Ends a transaction, and sends the outcome to its client.
    fn finish<P: SqlHost>(&mut self, id: TransactionId, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(Coordinated {
            client,
            round: Some(Round { request, sent, mut answers, .. }),
            participants,
            answer,
            ..
        }) = self.transactions.remove(&id)
        else {
            return;
        };
        let whole = Response::ended(request.id, outcome);
        if let Some(answer) = answer {
            return if outcome.is_ok() {
                ctx.send(client, Answered::new(whole, answer))
            } else {
                ctx.send(client, whole)
            };
        }
        if participants.len() == 1 || answers.is_empty() {
            return ctx.send(client, answers.pop().unwrap_or(whole));
        }
        // The decision stands, so a shard that has not confirmed it will commit when it asks.
        for answer in answers.iter_mut().filter(|_| sent == OperationKind::CommitPrepared) {
            answer.outcome = answer.outcome.cause().map_or(Outcome::Ok, Outcome::Unknown);
        }
        answers.push(whole);
        ctx.send(client, Stepped(answers.into()));
    }

    /// Fails a transaction, and rolls it back where possible. If the decision is unknown, prepared shards
    /// stay in doubt.
    pub(super) fn fail<P: SqlHost>(&mut self, id: TransactionId, outcome: Outcome, ctx: &mut Context<P>) {
        let Round { request, sent, ref answers, .. } = *self.round(id);
        let ended: Vec<u16> =
            answers.iter().filter(|answer| answer.outcome.is_ok()).map(|answer| answer.shard).collect();
        let is_aborted = matches!(sent, OperationKind::Prepare | OperationKind::Decide)
            && matches!(outcome, Outcome::Failed(_));
        let kind = if is_aborted { OperationKind::AbortPrepared } else { OperationKind::Abort };
        let participants = self.transactions[&id].participants.clone();
        let is_rolled_back = participants.len() == 1
            && outcome.cause().is_some_and(|cause| cause.rolls_back() && cause != Cause::CrossShard);
        for participant in participants
            .into_iter()
            .filter(|participant| !is_rolled_back && !ended.contains(&participant.shard))
        {
            self.call(
                participant,
                Request::of_transaction(request.id, kind, id, participant.key),
                false,
                ctx,
            );
        }
        self.finish(id, outcome, ctx);
    }

    /// Aborts a transaction whose client has given up or died. A commit that has begun continues.
    fn abandon<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        let is_before_commit =
            |open: &Coordinated| open.round.as_ref().is_none_or(|round| round.sent.is_of_rows());
        if !self.transactions.get(&id).is_some_and(is_before_commit) {
            return;
        }
        self.send_aborts(id, ctx);
        self.finish(id, Outcome::Failed(Cause::Aborted), ctx);
    }

    /// Rolls back a transaction that the proxy has opened itself, without telling the client.
    pub(super) fn abort_quietly<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        self.send_aborts(id, ctx);
        self.transactions.remove(&id);
    }

    fn send_aborts<P: SqlHost>(&mut self, id: TransactionId, ctx: &mut Context<P>) {
        let operation = OperationId(id.0);
        for participant in self.transactions[&id].participants.clone() {
            self.call(
                participant,
                Request::of_transaction(operation, OperationKind::Abort, id, participant.key),
                false,
                ctx,
            );
        }
    }

    fn abandon_where<P: SqlHost>(&mut self, is_left: &dyn Fn(&Coordinated) -> bool, ctx: &mut Context<P>) {
        let left: Vec<TransactionId> =
            self.transactions.iter().filter(|(_, open)| is_left(open)).map(|(id, _)| *id).collect();
        left.into_iter().for_each(|id| self.abandon(id, ctx));
    }

    pub(super) fn abandon_of<P: SqlHost>(&mut self, client: NodeId, ctx: &mut Context<P>) {
        self.abandon_where(&|open| open.client == client, ctx);
    }

    pub(super) fn sweep<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let (Some(chosen), now) = (self.settings.transactions, ctx.monotonic()) else { return };
        self.abandon_where(&|open| open.used + chosen.idle_timeout <= now, ctx);
        ctx.set_timer(SWEEP_EVERY, SqlTimer::Sweep);
    }
}
