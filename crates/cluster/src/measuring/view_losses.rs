//! Tells the views that a counting service has lost from those that are only waiting.
//!
//! An acknowledged view is held while it is in the database, in the sums of the worker that owns its partition, or in the log from
//! that worker's offset on. A view that nothing holds is lost. Dead letters and the raw views in the object store are no holders,
//! because only an operator would bring them to the database.
//!
//! The holders cannot be read off during a fault: a dead node may return with its disk, and a partition may have no owner or two.
//! So they are read in a copy of the run whose faults are lifted and whose traffic is stopped. The copy runs only until the cluster
//! is healthy, usually for some milliseconds. It does not have to work off a backlog, or to wait for the next batch job.
//!
//! The copy's [trail](faultline_ledger::views) says which views the workers hold, so that a duplicate cannot stand in for a lost view.

use super::counted_events::Views;
use super::log_backlog::progress_of;
use super::simulation::Simulation;
use super::view_counts::{counting_rows, store_of_sums, views_in};
use crate::building::blueprint::stands_by;
use crate::building::view::ClusterView;
use crate::role::Role;
use faultline_engine::{FaultId, NodeId, SimDuration, SimTime};
use faultline_event_log::broker::{Broker, BrokerRole};
use faultline_ledger::views::Lost;
use faultline_ring::row::Row;
use faultline_scenario::kind::Kind;
use faultline_service::settings::{Delivery, ServiceSettings};
use faultline_service::view::View;
use faultline_service::worker::Worker;
use faultline_service::worker::progress::{Progress, UnstoredRow};
use faultline_workload::operation::{KeyId, Request};
use faultline_workload::tally::Tally;
use std::collections::{BTreeMap, BTreeSet};

/// Minimum and maximum time step for the clone of the run that is simulated to find lost video views. The
/// step grows as the clone runs.
const STEP_MIN: SimDuration = SimDuration::from_ms(20);
const STEP_MAX: SimDuration = SimDuration::from_ms(1_000);
/// In a healthy cluster, a video view counts as lost only after it has been missing this long, because it may
/// be in a message in flight.
const CONFIRM_HEALTHY: SimDuration = SimDuration::from_ms(3_000);
/// In a cluster that does not recover, such as a log that cannot elect a leader, the number of lost video
/// views is accepted once it has been stable this long.
const CONFIRM_UNHEALTHY: SimDuration = SimDuration::from_ms(60_000);
/// Time limit for simulating a clone of the run to find lost video views. Without a result by then, their
/// number is unknown.
const SETTLING_MAX: SimDuration = SimDuration::from_ms(120_000);

/// The number of video views for each video and time window.
type BySum = BTreeMap<(KeyId, u32), u64>;

/// Counts of the acknowledged video views that are in neither the database, nor a worker, nor the log.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct LostViews {
    pub all: u64,
    /// Number of lost video views that should have been counted by now.
    pub overdue: u64,
    /// Number of further video views that may or may not be lost.
    pub maybe: u64,
    /// Whether video views may yet be counted twice, because workers will replay events that the stored
    /// counts seem to include.
    pub may_repeat: bool,
}

/// Simulates a clone of the run to count the lost video views, and also returns how long the clone ran. The
/// count is `None` if some node's contents stayed unknown. Views in time windows that ended before `due` are
/// overdue.
pub(crate) fn lost_views(simulation: &Simulation, due: SimTime) -> (Option<LostViews>, SimDuration) {
    let mut copy = simulation.clone();
    let Some(views) = &mut copy.watcher.views else { return (None, SimDuration::ZERO) };
    views.trail.close();
    copy.tap = None;
    copy.record_sends(false);
    copy.world.record_hops(false);
    let faults: Vec<FaultId> = copy.world().active_faults().iter().map(|fault| fault.id).collect();
    for fault in faults {
        copy.lift_fault(fault);
    }
    copy.stop_traffic();

    let began = copy.world().now();
    let mut elapsed = SimDuration::ZERO;
    // The latest result with the health of the cluster, and since when both are unchanged.
    let mut latest: Option<((LostViews, bool), SimDuration)> = None;
    while elapsed < SETTLING_MAX {
        elapsed = elapsed + SimDuration(elapsed.0 / 2).clamp(STEP_MIN, STEP_MAX);
        copy.run_until(began + elapsed);
        let Some(lost) = unheld_views(&copy, due) else { continue };
        let is_healthy = is_healthy(copy.view());
        // Later losses in the copy, such as by retention, have not happened in the run itself.
        let earlier = latest
            .map(|(found, _)| found)
            .filter(|(found, was_healthy)| *was_healthy && found.all + found.maybe <= lost.all + lost.maybe);
        let (lost, is_healthy) = earlier.unwrap_or((lost, is_healthy));
        let since = latest.filter(|(found, _)| *found == (lost, is_healthy)).map_or(elapsed, |(_, at)| at);
        latest = Some(((lost, is_healthy), since));
        let confirmation = match (is_healthy, lost.all + lost.maybe) {
            (true, 0) => SimDuration::ZERO,
            (true, _) => CONFIRM_HEALTHY,
            (false, _) => CONFIRM_UNHEALTHY,
        };
        if elapsed >= since + confirmation {
            return (Some(lost), elapsed);
        }
    }
    (None, elapsed)
}

