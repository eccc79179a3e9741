//! The lineage of acknowledged operations: the messages that carried them, and the nodes that stored them.
//!
//! It is extracted from a [`Tap`] on part of a run. A few writes with different routes represent all others.

use super::setup::SearchSetup;
use super::survey::Role;
use faultline_check::history::Operation;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::tap::Tap;
use faultline_engine::{NodeId, SimTime};
use faultline_scenario::names::NodeRole;
use faultline_scenario::promise::Promise;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Maximum number of writes traced for aiming faults, and of messages traced per write.
const WRITES_MAX: usize = 6;
const HOPS_MAX: usize = 40;

/// The messages and nodes on which the operations in part of a run depended.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Lineage {
    /// The start of the observed time range, in ms.
    pub from_ms: f64,
    pub writes: Vec<Support>,
    /// The nodes that faults may target, ordered by how many operations passed through them before the
    /// response, busiest first.
    pub busiest: Vec<NodeId>,
    /// The classes of equivalent nodes. Filled only by the fault-free run of a search that begins by trying
    /// single faults.
    #[serde(default)]
    pub(super) roles: Vec<Role>,
}

/// The messages and copies on which one acknowledged write depended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Support {
    /// The messages that carried or confirmed the write, in send order.
    pub hops: Vec<Hop>,
    /// The first message to each node that stores the write, in arrival order.
    pub copies: Vec<Hop>,
    pub acknowledged_ms: f64,
    /// Whether every node that stores the write had unsynced disk writes when the observation ended.
    pub is_unsynced: bool,
}

/// One message between two nodes, with its send and arrival times.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hop {
    pub from: NodeId,
    pub to: NodeId,
    pub sent_ms: f64,
    pub arrived_ms: f64,
}

impl Lineage {
    /// Works out which messages and nodes the operations depended on, from the messages recorded since
    /// `from`. `run` must be at the end of the recording.
    pub(super) fn of(setup: &SearchSetup, run: &ClusterRun, tap: &Tap, from: SimTime) -> Lineage {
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
        let is_about_total = setup.promise == Promise::TotalUnchanged;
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
                copies.retain(|hop| keeps(setup, run, hop.to, operation));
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
        // Writes that take the same route still differ in timing.
        writes.extend(alike.into_iter().take(3_usize.saturating_sub(writes.len())));
        if is_about_total {
            writes.sort_by_key(|write| std::cmp::Reverse(write.copies.len()));
        }
        let mut busiest = setup.targets.clone();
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

/// Returns whether a node that received a write stores it. A leaderless store's coordinator may only forward
/// it.
fn keeps(setup: &SearchSetup, run: &ClusterRun, node: NodeId, write: &Operation) -> bool {
    match run.world().process(node).as_ring() {
        Some(ring) => node != write.endpoint || ring.known(write.key).shown().content.version > 0,
        None => matches!(
            setup.post(node),
            NodeRole::Mysql { .. }
                | NodeRole::Broker(_)
                | NodeRole::Worker(_)
                | NodeRole::Cache(_)
                | NodeRole::Queue
        ),
    }
}
