//! Measures how soon writes become visible, from the reads that follow them.
//!
//! The metrics are those of PBS (Bailis et al., "Probabilistically Bounded Staleness for Practical Partial
//! Quorums", PVLDB 5(8), 2012):
//!
//! - The probability that a read, sent a given delay after a write's acknowledgement, returns that write or a
//!   newer one.
//! - t-visibility: the delay at which that probability reaches 99.9 %.
//! - k-staleness: the probability that a read returns one of the k latest versions.
//!
//! t-visibility is estimated in two steps. Isotonic regression (Ayer et al. 1955) over all delays locates the
//! crossing roughly. A local maximum-likelihood fit of log stale fraction against log delay, over delays
//! within a seventh of that point, then refines it. The paper instead takes the first delay of a sweep with
//! at most 50 stale reads in 50,000, which is 2.5 to 12.5 % too early.
//!
//! Only counts are kept, in delay buckets two to three percent wide. They can be recomputed from the history:
//! the read that follows a write is the same client's next read of the key, sent exactly the delay after the
//! write completed.

use faultline_engine::SimDuration;
use faultline_workload::operation::Versioned;
use faultline_workload::probe::{Probe, STALE_SHARE_SOUGHT};
use std::rc::Rc;

/// The staleness histogram's last bucket: reads that missed this many versions or more.
pub const VERSIONS_BACK_MAX: usize = 16;
/// Base-2 logarithm of the number of delay buckets per doubling of the delay.
const STEPS_PER_OCTAVE_LOG2: u32 = 5;
/// Write-to-read delays below this threshold count as zero.
const NO_DELAY: SimDuration = SimDuration(10_000);
/// Half-width, in log delay, of the range of reads used to refine the estimate of how soon writes become
/// visible (t-visibility).
const WINDOW: f64 = 0.15;
/// Number of regression passes that refine the estimate of how soon writes become visible, each centred on
/// the previous estimate.
const FITS: usize = 5;
/// Minimum number of stale reads needed to refine the write-visibility delay by regression.
const STALE_FITTED_MIN: f64 = 20.0;

/// Counts of all reads and of stale reads for one range of write-to-read delays.
#[derive(Clone, Copy, Debug, Default)]
struct Shares {
    reads: u64,
    stale: u64,
    /// The sum of the reads' delays, in ns.
    delays_ns: u64,
}

impl Shares {
    fn delay_ms(&self) -> f64 {
        self.delays_ns as f64 / self.reads as f64 / 1e6
    }
}

/// Statistics on how soon writes become visible, and on how many versions behind reads are.
#[derive(Clone, Default)]
pub struct Visibility {
    /// For each write-to-read delay that the scenario asks to measure, the number of reads and of stale
    /// reads.
    listed: Vec<[u64; 2]>,
    /// Read counts per range of write-to-read delays, including the delays that the scenario lists. Shared
    /// copy-on-write with checkpoints.
    by_delay: Rc<Vec<Shares>>,
    /// Histogram of reads by the number of acknowledged versions missed. The last entry includes all higher
    /// counts.
    versions_behind: [u64; VERSIONS_BACK_MAX + 1],
}

impl Visibility {
    /// Records a single-row read that missed `versions_behind` acknowledged versions.
    pub fn read(&mut self, versions_behind: u32) {
        self.versions_behind[(versions_behind as usize).min(VERSIONS_BACK_MAX)] += 1;
    }

    /// Records a probe read that was sent a known delay after a write.
    pub fn followed(&mut self, probe: &Probe, read: &Versioned) {
        let is_stale = probe.is_stale(read);
        if let Some(index) = probe.listed {
            let index = usize::from(index);
            if self.listed.len() <= index {
                self.listed.resize(index + 1, [0; 2]);
            }
            self.listed[index][0] += 1;
            self.listed[index][1] += u64::from(is_stale);
        }
        let by_delay = Rc::make_mut(&mut self.by_delay);
        let index = place_of(probe.after);
        if by_delay.len() <= index {
            by_delay.resize(index + 1, Shares::default());
        }
        by_delay[index].reads += 1;
        by_delay[index].stale += u64::from(is_stale);
        by_delay[index].delays_ns += if index == 0 { 0 } else { probe.after.0 };
    }

    /// Returns the fraction of reads that saw the preceding write or a newer one, at the scenario's
    /// write-to-read delay with index `listed`. Returns `None` if there were no such reads.
    pub fn consistent_share(&self, listed: usize) -> Option<f64> {
        let [reads, stale] = *self.listed.get(listed)?;
        (reads > 0).then(|| 1.0 - stale as f64 / reads as f64)
    }

    /// Returns the fraction of single-row reads that saw one of the `k` latest acknowledged versions, or a
    /// newer one.
    pub fn within_versions_share(&self, k: usize) -> Option<f64> {
        assert!((1..=VERSIONS_BACK_MAX).contains(&k), "reads further back are not told apart");
        let all: u64 = self.versions_behind.iter().sum();
        let within: u64 = self.versions_behind[..k].iter().sum();
        (all > 0).then(|| within as f64 / all as f64)
    }

