//! A worker: it takes events out of an event log or a queue, and brings them to all other parts that it is wired to.
//!
//! Models: a consumer such as a Spring Boot application with a listener of Spring for Apache Kafka. The worker has one
//! thread for each of its partitions, or one thread for all of them (Spring's default). All workers of one part form a
//! consumer group, and share the partitions.
//!
//! The events of a partition are processed one after the other, in their order. Each event is written to every store that
//! is wired for it. If a store does not take the event, the worker tries again, and waits longer each time. The events
//! behind it have to wait. So a slow or broken store does not make requests fail: the events wait in the log. The attempts
//! can be limited (Spring allows ten). Then the event is skipped after the last attempt, and its write is lost.
//!
//! ```text
//! log      │ 40 41 42 43 44 45 46 47 48 │
//! done              ▲                      what it has told the log
//! worker                    ▲              where it is: 42 to 44 are done again if it crashes now
//! ```
//!
//! - *At most once*: the worker first tells the log that the events are done, and then processes them. A crash loses the
//!   events that it has not processed yet.
//! - *At least once*: the worker tells the log now and then how far it is. After a crash, the next worker processes some
//!   events again, and for a moment rows go back to older values.
//! - *Effectively once*: the worker tells the log after each event. Only the last event can be processed again, which
//!   changes nothing. Each event takes longer.
//!
//! Each event takes its core time just before it is written. So a large fetch does not delay answers or heartbeats.
//!
//! From a queue, each thread takes one message, and deletes it when it is done. If a call fails as often as the worker attempts it,
//! by default once, the worker drops or rejects the message, and the queue delivers it again.
//!
//! A worker can write an event to a store, a search index, another log or queue, a service or a provider. It can remove the row from
//! a cache or a CDN. In a store that has the last word on other rows, it writes rows of its own, such as a thumbnail, or one row for each
//! follower (fan-out). In a store with tables, it runs a queued statement, or writes a row's entries in global indexes and its
//! copies, so that the request need not wait for them.
//!
//! Before it writes, a worker can ask a service or a store. It can also ask a cache whether the event was done before, and drop it
//! if so. It tells the cache when it has done an event, so a crash in between still leaves a duplicate. Without an answer from a
//! cache that is down, it does the event.
//!
//! In a loop, a worker sends a follow-up event about another row for a share of its events, as a crawler does for the links on a
//! page. That ends after ten rounds. Follow-up events about the same row count as duplicates.
//!
//! Left out: transactions over log and store, dead letters of an event log.

mod calls;
pub mod capture;
mod fetching;
mod group;
mod holding;
mod receiving;
mod sums;
mod tables;
mod writing;

pub use tables::TableWire;

use super::feed::FeedMessage;
use super::journal::Journal;
use super::message::{FrontHost, FrontTimer, FrontToken};
use super::publishers::Publishers;
use super::settings::{Callee, CommitPolicy, ConsumerSettings, Delivery, Source};
use faultline_engine::table::Table;
use faultline_engine::{Context, Heaviest, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_event_log::fetcher::{Fetcher, RETRY_AFTER};
use faultline_event_log::group::Assignment;
use faultline_event_log::message::LogMessage;
use faultline_event_log::settings::Log;
use faultline_workload::operation::{OperationId, Outcome, Request};
use faultline_workload::route::{Route, Topology};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// Time-out of a replicated write, as long as MySQL's `replica_net_timeout`. Replication waits through a
/// partition because a retry could overtake the row's next write.
const REPLICATION_TIMEOUT: SimDuration = SimDuration::from_ms(60_000);
/// Time-out of a poll to a queue or database, longer than the long-polling wait of either.
const ASK_TIMEOUT: SimDuration = SimDuration::from_ms(2_000);
/// Capacity of a consumer's tables of outstanding polls and calls. Each thread has at most one of each.
const ASKED_MAX: usize = 4_096;
/// Number of consecutive store failures after which a consumer reports its store as unavailable.
const TROUBLE_AFTER: u32 = 3;
/// A consumer's CPU time for handling any reply.
const ANSWER_SERVICE: SimDuration = SimDuration(3_000);

/// The processing state of a consumer's partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum PartitionPhase {
    /// The partition has no work, and can be fetched.
    Idle,
    Fetching,
    /// The partition waits for its offset commit before it continues.
    Committing,
    /// The partition waits for the consumer's single thread, which is busy with another partition.
    Queued,
    /// The partition's first event is being processed and written to the stores.
    Writing,
}

