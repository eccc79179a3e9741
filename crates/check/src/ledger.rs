//! Counts of acknowledged writes by final outcome, for reports.
//!
//! The crate `faultline_ledger` decides which writes are lost. Each write is in exactly one class. A cache hides writes
//! and does not lose them: a read that misses a write because of a cache counts as a stale read.

use serde::Serialize;

/// Counts of acknowledged writes by final outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Ledger {
    pub acknowledged: u64,
    /// Number of writes that are the current value of their row.
    pub kept: u64,
    /// Number of writes replaced by a later write.
    pub overwritten: u64,
    /// Number of writes that conflict with a concurrent write.
    pub conflicted: u64,
    /// Number of writes still in transit to their store, or held only in a backup.
    pub waiting: u64,
    /// Number of writes whose rows expired under the store's own setting.
    pub expired: u64,
    pub lost: Lost,
}

/// Counts of lost writes by cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Lost {
    /// Number of writes lost because a promoted primary lacked them.
    pub failover: u64,
    /// Number of writes lost because an earlier write had a higher timestamp.
    pub last_write_wins: u64,
    /// Number of writes lost because an earlier delete had a higher timestamp.
    pub tombstone: u64,
    /// Number of writes lost because every replica that held them lost them.
    pub replicas: u64,
}
