//! The totals of one cluster's run.

use super::cost::Cost;
use super::latency::LatencySummary;

/// All metrics of one cluster since the start of the run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Summary {
    pub invoked: u64,
    pub ok: u64,
    pub failed: u64,
    /// Number of operations that timed out or were still in flight at the end.
    pub unknown: u64,
    /// Counts of failed and unknown operations by cause, most frequent first.
    pub causes: Vec<(String, u64)>,
    pub read: LatencySummary,
    pub write: LatencySummary,
    pub goodput_per_second: f64,
    pub stale_reads: u64,
    pub stale_age_ms_max: f64,
    pub stale_versions_max: u64,
    /// Number of stale reads served by a cache, and by a replica.
    pub stale_reads_from_cache: u64,
    pub stale_reads_from_replica: u64,
    /// Number of stale reads that returned a deleted row.
    pub reads_of_deleted_rows: u64,
    pub lost_acknowledged_writes: u64,
    /// Number of lost writes that a primary acknowledged after it had been replaced.
    pub split_brain_writes: u64,
    /// Number of transactions that only a returning primary had, and discarded.
    pub errant_transactions: u64,
    pub restores: u64,
    pub recovery_point_ms_max: Option<f64>,
    pub recovery_time_ms_max: Option<f64>,
    /// Number of retries by query proxies and services.
    pub retries: u64,
    /// Maximum replication lag in ms, or `None` if the design has no replicas that can lag.
    pub replication_lag_ms_max: Option<f64>,
    pub cost: Cost,
}
