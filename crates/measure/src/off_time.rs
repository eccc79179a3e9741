//! For how long the workers of a counting service were switched off: those that stand by, and all of them between
//! two jobs. Taken from what they report.

use faultline_engine::table::Table;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_service::message::ServiceEvent;
use faultline_service::settings::{ServiceSettings, Trigger};

#[derive(Clone, Default)]
pub struct OffTime {
    /// Who is off now, and since when.
    off: Table<SimTime>,
    /// Of all times that are over, of all workers together.
    ended: SimDuration,
}

impl OffTime {
    /// As it is at the start.
    pub fn new(service: &ServiceSettings) -> OffTime {
        let mut time = OffTime::default();
        time.include(service);
        time
    }

    /// Follows these workers too, from the start.
    pub fn include(&mut self, service: &ServiceSettings) {
        let is_job = service.processing.trigger != Trigger::Stream;
        let on = if is_job { 0 } else { service.processing.workers };
        for worker in service.nodes.workers.iter().skip(on) {
            self.switched(*worker, false, SimTime::ZERO);
        }
    }

    /// Takes in what a worker reports.
    pub fn hear(&mut self, event: &ServiceEvent, now: SimTime) {
        match *event {
            ServiceEvent::Job { node, begins: is_on }
            | ServiceEvent::Added { node, is_on }
            | ServiceEvent::Restarted { node, is_on } => self.switched(node, is_on, now),
            ServiceEvent::TakenAway { node } => self.switched(node, false, now),
            _ => {}
        }
    }

    /// What it was already, it stays.
    pub fn switched(&mut self, worker: NodeId, is_on: bool, now: SimTime) {
        let key = u64::from(worker.0);
        if !is_on {
            self.off.entry(key, || now);
        } else if let Some(since) = self.off.remove(key) {
            self.ended = self.ended + now.since(since);
        }
    }

    /// Of all workers together, until now.
    pub fn until(&self, now: SimTime) -> SimDuration {
        self.off.iter().fold(self.ended, |sum, (_, since)| sum + now.since(*since))
    }
}
