//! What it asks of a queue: each thread receives one message, and deletes it when it is done, or at once if it delivers at most once.

use super::holding::report_taken;
use super::{Consumer, Part, Stage};
use crate::feed::FeedMessage;
use crate::message::FrontHost;
use crate::settings::Telling;
use faultline_engine::{Context, Ticket};
use faultline_event_log::group::Assignment;
use faultline_workload::operation::Request;

impl Consumer {
    pub(super) fn start_threads<P: FrontHost>(&mut self, threads: u16, ctx: &mut Context<P>) {
        for partition in 0..threads {
            self.parts.entry(partition.into(), || Part::new(Assignment { partition, generation: 0 }));
        }
        self.try_again(ctx);
    }

    pub(super) fn receive<P: FrontHost>(&mut self, thread: u16, ctx: &mut Context<P>) {
        let Some(queue) = self.settings.queue_of(thread) else { return };
        let Some(part) = self.parts.get_mut(thread.into()).filter(|part| part.stage == Stage::Idle) else {
            return;
        };
        part.stage = Stage::Fetching;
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
        let (thread, deletes_first) = (part.partition, self.settings.telling == Telling::First);
        if let Some((number, event)) = message {
            // Another thread may still work on an earlier delivery of it.
            let mut id = event.id.branch(u64::from(ctx.id().0) << 16 | u64::from(thread));
            while self.under_way.contains(id.0) {
                id = id.branch(0);
            }
            part.next = Some(number);
            part.events.push_back(Request { id, ..event });
            report_taken(&event, ctx);
            if deletes_first {
                self.delete(thread, ctx);
            }
        }
        self.go_on(thread, ctx);
    }

    /// Tells the queue, if it reads one, that a thread is done with its message.
    pub(super) fn delete<P: FrontHost>(&self, thread: u16, ctx: &mut Context<P>) {
        let number = self.parts.get(thread.into()).and_then(|part| part.next);
        if let (Some(queue), Some(number)) = (self.settings.queue_of(thread), number) {
            ctx.send(queue, FeedMessage::Delete { number });
        }
    }
}
