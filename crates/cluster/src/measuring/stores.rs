//! The figures that each database and each ring has of its own.

use super::incidents::IncidentWatch;
use faultline_measure::convergence::Convergence;

/// What is counted for one part during a run.
#[derive(Clone, Default)]
pub(crate) struct StoreTally {
    pub incidents: IncidentWatch,
    /// Measured only if the design has several databases or rings.
    pub convergence: Convergence,
    pub lag_ms_max: Option<f64>,
    pub stale_reads: u64,
    pub errant_transactions: u64,
    pub restores: u64,
    /// Number of writes that were sent after a promotion, and that a replaced primary acknowledged to a client.
    pub writes_of_deposed: u64,
    /// The number of such writes without a waiting client that was last reported.
    pub indirect_writes_told: u64,
    pub false_convictions: u64,
    /// The number of connected components of a ring's gossip overlay at the last observation, less one.
    pub overlay_splits: u16,
}

/// The figures of one database or ring since the start of the run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct StoreFigures {
    /// Number of stale reads of the rows whose source of truth is this store.
    pub stale_reads: u64,
    /// Number of acknowledged writes that were lost at this store's nodes.
    pub lost_writes: u64,
    /// Number of writes that a replaced primary confirmed although they were sent after the promotion.
    pub writes_of_deposed: u64,
    pub errant_transactions: u64,
    pub restores: u64,
    pub false_convictions: u64,
    pub lag_ms_max: Option<f64>,
    /// The longest time that replicas took to catch up after a fault ended.
    pub convergence_ms_max: Option<f64>,
    /// Number of replica rows or logs that have not caught up yet.
    pub replicas_behind: u64,
}
