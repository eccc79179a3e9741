//! A message queue: services put messages in, and workers compete to take them out.
//!
//! Models: a queue of Amazon SQS or RabbitMQ. Each message goes to one worker. It stays in the queue, hidden from other workers,
//! until that worker deletes (acknowledges) it. So every message is processed at least once, and some are processed twice.
//!
//! As SQS, the queue does not know whether a worker lives. If the worker dies, fails or is too slow, the message shows again after
//! the visibility time-out.
//!
//! As RabbitMQ, the queue ties a delivery to the worker's connection. The message comes again at once if the worker rejects it, or
//! if the connection closes. The queue closes the connection of a frozen worker or a dead machine after two missed heartbeats. Each
//! thread of a worker can hold several messages (prefetch). A message that is not acknowledged in time comes again too, but
//! that does not count towards its limit of deliveries (as since RabbitMQ 4.3).
//!
//! A message that was delivered too often goes to the dead letters, where it waits for a person. In a queue with order, the
//! messages about one row are delivered one after the other (as a message group of an SQS FIFO queue), so one that fails holds
//! up the others of its row. Without order, a later write can overtake an earlier one.
//!
//! A durable queue confirms a message when it is on the disk. Any other loses its messages in a crash. A full queue refuses new ones.
//!
//! Simplified: the queue is one node. After a restart, every message shows at once, and its deliveries are counted from zero.
//! Time-outs are noticed within a tenth of a second. A thread fills its prefetch with one message for each round trip. Workers that
//! add up have no prefetch limit, because they acknowledge only at a checkpoint.
//!
//! Left out: exchanges and topics, priorities, delays, bringing dead letters back.

use crate::feed::FeedMessage;
use crate::journal::{Journal, JournalRecord};
use crate::message::{FrontEvent, FrontHost, FrontTimer, FrontToken};
use crate::server::{Incoming, Server};
use faultline_engine::custody::{Release, Report};
use faultline_engine::{Context, Distribution, NodeId, SimDuration, SimTime, Stream, Ticket};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::holding::{
    Bookmark, Custody, Holder, Inspection, Medium, StorageState, Value, Visit, visit_writes,
};
use faultline_workload::operation::{Cause, KeyId, Request, Response, ServedBy, Versioned};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

const TICK: SimDuration = SimDuration::from_ms(100);
/// How long a receive request waits for a message when the queue is empty (long polling).
const RECEIVE_WAIT: SimDuration = SimDuration::from_ms(1_000);
/// Maximum number of messages that may wait for an fsync.
const UNSYNCED_MAX: usize = 4_096;
/// Number of silent heartbeat intervals after which the queue closes a connection.
const MISSES_MAX: u8 = 2;

/// The settings of a queue that ties deliveries to connections.
#[derive(Clone, Copy, Debug)]
pub struct Connection {
    /// Maximum number of unacknowledged messages that one worker thread may hold.
    pub prefetch: usize,
    pub heartbeat: SimDuration,
    /// Time after which the network drops a stalled connection.
    pub timeout: SimDuration,
}

pub struct QueueSettings {
    /// The visibility time-out of a delivered message, or the consumer time-out if deliveries are tied to
    /// connections.
    pub visibility: SimDuration,
    pub connection: Option<Connection>,
    /// Number of deliveries after which a message becomes a dead letter. `None` means no limit.
    pub deliveries_max: Option<u32>,
    pub is_ordered: bool,
    pub is_durable: bool,
    pub messages_max: usize,
    /// The kinds of data whose writes the queue accepts in place of their stores.
    pub taken: Carried,
    pub data: Kinds,
    pub service: Distribution,
}

#[derive(Clone, Copy)]
struct Message {
    event: Request,
    /// Number of deliveries that count towards the dead letter limit.
    deliveries: u32,
    was_delivered: bool,
    /// Whether the holding worker's last heartbeat failed to list this message.
    is_missed: bool,
    /// The worker that holds this message, and the time when the delivery expires.
    holder: Option<(NodeId, SimTime)>,
}

#[derive(Clone)]
pub struct Queue {
    settings: Rc<QueueSettings>,
    /// All undeleted messages, keyed by their numbers, which rise with time.
    messages: BTreeMap<u64, Message>,
    /// The numbers of the messages available for delivery. `hidden` has the delivered ones, with the time
    /// when each reappears.
    visible: BTreeSet<u64>,
    hidden: BTreeSet<(SimTime, u64)>,
    /// All messages of an ordered queue, indexed by key. Only a key's first message can be delivered.
    by_row: BTreeSet<(KeyId, u64)>,
    unsynced: VecDeque<(NodeId, u64, Request)>,
    receivers: VecDeque<(NodeId, Ticket, SimTime)>,
    /// The open worker connections, each with the number of heartbeat intervals begun since its last message.
    connections: BTreeMap<NodeId, u8>,
    checked_at: SimTime,
    last_number: u64,
    redelivered: u64,
    expired: u64,
    dead_letters: u64,
}

