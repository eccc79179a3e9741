//! Computes the settings of services, and of the other processes that call parts as a service does.

use super::aggregation::counted_channels;
use super::front_settings::{breaker, callee, limiting, ms, publishing, retries};
use super::routes::{shards, split_of};
use super::world::{Plan, Setup};
use faultline_call::pool::Pool;
use faultline_engine::SimDuration;
use faultline_event_log::settings::Acks;
use faultline_front::settings::{
    AppSettings, CacheWay, Caching, Callee, PublishAcks, Publishing, Semantics, Shedding, Side,
};
use faultline_scenario::design::{Content, Wire};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::schema::AppSection;
use faultline_workload::data::Carried;
use faultline_workload::sampling::Sample;
use std::rc::Rc;

/// How long a batch of events waits for more (Kafka's `linger.ms`).
const LINGER: SimDuration = SimDuration::from_ms(5);
/// Concurrency limit of a process that needs no thread per request: a read-through cache, or the HTTP proxy
/// of a log.
const ASYNCHRONOUS_IN_FLIGHT_MAX: u32 = 4_096;

pub(super) fn app_settings(
    plan: &Plan,
    part: usize,
    service: &AppSection,
    stores: &[Option<Setup>],
) -> AppSettings {
    let design = plan.design;
    let cache = |wire: &Wire| CacheWay {
        caching: design.caching(wire),
        carried: plan.carried(wire),
        nodes: Rc::new(shards(plan, wire.to)),
    };
    let caches: Vec<CacheWay> =
        design.called_by(part).filter(|wire| wire.meaning == Meaning::Caches).map(cache).collect();
    let mut callees = primary_callees(plan, part, &caches, stores);
    let parts = callees.iter().map(|callee| usize::from(plan.seats[callee.way.endpoints[0].index()].part));
    let split = split_of(design, part, parts);
    let (sides, searches) = add_sides(plan, part, &mut callees, stores);
    let low = plan.scenario.workload.clients_of_groups().filter(|(_, group, _)| group.low_priority);
    let clients = low.map(|(.., clients)| clients).collect();
    let room = f64::from(service.in_flight_max + service.queue_max);
    let acks = match service.acks {
        PublishAcks::Leader => Acks::Leader,
        PublishAcks::All => Acks::All,
    };
    let logs = design.called_by(part).filter(|wire| is_to_log(plan, wire));
    let attempt_timeout = ms(service
        .retries
        .as_ref()
        .map_or(f64::MAX, |retries| retries.attempt_timeout_ms)
        .min(service.timeout_ms));
    let mut logs = logs.map(|wire| {
        // A producer retries by itself until the service's time-out. Each of its attempts is one request.
        let mut log = publishing(plan, wire, (acks, LINGER), ms(service.timeout_ms));
        log.producing.request_timeout = log.producing.request_timeout.min(attempt_timeout);
        log
    });
    let (mut caches, mut searches) = (caches.into_iter(), searches.into_iter());
    AppSettings {
        callees,
        sides,
        calls_at_once: service.calls_at_once,
        searches: searches.next(),
        further_searches: searches.collect(),
        split,
        limiting: limiting(plan, part),
        shedding: service
            .shed_above
            .map(|share| Shedding { above: ((share * room) as usize).max(1), clients }),
        publishing: logs.next(),
        further_publishing: logs.collect(),
        counted: counted_channels(plan, part),
        data: plan.data.clone(),
        cache: caches.next(),
        further_caches: caches.collect(),
        in_flight_max: service.in_flight_max as usize,
        queue_max: service.queue_max as usize,
        pool: Pool {
            connections: service.pool_size,
            // Every admitted request may wait.
            queue: service.in_flight_max,
            timeout: ms(service.pool_timeout_ms),
            shed_after: None,
        },
        timeout: attempt_timeout,
        cache_timeout: ms(service.cache_timeout_ms),
        transaction_retries: service.transaction_retries,
        retries: service.retries.as_ref().map(retries),
        breaker: service.circuit_breaker.as_ref().map(breaker),
        service: service.service.clone(),
    }
}

/// Returns the settings with which a read-through cache calls its store.
pub(super) fn store_client_settings(plan: &Plan, cache: usize, stores: &[Option<Setup>]) -> AppSettings {
    app_settings(
        plan,
        cache,
        &AppSection { in_flight_max: ASYNCHRONOUS_IN_FLIGHT_MAX, ..AppSection::default() },
        stores,
    )
}