/// A consumer's state for one log partition, or for one thread that reads a queue or a subset of a binlog.
#[derive(Clone)]
struct PartitionState {
    partition: u16,
    generation: u64,
    stage: PartitionPhase,
    /// The offset of the next event to process, or `None` until the log has sent the group's committed
    /// offset.
    next: Option<u64>,
    /// The partition's high watermark as of the last fetch.
    end: u64,
    /// The fetched but unprocessed events, starting at offset `next`.
    events: VecDeque<Request>,
    /// The queue's message numbers for `events`. `is_receiving` is set while a receive request is
    /// outstanding.
    numbers: VecDeque<u64>,
    is_receiving: bool,
    fetched_at: SimTime,
    /// The offset that the log has confirmed as committed.
    committed_offset: u64,
    is_committing: bool,
    is_leaving: bool,
    /// The index of the store that the partition's first event is being written to. `attempt` and `call`
    /// refer to that store.
    store: usize,
    attempt: u8,
    call: Option<(Ticket, u16)>,
    /// Number of successful calls to the current store, for events that need several.
    calls_done: u16,
    /// All calls to the current store, if the event is about a table, and the rows that its statements have changed.
    table_calls: Option<tables::TableCalls>,
    changed: Vec<faultline_rows::answer::Changed>,
    /// The event's timestamp if it is being sent to a log or queue for aggregation, and otherwise zero.
    offered_at: u64,
    /// Whether the partition's first event is running on a core or waiting for one.
    is_processing: bool,
}

/// A worker process that reads events from a log, queue or binlog, and writes them to stores.
#[derive(Clone)]
pub struct Consumer {
    settings: Rc<ConsumerSettings>,
    fetcher: Fetcher,
    parts: Table<PartitionState>,
    /// The threads or shards with an outstanding poll to a queue or database.
    asked: PendingTable<u16>,
    /// The queues whose connections have stopped responding, each with the start of its silence.
    silent_queues: BTreeMap<NodeId, SimTime>,
    /// The route to each store, indexed like `settings.stores`.
    routes: Vec<Route>,
    /// Indexed like `settings.stores`. Empty in a design without tables.
    table_wires: Vec<Option<TableWire>>,
    publishers: Publishers,
    /// The read position in each shard's binlog, if this consumer is a connector.
    tails: Vec<capture::Tail>,
    /// The store calls in flight, each as its partition and assignment generation.
    calls: PendingTable<(u16, u64)>,
    /// The partition that waits for each operation, keyed by operation ID.
    under_way: Table<u16>,
    /// Number of events processed so far.
    done: u64,
    /// Number of store failures since `failed_store`, the store that failed last, accepted a write.
    failures: u32,
    failed_store: usize,
    /// The outcomes of finished writes of aggregated counts, until the aggregator collects them.
    ended: Vec<(OperationId, Outcome)>,
    pub keys_begun: Heaviest,
}

impl Consumer {
    /// Creates a worker. Its random streams are derived from `seed` and `name`.
    pub fn new(
        settings: Rc<ConsumerSettings>,
        seed: u64,
        (node, name): (NodeId, &str),
        region: u8,
    ) -> Consumer {
        let route = |(place, store): (usize, &Callee)| {
            Route::new(Rc::clone(&store.way), seed, (&format!("{name} {place}"), region))
        };
        let writes_to_source = matches!(&settings.source, Source::Log(log) if settings.logs().any(|to| to.log.brokers == log.brokers));
        Consumer {
            fetcher: Fetcher::new(0),
            publishers: Publishers::new(settings.logs(), node, u8::from(writes_to_source)),
            table_wires: Vec::new(),
            tails: Vec::new(),
            silent_queues: BTreeMap::new(),
            parts: Table::default(),
            asked: PendingTable::new(ASK_TIMEOUT, ASKED_MAX),
            routes: settings.stores.iter().enumerate().map(route).collect(),
            calls: PendingTable::new(
                if settings.deliveries.contains(&Delivery::Replicate) {
                    REPLICATION_TIMEOUT
                } else {
                    settings.timeout
                },
                ASKED_MAX,
            ),
            under_way: Table::default(),
            done: 0,
            keys_begun: Heaviest::default(),
            failures: 0,
            failed_store: 0,
            ended: Vec::new(),
            settings,
        }
    }