/// Counts the acknowledged video views that no node holds now. `None` if the count depends on a node whose
/// contents are unknown.
fn unheld_views(simulation: &Simulation, due: SimTime) -> Option<LostViews> {
    let view = simulation.view();
    let service = view.blueprint.counting()?;
    let mut is_known = service.nodes.collectors.iter().all(|node| match view.world.process(*node) {
        Role::Collector(collector) => collector.held_views() == 0,
        _ => true,
    }) && are_other_stages_empty(view);
    let mut in_workers: BTreeMap<KeyId, UnstoredRow> = BTreeMap::new();
    let mut in_log = BySum::new();
    let views = simulation.watcher.views.as_ref()?;
    let mut trail = views.trail.clone();
    let mut hold = |request: Request| {
        let View { id, video, at, is_malformed, .. } = service.view_of(&request, 0);
        if !is_malformed {
            let event = views.event(id, video, at);
            trail.expect(event);
            *in_log.entry((video, event.window)).or_default() += 1;
        }
    };
    let mut to_replay = BySum::new();
    for partition in 0..service.log.partitions {
        let Some(Progress { next, rows, .. }) = progress_of_owner(view, service, partition) else {
            is_known = false;
            for event in views.trail.unsaved(partition).filter(|_| brokers(view).next().is_some()) {
                *to_replay.entry((event.key, event.window)).or_default() += 1;
            }
            continue;
        };
        in_workers.extend(rows.into_iter().map(|row| (row.key, row)));
        logged_from(view, partition, next).for_each(&mut hold);
    }
    queued(view, service).for_each(hold);

    let stored = counting_rows(view);
    let unheld = |trusts_doubtful: bool| {
        let value = |key: KeyId| match in_workers.get(&key) {
            Some(row) if trusts_doubtful || !row.is_in_doubt => row.applied_to(Tally(stored(key).0)).0,
            _ => stored(key).0,
        };
        let adds = service.processing.delivery != Delivery::EffectivelyOnce;
        // An addition that is still to come does not bring back what the store has dropped.
        let dropped =
            dropped_by_store(view, views, service, |key| if adds { stored(key).0 } else { value(key) });
        let counted = views_in(view, service, value);
        let mut lost = LostViews::default();
        for (video, window, sum) in trail.acknowledged_sums() {
            let of = |numbers: &BySum| numbers.get(&(video, window)).copied().unwrap_or(0);
            let Lost { at_least, at_most } =
                sum.lost(counted(video, window) + of(&in_log), of(&dropped), adds);
            lost.may_repeat |= !trusts_doubtful
                && service.processing.delivery == Delivery::AtLeastOnce
                && counted(video, window) + of(&in_log) + of(&to_replay) > sum.distinct.into();
            lost.all += at_least;
            lost.maybe += at_most - at_least;
            lost.overdue += if service.tables.sizes.window_ends(window) <= due { at_least } else { 0 };
        }
        lost
    };
    let at_most = unheld(false);
    let losses = LostViews { may_repeat: false, ..at_most };
    (losses == LostViews::default() || is_known && unheld(true) == losses).then_some(at_most)
}

/// Counts the video views that the store lost after acknowledging them. `value` reads a stored row.
fn dropped_by_store(
    view: ClusterView<'_>,
    views: &Views,
    service: &ServiceSettings,
    value: impl Fn(KeyId) -> u64,
) -> BySum {
    let (tables, mut dropped) = (&service.tables, BySum::new());
    let count = |key: KeyId| match Tally(value(key)) {
        tally if tally.is_archived() => u64::MAX,
        tally => tally.count(),
    };
    if !views.is_store_disturbed {
        return dropped;
    }
    let store = store_of_sums(view.blueprint).map(|part| view.part(part));
    let shares = |key: KeyId| match store.as_ref().and_then(|store| store.merged_row(key)) {
        Some(Row::Counter(counter)) => counter.sums().collect(),
        _ => Vec::new(),
    };
    for (key, count) in views.rows.dropped(count).chain(views.counters.dropped(shares)) {
        *dropped.entry(tables.sum_of(key)).or_default() += count;
    }
    dropped
}

