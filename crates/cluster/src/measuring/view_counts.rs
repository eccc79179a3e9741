//! Observes a counting service, or the audited aggregator: the events in its log, in its workers and in its
//! store.
//!
//! The events are called views here, and their keys videos.

use super::log_backlog::progress_of;
use super::simulation::Simulation;
use crate::building::blueprint::Blueprint;
use crate::building::view::ClusterView;
use faultline_check::views::{Compared, Followed};
use faultline_describe::status::ViewArchive;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_ledger::views::Sum;
use faultline_node::part::StoredRow;
use faultline_service::settings::{ServiceSettings, Trigger};
use faultline_service::view::DEVICES;
use faultline_service::worker::counting::raw_views;
use faultline_workload::operation::KeyId;
use faultline_workload::tally::Tally;

/// A video view is overdue if it is still uncounted this long after its time window ended. Batch workers get
/// one more job interval.
const OVERDUE_AFTER: SimDuration = SimDuration::from_ms(10_000);

/// Statistics on the data that a counting service has stored.
#[derive(Clone, Debug, Default)]
pub struct StoredOfService {
    /// The size of all rows in bytes, excluding replicas.
    pub database_bytes: u64,
    /// Number of video views for each kind of device, from the database or the archive. `None` if only counts
    /// are stored.
    pub by_device: Option<Vec<u64>>,
}

/// The current state of one partition of a counting service's log.
#[derive(Clone, Copy, Debug)]
pub struct PartitionNow {
    pub leader: Option<NodeId>,
    pub worker: Option<NodeId>,
    /// The log partition's high watermark, and the offset up to which workers have counted its events.
    pub end: u64,
    pub counted: u64,
    /// The log partition's checkpointed offset, at which the next worker to own it resumes.
    pub put_aside: u64,
}

/// Classifies the acknowledged video views that are not counted exactly once: lost, waiting or counted twice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ViewOutcome {
    /// Number of video views that are in neither the database, nor a worker, nor the log. They need not be
    /// overdue yet.
    pub lost: u64,
    /// Number of further video views that may be lost. It is uncertain because their stored counts also
    /// include duplicates or unacknowledged views.
    pub maybe_lost: u64,
    /// Number of video views that should have been counted by now, and are still in a worker or the log.
    pub waiting: u64,
    /// What keeps the overdue video views from reaching the database. `None` if none is waiting.
    pub obstacle: Option<Obstacle>,
    pub counted_twice: u64,
    /// Whether video views may yet be counted twice, because workers will replay events that the stored
    /// counts seem to include, as after a crash.
    pub may_repeat: bool,
    /// Whether it is unknown if any video view is lost: some node's contents could not be determined, or only
    /// `maybe_lost` is above zero. `lost` and `waiting` are then zero, and mean nothing.
    pub is_undecided: bool,
}

/// What keeps overdue video views from reaching the database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// A node is down, paused, cut off or slowed.
    Node(NodeId),
    /// A malformed event blocks a log partition that this worker consumes.
    MalformedView(NodeId),
    /// No node is in trouble, but the database does not accept the workers' rows fast enough.
    Database,
    /// No node is in trouble, but the workers lag behind the log.
    Workers,
}

/// A changed count of lost, waiting or twice counted video views in [`ViewOutcome`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewFinding {
    CountedTwice(u64),
    Lost(u64),
    Waiting(u64, Option<Obstacle>),
}

/// Compares the stored counts with the video views that were acknowledged. `None` without a counting service.
pub(crate) fn compared_views(simulation: &Simulation) -> Option<Compared> {
    let (view, views) = (simulation.view(), &simulation.recorder().service.as_ref()?.views);
    Some(views.compare_followed(view.now(), due(view), stored_views(simulation)?))
}

/// Returns the number of acknowledged video views that should be in the store by now and are not, including
/// dead letters.
pub(crate) fn overdue_or_dead(simulation: &Simulation) -> u64 {
    let (Some(recorded), Some(stored)) = (&simulation.recorder().service, stored_views(simulation)) else {
        return 0;
    };
    recorded.views.overdue_or_dead(due(simulation.view()), stored)
}

/// Whether the stored count for a time window that should be complete is lower than the workers' count. The
/// missing events need not be acknowledged.
pub(crate) fn has_short_sums(simulation: &Simulation) -> bool {
    let (view, views) = (simulation.view(), &simulation.watcher.views);
    let (Some(service), Some(views), Some(stored)) =
        (view.blueprint.counting(), views, stored_views(simulation))
    else {
        return false;
    };
    views.trail.acknowledged_sums().any(|(video, window, sum)| {
        service.tables.sizes.window_ends(window) <= due(view) && stored(video, window).0 < sum.total.into()
    })
}

/// Returns a function that gives, for a video and a time window, the view count in the store and the
/// checker's own counts.
fn stored_views(simulation: &Simulation) -> Option<impl Fn(KeyId, u32) -> (u64, Followed)> {
    let (view, trail) = (simulation.view(), &simulation.watcher.views.as_ref()?.trail);
    let rows = counting_rows(view);
    let stored = views_in(view, view.blueprint.counting()?, move |key| rows(key).0);
    Some(move |video, window| {
        let Sum { uncounted, distinct, unsent, .. } = trail.sum(video, window);
        (stored(video, window), Followed { uncounted, distinct: distinct - unsent })
    })
}

