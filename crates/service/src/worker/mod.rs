//! A worker that adds events up. It turns the views of videos into counts, and any other events alike.
//!
//! Models: a stream processor such as Flink 1.20 or Kafka Streams. The coordinator of the workers' group gives each worker
//! some partitions of the log. The worker fetches their views, counts them in memory by video and time window, and writes
//! rows to the database.
//!
//! At an interval, the worker saves its state together with its position in the log (offset). This is a checkpoint. Each
//! partition has its own checkpoint, which is enough because no view belongs to two partitions. A worker that takes over a
//! partition goes on from the checkpoint.
//!
//! ```text
//! fetch ─► (look up) ─► count ─► rows ─flush─► waiting rows (memory, then disk) ─► database
//!   ▲                     │                        full: nothing more is fetched
//!   └──── next offset     └─checkpoint─► object store
//! ```
//!
//! - *At most once*: the offset is saved before the work. A write without an answer is not repeated.
//! - *At least once*: the offset is saved after the work, together with the counts that may not be stored yet. After a
//!   crash, these counts are added again.
//! - *Effectively once*: a row holds the whole count together with the offset of its last view, so both change or neither
//!   changes. A write with an earlier offset changes nothing. A view that arrives more than the allowed lateness after the
//!   end of its window is not counted, and becomes a dead letter.
//!
//! A chunk of views uses a core for ten milliseconds at a time, so that other partitions and answers of the database get
//! their turn. A view that cannot be read goes to the queue of dead letters before the next checkpoint. This queue is one
//! more partition of the log. If the database does not answer, the worker waits before it tries again. The wait grows
//! exponentially and varies at random (jitter). Workers can also run in jobs (batch processing): each job takes the views
//! that were there when it began. Workers can be added and removed at any time.
//!
//! A worker can also read a queue. It then deletes a message once a checkpoint covers it, and keeps sums of its own, which a read adds
//! to those of the other workers.
//!
//! Simplified: a checkpoint holds the whole state of a partition. Each row is one write, because rows of the database are
//! small, and many writes run at once. A worker waits for all lookups of a chunk together. Rows that wait on disk are read
//! back in the order in which they came. A restarted worker forgets the rows on its disk, because the checkpoint has them.
//! Between two jobs a worker is switched off, but stays a member of its group, as if its scheduler answered for it.
//!
//! Left out: joins of streams, timers set by users, state that does not fit into memory.

pub mod checkpoint;
mod checkpointing;
pub mod counting;
mod inbox;
mod membership;
mod partition;
pub mod progress;
pub mod scaling;
mod seen;
mod writing;

use super::message::{ServiceEvent, ServiceHost, ServiceMessage, ServiceTimer, ServiceToken};
use super::settings::{ServiceSettings, Trigger};
use checkpointing::ObjectRequest;
use faultline_engine::table::Table;
use faultline_engine::{Context, Heaviest, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_event_log::fetcher::{Fetcher, RETRY_AFTER};
use faultline_event_log::message::LogMessage;
use faultline_workload::operation::Response;
use faultline_workload::tally::Tally;
use inbox::Inbox;
use partition::{DeadLetters, PartitionState};
use scaling::ScalingState;
use std::rc::Rc;
use writing::DatabaseClient;

/// Time after which unacknowledged dead letters are resent.
const DEAD_LETTER_TIMEOUT: SimDuration = SimDuration::from_ms(2_000);
/// The time-out of a request to the object store, as a multiple of the write time-out: objects are larger than rows.
const OBJECT_TIMEOUT_FACTOR: f64 = 5.0;
/// Maximum number of in-flight requests of one kind, which allows several for each partition.
const REQUESTS_MAX: usize = 4_096;
/// CPU time that a worker needs to handle any reply.
const ANSWER_SERVICE: SimDuration = SimDuration(3_000);
/// The client id under which the first worker sends database requests, chosen not to collide with real
/// clients.
pub const FIRST_WORKER_CLIENT: u32 = 1 << 20;

/// An operator's command to the workers.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum WorkerControl {
    /// Deploys a buggy worker version that skips the video views from one kind of device, or a correct
    /// version if `None`.
    Deploy { leaves_out_device: Option<u8> },
    /// Recounts everything from the raw video views in the object store.
    Recount,
    /// Deploys a worker version whose rows have an additional field.
    AddField,
    /// Sets the number of running workers. `None` restores the initial number.
    Scale { workers: Option<usize> },
}

