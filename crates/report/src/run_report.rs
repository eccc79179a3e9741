//! A run's report: the object that `--json` prints and the page saves, and the source of every other report
//! format.
//!
//! Metrics cover the run from its start to its current time. A metric without samples is `null`, never 0, so
//! that missing data does not look like a good result.

use super::consistency::LossReport;
use super::console::ConsoleReport;
pub use super::copies::PartReport;
use super::copies::{CopiesReport, parts};
use super::coverage::{Unjudged, lower_bounds};
use super::explanations::{self, ExplanationReport};
use super::releases::ReleaseReport;
use super::requests::{self, RequestReport, TablesReport};
use super::root_causes::{RootCauseReport, root_causes};
use super::script::ScriptReport;
use super::service::ServiceReport;
use super::storage::StorageReport;
use super::transactions::TransactionsReport;
use super::verdict::{Check, judge};
use super::waiting::DrainedReport;
use faultline_check::ledger::Ledger;
use faultline_check::sessions::Broken;
use faultline_cluster::deliveries::DeliveryFigures;
use faultline_cluster::run::ClusterRun;
use faultline_measure::cost::{Cost, RoleCost};
use faultline_measure::durability::Errant;
use faultline_measure::effort::Effort;
use faultline_measure::forecast::Forecast;
use faultline_measure::latency::LatencySummary;
use faultline_measure::load::Hottest;
use faultline_measure::recorder::Counts;
use faultline_scenario::schema::WorkloadSection;
use faultline_session::Session;
use faultline_session::behaviour::BEHAVIOUR;
use faultline_session::bill::{effort, tables};
use faultline_session::frames::fault_frames;
use faultline_session::sharing;
use faultline_words::frame::BillTable;
use faultline_workload::recorded::{Format, Recording, SkippedFor, SkippedLine};
use serde::{Serialize, Serializer};
use std::collections::BTreeMap;

/// The report of a whole run, over all its clusters.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RunReport {
    /// The scenario's name.
    pub scenario: String,
    pub title: String,
    pub seed: u64,
    pub simulated_ms: f64,
    /// The combined trace hash of all clusters, as 16 hexadecimal digits.
    pub trace_hash: String,
    /// The version number of the simulator's behaviour. Trace hashes are comparable only within one version.
    pub behaviour: u16,
    /// The URL fragment, including `#`, that opens this run in the page. `None` if the run replays recorded
    /// traffic or is too large for a URL.
    pub address: Option<String>,
    pub events: u64,
    /// Wall-clock duration of the simulation in ms, or `None` if it was not timed.
    pub wall_ms: Option<f64>,
    pub events_per_second: Option<f64>,
    /// The replayed traffic recording, or `None` for generated traffic.
    pub workload: Option<RecordingReport>,
    pub clusters: Vec<ClusterReport>,
    pub faults: Vec<FaultReport>,
    /// The results of the scenario's checks, for each cluster.
    pub checks: Vec<Check>,
    /// The name and date of the price sheet.
    pub prices: String,
    pub prices_date: String,
}

/// Statistics on the import and replay of a traffic recording.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RecordingReport {
    pub file: String,
    pub format: Format,
    pub time_scale: f64,
    pub keys: u64,
    /// Number of lines imported as operations, and number of those replayed before the run ended.
    pub taken: u64,
    pub replayed: u64,
    pub skipped: u64,
    pub first_skipped: Vec<SkippedLine>,
    /// The reasons for skipping lines, each with an example, most frequent first.
    pub skipped_for: Vec<SkippedFor>,
    /// Notes on how the recording was parsed: the assumptions made, and what was stripped from keys.
    pub notes: Vec<String>,
    pub gaps_closed: u64,
}

