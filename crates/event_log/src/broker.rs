//! A broker of the event log. It hosts partition replicas, and coordinates the consumer groups while it leads
//! partition 0.
//!
//! Partition p is on brokers p, p + 1, ... (wrapping around). One extra partition, after the last, holds dead
//! letters. The [crate documentation](crate) says what is modelled.
//!
//! A broker that hears nothing from a peer for an election time-out reconnects to it, as real brokers do when
//! requests time out. After a network partition, new messages therefore do not queue behind the old
//! connection's backlog.
//!
//! Each produced or replicated batch and each fetch costs CPU time, as does each event in it. Replies,
//! heartbeats, votes and consumer group messages are free.

use super::controller::Controller;
use super::entries::{Entry, Offsets};
use super::group::{Assignment, Coordinator};
use super::message::{LogHost, LogMessage, LogRefusal, LogTimer, LogToken};
use super::metadata::{Heartbeat, Metadata};
use super::record::LogDisk;
use super::replica::serving::{fetched, refuse_batch};
use super::replica::{Replica, Role};
use super::settings::{Acks, Log, Sync};
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Stream};
use std::rc::Rc;

/// Number of broker timer ticks in one heartbeat interval.
const TICKS: u64 = 4;

/// A broker's role for one partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BrokerRole {
    Leader,
    Follower,
    /// The broker has no replica of the partition.
    None,
}

/// A Kafka-style broker, which hosts replicas of log partitions.
#[derive(Clone)]
pub struct Broker {
    settings: Rc<Log>,
    index: usize,
    /// The broker's replicas by partition, followed by the dead-letter partition and any metadata partition.
    replicas: Vec<Option<Replica>>,
    /// One coordinator for each consumer group. Empty unless this broker leads partition 0.
    coordinators: Vec<Coordinator>,
    /// For each broker, the time of the last message from it or the last reconnect to it.
    heard: Vec<SimTime>,
    synced_at: SimTime,
    /// The controller, if this broker leads the metadata log (in-sync replication only). `knows` is the
    /// metadata version in effect here, and `beat_at` the time of the last heartbeat sent.
    controller: Option<Controller>,
    knows: u64,
    beat_at: SimTime,
}

impl Broker {
    /// Creates the broker at `index` in the settings' broker list.
    pub fn new(settings: Rc<Log>, index: usize) -> Broker {
        let own = settings.brokers[index];
        let replicas = (0..=settings.partitions + u16::from(settings.in_sync.is_some()))
            .map(|partition| Replica::new(Rc::clone(&settings), partition, own))
            .collect();
        let heard = vec![SimTime::ZERO; settings.brokers.len()];
        Broker {
            settings,
            index,
            replicas,
            coordinators: Vec::new(),
            heard,
            synced_at: SimTime::ZERO,
            controller: None,
            knows: 0,
            beat_at: SimTime::ZERO,
        }
    }

    // Queries.

    pub fn settings(&self) -> &Log {
        &self.settings
    }

    /// Returns this broker's replica of a partition, if it hosts one.
    pub fn replica(&self, partition: u16) -> Option<&Replica> {
        self.replicas.get(usize::from(partition))?.as_ref()
    }

    pub fn role(&self, partition: u16) -> BrokerRole {
        match self.replica(partition).map(Replica::role) {
            Some(Role::Leader) => BrokerRole::Leader,
            Some(_) => BrokerRole::Follower,
            None => BrokerRole::None,
        }
    }

    /// Returns a partition's current term, or zero without a local replica or before the first election.
    pub fn term(&self, partition: u16) -> u32 {
        self.replica(partition).map_or(0, Replica::term)
    }

    /// Returns a partition's log start offset (its oldest retained event), or zero without a local replica.
    pub fn first_offset(&self, partition: u16) -> u64 {
        self.replica(partition).map_or(0, |replica| replica.entries().first_offset())
    }

    /// Returns a partition's log end offset (that of the next event to append), or zero without a local
    /// replica.
    pub fn end_offset(&self, partition: u16) -> u64 {
        self.replica(partition).map_or(0, |replica| replica.entries().end_offset())
    }

    /// Returns a partition's high watermark, below which events are known to be committed, or zero without a
    /// local replica.
    pub fn committed_offset(&self, partition: u16) -> u64 {
        self.replica(partition).map_or(0, Replica::committed_offset)
    }

    /// Returns the lowest offset that any consumer group has committed for a partition, or zero without a
    /// local replica.
    pub fn done_offset(&self, partition: u16) -> u64 {
        self.settings.groups().map(|group| self.done_by(group, partition)).min().unwrap_or(0)
    }

    /// Returns one consumer group's committed offset for a partition, or zero without a local replica.
    pub fn done_by(&self, group: u8, partition: u16) -> u64 {
        self.replica(partition).map_or(0, |replica| replica.done_offset(group))
    }

    /// Returns a partition's retained, committed entries in order. Some entries have no events.
    pub fn committed_entries(&self, partition: u16) -> impl Iterator<Item = &Entry> {
        self.replica(partition)
            .into_iter()
            .flat_map(|replica| replica.entries().range(replica.entries().first(), replica.committed()))
    }

