//! Computes the settings of load balancers, services and caches.

use super::blueprint::stands_by;
use super::routes::{shards, takers, way_to};
use super::service_settings::log_of;
use super::world::{Plan, Setup};
use faultline_call::breaker::Breaker;
use faultline_call::limiter::{Algorithm, Limit};
use faultline_call::pool::Pool;
use faultline_call::retry::Retries;
use faultline_call::row_cache::Room;
use faultline_engine::{NodeId, SimDuration};
use faultline_event_log::settings::{Acks, Producing};
use faultline_front::gate::Limiting;
use faultline_front::settings::{
    AppSettings, BalancerSettings, Behind, CacheSettings, CacheWay, Caching, Callee, HealthCheck,
    PublishAcks, Publishing, Semantics, Shedding, Side,
};
use faultline_scenario::design::{Content, Wire};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::schema::{
    AppSection, BalancerSection, CachePartSection, CircuitBreakerSection, LimitAlgorithm, RetriesSection,
    VersionsMode,
};
use faultline_workload::data::Carried;
use std::rc::Rc;

/// Maximum number of requests in flight at a load balancer (nginx's `worker_connections`, half of them to backends).
const BALANCER_IN_FLIGHT_MAX: usize = 16_384;
/// Connections of a cache that writes behind to each server of a database, and how long it waits for an answer: those of a
/// service where nothing is said (HikariCP's pool).
const CACHE_CONNECTIONS: u32 = 10;
const CACHE_CALL_TIMEOUT: SimDuration = SimDuration::from_ms(5_000);

/// Events in a batch of a service at most: of 100 bytes each they would fill Kafka's `batch.size`. How long a batch waits for
/// more (`linger.ms`), and until it is sent to another broker.
const BATCH_EVENTS: usize = 160;
const LINGER: SimDuration = SimDuration::from_ms(5);
const REQUEST_TIMEOUT: SimDuration = SimDuration::from_ms(1_000);

pub(super) fn ms(ms: f64) -> SimDuration {
    SimDuration::from_ms_f64(ms)
}

