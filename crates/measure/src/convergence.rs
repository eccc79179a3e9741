//! How long replicas take to agree again once a fault is lifted.
//!
//! When a fault is lifted, each replica gets goals: what was acknowledged or logged by then, and what it has
//! to have at least. The cluster has converged when all goals are reached, whatever was written meanwhile.
//! Another fault that is lifted before begins it anew.
//!
//! ```text
//! partition ├──────────────┤ lifted: every replica is to have x=7, y=3
//! replica 1   has 7, 3       ✓
//! replica 2   has 5, 3          … hinted handoff, repair …   ✓ x=7
//!                          ├──── time until replicas agree ───┤
//! ```
//!
//! A replica that is down is waited for when it is back. It is looked at once in each bucket of the series:
//! times are rounded up to its length.

use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_sql::binlog::Position;
use faultline_workload::operation::{KeyId, Versioned};
use std::rc::Rc;

/// Rows of a ring that are looked at, spread over all that were written.
pub const ROWS_MAX: usize = 256;

/// What a replica has to have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Goal {
    pub replica: NodeId,
    pub mark: Mark,
}

/// How far a replica has to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// This version of a row, or a later one.
    Row { key: KeyId, content: Versioned },
    /// All transactions up to here.
    Log(Position),
}

/// Times until replicas agreed.
#[derive(Clone, Debug, Default)]
pub struct Convergence {
    lifted: SimTime,
    /// Not reached yet.
    goals: Rc<Vec<Goal>>,
    longest: Option<SimDuration>,
}

impl Convergence {
    /// A fault was lifted.
    pub fn begins(&mut self, now: SimTime, goals: Vec<Goal>) {
        (self.lifted, self.goals) = (now, Rc::new(goals));
    }

    /// Looks which goals are still open.
    pub fn look(&mut self, now: SimTime, is_reached: impl Fn(&Goal) -> bool) {
        if self.goals.is_empty() {
            return;
        }
        Rc::make_mut(&mut self.goals).retain(|goal| !is_reached(goal));
        if self.goals.is_empty() {
            let took = now.since(self.lifted);
            self.longest = Some(self.longest.map_or(took, |longest| longest.max(took)));
        }
    }

    /// The longest time that it took; none if replicas never had to agree again, or never did.
    pub fn longest(&self) -> Option<SimDuration> {
        self.longest
    }

    /// Goals that are not reached yet.
    pub fn open(&self) -> usize {
        self.goals.len()
    }
}
