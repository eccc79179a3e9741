//! Named requests: how a client starts one, and what it reports about it. One that consists of
//! [statements](crate::statements) goes to a service as a whole, unless it is a single call.

use super::{Client, ClientHost, MALFORMED_ROWS, PendingOperation, ScriptedRequest};
use crate::client_event::{ClientEvent, Completed};
use crate::operation::{Cause, OperationKind, Outcome, Request, Response, Selected};
use crate::statements::{Expansion, Reply, ReturnedRow, Work, expand, query_of, values};
use faultline_engine::Context;
use faultline_engine::custody::Report;
use faultline_tables::execution::Seed;
use faultline_tables::result::Join;

/// Maximum number of calls that the unfinished requests of all clients have in all. It bounds their memory.
const CALLS_MAX: usize = 600_000;
/// The serial number of a script's first statement, which makes its new keys differ from those of generated requests.
const SCRIPT_SERIAL: u64 = 5_000_000;

impl Client {
    pub(super) fn start_named<P: ClientHost>(
        &mut self,
        number: u8,
        expansion: Expansion,
        scripted: Option<ScriptedRequest>,
        ctx: &mut Context<P>,
    ) {
        let Expansion { mut steps, copies, is_too_large } = expansion;
        if steps.sql().is_some() && self.settings.runs_statements {
            return self.start_sql(number, steps, scripted, ctx);
        }
        if steps.writes().next().is_some() && self.is_poisoned(ctx) {
            let poisoned = |step: &Request| {
                if step.is_write() { Request { rows: MALFORMED_ROWS, ..*step } } else { *step }
            };
            steps.0 = steps.0.iter().map(poisoned).collect();
        }
        let (first, calls) = (steps.0[0], steps.0.len());
        let steps = Some(steps).filter(|steps| calls > 1 || steps.1.is_some());
        let request = if steps.is_none() { self.as_event(self.within_reach(first), ctx) } else { first };
        let waiting = PendingOperation { steps, named: Some(number), ..self.invoked(request, ctx) };
        let waiting = match scripted {
            Some(scripted) => self.scripted(waiting, scripted),
            None => waiting,
        };
        let is_busy = calls > 1
            && self.is_of_table(&first)
            && self.tickets.len() + calls > CALLS_MAX / self.generator.clients();
        if is_too_large || is_busy {
            return self.report_unanswered(&waiting, Outcome::Failed(Cause::ClientBusy), ctx);
        }
        copies.into_iter().for_each(|report| ctx.report(report));
        self.send_new(waiting, ctx);
    }

    /// Starts a script's statement, whose request has the index of its plan in `rows`.
    pub(super) fn start_scripted_statement<P: ClientHost>(
        &mut self,
        scripted: ScriptedRequest,
        ctx: &mut Context<P>,
    ) {
        let (Request { id, rows: plan, .. }, keys) = (scripted.request, self.generator.keys());
        let seed = Seed::of_script(plan.into());
        let invocation = keys
            .database()
            .and_then(|own| own.invoke(plan.into(), seed.0, SCRIPT_SERIAL + u64::from(plan), false));
        let expansion = match (invocation, keys.catalog()) {
            (Some(invocation), _) => Expansion::of(crate::sql_request::steps_of(invocation, id)),
            (None, Some(catalog)) => expand(catalog, plan.into(), seed, id),
            (None, None) => return,
        };
        self.start_named(plan.min(u8::MAX.into()) as u8, expansion, Some(scripted), ctx);
        self.arm_time_out(ctx);
    }

    pub(super) fn is_of_table(&self, request: &Request) -> bool {
        self.generator.keys().catalog().is_some_and(|catalog| catalog.keys().contains(&request.key))
    }

    /// Handles the reply to a request that is a single query. Returns false if the reply is to something else.
    pub(super) fn query_answered<P: ClientHost>(
        &mut self,
        selected: &Selected,
        ctx: &mut Context<P>,
    ) -> bool {
        let (Some(catalog), Some(ticket)) =
            (self.generator.keys().catalog(), self.ticket_of(selected.response.id))
        else {
            return false;
        };
        let Some(query) = self.pending.get(ticket).and_then(|waiting| query_of(catalog, &waiting.request))
        else {
            return false;
        };
        let Some(waiting) = self.pending.remove(ticket) else { return false };
        let reply = Reply::decode(catalog, &query, &selected.rows);
        for answer in reply.returned_rows(catalog, &query, &selected.response) {
            self.report_row(&waiting, ReturnedRow::of(&answer).expect("it is a row"), &answer, ctx);
        }
        self.report_finished(&waiting, Outcome::Ok, reply.work, ctx);
        if waiting.is_scripted && query.statement.write.is_none() {
            let mut join = Join::new(query.statement);
            join.take(query.statement, reply.rows);
            for (key, number) in values::halves(join.finish(&catalog.data, query.statement)) {
                ctx.output(ClientEvent::Returned { id: waiting.request.id, key, number });
            }
        }
        ctx.output(ClientEvent::Concluded { done: self.ended(&waiting, Outcome::Ok), has_writes: false });
        self.route.answered(waiting.endpoint);
        self.forget_old_tickets();
        true
    }

    /// Reports a row that a query returned as a read of its own, for the checkers.
    pub(super) fn report_row<P: ClientHost>(
        &self,
        waiting: &PendingOperation,
        row: ReturnedRow,
        answer: &Response,
        ctx: &mut Context<P>,
    ) {
        let read = Completed {
            kind: OperationKind::Read,
            key: row.key,
            ..self.answered(waiting, &waiting.request, answer)
        };
        ctx.output(ClientEvent::Step(read));
        if let Some(request) = waiting.named.filter(|_| row.is_copy) {
            ctx.report(Report::ReadCopy {
                request,
                key: row.key,
                version: answer.result.version,
                invoked_ns: waiting.invoked.0,
            });
        }
    }

    /// Returns the work of a request that is one read or write of a row.
    pub(super) fn work_of_one_row(&self, request: &Request) -> Work {
        if self.is_of_table(request) { Work::of_one_row(request.is_write()) } else { Work::default() }
    }

    pub(super) fn report_finished<P: ClientHost>(
        &self,
        waiting: &PendingOperation,
        outcome: Outcome,
        work: Work,
        ctx: &mut Context<P>,
    ) {
        let Some(request) = waiting.named else { return };
        let Work { shard_queries, rows_written, rows_examined } = work;
        let (is_ok, is_failure, latency_ns) =
            (outcome.is_ok(), outcome.is_failure(), ctx.monotonic().since(waiting.invoked).0);
        ctx.report(Report::Finished {
            request,
            is_ok,
            is_failure,
            latency_ns,
            shard_queries,
            rows_written,
            rows_examined,
        });
    }
}
