//! A producer: the client that a process embeds to write to a log.
//!
//! Models the producer of Kafka 4.0 (`RecordAccumulator` and `Sender`). Events are batched by partition. A
//! batch is sent when it is full, or when its first event has waited for the linger time. The number of
//! in-flight batches is limited, so batches grow when the log is slow. After a request time-out or a refused
//! or reset connection, a batch is resent to the partition's next replica. After the delivery time-out, it is
//! abandoned.
//!
//! ```text
//! events ─► partition 0 │ waiting ▒▒▒▒ │ in flight [7] [6] [5] ─► its leader
//!           partition 1 │ waiting ▒    │ in flight [3]         ─► its leader
//! ```
//!
//! Idempotence (KIP-98): batches carry a producer id and a sequence number. Up to five are in flight, and
//! they are sent and resent in order. As in Kafka, this requires `acks=all`. Without idempotence, one batch
//! is in flight so that order is kept, and a resent batch may be duplicated.
//!
//! An abandoned batch may or may not be in the log. Later batches keep their sequence numbers until they are
//! answered or abandoned, and nothing new is sent meanwhile. The producer then takes a new id and restarts at
//! sequence 1, so that no gap remains (Kafka raises the producer's epoch instead, KIP-360). A batch that is
//! refused as out of sequence although all earlier ones were answered is abandoned too, because the log has
//! lost its predecessors. Kafka would resend it under the new epoch, and could duplicate it.
//!
//! With `acks=0`, a producer gets no replies that reveal the leader, so it probes periodically (Kafka's
//! learns sooner, from closed connections).

use super::batch::Batch;
use super::message::{LogEvent, LogHost, LogMessage, LogRefusal, LogTimer, ProducerTimer};
use super::replicas_of;
use super::settings::{Acks, Log, Producing};
use crate::holding::visit_batch;
use faultline_describe::trace;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_workload::holding::{Custody, Holder, Medium, Visit, visit_writes};
use faultline_workload::operation::{Cause, OperationId, Request};
use std::collections::VecDeque;
use std::rc::Rc;

/// Maximum number of an idempotent producer's in-flight batches for one partition
/// (`max.in.flight.requests.per.connection`).
const BATCHES_MAX: usize = super::producers::BATCHES_KNOWN;
/// Maximum number of a producer's in-flight requests, over all partitions.
const REQUESTS_MAX: usize = 65_536;
/// A producer's backoff before it retries a refused batch (`retry.backoff.ms`).
const BACKOFF: SimDuration = SimDuration::from_ms(100);

/// The outcome of delivering one event to the log.
#[derive(Clone, Copy, Debug)]
pub enum DeliveryOutcome {
    /// The event is in the log, at this offset.
    Written(u64),
    /// The event reached its delivery time-out before it was ever sent.
    NeverSent(Cause),
    /// The event was sent but never acknowledged, so it may or may not be in the log.
    Unknown(Cause),
}

/// A callback that receives each event's delivery outcome, and the node that submitted the event.
pub type OnDelivery<'t, P> = &'t mut dyn FnMut(&Request, NodeId, DeliveryOutcome, &mut Context<P>);

/// An event that waits to be batched, and the caller that awaits its outcome.
#[derive(Clone, Copy)]
struct Waiting {
    event: Request,
    caller: NodeId,
    since: SimTime,
}

/// A batch that the log has not acknowledged yet.
#[derive(Clone)]
struct PendingBatch {
    batch: Rc<Batch>,
    callers: Rc<[NodeId]>,
    /// When the batch's first event was submitted.
    since: SimTime,
    /// The ticket of the batch's in-flight request, or `None` if the batch waits to be sent.
    ticket: Option<Ticket>,
    /// Whether all earlier batches had been answered when this batch was sent.
    was_first: bool,
    /// Whether the batch was refused as out of sequence, and now waits until all earlier batches are
    /// answered.
    waits_for_turn: bool,
}

