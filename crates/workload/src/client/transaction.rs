//! A scripted client's transaction. The whole transaction counts as one request; its statements are not
//! counted separately.

use super::{Client, ClientHost, Ended, PendingOperation, ScriptedRequest};
use crate::client_event::{ClientEvent, Completed};
use crate::operation::{
    Cause, Operand, OperationKind, Outcome, Precondition, Request, Response, Selected, Versioned,
};
use crate::steps::Steps;
use crate::transaction::{Open, Settled, TransactionEvent, TransactionId};
use faultline_engine::{Context, SimTime};

#[derive(Clone)]
pub(super) struct Transaction {
    open: Open,
    began: SimTime,
    /// The endpoint of the transaction's first statement, which all later statements use.
    endpoint: Option<u16>,
    /// Whether the transaction runs as a logged batch on a ring: reads are sent at once, and writes are
    /// buffered until commit.
    is_batch: bool,
}

impl Client {
    pub fn is_in_transaction(&self) -> bool {
        self.transaction.is_some()
    }

    /// Handles a scripted `begin`, statement, `commit` or `abort`. A nested `begin`, or an end outside a
    /// transaction, is a no-op.
    pub(super) fn on_statement<P: ClientHost>(&mut self, scripted: ScriptedRequest, ctx: &mut Context<P>) {
        let (request, now) = (scripted.request, ctx.monotonic());
        let mut waiting = self.statement_for(scripted, now);
        if request.kind == OperationKind::Begin && self.transaction.is_none() {
            ctx.output(ClientEvent::Invoked { id: request.id, kind: request.kind, key: request.key });
            let open = Open::new(TransactionId(request.id.0));
            self.transaction =
                Some(Box::new(Transaction { open, began: now, endpoint: None, is_batch: scripted.is_batch }));
        }
        let sent = self.transaction.as_mut().and_then(|transaction| transaction.prepare(&mut waiting));
        let Some(ticket) = self.admit(waiting.clone(), ctx) else { return };
        match sent {
            Some(Ok(())) => {
                self.send_first(ticket, ctx);
                self.arm_time_out(ctx);
            }
            Some(Err(buffered)) => self.on_response(Response::ok(request.id, buffered, 0), ctx),
            None => self.on_response(Response::ended(request.id, Outcome::Ok), ctx),
        }
    }

    /// Returns the pending operation of a statement, with its endpoint.
    pub(super) fn statement_for(&mut self, scripted: ScriptedRequest, now: SimTime) -> PendingOperation {
        let request = scripted.request;
        let mut waiting = PendingOperation {
            is_statement: true,
            ..self.scripted(self.waiting_for(request, now), scripted)
        };
        let needs_primary = request.kind != OperationKind::Query || self.transaction.is_some();
        waiting.endpoint = scripted
            .asks
            .map_or_else(|| self.route.pick(request.key, needs_primary, now), |_| waiting.endpoint);
        waiting
    }

    /// Returns the logged batch to send for a commit, or `None` if the transaction is not a batch.
    pub(super) fn batch_of(&self, commit: &Request) -> Option<Steps> {
        let transaction =
            self.transaction.as_ref().filter(|open| open.is_batch && commit.kind == OperationKind::Commit)?;
        Some(Steps::batch(*commit, transaction.open.buffered()))
    }

    /// Records a read of every key in a range, including keys without a row.
    pub(super) fn note_range(&mut self, range: &Request, selected: &Selected) {
        let (Some(transaction), keys) = (&mut self.transaction, self.generator.keys()) else { return };
        for key in keys
            .order()
            .get(keys.rank(range.key) as usize..=keys.rank(range.end) as usize)
            .unwrap_or_default()
        {
            let row = selected.rows.iter().find(|row| row.key == *key);
            let seen = row.map(|row| Versioned { value: row.value, version: 0, number: row.number });
            transaction.open.note_row(*key, seen.unwrap_or_default());
        }
    }

