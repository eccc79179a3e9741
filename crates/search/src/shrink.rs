//! Searches for a smaller run that still shows the same violation.
//!
//! It uses the same [`Descent`] that shrinks a search's schedule, with more kinds of steps. First whole items
//! are removed (other clusters, faults, the rest of the run), then numbers are reduced (load, keys, nodes,
//! fault durations). A different load or node count changes the random draws, so each step is also tried with
//! the next few seeds.
//!
//! Shrinking is deterministic, is bounded by a number of runs, and can be stopped after any run.

use super::descent::{Descent, smaller_schedules};
use faultline_check::violation::Broken;
use faultline_driver::question::Shrinking;
use faultline_engine::{SimDuration, SimTime};
use faultline_scenario::design::Design;
use faultline_scenario::fault::ScheduledFault;
use faultline_scenario::names::node_names;
use faultline_scenario::schema::{
    AppSection, ClusterSection, PartSection, RingSection, ShardRange, SqlSection, WorkloadSection,
};
use faultline_scenario::{Scenario, validate::validate};
use faultline_session::Session;
use faultline_session::command::{Command, LoggedCommand};
use faultline_session::link::ShareLink;
use faultline_texts::text;

/// The default and the maximum number of runs for shrinking a scenario.
pub const RUNS: u32 = 400;
pub const RUNS_MAX: u32 = 10_000;
/// Number of seeds with which each shrink step is tried.
const SEEDS: u64 = 3;
/// Minimum duration to which a fault is shrunk, in ms.
const FAULT_MS_MIN: f64 = 10.0;
/// Number of times that a run is polled for the violation.
const LOOKS: u64 = 200;

/// The dimensions of a run that shrinking reduces.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Size {
    pub faults: usize,
    pub duration_ms: f64,
    pub clients: u32,
    pub keys: u32,
    pub nodes: usize,
}

impl Size {
    pub fn of(scenario: &Scenario) -> Size {
        let all = scenario
            .clusters
            .iter()
            .map(|cluster| node_names(&Design::of(cluster), &scenario.workload).len())
            .sum::<usize>();
        let clients = scenario.workload.clients;
        Size {
            faults: scenario.faults.len(),
            duration_ms: scenario.duration_ms,
            clients,
            keys: scenario.workload.keys,
            nodes: all - clients as usize * scenario.clusters.len(),
        }
    }
}

impl Size {
    /// Returns the run's size as `[faults, seconds, clients, keys, nodes]`.
    pub fn figures(&self) -> [f64; 5] {
        let Size { faults, duration_ms, clients, keys, nodes } = *self;
        [faults as f64, duration_ms / 1e3, f64::from(clients), f64::from(keys), nodes as f64]
    }
}

/// The state of a search for a smaller scenario with the same violation.
pub struct Shrink {
    descent: Descent<Scenario>,
    wanted: Broken,
    /// The time and event count at which the smallest run so far shows the violation.
    found: Found,
    runs: u32,
    runs_max: u32,
    first: Size,
}

impl Shrink {
    /// Starts shrinking a run in which `cluster` shows the `wanted` kind of violation. Returns `None` if the
    /// run does not show it.
    pub fn new(
        scenario: &Scenario,
        seed: u64,
        commands: &[LoggedCommand],
        (cluster, wanted): (usize, Broken),
        runs_max: u32,
    ) -> Option<Shrink> {
        let mut scenario = scenario.without_draft();
        scenario.seed = seed;
        scenario.faults.extend(as_schedule(&scenario, commands));
        let first = Size::of(&scenario);
        if cluster >= scenario.clusters.len() {
            return None;
        }
        scenario.clusters = vec![scenario.clusters.swap_remove(cluster)];
        forget_missing_nodes(&mut scenario);
        let found = breaks(&scenario, &wanted, u64::MAX)?;
        let steps = smaller(&scenario);
        let descent = Descent::new(scenario, steps);
        Some(Shrink { descent, wanted, found, runs: 1, runs_max: runs_max.min(RUNS_MAX), first })
    }

