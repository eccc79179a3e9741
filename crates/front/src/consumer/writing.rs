//! Writes a partition's events to the stores in order, retrying until each store has accepted each event.

use super::holding::report_released;
use super::tables::TableCalls;
use super::{Consumer, PartitionPhase, PartitionState, TROUBLE_AFTER};
use crate::counted::{conclude, offer};
use crate::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer, FrontToken};
use crate::publishers::Published;
use crate::settings::{CommitPolicy, ConsumerSettings, Delivery, Source};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_event_log::message::LogTimer;
use faultline_event_log::producer::DeliveryOutcome;
use faultline_workload::operation::{Cause, OperationId, OperationKind, Outcome, Request, Response};

impl PartitionState {
    /// Returns the next request to the current store for an event.
    fn request(&self, settings: &ConsumerSettings, event: Request) -> Request {
        self.table_request(settings, &event)
            .unwrap_or_else(|| settings.request_for(self.store, event, self.calls_done))
    }
}

impl Consumer {
    /// Starts processing the first event of a partition, or queues the partition if the single thread is
    /// busy.
    pub(super) fn begin<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_at_work = |(_, part): &(u64, PartitionState)| {
            part.stage == PartitionPhase::Writing && part.partition != partition
        };
        let has_to_wait = self.settings.has_one_thread && self.parts.iter().any(is_at_work);
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        if has_to_wait {
            part.stage = PartitionPhase::Queued;
            return;
        }
        (part.stage, part.store, part.attempt, part.calls_done, part.offered_at) =
            (PartitionPhase::Writing, 0, 0, 0, 0);
        part.changed.clear();
        let Some(event) = part.events.front_mut() else { return };
        // In a loop, another partition may be at work on an event with the same number.
        while self.under_way.get(event.id.0).is_some_and(|other| *other != partition) {
            event.id = event.id.branch(0);
        }
        let event = *event;
        if let Some(next) = part.next.filter(|_| self.settings.ordered.has(self.settings.data.of(event.key)))
        {
            ctx.output(FrontEvent::Logged {
                key: event.key,
                content: crate::application::logged(&event, next),
            });
        }
        self.under_way.entry(event.id.0, || partition);
        self.keys_begun.add(event.key, 1);
        part.is_processing = true;
        let core_time = self.settings.service.sample(ctx.random());
        ctx.submit_work(core_time, FrontToken::Processed { partition, generation: part.generation });
    }

    /// Gives a single-threaded consumer's thread, if free, to the partition that has waited longest.
    pub(super) fn give_thread<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        if !self.settings.has_one_thread {
            return;
        }
        let queued =
            self.parts.iter().map(|(_, part)| part).filter(|part| part.stage == PartitionPhase::Queued);
        if let Some(partition) = queued.min_by_key(|part| part.fetched_at).map(|part| part.partition) {
            self.begin(partition, ctx);
        }
    }

    /// Writes a partition's first event to the next store that should receive it.
    pub(super) fn write<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        let Some(event) = part.events.front().copied() else { return };
        let settings = &self.settings;
        let Some(store_index) =
            (part.store..settings.stores.len()).find(|store| settings.is_for(*store, &event))
        else {
            return self.complete_event(partition, ctx);
        };
        part.store = store_index;
        if event.is_malformed() && self.settings.sets_aside {
            ctx.output(FrontEvent::Skipped { worker: ctx.id() });
            return self.complete_event(partition, ctx);
        } else if event.is_malformed() {
            return self.store_failed(partition, Outcome::Failed(Cause::ServerError), ctx);
        }
        if part.calls_done == 0 {
            part.table_calls =
                TableCalls::of(settings, part, self.table_wires.get(store_index).copied().flatten(), &event);
            if part.table_calls.as_ref().is_some_and(|calls| calls.len() == 0) {
                return self.on_written(partition, ctx);
            }
        }
        let (calls_done, mut request) = (part.calls_done, part.request(settings, event));
        if let Some(channel) = settings.counted_at(store_index, &event) {
            if part.offered_at == 0 {
                offer(channel, &mut request, ctx);
                part.offered_at = request.after;
            }
            request.after = part.offered_at;
        }
        if let Some(log) = settings.log_at(store_index) {
            return self.publishers.write((log, 0), request, ctx.id(), ctx);
        }
        let endpoint = match settings.deliveries[store_index] {
            // Every edge has a copy of its own.
            Delivery::Invalidate if settings.stores[store_index].way.topology.owners.is_none() => calls_done,
            _ => self.routes[store_index].pick(
                request.routing_key(),
                request.is_write() || request.kind == OperationKind::Execute,
                ctx.monotonic(),
            ),
        };
        self.send(partition, endpoint, ctx);
    }

    /// Continues the partitions whose events have been published to a log, or have failed.
    pub(super) fn published<P: FrontHost>(&mut self, ended: Vec<Published>, ctx: &mut Context<P>) {
        for (log, id, outcome) in ended {
            let part = self.under_way.get(id.0).and_then(|partition| self.parts.get((*partition).into()));
            let waits =
                |part: &&PartitionState| self.settings.log_at(part.store) == Some(log) && !part.is_processing;
            match (part.filter(waits).map(|part| part.partition), outcome) {
                (Some(partition), DeliveryOutcome::Written(_)) => self.on_written(partition, ctx),
                (Some(partition), DeliveryOutcome::NeverSent(cause)) => {
                    self.store_failed(partition, Outcome::Failed(cause), ctx)
                }
                (Some(partition), DeliveryOutcome::Unknown(cause)) => {
                    self.store_failed(partition, Outcome::Unknown(cause), ctx)
                }
                (None, _) => {}
            }
        }
    }

    pub fn on_log_timer<P: FrontHost>(&mut self, timer: LogTimer, ctx: &mut Context<P>) {
        let ended = self.publishers.on_timer(timer, ctx);
        self.published(ended, ctx);
        self.give_thread(ctx);
    }

    fn send<P: FrontHost>(&mut self, partition: u16, endpoint: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        let Some(event) = part.events.front().copied() else { return };
        // The table has room for one call per partition.
        let Ok(ticket) = self.calls.insert(ctx.monotonic(), (partition, part.generation)) else { return };
        part.call = Some((ticket, endpoint));
        let route = &mut self.routes[part.store];
        let request = part.request(&self.settings, event);
        match self.settings.message_for(part.store, &event) {
            Some(FrontMessage::Remove { id, .. }) => {
                ctx.send(route.node(endpoint), FrontMessage::Remove { id, key: request.key })
            }
            Some(message) => ctx.send(route.node(endpoint), message),
            None if let Some(statement) = part.statement(request, ctx) => {
                route.send_statement(endpoint, statement, ctx)
            }
            None => {
                let after =
                    self.settings.counted_at(part.store, &event).map_or(request.after, |_| part.offered_at);
                route.send(endpoint, Request { after, ..request }, ctx);
            }
        }
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    /// Removes an event's call if it is in flight to `node`, and returns its partition and endpoint.
    pub(super) fn take_call(&mut self, id: OperationId, node: NodeId) -> Option<(u16, u16)> {
        let partition = *self.under_way.get(id.0)?;
        let part = self.parts.get_mut(partition.into())?;
        let is_first = part.events.front().is_some_and(|event| event.id == id);
        let (ticket, endpoint) = part.call.filter(|_| is_first)?;
        if !self.routes[part.store].can_be_at(endpoint, node) || self.calls.remove(ticket).is_none() {
            return None;
        }
        part.call = None;
        Some((partition, endpoint))
    }

    /// Returns the node that was originally called, if it forwarded the call to the responder `from`.
    fn asked_in_place_of(&self, from: NodeId, response: &Response) -> Option<NodeId> {
        let part = self.parts.get((*self.under_way.get(response.id.0)?).into())?;
        let (route, (_, endpoint)) = (&self.routes[part.store], part.call?);
        route.is_passed_on(part.events.front()?, from, response).then(|| route.node(endpoint))
    }

    pub fn on_response<P: FrontHost>(&mut self, from: NodeId, response: &Response, ctx: &mut Context<P>) {
        match self.take_call(response.id, self.asked_in_place_of(from, response).unwrap_or(from)) {
            Some((partition, _)) if response.outcome.is_ok() => self.on_written(partition, ctx),
            Some((partition, _)) => self.store_failed(partition, response.outcome, ctx),
            None => {}
        }
        self.give_thread(ctx);
    }

    /// Continues after a cache has removed a row, or has lost it because its process died.
    pub fn on_invalidated<P: FrontHost>(&mut self, from: NodeId, id: OperationId, ctx: &mut Context<P>) {
        if let Some((partition, _)) = self.take_call(id, from) {
            self.on_written(partition, ctx);
        }
        self.give_thread(ctx);
    }

    /// Handles a cache's answer to a duplicate check, dropping the event if it was seen. A dead cache has
    /// seen nothing.
    pub fn on_seen<P: FrontHost>(
        &mut self,
        from: NodeId,
        id: OperationId,
        is_seen: bool,
        ctx: &mut Context<P>,
    ) {
        match self.take_call(id, from) {
            Some((partition, _)) if is_seen => self.complete_event(partition, ctx),
            Some((partition, _)) => self.on_written(partition, ctx),
            None => {}
        }
        self.give_thread(ctx);
    }

    /// Handles a refused connection: sends the event to another endpoint if possible, and otherwise fails the
    /// attempt.
    pub fn on_refused<P: FrontHost>(&mut self, from: NodeId, event: &Request, ctx: &mut Context<P>) {
        let Some((partition, endpoint)) = self.take_call(event.id, from) else { return };
        let Some(part) = self.parts.get(partition.into()) else { return };
        match self.routes[part.store].instead_of(endpoint, event, ctx.monotonic()) {
            Some(other) => self.send(partition, other, ctx),
            None => self.store_failed(partition, Outcome::REFUSED, ctx),
        }
        self.give_thread(ctx);
    }

    /// Fails all calls to a store process that has died.
    pub(super) fn reset_calls<P: FrontHost>(&mut self, node: NodeId, ctx: &mut Context<P>) {
        let is_there =
            |part: &PartitionState| part.call.is_some_and(|(_, at)| self.routes[part.store].node(at) == node);
        for partition in self.partitions_where(is_there) {
            self.give_up(partition, ctx);
        }
    }

    fn give_up<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        if let Some((ticket, endpoint)) = part.call.take() {
            self.calls.remove(ticket);
            self.routes[part.store].avoid(endpoint, ctx.monotonic());
            match self.settings.deliveries[part.store] {
                Delivery::DropIfSeen { .. } | Delivery::Remember { .. } => self.on_written(partition, ctx),
                _ => self.store_failed(partition, Outcome::TIMED_OUT, ctx),
            }
        }
    }

    /// Continues after a store has accepted the first event of a partition.
    pub(super) fn on_written<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        let (way, delivery) = (&self.settings.stores[part.store].way, &self.settings.deliveries[part.store]);
        let (calls, is_reported) = match delivery {
            Delivery::Write { is_reported } => (1, *is_reported),
            Delivery::Replicate => (1, true),
            Delivery::Derive { rows, .. } => (*rows, true),
            Delivery::Invalidate if way.topology.owners.is_none() => (way.endpoints.len() as u16, false),
            Delivery::Invalidate
            | Delivery::Publish
            | Delivery::Consult
            | Delivery::DropIfSeen { .. }
            | Delivery::Remember { .. }
            | Delivery::Requeue { .. } => (1, false),
        };
        let calls = part.table_calls.as_ref().map_or(calls, |own| own.len().max(1));
        if let Some(event) = part.events.front()
            && let Some(channel) = self.settings.counted_at(part.store, event)
        {
            let sent = self.settings.request_for(part.store, *event, part.calls_done);
            conclude(channel, &Request { after: part.offered_at, ..sent }, Outcome::Ok, ctx);
            part.offered_at = 0;
        }
        let has_recovered = part.store == self.failed_store;
        (part.calls_done, part.attempt) = (part.calls_done + 1, 0);
        if part.calls_done == calls {
            (part.store, part.calls_done) = (part.store + 1, 0);
            if let Some(event) = part.events.front().filter(|_| is_reported) {
                ctx.output(FrontEvent::Applied {
                    node: way.endpoints[0],
                    key: event.key,
                    write: event.value,
                });
            }
        }
        if has_recovered {
            if self.is_in_trouble() {
                ctx.output(FrontEvent::StoreBack { worker: ctx.id() });
            }
            self.failures = 0;
        }
        self.write(partition, ctx);
    }

    /// Handles a failed store call: retries with backoff, returns the message to its queue, or skips the
    /// event.
    fn store_failed<P: FrontHost>(&mut self, partition: u16, outcome: Outcome, ctx: &mut Context<P>) {
        if self.give_back(partition, outcome, ctx) {
            return;
        }
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        let Some(id) = part.events.front().map(|event| event.id) else { return };
        let doublings = part.attempt.min(20);
        part.attempt = part.attempt.wrapping_add(1);
        let attempt = part.attempt;
        (self.failures, self.failed_store) = (self.failures.saturating_add(1), part.store);
        if self.failures == TROUBLE_AFTER {
            ctx.output(FrontEvent::StoreGone { worker: ctx.id() });
        }
        let is_of_queue = matches!(self.settings.source, Source::Queue { .. });
        if is_of_queue && self.settings.attempts.is_none_or(|most| attempt >= most) {
            // The queue redelivers the message.
            report_released(part.events.pop_front(), ctx);
            self.under_way.remove(id.0);
            self.settle(partition, false, ctx);
            return self.advance(partition, ctx);
        }
        if part.is_leaving && self.settings.telling != CommitPolicy::First {
            // Drop the event, so that it does not keep an evicted worker from rejoining.
            if self.fetcher.member.is_evicted() {
                part.stage = PartitionPhase::Idle;
            }
            return self.release_partition(partition, ctx);
        }
        if self.settings.attempts.is_some_and(|most| attempt >= most) {
            ctx.output(FrontEvent::Skipped { worker: ctx.id() });
            return self.complete_event(partition, ctx);
        }
        let full = SimDuration(self.settings.backoff_first.0.saturating_mul(1 << doublings));
        // Wait between half and all of the backoff, so that workers do not retry in step.
        let wait = full.min(self.settings.backoff_max).scaled(0.5 + 0.5 * ctx.random().unit());
        ctx.set_timer(wait, FrontTimer::Again { id, attempt });
    }

    pub(super) fn calls_time_out<P: FrontHost>(&mut self, at: SimTime, ctx: &mut Context<P>) {
        self.calls.timer_fired();
        while let Some((partition, generation)) = self.calls.pop_expired(at) {
            if self.parts.get(partition.into()).is_some_and(|part| part.generation == generation) {
                self.give_up(partition, ctx);
            }
        }
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    /// Completes a partition's first event, once all stores have it or it is skipped.
    pub(super) fn complete_event<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        self.forget_event(partition);
        self.settle(partition, true, ctx);
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        match (part.events.pop_front(), &self.settings.source) {
            (Some(sum), Source::Sums) => self.ended.push((sum.id, Outcome::Ok)),
            (event, _) => report_released(event, ctx),
        }
        part.next = part.next.map(|next| next + 1);
        self.done += 1;
        if self.settings.telling == CommitPolicy::Each {
            part.stage = PartitionPhase::Committing;
            self.commit_offset(partition, ctx);
        } else {
            self.advance(partition, ctx);
        }
    }

    /// Continues with a partition's next event or next fetch, or releases the partition if it is revoked.
    pub(super) fn advance<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == CommitPolicy::First;
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        if part.is_leaving && (part.events.is_empty() || !is_first) {
            (part.stage, part.store) = (PartitionPhase::Idle, 0);
            report_released(part.events.drain(..), ctx);
            self.release_partition(partition, ctx);
        } else if part.events.is_empty() {
            part.stage = PartitionPhase::Idle;
            self.fetch(partition, ctx);
        } else {
            self.begin(partition, ctx);
            self.receive(partition, ctx);
        }
    }
}
