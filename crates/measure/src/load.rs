//! What a node can run out of, and how much of it a run has used.
//!
//! **To add something that can be full.** Its `Resource` in this file, its share in `crates/cluster/src/measuring/capacity.rs`. Test:
//! `crates/sweep/tests/suite/forecast.rs`.

use faultline_scenario::names::Seat;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// From this share on something is full: a run needs a moment to fill it.
pub const FULL: f64 = 0.9;

/// What a node can run out of.
#[derive(Default, Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Resource {
    #[default]
    Cores,
    Disk,
    ProvisionedIops,
    /// Its busiest link, where bandwidth has a limit.
    Network,
    /// The lock of the row that is locked longest.
    RowLock,
    /// The threads by which a replica follows its primary.
    Appliers,
    /// The one thread of a worker that does its busiest partition.
    LogPartition,
    /// Connections, or room for requests under way.
    Pool,
    /// Room for work that waits for a core.
    Queue,
}

impl Resource {
    pub fn words(self) -> &'static str {
        match self {
            Resource::Cores => text!("bill.cores"),
            Resource::Disk => text!("bill.disk"),
            Resource::ProvisionedIops => text!("bill.provisioned_iops"),
            Resource::Network => text!("bill.network"),
            Resource::RowLock => text!("bill.row_lock"),
            Resource::Appliers => text!("bill.appliers"),
            Resource::LogPartition => text!("bill.log_partition"),
            Resource::Pool => text!("bill.pool"),
            Resource::Queue => text!("bill.queue"),
        }
    }

    /// Whether it is a place to wait in, which also fills when something else is full.
    pub fn is_waiting(self) -> bool {
        matches!(self, Resource::Pool | Resource::Queue)
    }

    /// Whether twice the machines have twice as much of it.
    pub fn comes_with_machines(self) -> bool {
        !self.is_waiting() && !matches!(self, Resource::RowLock | Resource::LogPartition)
    }
}

/// The largest loss whose work the remaining nodes have room for, in every part that has several which share their work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Spare {
    #[default]
    Nothing,
    Machine,
    Zone,
}

impl Spare {
    pub fn of(loads: &[NodeLoad]) -> Spare {
        let group = |load: &NodeLoad| (load.seat.part, load.role, load.seat.post.numbers().0);
        let of_group = |nodes: &[NodeLoad]| {
            // The work of following a primary ends with the replica that did it.
            let work = |node: &NodeLoad| node.share(|resource| resource == Resource::Cores);
            let all: f64 = nodes.iter().map(work).sum();
            let follows = nodes.iter().fold(0.0, |most, node| node.following_share.max(most));
            let has_room = |lost: usize| all - lost as f64 * follows < FULL * (nodes.len() - lost) as f64;
            let in_zone = |node: &NodeLoad| nodes.iter().filter(|other| other.zone == node.zone).count();
            match nodes.iter().map(in_zone).max() {
                Some(most) if most < nodes.len() && has_room(most) => Spare::Zone,
                _ if has_room(1) => Spare::Machine,
                _ => Spare::Nothing,
            }
        };
        let groups = loads.chunk_by(|one, other| group(one) == group(other));
        groups.filter(|nodes| nodes.len() > 1).map(of_group).min().unwrap_or_default()
    }
}

/// How busy one node was.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeLoad {
    /// The place of its role among those of the cluster.
    pub role: usize,
    pub seat: Seat,
    pub zone: u8,
    pub name: String,
    /// The used share of what it could have done over the run, 0 to 1.
    pub shares: Vec<(Resource, f64)>,
    /// The share of its cores (of a worker: of one thread) that went to its most popular key.
    pub hot_key_share: f64,
    /// The share of a replica's cores that went to following its primary.
    pub following_share: f64,
    /// Reads, transfers and fsyncs of its disk a second.
    pub disk_requests_per_s: f64,
    pub core_ms: f64,
}

impl NodeLoad {
    /// The highest share among some resources.
    pub fn share(&self, is_meant: impl Fn(Resource) -> bool) -> f64 {
        self.shares
            .iter()
            .filter(|(resource, _)| is_meant(*resource))
            .fold(0.0, |most, (_, share)| share.max(most))
    }
}

/// A node that is busiest: of its role, or of all.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Hottest {
    pub node: String,
    pub resource: Resource,
    /// 0 to 1.
    pub share: f64,
    /// Times the load of the run at which that is all of it; none if it did nothing.
    pub saturates_at: Option<f64>,
    /// Whether it is full under the load of the run.
    pub is_full: bool,
}

impl Hottest {
    /// Where several things are full, the cause goes before the places in which requests wait for it.
    pub fn of<'a>(loads: impl Iterator<Item = &'a NodeLoad>) -> Option<Hottest> {
        let weight = |(resource, share): &(Resource, f64)| {
            if resource.is_waiting() { share.min(FULL) } else { *share }
        };
        let all = loads.flat_map(|load| load.shares.iter().map(move |used| (load, used)));
        let (load, &(resource, share)) =
            all.reduce(|most, next| if weight(next.1) > weight(most.1) { next } else { most })?;
        let saturates_at = (share > 0.0).then(|| 1.0 / share);
        Some(Hottest { node: load.name.clone(), resource, share, saturates_at, is_full: share >= FULL })
    }
}