    /// Returns the delay in ms after which 99.9 % of reads see a write or a newer one, or `None` if the data
    /// does not show such a delay.
    pub fn t_visibility_ms(&self) -> Option<f64> {
        let shares: Vec<Shares> = self.by_delay.iter().copied().filter(|shares| shares.reads > 0).collect();
        let crossing_ms = isotonic_crossing_ms(&shares)?;
        if crossing_ms == 0.0 { Some(0.0) } else { Some(refined_crossing_ms(&shares, crossing_ms)) }
    }
}

/// Returns the bucket index of a delay: 0 for no delay, then equal steps within each doubling.
fn place_of(delay: SimDuration) -> usize {
    if delay < NO_DELAY {
        return 0;
    }
    let steps = 1 << STEPS_PER_OCTAVE_LOG2;
    let octave = (u64::BITS - delay.0.leading_zeros()).saturating_sub(STEPS_PER_OCTAVE_LOG2 + 1);
    u64::from(octave) as usize * steps + (delay.0 >> octave) as usize
}

/// A range of delays that the isotonic regression assigns one stale-read fraction.
struct Level {
    from_ms: f64,
    reads: u64,
    stale: u64,
}

/// Returns the first delay at which the isotonic fit of the stale-read fraction is at or below the target.
fn isotonic_crossing_ms(shares: &[Shares]) -> Option<f64> {
    let mut levels: Vec<Level> = Vec::new();
    for shares in shares {
        let mut level = Level { from_ms: shares.delay_ms(), reads: shares.reads, stale: shares.stale };
        // Pool adjacent violators: merge a level that is higher than its predecessor.
        while let Some(before) =
            levels.pop_if(|before| level.stale * before.reads > before.stale * level.reads)
        {
            level.from_ms = before.from_ms;
            level.reads += before.reads;
            level.stale += before.stale;
        }
        levels.push(level);
    }
    let is_visible = |level: &Level| level.stale as f64 <= STALE_SHARE_SOUGHT * level.reads as f64;
    let first = levels.iter().position(is_visible)?;
    // Too few reads can't show that one in a thousand is stale.
    let reads: u64 = levels[first..].iter().map(|level| level.reads).sum();
    (reads as f64 * STALE_SHARE_SOUGHT >= 1.0).then(|| levels[first].from_ms)
}

/// Refines a rough estimate of how soon writes become visible (t-visibility) by local regression, if there
/// are enough stale reads.
fn refined_crossing_ms(shares: &[Shares], rough_ms: f64) -> f64 {
    let mut crossing_ms = rough_ms;
    for _ in 0..FITS {
        let Some(moved) = local_fit(shares, crossing_ms) else {
            return crossing_ms;
        };
        crossing_ms *= libm::exp(moved.clamp(-WINDOW, WINDOW));
    }
    crossing_ms
}

/// Fits `fraction = exp(a + b x)` to the stale-read fractions near `centre_ms`, by Poisson regression
/// (Newton's method). `x` is `ln(delay / centre_ms)`. Returns the `x` at which the fraction falls to its
/// target.
fn local_fit(shares: &[Shares], centre_ms: f64) -> Option<f64> {
    let points: Vec<(f64, f64, f64)> = shares
        .iter()
        .filter(|shares| shares.delays_ns > 0)
        .map(|shares| (libm::log(shares.delay_ms() / centre_ms), shares.reads as f64, shares.stale as f64))
        .filter(|(x, _, _)| x.abs() <= WINDOW)
        .collect();
    let reads: f64 = points.iter().map(|(_, reads, _)| reads).sum();
    let stale: f64 = points.iter().map(|(_, _, stale)| stale).sum();
    if stale < STALE_FITTED_MIN {
        return None;
    }
    let (mut a, mut b) = (libm::log(stale / reads), 0.0);
    for _ in 0..20 {
        let [mut gradient_a, mut gradient_b, mut aa, mut ab, mut bb] = [0.0; 5];
        for (x, reads, stale) in &points {
            let expected = reads * libm::exp(a + b * x);
            gradient_a += stale - expected;
            gradient_b += (stale - expected) * x;
            aa += expected;
            ab += expected * x;
            bb += expected * x * x;
        }
        let determinant = aa * bb - ab * ab;
        if !determinant.is_normal() {
            return None;
        }
        a += (gradient_a * bb - gradient_b * ab) / determinant;
        b += (gradient_b * aa - gradient_a * ab) / determinant;
    }
    // A share that does not fall crosses nothing.
    let crossing = (libm::log(STALE_SHARE_SOUGHT) - a) / b;
    (b < 0.0 && crossing.is_finite()).then_some(crossing)
}
