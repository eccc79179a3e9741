//! Computes the settings of the counting service and of event logs.

use super::world::Plan;
use faultline_engine::{NodeId, SimDuration};
use faultline_event_log::settings::{InSync, Log, Producing, Sync};
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::{
    LogSection, ModelMode, ObjectStoreSection, ServiceSection, Stored, SyncPolicy, TriggerMode,
};
use faultline_scenario::service_tables::sizes;
use faultline_service::settings::{
    Ingest, Intake, Nodes, ObjectStoreSpeed, Processing, Reading, ServiceSettings, Trigger,
};
use faultline_service::tables::Tables;
use std::rc::Rc;

/// Computes the settings of the counting service. The design must be valid.
pub(super) fn service_settings(plan: &Plan, service: &ServiceSection) -> ServiceSettings {
    let nodes = |wanted: fn(NodeRole) -> bool| -> Vec<NodeId> { plan.all(wanted) };
    let (counts, metadata) = sizes(plan.scenario, plan.design, service);
    let query_proxies = nodes(|role| matches!(role, NodeRole::QueryProxy(_)));
    let ring_nodes: Vec<NodeId> = match plan.design.ring_of_counts() {
        Some((_, ring)) => {
            plan.all(|role| matches!(role, NodeRole::RingNode(number) if number <= ring.nodes))
        }
        None => Vec::new(),
    };
    let database = if ring_nodes.is_empty() { query_proxies.clone() } else { ring_nodes };
    let tables = |sizes| match plan.scenario.workload.shard_key {
        Some(_) => Tables::of_videos(sizes, &plan.traffic.keys),
        None => Tables::new(sizes),
    };
    let is_apart = service.metadata.is_some();
    let brokers = nodes(|role| matches!(role, NodeRole::Broker(_)));
    let nodes = Nodes {
        collectors: nodes(|role| matches!(role, NodeRole::Collector(_))),
        workers: nodes(|role| matches!(role, NodeRole::Worker(_))),
        readers: nodes(|role| matches!(role, NodeRole::Reader(_))),
        object_store: nodes(|role| matches!(role, NodeRole::ObjectStore))[0],
        metadata: if is_apart { query_proxies } else { database.clone() },
        database,
    };
    settings_with(service, nodes, log_with(&service.log, brokers), [counts, metadata].map(tables))
}

/// Assembles the settings of a counting service from its nodes, its log, its count tables and its metadata
/// tables (titles and names).
pub(super) fn settings_with(
    service: &ServiceSection,
    nodes: Nodes,
    log: Log,
    [tables, metadata_tables]: [Tables; 2],
) -> ServiceSettings {
    let ms = SimDuration::from_ms_f64;
    let is_normalized = service.model == ModelMode::Normalized || service.metadata.is_some();
    ServiceSettings {
        nodes,
        ingest: Ingest {
            producing: Producing {
                acks: service.collectors.acks,
                is_idempotent: service.collectors.idempotent,
                batch_events: service.collectors.batch_views as usize,
                linger: ms(service.collectors.linger_ms),
                request_timeout: ms(service.collectors.request_timeout_ms),
                delivery_timeout: ms(service.collectors.delivery_timeout_ms),
            },
            buffer_views: service.collectors.buffer_views as usize,
            service: service.collectors.service.clone(),
            hot_share: service.collectors.hot_share,
        },
        log: Rc::new(log),
        processing: Processing {
            intake: Intake::Collectors,
            first_slot: 0,
            workers: service.workers.nodes as usize,
            delivery: service.workers.delivery,
            stored: service.store,
            trigger: match service.workers.trigger {
                TriggerMode::Stream => Trigger::Stream,
                TriggerMode::EveryMs(interval_ms) => Trigger::Every(ms(interval_ms)),
            },
            aggregates: service.workers.aggregate && service.store != Stored::Events,
            flush_every: ms(service.workers.flush_ms),
            checkpoint_every: ms(service.workers.checkpoint_ms),
            lateness: ms(service.workers.lateness_ms),
            fetch_views: service.workers.fetch_views,
            service: service.workers.service.clone(),
            dedup_views: service.workers.deduplicate_views as usize,
            lookups: service.workers.enrichment.as_ref().map(|enrichment| enrichment.cache_entries as usize),
            buffer_rows: service.workers.buffer_rows as usize,
            spill_rows: service.workers.spill_rows as usize,
            writes_in_flight: service.workers.writes_in_flight as usize,
            write_timeout: ms(service.workers.write_timeout_ms),
            backoff_first: ms(service.workers.backoff_ms),
            backoff_max: ms(service.workers.backoff_ms_max),
            dead_letters: service.workers.dead_letters,
            writes_tops: tables.sizes.ranks > 0,
            tag_every: u64::from(service.follow_every),
            hot_windows: service.workers.hot_windows,
        },
        reading: Reading {
            cache_entries: service.readers.cache_entries as usize,
            cache_ttl: ms(service.readers.cache_ttl_ms),
            range_windows: service.readers.range_windows,
            top_videos: service.readers.top_videos as u16,
            joins: is_normalized,
            is_tolerant: service.readers.tolerant,
            service: service.readers.service.clone(),
            timeout: ms(service.readers.timeout_ms),
        },
        object_store: Rc::new(speed(&service.object_store)),
        tables,
        metadata_tables,
    }
}

/// Returns the settings of an event log that is not part of a counting service.
pub(super) fn log_of(plan: &Plan, part: usize, section: &LogSection) -> Log {
    let further_groups =
        plan.design.readers(part).skip(1).map(|workers| plan.nodes(workers, |_| true)).collect();
    Log { further_groups, ..log_with(section, plan.nodes(part, |role| matches!(role, NodeRole::Broker(_)))) }
}

/// Returns the settings of an event log that runs on `brokers`.
pub(super) fn log_with(log: &LogSection, brokers: Vec<NodeId>) -> Log {
    let ms = SimDuration::from_ms_f64;
    Log {
        brokers,
        further_groups: Vec::new(),
        partitions: log.partitions as u16,
        replication: log.replication as usize,
        sync: match log.sync {
            SyncPolicy::EveryWrite => Sync::EveryBatch,
            SyncPolicy::EveryMs(interval_ms) => Sync::Interval(ms(interval_ms)),
        },
        retention: ms(log.retention_ms),
        retention_events: log.retention_views,
        election_timeout: ms(log.election_timeout_ms),
        heartbeat: ms(log.heartbeat_ms),
        batch_service: log.batch_service.clone(),
        event_service: ms(log.view_service_ms),
        fetch_wait: ms(log.fetch_wait_ms),
        member_heartbeat: ms(log.member_heartbeat_ms),
        session_timeout: ms(log.session_timeout_ms),
        in_sync: log.in_sync.as_ref().map(|set| InSync {
            least: set.min_replicas,
            unclean: set.unclean_election,
            lag_max: ms(set.lag_ms_max),
            session: ms(set.broker_session_ms),
        }),
        stop_the_world: log.stop_the_world,
        poll_interval: log.poll_interval_ms.map(ms),
    }
}

pub(super) fn speed(store: &ObjectStoreSection) -> ObjectStoreSpeed {
    ObjectStoreSpeed { first_byte: store.first_byte.clone(), mb_per_s: store.mb_per_s }
}
