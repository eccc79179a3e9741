//! Computes the settings of load balancers and caches, and of the calls that any part makes to another.

use super::aggregation::sum_reads;
use super::app_settings::store_client_settings;
use super::blueprint::stands_by;
use super::routes::{request_nodes, sample_of, shards, split_of, way_to};
use super::service_settings::log_of;
use super::world::{Plan, Setup};
use faultline_call::breaker::Breaker;
use faultline_call::limiter::{Algorithm, Limit};
use faultline_call::pool::Pool;
use faultline_call::retry::Retries;
use faultline_call::row_cache::CacheLimits;
use faultline_engine::{NodeId, SimDuration};
use faultline_event_log::settings::{Acks, Producing};
use faultline_front::balancer::Balancer;
use faultline_front::gate::Limiting;
use faultline_front::settings::{
    BalancerSettings, Behind, CacheSettings, Callee, HealthCheck, Publishing, Semantics,
};
use faultline_scenario::design::{Content, Wire};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::{
    BalancerSection, CachePartSection, CircuitBreakerSection, LimitAlgorithm, RetriesSection, VersionsMode,
};
use faultline_workload::data::Carried;
use faultline_workload::route::Way;
use std::rc::Rc;

/// Maximum number of requests in flight at a load balancer (nginx's `worker_connections`, half of them to backends).
const BALANCER_IN_FLIGHT_MAX: usize = 16_384;
/// A write-behind cache's connections to each database server, and its call timeout. Both are a service's
/// defaults (from HikariCP's pool).
const CACHE_CONNECTIONS: u32 = 10;
const CACHE_CALL_TIMEOUT: SimDuration = SimDuration::from_ms(5_000);

/// Maximum number of events in a service's producer batch (at 100 bytes each they fill Kafka's `batch.size`),
/// and the timeout after which a batch is sent to another broker.
const BATCH_EVENTS: usize = 160;
const REQUEST_TIMEOUT: SimDuration = SimDuration::from_ms(1_000);

pub(super) fn ms(ms: f64) -> SimDuration {
    SimDuration::from_ms_f64(ms)
}

pub(super) fn balancer_settings(plan: &Plan, part: usize, balancer: &BalancerSection) -> BalancerSettings {
    let design = plan.design;
    let nodes = |wire: &Wire| {
        let carried = [false, true]
            .map(|is_write| plan.kinds_where(|data| design.routes(part, data, is_write).contains(&wire.to)));
        request_nodes(plan, wire.to).into_iter().map(move |node| (node, carried))
    };
    let (backends, carried): (Vec<NodeId>, _) =
        design.called_by(part).filter(|wire| wire.meaning.asks()).flat_map(nodes).unzip();
    BalancerSettings {
        standing_by: backends
            .iter()
            .copied()
            .filter(|node| stands_by(design, plan.seats[node.index()]))
            .collect(),
        limiting: limiting(plan, part),
        split: split_of(design, part, backends.iter().map(|node| usize::from(plan.seats[node.index()].part))),
        backends,
        carried,
        data: plan.data.clone(),
        balancing: balancer.balancing,
        check: balancer.health_check.as_ref().map(|check| HealthCheck {
            interval: ms(check.interval_ms),
            fall: check.fall,
            rise: check.rise,
            is_http: check.http,
        }),
        timeout: ms(balancer.timeout_ms),
        patience: ms(plan.scenario.workload.timeout_ms),
        max_fails: balancer.max_fails,
        fail_timeout: ms(balancer.fail_timeout_ms),
        next_if_failed: balancer.next_if_failed,
        connect_retries: balancer.connect_retries as u8,
        redispatch: balancer.redispatch,
        in_flight_max: BALANCER_IN_FLIGHT_MAX,
        service: balancer.service.clone(),
    }
}

