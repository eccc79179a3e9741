//! The base run that all schedules of a search share: one design, its duration, and where and when faults may
//! occur.
//!
//! ```text
//! 0 ── warm-up ──┬────── faults begin and end ──────┬── aftermath ──┐
//!             from_ms                            until_ms       duration
//! ```
//!
//! A fault that has to outlast a long timer of the design can end after `until_ms`. Its run is longer by as much.

use super::Schedule;
use super::durations;
use super::request::{SearchError, SearchRequest};
use super::single_faults::is_sudden;
use faultline_cluster::directory::Directory;
use faultline_engine::NodeId;
use faultline_report::promises::misfit;
use faultline_scenario::design::{Content, Design, Part};
use faultline_scenario::error::UnknownName;
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::fault_model::{FaultModel, Kind};
use faultline_scenario::limits::{DURATION_MS_MAX, SELECTED_MAX};
use faultline_scenario::names::{NodeRole, seats};
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::Redelivery;
use faultline_scenario::schema::{ChecksSection, TriggerMode};
use faultline_scenario::timers::{Expiry, Timer};
use faultline_scenario::validate::{validate, validate_command};
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use std::collections::BTreeSet;

/// Fault-free warm-up time in ms, in which leaders are elected and connections are opened.
const WARM_UP_MS: f64 = 2_000.0;
/// The period in which faults may occur is this many ms longer than the longest fault, so that faults can
/// follow each other.
const ROOM_MS: f64 = 7_000.0;
/// Time in ms after the last fault in which its damage can show.
const AFTERMATH_MS: f64 = 6_000.0;
/// How many ms shorter than the scenario a run is, if its guarantee is measured over the whole run. Faults may
/// last until the end of such a run.
const SHORTENED_BY_MS: f64 = 2_500.0;
/// Time in ms to keep running after the last fault if the design counts video views, since a view only counts
/// as missing once it is ten seconds late.
const AFTERMATH_OF_VIEWS_MS: f64 = 16_000.0;
/// The rates at which a drifting clock can run, slowest first.
pub(super) const DRIFTS: [f64; 4] = [0.05, 0.5, 2.0, 20.0];

/// A design prepared for a fault search, with the nodes that faults may target and the period in which they
/// may occur.
pub struct SearchSetup {
    /// The base scenario: only the searched design, with its planned operations but no other faults, and with
    /// the tested guarantee as its only check.
    pub scenario: Scenario,
    pub design: Design,
    pub directory: Directory,
    pub promise: Promise,
    /// The fault model. Its `longest_ms` is that of the longest fault that the search tries on this design.
    pub model: FaultModel,
    /// The longest duration of a fault that does not have to outlast a timer.
    pub usual_ms: f64,
    /// For each part, the timers that a fault of its nodes starts.
    timers: Vec<Vec<Timer>>,
    /// The nodes that faults may be aimed at.
    pub targets: Vec<NodeId>,
    /// The third-party provider nodes. They have no machines, so only network faults can affect them.
    pub providers: Vec<NodeId>,
    /// The clients whose clocks timestamp writes, and so can be skewed.
    pub client_clocks: Vec<NodeId>,
    pub from_ms: f64,
    pub until_ms: f64,
    /// Time in ms to keep running after the last fault, or `None` for a guarantee measured over the whole
    /// run.
    pub aftermath_ms: Option<f64>,
}

