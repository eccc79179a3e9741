//! Attributes harm to faults by comparing the run with counterfactual runs ([`SecondRun`]), which omit some
//! of the faults.
//!
//! Tracing a request yields an [`Observation`]: one candidate explanation for each fault on the request's
//! path, and one that assumes no fault. These rules choose among them:
//!
//! 1. A single hard fault that directly hit the request is responsible, if the load is steady and such harm
//!    did not occur before. An ordinary crash therefore needs no counterfactual run.
//! 2. Harm that also occurs in a fault-free run is not attributed to any fault.
//! 3. The rest is attributed to a *necessary* fault, without which there is clearly less harm. If there is
//!    none, as when a node is both dead and partitioned, it is attributed to a *sufficient* fault, which
//!    causes such harm alone.
//!
//! Random draws diverge between runs, so a difference counts only beyond a tolerance. An attribution reads
//! the runs only up to [`EVIDENCE_WINDOW`] after the harm, and stays pending while that evidence is incomplete and
//! inconclusive. An attribution therefore never changes as the run continues.

use super::blame::{Observation, Tally};
use super::cause::{Mechanism, Role};
use crate::measuring::harm_series::{HarmSeries, Measure};
use crate::measuring::injected::InjectedFault;
use faultline_engine::{SimDuration, SimTime};
use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

/// Length of the evidence window. Runs are compared over this long before the harm, and an attribution waits
/// for this long after it.
const EVIDENCE_WINDOW: SimDuration = SimDuration::from_ms(2_000);
/// Harm within this time plus the request timeout after the end of a hard fault is attributed to that fault
/// without a counterfactual run.
const RECOVERY: SimDuration = SimDuration::from_ms(5_000);
/// Maximum number of faults that are tested as causes although they do not appear in the request's trace.
const BYSTANDERS_MAX: usize = 3;
/// Margin by which one count must exceed another to be significant: this many Poisson standard deviations,
/// plus this fraction of the smaller count.
const COUNT_TOLERANCE: (f64, f64) = (3.0, 0.05);
/// Factor by which one level, such as a latency or a backlog, must exceed another to be significant.
const LEVEL_TOLERANCE: f64 = 1.5;
/// Factor by which one latency must exceed another to be significant, if a promised limit lies between them.
const PROMISED_LEVEL_TOLERANCE: f64 = 1.15;
/// A fraction of harm below this is rounded to 0, and one within this of 1 is rounded to 1.
const NEGLIGIBLE: f64 = 0.2;
/// The time that a counterfactual run covers is rounded up to a multiple of this, so that later observations can
/// reuse the run.
const STRIDE: SimDuration = SimDuration::from_ms(2_000);

/// Runs a counterfactual simulation with only the faults that a predicate accepts, up to a given time, and
/// returns its harm.
pub(crate) type SecondRun<'a> = &'a dyn Fn(&dyn Fn(usize) -> bool, SimTime) -> HarmSeries;

/// Which faults a counterfactual run includes. Faults that only lower the load are always included.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Faults {
    None,
    Only(usize),
    AllBut(usize),
}

pub(super) enum Judgement<'o> {
    /// The harm would have occurred without any fault.
    Baseline,
    /// There is not yet enough evidence to decide whether this fault is responsible.
    Pending(usize),
    Blamed {
        explanation: &'o Tally,
        fault: usize,
        /// The fraction of the harm that would not have occurred without faults.
        share: f64,
        others: Vec<(usize, Role)>,
    },
}

/// The inputs for attributing harm to faults: a run's faults, its harm over time, and a way to rerun it.
pub(crate) struct Trial<'a> {
    pub faults: &'a [Rc<InjectedFault>],
    pub harm: &'a HarmSeries,
    /// The time up to which `harm` is complete.
    pub until: SimTime,
    pub is_over: bool,
    pub is_load_steady: bool,
    pub timeout: SimDuration,
    /// The lowest limit on the p99 latency that the scenario promises.
    pub promised_p99_ms: Option<f64>,
    /// Runs counterfactual simulations. `None` if the run cannot be repeated with faults omitted, in which
    /// case the traces alone decide.
    pub second_run: Option<SecondRun<'a>>,
}

