//! What a service asks of its cache, and tells it.

use super::{Application, Step, Task};
use crate::message::{FrontHost, FrontMessage, FrontTimer};
use crate::settings::Caching;
use faultline_engine::{Context, NodeId};
use faultline_workload::operation::{Cell, OperationId, OperationKind, Request, Response, ServedBy};

impl Application {
    /// What the cache is told of a write.
    pub(super) fn news(&self, task: &Task) -> FrontMessage {
        let Request { id, key, bytes, .. } = task.request;
        let through =
            self.settings.cache.as_ref().is_some_and(|cache| cache.caching == Caching::WriteThrough);
        match task.answer {
            // Of a row that was counted up, nobody here knows what is in it now.
            Some(answer)
                if through && matches!(task.request.kind, OperationKind::Write | OperationKind::Replace) =>
            {
                let cell = Cell { content: answer.result, bytes, count: 0 };
                FrontMessage::Put { id, key, cell }
            }
            _ => FrontMessage::Remove { id, key },
        }
    }

    pub(super) fn ask_cache<P: FrontHost>(
        &mut self,
        id: OperationId,
        message: FrontMessage,
        ctx: &mut Context<P>,
    ) {
        let (Some(cache), Some(task)) = (&self.settings.cache, self.tasks.get_mut(id.0)) else { return };
        match self.look_ups.insert(ctx.monotonic(), id) {
            Ok(ticket) => {
                task.call = Some((ticket, 0));
                ctx.send(cache.nodes.of(task.request.key), message);
                if let Some(at) = self.look_ups.arm() {
                    ctx.set_timer_at(at, FrontTimer::LookUps);
                }
            }
            Err(_) => self.without_cache(id, ctx),
        }
    }

    /// The cache does not answer: a read goes to the store, and of a write it may keep the old row.
    pub(super) fn without_cache<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(task) = self.tasks.get(id.0) else { return };
        if let (Step::Tell, Some(answer)) = (task.step, task.answer) {
            self.finish(id, answer, ctx);
            return;
        }
        self.misses += 1;
        let step = self.first_call(&task.request);
        if let Some(task) = self.tasks.get_mut(id.0) {
            (task.step, task.call) = (step, None);
        }
        self.go(id, ctx);
    }

    pub fn on_message<P: FrontHost>(&mut self, from: NodeId, message: FrontMessage, ctx: &mut Context<P>) {
        match message {
            FrontMessage::Check { round } => ctx.send(from, FrontMessage::Healthy { round }),
            FrontMessage::Poll => {
                ctx.send(from, FrontMessage::Polled { requests: std::mem::take(&mut self.unreported) })
            }
            FrontMessage::Primary { pair } => self.on_arranged(from, pair),
            FrontMessage::Counted { ticket, is_allowed } => {
                let arrival = self.gate.as_mut().and_then(|gate| gate.on_counted(ticket, is_allowed, ctx));
                arrival.into_iter().for_each(|arrival| self.take(arrival, ctx));
            }
            FrontMessage::Found { id, cell } if self.is_at(id, Step::Look) => {
                self.forget_look_up(id);
                let Some(task) = self.tasks.get(id.0) else { return };
                match cell.filter(|cell| cell.content.version >= task.request.after) {
                    Some(cell) => {
                        self.hits += 1;
                        let response = Response::ok(id, cell.content, cell.bytes);
                        self.finish(id, Response { served_by: ServedBy::Cache, ..response }, ctx);
                    }
                    None => self.without_cache(id, ctx),
                }
            }
            FrontMessage::Done { id } if self.is_at(id, Step::Tell) => {
                self.forget_look_up(id);
                self.without_cache(id, ctx);
            }
            _ => {}
        }
    }

    pub(super) fn is_at(&self, id: OperationId, step: Step) -> bool {
        self.tasks.get(id.0).is_some_and(|task| task.step == step)
    }

    pub(super) fn forget_look_up(&mut self, id: OperationId) {
        if let Some((ticket, _)) = self.tasks.get_mut(id.0).and_then(|task| task.call.take()) {
            self.look_ups.remove(ticket);
        }
    }
}
