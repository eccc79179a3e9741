//! SQL statements at a server. A primary runs them under concurrency control, and a replica on the rows that it has.
//!
//! A statement is evaluated at once. Its answer, or its commit, then waits for the pages that were not in memory, and for
//! the core time of the rows that it has examined and written.

use super::query::{Execute, PendingQuery};
use super::statements::State;
use super::tasks::Owner;
use super::{ENTRIES_PER_ROW_WRITE, MySql, QUERY_TIME_MAX};
use crate::binlog::{CommitStep, Entry, Logged};
use crate::cost::{Cost, times};
use crate::event::{SqlHost, SqlToken};
use crate::message::{Routed, SqlMessage};
use crate::settings::ReadRouting;
use crate::settings::Transactions;
use crate::shard_map::KeyRange;
use faultline_engine::custody::{Effect, Report, Write};
use faultline_engine::{Context, NodeId, SimDuration, Ticket};
use faultline_rows::answer::{Answer, Changed, Origin, Work};
use faultline_rows::key::{IndexId, Key};
use faultline_rows::pages::{PAGE_BYTES, Visit};
use faultline_rows::program::Call;
use faultline_rows::storage::ReadOnly;
use faultline_rows::store::{Change, Content, Mark, Store};
use faultline_rows::value::Row;
use faultline_workload::operation::{Cause, Response, ServedBy, Versioned};
use faultline_workload::payloads::Payload;
use faultline_workload::sql_request::Note;
use faultline_workload::statement::Answered;
use faultline_workload::transaction::TransactionId;
use std::rc::Rc;

/// The SQL statement of a query, and its answer once it has run.
#[derive(Debug)]
pub(super) struct Program {
    pub call: Rc<Call>,
    answer: Option<Rc<Answer>>,
    /// Whether its time-out ends before its work does.
    is_cancelled: bool,
    /// The work that replicas have to repeat.
    pub repeated: Option<Cost>,
}

impl PendingQuery {
    /// Marks a schema change whose work has been done before it runs.
    pub fn repeated_by_replicas(self, cost: Cost) -> PendingQuery {
        let marked = |own: &Rc<Program>| {
            Rc::new(Program { repeated: Some(cost), ..Program::new(Rc::clone(&own.call)) })
        };
        PendingQuery { program: self.program.as_ref().map(marked), ..self }
    }
}

/// A statement that writes more entries than this has its pages at hand, and the further ones are cheaper. Illustrative.
const ENTRIES_BEFORE_BULK: u64 = 16;
pub(super) const BULK_ENTRIES_PER_ROW_WRITE: u64 = 40;

/// A statement that waits for a core, with its transaction if it ran on a primary.
pub(super) type Evaluating = (PendingQuery, Option<TransactionId>);

/// Returns the row of a mark among a transaction's changes, which have their rows in key order.
fn row_of<'c>(changes: &'c [Change], mark: &Key) -> Option<&'c Row> {
    let key = mark.marked().0;
    let place = changes.partition_point(|own| own.key.index() == IndexId::SYSTEM || own.key < key);
    changes
        .get(place)
        .filter(|own| own.key == key)
        .and_then(|own| if let Some(Content::Row(row)) = &own.content { Some(row) } else { None })
}

impl Program {
    fn new(call: Rc<Call>) -> Program {
        Program { call, answer: None, is_cancelled: false, repeated: None }
    }

    pub fn of(call: Rc<Call>) -> Rc<Program> {
        Rc::new(Program::new(call))
    }

    /// Returns the answer to send with a response. One whose commit has failed gets none.
    pub fn answer_with(&self, response: &Response) -> Option<Rc<Answer>> {
        self.answer.clone().filter(|_| response.outcome.is_ok())
    }
}

impl MySql {
    /// Returns the committed rows of the tables that statements have created.
    pub fn store(&self) -> &Store {
        self.tables.store()
    }