impl SearchSetup {
    pub fn new(request: &SearchRequest) -> Result<SearchSetup, SearchError> {
        let (promise, mut model) = (request.promise, request.faults.clone());
        validate(&request.scenario)?;
        model.check().map_err(SearchError::Model)?;
        let cluster = request.scenario.clusters.get(request.cluster);
        let cluster = cluster
            .ok_or_else(|| ScenarioError::wrong("clusters", "lacks the design that is to be searched"))?;
        let design = Design::of(cluster);
        if let Some(why) = misfit(promise, &design, &request.scenario.workload) {
            return Err(SearchError::Misfit { design: design.name, promise, why });
        }
        let aftermath_ms = aftermath_ms(promise, &design);
        let own_ms = request.scenario.duration_ms;
        let directory =
            Directory::new(&request.scenario, &design, seats(&design, &request.scenario.workload));
        let operations = super::operations::planned(&request.scenario.faults, &directory);
        let begins = || operations.iter().map(|operation| operation.at_ms);
        let warm_ms = written_by_ms(&request.scenario.workload);
        let (from_ms, until_ms) = match aftermath_ms {
            Some(_) => (
                begins().reduce(f64::min).map_or(warm_ms, |first| first - WARM_UP_MS).max(WARM_UP_MS),
                begins().fold(warm_ms, f64::max) + ROOM_MS + model.usual_longest_ms(),
            ),
            None => (
                WARM_UP_MS.min(libm::floor(own_ms / 5.0)),
                own_ms - SHORTENED_BY_MS.min(libm::floor(own_ms / 5.0)),
            ),
        };
        let usual_ms = model.usual_longest_ms().min(until_ms - from_ms);
        model.shortest_ms = model.shortest_ms.min(usual_ms);
        let scenario = Scenario {
            clusters: vec![cluster.clone()],
            duration_ms: begins().fold(until_ms + aftermath_ms.unwrap_or(0.0), f64::max).min(DURATION_MS_MAX),
            faults: operations,
            things_to_try: Vec::new(),
            checks: ChecksSection { promises: vec![promise.to_string()], ..ChecksSection::default() },
            ..request.scenario.without_draft()
        };
        validate(&scenario)?;
        let (mut client_clocks, mut targets): (Vec<_>, Vec<_>) = not_spared(&model, &design, &directory)?
            .into_iter()
            .partition(|node| matches!(directory.seats[node.index()].post, NodeRole::Client(_)));
        let providers = targets
            .iter()
            .copied()
            .filter(|node| directory.seats[node.index()].post == NodeRole::ThirdParty)
            .collect();
        targets.retain(|node| directory.seats[node.index()].post.has_machine());
        client_clocks.retain(|_| design.rings().any(|(_, ring)| ring.client_timestamps));
        if targets.is_empty() {
            return Err(SearchError::Model(text!("search.no-target").to_string()));
        }
        let timers =
            Vec::from_iter((0..design.parts.len()).map(|part| design.timers(part, &scenario.workload)));
        let of_targets = targets.iter().map(|node| &timers[usize::from(directory.seats[node.index()].part)]);
        let needed_ms = of_targets.map(|timers| match aftermath_ms {
            Some(_) => durations::around(timers).last().copied().unwrap_or(0.0),
            // The promise covers the whole run. A run is not lengthened for a time-out that users no longer wait for.
            None => durations::reacted_ms(timers),
        });
        let allowed_ms =
            model.longest_ms.unwrap_or(f64::INFINITY).min(DURATION_MS_MAX - scenario.duration_ms + usual_ms);
        model.longest_ms = Some(needed_ms.fold(usual_ms, f64::max).min(allowed_ms));
        Ok(SearchSetup {
            usual_ms,
            timers,
            scenario,
            design,
            directory,
            promise,
            model,
            targets,
            providers,
            client_clocks,
            from_ms,
            until_ms,
            aftermath_ms,
        })
    }

    pub fn post(&self, node: NodeId) -> NodeRole {
        self.directory.seats[node.index()].post
    }

