//! A worker's processing of one partition: fetch, look up and count, one chunk of views at a time.

use super::counting::{Counted, Counts};
use super::{RETRY_AFTER, Worker, ticket_of};
use crate::message::{ServiceEvent, ServiceHost, ServiceTimer, ServiceToken};
use crate::settings::{Delivery, Intake, ServiceSettings, Stored, Trigger};
use crate::view::View;
use faultline_engine::custody::{Report, Summing};
use faultline_engine::{Context, SimDuration, SimTime, Ticket};
use faultline_event_log::batch::Batch;
use faultline_event_log::fetcher::{FetcherRequest, events_from};
use faultline_event_log::group::Assignment;
use faultline_event_log::message::{Fetched, LogMessage, LogRefusal};
use faultline_event_log::settings::Acks;
use std::rc::Rc;

/// The length of one CPU time slice for a batch of events. Database replies and other partitions run between
/// slices.
const TURN: SimDuration = SimDuration::from_ms(10);

/// The processing phase of a partition at its worker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Phase {
    /// Loading the partition's checkpoint.
    Resuming,
    /// Ready for the next fetch.
    Idle,
    Fetching,
    /// Committing the offset before processing a batch of events (at-most-once delivery).
    Committing,
    /// Waiting for this many video lookups.
    LookingUp(u32),
    Processing,
    /// The partition is blocked by a malformed event.
    Stuck,
}

/// Malformed or late events that are being sent to the dead-letter queue.
#[derive(Clone)]
pub(super) struct DeadLetters {
    partition: u16,
    generation: u64,
    letters: Rc<[(View, bool)]>,
    /// Index of the broker to which the next attempt goes.
    broker: usize,
}

/// A worker's state for one partition that it owns.
#[derive(Clone)]
pub(super) struct PartitionState {
    pub partition: u16,
    pub generation: u64,
    pub phase: Phase,
    /// The log offset of the next event to count.
    pub next: u64,
    /// The partition's last known high watermark.
    pub end: u64,
    /// The batch of video views being processed, starting at offset `next`. `work_left` is the CPU time that
    /// it still needs.
    pub chunk: Rc<[View]>,
    work_left: SimDuration,
    pub began_at: SimTime,
    pub counts: Counts,
    /// The offset of the last completed checkpoint.
    pub checkpointed_offset: u64,
    pub is_checkpointing: bool,
    /// Whether counts of old windows are being written to cold storage.
    pub is_archiving: bool,
    /// Whether the state has changed since the last checkpoint began.
    pub is_changed: bool,
    /// The log offset of the first event in `raw`, which holds the counted video views that are not yet in
    /// the object store.
    pub raw_base: u64,
    pub raw: Vec<View>,
    pub is_leaving: bool,
    pub dead_letters_open: u32,
    /// The offset at which the current batch job ends: the log's end when the job began.
    pub job_end: Option<u64>,
    pub has_caught_up: bool,
    /// Whether the partition is being recounted from the raw video views in the object store.
    pub recounts: bool,
    pub recount_wanted: bool,
}

impl PartitionState {
    pub fn new(settings: Rc<ServiceSettings>, assigned: Assignment) -> PartitionState {
        let Assignment { partition, generation } = assigned;
        PartitionState {
            partition,
            generation,
            phase: Phase::Resuming,
            next: 0,
            end: 0,
            chunk: Rc::new([]),
            work_left: SimDuration::ZERO,
            began_at: SimTime::ZERO,
            counts: Counts::new(settings, partition),
            checkpointed_offset: 0,
            is_checkpointing: false,
            is_archiving: false,
            is_changed: false,
            raw_base: 0,
            raw: Vec::new(),
            is_leaving: false,
            dead_letters_open: 0,
            job_end: None,
            has_caught_up: false,
            recounts: false,
            recount_wanted: false,
        }
    }

