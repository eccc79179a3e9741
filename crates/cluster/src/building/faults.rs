//! Looks up the faults that apply to a node, before the node exists.

use faultline_describe::faults::{Fault, Faults};
use faultline_scenario::design::{Content, Design};
use faultline_scenario::names::{Post, Seat, role_can_be_down};
use faultline_scenario::requests::programs;
use faultline_scenario::schema::WorkloadSection;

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
        // Only the faults of every machine apply, unless an arm above names the kind.
        Post::Node(..) => &[],
    }
}

/// The names of the faults of single nodes that can change what a node does. Every node can also be cut off.
pub fn effective_faults(design: &Design, workload: &WorkloadSection, seat: Seat) -> Vec<&'static str> {
    let (part, post) = (usize::from(seat.part), seat.post);
    let runs_programs = matches!(design.parts[part].content, Content::Service(_))
        && post.has_machine()
        && programs(workload).next().is_some();
    let stamps_writes = design
        .called_by(part)
        .any(|wire| matches!(&design.parts[wire.to].content, Content::Ring(ring) if ring.client_timestamps));
    let is_replica = matches!(post, Post::Mysql { .. } | Post::RingNode(_) | Post::Config(_));
    let has_disk = match (&design.parts[part].content, post) {
        (Content::Cache(cache), _) => cache.persistence.is_some() && design.is_store(part),
        (Content::Queue(queue), _) => queue.durable,
        (Content::Workers(_), Post::Worker(_)) => design.counts_in(part),
        (_, Post::Broker(_) | Post::IndexNode(_) | Post::Connector | Post::BackupStore) => true,
        // A service logs its sagas.
        _ => is_replica || runs_programs,
    };
    // Programs read the clock for the leases of locks.
    let reads_time = is_replica || runs_programs || stamps_writes && post != Post::Autoscaler;
    let faults = [
        (&["crash", "kill", "restart", "pause"][..], role_can_be_down(seat.role())),
        (&["slow_machine"], post.has_machine() && !matches!(post, Post::Edge(_) | Post::BackupStore)),
        (&["slow_disk"], has_disk),
        (&["clock_skew"], reads_time),
        (&["clock_drift"], post.has_machine() && (reads_time || matches!(post, Post::Broker(_)))),
        (&["errors"], faults_of(post).contains(&Fault::Errors)),
    ];
    faults.into_iter().filter(|(_, applies)| *applies).flat_map(|(names, _)| names).copied().collect()
}
