//! Exports a run's time series as CSV, with a row per cluster and bucket, and a column per metric.
//!
//! A metric without samples in a bucket is empty, never 0, so that missing data does not look like a good
//! result.

use super::csv::line;
use faultline_session::Session;
use faultline_session::frames::series;
use faultline_words::frame::SeriesPoint;

type Figure = fn(&SeriesPoint) -> f32;

/// The CSV columns of a time bucket, each with its name and accessor. Latencies and lag are in ms.
const COLUMNS: [(&str, Figure); 14] = [
    ("invoked_per_s", |point| point.throughput),
    ("ok_per_s", |point| point.goodput),
    ("failed_or_unknown_per_s", |point| point.errors),
    ("read_ms_p50", |point| point.read_ms_p50),
    ("read_ms_p99", |point| point.read_ms_p99),
    ("write_ms_p50", |point| point.write_ms_p50),
    ("write_ms_p99", |point| point.write_ms_p99),
    ("stale_reads_per_s", |point| point.stale_reads),
    ("lost_writes", |point| point.lost_writes),
    ("replication_lag_ms", |point| point.lag_ms),
    ("views_in_log", |point| point.log_lag),
    ("views_not_stored", |point| point.views_missing),
    ("usd_per_hour", |point| point.usd_per_hour),
    ("rejected_per_s", |point| point.rejected),
];

/// Formats a session's time series as CSV. Each row starts with its bucket's start time in simulated ms.
pub fn csv(session: &Session) -> String {
    let names = COLUMNS.map(|(name, _)| name);
    let mut out = format!("from_ms,cluster,{}\n", names.join(","));
    let bucket_ms = session.bucket().as_ms_f64();
    for run in session.clusters() {
        for (number, point) in series(run, session.bucket(), 0).iter().enumerate() {
            let mut cells = vec![(number as f64 * bucket_ms).to_string(), run.name().to_string()];
            let values = COLUMNS.map(|(_, figure)| figure(point));
            cells.extend(
                values.map(|value| if value.is_finite() { value.to_string() } else { String::new() }),
            );
            out.push_str(&line(&cells));
        }
    }
    out
}
