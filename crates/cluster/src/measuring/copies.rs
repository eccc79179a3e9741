//! How the derived copies of a design stand, by the write ledger.

use super::writes::Writes;
use faultline_engine::SimTime;

/// How a derived copy stands.
#[derive(Clone, Debug, PartialEq)]
pub struct CopyNow {
    pub part: usize,
    /// The database whose connector writes there, or the workers that do. None for a search index, a provider, or dual writes.
    pub via: Option<usize>,
    /// Writes that have taken effect, that are on their way, and that never will or that the copy has lost again.
    pub applied: u64,
    pub waiting: u64,
    pub missing: u64,
    /// Effects after the first one of each write, and how many writes had such.
    pub twice: u64,
    pub repeated: u64,
    /// Writes that have taken effect here, and that the source of truth has lost.
    pub orphaned: u64,
    /// From a write until it took effect; the longest includes those that still wait.
    pub age_ms_p50: Option<f64>,
    pub age_ms_p99: Option<f64>,
    pub age_ms_max: Option<f64>,
}

pub(crate) fn copies(Writes { ledger, ages, .. }: &Writes, now: SimTime) -> Vec<CopyNow> {
    let stands = |(index, ages): (usize, &faultline_measure::latency::Latencies)| {
        let (copy, counts) = (&ledger.plan().copies[index], ledger.copy(index));
        let longest_wait = ledger.oldest_waiting(index).map(|since| now.since(since).as_ms_f64());
        CopyNow {
            part: copy.part,
            via: copy.via,
            applied: counts.applied,
            waiting: counts.waiting,
            missing: counts.missing,
            twice: counts.extra_effects,
            repeated: counts.repeated,
            orphaned: counts.orphaned,
            age_ms_p50: ages.quantile_ms(0.5),
            age_ms_p99: ages.quantile_ms(0.99),
            age_ms_max: longest_wait.into_iter().chain(ages.quantile_ms(1.0)).reduce(f64::max),
        }
    };
    ages.iter().enumerate().map(stands).collect()
}
