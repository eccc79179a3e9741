//! Query execution: admission checks, page reads, and result rows.

use super::consensus::Answer;
use super::programs::Program;
use super::{MySql, SUSPENDED_MAX};
use crate::event::{SqlHost, SqlTimer, SqlToken};
use crate::message::{Remaining, Row, SqlMessage};
use crate::query_proxy::gather::answer_with_rows;
use crate::settings::ReadRouting;
use crate::shard_map::KeyRange;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Ticket};
use faultline_rows::program::Call;
use faultline_workload::operation::{Cause, KeyId, OperationKind, Request, Response, ServedBy, Versioned};
use faultline_workload::tally::Tally;
use std::rc::Rc;

/// Size in bytes of one aggregated result row: a name and a number.
const SUM_BYTES: u32 = 16;

/// A query being served, with its reply address.
#[derive(Clone, Debug)]
pub(super) struct PendingQuery {
    /// The node to reply to: a proxy or a direct caller.
    pub proxy: NodeId,
    pub ticket: Ticket,
    pub request: Request,
    /// The primary epoch by which the query was routed, or zero if any server may answer.
    pub epoch: u32,
    pub program: Option<Rc<Program>>,
}

impl PendingQuery {
    /// Returns whether the query came without a proxy. Such a caller matches replies by operation ID alone.
    pub fn is_direct(&self) -> bool {
        self.ticket.is_outside()
    }
}

/// A query that waits for page reads from disk.
#[derive(Clone)]
pub(super) struct Suspended {
    pub query: PendingQuery,
    pages: u32,
    /// Number of pages still to be decrypted.
    encrypted: u32,
}

/// Reads that wait for the replica to catch up, as (required version, deadline, query). Sorted by version,
/// then by arrival.
#[derive(Clone, Default)]
pub(super) struct WaitingReads(Vec<(u64, SimTime, PendingQuery)>);

/// The fields of an `Execute` message.
#[derive(Clone, Copy, Debug)]
pub struct Execute {
    pub ticket: Ticket,
    pub request: Request,
    pub epoch: u32,
    pub remaining: Remaining,
    pub wait: SimDuration,
}

impl MySql {
    pub fn on_execute<P: SqlHost>(&mut self, proxy: NodeId, execute: Execute, ctx: &mut Context<P>) {
        self.admit(proxy, execute, None, ctx);
    }

    /// Serves a query, which is a SQL statement if it has a `call`.
    #[inline]
    pub(super) fn admit<P: SqlHost>(
        &mut self,
        proxy: NodeId,
        execute: Execute,
        call: Option<Rc<Call>>,
        ctx: &mut Context<P>,
    ) {
        let Execute { ticket, mut request, epoch, remaining, wait } = execute;
        // A statement names its request's earlier writes, whether or not this server has to wait for them.
        let waits = matches!(self.settings.reads, ReadRouting::ReadYourWrites { .. }) && !self.is_primary();
        if call.is_some() && !request.needs_primary() && !waits {
            request.after = 0;
        }
        let query = PendingQuery { proxy, ticket, request, epoch, program: call.map(Program::of) };
        if let Some(id) = request.transaction_id().filter(|_| request.is_abort()) {
            self.abort(id, ctx);
        }
        if remaining.is_over(ctx.waited()) {
            self.refuse(&query, Cause::DeadlinePassed, ctx);
        } else if let Some(cause) = self.refusal_cause(&query, ctx.clock()) {
            self.refuse(&query, cause, ctx);
        } else if epoch == 0 && !request.needs_primary() && request.after > self.executed.version() {
            self.wait_for(query, wait, ctx);
        } else {
            self.load_pages(query, ctx);
        }
    }

