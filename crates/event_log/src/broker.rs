//! A broker of the event log: its replicas of the partitions, and the consumer groups if it leads partition 0.
//!
//! Partition p is on the brokers p, p + 1, ... (counted round); one more partition, after the last, is that
//! of dead letters. [`event_log`](super::event_log) says what is modelled.
//!
//! A broker that hears nothing from another one for an election time-out opens a new connection to it (as
//! brokers do whose requests time out): after a cut nothing waits behind what the old one held back.
//!
//! Core time: each batch that is produced or replicated and each fetch costs some, and so does each event in
//! it. Answers, heartbeats, votes and the group's messages cost none.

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

/// Ticks in a heartbeat.
const TICKS: u64 = 4;

/// What a broker is to a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BrokerRole {
    Leader,
    Follower,
    /// It has no replica of it.
    None,
}

/// One broker.
#[derive(Clone)]
pub struct Broker {
    settings: Rc<Log>,
    index: usize,
    /// By partition, dead letters last.
    replicas: Vec<Option<Replica>>,
    /// One for each consumer group, or none.
    coordinators: Vec<Coordinator>,
    /// By broker: when it was heard, or a new connection to it opened.
    heard: Vec<SimTime>,
    synced_at: SimTime,
    /// With in-sync replicas: the controller if this broker is it, the number of the metadata that it acts by, and its last heartbeat.
    controller: Option<Controller>,
    knows: u64,
    beat_at: SimTime,
}

impl Broker {
    /// The broker at this place of the settings' list.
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

    // What can be seen of it.

    pub fn settings(&self) -> &Log {
        &self.settings
    }

    /// Its place among the brokers.
    pub fn index(&self) -> usize {
        self.index
    }

    /// Its replica of a partition.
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

    /// Zero without a replica, and before the first election.
    pub fn term(&self, partition: u16) -> u32 {
        self.replica(partition).map_or(0, Replica::term)
    }

    /// Offset of the first event that it keeps; zero without a replica.
    pub fn first_offset(&self, partition: u16) -> u64 {
        self.replica(partition).map_or(0, |replica| replica.entries().first_offset())
    }

    /// Offset of the next event that it would append; zero without a replica.
    pub fn end_offset(&self, partition: u16) -> u64 {
        self.replica(partition).map_or(0, |replica| replica.entries().end_offset())
    }

    /// Offset up to which it knows events to be committed; zero without a replica.
    pub fn committed_offset(&self, partition: u16) -> u64 {
        self.replica(partition).map_or(0, Replica::committed_offset)
    }

    /// Offset up to which all consumer groups have said that they are done, as it knows; zero without a replica.
    pub fn done_offset(&self, partition: u16) -> u64 {
        self.settings.groups().map(|group| self.done_by(group, partition)).min().unwrap_or(0)
    }

    /// The same of one group.
    pub fn done_by(&self, group: u8, partition: u16) -> u64 {
        self.replica(partition).map_or(0, |replica| replica.done_offset(group))
    }

    /// What it keeps of a partition and knows to be committed, in order. Some entries have no events.
    pub fn committed_entries(&self, partition: u16) -> impl Iterator<Item = &Entry> {
        self.replica(partition)
            .into_iter()
            .flat_map(|replica| replica.entries().range(replica.entries().first(), replica.committed()))
    }

    /// Those of them from the entry on that has this offset.
    pub fn committed_from(&self, partition: u16, offset: u64) -> impl Iterator<Item = &Entry> {
        self.replica(partition).into_iter().flat_map(move |replica| {
            replica.entries().range(replica.entries().number_of(offset), replica.committed())
        })
    }

    /// What it has of a partition beyond what is committed.
    pub fn uncommitted_entries(&self, partition: u16) -> impl Iterator<Item = &Entry> {
        self.replica(partition)
            .into_iter()
            .flat_map(|replica| replica.entries().range(replica.committed(), replica.entries().end()))
    }

    /// Bytes of the entries that it keeps, of all partitions.
    pub fn stored_bytes(&self) -> u64 {
        self.replicas.iter().flatten().map(|replica| replica.entries().bytes()).sum()
    }

    /// What coordinates the first group, if this broker does.
    pub fn coordinator(&self) -> Option<&Coordinator> {
        self.coordinators.first()
    }

    fn coordinator_of(&mut self, member: NodeId) -> Option<&mut Coordinator> {
        self.coordinators.get_mut(usize::from(self.settings.group_of(member)))
    }

    // What happens to it.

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

    /// After a restart it acts only by metadata that knows of the restart.
    fn on_metadata<P: LogHost>(&mut self, metadata: &Metadata, ctx: &mut Context<P>) {
        if metadata.number <= self.knows || metadata.starts[self.index] != ctx.incarnation() {
            return;
        }
        self.knows = metadata.number;
        for (replica, told) in self.replicas.iter_mut().zip(&metadata.partitions) {
            replica.iter_mut().for_each(|replica| replica.obey(*told, ctx));
        }
    }

    /// Sends its heartbeat, and is the controller while it leads the metadata's log.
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

    /// Opens a new connection to brokers that have not been heard of for long.
    fn reconnect<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let (now, timeout) = (ctx.monotonic(), self.settings.election_timeout);
        for (broker, heard) in self.heard.iter_mut().enumerate() {
            if broker != self.index && now.since(*heard) >= timeout {
                *heard = now;
                ctx.reconnect(self.settings.brokers[broker]);
            }
        }
    }

    /// Takes the group over, or leaves it, with the lead of partition 0.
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

    /// An operator has the group's partitions assigned anew; nothing happens unless this broker coordinates it.
    pub fn rebalance(&mut self) {
        self.coordinators.iter_mut().for_each(Coordinator::assign_anew);
    }

    /// Too much waited for the broker's cores: who asked is told.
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

    /// Lets its election timers run out, in all partitions that it follows.
    pub fn expire_election_timers<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        self.replicas.iter_mut().flatten().for_each(|replica| replica.expire_election_timer(ctx));
    }

    fn replica_mut(&mut self, partition: u16) -> Option<&mut Replica> {
        self.replicas.get_mut(usize::from(partition))?.as_mut()
    }

    /// Core time of a message.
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
