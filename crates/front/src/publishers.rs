//! The producers of a process: one for each event log that it writes to.

use crate::message::FrontHost;
use crate::settings::Publishing;
use faultline_engine::{Context, NodeId, Ticket};
use faultline_event_log::message::{LogRefusal, LogTimer};
use faultline_event_log::producer::{Fate, Producer, Told};
use faultline_workload::holding::{Holder, Medium, Visit};
use faultline_workload::operation::{OperationId, Request};
use std::rc::Rc;

/// What has become of an event, and the place of its log among those that the process writes to.
pub(crate) type Published = (usize, OperationId, Fate);

#[derive(Clone)]
pub(crate) struct Publishers(Vec<Producer>);

impl Publishers {
    /// A consumer that also writes to the log which it reads begins at slot 1, so that it can tell the answers apart.
    pub fn new<'s>(logs: impl Iterator<Item = &'s Publishing>, node: NodeId, first_slot: u8) -> Publishers {
        let producer = |(to, slot): (&Publishing, u8)| {
            Producer::new(Rc::clone(&to.log), to.producing, node.index()).in_slot(slot)
        };
        Publishers(logs.zip(first_slot..).map(producer).collect())
    }

    /// For each event that they hold, the broker that it waits for.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.0.iter().flat_map(Producer::awaited)
    }

    pub fn pending(&self, visit: Visit) {
        self.0.iter().for_each(|producer| producer.pending(Medium::Memory, visit));
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.0.iter_mut().for_each(|producer| producer.on_start(ctx));
    }

    /// Sends an event to the partition of its row, or so many partitions further on.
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
        let act = |producer: &mut Producer, told: Told<P>, ctx: &mut Context<P>| {
            producer.on_produced(ticket, outcome, told, ctx)
        };
        self.with(|producer| producer.writes_to(broker), act, ctx)
    }

    pub fn on_timer<P: FrontHost>(&mut self, timer: LogTimer, ctx: &mut Context<P>) -> Vec<Published> {
        self.with(
            |producer| producer.owns(timer),
            |producer, told, ctx| producer.on_timer(timer, told, ctx),
            ctx,
        )
    }

    /// A node has refused or reset the connection.
    pub fn on_disconnected<P: FrontHost>(&mut self, node: NodeId, ctx: &mut Context<P>) -> Vec<Published> {
        self.with(
            |producer| producer.writes_to(node),
            |producer, told, ctx| producer.on_disconnected(node, told, ctx),
            ctx,
        )
    }

    fn with<P: FrontHost>(
        &mut self,
        is_meant: impl Fn(&Producer) -> bool,
        act: impl FnOnce(&mut Producer, Told<P>, &mut Context<P>),
        ctx: &mut Context<P>,
    ) -> Vec<Published> {
        let mut ended = Vec::new();
        if let Some((log, producer)) = self.0.iter_mut().enumerate().find(|(_, producer)| is_meant(producer))
        {
            act(producer, &mut |event, _, fate, _| ended.push((log, event.id, fate)), ctx);
        }
        ended
    }
}
