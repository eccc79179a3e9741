//! Traces harm to its causes.
//!
//! The world logs every call and answer. At the end of each interval, a sample of the requests that failed, were slow
//! or read stale data is followed through that log ([`call_tree`]), and the rest of the log is dropped. [`requests`]
//! and [`data`] name the mechanism at the end of each path, [`suspects`] the fault, and [`blame`] counts them.
//! [`end`] finds what stopped the harm. [`outages`], [`saturation`] and [`unattended`] report events for the story.

pub mod blame;
mod call_tree;
pub mod cause;
mod data;
pub mod end;
mod lag;
pub mod lock_waits;
mod node_history;
mod outages;
mod overload;
mod redundancy;
mod requests;
mod saturation;
pub(crate) mod status;
mod suspects;
mod unattended;
pub(crate) mod waiting_views;

use crate::building::view::ClusterView;
use crate::measuring::harm::Sample;
use crate::measuring::injected::InjectedFault;
use crate::measuring::simulation::Simulation;
use crate::measuring::{log_backlog, view_counts};
use blame::{Blame, Traced};
use call_tree::{CallTree, HopFilter, Window};
use cause::{Cause, Effect};
use data::{LostWrites, UsualAges};
use faultline_describe::activity::Activity;
use faultline_engine::SimDuration;
use faultline_measure::recorder::Counts;
use faultline_scenario::kind::Kind;
use node_history::NodeHistory;
use outages::Outages;
use saturation::Saturation;
use std::mem::{replace, take};
use std::rc::Rc;
use unattended::Unattended;

/// The longest interval between two diagnoses. Each bucket of the time series also ends one.
pub(crate) const INTERVAL_MAX: SimDuration = SimDuration::from_ms(250);
/// Number of retries per request at or above which retries count as a retry storm.
const STORM_RETRIES: f64 = 0.5;
/// Users notice a p99 latency that has grown by this factor, and by at least this many milliseconds.
const SLOWER: (f64, f64) = (3.0, 10.0);

/// What is known of a cluster when a request is explained.
#[derive(Clone, Copy)]
pub(crate) struct Diagnosis<'a> {
    view: ClusterView<'a>,
    faults: &'a [Rc<InjectedFault>],
    history: &'a NodeHistory,
    /// The causes that have been found before.
    causes: &'a [Cause],
    timeout: SimDuration,
    is_retry_storm: bool,
}

/// The observers that diagnose the harm in one cluster.
#[derive(Clone)]
pub(crate) struct Diagnostics {
    pub blame: Blame,
    lost: LostWrites,
    usual_ages: UsualAges,
    /// The age of the oldest stale read up to the last interval.
    oldest: SimDuration,
    history: NodeHistory,
    /// The largest backlog of a counting service's log before any fault.
    usual_lag: u64,
    /// The counts of requests and of retries at the end of the last interval.
    counts: Counts,
    retries: u64,
    /// The requests and the retries of about the last second.
    recent: (f64, f64),
    outages: Outages,
    saturation: Saturation,
    unattended: Unattended,
    /// The users' request timeout.
    pub timeout: SimDuration,
}

impl Diagnostics {
    pub fn new(timeout: SimDuration) -> Diagnostics {
        Diagnostics {
            blame: Blame::default(),
            lost: LostWrites::default(),
            usual_ages: UsualAges::default(),
            oldest: SimDuration::ZERO,
            history: NodeHistory::default(),
            usual_lag: 0,
            counts: Counts::default(),
            retries: 0,
            recent: (0.0, 0.0),
            outages: Outages::new(),
            saturation: Saturation::default(),
            unattended: Unattended::default(),
            timeout,
        }
    }

    pub fn diagnosis<'a>(&'a self, simulation: &'a Simulation) -> Diagnosis<'a> {
        let (requests, retries) = self.recent;
        Diagnosis {
            view: simulation.view(),
            faults: &simulation.watcher.harm.faults,
            history: &self.history,
            causes: &self.blame.causes,
            timeout: self.timeout,
            is_retry_storm: retries > 0.0 && retries >= STORM_RETRIES * requests,
        }
    }

