//! Replays an interval of a run to capture its messages and operations.
//!
//! The replay starts from the nearest checkpoint, and leaves the run itself unchanged. Like any run, it can
//! advance in steps of any length.

use crate::run::Session;
use crate::schedule::FaultSchedule;
use crate::state::State;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::tap::Tap;
use faultline_engine::SimTime;

pub use faultline_cluster::tap::Wanted;

/// Selects the cluster, the time interval and the messages that a replay captures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stretch {
    pub cluster: usize,
    pub from: SimTime,
    pub to: SimTime,
    pub wanted: Wanted,
}

/// A replay of an interval of a run, which captures messages and operations.
pub struct Lookback {
    stretch: Stretch,
    state: State,
    script: FaultSchedule,
    is_tapped: bool,
}

impl Lookback {
    /// Prepares a replay in the session's current timeline branch. An interval that has not been run yet is
    /// simulated as it would happen.
    ///
    /// # Panics
    ///
    /// If there is no such cluster.
    pub fn new(session: &Session, stretch: Stretch) -> Lookback {
        assert!(stretch.cluster < session.clusters().len(), "a lookback is of a cluster of its session");
        let state = session.state_before(stretch.from);
        Lookback { stretch, state, script: session.script().clone(), is_tapped: false }
    }

    /// Advances the replay to `until` at most. Returns `true` once the whole interval has been captured.
    pub fn run_until(&mut self, until: SimTime) -> bool {
        let Stretch { cluster, from, to, ref wanted } = self.stretch;
        if !self.is_tapped {
            self.state.run_until(until.min(from), &self.script);
            if self.state.now < from {
                return false;
            }
            self.state.clusters[cluster].begin_tap(wanted.clone());
            self.is_tapped = true;
        }
        self.state.run_until(until.min(to), &self.script);
        self.state.now >= to
    }

    pub fn now(&self) -> SimTime {
        self.state.now
    }

    /// Returns the current trace hash of the cluster that is being replayed.
    pub fn trace_hash(&self) -> u64 {
        self.cluster().trace_hash()
    }

    pub fn stretch(&self) -> &Stretch {
        &self.stretch
    }

    /// Ends the capture, and returns the messages and operations captured so far.
    pub fn take_tap(&mut self) -> Tap {
        self.state.clusters[self.stretch.cluster].end_tap().unwrap_or_default()
    }

    /// Advances the replay to `until`, regardless of the interval, and without starting a capture.
    pub fn go_on_until(&mut self, until: SimTime) {
        self.state.run_until(until, &self.script);
    }

    /// Returns the replayed cluster in its current state.
    pub fn cluster(&self) -> &ClusterRun {
        &self.state.clusters[self.stretch.cluster]
    }
}
