//! Runs requests of SQL statements. Each statement is one call to the database, and a transaction keeps its connection.

use super::Application;
use super::sides::Reply;
use crate::message::FrontHost;
use faultline_engine::{Context, NodeId};
use faultline_workload::operation::{OperationId, Outcome, Request, Response};
use faultline_workload::sql_request::{Next, SqlRequest};
use faultline_workload::statement::{Answered, Call};
use faultline_workload::steps::{Stepped, Steps};
use std::collections::btree_map::Entry;

#[derive(Clone)]
pub(super) struct Running {
    client: NodeId,
    request: SqlRequest,
    /// The statement that is under way.
    pub call: Option<Call>,
}

impl Application {
    pub(super) fn begin_sql<P: FrontHost>(&mut self, client: NodeId, steps: Steps, ctx: &mut Context<P>) {
        let id = steps.id();
        if let Entry::Vacant(entry) = self.sql_requests.entry(id) {
            entry.insert(Running { client, request: SqlRequest::new(steps), call: None });
            self.advance_sql(id, ctx);
        }
    }

    pub(super) fn advance_sql<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(running) = self.sql_requests.get_mut(&id) else { return };
        let (client, attempt) = (running.client, running.request.attempt + 1);
        let outcome = match running.request.next(ctx) {
            Next::Send(request, call) => {
                running.call = call;
                return self.start(client, request, (0, Some(id)), ctx);
            }
            Next::End(outcome) => outcome,
        };
        // A statement outside a transaction has had its retries as a call, apart from those after a conflict.
        let is_conflict = matches!(outcome, Outcome::Failed(cause) if cause.is_conflict());
        let may_retry = is_conflict || running.request.has_failed_transaction();
        if let Some(wait) = may_retry.then(|| self.wait_before(attempt, outcome, ctx)).flatten() {
            self.sql_requests.get_mut(&id).into_iter().for_each(|running| running.request.retry());
            return self.pause(id, wait, ctx);
        }
        let Some(Running { request, .. }) = self.sql_requests.remove(&id) else { return };
        self.reply(id, (client, Reply::Stepped(Stepped([request.response(outcome)].into()))), &[], ctx);
    }

    pub(super) fn sql_call_ended<P: FrontHost>(
        &mut self,
        id: OperationId,
        sent: &Request,
        response: Response,
        ctx: &mut Context<P>,
    ) {
        let answer = self.answered.take_if(|own| own.response.id == sent.id).map(|own| own.answer);
        self.sql_requests
            .get_mut(&id)
            .into_iter()
            .for_each(|running| running.request.take(sent, response, answer.clone(), ctx));
        self.advance_sql(id, ctx);
    }

    /// Handles a database's answer to a statement.
    pub fn on_answered<P: FrontHost>(&mut self, from: NodeId, answered: Answered, ctx: &mut Context<P>) {
        let response = answered.response;
        self.answered = Some(answered);
        self.on_response(from, response, ctx);
        self.answered = None;
    }
}