    /// Explains the harm of the interval that has just ended, and drops the hops of the requests that have ended.
    pub fn end_interval(&mut self, simulation: &mut Simulation) {
        simulation.note_ended_faults();
        let harm = &mut simulation.watcher.harm;
        let (failed, stale, slowest) =
            (take(&mut harm.failed).0, take(&mut harm.stale).0, harm.slowest.take());
        let (view, counts) = (simulation.view(), simulation.recorder().counts);
        let counts = counts.since(&replace(&mut self.counts, counts));
        self.history.observe(view);
        self.count_retries(view, counts.invoked);
        if counts.lost_writes > 0 {
            self.lost = self.with_new_losses(simulation);
        }
        let slow = slowest.and_then(|sample| Some((sample, unusual_p99_ms(simulation, &sample)?)));
        if counts.failures() + counts.stale_reads > 0 || slow.is_some() {
            let mut found = self.trace(simulation, &counts, [&failed, &stale], slow);
            // The oldest read need not be among the samples, but its age is the one that reports give.
            let oldest = simulation.recorder().stale_age_max;
            if replace(&mut self.oldest, oldest) < oldest {
                let of_reads = found.iter_mut().filter(|traced| traced.effect == Effect::StaleReads);
                if let Some(traced) = of_reads.max_by(|one, other| one.peak.total_cmp(&other.peak)) {
                    traced.peak = oldest.as_ms_f64();
                }
            }
            for traced in found {
                if let Some((_, age)) = traced
                    .sample
                    .and_then(|sample| sample.missed)
                    .filter(|_| simulation.watcher.harm.faults.is_empty())
                {
                    self.usual_ages.add(traced.finding.mechanism, age);
                }
                self.blame.add(view, traced);
            }
        }
        let open = Vec::from_iter(view.clients().flat_map(|client| view.node(client).open_operations()));
        let mut filter = HopFilter::of_open(&open);
        simulation.retain_hops(|hop| filter.selects(hop));
    }

    /// Returns the causes of all writes that are lost by now.
    pub fn causes_of_losses(&self, simulation: &Simulation) -> Vec<Cause> {
        self.with_new_losses(simulation).causes
    }

    fn with_new_losses(&self, simulation: &Simulation) -> LostWrites {
        let mut lost = self.lost.clone();
        if let Some((ledger, _)) = simulation.ledger() {
            self.diagnosis(simulation).count_losses(ledger.losses(), &mut lost);
        }
        lost
    }

    fn count_retries(&mut self, view: ClusterView, requests: u64) {
        let gauges = view.nodes().map(|(_, node)| node.gauges());
        let retries: u64 = gauges.filter_map(|gauges| gauges.call_retries.or(gauges.query_retries)).sum();
        let more = retries.saturating_sub(replace(&mut self.retries, retries));
        let kept = (1.0 - self.history.interval().as_ms_f64() / 1e3).max(0.0);
        self.recent = (self.recent.0 * kept + requests as f64, self.recent.1 * kept + more as f64);
    }

    /// Explains each sample.
    fn trace(
        &self,
        simulation: &Simulation,
        counts: &Counts,
        [failed, stale]: [&[Sample]; 2],
        slow: Option<(Sample, f64)>,
    ) -> Vec<Traced> {
        let diagnosis = self.diagnosis(simulation);
        let samples = failed.iter().chain(stale).chain(slow.iter().map(|(sample, _)| sample));
        let mut filter = HopFilter::of(samples.map(|sample| &sample.done));
        let hops =
            Vec::from_iter(simulation.world().hops().iter().filter(|hop| filter.selects(hop)).copied());
        let calls = |sample: &Sample| CallTree::of(sample, &hops, diagnosis);
        let mut found = Vec::new();
        for (sample, count) in shares(failed, counts.failures()) {
            let finding = diagnosis.failure(&calls(sample).critical_path(sample), sample.done.key);
            found.push(Traced { effect: Effect::Failures, finding, sample: Some(*sample), count, peak: 0.0 });
        }
        for (sample, count) in shares(stale, counts.stale_reads) {
            let finding = diagnosis.stale_read(sample, &calls(sample), &self.lost.causes, &self.usual_ages);
            let peak = sample.missed.map_or(0.0, |(_, age)| age.as_ms_f64());
            found.push(Traced { effect: Effect::StaleReads, finding, sample: Some(*sample), count, peak });
        }
        if let Some((sample, peak)) = slow {
            let finding = diagnosis.delay(&calls(&sample).critical_path(&sample), sample.done.key);
            let finding = finding.filter(|finding| finding.fault.is_some());
            found.extend(finding.map(|finding| Traced {
                effect: Effect::Slowness,
                finding,
                sample: Some(sample),
                count: 1,
                peak,
            }));
        }
        found
    }