/// A producer's queue and in-flight batches for one partition.
#[derive(Clone)]
struct PartitionQueue {
    waiting: VecDeque<Waiting>,
    /// Whether the oldest waiting event has reached the linger time.
    is_due: bool,
    /// Serial number of the current linger timer, used to ignore stale timers.
    lingers: u32,
    in_flight: VecDeque<PendingBatch>,
    producer: u64,
    sequence: u32,
    /// Whether the log has acknowledged a batch under this producer id. Until then it accepts any sequence
    /// number, so only one batch may be in flight.
    is_known: bool,
    /// Whether an abandoned batch left a gap in the sequence. New batches wait until none is in flight, and
    /// then use a new producer id.
    has_hole: bool,
    /// The broker that is believed to lead the partition.
    leader: NodeId,
    /// Number of `NotLeader` refusals since the last acknowledged batch.
    refusals: u32,
    again_at: SimTime,
    /// The failure cause to report if the producer gives up on these events, based on the broker's last
    /// reply.
    obstacle: Cause,
}

/// The partition and batch sequence number of an in-flight produce request.
#[derive(Clone, Copy)]
struct ProduceRequest {
    partition: u16,
    sequence: u32,
}

/// A Kafka-style producer, which batches events and delivers them to a log's partitions.
#[derive(Clone)]
pub struct Producer {
    log: Rc<Log>,
    settings: Producing,
    index: usize,
    lanes: Vec<PartitionQueue>,
    requests: PendingTable<ProduceRequest>,
    /// Number of accepted events whose outcome has not been reported yet.
    held: usize,
    /// Number of producer ids that this producer has allocated since it started.
    producers: u32,
    is_retry_armed: bool,
    /// This producer's index among the producers of its process.
    slot: u8,
}