    /// Returns why the server must refuse a query at `now` on its own clock, or `None` if it can serve it.
    pub(super) fn refusal_cause(&self, query: &PendingQuery, now: SimTime) -> Option<Cause> {
        let request = &query.request;
        if self.is_recovering() || self.is_restoring() {
            return Some(Cause::Restoring);
        }
        if query.epoch != 0 || request.needs_primary() || self.settings.reads_through_leader() {
            if !self.is_primary_of(query.epoch) {
                return Some(Cause::NotPrimary);
            }
            // An abort only frees locks, which a paused primary needs in order to drain.
            if self.is_held() && request.kind != OperationKind::Abort {
                // A proxy learns the reason from a newer map.
                return Some(if query.is_direct() { Cause::NotPrimary } else { Cause::StaleMap });
            }
            if !self.holds_lease(now) {
                return Some(Cause::LeaseLost);
            }
        }
        if self.is_diverged() {
            return Some(Cause::ReplicaBehind);
        }
        if query.program.is_some() {
            return self.misrouting_of_program(query);
        }
        let is_point =
            request.is_write() || matches!(request.kind, OperationKind::Read | OperationKind::ReadForUpdate);
        let moves_away = request.is_write() && self.is_frozen(request.key);
        let cause = if query.is_direct() && request.transaction.is_some() && !moves_away {
            Cause::CrossShard
        } else {
            Cause::StaleMap
        };
        let is_elsewhere = !self.owns(request.key) && is_point;
        (is_elsewhere || moves_away).then_some(cause)
    }

    pub(super) fn owns(&self, key: KeyId) -> bool {
        self.range.is_some_and(|range| range == KeyRange::ALL || range.contains(self.settings.point(key)))
    }

    pub(super) fn is_frozen(&self, key: KeyId) -> bool {
        self.frozen.as_ref().is_some_and(|frozen| frozen.range.contains(self.settings.point(key)))
    }

    pub(super) fn refuse<P: SqlHost>(&mut self, query: &PendingQuery, cause: Cause, ctx: &mut Context<P>) {
        if cause == Cause::NotPrimary && !query.is_operators() {
            self.name_leader(query.proxy, ctx);
        }
        self.reply(query, Response::failed(query.request.id, cause), ctx);
        if let Some(id) = query.request.transaction_id().filter(|_| cause == Cause::CrossShard) {
            self.roll_back(id, cause, ctx);
        }
    }

    pub(super) fn reply<P: SqlHost>(
        &mut self,
        query: &PendingQuery,
        response: Response,
        ctx: &mut Context<P>,
    ) {
        if self.needs_confirmation(query, &response) {
            return self.send_when_confirmed(
                Answer::Query { query: Box::new(query.clone()), response, rows: None },
                ctx,
            );
        }
        self.send_reply(query, response, ctx);
    }

    pub(super) fn send_reply<P: SqlHost>(
        &mut self,
        query: &PendingQuery,
        response: Response,
        ctx: &mut Context<P>,
    ) {
        if query.is_operators() {
            return self.answer_operator(query, response, ctx);
        }
        if let Some(answer) = query.program.as_ref().and_then(|program| program.answer_with(&response)) {
            return self.send_program_answer(query, response, answer, ctx);
        }
        if query.is_direct() {
            self.answer_directly(query.proxy, response, ctx);
            return self.keep_connection(query.proxy, ctx);
        }
        let executed = self.executed.version();
        ctx.send(query.proxy, SqlMessage::ExecuteReply { ticket: query.ticket, response, executed });
    }

    pub(super) fn reply_with_rows<P: SqlHost>(
        &mut self,
        query: &PendingQuery,
        response: Response,
        rows: Vec<Row>,
        ctx: &mut Context<P>,
    ) {
        if self.needs_confirmation(query, &response) {
            return self.send_when_confirmed(
                Answer::Query { query: Box::new(query.clone()), response, rows: Some(rows) },
                ctx,
            );
        }
        self.send_rows(query, response, rows, ctx);
    }

