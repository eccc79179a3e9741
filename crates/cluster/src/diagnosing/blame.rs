//! Counts harm by its [cause](super::cause::Cause).
//!
//! The harm of each interval is divided evenly among its traced samples. Findings with the same effect, fault and
//! mechanism are one cause, at however many nodes they are made.

use super::cause::{Cause, Effect, Example, Finding, Mechanism};
use crate::building::view::ClusterView;
use crate::measuring::harm::Sample;
use crate::measuring::trouble::RootCause;
use faultline_engine::{SimDuration, SimTime};
use faultline_workload::operation::ServedBy;
use std::cmp::Reverse;
use std::rc::Rc;

/// Maximum number of causes that are kept for one run. Further harm is added to the latest cause of its effect.
const CAUSES_MAX: usize = 256;
/// The number of the sample that stays as a cause's example. The first ones were under way when the fault began.
const EXAMPLE: u32 = 8;
/// A failed request that took this many times as long as another shows more of their cause.
const LONGER: u64 = 10;

/// A root cause, with the number of failed requests that are attributed to it.
#[derive(Clone, Debug, PartialEq)]
pub struct Blamed {
    pub cause: RootCause,
    /// When the cause was first and last seen.
    pub since: SimTime,
    pub until: SimTime,
    /// Number of requests that failed or got no answer because of this cause.
    pub failures: u64,
}

/// A finding, with the request that was traced, the number of requests that it stands for, and its worst value.
pub(super) struct Traced {
    pub effect: Effect,
    pub finding: Finding,
    pub sample: Option<Sample>,
    pub count: u64,
    pub peak: f64,
}

#[derive(Clone, Default)]
pub(crate) struct Blame {
    /// All causes in the order in which they were first seen, and the number of samples of each.
    pub(super) causes: Vec<Cause>,
    samples: Vec<u32>,
    /// For each cause, how long its example took, and whether a cache answered it.
    examples: Vec<(SimDuration, bool)>,
    /// The causes as of the end of the last bucket, so that their counts are those of the page's other figures.
    published: Rc<Vec<Cause>>,
    blamed: Rc<Vec<Blamed>>,
    has_news: bool,
}

impl Blame {
    pub fn causes(&self) -> &[Cause] {
        &self.published
    }

    /// All causes of waiting and failure so far, in the order in which they were first seen.
    pub fn all(&self) -> &[Blamed] {
        &self.blamed
    }

    /// Returns the root cause with the most failed requests. `None` if no request has failed.
    pub fn most_blamed(&self) -> Option<&Blamed> {
        self.all().iter().filter(|blamed| blamed.failures > 0).min_by_key(|blamed| Reverse(blamed.failures))
    }

    /// Returns the main cause of the requests that failed, or else were slow, within the last `span`, with its index.
    pub fn cause_within(&self, now: SimTime, span: SimDuration) -> Option<(usize, &Cause)> {
        let is_recent = |(_, cause): &(usize, &Cause)| is_of_requests(cause) && now.since(cause.last) <= span;
        self.causes()
            .iter()
            .enumerate()
            .filter(is_recent)
            .min_by_key(|(_, cause)| (cause.effect, Reverse(cause.count)))
    }

    pub(super) fn add(&mut self, view: ClusterView, Traced { effect, finding, sample, count, peak }: Traced) {
        let at = sample.map_or(view.now(), |sample| sample.at);
        let refused_by = finding.refused_by;
        let new = finding.into_cause(effect, at);
        // One fault that reaches several parts in the same way is one cause. Each overloaded part is its own.
        let part = |cause: &Cause| {
            let is_local = cause.fault.is_none()
                || cause.root.trouble.is_of_load()
                || cause.effect == Effect::StaleReads;
            let channel = cause.peer.filter(|_| cause.mechanism.is_lag());
            channel.or(is_local.then_some(cause.root.node)).map(|node| view.part_of(node))
        };
        let key = |cause: &Cause| (cause.effect, cause.fault, cause.mechanism, part(cause));
        let known = self.causes.iter().rposition(|cause| key(cause) == key(&new));
        let similar = || self.causes.iter().rposition(|cause| cause.effect == effect);
        let place = known
            .or_else(|| similar().filter(|_| self.causes.len() >= CAUSES_MAX))
            .unwrap_or(self.causes.len());
        if place == self.causes.len() {
            self.causes.push(new.clone());
            self.samples.push(0);
            self.examples.push((SimDuration::ZERO, false));
        }
        let cause = &mut self.causes[place];
        for node in new.nodes.into_iter().filter(|_| known.is_some()) {
            cause.nodes.extend((!cause.nodes.contains(&node)).then_some(node));
        }
        // A coordinator that waits for a node tells more than a client that does.
        if new.peer.is_some_and(|peer| {
            cause.mechanism == Mechanism::SlowDetection && view.part_of(peer) == view.part_of(new.root.node)
        }) {
            cause.peer = new.peer;
        }
        if let Some(service) = refused_by {
            cause.refusals.get_or_insert((service, 0)).1 += count;
        }
        (cause.count, cause.peak) = (cause.count + count, cause.peak.max(peak));
        (cause.first, cause.last) = (cause.first.min(at), cause.last.max(at));
        cause.last_sent = cause.last_sent.max(sample.map_or(at, |sample| sample.done.invoked));
        self.samples[place] = self.samples[place].saturating_add(1);
        let time = |sample: &Sample| sample.at.since(sample.done.invoked);
        let is_cached = |sample: &Sample| sample.done.served_by == ServedBy::Cache;
        let is_better = |sample: &Sample| {
            let (SimDuration(other), was_cached) = self.examples[place];
            // Only a read that reaches the store shows that the write is gone from there.
            if cause.mechanism == Mechanism::ReadAfterLoss && is_cached(sample) != was_cached {
                return was_cached;
            }
            let own = time(sample).0;
            match effect == Effect::Failures && own.max(other) > LONGER * own.min(other) {
                true => own > other,
                false => self.samples[place] <= EXAMPLE,
            }
        };
        if let Some(sample) = sample.filter(is_better).or(sample.filter(|_| cause.example.is_none())) {
            self.examples[place] = (time(&sample), is_cached(&sample));
            cause.example = Some(Example { id: sample.done.id, ended: sample.at });
        }
        self.has_news = true;
    }

    pub(super) fn publish(&mut self) {
        if !std::mem::take(&mut self.has_news) {
            return;
        }
        let blamed = |cause: &Cause| Blamed {
            cause: cause.root.clone(),
            since: cause.first,
            until: cause.last,
            failures: if cause.effect == Effect::Failures { cause.count } else { 0 },
        };
        self.blamed = Rc::new(self.causes.iter().filter(|cause| is_of_requests(cause)).map(blamed).collect());
        self.published = Rc::new(self.causes.clone());
    }
}

fn is_of_requests(cause: &Cause) -> bool {
    matches!(cause.effect, Effect::Failures | Effect::Slowness)
}