/// Whether the other stages of the pipeline have no backlog: no events wait upstream of the aggregator's log
/// or queue, and no sums downstream.
fn are_other_stages_empty(view: ClusterView<'_>) -> bool {
    let (Some(audited), design) = (view.blueprint.audited(), &view.blueprint.design) else { return true };
    let behind = design.behind_sums(audited.workers);
    let is_stage = |workers: &usize| {
        *workers != audited.workers && (behind.contains(workers) || design.is_writer(*workers))
    };
    let mut stages =
        design.parts_of(Kind::Workers).filter(is_stage).filter_map(|workers| progress_of(view, workers));
    stages.all(|progress| progress.done == progress.written)
}

/// Returns the messages in the aggregator's queue that no worker has counted.
fn queued<'a>(view: ClusterView<'a>, service: &ServiceSettings) -> impl Iterator<Item = Request> + 'a {
    let workers = service.nodes.workers.iter().filter_map(|node| view.world.process(*node).as_worker());
    let counted: BTreeSet<u64> = workers.flat_map(Worker::counted_messages).collect();
    let messages =
        view.world.process(service.log.brokers[0]).as_queue().into_iter().flat_map(|queue| queue.messages());
    messages.filter(move |(number, _)| !counted.contains(number)).map(|(_, event)| *event)
}

/// Returns the progress of the worker that owns a partition. `None` unless there is exactly one owner, and it
/// has loaded its checkpoint.
fn progress_of_owner(view: ClusterView<'_>, service: &ServiceSettings, partition: u16) -> Option<Progress> {
    let workers = service.nodes.workers.iter().filter_map(|node| view.world.process(*node).as_worker());
    let mut owners = workers.filter(|worker| worker.partitions().any(|(owned, ..)| owned == partition));
    let owner = owners.next()?;
    if owners.next().is_some() { None } else { owner.progress(partition) }
}

fn brokers(view: ClusterView<'_>) -> impl Iterator<Item = &Broker> {
    let nodes = view.blueprint.counting().into_iter().flat_map(|service| &service.log.brokers);
    nodes.filter_map(move |node| view.world.process(*node).as_broker())
}

/// Returns the video views in a log partition from `offset` onwards. Reads the leader, or without one the
/// most advanced replica.
fn logged_from(view: ClusterView<'_>, partition: u16, offset: u64) -> impl Iterator<Item = Request> {
    let broker = brokers(view).max_by_key(|broker| {
        (broker.role(partition) == BrokerRole::Leader, broker.term(partition), broker.end_offset(partition))
    });
    let entries = broker.into_iter().flat_map(move |broker| {
        let committed = broker.committed_from(partition, offset.min(broker.committed_offset(partition)));
        committed.chain(broker.uncommitted_entries(partition))
    });
    entries.flat_map(move |entry| {
        let counted = offset.saturating_sub(entry.stored.base) as usize;
        entry.stored.batch.events.iter().skip(counted)
    })
}

/// Whether all nodes run, no request is open, and each partition and each shard has one leader that serves.
fn is_healthy(view: ClusterView<'_>) -> bool {
    let is_ready = |node: NodeId| {
        (view.could_answer(node)
            || stands_by(&view.blueprint.design, view.blueprint.directory.seats[node.index()]))
            && view.world.process(node).as_client().is_none_or(|client| !client.is_waiting())
    };
    let has_leader = |partition: u16| {
        let mut leaders = brokers(view).filter(|broker| broker.role(partition) == BrokerRole::Leader);
        leaders
            .next()
            .is_some_and(|leader| leader.committed_offset(partition) == leader.end_offset(partition))
            && leaders.next().is_none()
    };
    let serves = |leader: Option<NodeId>| {
        let server = leader.and_then(|node| view.world.process(node).as_mysql());
        server.is_some_and(|server| server.is_primary() && !server.is_recovering() && !server.is_restoring())
    };
    view.world.node_ids().all(is_ready)
        && brokers(view).take(1).flat_map(|broker| 0..broker.settings().partitions).all(has_leader)
        && view.blueprint.design.databases().flat_map(|(part, _)| view.part(part).leaders()).all(serves)
}
