//! Feeds the recorder and the [view trail](faultline_ledger::views) with the events that the audited
//! aggregator must sum, and with the reports of its workers and its store.

use super::view_counts::{counting_rows, store_of_sums};
use super::watcher::Watcher;
use crate::building::blueprint::Blueprint;
use crate::building::view::ClusterView;
use faultline_engine::custody::{Report, Summing};
use faultline_engine::{NodeId, SimTime};
use faultline_ledger::views::{Addition, CounterRows, Event, SumRows, ViewTrail};
use faultline_service::message::ServiceEvent;
use faultline_service::settings::Delivery;
use faultline_service::tables::TableSizes;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, Outcome};
use faultline_workload::tally::Tally;

/// Tracks the input events (such as video views) and the stored sums of the aggregator whose results are
/// checked.
#[derive(Clone)]
pub(crate) struct Views {
    pub trail: ViewTrail,
    pub rows: SumRows,
    pub counters: CounterRows,
    sizes: TableSizes,
    /// Part indexes of the aggregator's workers (`None` in a counting service) and of its store.
    workers: Option<usize>,
    store: Option<usize>,
    /// Whether the store has had an event that can lose a row, such as a crash or a change of leader.
    pub is_store_disturbed: bool,
    /// Number of acknowledged events that are malformed, and so are not counted as video views.
    pub malformed: u64,
}

impl Views {
    pub fn new(blueprint: &Blueprint) -> Option<Views> {
        let counting = blueprint.counting()?;
        let sizes = counting.tables.sizes;
        let replays = counting.processing.delivery != Delivery::AtMostOnce;
        Some(Views {
            trail: ViewTrail::new(sizes.videos, sizes.windows, counting.log.partitions, replays),
            rows: SumRows::new(counting.tables.rows()),
            counters: CounterRows::new(counting.tables.rows()),
            sizes,
            workers: blueprint.audited().map(|audited| audited.workers),
            store: store_of_sums(blueprint),
            is_store_disturbed: false,
            malformed: 0,
        })
    }

    pub fn event(&self, id: OperationId, key: KeyId, at: SimTime) -> Event {
        Event { id: id.0, key, window: self.sizes.window_of(at) }
    }

    pub fn observe(&mut self, reports: &[(NodeId, Report)], view: ClusterView<'_>) {
        for &(node, report) in reports {
            let is_of = |part: usize| view.blueprint.part_of(node) == part;
            match report {
                Report::Summing(summing) if self.workers.is_none_or(is_of) => {
                    self.on_worker_report(node, summing, view)
                }
                Report::Added { key, count, is_applied }
                    if self.store.is_some_and(is_of) && self.rows.contains(key) =>
                {
                    self.on_addition(node, (key, count), is_applied, view);
                }
                Report::Counted { write, actor, count: share } if self.store.is_some_and(is_of) => {
                    let count = Tally(write.id).count() as u32;
                    self.counters.add(write.key, Addition { actor, count, share: share as u32 });
                }
                Report::Stopped { .. }
                | Report::Leads { .. }
                | Report::Placement { .. }
                | Report::Discarded { .. } => {
                    self.is_store_disturbed |= self.store.is_some_and(is_of) && view.now() > SimTime::ZERO;
                }
                _ => {}
            }
        }
    }

    fn on_worker_report(&mut self, node: NodeId, summing: Summing, view: ClusterView<'_>) {
        match summing {
            Summing::Sending { key } => {
                if let Some((video, window)) =
                    view.blueprint.counting().map(|service| service.tables.sum_of(key))
                {
                    self.trail.send(video, window);
                }
            }
            Summing::Counted { id, key, window, partition, offset } => {
                self.trail.count(node, (partition, offset), Event { id, key, window });
            }
            Summing::Checkpointed { partition, offset } => self.trail.checkpoint(node, partition, offset),
            Summing::Resumed { partition, generation, offset } => {
                self.trail.resume(node, partition, generation, offset);
            }
            Summing::Written { key, count, is_addition: true } => {
                self.rows.acknowledge_addition(key, count);
                self.counters.acknowledge(key, count);
            }
            Summing::Written { key, count, .. } => self.rows.acknowledge_total(key, count),
        }
    }

