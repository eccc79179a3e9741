//! Summarizes a cluster's figures since the start of its run.

use super::bill::Bill;
use crate::building::view::ClusterView;
use faultline_engine::SimTime;
use faultline_measure::summary::Summary;
use faultline_workload::operation::Cause;

/// Returns the total number of retries by query proxies and services. A crash resets a node's count.
fn retries(view: ClusterView<'_>) -> u64 {
    view.nodes()
        .map(|(_, node)| node.gauges())
        .filter_map(|gauges| gauges.query_retries.or(gauges.call_retries))
        .sum()
}

/// Returns a cluster's request counts, latencies, data anomalies and cost since the start of the run.
pub(crate) fn summary(
    bill: Bill,
    lost_acknowledged_writes: u64,
    lag_ms_max: Option<f64>,
    now: SimTime,
) -> Summary {
    let Bill { view, recorder, .. } = bill;
    let counts = recorder.counts;
    let restores = &recorder.restores;
    let open = open_operations(view);
    let mut causes = recorder.causes();
    if open > 0 {
        let ended = faultline_measure::cause::describe(Cause::RunEnded).to_string();
        causes.push((ended, open));
    }
    let seconds = now.0 as f64 / 1e9;
    Summary {
        invoked: counts.invoked,
        ok: counts.ok,
        failed: counts.failed,
        unknown: counts.unknown + open,
        causes,
        read: recorder.reads.summary(),
        write: recorder.writes.summary(),
        goodput_per_second: if seconds > 0.0 { counts.ok as f64 / seconds } else { 0.0 },
        stale_reads: counts.stale_reads,
        stale_age_ms_max: recorder.stale_age_max.as_ms_f64(),
        stale_versions_max: u64::from(recorder.stale_versions_max),
        stale_reads_from_cache: counts.stale_from_cache,
        stale_reads_from_replica: counts.stale_from_replica,
        reads_of_deleted_rows: counts.came_back,
        lost_acknowledged_writes,
        split_brain_writes: counts.split_brain_writes,
        errant_transactions: recorder.errant_transactions,
        restores: restores.count,
        recovery_point_ms_max: (restores.count > 0).then(|| restores.point_max.as_ms_f64()),
        recovery_time_ms_max: (restores.count > 0).then(|| restores.time_max.as_ms_f64()),
        retries: retries(view),
        replication_lag_ms_max: lag_ms_max,
        cost: bill.cost(now),
    }
}

/// Counts the operations that were invoked and have not completed.
pub(crate) fn open_operations(view: ClusterView) -> u64 {
    view.clients().filter_map(|client| view.node(client).gauges().in_flight).sum::<usize>() as u64
}