    /// Returns the event log that this consumer reads. Panics if its source is not a log.
    fn source_log(&self) -> Rc<Log> {
        match &self.settings.source {
            Source::Log(log) => Rc::clone(log),
            _ => unreachable!("only a consumer of a log has partitions"),
        }
    }

    pub fn reads_log(&self) -> bool {
        matches!(self.settings.source, Source::Log(_))
    }

    /// Returns the events that are fetched but not yet processed.
    pub fn events(&self) -> impl Iterator<Item = &Request> {
        self.parts.iter().flat_map(|(_, part)| &part.events)
    }

    /// Returns whether this consumer holds queue message `number` and has not yet acknowledged or rejected
    /// it.
    pub fn has_message(&self, number: u64) -> bool {
        self.parts.iter().any(|(_, part)| part.numbers.contains(&number))
    }

    /// Returns the number of consumer threads, which is zero while it waits for a partition assignment.
    pub fn threads(&self) -> usize {
        if self.reads_log() { self.partitions().count() } else { self.parts.len() }
    }

    /// Returns each assigned partition with its next offset to process and its last known high watermark.
    pub fn partitions(&self) -> impl Iterator<Item = (u16, u64, u64)> {
        self.parts
            .iter()
            .filter(|_| self.reads_log())
            .filter_map(|(_, part)| Some((part.partition, part.next?, part.end)))
    }

    /// Returns the partitions whose thread has an event to process.
    pub fn busy_partitions(&self) -> impl Iterator<Item = u16> {
        self.parts.iter().filter(|(_, part)| !part.events.is_empty()).map(|(_, part)| part.partition)
    }

    /// Returns the consumer lag: the number of unprocessed events in its partitions, as of the last fetches.
    pub fn behind(&self) -> u64 {
        self.partitions().map(|(_, next, end)| end.saturating_sub(next)).sum()
    }

    /// Returns the number of events processed since this process started.
    pub fn done(&self) -> u64 {
        self.done
    }

    /// Returns whether writes to a store have failed several times in a row.
    pub fn is_in_trouble(&self) -> bool {
        self.failures >= TROUBLE_AFTER
    }

    /// Returns a consumer's CPU time for handling any reply.
    pub fn answer_time() -> SimDuration {
        ANSWER_SERVICE
    }

    // Event handlers.

    pub fn on_start<P: FrontHost>(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        self.fetcher.restarted(ctx.incarnation());
        self.asked.restarted(ctx.incarnation());
        self.calls.restarted(ctx.incarnation());
        self.publishers.on_start(ctx);
        self.send_heartbeats(ctx);
        match self.settings.source {
            Source::Log(_) => {}
            Source::Queue { threads, .. } => {
                return self.start_threads(threads * (1 + self.settings.further_queues.len() as u16), ctx);
            }
            Source::Binlog(_) => return self.start_tails(journal, ctx),
            Source::Sums => return,
        }
        ctx.set_timer(SimDuration::ZERO, FrontTimer::Alive);
        if let CommitPolicy::Every(interval) = self.settings.telling {
            ctx.set_timer(interval, FrontTimer::Tell);
        }
    }

