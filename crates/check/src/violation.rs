//! Consistency violations, each with the operations that prove it.
//!
//! The minimal evidence for a stale read is the read, the write that it missed and the write that it
//! returned. For a lost write, it is the write and the one that replaced it. Times are on the simulation's
//! global clock, which no node can see.
//!
//! **To let a checker show its evidence.** Add a variant to `Broken` in this file, and emit it with its
//! conflicting operations as `Notable::Violated` in `crates/cluster/src/measuring/watcher.rs`. Add its
//! sentence in `crates/report/src/space_time/of_run.rs`. `faultline explain` and the page's timeline then
//! show it, and `faultline shrink` minimizes it. Message labels come from each protocol's `describe` module.
//! Test it in `crates/report/tests/suite/space_time.rs`.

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

/// The type of a consistency violation, with its details.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Broken {
    /// A read returned an older version than one that had been acknowledged before it began.
    StaleRead { served_by: ServedBy, versions: u32, came_back: bool },
    /// A primary acknowledged a write after it had been replaced.
    SplitBrain,
    /// A write was acknowledged with a lower timestamp than an earlier write, and so lost to it.
    Overtaken,
    /// A promoted primary lacked acknowledged writes; `writes` is their number.
    Failover { writes: u64 },
    /// Two updates were based on the same value, and one of them did not survive; `updates` is the total
    /// number lost.
    LostUpdate { updates: u64 },
    /// No cache, log or store holds an acknowledged write any more; `writes` is the total number lost.
    Gone { writes: u64 },
}

impl Broken {
    /// Returns a short name for the violation.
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

/// A consistency violation on one key, with the operations that prove it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub broken: Broken,
    pub key: KeyId,
    /// The operation that exposes the violation, followed by the operations that it contradicts.
    pub witnesses: Vec<Witness>,
}

impl Violation {
    /// Returns the time range from the first invocation to the last response among the violation's
    /// operations.
    pub fn span(&self) -> (SimTime, SimTime) {
        let from = self.witnesses.iter().map(|witness| witness.invoked).min();
        let to = self.witnesses.iter().map(|witness| witness.completed).max();
        (from.unwrap_or_default(), to.unwrap_or_default())
    }
}