    /// Tries one more candidate. Returns `false` if no candidates or runs are left.
    pub fn step(&mut self) -> bool {
        let Some(scenario) = self.descent.steps().next().filter(|_| self.runs < self.runs_max) else {
            return false;
        };
        self.runs += 1;
        // A candidate that needs far more events is not smaller, unless it has fewer faults.
        let has_fewer_faults = scenario.faults.len() < self.descent.best().faults.len();
        let more = if has_fewer_faults { self.found.events * 4 } else { self.found.events / 8 };
        match breaks(scenario, &self.wanted, self.found.events + more) {
            Some(found) => {
                self.found = found;
                self.descent.accept(smaller);
            }
            None => self.descent.reject(),
        }
        true
    }

    /// Tries one more candidate, and returns the progress for the page to display.
    pub fn tell(&mut self) -> Shrinking {
        let goes_on = self.step();
        let (before, now) = self.sizes();
        let link = (!goes_on).then(|| link_to(self.best()));
        let (runs, runs_max) = (self.runs, self.runs_max);
        Shrinking { runs, runs_max, before: before.figures(), now: now.figures(), link }
    }

    pub fn runs(&self) -> u32 {
        self.runs
    }

    /// Returns the sizes of the original run and of the smallest run so far.
    pub fn sizes(&self) -> (Size, Size) {
        let duration_ms = self.found.at.as_ms_f64();
        (self.first, Size { duration_ms, ..Size::of(self.descent.best()) })
    }

    /// Returns the smallest run so far as a standalone scenario that ends soon after the violation.
    pub fn best(&self) -> Scenario {
        let mut best = self.descent.best().clone();
        for share in [1.02, 1.5] {
            // Periodic checks fall on different times in a shorter run, so verify it.
            let mut shorter = best.clone();
            shorter.duration_ms = libm::ceil(self.found.at.as_ms_f64() * share + 5.0).min(best.duration_ms);
            shorter.faults.retain(|fault| fault.at_ms < shorter.duration_ms);
            if validate(&shorter).is_ok() && breaks(&shorter, &self.wanted, u64::MAX).is_some() {
                best = shorter;
                break;
            }
        }
        let name = best.name.strip_suffix("-small").unwrap_or(&best.name).to_string();
        best.name = format!("{name}-small");
        best.question = text!("shrink.question", broken = self.wanted.name());
        best.things_to_try = Vec::new();
        best.checks = Default::default();
        best
    }
}

/// Returns a share link to a scenario, or an empty string if the scenario is too large.
pub fn link_to(scenario: Scenario) -> String {
    let seed = scenario.seed;
    let link = ShareLink { scenario, seed, commands: Vec::new(), trace_hash: None, at: None };
    link.encode().unwrap_or_default()
}

/// Converts the fault commands that a user gave during a run to scheduled faults.
fn as_schedule(scenario: &Scenario, commands: &[LoggedCommand]) -> Vec<ScheduledFault> {
    let mut faults: Vec<ScheduledFault> = Vec::new();
    for LoggedCommand { at, command } in commands {
        match command {
            Command::Begin { fault, for_ms } => {
                faults.push(ScheduledFault { at_ms: at.as_ms_f64(), for_ms: *for_ms, fault: fault.clone() });
            }
            Command::Sql { .. } => {}
            Command::Lift { fault } => {
                let own = (*fault as usize).checked_sub(scenario.faults.len());
                if let Some(lifted) = own.and_then(|own| faults.get_mut(own)) {
                    lifted.for_ms = Some(at.as_ms_f64() - lifted.at_ms);
                }
            }
        }
    }
    faults
}

/// Removes fault targets that no longer exist, because their cluster or node was shrunk away.
fn forget_missing_nodes(scenario: &mut Scenario) {
    let nodes = |cluster| node_names(&Design::of(cluster), &scenario.workload);
    let (names, roles): (Vec<String>, Vec<&str>) = scenario.clusters.iter().flat_map(nodes).unzip();
    scenario.faults.retain_mut(|fault| fault.fault.retain_nodes(&names, &roles));
}