pub(super) struct Judge<'a> {
    trial: &'a Trial<'a>,
    /// The observations to attribute, ordered by time bucket.
    observations: &'a [&'a Observation],
    /// Cache of counterfactual runs, each with the number of time buckets that it covers.
    runs: RefCell<Vec<(Faults, usize, HarmSeries)>>,
}

impl<'a> Judge<'a> {
    pub fn new(trial: &'a Trial<'a>, observations: &'a [&'a Observation]) -> Judge<'a> {
        Judge { trial, observations, runs: RefCell::default() }
    }

    pub fn judge(&self, seen: &'a Observation) -> Judgement<'a> {
        let blamed = |fault: usize, share: f64, others: Vec<(usize, Role)>| {
            let explanation = seen.explanation_by(fault).unwrap_or(seen.without_fault());
            Judgement::Blamed { explanation, fault, share, others }
        };
        let is_trace_only = self.trial.second_run.is_none();
        if let Some(fault) = seen.suspects().find(|fault| is_trace_only || self.is_obvious(seen, *fault)) {
            return blamed(fault, 1.0, Vec::new());
        }
        let bystanders = self.bystanders(seen);
        let candidates = Vec::from_iter(seen.suspects().chain(bystanders.iter().copied()));
        let Some(&first) = candidates.first().filter(|_| !is_trace_only && !self.is_baseline_staleness(seen))
        else {
            return Judgement::Baseline;
        };
        let is_complete =
            self.trial.is_over || self.horizon(seen) == seen.bucket + 1 + self.evidence_buckets(seen);
        if !is_complete && seen.is_direct_hit() && self.baseline_failures(seen) > 0.0 {
            return Judgement::Pending(first);
        }
        let share = self.excess_share(seen);
        if share == 0.0 {
            return Judgement::Baseline;
        }
        let others = |fault: usize, role: Role| {
            let others = candidates.iter().copied().filter(|other| *other != fault);
            let has_role =
                |other: &usize| self.has_role(seen, *other, role) && self.has_role(seen, fault, role);
            Vec::from_iter(others.filter(has_role).map(|other| (other, role)))
        };
        for group in [Vec::from_iter(seen.suspects()), bystanders] {
            if let Some(&fault) = group.iter().find(|fault| self.is_necessary(seen, **fault)) {
                return blamed(fault, share, others(fault, Role::Necessary));
            }
            if let Some(&fault) = group.iter().find(|fault| self.is_sufficient(seen, **fault)) {
                if !is_complete {
                    break;
                }
                return blamed(fault, share, others(fault, Role::Sufficient));
            }
        }
        if !is_complete {
            return Judgement::Pending(first);
        }
        // No fault is necessary or sufficient. Either the few requests that a fault hit are lost in the noise
        // of other harm, or the faults cause the harm jointly and removing any single one does not end it.
        let together = || {
            let influential = candidates.iter().copied().find(|fault| self.has_influence(seen, *fault));
            self.exceeds(seen, 0, None, Faults::None).then_some(influential.unwrap_or(first))
        };
        match seen.suspects().find(|fault| seen.is_direct_hit_by(*fault)).or_else(together) {
            Some(fault) => blamed(fault, share, Vec::new()),
            None => Judgement::Baseline,
        }
    }

    /// Whether a fault can be blamed without a counterfactual run: it is hard, overlaps no other fault, and hit the
    /// request directly or is still being recovered from, while the load is steady and such harm is new.
    fn is_obvious(&self, seen: &Observation, suspect: usize) -> bool {
        let (trial, fault) = (self.trial, &self.trial.faults[suspect]);
        let Some(Tally { cause, is_direct_hit, .. }) = seen.explanation_by(suspect) else { return false };
        let overlaps = |(index, other): (usize, &Rc<InjectedFault>)| {
            index != suspect
                && !other.is_relief()
                && other.has_target
                && other.began <= cause.last
                && other.ended.is_none_or(|end| end > fault.began)
        };
        let is_recovery = !matches!(seen.measure, Measure::StaleReads(_) | Measure::LostWrites { .. })
            && (cause.mechanism.is_lag() || !cause.root.trouble.is_of_load())
            && cause.root.overloads.is_none()
            && fault.ended.is_none_or(|end| cause.last <= end + trial.timeout + RECOVERY);
        let began = trial.harm.bucket_of(fault.began);
        let had_harm = self.is_chronic(seen.measure)
            || trial.harm.over(seen.measure, began.saturating_sub(self.buckets(EVIDENCE_WINDOW))..began)
                > 0.0;
        fault.is_hard()
            && (*is_direct_hit || is_recovery)
            && trial.is_load_steady
            && !had_harm
            && !trial.faults.iter().enumerate().any(overlaps)
    }

    /// Returns the faults that have begun but do not appear in the request's trace: active ones first, then
    /// the most recent.
    fn bystanders(&self, seen: &Observation) -> Vec<usize> {
        let cause = &seen.without_fault().cause;
        let is_candidate = |index: &usize| {
            let fault = &self.trial.faults[*index];
            // A node that is set to return errors does so regardless of other faults.
            cause.mechanism != Mechanism::Errors
                && fault.began <= cause.last
                && !fault.is_relief()
                && fault.has_target
                && seen.explanation_by(*index).is_none()
        };
        let mut faults = Vec::from_iter((0..self.trial.faults.len()).rev().filter(is_candidate));
        faults.sort_by_key(|index| self.trial.faults[*index].ended.is_some_and(|end| end < cause.first));
        faults.truncate(BYSTANDERS_MAX);
        faults
    }

    /// Whether the observation is of stale reads that are no more frequent than before the first fault. Many
    /// designs serve stale reads all the time.
    fn is_baseline_staleness(&self, seen: &Observation) -> bool {
        let (harm, baseline, window) = (self.trial.harm, self.baseline_buckets(), self.window(seen, 0));
        let expected = harm.over(seen.measure, 0..baseline) * window.len() as f64 / baseline.max(1) as f64;
        matches!(seen.measure, Measure::StaleReads(_))
            && self.trial.is_load_steady
            && !seen.is_direct_hit()
            && expected > 0.0
            && !self.is_significantly_more(seen.measure, harm.over(seen.measure, window), expected)
    }

    /// Estimates the fraction of an observation's harm that the faults caused, from 0 to 1, by comparison with a
    /// fault-free run. Levels such as latency, and direct hits by a fault, give only 0 or 1. Wrong data always gives 1.
    fn excess_share(&self, seen: &Observation) -> f64 {
        let (measure, window) = (seen.measure, self.window(seen, 0));
        if matches!(measure, Measure::Wrong(..))
            || seen.is_direct_hit() && !matches!(measure, Measure::Failures(_))
        {
            return 1.0;
        }
        let own = self.trial.harm.over(measure, window.clone());
        let usual = self.run(Faults::None, seen).over(measure, window.clone());
        if measure.is_level() {
            return f64::from(self.is_significantly_more(measure, own, usual));
        }
        let direct_hits = self.direct_hits(measure, window.clone());
        if seen.is_direct_hit() {
            let fails_anyway =
                usual >= (1.0 - NEGLIGIBLE) * own && self.is_significantly_more(measure, direct_hits, 0.0);
            let are_most = 2.0 * direct_hits >= self.harm_since_suspects(seen);
            return f64::from(!(fails_anyway && are_most || usual > 0.0 && self.adds_nothing(seen)));
        }
        if usual > 0.0
            && self.is_chronic(measure)
            && !self.is_significantly_more(measure, own - direct_hits, usual)
        {
            return 0.0;
        }
        match 1.0 - usual / (own - direct_hits).max(seen.count as f64) {
            share if share < NEGLIGIBLE => 0.0,
            share if share > 1.0 - NEGLIGIBLE => 1.0,
            share => share,
        }
    }

    /// Returns the number of failures that a fault-free run has in the observation's evidence window. Returns 0 if the
    /// observed harm is not failed requests.
    fn baseline_failures(&self, seen: &Observation) -> f64 {
        match seen.measure {
            Measure::Failures(_) => self.run(Faults::None, seen).over(seen.measure, self.window(seen, 0)),
            _ => 0.0,
        }
    }

    /// Whether the faults left the failure count near the fault-free baseline. If they hit too few requests for
    /// the increase to stand out from chance, the count has to be very near.
    fn adds_nothing(&self, seen: &Observation) -> bool {
        let (measure, around) = (seen.measure, self.window(seen, 0).start..self.horizon(seen));
        let usual = self.run(Faults::None, seen).over(measure, around.clone());
        let hits = self.direct_hits(measure, around.clone());
        let own = self.trial.harm.over(measure, around);
        if self.is_significantly_more(measure, usual + hits / 2.0, usual) {
            return own < usual + hits / 2.0;
        }
        // A fault that also relieves other harm, as a split does, still causes the failures of its own.
        own < usual + NEGLIGIBLE * hits && !self.is_significantly_more(measure, usual, own)
    }

    /// Returns the amount of harm in `buckets` that came from a direct hit by a hard fault.
    fn direct_hits(&self, measure: Measure, buckets: Range<usize>) -> f64 {
        let first = self.observations.partition_point(|other| other.bucket < buckets.start);
        let within = self.observations[first..].iter().take_while(|other| other.bucket < buckets.end);
        let direct_hits = within.filter(|other| other.measure == measure && other.is_direct_hit());
        direct_hits.map(|other| other.count).sum::<u64>() as f64
    }

    /// Returns the amount of harm in the evidence window, counted from the start of the earliest suspected
    /// fault.
    fn harm_since_suspects(&self, seen: &Observation) -> f64 {
        self.trial.harm.over(seen.measure, self.window(seen, seen.suspects().min().unwrap_or(0)))
    }

    fn is_necessary(&self, seen: &Observation, fault: usize) -> bool {
        let window = self.window(seen, fault);
        let without = self.run(Faults::AllBut(fault), seen).over(seen.measure, window.clone());
        let matters_now = seen.is_direct_hit_by(fault)
            || matches!(seen.measure, Measure::Wrong(..))
            || without <= (1.0 - NEGLIGIBLE) * self.trial.harm.over(seen.measure, window);
        matters_now && self.exceeds(seen, fault, None, Faults::AllBut(fault))
    }

    /// Whether omitting a fault changes the amount of harm in any time bucket up to the observation's.
    fn has_influence(&self, seen: &Observation, fault: usize) -> bool {
        let (measure, without) = (seen.measure, self.run(Faults::AllBut(fault), seen));
        let in_bucket = |harm: &HarmSeries, bucket: usize| harm.over(measure, bucket..bucket + 1);
        (0..=seen.bucket).any(|bucket| in_bucket(&without, bucket) != in_bucket(self.trial.harm, bucket))
    }

    fn is_sufficient(&self, seen: &Observation, fault: usize) -> bool {
        let mut others = self.trial.faults.iter().enumerate().filter(|(index, _)| *index != fault);
        let over_window =
            |faults: Faults| self.run(faults, seen).over(seen.measure, self.window(seen, fault));
        others.any(|(_, other)| !other.is_relief())
            && (seen.is_direct_hit_by(fault) || over_window(Faults::Only(fault)) > over_window(Faults::None))
            && self.exceeds(seen, fault, Some(Faults::Only(fault)), Faults::None)
    }

    /// Whether a fault is necessary, or sufficient, for nearly all of the harm in the evidence window.
    fn has_role(&self, seen: &Observation, fault: usize, role: Role) -> bool {
        let window = self.window(seen, fault);
        let own = self.trial.harm.over(seen.measure, window.clone());
        let in_run = |faults: Faults| self.run(faults, seen).over(seen.measure, window.clone());
        match role {
            Role::Necessary => in_run(Faults::AllBut(fault)) < NEGLIGIBLE * own,
            Role::Sufficient => {
                in_run(Faults::Only(fault)) > (1.0 - NEGLIGIBLE) * own && self.is_sufficient(seen, fault)
            }
        }
    }

    /// Whether the run `with` has significantly more harm than the run `without`, cumulated from the start of
    /// a fault to any later time. `with` is `None` for the original run.
    ///
    /// A mild fault can make an inevitable overload begin a little sooner. So unless the fault is hard, the
    /// run `without` is measured for [`EVIDENCE_WINDOW`] longer.
    fn exceeds(&self, seen: &Observation, fault: usize, with: Option<Faults>, without: Faults) -> bool {
        let (measure, fault, horizon) = (seen.measure, &self.trial.faults[fault], self.horizon(seen));
        let with = with.map_or_else(|| self.trial.harm.clone(), |faults| self.run(faults, seen));
        let without = self.run(without, seen);
        let value = |harm: &HarmSeries, bucket: usize| {
            harm.values(measure).get(bucket).copied().filter(|_| bucket < horizon).unwrap_or(0.0)
        };
        let is_soft = !fault.is_hard() && !matches!(measure, Measure::Wrong(..));
        let lead = if is_soft { self.evidence_buckets(seen) } else { 0 };
        let has_no_later_evidence = self.trial.is_over && horizon == self.bucket_count();
        let (first, end) = (
            self.trial.harm.bucket_of(fault.began),
            if has_no_later_evidence { horizon } else { horizon.saturating_sub(lead) },
        );
        let (mut more, mut less) = (0.0, without.over(measure, first..horizon.min(first + lead)));
        (first..end).any(|bucket| {
            more = measure.combine(more, value(&with, bucket));
            less = measure.combine(less, value(&without, bucket + lead));
            self.is_significantly_more(measure, more, less)
        })
    }

    /// Whether one amount of harm exceeds another by more than chance explains.
    fn is_significantly_more(&self, measure: Measure, one: f64, other: f64) -> bool {
        if matches!(measure, Measure::Slowness(_))
            && self.trial.promised_p99_ms.is_some_and(|limit| other <= limit && limit < one)
        {
            return one > PROMISED_LEVEL_TOLERANCE * other;
        }
        if measure.is_level() || other == 0.0 && !self.is_chronic(measure) {
            return one > LEVEL_TOLERANCE * other;
        }
        let (deviations, share) = COUNT_TOLERANCE;
        one - other > deviations * (other + 1.0).sqrt() + share * other
    }

    /// Whether this kind of harm already occurred before the first fault. Always false for levels, such as
    /// latency.
    fn is_chronic(&self, measure: Measure) -> bool {
        !measure.is_level() && self.trial.harm.over(measure, 0..self.baseline_buckets()) > 0.0
    }

    fn baseline_buckets(&self) -> usize {
        let first = self.trial.faults.iter().find(|fault| !fault.is_relief());
        first.map_or(0, |fault| self.trial.harm.bucket_of(fault.began))
    }

    fn buckets(&self, span: SimDuration) -> usize {
        span.0.div_ceil(self.trial.harm.bucket.0) as usize
    }

    fn bucket_count(&self) -> usize {
        self.trial.harm.bucket_of(self.trial.until) + 1
    }

    /// Returns how many time buckets of evidence to wait for after an observation. Lost writes are attributed
    /// immediately, so that explanations always account for all of them.
    fn evidence_buckets(&self, seen: &Observation) -> usize {
        if matches!(seen.measure, Measure::LostWrites { .. }) { 0 } else { self.buckets(EVIDENCE_WINDOW) }
    }

    /// Returns the end of the range of time buckets that may be read to attribute an observation.
    fn horizon(&self, seen: &Observation) -> usize {
        self.bucket_count().min(seen.bucket + 1 + self.evidence_buckets(seen))
    }

    /// Returns the time buckets of the evidence window that ends at an observation, excluding any before
    /// `fault` began.
    fn window(&self, seen: &Observation, fault: usize) -> Range<usize> {
        let began = self.trial.harm.bucket_of(self.trial.faults[fault].began);
        (seen.bucket + 1).saturating_sub(self.buckets(EVIDENCE_WINDOW)).max(began)..seen.bucket + 1
    }

    /// Returns the harm of a counterfactual run, simulated far enough to attribute `seen`. Runs are cached.
    fn run(&self, faults: Faults, seen: &Observation) -> HarmSeries {
        let (trial, mut runs) = (self.trial, self.runs.borrow_mut());
        let known = runs.iter().rfind(|(own, covered, _)| *own == faults && *covered >= self.horizon(seen));
        if let Some((.., harm)) = known {
            return harm.clone();
        }
        let is_kept = |fault: usize| match faults {
            _ if trial.faults[fault].is_relief() => true,
            Faults::None => false,
            Faults::Only(only) => fault == only,
            Faults::AllBut(other) => fault != other,
        };
        let covered = self.horizon(seen).next_multiple_of(self.buckets(STRIDE));
        let until = trial.until.min(SimTime(covered as u64 * trial.harm.bucket.0));
        let harm =
            trial.second_run.expect("the judgement has checked that there are second runs")(&is_kept, until);
        runs.push((faults, covered, harm.clone()));
        harm
    }
}
