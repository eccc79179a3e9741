//! Records the traced harm of a run, and aggregates it by [cause](Cause).
//!
//! The harm of each interval is divided evenly among its traced samples, and stored as [`Observation`]s. When
//! a caller asks for the causes, each observation is [attributed](super::necessity) to a fault or to none.
//! Findings with the same effect, fault and mechanism then merge into one cause, even if they come from
//! different nodes.

use super::cause::{Cause, Effect, Example, Finding, Mechanism, Role};
use super::necessity::{Judge, Judgement, Trial};
use crate::building::view::ClusterView;
use crate::measuring::harm::Sample;
use crate::measuring::harm_series::Measure;
use crate::measuring::trouble::RootCause;
use faultline_engine::{PagedVec, SimDuration, SimTime};
use faultline_workload::operation::ServedBy;
use std::rc::Rc;

/// Maximum number of causes of one run. Further harm is added to the latest cause of its effect.
const CAUSES_MAX: usize = 256;
/// A cause's example request is normally its sample with this number. Earlier samples were often already in flight when
/// the fault began.
const EXAMPLE_SAMPLE: u32 = 8;
/// A failed request is the better example of a cause if it took more than this many times as long as another.
const EXAMPLE_LATENCY_RATIO: u64 = 10;

/// A root cause, with the number of failed requests that are attributed to it.
#[derive(Clone, Debug, PartialEq)]
pub struct Blamed {
    pub cause: RootCause,
    /// When the cause was first seen.
    pub since: SimTime,
    /// When the cause was last seen.
    pub until: SimTime,
    /// Number of requests that failed or got no answer because of this cause.
    pub failures: u64,
}

/// A cause being accumulated, with the state needed to merge further samples into it.
#[derive(Clone)]
pub(crate) struct Tally {
    pub cause: Cause,
    /// Whether a hard fault directly hit the requests or the writes.
    pub is_direct_hit: bool,
    samples: u32,
    /// The example request's latency, and whether a cache served it.
    example: (SimDuration, bool),
}

/// An amount of one kind of harm within one time bucket, with its candidate explanations.
#[derive(Clone)]
pub(crate) struct Observation {
    pub measure: Measure,
    pub bucket: usize,
    pub count: u64,
    /// One candidate explanation for each suspected fault, followed by one that assumes no fault.
    pub explanations: Vec<Tally>,
}

/// The diagnosed causes of a run's harm, and the faults whose responsibility is still undecided.
#[derive(Clone, Default)]
pub(crate) struct Causes {
    /// All causes, in order of first occurrence.
    pub all: Vec<Cause>,
    /// The root causes of failed and slow requests, each with its time span and number of failures.
    pub blamed: Vec<Blamed>,
    /// Faults whose responsibility for the most recent harm is still undecided. That harm is not counted in
    /// any cause.
    pub pending: Vec<usize>,
    /// The fault-free explanation of the latest failure whose attribution is still undecided.
    pub pending_failure: Option<Cause>,
}

/// All observations of a run, ordered by time bucket.
#[derive(Clone, Default)]
pub(crate) struct Observations {
    closed: PagedVec<Rc<Observation>>,
    /// The observations of the current time bucket.
    open: Vec<Observation>,
}

impl Tally {
    pub(super) fn new(finding: Finding, effect: Effect, at: SimTime, count: u64) -> Tally {
        let (refused_by, is_direct_hit) = (finding.refused_by, finding.is_direct_hit);
        let refusals = refused_by.map(|service| (service, count));
        let cause = Cause { count, refusals, last_sent: at, ..finding.into_cause(effect, at) };
        Tally { cause, is_direct_hit, samples: 1, example: Default::default() }
    }

    /// Makes a traced request the cause's example.
    pub fn show(&mut self, Sample { done, at, .. }: &Sample) {
        (self.cause.last_sent, self.cause.example) =
            (done.invoked, Some(Example { id: done.id, ended: *at }));
        self.example = (at.since(done.invoked), done.served_by == ServedBy::Cache);
    }

    /// Returns the key by which causes are merged. A fault that affects several parts by the same mechanism
    /// is one cause, but each overloaded part is a separate cause.
    fn key(&self, view: ClusterView) -> (Effect, Option<usize>, Mechanism, Option<usize>) {
        let cause = &self.cause;
        let is_local = cause.effect != Effect::LostWrites
            && (cause.fault.is_none()
                || cause.root.trouble.is_of_load()
                || cause.effect == Effect::StaleReads);
        let channel = cause.peer.filter(|_| cause.mechanism.is_lag());
        let part = channel.or(is_local.then_some(cause.root.node)).map(|node| view.part_of(node));
        (cause.effect, cause.fault, cause.mechanism, part)
    }