    pub(super) fn send_rows<P: SqlHost>(
        &mut self,
        query: &PendingQuery,
        response: Response,
        rows: Vec<Row>,
        ctx: &mut Context<P>,
    ) {
        if query.is_direct() {
            let response = self.release_connection(query.proxy, response, ctx);
            answer_with_rows(query.proxy, query.request.kind, response, &rows, ctx);
            return self.connections.answered(query.proxy, ctx.last_send_arrives());
        }
        ctx.send(query.proxy, SqlMessage::Rows { ticket: query.ticket, response, rows: rows.into() });
    }

    /// Reads a query's missing pages from disk, and runs the query once they are in memory.
    fn load_pages<P: SqlHost>(&mut self, query: PendingQuery, ctx: &mut Context<P>) {
        let request = &query.request;
        let missing = match &self.buffer_pool {
            // The index by count is small and always in memory.
            Some(_)
                if request.kind.is_of_rows()
                    && query.program.is_none()
                    && !matches!(request.kind, OperationKind::Top | OperationKind::SelectTop) =>
            {
                // A join reads one row after the other.
                let last = if request.kind == OperationKind::Join { request.key } else { request.end };
                self.use_pages_of(request.key, last)
            }
            _ => 0,
        };
        if missing == 0 {
            self.run(query, ctx);
            return;
        }
        let suspended = Suspended { query: query.clone(), pages: missing, encrypted: missing };
        match self.suspended.insert(ctx.monotonic(), suspended) {
            Ok(operation) => {
                for _ in 0..missing {
                    if !ctx.disk_read(SqlToken::PageRead { operation }) {
                        self.suspended.remove(operation);
                        self.refuse(&query, Cause::Overloaded, ctx);
                        return;
                    }
                }
            }
            Err(Suspended { query, .. }) => self.refuse(&query, Cause::Overloaded, ctx),
        }
    }

    pub(super) fn page_read<P: SqlHost>(&mut self, operation: Ticket, ctx: &mut Context<P>) {
        let Some(suspended) = self.suspended.get_mut(operation) else {
            return;
        };
        suspended.pages -= 1;
        let per_page = self.settings.encryption.per_io;
        if suspended.pages == 0 && suspended.encrypted > 0 && per_page > SimDuration::ZERO {
            let work = SimDuration(per_page.0 * u64::from(std::mem::take(&mut suspended.encrypted)));
            suspended.pages = 1;
            ctx.submit_work(work, SqlToken::PageRead { operation });
        } else if suspended.pages == 0 {
            let suspended = self.suspended.remove(operation).expect("it was just there");
            self.run(suspended.query, ctx);
        }
    }

    pub(super) fn run<P: SqlHost>(&mut self, query: PendingQuery, ctx: &mut Context<P>) {
        let request = query.request;
        if !request.needs_primary() && self.reads_wait() {
            self.wait_for_table(query, ctx);
            return;
        }
        if query.program.is_some() {
            return self.run_program(query, ctx);
        }
        self.keys_asked.add(request.key, 1);
        if self.is_transactional(&query) {
            return self.run_statement(query, ctx);
        }
        if request.is_write() {
            self.lock_and_write(query, ctx);
            return;
        }
        let served_by = if self.is_primary() { ServedBy::Primary } else { ServedBy::Replica };
        match request.kind {
            // The first row is read; it refers to the second.
            OperationKind::Join if request.key != request.end => {
                let second = Request { key: request.end, ..request };
                self.load_pages(PendingQuery { request: second, ..query }, ctx);
            }
            kind if kind.has_rows() => {
                let rows = match kind {
                    OperationKind::Top => self.top(usize::from(request.rows)),
                    OperationKind::SelectTop => self.top_counts(&request),
                    _ => self.scan(&request),
                };
                let response = Response { served_by, ..Response::ok(request.id, Versioned::default(), 0) };
                self.reply_with_rows(&query, response, rows, ctx);
            }
            _ => {
                let row = self.row(request.key);
                let response = Response::ok(request.id, row.content, row.bytes);
                self.reply(&query, Response { served_by, ..response }, ctx);
            }
        }
    }

