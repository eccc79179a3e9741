//! Attributes failed requests to [root causes](super::root_cause).
//!
//! A request fails some time after it began to wait, and the fault may be over by then. So every time bucket
//! in which something is wrong gets a diagnosis, and failures are attributed to the last cause that was seen
//! while they waited. Failures that continue without a pause after a fault, as during an election, belong to
//! that fault. Other failures get a cause from their [symptoms](super::symptoms).

use super::root_cause::Diagnosis;
use crate::building::view::ClusterView;
use crate::measuring::trouble::{RootCause, Trouble};
use faultline_engine::{SimDuration, SimTime};
use faultline_measure::recorder::Counts;
use faultline_workload::operation::Cause;

/// Maximum number of root causes of failure that are kept for one run.
const CAUSES_MAX: usize = 64;
/// Number of retries per request at or above which retries count as a retry storm.
const STORM_RETRIES: f64 = 0.5;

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

#[derive(Clone, Default)]
pub(crate) struct Blame {
    /// All root causes, in the order in which they were first seen.
    all: Vec<Blamed>,
    latest: usize,
    /// When failures were last attributed to the latest cause.
    failed_at: Option<SimTime>,
    retries: u64,
    pub is_retry_storm: bool,
}

impl Blamed {
    /// Whether `cause` is the same problem as this cause. A node's start-up after a crash or a kill belongs
    /// to that crash or kill.
    fn covers(&self, cause: &RootCause) -> bool {
        let (own, other) = (self.cause.trouble, cause.trouble);
        let is_aftermath = other == Trouble::Starting && matches!(own, Trouble::Dead | Trouble::Killed);
        self.cause.node == cause.node && (own.name() == other.name() || is_aftermath)
    }
}

impl Blame {
    /// All causes of waiting and failure so far, in the order in which they were first seen.
    pub fn all(&self) -> &[Blamed] {
        &self.all
    }

    /// Returns the root cause with the most failed requests. `None` if no request has failed.
    pub fn most_blamed(&self) -> Option<&Blamed> {
        self.all
            .iter()
            .filter(|blamed| blamed.failures > 0)
            .min_by_key(|blamed| std::cmp::Reverse(blamed.failures))
    }

    /// Returns the root cause of the requests that failed within the last `span`, if any did.
    pub fn cause_within(&self, now: SimTime, span: SimDuration) -> Option<&RootCause> {
        let is_recent = self.failed_at.is_some_and(|at| now.since(at) <= span);
        self.all.get(self.latest).filter(|_| is_recent).map(|blamed| &blamed.cause)
    }

    /// Attributes the failed requests of the last time bucket to a root cause, and returns its index in
    /// [`all`](Self::all).
    pub fn observe(
        &mut self,
        view: ClusterView,
        loads: &[f32],
        (counts, error): (&Counts, Option<Cause>),
        patience: SimDuration,
    ) -> Option<usize> {
        let gauges = view.nodes().map(|(_, node)| node.gauges());
        let retries: u64 = gauges.filter_map(|gauges| gauges.call_retries.or(gauges.query_retries)).sum();
        let more = retries.saturating_sub(std::mem::replace(&mut self.retries, retries));
        self.is_retry_storm = more > 0 && more as f64 >= STORM_RETRIES * counts.invoked as f64;
        let is_any_down = || view.world.node_ids().any(|node| view.world.body(node).is_down());
        if counts.failures() == 0 && view.world.active_faults().is_empty() && !is_any_down() {
            return None;
        }
        let diagnosis = Diagnosis { view, loads, is_retry_storm: self.is_retry_storm };
        let now = view.world.now();
        let Blame { all, latest, failed_at, .. } = self;
        let is_recent = |blamed: &Blamed| now.since(blamed.until) <= patience;
        // The backlog of a fault saturates nodes for a moment afterwards.
        let has_fault =
            all.get(*latest).is_some_and(|blamed| is_recent(blamed) && !blamed.cause.trouble.is_of_load());
        // A retry storm outlasts its fault, and becomes a separate cause once the fault is over.
        let is_aftermath = |cause: &RootCause| {
            let is_storm = cause.trouble == Trouble::RetryStorm && view.world.active_faults().is_empty();
            has_fault && cause.trouble.is_of_load() && !is_storm
        };
        let mut cause = diagnosis.root_cause().filter(|cause| !is_aftermath(cause));
        if cause.is_none() && counts.failures() > 0 && !all.get(*latest).is_some_and(is_recent) {
            let goes_on =
                failed_at.is_some_and(|at| now.since(at) <= patience) && error != Some(Cause::TimedOut);
            cause = match all.get(*latest).filter(|_| goes_on && !error.is_some_and(Cause::is_conflict)) {
                Some(blamed) if !blamed.cause.trouble.is_of_load() => Some(blamed.cause.clone()),
                _ => diagnosis
                    .erred_within(patience)
                    .or_else(|| diagnosis.restarted_within(patience))
                    .or_else(|| diagnosis.cause_of(error?)),
            };
        }
        if let Some(cause) = cause {
            // One cut separates many nodes, and is one cause.
            let is_same_cut = |blamed: &Blamed| {
                let is_of_links = matches!(cause.trouble, Trouble::CutOff { .. } | Trouble::BadLink { .. });
                is_of_links && is_recent(blamed) && blamed.cause.trouble.name() == cause.trouble.name()
            };
            let known = all.iter().position(|blamed| blamed.covers(&cause) || is_same_cut(blamed));
            // When the list is full, reuse a cause of the same kind, or else the latest.
            let similar =
                || all.iter().position(|blamed| blamed.cause.trouble.name() == cause.trouble.name());
            let known = known.or_else(|| (all.len() == CAUSES_MAX).then(|| similar().unwrap_or(*latest)));
            *latest = known.unwrap_or(all.len());
            if known.is_none() {
                all.push(Blamed { cause: cause.clone(), since: now, until: now, failures: 0 });
            }
            let blamed = &mut all[*latest];
            blamed.until = now;
            // Users soon switch to other nodes. A cut between servers lasts, and so describes the cause
            // better.
            let is_of_users = |cause: &RootCause| matches!(cause.trouble, Trouble::CutOff { from } if view.node(from).profile().is_client);
            if is_of_users(&blamed.cause) && !is_of_users(&cause) {
                blamed.cause = cause.clone();
            }
            // The description follows the current state until a failure is attributed to it.
            if blamed.failures == 0 && blamed.cause.node == cause.node {
                blamed.cause = RootCause { trouble: blamed.cause.trouble, ..cause };
            }
        }
        let blamed = all.get_mut(*latest).filter(|blamed| is_recent(blamed) && counts.failures() > 0)?;
        blamed.failures += counts.failures();
        *failed_at = Some(now);
        Some(*latest)
    }
}
