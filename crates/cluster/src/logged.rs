//! What event logs and queues have for stores that do not have it yet: looked at from outside, as none of their nodes could.

use super::message::Image;
use super::run::ClusterRun;
use faultline_engine::{NodeId, SimTime};
use faultline_event_log::broker::Broker;
use faultline_event_log::entries::Entry;
use faultline_event_log::settings::Log;
use faultline_front::consumer::Consumer;
use faultline_front::settings::PublishAcks;
use faultline_scenario::design::Content;
use faultline_scenario::kind::Kind;
use faultline_workload::operation::{KeyId, Request, Versioned};
use std::collections::BTreeMap;

/// Writes that are in event logs, and that no worker has done.
#[derive(Default)]
pub(super) struct Logged<'a> {
    /// By row: the last one.
    pub waiting: BTreeMap<KeyId, Versioned>,
    /// By row: the last acknowledged one that a broker has and does not know to be committed, as after a change of leader.
    pub uncommitted: BTreeMap<KeyId, Versioned>,
    /// Partitions without a leader, whose acknowledged writes may be only on a broker that is down.
    pub silent: Vec<(&'a Log, u16)>,
}

/// How far an event log is, all partitions together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogNow {
    /// Events that are written for good, and those of them that workers have done.
    pub written: u64,
    pub done: u64,
}

impl LogNow {
    /// Whether more events wait than came in an average second of so many: more than are merely on their way.
    pub fn is_backlog(&self, seconds: f64) -> bool {
        const EVENTS_MIN: f64 = 20.0;
        (self.written - self.done) as f64 > (self.written as f64 / seconds.max(1.0)).max(EVENTS_MIN)
    }
}

/// The writes of an entry from an offset on, with their rows.
fn writes_of(entry: &Entry, from: u64) -> impl Iterator<Item = (KeyId, Versioned)> + '_ {
    let events = entry.stored.batch.events.iter().zip(entry.stored.base..);
    let due = events.filter(move |(_, offset)| *offset >= from);
    due.map(|(event, offset)| (event.key, event.written_blindly(offset + 1)))
}

impl ClusterRun {
    /// Acknowledged writes that wait in event logs for a worker; none without a log.
    pub fn writes_waiting(&self) -> Option<u64> {
        let design = &self.blueprint().design;
        let taking = self.logs_now().into_iter().filter(|(log, _)| {
            design.writers(*log).next().is_some() || design.callers_of(*log).next().is_none()
        });
        taking.map(|(_, log)| log.written - log.done).reduce(|sum, waiting| sum + waiting)
    }

    /// The event logs that have a backlog, by their parts.
    pub fn backlogs(&self, now: SimTime) -> Vec<usize> {
        let logs = self.logs_now().into_iter();
        logs.filter(|(_, log)| log.is_backlog(now.0 as f64 / 1e9)).map(|(part, _)| part).collect()
    }

