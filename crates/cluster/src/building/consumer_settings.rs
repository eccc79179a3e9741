//! Computes the settings of consumers: workers, and the connectors of databases.

use super::aggregation::counted_channels;
use super::front_settings::{callee, ms, publishing};
use super::part_settings::connection;
use super::routes::request_nodes;
use super::service_settings::log_of;
use super::world::{Plan, Setup};
use faultline_engine::{Distribution, SimDuration};
use faultline_event_log::settings::Acks;
use faultline_front::consumer::TableWire;
use faultline_front::settings::{CommitPolicy, ConsumerSettings, Delivery, Source};
use faultline_scenario::design::{Content, Design, Wire};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::NodeRole;
use faultline_scenario::requests::rows_by_kind;
use faultline_scenario::schema::{self, WorkersSection};
use faultline_scenario::tables::is_for_copies;
use std::rc::Rc;

pub(super) fn consumer_settings(
    plan: &Plan,
    part: usize,
    workers: &WorkersSection,
    stores: &[Option<Setup>],
) -> ConsumerSettings {
    if plan.design.adds_up(part) {
        // An aggregator's writer needs no CPU time, which was charged for the events, and commits no offsets.
        let service = Distribution::constant_ms(0.0);
        let writer = WorkersSection { service, delivery: schema::Delivery::AtLeastOnce, ..workers.clone() };
        return settings(plan, part, Source::Sums, &writer, stores);
    }
    let channel = plan.design.source_of(part).expect("valid workers read a log or a queue");
    let source = match &plan.design.parts[channel].content {
        Content::EventLog(log) => Source::Log(Rc::new(log_of(plan, channel, log))),
        _ => Source::Queue { node: request_nodes(plan, channel)[0], threads: workers.threads as u16 },
    };
    settings(plan, part, source, workers, stores)
}

/// Returns the settings of a database's binlog connector, which uses the default timeouts and retries of
/// workers.
pub(super) fn connector_settings(plan: &Plan, database: usize, stores: &[Option<Setup>]) -> ConsumerSettings {
    let servers = |shard: u32| {
        plan.nodes(database, |role| matches!(role, NodeRole::Mysql { shard: own, .. } if own == shard))
    };
    let source = Source::Binlog((1..).map(servers).take_while(|servers| !servers.is_empty()).collect());
    settings(plan, database, source, &WorkersSection::default(), stores)
}

/// Returns the wires from which a consumer reads, and those to which it writes.
fn wires_of(design: &Design, part: usize) -> (Vec<&Wire>, Vec<&Wire>) {
    let wires = design.called_by(part).filter(|wire| wire.meaning != Meaning::Archives);
    let (read, mut written): (Vec<&Wire>, Vec<&Wire>) =
        wires.partition(|wire| wire.meaning == Meaning::Reads);
    if design.adds_up(part) {
        // The main store comes first, and a cache is invalidated only after that store has the sum.
        let main = design.sum_stores(part).first().copied();
        written.sort_by_key(|wire| (Some(wire.to) != main, wire.meaning == Meaning::Invalidates));
    }
    (read, written)
}

/// Returns, for each call of some workers, how it concerns the tables of its store.
pub(super) fn table_wires(plan: &Plan, part: usize) -> Vec<Option<TableWire>> {
    let Some(database) = plan.traffic.keys.database() else { return Vec::new() };
    let has_tables = |store: usize| database.source().stores.iter().any(|own| own.part == store);
    let calls = calls(plan, &wires_of(plan.design, part).1);
    calls
        .iter()
        .map(|(wire, _)| {
            has_tables(wire.to).then(|| TableWire { part: wire.to, is_for_copies: is_for_copies(wire) })
        })
        .collect()
}

