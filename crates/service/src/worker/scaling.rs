//! Adding and removing workers while the service runs.
//!
//! Standby workers are switched off. An added worker sends a heartbeat, and the coordinator rebalances. A
//! departing worker announces that it is leaving, gets no new partitions, and revokes its own with a final
//! checkpoint each. It then leaves the group and is switched off. No session has to expire, and no view is
//! counted again.
//!
//! Left out: autoscaling. An operator or the scenario decides the number of workers.

use super::Worker;
use crate::message::{ServiceEvent, ServiceHost};
use crate::settings::Trigger;
use faultline_engine::Context;
use faultline_event_log::message::LogMessage;

/// A worker's scaling state: running, leaving or on standby.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ScalingState {
    Runs,
    /// The worker is revoking its partitions before it is switched off.
    Leaves,
    /// The worker is switched off.
    StandsBy,
}

impl Worker {
    pub fn standing(&self) -> ScalingState {
        self.standing
    }

    /// Starts or stops this worker so that the first `workers` workers run. `None` restores the initial
    /// number.
    pub(super) fn scale<P: ServiceHost>(&mut self, workers: Option<usize>, ctx: &mut Context<P>) {
        let is_wanted = self.index < workers.unwrap_or(self.settings.processing.workers);
        match self.standing {
            ScalingState::StandsBy if is_wanted => {
                self.standing = ScalingState::Runs;
                self.is_working = self.settings.processing.trigger == Trigger::Stream;
                ctx.output(ServiceEvent::Added { node: ctx.id(), is_on: self.is_working });
                self.send_heartbeat(ctx);
            }
            ScalingState::Leaves if is_wanted => self.standing = ScalingState::Runs,
            ScalingState::Runs if !is_wanted => {
                self.standing = ScalingState::Leaves;
                self.send_heartbeat(ctx);
            }
            _ => {}
        }
    }

    /// Leaves the consumer group and switches the worker off, once it owns no partition.
    pub(super) fn leave<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        self.standing = ScalingState::StandsBy;
        self.is_working = false;
        ctx.send(self.fetcher.member.coordinator(&self.settings.log), LogMessage::MemberLeaves);
        ctx.output(ServiceEvent::TakenAway { node: ctx.id() });
    }
}
