//! Sagas (Garcia-Molina and Salem, SIGMOD 1987): each write commits on its own, and after a failure the
//! service compensates the earlier writes in reverse order.
//!
//! The service logs to its own disk before each write. After a restart, it resumes every saga in that log. If
//! a write to a database is in doubt, the service asks the database, which remembers such commits. Other
//! stores cannot tell, so there the saga treats the write's outcome as unknown.
//!
//! A saga provides no isolation: others read and change the rows between its steps. A compensation that fails
//! a few times is abandoned.
//!
//! Simplified: no other process takes over the log of a process that stays down.

use super::Application;
use super::program::Execution;
use crate::message::{FrontEvent, FrontHost, FrontToken};
use crate::settings::Semantics;
use faultline_engine::{Context, SimDuration};
use faultline_workload::operation::{Cause, OperationId, OperationKind, Outcome, Request, Response};
use faultline_workload::transaction::{Open, TransactionEvent, TransactionId};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum number of attempts at one compensation. `AGAIN_AFTER` is the delay between attempts, and between
/// status queries.
const COMPENSATION_TRIES: u8 = 5;
const AGAIN_AFTER: SimDuration = SimDuration::from_ms(1_000);

/// The progress of a saga.
#[derive(Clone, Default)]
pub(super) struct Saga {
    /// The indexes of the compensation instructions for the writes completed so far.
    owed: Vec<usize>,
    /// The failure that made the saga start compensating, if any.
    failure: Option<Outcome>,
    tries: u8,
    /// Whether a write stays, or may stay, in effect even if the saga fails.
    leaves_effect: bool,
    /// Whether the saga's next write has been logged.
    pub is_logged: bool,
    /// Whether the saga must ask the database for the outcome of its last write.
    pub is_in_doubt: bool,
}

impl Saga {
    pub fn is_compensating(&self) -> bool {
        self.failure.is_some()
    }
}

/// A saga log record: the saga's state before a write, or `None` once the saga has ended.
#[derive(Clone)]
pub struct SagaRecord(OperationId, Option<Rc<Execution>>);

/// The unfinished sagas on a service's disk.
#[derive(Clone, Default)]
pub struct SagaLog(BTreeMap<OperationId, Rc<Execution>>);

impl SagaLog {
    /// Returns the number of sagas that have not ended.
    pub fn unfinished(&self) -> usize {
        self.0.len()
    }

    pub fn apply(&mut self, SagaRecord(id, state): SagaRecord) {
        match state {
            Some(state) => self.0.insert(id, state),
            None => self.0.remove(&id),
        };
    }
}