/// Returns the row that an event produces, versioned by its message number.
fn taken(number: u64, event: &Request) -> Versioned {
    event.written_blindly(number)
}

impl Queue {
    pub fn new(settings: Rc<QueueSettings>) -> Queue {
        Queue {
            settings,
            messages: BTreeMap::new(),
            visible: BTreeSet::new(),
            hidden: BTreeSet::new(),
            by_row: BTreeSet::new(),
            unsynced: VecDeque::new(),
            receivers: VecDeque::new(),
            connections: BTreeMap::new(),
            checked_at: SimTime::ZERO,
            last_number: 0,
            redelivered: 0,
            expired: 0,
            dead_letters: 0,
        }
    }

    /// Returns the undeleted messages with their numbers, oldest first.
    pub fn messages(&self) -> impl ExactSizeIterator<Item = (u64, &Request)> {
        self.messages.iter().map(|(number, message)| (*number, &message.event))
    }

    /// Returns the delivered but unacknowledged messages, each as its worker and message number.
    pub fn deliveries(&self) -> impl Iterator<Item = (NodeId, u64)> {
        self.hidden.iter().filter_map(|(_, number)| Some((self.messages.get(number)?.holder?.0, *number)))
    }

    /// Returns the numbers of the messages that wait for redelivery.
    pub fn requeued(&self) -> impl Iterator<Item = u64> {
        self.visible
            .iter()
            .copied()
            .filter(|number| self.messages.get(number).is_some_and(|message| message.was_delivered))
    }

    /// Returns the number of deliveries that were not acknowledged in time, since the queue process started.
    pub(crate) fn expired(&self) -> u64 {
        self.expired
    }

    /// Returns the number of redeliveries since the queue process started.
    pub fn redelivered(&self) -> u64 {
        self.redelivered
    }

    pub fn dead_letters(&self) -> u64 {
        self.dead_letters
    }

    pub fn is_full(&self) -> bool {
        self.messages.len() + self.unsynced.len() >= self.settings.messages_max
    }

    /// Returns whether the queue accepts writes to `key` in place of its store.
    pub fn takes(&self, key: KeyId) -> bool {
        self.settings.taken.has(self.settings.data.of(key))
    }

    pub fn on_start<P: FrontHost>(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        journal.messages.iter().for_each(|(number, event)| self.insert(*number, *event));
        self.dead_letters = journal.dead_letters;
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    /// Enqueues a producer's message, or refuses it if the queue is full.
    pub fn on_request<P: FrontHost>(&mut self, from: NodeId, event: Request, ctx: &mut Context<P>) {
        if !event.is_write() {
            return ctx.send(from, Response::failed(event.id, Cause::NoBackend));
        }
        if self.is_full() || self.unsynced.len() >= UNSYNCED_MAX || ctx.disk_falls_behind() {
            return ctx.send(from, Response::failed(event.id, Cause::Overloaded));
        }
        // Time-based numbers exceed any number assigned before a crash.
        self.last_number = ctx.monotonic().0.max(self.last_number + 1);
        if self.takes(event.key) {
            ctx.output(FrontEvent::Logged { key: event.key, content: taken(self.last_number, &event) });
        }
        self.unsynced.push_back((from, self.last_number, event));
        ctx.report(Report::Buffered { shard: 0, write: event.as_write(), merges: false });
        if self.settings.is_durable {
            ctx.disk_append(JournalRecord::Message(self.last_number, Some(event)));
            ctx.disk_sync(FrontToken::Journalled);
        } else {
            self.on_journalled(ctx);
        }
    }

    pub fn on_journalled<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let Some((from, number, event)) = self.unsynced.pop_front() else { return };
        self.insert(number, event);
        ctx.send(
            from,
            Response { served_by: ServedBy::Cache, ..Response::ok(event.id, taken(number, &event), 0) },
        );
        self.deliver(ctx);
    }

    fn insert(&mut self, number: u64, event: Request) {
        self.messages.insert(
            number,
            Message { event, deliveries: 0, was_delivered: false, is_missed: false, holder: None },
        );
        if self.settings.is_ordered {
            self.by_row.insert((event.key, number));
        }
        if self.first_of(event.key).is_none_or(|first| first == number) {
            self.visible.insert(number);
        }
    }

    fn first_of(&self, key: KeyId) -> Option<u64> {
        self.by_row.range((key, 0)..=(key, u64::MAX)).next().map(|(_, number)| *number)
    }