/// The time at which a run first shows a violation, and the number of events simulated by then.
#[derive(Clone, Copy)]
struct Found {
    at: SimTime,
    events: u64,
}

/// Runs a scenario until the `wanted` kind of violation first occurs. Returns `None` if it does not occur
/// within `events_max` events.
fn breaks(scenario: &Scenario, wanted: &Broken, events_max: u64) -> Option<Found> {
    let mut session = Session::open(scenario.clone(), None, Vec::new(), None).ok()?;
    session.without_checkpoints();
    let step = SimDuration(session.end().0 / LOOKS + 1);
    while !session.is_over() && session.events() <= events_max {
        session.run_until(session.now() + step);
        let mut marks = session.state().marks().iter();
        if let Some(mark) = marks.find(|mark| mark.violation.broken.name() == wanted.name()) {
            return Some(Found { at: SimTime(mark.at_ns), events: session.events() });
        }
    }
    None
}

/// Returns all valid scenarios that are one step smaller, biggest reductions first.
fn smaller(scenario: &Scenario) -> Vec<Scenario> {
    let mut changes = Changes { scenario, all: Vec::new() };
    changes.add(|smaller| smaller.faults.clear());
    let (fewer, simpler): (Vec<_>, Vec<_>) = smaller_schedules(&scenario.faults, FAULT_MS_MIN)
        .into_iter()
        .partition(|faults| faults.len() < scenario.faults.len());
    for faults in fewer {
        changes.add(|smaller| smaller.faults.clone_from(&faults));
    }
    let first_ms = scenario.faults.iter().map(|fault| fault.at_ms).fold(f64::INFINITY, f64::min);
    for share in [0.9, 0.5] {
        if first_ms.is_finite() && first_ms * share >= 10.0 {
            let earlier_ms = libm::floor(first_ms * share);
            changes.add(|smaller| {
                smaller.faults.iter_mut().for_each(|fault| fault.at_ms -= earlier_ms);
            });
        }
    }
    changes.workload(&scenario.workload);
    match &scenario.clusters[0] {
        ClusterSection::ShardedSql(sql) => changes.sql("", sql),
        ClusterSection::GossipRing(ring) => changes.ring("", ring),
        ClusterSection::Design(drawn) => {
            for (key, part) in &drawn.parts {
                match part {
                    PartSection::Database(sql) => changes.sql(key, sql),
                    PartSection::Ring(ring) => changes.ring(key, ring),
                    PartSection::Service(service) => changes.service(key, service),
                    _ => {}
                }
            }
        }
    }
    for faults in simpler {
        changes.add(|smaller| smaller.faults.clone_from(&faults));
    }
    changes.all.retain(|smaller| validate(smaller).is_ok());
    changes.all
}

/// A collection of shrink candidates: copies of a scenario, each with one change.
struct Changes<'a> {
    scenario: &'a Scenario,
    all: Vec<Scenario>,
}

