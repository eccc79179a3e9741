//! A schedule as instructions: "cut the replica off, then 500 ms later crash the primary".

use super::Schedule;
use super::stage::Stage;
use faultline_quantity::Unit;
use faultline_scenario::design::Content;
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::names::Post;
use faultline_texts::text;

/// All faults in their order, as a clause.
pub fn steps(stage: &Stage, faults: &Schedule) -> String {
    let mut said = faults.first().map_or(String::new(), |first| step(stage, first, true));
    for pair in faults.windows(2) {
        let (step, after_ms) = (step(stage, &pair[1], false), libm::round(pair[1].at_ms - pair[0].at_ms));
        said = match after_ms {
            0.0 => text!("search.step.and", before = said, step),
            _ => text!("search.step.then", before = said, time = Unit::Ms.written(after_ms), step),
        };
    }
    said
}

fn step(stage: &Stage, scheduled: &ScheduledFault, is_first: bool) -> String {
    let time = Unit::Ms.written(scheduled.for_ms.unwrap_or_default());
    // After the first fault, another server may be the primary.
    let who = |nodes: &Selector| if is_first { with_roles(stage, nodes) } else { nodes.describe() };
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

/// The machines that stand in the zone which a schedule hits first, as a sentence; none if it hits no zone.
pub fn zone_hit(stage: &Stage, faults: &Schedule) -> Option<String> {
    let zone = faults
        .iter()
        .filter_map(|one| one.fault.selectors().first().copied())
        .find(|side| !side.zones.is_empty())?;
    let machines: Vec<_> = stage.directory.machines(zone).iter().collect();
    Some(text!("search.zone", zone = zone.describe(), machines = with_roles(stage, &stage.named(&machines))))
}

/// Names of nodes. A server that has replicas, or is one, is called so.
fn with_roles(stage: &Stage, nodes: &Selector) -> String {
    let called = |name: &String| {
        let node = stage.directory.find(name)?;
        match (stage.post(node), &stage.design.parts[usize::from(stage.part(node))].content) {
            (Post::Mysql { member, .. }, Content::Database(sql)) if sql.replicas > 0 => {
                Some(text!("search.step.server", is_primary = member == 1, name))
            }
            _ => None,
        }
    };
    let names = nodes.nodes.iter().map(|name| called(name).unwrap_or_else(|| name.clone()));
    Selector { nodes: names.collect(), ..nodes.clone() }.describe()
}