impl Producer {
    /// Creates a producer. `index` must be unique among the producers of a log.
    pub fn new(log: Rc<Log>, settings: Producing, index: usize) -> Producer {
        let lanes = (0..log.partitions).map(|partition| PartitionQueue::new(&log, partition)).collect();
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

    /// Marks this as an additional producer in its process, so that its timers and request ids do not collide
    /// with those of the process's other producers, or of a consumer of the same log.
    pub fn in_slot(self, slot: u8) -> Producer {
        Producer { slot, ..self }
    }

    /// Returns whether `broker` belongs to the log that this producer writes to.
    pub fn writes_to(&self, broker: NodeId) -> bool {
        self.log.brokers.contains(&broker)
    }

    /// Returns whether this producer set `timer`.
    pub fn owns(&self, timer: LogTimer) -> bool {
        self.slot == if let LogTimer::OfProducer { slot, .. } = timer { slot } else { 0 }
    }

    /// Returns the number of accepted events whose outcome has not been reported yet.
    pub fn held(&self) -> usize {
        self.held
    }

    /// Returns the broker that each undelivered event waits for, once for each event.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        let held = |lane: &PartitionQueue| {
            lane.waiting.len() + lane.in_flight.iter().map(|sent| sent.callers.len()).sum::<usize>()
        };
        self.lanes.iter().flat_map(move |lane| std::iter::repeat_n(lane.leader, held(lane)))
    }

    /// Reports the events that wait for their batch to fill, for earlier batches, or for a retry.
    pub fn visit_waiting(&self, visit: &mut dyn FnMut(OperationId, trace::Waiting)) {
        for lane in &self.lanes {
            let unsent = lane.in_flight.iter().filter(|sent| sent.ticket.is_none());
            let events = unsent.flat_map(|sent| sent.batch.events.iter());
            for event in events.chain(lane.waiting.iter().map(|waiting| waiting.event)) {
                visit(event.id, trace::Waiting::Log(self.log.brokers[0]));
            }
        }
    }

    pub fn partitions(&self) -> u16 {
        self.log.partitions
    }

    /// Returns the partition for all events with the key `thing`.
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

    /// Takes a new, globally unique producer id for a partition, and restarts the sequence numbers.
    fn renew<P: LogHost>(&mut self, partition: usize, ctx: &mut Context<P>) {
        self.producers += 1;
        let run = u64::from(ctx.incarnation() & 0xFFF_FFFF);
        let lane = &mut self.lanes[partition];
        lane.producer = (self.index as u64 + 1) << 52 | run << 24 | u64::from(self.producers & 0xFF_FFFF);
        lane.sequence = 0;
        lane.is_known = false;
        lane.has_hole = false;
    }

    /// Queues an event for delivery to a partition.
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

    /// Starts the linger timer for a partition's oldest waiting event.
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

    /// Forms and sends all batches that are ready for a partition.
    fn pump<P: LogHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let place = usize::from(partition);
        if self.lanes[place].has_hole && self.lanes[place].in_flight.is_empty() {
            self.renew(place, ctx);
        }
        let again_at = self.lanes[place].again_at;
        if ctx.monotonic() < again_at {
            self.arm_retry(again_at.since(ctx.monotonic()), ctx);
            return;
        }
        while self.gather(partition, ctx) {}
        for number in 0..self.lanes[place].in_flight.len() {
            let sent = &self.lanes[place].in_flight[number];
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

    /// Forms a batch from the waiting events, if one is due and the in-flight limit allows. Returns whether a
    /// batch was formed.
    fn gather<P: LogHost>(&mut self, partition: u16, ctx: &mut Context<P>) -> bool {
        let (events_max, acks) = (self.settings.batch_events.max(1), self.settings.acks);
        let is_idempotent = self.is_idempotent();
        let lane = &mut self.lanes[usize::from(partition)];
        let batches_max = if is_idempotent && lane.is_known { BATCHES_MAX } else { 1 };
        let is_time = lane.waiting.len() >= events_max || (lane.is_due && !lane.waiting.is_empty());
        if !is_time || lane.has_hole || (lane.in_flight.len() >= batches_max && acks != Acks::None) {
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
            lane.in_flight.push_back(PendingBatch {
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
        let sent = &mut lane.in_flight[number];
        let asked = ProduceRequest { partition, sequence: sent.batch.sequence };
        // With the request table full, the batch waits until a request times out.
        let Ok(ticket) = self.requests.insert(ctx.monotonic(), asked) else {
            return;
        };
        sent.ticket = Some(ticket);
        sent.was_first = number == 0;
        let acks = if sent.batch.is_question() { Acks::Leader } else { self.settings.acks };
        let batch = Rc::clone(&sent.batch);
        ctx.send(lane.leader, LogMessage::Produce { ticket, partition, batch, acks });
    }

    /// Cancels a partition's in-flight requests, so that their batches are resent in order.
    fn cancel_in_flight(&mut self, partition: u16) {
        for sent in &mut self.lanes[usize::from(partition)].in_flight {
            sent.ticket.take().map(|ticket| self.requests.remove(ticket));
            sent.waits_for_turn = false;
        }
    }

    /// Handles a broker's reply to a produce request, and reports each event's outcome to `on_delivery`.
    pub fn on_produced<P: LogHost>(
        &mut self,
        ticket: Ticket,
        outcome: Result<u64, LogRefusal>,
        on_delivery: OnDelivery<P>,
        ctx: &mut Context<P>,
    ) {
        let Some(ProduceRequest { partition, sequence }) = self.requests.remove(ticket) else {
            return;
        };
        let lane = &mut self.lanes[usize::from(partition)];
        let Some(number) = lane.in_flight.iter().position(|sent| sent.batch.sequence == sequence) else {
            return;
        };
        match outcome {
            Ok(base) => {
                lane.refusals = 0;
                lane.is_known = true;
                lane.obstacle = Cause::TimedOut;
                if let Some(sent) = lane.in_flight.remove(number) {
                    self.held -= sent.callers.len();
                    for ((event, caller), offset) in
                        sent.batch.events.iter().zip(sent.callers.iter()).zip(base..)
                    {
                        on_delivery(&event, *caller, DeliveryOutcome::Written(offset), ctx);
                    }
                }
            }
            Err(refusal) => self.on_refused(partition, number, refusal, on_delivery, ctx),
        }
        self.pump(partition, ctx);
    }

    fn on_refused<P: LogHost>(
        &mut self,
        partition: u16,
        number: usize,
        refusal: LogRefusal,
        on_delivery: OnDelivery<P>,
        ctx: &mut Context<P>,
    ) {
        let place = usize::from(partition);
        let lane = &mut self.lanes[place];
        lane.in_flight[number].ticket = None;
        lane.obstacle =
            if refusal == LogRefusal::TooFewInSync { Cause::NotEnoughReplicas } else { Cause::TimedOut };
        match refusal {
            LogRefusal::OutOfSequence if lane.in_flight[number].was_first => {
                self.give_up(partition, 0, on_delivery, ctx);
            }
            LogRefusal::OutOfSequence => lane.in_flight[number].waits_for_turn = true,
            LogRefusal::NotLeader { hint } => {
                lane.refusals += 1;
                let is_known = hint.filter(|hint| *hint != lane.leader && lane.refusals == 1);
                if is_known.is_none() {
                    // The leader is unknown, or two brokers redirect to each other.
                    lane.again_at = ctx.monotonic() + BACKOFF;
                }
                lane.leader = hint.unwrap_or_else(|| next_replica(&self.log, partition, lane.leader));
                self.cancel_in_flight(partition);
            }
            _ => {
                lane.again_at = ctx.monotonic() + BACKOFF;
                self.cancel_in_flight(partition);
            }
        }
        self.expire(partition, on_delivery, ctx);
    }

    /// Abandons a partition's batches and waiting events that have exceeded the delivery time-out.
    fn expire<P: LogHost>(&mut self, partition: u16, on_delivery: OnDelivery<P>, ctx: &mut Context<P>) {
        let (now, timeout) = (ctx.monotonic(), self.settings.delivery_timeout);
        let place = usize::from(partition);
        while let Some(number) =
            self.lanes[place].in_flight.iter().position(|sent| now.since(sent.since) >= timeout)
        {
            self.give_up(partition, number, on_delivery, ctx);
        }
        let mut lost = 0;
        let PartitionQueue { waiting, obstacle, .. } = &mut self.lanes[place];
        while let Some(late) = waiting.pop_front_if(|waiting| now.since(waiting.since) >= timeout) {
            on_delivery(&late.event, late.caller, DeliveryOutcome::NeverSent(*obstacle), ctx);
            lost += 1;
        }
        self.held -= lost;
        if lost > 0 {
            ctx.output(LogEvent::BatchLost { node: ctx.id(), events: lost as u32 });
        }
    }

    /// Abandons a batch, and reports the outcome of its events as unknown.
    fn give_up<P: LogHost>(
        &mut self,
        partition: u16,
        number: usize,
        on_delivery: OnDelivery<P>,
        ctx: &mut Context<P>,
    ) {
        let is_idempotent = self.is_idempotent();
        let lane = &mut self.lanes[usize::from(partition)];
        let Some(sent) = lane.in_flight.remove(number) else {
            return;
        };
        lane.has_hole |= is_idempotent;
        self.held -= sent.callers.len();
        sent.ticket.map(|ticket| self.requests.remove(ticket));
        for (event, caller) in sent.batch.events.iter().zip(sent.callers.iter()) {
            on_delivery(&event, *caller, DeliveryOutcome::Unknown(lane.obstacle), ctx);
        }
        if !sent.callers.is_empty() {
            ctx.output(LogEvent::BatchLost { node: ctx.id(), events: sent.callers.len() as u32 });
        }
    }

    // Timers.

    pub fn on_timer<P: LogHost>(
        &mut self,
        timer: LogTimer,
        on_delivery: OnDelivery<P>,
        ctx: &mut Context<P>,
    ) {
        match timer {
            LogTimer::Linger { partition, number } => {
                let lane = &mut self.lanes[usize::from(partition)];
                if lane.lingers == number {
                    lane.is_due = true;
                    self.pump(partition, ctx);
                }
            }
            LogTimer::TimeOut => self.on_time_out(on_delivery, ctx),
            LogTimer::Retry => {
                self.is_retry_armed = false;
                if self.settings.acks == Acks::None {
                    self.probe_leaders(ctx);
                }
                for partition in 0..self.log.partitions {
                    self.expire(partition, on_delivery, ctx);
                    self.pump(partition, ctx);
                }
            }
            LogTimer::OfProducer { timer, .. } => self.on_timer(timer.in_slot(0), on_delivery, ctx),
            LogTimer::Tick => {}
        }
    }

    fn arm_retry<P: LogHost>(&mut self, after: SimDuration, ctx: &mut Context<P>) {
        if !self.is_retry_armed {
            self.is_retry_armed = true;
            ctx.set_timer(after, ProducerTimer::Retry.in_slot(self.slot));
        }
    }

    /// Handles timed-out produce requests by reconnecting and trying each partition's next replica.
    fn on_time_out<P: LogHost>(&mut self, on_delivery: OnDelivery<P>, ctx: &mut Context<P>) {
        self.requests.timer_fired();
        while let Some(ProduceRequest { partition, sequence }) = self.requests.pop_expired(ctx.monotonic()) {
            let lane = &mut self.lanes[usize::from(partition)];
            if lane.in_flight.iter().any(|sent| sent.batch.sequence == sequence) {
                ctx.reconnect(lane.leader);
                self.try_next_replica(partition, on_delivery, ctx);
            }
        }
        if let Some(at) = self.requests.arm() {
            ctx.set_timer_at(at, ProducerTimer::TimeOut.in_slot(self.slot));
        }
    }

    /// Handles a broker's refused or reset connection: after a backoff, its partitions try their next
    /// replicas.
    pub fn on_disconnected<P: LogHost>(
        &mut self,
        broker: NodeId,
        on_delivery: OnDelivery<P>,
        ctx: &mut Context<P>,
    ) {
        for partition in 0..self.log.partitions {
            let lane = &mut self.lanes[usize::from(partition)];
            if lane.leader == broker {
                lane.again_at = ctx.monotonic() + BACKOFF;
                self.try_next_replica(partition, on_delivery, ctx);
            }
        }
    }

    fn try_next_replica<P: LogHost>(
        &mut self,
        partition: u16,
        on_delivery: OnDelivery<P>,
        ctx: &mut Context<P>,
    ) {
        let lane = &mut self.lanes[usize::from(partition)];
        lane.leader = next_replica(&self.log, partition, lane.leader);
        lane.refusals = 0;
        self.cancel_in_flight(partition);
        self.expire(partition, on_delivery, ctx);
        self.pump(partition, ctx);
    }

    /// Sends an empty batch to each partition to discover its leader, because `acks=0` requests get no reply.
    fn probe_leaders<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        for lane in self.lanes.iter_mut().filter(|lane| lane.in_flight.is_empty()) {
            lane.sequence += 1;
            lane.in_flight.push_back(PendingBatch {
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

impl PartitionQueue {
    fn new(log: &Log, partition: u16) -> PartitionQueue {
        PartitionQueue {
            waiting: VecDeque::new(),
            is_due: false,
            lingers: 0,
            in_flight: VecDeque::new(),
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

/// Returns the replica that follows `after` in a partition's replica list, wrapping around.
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
            lane.in_flight.iter().for_each(|sent| visit_batch(&sent.batch, Custody::InTransit, None, visit));
        }
    }
}