    fn absorb(&mut self, view: ClusterView, later: &Tally) {
        if later.cause.example.is_some() && (self.cause.example.is_none() || self.prefers_example_of(later)) {
            (self.cause.example, self.example) = (later.cause.example, later.example);
        }
        self.samples = self.samples.saturating_add(later.samples);
        let (cause, new) = (&mut self.cause, &later.cause);
        for node in &new.nodes {
            cause.nodes.extend((!cause.nodes.contains(node)).then_some(*node));
        }
        // A coordinator that waits for the node is a more informative peer than a client.
        if new.peer.is_some_and(|peer| {
            cause.mechanism == Mechanism::SlowDetection && view.part_of(peer) == view.part_of(new.root.node)
        }) {
            cause.peer = new.peer;
        }
        if let Some((service, count)) = new.refusals {
            cause.refusals.get_or_insert((service, 0)).1 += count;
        }
        // Requests that fail after the end of the run must not extend the harm's duration.
        let is_afterwards = new.after_end == new.count && cause.after_end < cause.count;
        let last = if is_afterwards { new.last_sent } else { new.last };
        (cause.count, cause.after_end) = (cause.count + new.count, cause.after_end + new.after_end);
        (cause.first, cause.last) = (cause.first.min(new.first), cause.last.max(last));
        if new.peak > cause.peak {
            (cause.peak, cause.before_ms) = (new.peak, new.before_ms);
        }
        (cause.data, cause.last_sent) =
            (cause.data.filter(|_| cause.data == new.data), cause.last_sent.max(new.last_sent));
    }

    fn prefers_example_of(&self, later: &Tally) -> bool {
        let ((SimDuration(own), is_cached), (SimDuration(other), is_other_cached)) =
            (self.example, later.example);
        // Only a read that reaches the store proves that the store has lost the write.
        if self.cause.mechanism == Mechanism::ReadAfterLoss && is_cached != is_other_cached {
            return is_cached;
        }
        match self.cause.effect {
            Effect::LostWrites => false,
            Effect::Failures if own.max(other) > EXAMPLE_LATENCY_RATIO * own.min(other) => other > own,
            _ => self.samples < EXAMPLE_SAMPLE,
        }
    }

    /// Returns a copy of this tally, scaled down to `count` requests.
    fn part(&self, count: u64) -> Tally {
        let mut part = self.clone();
        let cause = &mut part.cause;
        cause.after_end = cause.after_end * count / cause.count.max(1);
        cause.refusals.iter_mut().for_each(|(_, refused)| *refused = count.min(*refused));
        cause.count = count;
        part
    }
}

impl Observation {
    pub fn suspects(&self) -> impl Iterator<Item = usize> {
        self.explanations.iter().filter_map(|tally| tally.cause.fault)
    }

    pub fn explanation_by(&self, fault: usize) -> Option<&Tally> {
        self.explanations.iter().find(|tally| tally.cause.fault == Some(fault))
    }

    pub fn without_fault(&self) -> &Tally {
        &self.explanations[self.explanations.len() - 1]
    }

    pub fn is_direct_hit(&self) -> bool {
        self.explanations.iter().any(|tally| tally.is_direct_hit)
    }

    pub fn is_direct_hit_by(&self, fault: usize) -> bool {
        self.explanation_by(fault).is_some_and(|tally| tally.is_direct_hit)
    }
}

impl Observations {
    pub fn add(&mut self, view: ClusterView, new: Observation) {
        let keys = |seen: &Observation| {
            let keys = seen.explanations.iter().map(|tally| (tally.key(view), tally.is_direct_hit));
            (seen.measure, seen.bucket, Vec::from_iter(keys))
        };
        let key = keys(&new);
        let Some(known) = self.open.iter_mut().find(|known| keys(known) == key) else {
            return self.open.push(new);
        };
        known.count += new.count;
        known.explanations.iter_mut().zip(&new.explanations).for_each(|(own, new)| own.absorb(view, new));
    }

