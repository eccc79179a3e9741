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
        match self.member.belonging(&self.settings.log, working.map(|(_, part)| part.began_at).min(), ctx) {
            Belonging::Belongs => {}
            Belonging::Evicted => return,
            Belonging::Returns => self.owned().iter().for_each(|had| self.drop_part(had.partition, ctx)),
        }
        let leaves = self.standing != Standing::Runs;
        if leaves && self.parts.is_empty() {
            if self.standing == Standing::Leaves {
                self.leave(ctx);
            }
            return;
        }
        let owned = self.owned();
        self.member.say_alive(&self.settings.log, owned, leaves, ctx);
    }

    pub(super) fn on_not_coordinator<P: ServiceHost>(&mut self, hint: Option<NodeId>, ctx: &mut Context<P>) {
        if self.member.is_sent_on(&self.settings.log, hint) {
            self.say_alive(ctx);
        }
    }

    pub(super) fn on_assigned<P: ServiceHost>(
        &mut self,
        epoch: u64,
        target: &Rc<[Assignment]>,
        ctx: &mut Context<P>,
    ) {
        self.member.is_answered();
        if self.standing == Standing::StandsBy {
            // It was heard of after it had left.
            ctx.send(self.member.coordinator(&self.settings.log), LogMessage::MemberLeaves);
            return;
        }
        if !self.member.learns(epoch) {
            return;
        }
        let wanted = |partition: u16| target.iter().find(|assigned| assigned.partition == partition);
        let mut replaced = Vec::new();
        for (partition, part) in self.parts.iter() {
            if wanted(*partition as u16).is_some_and(|assigned| assigned.generation != part.generation) {
                replaced.push(*partition as u16);
            }
        }
        // It had been taken for dead: what it has is somebody else's past.
        for partition in replaced {
            self.drop_part(partition, ctx);
        }
        for part in self.parts.values_mut() {
            part.is_leaving = wanted(part.partition).is_none();
        }
        for assigned in target.iter() {
            let key = u64::from(assigned.partition);
            if !self.parts.contains(key) {
                let part = Part::new(Rc::clone(&self.settings), *assigned, self.index);
                self.parts.entry(key, || part);
                self.resume(*assigned, ctx);
            }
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
        if self.parts.remove(u64::from(partition)).is_some() {
            ctx.output(ServiceEvent::GivenUp { node: ctx.id(), partition });
        }
    }
}
