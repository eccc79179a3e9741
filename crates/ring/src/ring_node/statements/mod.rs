//! A ring node as the coordinator of CQL statements.
//!
//! ```text
//! plan ─► read (if the plan reads) ─► evaluate ─► batchlog (if logged) ─► write ─► answer
//!     └─► Paxos: prepare and read ─► evaluate ─► propose ─► write ─► announce (a new schema) ─► answer
//! ```
//!
//! The key space has one key for each of 1,024 equal token ranges, and that key's row holds all partitions of the
//! range. Reads and writes of these keys are ordinary requests, so digests, read repair, hints, the commit log,
//! anti-entropy and streaming treat them like any other row.

mod batchlog;
mod conditional;
mod replica;
mod requests;
mod schema;

pub(super) use replica::purged;
pub(super) use requests::CellRequest;

use super::RingNode;
use crate::cell_message::{CellMessage, StatementNumber};
use crate::cell_paxos::CellAcceptor;
use crate::commit_log::RingDisk;
use crate::consistency::ConsistencyLevel;
use crate::message::{RingHost, RingMessage};
use crate::timer::RingTimer;
use faultline_cells::fragment::Fragment;
use faultline_cells::selection::Selection;
use faultline_cells::statement::{Call, Clock, Effect, Level, Plan, Protocol, refusal, wall_clock_us};
use faultline_engine::{Context, NodeId};
use faultline_rows::answer::{Answer, Output, SqlError, Work};
use faultline_workload::operation::{Cause, KeyId, OperationId, Outcome, Response, Versioned};
use faultline_workload::statement::Answered;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum number of rows that the replicas may return for one statement.
const ROWS_EXAMINED_MAX: u64 = 200_000;

/// A node's state for statements, as coordinator and as replica.
#[derive(Clone, Default)]
pub(super) struct Statements {
    running: BTreeMap<StatementNumber, Running>,
    /// The last number given to a statement or to a reply in `unsynced`.
    last_number: u64,
    /// Replies that wait for a disk sync.
    unsynced: BTreeMap<u64, (NodeId, CellMessage)>,
    acceptors: BTreeMap<KeyId, CellAcceptor>,
    batchlog: BTreeMap<OperationId, Fragment>,
}

#[derive(Clone)]
struct Running {
    id: OperationId,
    /// `None` for the replay of a batch.
    request: Option<(NodeId, Plan)>,
    read_level: ConsistencyLevel,
    write_level: ConsistencyLevel,
    clock: Clock,
    phase: Phase,
    /// The reads, writes or confirmations of the current phase that are outstanding.
    awaited: usize,
    /// The merged results of the reads.
    data: Fragment,
    effect: Effect,
    /// The nodes whose batchlog has the statement.
    keepers: Vec<NodeId>,
    /// Whether a write has left this node, so that a failure leaves the outcome unknown.
    may_have_written: bool,
    work: Work,
    /// The rows that its replicas have sent.
    rows_returned: u64,
    write_id: u64,
}

#[derive(Clone)]
enum Phase {
    Reading,
    Agreeing(Box<conditional::Round>),
    Logging,
    Writing,
    Announcing,
}

impl Statements {
    pub fn len(&self) -> usize {
        self.running.len()
    }

    pub fn has_logged_batches(&self) -> bool {
        !self.batchlog.is_empty()
    }

    fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }
}

impl RingNode {
    pub(super) fn recover_statements<P: RingHost>(&mut self, disk: &RingDisk, ctx: &mut Context<P>) {
        self.statements.last_number = u64::from(ctx.incarnation()) << 32;
        self.statements.acceptors = disk.cell_acceptors.clone();
        disk.cell_batches.iter().for_each(|(id, update)| self.keep_cell_batch(*id, update.clone(), ctx));
    }

    pub(super) fn on_statement<P: RingHost>(
        &mut self,
        client: NodeId,
        id: OperationId,
        call: &Call,
        ctx: &mut Context<P>,
    ) {
        if !self.admits(client, id, ctx) {
            return;
        }
        if self.statements.len() >= self.settings.in_flight_max {
            return ctx.send(client, Response::failed(id, Cause::Overloaded));
        }
        let now_us = wall_clock_us(self.new_version(0, ctx) * 1_000);
        let plan = match self.plan_call(call, now_us, ctx) {
            Ok(plan) => plan,
            Err(error) => return self.send_answer((client, id), Err(error), Work::default(), ctx),
        };
        let timestamp = if self.settings.client_timestamps { call.timestamp_us } else { now_us };
        let statement = self.open_statement(id, Clock { now_us, timestamp }, ctx);
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        (running.request, running.write_id) = (Some((client, plan.clone())), call.write_id);
        if matches!(plan.reads[..], [Selection::Schema]) {
            running.write_level = ConsistencyLevel::Quorum;
        } else if let Some(level) = call.level.map(consistency_level) {
            (running.read_level, running.write_level) = (level, level);
        }
        if plan.protocol == Protocol::Paxos {
            self.begin_round(statement, &plan.reads[0].clone().unfiltered(), ctx);
        } else {
            self.read_cells(statement, &plan.reads, ctx);
            self.advance(statement, ctx);
        }
    }

