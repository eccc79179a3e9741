//! A message queue: services put messages in, and workers compete to take them out.
//!
//! Models: a queue of Amazon SQS or RabbitMQ. Each message goes to one worker. It stays in the queue, hidden from other workers,
//! until that worker deletes it. If the worker dies, fails or is too slow, the message shows again after the visibility time-out,
//! and is delivered again. So every message is processed at least once, and some are processed twice.
//!
//! A message that was delivered too often goes to the dead letters, where it waits for a person. In a queue with order, the
//! messages about one row are delivered one after the other (as a message group of an SQS FIFO queue), so one that fails holds
//! up the others of its row. Without order, a later write can overtake an earlier one.
//!
//! A durable queue confirms a message when it is on the disk. Any other loses its messages in a crash. A full queue refuses new ones.
//!
//! Simplified: the queue is one node. After a restart, every message shows at once, and its deliveries are counted from zero.
//! Time-outs are noticed within a tenth of a second.
//!
//! Left out: exchanges and topics, priorities, delays, bringing dead letters back.

use crate::feed::FeedMessage;
use crate::journal::{Journal, JournalRecord};
use crate::message::{FrontEvent, FrontHost, FrontTimer, FrontToken};
use crate::server::{Incoming, Server};
use faultline_engine::custody::{Release, Report};
use faultline_engine::{Context, Distribution, NodeId, SimDuration, SimTime, Stream, Ticket};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::holding::{Custody, Holder, Inspection, Keeping, Medium, Value, Visit, visit_writes};
use faultline_workload::operation::{Cause, KeyId, Request, Response, ServedBy, Versioned};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

const TICK: SimDuration = SimDuration::from_ms(100);
/// A worker that finds nothing waits so long (long polling).
const RECEIVE_WAIT: SimDuration = SimDuration::from_ms(1_000);
/// Messages that wait for the disk at most.
const UNSYNCED_MAX: usize = 4_096;

pub struct QueueSettings {
    pub visibility: SimDuration,
    /// Deliveries after which a message is a dead letter.
    pub deliveries_max: Option<u32>,
    pub is_ordered: bool,
    pub is_durable: bool,
    pub messages_max: usize,
    /// Kinds of data that it takes in place of their stores.
    pub taken: Carried,
    pub data: Kinds,
    pub service: Distribution,
}

#[derive(Clone, Copy)]
struct Message {
    event: Request,
    deliveries: u32,
}

#[derive(Clone)]
pub struct Queue {
    settings: Rc<QueueSettings>,
    /// By their numbers, which rise with time.
    messages: BTreeMap<u64, Message>,
    /// Those that a worker can get, and those that one has, with the time at which they show again.
    visible: BTreeSet<u64>,
    hidden: VecDeque<(SimTime, u64)>,
    /// With order: all messages, by their rows. Only the first of a row is visible or hidden.
    by_row: BTreeSet<(KeyId, u64)>,
    unsynced: VecDeque<(NodeId, u64, Request)>,
    receivers: VecDeque<(NodeId, Ticket, SimTime)>,
    last_number: u64,
    redelivered: u64,
    dead_letters: u64,
}

/// What an event makes of its row, in the order of the queue.
fn taken(number: u64, event: &Request) -> Versioned {
    event.written_blindly(number)
}

impl Queue {
    pub fn new(settings: Rc<QueueSettings>) -> Queue {
        Queue {
            settings,
            messages: BTreeMap::new(),
            visible: BTreeSet::new(),
            hidden: VecDeque::new(),
            by_row: BTreeSet::new(),
            unsynced: VecDeque::new(),
            receivers: VecDeque::new(),
            last_number: 0,
            redelivered: 0,
            dead_letters: 0,
        }
    }

    /// Messages that no worker has deleted, the oldest first, each with its number.
    pub fn messages(&self) -> impl ExactSizeIterator<Item = (u64, &Request)> {
        self.messages.iter().map(|(number, message)| (*number, &message.event))
    }

    /// Deliveries after the first one, since it started.
    pub fn redelivered(&self) -> u64 {
        self.redelivered
    }

