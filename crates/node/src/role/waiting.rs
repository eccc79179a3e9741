//! Whom the requests at a node wait for, as an observer sees it.

use super::Role;
use faultline_engine::NodeId;
use faultline_front::write_behind::WriteBehind;

impl Role {
    /// For each request of a user that waits at this node, the node that it waits for. Workers keep no user waiting.
    pub fn awaited(&self, own: NodeId) -> Vec<NodeId> {
        match self {
            Role::Client(client) => client.awaited().collect(),
            Role::LoadBalancer(balancer) => balancer.awaited().collect(),
            Role::Service(service) => service.awaited().collect(),
            Role::Cache(cache) => cache.behind().into_iter().flat_map(WriteBehind::awaited).collect(),
            Role::QueryProxy(proxy) => proxy.awaited().collect(),
            Role::ShardProxy(proxy) => proxy.awaited().collect(),
            Role::MySql(server) => server.awaited(own).collect(),
            Role::Ring(node) => node.awaited().collect(),
            Role::Collector(collector) => collector.awaited().collect(),
            Role::Reader(reader) => reader.awaited().collect(),
            Role::Edge(edge) => edge.awaited().collect(),
            Role::Index(index) => index.awaited().collect(),
            Role::Queue(_)
            | Role::ThirdParty(_)
            | Role::MemoryStore(_)
            | Role::Autoscaler(_)
            | Role::Broker(_)
            | Role::Worker(_)
            | Role::Consumer(_)
            | Role::Config(_)
            | Role::BackupStore(_)
            | Role::ObjectStore(_) => Vec::new(),
        }
    }
}
