//! Writes that go to an event log, in place of the stores or after them.

use super::{Application, Step, Task};
use crate::message::{FrontEvent, FrontHost};
use crate::publishers::Published;
use faultline_engine::{Context, NodeId};
use faultline_event_log::message::{LogMessage, LogTimer};
use faultline_event_log::producer::DeliveryOutcome;
use faultline_workload::operation::{Outcome, Request, Response, Versioned};

impl Application {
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

    /// Handles a connection that a broker has refused or reset.
    pub fn on_broker_disconnected<P: FrontHost>(&mut self, broker: NodeId, ctx: &mut Context<P>) {
        let ended = self.publishers.on_disconnected(broker, ctx);
        self.published(ended, ctx);
    }

    /// Continues the requests whose events have been written to a log, or have failed.
    fn published<P: FrontHost>(&mut self, ended: Vec<Published>, ctx: &mut Context<P>) {
        for (log, id, outcome) in ended {
            let Some(&Task { request, fork, sub_count, .. }) =
                self.tasks.get(id.0).filter(|task| task.step == Step::Publish(log as u8))
            else {
                continue;
            };
            match outcome {
                DeliveryOutcome::Written(_) if fork.is_some() => {
                    self.finish(id, Response::ended(id, Outcome::Ok), ctx)
                }
                // A read reports only the progress of the first sub-count, so this offset would mean
                // nothing to the user.
                DeliveryOutcome::Written(_) if sub_count > 0 => {
                    self.on_written(id, Response::ended(id, Outcome::Ok), None, ctx)
                }
                DeliveryOutcome::Written(offset) => {
                    let content = logged(&request, offset);
                    if self
                        .settings
                        .logs()
                        .nth(log)
                        .is_some_and(|log| log.ordered.has(self.settings.data.of(request.key)))
                    {
                        ctx.output(FrontEvent::Logged { key: request.key, content });
                    }
                    self.on_written(id, Response::ok(id, content, 0), None, ctx);
                }
                DeliveryOutcome::NeverSent(cause) => self.failed(id, Outcome::Failed(cause), ctx),
                DeliveryOutcome::Unknown(cause) => self.failed(id, Outcome::Unknown(cause), ctx),
            }
        }
    }
}

/// Returns the row that an event produces, versioned by its log offset. A row's events share a partition, so
/// offsets order them.
pub(crate) fn logged(event: &Request, offset: u64) -> Versioned {
    event.written_blindly(offset + 1)
}
