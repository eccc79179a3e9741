//! Where a store places a key, which of its replicas are outdated, and how far a rumour has spread in a ring.

use crate::message::Image;
use crate::part::Part;
use crate::role::Role;
use faultline_engine::NodeId;
use faultline_ring::row::Row;
use faultline_sql::shard_map::Sharding;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;

/// How many of a node's heartbeats lie between two that are followed as a rumour. A rumour needs about log2(n)
/// rounds to reach n nodes, and more in a sparse overlay.
const ROUNDS_PER_RUMOUR: u32 = 24;

/// The rule that has placed a key.
#[derive(Clone, Debug, PartialEq)]
pub enum Home {
    /// The key is in the shard with this index, which owns `range`. `point` is its keyspace ID.
    Shard { index: usize, range: String, point: u32, is_hashed: bool },
    /// The key has this token. `skips_nodes` is true unless its replicas are simply the next nodes clockwise.
    Token { token: i64, skips_nodes: bool },
}

#[derive(Clone, Debug, PartialEq)]
pub struct Placement {
    pub home: Home,
    /// The nodes that answer reads of the key, by the newest shard map or ring.
    pub owners: Vec<NodeId>,
}

impl Part<'_> {
    /// Returns where a database or a ring places a key of the run. `None` for any other part.
    pub fn placement(&self, key: KeyId) -> Option<Placement> {
        let keys = match self.any_server() {
            Some(server) => &server.settings().keys,
            None => &self.roles().find_map(Role::as_ring)?.settings().keys,
        };
        self.placement_in(keys, key)
    }

    /// Returns where a key of this name would be placed, if nothing but its name decided that.
    pub fn placement_of_name(&self, name: &str) -> Option<Placement> {
        self.placement_in(&KeySpace::recorded(vec![name.to_string()]), 0)
    }

    fn placement_in(&self, keys: &KeySpace, key: KeyId) -> Option<Placement> {
        if let Some(map) = self.shard_map() {
            let point = map.sharding.point(keys, key);
            let (index, is_hashed) = (map.shard_of(point), map.sharding == Sharding::ByHash);
            let home = Home::Shard { index, range: map.label(index)?, point, is_hashed };
            return Some(Placement { home, owners: map.shards[index].nodes.clone() });
        }
        let (ring, token) = (self.ring_view()?.ring(), keys.token(key));
        let (replicas, nodes) =
            (ring.replicas(token), &self.roles().find_map(Role::as_ring)?.settings().nodes);
        let skips_nodes = ring.walk(token).take(replicas.len()).any(|next| !replicas.contains(&next));
        let owners = replicas.iter().map(|member| nodes[usize::from(*member)]).collect();
        Some(Placement { home: Home::Token { token, skips_nodes }, owners })
    }

    /// Returns whether a node lacks a write of a row that one of `others` has. A node that is down is read from its
    /// disk. Only servers of the same shard are compared, because each shard numbers its own writes.
    pub fn is_outdated(&self, node: NodeId, others: &[NodeId], key: KeyId) -> bool {
        if let Some(own) = self.ring_row(node, key) {
            return others.iter().filter_map(|other| self.ring_row(*other, key)).any(|row| own.lacks(&row));
        }
        let Some((shard, own)) = self.row_version(node, key) else { return false };
        let mut versions = others.iter().filter_map(|other| self.row_version(*other, key));
        versions.any(|(other_shard, version)| other_shard == shard && version > own)
    }

    fn ring_row(&self, node: NodeId, key: KeyId) -> Option<Row> {
        let (ring, body) = (self.world.process(node).as_ring()?, self.world.body(node));
        Some(match body.disk().image() {
            _ if !body.is_down() => ring.row(key),
            Image::Ring(disk) => disk.row(key, &ring.settings().keys),
            _ => Row::default(),
        })
    }

    /// Returns a server's shard, and its version of a row.
    fn row_version(&self, node: NodeId, key: KeyId) -> Option<(usize, u64)> {
        let (server, body) = (self.world.process(node).as_mysql()?, self.world.body(node));
        let version = match body.disk().image() {
            _ if !body.is_down() => server.row(key).content.version,
            Image::MySql(disk) => disk.tables.row(key).content.version,
            _ => 0,
        };
        Some((server.shard(), version))
    }

    /// Returns the running nodes of a ring that have heard of a recent heartbeat of its first running member. Every
    /// [`ROUNDS_PER_RUMOUR`] rounds, a newer heartbeat takes its place. Empty under SWIM, which has no heartbeats.
    pub fn reached_by_rumour(&self) -> Vec<NodeId> {
        let running = self.ring_members().into_iter().filter(|node| !self.world.body(*node).is_down());
        let running =
            Vec::from_iter(running.filter_map(|node| Some((node, self.world.process(node).as_ring()?))));
        let Some((_, source)) = running.first().filter(|(_, ring)| ring.gossip().swim().is_none()) else {
            return Vec::new();
        };
        let own = source.gossip().own_rumour();
        let followed = (own.generation.max(1), own.version - own.version % ROUNDS_PER_RUMOUR);
        let reached = running.iter().filter(|(_, ring)| {
            let heard = ring.gossip().belief(source.index(), self.world.now());
            heard.is_some_and(|heard| (heard.rumour.generation, heard.rumour.version) >= followed)
        });
        reached.map(|(node, _)| *node).collect()
    }

    /// Returns the latest gossip exchange that each running node of a ring has opened: its sender, its receiver, and a
    /// number that changes with each exchange of that sender.
    pub fn latest_gossip(&self) -> Vec<(NodeId, NodeId, u32)> {
        let running = self.nodes.iter().filter(|node| !self.world.body(**node).is_down());
        let latest = |node: &NodeId| {
            let (to, number) = self.world.process(*node).as_ring()?.latest_gossip()?;
            Some((*node, to, number))
        };
        running.filter_map(latest).collect()
    }
}
