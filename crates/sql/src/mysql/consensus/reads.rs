//! Answers that no entry of the log stands behind. They tell of the leader's rows, so they leave only when it is known that this
//! server still led after it had looked at those.

use crate::event::SqlHost;
use crate::message::{Row, SqlMessage};
use crate::mysql::query::Asked;
use crate::mysql::{MySql, SUSPENDED_MAX};
use faultline_engine::{Context, NodeId, SimTime};
use faultline_workload::operation::{Cause, OperationKind, Outcome, Request, Response};
use faultline_workload::transaction::TransactionId;
use std::collections::VecDeque;

#[derive(Clone)]
pub(in crate::mysql) enum Answer {
    Query {
        asked: Box<Asked>,
        response: Response,
        rows: Option<Vec<Row>>,
    },
    /// To a shard that has prepared a transaction.
    Verdict {
        to: NodeId,
        transaction: TransactionId,
        commits: bool,
    },
}

#[derive(Clone, Default)]
pub(super) struct Unconfirmed {
    /// Each with the time at which it was true, by the server's clock.
    answers: VecDeque<(SimTime, Answer)>,
    /// When the last round of confirmation began.
    round: Option<SimTime>,
}

impl MySql {
    /// Requests whose answers wait until a majority has confirmed this leader, each since a time of its clock.
    pub fn unconfirmed(&self) -> impl Iterator<Item = (SimTime, Request)> + '_ {
        self.group.iter().flat_map(|group| &group.unconfirmed.answers).filter_map(|(at, answer)| match answer
        {
            Answer::Query { asked, .. } => Some((*at, asked.request)),
            Answer::Verdict { .. } => None,
        })
    }

    /// Whether only a Raft leader may give this answer. A write is confirmed by its own entry or by its transaction's commit.
    pub(in crate::mysql) fn needs_confirmation(&self, asked: &Asked, response: &Response) -> bool {
        let request = &asked.request;
        self.group.is_some()
            && (request.needs_primary() || self.settings.reads_through_leader())
            && match response.outcome {
                Outcome::Ok => !request.is_write() && !request.is_abort(),
                Outcome::Failed(Cause::Aborted) => request.kind == OperationKind::Status,
                Outcome::Failed(cause) => cause.is_rejection(),
                Outcome::Unknown(_) => false,
            }
    }

    pub(in crate::mysql) fn send_when_confirmed<P: SqlHost>(&mut self, answer: Answer, ctx: &mut Context<P>) {
        let now = ctx.clock();
        if !self.is_primary() {
            self.withdraw(answer, Cause::NotPrimary, ctx);
        } else if self.raft().is_none_or(|raft| raft.holds_lease(now)) {
            self.send_answer(answer, ctx);
        } else if self.group().unconfirmed.answers.len() >= SUSPENDED_MAX {
            self.withdraw(answer, Cause::Overloaded, ctx);
        } else {
            self.group().unconfirmed.answers.push_back((now, answer));
            self.send_confirmed(ctx);
        }
    }

    /// Sends the answers that are confirmed, and begins a round for the others unless one is under way.
    pub(super) fn send_confirmed<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let (now, group) = (ctx.clock(), self.group());
        if group.unconfirmed.answers.is_empty() {
            return;
        }
        let (confirmed, patience) = (group.raft.confirmed_at(now), group.chosen.election_timeout.1);
        let is_due = |(at, _): &mut (SimTime, Answer)| Some(*at) <= confirmed || now.since(*at) > patience;
        while let Some((at, answer)) = self.group().unconfirmed.answers.pop_front_if(is_due) {
            match Some(at) <= confirmed {
                true => self.send_answer(answer, ctx),
                false => self.withdraw(answer, Cause::NotPrimary, ctx),
            }
        }
        let unconfirmed = &mut self.group().unconfirmed;
        if !unconfirmed.answers.is_empty() && unconfirmed.round <= confirmed {
            unconfirmed.round = Some(now);
            self.with_raft(ctx, |raft, host| raft.confirm_leadership(host));
        }
    }

    pub(super) fn refuse_unconfirmed<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        for (_, answer) in std::mem::take(&mut self.group().unconfirmed).answers {
            self.withdraw(answer, Cause::NotPrimary, ctx);
        }
    }

    fn send_answer<P: SqlHost>(&mut self, answer: Answer, ctx: &mut Context<P>) {
        match answer {
            Answer::Query { asked, response, rows: None } => self.send_reply(&asked, response, ctx),
            Answer::Query { asked, response, rows: Some(rows) } => {
                self.send_rows(&asked, response, rows, ctx)
            }
            Answer::Verdict { to, transaction, commits } => {
                ctx.send(to, SqlMessage::Verdict { transaction, commits })
            }
        }
    }

    /// A shard that gets no verdict asks again.
    fn withdraw<P: SqlHost>(&mut self, answer: Answer, cause: Cause, ctx: &mut Context<P>) {
        if let Answer::Query { asked, .. } = answer {
            self.refuse(&asked, cause, ctx);
        }
    }
}
