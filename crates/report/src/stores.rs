//! The figures of each database and each ring, which a report has under `parts`.

use crate::run_report::{OwnedShare, OwnershipReport};
use crate::storage::StorageReport;
use faultline_cluster::operations::Operation;
use faultline_cluster::run::ClusterRun;
use faultline_describe::operation::Wait;
use faultline_engine::NodeId;
use faultline_ring::token_ring::coefficient_of_variation;
use faultline_scenario::kind::Kind;
use faultline_words::operation_words::{reason, waiting};
use serde::Serialize;

/// The figures of one database or ring. Those that the cluster has too mean the same.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StoreReport {
    stale_reads: u64,
    lost_acknowledged_writes: u64,
    convergence_ms_max: Option<f64>,
    replicas_behind: u64,
    #[serde(flatten)]
    database: Option<DatabaseReport>,
    #[serde(flatten)]
    ring: Option<RingReport>,
    operations: Vec<OperationReport>,
    operations_succeeded: usize,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DatabaseReport {
    shards: Vec<ShardReport>,
    replication_lag_ms_max: Option<f64>,
    /// Number of writes that a replaced primary confirmed although they were sent after the promotion.
    writes_of_replaced_primaries: u64,
    errant_transactions: u64,
    restores: u64,
    retries: u64,
}

/// A shard at the end of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ShardReport {
    /// `None` for a spare shard.
    range: Option<String>,
    /// `None` if no server that is up acts as the primary.
    primary: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RingReport {
    false_convictions: u64,
    ownership: Option<OwnershipReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    storage: Option<StorageReport>,
}

/// A join, a leave, a replacement, a split, a merge, a switchover, a schema change or a restore.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OperationReport {
    name: &'static str,
    label: String,
    begin_ms: f64,
    end_ms: Option<f64>,
    /// `running`, `waiting`, `succeeded` or `failed`.
    state: &'static str,
    /// Why the operation has failed, or what it waits for.
    reason: Option<String>,
    waits_for: Vec<String>,
}

pub(crate) fn store(run: &ClusterRun, part: usize) -> Option<StoreReport> {
    let kind = Some(run.blueprint().design.kind_of(part))
        .filter(|kind| matches!(kind, Kind::Database | Kind::Ring))?;
    let (figures, nodes) = (run.store_figures(part), || nodes_of(run, part));
    let database = (kind == Kind::Database).then(|| DatabaseReport {
        shards: shards(run, part),
        replication_lag_ms_max: figures.lag_ms_max,
        writes_of_replaced_primaries: figures.writes_of_deposed,
        errant_transactions: figures.errant_transactions,
        restores: figures.restores,
        retries: nodes().filter_map(|node| run.node(node).gauges().query_retries).sum(),
    });
    let ring = (kind == Kind::Ring).then(|| RingReport {
        false_convictions: figures.false_convictions,
        ownership: ownership(run, part),
        storage: StorageReport::of_nodes(run, nodes()),
    });
    let operations = run.operations().filter(|operation| operation.part == part);
    let operations = Vec::from_iter(operations.map(|operation| OperationReport::of(run, operation)));
    Some(StoreReport {
        stale_reads: figures.stale_reads,
        lost_acknowledged_writes: figures.lost_writes,
        convergence_ms_max: figures.convergence_ms_max,
        replicas_behind: figures.replicas_behind,
        database,
        ring,
        operations_succeeded: operations.iter().filter(|own| own.state == "succeeded").count(),
        operations,
    })
}

fn nodes_of(run: &ClusterRun, part: usize) -> impl Iterator<Item = NodeId> {
    run.world().node_ids().filter(move |node| run.part_of(*node) == part)
}

fn name(run: &ClusterRun, node: NodeId) -> String {
    run.world().body(node).name().to_string()
}

fn shards(run: &ClusterRun, database: usize) -> Vec<ShardReport> {
    let Some(map) = run.shard_map(database) else { return Vec::new() };
    let report = |shard: usize| {
        // Of two servers that act as the primary, one has the later term, or is the one in the shard map.
        let rank = |node: NodeId| {
            let server = run
                .node(node)
                .server()
                .filter(|server| server.is_primary && !run.world().body(node).is_down())?;
            Some((server.raft.map(|raft| raft.term), node == map.shards[shard].primary, node))
        };
        let primary = map.shards[shard].nodes.iter().copied().filter_map(rank).max();
        ShardReport { range: map.label(shard), primary: primary.map(|(.., node)| name(run, node)) }
    };
    (0..map.shards.len()).map(report).collect()
}

/// Returns the shares of one ring's members, which add up to 1.
pub(crate) fn ownership(run: &ClusterRun, part: usize) -> Option<OwnershipReport> {
    let ring = run.token_ring(part)?;
    let all: Vec<NodeId> = nodes_of(run, part).collect();
    let members =
        (0..).zip(all.iter().zip(ring.shares(all.len()))).filter(|(index, _)| ring.tokens_of(*index) > 0);
    let nodes: Vec<OwnedShare> =
        members.map(|(_, (node, share))| OwnedShare { node: name(run, *node), share }).collect();
    let shares: Vec<f64> = nodes.iter().map(|node| node.share).collect();
    Some(OwnershipReport { nodes, coefficient_of_variation: coefficient_of_variation(&shares) })
}

impl OperationReport {
    fn of(run: &ClusterRun, operation: &Operation) -> OperationReport {
        let (state, explanation) = match (&operation.failure, &operation.wait) {
            (Some(failure), _) => ("failed", Some(reason(run, failure))),
            (_, Some(wait)) => ("waiting", Some(waiting(run, wait))),
            _ if operation.ended.is_some() => ("succeeded", None),
            _ => ("running", None),
        };
        let awaited = match &operation.wait {
            Some(Wait::Nodes(nodes)) => nodes.as_slice(),
            Some(Wait::Turn(mover)) => mover.as_slice(),
            _ => &[],
        };
        OperationReport {
            name: operation.fault.name(),
            label: operation.fault.describe(),
            begin_ms: operation.began.as_ms_f64(),
            end_ms: operation.ended.map(|ended| ended.as_ms_f64()),
            state,
            reason: explanation.map(|explanation| explanation.replace("**", "")),
            waits_for: awaited.iter().map(|node| name(run, *node)).collect(),
        }
    }
}
