//! Queries: who may ask, the pages they need, the rows they get.

use super::consensus::Answer;
use super::{MySql, SUSPENDED_MAX};
use crate::event::{SqlHost, SqlTimer, SqlToken};
use crate::message::{Remaining, Row, SqlMessage};
use crate::query_proxy::gather::answer_with_rows;
use crate::shard_map::KeyRange;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Ticket};
use faultline_workload::operation::{Cause, KeyId, OperationKind, Request, Response, ServedBy};
use faultline_workload::tally::Tally;

/// Bytes of a name and a number.
const SUM_BYTES: u32 = 16;

/// A query, and whom to answer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Asked {
    /// A proxy, or a caller that has none before this server.
    pub proxy: NodeId,
    pub ticket: Ticket,
    pub request: Request,
    /// The epoch of the primary that it is meant for; zero for any node.
    pub epoch: u32,
}

impl Asked {
    /// Whether its caller has no proxy before this server: such a caller knows its query by the operation alone.
    fn is_direct(&self) -> bool {
        self.ticket.is_outside()
    }
}

/// A query that waits for pages.
#[derive(Clone)]
pub(super) struct Suspended {
    pub asked: Asked,
    pages: u32,
    /// Pages that are still to be decrypted.
    encrypted: u32,
}

/// Reads that wait for a transaction: its version, until when, and what was asked; by version, then as they came.
#[derive(Clone, Default)]
pub(super) struct WaitingReads(Vec<(u64, SimTime, Asked)>);

