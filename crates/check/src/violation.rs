//! A promise that was broken, with the operations that contradict each other.
//!
//! The smallest evidence of a stale read is the read, the write that it should have seen, and the one that it saw
//! instead; of a lost write, the write and what took its place. Times are on the run's own clock, which no node knows.
//!
//! **To let a checker show its evidence.** Its kind in `Broken` (this file) with the operations that contradict each other,
//! pushed as `Notable::Violated` by `crates/cluster/src/measuring/watcher.rs`; its sentence in
//! `crates/report/src/space_time/of_run.rs`. `faultline explain` and the page's timeline then show it, and `faultline
//! shrink` looks for smaller runs of it. What a message is about is said in its protocol's `describe` module. Test:
//! `crates/report/tests/suite/space_time.rs`.

use faultline_engine::SimTime;
use faultline_workload::operation::{KeyId, OperationId, ServedBy};
use serde::{Deserialize, Serialize};

/// An operation that takes part in a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Witness {
    pub operation: OperationId,
    pub invoked: SimTime,
    pub completed: SimTime,
}

/// Which promise was broken, and how.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Broken {
    /// A read returned an older version than one that had been acknowledged before it began.
    StaleRead { served_by: ServedBy, versions: u32, came_back: bool },
    /// A write was acknowledged by a primary in whose place another one was.
    SplitBrain,
    /// A write was acknowledged with an earlier time stamp than one that was there before it.
    Overtaken,
    /// A primary was promoted that lacked an acknowledged write; so many of them in all.
    Failover { writes: u64 },
    /// Two updates built upon the same value, and one of them is in nothing that is left; so many in all.
    LostUpdate { updates: u64 },
    /// No cache, log or store has an acknowledged write any more; so many of them in all.
    Gone { writes: u64 },
}

impl Broken {
    /// What it is called, in a few words.
    pub fn name(&self) -> &'static str {
        match self {
            Broken::StaleRead { .. } => "stale read",
            Broken::SplitBrain => "write to a replaced primary",
            Broken::Overtaken => "overtaken write",
            Broken::Failover { .. } => "write lost by failover",
            Broken::LostUpdate { .. } => "lost update",
            Broken::Gone { .. } => "write that nobody has",
        }
    }
}

/// One violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub broken: Broken,
    pub key: KeyId,
    /// What shows it first, then what that contradicts.
    pub witnesses: Vec<Witness>,
}

impl Violation {
    /// From when the first of its operations was asked for until the last was answered.
    pub fn span(&self) -> (SimTime, SimTime) {
        let from = self.witnesses.iter().map(|witness| witness.invoked).min();
        let to = self.witnesses.iter().map(|witness| witness.completed).max();
        (from.unwrap_or_default(), to.unwrap_or_default())
    }
}
