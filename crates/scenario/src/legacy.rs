//! Adjusts the inferred meanings of a file's wires where they depend on its workload.

use crate::design::{Content, Design};
use crate::kind::is_basic;
use crate::meaning::{Meaning, Operations};
use crate::schema::{ClusterSection, Scenario};
use crate::validate::validate;

/// Keeps older designs working as before. Before `notify` existed, a log always took the writes. An older
/// design in which nothing reads the logged data would now be inferred as `notify`, so its wire is given
/// `instead` explicitly.
pub(crate) fn keep_legacy_meanings(scenario: &mut Scenario) {
    if scenario.workload.requests.is_empty() {
        return;
    }
    for index in 0..scenario.clusters.len() {
        let design = Design::of(&scenario.clusters[index]);
        let is_former = design.wires.iter().all(|wire| {
            let (from, to) = design.ends(wire);
            is_basic(from, to)
                && !wire.is_fixed
                && wire.fan_out.is_none()
                && wire.into.is_none()
                && wire.on.is_none()
                && wire.share.is_none()
        });
        let is_log = |part: usize| matches!(design.parts[part].content, Content::EventLog(_));
        let told = design
            .wires
            .iter()
            .filter(|wire| is_former && wire.meaning == Meaning::Notifies && is_log(wire.to));
        let told: Vec<[&str; 2]> =
            told.map(|wire| [wire.from, wire.to].map(|end| design.parts[end].key.as_str())).collect();
        if told.is_empty() {
            continue;
        }
        let mut former = scenario.clone();
        if let ClusterSection::Design(drawn) = &mut former.clusters[index] {
            let wires = drawn.wires.iter_mut().filter(|wire| told.contains(&[&wire.from, &wire.to]));
            wires.for_each(|wire| wire.meaning = Some(Meaning::Instead));
        }
        if validate(&Scenario {
            clusters: vec![former.clusters[index].clone()],
            faults: Vec::new(),
            script: None,
            ..former.clone()
        })
        .is_ok()
        {
            *scenario = former;
        }
    }
}

/// Returns the scenario with the wires of users who never write restricted to reads, if that makes it valid. A wire
/// is otherwise taken to carry writes, and those may conflict with a log or queue.
pub(super) fn with_read_only_users(scenario: &Scenario) -> Option<Scenario> {
    let mut restricted = scenario.clone();
    crate::violation::check_ranges("", scenario).ok().filter(|()| scenario.script.is_none())?;
    for cluster in &mut restricted.clusters {
        let design = Design::of(cluster);
        let ClusterSection::Design(drawn) = cluster else { continue };
        for users in design.users_that_only_read(&scenario.workload) {
            let asking =
                design.called_by(users).filter(|wire| wire.meaning == Meaning::Asks && wire.on.is_none());
            for ends in asking.map(|wire| [users, wire.to].map(|end| &design.parts[end].key)) {
                let wires = drawn.wires.iter_mut().filter(|wire| [&wire.from, &wire.to] == ends);
                wires.for_each(|wire| wire.on = Some(Operations::Reads));
            }
        }
    }
    (restricted != *scenario && validate(&restricted).is_ok()).then_some(restricted)
}
