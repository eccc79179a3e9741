//! The figures of each named request, and those of a design's tables.

use crate::run_report::{Latency, latency};
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimDuration;
use faultline_markup::{Align, columns};
use faultline_measure::written::whole;
use faultline_quantity::Unit;
use faultline_query::explanation::amount;
use faultline_scenario::schema::WorkloadSection;
use faultline_session::Session;
use faultline_texts::text;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RequestReport {
    requests: u64,
    failures: u64,
    latency_ms: Latency,
    #[serde(flatten)]
    statements: Option<StatementFigures>,
}

/// The means are over the requests that succeeded, and are `None` if none did.
#[derive(Clone, Debug, PartialEq, Serialize)]
struct StatementFigures {
    shard_queries: Option<f64>,
    rows_examined: Option<f64>,
    rows_written: Option<f64>,
    /// The returned index entries and copies that lagged behind their source row.
    stale_copy_reads: u64,
    /// Those of them that had done so for longer than users wait for a request.
    wrong_copy_reads: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct TablesReport {
    scale: u64,
    /// The unique and foreign keys of written tables that each shard checks only among its own rows.
    keys_across_shards: Vec<crate::rules::KeyAcrossShards>,
    stored_gb: f64,
    /// The simulated index entries and copies that differ from their source once the run has settled. `None` if it does not.
    wrong_copies: Option<u64>,
}

pub(crate) fn requests(run: &ClusterRun, workload: &WorkloadSection) -> BTreeMap<String, RequestReport> {
    let report = |(index, name): (usize, &String)| {
        let tally = run.request_tally(index).cloned().unwrap_or_default();
        let succeeded = tally.latencies.count();
        let mean = |sum: u64| (succeeded > 0).then(|| sum as f64 / succeeded as f64);
        let has_statements = run.database().is_some_and(|own| own.steps(index).is_some());
        let statements = has_statements.then(|| StatementFigures {
            shard_queries: mean(tally.shard_queries),
            rows_examined: mean(tally.rows_examined),
            rows_written: mean(tally.rows_written),
            stale_copy_reads: tally.outdated_for.count(),
            wrong_copy_reads: tally.outdated_for.count_above(SimDuration::from_ms_f64(workload.timeout_ms)),
        });
        (
            name.clone(),
            RequestReport {
                requests: tally.requests,
                failures: tally.failures,
                latency_ms: latency(tally.latencies.summary()),
                statements,
            },
        )
    };
    workload
        .requests
        .keys()
        .enumerate()
        .filter(|_| run.blueprint().traffic.has_requests())
        .map(report)
        .collect()
}

pub(crate) fn tables(run: &ClusterRun) -> Option<TablesReport> {
    Some(TablesReport {
        scale: run.database()?.scale(),
        keys_across_shards: crate::rules::keys_across_shards(run),
        stored_gb: run.tables_gb(),
        wrong_copies: run.wrong_copies(),
    })
}

/// Returns one table for each design with named requests, as text. It is empty if there are none.
pub fn text(session: &Session) -> String {
    let mut out = String::new();
    for run in session.clusters() {
        let reports = requests(run, &session.scenario().workload);
        let headings = [text!("requests.count"), text!("requests.failed"), "p50", "p99"];
        let further =
            [text!("requests.shard-queries"), text!("requests.examined"), text!("requests.written")];
        let further = further.into_iter().filter(|_| run.database().is_some());
        let mut lines =
            vec![Vec::from_iter([run.name()].into_iter().chain(headings).chain(further).map(String::from))];
        lines.extend(reports.iter().map(|(name, report)| report.cells(name)));
        if !reports.is_empty() {
            out.push('\n');
            out.push_str(&(columns(lines, Align::RightFrom(1)).join("\n") + "\n"));
        }
        for (name, own) in
            reports.iter().filter_map(|(name, report)| Some((name, report.statements.as_ref()?)))
        {
            let (stale, wrong) = (whole(own.stale_copy_reads), whole(own.wrong_copy_reads));
            out.extend(
                (own.stale_copy_reads > 0).then(|| text!("requests.stale-copies", name, stale, wrong) + "\n"),
            );
        }
        out.extend(crate::coverage::unjudged_results(run).map(|unjudged| unjudged.reason + ".\n"));
        if let Some(TablesReport { scale, stored_gb, wrong_copies, keys_across_shards, .. }) = tables(run) {
            out.extend(keys_across_shards.iter().filter_map(|key| Some(key.sentence()? + "\n")));
            out.push_str(
                &(text!(
                    "requests.tables",
                    size = Unit::Megabytes.written(stored_gb * 1e3),
                    scale = whole(scale)
                ) + "\n"),
            );
            out.extend(
                wrong_copies
                    .filter(|count| *count > 0)
                    .map(|count| text!("requests.wrong-copies", count = whole(count)) + "\n"),
            );
        }
    }
    out
}

impl RequestReport {
    fn cells(&self, name: &str) -> Vec<String> {
        let time = |ms: Option<f64>| ms.map_or_else(|| "–".to_string(), |ms| Unit::Ms.written(ms));
        let means =
            self.statements.iter().flat_map(|own| [own.shard_queries, own.rows_examined, own.rows_written]);
        let first = [
            format!("  {name}"),
            whole(self.requests),
            whole(self.failures),
            time(self.latency_ms.p50),
            time(self.latency_ms.p99),
        ];
        first.into_iter().chain(means.map(|mean| mean.map_or_else(|| "–".to_string(), amount))).collect()
    }
}
