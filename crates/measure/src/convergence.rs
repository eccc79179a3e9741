//! Measures how long replicas take to converge after a fault ends.
//!
//! When a fault ends, each replica gets goals: the writes acknowledged or logged by then, which it must catch
//! up to. The cluster has converged once all goals are reached, regardless of later writes. If another fault
//! ends first, the measurement restarts.
//!
//! ```text
//! partition ├──────────────┤ lifted: every replica is to have x=7, y=3
//! replica 1   has 7, 3       ✓
//! replica 2   has 5, 3          … hinted handoff, repair …   ✓ x=7
//!                          ├──── time until replicas agree ───┤
//! ```
//!
//! A replica that is down is waited for once it is back. Times are rounded up to a millisecond.

use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_sql::binlog::Position;
use faultline_workload::operation::{KeyId, Versioned};
use std::rc::Rc;

/// Maximum number of rows of a leaderless store that are checked for convergence, sampled across all written
/// rows.
pub const ROWS_MAX: usize = 256;

/// The state that one replica must reach for the cluster to count as converged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Goal {
    pub replica: NodeId,
    pub mark: Mark,
}

/// A catch-up target for a replica: a row version or a log position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// The replica must hold this version of a row, or a later one.
    Row { key: KeyId, content: Versioned },
    /// The replica must hold all transactions up to this log position.
    Log(Position),
}

/// Measures the time from the end of a fault until the replicas converge.
#[derive(Clone, Debug, Default)]
pub struct Convergence {
    lifted: SimTime,
    /// The catch-up goals that replicas have not yet reached.
    goals: Rc<Vec<Goal>>,
    longest: Option<SimDuration>,
}

impl Convergence {
    /// Starts a convergence measurement when a fault ends.
    pub fn begins(&mut self, now: SimTime, goals: Vec<Goal>) {
        (self.lifted, self.goals) = (now, Rc::new(goals));
    }

    /// Polls the outstanding goals, and records the convergence time once none remain.
    pub fn look(&mut self, now: SimTime, is_reached: impl Fn(&Goal) -> bool) {
        if self.goals.is_empty() {
            return;
        }
        Rc::make_mut(&mut self.goals).retain(|goal| !is_reached(goal));
        self.record_if_done(now);
    }

    /// Like [`look`](Self::look), but stops at the first goal that is not reached. That is enough to notice
    /// convergence, and cheap enough to be called often.
    pub fn look_briefly(&mut self, now: SimTime, is_reached: impl Fn(&Goal) -> bool) {
        let open = self.goals.iter().rposition(|goal| !is_reached(goal)).map_or(0, |last| last + 1);
        if open < self.goals.len() {
            Rc::make_mut(&mut self.goals).truncate(open);
            self.record_if_done(now);
        }
    }

    fn record_if_done(&mut self, now: SimTime) {
        if self.goals.is_empty() {
            let took = now.since(self.lifted);
            self.longest = Some(self.longest.map_or(took, |longest| longest.max(took)));
        }
    }

    /// Returns the longest convergence time, or `None` if no measurement completed.
    pub fn longest(&self) -> Option<SimDuration> {
        self.longest
    }

    /// Returns the number of catch-up goals not yet reached.
    pub fn open(&self) -> usize {
        self.goals.len()
    }
}
