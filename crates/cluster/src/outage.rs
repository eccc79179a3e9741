//! Stretches of time in which requests fail, as their users notice them: from the first until all succeed again.

use super::blame::Blamed;
use super::run::ClusterRun;
use super::watcher::Notable;
use faultline_engine::{SimDuration, SimTime};
use faultline_workload::operation::Cause;

/// So long nothing may fail until all is well again.
const QUIET: SimDuration = SimDuration::from_ms(2_000);
/// Fewer than these, and than this part of all, are not worth a word.
const ERRORS_MIN: u64 = 5;
const SHARE_MIN: f64 = 0.01;

/// Requests that failed or got no answer, by cause.
pub(super) type Causes = [u64; Cause::ALL.len()];

/// Since requests began to fail.
#[derive(Clone)]
pub(super) struct Outage {
    number: u32,
    began: SimTime,
    /// When one failed last.
    last: SimTime,
    causes_before: Causes,
    ok: u64,
    is_told: bool,
    /// The causes that were told of it, by their places among all.
    blamed: Vec<usize>,
}

impl ClusterRun {
    /// Tells when requests fail, and when they succeed again, by how many succeeded in the last bucket.
    pub(super) fn look_at_errors(&mut self, ok: u64, blamed: Option<usize>, bucket: SimDuration) {
        let now = self.world.now();
        let causes = *self.watcher.recorder.causes_so_far();
        let before = std::mem::replace(&mut self.causes_at_bucket, causes);
        let has_failed = worst_since(&before, &causes).is_some();
        if self.outage.is_none() && has_failed {
            let began = SimTime(now.0 - bucket.0);
            self.outages += 1;
            let number = self.outages;
            self.outage = Some(Outage {
                number,
                began,
                last: now,
                causes_before: before,
                ok: 0,
                is_told: false,
                blamed: Vec::new(),
            });
        }
        let root_cause = blamed.map(|place| (place, self.blamed()[place].clone()));
        let Some(outage) = &mut self.outage else { return };
        outage.ok += ok;
        let Some((cause, errors)) = worst_since(&outage.causes_before, &causes) else { return };
        if has_failed {
            outage.last = now;
            let is_much = errors as f64 >= SHARE_MIN * (errors + outage.ok) as f64;
            outage.is_told |= errors >= ERRORS_MIN && is_much;
            if outage.is_told {
                let is_news = |(place, blamed): &(usize, Blamed)| {
                    !outage.blamed.contains(place)
                        && (outage.blamed.is_empty() || blamed.failures >= ERRORS_MIN)
                };
                if let Some((place, blamed)) = root_cause.filter(is_news) {
                    outage.blamed.push(place);
                    self.watcher.tell(now, Notable::Cause(blamed.cause));
                }
                self.watcher.tell_newest(now, Notable::Failing { outage: outage.number, errors, cause });
            }
        } else if now.since(outage.last) >= QUIET {
            let after = outage.last.since(outage.began);
            if outage.is_told {
                self.watcher.tell(now, Notable::Succeeding { errors, after });
            }
            self.outage = None;
        }
    }
}

/// The most frequent cause of what failed between two moments, and how much failed in all. A request that was rejected has had its
/// right answer.
fn worst_since(before: &Causes, now: &Causes) -> Option<(Cause, u64)> {
    let since = Cause::ALL.map(|cause| (cause, now[cause as usize] - before[cause as usize]));
    let failed = since.iter().filter(|(cause, _)| !cause.is_rejection());
    let errors = failed.clone().map(|(_, errors)| errors).sum();
    let (cause, _) = failed.max_by_key(|(_, errors)| errors)?;
    (errors > 0).then_some((*cause, errors))
}