    /// Returns this shard's rows in a key range, in key order, up to the request's limit.
    fn scan(&self, request: &Request) -> Vec<Row> {
        let keys = &self.settings.keys;
        let (first, last) = (keys.rank(request.key) as usize, keys.rank(request.end) as usize);
        let own = keys.order()[first..=last.max(first)].iter().filter_map(|key| self.own_row(*key));
        own.take(usize::from(request.rows)).collect()
    }

    /// Returns this shard's `count` most often written rows. Ties are ordered by key.
    fn top(&self, count: usize) -> Vec<Row> {
        let mut top: Vec<Row> = Vec::with_capacity(count + 1);
        for key in 0..self.settings.keys.len() as KeyId {
            let Some(row) = self.own_row(key) else {
                continue;
            };
            if top.len() == count && top.last().is_some_and(|last| last.count >= row.count) {
                continue;
            }
            let index = top.partition_point(|other| other.count >= row.count);
            top.insert(index, row);
            top.truncate(count);
        }
        top
    }

    /// Returns the row groups with the highest summed counts, each identified by its first key.
    fn top_counts(&self, request: &Request) -> Vec<Row> {
        let (stride, summed) = request.stride_and_summed();
        let wanted = usize::from(request.rows);
        let mut top: Vec<Row> = Vec::with_capacity(wanted + 1);
        let groups = (request.key..=request.end).step_by(stride.max(1) as usize);
        for first in groups {
            let rows = (first..first + summed).filter_map(|key| self.own_row(key));
            let sum = rows.map(|row| Tally(row.value)).fold(Tally::default(), Tally::plus);
            let row = Row { key: first, count: 0, bytes: SUM_BYTES, value: sum.0, number: None };
            if sum.count() > 0 {
                let index = top.partition_point(|other| Tally(other.value).count() >= sum.count());
                top.insert(index, row);
                top.truncate(wanted);
            }
        }
        top
    }

    /// Returns a row if it exists and this shard owns its key.
    fn own_row(&self, key: KeyId) -> Option<Row> {
        let cell = self.row(key);
        (cell.count > 0 && self.owns(key)).then(|| Row::of(key, &cell))
    }

    // Reads that wait for what the session wrote.

    fn wait_for<P: SqlHost>(&mut self, query: PendingQuery, wait: SimDuration, ctx: &mut Context<P>) {
        if wait == SimDuration::ZERO || self.waiting_reads.0.len() >= SUSPENDED_MAX {
            self.refuse(&query, Cause::ReplicaBehind, ctx);
            return;
        }
        let until = ctx.monotonic() + wait;
        let version = query.request.after;
        let reads = &mut self.waiting_reads.0;
        let index = reads.partition_point(|(other, ..)| *other <= version);
        reads.insert(index, (version, until, query));
        ctx.set_timer_at(until, SqlTimer::WaitTimeOut);
    }

    /// Resumes the reads whose required transaction has now been executed.
    pub(super) fn wake_reads<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let executed = self.executed.version();
        let ready = self.waiting_reads.0.partition_point(|(version, ..)| *version <= executed);
        let woken: Vec<_> = self.waiting_reads.0.drain(..ready).collect();
        for (_, _, query) in woken {
            self.load_pages(query, ctx);
        }
    }

    pub(super) fn wait_time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        while let Some(index) = self.waiting_reads.0.iter().position(|(_, until, _)| *until <= now) {
            let (_, _, query) = self.waiting_reads.0.remove(index);
            self.refuse(&query, Cause::ReplicaBehind, ctx);
        }
    }

    // Lag probes.

    pub fn on_lag_probe<P: SqlHost>(&mut self, proxy: NodeId, ctx: &mut Context<P>) {
        if self.is_recovering() || self.is_restoring() {
            return;
        }
        let lag = if self.is_primary() {
            SimDuration::ZERO
        } else {
            SimDuration(ctx.local_time().saturating_sub(self.fresh_at))
        };
        ctx.send(
            proxy,
            SqlMessage::Lag { executed: self.executed.version(), lag, bytes: self.tables.logged_bytes() },
        );
    }
}
