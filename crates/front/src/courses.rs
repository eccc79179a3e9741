//! Requests of several steps at a service.
//!
//! A step begins when the one before it is done. The first that fails ends the request, and what was done before it stays
//! done: nobody takes it back. Requests with a transaction or a saga are programs, which `application` runs by itself.

use faultline_engine::NodeId;
use faultline_workload::operation::{OperationId, OperationKind, Request, Response, Versioned};
use faultline_workload::steps::{Stepped, Steps};
use std::collections::BTreeMap;

/// Requests of several steps that are under way.
#[derive(Clone, Default)]
pub struct Courses {
    /// By the operation of the first step.
    under_way: BTreeMap<OperationId, Course>,
}

#[derive(Clone)]
struct Course {
    client: NodeId,
    steps: Steps,
    /// Of the steps that are done.
    answers: Vec<Response>,
}

/// What comes after a step.
pub enum Next {
    /// Another one. If it writes a row that the request has had before, it builds upon what that was.
    Step(Request, Option<Versioned>),
    /// The answer to all.
    Answer(NodeId, Steps, Stepped),
}

impl Courses {
    /// Takes a request in, unless it is here already; returns its first step.
    pub fn begin(&mut self, client: NodeId, steps: Steps) -> Option<Request> {
        let (id, first) = (steps.id(), steps.0[0]);
        if self.under_way.contains_key(&id) {
            return None;
        }
        self.under_way.insert(id, Course { client, steps, answers: Vec::new() });
        Some(first)
    }

    /// A step has ended; `first` is the first one of its request. None if it was all that was asked for.
    pub fn ended(&mut self, first: OperationId, response: Response) -> Option<Next> {
        let course = self.under_way.get_mut(&first)?;
        course.answers.push(response);
        let next = course.steps.0.get(course.answers.len()).filter(|_| response.outcome.is_ok());
        let Some(mut next) = next.copied() else {
            let Course { client, steps, answers } = self.under_way.remove(&first)?;
            return Some(Next::Answer(client, steps, Stepped(answers.into())));
        };
        let done = course.steps.0.iter().zip(&course.answers).rev();
        let seen = done.into_iter().find(|(step, _)| step.key == next.key).map(|(_, answer)| answer.result);
        if next.kind == OperationKind::Replace {
            next.after = seen.unwrap_or_default().value;
        }
        Some(Next::Step(next, seen.filter(|_| next.is_write())))
    }
}