/// The report of one cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ClusterReport {
    pub name: String,
    pub kind: &'static str,
    /// The metrics of each part of the design, keyed by name.
    pub parts: BTreeMap<String, PartReport>,
    pub trace_hash: String,
    pub events: u64,
    pub operations: Operations,
    /// Counts of failed and unknown operations by cause, most frequent first.
    pub causes: Vec<CauseCount>,
    /// The root causes of failed requests, in order of first occurrence.
    pub root_causes: Vec<RootCauseReport>,
    pub goodput_per_second: f64,
    pub latency_ms: Latencies,
    pub stale_reads: u64,
    /// The worst staleness of any read, in ms and in versions.
    pub stale_age_ms_max: f64,
    pub stale_versions_max: u64,
    /// Number of stale reads served by a cache, and by a replica.
    pub stale_reads_from_cache: u64,
    pub stale_reads_from_replica: u64,
    /// Number of stale reads that returned a deleted row.
    pub reads_of_deleted_rows: u64,
    /// The distribution of the ages of stale reads, in ms.
    pub stale_age_ms: Latency,
    pub staleness: Staleness,
    pub sessions: Broken,
    pub lost_acknowledged_writes: u64,
    /// The time, node and cause of each loss of acknowledged writes.
    pub losses: Vec<LossReport>,
    /// Number of acknowledged writes still waiting in event logs for a worker; `None` without a log.
    pub writes_waiting: Option<u64>,
    /// The final outcomes of all acknowledged writes; `None` for a service that counts video views.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ledger: Option<Ledger>,
    /// The longest time that replicas took to catch up after a fault ended, and the number of replica rows or
    /// logs that are still behind.
    pub convergence_ms_max: Option<f64>,
    pub replicas_behind: u64,
    /// Number of lost writes that a primary acknowledged after it had been replaced.
    pub split_brain_writes: u64,
    /// Number of transactions that only a returning primary had, and discarded.
    pub errant_transactions: u64,
    /// Details of the first errant transactions.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub errant: Vec<ErrantReport>,
    /// Number of rows that differ between two stores of the same data; `None` with a single store.
    pub diverged_rows: Option<u64>,
    /// Metrics of the design's derived copies of data, if any: search indexes, third-party providers, and
    /// stores fed by workers or change data capture.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<CopiesReport>,
    /// Number of successful operations that no checker examined: searches, and operations on rows without a
    /// single source of truth.
    pub unchecked_operations: u64,
    /// The metrics, such as `stale_reads`, that are only lower bounds because of unchecked operations, each
    /// with the parts and the reason.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub unjudged: BTreeMap<String, Unjudged>,
    /// The largest fraction by which any rate limit was exceeded; `None` without a rate limit.
    pub rate_limit_excess: Option<f64>,
    /// Total number of dead letters in all queues; `None` without a queue.
    pub dead_letters: Option<u64>,
    /// The cache hit ratio of the first CDN; `None` without a CDN.
    pub cdn_hit_share: Option<f64>,
    /// Number of shard restores from backup, with the worst recovery point and recovery time.
    pub restores: u64,
    pub recovery_point_ms_max: Option<f64>,
    pub recovery_time_ms_max: Option<f64>,
    /// Number of retries by query proxies and services.
    pub retries: u64,
    /// Number of times that a leaderless store's failure detector declared a live node dead; `None` without
    /// such a store.
    pub false_convictions: Option<u64>,
    /// Metrics of a leaderless store's LSM trees, if it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage: Option<StorageReport>,
    /// Metrics of the cluster's service that counts video views, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<ServiceReport>,
    /// Transaction metrics, if the run has transactions or checks a guarantee about them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transactions: Option<TransactionsReport>,
    /// The results of the scenario's script, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub script: Option<ScriptReport>,
    /// The statements that were typed during the run, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub console: Option<ConsoleReport>,
    /// Maximum replication lag in ms, or `None` if the design has no replicas that can lag.
    pub replication_lag_ms_max: Option<f64>,
    /// Each node's share of its token ring at the end of the run, with the largest coefficient of variation of
    /// any ring; `None` without a ring.
    pub ownership: Option<OwnershipReport>,
    pub cost: CostReport,
    /// The forecast of the cluster's needs under higher load.
    pub forecast: Forecast,
    /// The estimated human effort of building and operating the cluster.
    pub effort: Effort,
    /// Cost, forecast and effort as text tables, for the non-JSON report formats.
    #[serde(skip)]
    pub bill: Vec<BillTable>,
    /// The share of requests that were answered, as on the page: with rejections, and with the outcome of those that
    /// still wait at the end.
    pub answered_share: Option<f64>,
    pub explanations: Vec<ExplanationReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drained: Option<DrainedReport>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub requests: BTreeMap<String, RequestReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tables: Option<TablesReport>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub releases: Vec<ReleaseReport>,
    /// The messages and connections of the design's gateways, if it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivery: Option<DeliveryFigures>,
}