/// Lets a node of a load balancer take over the addresses of its part's other nodes, if the part asks for that.
pub(super) fn with_takeover(plan: &Plan, part: usize, node: NodeId, balancer: Balancer) -> Balancer {
    let Content::LoadBalancer(section) = &plan.design.parts[part].content else { return balancer };
    let Some(failover_ms) = section.failover_ms.filter(|_| section.nodes > 1) else {
        return balancer;
    };
    let calls = |role| {
        matches!(role, NodeRole::Client(_) | NodeRole::Edge(_) | NodeRole::Service(_) | NodeRole::Worker(_))
    };
    let callers = plan.design.callers_of(part).flat_map(|caller| plan.nodes(caller, calls));
    balancer.with_takeover(node, request_nodes(plan, part), callers.collect(), ms(failover_ms))
}

pub(super) fn limiting(plan: &Plan, part: usize) -> Option<Rc<Limiting>> {
    let section = plan.design.rate_limit(part)?;
    let algorithm = match section.algorithm {
        LimitAlgorithm::TokenBucket => Algorithm::TokenBucket,
        LimitAlgorithm::FixedWindow => Algorithm::FixedWindow,
        LimitAlgorithm::SlidingWindow => Algorithm::SlidingWindow,
    };
    let cache = plan.design.counter_of(part).filter(|_| section.shared);
    Some(Rc::new(Limiting {
        limit: Limit { algorithm, requests: section.requests, window: ms(section.window_ms) },
        counters: cache.map_or_else(Vec::new, |cache| shards(plan, cache).all().to_vec()),
    }))
}

pub(super) fn callee(plan: &Plan, wire: &Wire, stores: &[Option<Setup>]) -> Callee {
    let called = wire.to;
    let (is_pooled, told_by) = match (&plan.design.parts[called].content, &stores[called]) {
        (Content::Database(sql), Some(Setup::Database(settings))) => {
            let servers = settings.first_map.shards.iter().flat_map(|shard| shard.nodes.iter().copied());
            let told_by = if sql.has_raft() { servers.collect() } else { settings.config.clone() };
            (sql.query_proxies == 0 && sql.shard_proxies == 0, told_by)
        }
        (_, Some(Setup::Ring(settings))) => (false, settings.nodes.clone()),
        _ => (false, Vec::<NodeId>::new()),
    };
    let applied = |is_write: bool| match wire.meaning {
        meaning if meaning.asks() => {
            plan.kinds_where(|data| plan.design.asked(wire.from, data, is_write).any(|own| own == wire))
        }
        _ if wire.applies_to(is_write) || wire.on.is_none() => plan.carried(wire),
        _ => Carried::default(),
    };
    let way = Way { sums: sum_reads(plan, wire.from), ..way_to(plan, called, stores) };
    let is_asked_at_start =
        matches!(&plan.design.parts[called].content, Content::Database(sql) if sql.query_proxies == 0);
    Callee {
        way: Rc::new(way),
        carried: applied(false),
        written: applied(true),
        is_pooled,
        told_by,
        is_asked_at_start,
        runs_requests: matches!(
            plan.design.kind_of(called),
            Kind::Service | Kind::LoadBalancer | Kind::Cache | Kind::Cdn
        ),
        semantics: semantics(plan, wire),
        notified_of_reads: notified_of_reads(plan, wire),
        sample: sample_of(plan.design, wire),
    }
}

fn notified_of_reads(plan: &Plan, wire: &Wire) -> Carried {
    if wire.meaning == Meaning::Notifies && wire.applies_to(false) {
        plan.carried(wire)
    } else {
        Carried::default()
    }
}

