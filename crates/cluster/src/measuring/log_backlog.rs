//! Consumer lag: how many events wait in each event log and queue.

use crate::building::view::ClusterView;
use faultline_engine::{NodeId, SimTime};
use faultline_event_log::broker::Broker;
use faultline_front::consumer::Consumer;
use faultline_scenario::design::Content;
use faultline_scenario::kind::Kind;

/// The progress of an event log or a queue, summed over its partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogNow {
    /// Committed events, and how many of them workers have processed.
    pub written: u64,
    pub done: u64,
}

impl LogNow {
    /// Whether more events wait than arrived in an average second of a run that has lasted `seconds`.
    pub fn is_backlog(&self, seconds: f64) -> bool {
        const EVENTS_MIN: f64 = 20.0;
        (self.written - self.done) as f64 > (self.written as f64 / seconds.max(1.0)).max(EVENTS_MIN)
    }
}

/// Acknowledged writes that wait in event logs for a worker; none without a log.
pub(crate) fn writes_waiting(view: ClusterView<'_>) -> Option<u64> {
    let design = &view.blueprint.design;
    let taking = logs_now(view)
        .into_iter()
        .filter(|(log, _)| design.writers(*log).next().is_some() || design.callers_of(*log).next().is_none());
    taking.map(|(_, log)| log.written - log.done).reduce(|sum, waiting| sum + waiting)
}

/// The event logs that have a backlog, by their parts.
pub(crate) fn backlogs(view: ClusterView<'_>, now: SimTime) -> Vec<usize> {
    let logs = logs_now(view).into_iter();
    logs.filter(|(_, log)| log.is_backlog(now.0 as f64 / 1e9)).map(|(part, _)| part).collect()
}

/// The parts that are event logs, except a counting service's.
pub(crate) fn logs(view: ClusterView<'_>) -> impl Iterator<Item = usize> + '_ {
    let design = &view.blueprint.design;
    let is_log = |part: &usize| matches!(design.parts[*part].content, Content::EventLog(_));
    (0..design.parts.len()).filter(move |part| design.service().is_none() && is_log(part))
}

/// The progress of each event log and queue, with its part. The slowest consumer group counts.
pub(crate) fn logs_now(view: ClusterView<'_>) -> Vec<(usize, LogNow)> {
    let design = &view.blueprint.design;
    let now = |channel: usize| {
        design.readers(channel).filter_map(|workers| progress_of(view, workers)).min_by_key(|now| now.done)
    };
    logs(view)
        .chain(design.parts_of(Kind::Queue))
        .map(|channel| (channel, now(channel).unwrap_or_default()))
        .collect()
}

/// The progress of a part of workers in its log or queue. `None` for other parts.
pub(crate) fn progress_of(view: ClusterView<'_>, workers: usize) -> Option<LogNow> {
    let (design, world) = (&view.blueprint.design, view.world);
    let source = design.source_of(workers)?;
    if design.kind_of(source) == Kind::Queue {
        let node = view.nodes_of(source).next()?;
        let queue = world.process(node).as_queue().filter(|_| !world.body(node).is_down());
        let waiting = queue.map_or_else(
            || world.body(node).disk().image().journal().messages.len(),
            |queue| queue.messages().len(),
        );
        let readers = design.readers(source).flat_map(|part| view.nodes_of(part));
        let done = readers.filter_map(|node| world.process(node).as_consumer()).map(Consumer::done).sum();
        return Some(LogNow { written: done + waiting as u64, done });
    }
    let known =
        partitions_of(view, source).into_iter().filter_map(|(partition, broker)| Some((partition, broker?)));
    Some(known.fold(LogNow::default(), |sum, (partition, broker)| {
        let written = broker.committed_offset(partition);
        LogNow {
            written: sum.written + written,
            done: sum.done + done_of(view, workers, partition, broker).min(written),
        }
    }))
}

pub(crate) fn brokers_up(view: ClusterView<'_>, log: usize) -> impl Iterator<Item = &Broker> {
    let up = view.nodes_of(log).filter(move |node: &NodeId| !view.world.body(*node).is_down());
    up.filter_map(move |node| view.world.process(node).as_broker())
}

/// The partitions of a log, each with the running broker that has the highest high watermark.
pub(crate) fn partitions_of(view: ClusterView<'_>, log: usize) -> Vec<(u16, Option<&Broker>)> {
    let partitions = match &view.blueprint.design.parts[log].content {
        Content::EventLog(log) => log.partitions as u16,
        _ => 0,
    };
    let of = |partition: u16| {
        let knows = brokers_up(view, log).filter(|broker| broker.replica(partition).is_some());
        (partition, knows.max_by_key(|broker| broker.committed_offset(partition)))
    };
    (0..partitions).map(of).collect()
}

/// The consumed offset of a partition: the owning worker's, or the broker's committed offset if there is no owner.
pub(crate) fn done_of(view: ClusterView<'_>, workers: usize, partition: u16, broker: &Broker) -> u64 {
    let group = view.nodes_of(workers).next().map_or(0, |node| broker.settings().group_of(node));
    let up = view.nodes_of(workers).filter(|node| !view.world.body(*node).is_down());
    let own = up.filter_map(|node| {
        let mut partitions = view.world.process(node).as_consumer()?.partitions();
        partitions.find(|(own, ..)| *own == partition).map(|(_, next, _)| next)
    });
    own.max().unwrap_or_else(|| broker.done_by(group, partition))
}