    /// Handles the end of a statement. `answers` has one response, except for a multi-shard commit.
    pub(super) fn statement_ended<P: ClientHost>(
        &mut self,
        waiting: &PendingOperation,
        answers: &[Response],
        ctx: &mut Context<P>,
    ) {
        let (request, mut response) = (waiting.request, *answers.last().expect("a statement has an answer"));
        if let Some(transaction) = &mut self.transaction
            && request.kind.is_of_rows()
            && waiting.call.is_none()
        {
            response = transaction.note(waiting, response);
        }
        let is_over = request.kind != OperationKind::Begin && request.closes(response.outcome);
        if let Some(transaction) = self.transaction.take_if(|_| is_over) {
            let outcome = match (request.kind, response.outcome) {
                (OperationKind::Commit, outcome) => outcome,
                (_, outcome) => Outcome::Failed(outcome.cause().unwrap_or(Cause::Aborted)),
            };
            let may_be_open = response.outcome.cause().is_some_and(|cause| !cause.rolls_back());
            if let Some(abort) =
                transaction.open.ending(request.id, OperationKind::Abort).filter(|_| may_be_open)
            {
                self.route.send(waiting.endpoint, abort, ctx);
            }
            let mut answers = answers.to_vec();
            answers.last_mut().into_iter().for_each(|whole| whole.outcome = outcome);
            self.transaction_ended(*transaction, waiting, &answers, ctx);
        }
        self.ended = Some(Box::new(Ended { id: request.id, outcome: response.outcome, answer: None }));
        ctx.output(ClientEvent::Statement(self.answered(waiting, &request, &response)));
    }

    fn transaction_ended<P: ClientHost>(
        &self,
        transaction: Transaction,
        last: &PendingOperation,
        answers: &[Response],
        ctx: &mut Context<P>,
    ) {
        let (id, outcome) = (transaction.open.id, answers[answers.len() - 1].outcome);
        let (accesses, writes) = transaction.open.settle(answers);
        accesses
            .into_iter()
            .for_each(|access| ctx.output(ClientEvent::Transaction(TransactionEvent::Access(access))));
        ctx.output(ClientEvent::Transaction(TransactionEvent::Ended { id, outcome, is_atomic: true }));
        let whole = PendingOperation { invoked: transaction.began, ..last.clone() };
        for Settled { request, response } in &writes {
            ctx.output(ClientEvent::Step(Completed {
                id: request.id,
                ..self.answered(&whole, request, response)
            }));
        }
        ctx.output(ClientEvent::Concluded {
            done: self.ended(&whole, outcome),
            has_writes: !writes.is_empty(),
        });
    }
}

impl Transaction {
    /// Turns a pending operation into a statement. Returns `Some(Ok(()))` to send it, `Some(Err(row))` if the
    /// write buffer answers it, and `None` if nothing needs sending.
    pub(super) fn prepare(&mut self, waiting: &mut PendingOperation) -> Option<Result<(), Versioned>> {
        let request = waiting.request;
        if !self.is_batch {
            waiting.request = match request.kind {
                OperationKind::Begin => return None,
                OperationKind::Commit | OperationKind::Abort => self.open.ending(request.id, request.kind)?,
                _ => self.open.enlist(request),
            };
            waiting.endpoint = *self.endpoint.get_or_insert(waiting.endpoint);
            return Some(Ok(()));
        }
        let buffered = self.open.buffered().find(|write| write.key == request.key);
        match (request.kind, buffered) {
            (OperationKind::Commit, _) => self.open.buffered().next().map(|first| {
                waiting.request.key = first.key;
                Ok(())
            }),
            (OperationKind::Begin | OperationKind::Abort, _) => None,
            (OperationKind::Range, _) => Some(Ok(())),
            (_, Some(write)) => Some(Err(write.written_blindly(0))),
            _ if request.is_write() && !waiting.is_reading => None,
            _ => Some(Ok(())),
        }
    }

    /// Records the response to a row statement, and returns the response that the client reports.
    fn note(&mut self, waiting: &PendingOperation, response: Response) -> Response {
        let request = &waiting.request;
        if request.closes(response.outcome) || request.kind == OperationKind::Range {
            return response;
        }
        if !self.is_batch || !request.is_write() {
            return Response { result: self.open.note(request, &response), ..response };
        }
        if waiting.is_reading {
            self.open.note_row(request.key, response.result);
        }
        if let Some(cause) = request.rejection(response.result.number) {
            return Response::failed(request.id, cause);
        }
        let operand = request.operand.applied_to(response.result.number).map_or(Operand::None, Operand::Set);
        let kind = if request.is_delete() { OperationKind::Delete } else { OperationKind::Write };
        let result =
            self.open.buffer(Request { kind, operand, precondition: Precondition::None, ..*request });
        Response { result, ..response }
    }
}
