//! Writes that go to an event log, in place of the stores or after them.

use super::{Application, Step, Task};
use crate::message::{FrontEvent, FrontHost};
use crate::publishers::Published;
use faultline_engine::{Context, NodeId};
use faultline_event_log::message::{LogMessage, LogTimer};
use faultline_event_log::producer::Fate;
use faultline_workload::operation::{Outcome, Request, Response, Versioned};

impl Application {
    /// A message of its first event log.
    #[deprecated = "use `on_broker_message`, which knows the log"]
    pub fn on_log_message<P: FrontHost>(&mut self, message: LogMessage, ctx: &mut Context<P>) {
        if let Some(broker) = self.settings.publishing.as_ref().map(|to| to.log.brokers[0]) {
            self.on_broker_message(broker, message, ctx);
        }
    }

    pub fn on_broker_message<P: FrontHost>(
        &mut self,
        broker: NodeId,
        message: LogMessage,
        ctx: &mut Context<P>,
    ) {
        if let LogMessage::Produced { ticket, outcome } = message {
            let ended = self.publishers.on_produced(broker, (ticket, outcome), ctx);
            self.published(ended, ctx);
        }
    }

    pub fn on_log_timer<P: FrontHost>(&mut self, timer: LogTimer, ctx: &mut Context<P>) {
        let ended = self.publishers.on_timer(timer, ctx);
        self.published(ended, ctx);
    }

    /// A broker has refused or reset the connection.
    pub fn on_broker_disconnected<P: FrontHost>(&mut self, broker: NodeId, ctx: &mut Context<P>) {
        let ended = self.publishers.on_disconnected(broker, ctx);
        self.published(ended, ctx);
    }

    /// What has become of events.
    fn published<P: FrontHost>(&mut self, ended: Vec<Published>, ctx: &mut Context<P>) {
        for (log, id, fate) in ended {
            let Some(&Task { request, fork, sub_count, .. }) =
                self.tasks.get(id.0).filter(|task| task.step == Step::Publish(log as u8))
            else {
                continue;
            };
            match fate {
                Fate::Written(_) if fork.is_some() => self.finish(id, Response::ended(id, Outcome::Ok), ctx),
                // A read says only how far the first sub-count has come, so this offset would mean nothing to the user.
                Fate::Written(_) if sub_count > 0 => {
                    self.is_written(id, Response::ended(id, Outcome::Ok), None, ctx)
                }
                Fate::Written(offset) => {
                    let content = logged(&request, offset);
                    if self
                        .settings
                        .logs()
                        .nth(log)
                        .is_some_and(|log| log.ordered.has(self.settings.data.of(request.key)))
                    {
                        ctx.output(FrontEvent::Logged { key: request.key, content });
                    }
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
