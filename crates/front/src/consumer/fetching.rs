//! What it asks of the brokers: it fetches events, and commits its offsets.

use super::holding::{report_moved, report_released, report_taken};
use super::{Consumer, Part, Stage};
use crate::message::{FrontHost, FrontTimer};
use crate::settings::{Source, Telling};
use faultline_engine::{Context, SimTime};
use faultline_event_log::fetcher::{Asked, RETRY_AFTER, events_from};
use faultline_event_log::message::{Fetched, LogRefusal, WHERE_THE_GROUP_IS};
use faultline_workload::operation::Request;

impl Consumer {
    fn part(&mut self, asked: &Asked) -> Option<&mut Part> {
        self.parts.get_mut(asked.partition.into()).filter(|part| part.generation == asked.generation)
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
        let wanted = (partition, part.next.unwrap_or(WHERE_THE_GROUP_IS), self.settings.fetch_events);
        if self.fetcher.fetch(&self.source_log(), wanted, FrontTimer::Asked, ctx) {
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
        let events = events_from(fetched, part.next.unwrap_or(fetched.from) + part.events.len() as u64);
        part.events.extend(events.inspect(|event| report_taken(event, ctx)).map(named));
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
        let is_telling = self.fetcher.commit(&self.source_log(), (partition, done), FrontTimer::Asked, ctx);
        if let Some(part) = self.parts.get_mut(partition.into()) {
            part.is_telling = is_telling;
        }
    }

    pub(super) fn on_told<P: FrontHost>(&mut self, asked: &Asked, ctx: &mut Context<P>) {
        let Some(part) = self.part(asked) else { return };
        part.is_telling = false;
        part.told = part.told.max(asked.commits.unwrap_or(0));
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
        let log = self.source_log();
        let part = self.parts.get_mut(asked.partition.into());
        let Some(part) = part.filter(|part| part.generation == asked.generation) else { return };
        if asked.commits.is_some() {
            part.is_telling = false;
        } else {
            part.stage = Stage::Idle;
        }
        if let Some(next) = self.fetcher.on_refusal(&log, (asked.partition, part.next), refusal, ctx) {
            (part.next, part.told) = (Some(next), next);
            report_moved(ctx);
        }
        ctx.set_timer(RETRY_AFTER, FrontTimer::Retry);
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

    pub(super) fn questions_time_out<P: FrontHost>(&mut self, at: SimTime, ctx: &mut Context<P>) {
        self.asked.timer_fired();
        while let Some(thread) = self.asked.pop_expired(at) {
            self.unanswered(thread, ctx);
        }
        while let Some((asked, refusal)) = self.fetcher.pop_expired(at) {
            self.on_log_refusal(&asked, refusal, ctx);
        }
        self.try_again(ctx);
        self.fetcher.arm(FrontTimer::Asked, ctx);
        if let Some(at) = self.asked.arm() {
            ctx.set_timer_at(at, FrontTimer::Asked);
        }
    }
}
