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
pub mod counting;
mod inbox;
mod membership;
mod partition;
#[doc(hidden)]
pub mod progress;
mod putting_aside;
pub mod scaling;
mod seen;
mod writing;

use super::message::{ServiceEvent, ServiceHost, ServiceMessage, ServiceTimer, ServiceToken};
use super::settings::{ServiceSettings, Trigger};
use faultline_engine::table::Table;
use faultline_engine::{Context, Heaviest, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_event_log::fetcher::{Fetcher, RETRY_AFTER};
use faultline_event_log::message::LogMessage;
use faultline_workload::operation::Response;
use faultline_workload::tally::Tally;
use inbox::Inbox;
use partition::{DeadLetters, Part};
use putting_aside::Asked;
use scaling::Standing;
use std::rc::Rc;
use writing::Store;

/// Dead letters that no broker has taken are sent again after this.
const DEAD_LETTER_TIMEOUT: SimDuration = SimDuration::from_ms(2_000);
/// A request to the object store without an answer is given up after this.
const OBJECT_TIMEOUT: SimDuration = SimDuration::from_ms(5_000);
/// Requests of one kind under way at most: several for each partition.
const REQUESTS_MAX: usize = 4_096;
/// Core time for any answer.
const ANSWER_SERVICE: SimDuration = SimDuration(3_000);
/// Operations of workers and readers are numbered as clients' are; these are no client's numbers.
pub const FIRST_WORKER_CLIENT: u32 = 1 << 20;

/// What an operator can have done to workers.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum WorkerControl {
    /// A version of the code goes out that leaves the views of a device out, or none.
    Deploy { leaves_out_device: Option<u8> },
    /// All is counted again, from the views in the object store.
    Recount,
    /// A version of the code goes out whose rows have a field more.
    AddField,
    /// So many workers are to run; none: as many as in the beginning.
    Scale { workers: Option<usize> },
}

/// One worker.
#[derive(Clone)]
pub struct Worker {
    /// Core time by partition, each of which has one core at most, and views by video: for the forecast.
    pub partitions_worked: Heaviest,
    pub videos_counted: Heaviest,
    settings: Rc<ServiceSettings>,
    index: usize,
    fetcher: Fetcher,
    parts: Table<Part>,
    objects: PendingTable<Asked>,
    dead_letters: PendingTable<DeadLetters>,
    store: Store,
    inbox: Inbox,
    /// Version of the code that is out, and what it leaves out.
    code: u64,
    leaves_out_device: Option<u8>,
    standing: Standing,
    /// Whether it works now: always, unless it works in jobs or stands by.
    is_working: bool,
    counted: u64,
    /// When what was put off is tried again.
    retries_at: Option<SimTime>,
    /// When it next puts its partitions aside.
    checkpoint_at: SimTime,
}

impl Worker {
    pub fn new(settings: Rc<ServiceSettings>, index: usize) -> Worker {
        let store = Store::new(&settings, FIRST_WORKER_CLIENT + index as u32);
        let runs = index < settings.processing.workers;
        Worker {
            fetcher: Fetcher::new(index),
            parts: Table::default(),
            partitions_worked: Heaviest::default(),
            videos_counted: Heaviest::default(),
            objects: PendingTable::new(OBJECT_TIMEOUT, REQUESTS_MAX),
            dead_letters: PendingTable::new(DEAD_LETTER_TIMEOUT, REQUESTS_MAX),
            store,
            inbox: Inbox::default(),
            code: 0,
            leaves_out_device: None,
            standing: if runs { Standing::Runs } else { Standing::StandsBy },
            is_working: false,
            counted: 0,
            retries_at: None,
            checkpoint_at: SimTime::ZERO,
            settings,
            index,
        }
    }

    // What is shown of it.