    /// Loads the shard's part of the scenario's tables, as the first transaction of its history.
    pub(super) fn load_tables<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if let Some(rows) = self.range.and_then(|range| self.settings.keys.initial_rows(range.points())) {
            let logged = Logged { initial: Some(rows), ..Logged::internal(Vec::new()) };
            self.preload(|position, now| Entry::of_transaction(position, logged, now), ctx);
        }
    }

    /// Gives the marks of a transaction's rows their keys for observers, and the version of the commit.
    pub(super) fn complete_marks(&self, changes: &mut [Change], version: u64) {
        let Some(ids) = self.settings.keys.row_ids() else { return };
        // Marks sort after all rows.
        let (rows, marks) =
            changes.split_at_mut(changes.iter().take_while(|own| own.mark().is_none()).count());
        let changed = |mark: &Change| {
            let key = mark.key.marked().0;
            Changed {
                table: key.index(),
                old: self.store().row(&key).map(|row| self.store().as_declared(key.index(), row)),
                new: row_of(rows, &mark.key).map(|row| self.store().as_declared(key.index(), row)),
                assigned: Rc::default(),
            }
        };
        let event = if ids.is_captured && !marks.is_empty() {
            ids.payloads.add(Payload::Changes(marks.iter().map(changed).collect()))
        } else {
            0
        };
        for Change { key, content, .. } in marks {
            if let Some(Content::Mark(mark)) = content {
                let declared =
                    row_of(rows, key).map(|row| self.store().as_declared(key.marked().0.index(), row));
                (mark.row, mark.version, mark.event) =
                    (ids.id(key, declared.as_ref()).unwrap_or(0), version, event);
            }
        }
    }

    /// Tells observers of the tables' rows that a transaction commits or prepares.
    pub(super) fn report_marks<P: SqlHost>(&self, logged: &Logged, ctx: &mut Context<P>) {
        let shard = self.shard as u16;
        let written = |own: &Change| {
            let mark = own.mark()?;
            let row = row_of(&logged.changes, &own.key).filter(|_| !mark.is_delete);
            Some((
                own.key.clone(),
                mark,
                row.map(|row| self.store().as_declared(own.key.marked().0.index(), row)),
            ))
        };
        let rows: Rc<[_]> = logged.changes.iter().filter_map(written).collect();
        for (_, mark, _) in rows.iter().filter(|(_, mark, _)| mark.row > 0 && logged.stage.commits()) {
            let effect = if mark.is_delete { Effect::Delete } else { Effect::Set };
            ctx.report(Report::Stored {
                shard,
                write: Write { key: mark.row, id: mark.write, effect },
                version: mark.version,
            });
        }
        if !rows.is_empty() {
            ctx.note(Note::Stored { shard, rows });
        }
    }

    pub fn on_statement<P: SqlHost>(&mut self, proxy: NodeId, routed: Routed, ctx: &mut Context<P>) {
        let Routed { ticket, request, call, epoch, remaining, .. } = routed;
        let wait = if let ReadRouting::ReadYourWrites { wait } = self.settings.reads {
            wait
        } else {
            SimDuration::ZERO
        };
        self.admit(proxy, Execute { ticket, request, epoch, remaining, wait }, Some(call), ctx);
    }

    /// Returns why a statement must not run on this shard's rows. Without a query proxy, it needs all rows here.
    pub(super) fn misrouting_of_program(&self, query: &PendingQuery) -> Option<Cause> {
        let owned = self.range.map(KeyRange::points);
        match &query.program.as_ref()?.call.assumes {
            Some((_, assumed)) => (owned.as_ref() != Some(assumed)).then_some(Cause::StaleMap),
            // A server that has lost its disk owns no rows yet.
            None if self.range.is_none() => Some(Cause::Restoring),
            None => (self.range != Some(KeyRange::ALL)).then_some(Cause::CrossShard),
        }
    }

    /// Returns whether a change is of rows that another shard has, or is about to take over.
    pub(super) fn is_leaving(&self, change: &Change) -> bool {
        let is_within = |range: KeyRange| change.point.is_none_or(|point| range.contains(point));
        !self.range.is_some_and(is_within)
            || self.frozen.as_ref().is_some_and(|frozen| is_within(frozen.range))
    }

    pub(super) fn run_program<P: SqlHost>(&mut self, query: PendingQuery, ctx: &mut Context<P>) {
        self.refresh_files();
        if self.waits_for_migration(&query) {
            return self.wait_for_table(query, ctx);
        }
        if self.is_transactional(&query) {
            let program =
                query.program.as_ref().filter(|own| own.repeated.is_none() && !self.files.all.is_empty());
            return match program.and_then(|own| own.call.program.migration(self.store().schema())) {
                Some(migration) => self.begin_migration(query, migration, ctx),
                None => self.run_statement(query, ctx),
            };
        }
        let (Some(program), Some(range)) = (&query.program, self.range) else {
            return self.refuse(&query, Cause::StaleMap, ctx);
        };
        let mut rows = ReadOnly::new(self.store(), range.points());
        let answer = program.call.run(&mut rows).expect("nothing interrupts a read without locks");
        let work = Work { calls: 1, rows_examined: rows.rows_examined, ..Work::default() };
        self.charge((query, None), Rc::new(Answer { work, ..answer }), ctx);
    }

    /// Submits the core time of a statement's rows. Its arrival has paid for one row.
    pub(super) fn charge<P: SqlHost>(
        &mut self,
        (query, id): Evaluating,
        mut answer: Rc<Answer>,
        ctx: &mut Context<P>,
    ) {
        let Answer { result, work, .. } = Rc::make_mut(&mut answer);
        (work.shards, work.replica_calls) = (1 << self.shard.min(63), u32::from(!self.is_primary()));
        let (mut visits, mut further_writes) = (Vec::new(), 0.0);
        if let Ok(output) = result {
            (visits, further_writes) = (std::mem::take(&mut output.visits), output.unsimulated_writes);
            work.rows_examined += std::mem::take(&mut output.unsimulated_rows);
            for read in output.reads.iter_mut().flat_map(|reads| &mut reads.rows) {
                // A row that has not matched can still exist.
                let is_missing = || read.mark.is_delete && self.store().row(&read.key.marked().0).is_none();
                let unwritten = || Mark { is_delete: is_missing(), ..Mark::default() };
                read.mark = self.store().mark(&read.key).unwrap_or_else(unwritten);
                (read.shard, read.origin) =
                    (self.shard as u16, if self.is_primary() { Origin::Primary } else { Origin::Replica });
            }
        }
        let Work { rows_examined, entries_written, .. } = answer.work;
        let migration = query.program.as_ref().and_then(|own| own.repeated);
        let cost = if migration.is_some() {
            Cost::default()
        } else {
            let entries = (entries_written as f64 * (1.0 + further_writes)) as u64;
            let counts = self
                .buffer_pool
                .as_ref()
                .filter(|_| query.is_operators())
                .map(|pool| (pool.hits, pool.misses));
            let cost = self.statement_cost(rows_examined, entries, &visits, ctx);
            // The hit ratio is that of users' statements. An operator's scan can take far longer than the run.
            if let Some((pool, counts)) = self.buffer_pool.as_mut().zip(counts) {
                (pool.hits, pool.misses) = counts;
            }
            cost
        };
        let (owner, limit) = (
            self.owner_of(&query, ctx),
            self.typed_timeouts(&query).map_or(QUERY_TIME_MAX, |own| own.typed_timeout),
        );
        let is_one_job = cost.random_reads == 0 && cost.bytes == 0 && owner != Owner::Operator;
        let answered = |own: &Rc<Program>| Program {
            call: Rc::clone(&own.call),
            answer: Some(answer),
            is_cancelled: is_one_job && cost.core > limit,
            repeated: migration.or((owner == Owner::Operator).then_some(Cost { random_reads: 0, ..cost })),
        };
        let evaluating =
            (PendingQuery { program: query.program.as_ref().map(answered).map(Rc::new), ..query }, id);
        if cost.is_zero() {
            return self.finish_program(evaluating, ctx);
        }
        match self.begin_evaluation(evaluating, ctx) {
            Ok(operation) if is_one_job => {
                ctx.submit_work(cost.core.min(limit), SqlToken::Evaluated { operation })
            }
            Ok(operation) => self.start_task(cost, owner, SqlToken::Evaluated { operation }, ctx),
            Err(evaluating) => self.cancel(evaluating, Cause::Overloaded, ctx),
        }
    }

    /// Returns what a statement needs beyond the one row that its arrival has paid for.
    fn statement_cost<P: SqlHost>(
        &mut self,
        rows: u64,
        entries: u64,
        visits: &[Visit],
        ctx: &mut Context<P>,
    ) -> Cost {
        let misses = self.buffer_pool.as_mut().map(|pool| pool.visit(visits)).unwrap_or_default();
        let mut core = times(self.settings.encryption.per_io, misses.pages());
        if rows.max(entries) > 1 {
            let services = &self.settings.services;
            core = core + times(services.row.sample(ctx.random()), rows);
            let (write, first) = (services.write.sample(ctx.random()).0, entries.min(ENTRIES_BEFORE_BULK));
            core = core + times(SimDuration(write / ENTRIES_PER_ROW_WRITE), first.saturating_sub(1));
            core = core + times(SimDuration(write / BULK_ENTRIES_PER_ROW_WRITE), entries - first);
        }
        let bytes = misses.sequential.saturating_mul(PAGE_BYTES);
        Cost { random_reads: misses.random, bytes, core, ..Cost::default() }
    }

    pub(super) fn owner_of<P: SqlHost>(&self, query: &PendingQuery, ctx: &Context<P>) -> Owner {
        if query.is_operators() {
            return Owner::Operator;
        }
        Owner::Caller(self.typed_timeouts(query).map(|own| ctx.monotonic() + own.typed_timeout))
    }

    pub(super) fn begin_evaluation<P: SqlHost>(
        &mut self,
        evaluating: Evaluating,
        ctx: &Context<P>,
    ) -> Result<Ticket, Evaluating> {
        let is_operators = evaluating.0.is_operators();
        let operation = self.evaluating.insert(ctx.monotonic(), evaluating)?;
        if is_operators {
            self.operators_evaluation = Some(operation);
        }
        Ok(operation)
    }

    pub(super) fn cancel_evaluation<P: SqlHost>(
        &mut self,
        operation: Ticket,
        cause: Cause,
        ctx: &mut Context<P>,
    ) {
        if let Some(evaluating) = self.evaluating.remove(operation) {
            self.cancel(evaluating, cause, ctx);
        }
        self.end_migration(operation, ctx);
    }

    /// Returns the settings with the time-outs of a query, if it is a console's.
    pub(super) fn typed_timeouts(&self, query: &PendingQuery) -> Option<Transactions> {
        self.settings
            .transactions
            .filter(|_| query.program.as_ref().is_some_and(|own| own.call.session.is_typed))
    }

    fn cancel<P: SqlHost>(&mut self, (query, id): Evaluating, cause: Cause, ctx: &mut Context<P>) {
        self.refuse(&query, cause, ctx);
        id.into_iter().for_each(|id| self.roll_back(id, cause, ctx));
    }

    pub(super) fn evaluated<P: SqlHost>(&mut self, operation: Ticket, ctx: &mut Context<P>) {
        if let Some(evaluating) = self.evaluating.remove(operation) {
            self.finish_program(evaluating, ctx);
        }
    }

    fn finish_program<P: SqlHost>(&mut self, (query, id): Evaluating, ctx: &mut Context<P>) {
        let served_by = if self.is_primary() { ServedBy::Primary } else { ServedBy::Replica };
        let response = Response { served_by, ..Response::ok(query.request.id, Versioned::default(), 0) };
        match id {
            _ if query.program.as_ref().is_some_and(|own| own.is_cancelled) => {
                self.cancel((query, id), Cause::StatementCancelled, ctx)
            }
            Some(id) if self.state_of(id) != Some(State::Active) => {
                self.refuse(&query, Cause::TransactionLost, ctx)
            }
            Some(id) if query.request.transaction.is_none() => {
                self.commit_transaction(id, CommitStep::Commit, query, ctx)
            }
            _ => self.reply(&query, response, ctx),
        }
    }

    pub(super) fn send_program_answer<P: SqlHost>(
        &mut self,
        query: &PendingQuery,
        response: Response,
        answer: Rc<Answer>,
        ctx: &mut Context<P>,
    ) {
        let Answered { response, answer } = Answered::new(response, answer);
        if !query.is_direct() {
            return ctx.send(query.proxy, SqlMessage::Answer { ticket: query.ticket, response, answer });
        }
        let response = self.release_connection(query.proxy, response, ctx);
        ctx.send(query.proxy, Answered { response, answer });
        self.keep_connection(query.proxy, ctx);
        self.connections.answered(query.proxy, ctx.last_send_arrives());
    }

    /// Logs changes of tables that take no locks and have no client to answer, as resharding makes them.
    pub(super) fn write_changes<P: SqlHost>(&mut self, changes: Vec<Change>, ctx: &mut Context<P>) {
        if !changes.is_empty() {
            self.enter(
                Entry::of_transaction(self.next_position(), Logged::internal(changes), ctx.local_time()),
                None,
                None,
                ctx,
            );
        }
    }
}
