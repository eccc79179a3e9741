//! Describes a fault schedule as instructions: "cut the replica off, then 500 ms later crash the primary".

use super::Schedule;
use super::setup::SearchSetup;
use faultline_quantity::Unit;
use faultline_scenario::design::Content;
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::names::NodeRole;
use faultline_texts::text;

/// Describes all faults of a schedule in order, as one clause.
pub fn steps(setup: &SearchSetup, faults: &Schedule) -> String {
    let mut story = faults.first().map_or(String::new(), |first| step(setup, first, true));
    for pair in faults.windows(2) {
        let (step, after_ms) = (step(setup, &pair[1], false), libm::round(pair[1].at_ms - pair[0].at_ms));
        story = match after_ms {
            0.0 => text!("search.step.and", before = story, step),
            _ => text!("search.step.then", before = story, time = Unit::Ms.written(after_ms), step),
        };
    }
    story
}

fn step(setup: &SearchSetup, scheduled: &ScheduledFault, is_first: bool) -> String {
    let time = Unit::Ms.written(scheduled.for_ms.unwrap_or_default());
    // After the first fault, another server may be the primary.
    let who = |nodes: &Selector| if is_first { with_roles(setup, nodes) } else { nodes.describe() };
    match &scheduled.fault {
        FaultSpec::Crash { nodes, disk_lost } => {
            text!("search.step.crash", who = who(nodes), time, is_disk_lost = disk_lost)
        }
        FaultSpec::Kill { nodes } => text!("search.step.kill", who = who(nodes), time),
        FaultSpec::Pause { nodes } => text!("search.step.pause", who = who(nodes), time),
        FaultSpec::SlowMachine { nodes, factor } => text!("search.step.slow", who = who(nodes), factor, time),
        FaultSpec::SlowDisk { nodes, factor } => {
            text!("search.step.slow-disk", who = who(nodes), factor, time)
        }
        FaultSpec::Partition { groups } if groups.len() == 2 => {
            text!("search.step.cut", who = who(&groups[0]), others = who(&groups[1]), time)
        }
        FaultSpec::OneWayCut { from, to } => {
            text!("search.step.one-way", from = who(from), to = who(to), time)
        }
        FaultSpec::Loss { from, to, probability } => {
            text!(
                "search.step.loss",
                share = Unit::Share.written(*probability),
                from = who(from),
                to = who(to),
                time
            )
        }
        FaultSpec::ClockSkew { nodes, offset_ms } => {
            text!(
                "search.step.clock",
                who = who(nodes),
                offset = Unit::Ms.written(offset_ms.abs()),
                is_ahead = *offset_ms > 0.0,
                time
            )
        }
        FaultSpec::ClockDrift { nodes, rate } => text!("search.step.drift", who = who(nodes), rate, time),
        FaultSpec::LoadSpike { factor } => text!("search.step.spike", factor, time),
        other => other.describe(),
    }
}

/// Returns a sentence listing the machines in the first zone that a schedule hits, or `None` if it hits no
/// zone.
pub fn zone_hit(setup: &SearchSetup, faults: &Schedule) -> Option<String> {
    let zone = faults
        .iter()
        .filter_map(|one| one.fault.selectors().first().copied())
        .find(|side| !side.zones.is_empty())?;
    let machines: Vec<_> = setup.directory.machines(zone).iter().collect();
    Some(text!("search.zone", zone = zone.describe(), machines = with_roles(setup, &setup.named(&machines))))
}

/// Lists node names, labelling replicated database servers as primary or replica.
fn with_roles(setup: &SearchSetup, nodes: &Selector) -> String {
    let called = |name: &String| {
        let node = setup.directory.find(name)?;
        match (setup.post(node), &setup.design.parts[usize::from(setup.part(node))].content) {
            (NodeRole::Mysql { member, .. }, Content::Database(sql)) if sql.replicas > 0 => {
                Some(text!("search.step.server", is_primary = member == 1, name))
            }
            _ => None,
        }
    };
    let names = nodes.nodes.iter().map(|name| called(name).unwrap_or_else(|| name.clone()));
    Selector { nodes: names.collect(), ..nodes.clone() }.describe()
}