    /// Runs the observers at the end of a time bucket, with that bucket's CPU utilization and request counts.
    /// `overdue_views` is the number of events that an aggregator should have counted by now.
    pub fn end_bucket(
        &mut self,
        simulation: &mut Simulation,
        loads: &[f32],
        counts: &Counts,
        bucket: SimDuration,
        overdue_views: u64,
    ) {
        self.observe_backlogs(simulation, overdue_views);
        self.blame.publish();
        let now = simulation.world().now();
        let mut saturation = take(&mut self.saturation);
        let notable = saturation.observe(self.diagnosis(simulation), loads, bucket);
        self.saturation = saturation;
        let (view, watcher) = simulation.view_and_watcher();
        let cause =
            self.blame.cause_within(now, bucket).filter(|(_, cause)| cause.effect == Effect::Failures);
        self.outages.observe(watcher, now, counts.ok, cause, bucket);
        notable.into_iter().for_each(|notable| watcher.report(now, notable));
        self.unattended.observe_primaries(view, watcher, bucket);
        self.unattended.observe_balancers(view, watcher, bucket);
    }

    /// Explains the harm since the last bucket, at the end of a run that ends within one.
    pub fn end_run(&mut self, simulation: &mut Simulation) {
        self.end_interval(simulation);
        self.blame.publish();
    }

    fn observe_backlogs(&mut self, simulation: &Simulation, overdue_views: u64) {
        let view = simulation.view();
        let (design, now) = (&view.blueprint.design, view.now());
        if design.parts_of(Kind::Workers).next().is_none() {
            return;
        }
        let behind = log_backlog::backlogs(view, now);
        let logs = if behind.is_empty() { Vec::new() } else { log_backlog::logs_now(view) };
        let logs = logs.into_iter().filter(|(log, _)| behind.contains(log));
        let mut waiting = Vec::from_iter(logs.map(|(log, now)| (log, now.written - now.done)));
        let audited = view.blueprint.audited().map(|audited| audited.workers);
        let counted =
            audited.or(design.parts_of(Kind::Workers).next()).and_then(|workers| design.source_of(workers));
        let uncounted = overdue_views.max(self.uncounted_views(simulation));
        waiting
            .extend(counted.filter(|log| uncounted > 0 && !behind.contains(log)).map(|log| (log, uncounted)));
        for (channel, events) in waiting {
            if let Some(finding) = self.diagnosis(simulation).lag_of(channel, Window { from: now, to: now }) {
                self.blame.add(
                    view,
                    Traced { effect: Effect::Backlog, finding, sample: None, count: 1, peak: events as f64 },
                );
            }
        }
    }

    /// Returns the number of views that wait in a counting service, if it is unusual. Its workers have a backlog
    /// between their batches even without a fault.
    fn uncounted_views(&mut self, simulation: &Simulation) -> u64 {
        let view = simulation.view();
        let Some(service) =
            simulation.recorder().service.as_ref().filter(|_| view.blueprint.service.is_some())
        else {
            return 0;
        };
        let lag = view_counts::log_lag(view);
        if simulation.watcher.harm.faults.is_empty() {
            self.usual_lag = self.usual_lag.max(lag);
            return 0;
        }
        let cannot_store = view.running_nodes().any(|(node, role)| {
            use Activity::{Backpressure, CannotWriteRows, Spilling};
            role.gauges().assigned_partitions.is_some()
                && matches!(
                    role.activity(view.time(node)),
                    Some(Backpressure { .. } | Spilling { .. } | CannotWriteRows { .. })
                )
        });
        match () {
            () if cannot_store => service.compared.missing.max(lag),
            () if lag as f64 > self.recent.0.max(2.0 * self.usual_lag as f64).max(20.0) => lag,
            () => 0,
        }
    }
}

/// Divides a total evenly among samples.
fn shares(samples: &[Sample], total: u64) -> impl Iterator<Item = (&Sample, u64)> {
    let each = move |place: u64| (total + place) / samples.len() as u64;
    samples.iter().zip((0..).map(each)).filter(|(_, count)| *count > 0)
}

/// Returns the last second's p99 latency in ms, if it and a request's latency are far above the p99 before the faults.
fn unusual_p99_ms(simulation: &Simulation, slowest: &Sample) -> Option<f64> {
    let before =
        simulation.watcher.harm.faults.iter().map(|fault| fault.p99_before_ms).find(|ms| *ms > 0.0)?;
    let is_unusual = |ms: &f64| *ms >= (SLOWER.0 * before).max(before + SLOWER.1);
    Some(slowest.at.since(slowest.done.invoked).as_ms_f64()).filter(is_unusual)?;
    Some(simulation.recent_p99_ms()).filter(is_unusual)
}
