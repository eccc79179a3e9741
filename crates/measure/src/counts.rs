//! Counts of operations by outcome.

use faultline_workload::operation::Outcome;

/// Counts of operations by outcome, since the start of the run or within an interval.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub invoked: u64,
    pub ok: u64,
    pub failed: u64,
    pub unknown: u64,
    /// Number of failed operations that were deliberate rejections.
    pub rejected: u64,
    pub stale_reads: u64,
    pub lost_writes: u64,
    /// Number of stale reads served by a cache, and by a replica.
    pub stale_from_cache: u64,
    pub stale_from_replica: u64,
    /// Number of stale reads that returned a deleted row.
    pub came_back: u64,
    /// Number of lost writes that a primary acknowledged after it had been replaced.
    pub split_brain_writes: u64,
}

impl Counts {
    pub(super) fn count(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Ok => self.ok += 1,
            Outcome::Failed(cause) => {
                self.failed += 1;
                self.rejected += u64::from(cause.is_rejection());
            }
            Outcome::Unknown(_) => self.unknown += 1,
        }
    }

    /// Returns the number of operations that failed or have an unknown outcome.
    pub fn errors(&self) -> u64 {
        self.failed + self.unknown
    }

    /// Returns the number of failed or unknown operations, excluding deliberate rejections.
    pub fn failures(&self) -> u64 {
        self.errors() - self.rejected
    }

    pub fn since(&self, earlier: &Counts) -> Counts {
        Counts {
            invoked: self.invoked - earlier.invoked,
            ok: self.ok - earlier.ok,
            failed: self.failed - earlier.failed,
            unknown: self.unknown - earlier.unknown,
            rejected: self.rejected - earlier.rejected,
            stale_reads: self.stale_reads - earlier.stale_reads,
            // A write that seemed lost can reappear when its node returns.
            lost_writes: self.lost_writes.saturating_sub(earlier.lost_writes),
            stale_from_cache: self.stale_from_cache - earlier.stale_from_cache,
            stale_from_replica: self.stale_from_replica - earlier.stale_from_replica,
            came_back: self.came_back - earlier.came_back,
            split_brain_writes: self.split_brain_writes - earlier.split_brain_writes,
        }
    }
}
