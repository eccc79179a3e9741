//! Computes the settings of aggregators (workers that sum events), and of the parts that publish their events
//! or read their sums.

use super::routes::request_nodes;
use super::service_settings::{log_of, log_with, settings_with};
use super::world::Plan;
use faultline_engine::NodeId;
use faultline_front::counted::CountedChannel;
use faultline_scenario::design::{Content, Design};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::{AppSection, LogSection, Scenario, ServiceSection, Stored, VersionsMode};
use faultline_service::settings::{Intake, Nodes, ServiceSettings};
use faultline_service::tables::Tables;
use faultline_workload::client_settings::CountedWrites;
use faultline_workload::generator::Traffic;
use faultline_workload::sums::{SumReads, SumTable};
use std::rc::Rc;

/// The settings of an aggregator: a part whose workers sum events.
#[derive(Clone)]
pub struct Aggregation {
    pub workers: usize,
    /// Part index of the log or queue that the aggregator consumes.
    pub source: usize,
    /// Index in the design of the main store for the aggregator's sums. `None` unless those sums are checked
    /// against the published events.
    pub store: Option<usize>,
    /// Indexes in the design of all stores that receive the aggregator's sums, main store first.
    pub stores: Vec<usize>,
    pub settings: Rc<ServiceSettings>,
}

/// Returns the run's traffic, extended by the keys of the rows in which `design` stores sums.
pub(super) fn with_sums(scenario: &Scenario, design: &Design, traffic: &Rc<Traffic>) -> Rc<Traffic> {
    let sums = design.sum_tables(scenario.windows_span_ms(), traffic.keys.len() as u32);
    if sums.is_empty() {
        return Rc::clone(traffic);
    }
    let (keys, data) = (traffic.keys.with_sums(&sums), traffic.data.clone().with_sums(&sums));
    Rc::new(Traffic { keys, data, ..Traffic::clone(traffic) })
}

/// Returns each aggregator's part index with its table of sums.
fn tables<'p>(plan: &'p Plan) -> impl Iterator<Item = (usize, SumTable)> + 'p {
    plan.design.aggregators().zip(plan.traffic.keys.sums().iter().copied())
}

/// Returns the number of partitions that an aggregator checkpoints.
fn partitions_of(design: &Design, workers: usize) -> u16 {
    match design.source_of(workers).map(|source| &design.parts[source].content) {
        Some(Content::EventLog(log)) => log.partitions as u16,
        _ => design.sub_counts_of(workers) as u16,
    }
}

/// Returns the index of an aggregator's first checkpoint slot in an object store. Each partition of each
/// aggregator has one slot, in the order of the design's parts.
pub(super) fn slots_before(design: &Design, part: usize) -> u16 {
    design.aggregators().filter(|workers| *workers < part).map(|workers| partitions_of(design, workers)).sum()
}

/// Returns the aggregator settings of `part`, or `None` if the part is not an aggregator. The design must be
/// valid.
pub(super) fn aggregation(plan: &Plan, part: usize) -> Option<Aggregation> {
    let design = plan.design;
    let (workers, source, archive) =
        (design.aggregator(part)?, design.source_of(part)?, design.archive_of(part));
    let (_, table) = tables(plan).find(|(workers, _)| *workers == part)?;
    let partitions = partitions_of(design, part).into();
    let (intake, log) = match &design.parts[source].content {
        Content::EventLog(log) => (Intake::Log, log_of(plan, source, log)),
        _ => (
            Intake::Queue,
            log_with(&LogSection { partitions, ..LogSection::default() }, request_nodes(plan, source)),
        ),
    };
    let nodes = Nodes {
        collectors: Vec::new(),
        workers: plan.nodes(part, |role| matches!(role, NodeRole::Worker(_))),
        readers: Vec::new(),
        object_store: plan.nodes(archive.unwrap_or(part), |role| role == NodeRole::ObjectStore)[0],
        database: Vec::new(),
        metadata: Vec::new(),
    };
    let store = if archive.is_some() { Stored::Both } else { Stored::Aggregates };
    let section = ServiceSection { store, workers: workers.clone(), ..ServiceSection::default() };
    let tables = Tables::of_sums(table, partitions, &plan.traffic.keys);
    let mut settings = settings_with(&section, nodes, log, [tables.clone(), tables]);
    (settings.processing.intake, settings.processing.first_slot) = (intake, slots_before(design, part));
    Some(Aggregation {
        workers: part,
        source,
        store: design.sum_stores(part).first().copied().filter(|_| design.audited_aggregator() == Some(part)),
        stores: design.sum_stores(part),
        settings: Rc::new(settings),
    })
}

