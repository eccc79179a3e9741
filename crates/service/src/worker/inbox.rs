//! Counting the messages of a queue.
//!
//! A queue has no partitions and no offsets. So each worker numbers the messages that it receives, as if they were a partition of its
//! own, and counts them into a sub-count of its own. As in Flink's source for RabbitMQ, a message is deleted once a checkpoint covers
//! it. A message that the queue delivers again after that is counted twice, unless the same worker remembers it.

use super::Worker;
use super::partition::{PartitionState, Phase};
use super::scaling::ScalingState;
use crate::message::{ServiceEvent, ServiceHost};
use crate::settings::{Intake, Trigger};
use crate::view::View;
use faultline_engine::Context;
use faultline_event_log::group::Assignment;
use faultline_workload::operation::Request;
use std::collections::VecDeque;
use std::rc::Rc;

/// The queue messages that a worker has received and not yet deleted, each with its message number.
#[derive(Clone, Default)]
pub(super) struct Inbox {
    waiting: Vec<(u64, View)>,
    /// The messages that have been given a local offset, as (offset, message number).
    taken: VecDeque<(u64, u64)>,
}

impl Worker {
    pub(super) fn reads_queue(&self) -> bool {
        self.settings.processing.intake == Intake::Queue
    }

    fn own_part(&self) -> Option<&PartitionState> {
        self.parts.get(self.index as u64)
    }

    /// Starts consuming a queue, resuming from the worker's own checkpoint.
    pub(super) fn open_inbox<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let own = Assignment { partition: self.index as u16, generation: u64::from(ctx.incarnation()) + 1 };
        let part = PartitionState::new(Rc::clone(&self.settings), own);
        self.parts.entry(self.index as u64, || part);
        self.resume(own, ctx);
    }

    /// Returns whether the worker has room for another queue message.
    pub fn wants_messages(&self) -> bool {
        self.takes_messages()
            && !self.holds_back()
            && self.inbox.waiting.len() < self.settings.processing.fetch_views as usize
    }

    /// Returns whether the worker can count a queue message now. Between batch jobs it cannot.
    pub fn takes_messages(&self) -> bool {
        let is_open = |part: &PartitionState| {
            !matches!(part.phase, Phase::Resuming | Phase::Stuck)
                && !part.recounts
                && !part.recount_wanted
                && part.job_end.is_none()
        };
        self.is_working && self.standing == ScalingState::Runs && self.own_part().is_some_and(is_open)
    }

    /// Handles a queue's reply: a message, or `None` if the queue is empty. A message that the worker cannot
    /// take now is left for redelivery.
    pub fn on_queue_message<P: ServiceHost>(
        &mut self,
        message: Option<(u64, Request)>,
        ctx: &mut Context<P>,
    ) {
        if !self.takes_messages() {
            return;
        }
        let (partition, now) = (self.index as u16, ctx.monotonic());
        let message = message.map(|(number, event)| (number, View::published(&event, partition as u8)));
        self.inbox.waiting.extend(message);
        if let Trigger::Every(every) = self.settings.processing.trigger
            && message.is_none_or(|(_, view)| view.at.0 >= now.0 / every.0 * every.0)
            && let Some(part) = self.parts.get_mut(partition.into())
        {
            // The job has received everything that was queued when it began.
            let end = part.next + (part.chunk.len() + self.inbox.waiting.len()) as u64;
            (part.job_end, part.has_caught_up) = (Some(end), part.next == end);
        }
        self.fetch(partition, ctx);
        self.end_job_if_done(ctx);
    }

    /// Turns the waiting queue messages into a batch of video views, with offsets starting at `next`.
    pub(super) fn take_inbox<P: ServiceHost>(&mut self, next: u64, ctx: &mut Context<P>) {
        if self.inbox.waiting.is_empty() {
            return;
        }
        let Inbox { waiting, taken } = &mut self.inbox;
        taken.extend((next..).zip(waiting.iter().map(|(number, _)| *number)));
        let views = waiting.drain(..).map(|(_, view)| view).collect();
        self.take(self.index as u16, views, ctx);
    }

    /// Returns the number of the next queue message that a checkpoint covers, which the host should delete.
    pub fn pop_deletable(&mut self) -> Option<u64> {
        let covered = self.own_part()?.checkpointed_offset;
        self.inbox.taken.pop_front_if(|(offset, _)| *offset < covered).map(|(_, number)| number)
    }

    /// Returns the numbers of the messages that are counted but not yet deleted from the queue.
    pub fn counted_messages(&self) -> impl Iterator<Item = u64> + '_ {
        let next = self.own_part().map_or(0, |part| part.next);
        self.inbox.taken.iter().filter(move |(offset, _)| *offset < next).map(|(_, number)| *number)
    }

    /// Stops a departing queue worker once all its sums are stored, because no other worker can take them
    /// over.
    pub(super) fn leave_queue_if_done<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let is_done = |part: &PartitionState| part.is_quiet() && part.is_written() && part.raw.is_empty();
        let is_empty = self.inbox.waiting.is_empty() && self.inbox.taken.is_empty();
        if self.standing == ScalingState::Leaves && is_empty && self.own_part().is_some_and(is_done) {
            (self.standing, self.is_working) = (ScalingState::StandsBy, false);
            ctx.output(ServiceEvent::TakenAway { node: ctx.id() });
        }
    }
}
