//! The report section for a ring's LSM trees.

use faultline_cluster::run::ClusterRun;
use faultline_describe::status::{StorageCounts, StorageStatus};
use faultline_engine::NodeId;
use serde::Serialize;

/// Metrics over all LSM trees of a leaderless store, each counted since its node last started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct StorageReport {
    /// The largest current number of SSTables on any node.
    pub tables_max: u64,
    pub flushes: u64,
    pub flushed_mb: f64,
    pub compactions: u64,
    /// Megabytes written by compactions.
    pub compacted_mb: f64,
    /// Bytes written to SSTables per byte flushed; `None` before the first flush.
    pub write_amplification: Option<f64>,
    /// Mean number of SSTables that a replica consults per read.
    pub tables_per_read: Option<f64>,
    /// The block cache hit ratio.
    pub cache_hits_share: Option<f64>,
    /// Number of compactions currently due, over all nodes.
    pub pending_compactions: u64,
    pub tombstones_dropped: u64,
    /// Number of writes that stalled waiting for a flush, and number dropped because they waited too long.
    pub writes_stalled: u64,
    pub writes_dropped: u64,
}

impl StorageReport {
    /// Builds the storage report, or returns `None` if the cluster has no LSM trees.
    pub fn of(run: &ClusterRun) -> Option<StorageReport> {
        StorageReport::of_nodes(run, run.world().node_ids())
    }

    pub(crate) fn of_nodes(run: &ClusterRun, nodes: impl Iterator<Item = NodeId>) -> Option<StorageReport> {
        let stores: Vec<StorageStatus> = nodes.filter_map(|node| run.node(node).storage()).collect();
        if stores.is_empty() {
            return None;
        }
        let sum = |of: fn(&StorageCounts) -> u64| stores.iter().map(|store| of(&store.counts)).sum::<u64>();
        let share = |part: u64, whole: u64| (whole > 0).then(|| part as f64 / whole as f64);
        let (flushed, compacted) = (sum(|counts| counts.flushed_bytes), sum(|counts| counts.compacted_bytes));
        let (hits, misses) = (sum(|counts| counts.cache_hits), sum(|counts| counts.cache_misses));
        Some(StorageReport {
            tables_max: stores.iter().map(|store| store.tables as u64).max().unwrap_or(0),
            flushes: sum(|counts| counts.flushes),
            flushed_mb: flushed as f64 / 1e6,
            compactions: sum(|counts| counts.compactions),
            compacted_mb: compacted as f64 / 1e6,
            write_amplification: share(flushed + compacted, flushed),
            tables_per_read: share(sum(|counts| counts.tables_read), sum(|counts| counts.reads)),
            cache_hits_share: share(hits, hits + misses),
            pending_compactions: stores.iter().map(|store| u64::from(store.pending_compactions)).sum(),
            tombstones_dropped: sum(|counts| counts.tombstones_dropped),
            writes_stalled: sum(|counts| counts.writes_stalled),
            writes_dropped: sum(|counts| counts.writes_dropped),
        })
    }
}