impl Application {
    pub(super) fn log_saga<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let operation = self.executions[&id].operation();
        let is_of_database = self.semantics_of(operation.key) == Semantics::Database;
        let execution = self.execution(id);
        execution.saga.is_logged = true;
        execution.open = is_of_database.then(|| Open::new(TransactionId(operation.id.0)));
        ctx.disk_append(SagaRecord(id, Some(Rc::new(execution.clone()))));
        ctx.disk_sync(FrontToken::SagaLogged { id });
        self.paused += 1;
    }

    /// Logs the end of a saga without waiting for the disk. If the record is lost, recovery finds the saga's
    /// last write already done.
    pub(super) fn forget_saga<P: FrontHost>(id: OperationId, ctx: &mut Context<P>) {
        ctx.disk_append(SagaRecord(id, None));
    }

    pub fn on_token<P: FrontHost>(&mut self, token: FrontToken, ctx: &mut Context<P>) {
        if let FrontToken::SagaLogged { id } = token {
            self.resume(id, ctx);
        }
    }

    /// Resumes the sagas that a crash interrupted.
    pub fn recover<P: FrontHost>(&mut self, log: &SagaLog, ctx: &mut Context<P>) {
        for (id, logged) in &log.0 {
            self.executions.insert(*id, Execution::clone(logged));
            if logged.open.is_some() {
                self.ask_for_status(*id, ctx);
            } else {
                self.saga_step_failed(*id, Outcome::RESET, ctx);
            }
        }
    }

    /// Continues a saga after a store has accepted a write. A database write must still be committed.
    pub(super) fn saga_wrote<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let execution = &self.executions[&id];
        match execution.open {
            Some(_) => self.commit(id, execution.second_id(), OperationKind::Decide, ctx),
            None => self.saga_step_done(id, ctx),
        }
    }

    pub(super) fn ask_for_status<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let execution = self.execution(id);
        execution.saga.is_in_doubt = false;
        let Request { id: write, key, .. } = execution.operation();
        self.call_for(
            id,
            Request::of_transaction(write, OperationKind::Status, TransactionId(write.0), key),
            ctx,
        );
    }

    /// Handles the result of committing a saga's write, or of asking for its status.
    pub(super) fn saga_step_ended<P: FrontHost>(
        &mut self,
        id: OperationId,
        request: &Request,
        response: Response,
        ctx: &mut Context<P>,
    ) {
        let execution = self.execution(id);
        match (request.kind, response.outcome) {
            (OperationKind::Decide, Outcome::Ok) => {
                execution.settle(&[response]);
                self.saga_step_done(id, ctx);
            }
            (_, Outcome::Ok) => {
                // The write has happened, and its version is not known.
                let events = execution.settle(&[Response { outcome: Outcome::RESET, ..response }]);
                events.into_iter().for_each(|event| ctx.output(FrontEvent::Transaction(event)));
                self.saga_step_done(id, ctx);
            }
            (OperationKind::Decide, Outcome::Failed(_)) => self.saga_step_failed(id, response.outcome, ctx),
            (_, Outcome::Failed(Cause::Aborted)) => {
                self.saga_step_failed(id, Outcome::Failed(Cause::TransactionLost), ctx)
            }
            _ => {
                execution.saga.is_in_doubt = true;
                self.pause(id, AGAIN_AFTER, ctx);
            }
        }
    }

    fn saga_step_done<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let execution = self.execution(id);
        execution.saga.is_logged = false;
        if execution.saga.is_compensating() {
            ctx.output(FrontEvent::Transaction(TransactionEvent::Compensated { is_done: true }));
            return self.compensate(id, ctx);
        }
        execution.next += 1;
        if execution.instruction().is_some_and(|next| next.is_compensation) {
            execution.saga.owed.push(execution.next)
        } else {
            execution.saga.leaves_effect = true
        }
        self.advance(id, ctx);
    }

    pub(super) fn saga_step_failed<P: FrontHost>(
        &mut self,
        id: OperationId,
        outcome: Outcome,
        ctx: &mut Context<P>,
    ) {
        let execution = self.execution(id);
        execution
            .settle(&[Response::ended(id, outcome)])
            .into_iter()
            .for_each(|event| ctx.output(FrontEvent::Transaction(event)));
        let saga = &mut execution.saga;
        saga.is_logged = false;
        saga.tries += 1;
        match (saga.failure, outcome) {
            (None, _) => {
                saga.failure = Some(outcome);
                saga.leaves_effect |= matches!(outcome, Outcome::Unknown(_));
            }
            (Some(_), Outcome::Failed(cause)) if !cause.is_rejection() && saga.tries < COMPENSATION_TRIES => {
                execution.attempt += 1;
                return self.pause(id, AGAIN_AFTER, ctx);
            }
            (Some(_), _) => {
                saga.failure = Some(Outcome::Unknown(Cause::CompensationFailed));
                ctx.output(FrontEvent::Transaction(TransactionEvent::Compensated { is_done: false }));
            }
        }
        self.compensate(id, ctx);
    }

    /// Starts the next compensation, or ends the saga.
    fn compensate<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let execution = self.execution(id);
        (execution.saga.tries, execution.attempt) = (0, 0);
        match (execution.saga.owed.pop(), execution.saga.failure) {
            (Some(compensation), _) => {
                execution.next = compensation;
                execution.forget_row();
                self.advance(id, ctx);
            }
            (None, failure) => {
                execution.has_effect = execution.saga.leaves_effect;
                self.conclude(id, failure.unwrap_or(Outcome::Ok), ctx);
            }
        }
    }
}
