//! How operations end, as whoever watches a client is told. Of a request of several steps each is told, and the last one
//! stands for all of it.

use super::{Client, ClientHost, MALFORMED_ROWS, Waiting};
use crate::client_event::{ClientEvent, Completed};
use crate::operation::{OperationKind, Outcome, Request, ServedBy, Versioned};
use crate::steps::{Stepped, Steps};
use faultline_engine::Context;

impl Client {
    /// A service has done what it could of a request.
    pub fn on_stepped<P: ClientHost>(&mut self, stepped: &Stepped, ctx: &mut Context<P>) {
        // Late: it was given up on before.
        let ticket = self.ticket_of(stepped.0[0].id);
        let Some(waiting) = ticket.and_then(|ticket| self.pending.remove(ticket)) else {
            return;
        };
        let steps = waiting.steps.iter().flat_map(|steps| steps.0.iter());
        for (step, answer) in steps.zip(stepped.0.iter()) {
            let done = Completed {
                result: answer.result,
                served_by: answer.served_by,
                shard: answer.shard,
                ..self.ended_as(&waiting, step, answer.outcome)
            };
            let is_last = answer.id == stepped.last().id;
            ctx.output(if is_last { ClientEvent::Completed(done) } else { ClientEvent::Step(done) });
            if answer.outcome.is_ok() && step.is_write() {
                self.follow(step.key, answer.result, ctx);
            }
        }
        self.forget_old_tickets();
    }

    /// How a request without an answer ended, by its rows. Of several steps, any write may have been done.
    pub(super) fn unanswered<'c>(
        &'c self,
        waiting: &'c Waiting,
        outcome: Outcome,
    ) -> impl Iterator<Item = Completed> + 'c {
        let steps = waiting.steps.iter().flat_map(Steps::writes);
        let writes: Vec<&Request> = steps.filter(|_| matches!(outcome, Outcome::Unknown(_))).collect();
        let all = if writes.is_empty() { vec![&waiting.request] } else { writes };
        all.into_iter().map(move |request| self.ended_as(waiting, request, outcome))
    }

    pub(super) fn tell_unanswered<P: ClientHost>(
        &self,
        waiting: &Waiting,
        outcome: Outcome,
        ctx: &mut Context<P>,
    ) {
        let mut ended = self.unanswered(waiting, outcome).peekable();
        while let Some(done) = ended.next() {
            let is_last = ended.peek().is_none();
            ctx.output(if is_last { ClientEvent::Completed(done) } else { ClientEvent::Step(done) });
        }
    }

    /// An operation that ended so, without a result.
    pub(super) fn ended(&self, waiting: &Waiting, outcome: Outcome) -> Completed {
        self.ended_as(waiting, &waiting.request, outcome)
    }

    /// The same of one step of a request.
    fn ended_as(&self, waiting: &Waiting, request: &Request, outcome: Outcome) -> Completed {
        // On which condition it wrote, the service has seen to.
        let kind = if request.kind == OperationKind::Replace { OperationKind::Write } else { request.kind };
        Completed {
            id: request.id,
            kind,
            key: request.key,
            invoked: waiting.invoked,
            outcome,
            result: Versioned::default(),
            endpoint: self.route.node(waiting.endpoint),
            served_by: ServedBy::default(),
            shard: 0,
            probe: waiting.probe,
            is_malformed: request.rows == MALFORMED_ROWS,
        }
    }
}