    pub fn part(&self, node: NodeId) -> u8 {
        self.directory.seats[node.index()].part
    }

    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.directory.seats.len() as u16).map(NodeId)
    }

    /// Returns whether a node is a cache or CDN that only holds copies of a store's data.
    pub fn is_plain_cache(&self, node: NodeId) -> bool {
        let part = usize::from(self.part(node));
        matches!(self.design.parts[part].content, Content::Cache(_) | Content::Cdn(_))
            && self.design.behind(part).is_none()
            && !self.design.is_store(part)
    }

    /// Returns a selector for the given nodes.
    pub fn named(&self, nodes: &[NodeId]) -> Selector {
        let names = self
            .nodes()
            .filter(|node| nodes.contains(node))
            .map(|node| self.directory.names[node.index()].clone());
        Selector { nodes: names.take(SELECTED_MAX).collect(), ..Selector::default() }
    }

    /// Returns selectors for a node's zone and for all other zones.
    pub fn zone_and_rest(&self, node: NodeId) -> (Selector, Selector) {
        let mut zones = self.directory.zone_names.clone();
        let own = zones.remove(usize::from(self.directory.zones_of[node.index()]));
        (Selector::zone(&own), Selector { zones, ..Selector::default() })
    }

    /// Builds a fault at a node, or at its zone if the model uses zones. A network fault lies between the
    /// node and `others`, or all other nodes if `others` is empty. `strength` ranges from 0 to 1.
    pub fn fault(&self, kind: Kind, node: NodeId, others: &[NodeId], strength: f64) -> FaultSpec {
        let sides = match others {
            _ if self.model.zones && kind.has_sides() => self.zone_and_rest(node),
            _ if self.model.zones => (self.machines_of_zone(node), Selector::all()),
            [] => (self.named(&[node]), Selector::all()),
            _ => (self.named(&[node]), self.named(others)),
        };
        // Where a lease can depend on the clock, every second strength band gives drift instead of skew.
        let band = (strength * 24.0) as usize;
        if kind == Kind::Clock && band % 2 == 1 && self.directory.is_raft_server(node) {
            return FaultSpec::ClockDrift { nodes: sides.0, rate: DRIFTS[band / 2 % DRIFTS.len()] };
        }
        fault_between(kind, sides, strength)
    }

    /// Returns a selector for the machines in a node's zone, excluding those that are exempt from faults.
    fn machines_of_zone(&self, node: NodeId) -> Selector {
        let (zone, _) = self.zone_and_rest(node);
        let (hit, spared): (Vec<_>, Vec<_>) =
            self.directory.machines(&zone).iter().partition(|node| self.targets.contains(node));
        if spared.is_empty() { zone } else { self.named(&hit) }
    }

    /// Schedules a fault, shortening it to fit the period in which faults may occur, but keeping its duration
    /// between the shortest and the longest allowed.
    pub fn timed(&self, fault: FaultSpec, at_ms: f64, for_ms: f64) -> ScheduledFault {
        let at_ms = libm::round(at_ms * 1e3) / 1e3;
        let longest_ms = self.longest_ms(&fault);
        let room_ms = self.until_ms + longest_ms - self.usual_ms - at_ms;
        let for_ms = libm::floor(for_ms.min(room_ms)).clamp(self.model.shortest_ms, longest_ms);
        ScheduledFault { at_ms, for_ms: Some(for_ms), fault }
    }

    /// Returns the timers that a fault starts. A network fault counts as a fault of its smaller side.
    pub(super) fn timers_of(&self, fault: &FaultSpec) -> Vec<Timer> {
        let sides =
            fault.selectors().into_iter().map(|side| Vec::from_iter(self.directory.select(side).iter()));
        let nodes = sides.min_by_key(Vec::len).unwrap_or_default();
        let parts = BTreeSet::from_iter(nodes.into_iter().map(|node| usize::from(self.part(node))));
        parts.into_iter().flat_map(|part| self.timers[part].clone()).collect()
    }

    /// Returns how long a fault lasts at most: the usual time, or until the design has reacted to it.
    pub(super) fn longest_ms(&self, fault: &FaultSpec) -> f64 {
        let allowed_ms = self.model.usual_longest_ms();
        if allowed_ms == self.usual_ms {
            return allowed_ms;
        }
        durations::reacted_ms(&self.timers_of(fault)).clamp(self.usual_ms, allowed_ms)
    }

    /// Returns the duration of the run that has these faults.
    pub fn duration_ms(&self, faults: &Schedule) -> f64 {
        let last_ms = faults.iter().map(end_ms).filter(|ms| ms.is_finite()).fold(self.until_ms, f64::max);
        self.scenario.duration_ms + libm::ceil(last_ms - self.until_ms)
    }

    /// Returns the duration of the longest run.
    pub fn longest_run_ms(&self) -> f64 {
        self.scenario.duration_ms + self.model.usual_longest_ms() - self.usual_ms
    }

    /// Returns the stores that may not fail over within the longest fault of the model, each with the time that it can
    /// take.
    pub(super) fn slow_failovers(&self) -> Vec<(usize, f64)> {
        let servers = self
            .targets
            .iter()
            .filter(|node| matches!(self.post(**node), NodeRole::Mysql { .. } | NodeRole::Cache(_)));
        let stores = BTreeSet::from_iter(
            servers.filter(|node| !self.is_plain_cache(**node)).map(|node| usize::from(self.part(*node))),
        );
        let slowest = |part: usize| {
            let failovers = self.timers[part].iter().filter(|timer| timer.expiry == Expiry::Failover);
            let timer = failovers.max_by(|one, other| one.latest_ms.total_cmp(&other.latest_ms))?;
            (durations::outlasting_ms(timer) > self.model.usual_longest_ms())
                .then_some((part, timer.latest_ms))
        };
        stores
            .into_iter()
            .filter(|_| self.model.kinds.iter().copied().any(is_sudden))
            .filter_map(slowest)
            .collect()
    }

    /// Whether the fault model allows a schedule.
    pub fn allows(&self, schedule: &Schedule) -> bool {
        let lasting_at =
            |ms: f64| schedule.iter().filter(|other| other.at_ms <= ms && ms < end_ms(other)).count();
        let longest_ms = self.model.usual_longest_ms();
        let is_allowed = |one: &ScheduledFault| {
            one.for_ms.is_some_and(|ms| (self.model.shortest_ms..=longest_ms).contains(&ms))
                && one.at_ms >= self.from_ms
                && end_ms(one) <= self.until_ms + longest_ms - self.usual_ms
                && lasting_at(one.at_ms) <= self.model.at_a_time as usize
                && self.may_happen(&one.fault)
        };
        schedule.len() <= self.model.in_all as usize && schedule.iter().all(is_allowed)
    }

    /// Returns whether the fault model allows a schedule and it passes scenario validation. Much slower than
    /// [`Self::allows`].
    pub fn can_run(&self, schedule: &Schedule) -> bool {
        self.allows(schedule) && schedule.iter().all(|one| self.is_valid(&one.fault))
    }

    pub(super) fn is_valid(&self, fault: &FaultSpec) -> bool {
        validate_command(&self.scenario, fault, None).is_ok()
    }

    fn may_happen(&self, fault: &FaultSpec) -> bool {
        let Some(kind) = Kind::of(fault).filter(|kind| self.model.kinds.contains(kind)) else { return false };
        let is_aimed_well = |side: &&Selector| {
            let machines: Vec<NodeId> = self.directory.machines(side).iter().collect();
            if machines.is_empty() {
                let names =
                    |some: &[NodeId]| self.directory.select(side).iter().any(|node| some.contains(&node));
                return kind == Kind::Clock && names(&self.client_clocks)
                    || kind.has_sides() && names(&self.providers);
            }
            !side.all && machines.iter().all(|node| self.targets.contains(node))
        };
        let sides = fault.selectors();
        kind == Kind::Spike || sides.iter().any(is_aimed_well) && !sides.iter().any(|side| side.is_empty())
    }
}