    fn plan_call<P: RingHost>(
        &mut self,
        call: &Call,
        now_us: i64,
        ctx: &mut Context<P>,
    ) -> Result<Plan, SqlError> {
        if !self.settings.keys.has_token_ranges() {
            return Err(refusal("This ring stores no tables"));
        }
        if let Some(schema) = &call.schema {
            self.adopt_schema(&Fragment::of_schema(Rc::clone(schema)), ctx);
        }
        // A new or emptied node has learnt the schema of a scenario's tables before it takes requests.
        if let Some(cells) = self.settings.keys.initial_cells().filter(|_| self.schema().is_none()) {
            self.adopt_schema(&cells[cells.len() - 1], ctx);
        }
        let mut plan = call.statement.plan(self.schema().as_ref(), now_us)?;
        match (call.level, &plan.reads[..]) {
            (Some(Level::Serial), [Selection::Schema]) => {}
            (Some(Level::Serial), _) if call.is_write => {
                return Err(refusal("SERIAL is a level for reads. Write at QUORUM, and add IF for Paxos"));
            }
            (Some(Level::Serial), [Selection::Partition { .. }]) => plan.protocol = Protocol::Paxos,
            (Some(Level::Serial), [_, ..]) => {
                return Err(refusal("A read at SERIAL must name one partition"));
            }
            _ => {}
        }
        Ok(plan)
    }

    fn open_statement<P: RingHost>(
        &mut self,
        id: OperationId,
        clock: Clock,
        ctx: &mut Context<P>,
    ) -> StatementNumber {
        let running = Running {
            id,
            request: None,
            read_level: self.settings.read_level,
            write_level: self.settings.write_level,
            clock,
            phase: Phase::Reading,
            awaited: 0,
            data: Fragment::default(),
            effect: Effect::default(),
            keepers: Vec::new(),
            may_have_written: false,
            work: Work::default(),
            rows_returned: 0,
            write_id: 0,
        };
        let statement = self.statements.next_number();
        self.statements.running.insert(statement, running);
        ctx.set_timer(self.settings.request_timeout, RingTimer::StatementTimeOut { statement });
        statement
    }

    /// Begins a statement's next phase if the current one awaits nothing.
    fn advance<P: RingHost>(&mut self, statement: StatementNumber, ctx: &mut Context<P>) {
        let Some(running) = self.statements.running.get_mut(&statement).filter(|own| own.awaited == 0) else {
            return;
        };
        match running.phase {
            Phase::Reading => self.evaluate(statement, ctx),
            Phase::Agreeing(_) => {}
            Phase::Logging => self.write_effect(statement, ctx),
            Phase::Writing if running.effect.update.schema().is_some() => {
                self.announce_schema(statement, ctx)
            }
            Phase::Writing | Phase::Announcing => {
                for keeper in &running.keepers {
                    send(*keeper, CellMessage::RemoveBatch { id: running.id }, ctx);
                }
                let output = std::mem::take(&mut running.effect.output);
                self.answer_statement(statement, Ok(output), ctx);
            }
        }
    }

    fn evaluate<P: RingHost>(&mut self, statement: StatementNumber, ctx: &mut Context<P>) {
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        let Some((_, plan)) = &running.request else { return };
        running.effect = match plan.evaluator.evaluate(&running.data, running.clock) {
            Ok(effect) => effect,
            Err(error) => return self.answer_statement(statement, Err(error), ctx),
        };
        running.effect.update.written_us = running.clock.now_us;
        // One partition is written atomically without the batchlog.
        let is_logged =
            plan.protocol == Protocol::Logged && running.effect.update.partitions().nth(1).is_some();
        if !self.can_write(statement) {
            self.fail_statement(statement, Cause::TooFewReplicas, ctx);
        } else if is_logged {
            self.log_batch(statement, ctx);
        } else {
            self.write_effect(statement, ctx);
        }
    }