    /// Returns whether the partition has no processing, write, checkpoint or dead letter in flight.
    pub fn is_quiet(&self) -> bool {
        let is_at_rest = matches!(self.phase, Phase::Idle | Phase::Fetching | Phase::Stuck);
        is_at_rest && !self.is_checkpointing && self.dead_letters_open == 0 && !self.is_writing()
    }

    fn is_writing(&self) -> bool {
        self.counts.rows.iter().any(|(_, row)| row.is_writing)
    }

    /// Returns whether all of the partition's counts are stored in the database.
    pub fn is_written(&self) -> bool {
        self.counts.rows.iter().all(|(_, row)| row.pending == 0)
    }

    pub fn is_checkpointed(&self) -> bool {
        !self.is_checkpointing && !self.is_changed && self.raw.is_empty()
    }
}

impl Worker {
    pub(super) fn fetch_all<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let idle = self.parts.iter().filter(|(_, part)| part.phase == Phase::Idle);
        let idle: Vec<u16> = idle.map(|(partition, _)| *partition as u16).collect();
        for partition in idle {
            self.fetch(partition, ctx);
        }
    }

    /// Fetches a partition's next batch of events, unless the partition is busy or fetching is paused.
    pub(super) fn fetch<P: ServiceHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        if self.store.holds_back || self.fetcher.member.is_evicted() || !self.is_working() {
            return;
        }
        let settings = Rc::clone(&self.settings);
        let Some(part) = self.parts.get_mut(u64::from(partition)) else { return };
        if part.phase != Phase::Idle
            || part.is_leaving
            || part.recount_wanted
            || part.has_caught_up && !part.recounts
        {
            return;
        }
        if part.recounts {
            part.phase = Phase::Fetching;
            self.ask_for_segment(partition, ctx);
            return;
        }
        if settings.processing.intake == Intake::Queue {
            let next = part.next;
            return self.take_inbox(next, ctx);
        }
        let wanted = (partition, part.next, settings.processing.fetch_views);
        if self.fetcher.fetch(&settings.log, wanted, ServiceTimer::TimeOut, ctx) {
            part.phase = Phase::Fetching;
        }
    }

    pub(super) fn on_fetched<P: ServiceHost>(
        &mut self,
        ticket: Ticket,
        outcome: Result<Fetched, LogRefusal>,
        ctx: &mut Context<P>,
    ) {
        let Some(asked @ FetcherRequest { partition, generation, .. }) = self.fetcher.answered(ticket) else {
            return;
        };
        let fetched = match outcome {
            Ok(fetched) => fetched,
            Err(refusal) => return self.fetch_failed(asked, refusal, ctx),
        };
        let settings = Rc::clone(&self.settings);
        let is_job = settings.processing.trigger != Trigger::Stream;
        let Some(part) = self.part(partition, generation) else { return };
        part.end = fetched.committed;
        part.phase = Phase::Idle;
        let job_end = *part.job_end.get_or_insert(fetched.committed);
        let mut views =
            Vec::with_capacity(fetched.batches.iter().map(|stored| stored.batch.events.len()).sum());
        events_from(&fetched, part.next).for_each(|event| views.push(settings.view_of(&event, partition)));
        if views.is_empty() {
            part.has_caught_up = is_job && part.next >= job_end;
            self.recount_if_wanted(partition, ctx);
            self.fetch(partition, ctx);
            self.end_job_if_done(ctx);
            self.checkpoint_revoked(ctx);
        } else if part.is_leaving {
            self.checkpoint_revoked(ctx);
        } else {
            self.take(partition, views.into(), ctx);
        }
    }

    /// Starts work on a fetched batch of events, which begins at the partition's next offset.
    pub(super) fn take<P: ServiceHost>(&mut self, partition: u16, views: Rc<[View]>, ctx: &mut Context<P>) {
        let settings = Rc::clone(&self.settings);
        let Some(part) = self.parts.get_mut(u64::from(partition)) else { return };
        part.chunk = views;
        if settings.processing.delivery == Delivery::AtMostOnce {
            part.phase = Phase::Committing;
            self.commit_before(partition, ctx);
        } else {
            self.look_up(partition, ctx);
        }
    }

    /// Looks up the uncached videos that a batch of events refers to, and starts processing once all lookups
    /// have ended.
    pub(super) fn look_up<P: ServiceHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(u64::from(partition)) else { return };
        let generation = part.generation;
        let chunk = Rc::clone(&part.chunk);
        let mut asked = 0;
        if self.store.looks_up() {
            for view in chunk.iter() {
                asked += u32::from(self.look_up_video(view.video, (partition, generation), ctx));
            }
        }
        let Some(part) = self.parts.get_mut(u64::from(partition)) else { return };
        if asked > 0 {
            part.phase = Phase::LookingUp(asked);
        } else {
            self.process(partition, ctx);
        }
    }

    /// Records that a video lookup has ended, successfully or not.
    pub(super) fn looked_up<P: ServiceHost>(
        &mut self,
        partition: u16,
        generation: u64,
        ctx: &mut Context<P>,
    ) {
        let Some(part) = self.part(partition, generation) else { return };
        if let Phase::LookingUp(left) = &mut part.phase {
            *left -= 1;
            if *left == 0 {
                self.process(partition, ctx);
            }
        }
    }

    fn process<P: ServiceHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(u64::from(partition)) else { return };
        part.phase = Phase::Processing;
        part.began_at = ctx.monotonic();
        let each = self.settings.processing.service.sample(ctx.random());
        part.work_left = SimDuration(each.0 * part.chunk.len() as u64);
        self.partitions_worked.add(partition.into(), part.work_left.0);
        part.chunk.iter().for_each(|view| self.videos_counted.add(view.video, 1));
        work_on(part, ctx);
    }

    /// Handles the end of a CPU time slice for a batch of video views. After the last slice, counts the
    /// views.
    pub(super) fn on_processed<P: ServiceHost>(
        &mut self,
        partition: u16,
        generation: u64,
        ctx: &mut Context<P>,
    ) {
        let settings = Rc::clone(&self.settings);
        let processing = &settings.processing;
        let is_job = processing.trigger != Trigger::Stream;
        let Some(part) = self.part(partition, generation) else { return };
        if part.work_left > SimDuration::ZERO {
            work_on(part, ctx);
            return;
        }
        let chunk = std::mem::replace(&mut part.chunk, Rc::new([]));
        part.counts.is_recount = part.recounts;
        part.phase = Phase::Idle;
        part.is_changed = true;
        let first = part.next;
        let mut letters = Vec::new();
        let mut each = Vec::new();
        let mut counted = 0;
        for (view, offset) in chunk.iter().zip(first..) {
            if view.is_malformed {
                if !processing.dead_letters {
                    part.phase = Phase::Stuck;
                    break;
                }
                letters.push((*view, false));
            } else {
                let result = part.counts.count(view, offset);
                if let Counted::In(_) = result {
                    let (id, key, window) = (view.id.0, view.video, settings.tables.sizes.window_of(view.at));
                    let offset = offset as u32;
                    ctx.report(Report::Summing(Summing::Counted { id, key, window, partition, offset }));
                }
                match result {
                    Counted::In(key) if !processing.aggregates => each.push(key),
                    Counted::In(_) | Counted::Duplicate | Counted::LeftOut => {}
                    Counted::Late => letters.push((*view, true)),
                }
                counted += 1;
            }
            if processing.stored == Stored::Both && !part.recounts {
                part.raw.push(*view);
            }
            part.next = offset + 1;
        }
        part.end = part.end.max(part.next);
        part.has_caught_up = is_job && part.job_end.is_some_and(|end| part.next >= end);
        let is_stuck = part.phase == Phase::Stuck;
        // During a recount, these views are already in the dead-letter queue.
        let is_dead = !letters.is_empty() && !part.recounts;
        part.dead_letters_open += u32::from(is_dead);
        self.counted += counted;
        if is_dead {
            let broker = usize::from(partition) % settings.log.brokers.len();
            let letters = letters.into();
            self.send_dead_letters(DeadLetters { partition, generation, letters, broker }, ctx);
        }
        if is_stuck {
            ctx.output(ServiceEvent::Stuck { node: ctx.id(), partition });
        }
        if !processing.aggregates {
            self.enqueue(partition, each, ctx);
        }
        self.write(ctx);
        self.checkpoint_revoked(ctx);
        self.recount_if_wanted(partition, ctx);
        self.fetch(partition, ctx);
        self.end_job_if_done(ctx);
    }

    pub(super) fn fetch_failed<P: ServiceHost>(
        &mut self,
        FetcherRequest { partition, generation, .. }: FetcherRequest,
        refusal: LogRefusal,
        ctx: &mut Context<P>,
    ) {
        let part = self.parts.get_mut(partition.into()).filter(|part| part.generation == generation);
        let Some(part) = part else { return };
        part.phase = Phase::Idle;
        if let Some(next) =
            self.fetcher.on_refusal(&self.settings.log, (partition, Some(part.next)), refusal, ctx)
        {
            // Only the events that are still in the log, and before the new offset, go to the archive.
            part.raw_base = if next > part.next { next } else { part.raw_base.min(next) };
            part.raw.truncate((next - part.raw_base) as usize);
            part.next = next;
        }
        self.retry_after(RETRY_AFTER, ctx);
        self.recount_if_wanted(partition, ctx);
        self.checkpoint_revoked(ctx);
    }

    // Dead letters.

    pub(super) fn send_dead_letters<P: ServiceHost>(&mut self, dead: DeadLetters, ctx: &mut Context<P>) {
        if self.reads_queue() {
            return self.finish_dead_letters(&dead, ctx);
        }
        let brokers = &self.settings.log.brokers;
        let events = dead.letters.iter().map(|(view, _)| view.event());
        let batch = Rc::new(Batch::new(0, 0, events));
        let to = brokers[dead.broker];
        let dead = DeadLetters { broker: (dead.broker + 1) % brokers.len(), ..dead };
        if let Some(ticket) = ticket_of(&mut self.dead_letters, dead, ServiceTimer::DeadLetterTimeOut, ctx) {
            let partition = self.settings.log.partitions;
            ctx.send(to, LogMessage::Produce { ticket, partition, batch, acks: Acks::All });
        }
    }

    /// Handles a broker's reply to dead letters. Refused letters are resent to another broker after their
    /// time-out.
    pub(super) fn on_dead_letters_taken<P: ServiceHost>(
        &mut self,
        ticket: Ticket,
        is_taken: bool,
        ctx: &mut Context<P>,
    ) {
        if let Some(dead) = is_taken.then(|| self.dead_letters.remove(ticket)).flatten() {
            self.finish_dead_letters(&dead, ctx);
        }
    }

    fn finish_dead_letters<P: ServiceHost>(&mut self, dead: &DeadLetters, ctx: &mut Context<P>) {
        for (view, is_late) in dead.letters.iter() {
            let node = ctx.id();
            ctx.output(ServiceEvent::DeadLetter { node, video: view.video, at: view.at, is_late: *is_late });
        }
        if let Some(part) = self.part(dead.partition, dead.generation) {
            part.dead_letters_open = part.dead_letters_open.saturating_sub(1);
            self.checkpoint_revoked(ctx);
        }
    }
}

/// Submits the next CPU time slice for a partition's current batch of events.
fn work_on<P: ServiceHost>(part: &mut PartitionState, ctx: &mut Context<P>) {
    let turn = part.work_left.min(TURN);
    part.work_left = part.work_left - turn;
    let (partition, generation) = (part.partition, part.generation);
    ctx.submit_work(turn, ServiceToken::Processed { partition, generation });
}
