//! The controller of a log with in-sync replicas. It decides each partition's leader and in-sync set.
//!
//! A set that may shrink to one replica cannot vote on its own membership. Kafka therefore keeps its metadata
//! in a small majority-replicated log (KRaft), whose leader is the controller. Brokers send it heartbeats.
//! The controller removes a silent or restarted broker from every in-sync set of which it is not the last
//! member, and moves its leaderships to other in-sync replicas. If no in-sync replica is alive, the partition
//! is unavailable. With unclean elections, any replica may lead instead, and the events that it lacks are
//! lost.
//!
//! Brokers learn of a decision only after a majority has it on disk.
//!
//! Simplified: the first five brokers are also the voters (Kafka's combined mode), and each entry holds all
//! the metadata.

use super::batch::Batch;
use super::message::{LogEvent, LogHost, LogMessage};
use super::metadata::{Heartbeat, Metadata};
use super::replica::Replica;
use super::settings::{InSync, Log};
use faultline_engine::{Context, SimDuration, SimTime};
use std::rc::Rc;

/// The interval at which leadership returns to the preferred replicas
/// (`leader.imbalance.check.interval.seconds`).
const HAND_BACK_EVERY: SimDuration = SimDuration::from_ms(300_000);

/// The controller's state for one term of the metadata log.
#[derive(Clone)]
pub struct Controller {
    log: Rc<Log>,
    rules: InSync,
    pub term: u32,
    began: SimTime,
    handed_back: SimTime,
    /// The time of each broker's last heartbeat in this term.
    heard: Vec<Option<SimTime>>,
    /// The metadata with all decisions so far. `appended` is the last version in the log, and `published` the
    /// last committed one.
    decided: Metadata,
    appended: Rc<Metadata>,
    published: Rc<Metadata>,
}

impl Controller {
    /// Creates the controller on a replica that leads the metadata log and has committed all of it.
    pub fn new(log: Rc<Log>, rules: InSync, replica: &Replica, now: SimTime) -> Controller {
        let published = replica.last_metadata().unwrap_or_else(|| Rc::new(Metadata::first(&log)));
        Controller {
            heard: vec![None; log.brokers.len()],
            log,
            rules,
            term: replica.term(),
            began: now,
            handed_back: now,
            decided: Metadata::clone(&published),
            appended: Rc::clone(&published),
            published,
        }
    }

    pub fn on_heartbeat<P: LogHost>(&mut self, broker: usize, heartbeat: &Heartbeat, ctx: &mut Context<P>) {
        if heartbeat.start < self.decided.starts[broker] {
            return;
        }
        self.heard[broker] = Some(ctx.monotonic());
        if heartbeat.knows < self.published.number {
            ctx.send(self.log.brokers[broker], LogMessage::Metadata(Rc::clone(&self.published)));
        }
        let is_new = std::mem::replace(&mut self.decided.starts[broker], heartbeat.start) != heartbeat.start;
        // A broker is ahead of the metadata only if most voters have lost their disks.
        self.decided.number = self.decided.number.max(heartbeat.knows);
        for report in &heartbeat.replicas {
            let partition = usize::from(report.partition);
            let own = self.places(partition, |other| other == broker);
            let state = &mut self.decided.partitions[partition];
            if report.epoch > state.epoch {
                state.epoch = report.epoch;
                state.lead_by(state.leader);
            }
            if is_new {
                // A restarted broker may have lost entries that it acknowledged, so a pending request to add
                // it is void too.
                state.take_out(own);
                state.version += 1;
            } else if let Some(wish) = report.wish.filter(|_| report.version == state.version) {
                state.in_sync = wish;
                state.version += 1;
            }
        }
    }

    /// Returns the bit mask of a partition's replicas whose broker index satisfies `is_meant`.
    fn places(&self, partition: usize, is_meant: impl Fn(usize) -> bool) -> u8 {
        let meant =
            (0..self.log.replication).filter(|place| is_meant((partition + place) % self.heard.len()));
        meant.fold(0, |bits, place| bits | 1 << place)
    }

    /// Publishes committed metadata, holds any due elections, and appends the result. Only one metadata entry
    /// is in flight at a time.
    pub fn on_tick<P: LogHost>(&mut self, replica: &mut Replica, ctx: &mut Context<P>) {
        if replica.committed() < replica.entries().last_index() {
            return;
        }
        if self.published.number != self.appended.number {
            self.publish(ctx);
        }
        self.elect(ctx.monotonic());
        if self.decided != *self.appended {
            self.decided.number += 1;
            self.appended = Rc::new(self.decided.clone());
            replica.append_as_leader(Rc::new(Batch::of_metadata(Rc::clone(&self.appended))), ctx);
        }
    }

    fn elect(&mut self, now: SimTime) {
        let hands_back = now.since(self.handed_back) >= HAND_BACK_EVERY;
        if hands_back {
            self.handed_back = now;
        }
        for partition in 0..self.decided.partitions.len() {
            let silent = self.places(partition, |broker| {
                now.since(self.heard[broker].unwrap_or(self.began)) > self.rules.session
            });
            let alive = self.places(partition, |broker| self.heard[broker].is_some()) & !silent;
            let state = &mut self.decided.partitions[partition];
            state.take_out(silent);
            if self.rules.unclean && state.in_sync & !silent == 0 && alive != 0 {
                state.in_sync = 1 << alive.trailing_zeros();
            }
            let first =
                Some(state.in_sync & alive).filter(|able| *able != 0).map(|able| able.trailing_zeros() as u8);
            if first != state.leader && (state.leader.is_none() || hands_back && first == Some(0)) {
                state.lead_by(first);
            }
        }
    }

    fn publish<P: LogHost>(&mut self, ctx: &mut Context<P>) {
        let before = std::mem::replace(&mut self.published, Rc::clone(&self.appended));
        let both = || before.partitions.iter().zip(&self.published.partitions).enumerate();
        for (broker, node) in self.log.brokers.iter().copied().enumerate() {
            ctx.send(node, LogMessage::Metadata(Rc::clone(&self.published)));
            let own = |partition| self.places(partition, |other| other == broker);
            let was_in = both().all(|(partition, (old, _))| own(partition) & !old.in_sync == 0);
            let is_in = both().all(|(partition, (_, new))| own(partition) & !new.in_sync == 0);
            if was_in != is_in {
                ctx.output(LogEvent::InSync { node, is_in });
            }
            if self.rules.unclean
                && both().any(|(partition, (old, new))| {
                    new.in_sync == own(partition) && old.in_sync & new.in_sync == 0
                })
            {
                ctx.output(LogEvent::UncleanLeader { node });
            }
        }
        let closed = |metadata: &Metadata| {
            let partitions = &metadata.partitions[..usize::from(self.log.partitions)];
            partitions
                .iter()
                .filter(|state| state.leader.is_none() || state.in_sync.count_ones() < self.rules.least)
                .count() as u16
        };
        if closed(&self.published) > closed(&before) {
            ctx.output(LogEvent::TooFewInSync { partitions: closed(&self.published) });
        }
    }
}
