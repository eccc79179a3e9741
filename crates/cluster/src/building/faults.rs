//! Looks up the faults that apply to a node, before the node exists.

use faultline_describe::faults::{Fault, Faults};
use faultline_scenario::names::Post;

/// Where two roles can fill one post, as for workers and caches, the same faults apply to both.
pub(super) fn faults_of(post: Post) -> &'static [Fault] {
    match post {
        Post::Client(_) => faultline_workload::client::Client::FAULTS,
        Post::QueryProxy(_) => faultline_sql::query_proxy::QueryProxy::FAULTS,
        Post::Config(_) => faultline_sql::config_service::ConfigService::FAULTS,
        Post::BackupStore => faultline_sql::backup_store::BackupStore::FAULTS,
        Post::ShardProxy { .. } => faultline_sql::shard_proxy::ShardProxy::FAULTS,
        Post::Mysql { .. } => faultline_sql::mysql::MySql::FAULTS,
        Post::RingNode(_) => faultline_ring::ring_node::RingNode::FAULTS,
        Post::Collector(_) => faultline_service::collector::Collector::FAULTS,
        Post::Broker(_) => faultline_event_log::broker::Broker::FAULTS,
        Post::Worker(_) | Post::Connector => faultline_front::consumer::Consumer::FAULTS,
        Post::Reader(_) => faultline_service::reader::Reader::FAULTS,
        Post::ObjectStore => faultline_service::object_store::ObjectStore::FAULTS,
        Post::LoadBalancer(_) => faultline_front::balancer::Balancer::FAULTS,
        Post::Service(_) => faultline_front::application::Application::FAULTS,
        Post::Cache(_) => faultline_front::cache::CacheNode::FAULTS,
        Post::Edge(_) => faultline_front::edge::Edge::FAULTS,
        Post::Queue => faultline_front::queue::Queue::FAULTS,
        Post::IndexNode(_) => faultline_front::search_index::IndexNode::FAULTS,
        Post::ThirdParty => faultline_front::third_party::ThirdParty::FAULTS,
        Post::Autoscaler => faultline_front::autoscaler::Autoscaler::FAULTS,
    }
}
