//! Which replicas a coordinator asks: those that it believes alive, their stand-ins, and the nearest of them.

use super::RingNode;
use super::coordinator::{NOBODY, bits, data_centres};
use crate::consistency::{ConsistencyLevel, Requirement};
use crate::message::RingHost;
use crate::token_ring::REPLICAS_MAX;
use crate::view::Replicas;
use faultline_engine::Context;
use faultline_workload::operation::KeyId;

impl RingNode {
    /// Returns the replicas that are believed alive, as an array by replica position and as a bit mask.
    pub(super) fn believed_alive(&self, replicas: &[u16]) -> ([u16; REPLICAS_MAX], u16) {
        let mut nodes = [NOBODY; REPLICAS_MAX];
        let mut alive = 0_u16;
        for (position, replica) in replicas.iter().enumerate() {
            if self.gossip.believes_alive(*replica) {
                nodes[position] = *replica;
                alive |= 1 << position;
            }
        }
        (nodes, alive)
    }

    /// Returns whether enough nodes are believed alive to write `key` at a consistency level.
    pub(super) fn is_available(&self, key: KeyId, level: ConsistencyLevel) -> bool {
        let token = self.settings.keys.token(key);
        let replicas = self.view.writers(token);
        let (mut nodes, mut reachable) = self.believed_alive(&replicas);
        if self.settings.sloppy_quorum {
            reachable |= self.find_stand_ins(token, &replicas, &mut nodes);
        }
        self.requirement(level, &replicas).is_met(reachable, data_centres(&self.settings, &replicas))
    }

    pub(super) fn requirement(&self, level: ConsistencyLevel, replicas: &Replicas) -> Requirement {
        let own = self.settings.data_centres[usize::from(self.index)];
        Requirement::of(level, data_centres(&self.settings, replicas), own, replicas.pending())
    }

    /// Fills the positions of dead replicas with the next live nodes on the ring (sloppy quorum). Returns the
    /// mask of filled positions.
    pub(super) fn find_stand_ins(
        &self,
        token: i64,
        replicas: &[u16],
        nodes: &mut [u16; REPLICAS_MAX],
    ) -> u16 {
        let mut missing =
            (0..replicas.len()).filter(|position| nodes[*position] == NOBODY).collect::<Vec<_>>();
        missing.reverse();
        let mut found = 0_u16;
        for node in self.view.ring().walk(token) {
            let Some(position) = missing.last() else {
                break;
            };
            if !replicas.contains(&node) && self.gossip.believes_alive(node) {
                nodes[*position] = node;
                found |= 1 << position;
                missing.pop();
            }
        }
        found
    }

    /// Chooses enough replicas for the consistency level, nearest first: this node, its zone, its data
    /// centre, then the rest.
    pub(super) fn nearest(
        &self,
        reachable: u16,
        nodes: &[u16; REPLICAS_MAX],
        requirement: Requirement,
        replicas: &[u16],
    ) -> u16 {
        let mut chosen = 0_u16;
        let distance = |position: usize| self.distance(nodes[position]);
        for wanted in 0..4 {
            for position in bits(reachable).filter(|position| distance(*position) == wanted) {
                if requirement.is_met(chosen, data_centres(&self.settings, replicas)) {
                    return chosen;
                }
                chosen |= 1 << position;
            }
        }
        chosen
    }

    /// Chooses enough replicas for the consistency level at random.
    pub(super) fn drawn<P: RingHost>(
        &self,
        reachable: u16,
        requirement: Requirement,
        replicas: &[u16],
        ctx: &mut Context<P>,
    ) -> u16 {
        let mut left = reachable;
        let mut kept = 0_u16;
        // Visit the replicas in random order, and drop each one that is not needed.
        while left != 0 {
            let which = ctx.random().below(left.count_ones()) as usize;
            let position = 1 << bits(left).nth(which).unwrap_or_default();
            left &= !position;
            if !requirement.is_met(left | kept, data_centres(&self.settings, replicas)) {
                kept |= position;
            }
        }
        kept
    }

    pub(super) fn distance(&self, node: u16) -> u8 {
        let (own, other) = (usize::from(self.index), usize::from(node));
        let settings = &self.settings;
        if own == other {
            0
        } else if settings.zones[own] == settings.zones[other] {
            1
        } else if settings.data_centres[own] == settings.data_centres[other] {
            2
        } else {
            3
        }
    }
}