/// Returns the cutoff time for overdue video views: an uncounted view is overdue if its time window ended
/// earlier.
pub(crate) fn due(view: ClusterView<'_>) -> SimTime {
    let between_jobs = match view.blueprint.counting().map(|service| service.processing.trigger) {
        Some(Trigger::Every(every)) => every,
        Some(Trigger::Stream) | None => SimDuration::ZERO,
    };
    SimTime(view.now().0.saturating_sub((OVERDUE_AFTER + between_jobs).0))
}

/// Returns a function that counts a video's views in a window, from the rows that `value` reads and from cold
/// storage.
pub(super) fn views_in<'a>(
    view: ClusterView<'a>,
    service: &'a ServiceSettings,
    value: impl Fn(KeyId) -> u64 + 'a,
) -> impl Fn(KeyId, u32) -> u64 + 'a {
    let (tables, sizes) = (&service.tables, &service.tables.sizes);
    let store = archive(view);
    let cold = move |key: KeyId| store.map_or(0, |store| store.cold_views(key));
    move |video, window| {
        if sizes.raw_slots > 0 {
            let slot = |slot: u32| raw_views(value(tables.raw(video, window, slot)), None);
            let own = sizes.own_raw_slots();
            let first: u64 = (0..own).map(slot).take_while(|views| *views > 0).sum();
            first + (own..sizes.raw_slots).map(slot).sum::<u64>()
        } else {
            let rows = (0..sizes.sub_counts).map(|sub| tables.count(video, window, sub));
            let count = |key: KeyId| match Tally(value(key)) {
                tally if tally.is_archived() => tally.count() + cold(key),
                tally => tally.count(),
            };
            rows.map(count).sum()
        }
    }
}

fn archive(view: ClusterView<'_>) -> Option<&dyn ViewArchive> {
    view.node(view.blueprint.counting()?.nodes.object_store).archive()
}

/// Returns the part index of the store whose sums are audited.
pub(crate) fn store_of_sums(blueprint: &Blueprint) -> Option<usize> {
    let of_service = || blueprint.records.parts().next().filter(|_| blueprint.service.is_some());
    blueprint.audited().map_or_else(of_service, |audited| audited.store)
}

/// Returns a function that reads a row's value and size in the counting service's store: at the primary, or
/// merged over a ring's replicas.
pub(super) fn counting_rows(view: ClusterView<'_>) -> impl Fn(KeyId) -> (u64, u32) + '_ {
    let rows = store_of_sums(view.blueprint).and_then(|part| view.part(part).rows());
    move |key| {
        let StoredRow { cell, is_counter } = rows.as_ref().and_then(|row| row(key)).unwrap_or_default();
        let value = cell.content.value;
        (if is_counter { Tally::new(0, (value as i64).max(0) as u64, 0).0 } else { value }, cell.bytes)
    }
}

/// Returns statistics on the data that a counting service has stored.
pub(crate) fn stored_of_service(view: ClusterView<'_>) -> StoredOfService {
    let Some(service) = view.blueprint.counting() else { return StoredOfService::default() };
    let tables = &service.tables;
    let rows = counting_rows(view);
    let is_raw = tables.sizes.raw_slots > 0;
    let mut stored = StoredOfService { by_device: is_raw.then(|| vec![0; DEVICES]), ..Default::default() };
    for key in tables.rows() {
        let (value, bytes) = rows(key);
        if value > 0 {
            stored.database_bytes += u64::from(bytes);
        }
        if let Some(by_device) = stored.by_device.as_mut().filter(|_| tables.is_raw(key)) {
            for (device, sum) in by_device.iter_mut().enumerate() {
                *sum += raw_views(value, Some(device as u8));
            }
        }
    }
    stored.by_device = stored.by_device.or_else(|| archive(view)?.views_by_device());
    stored
}

/// Returns the consumer lag: the number of video views in the log that no worker has counted yet.
pub(crate) fn log_lag(view: ClusterView<'_>) -> u64 {
    if let Some(progress) = view.blueprint.audited().and_then(|audited| progress_of(view, audited.workers)) {
        return progress.written - progress.done;
    }
    partitions(view).iter().map(|partition| partition.end.saturating_sub(partition.counted)).sum()
}

/// Returns the state of each partition of a counting service's log, collected from its brokers and workers.
pub(crate) fn partitions(view: ClusterView<'_>) -> Vec<PartitionNow> {
    let Some(service) = &view.blueprint.service else { return Vec::new() };
    let empty = PartitionNow { leader: None, worker: None, end: 0, counted: 0, put_aside: 0 };
    let mut partitions = vec![empty; usize::from(service.log.partitions)];
    for (id, node) in view.running_nodes() {
        for (number, partition) in (0..).zip(&mut partitions) {
            let Some(replica) = node.partition(number) else { continue };
            partition.end = partition.end.max(replica.high_watermark);
            if replica.is_leader {
                partition.leader = Some(id);
            }
        }
        for (number, next) in node.offsets().into_iter().filter(|_| service.nodes.workers.contains(&id)) {
            if let Some(partition) = partitions.get_mut(usize::from(number)) {
                (partition.worker, partition.counted) = (Some(id), partition.counted.max(next));
            }
        }
    }
    let store = archive(view);
    for (number, partition) in (0..).zip(&mut partitions) {
        partition.put_aside = store.map_or(0, |store| store.checkpoint(number));
        if partition.worker.is_none() {
            partition.counted = partition.put_aside;
        }
    }
    partitions
}