    /// Returns a partition's committed entries, starting with the entry that contains `offset`.
    pub fn committed_from(&self, partition: u16, offset: u64) -> impl Iterator<Item = &Entry> {
        self.replica(partition).into_iter().flat_map(move |replica| {
            replica.entries().range(replica.entries().number_of(offset), replica.committed())
        })
    }

    /// Returns a partition's entries above the high watermark.
    pub fn uncommitted_entries(&self, partition: u16) -> impl Iterator<Item = &Entry> {
        self.replica(partition)
            .into_iter()
            .flat_map(|replica| replica.entries().range(replica.committed(), replica.entries().end()))
    }

    /// Returns the size in bytes of all entries that this broker retains.
    pub fn stored_bytes(&self) -> u64 {
        self.replicas.iter().flatten().map(|replica| replica.entries().bytes()).sum()
    }

    /// Returns the first consumer group's coordinator, if it runs on this broker.
    pub fn coordinator(&self) -> Option<&Coordinator> {
        self.coordinators.first()
    }

    fn coordinator_of(&mut self, member: NodeId) -> Option<&mut Coordinator> {
        self.coordinators.get_mut(usize::from(self.settings.group_of(member)))
    }

    // Handlers.

    pub fn on_start<P: LogHost>(&mut self, disk: &LogDisk, ctx: &mut Context<P>) {
        self.heard.fill(ctx.monotonic());
        for (replica, partition) in self.replicas.iter_mut().zip(0..) {
            if let Some(replica) = replica {
                replica.on_start(disk.partition(partition), ctx);
            }
        }
        if self.settings.in_sync.is_some() {
            self.on_metadata(&Metadata::first(&self.settings), ctx);
        }
        self.arm(ctx);
    }

    /// Applies newer controller metadata. After a restart, the broker ignores metadata that predates the
    /// restart.
    fn on_metadata<P: LogHost>(&mut self, metadata: &Metadata, ctx: &mut Context<P>) {
        if metadata.number <= self.knows || metadata.starts[self.index] != ctx.incarnation() {
            return;
        }
        self.knows = metadata.number;
        for (replica, told) in self.replicas.iter_mut().zip(&metadata.partitions) {
            replica.iter_mut().for_each(|replica| replica.obey(*told, ctx));
        }
    }

