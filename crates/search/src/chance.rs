//! Schedules by chance, and small changes of a schedule.

use super::Schedule;
use super::stage::{Stage, end_ms, fault_between};
use faultline_engine::{NodeId, Stream};
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::fault_model::Kind;

/// A schedule in which number, kinds, nodes, times and lengths of faults are drawn evenly. The model may not allow it.
pub fn drawn(stage: &Stage, dice: &mut Stream) -> Schedule {
    (0..=dice.below(stage.model.in_all)).map(|_| timed(stage, dice)).collect()
}

/// A schedule with one fault moved, made longer or shorter, exchanged or added.
pub fn varied(stage: &Stage, schedule: &Schedule, dice: &mut Stream) -> Schedule {
    let mut schedule = schedule.clone();
    let place = dice.below(schedule.len() as u32) as usize;
    let old = schedule[place].clone();
    let for_ms = end_ms(&old) - old.at_ms;
    match dice.below(5) {
        0 => {
            let by_ms = (dice.unit() - 0.5) * one_of(&[10.0, 400.0, 6_000.0], dice);
            schedule[place] = stage.timed(old.fault, old.at_ms + by_ms, for_ms);
        }
        1 => schedule[place] = stage.timed(old.fault, old.at_ms, for_ms * (0.2 + 2.0 * dice.unit())),
        2 => schedule[place].fault = fault(stage, dice),
        // While it lasts, or while the design recovers from it.
        number => {
            let at_ms = if number == 3 {
                old.at_ms + for_ms * dice.unit()
            } else {
                end_ms(&old) + 200.0 * dice.unit()
            };
            schedule.push(stage.timed(fault(stage, dice), at_ms, stage.model.longest_ms * dice.unit()));
        }
    }
    schedule
}

fn timed(stage: &Stage, dice: &mut Stream) -> ScheduledFault {
    let for_ms = stage.model.shortest_ms + (stage.model.longest_ms - stage.model.shortest_ms) * dice.unit();
    let at_ms = stage.from_ms + (stage.until_ms - for_ms - stage.from_ms) * dice.unit();
    stage.timed(fault(stage, dice), libm::floor(at_ms), for_ms)
}

fn fault(stage: &Stage, dice: &mut Stream) -> FaultSpec {
    let kind = one_of(&stage.model.kinds, dice);
    let is_at_client = kind == Kind::Clock && !stage.client_clocks.is_empty() && dice.chance(0.5);
    let node = one_of(if is_at_client { &stage.client_clocks } else { &stage.targets }, dice);
    let strength = dice.unit();
    if !kind.has_sides() || stage.model.zones {
        return match stage.fault(kind, node, &[], strength) {
            FaultSpec::SlowMachine { nodes, factor } if dice.chance(0.3) => {
                FaultSpec::SlowDisk { nodes, factor }
            }
            fault => fault,
        };
    }
    let is_at_provider = !stage.providers.is_empty() && dice.chance(0.3);
    let (one, other) = if is_at_provider {
        (stage.named(&[one_of(&stage.providers, dice)]), Selector::all())
    } else {
        sides(stage, node, dice)
    };
    let is_turned = kind != Kind::Cut && dice.chance(0.5);
    fault_between(kind, if is_turned { (other, one) } else { (one, other) }, strength)
}

/// The sides of a cut: a node and all others, a zone and all others, one link, or two halves.
fn sides(stage: &Stage, node: NodeId, dice: &mut Stream) -> (Selector, Selector) {
    let others: Vec<NodeId> =
        stage.directory.machines(&Selector::all()).iter().filter(|other| *other != node).collect();
    match dice.below(4) {
        0 => stage.zone_and_rest(node),
        1 if !others.is_empty() => (stage.named(&[node]), stage.named(&[one_of(&others, dice)])),
        2 => {
            let (mut own, rest): (Vec<_>, Vec<_>) =
                others.iter().partition(|other| stage.targets.contains(other) && dice.chance(0.5));
            own.push(node);
            (stage.named(&own), stage.named(&rest))
        }
        _ => (stage.named(&[node]), Selector::all()),
    }
}

fn one_of<T: Copy>(choices: &[T], dice: &mut Stream) -> T {
    choices[dice.below(choices.len() as u32) as usize]
}
