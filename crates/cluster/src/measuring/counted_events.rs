//! Tells the recorder of the events that the audited aggregator has to add up, and of what its workers report.

use super::watcher::Watcher;
use faultline_check::views::ViewLedger;
use faultline_engine::{NodeId, SimTime};
use faultline_service::message::ServiceEvent;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId};

impl Watcher {
    /// The ledger of the events in the log or the queue of a node, if their sums are audited.
    pub(super) fn events_at(&mut self, channel: NodeId) -> Option<&mut ViewLedger> {
        let is_audited = self.blueprint.audited()?.source == self.blueprint.part_of(channel);
        self.recorder.service.as_mut().filter(|_| is_audited).map(|service| &mut service.views)
    }

    /// A user sends an event.
    pub(super) fn user_offers(&mut self, id: OperationId, key: KeyId, now: SimTime) {
        if let Some(service) =
            self.recorder.service.as_mut().filter(|_| self.blueprint.records.is_audited(key))
        {
            self.open_events.insert(id);
            service.asked(key, now);
        }
    }

    /// An operation on a key that has sums in place of a row has ended. It is all of its request, or a step of it.
    pub(super) fn counted_operation_ended(&mut self, done: &Completed, is_whole: bool, now: SimTime) {
        if let Some(service) = self.recorder.service.as_mut().filter(|_| self.open_events.remove(&done.id)) {
            service.ended(done);
        }
        if is_whole {
            self.recorder.concluded(done, done.kind.is_write(), now);
        }
    }

    /// Other aggregators, and other logs, stay out of the figures of counting.
    pub(super) fn hear_of_counting(&mut self, node: NodeId, event: &ServiceEvent, now: SimTime) {
        let part = self.blueprint.part_of(node);
        let is_audited =
            self.blueprint.audited().is_none_or(|audited| [audited.workers, audited.source].contains(&part));
        match self.recorder.service.as_mut().filter(|_| is_audited) {
            Some(service) => service.event(event, now),
            None => self.recorder.further_off_time.hear(event, now),
        }
    }
}