/// Returns the settings of an event log's HTTP proxy, such as Confluent's REST Proxy, which publishes every
/// write that it receives.
pub(super) fn ingest_settings(plan: &Plan, log: usize) -> AppSettings {
    let design = plan.design;
    let section = AppSection { in_flight_max: ASYNCHRONOUS_IN_FLIGHT_MAX, ..AppSection::default() };
    let wire = design.wires_to(log).find(|wire| design.kind_of(wire.from) == Kind::Users);
    let of_users = |wire: &Wire| Publishing {
        carried: plan.kinds_where(|_| true),
        notified: Carried::default(),
        ordered: plan.kinds_where(|data| design.publishers(data).any(|(_, channel)| channel == log)),
        ..publishing(plan, wire, (Acks::All, LINGER), ms(section.timeout_ms))
    };
    AppSettings { publishing: wire.map(of_users), ..app_settings(plan, log, &section, &[]) }
}

fn is_to_log(plan: &Plan, wire: &Wire) -> bool {
    plan.design.kind_of(wire.to) == Kind::EventLog
}

/// Returns a service's primary callees: the stores and services that answer its requests, and the caches and
/// queues that accept writes on their behalf.
fn primary_callees(plan: &Plan, part: usize, caches: &[CacheWay], stores: &[Option<Setup>]) -> Vec<Callee> {
    let design = plan.design;
    let mut wires: Vec<&Wire> = design.called_by(part).filter(|wire| wire.meaning.asks()).collect();
    // The first store's answer to a write has the version by which reads are judged, so it has to be a store that is read.
    wires.sort_by_key(|wire| !wire.applies_to(false));
    let mut callees: Vec<Callee> = wires.into_iter().map(|wire| callee(plan, wire, stores)).collect();
    if let Some(cache) =
        caches.iter().find(|cache| cache.caching == Caching::WriteBehind && !callees.is_empty())
    {
        // The write-behind cache accepts writes instead of the first store.
        callees[0].written = callees[0].written.without(cache.carried);
        let own = Callee {
            way: Rc::new(cache.nodes.way()),
            carried: Carried::default(),
            written: cache.carried,
            is_pooled: false,
            told_by: Vec::new(),
            is_asked_at_start: false,
            runs_requests: true,
            semantics: Semantics::Overwrites,
            notified_of_reads: Carried::default(),
            sample: Sample::ALL,
        };
        callees.insert(1, own);
    }
    for wire in
        design.called_by(part).filter(|wire| wire.meaning == Meaning::Instead && !is_to_log(plan, wire))
    {
        let written = plan.kinds_where(|data| design.published_to(part, data) == Some(wire.to));
        callees.iter_mut().for_each(|callee| callee.written = callee.written.without(written));
        callees.push(Callee {
            carried: Carried::default(),
            written,
            semantics: Semantics::Overwrites,
            ..callee(plan, wire, stores)
        });
    }
    callees
}

/// Appends the secondary callees, which a service calls in addition to its stores. Returns the purpose of
/// each, and for each search index its position in `callees` and its share of the reads.
fn add_sides(
    plan: &Plan,
    part: usize,
    callees: &mut Vec<Callee>,
    stores: &[Option<Setup>],
) -> (Vec<Side>, Vec<(usize, f64)>) {
    let design = plan.design;
    let (mut sides, mut searches) = (Vec::new(), Vec::new());
    for wire in design.called_by(part).filter(|wire| !is_to_log(plan, wire)) {
        let side = match wire.meaning {
            Meaning::Consults => Side::Consulted,
            Meaning::Notifies | Meaning::Indexes | Meaning::Searches => Side::Notified,
            _ => continue,
        };
        if let Content::SearchIndex(index) = &design.parts[wire.to].content {
            searches.push((callees.len(), index.searches));
        }
        let callee = callee(plan, wire, stores);
        callees.push(Callee {
            written: if wire.meaning == Meaning::Searches { Carried::default() } else { callee.written },
            ..callee
        });
        sides.push(side);
    }
    if design.only_searches(part) {
        // Every read is a search. The last index takes what rounding leaves.
        let each = 1.0 / searches.len() as f64;
        searches.iter_mut().for_each(|(_, share)| *share = each);
        searches.last_mut().into_iter().for_each(|(_, share)| *share = 1.0);
    }
    (sides, searches)
}