/// A stream processor that aggregates events into windowed counts and writes them to a database.
#[derive(Clone)]
pub struct Worker {
    /// CPU time by partition, for the load forecast. A partition can use at most one core.
    pub partitions_worked: Heaviest,
    pub videos_counted: Heaviest,
    settings: Rc<ServiceSettings>,
    index: usize,
    fetcher: Fetcher,
    parts: Table<PartitionState>,
    objects: PendingTable<ObjectRequest>,
    dead_letters: PendingTable<DeadLetters>,
    store: DatabaseClient,
    inbox: Inbox,
    /// The deployed code version. `leaves_out_device` is that version's simulated bug, if any.
    code: u64,
    leaves_out_device: Option<u8>,
    standing: ScalingState,
    /// Whether the worker is active, which it is unless it stands by or waits for its next batch job.
    is_working: bool,
    counted: u64,
    /// When the retry timer fires, if it is set.
    retries_at: Option<SimTime>,
    /// When the next periodic checkpoint is due.
    checkpoint_at: SimTime,
}

impl Worker {
    pub fn new(settings: Rc<ServiceSettings>, index: usize) -> Worker {
        let store = DatabaseClient::new(&settings, FIRST_WORKER_CLIENT + index as u32);
        let runs = index < settings.processing.workers;
        Worker {
            fetcher: Fetcher::new(index),
            parts: Table::default(),
            partitions_worked: Heaviest::default(),
            videos_counted: Heaviest::default(),
            objects: PendingTable::new(
                settings.processing.write_timeout.scaled(OBJECT_TIMEOUT_FACTOR),
                REQUESTS_MAX,
            ),
            dead_letters: PendingTable::new(DEAD_LETTER_TIMEOUT, REQUESTS_MAX),
            store,
            inbox: Inbox::default(),
            code: 0,
            leaves_out_device: None,
            standing: if runs { ScalingState::Runs } else { ScalingState::StandsBy },
            is_working: false,
            counted: 0,
            retries_at: None,
            checkpoint_at: SimTime::ZERO,
            settings,
            index,
        }
    }

    // Queries.

