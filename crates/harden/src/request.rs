//! The input to hardening: a design, its promises, and the fault model.

use crate::job::Trial;
use faultline_fixes::fix_list::apply;
use faultline_fixes::{Change, cluster, with_design};
use faultline_quantity::Unit;
use faultline_report::promises::misfit;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::fault_model::FaultModel;
use faultline_scenario::limits::NAME_CHARS_MAX;
use faultline_scenario::names::seats;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::ChecksSection;

use faultline_search::setup::SearchSetup;
use faultline_search::{Pass, Search, SearchError, SearchRequest, likely_promise};
use faultline_texts::text;

/// Default number of randomised schedules that the confirming search tries after all single faults.
const GUESSES: u32 = 100;

#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    /// The scenario to harden. It is run once unchanged. All other runs keep its administrative operations,
    /// such as a join, but not its faults.
    pub scenario: Scenario,
    pub cluster: usize,
    pub promises: Vec<Promise>,
    pub faults: FaultModel,
    /// The number of randomised schedules that the confirming search tries for each promise, after all single
    /// faults.
    pub guesses: u32,
}

/// Returns the promises to test by default: those in the scenario's checks that apply to the design. A drawn
/// design without checks promises that no acknowledged write is lost, and that 95 % of requests succeed.
pub fn default_promises(scenario: &Scenario, cluster: usize) -> Vec<Promise> {
    let design = Design::of(&scenario.clusters[cluster]);
    let mut promises = if design.kind == "design" && scenario.checks == ChecksSection::default() {
        vec![Promise::NoAcknowledgedWriteLost, Promise::Answered { percent: 95.0 }]
    } else {
        scenario.checks.promised().collect()
    };
    promises.retain(|promise| misfit(*promise, &design, &scenario.workload).is_none());
    if promises.is_empty() { vec![likely_promise(scenario, cluster)] } else { promises }
}

impl Request {
    pub fn new(scenario: Scenario, cluster: usize, promises: Vec<Promise>, faults: FaultModel) -> Request {
        Request { scenario, cluster, promises, faults, guesses: GUESSES }
    }

    pub(crate) fn check(&self) -> Result<(), SearchError> {
        if self.promises.is_empty() {
            return Err(SearchError::Model(text!("harden.no-promise").to_string()));
        }
        self.promises
            .iter()
            .try_for_each(|promise| Search::new(self.search(&self.scenario, *promise)).map(drop))
    }

    /// Builds the request for a full fault search of one promise in `scenario`, which may include fixes.
    pub fn search(&self, scenario: &Scenario, promise: Promise) -> SearchRequest {
        let search = SearchRequest::new(scenario.clone(), self.cluster, promise, self.faults.clone());
        SearchRequest { schedules: self.guesses, pass: Pass::Whole, ..search }
    }

    /// Returns a sentence that states the simulated duration of the test runs. The duration depends on the
    /// promise, and differs from the scenario's.
    pub fn describe_runs(&self) -> String {
        let setups = self
            .groups()
            .into_iter()
            .filter_map(|group| SearchSetup::new(&self.search(&self.scenario, group[0])).ok());
        let mut lengths = Vec::from_iter(setups.map(|setup| Unit::Ms.written(setup.longest_run_ms())));
        lengths.dedup();
        let or = text!("harden.or");
        text!("harden.lengths", count = lengths.len(), lengths = lengths.join(or))
    }

    /// Divides the promises into groups for which a search tries the same faults, in runs of the same length.
    pub(crate) fn groups(&self) -> Vec<Vec<Promise>> {
        let kind = |promise: Promise| match promise {
            Promise::Answered { .. } | Promise::Available { .. } | Promise::P99Below { .. } => Err(true),
            Promise::BackWithin { .. } | Promise::NeverOlderThan { .. } => Ok(promise),
            _ => Err(false),
        };
        let mut groups: Vec<Vec<Promise>> = Vec::new();
        for promise in self.promises.iter().copied() {
            match groups.iter_mut().find(|group| kind(group[0]) == kind(promise)) {
                Some(group) => group.extend((!group.contains(&promise)).then_some(promise)),
                None => groups.push(vec![promise]),
            }
        }
        groups
    }

