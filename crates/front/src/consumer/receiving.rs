//! Reading a queue. Each thread receives messages, and deletes each when it is done, or at once if it delivers at most once.
//!
//! A thread holds one message, unless the queue has a [`Connection`] with a larger prefetch.

use super::holding::{report_released, report_taken};
use super::{ASK_TIMEOUT, Consumer, PartitionPhase, PartitionState};
use crate::feed::FeedMessage;
use crate::message::{FrontHost, FrontTimer};
use crate::queue::Connection;
use crate::settings::{CommitPolicy, Source};
use faultline_engine::{Context, NodeId, Ticket};
use faultline_event_log::group::Assignment;
use faultline_workload::operation::Request;

impl Consumer {
    pub(super) fn start_threads<P: FrontHost>(&mut self, threads: u16, ctx: &mut Context<P>) {
        for partition in 0..threads {
            self.parts
                .entry(partition.into(), || PartitionState::new(Assignment { partition, generation: 0 }));
        }
        self.try_again(ctx);
    }

    fn connection_to(&self, queue: NodeId) -> Option<Connection> {
        self.settings.connections.iter().find(|(own, _)| *own == queue).map(|(_, connection)| *connection)
    }

    /// Sends heartbeats to the connected queues, twice per interval as AMQP clients do.
    pub(super) fn send_heartbeats<P: FrontHost>(&self, ctx: &mut Context<P>) {
        let connections = &self.settings.connections;
        for (queue, _) in connections {
            let mut numbers = Vec::from_iter(self.parts.iter().flat_map(|(_, part)| &part.numbers).copied());
            numbers.sort_unstable();
            let held = matches!(self.settings.source, Source::Queue { .. }).then(|| numbers.into());
            ctx.send(*queue, FeedMessage::Alive { held });
        }
        if let Some(interval) = connections.iter().map(|(_, connection)| connection.heartbeat).min() {
            ctx.set_timer(interval.scaled(0.5), FrontTimer::Tick);
        }
    }

    /// Requests a message, if the thread reads a queue and is below its prefetch limit.
    pub(super) fn receive<P: FrontHost>(&mut self, thread: u16, ctx: &mut Context<P>) {
        let Some(queue) = self.settings.queue_of(thread) else { return };
        let prefetch = self.connection_to(queue).map_or(1, |connection| connection.prefetch);
        let has_room = |part: &&mut PartitionState| !part.is_receiving && part.events.len() < prefetch;
        let Some(part) = self.parts.get_mut(thread.into()).filter(has_room) else { return };
        part.is_receiving = true;
        self.ask_source((queue, thread), |ticket| FeedMessage::Receive { ticket }, ctx);
    }

    pub(super) fn on_received<P: FrontHost>(
        &mut self,
        ticket: Ticket,
        message: Option<(u64, Request)>,
        ctx: &mut Context<P>,
    ) {
        let Some(part) = self.asked.remove(ticket).and_then(|thread| self.parts.get_mut(thread.into()))
        else {
            return;
        };
        let (thread, is_busy) = (part.partition, part.stage == PartitionPhase::Writing);
        part.is_receiving = false;
        if let Some((number, event)) = message {
            // Another thread may still be processing an earlier delivery of this message.
            let mut id = event.id.branch(u64::from(ctx.id().0) << 16 | u64::from(thread));
            while self.under_way.contains(id.0) {
                id = id.branch(0);
            }
            part.numbers.push_back(number);
            part.events.push_back(Request { id, ..event });
            report_taken(&event, ctx);
            if let (CommitPolicy::First, Some(queue)) =
                (self.settings.telling, self.settings.queue_of(thread))
            {
                ctx.send(queue, FeedMessage::Delete { number });
            }
        }
        if is_busy { self.receive(thread, ctx) } else { self.advance(thread, ctx) }
    }

    /// Acknowledges or rejects a thread's first message, if the thread reads a queue.
    pub(super) fn settle<P: FrontHost>(&mut self, thread: u16, is_done: bool, ctx: &mut Context<P>) {
        let number = self.parts.get_mut(thread.into()).and_then(|part| part.numbers.pop_front());
        match self.settings.queue_of(thread).zip(number) {
            _ if self.settings.telling == CommitPolicy::First => {}
            Some((queue, number)) if is_done => ctx.send(queue, FeedMessage::Delete { number }),
            Some((queue, number)) if self.connection_to(queue).is_some() => {
                ctx.send(queue, FeedMessage::Reject { number, was_begun: true });
            }
            _ => {}
        }
    }

    /// Returns an unstarted message to its queue. A queue without connections is not told, and waits for the
    /// visibility time-out.
    pub(super) fn reject<P: FrontHost>(&self, queue: NodeId, number: u64, ctx: &mut Context<P>) {
        if self.connection_to(queue).is_some() {
            ctx.send(queue, FeedMessage::Reject { number, was_begun: false });
        }
    }

    /// Handles an unanswered receive request. After a long silence the network has dropped messages, so the
    /// worker reconnects.
    pub(crate) fn on_silence<P: FrontHost>(&mut self, queue: NodeId, ctx: &mut Context<P>) {
        let (Some(connection), now) = (self.connection_to(queue), ctx.monotonic()) else { return };
        let since = *self.silent_queues.entry(queue).or_insert(now);
        // The first receive was sent one time-out earlier, and the cut may end before the next.
        if now.since(since) + ASK_TIMEOUT + ASK_TIMEOUT >= connection.timeout {
            ctx.send(queue, FeedMessage::Reconnect { at: now });
            self.drop_prefetched(queue, ctx);
        }
    }

    pub(crate) fn on_answer(&mut self, queue: NodeId) {
        self.silent_queues.remove(&queue);
    }

    /// Drops the prefetched messages of a queue whose connection has ended. Each thread still finishes its
    /// current message.
    pub(super) fn drop_prefetched<P: FrontHost>(&mut self, queue: NodeId, ctx: &mut Context<P>) {
        // These messages are already deleted, so no other worker would get them.
        if self.settings.telling == CommitPolicy::First {
            return;
        }
        for thread in self.partitions_where(|part| {
            part.numbers.len() > 1 && self.settings.queue_of(part.partition) == Some(queue)
        }) {
            let Some(part) = self.parts.get_mut(thread.into()) else { continue };
            report_released(part.events.drain(1..), ctx);
            // A message that came over the next connection must be returned.
            part.numbers.split_off(1).into_iter().for_each(|number| self.reject(queue, number, ctx));
        }
    }
}