/// The distribution of a token ring's key space over its nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct OwnershipReport {
    pub nodes: Vec<OwnedShare>,
    /// The standard deviation of the nodes' shares divided by their mean. With V random tokens for each of n
    /// nodes, the expected value is √((n−1)/(nV+1)).
    pub coefficient_of_variation: f64,
}

/// One node's share of a token ring.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct OwnedShare {
    pub node: String,
    /// The fraction of the ring for which the node is the first replica, from 0 to 1.
    pub share: f64,
}

/// How soon writes become visible, and how many versions reads are behind.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Staleness {
    /// For each delay in ms that the scenario lists, the fraction of reads sent that long after a write's
    /// acknowledgement that return the write or a newer one.
    #[serde(serialize_with = "as_object")]
    pub consistent_at_ms: Vec<(String, Option<f64>)>,
    /// The delay in ms after which 99.9 % of reads see a write. `None` if too few reads followed writes, or
    /// none came late enough.
    pub t_visibility_ms_p999: Option<f64>,
    /// For each k, the fraction of single-row reads that return one of the k latest acknowledged versions.
    #[serde(serialize_with = "as_object")]
    pub within_versions: Vec<(String, Option<f64>)>,
}

/// The values of k for which a report gives the fraction of reads within k versions.
const VERSIONS_TOLD: [usize; 5] = [1, 2, 3, 5, 10];

fn as_object<S: Serializer>(entries: &[(String, Option<f64>)], to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(entries.iter().map(|(name, value)| (name, value)))
}

/// An errant transaction: one that only a returning server had.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ErrantReport {
    pub node: String,
    /// The shard number, starting at 1.
    pub shard: u16,
    pub epoch: u32,
    pub sequence: u64,
    pub key: String,
    /// Whether the transaction was acknowledged to a client. The writes of a counting service's workers are not: its
    /// clients are answered by the log.
    pub acknowledged: bool,
}

/// Maximum number of errant transactions listed in a report.
const ERRANT_MAX: usize = 100;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Operations {
    pub invoked: u64,
    pub ok: u64,
    /// Number of operations that definitely did not take effect.
    pub failed: u64,
    /// Number of failed operations that were deliberate rejections, such as a conditional write whose row had
    /// changed. A rejection counts as an answer.
    pub rejected: u64,
    /// Number of operations with an unknown outcome: timed out, or still in flight at the end.
    pub unknown: u64,
    /// Number of operations still in flight at the end of the run; included in `unknown`.
    pub under_way: u64,
}

