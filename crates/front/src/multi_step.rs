//! Multi-step requests at a service.
//!
//! Each step starts when the previous one has finished. The first failure ends the request, and earlier steps
//! are not undone. Requests with a transaction or a saga are programs, which `application` runs itself.

use faultline_engine::NodeId;
use faultline_workload::operation::{OperationId, OperationKind, Request, Response, Versioned};
use faultline_workload::steps::{Stepped, Steps};
use std::collections::BTreeMap;

/// The multi-step requests in progress at a service.
#[derive(Clone, Default)]
pub struct MultiStepRequests {
    /// The requests in progress, keyed by the operation ID of their first step.
    under_way: BTreeMap<OperationId, MultiStepRequest>,
}

#[derive(Clone)]
struct MultiStepRequest {
    client: NodeId,
    steps: Steps,
    /// The responses to the completed steps.
    answers: Vec<Response>,
}

/// The action that follows a step of a multi-step request.
pub enum Next {
    /// Runs another step of the request. If the step writes a row that the request accessed earlier, the
    /// second field is the version that it builds on.
    Step(Request, Option<Versioned>),
    /// Reply to the client with the results of all steps.
    Answer(NodeId, Steps, Stepped),
}

impl MultiStepRequests {
    /// Registers a multi-step request and returns its first step, or `None` for a duplicate.
    pub fn begin(&mut self, client: NodeId, steps: Steps) -> Option<Request> {
        let (id, first) = (steps.id(), steps.0[0]);
        if self.under_way.contains_key(&id) {
            return None;
        }
        self.under_way.insert(id, MultiStepRequest { client, steps, answers: Vec::new() });
        Some(first)
    }

    /// Records a step's response for the request that began with `first`, and returns the next action.
    /// Returns `None` for a single-step request.
    pub fn ended(&mut self, first: OperationId, response: Response) -> Option<Next> {
        let progress = self.under_way.get_mut(&first)?;
        progress.answers.push(response);
        let next = progress.steps.0.get(progress.answers.len()).filter(|_| response.outcome.is_ok());
        let Some(mut next) = next.copied() else {
            let MultiStepRequest { client, steps, answers } = self.under_way.remove(&first)?;
            return Some(Next::Answer(client, steps, Stepped(answers.into())));
        };
        let done = progress.steps.0.iter().zip(&progress.answers).rev();
        let seen = done.into_iter().find(|(step, _)| step.key == next.key).map(|(_, answer)| answer.result);
        if next.kind == OperationKind::Replace {
            next.after = seen.unwrap_or_default().value;
        }
        Some(Next::Step(next, seen.filter(|_| next.is_write())))
    }
}
