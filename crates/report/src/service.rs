//! The report section for a counting service.

use super::run_report::{Latency, latency};
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use serde::Serialize;

/// The metrics of a service that counts video views, from the start of the run to the current time.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ServiceReport {
    pub views: ViewsReport,
    /// Delay from a sampled video view until the database stores it, and until a read includes it.
    pub stored_after_ms: Latency,
    pub shown_after_ms: Latency,
    /// Number of video views in the event log that no worker has counted yet.
    pub log_lag_views: u64,
    /// Number of row writes that completed or were abandoned, and number of retries among them.
    pub row_writes: u64,
    pub row_write_retries: u64,
    /// Database row writes per acknowledged video view.
    pub row_writes_per_view: Option<f64>,
    /// Payload size in MB of the database's rows of counts, without replicas, and of the raw video views in
    /// the object store.
    pub database_mb: f64,
    pub object_store_mb: f64,
    /// The combined growth rate of the database and the object store, in MB per hour.
    pub growth_mb_per_hour: f64,
    /// Number of stored video views per device type; `None` if only counts are stored.
    pub stored_by_device: Option<Vec<u64>>,
    /// Number of times that a worker resumed a partition from a checkpoint, and number of late checkpoints
    /// that were fenced.
    pub resumes: u64,
    pub fenced_checkpoints: u64,
    pub leader_changes: u64,
    pub times_held_back: u64,
    pub times_spilled: u64,
    pub batches_given_up: u64,
    /// Number of batch jobs started, if the workers do not run continuously.
    pub jobs: u64,
    /// Total hours for which workers were switched on.
    pub worker_hours: f64,
    /// The longest time for which web pages showed different names for one video channel, and the number of
    /// rows rewritten for renames.
    pub names_disagreed_ms: f64,
    pub rows_renamed: u64,
    /// Number of web pages served, and of those served from a cache. For uncached pages, the mean number of
    /// database queries and of joins.
    pub pages: u64,
    pub pages_remembered: u64,
    pub queries_per_page: Option<f64>,
    pub joins_per_page: Option<f64>,
}

/// The comparison of acknowledged video views with stored counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ViewsReport {
    /// Number of video views acknowledged to their viewers.
    pub taken: u64,
    /// Number of video views counted in the database.
    pub counted: u64,
    /// Number of acknowledged video views that are not counted, summed by video and time window: in flight,
    /// or lost.
    pub missing: u64,
    /// Number of acknowledged video views still uncounted ten seconds after their time window ended. Batch
    /// workers get one more job interval.
    pub overdue: u64,
    /// Number of acknowledged video views that no database, worker or log holds, overdue or not. Includes
    /// acknowledged dead letters. `None` if it cannot be determined.
    pub lost: Option<u64>,
    /// Number of further video views that may be lost: the stored totals are too low, but duplicates or
    /// unacknowledged views in them make the loss uncertain.
    pub maybe_lost: u64,
    /// Number of video views that are overdue for counting but that some node still holds. `None` if it
    /// cannot be determined.
    pub waiting: Option<u64>,
    /// Number of video views counted beyond those submitted.
    pub counted_twice: u64,
    /// Number of video views that the event log dropped before they were consumed.
    pub overtaken: u64,
    pub dead_letters_malformed: u64,
    pub dead_letters_late: u64,
}

const NANOS_PER_HOUR: f64 = 3.6e12;

impl ServiceReport {
    /// Builds the report of the service that counts video views, or returns `None` if the cluster has none.
    pub fn of(run: &ClusterRun, now: SimTime) -> Option<ServiceReport> {
        let compared = run.compared_views()?;
        let summary = run.recorder().service.as_ref()?.summary();
        let counts = summary.counts;
        let outcome = run.view_outcome();
        let decided = outcome.filter(|outcome| !outcome.is_undecided);
        // A node that is down can have rows that will not return with it.
        let doomed =
            decided.map_or(0, |outcome| outcome.lost.saturating_sub(compared.missing + compared.dead));
        let service = run.blueprint().counting()?;
        let worked = now.0 as f64 * service.nodes.workers.len() as f64
            - run.recorder().service.as_ref()?.off_time.until(now).0 as f64;
        let asked_for = counts.pages - counts.pages_remembered;
        let per_page = |queries: u64| (asked_for > 0).then(|| queries as f64 / asked_for as f64);
        let stored = run.stored_of_service();
        let database_mb = stored.database_bytes as f64 / 1e6;
        let object_store_mb = run.node(service.nodes.object_store).billed_bytes() as f64 / 1e6;
        let hours = now.0 as f64 / NANOS_PER_HOUR;
        Some(ServiceReport {
            views: ViewsReport {
                taken: compared.taken,
                counted: compared.counted.saturating_sub(doomed),
                missing: compared.missing + doomed,
                overdue: compared.overdue,
                lost: decided.map(|outcome| outcome.lost),
                maybe_lost: outcome.map_or(0, |outcome| outcome.maybe_lost),
                waiting: decided.map(|outcome| outcome.waiting),
                counted_twice: compared.excess,
                overtaken: counts.views_overtaken,
                dead_letters_malformed: counts.dead_letters_malformed,
                dead_letters_late: counts.dead_letters_late,
            },
            stored_after_ms: latency(summary.stored),
            shown_after_ms: latency(summary.shown),
            log_lag_views: run.log_lag(),
            row_writes: counts.row_writes,
            row_write_retries: counts.row_write_retries,
            row_writes_per_view: (compared.taken > 0)
                .then(|| counts.row_writes as f64 / compared.taken as f64),
            database_mb,
            object_store_mb,
            growth_mb_per_hour: if hours > 0.0 { (database_mb + object_store_mb) / hours } else { 0.0 },
            stored_by_device: stored.by_device,
            resumes: counts.resumes,
            fenced_checkpoints: counts.fenced_checkpoints,
            leader_changes: counts.leader_changes,
            times_held_back: counts.times_held_back,
            times_spilled: counts.times_spilled,
            batches_given_up: counts.batches_given_up,
            jobs: counts.jobs,
            worker_hours: worked / NANOS_PER_HOUR,
            names_disagreed_ms: summary.names_disagreed_ms,
            rows_renamed: counts.rows_renamed,
            pages: counts.pages,
            pages_remembered: counts.pages_remembered,
            queries_per_page: per_page(counts.page_queries),
            joins_per_page: per_page(counts.page_queries_joined),
        })
    }
}
