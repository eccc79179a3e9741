//! Runs the calls of a request that consists of [statements](faultline_workload::statements), outside its transaction.
//!
//! Queries go one at a time. A statement's writes to one table go out together, and those to its indexes and copies
//! follow when they are done. The first failure ends the request, and nothing is undone.

use super::Application;
use crate::message::FrontHost;
use faultline_engine::Context;
use faultline_workload::operation::{Cause, OperationId, Outcome, Request, Response};
use faultline_workload::statements::{Join, Work};
use faultline_workload::steps::Steps;
use std::rc::Rc;

/// Maximum number of a request's writes that are in flight at once.
pub(super) const WRITES_AT_ONCE: usize = 16;

#[derive(Clone, Default)]
pub(super) struct Statements {
    join: Option<Join>,
    open_calls: usize,
    failure: Option<Cause>,
    /// The work of the queries so far.
    of_queries: Work,
}

impl Statements {
    /// Returns the work of the whole request, given its answers.
    pub(super) fn work(&self, steps: &Steps, answers: &[Response]) -> Work {
        let step = |answer: &Response| {
            steps.0.get(usize::try_from(answer.id.in_attempt(0).0.wrapping_sub(steps.id().0)).ok()?)
        };
        let mut work = self.of_queries;
        for _ in answers
            .iter()
            .filter(|answer| answer.outcome.is_ok() && step(answer).is_some_and(Request::is_write))
        {
            work.add(Work::of_one_row(true));
        }
        work
    }
}

impl Application {
    /// Sends the calls that can go out now. Continues the program when there are none and none is in flight.
    pub(super) fn send_statement_calls<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let settings = Rc::clone(&self.settings);
        let catalog = settings.data.catalog().expect("statements have tables");
        let segment = |call: &Request| catalog.row_of(call.key).map(|(segment, _)| segment);
        // A call that fails at once can end the request.
        while let Some(execution) = self.executions.get_mut(&id) {
            let (Some(state), calls, next) = (&mut execution.statements, &execution.steps.0, execution.next)
            else {
                return;
            };
            let call = match calls.get(next).filter(|call| call.kind.is_of_rows() && state.failure.is_none())
            {
                Some(write) if write.is_write() => {
                    let in_flight = &calls[next - state.open_calls..next];
                    let can_join =
                        |other: &Request| segment(other) == segment(write) && other.key != write.key;
                    if in_flight.len() == WRITES_AT_ONCE || !in_flight.iter().all(can_join) {
                        return;
                    }
                    execution.next += 1;
                    *write
                }
                _ if state.open_calls > 0 => return,
                Some(query) => {
                    let join = state.join.get_or_insert_with(|| {
                        Join::new(catalog, query).expect("a call is a write or a query")
                    });
                    match join.next_call(catalog) {
                        Ok(Some(call)) => call,
                        Ok(None) => {
                            execution.next = next + 1;
                            execution.answers.extend(
                                state.join.take().into_iter().flat_map(|join| join.into_values(catalog)),
                            );
                            execution.answers.push(Response::ended(query.id, Outcome::Ok));
                            continue;
                        }
                        Err(cause) => return self.conclude(id, Outcome::Failed(cause), ctx),
                    }
                }
                None => {
                    return match state.failure {
                        Some(cause) => self.conclude(id, Outcome::Failed(cause), ctx),
                        None => self.advance(id, ctx),
                    };
                }
            };
            state.open_calls += 1;
            self.call_for(id, call, ctx);
        }
    }

    pub(super) fn statement_call_ended<P: FrontHost>(
        &mut self,
        id: OperationId,
        call: &Request,
        response: Response,
        ctx: &mut Context<P>,
    ) {
        let (settings, selected) =
            (Rc::clone(&self.settings), self.selected.take_if(|selected| selected.response.id == call.id));
        let execution = self.execution(id);
        let (Some(state), Some(catalog)) = (&mut execution.statements, settings.data.catalog()) else {
            return;
        };
        state.open_calls -= 1;
        state.failure = state.failure.or(response.outcome.cause().filter(|cause| *cause != Cause::NoSuchRow));
        if call.is_write() && !matches!(response.outcome, Outcome::Failed(_)) {
            execution.has_effect = true;
            execution.answers.push(response);
        } else if let Some(join) = state.join.as_mut().filter(|_| response.outcome.is_ok()) {
            let (answers, work) =
                join.take(catalog, call, &response, selected.as_ref().map_or(&[], |selected| &selected.rows));
            execution.answers.extend(answers);
            state.of_queries.add(work);
        }
        self.send_statement_calls(id, ctx);
    }
}
