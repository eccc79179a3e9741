//! SQL statements at a query proxy.
//!
//! A statement's program asks shards in rounds. The proxy interrupts it at a round that has no answers yet, sends that
//! round's calls, and runs the program again from its start once they are all answered. So a statement in progress is
//! plain data: the answers so far.

use super::{Awaiter, QueryProxy, REDIRECT_FIRST, REDIRECTS_MAX, Sent};
use crate::event::{Part, SqlHost, SqlTimer};
use crate::message::{Routed, SqlMessage};
use faultline_engine::{Context, NodeId, SimDuration, Ticket};
use faultline_rows::answer::{Answer, Output, Reads, SqlError, Work};
use faultline_rows::program::{Call, Program, RollBackTo, Schema, Scope, Shards, Stop, version_of};
use faultline_workload::operation::{
    Cause, OperationId, OperationKind, Outcome, Request, Response, ServedBy,
};
use faultline_workload::statement::Answered;
use faultline_workload::transaction::{Enlistment, TransactionId};
use std::ops::RangeInclusive;
use std::rc::Rc;

/// Most times that a statement is planned again because a shard has another schema.
const REPLANS_MAX: u8 = 4;

type Calls = Vec<(usize, Rc<dyn Program>)>;

/// A SQL statement in progress.
#[derive(Clone)]
pub(super) struct Running {
    client: NodeId,
    request: Request,
    call: Rc<Call>,
    /// The client's transaction, or the one that the proxy has opened for the statement.
    transaction: Option<TransactionId>,
    /// The schema and the serving shards that the statement is planned for.
    schema: Option<Rc<dyn Schema>>,
    shards: Vec<u16>,
    ranges: Vec<RangeInclusive<u32>>,
    /// The answers of the rounds that have ended.
    rounds: Vec<Vec<Rc<Answer>>>,
    open: Round,
    /// Set while the statement's writes are being undone: its error, or `None` if it will run again.
    undoing: Option<Option<SqlError>>,
    /// The schema after the last round, which a schema change has replaced.
    latest_schema: Option<Rc<dyn Schema>>,
    work: Work,
    has_written: bool,
    served_by: ServedBy,
    replans: u8,
    redirects: u8,
}

/// The calls that are under way.
#[derive(Clone, Default)]
struct Round {
    answers: Vec<Option<Rc<Answer>>>,
    awaited: usize,
    failure: Option<Outcome>,
    is_enlisted: bool,
    /// Whether its one call commits the statement's writes by itself.
    commits: bool,
}

/// Gives a program the answers that it has had so far, and notes the first round that has none.
struct Replay<'r> {
    running: &'r Running,
    participants: Vec<usize>,
    rounds_replayed: usize,
    wanted: Option<(Scope, Calls)>,
}

impl Shards for Replay<'_> {
    fn schema(&self) -> Option<Rc<dyn Schema>> {
        self.running.schema.clone()
    }

    fn ranges(&self) -> &[RangeInclusive<u32>] {
        &self.running.ranges
    }

    fn participants(&self) -> Vec<usize> {
        self.participants.clone()
    }

    fn ask(&mut self, scope: Scope, calls: Calls) -> Result<Vec<Rc<Answer>>, Stop> {
        if calls.is_empty() {
            return Ok(Vec::new());
        }
        let Some(answers) = self.running.rounds.get(self.rounds_replayed) else {
            self.wanted.get_or_insert((scope, calls));
            return Err(Stop::Interrupted);
        };
        self.rounds_replayed += 1;
        Ok(answers.clone())
    }
}

impl QueryProxy {
    pub fn has_open_transactions(&self) -> bool {
        !self.transactions.is_empty() || !self.programs.is_empty()
    }