/// Returns the write semantics of the store behind a wire. If the wire leads to a service, that is the store
/// of the first kind of data that the wire carries.
fn semantics(plan: &Plan, wire: &Wire) -> Semantics {
    let design = plan.design;
    let mut carried = design.kinds(&plan.scenario.workload).filter(|data| design.carries(wire, data));
    let behind = || {
        carried.next().filter(|data| !design.is_written_later(data)).and_then(|data| design.record_of(data))
    };
    let store = Some(wire.to).filter(|part| design.is_store(*part)).or_else(behind);
    match store.map(|store| &design.parts[store].content) {
        Some(Content::Database(_)) => Semantics::Database,
        Some(Content::Cache(_)) => Semantics::Atomic,
        Some(Content::Ring(ring)) if ring.versions == VersionsMode::CompareAndSet => Semantics::CompareAndSet,
        Some(Content::Ring(ring))
            if matches!(ring.versions, VersionsMode::GCounter | VersionsMode::PnCounter) =>
        {
            Semantics::Counters
        }
        _ => Semantics::Overwrites,
    }
}

/// Returns the producer settings for publishing to a log, with `timeout` as the delivery timeout. As in
/// Kafka, retries are idempotent with `acks=all`.
pub(super) fn publishing(
    plan: &Plan,
    wire: &Wire,
    (acks, linger): (Acks, SimDuration),
    timeout: SimDuration,
) -> Publishing {
    let taken = if wire.meaning == Meaning::Instead { plan.carried(wire) } else { Carried::default() };
    let is_of_second_store = |data: &str| {
        plan.design.published_to(wire.from, data).is_some()
            && plan.design.publishers(data).all(|(_, log)| log != wire.to)
    };
    let Content::EventLog(log) = &plan.design.parts[wire.to].content else {
        unreachable!("only an event log is written to like this")
    };
    Publishing {
        log: Rc::new(log_of(plan, wire.to, log)),
        producing: Producing {
            acks,
            is_idempotent: true,
            batch_events: BATCH_EVENTS,
            linger,
            request_timeout: REQUEST_TIMEOUT.min(timeout),
            delivery_timeout: timeout,
        },
        carried: taken,
        notified: if wire.applies_to(true) { plan.carried(wire).without(taken) } else { Carried::default() },
        ordered: taken.without(plan.kinds_where(is_of_second_store)),
        notified_of_reads: notified_of_reads(plan, wire),
        sample: sample_of(plan.design, wire),
    }
}

pub(super) fn cache_settings(
    plan: &Plan,
    part: usize,
    cache: &CachePartSection,
    stores: &[Option<Setup>],
) -> CacheSettings {
    let for_ever = cache.ttl_ms == 0.0;
    CacheSettings {
        room: CacheLimits {
            entries: cache.entries,
            bytes: None,
            ttl: if for_ever { FOR_EVER } else { ms(cache.ttl_ms) },
        },
        keys: plan.traffic.keys.len(),
        behind: plan.design.behind(part).map(|wire| Rc::new(behind(cache, callee(plan, wire, stores)))),
        through: plan.design.reads_through(part).then(|| Rc::new(store_client_settings(plan, part, stores))),
        service: cache.service.clone(),
    }
}

fn behind(cache: &CachePartSection, store: Callee) -> Behind {
    Behind {
        store,
        delay: ms(cache.write_delay_ms),
        batch: cache.write_batch as usize,
        rows_max: cache.write_rows_max as usize,
        retry: ms(cache.write_retry_ms),
        timeout: CACHE_CALL_TIMEOUT,
        pool: Pool {
            connections: CACHE_CONNECTIONS,
            queue: cache.write_batch,
            timeout: CACHE_CALL_TIMEOUT,
            shed_after: None,
        },
    }
}

/// A time to live that outlasts any run.
const FOR_EVER: SimDuration = SimDuration(u64::MAX / 2);

pub(super) fn retries(retries: &RetriesSection) -> Retries {
    Retries {
        max: retries.max,
        attempt_timeout: ms(retries.attempt_timeout_ms),
        backoff_first: ms(retries.backoff_ms),
        backoff_max: ms(retries.backoff_ms_max),
        jitter: retries.jitter,
        budget: retries.budget,
        unknown_writes: retries.unknown_writes,
    }
}

pub(super) fn breaker(breaker: &CircuitBreakerSection) -> Breaker {
    Breaker { failures: breaker.failures, open_for: ms(breaker.open_ms) }
}