fn settings(
    plan: &Plan,
    part: usize,
    source: Source,
    workers: &WorkersSection,
    stores: &[Option<Setup>],
) -> ConsumerSettings {
    let design = plan.design;
    let (read, written) = wires_of(design, part);
    let is_of_log = matches!(source, Source::Log(_));
    let orders = is_of_log && design.is_writer(part);
    let timeout = ms(workers.write_timeout_ms);
    let calls = calls(plan, &written);
    let store = |(wire, _): &(&Wire, Delivery)| {
        let mut store = callee(plan, wire, stores);
        if design.sends_sums(part) {
            store.written = plan.kinds_where(|_| true);
        }
        // Workers skip the kinds of data that their wires do not carry. The only group of a log that accepts writes must not.
        if !read.is_empty() && !design.is_writer(part) {
            store.written = store
                .written
                .without(plan.kinds_where(|data| !read.iter().any(|source| design.carries(source, data))));
        }
        store
    };
    let logs = written.iter().filter(|wire| design.kind_of(wire.to) == Kind::EventLog);
    let mut logs = logs.map(|wire| publishing(plan, wire, (Acks::All, SimDuration::ZERO), timeout));
    let connected = |wire: &&Wire| match &design.parts[wire.to].content {
        Content::Queue(queue) => Some((request_nodes(plan, wire.to)[0], connection(plan, queue)?)),
        _ => None,
    };
    ConsumerSettings {
        connections: read.iter().filter_map(connected).collect(),
        further_queues: read.iter().skip(1).map(|wire| request_nodes(plan, wire.to)[0]).collect(),
        stores: calls.iter().map(store).collect(),
        deliveries: calls.into_iter().map(|(_, delivery)| delivery).collect(),
        publishing: logs.next(),
        further_publishing: logs.collect(),
        counted: counted_channels(plan, part),
        ordered: plan.kinds_where(|data| {
            orders && design.publishers(data).any(|(_, log)| Some(log) == design.source_of(part))
        }),
        keeps_ids: orders
            && written.iter().all(|wire| wire.meaning == Meaning::Writes && design.is_store(wire.to)),
        data: plan.data.clone(),
        telling: match workers.delivery {
            schema::Delivery::AtMostOnce => CommitPolicy::First,
            schema::Delivery::EffectivelyOnce if is_of_log => CommitPolicy::Each,
            _ => CommitPolicy::Every(ms(workers.checkpoint_ms)),
        },
        fetch_events: workers.fetch_views,
        timeout,
        backoff_first: ms(workers.backoff_ms),
        backoff_max: ms(workers.backoff_ms_max),
        attempts: Some(workers.attempts as u8).filter(|attempts| *attempts > 0),
        sets_aside: workers.dead_letters && is_of_log,
        has_one_thread: workers.one_thread && is_of_log,
        service: workers.service.clone(),
        source,
    }
}

/// Returns a consumer's calls for each event, in order: the duplicate check, the lookups, the writes, and the
/// record that the event was processed.
fn calls<'w>(plan: &Plan, wires: &[&'w Wire]) -> Vec<(&'w Wire, Delivery)> {
    let mut calls: Vec<(&Wire, Delivery)> = wires.iter().map(|wire| (*wire, delivery(plan, wire))).collect();
    calls.sort_by_key(|(wire, _)| (wire.meaning != Meaning::Deduplicates, wire.meaning != Meaning::Consults));
    let checks = wires.iter().filter(|wire| wire.meaning == Meaning::Deduplicates);
    calls.extend(checks.map(|wire| (*wire, Delivery::Remember { salt: wire.from as u64 })));
    calls
}

fn delivery(plan: &Plan, wire: &Wire) -> Delivery {
    let workload = &plan.scenario.workload;
    match wire.meaning {
        Meaning::Requeues => Delivery::Requeue { among: plan.traffic.derived.clone().collect() },
        _ if plan.design.kind_of(wire.to) == Kind::EventLog => Delivery::Publish,
        Meaning::Consults => Delivery::Consult,
        Meaning::Deduplicates => Delivery::DropIfSeen { salt: wire.from as u64 },
        Meaning::Invalidates => Delivery::Invalidate,
        Meaning::Replicates => Delivery::Replicate,
        Meaning::Derives => {
            let kind = wire.into.as_ref().and_then(|data| workload.data.keys().position(|kind| kind == data));
            let keys = plan.traffic.keys.drawn() as u32;
            let own_kind = plan.design.own_kinds().iter().position(|own| wire.into.as_ref() == Some(own));
            let own_rows =
                own_kind.map(|own| Rc::from_iter((0..keys).filter(|key| plan.data.of(*key) == own)));
            let among: Rc<[_]> = match kind {
                _ if let Some(rows) = own_rows.filter(|rows: &Rc<[u32]>| !rows.is_empty()) => rows,
                Some(kind) => rows_by_kind(workload).of(kind).iter().map(|key| key % keys).collect(),
                None => plan.traffic.derived.clone().collect(),
            };
            Delivery::Derive { rows: wire.fan_out.unwrap_or(1) as u16, among }
        }
        meaning => {
            Delivery::Write { is_reported: meaning == Meaning::Writes && !plan.design.is_writer(wire.from) }
        }
    }
}
