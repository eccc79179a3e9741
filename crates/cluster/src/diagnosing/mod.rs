//! Diagnoses failures.
//!
//! [`root_cause`] finds the node at which requests are stuck, and [`blame`] attributes failed requests to it. [`outages`],
//! [`saturation`] and [`unattended`] report trouble that lasts. [`lock_waits`] explains waits for locks across shards.

pub mod blame;
pub mod lock_waits;
mod outages;
pub mod root_cause;
mod saturation;
mod symptoms;
mod unattended;
mod waiting_views;

use crate::building::view::ClusterView;
use crate::measuring::watcher::Watcher;
use blame::Blame;
use faultline_engine::SimDuration;
use faultline_measure::recorder::Counts;
use outages::Outages;
use root_cause::Diagnosis;
use saturation::Saturation;
use unattended::Unattended;

/// The observers that diagnose the failures of one cluster.
#[derive(Clone)]
pub(crate) struct Diagnostics {
    pub blame: Blame,
    outages: Outages,
    saturation: Saturation,
    unattended: Unattended,
    /// The users' request timeout.
    pub timeout: SimDuration,
}

impl Diagnostics {
    pub fn new(timeout: SimDuration) -> Diagnostics {
        Diagnostics {
            blame: Blame::default(),
            outages: Outages::new(),
            saturation: Saturation::default(),
            unattended: Unattended::default(),
            timeout,
        }
    }

    pub fn diagnosis<'a>(&self, view: ClusterView<'a>, loads: &'a [f32]) -> Diagnosis<'a> {
        Diagnosis { view, loads, is_retry_storm: self.blame.is_retry_storm }
    }

    /// Runs the diagnosing observers at the end of a time bucket, with that bucket's CPU utilization and
    /// request counts.
    pub fn observe(
        &mut self,
        view: ClusterView,
        watcher: &mut Watcher,
        loads: &[f32],
        counts: &Counts,
        bucket: SimDuration,
    ) {
        let error = self.outages.latest_error(watcher);
        let blamed = self.blame.observe(view, loads, (counts, error), self.timeout + bucket);
        let blamed = blamed.map(|place| (place, &self.blame.all()[place]));
        self.outages.observe(watcher, view.now(), counts.ok, blamed, bucket);
        self.saturation.observe(self.diagnosis(view, loads), watcher, bucket);
        self.unattended.observe_primaries(view, watcher, bucket);
        self.unattended.observe_balancers(view, watcher, bucket);
    }
}
