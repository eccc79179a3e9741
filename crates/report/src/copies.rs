//! Report sections for derived copies, and for metrics specific to certain kinds of part.

use crate::stores::{StoreReport, store};
use faultline_cluster::UserFigures;
use faultline_cluster::copies::CopyNow;
use faultline_cluster::run::ClusterRun;
use faultline_scenario::kind::Kind;
use serde::Serialize;
use std::collections::BTreeMap;

/// The metrics of one part of a design.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct PartReport {
    /// The kind of part, such as `users` or `database`.
    pub kind: &'static str,
    pub nodes: u32,
    /// Number of requests or events that the part received; for users, the number sent.
    pub handled: u64,
    /// The backlog of a standalone event log or a queue, in unprocessed events. For workers, their consumer
    /// group's lag.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub events_waiting: Option<u64>,
    /// For a CDN, the fraction of reads that edges served from cache.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hit_share: Option<f64>,
    /// For a queue, the number of dead letters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dead_letters: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_limit: Option<RateLimitReport>,
    /// For an autoscaled service, the number of processes running at the end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub processes: Option<u32>,
    /// Request metrics for a group of users, if the design has several such groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub users: Option<UserFigures>,
    /// The figures of a database or a ring.
    #[serde(flatten)]
    pub store: Option<StoreReport>,
}

/// How closely a rate limit was enforced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct RateLimitReport {
    /// Requests allowed per window, and the most admitted for one client in any sliding window.
    pub limit: u32,
    pub passed_max: u32,
    /// How far the peak admission count exceeded the limit, as a fraction of the limit.
    pub excess: f64,
}

/// The metrics of one derived copy of the data, such as a search index.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct CopyReport {
    pub part: String,
    /// The key of the part that feeds the copy, if any.
    pub via: Option<String>,
    #[serde(flatten)]
    pub state: CopyNow,
}

/// Metrics summed over all derived copies of a design.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct CopiesReport {
    pub missing: u64,
    pub waiting: u64,
    /// Number of duplicate side effects at third-party providers. Duplicate writes to a store are harmless
    /// and not counted.
    pub effects_twice: u64,
    /// Number of writes whose side effect happened more than once at a provider.
    pub repeated: u64,
    /// Number of writes applied to a derived copy that the source of truth has lost.
    pub orphaned: u64,
    /// Number of concurrent write pairs to the same row at two primaries.
    pub conflicts: u64,
    pub age_ms_max: Option<f64>,
    pub each: Vec<CopyReport>,
}

impl CopiesReport {
    pub fn of(run: &ClusterRun) -> Option<CopiesReport> {
        let (copies, design) = (run.copies(), &run.blueprint().design);
        let key = |part: usize| design.parts[part].key.clone();
        let each = copies.iter().map(|copy| CopyReport {
            part: key(copy.part),
            via: copy.via.map(key),
            state: copy.clone(),
        });
        let providers = || copies.iter().filter(|copy| design.kind_of(copy.part) == Kind::ThirdParty);
        (!copies.is_empty()).then(|| CopiesReport {
            missing: copies.iter().map(|copy| copy.missing).sum(),
            waiting: copies.iter().map(|copy| copy.waiting).sum(),
            effects_twice: providers().map(|copy| copy.twice).sum(),
            repeated: providers().map(|copy| copy.repeated).sum(),
            orphaned: copies.iter().map(|copy| copy.orphaned).sum(),
            conflicts: run.conflicts(),
            age_ms_max: copies.iter().filter_map(|copy| copy.age_ms_max).reduce(f64::max),
            each: each.collect(),
        })
    }
}

pub(super) fn parts(run: &ClusterRun) -> BTreeMap<String, PartReport> {
    let (design, world) = (&run.blueprint().design, run.world());
    let (logs, handled) = (run.logs_now(), run.handled());
    let part = |place: usize| {
        let nodes = || world.node_ids().filter(|node| run.part_of(*node) == place);
        let log = logs.iter().find(|(log, _)| *log == place).map(|(_, log)| *log);
        let edges = nodes().filter_map(|node| run.edge_counts(node)).reduce(|sum, edge| sum.plus(edge));
        let limit = run.recorder().limits.iter().find(|ledger| ledger.part == place);
        PartReport {
            kind: design.kind_of(place).name(),
            nodes: nodes().count() as u32,
            handled: handled[place],
            events_waiting: log.or_else(|| run.progress_of(place)).map(|log| log.written - log.done),
            hit_share: edges
                .map(|edges| edges.hits as f64 / (edges.hits + edges.joined + edges.misses).max(1) as f64),
            dead_letters: nodes().find_map(|node| {
                Some(run.node(node).gauges().dead_letters?.max(run.disk_of(node).dead_letters))
            }),
            rate_limit: limit.map(|ledger| RateLimitReport {
                limit: ledger.limit,
                passed_max: ledger.most,
                excess: ledger.excess(),
            }),
            users: run.user_figures(place).map(|[all, _]| all),
            processes: nodes().find_map(|node| Some(run.node(node).gauges().processes? as u32)),
            store: store(run, place),
        }
    };
    (0..design.parts.len()).map(|place| (design.parts[place].key.clone(), part(place))).collect()
}
