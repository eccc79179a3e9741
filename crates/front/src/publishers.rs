//! The producers of a process: one for each event log that it writes to.

use crate::message::FrontHost;
use crate::settings::Publishing;
use faultline_describe::trace::Waiting;
use faultline_engine::{Context, NodeId, Ticket};
use faultline_event_log::message::{LogRefusal, LogTimer};
use faultline_event_log::producer::{DeliveryOutcome, OnDelivery, Producer};
use faultline_workload::holding::{Holder, Medium, Visit};
use faultline_workload::operation::{OperationId, Request};
use std::rc::Rc;

/// The outcome of publishing an event: the index of its log, its operation ID, and its fate.
pub(crate) type Published = (usize, OperationId, DeliveryOutcome);

#[derive(Clone)]
pub(crate) struct Publishers(Vec<Producer>);

impl Publishers {
    /// Creates one producer per log, numbered from `first_slot`. A consumer that writes to the log that it
    /// reads starts at slot 1, to tell the replies apart.
    pub fn new<'s>(logs: impl Iterator<Item = &'s Publishing>, node: NodeId, first_slot: u8) -> Publishers {
        let producer = |(to, slot): (&Publishing, u8)| {
            Producer::new(Rc::clone(&to.log), to.producing, node.index()).in_slot(slot)
        };
        Publishers(logs.zip(first_slot..).map(producer).collect())
    }

    /// Returns the broker that each unacknowledged event waits for.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.0.iter().flat_map(Producer::awaited)
    }

    pub fn visit_waiting(&self, visit: &mut dyn FnMut(OperationId, Waiting)) {
        self.0.iter().for_each(|producer| producer.visit_waiting(visit));
    }

    pub fn pending(&self, visit: Visit) {
        self.0.iter().for_each(|producer| producer.pending(Medium::Memory, visit));
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.0.iter_mut().for_each(|producer| producer.on_start(ctx));
    }

    /// Publishes an event to its key's partition, shifted by `further` partitions.
    pub fn write<P: FrontHost>(
        &mut self,
        (log, further): (usize, u8),
        event: Request,
        caller: NodeId,
        ctx: &mut Context<P>,
    ) {
        let producer = &mut self.0[log];
        let partition =
            (producer.partition_of(event.key.into()) + u16::from(further)) % producer.partitions();
        producer.write(partition, event, caller, ctx);
    }

    pub fn on_produced<P: FrontHost>(
        &mut self,
        broker: NodeId,
        (ticket, outcome): (Ticket, Result<u64, LogRefusal>),
        ctx: &mut Context<P>,
    ) -> Vec<Published> {
        let act = |producer: &mut Producer, on_delivery: OnDelivery<P>, ctx: &mut Context<P>| {
            producer.on_produced(ticket, outcome, on_delivery, ctx)
        };
        self.with(|producer| producer.writes_to(broker), act, ctx)
    }

    pub fn on_timer<P: FrontHost>(&mut self, timer: LogTimer, ctx: &mut Context<P>) -> Vec<Published> {
        self.with(
            |producer| producer.owns(timer),
            |producer, on_delivery, ctx| producer.on_timer(timer, on_delivery, ctx),
            ctx,
        )
    }

    /// Handles a connection that a broker has refused or reset. Returns the events whose outcome this
    /// decides.
    pub fn on_disconnected<P: FrontHost>(&mut self, node: NodeId, ctx: &mut Context<P>) -> Vec<Published> {
        self.with(
            |producer| producer.writes_to(node),
            |producer, on_delivery, ctx| producer.on_disconnected(node, on_delivery, ctx),
            ctx,
        )
    }

    fn with<P: FrontHost>(
        &mut self,
        is_meant: impl Fn(&Producer) -> bool,
        act: impl FnOnce(&mut Producer, OnDelivery<P>, &mut Context<P>),
        ctx: &mut Context<P>,
    ) -> Vec<Published> {
        let mut ended = Vec::new();
        if let Some((log, producer)) = self.0.iter_mut().enumerate().find(|(_, producer)| is_meant(producer))
        {
            act(producer, &mut |event, _, outcome, _| ended.push((log, event.id, outcome)), ctx);
        }
        ended
    }
}