/// Returns the time in ms at which a fault ends, or infinity if it never does.
pub fn end_ms(fault: &ScheduledFault) -> f64 {
    fault.at_ms + fault.for_ms.unwrap_or(f64::INFINITY)
}

/// Builds a fault that targets the first selector. `strength` ranges from 0 to 1; a clock is set back below
/// 0.5, and ahead otherwise.
pub(super) fn fault_between(kind: Kind, (nodes, others): (Selector, Selector), strength: f64) -> FaultSpec {
    let one_of = |values: &[f64]| values[((strength * values.len() as f64) as usize).min(values.len() - 1)];
    match kind {
        Kind::Crash | Kind::DiskLost => FaultSpec::Crash { nodes, disk_lost: kind == Kind::DiskLost },
        Kind::Kill => FaultSpec::Kill { nodes },
        Kind::Pause => FaultSpec::Pause { nodes },
        Kind::Cut => FaultSpec::Partition { groups: vec![nodes, others] },
        Kind::OneWayCut => FaultSpec::OneWayCut { from: nodes, to: others },
        Kind::Loss => FaultSpec::Loss { from: nodes, to: others, probability: one_of(&[0.05, 0.2, 0.5]) },
        Kind::Slow => FaultSpec::SlowMachine { nodes, factor: one_of(&[10.0, 30.0, 100.0, 300.0, 1_000.0]) },
        Kind::Clock => {
            FaultSpec::ClockSkew { nodes, offset_ms: one_of(&[-30e3, -3e3, -300.0, 300.0, 3e3, 30e3]) }
        }
        Kind::Spike => FaultSpec::LoadSpike { factor: one_of(&[2.0, 3.0, 5.0]) },
    }
}

