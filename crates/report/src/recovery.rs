//! Measures how long requests go on failing after faults, for the promise `back-within`.

use faultline_cluster::run::ClusterRun;
use faultline_engine::{SimDuration, SimTime};
use faultline_session::schedule::FaultSchedule;

/// Margin by which a second's failure rate must exceed the rate before the faults, for the system to count as
/// not yet recovered.
const FAILING_SHARE_MORE: f64 = 0.01;
const A_SECOND: SimDuration = SimDuration::from_ms(1_000);

/// Returns the longest recovery in ms: from the end of a fault (or its start, if it is permanent) to the last
/// failure before the next fault. Only seconds with an elevated failure rate count. A fault that
/// [outlasts the run](has_unfinished_fault) has no recovery yet.
pub(crate) fn longest_ms(run: &ClusterRun, script: &FaultSchedule) -> f64 {
    let (now, failures) = (run.arrivals_until(), failures(run, script));
    let begun = script.faults().iter().filter(|fault| fault.begin <= now);
    let spans = Vec::from_iter(begun.map(|fault| (fault.begin, fault.end.unwrap_or(fault.begin))));
    let is_quiet = |at: &SimTime| *at <= now && !spans.iter().any(|(begin, end)| (begin..end).contains(&at));
    let recovery = |from: SimTime| {
        let next = spans.iter().map(|(begin, _)| *begin).filter(|begin| *begin > from).min();
        let last = failures.iter().rfind(|at| next.is_none_or(|next| **at <= next));
        last.map_or(0, |last| last.0.saturating_sub(from.0))
    };
    spans.iter().map(|(_, end)| *end).filter(is_quiet).map(recovery).max().unwrap_or(0) as f64 / 1e6
}

/// Whether a fault has begun, and is due to end only after the run.
pub(crate) fn has_unfinished_fault(run: &ClusterRun, script: &FaultSchedule) -> bool {
    let now = run.arrivals_until();
    script.faults().iter().any(|fault| fault.begin <= now && fault.end.is_some_and(|end| end > now))
}

/// Whether requests have failed within the last second, so that the recovery may not be over.
pub(crate) fn is_under_way(run: &ClusterRun, script: &FaultSchedule) -> bool {
    failures(run, script).last().is_some_and(|last| run.world().now().since(*last) < A_SECOND)
}

/// Returns the end of each bucket that has failures, and ends a second with an elevated failure rate. There are none
/// before the first fault has begun.
fn failures(run: &ClusterRun, script: &FaultSchedule) -> Vec<SimTime> {
    let first = script.faults().iter().map(|fault| fault.begin).min();
    let Some(first) = first.filter(|first| *first <= run.world().now()) else { return Vec::new() };
    let buckets = Vec::from_iter(
        run.buckets()
            .iter()
            .map(|bucket| (bucket.counts.ok + bucket.counts.rejected, bucket.counts.failures())),
    );
    let failing_share = |buckets: &[(u64, u64)]| {
        let (ok, errors) = buckets.iter().fold((0, 0), |sum, (ok, errors)| (sum.0 + ok, sum.1 + errors));
        errors as f64 / (ok + errors).max(1) as f64
    };
    let bucket_ns = run.bucket().0;
    let calm = ((first.0 / bucket_ns) as usize).min(buckets.len());
    let before = failing_share(&buckets[..calm]);
    // If requests fail even without faults, the failure rate varies from second to second.
    let normal = (before * 2.0).min((1.0 + before) / 2.0) + FAILING_SHARE_MORE;
    let a_second = A_SECOND.0.div_ceil(bucket_ns) as usize;
    let is_failing = |end: &usize| {
        buckets[end - 1].1 > 0 && failing_share(&buckets[end.saturating_sub(a_second)..*end]) > normal
    };
    (calm + 1..=buckets.len()).filter(is_failing).map(|end| SimTime(end as u64 * bucket_ns)).collect()
}
