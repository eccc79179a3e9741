//! A service's cache lookups, fills and invalidations.

use super::{Application, Step, Task};
use crate::message::{FrontHost, FrontMessage, FrontTimer};
use crate::settings::Caching;
use faultline_engine::{Context, NodeId, SimDuration};
use faultline_workload::operation::{Cell, KeyId, OperationId, OperationKind, Request, Response, ServedBy};

impl Application {
    /// Returns the cache node that a task's current step addresses, if it is a cache step.
    pub(super) fn cache_node(&self, task: &Task) -> Option<NodeId> {
        let (Step::CacheLookup(cache) | Step::CacheUpdate(cache)) = task.step else { return None };
        Some(self.settings.caches().nth(cache.into())?.nodes.of(task.cache_key()))
    }

    /// Stores a read's result in the caches with an index below `before`, without waiting for confirmation.
    pub(super) fn fill_caches<P: FrontHost>(
        &self,
        read: &Request,
        key: KeyId,
        cell: Cell,
        before: u8,
        ctx: &mut Context<P>,
    ) {
        for (_, cache) in self.caches_of(read.key).filter(|(place, _)| *place < before) {
            ctx.send(cache.nodes.of(key), FrontMessage::Put { id: read.id, key, cell });
        }
    }

    /// Builds the message that updates a cache after a write: a put for write-through, otherwise an
    /// invalidation.
    pub(super) fn cache_update(&self, task: &Task, cache: u8) -> FrontMessage {
        let (Request { id, bytes, .. }, key) = (task.request, task.cache_key());
        let through = self
            .settings
            .caches()
            .nth(cache.into())
            .is_some_and(|cache| cache.caching == Caching::WriteThrough);
        match task.answer {
            // After an increment the service does not know the row's new value, so it invalidates.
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
        let node = self.tasks.get(id.0).and_then(|task| self.cache_node(task));
        let (Some(node), Some(task)) = (node, self.tasks.get_mut(id.0)) else { return };
        match self.look_ups.insert(ctx.monotonic(), id) {
            Ok(ticket) => {
                task.call = Some((ticket, 0));
                ctx.send(node, message);
                if let Some(at) = self.look_ups.arm() {
                    ctx.set_timer_at(at, FrontTimer::LookUps);
                }
            }
            Err(_) => self.without_cache(id, ctx),
        }
    }

    /// Continues a request after a cache has missed, confirmed a write, or failed to answer. A cache that did
    /// not answer may keep a stale row.
    pub(super) fn without_cache<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(&Task { request, step, answer, .. }) = self.tasks.get(id.0) else { return };
        let step = match (step, answer) {
            (Step::CacheUpdate(cache), Some(answer)) => {
                match self.next_cache_update(request.key, cache + 1) {
                    Some(next) => next,
                    None => return self.finish(id, answer, ctx),
                }
            }
            (Step::CacheLookup(cache), _) => self.next_cache_lookup(&request, cache + 1),
            _ => self.first_call(&request),
        };
        self.misses += u64::from(!matches!(step, Step::CacheLookup(_) | Step::CacheUpdate(_)));
        if let Some(task) = self.tasks.get_mut(id.0) {
            (task.step, task.call) = (step, None);
        }
        self.run_step(id, ctx);
    }

    pub fn on_message<P: FrontHost>(&mut self, from: NodeId, message: FrontMessage, ctx: &mut Context<P>) {
        match message {
            FrontMessage::Check { round } => ctx.send(from, FrontMessage::Healthy { round }),
            FrontMessage::Poll => {
                ctx.send(from, FrontMessage::Polled { requests: std::mem::take(&mut self.unreported) })
            }
            FrontMessage::PollCpu => {
                let total = ctx.busy_time();
                // The machine's counter outlasts a restart, so the first poll only takes a reading.
                let before =
                    self.reported_busy.replace(total).or(ctx.is_first_start().then_some(SimDuration::ZERO));
                if let Some(before) = before {
                    ctx.send(
                        from,
                        FrontMessage::PolledCpu { busy: SimDuration(total.0.saturating_sub(before.0)) },
                    );
                }
            }
            FrontMessage::Primary { pair } => self.on_arranged(from, pair),
            FrontMessage::AddressClaimed { owner } => self.on_arranged(from, (owner, owner)),
            FrontMessage::Counted { ticket, is_allowed } => {
                let arrival = self.gate.as_mut().and_then(|gate| gate.on_counted(ticket, is_allowed, ctx));
                arrival.into_iter().for_each(|arrival| self.take(arrival, ctx));
            }
            FrontMessage::Found { id, cell }
                if let Some(Step::CacheLookup(cache)) = self.step_at(id, from) =>
            {
                self.forget_look_up(id);
                let Some(&task @ Task { request, .. }) = self.tasks.get(id.0) else { return };
                match cell.filter(|cell| task.row.is_some() || cell.content.version >= request.after) {
                    Some(cell) => {
                        self.hits += 1;
                        self.fill_caches(
                            &request,
                            task.cache_key(),
                            Cell { count: task.row.map_or(0, |_| cell.count), ..cell },
                            cache,
                            ctx,
                        );
                        let response = Response {
                            served_by: ServedBy::Cache,
                            ..Response::ok(id, cell.content, cell.bytes)
                        };
                        self.answered = task.row.and_then(|_| self.cached_answer(response, cell));
                        self.finish(id, response, ctx);
                        self.answered = None;
                    }
                    None => self.without_cache(id, ctx),
                }
            }
            FrontMessage::Done { id } if matches!(self.step_at(id, from), Some(Step::CacheUpdate(_))) => {
                self.forget_look_up(id);
                self.without_cache(id, ctx);
            }
            _ => {}
        }
    }

    /// Returns a request's current step if it is waiting for cache node `node`.
    pub(super) fn step_at(&self, id: OperationId, node: NodeId) -> Option<Step> {
        self.tasks.get(id.0).filter(|task| self.cache_node(task) == Some(node)).map(|task| task.step)
    }

    pub(super) fn forget_look_up(&mut self, id: OperationId) {
        if let Some((ticket, _)) = self.tasks.get_mut(id.0).and_then(|task| task.call.take()) {
            self.look_ups.remove(ticket);
        }
    }
}
