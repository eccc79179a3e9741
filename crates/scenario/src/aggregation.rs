//! Finds a design's aggregators (workers that sum events per key and time window), the stores that receive
//! their sums, and the writes that count as their events.

use crate::design::{Content, Design, Wire};
pub use crate::drawn_defaults::section_adds_up;
use crate::flow::closure;
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::schema::{ClusterSection, PartSection, Scenario, Stored, WorkersSection, WorkloadSection};
use crate::service_schema::WorkersTask;
use faultline_engine::SimDuration;
use faultline_workload::sums::SumTable;
use serde_json::Value;
use std::collections::BTreeSet;

/// The default time to live of an aggregated total in a cache or CDN.
const TOTAL_TTL_MS: f64 = 1_000.0;

/// Gives a short time to live to caches and CDNs that serve aggregated totals, because no event invalidates a
/// total. A `ttl_ms` stated in the file (`tree`) is kept.
pub(crate) fn shorten_ttls(scenario: &mut Scenario, tree: &Value) {
    for (index, cluster) in scenario.clusters.iter_mut().enumerate() {
        let design = Design::of(cluster);
        let ClusterSection::Design(drawn) = cluster else { continue };
        for part in (0..design.parts.len()).filter(|part| design.keeps_totals(*part)) {
            let key = &design.parts[part].key;
            let stated =
                &tree["clusters"][index]["design"]["parts"][key][design.kind_of(part).name()]["ttl_ms"];
            match drawn.parts.get_mut(key).filter(|_| stated.is_null()) {
                Some(PartSection::Cache(cache)) => cache.ttl_ms = TOTAL_TTL_MS,
                Some(PartSection::Cdn(cdn)) => cdn.ttl_ms = TOTAL_TTL_MS,
                _ => {}
            }
        }
    }
}

impl Scenario {
    /// Returns whether any design of the scenario has a counting service.
    pub fn counts_views(&self) -> bool {
        self.clusters.iter().any(|cluster| Design::of(cluster).service().is_some())
    }

    /// Returns the simulated time that the aggregators' tables of time windows must cover. A script runs
    /// beyond `duration_ms`, for its waits and up to a minute of other steps. Its length is rounded up to a
    /// power of two minutes, so that adding a step seldom resizes the tables.
    pub fn windows_span_ms(&self) -> f64 {
        const MINUTE_MS: f64 = 60_000.0;
        let Some(script) = &self.script else { return self.duration_ms };
        let minutes = libm::ceil((script.start_ms + script.waits_ms()) / MINUTE_MS) as u32;
        self.duration_ms
            .max(f64::from(minutes.min(1 << 20).saturating_add(1).next_power_of_two()) * MINUTE_MS)
    }
}

impl Design {
    /// Returns a part's settings if the part is an aggregator. The workers of a counting service are not
    /// aggregators.
    pub fn aggregator(&self, part: usize) -> Option<&WorkersSection> {
        match &self.parts[part].content {
            Content::Workers(workers) if workers.task == WorkersTask::AddUp && self.service().is_none() => {
                Some(workers)
            }
            _ => None,
        }
    }

    pub fn adds_up(&self, part: usize) -> bool {
        self.aggregator(part).is_some()
    }

    /// Returns whether a part counts events, as an aggregator or as the workers of a counting service.
    pub fn counts_in(&self, part: usize) -> bool {
        self.adds_up(part) || self.kind_of(part) == Kind::Workers && self.service().is_some()
    }

    /// Returns whether a part stores the raw events that are counted. The events come from the counting
    /// workers, or from other consumers of the same log.
    pub fn keeps_events(&self, part: usize) -> bool {
        match self.service().map(|service| service.store) {
            Some(Stored::Both) => self.kind_of(part) == Kind::ObjectStore,
            Some(Stored::Events) => self.kind_of(part).is_store(),
            Some(Stored::Aggregates) => false,
            None => self.aggregators().any(|workers| {
                let others = self.source_of(workers).into_iter().flat_map(|log| self.readers(log));
                let mut wires =
                    others.filter(|other| !self.adds_up(*other)).flat_map(|other| self.called_by(other));
                self.archive_of(workers) == Some(part)
                    || self.is_store(part)
                        && wires.any(|wire| wire.meaning == Meaning::Writes && wire.to == part)
            }),
        }
    }

