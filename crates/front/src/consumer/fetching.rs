//! A consumer's requests to the brokers: fetching events and committing offsets.

use super::holding::{report_moved, report_released, report_taken};
use super::{Consumer, PartitionPhase, PartitionState};
use crate::message::{FrontHost, FrontTimer};
use crate::settings::{CommitPolicy, Source};
use faultline_engine::{Context, SimTime};
use faultline_event_log::fetcher::{FetcherRequest, RETRY_AFTER, events_from};
use faultline_event_log::message::{Fetched, LogRefusal, WHERE_THE_GROUP_IS};
use faultline_workload::operation::Request;

impl Consumer {
    fn part(&mut self, asked: &FetcherRequest) -> Option<&mut PartitionState> {
        self.parts.get_mut(asked.partition.into()).filter(|part| part.generation == asked.generation)
    }

    /// Fetches the next events of a partition, queue or binlog, if the thread has room for them.
    pub(super) fn fetch<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        match self.settings.source {
            Source::Log(_) => {}
            Source::Queue { .. } => return self.receive(partition, ctx),
            Source::Binlog(_) => return self.tail_of_thread(partition, ctx),
            Source::Sums => return,
        }
        let is_free = |part: &&PartitionState| part.stage == PartitionPhase::Idle && !part.is_leaving;
        let Some(part) = self.parts.get(partition.into()).filter(is_free) else { return };
        let wanted = (partition, part.next.unwrap_or(WHERE_THE_GROUP_IS), self.settings.fetch_events);
        if self.fetcher.fetch(&self.source_log(), wanted, FrontTimer::Asked, ctx) {
            self.set_stage(partition, PartitionPhase::Fetching);
        }
    }

    pub(super) fn set_stage(&mut self, partition: u16, stage: PartitionPhase) {
        if let Some(part) = self.parts.get_mut(partition.into()) {
            part.stage = stage;
        }
    }

    pub(super) fn on_fetched<P: FrontHost>(
        &mut self,
        asked: &FetcherRequest,
        fetched: &Fetched,
        ctx: &mut Context<P>,
    ) {
        let is_first = self.settings.telling == CommitPolicy::First;
        let (keeps_ids, salt) = (self.settings.keeps_ids, u64::from(ctx.id().0));
        let named =
            |event: Request| if keeps_ids { event } else { Request { id: event.id.branch(salt), ..event } };
        let Some(part) = self.part(asked) else { return };
        part.stage = PartitionPhase::Idle;
        part.end = fetched.committed;
        part.fetched_at = ctx.monotonic();
        if part.next.is_none() {
            (part.next, part.committed_offset) = (Some(fetched.from), fetched.from);
        }
        let events = events_from(fetched, part.next.unwrap_or(fetched.from) + part.events.len() as u64);
        part.events.extend(events.inspect(|event| report_taken(event, ctx)).map(named));
        let partition = part.partition;
        if part.is_leaving {
            report_released(part.events.drain(..), ctx);
            self.release_partition(partition, ctx);
        } else if part.events.is_empty() {
            self.fetch(partition, ctx);
        } else if is_first {
            part.stage = PartitionPhase::Committing;
            self.commit_offset(partition, ctx);
        } else {
            self.begin(partition, ctx);
        }
    }

    /// Commits a partition's offset. With at-most-once delivery, the offset also covers events that are
    /// fetched but not yet processed.
    pub(super) fn commit_offset<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == CommitPolicy::First;
        let Some(part) = self.parts.get(partition.into()).filter(|part| !part.is_committing) else { return };
        let Some(next) = part.next else { return };
        let done = if is_first { next + part.events.len() as u64 } else { next };
        let is_committing =
            self.fetcher.commit(&self.source_log(), (partition, done), FrontTimer::Asked, ctx);
        if let Some(part) = self.parts.get_mut(partition.into()) {
            part.is_committing = is_committing;
        }
    }

    pub(super) fn on_offset_committed<P: FrontHost>(&mut self, asked: &FetcherRequest, ctx: &mut Context<P>) {
        let Some(part) = self.part(asked) else { return };
        part.is_committing = false;
        part.committed_offset = part.committed_offset.max(asked.commits.unwrap_or(0));
        let waits = part.stage == PartitionPhase::Committing;
        if part.is_leaving && self.settings.telling != CommitPolicy::First {
            self.release_partition(asked.partition, ctx);
        } else if waits {
            self.advance(asked.partition, ctx);
        }
    }

    pub(super) fn on_log_refusal<P: FrontHost>(
        &mut self,
        asked: &FetcherRequest,
        refusal: LogRefusal,
        ctx: &mut Context<P>,
    ) {
        let log = self.source_log();
        let part = self.parts.get_mut(asked.partition.into());
        let Some(part) = part.filter(|part| part.generation == asked.generation) else { return };
        if asked.commits.is_some() {
            part.is_committing = false;
        } else {
            part.stage = PartitionPhase::Idle;
        }
        if let Some(next) = self.fetcher.on_refusal(&log, (asked.partition, part.next), refusal, ctx) {
            (part.next, part.committed_offset) = (Some(next), next);
            report_moved(ctx);
        }
        ctx.set_timer(RETRY_AFTER, FrontTimer::Retry);
    }

    /// Retries the fetches, offset commits and partition handovers that were refused.
    pub(super) fn try_again<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        if !self.tails.is_empty() {
            return self.tail_all(ctx);
        }
        for partition in self.partitions_where(|part| part.stage == PartitionPhase::Idle) {
            self.fetch(partition, ctx);
        }
        for partition in self.partitions_where(|part| part.stage == PartitionPhase::Committing) {
            self.commit_offset(partition, ctx);
        }
        for partition in self.partitions_where(|part| part.is_leaving) {
            self.release_partition(partition, ctx);
        }
    }

    pub(super) fn polls_time_out<P: FrontHost>(&mut self, at: SimTime, ctx: &mut Context<P>) {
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