    pub fn dead_letters(&self) -> u64 {
        self.dead_letters
    }

    pub fn is_full(&self) -> bool {
        self.messages.len() + self.unsynced.len() >= self.settings.messages_max
    }

    /// Whether it takes writes of a row in place of its store.
    pub fn takes(&self, key: KeyId) -> bool {
        self.settings.taken.has(self.settings.data.of(key))
    }

    pub fn is_durable(&self) -> bool {
        self.settings.is_durable
    }

    pub fn service_time(&self, stream: &mut Stream) -> SimDuration {
        self.settings.service.sample(stream)
    }

    pub fn on_start<P: FrontHost>(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        journal.messages.iter().for_each(|(number, event)| self.insert(*number, *event));
        self.dead_letters = journal.dead_letters;
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    /// Somebody sends a message.
    pub fn on_request<P: FrontHost>(&mut self, from: NodeId, event: Request, ctx: &mut Context<P>) {
        if !event.is_write() {
            return ctx.send(from, Response::failed(event.id, Cause::NoBackend));
        }
        if self.is_full() || self.unsynced.len() >= UNSYNCED_MAX || ctx.disk_falls_behind() {
            return ctx.send(from, Response::failed(event.id, Cause::Overloaded));
        }
        // Later than any that it gave before it crashed.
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
        self.messages.insert(number, Message { event, deliveries: 0 });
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

    /// Takes a message out, and writes down why.
    fn remove<P: FrontHost>(&mut self, number: u64, record: JournalRecord, ctx: &mut Context<P>) {
        let Some(Message { event, .. }) = self.messages.remove(&number) else { return };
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
        match *message {
            FeedMessage::Receive { ticket } => {
                self.receivers.push_back((from, ticket, ctx.monotonic() + RECEIVE_WAIT))
            }
            FeedMessage::Delete { number } => self.remove(number, JournalRecord::Message(number, None), ctx),
            FeedMessage::DeleteAll { ref numbers } => {
                numbers
                    .iter()
                    .for_each(|number| self.remove(*number, JournalRecord::Message(*number, None), ctx));
            }
            _ => {}
        }
        self.deliver(ctx);
    }

    /// A worker's process is gone.
    pub fn on_reset(&mut self, worker: NodeId) {
        self.receivers.retain(|(node, ..)| *node != worker);
    }

    fn deliver<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        while let Some(&(worker, ticket, _)) = self.receivers.front()
            && let Some(number) = self.visible.pop_first()
        {
            let Some(message) = self.messages.get_mut(&number) else { continue };
            self.receivers.pop_front();
            self.redelivered += u64::from(message.deliveries > 0);
            message.deliveries += 1;
            self.hidden.push_back((ctx.monotonic() + self.settings.visibility, number));
            ctx.send(worker, FeedMessage::Received { ticket, message: Some((number, message.event)) });
        }
    }

    pub fn on_tick<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        while let Some((_, number)) = self.hidden.pop_front_if(|(until, _)| *until <= now) {
            let Some(message) = self.messages.get(&number) else { continue };
            if self.settings.deliveries_max.is_some_and(|most| message.deliveries >= most) {
                self.remove(number, JournalRecord::DeadLetter(number), ctx);
                self.dead_letters += 1;
                ctx.output(FrontEvent::DeadLetter { queue: ctx.id() });
            } else {
                self.visible.insert(number);
            }
        }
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
        self.service_time(stream)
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

    fn reset(&mut self, peer: NodeId, _: &mut Context<P>) {
        self.on_reset(peer);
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
        let messages: Vec<&Request> = match at.is_up {
            true => self.messages().map(|(_, event)| event).collect(),
            false => Journal::on(at.disk).messages.values().collect(),
        };
        let (key, is_tally) = (at.key, at.is_tally);
        for value in messages
            .into_iter()
            .filter(|event| event.key == key)
            .filter_map(|event| Value::of_request(event, is_tally))
        {
            at.push(value, Keeping::Logged { is_committed: true });
        }
        false
    }
}
