//! Makes something smaller for as long as it still goes wrong.
//!
//! This is delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28, 2002).
//! It ends where no single step keeps the failure. Something quite different may still be smaller.

use super::Schedule;
use super::plan::in_order;
use faultline_engine::random::name_hash;
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use serde::Serialize;
use std::collections::{BTreeSet, VecDeque};

/// The smallest failing thing so far, and the steps from it that are still to be tried. Its owner runs them.
pub struct Descent<T> {
    best: T,
    /// Each step with its place in the list that it came from.
    steps: VecDeque<(usize, T)>,
    tried: BTreeSet<u64>,
}

impl<T: Serialize> Descent<T> {
    pub fn new(best: T, steps: Vec<T>) -> Descent<T> {
        let mut descent =
            Descent { tried: BTreeSet::from([fingerprint(&best)]), best, steps: VecDeque::new() };
        descent.list(steps, 0);
        descent
    }

    pub fn best(&self) -> &T {
        &self.best
    }

    /// The steps that are left, the next first.
    pub fn steps(&self) -> impl Iterator<Item = &T> {
        self.steps.iter().map(|(_, step)| step)
    }

    /// The next step does not go wrong.
    pub fn reject(&mut self) {
        self.tried.extend(self.steps.pop_front().map(|(_, step)| fingerprint(&step)));
    }

    /// The next step goes wrong too. `smaller` lists the steps from there.
    pub fn accept(&mut self, smaller: impl FnOnce(&T) -> Vec<T>) {
        let Some((place, step)) = self.steps.pop_front() else { return };
        self.tried.insert(fingerprint(&step));
        self.list(smaller(&step), place);
        self.best = step;
    }

    /// Steps of the kinds that have just failed will hardly do now: they come last.
    fn list(&mut self, steps: Vec<T>, first: usize) {
        self.steps = steps.into_iter().enumerate().collect();
        self.steps.rotate_left(first.min(self.steps.len()));
        let mut seen = self.tried.clone();
        self.steps.retain(|(_, step)| seen.insert(fingerprint(step)));
    }
}

/// A hash by which something that was tried is recognised.
pub fn fingerprint(tried: &impl Serialize) -> u64 {
    name_hash(&serde_json::to_string(tried).expect("it is JSON"))
}

/// Every schedule that is one step smaller: a fault less, a simpler fault, or a fault of half the length.
pub fn smaller_schedules(faults: &Schedule, shortest_ms: f64) -> Vec<Schedule> {
    let mut all = Vec::new();
    let mut replace = |place: usize, by: Option<ScheduledFault>| {
        let mut smaller = faults.clone();
        smaller.splice(place..=place, by);
        in_order(&mut smaller);
        all.push(smaller);
    };
    (0..faults.len()).rev().for_each(|place| replace(place, None));
    for (place, old) in faults.iter().enumerate() {
        simpler(&old.fault)
            .into_iter()
            .for_each(|fault| replace(place, Some(ScheduledFault { fault, ..old.clone() })));
    }
    for (place, old) in faults.iter().enumerate() {
        let Some(for_ms) = old.for_ms.filter(|ms| *ms > shortest_ms) else { continue };
        // People read these times.
        let unit_ms = if for_ms >= 2_000.0 { 500.0 } else { 1.0 };
        let half_ms = (libm::ceil(for_ms / 2.0 / unit_ms) * unit_ms).max(shortest_ms);
        let first_half = ScheduledFault { for_ms: Some(half_ms), ..old.clone() };
        replace(place, Some(first_half.clone()));
        if faults.len() > 1 {
            replace(place, Some(ScheduledFault { at_ms: old.at_ms + (for_ms - half_ms), ..first_half }));
        }
    }
    all
}

/// Faults that are easier to understand, or hit fewer nodes.
fn simpler(fault: &FaultSpec) -> Vec<FaultSpec> {
    let cut =
        |one: &Selector, other: &Selector| FaultSpec::Partition { groups: vec![one.clone(), other.clone()] };
    match fault {
        FaultSpec::Crash { nodes, disk_lost: true } | FaultSpec::Pause { nodes } => {
            vec![FaultSpec::Crash { nodes: nodes.clone(), disk_lost: false }]
        }
        FaultSpec::SlowMachine { nodes, .. } | FaultSpec::SlowDisk { nodes, .. } => {
            vec![FaultSpec::Pause { nodes: nodes.clone() }]
        }
        FaultSpec::OneWayCut { from, to } | FaultSpec::Loss { from, to, .. } => {
            vec![if from.all { cut(to, from) } else { cut(from, to) }]
        }
        FaultSpec::Partition { groups } if groups.len() == 2 => {
            let ones = fewer(&groups[0]).into_iter().map(|one| cut(&one, &groups[1]));
            ones.chain(fewer(&groups[1]).iter().map(|other| cut(&groups[0], other))).collect()
        }
        _ => Vec::new(),
    }
}

/// A side of a cut without one of its nodes; of many nodes, without a quarter.
fn fewer(side: &Selector) -> Vec<Selector> {
    let without = |gone: &[String]| Selector {
        nodes: side.nodes.iter().filter(|node| !gone.contains(node)).cloned().collect(),
        ..side.clone()
    };
    side.nodes.chunks((side.nodes.len() / 4).max(1)).map(without).filter(|side| !side.is_empty()).collect()
}
