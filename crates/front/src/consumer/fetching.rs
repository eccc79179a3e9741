//! What it asks of the brokers: it fetches events, and commits its offsets.

use super::holding::{report_moved, report_released, report_taken};
use super::{Asked, Consumer, Part, Stage};
use crate::message::{FrontHost, FrontTimer};
use crate::settings::{Source, Telling};
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Ticket};
use faultline_event_log::batch::Batch;
use faultline_event_log::message::{Fetched, LogEvent, LogMessage, LogRefusal, WHERE_THE_GROUP_IS};
use faultline_event_log::settings::Acks;
use faultline_workload::operation::Request;
use std::rc::Rc;

/// What a broker refused is asked again after this.
pub(super) const AGAIN: SimDuration = SimDuration::from_ms(100);

impl Consumer {
    fn part(&mut self, asked: &Asked) -> Option<&mut Part> {
        self.parts.get_mut(asked.partition.into()).filter(|part| part.generation == asked.generation)
    }

    fn ask<P: FrontHost>(
        &mut self,
        asked: Asked,
        message: impl FnOnce(Ticket) -> LogMessage,
        ctx: &mut Context<P>,
    ) -> bool {
        let Some(part) = self.parts.get(asked.partition.into()).filter(|_| !self.member.is_evicted()) else {
            return false;
        };
        let Ok(ticket) = self.asked.insert(ctx.monotonic(), asked) else { return false };
        ctx.send(self.source_log().brokers[part.leader], message(ticket));
        if let Some(at) = self.asked.arm() {
            ctx.set_timer_at(at, FrontTimer::Asked);
        }
        true
    }

