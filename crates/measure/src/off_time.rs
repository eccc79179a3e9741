//! Tracks how long a counting service's workers were switched off, on standby or between jobs, from the
//! events that they report.

use faultline_engine::table::Table;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_service::message::ServiceEvent;
use faultline_service::settings::{ServiceSettings, Trigger};

#[derive(Clone, Default)]
pub struct OffTime {
    /// The workers that are currently off, each with the time at which it was switched off.
    off: Table<SimTime>,
    /// Total length of all finished off periods, over all workers.
    ended: SimDuration,
}

impl OffTime {
    /// Creates a tracker with a service's workers in their initial on or off state.
    pub fn new(service: &ServiceSettings) -> OffTime {
        let mut time = OffTime::default();
        time.include(service);
        time
    }

    /// Adds another service's workers, tracked from the start of the run.
    pub fn include(&mut self, service: &ServiceSettings) {
        let is_job = service.processing.trigger != Trigger::Stream;
        let on = if is_job { 0 } else { service.processing.workers };
        for worker in service.nodes.workers.iter().skip(on) {
            self.switched(*worker, false, SimTime::ZERO);
        }
    }

    /// Updates a worker's on or off state from an event that it reported.
    pub fn hear(&mut self, event: &ServiceEvent, now: SimTime) {
        match *event {
            ServiceEvent::Job { node, begins: is_on }
            | ServiceEvent::Added { node, is_on }
            | ServiceEvent::Restarted { node, is_on } => self.switched(node, is_on, now),
            ServiceEvent::TakenAway { node } => self.switched(node, false, now),
            _ => {}
        }
    }

    /// Records that a worker was switched on or off. Does nothing if it was already in that state.
    pub fn switched(&mut self, worker: NodeId, is_on: bool, now: SimTime) {
        let key = u64::from(worker.0);
        if !is_on {
            self.off.entry(key, || now);
        } else if let Some(since) = self.off.remove(key) {
            self.ended = self.ended + now.since(since);
        }
    }

    /// Returns the total off time of all workers up to `now`.
    pub fn until(&self, now: SimTime) -> SimDuration {
        self.off.iter().fold(self.ended, |sum, (_, since)| sum + now.since(*since))
    }
}
