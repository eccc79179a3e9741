//! Writes that go to an event log, in place of the stores or after them.

use super::{Application, Step, Task};
use crate::message::{FrontEvent, FrontHost};
use faultline_engine::{Context, NodeId};
use faultline_event_log::message::{LogMessage, LogTimer};
use faultline_event_log::producer::Fate;
use faultline_workload::operation::{OperationId, Outcome, Request, Response, Versioned};

impl Application {
    pub(super) fn publish<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let (Some(publisher), Some(task)) = (&mut self.publisher, self.tasks.get(id.0)) else { return };
        let partition = publisher.partition_of(task.request.key.into());
        publisher.write(partition, task.request, task.client, ctx);
    }

    pub fn on_log_message<P: FrontHost>(&mut self, message: LogMessage, ctx: &mut Context<P>) {
        let (Some(publisher), LogMessage::Produced { ticket, outcome }) = (&mut self.publisher, message)
        else {
            return;
        };
        let mut ended = Vec::new();
        publisher.on_produced(ticket, outcome, &mut |event, _, fate, _| ended.push((event.id, fate)), ctx);
        self.published(ended, ctx);
    }

    pub fn on_log_timer<P: FrontHost>(&mut self, timer: LogTimer, ctx: &mut Context<P>) {
        let Some(publisher) = &mut self.publisher else { return };
        let mut ended = Vec::new();
        publisher.on_timer(timer, &mut |event, _, fate, _| ended.push((event.id, fate)), ctx);
        self.published(ended, ctx);
    }

    /// A broker has refused or reset the connection.
    pub fn on_broker_disconnected<P: FrontHost>(&mut self, broker: NodeId, ctx: &mut Context<P>) {
        let Some(publisher) = &mut self.publisher else { return };
        let mut ended = Vec::new();
        publisher.on_disconnected(broker, &mut |event, _, fate, _| ended.push((event.id, fate)), ctx);
        self.published(ended, ctx);
    }

    /// What has become of events.
    fn published<P: FrontHost>(&mut self, ended: Vec<(OperationId, Fate)>, ctx: &mut Context<P>) {
        for (id, fate) in ended {
            let Some(&Task { request, fork, .. }) =
                self.tasks.get(id.0).filter(|task| task.step == Step::Publish)
            else {
                continue;
            };
            match fate {
                Fate::Written(_) if fork.is_some() => self.finish(id, Response::ended(id, Outcome::Ok), ctx),
                Fate::Written(offset) => {
                    let content = logged(&request, offset);
                    ctx.output(FrontEvent::Logged { key: request.key, content });
                    self.is_written(id, Response::ok(id, content, 0), None, ctx);
                }
                Fate::NeverSent(cause) => self.failed(id, Outcome::Failed(cause), ctx),
                Fate::Unknown(cause) => self.failed(id, Outcome::Unknown(cause), ctx),
            }
        }
    }
}

/// What a row has become by an event, and its place among all writes to it: events of a row are in one partition.
pub(crate) fn logged(event: &Request, offset: u64) -> Versioned {
    event.written_blindly(offset + 1)
}