    /// Asks for what comes next, if nothing else is to be done.
    pub(super) fn fetch<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        match self.settings.source {
            Source::Log(_) => {}
            Source::Queue { .. } => return self.receive(partition, ctx),
            Source::Binlog(_) => return self.tail_of_thread(partition, ctx),
            Source::Sums => return,
        }
        let is_free = |part: &&Part| part.stage == Stage::Idle && !part.is_leaving;
        let Some(part) = self.parts.get(partition.into()).filter(is_free) else { return };
        let asked = Asked { partition, generation: part.generation, done: None };
        let offset = part.next.unwrap_or(WHERE_THE_GROUP_IS);
        let events_max = self.settings.fetch_events;
        let fetch = |ticket| LogMessage::Fetch { ticket, partition, offset, events_max };
        if self.ask(asked, fetch, ctx) {
            self.set_stage(partition, Stage::Fetching);
        }
    }

    pub(super) fn set_stage(&mut self, partition: u16, stage: Stage) {
        if let Some(part) = self.parts.get_mut(partition.into()) {
            part.stage = stage;
        }
    }

    pub(super) fn on_fetched<P: FrontHost>(
        &mut self,
        asked: &Asked,
        fetched: &Fetched,
        ctx: &mut Context<P>,
    ) {
        let is_first = self.settings.telling == Telling::First;
        let (keeps_ids, salt) = (self.settings.keeps_ids, u64::from(ctx.id().0));
        let named =
            |event: Request| if keeps_ids { event } else { Request { id: event.id.branch(salt), ..event } };
        let Some(part) = self.part(asked) else { return };
        part.stage = Stage::Idle;
        part.end = fetched.committed;
        part.fetched_at = ctx.monotonic();
        if part.next.is_none() {
            (part.next, part.told) = (Some(fetched.from), fetched.from);
        }
        let next = part.next.unwrap_or(fetched.from);
        for stored in fetched.batches.iter() {
            let known = (next + part.events.len() as u64).saturating_sub(stored.base) as usize;
            let events = stored.batch.events.iter().skip(known);
            part.events.extend(events.inspect(|event| report_taken(event, ctx)).map(named));
        }
        let partition = part.partition;
        if part.is_leaving {
            report_released(part.events.drain(..), ctx);
            self.let_go(partition, ctx);
        } else if part.events.is_empty() {
            self.fetch(partition, ctx);
        } else if is_first {
            part.stage = Stage::Telling;
            self.tell(partition, ctx);
        } else {
            self.begin(partition, ctx);
        }
    }

    /// Tells the log how far it is; where that comes first, what it is about to do.
    pub(super) fn tell<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == Telling::First;
        let Some(part) = self.parts.get(partition.into()).filter(|part| !part.is_telling) else { return };
        let Some(next) = part.next else { return };
        let done = if is_first { next + part.events.len() as u64 } else { next };
        let asked = Asked { partition, generation: part.generation, done: Some(done) };
        let batch = Rc::new(Batch::done_by(self.source_log().group_of(ctx.id()), done));
        let produce = |ticket| LogMessage::Produce { ticket, partition, batch, acks: Acks::All };
        let is_telling = self.ask(asked, produce, ctx);
        if let Some(part) = self.parts.get_mut(partition.into()) {
            part.is_telling = is_telling;
        }
    }

    pub(super) fn on_told<P: FrontHost>(&mut self, asked: &Asked, ctx: &mut Context<P>) {
        let Some(part) = self.part(asked) else { return };
        part.is_telling = false;
        part.told = part.told.max(asked.done.unwrap_or(0));
        let waits = part.stage == Stage::Telling;
        if part.is_leaving && self.settings.telling != Telling::First {
            self.let_go(asked.partition, ctx);
        } else if waits {
            self.go_on(asked.partition, ctx);
        }
    }

    pub(super) fn on_log_refusal<P: FrontHost>(
        &mut self,
        asked: &Asked,
        refusal: LogRefusal,
        ctx: &mut Context<P>,
    ) {
        let (node, brokers) = (ctx.id(), self.source_log().brokers.clone());
        let Some(part) = self.part(asked) else { return };
        if asked.done.is_some() {
            part.is_telling = false;
        } else {
            part.stage = Stage::Idle;
        }
        match refusal {
            LogRefusal::NotLeader { hint } => {
                let hinted = brokers.iter().position(|broker| Some(*broker) == hint);
                part.leader = hinted.unwrap_or((part.leader + 1) % brokers.len());
            }
            // It had been dropped before anybody did it, or a crash has lost what it has done.
            LogRefusal::Gone { first: next } | LogRefusal::NeverWritten { end: next } => {
                let events = next.abs_diff(part.next.unwrap_or(next));
                ctx.output(LogEvent::Overtaken { node, partition: asked.partition, events });
                (part.next, part.told) = (Some(next), next);
                report_moved(ctx);
            }
            LogRefusal::OutOfSequence | LogRefusal::TooFewInSync | LogRefusal::Overloaded => {}
        }
        // Without a moment's wait two brokers could send it to each other for ever.
        ctx.set_timer(AGAIN, FrontTimer::Retry);
    }

    /// Asks again what was refused.
    pub(super) fn try_again<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        if !self.tails.is_empty() {
            return self.tail_all(ctx);
        }
        for partition in self.numbers(|part| part.stage == Stage::Idle) {
            self.fetch(partition, ctx);
        }
        for partition in self.numbers(|part| part.stage == Stage::Telling) {
            self.tell(partition, ctx);
        }
        for partition in self.numbers(|part| part.is_leaving) {
            self.let_go(partition, ctx);
        }
    }

    /// What a broker was asked whose process is gone, the next one is asked.
    pub(super) fn reset_questions<P: FrontHost>(&mut self, broker: NodeId, ctx: &mut Context<P>) {
        let log = self.source_log();
        let (parts, brokers) = (&self.parts, &log.brokers);
        let is_there = |asked: &Asked| {
            parts.get(asked.partition.into()).is_some_and(|part| brokers[part.leader] == broker)
        };
        let place = brokers.iter().position(|other| *other == broker);
        let hint = place.map(|place| brokers[(place + 1) % brokers.len()]);
        for asked in self.asked.remove_where(is_there) {
            self.on_log_refusal(&asked, LogRefusal::NotLeader { hint }, ctx);
        }
    }

    pub(super) fn questions_time_out<P: FrontHost>(&mut self, at: SimTime, ctx: &mut Context<P>) {
        self.asked.timer_fired();
        while let Some(asked) = self.asked.pop_expired(at) {
            match self.reads_log() {
                true => self.on_log_refusal(&asked, LogRefusal::NotLeader { hint: None }, ctx),
                false => self.unanswered(&asked, ctx),
            }
        }
        self.try_again(ctx);
        if let Some(at) = self.asked.arm() {
            ctx.set_timer_at(at, FrontTimer::Asked);
        }
    }
}
