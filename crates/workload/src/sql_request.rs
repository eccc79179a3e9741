//! A request of SQL statements on its way through its steps. A service runs it, or a client if it is one statement.
//!
//! ```text
//! next() ─► Send(statement or commit) ─► the database ─► take(reply) ─► next() … ─► End(outcome)
//! ```
//!
//! The request has one operation id for each step. A statement's rows are known only once it has run, so callers and
//! servers tell observers of them in [`Note`]s.

use crate::operation::{Cause, OperationId, OperationKind, Outcome, Request, Response};
use crate::program::Program;
use crate::statement::Call;
use crate::statements::Work;
use crate::steps::Steps;
use crate::transaction::{Open, TransactionId};
use faultline_cells::statement::wall_clock_us;
use faultline_engine::random::mix;
use faultline_engine::{Context, Process};
use faultline_rows::answer::{Answer, SqlError};
use faultline_rows::key::Key;
use faultline_rows::program::{Isolation, Session};
use faultline_rows::request::{Invocation, Prepared, Step};
use faultline_rows::store::Mark;
use faultline_rows::value::Row;
use std::rc::Rc;

/// The attempt number that tells an abort from the statement before it. Attempts stay below it.
const ABORT_ATTEMPT: u8 = 32;

/// What observers learn of a request. `call` is the id of one step in one attempt.
#[derive(Clone, Debug)]
pub enum Note {
    Sent {
        call: OperationId,
        statement: Rc<dyn Prepared>,
        arguments: Row,
    },
    Answered {
        call: OperationId,
        answer: Rc<Answer>,
    },
    /// The caller has learnt that the writes with this id are committed.
    Confirmed {
        write: OperationId,
    },
    /// A primary has committed or prepared rows. Each has the key of its mark, and is `None` if it was deleted.
    Stored {
        shard: u16,
        rows: Rc<[(Key, Mark, Option<Row>)]>,
    },
}

/// Returns the message for an invocation. Its ids count up from `first`.
pub fn steps_of(invocation: Invocation, first: OperationId) -> Steps {
    let operation = |(id, step): (u64, &Step)| {
        let (kind, bytes) = match step {
            Step::Run { statement, .. } if statement.needs_primary() => {
                (OperationKind::Execute, statement.bytes())
            }
            Step::Run { statement, .. } => (OperationKind::Query, statement.bytes()),
            _ => (OperationKind::Query, 0),
        };
        Request::point(OperationId(id), kind, 0, bytes)
    };
    let operations = (first.0..).zip(invocation.steps.iter()).map(operation).collect();
    Steps(operations, Some(Rc::new(Program { sql: Some(invocation), ..Program::default() })))
}

/// Returns the cause by which a request reports the error of one of its statements.
fn cause_of(SqlError { state, message }: &SqlError) -> Cause {
    // MySQL has one state for duplicates and orphans, and its general one for checks and locks.
    match *state {
        _ if message.starts_with("duplicate key") => Cause::DuplicateKey,
        _ if state.starts_with("23") || message.contains("violates the check") => Cause::ConstraintViolated,
        _ if message.ends_with("NOWAIT") => Cause::RowLocked,
        "22003" => Cause::OutOfRange,
        _ => Cause::StatementFailed,
    }
}

pub enum Next {
    /// A statement with its call, or the end of a transaction without one.
    Send(Request, Option<Call>),
    /// The request has succeeded, or its current statement or transaction has not, and is rolled back.
    End(Outcome),
}

#[derive(Clone)]
pub struct SqlRequest {
    steps: Steps,
    arguments: Row,
    next: usize,
    pub attempt: u8,
    /// The open transaction, with the place of its `BEGIN` and its level.
    open: Option<(Open, usize, Option<Isolation>)>,
    /// Why the request stops. It first aborts its transaction, unless that is over.
    stop: Option<Outcome>,
    has_row: bool,
    /// Whether a write has or may have taken effect.
    has_effect: bool,
    /// The rows that the open transaction has written.
    uncommitted: u32,
    work: Work,
    /// The last statement's response, whose size is that of its rows.
    last: Option<Response>,
}

impl SqlRequest {
    /// Panics unless the steps are those of an [invocation](steps_of).
    pub fn new(steps: Steps) -> SqlRequest {
        let arguments = Rc::clone(&steps.sql().expect("the request consists of SQL").arguments);
        SqlRequest {
            steps,
            arguments,
            next: 0,
            attempt: 0,
            open: None,
            stop: None,
            has_row: false,
            has_effect: false,
            uncommitted: 0,
            work: Work::default(),
            last: None,
        }
    }

    fn invocation(&self) -> &Invocation {
        self.steps.sql().expect("the request consists of SQL")
    }

    fn operation(&self) -> Request {
        let request = self.steps.0[self.next];
        Request { id: request.id.in_attempt(self.attempt), ..request }
    }

