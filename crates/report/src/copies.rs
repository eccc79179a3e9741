//! Derived copies, and the figures that only some kinds of part have.

use faultline_cluster::run::ClusterRun;
use faultline_scenario::kind::Kind;
use serde::Serialize;
use std::collections::BTreeMap;

/// One part of a design.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct PartReport {
    /// `users`, `database` …
    pub kind: &'static str,
    pub nodes: u32,
    /// The requests or events that other parts sent it; of users, those that they sent.
    pub handled: u64,
    /// Of an event log on its own or a queue: events that workers have not done yet. Of workers: the lag of their group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub events_waiting: Option<u64>,
    /// Of a CDN: the share of reads that edges answered from their copies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hit_share: Option<f64>,
    /// Of a queue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dead_letters: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_limit: Option<RateLimitReport>,
    /// Of a service with autoscaling: the processes that run at the end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub processes: Option<u32>,
    /// Of users, where a design has several such parts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub users: Option<UsersReport>,
}

/// The requests of one part of users that have ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct UsersReport {
    pub requests: u64,
    /// Those that failed or got no answer.
    pub failures: u64,
    /// The latency of those that succeeded.
    pub p50_ms: Option<f64>,
    pub p99_ms: Option<f64>,
}

/// How far a rate limit has let a client go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct RateLimitReport {
    /// Requests in a window: as many as are allowed, and the most of one client that passed in any span of that length.
    pub limit: u32,
    pub passed_max: u32,
    /// By what share of the limit that was too much.
    pub excess: f64,
}

/// One derived copy.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct CopyReport {
    pub part: String,
    /// The database whose connector writes there, or the workers that do. None for a search index, a provider, or dual writes.
    pub via: Option<String>,
    /// Writes that have taken effect, that are on their way, and that never will or that the copy has lost again.
    pub applied: u64,
    pub waiting: u64,
    pub missing: u64,
    /// Effects after the first one of each write, and how many writes had such.
    pub twice: u64,
    pub repeated: u64,
    /// Writes that have taken effect here, and that the source of truth has lost.
    pub orphaned: u64,
    /// From a write until it took effect; the longest includes those that still wait.
    pub age_ms_p50: Option<f64>,
    pub age_ms_p99: Option<f64>,
    pub age_ms_max: Option<f64>,
}

/// All derived copies together.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct CopiesReport {
    pub missing: u64,
    pub waiting: u64,
    /// Second effects at providers. A second write of the same row to a store does no harm.
    pub effects_twice: u64,
    /// The writes that had these.
    pub repeated: u64,
    /// Writes that took effect in a copy, and that the source of truth has lost.
    pub orphaned: u64,
    /// Pairs of writes to one row at two primaries, neither of which knew of the other.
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
            applied: copy.applied,
            waiting: copy.waiting,
            missing: copy.missing,
            twice: copy.twice,
            repeated: copy.repeated,
            orphaned: copy.orphaned,
            age_ms_p50: copy.age_ms_p50,
            age_ms_p99: copy.age_ms_p99,
            age_ms_max: copy.age_ms_max,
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
            users: run.user_figures(place).map(|[all, _]| UsersReport {
                requests: all.requests,
                failures: all.failures,
                p50_ms: all.p50_ms,
                p99_ms: all.p99_ms,
            }),
            processes: nodes().find_map(|node| Some(run.node(node).gauges().processes? as u32)),
        }
    };
    (0..design.parts.len()).map(|place| (design.parts[place].key.clone(), part(place))).collect()
}
