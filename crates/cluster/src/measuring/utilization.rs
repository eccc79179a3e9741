//! Samples the utilization of each node's cores and pool at the end of each bucket.

use crate::building::view::ClusterView;
use faultline_describe::status::Pool;
use faultline_engine::{Heaviest, NodeId, SimDuration};
use std::rc::Rc;

/// Accumulated samples of how many of a node's threads or connections were in use.
#[derive(Clone, Default)]
pub(crate) struct PoolSamples {
    pub samples: u32,
    /// The sum, over all samples, of the share of the pool that was in use.
    pub shares: f32,
    /// For a consumer of a log: an estimate of the samples that its busiest partition took.
    pub partitions: Heaviest,
}

/// The CPU and pool utilization of all nodes. Each vector is indexed by node.
#[derive(Clone)]
pub(crate) struct Utilization {
    /// CPU utilization over the last bucket, from 0 to 1.
    pub loads: Rc<Vec<f32>>,
    /// Each node's cumulative busy core time at the end of the last bucket, in nanoseconds.
    busy_ns: Rc<Vec<u64>>,
    pub pools: Vec<PoolSamples>,
}

impl Utilization {
    pub fn new(nodes: usize) -> Utilization {
        Utilization {
            loads: Rc::new(vec![0.0; nodes]),
            busy_ns: Rc::new(vec![0; nodes]),
            pools: vec![PoolSamples::default(); nodes],
        }
    }

    pub fn observe(&mut self, view: ClusterView, bucket: SimDuration) {
        let (loads, busy_ns) = (Rc::make_mut(&mut self.loads), Rc::make_mut(&mut self.busy_ns));
        for node in view.world.node_ids() {
            let machine = view.world.body(node).machine();
            let busy = machine.busy_time().0;
            let used = busy.saturating_sub(std::mem::replace(&mut busy_ns[node.index()], busy));
            let capacity = bucket.0 as f64 * f64::from(machine.cores);
            loads[node.index()] = (used as f64 / capacity).min(1.0) as f32;
            self.pools[node.index()].sample(view.node(node).pool());
        }
    }

    /// The mean share of a node's threads or connections that was in use.
    pub fn pool_share(&self, node: NodeId) -> f32 {
        self.pools.get(node.index()).map_or(0.0, |pool| pool.shares / pool.samples.max(1) as f32)
    }
}

impl PoolSamples {
    fn sample(&mut self, pool: Pool) {
        match pool {
            Pool::Share(share) => self.shares += share,
            Pool::Partitions(busy) => {
                busy.into_iter().for_each(|partition| self.partitions.add(partition.into(), 1))
            }
            // The wait for an assignment of partitions is not spare capacity.
            Pool::Unassigned => return,
        }
        self.samples += 1;
    }
}
