//! A worker as a member of its group.
//!
//! It says that it is there, and what it has. What it is to have no more it finishes: rows that are being written
//! are waited for, offset and state are put aside, and then it says that it has it no more.

use super::Worker;
use super::partition::{Part, Stage};
use super::scaling::Standing;
use crate::message::{ServiceEvent, ServiceHost};
use crate::settings::Delivery;
use faultline_engine::{Context, NodeId};
use faultline_event_log::group::Assignment;
use faultline_event_log::member::Belonging;
use faultline_event_log::message::LogMessage;
use std::rc::Rc;

impl Worker {
    pub(super) fn say_alive<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        if self.reads_queue() {
            return self.leave_queue_if_done(ctx);
        }
        let working =
            self.parts.iter().filter(|(_, part)| matches!(part.stage, Stage::Processing | Stage::Stuck));
        match self.fetcher.member.belonging(
            &self.settings.log,
            working.map(|(_, part)| part.began_at).min(),
            ctx,
        ) {
            Belonging::Belongs => {}
            Belonging::Evicted => return,
            Belonging::Returns => {
                for partition in Vec::from_iter(self.partitions().map(|(partition, ..)| partition)) {
                    self.drop_part(partition, ctx);
                }
            }
        }
        let leaves = self.standing != Standing::Runs;
        if leaves && self.parts.is_empty() {
            if self.standing == Standing::Leaves {
                self.leave(ctx);
            }
            return;
        }
        self.fetcher.say_alive(&self.settings.log, leaves, ctx);
    }

    pub(super) fn on_not_coordinator<P: ServiceHost>(&mut self, hint: Option<NodeId>, ctx: &mut Context<P>) {
        if self.fetcher.member.is_sent_on(&self.settings.log, hint) {
            self.say_alive(ctx);
        }
    }

    pub(super) fn on_assigned<P: ServiceHost>(
        &mut self,
        epoch: u64,
        target: &Rc<[Assignment]>,
        ctx: &mut Context<P>,
    ) {
        self.fetcher.member.is_answered();
        if self.standing == Standing::StandsBy {
            // It was heard of after it had left.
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
            self.parts.entry(assigned.partition.into(), || Part::new(Rc::clone(&self.settings), assigned));
            self.resume(assigned, ctx);
        }
        self.let_go(ctx);
        // One that was to go and is to stay after all goes on.
        self.fetch_all(ctx);
    }

    /// Puts what is to go aside, as soon as nothing of it is under way.
    pub(super) fn let_go<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        // What is written at most once cannot be left to others: they could write it twice.
        let writes_first = self.settings.processing.delivery == Delivery::AtMostOnce;
        let is_ready =
            |part: &Part| part.is_leaving && part.is_quiet() && (!writes_first || part.is_written());
        let ready = self.parts.iter().filter(|(_, part)| is_ready(part));
        let ready: Vec<u16> = ready.map(|(partition, _)| *partition as u16).collect();
        for partition in ready {
            self.put_aside(partition, ctx);
        }
    }

    /// It has a partition no more.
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
