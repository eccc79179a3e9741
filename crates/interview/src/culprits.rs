//! Identifies the parts responsible for a missed requirement, from the report of the failing run.

use super::facts::{list, number};
use super::metric::Metric;
use super::question::Requirement;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::seats;
use faultline_scenario::promise::Promise;
use faultline_search::Schedule;
use faultline_search::setup::SearchSetup;
use serde_json::Value;
use std::collections::BTreeSet;

/// A design, and the report of one of its runs.
struct Evidence<'a> {
    scenario: &'a Scenario,
    design: Design,
    report: &'a Value,
}

/// Returns the keys of the parts responsible for what a requirement measures in the full-load run.
pub fn of_figure(requirement: &Requirement, scenario: &Scenario, report: &Value) -> Vec<String> {
    let run = Evidence { scenario, design: Design::of(&scenario.clusters[0]), report };
    let is_about = |metrics: &[Metric]| requirement.reads(metrics);
    run.keys(match () {
        () if is_about(&[Metric::Cost, Metric::KeepsEvents]) => Vec::new(),
        () if is_about(&[Metric::Staleness, Metric::SessionGuarantees]) => run.serving_old_data(),
        () if is_about(&[Metric::LostWrites, Metric::WrongTotals, Metric::Transactions]) => run.losing(),
        () if is_about(&[Metric::WrongCalls, Metric::Background, Metric::FanOut]) => {
            run.design.parts_of(Kind::Workers).chain(run.miscopied()).collect()
        }
        () if is_about(&[Metric::Answers]) => run.failing().into_iter().collect(),
        () => Vec::from_iter(run.failing().or_else(|| run.part_of(&report["forecast"]["first"]["node"]))),
    })
}

/// Returns the keys of the components to blame for a violated guarantee: those that the faults hit, and those
/// where the damage shows.
pub fn of_break(promise: Promise, stage: &SearchSetup, faults: &Schedule, report: &Value) -> Vec<String> {
    let run = Evidence { scenario: &stage.scenario, design: stage.design.clone(), report };
    // A zone has a node of nearly every part, and the far side of a cut is everything else.
    let sides = faults.iter().filter_map(|one| one.fault.selectors().first().copied());
    let hit = sides.flat_map(|side| &side.nodes).filter_map(|name| stage.directory.find(name));
    let damaged = match promise {
        _ if promise.is_about_answers() => run.failing().into_iter().collect(),
        Promise::NeverOlderThan { .. } | Promise::Linearizable => run.serving_old_data(),
        _ => [run.losing(), run.miscopied()].concat(),
    };
    run.keys(
        hit.map(|node| usize::from(stage.part(node)))
            .chain(damaged)
            .chain(within_zone(stage, faults))
            .collect(),
    )
}

/// Returns the parts whose machines all lie in a zone that the fault schedule hits.
fn within_zone(stage: &SearchSetup, faults: &Schedule) -> Vec<usize> {
    let sides = faults.iter().filter_map(|one| one.fault.selectors().first().copied());
    let hit = Vec::from_iter(
        sides.filter(|side| !side.zones.is_empty()).map(|zone| stage.directory.machines(zone)),
    );
    let is_within = |part: &usize| {
        let own = Vec::from_iter(stage.nodes().filter(|node| usize::from(stage.part(*node)) == *part));
        hit.iter().any(|zone| own.iter().all(|node| zone.contains(*node)))
    };
    (0..stage.design.parts.len()).filter(is_within).collect()
}

impl Evidence<'_> {
    fn keys(&self, parts: Vec<usize>) -> Vec<String> {
        let drawn =
            BTreeSet::from_iter(parts).into_iter().filter(|part| self.design.kind_of(*part) != Kind::Users);
        drawn.map(|part| self.design.parts[part].key.clone()).collect()
    }

    fn part_of(&self, node: &Value) -> Option<usize> {
        let slots = seats(&self.design, &self.scenario.workload);
        slots.into_iter().find(|slot| *node == self.design.node_name(*slot)).map(|slot| slot.part.into())
    }

    fn stores(&self) -> impl Iterator<Item = usize> {
        (0..self.design.parts.len()).filter(|part| self.design.is_store(*part))
    }

    /// Returns the index of the part that caused the most failures.
    fn failing(&self) -> Option<usize> {
        let worst = list(&self.report["root_causes"]).max_by_key(|cause| cause["failures"].as_u64())?;
        self.part_of(&worst["node"])
    }

    fn losing(&self) -> Vec<usize> {
        let losers =
            Vec::from_iter(list(&self.report["losses"]).filter_map(|loss| self.part_of(&loss["node"])));
        let has_anomaly = self.report["transactions"]["anomalies"]
            .as_object()
            .is_some_and(|all| all.values().any(|count| number(count) > 0.0));
        if losers.is_empty() && has_anomaly { self.stores().collect() } else { losers }
    }

    /// Returns the components whose derived data, such as a search index, lacks a write or applied one twice.
    fn miscopied(&self) -> Vec<usize> {
        let wrong = list(&self.report["copies"]["each"])
            .filter(|copy| number(&copy["missing"]) + number(&copy["twice"]) > 0.0);
        wrong.filter_map(|copy| self.design.parts.iter().position(|part| copy["part"] == part.key)).collect()
    }

    /// Returns the parts to blame for stale reads: the caches if they served most of them, otherwise the
    /// stores and the workers that write to them.
    fn serving_old_data(&self) -> Vec<usize> {
        let caches = [Kind::Cache, Kind::Cdn].into_iter().flat_map(|kind| self.design.parts_of(kind));
        let is_plain = |part: &usize| !self.design.is_store(*part);
        let caches = Vec::from_iter(caches.filter(is_plain));
        let is_of_caches =
            2.0 * number(&self.report["stale_reads_from_cache"]) >= number(&self.report["stale_reads"]);
        if is_of_caches && !caches.is_empty() {
            return caches;
        }
        let writers = self.design.parts_of(Kind::Workers).filter(|workers| self.design.is_writer(*workers));
        // An object store always answers with the latest write.
        self.stores()
            .filter(|store| self.design.kind_of(*store) != Kind::ObjectStore)
            .chain(writers)
            .collect()
    }
}