/// Everything that one `Execute` says.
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
        let Execute { ticket, request, epoch, remaining, wait } = execute;
        let asked = Asked { proxy, ticket, request, epoch };
        if let Some(id) = request.transaction_id().filter(|_| request.is_abort()) {
            self.abort(id, ctx);
        }
        if remaining.is_over(ctx.waited()) {
            self.refuse(&asked, Cause::DeadlinePassed, ctx);
        } else if let Some(cause) = self.objection(&asked, ctx.clock()) {
            self.refuse(&asked, cause, ctx);
        } else if epoch == 0 && !request.needs_primary() && request.after > self.executed.version() {
            self.wait_for(asked, wait, ctx);
        } else {
            self.bring_pages(asked, ctx);
        }
    }

    /// Why it does not take a query at this time of its clock.
    pub(super) fn objection(&self, asked: &Asked, now: SimTime) -> Option<Cause> {
        let request = &asked.request;
        if self.is_recovering() || self.is_restoring() {
            return Some(Cause::Restoring);
        }
        if asked.epoch != 0 || request.needs_primary() || self.settings.reads_through_leader() {
            if !self.is_primary_of(asked.epoch) {
                return Some(Cause::NotPrimary);
            }
            // An abort only frees locks, which a primary that holds still needs to finish.
            if self.is_held() && request.kind != OperationKind::Abort {
                // A newer map tells a proxy why.
                return Some(if asked.is_direct() { Cause::NotPrimary } else { Cause::StaleMap });
            }
            if !self.holds_lease(now) {
                return Some(Cause::LeaseLost);
            }
        }
        if self.is_diverged() {
            return Some(Cause::ReplicaBehind);
        }
        let is_point =
            request.is_write() || matches!(request.kind, OperationKind::Read | OperationKind::ReadForUpdate);
        let moves_away = request.is_write() && self.is_frozen(request.key);
        let cause = if asked.is_direct() && request.transaction.is_some() && !moves_away {
            Cause::CrossShard
        } else {
            Cause::StaleMap
        };
        (is_point && !self.owns(request.key) || moves_away).then_some(cause)
    }

    pub(super) fn owns(&self, key: KeyId) -> bool {
        self.range.is_some_and(|range| range == KeyRange::ALL || range.contains(self.settings.point(key)))
    }

    pub(super) fn is_frozen(&self, key: KeyId) -> bool {
        self.frozen.as_ref().is_some_and(|frozen| frozen.range.contains(self.settings.point(key)))
    }

    pub(super) fn refuse<P: SqlHost>(&mut self, asked: &Asked, cause: Cause, ctx: &mut Context<P>) {
        if cause == Cause::NotPrimary {
            self.name_leader(asked.proxy, ctx);
        }
        self.reply(asked, Response::failed(asked.request.id, cause), ctx);
        if let Some(id) = asked.request.transaction_id().filter(|_| cause == Cause::CrossShard) {
            self.roll_back(id, cause, ctx);
        }
    }

    pub(super) fn reply<P: SqlHost>(&mut self, asked: &Asked, response: Response, ctx: &mut Context<P>) {
        if self.needs_confirmation(asked, &response) {
            return self
                .send_when_confirmed(Answer::Query { asked: Box::new(*asked), response, rows: None }, ctx);
        }
        self.send_reply(asked, response, ctx);
    }

    pub(super) fn send_reply<P: SqlHost>(&mut self, asked: &Asked, response: Response, ctx: &mut Context<P>) {
        if asked.is_direct() {
            self.answer_directly(asked.proxy, response, ctx);
            return;
        }
        let executed = self.executed.version();
        ctx.send(asked.proxy, SqlMessage::ExecuteReply { ticket: asked.ticket, response, executed });
    }

    pub(super) fn reply_with_rows<P: SqlHost>(
        &mut self,
        asked: &Asked,
        response: Response,
        rows: Vec<Row>,
        ctx: &mut Context<P>,
    ) {
        if self.needs_confirmation(asked, &response) {
            return self.send_when_confirmed(
                Answer::Query { asked: Box::new(*asked), response, rows: Some(rows) },
                ctx,
            );
        }
        self.send_rows(asked, response, rows, ctx);
    }

    pub(super) fn send_rows<P: SqlHost>(
        &mut self,
        asked: &Asked,
        response: Response,
        rows: Vec<Row>,
        ctx: &mut Context<P>,
    ) {
        if asked.is_direct() {
            let response = self.release_connection(asked.proxy, response, ctx);
            return answer_with_rows(asked.proxy, asked.request.kind, response, &rows, ctx);
        }
        ctx.send(asked.proxy, SqlMessage::Rows { ticket: asked.ticket, response, rows: rows.into() });
    }

    /// Reads from disk what is not in memory, and goes on when it is there.
    fn bring_pages<P: SqlHost>(&mut self, asked: Asked, ctx: &mut Context<P>) {
        let request = &asked.request;
        let missing = match &mut self.buffer_pool {
            // The index by count is small and always in memory.
            Some(pool)
                if request.kind.is_of_rows()
                    && !matches!(request.kind, OperationKind::Top | OperationKind::SelectTop) =>
            {
                // A join reads one row after the other.
                let last = if request.kind == OperationKind::Join { request.key } else { request.end };
                pool.need(&self.settings.keys, request.key, last)
            }
            _ => 0,
        };
        if missing == 0 {
            self.run(asked, ctx);
            return;
        }
        let suspended = Suspended { asked, pages: missing, encrypted: missing };
        match self.suspended.insert(ctx.monotonic(), suspended) {
            Ok(operation) => {
                for _ in 0..missing {
                    if !ctx.disk_read(SqlToken::PageRead { operation }) {
                        self.suspended.remove(operation);
                        self.refuse(&asked, Cause::Overloaded, ctx);
                        return;
                    }
                }
            }
            Err(Suspended { asked, .. }) => self.refuse(&asked, Cause::Overloaded, ctx),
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
            self.run(suspended.asked, ctx);
        }
    }

    pub(super) fn run<P: SqlHost>(&mut self, asked: Asked, ctx: &mut Context<P>) {
        let request = asked.request;
        if !request.needs_primary() && self.reads_wait() {
            self.wait_for_table(asked, ctx);
            return;
        }
        self.keys_asked.add(request.key, 1);
        if self.is_transactional(&asked) {
            return self.run_statement(asked, ctx);
        }
        if request.is_write() {
            self.lock_and_write(asked, ctx);
            return;
        }
        let served_by = if self.is_primary() { ServedBy::Primary } else { ServedBy::Replica };
        match request.kind {
            // The first row is read; it refers to the second.
            OperationKind::Join if request.key != request.end => {
                let second = Request { key: request.end, ..request };
                self.bring_pages(Asked { request: second, ..asked }, ctx);
            }
            kind if kind.has_rows() => {
                let rows = match kind {
                    OperationKind::Top => self.top(usize::from(request.rows)),
                    OperationKind::SelectTop => self.top_counts(&request),
                    _ => self.scan(&request),
                };
                let response = Response { served_by, ..Response::ok(request.id, Default::default(), 0) };
                self.reply_with_rows(&asked, response, rows, ctx);
            }
            _ => {
                let row = self.row(request.key);
                let response = Response::ok(request.id, row.content, row.bytes);
                self.reply(&asked, Response { served_by, ..response }, ctx);
            }
        }
    }

    /// Rows of its own in a range of keys, in their order, as many as are asked for at most.
    fn scan(&self, request: &Request) -> Vec<Row> {
        let keys = &self.settings.keys;
        let (first, last) = (keys.rank(request.key) as usize, keys.rank(request.end) as usize);
        let own = keys.order()[first..=last.max(first)].iter().filter_map(|key| self.own_row(*key));
        own.take(usize::from(request.rows)).collect()
    }

    /// Its rows that were written most often; equally often written ones by key.
    fn top(&self, count: usize) -> Vec<Row> {
        let mut top: Vec<Row> = Vec::with_capacity(count + 1);
        for key in 0..self.settings.keys.len() as KeyId {
            let Some(row) = self.own_row(key) else {
                continue;
            };
            if top.len() == count && top.last().is_some_and(|last| last.count >= row.count) {
                continue;
            }
            let place = top.partition_point(|other| other.count >= row.count);
            top.insert(place, row);
            top.truncate(count);
        }
        top
    }

    /// The groups of rows with the highest counts, each by the first of the rows that are added up.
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
                let place = top.partition_point(|other| Tally(other.value).count() >= sum.count());
                top.insert(place, row);
                top.truncate(wanted);
            }
        }
        top
    }

    /// A row that was written and not deleted, of a key that this shard has.
    fn own_row(&self, key: KeyId) -> Option<Row> {
        let cell = self.row(key);
        (cell.count > 0 && self.owns(key)).then(|| Row::of(key, &cell))
    }

    // Reads that wait for what the session wrote.

    fn wait_for<P: SqlHost>(&mut self, asked: Asked, wait: SimDuration, ctx: &mut Context<P>) {
        if wait == SimDuration::ZERO || self.waiting_reads.0.len() >= SUSPENDED_MAX {
            self.refuse(&asked, Cause::ReplicaBehind, ctx);
            return;
        }
        let until = ctx.monotonic() + wait;
        let version = asked.request.after;
        let reads = &mut self.waiting_reads.0;
        let place = reads.partition_point(|(other, ..)| *other <= version);
        reads.insert(place, (version, until, asked));
        ctx.set_timer_at(until, SqlTimer::WaitTimeOut);
    }

    /// Something was executed: reads that waited for it go on.
    pub(super) fn wake_reads<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let executed = self.executed.version();
        let ready = self.waiting_reads.0.partition_point(|(version, ..)| *version <= executed);
        let woken: Vec<_> = self.waiting_reads.0.drain(..ready).collect();
        for (_, _, asked) in woken {
            self.bring_pages(asked, ctx);
        }
    }

    pub(super) fn wait_time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        while let Some(place) = self.waiting_reads.0.iter().position(|(_, until, _)| *until <= now) {
            let (_, _, asked) = self.waiting_reads.0.remove(place);
            self.refuse(&asked, Cause::ReplicaBehind, ctx);
        }
    }

    // What proxies ask replicas.

    pub fn on_lag_probe<P: SqlHost>(&mut self, proxy: NodeId, ctx: &mut Context<P>) {
        if self.is_recovering() || self.is_restoring() {
            return;
        }
        let lag = if self.is_primary() {
            SimDuration::ZERO
        } else {
            SimDuration(ctx.local_time().saturating_sub(self.fresh_at))
        };
        ctx.send(proxy, SqlMessage::Lag { executed: self.executed.version(), lag });
    }
}