/// Returns the logs and queues that a part publishes to and an aggregator consumes. For a log's own HTTP
/// proxies, `part` is the log.
pub(super) fn counted_channels(plan: &Plan, part: usize) -> Vec<CountedChannel> {
    let design = plan.design;
    let targets = design.called_by(part).filter(|wire| wire.meaning != Meaning::Reads).map(|wire| wire.to);
    let channel = |channel: usize| {
        let is_read_there = |workers: usize| design.source_of(workers) == Some(channel);
        design.aggregators().any(is_read_there).then(|| CountedChannel {
            node: request_nodes(plan, channel)[0],
            of_users: plan.kinds_where(|data| design.aggregator_of(data).is_some_and(is_read_there)),
            sub_counts: design.spread(part, channel),
            hot_share: service_of(design, part).hot_share,
        })
    };
    targets.chain([part]).filter_map(channel).collect()
}

/// Returns a part's service settings, or the default service settings if the part is not a service.
fn service_of(design: &Design, part: usize) -> AppSection {
    match &design.parts[part].content {
        Content::Service(service) => AppSection::clone(service),
        _ => AppSection::default(),
    }
}

/// Returns the reads of `caller` that must become queries for aggregated counts, because the target store
/// holds counts instead of the requested rows.
pub(super) fn sum_reads(plan: &Plan, caller: usize) -> Vec<SumReads> {
    let design = plan.design;
    let mut reads = Vec::new();
    for (workers, table) in tables(plan).filter(|_| design.kind_of(caller) != Kind::Workers) {
        for store in design
            .sum_stores(workers)
            .into_iter()
            .filter(|store| design.callers_of(*store).any(|other| other == caller))
        {
            let of = |kinds, is_beside_rows| SumReads {
                table,
                range_windows: service_of(design, caller).range_windows,
                nodes: plan.nodes(store, |_| true),
                kinds,
                data: plan.data.clone(),
                is_beside_rows,
            };
            reads.push(of(plan.kinds_where(|data| design.aggregator_of(data) == Some(workers)), false));
            let mut writers =
                design.callers_of(store).filter(|writer| design.kind_of(*writer) == Kind::Workers);
            if design.is_read_model(store) && writers.all(|writer| design.sends_sums(writer)) {
                reads.push(of(plan.kinds_where(|data| design.aggregator_of(data).is_none()), true));
            }
        }
    }
    reads
}

/// Describes which writes of a *Users* part are events to aggregate. `None` if the design has no aggregator.
pub(super) fn counted_writes(plan: &Plan, users: usize) -> Option<CountedWrites> {
    let design = plan.design;
    let audited = design.audited_aggregator().or(design.aggregators().next())?;
    // A read shows how far the sums have come by an offset, which only the aggregator's own log gives and a counter does not keep.
    let is_followed = |data: &str| {
        let is_counter = |store: &usize| matches!(&design.parts[*store].content, Content::Ring(ring) if ring.versions != VersionsMode::LastWriteWins);
        design.aggregator_of(data) == Some(audited)
            && design
                .sum_stores(audited)
                .iter()
                .any(|store| design.passed([users], data, false).contains(store))
            && design.publishers(data).all(|(_, log)| {
                Some(log) == design.source_of(audited) && design.kind_of(log) == Kind::EventLog
            })
            && !design.sum_stores(audited).iter().any(is_counter)
    };
    Some(CountedWrites {
        data: plan.data.clone(),
        kinds: plan.kinds_where(|data| design.aggregator_of(data).is_some()),
        followed: plan.kinds_where(is_followed),
        follow_every: ServiceSection::default().follow_every.into(),
    })
}

impl Aggregation {
    /// Returns the nodes of the log or queue that the aggregator consumes.
    pub(super) fn source_nodes(&self) -> &[NodeId] {
        &self.settings.log.brokers
    }
}
