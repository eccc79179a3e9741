//! A request of statements on its way through its steps. A service runs it, or a client if it is one call.
//!
//! ```text
//! next() ─► Send(statement, commit or event) ─► a store or a queue ─► take(reply) ─► next() … ─► End(outcome)
//! ```
//!
//! The request has one operation id for each step. The statements that write a step's copies are branches of that id. A
//! statement's rows are known only once it has run, so callers and servers tell observers of them in [`Note`]s.

use crate::operation::{Cause, KeyId, OperationId, OperationKind, Outcome, Request, Response};
use crate::program::Program;
use crate::row_ids::RowIds;
use crate::steps::Steps;
use crate::transaction::{Open, TransactionId};
use crate::typed::Typed;
use crate::work::Work;
use faultline_cells::statement::wall_clock_us;
use faultline_engine::random::mix;
use faultline_engine::{Context, Process};
use faultline_rows::answer::{Answer, Changed, Output, SqlError};
use faultline_rows::key::Key;
use faultline_rows::program::{Isolation, Session};
use faultline_rows::store::Mark;
use faultline_rows::value::Row;
use faultline_tables::request::{Bound, Call, Invocation, Prepared, Step, with_kept};
use std::collections::VecDeque;
use std::rc::Rc;

/// The attempt number that tells an abort from the statement before it. Attempts stay below it.
const ABORT_ATTEMPT: u8 = 32;

/// Stands for the binlog position of a commit that a query proxy has answered, which can have one on each shard. No replica
/// has reached it.
pub const UNKNOWN_POSITION: u64 = u64::MAX;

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
    /// The coordinator of a ring sends cells to their replicas.
    Written {
        marks: Vec<(Key, Mark)>,
        changed: Vec<Changed>,
        is_unfollowed: bool,
    },
    /// A queue or a log is about to get a write, under a key of its table.
    Queued {
        write: OperationId,
        key: KeyId,
    },
    /// A worker has the store's answer to a queued write.
    Executed {
        write: OperationId,
        is_ok: bool,
    },
}