    pub fn on_call<P: SqlHost>(
        &mut self,
        client: NodeId,
        request: Request,
        call: Rc<Call>,
        ctx: &mut Context<P>,
    ) {
        // A duplicated message must not run twice.
        if self.programs.contains_key(&request.id) {
            return;
        } else if self.programs.len() >= self.settings.proxy_in_flight_max {
            return ctx.send(client, Response::failed(request.id, Cause::Overloaded));
        }
        let transaction =
            request.transaction.map(|enlistment| self.begin_round(client, enlistment, request, ctx));
        if transaction == Some(None) {
            return;
        }
        let running = Running {
            client,
            request,
            call,
            transaction: transaction.flatten(),
            schema: None,
            shards: Vec::new(),
            ranges: Vec::new(),
            rounds: Vec::new(),
            open: Round::default(),
            undoing: None,
            latest_schema: None,
            work: Work::default(),
            has_written: false,
            served_by: ServedBy::Primary,
            replans: 0,
            redirects: 0,
        };
        self.programs.insert(request.id, running);
        self.restart(request.id, ctx);
    }

    /// Runs a statement from its start, with the proxy's current schema and shard map.
    pub(super) fn restart<P: SqlHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(running) = self.programs.get_mut(&id) else { return };
        let serving = self
            .map
            .serving_shards()
            .filter_map(|shard| Some((shard as u16, self.map.shards[shard].range?.points())));
        (running.shards, running.ranges) = serving.unzip();
        (running.schema, running.latest_schema) = (self.schema.clone(), self.schema.clone());
        (running.rounds, running.undoing, running.has_written) = (Vec::new(), None, false);
        self.resume(id, ctx);
    }

    /// Returns the places of the shards on which a statement's transaction is open.
    fn participants_of(&self, running: &Running) -> Vec<usize> {
        let shards = running.transaction.into_iter().flat_map(|transaction| self.shards_in(transaction));
        shards.filter_map(|shard| running.shards.iter().position(|own| *own == shard)).collect()
    }

    fn resume<P: SqlHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let running = &self.programs[&id];
        let mut replay =
            Replay { running, participants: self.participants_of(running), rounds_replayed: 0, wanted: None };
        match (Rc::clone(&running.call.program).coordinate(&running.call.session, &mut replay), replay.wanted)
        {
            (_, Some((scope, calls))) => self.send_round(id, scope, calls, ctx),
            (Err(Stop::Error(error)), None) => self.undo_then(id, Some(*error), ctx),
            (result, None) => self.answer_program(id, Ok(result.unwrap_or_default()), ctx),
        }
    }

    fn running(&mut self, id: OperationId) -> &mut Running {
        self.programs.get_mut(&id).expect("the statement is in progress")
    }

    fn send_round<P: SqlHost>(&mut self, id: OperationId, scope: Scope, calls: Calls, ctx: &mut Context<P>) {
        let Running { client, request, transaction, .. } = *self.running(id);
        if scope == Scope::Atomic && transaction.is_none() {
            // A statement that runs again needs a transaction that no shard has seen.
            let own = TransactionId(id.in_attempt(self.running(id).redirects).0);
            let Some(own) = self.begin_round(client, Enlistment::new(own, true), request, ctx) else {
                return drop(self.programs.remove(&id));
            };
            self.running(id).transaction = Some(own);
        }
        let running = self.running(id);
        let transaction = running.transaction.filter(|_| scope != Scope::Detached);
        let commits = transaction.is_none()
            && scope == Scope::Statement
            && calls.iter().any(|(_, program)| program.needs_primary());
        running.open = Round {
            answers: vec![None; calls.len()],
            awaited: calls.len(),
            failure: None,
            is_enlisted: transaction.is_some(),
            commits,
        };
        let shards = Vec::from_iter(calls.iter().map(|(place, _)| running.shards[*place]));
        if let Some(cause) = transaction.and_then(|transaction| self.obstacle(transaction, &shards)) {
            return self.fail_program(id, Outcome::Failed(cause), ctx);
        }
        for (slot, ((place, program), shard)) in calls.into_iter().zip(shards).enumerate() {
            let (running, now) = (self.running(id), ctx.monotonic());
            // An undo, or a call outside the transaction, does not depend on the schema that the shard has just then.
            let version = (running.undoing.is_none() && scope != Scope::Detached)
                .then(|| version_of(running.latest_schema.as_ref()));
            let kind = if program.needs_primary() { OperationKind::Execute } else { OperationKind::Query };
            let call = Call {
                program,
                session: running.call.session,
                assumes: Some((version, running.ranges[place].clone())),
            };
            let mut request = Request { kind, transaction: None, ..request };
            let part = Part::first(Ticket::default(), shard, 0, 0);
            let node = match transaction.map(|transaction| self.join(transaction, shard, 0, now)) {
                Some((participant, enlistment)) => {
                    request.transaction = Some(enlistment);
                    participant.node
                }
                None => self.pick(shard.into(), self.is_for_primary(&request, part), now),
            };
            let Ok(ticket) =
                self.sent.insert(now, Sent { part, proxy: node, awaiter: Awaiter::Program(id, slot as u16) })
            else {
                return self.fail_program(id, Outcome::Failed(Cause::Overloaded), ctx);
            };
            let entry = &self.map.shards[usize::from(shard)];
            let epoch = if request.needs_primary() { self.settings.epoch_of(entry) } else { 0 };
            let routed = Routed {
                ticket,
                request,
                call: Rc::new(call),
                stamp: entry.stamp,
                epoch,
                remaining: self.remaining(self.sent.timeout()),
            };
            ctx.send(node, SqlMessage::Statement(Box::new(routed)));
            if let Some(at) = self.sent.arm() {
                ctx.set_timer_at(at, SqlTimer::AttemptTimeOut);
            }
        }
    }

    pub fn on_answer<P: SqlHost>(
        &mut self,
        ticket: Ticket,
        Answered { response, answer }: Answered,
        ctx: &mut Context<P>,
    ) {
        if let Some(Sent { part, awaiter: Awaiter::Program(id, slot), .. }) = self.sent.remove(ticket) {
            self.on_call_ended((id, slot), Response { shard: part.shard, ..response }, Some(answer), ctx);
        }
    }

    pub(super) fn on_call_ended<P: SqlHost>(
        &mut self,
        (id, slot): (OperationId, u16),
        response: Response,
        answer: Option<Rc<Answer>>,
        ctx: &mut Context<P>,
    ) {
        let Some(running) = self.programs.get_mut(&id) else { return };
        // Its client has given the transaction up meanwhile.
        if running.transaction.is_some_and(|transaction| !self.transactions.contains_key(&transaction)) {
            return drop(self.programs.remove(&id));
        }
        let work = answer.as_ref().map(|answer| answer.work).unwrap_or_default();
        let written_in = running.transaction.filter(|_| running.open.is_enlisted && work.entries_written > 0);
        running.work.add(work);
        running.has_written |= written_in.is_some();
        running.served_by =
            if response.served_by == ServedBy::Replica { ServedBy::Replica } else { running.served_by };
        running.open.failure = running.open.failure.or(answer.is_none().then_some(response.outcome));
        running.open.answers[usize::from(slot)] = answer;
        running.open.awaited -= 1;
        // A transaction that one shard has ended must not wait for locks on the others.
        let is_over = running.open.awaited == 0
            || running.open.is_enlisted && response.outcome.cause().is_some_and(Cause::is_conflict);
        if let Some(transaction) = written_in {
            self.join(transaction, response.shard, 0, ctx.monotonic()).0.has_written = true;
        }
        if is_over {
            self.round_ended(id, ctx);
        }
    }

    fn round_ended<P: SqlHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let running = self.running(id);
        if let Some(outcome) = running.open.failure {
            return self.fail_program(id, outcome, ctx);
        }
        let answers = Vec::from_iter(std::mem::take(&mut running.open.answers).into_iter().flatten());
        match (running.undoing.take(), answers.iter().find(|answer| answer.is_outdated)) {
            (Some(error), _) => self.after_undo(id, error, ctx),
            (None, Some(_)) if running.replans == REPLANS_MAX => {
                let message = "the shards have different schemas, because one of them has missed or lost a schema change".to_string();
                self.undo_then(id, Some(SqlError { state: "55000", message }), ctx);
            }
            (None, Some(outdated)) => {
                running.replans += 1;
                self.schema = outdated.schema.clone();
                self.undo_then(id, None, ctx);
            }
            (None, None) => {
                if running.open.is_enlisted || running.transaction.is_none() && running.open.commits {
                    running.latest_schema = answers[0].schema.clone();
                }
                running.rounds.push(answers);
                self.resume(id, ctx);
            }
        }
    }

    /// Undoes what a statement has written on any shard. It then fails with `error`, or runs again.
    fn undo_then<P: SqlHost>(&mut self, id: OperationId, error: Option<SqlError>, ctx: &mut Context<P>) {
        let running = &self.programs[&id];
        if !running.has_written {
            return self.after_undo(id, error, ctx);
        }
        let undo: Rc<dyn Program> = Rc::new(RollBackTo(running.call.session.step));
        let calls =
            self.participants_of(running).into_iter().map(|place| (place, Rc::clone(&undo))).collect();
        self.running(id).undoing = Some(error);
        self.send_round(id, Scope::Atomic, calls, ctx);
    }

    fn after_undo<P: SqlHost>(&mut self, id: OperationId, error: Option<SqlError>, ctx: &mut Context<P>) {
        match error {
            Some(error) => self.answer_program(id, Err(error), ctx),
            None => self.restart(id, ctx),
        }
    }

    fn answer_program<P: SqlHost>(
        &mut self,
        id: OperationId,
        result: Result<Output, SqlError>,
        ctx: &mut Context<P>,
    ) {
        let Some(Running { client, request, transaction, work, served_by, latest_schema, rounds, .. }) =
            self.programs.remove(&id)
        else {
            return;
        };
        if result.is_ok() {
            self.schema = latest_schema;
        }
        let mut reads: Option<Box<Reads>> = None;
        for own in rounds.iter().flatten().flat_map(|answer| &answer.result).flat_map(|output| &output.reads)
        {
            let all = reads.get_or_insert_default();
            all.rows.extend_from_slice(&own.rows);
            all.is_partial |= own.is_partial;
        }
        let mut changed = Vec::from_iter(
            rounds.iter().flatten().flat_map(|answer| &answer.result).map(|output| &output.changed),
        );
        // Every shard reports the same rows of a reference table.
        changed.dedup();
        let changed = changed.into_iter().flatten().cloned().collect();
        let answer =
            Rc::new(Answer { work, ..Answer::new(result.map(|output| Output { reads, changed, ..output })) });
        match transaction {
            Some(own) if request.transaction.is_none() => return self.commit_with(own, answer, ctx),
            Some(own) => self.end_round(own),
            None => {}
        }
        ctx.send(client, Answered::new(Response { served_by, ..Response::ended(id, Outcome::Ok) }, answer));
    }

    /// Ends a statement of which a call has not run, or sends it again if only the shard map was outdated.
    fn fail_program<P: SqlHost>(&mut self, id: OperationId, outcome: Outcome, ctx: &mut Context<P>) {
        let cause = outcome.cause().unwrap_or(Cause::Aborted);
        let is_misrouted = matches!(cause, Cause::StaleMap | Cause::NotPrimary | Cause::LeaseLost);
        if is_misrouted || cause == Cause::ConnectionRefused {
            self.request_map(ctx);
        }
        let running = self.running(id);
        // Only a call that commits by itself can have had an effect.
        let outcome = if running.open.commits { outcome } else { Outcome::Failed(cause) };
        let is_repeatable = running.request.transaction.is_none()
            && running.open.awaited == 0
            && running.redirects < REDIRECTS_MAX;
        if is_misrouted && is_repeatable && outcome == Outcome::Failed(cause) {
            ctx.set_timer(
                SimDuration(REDIRECT_FIRST.0 << running.redirects),
                SqlTimer::Reroute { statement: id },
            );
            running.redirects += 1;
            if let Some(own) = running.transaction.take() {
                self.abort_quietly(own, ctx);
            }
            return;
        }
        match self.programs.remove(&id).map(|running| (running.client, running.transaction)) {
            Some((_, Some(transaction))) => self.fail(transaction, outcome, ctx),
            Some((client, None)) => ctx.send(client, Response::ended(id, outcome)),
            None => {}
        }
    }
}
