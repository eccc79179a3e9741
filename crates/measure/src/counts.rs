//! How many operations ended in which way.

use faultline_workload::operation::Outcome;

/// Counts since the start, or of a stretch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub invoked: u64,
    pub ok: u64,
    pub failed: u64,
    pub unknown: u64,
    /// Of the failed ones: those that were rejected on purpose.
    pub rejected: u64,
    pub stale_reads: u64,
    pub lost_writes: u64,
    /// Of the stale reads: those that a cache answered, and those that a replica did.
    pub stale_from_cache: u64,
    pub stale_from_replica: u64,
    /// And those of rows that had been deleted.
    pub came_back: u64,
    /// Of the lost writes: those that a primary acknowledged after another had been promoted.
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

    /// Operations that failed or of which nobody knows.
    pub fn errors(&self) -> u64 {
        self.failed + self.unknown
    }

    /// The same without rejections, which are answers.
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
            // What seemed lost can come back with the node that has it.
            lost_writes: self.lost_writes.saturating_sub(earlier.lost_writes),
            stale_from_cache: self.stale_from_cache - earlier.stale_from_cache,
            stale_from_replica: self.stale_from_replica - earlier.stale_from_replica,
            came_back: self.came_back - earlier.came_back,
            split_brain_writes: self.split_brain_writes - earlier.split_brain_writes,
        }
    }
}
