//! Reads a row from the nodes of a store, and tracks which of those nodes are authoritative.

use crate::plan::{Home, Plan};
use faultline_engine::{NodeId, SimTime, World};
use faultline_node::message::{Image, Message};
use faultline_node::role::Role;
use faultline_workload::holding::{Custody, Held, Holder, Medium, Visit};
use faultline_workload::operation::{KeyId, Versioned};
use std::cell::LazyCell;
use std::collections::BTreeMap;

/// The lost-write checker's read-only access to the simulation: the world, and messages that a script holds
/// back.
#[derive(Clone, Copy)]
pub struct Observed<'w> {
    pub world: &'w World<Role>,
    /// Messages that a script has taken off the wire and may still deliver, each with its receiver.
    pub held_back: &'w [(NodeId, Message)],
}

impl<'w> Observed<'w> {
    pub(crate) fn role(self, node: NodeId) -> &'w Role {
        self.world.process(node)
    }

    pub(crate) fn disk(self, node: NodeId) -> Medium<'w, Image> {
        Medium::Disk(self.world.body(node).disk().image())
    }

    /// Returns the medium to inspect for a node: its memory while its process runs, and otherwise its disk.
    pub(crate) fn medium(self, node: NodeId) -> Medium<'w, Image> {
        if self.world.body(node).is_running() { Medium::Memory } else { self.disk(node) }
    }

    /// Returns whether a node's table has a state of a row that fulfils a condition.
    pub(crate) fn has_row(self, node: NodeId, key: KeyId, is_meant: &dyn Fn(&Versioned) -> bool) -> bool {
        let mut is_there = false;
        self.role(node).row(self.medium(node), key, &mut |held| {
            is_there |= held.custody == Custody::Table && is_meant(&held.content)
        });
        is_there
    }
}

#[derive(Clone, Copy)]
struct Leader {
    node: NodeId,
    epoch: u64,
    since: SimTime,
    is_in_office: bool,
    /// Another node that became leader in the same epoch. Neither of the two then counts as deposed.
    rival: Option<NodeId>,
}

/// Tracks which nodes are authoritative in each replicated store: each shard's leader, or the newest
/// placement of rows on nodes.
#[derive(Clone, Default)]
pub(crate) struct Authorities {
    /// For each node that has been elected, the leader that it last replaced.
    predecessors: BTreeMap<NodeId, NodeId>,
    /// The latest leader of each shard, by store and shard.
    leaders: BTreeMap<(usize, u16), Leader>,
    /// For each store, the newest version of its row-to-node placement, and the first node that learned of
    /// it.
    placements: BTreeMap<usize, (u32, NodeId)>,
    /// By store, shard and former leader: the version up to which all its successors have its writes.
    inherited: BTreeMap<(usize, u16, NodeId), u64>,
}

impl Authorities {
    /// Records that a node leads a shard and has its writes up to version `has_upto`. Returns whether this
    /// changes the authoritative leader.
    pub fn elect(
        &mut self,
        part: usize,
        shard: u16,
        (node, epoch): (NodeId, u64),
        has_upto: u64,
        now: SimTime,
    ) -> bool {
        let in_office = self.leaders.get_mut(&(part, shard)).filter(|leader| leader.is_in_office);
        if let Some(leader) = in_office.filter(|leader| leader.epoch >= epoch) {
            if leader.epoch == epoch && leader.node != node {
                leader.rival = Some(node);
            }
            return false;
        }
        let leader = Leader { node, epoch, since: now, is_in_office: true, rival: None };
        if let Some(replaced) = self.leaders.insert((part, shard), leader).filter(|old| old.node != node) {
            self.predecessors.insert(node, replaced.node);
        }
        for (_, upto) in self.inherited.iter_mut().filter(|(of, _)| (of.0, of.1) == (part, shard)) {
            *upto = has_upto.min(*upto);
        }
        self.inherited.insert((part, shard, node), u64::MAX);
        true
    }

    /// Returns the leader that a node last replaced.
    pub fn predecessor(&self, node: NodeId) -> Option<NodeId> {
        self.predecessors.get(&node).copied()
    }

    /// Returns whether a node was the last leader of a shard, in the same epoch.
    pub fn was_leader(&self, part: usize, shard: u16, (node, epoch): (NodeId, u64)) -> bool {
        self.leaders.get(&(part, shard)).is_some_and(|leader| (leader.node, leader.epoch) == (node, epoch))
    }

    /// Returns whether a deposed leader's successors had already received the write that it commits at
    /// `version`.
    pub fn is_inherited(&self, part: usize, shard: u16, node: NodeId, version: u64) -> bool {
        self.inherited.get(&(part, shard, node)).is_some_and(|upto| (1..=*upto).contains(&version))
    }