    /// The partitions that it has, with the offsets that it goes on from and that it knows to be written.
    pub fn partitions(&self) -> impl Iterator<Item = (u16, u64, u64)> + '_ {
        self.parts.iter().map(|(partition, part)| (*partition as u16, part.next, part.end))
    }

    /// Views that it has counted since it started.
    pub fn counted(&self) -> u64 {
        self.counted
    }

    /// Rows that wait in memory, and on disk.
    pub fn waiting_rows(&self) -> (usize, usize) {
        self.store.waiting()
    }

    /// Rows that can wait in memory and on disk before it fetches nothing more.
    pub fn room_for_rows(&self) -> usize {
        self.settings.processing.buffer_rows + self.settings.processing.spill_rows
    }

    pub fn holds_back(&self) -> bool {
        self.store.holds_back
    }

    pub fn is_in_trouble(&self) -> bool {
        self.store.is_in_trouble()
    }

    /// Windows and rows in memory.
    pub fn open_rows(&self) -> usize {
        self.parts.iter().map(|(_, part)| part.counts.rows.len()).sum()
    }

    pub fn is_working(&self) -> bool {
        self.is_working
    }

    /// The oldest checkpoint of its partitions is so many views behind what is counted.
    pub fn since_checkpoint(&self) -> u64 {
        self.parts.iter().map(|(_, part)| part.next.saturating_sub(part.put_aside)).sum()
    }

    /// How much of the time between two checkpoints has passed, 0 to 1; none where there is nothing to put aside.
    pub fn checkpoint_share(&self, now: SimTime) -> Option<f64> {
        let every = self.settings.processing.checkpoint_every.0 as f64;
        let left = self.checkpoint_at.0.saturating_sub(now.0) as f64;
        (self.is_working() && !self.parts.is_empty()).then(|| (1.0 - left / every).clamp(0.0, 1.0))
    }

    // What happens to it.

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
            Trigger::Stream => self.is_working = self.standing == Standing::Runs,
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

    /// A node has answered a heartbeat.
    pub fn on_heartbeat(&mut self, from: NodeId) {
        self.store.endpoints.mark_up(from);
    }

    /// An endpoint of the database has reset its connections, or a broker has refused or reset one.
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
                self.say_alive(ctx);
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
                    self.put_all_aside(ctx);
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

    /// What was put off is tried again after a while, or sooner if that is due.
    fn retry_after<P: ServiceHost>(&mut self, wait: SimDuration, ctx: &mut Context<P>) {
        let at = ctx.monotonic() + wait;
        if self.retries_at.is_none_or(|due| at < due) {
            self.retries_at = Some(at);
            ctx.set_timer_at(at, ServiceTimer::Retry);
        }
    }

    /// Another version of the code counts from now on.
    fn deploy(&mut self, leaves_out_device: Option<u8>) {
        self.code += 1;
        self.leaves_out_device = leaves_out_device;
        for part in self.parts.values_mut() {
            part.counts.code = part.counts.code.max(self.code);
            part.counts.leaves_out_device = leaves_out_device;
        }
    }

    /// Core time for any message.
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
            if !self.is_working() && self.standing == Standing::Runs {
                self.is_working = true;
                ctx.output(ServiceEvent::Job { node: ctx.id(), begins: true });
                for part in self.parts.values_mut() {
                    (part.has_caught_up, part.job_end) = (false, None);
                }
                self.fetch_all(ctx);
            }
        }
    }

    /// A job ends when all that it took is counted, stored and put aside.
    fn look_at_job<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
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
        self.put_all_aside(ctx);
        if self.parts.iter().all(|(_, part)| part.put_aside == part.next && part.is_put_aside()) {
            self.is_working = false;
            ctx.output(ServiceEvent::Job { node: ctx.id(), begins: false });
        }
    }

    fn part(&mut self, partition: u16, generation: u64) -> Option<&mut Part> {
        self.parts.get_mut(u64::from(partition)).filter(|part| part.generation == generation)
    }
}

/// The next multiple of an interval after a moment.
fn next_multiple(now: SimTime, every: SimDuration) -> SimTime {
    SimTime((now.0 / every.0 + 1) * every.0)
}

/// A ticket for what waits; none if too much does. `timer` says that its time is over.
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
