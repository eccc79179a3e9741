//! Shrinks a failing input for as long as it still fails.
//!
//! This is delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE
//! TSE 28, 2002). It ends where no single step keeps the failure. Something quite different may still be
//! smaller.

use super::Schedule;
use super::plan::in_order;
use faultline_jobs::fingerprint;
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use serde::Serialize;
use std::collections::{BTreeSet, VecDeque};

/// The state of a shrinking search: the smallest failing input so far, and the smaller candidates left to
/// try. The caller runs the candidates.
pub struct Descent<T> {
    best: T,
    /// The remaining candidates, each with its index in the list that it came from.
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

    /// Returns the remaining shrink candidates, in the order in which to try them.
    pub fn steps(&self) -> impl Iterator<Item = &T> {
        self.steps.iter().map(|(_, step)| step)
    }

    /// Discards the next smaller input, because it does not reproduce the failure.
    pub fn reject(&mut self) {
        self.tried.extend(self.steps.pop_front().map(|(_, step)| fingerprint(&step)));
    }

    /// Adopts the next smaller input, because it reproduces the failure. `smaller` generates the new
    /// candidates from it.
    pub fn accept(&mut self, smaller: impl FnOnce(&T) -> Vec<T>) {
        let Some((place, step)) = self.steps.pop_front() else { return };
        self.tried.insert(fingerprint(&step));
        self.list(smaller(&step), place);
        self.best = step;
    }

    /// Queues new inputs to try while shrinking, starting at index `first`. Earlier ones resemble inputs that
    /// were just rejected, so they go last.
    fn list(&mut self, steps: Vec<T>, first: usize) {
        self.steps = steps.into_iter().enumerate().collect();
        self.steps.rotate_left(first.min(self.steps.len()));
        let mut seen = self.tried.clone();
        self.steps.retain(|(_, step)| seen.insert(fingerprint(step)));
    }
}

/// Returns every schedule that is one step smaller: with one fault removed, simplified, or halved in
/// duration.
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
        // Round the duration, because people read it.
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

/// Returns variants of a fault that are easier to understand or affect fewer nodes.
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

/// Returns variants of a partition side with one node removed, or a quarter of the nodes for a large side.
fn fewer(side: &Selector) -> Vec<Selector> {
    let without = |gone: &[String]| Selector {
        nodes: side.nodes.iter().filter(|node| !gone.contains(node)).cloned().collect(),
        ..side.clone()
    };
    side.nodes.chunks((side.nodes.len() / 4).max(1)).map(without).filter(|side| !side.is_empty()).collect()
}