    pub(crate) fn design(&self) -> Design {
        Design::of(&self.scenario.clusters[self.cluster])
    }

    pub(crate) fn design_with(&self, changes: &[Change]) -> Design {
        apply(&self.design(), changes, self.deadline_ms())
    }

    /// Returns the time by which fixes size their time-outs: the users' own, or down to half of it for a promise of speed.
    pub(crate) fn deadline_ms(&self) -> f64 {
        let timeout_ms = self.scenario.workload.timeout_ms;
        let limit = |promise: &Promise| if let Promise::P99Below { ms } = promise { *ms } else { timeout_ms };
        self.promises.iter().map(limit).fold(timeout_ms, f64::min).max(timeout_ms / 2.0)
    }

    /// Returns the changes that `is_wanted` accepts, except those whose target part would have been added or
    /// replaced by a rejected change.
    pub fn selected(&self, changes: &[Change], is_wanted: impl Fn(&Change) -> bool) -> Vec<Change> {
        let kind = |before: &[Change], part: &str| {
            self.design_with(before).drawn().parts.get(part).map(|part| part.kind())
        };
        let mut kept = Vec::new();
        for (index, change) in changes.iter().enumerate().filter(|(_, change)| is_wanted(change)) {
            if kept.len() == index || kind(&kept, &change.part) == kind(&changes[..index], &change.part) {
                kept.push(change.clone());
            }
        }
        kept
    }

    /// Returns the scenario with `changes` applied to its design.
    pub fn scenario_with(&self, changes: &[Change]) -> Scenario {
        match changes {
            [] => self.scenario.clone(),
            _ => with_design(&self.scenario, self.cluster, &self.design_with(changes)),
        }
    }

    /// Returns a scenario that compares the original design with the design after `changes`. It takes its
    /// faults and seed from the first of `runs` whose target nodes exist in both designs.
    pub fn side_by_side<'f>(
        &self,
        changes: &[Change],
        mut runs: impl Iterator<Item = &'f Trial>,
    ) -> Scenario {
        let (own, mut drawn) =
            (self.scenario.clusters[self.cluster].clone(), self.design_with(changes).drawn().clone());
        let name = String::from_iter(faultline_texts::name(own.name()).chars().take(NAME_CHARS_MAX / 2));
        drawn.name = text!("harden.with-fixes", name);
        let alone = |design| Scenario {
            clusters: vec![design],
            faults: Vec::new(),
            question: text!("harden.compare.question").to_string(),
            things_to_try: Vec::new(),
            ..self.scenario.without_draft()
        };
        let both = [alone(own), alone(cluster(drawn))];
        let has_node = |one: &Scenario, name: &String| {
            let design = Design::of(&one.clusters[0]);
            seats(&design, &one.workload).into_iter().any(|slot| design.node_name(slot) == *name)
        };
        let fits = |Trial { faults, .. }: &&Trial| {
            let mut nodes = faults.iter().flat_map(|one| one.fault.selectors()).flat_map(|side| &side.nodes);
            !faults.is_empty() && nodes.all(|name| both.iter().all(|one| has_node(one, name)))
        };
        let (faults, seed) =
            runs.find(fits).map_or((Vec::new(), self.scenario.seed), |run| (run.faults.clone(), run.seed));
        let [original, fixed] = both;
        Scenario { clusters: [original.clusters, fixed.clusters.clone()].concat(), faults, seed, ..fixed }
    }

    /// Returns the scenario with `changes` applied, or `None` if a promise can no longer be tested or the
    /// changes leave more parts without traffic.
    pub(crate) fn valid_with(&self, changes: &[Change]) -> Option<Scenario> {
        let scenario = self.scenario_with(changes);
        let setups =
            self.promises.iter().map(|promise| SearchSetup::new(&self.search(&scenario, *promise)).ok());
        let design = setups.collect::<Option<Vec<_>>>()?.pop()?.design;
        (design.flows(&scenario).idle.len() <= self.design().flows(&self.scenario).idle.len())
            .then_some(scenario)
    }
}
