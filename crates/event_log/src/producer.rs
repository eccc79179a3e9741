//! A producer: what a process has in it that writes to a log.
//!
//! Models Kafka 4.0's (`RecordAccumulator` and `Sender`). Events of one partition travel in batches: a batch goes when it
//! is full or its first event has waited for the linger time, and no more batches are under way than may be, so that
//! batches grow when the log is slow. A batch that is not answered in time is sent again, to the next replica of the
//! partition, and so is one whose connection is refused or reset; after the delivery time-out it is given up.
//!
//! ```text
//! events ─► partition 0 │ waiting ▒▒▒▒ │ under way [7] [6] [5] ─► its leader
//!           partition 1 │ waiting ▒    │ under way [3]         ─► its leader
//! ```
//!
//! Idempotence (KIP-98): batches have their producer's number and follow each other in sequence; up to five are
//! under way, sent in order, and sent again in order. It needs acknowledgement by a majority, as Kafka demands.
//! Without it one batch is under way, so that order is kept, and one that is sent again may be there twice.
//!
//! When a batch is given up nobody knows whether it is in the log. Those behind it keep their numbers until they
//! are answered or given up, and nothing new is sent meanwhile; then the producer takes a new number and begins
//! with sequence 1, so that no hole is left (Kafka raises the producer's epoch in its place, KIP-360). One that
//! the log refuses to take next although all before it are answered is given up too: the log has lost what came
//! before. Kafka would send it under the new epoch, and could have it twice.
//!
//! A producer that waits for no answer does not see who leads: it asks from time to time (Kafka's learns it from
//! broken connections, and sooner).

use super::batch::Batch;
use super::message::{LogEvent, LogHost, LogMessage, LogRefusal, LogTimer, ProducerTimer};
use super::replicas_of;
use super::settings::{Acks, Log, Producing};
use crate::holding::visit_batch;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_workload::holding::{Custody, Holder, Medium, Visit, visit_writes};
use faultline_workload::operation::{Cause, Request};
use std::collections::VecDeque;
use std::rc::Rc;

/// Batches of an idempotent producer under way to a partition (`max.in.flight.requests.per.connection`).
const BATCHES_MAX: usize = super::producers::BATCHES_KNOWN;
/// Requests under way to all partitions.
const REQUESTS_MAX: usize = 65_536;
/// What a broker refused is tried again after this (`retry.backoff.ms`).
const BACKOFF: SimDuration = SimDuration::from_ms(100);

/// What has become of an event.
#[derive(Clone, Copy, Debug)]
pub enum Fate {
    /// It is in the log, at this offset.
    Written(u64),
    /// It waited for too long, and was never sent.
    NeverSent(Cause),
    /// Nobody knows.
    Unknown(Cause),
}

/// Is told of every event what has become of it, with whoever had it written.
pub type Told<'t, P> = &'t mut dyn FnMut(&Request, NodeId, Fate, &mut Context<P>);

/// An event and whoever waits for it.
#[derive(Clone, Copy)]
struct Waiting {
    event: Request,
    caller: NodeId,
    since: SimTime,
}

/// A batch that the log has not answered.
#[derive(Clone)]
struct Sent {
    batch: Rc<Batch>,
    callers: Rc<[NodeId]>,
    /// When its first event came.
    since: SimTime,
    /// Of the request that it is under way with, if it is.
    ticket: Option<Ticket>,
    /// Whether all before it were answered when it was sent.
    was_first: bool,
    /// It goes when all before it are answered: sent earlier it was refused.
    waits_for_turn: bool,
}

/// What a producer has for one partition.
#[derive(Clone)]
struct Lane {
    waiting: VecDeque<Waiting>,
    /// The first of them has waited long enough.
    is_due: bool,
    /// Counts linger timers, so that an old one is known.
    lingers: u32,
    under_way: VecDeque<Sent>,
    producer: u64,
    sequence: u32,
    /// The log has answered a batch of this producer: until then it would take any for the first.
    is_known: bool,
    /// A batch was given up: nothing new is sent until nothing is under way, and then with a new number.
    has_hole: bool,
    /// Whom it takes for the leader, among the replicas.
    leader: NodeId,
    /// Refused since something was taken.
    refusals: u32,
    again_at: SimTime,
    /// Why events are given up here, as far as the last answer says.
    obstacle: Cause,
}