    /// Raises the age of the stalest sampled read to that of a staler one which was not sampled. Reads of a similar age
    /// most likely have the same cause.
    pub fn raise_staleness(&mut self, age_ms: f64) {
        let all = self.closed().chain(&self.open).enumerate();
        let stale = all.filter(|(_, seen)| matches!(seen.measure, Measure::StaleReads(_)));
        let age = |seen: &Observation| seen.without_fault().cause.peak;
        let Some((index, _)) = stale.max_by(|(_, one), (_, other)| age(one).total_cmp(&age(other))) else {
            return;
        };
        let closed = self.closed.len();
        let stalest = self.closed.get_mut(index).map_or_else(|| &mut self.open[index - closed], Rc::make_mut);
        stalest.explanations.iter_mut().for_each(|tally| tally.cause.peak = age_ms);
    }

    pub fn close_bucket(&mut self) {
        self.open.drain(..).for_each(|seen| self.closed.push(Rc::new(seen)));
    }

    pub fn closed(&self) -> impl Iterator<Item = &Observation> {
        self.closed.iter().map(|seen| &**seen)
    }

    pub fn open(&self) -> &[Observation] {
        &self.open
    }
}

/// Attributes each observation to a fault or to none, and aggregates them by cause. `observations` must be
/// ordered by time bucket.
pub(crate) fn causes(view: ClusterView, trial: &Trial, observations: &[&Observation]) -> Causes {
    let (judge, mut sums, mut pending) = (Judge::new(trial, observations), Aggregator::default(), Vec::new());
    let mut pending_failure = None;
    for seen in observations {
        let mut usual = seen.count;
        match judge.judge(seen) {
            Judgement::Baseline => {}
            Judgement::Pending(fault) => {
                pending.extend((!pending.contains(&fault)).then_some(fault));
                if matches!(seen.measure, Measure::Failures(_)) {
                    pending_failure = Some(seen.without_fault().cause.clone());
                }
                continue;
            }
            Judgement::Blamed { explanation, fault, share, others } => {
                let mut blamed = explanation.part(sums.rounded(share * seen.count as f64).min(seen.count));
                (blamed.cause.fault, usual) = (Some(fault), usual - blamed.cause.count);
                sums.add(view, blamed, &others);
            }
        }
        // Slowness is relative to the latency before the faults, so it counts only if a fault caused it.
        if !matches!(seen.measure, Measure::Slowness(_)) {
            sums.add(view, seen.without_fault().part(usual), &[]);
        }
    }
    let all = Vec::from_iter(sums.tallies.into_iter().map(with_other_faults));
    let blamed = |cause: &Cause| Blamed {
        cause: cause.root.clone(),
        since: cause.first,
        until: cause.last,
        failures: if cause.effect == Effect::Failures { cause.count } else { 0 },
    };
    let blamed = all.iter().filter(|cause| cause.is_of_requests()).map(blamed).collect();
    Causes { all, blamed, pending, pending_failure }
}

/// A cause's contributing faults and their roles, each with the amount of harm for which the fault had that
/// role.
type OtherFaults = Vec<((usize, Role), u64)>;

#[derive(Default)]
struct Aggregator {
    tallies: Vec<(Tally, OtherFaults)>,
    /// The accumulated rounding error.
    remainder: f64,
}

impl Aggregator {
    /// Rounds a fractional count, and carries the error into the next call, since most observations count
    /// only one or two.
    fn rounded(&mut self, count: f64) -> u64 {
        let rounded = (count + self.remainder + 0.5).floor();
        self.remainder += count - rounded;
        rounded as u64
    }

    fn add(&mut self, view: ClusterView, new: Tally, others: &[(usize, Role)]) {
        let (count, key) = (new.cause.count, new.key(view));
        if count == 0 {
            return;
        }
        let is_full = self.tallies.len() >= CAUSES_MAX;
        let known = self.tallies.iter().rposition(|(own, _)| own.key(view) == key).or_else(|| {
            self.tallies.iter().rposition(|(own, _)| is_full && own.cause.effect == new.cause.effect)
        });
        let index = known.unwrap_or(self.tallies.len());
        match known {
            Some(index) => self.tallies[index].0.absorb(view, &new),
            None => self.tallies.push((new, Vec::new())),
        }
        let counted = &mut self.tallies[index].1;
        for other in others {
            match counted.iter_mut().find(|(known, _)| known == other) {
                Some((_, sum)) => *sum += count,
                None => counted.push((*other, count)),
            }
        }
    }
}

/// Finishes a cause by listing the other faults that contributed to more than half of its harm.
fn with_other_faults((Tally { cause, .. }, others): (Tally, OtherFaults)) -> Cause {
    let major = others.into_iter().filter(|(_, count)| 2 * count > cause.count);
    let other_faults = Vec::from_iter(major.map(|(other, _)| other));
    Cause { other_faults, ..cause }
}