    /// Sends the broker's heartbeat to the metadata voters, and runs the controller while this broker leads
    /// the metadata log.
    fn control<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let Some(rules) = self.settings.in_sync else { return };
        let now = ctx.monotonic();
        if now.since(self.beat_at) >= self.settings.heartbeat {
            self.beat_at = now;
            let replicas = self.replicas.iter().flatten().filter_map(Replica::for_heartbeat).collect();
            let heartbeat = Rc::new(Heartbeat { start: ctx.incarnation(), knows: self.knows, replicas });
            for voter in super::replicas_of(&self.settings, self.settings.partitions + 1) {
                ctx.send(voter, LogMessage::Heartbeat(Rc::clone(&heartbeat)));
            }
        }
        let Some(Some(replica)) = self.replicas.last_mut() else { return };
        self.controller.take_if(|controller| !replica.leads() || controller.term != replica.term());
        if replica.is_settled() {
            let new = || Controller::new(Rc::clone(&self.settings), rules, replica, now);
            self.controller.get_or_insert_with(new).on_tick(replica, ctx);
        }
    }

    fn arm<P: LogHost>(&self, ctx: &mut Context<P>) {
        ctx.set_timer(SimDuration(self.settings.heartbeat.0 / TICKS).max(SimDuration(1)), LogTimer::Tick);
    }

    pub fn on_timer<P: LogHost>(&mut self, timer: LogTimer, ctx: &mut Context<P>) {
        if !matches!(timer, LogTimer::Tick) {
            return;
        }
        for replica in self.replicas.iter_mut().flatten() {
            replica.on_tick(ctx);
        }
        self.control(ctx);
        self.coordinate(ctx);
        for coordinator in &mut self.coordinators {
            coordinator.on_tick(self.settings.session_timeout, ctx);
        }
        let now = ctx.monotonic();
        if let Sync::Interval(interval) = self.settings.sync
            && now.since(self.synced_at) >= interval
        {
            self.synced_at = now;
            ctx.disk_sync_background();
        }
        self.reconnect(ctx);
        self.arm(ctx);
    }

    /// Reconnects to brokers that have been silent for an election time-out.
    fn reconnect<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let (now, timeout) = (ctx.monotonic(), self.settings.election_timeout);
        for (broker, heard) in self.heard.iter_mut().enumerate() {
            if broker != self.index && now.since(*heard) >= timeout {
                *heard = now;
                ctx.reconnect(self.settings.brokers[broker]);
            }
        }
    }

    /// Starts or stops the group coordinators when this broker gains or loses the leadership of partition 0.
    fn coordinate<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let Some(Some(replica)) = self.replicas.first() else {
            return;
        };
        let term = replica.is_settled().then(|| replica.term());
        if term != self.coordinator().map(Coordinator::term) {
            let new = |term| Coordinator::new(&self.settings, term, replica.leads_first(), ctx.monotonic());
            self.coordinators = self.settings.groups().filter_map(|_| term.map(new)).collect();
        }
    }

    pub fn on_message<P: LogHost>(&mut self, from: NodeId, message: LogMessage, ctx: &mut Context<P>) {
        match message {
            LogMessage::Produce { ticket, partition, batch, acks } => match self.replica_mut(partition) {
                Some(replica) => replica.on_produce(from, ticket, batch, acks, ctx),
                None => refuse_batch(from, ticket, LogRefusal::NotLeader { hint: None }, ctx),
            },
            LogMessage::Fetch { ticket, partition, offset, events_max } => {
                match self.replica_mut(partition) {
                    Some(replica) => replica.on_fetch(from, ticket, offset, events_max, ctx),
                    None => fetched(from, ticket, Err(LogRefusal::NotLeader { hint: None }), ctx),
                }
            }
            LogMessage::Replica { partition, message } => {
                if let Some(broker) = self.settings.brokers.iter().position(|broker| *broker == from) {
                    self.heard[broker] = ctx.monotonic();
                }
                if let Some(replica) = self.replica_mut(partition) {
                    replica.on_message(from, message, ctx);
                }
            }
            LogMessage::Heartbeat(heartbeat) => {
                let broker = self.settings.brokers.iter().position(|broker| *broker == from);
                if let Some((controller, broker)) = self.controller.as_mut().zip(broker) {
                    controller.on_heartbeat(broker, &heartbeat, ctx);
                }
            }
            LogMessage::Metadata(metadata) => self.on_metadata(&metadata, ctx),
            LogMessage::MemberAlive { epoch, owned, leaves } => {
                self.on_alive(from, epoch, (&owned, leaves), ctx);
            }
            LogMessage::MemberLeaves => {
                self.coordinate(ctx);
                if let Some(coordinator) = self.coordinator_of(from) {
                    coordinator.left(from);
                }
            }
            _ => {}
        }
    }

    fn on_alive<P: LogHost>(
        &mut self,
        from: NodeId,
        epoch: u64,
        (owned, leaves): (&[Assignment], bool),
        ctx: &mut Context<P>,
    ) {
        self.coordinate(ctx);
        match self.coordinator_of(from) {
            Some(coordinator) => {
                if let Some((epoch, target)) = coordinator.on_alive(from, epoch, (owned, leaves), ctx) {
                    ctx.send(from, LogMessage::Assigned { epoch, target });
                }
            }
            None => {
                let leader = self.replica(0).and_then(|replica| replica.leader(ctx.clock()));
                let hint = leader.filter(|leader| *leader != ctx.id());
                ctx.send(from, LogMessage::NotCoordinator { hint });
            }
        }
    }

    /// Reassigns every consumer group's partitions at an operator's request. Does nothing unless this broker
    /// is the coordinator.
    pub fn rebalance(&mut self) {
        self.coordinators.iter_mut().for_each(Coordinator::assign_anew);
    }

    /// Rejects a produce or fetch request that was shed because the broker's CPU queue is full.
    pub fn on_shed<P: LogHost>(&mut self, from: NodeId, message: LogMessage, ctx: &mut Context<P>) {
        match message {
            LogMessage::Produce { ticket, acks, .. } if acks != Acks::None => {
                refuse_batch(from, ticket, LogRefusal::Overloaded, ctx);
            }
            LogMessage::Fetch { ticket, .. } => fetched(from, ticket, Err(LogRefusal::Overloaded), ctx),
            _ => {}
        }
    }

    pub fn on_token<P: LogHost>(&mut self, token: LogToken, ctx: &mut Context<P>) {
        if let Some(replica) = self.replica_mut(token.partition) {
            replica.on_synced(token.synced, ctx);
        }
    }

    /// Expires the election timer of every partition that this broker follows.
    pub fn expire_election_timers<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        self.replicas.iter_mut().flatten().for_each(|replica| replica.expire_election_timer(ctx));
    }

    fn replica_mut(&mut self, partition: u16) -> Option<&mut Replica> {
        self.replicas.get_mut(usize::from(partition))?.as_mut()
    }

    /// Returns the CPU time that a broker needs to handle a message.
    pub fn service_time(&self, message: &LogMessage, stream: &mut Stream) -> SimDuration {
        let events = match message {
            LogMessage::Produce { batch, .. } => batch.events.len() as u64,
            LogMessage::Fetch { partition, offset, events_max, .. } => {
                self.replica(*partition).map_or(0, |replica| replica.events_at_hand(*offset, *events_max))
            }
            LogMessage::Replica { message, .. } => {
                match message.entries().iter().map(|entry| entry.events()).sum() {
                    0 => return SimDuration::ZERO,
                    events => events,
                }
            }
            _ => return SimDuration::ZERO,
        };
        let log = &self.settings;
        log.batch_service.sample(stream) + SimDuration(log.event_service.0 * events)
    }
}
