//! Computes the settings of CDNs, queues, search indexes, providers, memory stores and autoscalers.

use super::front_settings::ms;
use super::routes::{callers, request_nodes, shards, to_any, to_nearest};
use super::world::Plan;
use faultline_call::limiter::{Algorithm, Limit};
use faultline_event_log::settings::Sync;
use faultline_front::autoscaler::AutoscalerSettings;
use faultline_front::edge::EdgeSettings;
use faultline_front::memory_store::MemorySettings;
use faultline_front::queue::{Connection, QueueSettings};
use faultline_front::search_index::IndexSettings;
use faultline_front::third_party::ThirdPartySettings;
use faultline_scenario::design::Content;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::{
    AppSection, CachePartSection, CdnSection, QueueSection, Redelivery, ScalingMetric, SearchIndexSection,
    SyncPolicy, ThirdPartySection,
};
use std::rc::Rc;

pub(super) fn edge_settings(plan: &Plan, part: usize, cdn: &CdnSection) -> EdgeSettings {
    let readers = plan.all(|role| matches!(role, NodeRole::Reader(_)));
    EdgeSettings {
        queries_from: (!readers.is_empty()).then(|| plan.traffic.keys.len() as u32),
        origin: Rc::new(if readers.is_empty() { to_nearest(plan, part) } else { to_any(readers) }),
        entries: cdn.entries,
        ttl: ms(cdn.ttl_ms),
        stale: ms(cdn.stale_ms),
        stale_if_error: ms(cdn.stale_if_error_ms),
        purges_fetches: cdn.purge_in_flight,
        joins: cdn.join_requests,
        purged: if cdn.purge { request_nodes(plan, part) } else { Vec::new() },
        timeout: ms(cdn.timeout_ms),
    }
}

pub(super) fn queue_settings(plan: &Plan, part: usize, queue: &QueueSection) -> QueueSettings {
    let (design, connection) = (plan.design, connection(plan, queue));
    QueueSettings {
        visibility: ms(if connection.is_some() { queue.ack_timeout_ms } else { queue.visibility_ms }),
        connection,
        deliveries_max: Some(queue.deliveries_max).filter(|most| *most > 0),
        // A sum needs no order, and an aggregator holds many messages about one row.
        is_ordered: queue.ordered && !design.readers(part).any(|workers| design.adds_up(workers)),
        is_durable: queue.durable,
        messages_max: queue.messages_max as usize,
        taken: plan.kinds_where(|data| design.publishers(data).any(|(_, channel)| channel == part)),
        data: plan.data.clone(),
        service: queue.service.clone(),
    }
}

pub(super) fn connection(plan: &Plan, queue: &QueueSection) -> Option<Connection> {
    let connection = Connection {
        prefetch: queue.prefetch as usize,
        heartbeat: ms(queue.heartbeat_ms),
        timeout: ms(plan.scenario.network.stream_timeout_ms),
    };
    (queue.redelivery == Redelivery::Connection).then_some(connection)
}

pub(super) fn index_settings(plan: &Plan, part: usize, index: &SearchIndexSection) -> IndexSettings {
    IndexSettings {
        shards: shards(plan, part),
        refresh: ms(index.refresh_ms),
        query_service: index.query_service.clone(),
        write_service: index.write_service.clone(),
    }
}

pub(super) fn third_party_settings(provider: &ThirdPartySection) -> ThirdPartySettings {
    ThirdPartySettings {
        latency: provider.latency.clone(),
        errors: provider.errors,
        limit: provider.calls_per_s.map(|requests| Limit {
            algorithm: Algorithm::TokenBucket,
            requests,
            window: ms(1_000.0),
        }),
        has_idempotency_keys: provider.idempotency_keys,
    }
}

pub(super) fn memory_settings(plan: &Plan, part: usize, cache: &CachePartSection) -> MemorySettings {
    let sync = |policy| match policy {
        SyncPolicy::EveryWrite => Sync::EveryBatch,
        SyncPolicy::EveryMs(interval_ms) => Sync::Interval(ms(interval_ms)),
    };
    MemorySettings {
        persistence: cache.persistence.map(sync),
        expiry: cache.expire_ms.map(ms),
        failover: ms(cache.failover_ms),
        promotion: ms(cache.promotion_ms),
        shards: shards(plan, part),
        callers: callers(plan, part),
        service: cache.service.clone(),
    }
}

pub(super) fn autoscaler_settings(plan: &Plan, part: usize) -> AutoscalerSettings {
    let Content::Service(service) = &plan.design.parts[part].content else {
        unreachable!("only a service has an autoscaler")
    };
    let AppSection { nodes, autoscaling: Some(scaling), .. } = &**service else {
        unreachable!("only autoscaling brings an autoscaler")
    };
    AutoscalerSettings {
        processes: request_nodes(plan, part),
        least: *nodes as usize,
        most: scaling.nodes_max as usize,
        target_cores: (scaling.metric == ScalingMetric::Cpu)
            .then(|| scaling.target_cpu * f64::from(service.machine.cores)),
        rounds_out: scaling.scale_out_rounds,
        rounds_in: scaling.scale_in_rounds,
        balancers: plan.design.callers_of(part).flat_map(|caller| request_nodes(plan, caller)).collect(),
        target_per_s: scaling.target_per_s,
        interval: ms(scaling.interval_ms),
        boot: ms(scaling.boot_ms),
    }
}
