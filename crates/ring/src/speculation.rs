//! Speculative retry: one more replica is asked when a read exceeds a percentile of recent read latencies
//! (Cassandra 4.1: `speculative_retry = '99p'`).

use super::settings::RingSettings;
use faultline_engine::SimDuration;
use faultline_engine::order::ascending;

/// Number of recent reads over which the latency percentile is computed.
const REMEMBERED: usize = 256;
/// Number of reads between recomputations of the latency percentile.
const EVERY: u32 = 32;

/// A coordinator's recent read latencies, which set the delay of speculative retries.
#[derive(Clone, Default)]
pub struct Speculation {
    latest: Vec<u64>,
    next: usize,
    since: u32,
    after: Option<SimDuration>,
    is_due: bool,
}

impl Speculation {
    /// Records the latency of a read, in nanoseconds.
    pub fn took(&mut self, nanoseconds: u64) {
        if self.latest.len() < REMEMBERED {
            self.latest.push(nanoseconds);
        } else {
            self.latest[self.next] = nanoseconds;
        }
        self.next = (self.next + 1) % REMEMBERED;
        self.since += 1;
        self.is_due |= self.since >= EVERY;
    }

    /// Returns the delay before a speculative retry, or `None` if speculation is off or there are too few
    /// samples.
    pub fn after(&mut self, settings: &RingSettings) -> Option<SimDuration> {
        let percentile = settings.speculative_retry?;
        if std::mem::take(&mut self.is_due) {
            self.since = 0;
            let ordered = ascending(self.latest.iter().copied());
            let rank = (ordered.len() as f64 * percentile / 100.0) as usize;
            self.after = ordered.get(rank.min(ordered.len() - 1)).map(|ns| SimDuration(*ns));
        }
        self.after
    }
}