    /// Removes a message from the queue, and journals `record` if the queue is durable.
    fn remove<P: FrontHost>(&mut self, number: u64, record: JournalRecord, ctx: &mut Context<P>) {
        let Some(Message { event, holder, .. }) = self.messages.remove(&number) else { return };
        if let Some((_, until)) = holder {
            self.hidden.remove(&(until, number));
        }
        self.visible.remove(&number);
        self.by_row.remove(&(event.key, number));
        self.visible.extend(self.first_of(event.key));
        let why = if matches!(record, JournalRecord::DeadLetter(_)) {
            Release::DeadLetter
        } else {
            Release::Consumed
        };
        ctx.report(Report::Released { key: event.key, id: event.value, reading: None, why });
        if self.settings.is_durable {
            ctx.disk_append(record);
        }
    }

    pub fn on_message<P: FrontHost>(&mut self, from: NodeId, message: &FeedMessage, ctx: &mut Context<P>) {
        if self.settings.connection.is_some() {
            self.connections.insert(from, 0);
        }
        match *message {
            FeedMessage::Receive { ticket } => {
                self.receivers.push_back((from, ticket, ctx.monotonic() + RECEIVE_WAIT))
            }
            FeedMessage::Delete { number } => self.delete(from, number, ctx),
            FeedMessage::DeleteAll { ref numbers } => {
                numbers.iter().for_each(|number| self.delete(from, *number, ctx))
            }
            FeedMessage::Reject { number, was_begun } if self.is_held_by(from, number) => {
                if let Some(message) = self.messages.get_mut(&number).filter(|_| !was_begun) {
                    message.deliveries -= 1;
                }
                self.requeue(number, ctx);
            }
            FeedMessage::Alive { held: Some(ref held) } => self.requeue_missing(from, held, ctx),
            FeedMessage::Reconnect { at } => self.requeue_all(from, at, ctx),
            _ => {}
        }
        self.deliver(ctx);
    }

    fn is_held_by(&self, worker: NodeId, number: u64) -> bool {
        self.messages
            .get(&number)
            .and_then(|message| message.holder)
            .is_some_and(|(holder, _)| holder == worker)
    }

    /// Deletes an acknowledged message. With connections, only the worker that holds the message may
    /// acknowledge it.
    fn delete<P: FrontHost>(&mut self, worker: NodeId, number: u64, ctx: &mut Context<P>) {
        if self.settings.connection.is_none() || self.is_held_by(worker, number) {
            self.remove(number, JournalRecord::Message(number, None), ctx);
        }
    }

    /// Ends a failed delivery: the message becomes visible again, or a dead letter.
    fn requeue<P: FrontHost>(&mut self, number: u64, ctx: &mut Context<P>) {
        let Some(message) = self.messages.get_mut(&number) else { return };
        if let Some((_, until)) = message.holder.take() {
            self.hidden.remove(&(until, number));
        }
        if self.settings.deliveries_max.is_some_and(|most| message.deliveries >= most) {
            self.remove(number, JournalRecord::DeadLetter(number), ctx);
            self.dead_letters += 1;
            ctx.output(FrontEvent::DeadLetter { queue: ctx.id() });
        } else {
            self.visible.insert(number);
        }
    }

    /// Drops the pending receive requests of a worker whose process has died.
    pub fn on_reset(&mut self, worker: NodeId) {
        self.receivers.retain(|(node, ..)| *node != worker);
    }

    /// Closes a worker's connection, and requeues the messages delivered over it.
    fn disconnect<P: FrontHost>(&mut self, worker: NodeId, ctx: &mut Context<P>) {
        self.on_reset(worker);
        if self.connections.remove(&worker).is_some() {
            self.requeue_all(worker, ctx.monotonic(), ctx);
            self.deliver(ctx);
        }
    }

    /// Requeues the messages that were delivered to a worker by time `upto`.
    fn requeue_all<P: FrontHost>(&mut self, worker: NodeId, upto: SimTime, ctx: &mut Context<P>) {
        let delivered = self.hidden.range(..=(upto + self.settings.visibility, u64::MAX));
        let held = delivered.map(|(_, number)| *number).filter(|number| self.is_held_by(worker, *number));
        Vec::from_iter(held).into_iter().for_each(|number| self.requeue(number, ctx));
    }

    /// Requeues the messages that two consecutive heartbeats of a worker did not list. The network dropped
    /// their delivery or acknowledgement, which would have closed a real connection.
    fn requeue_missing<P: FrontHost>(&mut self, worker: NodeId, held: &[u64], ctx: &mut Context<P>) {
        let own = self.deliveries().filter(|(holder, _)| *holder == worker).map(|(_, number)| number);
        for number in Vec::from_iter(own) {
            let is_missed = held.binary_search(&number).is_err();
            let was_missed = self
                .messages
                .get_mut(&number)
                .is_some_and(|message| std::mem::replace(&mut message.is_missed, is_missed));
            if is_missed && was_missed {
                self.requeue(number, ctx);
            }
        }
    }