    /// Records that a node no longer leads `shard`, or any shard if `None`.
    pub fn depose(&mut self, node: NodeId, shard: Option<u16>) {
        for ((_, own), leader) in &mut self.leaders {
            leader.is_in_office &=
                leader.node != node && leader.rival != Some(node) || shard.is_some_and(|shard| shard != *own);
        }
    }

    /// Records that a node has adopted a version of its store's row-to-node placement. Returns whether the
    /// version is the newest so far.
    pub fn place(&mut self, part: usize, version: u32, node: NodeId) -> bool {
        let is_new = self.placements.get(&part).is_none_or(|(newest, _)| version > *newest);
        if is_new {
            self.placements.insert(part, (version, node));
        }
        is_new
    }

    /// Returns a shard's current leader, or `None` if it has none or two.
    pub fn leader(&self, part: usize, shard: u16) -> Option<NodeId> {
        self.leaders
            .get(&(part, shard))
            .filter(|leader| leader.is_in_office && leader.rival.is_none())
            .map(|leader| leader.node)
    }

    /// Returns when a shard's latest leader was elected, or time zero if none is known.
    pub fn led_since(&self, part: usize, shard: u16) -> SimTime {
        self.leaders.get(&(part, shard)).map_or(SimTime::ZERO, |leader| leader.since)
    }

    /// Returns whether a node's writes count for its shard, which those of a deposed leader do not.
    #[inline]
    pub fn speaks_for(&self, part: usize, shard: u16, node: NodeId) -> bool {
        self.leaders
            .get(&(part, shard))
            .is_none_or(|leader| leader.node == node || leader.rival == Some(node))
    }

    /// Returns whether a node's data counts for its shard. Without a leader, every node counts, because any
    /// may be elected.
    pub fn counts(&self, part: usize, shard: Option<u16>, node: NodeId) -> bool {
        shard.and_then(|shard| self.leader(part, shard)).is_none_or(|leader| leader == node)
    }

    /// Returns a node that knows the newest placement of a store's rows. Returns `None` if the store has no
    /// placement, or if all such nodes are down.
    pub fn placer<'w>(&self, plan: &Plan, seen: Observed<'w>, part: usize) -> Option<&'w Role> {
        let (newest, first) =
            self.placements.get(&part).map_or((0, None), |(version, node)| (*version, Some(*node)));
        let mut roles = first.into_iter().chain(plan.nodes[part].iter().copied()).map(|node| seen.role(node));
        roles.find(|role| role.placement() == Some(newest))
    }

    /// Visits the nodes of a store that may be replicas of a row.
    pub fn visit_replicas(
        &self,
        plan: &Plan,
        seen: Observed,
        part: usize,
        key: KeyId,
        visit: &mut dyn FnMut(NodeId),
    ) {
        match self.placer(plan, seen, part) {
            Some(placer) => placer.replicas(key, visit),
            None => plan.nodes[part].iter().copied().for_each(visit),
        }
    }

    /// Returns whether a node is no longer a replica of a row, as after a ring change that the coordinator
    /// has missed.
    #[inline]
    pub fn is_misplaced(
        &self,
        plan: &Plan,
        seen: Observed,
        (part, node): (usize, NodeId),
        key: KeyId,
    ) -> bool {
        let mut is_replica = !self.placements.contains_key(&part);
        if !is_replica {
            self.visit_replicas(plan, seen, part, key, &mut |replica| is_replica |= replica == node);
        }
        !is_replica
    }

    /// Visits a row's states on the authoritative nodes of a store. The copy that a range move has made does
    /// not count while another shard still owns the row, because nobody can read it.
    pub fn visit_row(&self, plan: &Plan, seen: Observed, part: usize, key: KeyId, visit: Visit) {
        let counts = |node: NodeId| self.counts(part, seen.role(node).shard(), node);
        let is_owner = |node: &NodeId| counts(*node) && seen.role(*node).claims(key) == Some(true);
        let has_owner = LazyCell::new(|| plan.nodes[part].iter().any(is_owner));
        self.visit_replicas(plan, seen, part, key, &mut |node| {
            let role = seen.role(node);
            if counts(node) && !(role.claims(key) == Some(false) && *has_owner) {
                role.row(seen.medium(node), key, visit);
            }
        });
    }

    /// Returns the distinct states of a row in its stores' tables.
    pub fn tables(&self, plan: &Plan, seen: Observed, home: &Home, key: KeyId) -> Vec<Versioned> {
        let mut tables = Vec::new();
        for store in &home.stores {
            self.visit_row(plan, seen, *store, key, &mut |held: Held| {
                if held.custody == Custody::Table && !tables.contains(&held.content) {
                    tables.push(held.content);
                }
            });
        }
        tables
    }
}
