//! Judges a promise in a finished run, with the margin by which it was kept.
//!
//! A task that has a fixed seed needs only the verdict. Hardening also fixes near misses, because its result has to hold for
//! other seeds.

use crate::Verdict;
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimDuration;
use faultline_measure::recorder::Counts;
use faultline_report::promises::PromiseStatus;
use faultline_scenario::promise::Promise;
use faultline_session::schedule::FaultSchedule;
use faultline_words::explanation::Names;

/// A run that uses more than this fraction of a promise's limit is a near miss: another seed could violate
/// the promise.
const NEAR_MISS_SHARE: f64 = 0.6;
/// Required margin, in standard deviations, between the mean count of failed or slow requests and a promise's
/// limit. The margin for a single run is 1.5 times this.
pub const DEVIATIONS: f64 = 4.0;

/// A promise's result in one run.
pub struct Margin {
    pub verdict: Verdict,
    /// A clause that states the measured value.
    pub said: String,
    /// Whether the promise was kept so narrowly that another seed could violate it.
    pub is_near_miss: bool,
    /// The error budget of an availability or latency promise: the number of failed or slow requests, and the number allowed.
    pub budget: Option<(f64, f64)>,
}

impl Margin {
    /// Judges a run as it is now.
    pub fn of(promise: Promise, run: &ClusterRun, script: &FaultSchedule) -> Margin {
        let status = PromiseStatus::of(promise, run, script);
        Margin {
            verdict: status.verdict(),
            said: Names::of(run).put_into(&status.said),
            is_near_miss: is_near_miss(promise, &status, run),
            budget: budget(promise, run),
        }
    }
}

/// Returns a promise's error budget as (bad requests, allowed bad requests), for the request type with the
/// least headroom. Returns `None` if the promise has no such budget, or no request was bad.
fn budget(promise: Promise, run: &ClusterRun) -> Option<(f64, f64)> {
    let recorder = run.drained().recorder();
    let of_answers = |percent: f64, missed: fn(&Counts) -> u64| {
        let allowed = |counts: &Counts| (counts.ok + counts.errors()) as f64 * (1.0 - percent / 100.0);
        recorder.outcomes_by_kind.map(|counts| (missed(&counts) as f64, allowed(&counts)))
    };
    let kinds = match promise {
        Promise::Answered { percent } => of_answers(percent, Counts::errors),
        Promise::Available { percent } => of_answers(percent, Counts::failures),
        Promise::P99Below { ms } => [&recorder.reads, &recorder.writes]
            .map(|kind| (kind.count_above(SimDuration::from_ms_f64(ms)) as f64, kind.count() as f64 / 100.0)),
        _ => return None,
    };
    let excess = |(missed, allowed): &(f64, f64)| missed + DEVIATIONS * missed.sqrt() - allowed;
    kinds
        .into_iter()
        .filter(|(missed, _)| *missed > 0.0)
        .max_by(|one, other| excess(one).total_cmp(&excess(other)))
}

/// Whether a run kept a promise so narrowly that another seed could violate it.
fn is_near_miss(promise: Promise, status: &PromiseStatus, run: &ClusterRun) -> bool {
    status.verdict() == Verdict::Kept
        && match (budget(promise, run), promise) {
            // A single run's count can be far below the mean.
            (Some((missed, allowed)), _) => {
                missed > NEAR_MISS_SHARE * allowed || missed + 1.5 * DEVIATIONS * missed.sqrt() > allowed
            }
            (None, Promise::BackWithin { ms } | Promise::NeverOlderThan { ms }) => {
                status.amount > NEAR_MISS_SHARE * ms
            }
            // No answer was too slow. It is still a near miss if one took over half the limit, or if there were under
            // 1,000 requests: p99 then allows fewer than ten slow ones, and another seed can exceed that by chance.
            (None, Promise::P99Below { ms }) => {
                let (recorder, close) = (run.drained().recorder(), SimDuration::from_ms_f64(ms / 2.0));
                let is_close = |kind: &&faultline_measure::latency::Latencies| {
                    kind.count_above(close) > 0 || (1..1_000).contains(&kind.count())
                };
                [&recorder.reads, &recorder.writes].iter().any(is_close)
            }
            (None, _) => false,
        }
}
