//! Plans the run of [`Tactic::DivergentLog`](crate::tactics::Tactic::DivergentLog).

use super::Adversary;
use super::reactions::FAILOVER_NS;
use crate::MS;
use crate::simulation::MoveQueue;
use crate::tactics::{NodeFault, pick};

/// Time between two writes of a burst.
const GAP_NS: u64 = 4 * MS;
/// Time for a node to catch up, with one batch for each heartbeat.
const CATCH_UP_NS: u64 = 1_500 * MS;

impl Adversary<'_> {
    /// Leaves `leader` with uncommitted entries at the end of a long log, and then reads from it.
    pub(super) fn diverge(&mut self, mut at_ns: u64, leader: u16, queue: &mut MoveQueue) {
        // Other requests would overwrite the evidence.
        self.next_actions.clear();
        (self.until_ns, self.cooldown_until_ns, self.requests_left, self.follow_up) =
            (u64::MAX, u64::MAX, usize::MAX, 0.0);
        let failover_ns = self.scale * FAILOVER_NS;
        // The lengths lie just above common batch sizes.
        let (shared, divergent) =
            (pick(&mut self.rng, &[40, 40, 70, 140, 270]), pick(&mut self.rng, &[2, 5, 12, 40]));
        let replacing = 1 + self.rng.below(divergent);

        at_ns = self.burst(at_ns, leader, shared, queue) + 100 * MS;
        let (isolated_ns, other) = (at_ns, self.other_node(leader));
        at_ns = self.burst(at_ns + MS, leader, divergent, queue) + failover_ns;
        at_ns = self.burst(at_ns, other, replacing, queue) + 200 * MS;
        self.inject_node_fault(NodeFault::Isolate, leader, (isolated_ns, at_ns - isolated_ns), queue);

        at_ns += CATCH_UP_NS;
        self.read_at(at_ns, leader, queue);
        // A follower's own state may show only once it leads again.
        for absent in (0..self.lab.nodes).filter(|node| *node != leader).take(2) {
            self.inject_node_fault(
                NodeFault::Isolate,
                absent,
                (at_ns + 100 * MS, failover_ns + 100 * MS),
                queue,
            );
            at_ns += failover_ns + 100 * MS;
            self.read_at(at_ns, leader, queue);
        }
        (self.until_ns, self.requests_left) = (at_ns + 100 * MS, 0);
    }

    /// Sends `count` changes to a node, and returns the time after the last.
    fn burst(&mut self, at_ns: u64, node: u16, count: u32, queue: &mut MoveQueue) -> u64 {
        for turn in 0..u64::from(count) {
            if let Some(change) = self.lab.workload.random_change(&mut self.rng, &self.requests) {
                self.request(at_ns + turn * GAP_NS, node, change, queue);
            }
        }
        at_ns + u64::from(count) * GAP_NS
    }

    fn read_at(&mut self, at_ns: u64, node: u16, queue: &mut MoveQueue) {
        for read in self.lab.workload.reads(&self.requests) {
            self.request(at_ns, node, read, queue);
        }
    }
}
