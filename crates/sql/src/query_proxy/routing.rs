//! Routing at a query proxy: chooses the shards, and a proxy, tablet or server within each.

use super::QueryProxy;
use crate::event::Part;
use crate::settings::ReadRouting;
use crate::shard_map::Sharding;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_workload::operation::Request;
use faultline_workload::sql_request::UNKNOWN_POSITION;

/// Time for which an unresponsive shard proxy or replica is avoided, if its shard has another.
const AVOID_FOR: SimDuration = SimDuration::from_ms(1_000);

impl QueryProxy {
    /// Returns the shards that may hold rows in a scan's range.
    pub(super) fn scanned(&self, request: &Request) -> Vec<u16> {
        let shards = self.map.serving_shards();
        match self.settings.sharding {
            Sharding::ByHash => shards.map(|shard| shard as u16).collect(),
            Sharding::ByName => {
                let keys = &self.settings.keys;
                let (first, last) = (keys.name_point(request.key), keys.name_point(request.end));
                let touched = shards.filter(|shard| {
                    self.map.shards[*shard].range.is_some_and(|range| range.from <= last && first <= range.to)
                });
                touched.map(|shard| shard as u16).collect()
            }
        }
    }

    /// Chooses the node that receives a query. A proxy for the whole shard chooses the server itself.
    pub(super) fn pick(&mut self, shard: usize, for_primary: bool, now: SimTime) -> NodeId {
        let entry = &self.map.shards[shard];
        if !entry.proxies.is_empty() && !self.settings.tablets {
            return self.pick_proxy(shard, now);
        }
        let nodes = if self.settings.tablets { &entry.proxies } else { &entry.nodes };
        let primary = nodes[entry.nodes.iter().position(|node| *node == entry.primary).unwrap_or(0)];
        if for_primary {
            return primary;
        }
        // Writes between reads must not always skip the same replica.
        self.next_proxy = self.next_proxy.wrapping_add(1);
        let prompt = &nodes[..nodes.len() - usize::from(self.settings.replica_delay.is_some())];
        let replicas = || prompt.iter().copied().filter(|node| *node != primary);
        let first = self.next_proxy % replicas().count().max(1);
        let mut in_turn = replicas().skip(first).chain(replicas().take(first));
        in_turn.find(|replica| !self.is_avoided(*replica, now)).unwrap_or(primary)
    }

    /// Chooses one of a shard's proxies in round-robin order, skipping those that recently failed to respond.
    fn pick_proxy(&mut self, shard: usize, now: SimTime) -> NodeId {
        let proxies = &self.map.shards[shard].proxies;
        if proxies.len() == 1 {
            return proxies[0];
        }
        self.next_proxy = self.next_proxy.wrapping_add(1);
        let in_turn = |step: usize| proxies[(self.next_proxy % proxies.len() + step) % proxies.len()];
        (0..proxies.len()).map(in_turn).find(|proxy| !self.is_avoided(*proxy, now)).unwrap_or(in_turn(0))
    }

    pub(super) fn is_for_primary(&self, request: &Request, part: Part) -> bool {
        let is_read_there = match self.settings.reads {
            ReadRouting::ReadYourWrites { .. } => request.after == UNKNOWN_POSITION,
            reads => reads == ReadRouting::Primary,
        };
        request.needs_primary() || part.fell_back || is_read_there
    }

    /// Returns whether [`pick`](Self::pick) would now send this subquery to a node other than `refused`.
    pub(super) fn has_another(&self, request: &Request, part: Part, refused: NodeId, now: SimTime) -> bool {
        let entry = &self.map.shards[usize::from(part.shard)];
        if !entry.proxies.is_empty() && !self.settings.tablets {
            return entry.proxies.iter().any(|proxy| !self.is_avoided(*proxy, now));
        }
        let nodes = if self.settings.tablets { &entry.proxies } else { &entry.nodes };
        let is_primary =
            entry.nodes.iter().zip(nodes).any(|(server, node)| (*server, *node) == (entry.primary, refused));
        !is_primary && !self.is_for_primary(request, part)
    }

    pub(super) fn avoid(&mut self, node: NodeId, now: SimTime) {
        self.avoided.retain(|(avoided, until)| *avoided != node && now < *until);
        self.avoided.push((node, now + AVOID_FOR));
    }

    /// Returns whether a node is avoided because it recently failed to respond.
    fn is_avoided(&self, node: NodeId, now: SimTime) -> bool {
        self.avoided.iter().any(|(avoided, until)| *avoided == node && now < *until)
    }
}
