//! Read-only access to a running cluster, for observers.

use super::blueprint::Blueprint;
use crate::role::Role;
use faultline_engine::{NodeId, SimTime, World};
use faultline_ring::ring_node::RingNode;
use faultline_ring::token_ring::TokenRing;
use faultline_ring::view::View;
use faultline_scenario::names::{Post, Seat};
use faultline_sql::config_service::ConfigService;
use faultline_sql::shard_map::{ShardEntry, ShardMap};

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

    pub fn seat_of(self, node: NodeId) -> Seat {
        self.blueprint.directory.seats[node.index()]
    }

    pub fn part_of(self, node: NodeId) -> usize {
        self.blueprint.part_of(node)
    }

    pub fn post_of(self, node: NodeId) -> Post {
        self.seat_of(node).post
    }

    pub fn nodes_of(self, part: usize) -> impl Iterator<Item = NodeId> + use<'a> {
        (0..self.world.node_count() as u16).map(NodeId).filter(move |node| self.part_of(*node) == part)
    }

    /// Whether a node is up, is not paused, and is not a ring node that still replays its commit log.
    pub fn could_answer(self, node: NodeId) -> bool {
        let body = self.world.body(node);
        let is_replaying = self.world.process(node).as_ring().is_some_and(RingNode::is_replaying);
        !body.is_down() && !body.is_paused() && !is_replaying
    }

    /// The newest shard map that a database's configuration service has committed, or else its initial map.
    pub fn shard_map(self, part: usize) -> Option<&'a ShardMap> {
        let services = self.nodes_of(part).filter_map(|node| self.world.process(node).as_config());
        let newest = services.map(ConfigService::map).max_by_key(|map| map.version);
        newest.or(self.blueprint.maps[part].as_deref())
    }

    /// The authoritative server of each shard of a database: its primary if that is up, or else the most advanced replica.
    pub fn leaders(self, part: usize) -> Vec<Option<NodeId>> {
        let Some(map) = &self.blueprint.maps[part] else { return Vec::new() };
        let standing = |node: NodeId| {
            let server = self.world.process(node).as_mysql()?;
            Some((!self.world.body(node).is_down(), server.is_primary(), server.epoch(), server.executed()))
        };
        let leader = |shard: &ShardEntry| {
            let best = shard.nodes.iter().filter_map(|node| Some((standing(*node)?, *node)));
            best.max_by_key(|(standing, _)| *standing).map(|(_, node)| node)
        };
        map.shards.iter().map(leader).collect()
    }

    /// The newest membership that any node of a ring knows. `None` if the part is no ring.
    pub fn ring_view(self, part: usize) -> Option<&'a View> {
        let nodes = self.nodes_of(part).filter_map(|node| self.world.process(node).as_ring());
        nodes.map(RingNode::view).max_by_key(|view| view.number)
    }

    pub fn token_ring(self, part: usize) -> Option<&'a TokenRing> {
        self.ring_view(part).map(View::ring)
    }

    /// The current members of a ring. Data on its other nodes is lost to it. Empty if the part is no ring.
    pub fn ring_members(self, part: usize) -> Vec<NodeId> {
        let Some(view) = self.ring_view(part) else { return Vec::new() };
        let place = |node: NodeId| self.world.process(node).as_ring().map(RingNode::index);
        self.nodes_of(part).filter(|node| place(*node).is_some_and(|place| view.is_member(place))).collect()
    }
}