    /// Returns whether a part stores aggregated event counts.
    pub fn keeps_sums(&self, part: usize) -> bool {
        match self.service() {
            Some(service) => service.store != Stored::Events && self.kind_of(part).is_store(),
            None => self.aggregators().any(|workers| self.sum_stores(workers).contains(&part)),
        }
    }

    pub fn aggregators(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.parts.len()).filter(|part| self.adds_up(*part))
    }

    /// Returns the settings of all workers that count events: aggregators, or the workers of a counting
    /// service.
    pub fn counting_workers(&self) -> impl Iterator<Item = &WorkersSection> {
        let aggregators = (0..self.parts.len()).filter_map(|part| self.aggregator(part));
        self.service().map(|service| &service.workers).into_iter().chain(aggregators)
    }

    /// Returns whether a run of this design reports event-counting metrics.
    pub fn counts_events(&self) -> bool {
        self.service().is_some() || self.audited_aggregator().is_some()
    }

    /// Returns the aggregator whose sums are audited against its events: the first that handles users'
    /// writes, or else the first of all. An aggregator qualifies only if its main store never expires rows.
    pub fn audited_aggregator(&self) -> Option<usize> {
        let lasts = |store: &usize| !matches!(&self.parts[*store].content, Content::Cache(cache) if cache.expire_ms.is_some());
        let stored =
            self.aggregators().filter(|workers| self.sum_stores(*workers).first().is_some_and(lasts));
        stored.min_by_key(|workers| !self.is_writer(*workers))
    }

    /// Returns the aggregator that sums users' writes to a kind of data. Such data is stored as sums instead
    /// of rows.
    pub fn aggregator_of(&self, data: &str) -> Option<usize> {
        self.aggregators().next()?;
        let mut workers = self.publishers(data).flat_map(|(_, channel)| self.pipeline(channel, data));
        workers.find(|workers| self.adds_up(*workers))
    }

    /// Returns whether users' writes to all kinds of data are stored as sums, so that they read no rows.
    pub fn has_only_sums(&self, workload: &WorkloadSection) -> bool {
        self.service().is_some() || self.kinds(workload).all(|data| self.aggregator_of(data).is_some())
    }

    /// Returns whether writes to a kind of data are the input events of the aggregator whose sums are
    /// checked.
    pub fn has_audited_sums(&self, data: &str) -> bool {
        self.aggregator_of(data).is_some_and(|workers| Some(workers) == self.audited_aggregator())
    }

    /// Returns the object store in which an aggregator keeps its checkpoints and raw events.
    pub fn archive_of(&self, workers: usize) -> Option<usize> {
        let stores = self.called_by(workers).filter(|wire| {
            self.kind_of(wire.to) == Kind::ObjectStore
                && matches!(wire.meaning, Meaning::Archives | Meaning::Writes)
        });
        stores
            .min_by_key(|wire| wire.meaning != Meaning::Archives)
            .map(|wire| wire.to)
            .filter(|_| self.adds_up(workers))
    }

    /// Returns the parts to which a part forwards an aggregated sum.
    fn sum_targets(&self, part: usize) -> Vec<usize> {
        use Meaning::{Derives, Indexes, Instead, Notifies, Replicates};
        let passes = |wire: &&Wire| {
            wire.applies_to(true)
                && (wire.meaning.asks()
                    || matches!(wire.meaning, Notifies | Instead | Replicates | Derives | Indexes))
        };
        self.called_by(part).filter(passes).map(|wire| wire.to).chain(self.readers(part)).collect()
    }

    /// Returns all parts that receive an aggregator's sums, directly or indirectly.
    pub fn behind_sums(&self, workers: usize) -> BTreeSet<usize> {
        closure(self.sum_targets(workers), |part| self.sum_targets(part))
    }

    /// Returns the stores that receive an aggregator's sums, main store first. The ranking prefers stores
    /// that are not replicas, then stores that users read. Ties go to the store that workers were wired to
    /// first.
    pub fn sum_stores(&self, workers: usize) -> Vec<usize> {
        let mut stores =
            Vec::from_iter(self.behind_sums(workers).into_iter().filter(|part| self.is_store(*part)));
        let rank = |store: &usize| {
            let is_copy = self.wires_to(*store).any(|wire| wire.meaning == Meaning::Replicates);
            let is_read = self
                .wires_to(*store)
                .any(|wire| wire.meaning.asks() && self.kind_of(wire.from) != Kind::Workers);
            (
                is_copy,
                !is_read,
                self.kind_of(*store) == Kind::ObjectStore,
                self.kind_of(*store) == Kind::Cache,
                self.wires
                    .iter()
                    .position(|wire| wire.to == *store && self.kind_of(wire.from) == Kind::Workers),
            )
        };
        stores.sort_by_key(rank);
        stores
    }

    /// Returns whether workers emit only sums: they are an aggregator, or all their input comes from
    /// aggregators.
    pub fn sends_sums(&self, workers: usize) -> bool {
        let mut senders: BTreeSet<usize> = self.aggregators().collect();
        loop {
            let is_next = |part: &usize| {
                let wires = self.channels_read_by(*part).flat_map(|channel| self.wires_to(channel));
                let publishers: Vec<&Wire> = wires.filter(|wire| wire.meaning != Meaning::Reads).collect();
                !senders.contains(part)
                    && !publishers.is_empty()
                    && publishers.iter().all(|wire| senders.contains(&wire.from))
            };
            match self.parts_of(Kind::Workers).filter(|_| !senders.is_empty()).find(is_next) {
                Some(next) => senders.insert(next),
                None => return senders.contains(&workers),
            };
        }
    }

    /// Returns whether a cache or CDN serves aggregated totals to users and no wire invalidates those totals.
    fn keeps_totals(&self, part: usize) -> bool {
        let has_sums = |data: &str| {
            let read = self.passed(self.parts_of(Kind::Users), data, false);
            let is_asked = |wire: &Wire| {
                wire.meaning == Meaning::Caches && read.contains(&wire.from) && self.carries(wire, data)
            };
            self.aggregator_of(data).is_some() && (read.contains(&part) || self.wires_to(part).any(is_asked))
        };
        matches!(self.kind_of(part), Kind::Cache | Kind::Cdn)
            && self.aggregators().next().is_some()
            && self.wires_to(part).all(|wire| wire.meaning != Meaning::Invalidates)
            && self.named_kinds().any(has_sums)
    }

    /// Returns the table layout of each aggregator's sums, in part order. The tables' keys are numbered after
    /// the workload's own keys, of which there are `subjects`.
    pub fn sum_tables(&self, duration_ms: f64, subjects: u32) -> Vec<SumTable> {
        let mut first = subjects;
        let table = |(part, workers): (usize, &WorkersSection)| {
            // The events at the very end of a run have a window of their own.
            let windows = libm::ceil(duration_ms / workers.window_ms) as u32 + 1;
            let window = SimDuration::from_ms_f64(workers.window_ms);
            let table = SumTable { first, subjects, windows, sub_counts: self.sub_counts_of(part), window };
            first = table.end();
            table
        };
        self.aggregators().filter_map(|part| Some((part, self.aggregator(part)?))).map(table).collect()
    }

    /// Returns the number of rows (sub-counts) that an aggregator keeps per key and window.
    pub fn sub_counts_of(&self, workers: usize) -> u32 {
        let Some((source, section)) = self.source_of(workers).zip(self.aggregator(workers)) else { return 1 };
        match &self.parts[source].content {
            Content::EventLog(_) => {
                self.callers_of(source).map(|caller| self.spread(caller, source)).max().unwrap_or(1)
            }
            _ => section.nodes + section.spares,
        }
    }

    /// Returns the number of log partitions over which a publisher spreads the events of a hot key.
    pub fn spread(&self, publisher: usize, channel: usize) -> u32 {
        match (&self.parts[publisher].content, &self.parts[channel].content) {
            (Content::Service(service), Content::EventLog(log)) => service.sub_counts.min(log.partitions),
            _ => 1,
        }
    }
}
