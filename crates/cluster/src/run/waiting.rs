//! Finds out how the requests end that still wait at some moment, usually at the end of the run.
//!
//! A copy of the run goes on without new arrivals. Its faults end when they are due, and no further fault begins. The
//! run itself does not change, and neither does its trace hash.

use super::ClusterRun;
use super::second_runs::Act;
use faultline_engine::fault::ACTIVE_FAULTS_MAX;
use faultline_engine::{FaultId, SimDuration, SimTime};
use faultline_measure::recorder::Recorder;
use std::rc::Rc;

/// The shortest and the longest time between two looks at the waiting requests.
const STEP: (SimDuration, SimDuration) = (SimDuration::from_ms(1), SimDuration::from_ms(250));
/// Maximum number of buckets for which the copy runs. Only a very short run with a very long time-out reaches it.
const BUCKETS_MAX: u64 = 20_000;
/// The factor by which the waiting requests have to raise a p99 latency to be worth a mention.
const SLOWER: f64 = 1.1;

/// How the requests ended that were waiting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Waiting {
    pub requests: u64,
    /// Number of requests that failed or timed out.
    pub failed: u64,
    /// Number of requests whose outcome stays open, as when their client is paused.
    pub unfinished: u64,
}

impl Waiting {
    /// Returns the number of requests that got an answer.
    pub fn answered(self) -> u64 {
        self.requests - self.failed - self.unfinished
    }
}

impl ClusterRun {
    /// Notes when a fault is due to end, for the copy that [`drained`](Self::drained) makes.
    pub fn expect_lift(&mut self, id: FaultId, at: SimTime) {
        self.expected_lifts.insert(self.expected_lifts.partition_point(|(due, _)| *due <= at), (at, id));
    }

    /// Returns the run as it is once the requests that wait now have ended.
    pub fn drained(&self) -> &ClusterRun {
        let can_stop_traffic = self.world().active_faults().len() < ACTIVE_FAULTS_MAX;
        if self.drained_from.is_some() || self.open_operations() == 0 || !can_stop_traffic {
            return self;
        }
        self.drained.get_or_init(|| Rc::new(self.drain()))
    }

    /// Returns a copy of the run without further requests, once those that wait have ended and `after` has passed.
    pub fn idle_after(&self, after: SimDuration) -> ClusterRun {
        let mut copy = if self.drained_from.is_some() { self.clone() } else { self.drain() };
        copy.end = SimTime::MAX;
        copy.stop_diagnosing();
        copy.run_with_lifts(copy.world().now() + after);
        copy
    }

    /// Returns the time up to which requests have arrived: now, or for a drained copy the time when it was made.
    pub fn arrivals_until(&self) -> SimTime {
        self.drained_from.unwrap_or(self.world().now())
    }

    pub fn waiting(&self) -> Waiting {
        let (drained, requests) = (self.drained(), self.open_operations());
        let failed = drained.recorder().counts.failures() - self.recorder().counts.failures();
        // Probes and polls can begin and fail in the copy too.
        let failed = failed.min(requests);
        Waiting {
            requests,
            failed,
            unfinished: drained.waiting_since(self.world().now()).min(requests - failed),
        }
    }

    /// Returns the [drained](Self::drained) run if it is over and its waiting requests change the picture: some fail,
    /// or they raise a p99 latency.
    pub fn worse_when_drained(&self) -> Option<&ClusterRun> {
        let drained = (self.world().now() == self.end).then(|| self.drained())?;
        let p99s =
            |recorder: &Recorder| [&recorder.reads, &recorder.writes].map(|kind| kind.quantile_ms(0.99));
        let mut pairs = p99s(self.recorder()).into_iter().zip(p99s(drained.recorder()));
        let is_slower = pairs.any(|(own, later)| later > own.map(|ms| SLOWER * ms));
        (is_slower || self.waiting().failed > 0).then_some(drained)
    }

    /// Counts the waiting operations that were sent by `time`.
    fn waiting_since(&self, time: SimTime) -> u64 {
        let open = self.view().clients().flat_map(|client| self.node(client).open_operations());
        open.filter(|operation| operation.invoked <= time).count() as u64
    }

    fn drain(&self) -> ClusterRun {
        let (now, mut copy) = (self.world().now(), self.clone());
        (copy.drained_from, copy.end) = (Some(now), SimTime::MAX);
        (copy.audit.is_only_on_request, copy.view_audit.is_only_on_request) = (true, true);
        if now == self.end {
            copy.diagnostics.run_ended = Some(now);
        } else {
            copy.stop_diagnosing();
        }
        copy.simulation.stop_traffic();
        copy.second_runs.note(now, Act::StopTraffic);

        let longest = (self.request_timeout() + STEP.0).min(SimDuration(BUCKETS_MAX * self.bucket.0));
        let mut step = STEP.0;
        while copy.open_operations() > 0 && copy.world().now() < now + longest {
            copy.run_with_lifts((copy.world().now() + step).min(now + longest));
            step = (step + step).min(STEP.1);
        }
        // The time series has the failures only once their bucket is closed.
        if copy.recorder().counts.failures() > self.recorder().counts.failures() {
            copy.run_with_lifts(copy.bucket_ends());
        }
        copy.end = copy.world().now();
        copy.run_until(copy.end);
        copy
    }

    pub(super) fn run_with_lifts(&mut self, until: SimTime) {
        while let Some((at, id)) = self.expected_lifts.first().copied().filter(|(at, _)| *at <= until) {
            self.run_until(at.max(self.world().now()));
            self.lift_fault(id);
        }
        self.run_until(until);
    }
}