    /// Closes the connections that have been silent for two whole intervals.
    fn check_heartbeats<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        if self.settings.connection.is_none_or(|connection| now.since(self.checked_at) < connection.heartbeat)
        {
            return;
        }
        self.checked_at = now;
        self.connections.values_mut().for_each(|intervals| *intervals += 1);
        let silent = self.connections.iter().filter(|(_, intervals)| **intervals > MISSES_MAX);
        for worker in Vec::from_iter(silent.map(|(worker, _)| *worker)) {
            ctx.send(worker, FeedMessage::Closed);
            self.disconnect(worker, ctx);
        }
    }

    fn deliver<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        while let Some(&(worker, ticket, _)) = self.receivers.front()
            && let Some(number) = self.visible.pop_first()
        {
            let Some(message) = self.messages.get_mut(&number) else { continue };
            self.receivers.pop_front();
            let until = ctx.monotonic() + self.settings.visibility;
            self.redelivered += u64::from(message.was_delivered);
            (message.deliveries, message.is_missed) = (message.deliveries + 1, false);
            (message.was_delivered, message.holder) = (true, Some((worker, until)));
            self.hidden.insert((until, number));
            ctx.send(worker, FeedMessage::Received { ticket, message: Some((number, message.event)) });
        }
    }

    pub fn on_tick<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        while let Some(&(_, number)) = self.hidden.first().filter(|(until, _)| *until <= now) {
            if let Some(message) =
                self.messages.get_mut(&number).filter(|_| self.settings.connection.is_some())
            {
                message.deliveries -= 1;
            }
            self.expired += 1;
            self.requeue(number, ctx);
        }
        self.check_heartbeats(ctx);
        self.deliver(ctx);
        while let Some((worker, ticket, _)) = self.receivers.pop_front_if(|(.., until)| *until <= now) {
            ctx.send(worker, FeedMessage::Received { ticket, message: None });
        }
        if ctx.disk_backlog() > 0 {
            ctx.disk_sync_background();
        }
        ctx.set_timer(TICK, FrontTimer::Tick);
    }
}

impl<P: FrontHost> Server<P> for Queue {
    fn start(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        self.on_start(journal, ctx);
    }

    fn core_time(&self, _: Incoming, stream: &mut Stream) -> SimDuration {
        self.settings.service.sample(stream)
    }

    fn request(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        self.on_request(from, request, ctx);
    }

    fn feed_message(&mut self, from: NodeId, message: FeedMessage, ctx: &mut Context<P>) {
        self.on_message(from, &message, ctx);
    }

    fn timer(&mut self, _: FrontTimer, ctx: &mut Context<P>) {
        self.on_tick(ctx);
    }

    fn journalled(&mut self, ctx: &mut Context<P>) {
        self.on_journalled(ctx);
    }

    fn reset(&mut self, peer: NodeId, ctx: &mut Context<P>) {
        self.disconnect(peer, ctx);
    }

    fn holder(&self) -> Option<&dyn Holder<Disk = Journal>> {
        Some(self)
    }
}

impl Holder for Queue {
    type Disk = Journal;

    fn pending(&self, medium: Medium<Journal>, visit: Visit) {
        match medium {
            Medium::Memory => {
                let unsynced = self.unsynced.iter().map(|(.., event)| event);
                visit_writes(
                    self.messages().map(|(_, event)| event).chain(unsynced),
                    Custody::Buffered,
                    visit,
                );
            }
            Medium::Disk(journal) => visit_writes(journal.messages.values(), Custody::Buffered, visit),
        }
    }

    fn show(&self, at: &mut Inspection) -> bool {
        let messages: Vec<&Request> = if at.is_up {
            self.messages().map(|(_, event)| event).collect()
        } else {
            Journal::on(at.disk).messages.values().collect()
        };
        let (key, is_tally) = (at.key, at.is_tally);
        for value in messages
            .into_iter()
            .filter(|event| event.key == key)
            .filter_map(|event| Value::of_request(event, is_tally))
        {
            at.push(value, StorageState::Logged { is_committed: true });
        }
        false
    }

    fn is_unchanged(&self, keys: &[KeyId], bookmarks: &mut Vec<Bookmark>) -> bool {
        bookmarks.resize_with(1, Bookmark::default);
        let Bookmark { end, found, .. } = &mut bookmarks[0];
        let known = found.len();
        found.retain(|number| self.messages.contains_key(number));
        let kept = found.len();
        for (number, message) in self.messages.range(*end..) {
            *end = number + 1;
            found.extend(keys.contains(&message.event.key).then_some(*number));
        }
        known == kept && kept == found.len()
    }
}