    pub fn on_timer<P: FrontHost>(&mut self, timer: FrontTimer, ctx: &mut Context<P>) {
        match timer {
            FrontTimer::Alive => {
                self.send_group_heartbeat(ctx);
                ctx.set_timer(self.source_log().member_heartbeat, FrontTimer::Alive);
            }
            FrontTimer::Tell => {
                for partition in
                    self.partitions_where(|part| part.next.is_some_and(|next| next > part.committed_offset))
                {
                    self.commit_offset(partition, ctx);
                }
                if let CommitPolicy::Every(interval) = self.settings.telling {
                    ctx.set_timer(interval, FrontTimer::Tell);
                }
            }
            // An answer that has arrived in time may still wait for a core. Time-outs queue up behind it.
            FrontTimer::Asked => {
                ctx.submit_work(SimDuration::ZERO, FrontToken::QuestionsExpire(ctx.monotonic()))
            }
            FrontTimer::Retry => self.try_again(ctx),
            FrontTimer::Tick => self.send_heartbeats(ctx),
            FrontTimer::Calls => ctx.submit_work(SimDuration::ZERO, FrontToken::CallsExpire(ctx.monotonic())),
            FrontTimer::Again { id, attempt } => {
                let partition = self.under_way.get(id.0).copied();
                let is_due = |part: &&PartitionState| {
                    part.attempt == attempt && part.call.is_none() && !part.is_processing
                };
                let part = partition.and_then(|partition| self.parts.get(partition.into())).filter(is_due);
                if let Some(partition) = part.map(|part| part.partition) {
                    self.write(partition, ctx);
                }
            }
            _ => {}
        }
        self.give_thread(ctx);
    }

    pub fn on_token<P: FrontHost>(&mut self, token: FrontToken, ctx: &mut Context<P>) {
        match token {
            FrontToken::Processed { partition, generation } => {
                let own = self.parts.get_mut(partition.into()).filter(|part| part.generation == generation);
                if own.is_some_and(|part| std::mem::take(&mut part.is_processing)) {
                    self.write(partition, ctx);
                }
            }
            FrontToken::QuestionsExpire(at) => self.polls_time_out(at, ctx),
            FrontToken::CallsExpire(at) => self.calls_time_out(at, ctx),
            FrontToken::SagaLogged { .. } | FrontToken::Journalled => {}
        }
        self.give_thread(ctx);
    }

    /// Handles a queue or binlog message from the worker's source.
    pub fn on_feed_from<P: FrontHost>(&mut self, from: NodeId, message: FeedMessage, ctx: &mut Context<P>) {
        self.on_answer(from);
        match message {
            FeedMessage::Closed => self.source_disconnected(from, ctx),
            FeedMessage::Received { ticket, message: Some((number, _)) }
                if self.asked.get(ticket).is_none() =>
            {
                self.reject(from, number, ctx);
            }
            FeedMessage::Received { ticket, message } => self.on_received(ticket, message, ctx),
            FeedMessage::Changes { ticket, rows, upto } => self.on_changes(ticket, &rows, upto, ctx),
            _ => {}
        }
    }

    pub fn on_log_message<P: FrontHost>(&mut self, from: NodeId, message: LogMessage, ctx: &mut Context<P>) {
        match message {
            LogMessage::Assigned { epoch, target } => self.on_assigned(epoch, &target, ctx),
            LogMessage::NotCoordinator { hint }
                if self.fetcher.member.is_sent_on(&self.source_log(), hint) =>
            {
                self.send_group_heartbeat(ctx);
            }
            LogMessage::Fetched { ticket, outcome } => {
                let Some(asked) = self.fetcher.answered(ticket) else { return };
                match outcome {
                    Ok(fetched) => self.on_fetched(&asked, &fetched, ctx),
                    Err(refusal) => self.on_log_refusal(&asked, refusal, ctx),
                }
            }
            LogMessage::Produced { ticket, outcome } => {
                let is_of_source =
                    matches!(&self.settings.source, Source::Log(log) if log.brokers.contains(&from));
                match (is_of_source.then(|| self.fetcher.answered(ticket)).flatten(), outcome) {
                    (Some(asked), Ok(_)) => self.on_offset_committed(&asked, ctx),
                    (Some(asked), Err(refusal)) => self.on_log_refusal(&asked, refusal, ctx),
                    (None, _) => {
                        let ended = self.publishers.on_produced(from, (ticket, outcome), ctx);
                        self.published(ended, ctx);
                    }
                }
            }
            _ => {}
        }
        self.give_thread(ctx);
    }