fn aftermath_ms(promise: Promise, design: &Design) -> Option<f64> {
    Some(match (promise, design.counting_workers().next()) {
        (
            Promise::Answered { .. }
            | Promise::Available { .. }
            | Promise::P99Below { .. }
            | Promise::DeliveredWithin { .. },
            _,
        ) => return None,
        (Promise::BackWithin { ms } | Promise::NeverOlderThan { ms }, _) => ms + AFTERMATH_MS,
        (_, Some(workers)) => {
            let between_jobs_ms = if let TriggerMode::EveryMs(ms) = workers.trigger { ms } else { 0.0 };
            AFTERMATH_OF_VIEWS_MS + workers.window_ms + between_jobs_ms
        }
        (_, None) => {
            // A message held by a dead worker is redelivered only after this time.
            let visibility = |part: &Part| match &part.content {
                Content::Queue(queue) if queue.redelivery == Redelivery::Connection => {
                    (3.0 * queue.heartbeat_ms).min(queue.ack_timeout_ms)
                }
                Content::Queue(queue) => queue.visibility_ms,
                _ => 0.0,
            };
            AFTERMATH_MS + design.parts.iter().map(visibility).fold(0.0, f64::max)
        }
    })
}

/// Returns the nodes that the fault model's `only` and `spare` lists leave as targets.
fn not_spared(
    model: &FaultModel,
    design: &Design,
    directory: &Directory,
) -> Result<Vec<NodeId>, SearchError> {
    let names_of = |node: usize| {
        let slot = directory.seats[node];
        [design.parts[usize::from(slot.part)].key.as_str(), slot.role(), directory.names[node].as_str()]
    };
    let all = 0..directory.seats.len();
    // A role may be missing: a challenge names roles before anybody has drawn a design.
    let mut known: Vec<&str> =
        all.clone().flat_map(names_of).chain(faultline_scenario::names::roles()).collect();
    if let Some(name) = model.only.iter().chain(&model.spare).find(|name| !known.contains(&name.as_str())) {
        known.sort_unstable();
        known.dedup();
        let unknown =
            UnknownName::new("part, role or node", name, known.into_iter().map(String::from).collect());
        return Err(SearchError::Model(unknown.to_string()));
    }
    let is_in =
        |list: &[String], node: usize| list.iter().any(|name| names_of(node).contains(&name.as_str()));
    let left = all
        .filter(|node| (model.only.is_empty() || is_in(&model.only, *node)) && !is_in(&model.spare, *node));
    Ok(left.map(|node| NodeId(node as u16)).collect())
}

/// Returns a warm-up time, of at most five minutes, in which the rarest kind of data gets five writes. Before its
/// first write, a store has nothing to lose.
fn written_by_ms(workload: &faultline_scenario::schema::WorkloadSection) -> f64 {
    let shares = || workload.data.values().map(|kind| kind.share).filter(|share| *share > 0.0);
    let rarest = shares().reduce(f64::min).map_or(1.0, |least| least / shares().sum::<f64>());
    let per_s = workload.rate_per_s * (1.0 - workload.reads) * rarest;
    let is_known = per_s > 0.0 && workload.requests.is_empty();
    if is_known { libm::ceil(5e3 / per_s).clamp(WARM_UP_MS, 300e3) } else { WARM_UP_MS }
}
