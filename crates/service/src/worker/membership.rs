//! A worker as a member of its consumer group.
//!
//! The worker's heartbeats list the partitions that it owns. To revoke a partition, it waits for in-flight
//! row writes, takes a checkpoint, and then omits the partition from its next heartbeat.

use super::Worker;
use super::partition::{PartitionState, Phase};
use super::scaling::ScalingState;
use crate::message::{ServiceEvent, ServiceHost};
use crate::settings::Delivery;
use faultline_engine::{Context, NodeId};
use faultline_event_log::group::Assignment;
use faultline_event_log::member::MemberStatus;
use faultline_event_log::message::LogMessage;
use std::rc::Rc;

impl Worker {
    pub(super) fn send_heartbeat<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        if self.reads_queue() {
            return self.leave_queue_if_done(ctx);
        }
        let working =
            self.parts.iter().filter(|(_, part)| matches!(part.phase, Phase::Processing | Phase::Stuck));
        match self.fetcher.member.belonging(
            &self.settings.log,
            working.map(|(_, part)| part.began_at).min(),
            ctx,
        ) {
            MemberStatus::Belongs => {}
            MemberStatus::Evicted => return,
            MemberStatus::Returns => {
                for partition in Vec::from_iter(self.partitions().map(|(partition, ..)| partition)) {
                    self.drop_part(partition, ctx);
                }
            }
        }
        let leaves = self.standing != ScalingState::Runs;
        if leaves && self.parts.is_empty() {
            if self.standing == ScalingState::Leaves {
                self.leave(ctx);
            }
            return;
        }
        self.fetcher.say_alive(&self.settings.log, leaves, ctx);
    }

    pub(super) fn on_not_coordinator<P: ServiceHost>(&mut self, hint: Option<NodeId>, ctx: &mut Context<P>) {
        if self.fetcher.member.is_sent_on(&self.settings.log, hint) {
            self.send_heartbeat(ctx);
        }
    }

    pub(super) fn on_assigned<P: ServiceHost>(
        &mut self,
        epoch: u64,
        target: &Rc<[Assignment]>,
        ctx: &mut Context<P>,
    ) {
        self.fetcher.member.is_answered();
        if self.standing == ScalingState::StandsBy {
            // The coordinator received a late heartbeat after this worker had left.
            ctx.send(self.fetcher.member.coordinator(&self.settings.log), LogMessage::MemberLeaves);
            return;
        }
        let Some(change) = self.fetcher.on_assigned(&self.settings.log, epoch, target) else { return };
        for partition in change.obsolete {
            self.forget_part(partition, ctx);
        }
        for part in self.parts.values_mut() {
            part.is_leaving = target.iter().all(|assigned| assigned.partition != part.partition);
        }
        for assigned in change.gained {
            self.parts.entry(assigned.partition.into(), || {
                PartitionState::new(Rc::clone(&self.settings), assigned)
            });
            self.resume(assigned, ctx);
        }
        self.checkpoint_revoked(ctx);
        // A partition whose revocation was cancelled resumes fetching.
        self.fetch_all(ctx);
    }

    /// Takes the final checkpoint of each revoked partition that has no work in flight.
    pub(super) fn checkpoint_revoked<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        // With at-most-once delivery, pending rows cannot be left to the next owner, which could write them
        // twice.
        let writes_first = self.settings.processing.delivery == Delivery::AtMostOnce;
        let is_ready = |part: &PartitionState| {
            part.is_leaving && part.is_quiet() && (!writes_first || part.is_written())
        };
        let ready = self.parts.iter().filter(|(_, part)| is_ready(part));
        let ready: Vec<u16> = ready.map(|(partition, _)| *partition as u16).collect();
        for partition in ready {
            self.take_checkpoint(partition, ctx);
        }
    }

    /// Releases a partition and discards its state.
    pub(super) fn drop_part<P: ServiceHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        self.fetcher.release(partition);
        self.forget_part(partition, ctx);
    }

    fn forget_part<P: ServiceHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        if self.parts.remove(u64::from(partition)).is_some() {
            ctx.output(ServiceEvent::GivenUp { node: ctx.id(), partition });
        }
    }
}