/// Returns the message for an invocation. Its ids count up from `first`.
pub fn steps_of(invocation: Invocation, first: OperationId, tables: &RowIds) -> Steps {
    // The first statement stands for the whole request on its way to the service that runs it.
    let first_table = invocation.steps.iter().find_map(Step::statement).map_or(0, |own| own.target().table);
    let key = tables.table_key(first_table, 0);
    let operation = |(id, step): (u64, &Step)| {
        let (kind, bytes) = match step {
            Step::Run { statement, .. } if statement.target().needs_primary => {
                (OperationKind::Execute, statement.bytes())
            }
            Step::Run { statement, .. } => (OperationKind::Query, statement.bytes()),
            _ => (OperationKind::Query, 0),
        };
        Request::point(OperationId(id), kind, key, bytes)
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
    /// A statement with its call, or without one the end of a transaction or an event. A query can come with the key
    /// under which caches keep its answer.
    Send(Request, Option<Call>, Option<KeyId>),
    /// Caches have to forget a row. The request has a key of its table.
    Evict(Request, KeyId),
    /// The request has succeeded, or its current statement or transaction has not, and is rolled back.
    End(Outcome),
}

/// The writes with one id.
#[derive(Clone, Default)]
struct Writes {
    id: u64,
    tables: Vec<usize>,
    changes: Vec<Changed>,
    rows: u32,
}

#[derive(Clone)]
pub struct SqlRequest {
    steps: Steps,
    arguments: Row,
    next: usize,
    pub attempt: u8,
    /// The open transaction, with the place of its `BEGIN` and its level.
    open: Option<(Open, usize, Option<Isolation>)>,
    /// The writes of the open batch, with the place of its `BEGIN`.
    batch: Option<(Vec<Bound>, usize)>,
    /// The statements that the current step has yet to send after its own, and the number of such calls so far.
    follow_ups: VecDeque<Bound>,
    branches: u64,
    evictions: Vec<(KeyId, KeyId)>,
    /// Why the request stops. It first aborts its transaction, unless that is over.
    stop: Option<Outcome>,
    has_row: bool,
    /// Whether a write has or may have taken effect.
    has_effect: bool,
    uncommitted: Writes,
    committed: Vec<Writes>,
    /// For each store's part, the binlog position of the request's last write there. Its later queries carry that, so that
    /// a database can let them read their own writes.
    positions: Vec<(usize, u64)>,
    work: Work,
    /// The last statement's response, whose size is that of its rows.
    last: Option<Response>,
}

impl SqlRequest {
    /// Panics unless the steps are those of an [invocation](steps_of).
    pub fn new(steps: Steps) -> SqlRequest {
        let arguments = Rc::clone(&steps.sql().expect("the request consists of SQL").arguments);
        let typed = steps.typed();
        let open = typed.and_then(|own| Some((Open::of_request(&steps.0[0])?, 0, own.isolation)));
        let uncommitted = typed.map_or_else(Writes::default, |Typed { tables, changes, .. }| Writes {
            id: 0,
            tables: tables.clone(),
            changes: changes.clone(),
            rows: tables.len() as u32,
        });
        SqlRequest {
            steps,
            arguments,
            next: 0,
            attempt: 0,
            open,
            batch: None,
            follow_ups: VecDeque::new(),
            branches: 0,
            evictions: Vec::new(),
            stop: None,
            has_row: false,
            has_effect: false,
            uncommitted,
            committed: Vec::new(),
            positions: Vec::new(),
            work: Work::default(),
            last: None,
        }
    }

    fn invocation(&self) -> &Invocation {
        self.steps.sql().expect("the request consists of SQL")
    }

    /// Returns the id of the current step in the current attempt.
    fn id(&self) -> OperationId {
        self.steps.0[self.next.min(self.steps.0.len() - 1)].id.in_attempt(self.attempt)
    }

    fn branch(&mut self) -> OperationId {
        self.branches += 1;
        self.id().branch(self.branches)
    }

    /// Returns the statement that is due, unless the current step has none.
    fn current(&self) -> Option<Bound> {
        let own = || {
            Some(Bound::new(
                Rc::clone(self.invocation().steps.get(self.next)?.statement()?),
                Rc::clone(&self.arguments),
            ))
        };
        self.follow_ups.front().cloned().or_else(own)
    }

    /// `can_queue` says whether the caller has a queue or a log for a write.
    pub fn next<P: Process>(
        &mut self,
        tables: &RowIds,
        can_queue: &dyn Fn(&Request) -> bool,
        ctx: &mut Context<P>,
    ) -> Next {
        loop {
            if let Some((table, row)) = self.evictions.pop() {
                return Next::Evict(Request::point(self.branch(), OperationKind::Query, table, 0), row);
            } else if let Some(outcome) = self.stop {
                let id = self.id().in_attempt(self.attempt + ABORT_ATTEMPT);
                let open = self.open.as_ref().filter(|_| !self.is_in_typed_transaction());
                let abort = open.and_then(|(open, ..)| open.ending(id, OperationKind::Abort));
                return abort.map_or(Next::End(outcome), |abort| Next::Send(abort, None, None));
            } else if let Some(bound) = self.current() {
                match self.send(bound, tables, can_queue, ctx) {
                    Some(next) => return next,
                    None => continue,
                }
            }
            match self.invocation().steps.get(self.next) {
                None => return Next::End(Outcome::Ok),
                Some(Step::Begin(isolation)) => {
                    self.open = Some((Open::new(TransactionId(self.id().0)), self.next, *isolation))
                }
                Some(Step::BeginBatch) => self.batch = Some((Vec::new(), self.next)),
                Some(Step::Require { wants_row }) if *wants_row != self.has_row => {
                    self.stop = Some(Outcome::Failed(Cause::RequirementFailed));
                    continue;
                }
                Some(Step::Require { .. } | Step::Run { .. }) => {}
                Some(Step::Commit)
                    if let Some((writes @ [first, ..], _)) =
                        self.batch.as_ref().map(|(own, begin)| (&own[..], begin)) =>
                {
                    let bytes =
                        writes.iter().fold(0_u32, |sum, own| sum.saturating_add(own.statement.bytes()));
                    let call = first.statement.batch(writes, self.session(self.id().0, None, ctx));
                    return Next::Send(
                        Request { bytes, ..tables.request_for(first, self.id()) },
                        Some(call),
                        None,
                    );
                }
                Some(Step::Commit) => {
                    match self.open.as_ref().and_then(|(open, ..)| open.ending(self.id(), self.ending())) {
                        Some(commit) => return Next::Send(commit, None, None),
                        None => (self.open, self.batch) = (None, None),
                    }
                }
            }
            self.next += 1;
        }
    }

    /// Returns whether the request belongs to a console's transaction, which only the console ends or repeats.
    pub fn is_in_typed_transaction(&self) -> bool {
        self.steps.0[0].transaction.is_some()
    }

    /// Returns how the request ends its transaction. Only a console asks for a rollback.
    fn ending(&self) -> OperationKind {
        if self.steps.0[0].is_abort() { OperationKind::Abort } else { OperationKind::Commit }
    }

    fn session<P: Process>(&self, write_id: u64, isolation: Option<Isolation>, ctx: &Context<P>) -> Session {
        // Calls are numbered in their order, and a rollback to one undoes it and those after it.
        let step = (self.next as u64 + 1 + self.branches) as u32;
        let step = self.steps.typed().map_or(step, |typed| typed.step.saturating_add(step));
        Session {
            isolation,
            step,
            now_us: wall_clock_us(ctx.local_time()),
            seed: mix(self.invocation().seed ^ u64::from(step)),
            write_id,
            variant: self.invocation().variant,
            ..Session::default()
        }
    }

    /// Returns the call for a statement, or `None` if a batch has taken it without one.
    fn send<P: Process>(
        &mut self,
        bound: Bound,
        tables: &RowIds,
        can_queue: &dyn Fn(&Request) -> bool,
        ctx: &mut Context<P>,
    ) -> Option<Next> {
        let (Bound { statement, arguments, .. }, target, step) =
            (&bound, bound.statement.target(), self.id());
        let request =
            tables.request_for(&bound, if self.follow_ups.is_empty() { step } else { self.branch() });
        ctx.note(Note::Sent {
            call: request.id,
            statement: Rc::clone(statement),
            arguments: Rc::clone(arguments),
        });
        if let Some((writes, _)) = self.batch.as_mut().filter(|_| target.needs_primary) {
            writes.push(bound.clone());
            self.uncommitted.tables.push(target.table);
            if !target.has_upkeep || bound.then.is_some() {
                self.take_output(&bound, &Output { affected: Some(1), ..Output::default() }, tables);
                return None;
            }
            let call = statement.preview(arguments, self.session(0, None, ctx));
            return Some(Next::Send(Request { kind: OperationKind::Query, ..request }, Some(call), None));
        } else if target.is_queued
            && self.follow_ups.is_empty()
            && can_queue(&Request { kind: OperationKind::Write, ..request })
        {
            ctx.note(Note::Queued { write: request.id, key: request.key });
            return Some(Next::Send(tables.event_of_statement(bound, &request), None, None));
        }
        let (request, write_id, isolation) = match &mut self.open {
            Some((open, _, isolation)) => (open.enlist(request), open.id.0, *isolation),
            None if request.kind == OperationKind::Query => {
                let part = tables.database.schema().tables[target.table].part;
                let own = self.positions.iter().rfind(|(own, _)| *own == part);
                (
                    Request { after: own.map_or(request.after, |(_, position)| *position), ..request },
                    step.0,
                    None,
                )
            }
            None => (request, step.0, None),
        };
        let row = statement
            .cache_key(arguments)
            .filter(|_| self.open.is_none())
            .and_then(|key| tables.id(&key, None));
        Some(Next::Send(
            request,
            Some(statement.call(arguments, self.session(write_id, isolation, ctx))),
            row,
        ))
    }

    /// Takes the reply to what [`next`](Self::next) has asked to send.
    pub fn take<P: Process>(
        &mut self,
        sent: &Request,
        response: Response,
        answer: Option<Rc<Answer>>,
        tables: &RowIds,
        ctx: &mut Context<P>,
    ) {
        let commits = sent.kind == OperationKind::Commit
            || (sent.kind == OperationKind::Execute || sent.is_write()) && self.open.is_none();
        let (bound, step) = (self.current(), self.id());
        if sent.kind == OperationKind::Abort {
            return self.forget_transaction();
        } else if let Outcome::Failed(cause) | Outcome::Unknown(cause) = response.outcome {
            self.stop = Some(if commits { response.outcome } else { Outcome::Failed(cause) });
            self.has_effect |= commits && matches!(response.outcome, Outcome::Unknown(_));
            // The connection has ended it.
            return self.forget_transaction();
        }
        let answer =
            answer.map(|answer| bound.iter().fold(answer, |answer, own| own.statement.result(answer)));
        if let Some(answer) = &answer {
            self.last = self.follow_ups.is_empty().then_some(response).or(self.last);
            self.work.shard_queries = self.work.shard_queries.saturating_add(answer.work.calls);
            self.work.rows_examined += answer.work.rows_examined;
            ctx.note(Note::Answered { call: sent.id, answer: Rc::clone(answer) });
        }
        let nothing = Output::default();
        let output = match answer.as_ref().map(|answer| &answer.result) {
            // The error of a typed statement is its answer.
            Some(Err(_)) if self.steps.typed().is_some() && self.follow_ups.is_empty() => {
                return self.stop = Some(Outcome::Ok);
            }
            Some(Err(error)) => return self.stop = Some(Outcome::Failed(cause_of(error))),
            Some(Ok(output)) => output,
            None => &nothing,
        };
        if sent.kind == OperationKind::Execute {
            let rows = output.affected.unwrap_or(0) as u32;
            self.uncommitted.rows += rows;
            self.uncommitted
                .tables
                .extend(bound.as_ref().filter(|_| rows > 0).map(|own| own.statement.target().table));
            self.uncommitted.changes.extend_from_slice(&output.changed);
        }
        if commits {
            let write = self.open.take().map_or(step, |(open, ..)| OperationId(open.id.0));
            let position = Some(response.result.version).filter(|own| *own > 0).unwrap_or(UNKNOWN_POSITION);
            let part = |table: &usize| tables.database.schema().tables[*table].part;
            self.positions.extend(self.uncommitted.tables.first().map(|table| (part(table), position)));
            self.commit(write, tables);
            self.has_effect |= sent.is_write();
            ctx.note(Note::Confirmed { write });
        }
        match bound {
            Some(bound) => self.take_output(&bound, output, tables),
            None => self.next += 1,
        }
    }

    fn commit(&mut self, write: OperationId, tables: &RowIds) {
        let writes = Writes { id: write.0, ..std::mem::take(&mut self.uncommitted) };
        self.batch = None;
        self.has_effect |= writes.rows > 0;
        self.work.rows_written += writes.rows;
        self.evictions = tables.cache_keys(&writes.changes);
        match self.committed.last_mut().filter(|last| last.id == writes.id) {
            Some(last) => last.changes.extend(writes.changes),
            None => self.committed.extend((writes.rows > 0).then_some(writes)),
        }
    }

    /// Goes on after the statement that was due.
    fn take_output(&mut self, bound: &Bound, output: &Output, tables: &RowIds) {
        if self.follow_ups.pop_front().is_none()
            && let Step::Run { keeps, .. } = &self.invocation().steps[self.next]
        {
            (self.arguments, self.has_row) = (with_kept(&self.arguments, keeps, output), output.has_row());
        }
        self.follow_ups.extend(bound.follow_ups(output, &*tables.database));
        self.next += usize::from(self.follow_ups.is_empty());
    }

    /// Goes on without the statements that would write the copies of the last statement's rows.
    pub(crate) fn skip_upkeep(&mut self) {
        self.next += usize::from(!self.follow_ups.is_empty());
        self.follow_ups.clear();
    }

    /// Goes back to the `BEGIN` of a transaction or a batch that is over without a commit.
    fn forget_transaction(&mut self) {
        if let Some(begin) =
            self.open.take().map(|(_, begin, _)| begin).or(self.batch.take().map(|(_, begin)| begin))
        {
            self.next = begin;
            self.follow_ups.clear();
        }
        self.uncommitted = Writes::default();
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

    /// Returns the events about the writes that the request has committed.
    pub fn events(&self, tables: &RowIds) -> Vec<Request> {
        self.committed
            .iter()
            .flat_map(|own| tables.events_of_write(own.id, &own.tables, &own.changes))
            .collect()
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