    /// Counts one of the reads, writes or confirmations that a statement awaits.
    fn step_done<P: RingHost>(&mut self, statement: StatementNumber, outcome: Outcome, ctx: &mut Context<P>) {
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        match outcome.cause() {
            Some(cause) => self.fail_statement(statement, cause, ctx),
            None => {
                running.awaited = running.awaited.saturating_sub(1);
                self.advance(statement, ctx);
            }
        }
    }

    fn answer_statement<P: RingHost>(
        &mut self,
        statement: StatementNumber,
        result: Result<Output, SqlError>,
        ctx: &mut Context<P>,
    ) {
        if let Some(Running { id, request: Some((client, _)), work, .. }) =
            self.statements.running.remove(&statement)
        {
            self.send_answer((client, id), result, work, ctx);
        }
    }

    fn send_answer<P: RingHost>(
        &self,
        (client, id): (NodeId, OperationId),
        result: Result<Output, SqlError>,
        work: Work,
        ctx: &mut Context<P>,
    ) {
        let schema = self.schema().map(|schema| schema as _);
        let answer = Answer { result, work, schema, is_outdated: false };
        let response = Response::ok(id, Versioned::default(), answer.bytes());
        ctx.send(client, Answered { response, answer: Rc::new(answer) });
    }

    fn fail_statement<P: RingHost>(
        &mut self,
        statement: StatementNumber,
        cause: Cause,
        ctx: &mut Context<P>,
    ) {
        if let Some(Running { id, request: Some((client, _)), may_have_written, .. }) =
            self.statements.running.remove(&statement)
        {
            let response = if may_have_written { Response::unknown } else { Response::failed };
            ctx.send(client, response(id, cause));
        }
    }

    pub(super) fn statement_timed_out<P: RingHost>(
        &mut self,
        statement: StatementNumber,
        ctx: &mut Context<P>,
    ) {
        match self.statements.running.get_mut(&statement) {
            // The schema change is chosen. Nodes that have not confirmed it learn of it by gossip.
            Some(running @ Running { phase: Phase::Announcing, .. }) => {
                running.awaited = 0;
                self.advance(statement, ctx);
            }
            _ => self.fail_statement(statement, Cause::TimedOut, ctx),
        }
    }

    pub(super) fn on_cell_message<P: RingHost>(
        &mut self,
        from: NodeId,
        message: CellMessage,
        ctx: &mut Context<P>,
    ) {
        match message {
            CellMessage::Read { ticket, selection, is_digest } => {
                self.on_read_cells((from, ticket), selection, is_digest, ctx);
            }
            CellMessage::Count { statement, id, key, increments, level } => {
                self.on_count((from, statement), id, (key, &increments), level, ctx);
            }
            CellMessage::Done { statement, outcome } => self.step_done(statement, outcome, ctx),
            CellMessage::StoreBatch { statement, id, update } => {
                self.on_store_cell_batch((from, statement), id, update, ctx);
            }
            CellMessage::RemoveBatch { id } => self.on_remove_cell_batch(id, ctx),
            CellMessage::Schema { statement, schema } => {
                if self.adopt_schema(&schema, ctx)
                    && let Some(statement) = statement
                {
                    self.send_when_synced(from, CellMessage::Done { statement, outcome: Outcome::Ok }, ctx);
                }
            }
            CellMessage::SchemaVersion(version) => self.on_schema_version(from, version, ctx),
            CellMessage::Prepare { statement, key, ballot, selection } => {
                self.on_cell_prepare((from, statement), (key, ballot), &selection, ctx);
            }
            CellMessage::Promise { statement, ballot, promised, accepted, is_stored, data } => {
                let promise = conditional::Promise { accepted, is_stored, data };
                self.on_cell_promise((from, statement), (ballot, promised), promise, ctx);
            }
            CellMessage::Propose { statement, key, proposal } => {
                self.on_cell_propose((from, statement), key, proposal, ctx);
            }
            CellMessage::Accepted { statement, ballot, promised } => {
                self.on_cell_accepted((from, statement), (ballot, promised), ctx);
            }
        }
    }
}

fn send<P: RingHost>(to: NodeId, message: CellMessage, ctx: &mut Context<P>) {
    ctx.send(to, RingMessage::Cells(Box::new(message)));
}

fn consistency_level(level: Level) -> ConsistencyLevel {
    match level {
        Level::Count(count) => ConsistencyLevel::Count(count),
        Level::Quorum | Level::Serial => ConsistencyLevel::Quorum,
        Level::LocalOne => ConsistencyLevel::LocalOne,
        Level::LocalQuorum => ConsistencyLevel::LocalQuorum,
        Level::EachQuorum => ConsistencyLevel::EachQuorum,
        Level::All => ConsistencyLevel::All,
    }
}
