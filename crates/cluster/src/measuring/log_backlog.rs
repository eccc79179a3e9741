//! Consumer lag: how many events wait in each event log and queue.

use crate::building::view::ClusterView;
use faultline_describe::fact::Fact;
use faultline_engine::SimTime;
use faultline_scenario::kind::Kind;

/// The progress of an event log or a queue, summed over its partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogNow {
    /// Number of committed events, and number of events that workers have processed.
    pub written: u64,
    pub done: u64,
}

impl LogNow {
    /// Whether the backlog exceeds one second's worth of events, at the average arrival rate of a run that
    /// has lasted `seconds`.
    pub fn is_backlog(&self, seconds: f64) -> bool {
        const EVENTS_MIN: f64 = 20.0;
        (self.written - self.done) as f64 > (self.written as f64 / seconds.max(1.0)).max(EVENTS_MIN)
    }
}

/// Returns the number of acknowledged writes that wait in event logs for a worker. `None` without such a log.
pub(crate) fn writes_waiting(view: ClusterView<'_>) -> Option<u64> {
    let design = &view.blueprint.design;
    let taking = logs_now(view)
        .into_iter()
        .filter(|(log, _)| design.writers(*log).next().is_some() || design.callers_of(*log).next().is_none());
    taking.map(|(_, log)| log.written - log.done).reduce(|sum, waiting| sum + waiting)
}

/// Returns the part indexes of the event logs and queues that have a backlog.
pub(crate) fn backlogs(view: ClusterView<'_>, now: SimTime) -> Vec<usize> {
    let logs = logs_now(view).into_iter();
    let of_log = |log: usize| {
        let readers = view.blueprint.design.readers(log);
        readers.map(|workers| intervals(view, workers, now)).fold(now.0 as f64 / 1e9, f64::min)
    };
    logs.filter(|(part, log)| log.is_backlog(of_log(*part))).map(|(part, _)| part).collect()
}

/// Returns the run's elapsed time divided by these workers' normal delay. That delay is one second, or three
/// flush intervals for workers that consume aggregated sums, which arrive in bursts.
pub(crate) fn intervals(view: ClusterView<'_>, workers: usize, now: SimTime) -> f64 {
    let blueprint = view.blueprint;
    let senders = blueprint
        .aggregations
        .iter()
        .filter(|own| blueprint.design.behind_sums(own.workers).contains(&workers));
    let seconds =
        senders.map(|own| 3.0 * own.settings.processing.flush_every.as_ms_f64() / 1e3).fold(1.0, f64::max);
    now.0 as f64 / 1e9 / seconds
}

/// Returns the part indexes of the event logs, excluding the log of a counting service.
pub(crate) fn logs(view: ClusterView<'_>) -> impl Iterator<Item = usize> + '_ {
    let design = &view.blueprint.design;
    design.parts_of(Kind::EventLog).filter(move |_| design.service().is_none())
}

/// Returns the part index and the progress of each event log and queue, measured at its slowest consumer
/// group.
pub(crate) fn logs_now(view: ClusterView<'_>) -> Vec<(usize, LogNow)> {
    let design = &view.blueprint.design;
    let now = |channel: usize| {
        design
            .readers(channel)
            .filter_map(|workers| progress_in(view, workers, channel))
            .min_by_key(|now| now.done)
    };
    logs(view)
        .chain(design.parts_of(Kind::Queue))
        .map(|channel| (channel, now(channel).unwrap_or_default()))
        .collect()
}

/// Returns the progress of a *Workers* part in its log or queue. `None` for other parts.
pub(crate) fn progress_of(view: ClusterView<'_>, workers: usize) -> Option<LogNow> {
    progress_in(view, workers, view.blueprint.design.source_of(workers)?)
}

fn progress_in(view: ClusterView<'_>, workers: usize, source: usize) -> Option<LogNow> {
    let design = &view.blueprint.design;
    let first = view.nodes_of(source).next()?;
    let gauges = view.node(first).gauges();
    if let Some(messages) = gauges.messages {
        let waiting = if view.is_up(first) { messages } else { view.disk(first).messages };
        let readers = design.readers(source).flat_map(|part| view.nodes_of(part));
        let (mut done, mut waiting) = (0, waiting);
        for node in readers {
            done += view.node(node).gauges().events_done.unwrap_or(0);
            let adds_up = design.adds_up(view.part_of(node)) && view.is_up(node);
            for fact in if adds_up { view.node(node).facts(view.time(node)) } else { Vec::new() } {
                match fact {
                    Fact::ViewsCounted(events) => done += events,
                    // These stay in the queue only until the next checkpoint.
                    Fact::ViewsSinceCheckpoint(events) => waiting = waiting.saturating_sub(events as usize),
                    _ => {}
                }
            }
        }
        return Some(LogNow { written: done + waiting as u64, done });
    }
    let running =
        |part: usize| view.nodes_of(part).filter(|node| view.is_up(*node)).map(|node| view.node(node));
    let brokers: Vec<_> = running(source).collect();
    // The workers of a counting service report their progress as views.
    let consumers = running(workers).filter(|_| design.service().is_none());
    let offsets: Vec<(u16, u64)> = consumers.flat_map(|worker| worker.offsets()).collect();
    let member = view.nodes_of(workers).next().unwrap_or(first);
    let aggregation = view.blueprint.aggregations.iter().find(|aggregation| aggregation.workers == workers);
    let checkpoint = |partition: u16| {
        let settings = &aggregation?.settings;
        Some(
            view.node(settings.nodes.object_store)
                .archive()?
                .checkpoint(settings.processing.first_slot + partition),
        )
    };
    let mut progress = LogNow::default();
    for partition in 0..gauges.log_partitions.unwrap_or(0) {
        let replicas =
            brokers.iter().filter_map(|broker| Some((broker.partition(partition)?.high_watermark, broker)));
        let Some((written, broker)) = replicas.max_by_key(|(written, _)| *written) else { continue };
        // The owning worker is ahead of the offset that it has committed.
        let owned = offsets.iter().filter(|(own, _)| *own == partition).map(|(_, next)| *next).max();
        progress.written += written;
        let committed = || checkpoint(partition).or_else(|| broker.group_offset(member, partition));
        progress.done += owned.or_else(committed).unwrap_or(0).min(written);
    }
    Some(progress)
}
