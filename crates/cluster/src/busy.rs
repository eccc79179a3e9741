//! Which nodes work without a pause, and which services and load balancers have as many requests under way as they take: what
//! comes then waits, or is turned away.

use super::role::Role;
use super::root_cause::CROWDED;
use super::run::ClusterRun;
use super::watcher::Notable;
use faultline_engine::{Heaviest, NodeId, SimDuration};
use std::collections::BTreeSet;

/// A node is full that was this busy for so long, and is not any more once it was less busy for as long.
const FULL: f32 = 0.97;
const FREE: f32 = 0.8;
const FOR: SimDuration = SimDuration::from_ms(2_000);

/// Of one node.
#[derive(Clone, Default)]
pub(super) struct Busy {
    /// How often it was looked at; over all looks, the shares of its pool that were in use, and the partitions that it worked on.
    pub looks: u32,
    pub pool_shares: f32,
    pub partitions: Heaviest,
    /// For how long it has been otherwise than it was last told to be.
    since: SimDuration,
    is_full: bool,
}

/// Of all nodes.
#[derive(Clone, Default)]
pub(super) struct BusyNodes(pub Vec<Busy>);

/// Notes what a node has under way. Says whether it has about as many requests as it takes.
fn look_into(role: &Role, busy: &mut Busy) -> bool {
    match role {
        Role::Service(service) => {
            busy.pool_shares += service.pool_share();
            service.pool_share() >= CROWDED
        }
        Role::LoadBalancer(balancer) => {
            busy.pool_shares += balancer.pool_share();
            balancer.pool_share() >= CROWDED
        }
        // The time until it has partitions is no spare time.
        Role::Consumer(worker) if worker.threads() == 0 => {
            busy.looks -= 1;
            false
        }
        Role::Consumer(worker) if !worker.reads_log() => {
            busy.pool_shares += worker.busy_partitions().count() as f32 / worker.threads() as f32;
            false
        }
        Role::Consumer(worker) => {
            worker.busy_partitions().for_each(|partition| busy.partitions.add(partition.into(), 1));
            false
        }
        _ => false,
    }
}

impl ClusterRun {
    /// The share of a node's threads or connections that was in use, on average since the start.
    pub fn pool_share(&self, node: NodeId) -> f32 {
        self.busy.0.get(node.index()).map_or(0.0, |busy| busy.pool_shares / busy.looks.max(1) as f32)
    }

    /// Tells of nodes that have become full, by how busy each was over the last bucket.
    pub(super) fn look_at_cores(&mut self, bucket: SimDuration) {
        let now = self.world.now();
        let mut all = std::mem::take(&mut self.busy.0);
        all.resize_with(self.loads.len(), Busy::default);
        for (node, busy) in self.world.node_ids().zip(&mut all) {
            let load = self.loads[node.index()];
            let role = self.world.process(node);
            busy.looks += 1;
            busy.pool_shares += match role {
                Role::ShardProxy(proxy) => proxy.pool_share(),
                Role::MySql(server) => {
                    server.connections().busy() as f32 / server.settings().connections.max as f32
                }
                _ => 0.0,
            };
            let is_crowded = look_into(role, busy);
            let is_other = match busy.is_full {
                true => load < FREE && !is_crowded,
                false => load >= FULL || is_crowded,
            };
            busy.since = if is_other { busy.since + bucket } else { SimDuration::ZERO };
            if busy.since < FOR {
                continue;
            }
            (busy.since, busy.is_full) = (SimDuration::ZERO, !busy.is_full);
            if busy.is_full {
                // Who has no core to spare waits for nobody else.
                let cause = (load < FULL).then(|| self.follow_waiting(&[node], &mut BTreeSet::from([node])));
                let notable = match cause {
                    None => Notable::Full { node },
                    Some(Some(cause)) => Notable::Crowded { node, by: cause.node },
                    // It waits for nobody in trouble: it is the cause itself, which is told when requests fail.
                    Some(None) => continue,
                };
                self.watcher.tell(now, notable);
            }
        }
        self.busy.0 = all;
    }
}
