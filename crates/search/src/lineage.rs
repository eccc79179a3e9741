//! What acknowledged operations rested on: the messages that carried them, and the nodes that kept them.
//!
//! It is read off a [`Tap`] on a stretch of a run. A few operations stand for all: those that took different ways.

use super::stage::Stage;
use super::survey::Role;
use faultline_check::history::Operation;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::tap::Tap;
use faultline_engine::{NodeId, SimTime};
use faultline_scenario::names::Post;
use faultline_scenario::promise::Promise;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Writes whose ways are kept, and messages of each.
const WRITES_MAX: usize = 6;
const HOPS_MAX: usize = 40;

/// What a stretch of a run rested on.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Lineage {
    /// The start of the stretch.
    pub from_ms: f64,
    pub writes: Vec<Support>,
    /// Nodes that operations passed before their answer, the node with most operations first.
    pub busiest: Vec<NodeId>,
    /// Only in the run without faults, and only for a search with the pass over single faults.
    #[serde(default)]
    pub(super) roles: Vec<Role>,
}

/// What one acknowledged write rested on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Support {
    /// Messages that carried it or confirmed it, in the order in which they were sent.
    pub hops: Vec<Hop>,
    /// The first message to each node that keeps it, in the order in which they arrived.
    pub copies: Vec<Hop>,
    pub acknowledged_ms: f64,
    /// Whether every node with a copy had records waiting for its disk when the stretch ended.
    pub is_unsynced: bool,
}

/// One message.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hop {
    pub from: NodeId,
    pub to: NodeId,
    pub sent_ms: f64,
    pub arrived_ms: f64,
}

impl Lineage {
    /// Of what a tap has kept since `from`. The run stands at the end of the stretch.
    pub(super) fn of(stage: &Stage, run: &ClusterRun, tap: &Tap, from: SimTime) -> Lineage {
        let mut hops: BTreeMap<u64, Vec<Hop>> = BTreeMap::new();
        for journey in tap.journeys.iter().filter(|journey| !journey.is_stopped) {
            let (sent_ms, arrived_ms) = (journey.sent.as_ms_f64(), journey.ended.as_ms_f64());
            for operation in &journey.about {
                let own = hops.entry(operation.0).or_default();
                if own.len() < HOPS_MAX {
                    let place = own.partition_point(|hop| hop.sent_ms <= sent_ms);
                    own.insert(place, Hop { from: journey.from, to: journey.to, sent_ms, arrived_ms });
                }
            }
        }
        // Only a request that writes to several stores can be left half done.
        let is_about_total = stage.promise == Promise::TotalUnchanged;
        let mut passed = vec![0_u32; run.world().node_count()];
        let (mut writes, mut alike): (Vec<Support>, Vec<Support>) = Default::default();
        for operation in
            tap.operations.iter().filter(|operation| operation.outcome.is_ok() && operation.invoked > from)
        {
            let (Some(hops), Some(completed)) = (hops.remove(&operation.id.0), operation.completed) else {
                continue;
            };
            let acknowledged_ms = completed.as_ms_f64();
            let mut copies = first_arrivals(&hops);
            copies
                .iter()
                .filter(|hop| hop.arrived_ms < acknowledged_ms)
                .for_each(|hop| passed[hop.to.index()] += 1);
            if operation.kind.is_write() && writes.len() < WRITES_MAX {
                copies.retain(|hop| keeps(stage, run, hop.to, operation));
                let way = |copies: &[Hop]| {
                    (copies.first().map(|hop| hop.to), is_about_total.then_some(copies.len()))
                };
                let is_new = writes.iter().all(|other| way(&other.copies) != way(&copies));
                let is_unsynced = copies.iter().all(|hop| run.world().body(hop.to).disk().backlog() > 0);
                if is_new { &mut writes } else { &mut alike }.push(Support {
                    hops,
                    copies,
                    acknowledged_ms,
                    is_unsynced,
                });
            }
        }
        // Where all take one way, their timing still differs.
        writes.extend(alike.into_iter().take(3_usize.saturating_sub(writes.len())));
        if is_about_total {
            writes.sort_by_key(|write| std::cmp::Reverse(write.copies.len()));
        }
        let mut busiest = stage.targets.clone();
        busiest.sort_by_key(|node| std::cmp::Reverse(passed[node.index()]));
        Lineage { from_ms: from.as_ms_f64(), writes, busiest, roles: Vec::new() }
    }
}

fn first_arrivals(hops: &[Hop]) -> Vec<Hop> {
    let mut first: Vec<Hop> = Vec::new();
    for hop in hops {
        if first.iter().all(|other| other.to != hop.to) {
            first.insert(first.partition_point(|other| other.arrived_ms <= hop.arrived_ms), *hop);
        }
    }
    first
}

/// Whether a node that heard of a write keeps something of it. A ring's coordinator may only pass it on.
fn keeps(stage: &Stage, run: &ClusterRun, node: NodeId, write: &Operation) -> bool {
    match run.world().process(node).as_ring() {
        Some(ring) => node != write.endpoint || ring.known(write.key).shown().content.version > 0,
        None => matches!(
            stage.post(node),
            Post::Mysql { .. } | Post::Broker(_) | Post::Worker(_) | Post::Cache(_) | Post::Queue
        ),
    }
}
