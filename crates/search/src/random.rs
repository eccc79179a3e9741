//! Random fault schedules, and random mutations of a schedule.

use super::Schedule;
use super::setup::{SearchSetup, end_ms, fault_between};
use faultline_engine::{NodeId, Stream};
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::fault_model::Kind;

/// Returns a schedule whose fault count, kinds, nodes, times and durations are drawn uniformly. The fault
/// model may reject it.
pub fn drawn(setup: &SearchSetup, rng: &mut Stream) -> Schedule {
    (0..=rng.below(setup.model.in_all)).map(|_| timed(setup, rng)).collect()
}

/// Returns a copy of a schedule with one fault moved, resized, replaced or added.
pub fn varied(setup: &SearchSetup, schedule: &Schedule, rng: &mut Stream) -> Schedule {
    let mut schedule = schedule.clone();
    let place = rng.below(schedule.len() as u32) as usize;
    let old = schedule[place].clone();
    let for_ms = end_ms(&old) - old.at_ms;
    match rng.below(5) {
        0 => {
            let by_ms = (rng.unit() - 0.5) * one_of(&[10.0, 400.0, 6_000.0], rng);
            schedule[place] = setup.timed(old.fault, old.at_ms + by_ms, for_ms);
        }
        1 => schedule[place] = setup.timed(old.fault, old.at_ms, for_ms * (0.2 + 2.0 * rng.unit())),
        2 => schedule[place].fault = fault(setup, rng),
        // Add a fault during the old one, or while the design recovers from it.
        number => {
            let at_ms =
                if number == 3 { old.at_ms + for_ms * rng.unit() } else { end_ms(&old) + 200.0 * rng.unit() };
            let fault = fault(setup, rng);
            let for_ms = setup.longest_ms(&fault) * rng.unit();
            schedule.push(setup.timed(fault, at_ms, for_ms));
        }
    }
    schedule
}

fn timed(setup: &SearchSetup, rng: &mut Stream) -> ScheduledFault {
    let (length, start, fault) = (rng.unit(), rng.unit(), fault(setup, rng));
    let longest_ms = setup.longest_ms(&fault);
    let for_ms = setup.model.shortest_ms + (longest_ms - setup.model.shortest_ms) * length;
    let until_ms = setup.until_ms + (longest_ms - setup.usual_ms);
    let at_ms = setup.from_ms + (until_ms - for_ms - setup.from_ms) * start;
    setup.timed(fault, libm::floor(at_ms), for_ms)
}

fn fault(setup: &SearchSetup, rng: &mut Stream) -> FaultSpec {
    let kind = one_of(&setup.model.kinds, rng);
    let is_at_client = kind == Kind::Clock && !setup.client_clocks.is_empty() && rng.chance(0.5);
    let node = one_of(if is_at_client { &setup.client_clocks } else { &setup.targets }, rng);
    let strength = rng.unit();
    if !kind.has_sides() || setup.model.zones {
        return match setup.fault(kind, node, &[], strength) {
            FaultSpec::SlowMachine { nodes, factor } if rng.chance(0.3) => {
                FaultSpec::SlowDisk { nodes, factor }
            }
            fault => fault,
        };
    }
    let is_at_provider = !setup.providers.is_empty() && rng.chance(0.3);
    let (one, other) = if is_at_provider {
        (setup.named(&[one_of(&setup.providers, rng)]), Selector::all())
    } else {
        sides(setup, node, rng)
    };
    let is_turned = kind != Kind::Cut && rng.chance(0.5);
    fault_between(kind, if is_turned { (other, one) } else { (one, other) }, strength)
}

/// Draws the two sides of a partition: a node against the rest, a zone against the rest, a single link, or
/// two halves.
fn sides(setup: &SearchSetup, node: NodeId, rng: &mut Stream) -> (Selector, Selector) {
    let others: Vec<NodeId> =
        setup.directory.machines(&Selector::all()).iter().filter(|other| *other != node).collect();
    match rng.below(4) {
        0 => setup.zone_and_rest(node),
        1 if !others.is_empty() => (setup.named(&[node]), setup.named(&[one_of(&others, rng)])),
        2 => {
            let (mut own, rest): (Vec<_>, Vec<_>) =
                others.iter().partition(|other| setup.targets.contains(other) && rng.chance(0.5));
            own.push(node);
            (setup.named(&own), setup.named(&rest))
        }
        _ => (setup.named(&[node]), Selector::all()),
    }
}

fn one_of<T: Copy>(choices: &[T], rng: &mut Stream) -> T {
    choices[rng.below(choices.len() as u32) as usize]
}