    /// Returns each owned partition with the next offset to count and the last known high watermark.
    pub fn partitions(&self) -> impl Iterator<Item = (u16, u64, u64)> + '_ {
        self.parts.iter().map(|(partition, part)| (*partition as u16, part.next, part.end))
    }

    /// Returns the number of video views that the worker has processed since it started.
    pub fn counted(&self) -> u64 {
        self.counted
    }

    /// Returns the numbers of rows that wait to be written, in memory and on disk.
    pub fn waiting_rows(&self) -> (usize, usize) {
        self.store.waiting()
    }

    /// Returns how many rows can wait in memory and on disk before backpressure stops fetching.
    pub fn room_for_rows(&self) -> usize {
        self.settings.processing.buffer_rows + self.settings.processing.spill_rows
    }

    pub fn holds_back(&self) -> bool {
        self.store.holds_back
    }

    pub fn is_in_trouble(&self) -> bool {
        self.store.is_in_trouble()
    }

    /// Returns the number of rows that the worker holds in memory, over all partitions.
    pub fn open_rows(&self) -> usize {
        self.parts.iter().map(|(_, part)| part.counts.rows.len()).sum()
    }

    pub fn is_working(&self) -> bool {
        self.is_working
    }

    /// Returns the number of video views counted since the last checkpoints, summed over all partitions.
    pub fn since_checkpoint(&self) -> u64 {
        self.parts.iter().map(|(_, part)| part.next.saturating_sub(part.checkpointed_offset)).sum()
    }

    /// Returns the elapsed fraction of the checkpoint interval, from 0 to 1, or `None` if the worker is idle
    /// or has no partition.
    pub fn checkpoint_share(&self, now: SimTime) -> Option<f64> {
        let every = self.settings.processing.checkpoint_every.0 as f64;
        let left = self.checkpoint_at.0.saturating_sub(now.0) as f64;
        (self.is_working() && !self.parts.is_empty()).then(|| (1.0 - left / every).clamp(0.0, 1.0))
    }

    // Handlers.

    pub fn on_start<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        let incarnation = ctx.incarnation();
        self.fetcher.restarted(incarnation);
        self.objects.restarted(incarnation);
        self.dead_letters.restarted(incarnation);
        self.store.restarted(incarnation);
        let processing = &self.settings.processing;
        let first = |every: SimDuration| SimDuration(every.0 + every.0 * self.index as u64 / 64);
        ctx.set_timer(SimDuration::ZERO, ServiceTimer::MemberHeartbeat);
        ctx.set_timer(first(processing.flush_every), ServiceTimer::Flush);
        let until_checkpoint = first(processing.checkpoint_every);
        self.checkpoint_at = ctx.monotonic() + until_checkpoint;
        ctx.set_timer(until_checkpoint, ServiceTimer::Checkpoint);
        match processing.trigger {
            Trigger::Stream => self.is_working = self.standing == ScalingState::Runs,
            Trigger::Every(every) => {
                ctx.set_timer_at(next_multiple(ctx.monotonic(), every), ServiceTimer::Job)
            }
        }
        if self.reads_queue() {
            self.open_inbox(ctx);
        }
        if !ctx.is_first_start() {
            ctx.output(ServiceEvent::Restarted { node: ctx.id(), is_on: self.is_working });
        }
    }

    pub fn on_message<P: ServiceHost>(&mut self, message: ServiceMessage, ctx: &mut Context<P>) {
        match message {
            ServiceMessage::PutDone { ticket, is_taken } => self.on_put(ticket, is_taken, ctx),
            ServiceMessage::Got { ticket, objects } => self.on_got(ticket, &objects, ctx),
            _ => {}
        }
    }

    pub fn on_log_message<P: ServiceHost>(&mut self, message: LogMessage, ctx: &mut Context<P>) {
        match message {
            LogMessage::Assigned { epoch, target } => self.on_assigned(epoch, &target, ctx),
            LogMessage::NotCoordinator { hint } => self.on_not_coordinator(hint, ctx),
            LogMessage::Fetched { ticket, outcome } => self.on_fetched(ticket, outcome, ctx),
            LogMessage::Produced { ticket, outcome } => {
                self.on_dead_letters_taken(ticket, outcome.is_ok(), ctx)
            }
            _ => {}
        }
    }

    /// Marks a database endpoint as up after it has answered a heartbeat.
    pub fn on_heartbeat(&mut self, from: NodeId) {
        self.store.endpoints.mark_up(from);
    }

    /// Handles a lost connection to a database endpoint or a broker, by failing the requests in flight to it.
    pub fn on_disconnected<P: ServiceHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        self.reset_requests(from, ctx);
        for (asked, refusal) in self.fetcher.on_disconnected(&self.settings.log, from) {
            self.fetch_failed(asked, refusal, ctx);
        }
    }

    pub fn on_response<P: ServiceHost>(&mut self, response: &Response, ctx: &mut Context<P>) {
        self.on_answer(response, ctx);
    }

    pub fn on_timer<P: ServiceHost>(&mut self, timer: ServiceTimer, ctx: &mut Context<P>) {
        match timer {
            ServiceTimer::MemberHeartbeat => {
                self.send_heartbeat(ctx);
                ctx.set_timer(self.settings.log.member_heartbeat, ServiceTimer::MemberHeartbeat);
            }
            ServiceTimer::Flush => {
                if self.is_working() {
                    self.flush(ctx);
                }
                ctx.set_timer(self.settings.processing.flush_every, ServiceTimer::Flush);
            }
            ServiceTimer::Checkpoint => {
                if self.is_working() {
                    self.checkpoint_all(ctx);
                }
                let every = self.settings.processing.checkpoint_every;
                self.checkpoint_at = ctx.monotonic() + every;
                ctx.set_timer(every, ServiceTimer::Checkpoint);
            }
            ServiceTimer::Job => self.begin_job(ctx),
            ServiceTimer::TimeOut => self.fetches_timed_out(ctx),
            ServiceTimer::ObjectTimeOut => self.objects_timed_out(ctx),
            ServiceTimer::DeadLetterTimeOut => self.dead_letters_timed_out(ctx),
            ServiceTimer::DatabaseTimeOut => self.writes_timed_out(ctx),
            ServiceTimer::Retry => {
                self.retries_at = None;
                self.write(ctx);
                self.fetch_all(ctx);
                if let Some(wait) = self.store.blocked_for(ctx.monotonic()) {
                    self.retry_after(wait, ctx);
                }
            }
            _ => {}
        }
    }

    pub fn on_token<P: ServiceHost>(&mut self, token: ServiceToken, ctx: &mut Context<P>) {
        match token {
            ServiceToken::Processed { partition, generation } => {
                self.on_processed(partition, generation, ctx)
            }
            ServiceToken::Spilled => {}
            ServiceToken::Unspilled => self.on_unspilled(ctx),
        }
    }

    pub fn on_control<P: ServiceHost>(&mut self, control: WorkerControl, ctx: &mut Context<P>) {
        match control {
            WorkerControl::Deploy { leaves_out_device } => self.deploy(leaves_out_device),
            WorkerControl::Recount => self.recount(ctx),
            WorkerControl::AddField => {
                self.code = Tally::with_field(self.code);
                self.deploy(self.leaves_out_device);
            }
            WorkerControl::Scale { workers } => self.scale(workers, ctx),
        }
    }

    /// Schedules a retry after `wait`, unless an earlier retry is already scheduled.
    fn retry_after<P: ServiceHost>(&mut self, wait: SimDuration, ctx: &mut Context<P>) {
        let at = ctx.monotonic() + wait;
        if self.retries_at.is_none_or(|due| at < due) {
            self.retries_at = Some(at);
            ctx.set_timer_at(at, ServiceTimer::Retry);
        }
    }

    /// Switches the worker and all its partitions to a new code version.
    fn deploy(&mut self, leaves_out_device: Option<u8>) {
        self.code += 1;
        self.leaves_out_device = leaves_out_device;
        for part in self.parts.values_mut() {
            part.counts.code = part.counts.code.max(self.code);
            part.counts.leaves_out_device = leaves_out_device;
        }
    }

    /// Returns the CPU time that a worker needs to handle any message.
    pub fn answer_time() -> SimDuration {
        ANSWER_SERVICE
    }

    fn fetches_timed_out<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        while let Some((asked, refusal)) = self.fetcher.pop_expired(ctx.monotonic()) {
            self.fetch_failed(asked, refusal, ctx);
        }
        self.fetcher.arm(ServiceTimer::TimeOut, ctx);
    }

    fn objects_timed_out<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        self.objects.timer_fired();
        while let Some(asked) = self.objects.pop_expired(ctx.monotonic()) {
            self.object_failed(&asked, ctx);
        }
        rearm(&mut self.objects, ServiceTimer::ObjectTimeOut, ctx);
    }

    fn dead_letters_timed_out<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        self.dead_letters.timer_fired();
        while let Some(dead) = self.dead_letters.pop_expired(ctx.monotonic()) {
            self.send_dead_letters(dead, ctx);
        }
        rearm(&mut self.dead_letters, ServiceTimer::DeadLetterTimeOut, ctx);
    }

    // Jobs.

    fn begin_job<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        if let Trigger::Every(every) = self.settings.processing.trigger {
            ctx.set_timer_at(next_multiple(ctx.monotonic(), every), ServiceTimer::Job);
            if !self.is_working() && self.standing == ScalingState::Runs {
                self.is_working = true;
                ctx.output(ServiceEvent::Job { node: ctx.id(), begins: true });
                for part in self.parts.values_mut() {
                    (part.has_caught_up, part.job_end) = (false, None);
                }
                self.fetch_all(ctx);
            }
        }
    }

    /// Ends the current batch job once all its events are counted, stored and checkpointed.
    fn end_job_if_done<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        if self.settings.processing.trigger == Trigger::Stream || !self.is_working() {
            return;
        }
        if self.parts.iter().any(|(_, part)| !part.has_caught_up) {
            return;
        }
        self.flush(ctx);
        let is_written = self.parts.iter().all(|(_, part)| part.is_written());
        if !is_written {
            return;
        }
        self.checkpoint_all(ctx);
        if self.parts.iter().all(|(_, part)| part.checkpointed_offset == part.next && part.is_checkpointed())
        {
            self.is_working = false;
            ctx.output(ServiceEvent::Job { node: ctx.id(), begins: false });
        }
    }

    fn part(&mut self, partition: u16, generation: u64) -> Option<&mut PartitionState> {
        self.parts.get_mut(u64::from(partition)).filter(|part| part.generation == generation)
    }
}

/// Returns the first multiple of `every` after `now`.
fn next_multiple(now: SimTime, every: SimDuration) -> SimTime {
    SimTime((now.0 / every.0 + 1) * every.0)
}

/// Registers an in-flight request and arms `timer` for its time-out. Returns `None` if the table is full.
fn ticket_of<T, P: ServiceHost>(
    table: &mut PendingTable<T>,
    entry: T,
    timer: ServiceTimer,
    ctx: &mut Context<P>,
) -> Option<Ticket> {
    let ticket = table.insert(ctx.monotonic(), entry).ok()?;
    rearm(table, timer, ctx);
    Some(ticket)
}

fn rearm<T, P: ServiceHost>(table: &mut PendingTable<T>, timer: ServiceTimer, ctx: &mut Context<P>) {
    if let Some(at) = table.arm() {
        ctx.set_timer_at(at, timer);
    }
}
