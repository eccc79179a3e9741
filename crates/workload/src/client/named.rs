//! Named requests: how a client starts one, and what it reports about it. One that consists of
//! [statements](crate::sql_request) goes to a service as a whole, unless the client is wired to the store.

use super::{Client, ClientHost, MALFORMED_ROWS, PendingOperation, ScriptedRequest};
use crate::operation::{Outcome, Request};
use crate::sql_request::steps_of;
use crate::steps::Steps;
use crate::work::Work;
use faultline_engine::Context;
use faultline_engine::custody::Report;
use faultline_engine::random::mix;

/// The serial number of a script's first statement, which makes its new keys differ from those of generated requests.
const SCRIPT_SERIAL: u64 = 5_000_000;

impl Client {
    pub(super) fn start_named<P: ClientHost>(
        &mut self,
        number: u8,
        mut steps: Steps,
        scripted: Option<ScriptedRequest>,
        ctx: &mut Context<P>,
    ) {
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
        self.send_new(waiting, ctx);
    }

    /// Starts a script's statement, whose request has its index among the database's in `rows`.
    pub(super) fn start_scripted_statement<P: ClientHost>(
        &mut self,
        scripted: ScriptedRequest,
        ctx: &mut Context<P>,
    ) {
        let (Request { id, rows: index, .. }, Some(tables)) =
            (scripted.request, self.generator.keys().row_ids())
        else {
            return;
        };
        let Some(invocation) =
            tables.database.invoke(index.into(), mix(index.into()), SCRIPT_SERIAL + u64::from(index), false)
        else {
            return;
        };
        self.start_named(
            index.min(u8::MAX.into()) as u8,
            steps_of(invocation, id, tables),
            Some(scripted),
            ctx,
        );
        self.arm_time_out(ctx);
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
