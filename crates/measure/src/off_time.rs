//! For how long the workers of a counting service were switched off: those that stand by, and all of them between
//! two jobs. Taken from what they report.

use faultline_engine::table::Table;
use faultline_engine::{NodeId, SimDuration, SimTime};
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
        let is_job = service.processing.trigger != Trigger::Stream;
        let on = if is_job { 0 } else { service.processing.workers };
        for worker in service.nodes.workers.iter().skip(on) {
            time.switched(*worker, false, SimTime::ZERO);
        }
        time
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
