//! The SQL and CQL statements that somebody types. They take the same route as all other requests of a client.

use super::{Client, ClientHost, PendingOperation, ScriptedRequest};
use crate::operation::{OperationId, Outcome, Response, Versioned};
use crate::statement::{Answered, Statement};
use faultline_engine::Context;
use faultline_rows::answer::Answer;
use std::rc::Rc;

/// How a client's last statement, or the last step of its transaction, has ended.
#[derive(Clone, Debug)]
pub struct Ended {
    pub id: OperationId,
    pub outcome: Outcome,
    pub answer: Option<Rc<Answer>>,
}

impl Client {
    /// Sends a statement, within the client's transaction if it has one. Its id must be the [next one](Client::next_id).
    pub fn send_statement<P: ClientHost>(
        &mut self,
        Statement { request, call }: Statement,
        ctx: &mut Context<P>,
    ) {
        let scripted = ScriptedRequest { request, reads_first: false, asks: None, is_batch: false };
        let mut waiting =
            PendingOperation { call: Some(Box::new(call)), ..self.statement_for(scripted, ctx.monotonic()) };
        if let Some(transaction) = &mut self.transaction {
            transaction.prepare(&mut waiting);
        }
        if let Some(ticket) = self.admit(waiting, ctx) {
            self.send_first(ticket, ctx);
            self.arm_time_out(ctx);
        }
    }

    pub fn on_answered<P: ClientHost>(
        &mut self,
        Answered { response, answer }: Answered,
        ctx: &mut Context<P>,
    ) {
        // The trace hash covers the result through its digest.
        self.on_response(Response { result: Versioned::of(answer.digest(), 0), ..response }, ctx);
        if let Some(ended) =
            self.ended.as_mut().filter(|ended| ended.id == response.id && ended.outcome.is_ok())
        {
            ended.answer = Some(answer);
        }
    }

    pub fn last_ended(&self) -> Option<&Ended> {
        self.ended.as_deref()
    }
}