pub(super) fn balancer_settings(plan: &Plan, part: usize, balancer: &BalancerSection) -> BalancerSettings {
    let design = plan.design;
    let nodes = |wire: &Wire| {
        let carried = [false, true]
            .map(|is_write| plan.kinds_where(|data| design.routes(part, data, is_write).contains(&wire.to)));
        takers(plan, wire.to).into_iter().map(move |node| (node, carried))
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

fn limiting(plan: &Plan, part: usize) -> Option<Rc<Limiting>> {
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

pub(super) fn app_settings(
    plan: &Plan,
    part: usize,
    service: &AppSection,
    stores: &[Option<Setup>],
) -> AppSettings {
    let design = plan.design;
    let meaning = |meaning: Meaning| design.called_by(part).filter(move |wire| wire.meaning == meaning);
    let is_log = |wire: &&Wire| design.kind_of(wire.to) == Kind::EventLog;
    let mut callees: Vec<Callee> = design
        .called_by(part)
        .filter(|wire| wire.meaning.asks())
        .map(|wire| callee(plan, wire, stores))
        .collect();
    let cache = meaning(Meaning::Caches).next().map(|wire| CacheWay {
        caching: plan.design.caching(wire),
        carried: plan.carried(wire),
        nodes: Rc::new(shards(plan, wire.to)),
    });
    if let Some(cache) =
        cache.as_ref().filter(|cache| cache.caching == Caching::WriteBehind && !callees.is_empty())
    {
        // It takes writes in place of the first store.
        let (way, written) = (Rc::new(cache.nodes.way()), cache.carried);
        callees[0].written = callees[0].written.without(written);
        let own = Callee {
            way,
            carried: Carried::default(),
            written,
            is_pooled: false,
            told_by: Vec::new(),
            is_asked_at_start: false,
            semantics: Semantics::Overwrites,
        };
        callees.insert(1, own);
    }
    for wire in meaning(Meaning::Instead).filter(|wire| !is_log(wire)) {
        let written = plan.kinds_where(|data| design.published_to(part, data) == Some(wire.to));
        callees.iter_mut().for_each(|callee| callee.written = callee.written.without(written));
        callees.push(Callee {
            carried: Carried::default(),
            written,
            semantics: Semantics::Overwrites,
            ..callee(plan, wire, stores)
        });
    }
    let (mut sides, mut searches) = (Vec::new(), None);
    for wire in design.called_by(part).filter(|wire| !is_log(wire)) {
        let side = match wire.meaning {
            Meaning::Consults => Side::Consulted,
            Meaning::Notifies | Meaning::Indexes | Meaning::Searches => Side::Notified,
            _ => continue,
        };
        if let Content::SearchIndex(index) = &design.parts[wire.to].content {
            searches = Some((callees.len(), if design.only_searches(part) { 1.0 } else { index.searches }));
        }
        let callee = callee(plan, wire, stores);
        callees.push(Callee {
            written: if wire.meaning == Meaning::Searches { Carried::default() } else { callee.written },
            ..callee
        });
        sides.push(side);
    }
    let low = plan.scenario.workload.clients_of_groups().filter(|(_, group, _)| group.low_priority);
    let clients = low.map(|(.., clients)| clients).collect();
    let room = f64::from(service.in_flight_max + service.queue_max);
    let acks = match service.acks {
        PublishAcks::Leader => Acks::Leader,
        PublishAcks::All => Acks::All,
    };
    AppSettings {
        callees,
        sides,
        calls_at_once: service.calls_at_once,
        searches,
        limiting: limiting(plan, part),
        shedding: service
            .shed_above
            .map(|share| Shedding { above: ((share * room) as usize).max(1), clients }),
        publishing: design
            .called_by(part)
            .find(is_log)
            .map(|wire| publishing(plan, wire, (acks, LINGER), ms(service.timeout_ms))),
        data: plan.data.clone(),
        cache,
        in_flight_max: service.in_flight_max as usize,
        queue_max: service.queue_max as usize,
        pool: Pool {
            connections: service.pool_size,
            // Every admitted request may wait.
            queue: service.in_flight_max,
            timeout: ms(service.pool_timeout_ms),
            shed_after: None,
        },
        timeout: match &service.retries {
            Some(retries) => ms(retries.attempt_timeout_ms.min(service.timeout_ms)),
            None => ms(service.timeout_ms),
        },
        cache_timeout: ms(service.cache_timeout_ms),
        transaction_retries: service.transaction_retries,
        retries: service.retries.as_ref().map(retries),
        breaker: service.circuit_breaker.as_ref().map(breaker),
        service: service.service.clone(),
    }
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
    let carried = plan.carried(wire);
    let way = way_to(plan, called, stores);
    let is_asked_at_start =
        matches!(&plan.design.parts[called].content, Content::Database(sql) if sql.query_proxies == 0);
    Callee {
        way: Rc::new(way),
        carried,
        written: carried,
        is_pooled,
        told_by,
        is_asked_at_start,
        semantics: semantics(plan, wire),
    }
}

/// A service in between passes a call on to the store of the first kind of data on its wire.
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

/// How a service writes to a log, which it gives up waiting for after a while. Otherwise as Kafka's producers do by default:
/// batches wait 5 ms for more, and with `acks=all` they are sent again without doubles.
pub(super) fn publishing(
    plan: &Plan,
    wire: &Wire,
    (acks, linger): (Acks, SimDuration),
    timeout: SimDuration,
) -> Publishing {
    let taken = if wire.meaning == Meaning::Instead { plan.carried(wire) } else { Carried::default() };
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
        notified: plan.carried(wire).without(taken),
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
        room: Room {
            entries: cache.entries,
            bytes: None,
            ttl: if for_ever { FOR_EVER } else { ms(cache.ttl_ms) },
        },
        keys: plan.traffic.keys.len(),
        behind: plan.design.behind(part).map(|wire| Rc::new(behind(cache, callee(plan, wire, stores)))),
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

/// Longer than any run.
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