    fn on_addition(
        &mut self,
        node: NodeId,
        (key, count): (KeyId, u32),
        is_applied: bool,
        view: ClusterView<'_>,
    ) {
        if !self.is_store_disturbed {
            return self.rows.add(key, count, None);
        }
        let leaders = view.part(view.blueprint.part_of(node)).leaders();
        if leaders.is_empty() || leaders.contains(&Some(node)) {
            let stored = Tally(counting_rows(view)(key).0).count() as u32;
            self.rows.add(key, count, Some(if is_applied { stored } else { stored + count }));
        } else {
            self.rows.add_astray(key);
        }
    }
}

impl Watcher {
    /// Records an event that a service or a worker publishes to the log or queue at node `channel`. `outcome`
    /// is `None` when the event is sent, and set when the result is known.
    pub(super) fn on_published_event(
        &mut self,
        channel: NodeId,
        (id, key, at): (OperationId, KeyId, SimTime),
        outcome: Option<Outcome>,
    ) {
        let is_audited =
            self.blueprint.audited().is_some_and(|audited| audited.source == self.blueprint.part_of(channel));
        let (true, Some(views), Some(service)) = (is_audited, &mut self.views, &mut self.recorder.service)
        else {
            return;
        };
        let event = views.event(id, key, at);
        let Some(outcome) = outcome else {
            service.asked(key, at);
            return views.trail.offer(event);
        };
        service.views.concluded(key, at, outcome);
        if outcome.is_ok() {
            views.trail.acknowledge(event);
        }
    }

    /// Records that a user has sent an event to the aggregator whose sums are checked.
    pub(super) fn user_offers(&mut self, id: OperationId, key: KeyId, now: SimTime) {
        if self.blueprint.records.is_audited(key)
            && let (Some(views), Some(service)) = (&mut self.views, &mut self.recorder.service)
        {
            views.trail.offer(views.event(id, key, now));
            service.asked(key, now);
        }
    }

    /// Records the end of an operation on a key that is stored as sums. `is_whole` is true for a whole
    /// request, and false for one step of a request.
    pub(super) fn counted_operation_ended(&mut self, done: &Completed, is_whole: bool, now: SimTime) {
        if done.kind.is_write()
            && let (Some(views), Some(service)) = (&self.views, &mut self.recorder.service)
            && self.blueprint.records.is_audited(done.key)
            && views.trail.was_offered(views.event(done.id, done.key, done.invoked))
        {
            service.ended(done);
            self.view_ended(done);
        }
        if is_whole {
            self.recorder.concluded(done, done.kind.is_write(), now);
        }
    }

    /// Records the result of a user's request that reports a video view.
    pub(super) fn view_ended(&mut self, done: &Completed) {
        match self.views.as_mut().filter(|_| done.outcome.is_ok()) {
            Some(views) if done.is_malformed => views.malformed += 1,
            Some(views) => views.trail.acknowledge(views.event(done.id, done.key, done.invoked)),
            None => {}
        }
    }

    /// Records an event from a worker or a log of the aggregator whose sums are checked. For other
    /// aggregators, records only how long their workers were switched off.
    pub(super) fn on_counting_event(&mut self, node: NodeId, event: &ServiceEvent, now: SimTime) {
        let part = self.blueprint.part_of(node);
        let is_audited =
            self.blueprint.audited().is_none_or(|audited| [audited.workers, audited.source].contains(&part));
        match self.recorder.service.as_mut().filter(|_| is_audited) {
            Some(service) => service.event(event, now),
            None => self.recorder.further_off_time.hear(event, now),
        }
    }
}