impl Operations {
    pub(crate) fn of(run: &ClusterRun) -> Operations {
        let (counts, under_way) = (run.recorder().counts, run.open_operations());
        let Counts { invoked, ok, failed, rejected, unknown, .. } = counts;
        Operations { invoked, ok, failed, rejected, unknown: unknown + under_way, under_way }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CauseCount {
    pub cause: String,
    pub count: u64,
}

/// Latencies of successful operations, by operation type.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Latencies {
    pub read: Latency,
    pub write: Latency,
    /// Latencies of multi-row queries (scan, top-N, join), if the workload has them.
    #[serde(skip_serializing_if = "Latency::is_empty")]
    pub scan: Latency,
    #[serde(skip_serializing_if = "Latency::is_empty")]
    pub top: Latency,
    #[serde(skip_serializing_if = "Latency::is_empty")]
    pub join: Latency,
}

impl Latencies {
    pub(crate) fn of(run: &ClusterRun, workload: &WorkloadSection) -> Latencies {
        let recorder = run.recorder();
        Latencies {
            read: latency(recorder.reads.summary()),
            write: latency(recorder.writes.summary()),
            scan: latency(recorder.scans.summary()).asked_for(workload.scans),
            top: latency(recorder.tops.summary()).asked_for(workload.tops),
            join: latency(recorder.joins.summary()).asked_for(workload.joins),
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Latency {
    pub count: u64,
    pub mean: Option<f64>,
    pub p50: Option<f64>,
    pub p99: Option<f64>,
    pub p999: Option<f64>,
    /// Whether the workload has operations of this type, even if none has succeeded yet.
    #[serde(skip)]
    pub is_asked_for: bool,
}

impl Latency {
    fn is_empty(&self) -> bool {
        self.count == 0 && !self.is_asked_for
    }

    fn asked_for(self, share: f64) -> Latency {
        Latency { is_asked_for: share > 0.0, ..self }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct CostReport {
    pub usd_per_hour: f64,
    pub usd_per_month: f64,
    pub usd_per_million_operations: Option<f64>,
    /// The cost in USD that faults and load spikes added to this run. The other cost fields describe the time
    /// before the first fault.
    pub usd_added_by_faults: f64,
    /// The cost by role and category, which sums to the cluster's total.
    pub split: Vec<RoleCost>,
}

/// One injected fault and its effects on each cluster.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FaultReport {
    pub name: String,
    /// A human-readable description of the fault.
    pub label: String,
    pub begin_ms: f64,
    /// The time at which the fault ends, in ms, or `None` if it lasts until the end of the run.
    pub end_ms: Option<f64>,
    /// `false` if the run ended before the fault began.
    pub begun: bool,
    /// Whether the nodes that the fault targets exist. `true` if it targets no nodes.
    pub has_target: bool,
    pub touched: Vec<TouchedCluster>,
}

/// The effects of a fault on one cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TouchedCluster {
    pub cluster: String,
    pub messages_stopped: u64,
    pub messages_delayed: u64,
    pub messages_duplicated: u64,
    /// Number of operations that failed or had an unknown outcome during the fault.
    pub operations_not_ok: u64,
    /// Number of acknowledged writes lost, and of stale reads, during the fault.
    pub lost_writes: u64,
    pub stale_reads: u64,
}

impl RunReport {
    /// Builds the report of a session's current state. The caller measures `wall_ms`, because the simulator
    /// has no wall clock.
    pub fn of(session: &Session, wall_ms: Option<f64>, workload: Option<RecordingReport>) -> RunReport {
        let scenario = session.scenario();
        let clusters: Vec<ClusterReport> =
            (0..session.clusters().len()).map(|cluster| ClusterReport::of(session, cluster)).collect();
        let events = session.events();
        RunReport {
            scenario: scenario.name.clone(),
            title: scenario.title.clone(),
            seed: session.seed(),
            simulated_ms: session.now().as_ms_f64(),
            trace_hash: hash_digits(session.trace_hash()),
            behaviour: BEHAVIOUR,
            address: sharing::share(session).ok().map(|link| format!("#{link}")),
            events,
            wall_ms,
            events_per_second: wall_ms.filter(|ms| *ms > 0.0).map(|ms| events as f64 / ms * 1_000.0),
            workload,
            checks: judge(session, &clusters),
            faults: faults(session),
            clusters,
            prices: session.prices().name.clone(),
            prices_date: session.prices().date.clone(),
        }
    }

    /// Serializes the report. `--json` prints the [`detailed`](Self::detailed) one.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a report has text keys and plain values only")
    }
}

impl ClusterReport {
    /// Returns a placeholder report with every optional metric present, so that table columns do not depend
    /// on a run's outcome. `probe_delays` are the write-to-read delays at which staleness is measured, in ms.
    pub fn with_every_figure(probe_delays: &[String]) -> ClusterReport {
        let some = Latency { count: 1, ..Latency::default() };
        ClusterReport {
            latency_ms: Latencies { read: some, write: some, scan: some, top: some, join: some },
            staleness: Staleness {
                consistent_at_ms: probe_delays.iter().map(|delay| (delay.clone(), None)).collect(),
                within_versions: VERSIONS_TOLD.map(|k| (k.to_string(), None)).into(),
                ..Staleness::default()
            },
            errant: vec![ErrantReport::default()],
            ledger: Some(Ledger::default()),
            storage: Some(StorageReport::default()),
            ownership: Some(OwnershipReport::default()),
            forecast: Forecast { first: Some(Hottest::default()), ..Forecast::default() },
            service: Some(ServiceReport::default()),
            transactions: Some(TransactionsReport::default()),
            copies: Some(CopiesReport::default()),
            delivery: Some(DeliveryFigures::default()),
            ..ClusterReport::default()
        }
    }

    fn of(session: &Session, cluster: usize) -> ClusterReport {
        let run = &session.clusters()[cluster];
        let (summary, parts) = (run.summary(session.now()), parts(run));
        let workload = &session.scenario().workload;
        ClusterReport {
            name: run.name().to_string(),
            kind: run.kind(),
            rate_limit_excess: parts
                .values()
                .filter_map(|part| Some(part.rate_limit?.excess))
                .reduce(f64::max),
            dead_letters: parts.values().filter_map(|part| part.dead_letters).reduce(|sum, more| sum + more),
            cdn_hit_share: parts.values().find_map(|part| part.hit_share),
            parts,
            answered_share: faultline_session::frames::figures(session, run).answers.answered,
            explanations: explanations::reports(session, cluster),
            drained: DrainedReport::of(run, workload),
            requests: requests::requests(run, workload),
            tables: requests::tables(run),
            releases: ReleaseReport::all_of(run),
            delivery: run.deliveries(),
            trace_hash: hash_digits(run.trace_hash()),
            events: run.events(),
            operations: Operations::of(run),
            causes: summary.causes.into_iter().map(|(cause, count)| CauseCount { cause, count }).collect(),
            root_causes: root_causes(run),
            goodput_per_second: summary.goodput_per_second,
            latency_ms: Latencies::of(run, workload),
            stale_reads: summary.stale_reads,
            stale_age_ms_max: summary.stale_age_ms_max,
            stale_versions_max: summary.stale_versions_max,
            stale_reads_from_cache: summary.stale_reads_from_cache,
            stale_reads_from_replica: summary.stale_reads_from_replica,
            reads_of_deleted_rows: summary.reads_of_deleted_rows,
            stale_age_ms: latency(run.recorder().stale_ages.summary()),
            staleness: staleness(session, run),
            sessions: run.recorder().sessions.broken,
            lost_acknowledged_writes: run.lost_writes_and_views(),
            losses: LossReport::all_of(run),
            writes_waiting: run.writes_waiting(),
            ledger: run.ledger(),
            convergence_ms_max: run.convergence().longest().map(|longest| longest.as_ms_f64()),
            replicas_behind: run.convergence().open() as u64,
            split_brain_writes: summary.split_brain_writes,
            errant_transactions: summary.errant_transactions,
            errant: run
                .recorder()
                .errant_list()
                .take(ERRANT_MAX)
                .map(|errant| errant_report(run, errant))
                .collect(),
            diverged_rows: run.diverged_rows(),
            copies: CopiesReport::of(run),
            unchecked_operations: run.recorder().unchecked,
            unjudged: lower_bounds(run),
            restores: summary.restores,
            recovery_point_ms_max: summary.recovery_point_ms_max,
            recovery_time_ms_max: summary.recovery_time_ms_max,
            retries: summary.retries,
            false_convictions: run.blueprint().design.rings().next().map(|_| run.false_convictions()),
            storage: StorageReport::of(run),
            service: ServiceReport::of(run, session.now()),
            transactions: TransactionsReport::of(run),
            script: ScriptReport::of(run),
            console: ConsoleReport::of(run),
            replication_lag_ms_max: summary.replication_lag_ms_max,
            ownership: ownership(run),
            cost: cost(summary.cost, run.usd_added_by_faults(session.now()), run.split(session.now())),
            forecast: run.forecast(session.now()),
            effort: effort(session, run),
            bill: tables(session, run),
        }
    }
}

fn ownership(run: &ClusterRun) -> Option<OwnershipReport> {
    let rings = run.blueprint().design.rings().filter_map(|(part, _)| super::stores::ownership(run, part));
    rings.reduce(|all, ring| OwnershipReport {
        nodes: [all.nodes, ring.nodes].concat(),
        coefficient_of_variation: all.coefficient_of_variation.max(ring.coefficient_of_variation),
    })
}

fn staleness(session: &Session, run: &ClusterRun) -> Staleness {
    let visibility = &run.recorder().visibility;
    let probes = session.scenario().workload.probes.as_ref();
    let listed = probes.map_or(&[][..], |probes| &probes.at_ms).iter().enumerate();
    Staleness {
        consistent_at_ms: listed
            .map(|(place, ms)| (ms.to_string(), visibility.consistent_share(place)))
            .collect(),
        t_visibility_ms_p999: visibility.t_visibility_ms(),
        within_versions: VERSIONS_TOLD.map(|k| (k.to_string(), visibility.within_versions_share(k))).into(),
    }
}

fn errant_report(run: &ClusterRun, errant: Errant) -> ErrantReport {
    ErrantReport {
        node: run.world().body(errant.node).name().to_string(),
        shard: u16::from(errant.shard) + 1,
        epoch: errant.position.epoch,
        sequence: errant.position.sequence,
        key: run.blueprint().database_keys().name(errant.key),
        acknowledged: errant.acknowledged,
    }
}

impl RecordingReport {
    /// Builds the statistics of a traffic recording that was replayed until `end_ns`.
    pub fn of(recording: &Recording, file: &str, time_scale: f64, end_ns: u64) -> RecordingReport {
        RecordingReport {
            file: file.to_string(),
            format: recording.format,
            time_scale,
            keys: recording.keys.len() as u64,
            taken: recording.taken,
            replayed: recording.count_until_ns(end_ns) as u64,
            skipped: recording.skipped,
            first_skipped: recording.first_skipped.clone(),
            skipped_for: recording.account.reasons.clone(),
            notes: recording.account.notes.clone(),
            gaps_closed: recording.gaps_closed,
        }
    }
}

pub(super) fn latency(summary: LatencySummary) -> Latency {
    let of = |ms: f64| (summary.count > 0).then_some(ms);
    Latency {
        count: summary.count,
        mean: of(summary.mean_ms),
        p50: of(summary.p50_ms),
        p99: of(summary.p99_ms),
        p999: of(summary.p999_ms),
        is_asked_for: false,
    }
}

fn cost(cost: Cost, usd_added_by_faults: f64, split: Vec<RoleCost>) -> CostReport {
    let Cost { usd_per_hour, usd_per_month, usd_per_million_operations } = cost;
    CostReport { usd_per_hour, usd_per_month, usd_per_million_operations, usd_added_by_faults, split }
}

fn faults(session: &Session) -> Vec<FaultReport> {
    let ms = |ns: u64| ns as f64 / 1e6;
    let begun = |number: u32| session.state().begun.iter().any(|begun| begun.number == number);
    let report = |frame: faultline_words::frame::FaultFrame| FaultReport {
        begun: begun(frame.number),
        has_target: session
            .script()
            .fault(frame.number)
            .is_none_or(|fault| session.state().has_target(&fault.fault)),
        touched: session
            .clusters()
            .iter()
            .zip(&frame.touched)
            .map(|(run, touch)| TouchedCluster {
                cluster: run.name().to_string(),
                messages_stopped: touch.messages.stopped,
                messages_delayed: touch.messages.delayed,
                messages_duplicated: touch.messages.duplicated,
                operations_not_ok: touch.operations,
                lost_writes: touch.lost_writes,
                stale_reads: touch.stale_reads,
            })
            .collect(),
        name: frame.name,
        label: frame.label,
        begin_ms: ms(frame.begin_ns),
        end_ms: frame.end_ns.map(ms),
    };
    fault_frames(session).into_iter().map(report).collect()
}

/// Formats a trace hash as 16 hexadecimal digits.
pub fn hash_digits(hash: u64) -> String {
    format!("{hash:016x}")
}