    /// Handles a reset connection to a store, or a refused or reset connection to a broker.
    pub fn on_disconnected<P: FrontHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        match self.settings.source {
            Source::Log(_) => {
                for (asked, refusal) in self.fetcher.on_disconnected(&self.source_log(), from) {
                    self.on_log_refusal(&asked, refusal, ctx);
                }
            }
            _ => self.source_disconnected(from, ctx),
        }
        let ended = self.publishers.on_disconnected(from, ctx);
        self.published(ended, ctx);
        self.reset_calls(from, ctx);
        self.give_thread(ctx);
    }

    /// Abandons the polls to a queue or database server whose connection has closed.
    fn source_disconnected<P: FrontHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        let is_there = |thread: &u16| {
            let tail = self.tails.get(usize::from(*thread)).map(capture::Tail::server);
            tail.or_else(|| self.settings.queue_of(*thread)).is_none_or(|source| source == from)
        };
        for thread in self.asked.remove_where(is_there) {
            self.unanswered(thread, ctx);
        }
        self.drop_prefetched(from, ctx);
    }

    /// Schedules a retry of an unanswered poll to a queue or database.
    fn unanswered<P: FrontHost>(&mut self, thread: u16, ctx: &mut Context<P>) {
        match (self.tails.get_mut(usize::from(thread)), self.parts.get_mut(thread.into())) {
            (Some(tail), _) => tail.try_next_server(),
            (None, Some(thread)) => thread.is_receiving = false,
            (None, None) => {}
        }
        if let Some(queue) = self.settings.queue_of(thread) {
            self.on_silence(queue, ctx);
        }
        ctx.set_timer(RETRY_AFTER, FrontTimer::Retry);
    }

    /// Polls a queue or database on behalf of one thread or shard.
    fn ask_source<P: FrontHost>(
        &mut self,
        (node, partition): (NodeId, u16),
        message: impl FnOnce(Ticket) -> FeedMessage,
        ctx: &mut Context<P>,
    ) {
        // The table has room for one poll per thread or shard.
        let Ok(ticket) = self.asked.insert(ctx.monotonic(), partition) else {
            return;
        };
        ctx.send(node, message(ticket));
        if let Some(at) = self.asked.arm() {
            ctx.set_timer_at(at, FrontTimer::Asked);
        }
    }

    fn partitions_where(&self, is_wanted: impl Fn(&PartitionState) -> bool) -> Vec<u16> {
        self.parts.iter().filter(|(_, part)| is_wanted(part)).map(|(_, part)| part.partition).collect()
    }

    // Routing updates.

    /// Routes writes to the new `primary` of a group of servers after a failover.
    pub fn on_arranged(&mut self, primary: NodeId, servers: (NodeId, NodeId)) {
        self.routes.iter_mut().for_each(|route| route.arrange(primary, servers));
    }

    /// Marks a store node as up after it has answered a heartbeat.
    pub fn on_heartbeat(&mut self, from: NodeId) {
        self.routes.iter_mut().for_each(|route| route.mark_up(from));
    }

    /// Returns the stores that this consumer writes to.
    pub fn callees(&self) -> &[Callee] {
        &self.settings.stores
    }

    pub fn on_topology(&mut self, from: NodeId, topology: &Rc<Topology>) {
        for (route, store) in self.routes.iter_mut().zip(&self.settings.stores) {
            if store.told_by.contains(&from) {
                route.learn(Rc::clone(topology));
            }
        }
    }
}

impl PartitionState {
    fn new(assigned: Assignment) -> PartitionState {
        let Assignment { partition, generation } = assigned;
        PartitionState {
            partition,
            generation,
            stage: PartitionPhase::Idle,
            next: None,
            end: 0,
            events: VecDeque::new(),
            numbers: VecDeque::new(),
            is_receiving: false,
            fetched_at: SimTime::ZERO,
            committed_offset: 0,
            is_committing: false,
            is_leaving: false,
            store: 0,
            attempt: 0,
            call: None,
            calls_done: 0,
            table_calls: None,
            changed: Vec::new(),
            offered_at: 0,
            is_processing: false,
        }
    }
}