/// A request under way: its partition and batch.
#[derive(Clone, Copy)]
struct Asked {
    partition: u16,
    sequence: u32,
}

/// One producer.
#[derive(Clone)]
pub struct Producer {
    log: Rc<Log>,
    settings: Producing,
    index: usize,
    lanes: Vec<Lane>,
    requests: PendingTable<Asked>,
    /// Events that it holds.
    held: usize,
    /// Numbers that it had so far.
    producers: u32,
    is_retry_armed: bool,
    /// Its place among the producers of its process.
    slot: u8,
}

impl Producer {
    /// No two producers of a log have the same `index`.
    pub fn new(log: Rc<Log>, settings: Producing, index: usize) -> Producer {
        let lanes = (0..log.partitions).map(|partition| Lane::new(&log, partition)).collect();
        Producer {
            requests: PendingTable::new(settings.request_timeout, REQUESTS_MAX),
            log,
            settings,
            index,
            lanes,
            held: 0,
            producers: 0,
            is_retry_armed: false,
            slot: 0,
        }
    }

    /// The same as a further producer of a process. Its timers and tickets differ from those of the other slots, and from the
    /// tickets of a consumer of the same log.
    pub fn in_slot(self, slot: u8) -> Producer {
        Producer { slot, ..self }
    }

    /// Whether a node is a broker of its log.
    pub fn writes_to(&self, broker: NodeId) -> bool {
        self.log.brokers.contains(&broker)
    }

    /// Whether it has set this timer.
    pub fn owns(&self, timer: LogTimer) -> bool {
        self.slot == if let LogTimer::OfProducer { slot, .. } = timer { slot } else { 0 }
    }

    /// Events that it has taken and not answered.
    pub fn held(&self) -> usize {
        self.held
    }