impl Changes<'_> {
    fn add(&mut self, change: impl Fn(&mut Scenario)) {
        for seed in 0..SEEDS {
            let mut smaller = self.scenario.clone();
            smaller.seed = self.scenario.seed.wrapping_add(seed);
            change(&mut smaller);
            forget_missing_nodes(&mut smaller);
            self.all.push(smaller);
        }
    }

    /// Adds candidates that reduce one number: first to its minimum, then by smaller steps.
    fn number(&mut self, value: u32, least: u32, set: impl Fn(&mut Scenario, u32)) {
        let steps = [least, least + (value.saturating_sub(least)) / 4, value / 2, value.saturating_sub(1)];
        let mut tried = Vec::new();
        for step in steps {
            if (least..value).contains(&step) && !tried.contains(&step) {
                tried.push(step);
                self.add(|smaller| set(smaller, step));
            }
        }
    }

    fn workload(&mut self, workload: &WorkloadSection) {
        let is_plain = workload.scans + workload.tops + workload.joins + workload.deletes == 0.0;
        if !workload.requests.is_empty() {
            self.add(|smaller| smaller.workload.requests.clear());
        }
        if !is_plain || workload.probes.is_some() {
            self.add(|smaller| {
                let workload = &mut smaller.workload;
                (workload.scans, workload.tops, workload.joins, workload.deletes) = (0.0, 0.0, 0.0, 0.0);
                workload.probes = None;
            });
        }
        self.number(workload.clients, 1, |smaller, clients| smaller.workload.clients = clients);
        self.number(workload.keys, 1, |smaller, keys| smaller.workload.keys = keys);
        let rate = workload.rate_per_s;
        for less in [rate / 10.0, rate / 2.0].map(libm::ceil) {
            if less < rate && less >= 1.0 {
                self.add(|smaller| smaller.workload.rate_per_s = less);
            }
        }
    }

    /// Adds smaller scenarios to try, each of which shrinks the service `key` of a custom design.
    fn service(&mut self, key: &str, service: &AppSection) {
        self.number(service.nodes, 1, |smaller, nodes| {
            if let ClusterSection::Design(drawn) = &mut smaller.clusters[0]
                && let Some(PartSection::Service(service)) = drawn.parts.get_mut(key)
            {
                service.nodes = nodes;
            }
        });
    }

    /// Adds smaller scenarios to try, each of which shrinks a SQL cluster or the database `key` of a custom
    /// design.
    fn sql(&mut self, key: &str, sql: &SqlSection) {
        let set = |change: fn(&mut SqlSection, u32)| {
            move |smaller: &mut Scenario, number: u32| match &mut smaller.clusters[0] {
                ClusterSection::ShardedSql(sql) => change(sql, number),
                ClusterSection::Design(drawn) => {
                    if let Some(PartSection::Database(sql)) = drawn.parts.get_mut(key) {
                        change(sql, number);
                    }
                }
                ClusterSection::GossipRing(_) => {}
            }
        };
        if sql.hash_shards.is_none() && sql.shards.len() > 1 {
            let one = set(|sql, _| {
                let (first, last) = (sql.shards[0].clone(), sql.shards[sql.shards.len() - 1].clone());
                sql.shards = vec![ShardRange { from: first.from, to: last.to }];
            });
            self.add(|smaller| one(smaller, 1));
        }
        if let Some(shards) = sql.hash_shards {
            self.number(shards, 1, set(|sql, shards| sql.hash_shards = Some(shards)));
        }
        self.number(sql.spare_shards, 0, set(|sql, spares| sql.spare_shards = spares));
        if sql.backups.is_some() {
            let none = set(|sql, _| sql.backups = None);
            self.add(|smaller| none(smaller, 0));
        }
        self.number(sql.replicas, 0, set(|sql, replicas| sql.replicas = replicas));
        self.number(sql.query_proxies, 1, set(|sql, proxies| sql.query_proxies = proxies));
        self.number(sql.shard_proxies, 1, set(|sql, proxies| sql.shard_proxies = proxies));
        self.number(sql.config_nodes, 1, set(|sql, nodes| sql.config_nodes = nodes));
    }

    /// Adds smaller scenarios to try, each of which shrinks a leaderless cluster or the leaderless store
    /// `key` of a custom design.
    fn ring(&mut self, key: &str, ring: &RingSection) {
        let set = |change: fn(&mut RingSection, u32)| {
            move |smaller: &mut Scenario, number: u32| match &mut smaller.clusters[0] {
                ClusterSection::GossipRing(ring) => change(ring, number),
                ClusterSection::Design(drawn) => {
                    if let Some(PartSection::Ring(ring)) = drawn.parts.get_mut(key) {
                        change(ring, number);
                    }
                }
                ClusterSection::ShardedSql(_) => {}
            }
        };
        self.number(ring.spares, 0, set(|ring, spares| ring.spares = spares));
        self.number(ring.nodes, ring.n, set(|ring, nodes| ring.nodes = nodes));
        if ring.storage.is_some() || ring.anti_entropy.is_some() || ring.hinted_handoff.is_some() {
            let plain =
                set(|ring, _| (ring.storage, ring.anti_entropy, ring.hinted_handoff) = (None, None, None));
            self.add(|smaller| plain(smaller, 0));
        }
    }
}
