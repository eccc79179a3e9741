//! Computes the settings of consumers: workers, and the connectors of databases.

use super::front_settings::{callee, ms, publishing};
use super::routes::takers;
use super::service_settings::log_of;
use super::world::{Plan, Setup};
use faultline_engine::SimDuration;
use faultline_event_log::settings::Acks;
use faultline_front::settings::{ConsumerSettings, Delivery, Source, Telling};
use faultline_scenario::design::{Content, Wire};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::Post;
use faultline_scenario::requests::rows_by_kind;
use faultline_scenario::schema::{self, WorkersSection};
use std::rc::Rc;

pub(super) fn consumer_settings(
    plan: &Plan,
    part: usize,
    workers: &WorkersSection,
    stores: &[Option<Setup>],
) -> ConsumerSettings {
    let channel = plan.design.source_of(part).expect("valid workers read a log or a queue");
    let source = match &plan.design.parts[channel].content {
        Content::EventLog(log) => Source::Log(Rc::new(log_of(plan, channel, log))),
        _ => Source::Queue { node: takers(plan, channel)[0], threads: workers.threads as u16 },
    };
    settings(plan, part, source, workers, stores)
}

/// A connector uses the default timeouts and retries of workers.
pub(super) fn connector_settings(plan: &Plan, database: usize, stores: &[Option<Setup>]) -> ConsumerSettings {
    let servers = |shard: u32| {
        plan.nodes(database, |post| matches!(post, Post::Mysql { shard: own, .. } if own == shard))
    };
    let source = Source::Binlog((1..).map(servers).take_while(|servers| !servers.is_empty()).collect());
    settings(plan, database, source, &WorkersSection::default(), stores)
}

fn settings(
    plan: &Plan,
    part: usize,
    source: Source,
    workers: &WorkersSection,
    stores: &[Option<Setup>],
) -> ConsumerSettings {
    let design = plan.design;
    let (read, written): (Vec<&Wire>, Vec<&Wire>) =
        design.called_by(part).partition(|wire| wire.meaning == Meaning::Reads);
    let is_of_log = matches!(source, Source::Log(_));
    let orders = is_of_log && design.is_writer(part);
    let timeout = ms(workers.write_timeout_ms);
    let store = |wire: &&Wire| {
        let mut store = callee(plan, wire, stores);
        // Workers skip the kinds of data that their wire does not carry. The only group of a log that accepts writes must not.
        for source in read.iter().filter(|_| !design.is_writer(part)) {
            store.written = store.written.without(plan.kinds_where(|data| !design.carries(source, data)));
        }
        store
    };
    ConsumerSettings {
        stores: written.iter().map(store).collect(),
        deliveries: written.iter().map(|wire| delivery(plan, wire)).collect(),
        publishing: written
            .iter()
            .find(|wire| design.kind_of(wire.to) == Kind::EventLog)
            .map(|wire| publishing(plan, wire, (Acks::All, SimDuration::ZERO), timeout)),
        ordered: plan.kinds_where(|data| {
            orders
                && design
                    .parts_of(Kind::Service)
                    .any(|service| design.published_to(service, data) == design.source_of(part))
        }),
        keeps_ids: orders
            && written.iter().all(|wire| wire.meaning == Meaning::Writes && design.is_store(wire.to)),
        data: plan.data.clone(),
        telling: match workers.delivery {
            schema::Delivery::AtMostOnce => Telling::First,
            schema::Delivery::EffectivelyOnce if is_of_log => Telling::Each,
            _ => Telling::Every(ms(workers.checkpoint_ms)),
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

fn delivery(plan: &Plan, wire: &Wire) -> Delivery {
    let workload = &plan.scenario.workload;
    match wire.meaning {
        _ if plan.design.kind_of(wire.to) == Kind::EventLog => Delivery::Publish,
        Meaning::Invalidates => Delivery::Invalidate,
        Meaning::Replicates => Delivery::Replicate,
        Meaning::Derives => {
            let kind = wire.into.as_ref().and_then(|data| workload.data.keys().position(|kind| kind == data));
            let keys = plan.traffic.keys.drawn() as u32;
            let among: Rc<[_]> = match kind {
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
