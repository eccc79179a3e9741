//! A stretch of a run, gone through once more to see what travelled in it.
//!
//! It starts from the nearest checkpoint and ends where it has seen enough; the run itself stays as it is. As any run
//! it goes on in steps of any length.

use super::run::Session;
use super::script::Script;
use super::state::State;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::tap::Tap;
use faultline_engine::SimTime;

pub use faultline_cluster::tap::Wanted;

/// What is to be looked at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stretch {
    pub cluster: usize,
    pub from: SimTime,
    pub to: SimTime,
    pub wanted: Wanted,
}

/// A second run through a stretch.
pub struct Lookback {
    stretch: Stretch,
    state: State,
    script: Script,
    is_tapped: bool,
}

impl Lookback {
    /// Of the current future of a session. A stretch that is not run yet is looked at as it would go on.
    ///
    /// # Panics
    /// If there is no such cluster.
    pub fn new(session: &Session, stretch: Stretch) -> Lookback {
        assert!(stretch.cluster < session.clusters().len(), "a lookback is of a cluster of its session");
        let state = session.state_before(stretch.from);
        Lookback { stretch, state, script: session.script().clone(), is_tapped: false }
    }

    /// Goes on until a time at most; true once it has seen everything.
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

    /// Of the cluster that is looked at, so far.
    pub fn trace_hash(&self) -> u64 {
        self.cluster().trace_hash()
    }

    pub fn stretch(&self) -> &Stretch {
        &self.stretch
    }

    /// What it saw so far; it sees no more.
    pub fn take_tap(&mut self) -> Tap {
        self.state.clusters[self.stretch.cluster].end_tap().unwrap_or_default()
    }

    /// Goes on without looking.
    pub fn go_on_until(&mut self, until: SimTime) {
        self.state.run_until(until, &self.script);
    }

    /// The cluster that is looked at, as it is now.
    pub fn cluster(&self) -> &ClusterRun {
        &self.state.clusters[self.stretch.cluster]
    }
}