    pub fn next<P: Process>(&mut self, ctx: &mut Context<P>) -> Next {
        let steps = Rc::clone(&self.invocation().steps);
        loop {
            if let Some(outcome) = self.stop {
                let id = self.steps.0[self.next].id.in_attempt(self.attempt + ABORT_ATTEMPT);
                let abort = self.open.as_ref().and_then(|(open, ..)| open.ending(id, OperationKind::Abort));
                return abort.map_or(Next::End(outcome), |abort| Next::Send(abort, None));
            }
            match steps.get(self.next) {
                None => return Next::End(Outcome::Ok),
                Some(Step::Begin(isolation)) => {
                    self.open =
                        Some((Open::new(TransactionId(self.operation().id.0)), self.next, *isolation));
                }
                Some(Step::Require { wants_row }) if *wants_row != self.has_row => {
                    self.stop = Some(Outcome::Failed(Cause::RequirementFailed));
                    continue;
                }
                Some(Step::Require { .. }) => {}
                Some(Step::Commit) => {
                    let id = self.operation().id;
                    match self.open.as_ref().and_then(|(open, ..)| open.ending(id, OperationKind::Commit)) {
                        Some(commit) => return Next::Send(commit, None),
                        None => self.open = None,
                    }
                }
                Some(Step::Run { statement, .. }) => return self.send(statement, ctx),
            }
            self.next += 1;
        }
    }

    fn send<P: Process>(&mut self, statement: &Rc<dyn Prepared>, ctx: &mut Context<P>) -> Next {
        let (request, seed) = (self.operation(), self.invocation().seed);
        let (request, write_id, isolation) = match &mut self.open {
            Some((open, _, isolation)) => (open.enlist(request), open.id.0, *isolation),
            None => (request, request.id.0, None),
        };
        let session = Session {
            isolation,
            step: self.next as u32 + 1,
            now_us: wall_clock_us(ctx.local_time()),
            seed: mix(seed ^ self.next as u64),
            write_id,
            ..Session::default()
        };
        let (program, arguments) =
            (statement.program(Rc::clone(&self.arguments)), Rc::clone(&self.arguments));
        ctx.note(Note::Sent { call: request.id, statement: Rc::clone(statement), arguments });
        Next::Send(
            request,
            Some(Call::Sql(Rc::new(faultline_rows::program::Call { program, session, assumes: None }))),
        )
    }

    /// Takes the reply to what [`next`](Self::next) has asked to send.
    pub fn take<P: Process>(
        &mut self,
        sent: &Request,
        response: Response,
        answer: Option<Rc<Answer>>,
        ctx: &mut Context<P>,
    ) {
        let commits =
            sent.kind == OperationKind::Commit || sent.kind == OperationKind::Execute && self.open.is_none();
        match (response.outcome, answer) {
            _ if sent.kind == OperationKind::Abort => self.forget_transaction(),
            (Outcome::Failed(cause) | Outcome::Unknown(cause), _) => {
                self.stop = Some(if commits { response.outcome } else { Outcome::Failed(cause) });
                self.has_effect |= commits && matches!(response.outcome, Outcome::Unknown(_));
                // The connection has ended it.
                self.forget_transaction();
            }
            (Outcome::Ok, answer) => {
                if let Some(answer) = answer {
                    self.last = Some(response);
                    self.take_answer(&answer);
                    ctx.note(Note::Answered { call: sent.id, answer });
                }
                if commits && self.stop.is_none() {
                    let write = self.open.take().map_or(sent.id, |(open, ..)| OperationId(open.id.0));
                    self.has_effect |= self.uncommitted > 0;
                    self.work.rows_written += std::mem::take(&mut self.uncommitted);
                    ctx.note(Note::Confirmed { write });
                }
                self.next += usize::from(self.stop.is_none());
            }
        }
    }

    fn take_answer(&mut self, answer: &Answer) {
        self.work.add(Work {
            shard_queries: answer.work.calls,
            rows_written: 0,
            rows_examined: answer.work.rows_examined,
        });
        let output = match &answer.result {
            Ok(output) => output,
            Err(error) => return self.stop = Some(Outcome::Failed(cause_of(error))),
        };
        self.has_row = output.has_row();
        self.uncommitted += output.affected.unwrap_or(0) as u32;
        if let Step::Run { keeps, .. } = &self.invocation().steps[self.next]
            && !keeps.is_empty()
        {
            let mut arguments = self.arguments.to_vec();
            for (column, parameter) in keeps {
                arguments[*parameter] =
                    output.rows.first().and_then(|row| row.get(*column)).cloned().unwrap_or_default();
            }
            self.arguments = arguments.into();
        }
    }

    /// Goes back to the `BEGIN` of a transaction that is over without a commit.
    fn forget_transaction(&mut self) {
        self.next = self.open.take().map_or(self.next, |(_, begin, _)| begin);
        self.uncommitted = 0;
    }

    /// Lets the statement or the transaction that has failed run again.
    pub fn retry(&mut self) {
        self.forget_transaction();
        (self.stop, self.attempt) = (None, self.attempt + 1);
    }

    /// Returns whether what has failed is a whole transaction.
    pub fn has_failed_transaction(&self) -> bool {
        matches!(self.invocation().steps.get(self.next), Some(Step::Begin(_)))
    }

    /// Returns the response to the whole request. A rejection is an answer, even after other statements have written.
    pub fn response(&self, outcome: Outcome) -> Response {
        let outcome = match outcome {
            Outcome::Failed(cause) if self.has_effect && !cause.is_rejection() => Outcome::Unknown(cause),
            outcome => outcome,
        };
        let id = self.steps.id();
        Response {
            id,
            outcome,
            result: self.work.into_result(),
            ..self.last.unwrap_or(Response::ended(id, outcome))
        }
    }
}