    /// Event logs on their own; that of a counting service has views.
    pub(super) fn logs(&self) -> impl Iterator<Item = usize> + '_ {
        let design = &self.blueprint().design;
        let is_log = |part: &usize| matches!(design.parts[*part].content, Content::EventLog(_));
        (0..design.parts.len()).filter(move |part| design.service().is_none() && is_log(part))
    }

    pub(super) fn logged(&self) -> Logged<'_> {
        let mut logged = Logged::default();
        let is_acknowledged_early = self.blueprint().design.parts.iter().any(
            |part| matches!(&part.content, Content::Service(service) if service.acks == PublishAcks::Leader),
        );
        let design = &self.blueprint().design;
        for node in self.world().node_ids() {
            let Some(queue) = self.world().process(node).as_queue() else { continue };
            let taken = self.messages_of(node).into_iter().filter(|(_, event)| queue.takes(event.key));
            logged.waiting.extend(taken.map(|(number, event)| (event.key, event.written_blindly(number))));
        }
        for (log, workers) in self.logs().filter_map(|log| Some((log, design.writers(log).next()?))) {
            for (partition, knows) in self.partitions_of(log) {
                logged.silent.extend(self.waits_for_a_broker(log, partition));
                let Some(broker) = knows else { continue };
                let from = self.done_of(workers, partition, broker);
                let committed = broker.committed_from(partition, from);
                logged.waiting.extend(committed.flat_map(|entry| writes_of(entry, from)));
                // What a leader has acknowledged alone waits for a worker as if it were committed.
                let kept = if is_acknowledged_early { &mut logged.waiting } else { &mut logged.uncommitted };
                let ends = self.brokers_up(log).flat_map(|holder| holder.uncommitted_entries(partition));
                let counts = |(key, content): &(KeyId, Versioned)| {
                    is_acknowledged_early || self.recorder().acknowledged().has(*key, content.value)
                };
                for (key, content) in ends.flat_map(|entry| writes_of(entry, from)).filter(counts) {
                    let last = kept.entry(key).or_insert(content);
                    if content.is_newer_than(last) {
                        *last = content;
                    }
                }
            }
        }
        logged
    }

    /// The partition with the settings of its log, if it has no leader and a broker that is down may bring some of it back.
    fn waits_for_a_broker(&self, log: usize, partition: u16) -> Option<(&Log, u16)> {
        let latest = self.brokers_up(log).map(|broker| broker.term(partition)).max();
        let mut replicas = self.brokers_up(log).filter_map(|broker| broker.replica(partition));
        if replicas.any(|replica| replica.leads() && Some(replica.term()) == latest) {
            return None;
        }
        self.nodes_of(Some(log)).find_map(|node| {
            let body = self.world().body(node);
            // A machine that runs also has what is not on its disk yet.
            let has_some = !body.is_machine_dead()
                || matches!(body.disk().image(), Image::Log(disk) if disk.partition(partition).is_some());
            let broker = self.world().process(node).as_broker().filter(|_| body.is_down() && has_some)?;
            Some((broker.settings(), partition))
        })
    }

    /// The messages of a queue with their numbers; of one that is down, those on its disk.
    pub(super) fn messages_of(&self, node: NodeId) -> Vec<(u64, Request)> {
        let body = self.world().body(node);
        match self.world().process(node).as_queue().filter(|_| !body.is_down()) {
            Some(queue) => queue.messages().map(|(number, event)| (number, *event)).collect(),
            None => body
                .disk()
                .image()
                .journal()
                .messages
                .iter()
                .map(|(number, event)| (*number, *event))
                .collect(),
        }
    }

    /// Every event log on its own and every queue, by its part. A log is as far as its slowest group.
    pub fn logs_now(&self) -> Vec<(usize, LogNow)> {
        let design = &self.blueprint().design;
        let now = |channel: usize| {
            design.readers(channel).filter_map(|workers| self.progress_of(workers)).min_by_key(|now| now.done)
        };
        self.logs()
            .chain(design.parts_of(Kind::Queue))
            .map(|channel| (channel, now(channel).unwrap_or_default()))
            .collect()
    }

    /// How far some workers are with their log or queue; none of other parts.
    pub fn progress_of(&self, workers: usize) -> Option<LogNow> {
        let (design, world) = (&self.blueprint().design, self.world());
        let source = design.source_of(workers)?;
        if design.kind_of(source) == Kind::Queue {
            let node = self.nodes_of(Some(source)).next()?;
            let queue = world.process(node).as_queue().filter(|_| !world.body(node).is_down());
            let waiting = queue.map_or_else(
                || world.body(node).disk().image().journal().messages.len(),
                |queue| queue.messages().len(),
            );
            let readers = design.readers(source).flat_map(|part| self.nodes_of(Some(part)));
            let done = readers.filter_map(|node| world.process(node).as_consumer()).map(Consumer::done).sum();
            return Some(LogNow { written: done + waiting as u64, done });
        }
        let known = self
            .partitions_of(source)
            .into_iter()
            .filter_map(|(partition, broker)| Some((partition, broker?)));
        Some(known.fold(LogNow::default(), |sum, (partition, broker)| {
            let written = broker.committed_offset(partition);
            LogNow {
                written: sum.written + written,
                done: sum.done + self.done_of(workers, partition, broker).min(written),
            }
        }))
    }

    fn brokers_up(&self, log: usize) -> impl Iterator<Item = &Broker> {
        let up = self.nodes_of(Some(log)).filter(|node: &NodeId| !self.world().body(*node).is_down());
        up.filter_map(|node| self.world().process(node).as_broker())
    }

    /// The partitions of a log, each with the broker that is up and knows most to be committed.
    pub(super) fn partitions_of(&self, log: usize) -> Vec<(u16, Option<&Broker>)> {
        let partitions = match &self.blueprint().design.parts[log].content {
            Content::EventLog(log) => log.partitions as u16,
            _ => 0,
        };
        let of = |partition: u16| {
            let knows = self.brokers_up(log).filter(|broker| broker.replica(partition).is_some());
            (partition, knows.max_by_key(|broker| broker.committed_offset(partition)))
        };
        (0..partitions).map(of).collect()
    }

    /// What is before this offset is done: as the worker knows who has the partition, or else the log.
    fn done_of(&self, workers: usize, partition: u16, broker: &Broker) -> u64 {
        let group = self.nodes_of(Some(workers)).next().map_or(0, |node| broker.settings().group_of(node));
        let up = self.nodes_of(Some(workers)).filter(|node| !self.world().body(*node).is_down());
        let own = up.filter_map(|node| {
            let mut partitions = self.world().process(node).as_consumer()?.partitions();
            partitions.find(|(own, ..)| *own == partition).map(|(_, next, _)| next)
        });
        own.max().unwrap_or_else(|| broker.done_by(group, partition))
    }
}
