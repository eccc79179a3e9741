//! Read-only access to a running cluster, for observers.

use super::blueprint::Blueprint;
use crate::role::Role;
use faultline_describe::Describe;
use faultline_describe::status::{DiskGauges, ServerStatus, Time};
use faultline_engine::{NodeId, SimTime, World};
use faultline_node::describe;
use faultline_node::part::Part;

/// The global state of a cluster, which none of its nodes can see. A part is named by its index in the design.
#[derive(Clone, Copy)]
pub(crate) struct ClusterView<'a> {
    pub world: &'a World<Role>,
    pub blueprint: &'a Blueprint,
}

impl<'a> ClusterView<'a> {
    pub fn now(self) -> SimTime {
        self.world.now()
    }

    pub fn part_of(self, node: NodeId) -> usize {
        self.blueprint.part_of(node)
    }

    pub fn nodes_of(self, part: usize) -> impl Iterator<Item = NodeId> + use<'a> {
        (0..self.world.node_count() as u16).map(NodeId).filter(move |node| self.part_of(*node) == part)
    }

    pub fn part(self, part: usize) -> Part<'a> {
        Part { world: self.world, nodes: self.nodes_of(part).collect() }
    }

    /// Returns, for each node of a ring, the nodes that it gossips with at the start.
    pub fn neighbours(self, ring: usize) -> &'a [Vec<u16>] {
        let node = self.nodes_of(ring).find_map(|node| self.world.process(node).as_ring());
        node.map_or(&[], |node| &node.settings().membership.neighbours)
    }

    pub fn node(self, node: NodeId) -> &'a dyn Describe {
        describe::node(self.world.process(node))
    }

    /// Returns every node, including nodes that are down.
    pub fn nodes(self) -> impl Iterator<Item = (NodeId, &'a dyn Describe)> {
        (0..self.world.node_count() as u16).map(NodeId).map(move |node| (node, self.node(node)))
    }

    pub fn running_nodes(self) -> impl Iterator<Item = (NodeId, &'a dyn Describe)> {
        self.nodes().filter(move |(node, _)| self.is_up(*node))
    }

    pub fn clients(self) -> impl Iterator<Item = NodeId> + use<'a> {
        self.nodes().filter(|(_, node)| node.profile().is_client).map(|(client, _)| client)
    }

    pub fn server(self, node: NodeId) -> Option<ServerStatus<'a>> {
        self.node(node).server()
    }

    /// Whether a node believes that it is the primary of a shard.
    pub fn is_primary(self, node: NodeId) -> bool {
        self.server(node).is_some_and(|server| server.is_primary)
    }

    pub fn disk(self, node: NodeId) -> DiskGauges {
        describe::disk_gauges(self.world.body(node).disk().image())
    }

    /// The time on a node's monotonic clock.
    pub fn clock(self, node: NodeId) -> SimTime {
        self.world.body(node).clock(self.now())
    }

    pub fn time(self, node: NodeId) -> Time {
        Time { now: self.now(), clock: self.clock(node) }
    }

    /// Returns the nodes that autoscalers have stopped or not yet started. Faults on these nodes affect no
    /// request.
    pub fn stopped_nodes(self) -> Vec<NodeId> {
        self.nodes().flat_map(|(_, node)| node.stopped_nodes(self.now())).collect()
    }

    pub fn is_up(self, node: NodeId) -> bool {
        !self.world.body(node).is_down()
    }

    /// Whether a node is up, is not paused, and has finished replaying its commit log.
    pub fn could_answer(self, node: NodeId) -> bool {
        self.is_up(node) && !self.world.body(node).is_paused() && !self.node(node).is_replaying()
    }
}
