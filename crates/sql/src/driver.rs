//! Client-side routing for a database that has no query proxy.
//!
//! A driver such as Connector/J holds a list of addresses. It sends a query to the proxy of the key's shard
//! or, without one, to the shard's primary. Reads go to replicas if so configured. Drivers learn of a new
//! primary from the configuration service, from the operator who promoted it, or from the servers that
//! elected it.

use super::settings::{ReadRouting, SqlSettings};
use super::shard_map::{ShardEntry, ShardMap};
use faultline_engine::NodeId;
use faultline_workload::operation::KeyId;
use faultline_workload::route::{Owners, Topology};

/// Returns every node that a database driver may contact, shard by shard.
pub fn endpoints(settings: &SqlSettings) -> Vec<NodeId> {
    let of_shard = |shard: &ShardEntry| {
        let has_proxies = !shard.proxies.is_empty();
        if has_proxies { shard.proxies.clone() } else { shard.nodes.clone() }
    };
    settings.first_map.shards.iter().flat_map(of_shard).collect()
}

/// Builds the routing table of database drivers from a shard map. Reads avoid the `silent` servers.
pub fn topology(settings: &SqlSettings, map: &ShardMap, silent: &[NodeId]) -> Topology {
    let endpoints = endpoints(settings);
    let places = |nodes: Vec<NodeId>| -> Vec<u16> {
        let index = |node: NodeId| endpoints.iter().position(|endpoint| *endpoint == node);
        nodes.into_iter().filter_map(index).map(|index| index as u16).collect()
    };
    let writers = |shard: &ShardEntry| {
        places(if shard.proxies.is_empty() { vec![shard.primary] } else { shard.proxies.clone() })
    };
    // A silent replica is replaced by another replica, or else by the primary.
    let replicas = |shard: &ShardEntry| {
        let others = || shard.nodes.iter().copied().filter(|node| *node != shard.primary);
        let mut instead = others().filter(|node| !silent.contains(node)).cycle();
        let read = |node| if silent.contains(&node) { instead.next().unwrap_or(shard.primary) } else { node };
        places(others().map(read).collect())
    };
    let has_replicas = map.shards.iter().all(|shard| shard.proxies.is_empty() && shard.nodes.len() > 1);
    let reads_apart = has_replicas && settings.reads != ReadRouting::Primary;
    Topology {
        owners: Some(owners(settings, map, writers)),
        readers: reads_apart.then(|| owners(settings, map, replicas)),
        ..Topology::default()
    }
}

fn owners(settings: &SqlSettings, map: &ShardMap, of_shard: impl Fn(&ShardEntry) -> Vec<u16>) -> Owners {
    let by_shard: Vec<Vec<u16>> = map.shards.iter().map(of_shard).collect();
    let per_key = by_shard[0].len();
    if let [only] = by_shard.as_slice() {
        return Owners::of_all(only.clone());
    }
    let of_key = |key: KeyId| by_shard[map.shard_of(settings.point(key))].iter().copied();
    Owners::new((0..settings.keys.len() as KeyId).flat_map(of_key).collect(), per_key)
}