    /// For each event that it holds, the broker that it waits for.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        let held = |lane: &Lane| {
            lane.waiting.len() + lane.under_way.iter().map(|sent| sent.callers.len()).sum::<usize>()
        };
        self.lanes.iter().flat_map(move |lane| std::iter::repeat_n(lane.leader, held(lane)))
    }

    pub fn partitions(&self) -> u16 {
        self.log.partitions
    }

    /// The partition of all events about one thing.
    pub fn partition_of(&self, thing: u64) -> u16 {
        self.log.partition_of(thing)
    }

    fn is_idempotent(&self) -> bool {
        self.settings.is_idempotent && self.settings.acks == Acks::All
    }

    pub fn on_start<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        self.requests.restarted(ctx.incarnation() ^ u32::from(self.slot) << 24);
        if self.is_idempotent() {
            for partition in 0..self.lanes.len() {
                self.renew(partition, ctx);
            }
        }
        if self.settings.acks == Acks::None {
            self.arm_retry(self.settings.request_timeout, ctx);
        }
    }

    /// Another number, which no run of any producer ever had.
    fn renew<P: LogHost>(&mut self, partition: usize, ctx: &mut Context<P>) {
        self.producers += 1;
        let run = u64::from(ctx.incarnation() & 0xFFF_FFFF);
        let lane = &mut self.lanes[partition];
        lane.producer = (self.index as u64 + 1) << 52 | run << 24 | u64::from(self.producers & 0xFF_FFFF);
        lane.sequence = 0;
        lane.is_known = false;
        lane.has_hole = false;
    }

    /// Brings an event to a partition.
    pub fn write<P: LogHost>(
        &mut self,
        partition: u16,
        event: Request,
        caller: NodeId,
        ctx: &mut Context<P>,
    ) {
        self.held += 1;
        let lane = &mut self.lanes[usize::from(partition)];
        lane.waiting.push_back(Waiting { event, caller, since: ctx.monotonic() });
        if lane.waiting.len() == 1 {
            self.linger(partition, ctx);
        }
        self.pump(partition, ctx);
    }

    /// Waits until the first event that waits has waited long enough.
    fn linger<P: LogHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let lane = &mut self.lanes[usize::from(partition)];
        lane.lingers = lane.lingers.wrapping_add(1);
        let due = lane.waiting.front().map(|first| first.since + self.settings.linger);
        lane.is_due = due.is_some_and(|due| due <= ctx.monotonic());
        if let Some(due) = due.filter(|_| !lane.is_due) {
            ctx.set_timer_at(
                due,
                ProducerTimer::Linger { partition, number: lane.lingers }.in_slot(self.slot),
            );
        }
    }

    // Batches.

    /// Sends what can be sent to a partition.
    fn pump<P: LogHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let place = usize::from(partition);
        if self.lanes[place].has_hole && self.lanes[place].under_way.is_empty() {
            self.renew(place, ctx);
        }
        let again_at = self.lanes[place].again_at;
        if ctx.monotonic() < again_at {
            self.arm_retry(again_at.since(ctx.monotonic()), ctx);
            return;
        }
        while self.gather(partition, ctx) {}
        for number in 0..self.lanes[place].under_way.len() {
            let sent = &self.lanes[place].under_way[number];
            if sent.ticket.is_some() {
                continue;
            }
            if sent.waits_for_turn && number > 0 {
                break;
            }
            self.send(partition, number, ctx);
        }
        if let Some(at) = self.requests.arm() {
            ctx.set_timer_at(at, ProducerTimer::TimeOut.in_slot(self.slot));
        }
    }

    /// Makes a batch of what waits, if it is time and there may be one more; whether it did.
    fn gather<P: LogHost>(&mut self, partition: u16, ctx: &mut Context<P>) -> bool {
        let (events_max, acks) = (self.settings.batch_events.max(1), self.settings.acks);
        let is_idempotent = self.is_idempotent();
        let lane = &mut self.lanes[usize::from(partition)];
        let batches_max = if is_idempotent && lane.is_known { BATCHES_MAX } else { 1 };
        let is_time = lane.waiting.len() >= events_max || (lane.is_due && !lane.waiting.is_empty());
        if !is_time || lane.has_hole || (lane.under_way.len() >= batches_max && acks != Acks::None) {
            return false;
        }
        let count = lane.waiting.len().min(events_max);
        let taken: Vec<Waiting> = lane.waiting.drain(..count).collect();
        lane.sequence += 1;
        let events = taken.iter().map(|waiting| waiting.event);
        let batch = Rc::new(Batch::new(lane.producer, lane.sequence, events));
        if acks == Acks::None {
            self.held -= count;
            let (leader, ticket) = (lane.leader, Ticket::default());
            ctx.send(leader, LogMessage::Produce { ticket, partition, batch, acks });
        } else {
            lane.under_way.push_back(Sent {
                batch,
                callers: taken.iter().map(|waiting| waiting.caller).collect(),
                since: taken[0].since,
                ticket: None,
                was_first: false,
                waits_for_turn: false,
            });
        }
        self.linger(partition, ctx);
        true
    }

    fn send<P: LogHost>(&mut self, partition: u16, number: usize, ctx: &mut Context<P>) {
        let lane = &mut self.lanes[usize::from(partition)];
        let sent = &mut lane.under_way[number];
        let asked = Asked { partition, sequence: sent.batch.sequence };
        // With that many under way the next one waits until one has timed out.
        let Ok(ticket) = self.requests.insert(ctx.monotonic(), asked) else {
            return;
        };
        sent.ticket = Some(ticket);
        sent.was_first = number == 0;
        let acks = if sent.batch.is_question() { Acks::Leader } else { self.settings.acks };
        let batch = Rc::clone(&sent.batch);
        ctx.send(lane.leader, LogMessage::Produce { ticket, partition, batch, acks });
    }

    /// Everything under way to a partition is to be sent again, in order.
    fn call_back(&mut self, partition: u16) {
        for sent in &mut self.lanes[usize::from(partition)].under_way {
            sent.ticket.take().map(|ticket| self.requests.remove(ticket));
            sent.waits_for_turn = false;
        }
    }

    /// A broker has answered a request.
    pub fn on_produced<P: LogHost>(
        &mut self,
        ticket: Ticket,
        outcome: Result<u64, LogRefusal>,
        told: Told<P>,
        ctx: &mut Context<P>,
    ) {
        let Some(Asked { partition, sequence }) = self.requests.remove(ticket) else {
            return;
        };
        let lane = &mut self.lanes[usize::from(partition)];
        let Some(number) = lane.under_way.iter().position(|sent| sent.batch.sequence == sequence) else {
            return;
        };
        match outcome {
            Ok(base) => {
                lane.refusals = 0;
                lane.is_known = true;
                lane.obstacle = Cause::TimedOut;
                if let Some(sent) = lane.under_way.remove(number) {
                    self.held -= sent.callers.len();
                    for ((event, caller), offset) in
                        sent.batch.events.iter().zip(sent.callers.iter()).zip(base..)
                    {
                        told(&event, *caller, Fate::Written(offset), ctx);
                    }
                }
            }
            Err(refusal) => self.on_refused(partition, number, refusal, told, ctx),
        }
        self.pump(partition, ctx);
    }

    fn on_refused<P: LogHost>(
        &mut self,
        partition: u16,
        number: usize,
        refusal: LogRefusal,
        told: Told<P>,
        ctx: &mut Context<P>,
    ) {
        let place = usize::from(partition);
        let lane = &mut self.lanes[place];
        lane.under_way[number].ticket = None;
        lane.obstacle =
            if refusal == LogRefusal::TooFewInSync { Cause::NotEnoughReplicas } else { Cause::TimedOut };
        match refusal {
            LogRefusal::OutOfSequence if lane.under_way[number].was_first => {
                self.give_up(partition, 0, told, ctx);
            }
            LogRefusal::OutOfSequence => lane.under_way[number].waits_for_turn = true,
            LogRefusal::NotLeader { hint } => {
                lane.refusals += 1;
                let is_known = hint.filter(|hint| *hint != lane.leader && lane.refusals == 1);
                if is_known.is_none() {
                    // Nobody knows, or two send it to each other.
                    lane.again_at = ctx.monotonic() + BACKOFF;
                }
                lane.leader = hint.unwrap_or_else(|| next_replica(&self.log, partition, lane.leader));
                self.call_back(partition);
            }
            _ => {
                lane.again_at = ctx.monotonic() + BACKOFF;
                self.call_back(partition);
            }
        }
        self.expire(partition, told, ctx);
    }

    /// Gives the batches up that have taken too long, and events that waited for too long.
    fn expire<P: LogHost>(&mut self, partition: u16, told: Told<P>, ctx: &mut Context<P>) {
        let (now, timeout) = (ctx.monotonic(), self.settings.delivery_timeout);
        let place = usize::from(partition);
        while let Some(number) =
            self.lanes[place].under_way.iter().position(|sent| now.since(sent.since) >= timeout)
        {
            self.give_up(partition, number, told, ctx);
        }
        let mut lost = 0;
        let Lane { waiting, obstacle, .. } = &mut self.lanes[place];
        while let Some(late) = waiting.pop_front_if(|waiting| now.since(waiting.since) >= timeout) {
            told(&late.event, late.caller, Fate::NeverSent(*obstacle), ctx);
            lost += 1;
        }
        self.held -= lost;
        if lost > 0 {
            ctx.output(LogEvent::BatchLost { node: ctx.id(), events: lost as u32 });
        }
    }

    /// Nobody knows what has become of a batch.
    fn give_up<P: LogHost>(&mut self, partition: u16, number: usize, told: Told<P>, ctx: &mut Context<P>) {
        let is_idempotent = self.is_idempotent();
        let lane = &mut self.lanes[usize::from(partition)];
        let Some(sent) = lane.under_way.remove(number) else {
            return;
        };
        lane.has_hole |= is_idempotent;
        self.held -= sent.callers.len();
        sent.ticket.map(|ticket| self.requests.remove(ticket));
        for (event, caller) in sent.batch.events.iter().zip(sent.callers.iter()) {
            told(&event, *caller, Fate::Unknown(lane.obstacle), ctx);
        }
        if !sent.callers.is_empty() {
            ctx.output(LogEvent::BatchLost { node: ctx.id(), events: sent.callers.len() as u32 });
        }
    }

    // Timers.

    pub fn on_timer<P: LogHost>(&mut self, timer: LogTimer, told: Told<P>, ctx: &mut Context<P>) {
        match timer {
            LogTimer::Linger { partition, number } => {
                let lane = &mut self.lanes[usize::from(partition)];
                if lane.lingers == number {
                    lane.is_due = true;
                    self.pump(partition, ctx);
                }
            }
            LogTimer::TimeOut => self.on_time_out(told, ctx),
            LogTimer::Retry => {
                self.is_retry_armed = false;
                if self.settings.acks == Acks::None {
                    self.ask_who_leads(ctx);
                }
                for partition in 0..self.log.partitions {
                    self.expire(partition, told, ctx);
                    self.pump(partition, ctx);
                }
            }
            LogTimer::OfProducer { timer, .. } => self.on_timer(timer.in_slot(0), told, ctx),
            LogTimer::Tick => {}
        }
    }

    fn arm_retry<P: LogHost>(&mut self, after: SimDuration, ctx: &mut Context<P>) {
        if !self.is_retry_armed {
            self.is_retry_armed = true;
            ctx.set_timer(after, ProducerTimer::Retry.in_slot(self.slot));
        }
    }

    /// Brokers that did not answer in time: connections to them are closed, and others tried.
    fn on_time_out<P: LogHost>(&mut self, told: Told<P>, ctx: &mut Context<P>) {
        self.requests.timer_fired();
        while let Some(Asked { partition, sequence }) = self.requests.pop_expired(ctx.monotonic()) {
            let lane = &mut self.lanes[usize::from(partition)];
            if lane.under_way.iter().any(|sent| sent.batch.sequence == sequence) {
                ctx.reconnect(lane.leader);
                self.try_next_replica(partition, told, ctx);
            }
        }
        if let Some(at) = self.requests.arm() {
            ctx.set_timer_at(at, ProducerTimer::TimeOut.in_slot(self.slot));
        }
    }

    /// A broker has refused or reset the connection: its partitions try their next replicas, after the back-off.
    pub fn on_disconnected<P: LogHost>(&mut self, broker: NodeId, told: Told<P>, ctx: &mut Context<P>) {
        for partition in 0..self.log.partitions {
            let lane = &mut self.lanes[usize::from(partition)];
            if lane.leader == broker {
                lane.again_at = ctx.monotonic() + BACKOFF;
                self.try_next_replica(partition, told, ctx);
            }
        }
    }

    fn try_next_replica<P: LogHost>(&mut self, partition: u16, told: Told<P>, ctx: &mut Context<P>) {
        let lane = &mut self.lanes[usize::from(partition)];
        lane.leader = next_replica(&self.log, partition, lane.leader);
        lane.refusals = 0;
        self.call_back(partition);
        self.expire(partition, told, ctx);
        self.pump(partition, ctx);
    }

    /// Where no answer is waited for: a batch without events goes to each partition, and is answered.
    fn ask_who_leads<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        for lane in self.lanes.iter_mut().filter(|lane| lane.under_way.is_empty()) {
            lane.sequence += 1;
            lane.under_way.push_back(Sent {
                batch: Rc::new(Batch::new(0, lane.sequence, [])),
                callers: Rc::from([]),
                since: ctx.monotonic(),
                ticket: None,
                was_first: false,
                waits_for_turn: false,
            });
        }
        self.arm_retry(self.settings.request_timeout, ctx);
    }
}

impl Lane {
    fn new(log: &Log, partition: u16) -> Lane {
        Lane {
            waiting: VecDeque::new(),
            is_due: false,
            lingers: 0,
            under_way: VecDeque::new(),
            producer: 0,
            sequence: 0,
            is_known: false,
            has_hole: false,
            leader: replicas_of(log, partition).next().expect("a partition has replicas"),
            refusals: 0,
            again_at: SimTime::ZERO,
            obstacle: Cause::TimedOut,
        }
    }
}

/// The replica to try after this one.
fn next_replica(log: &Log, partition: u16, after: NodeId) -> NodeId {
    let mut replicas = replicas_of(log, partition).skip_while(|node| *node != after).skip(1);
    let next = replicas.next().or_else(|| replicas_of(log, partition).next());
    next.expect("a partition has replicas")
}

impl Holder for Producer {
    type Disk = ();

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        for lane in &self.lanes {
            visit_writes(lane.waiting.iter().map(|waiting| &waiting.event), Custody::InTransit, visit);
            lane.under_way.iter().for_each(|sent| visit_batch(&sent.batch, Custody::InTransit, None, visit));
        }
    }
}
